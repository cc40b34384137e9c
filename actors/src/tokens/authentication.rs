//! Authentication of the holder of an access token.

use janua_state::frame::command::Rejection;

use super::{TokenDigest, VerifiedToken, key_of};
use crate::error::{RequestError, VerifiedCredentials};
use crate::runtime::{Runtime, SessionCaller};
use crate::session::Usage;
use crate::tenant::TenantRef;

impl Runtime {
    /// Authenticates the holder of an access token. Signature, expiry and session must be valid.
    pub async fn authenticate(&self, token: &str) -> Result<SessionCaller, RequestError> {
        let verified = self.verify(token).await?;
        self.caller_of_verified_token(verified, Usage::Activity).await
    }

    /// Authenticates the holder of a token whose signature this node or another one verified.
    ///
    /// Invariant: each request checks the signing key against the current records. The signature may have
    /// been verified by a cache or a stale replica, so tokens of a revoked key would otherwise still be
    /// accepted.
    pub async fn caller_of_verified_token(
        &self,
        verified: VerifiedToken,
        usage: Usage,
    ) -> Result<SessionCaller, RequestError> {
        let credentials = VerifiedCredentials { token: Some(verified), operator: false };
        let tenant =
            self.tenant(verified.tenant).await.map_err(|no| no.with_credentials(credentials))?;
        let tenant = tenant.ok_or(Rejection::InvalidToken)?;
        let cached = tenant.cached().await.map_err(|error| match error {
            // The tenant was erased.
            RequestError::Rejected(Rejection::NotFound, _) => Rejection::InvalidToken.into(),
            error => error.with_credentials(credentials),
        })?;
        let now = self.node().clock.now();
        if !cached.keys.is_valid(verified.key, now) {
            return Err(Rejection::InvalidToken.into());
        }
        if verified.expires <= now {
            return Err(Rejection::SessionExpired.into());
        }
        let active = tenant.check(verified.user, verified.session, usage).await;
        let active = active.map_err(|no| no.with_credentials(credentials))?;
        Ok(SessionCaller { tenant, active, token_expires: Some(verified.expires) })
    }

    /// Verifies the signature of a token and returns its content. The keys of a follower may be
    /// outdated, so the leader decides about a token that they do not verify.
    pub async fn verify(&self, token: &str) -> Result<VerifiedToken, RequestError> {
        let kid = key_of(token).ok_or(Rejection::InvalidToken)?;
        let number = kid.tenant;
        let digest = TokenDigest::of(token);
        if self.node().tokens.contains(digest)
            && let Some(verified) = VerifiedToken::read(token, &kid)
        {
            return Ok(verified);
        }
        let (cached, otherwise) = match self.require_leadership(number) {
            Ok(()) => {
                let tenant = self.tenant(number).await?.ok_or(Rejection::InvalidToken)?;
                (tenant.cached().await?, Rejection::InvalidToken.into())
            }
            Err(elsewhere) => match self.node().remote_tenant(number) {
                Some(cached) => (cached, elsewhere),
                None => return Err(elsewhere),
            },
        };
        let now = self.node().clock.now();
        let verified = cached.keys.verify(token, &kid, now).ok_or(otherwise)?;
        self.node().tokens.add(digest, verified.expires, now);
        Ok(verified)
    }

    /// Verifies an access token that the backend of a tenant has received. Its session may have ended.
    ///
    /// # Errors
    /// `InvalidToken` for anything but an unexpired access token of one of that tenant's sessions.
    pub async fn verify_in(
        &self,
        tenant: &TenantRef,
        token: &str,
    ) -> Result<VerifiedToken, RequestError> {
        // This comes first, because the key of another tenant would send the request to the leader of that tenant.
        if key_of(token).is_none_or(|key| key.tenant != tenant.number()) {
            return Err(Rejection::InvalidToken.into());
        }
        let verified = self.verify(token).await?;
        if verified.expires <= self.node().clock.now() {
            return Err(Rejection::InvalidToken.into());
        }
        Ok(verified)
    }

    /// Returns the claims of a token whose signature this node has verified before. Its session may have ended.
    pub fn verified_earlier(&self, token: &str) -> Option<VerifiedToken> {
        let kid = key_of(token).filter(|_| self.node().tokens.contains(TokenDigest::of(token)))?;
        VerifiedToken::read(token, &kid)
    }
}
