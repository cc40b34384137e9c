//! Signing keys of a tenant, and their renewal.

use janua_state::frame::command::Rejection;
use janua_state::identity::tenants::{RotateSigningKey, SigningKey};
use serde_json::Value;

use crate::error::RequestError;
use crate::request::context::Context;
use crate::settings::MAX_ACCESS_TTL;
use crate::tenant::{CachedTenant, TenantRef};

/// Maximum number of a tenant's signing keys that have not retired. Every verifier loads all of them.
const MAX_SIGNING_KEYS: usize = 10;

impl TenantRef {
    /// Returns the tenant's public keys (RFC 7517 §5).
    pub async fn jwks(&self) -> Result<Value, RequestError> {
        Ok(self.cached().await?.keys.jwks(self.0.node.clock.now()))
    }

    /// Rotates the signing key if it is too old, or if the settings require another algorithm.
    pub async fn renew_signing_key(&self, context: &Context) -> Result<(), RequestError> {
        let cached = self.cached().await?;
        let node = &self.0.node;
        let wanted = cached.settings.tokens.signing_algorithm;
        let old = node.clock.now().since(cached.signing.created) >= node.signing_key_ttl;
        if (cached.signing.algorithm == wanted && !old) || !self.has_room_for_key(&cached) {
            return Ok(());
        }
        let rotate = self.next_signing_key(&cached).await?;
        match self.propose(&context.for_step(), rotate).await {
            Err(RequestError::Rejected(Rejection::SigningKeyAlreadyRotated, _)) => Ok(()),
            renewed => renewed,
        }
    }

    /// True if the tenant may have another signing key. Parallel rotations cannot exceed the limit, because
    /// they propose the same key number, and `apply` accepts only the first.
    fn has_room_for_key(&self, cached: &CachedTenant) -> bool {
        cached.keys.count(self.0.node.clock.now()) < MAX_SIGNING_KEYS
    }

    /// Rejects a change of `field` if the tenant has no room for another signing key.
    pub fn require_room_for_key(
        &self,
        cached: &CachedTenant,
        field: &str,
    ) -> Result<(), RequestError> {
        if self.has_room_for_key(cached) {
            return Ok(());
        }
        let hours = MAX_ACCESS_TTL / 3600;
        let id = self.id();
        let rule = format!(
            "a tenant has at most {MAX_SIGNING_KEYS} signing keys, and a replaced one remains for {hours} hours; \
             wait, or have an operator call POST /admin/tenants/{id}/signing-keys/revoke"
        );
        Err(RequestError::field(field, rule))
    }

    /// Generates the successor of the current signing key.
    pub async fn new_signing_key(&self, cached: &CachedTenant) -> Result<SigningKey, RequestError> {
        let algorithm = cached.settings.tokens.signing_algorithm;
        self.generate_key(algorithm, cached.tenant.signing_key + 1).await
    }

    /// Creates the command that rotates the signing key.
    pub async fn next_signing_key(
        &self,
        cached: &CachedTenant,
    ) -> Result<RotateSigningKey, RequestError> {
        // Not the current lifetime: earlier tokens may have a longer one.
        let max_ttl_ms = MAX_ACCESS_TTL * 1000;
        Ok(RotateSigningKey { key: self.new_signing_key(cached).await?, max_ttl_ms })
    }
}
