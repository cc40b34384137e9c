//! Lookup of the tenant that issued a secret.

use janua_base::refresh_token::RefreshToken;
use janua_base::secret::{Purpose, Secret};
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::idempotency::RecordedOutcome;
use janua_state::frame::one_time_token::OneTimeToken;
use janua_state::frame::view::View;

use crate::error::RequestError;
use crate::request::context::ClientIdempotencyKey;
use crate::request::run::Run;
use crate::runtime::Runtime;
use crate::tenant::TenantRef;

impl Runtime {
    /// Returns the tenant that issued a secret of this purpose, if there is one. A tenant that has
    /// a recorded reply to `request` also counts as the issuer: that reply outlives the secret.
    ///
    /// Invariant: a forged secret matches no tenant, and takes the same work whether its number
    /// belongs to a tenant or not. Numbers are sequential, so clients could otherwise enumerate all
    /// tenants.
    pub async fn issuer(
        &self,
        secret: &Secret,
        purpose: Purpose,
        request: Option<&ClientIdempotencyKey>,
    ) -> Result<Option<TenantRef>, RequestError> {
        let token = RefreshToken::parse(secret).filter(|_| purpose == Purpose::RefreshToken);
        let number = token.as_ref().map(|token| token.tenant).or_else(|| secret.tenant(purpose));
        let Some(number) = number else { return Ok(None) };
        self.require_leadership(number)?;
        Run::enter(number).await?;
        let records = self.node().shards.read(number).await?;
        let view = View::new(&records, number);
        let is_issued = match token.map(|token| view.session_of_token(&token.presented())) {
            Some(Err(ApplyError::Rejected(Rejection::InvalidToken))) => false,
            Some(_) => true,
            None => view.get::<OneTimeToken>(secret.hash())?.is_some(),
        };
        let is_answered = match request {
            Some(request) => view.get::<RecordedOutcome>(request.digest())?.is_some(),
            None => false,
        };
        if is_issued || is_answered { self.tenant(number).await } else { Ok(None) }
    }
}
