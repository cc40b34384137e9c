//! Rotation of refresh tokens.

use futures::future::BoxFuture;
use janua_base::refresh_token::{PresentedToken, RefreshToken};
use janua_base::secret::{Secret, SecretHash};
use janua_state::frame::command::Rejection;
use janua_state::identity::applications::ApplicationId;
use janua_state::identity::sessions::{Claims, Refresh};

use super::registry::Demand;
use crate::error::RequestError;
use crate::proposal::PreparedCommand;
use crate::request::context::Context;
use crate::session::Tokens;
use crate::tenant::TenantRef;
use crate::tokens::key_of;

/// A request with a refresh token that its session has issued.
pub(super) struct RefreshRequest {
    /// The request without its idempotency keys: the session records the outcome.
    context: Context,
    token: RefreshToken,
    pub presented: PresentedToken,
    /// False if the token is known to be unused, which saves a read. `apply` recognizes any repetition.
    pub may_be_repeated: bool,
    /// Digest of the `Idempotency-Key`.
    idempotency_key: Option<[u8; 32]>,
}

/// The last response to a refresh with an `Idempotency-Key`.
///
/// Decision: only the actor remembers the access token. Without the actor, a repetition receives the same refresh token
/// and a new access token. A deterministic signature would make every refresh slower.
pub(super) struct LastResponse {
    idempotency_key: [u8; 32],
    tokens: Tokens,
}

impl TenantRef {
    /// Exchanges a refresh token for the next one (RFC 6749 §6, RFC 9700 §4.14.2).
    ///
    /// # Errors
    /// - `InvalidToken` for a malformed or forged token. The session that it names continues.
    /// - `TokenUsed` for a token that is older than the previous one, or was replaced unused. This also ends the session.
    /// - `SessionExpired` or `SessionRevoked`: the user must sign in again.
    /// - A rule for logins that the session no longer meets, such as a required second factor. The session remains.
    /// - `IdempotencyConflict` if the new token comes with the `Idempotency-Key` of the previous refresh.
    pub fn refresh<'a>(
        &'a self,
        context: &'a Context,
        token: &'a Secret,
    ) -> BoxFuture<'a, Result<Tokens, RequestError>> {
        Box::pin(async move {
            let token = self.refresh_token(token)?;
            // A forged token starts no actor.
            let presented = token.presented();
            let current = self.view(&self.read().await?).session_of_token(&presented)?.token;
            let request = || RefreshRequest {
                context: context.for_step(),
                token: token.clone(),
                presented,
                may_be_repeated: current != presented.hashes,
                idempotency_key: context
                    .idempotency
                    .as_ref()
                    .map(|sent| SecretHash::of(&sent.key).0),
            };
            if let Some(actor) = self.session_actor(token.user, token.session, Demand::Refresh)
                && let Some(result) = actor.refresh(request()).await
            {
                return result;
            }
            // If a stopped actor has rotated the token, this is a repetition.
            Box::pin(self.serve_refresh(request(), &mut None)).await
        })
    }

    /// Rejects the refresh token of a session that does not belong to an application.
    pub async fn require_token_of(
        &self,
        application: ApplicationId,
        token: &Secret,
    ) -> Result<(), RequestError> {
        let presented = self.refresh_token(token)?.presented();
        let session = self.view(&self.read().await?).session_of_token(&presented)?;
        let is_own = session.admitted_login().is_some_and(|it| it.application.id == application);
        if is_own { Ok(()) } else { Err(Rejection::InvalidToken.into()) }
    }

    pub(super) async fn serve_refresh(
        &self,
        request: RefreshRequest,
        last: &mut Option<LastResponse>,
    ) -> Result<Tokens, RequestError> {
        let (claims, refresh_token) = self.rotate(&request).await?;
        if let Some(LastResponse { idempotency_key, tokens }) = last
            && request.idempotency_key == Some(*idempotency_key)
            && tokens.refresh_token.hash() == refresh_token.hash()
            && self.has_claims(&tokens.access_token, &claims).await?
            && self.is_usable(tokens).await?
        {
            return Ok(tokens.clone());
        }
        let access_token = self.access_token(&claims, false).await?;
        let tokens = Tokens { access_token, refresh_token, expires: claims.expires };
        if let Some(idempotency_key) = request.idempotency_key {
            *last = Some(LastResponse { idempotency_key, tokens: tokens.clone() });
        }
        Ok(tokens)
    }

    /// Returns the claims of the next access token, and the next refresh token. A repetition proposes nothing.
    async fn rotate(&self, request: &RefreshRequest) -> Result<(Claims, Secret), RequestError> {
        let RefreshRequest { context, token, presented, may_be_repeated, idempotency_key } =
            request;
        let clock = &self.0.node.clock;
        let settings = &self.settings().await?.tokens;
        let salt = clock.random();
        let refresh = Refresh {
            presented: *presented,
            salt,
            successor: token.secrets.successor(&salt).hashes().secret,
            idempotency_key: *idempotency_key,
            access: self.access_grant(settings.access_ttl),
            sliding_ttl_ms: settings.sliding_session.then_some(settings.session_ttl * 1000),
        };
        let repeated = if *may_be_repeated {
            let records = self.read().await?;
            let view = self.view(&records);
            let session = view.session_of_token(&refresh.presented)?;
            // `apply` decides about a rejection.
            refresh.repeat(&view, &session, context.ip, clock.now()).ok().flatten()
        } else {
            None
        };
        let refreshed = match repeated {
            Some(repeated) => repeated,
            None => {
                let prepare = async { Ok(PreparedCommand::new(&refresh)?.sent_by(token.user)) };
                self.propose_with(context, prepare).await?.reply
            }
        };
        Ok((refreshed.claims, token.successor(&refreshed.salt).text()))
    }

    /// True if an access token has not expired, and its signing key is valid.
    async fn is_usable(&self, tokens: &Tokens) -> Result<bool, RequestError> {
        let cached = self.cached().await?;
        let now = self.0.node.clock.now();
        let key = key_of(&tokens.access_token);
        Ok(now < tokens.expires && key.is_some_and(|key| cached.keys.is_valid(key.number, now)))
    }
}
