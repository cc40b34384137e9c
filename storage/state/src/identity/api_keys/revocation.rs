//! Revocation of API keys.

use janua_base::ids::ApiKeyId;
use serde::{Deserialize, Serialize};

use super::records::ReplacedSecret;
use super::{ApiKey, CurrentSecret, Generation, REVOKED, Usage, record};
use crate::frame::command::{ApplyError, Class, Command};
use crate::frame::context::ApplyContext;
use crate::identity::sessions::Impersonation;

/// Revokes a key with all its secrets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revoke {
    pub id: ApiKeyId,
}

impl Command for Revoke {
    const NAME: &'static str = "api_keys.revoke";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let key = ApiKey::managed(context, self.id)?;
        let replaced = key.replaced(context)?.map(|replaced| replaced.hash);
        for hash in replaced.into_iter().chain([key.hash]) {
            context.delete::<ApiKey>(hash);
        }
        context.end_secret(key.hash)?;
        context.delete::<CurrentSecret>(self.id);
        context.delete::<ReplacedSecret>(self.id);
        context.delete::<Usage>(self.id);
        context.delete::<Generation>(self.id);
        record(context, REVOKED, self.id);
        context.tenant_changed();
        Impersonation::review(context)?;
        Ok(())
    }
}
