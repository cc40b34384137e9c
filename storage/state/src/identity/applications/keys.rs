//! The secret keys of applications.
//!
//! Such a key is an [`ApiKey`] without a `CurrentSecret`. It authenticates like any other key, but the lists,
//! commands and configuration documents of API keys do not see it.

use janua_base::ids::ApiKeyId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;

use super::ApplicationId;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::permission::Permission;
use crate::identity::api_keys::{ApiKey, ApiKeyKind};

/// The only scope of such a key.
const SCOPE: Permission = Permission::new("access_keys:read");

/// The hash of a client's secret, with its expiry if a rotation has replaced it.
pub type ApplicationSecret = (SecretHash, Option<Timestamp>);

impl ApplicationId {
    /// Replaces the secrets that work as keys of the application.
    ///
    /// # Errors
    ///
    /// `KeyTaken` if another key has one of the secrets, or has had it.
    pub fn replace_keys(
        self,
        context: &mut ApplyContext<'_, '_>,
        former: &[ApplicationSecret],
        present: &[ApplicationSecret],
    ) -> Result<(), ApplyError> {
        if former == present {
            return Ok(());
        }
        for &(hash, _) in former {
            context.delete::<ApiKey>(hash);
        }
        for &(hash, expires) in present {
            if expires.is_none() {
                context.reject_ended_secret(hash)?;
            }
            if context.contains::<ApiKey>(hash)? {
                return Err(Rejection::KeyTaken.into());
            }
            let key = ApiKey {
                id: ApiKeyId::from_bytes(*self.as_bytes()),
                kind: ApiKeyKind::Secret,
                name: String::new(),
                scopes: [SCOPE].into_iter().collect(),
                hash,
                created: context.now,
                expires,
                rate_limit: None,
                is_configurable: false,
                application: Some(self),
            };
            context.put::<ApiKey>(hash, &key)?;
        }
        context.tenant_changed();
        Ok(())
    }
}
