//! Access tokens of providers for the backend, and their refresh.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::proposal::text;
use janua_actors::replica_reads::require_leader;
use janua_actors::request::context::Context;
use janua_actors::request::payer;
use janua_actors::tenant::TenantRef;
use janua_base::encryption::Key;
use janua_base::ids::UserId;
use janua_base::secret::Secret;
use janua_services::upstream::{Provider, TenantProvider, Tokens, distinct_scopes};
use janua_state::frame::command::Rejection;
use janua_state::identity::linked_accounts::{
    BeginTokenRefresh, FinishTokenRefresh, Identity, ProviderTokens, RecordTokenRead, StoredTokens,
};
use janua_state::identity::users::{Status, User};

use super::{UpstreamLogins, tenant_provider};

/// Remaining lifetime at which an access token is refreshed.
const MIN_LIFETIME: Duration = Duration::from_secs(60);

/// Time between the reads of a request that waits for the refresh of another one.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Maximum size of the tokens and scopes of one response, in bytes.
const MAX_BYTES: usize = 32 * 1024;

impl UpstreamLogins<'_> {
    /// Returns a user's access token at a provider, with its stored form. Concurrent requests share one refresh, and its
    /// failure.
    ///
    /// # Errors
    /// `NotFound` without the identity, `AccountSuspended`, and `ReauthorizationRequired` without usable tokens.
    pub async fn access_token(
        self,
        context: &Context,
        user: UserId,
        provider: &str,
    ) -> Result<(Secret, ProviderTokens), RequestError> {
        let clock = &self.tenant.node().clock;
        let first = self.stored_tokens(user, provider).await?;
        let is_due = first.tokens.refresh.is_some()
            && first.tokens.expires.is_some_and(|end| end <= clock.now().after(MIN_LIFETIME));
        let mut stored = first.clone();
        while is_due && stored.tokens == first.tokens {
            require_leader()?;
            if stored.refreshes != first.refreshes {
                return Err(RequestError::unavailable(format!(
                    "the refresh at {provider} has failed"
                )));
            }
            if stored.locked_until > clock.now() {
                tokio::time::sleep(POLL_INTERVAL).await;
            } else {
                // The task outlives a caller that hangs up, so that a rotated token is stored.
                let task =
                    payer::spawn("provider token refresh", refresh(self.tenant.clone(), stored));
                task.await.map_err(|_| RequestError::unavailable("a refresh was cancelled"))??;
            }
            stored = self.stored_tokens(user, provider).await?;
        }
        let tokens = stored.tokens;
        if !tokens.is_usable(clock.now()) {
            return Err(Rejection::ReauthorizationRequired.into());
        }
        if stored.next_event <= clock.now() {
            let read = RecordTokenRead { user, provider: stored.provider };
            match self.tenant.propose(&context.for_step(), read).await {
                // No state of space refuses a read.
                Err(RequestError::Rejected(rejection, _)) if rejection.is_lack_of_space() => {}
                recorded => recorded?,
            }
        }
        let key = self.tenant.encryption_key().await?;
        Ok((text(key.decrypt(ProviderTokens::CONTEXT, &tokens.access)?)?, tokens))
    }

    async fn stored_tokens(
        self,
        user: UserId,
        provider: &str,
    ) -> Result<StoredTokens, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        view.get::<Identity>((user, provider))?.ok_or(Rejection::NotFound)?;
        if view.get::<User>(user)?.ok_or(Rejection::NotFound)?.status == Status::Suspended {
            return Err(Rejection::AccountSuspended.into());
        }
        Ok(view.provider_tokens(user, provider)?.ok_or(Rejection::ReauthorizationRequired)?)
    }

    /// Encrypts the tokens of a response, if the tenant stores them. A response without scopes grants the `requested`
    /// ones (RFC 6749 §5.1).
    pub(super) fn encrypt_tokens(
        self,
        key: &Key,
        provider: &Provider,
        tokens: Tokens,
        requested: &str,
    ) -> Result<Option<ProviderTokens>, RequestError> {
        let (Some(revision), Some(access)) = (provider.token_revision, &tokens.access) else {
            return Ok(None);
        };
        let scope = tokens.scope.as_deref().unwrap_or(requested);
        let refresh = tokens.refresh.as_ref();
        if scope.len() + access.expose().len() + refresh.map_or(0, |token| token.expose().len())
            > MAX_BYTES
        {
            return Err(RequestError::unavailable(format!(
                "the tokens of {} are too long",
                provider.name
            )));
        }
        let clock = &self.tenant.node().clock;
        let encrypt = |token: &Secret| {
            key.encrypt(clock.random(), ProviderTokens::CONTEXT, token.expose().as_bytes())
        };
        Ok(Some(ProviderTokens {
            access: encrypt(access)?,
            refresh: refresh.map(encrypt).transpose()?,
            expires: tokens.lifetime.map(|lifetime| clock.now().after(lifetime)),
            scopes: distinct_scopes(scope),
            revision,
            is_plain_login: false,
        }))
    }
}

/// Refreshes these tokens and stores the result, unless another request has locked or changed them.
async fn refresh(tenant: TenantRef, before: StoredTokens) -> Result<(), RequestError> {
    let node = tenant.node();
    let cached = tenant.cached().await?;
    let context = Context::system();
    let (Some(own), Some(token)) =
        (cached.settings.oauth.get(&before.provider), &before.tokens.refresh)
    else {
        return Err(Rejection::ReauthorizationRequired.into());
    };
    // A restored copy would use up the refresh token of its original.
    if node.are_deliveries_paused(tenant.number()) {
        return Err(RequestError::unavailable("refreshes are paused since a restore"));
    }
    // The setting `enabled` governs only logins.
    let own = TenantProvider { is_enabled: true, ..tenant_provider(&cached, own)? };
    let provider = Provider::find(&before.provider, None, Some(&own))
        .ok_or(Rejection::ReauthorizationRequired)?;
    let token = text(cached.key.decrypt(ProviderTokens::CONTEXT, token)?)?;
    // The lock follows the read of the settings, so no new issuer receives the token of a former one.
    if !tenant.propose(&context, BeginTokenRefresh(before.clone())).await? {
        return Ok(());
    }
    let result = match node.upstream.refresh(tenant.payer(None), &provider, &token).await {
        Ok(Some(mut tokens)) => {
            tokens.refresh.get_or_insert(token);
            let granted = before.tokens.scopes.join(" ");
            UpstreamLogins::of(&tenant).encrypt_tokens(&cached.key, &provider, tokens, &granted)
        }
        Ok(None) => Ok(None),
        Err(error) => Err(RequestError::unavailable(error.to_string())),
    };
    let tokens = result.clone().unwrap_or_else(|_| Some(before.tokens.clone()));
    node.propose_to(tenant.number(), &context, &FinishTokenRefresh { before, tokens }).await?;
    result.map(drop)
}
