//! Changes of the name and the settings of a tenant.

use serde::{Deserialize, Serialize};

use super::Tenant;
use crate::command::{ApplyError, Command, Rejection};
use crate::permission::Permission;
use crate::state_machine::ApplyContext;

/// The fields of a provider that select whose claims about an address are accepted.
const TRUST_FIELDS: [&str; 5] =
    ["issuer", "clientId", "requireNonce", "trustEmail", "trustedAudiences"];

/// Replaces name and settings, if their revision is still the one that the proposer has validated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Configure {
    /// The revision on which the change is based.
    pub revision: u64,
    /// The display name.
    pub name: String,
    /// The complete new settings.
    pub settings: String,
    /// The changed paths, such as `settings.redirectUrls`. Without any, nothing is written.
    pub paths: Vec<String>,
}

impl Command for Configure {
    const NAME: &'static str = "tenants.configure";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
        if tenant.revision != self.revision {
            return Err(Rejection::Stale.into());
        }
        if self.paths.is_empty() {
            return Ok(());
        }
        for scope in self.paths.iter().filter_map(|path| further_scope(path)) {
            context.principal.require_scope(context, &scope)?;
        }
        let (name, settings, revision) = (self.name, self.settings, self.revision + 1);
        let tenant = Tenant { name, settings, revision, ..tenant };
        Ok(tenant.updated(context, &self.paths.join(","))?)
    }
}

/// The scope that a change needs besides `tenant:write`.
///
/// Invariant: a scope covers its effect. A trusted provider signs in as any user, and a short retention removes the
/// record of all actions.
fn further_scope(path: &str) -> Option<Permission> {
    let provider = path.strip_prefix("settings.oauth.").and_then(|rest| rest.split_once('.'));
    if provider.is_some_and(|(_, field)| TRUST_FIELDS.contains(&field)) {
        return Some(Permission::new("users:write"));
    }
    (path == "settings.auditRetentionDays").then_some(Permission::ALL)
}
