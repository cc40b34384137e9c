//! Lookup of the tenant that issued a secret.

use janua_base::secret::{Purpose, Secret};
use janua_state::capability::sessions::RefreshToken;
use janua_state::idempotency::RecordedOutcome;
use janua_state::one_time_token::OneTimeToken;
use janua_state::view::View;

use crate::context::ClientIdempotencyKey;
use crate::error::RequestError;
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
        let Some(number) = secret.tenant(purpose) else { return Ok(None) };
        self.require_leadership(number)?;
        let records = self.node().shards.of(number).read().await?;
        let (view, hash) = (View::new(&records, number), secret.hash());
        let is_issued = match purpose {
            Purpose::RefreshToken => view.get::<RefreshToken>(hash)?.is_some(),
            _ => view.get::<OneTimeToken>(hash)?.is_some(),
        };
        let is_answered = match request {
            Some(request) => view.get::<RecordedOutcome>(request.digest())?.is_some(),
            None => false,
        };
        if is_issued || is_answered { self.tenant(number).await } else { Ok(None) }
    }
}
