//! Changes of the name and the settings of a tenant.

use std::collections::BTreeMap;

use janua_base::codec::Since;
use janua_base::error::StorageError;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{PublicAddress, Tenant, TenantDomain};
use crate::frame::added_settings;
use crate::frame::administrator::Role;
use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::definition::Definition;
use crate::identity::authorship::Ending;
use crate::identity::linked_accounts::{end_former_tokens, record_client_changes};
use crate::identity::sessions::{Impersonation, ProviderEnd};
use crate::space;

/// Maximum number of former addresses whose tokens stay valid.
const MAX_FORMER_ADDRESSES: usize = 32;

/// Replaces name and settings, if their revision is still the one that the proposer has validated.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Configure {
    /// The revision on which the change is based.
    pub revision: u64,
    /// The display name.
    pub name: String,
    /// The complete new settings.
    #[serde(serialize_with = "added_settings::serialize")]
    pub settings: String,
    /// Maximum size of the tenant's records, if there is one.
    pub storage_quota: Option<u64>,
    /// The new address, if it changes. Only an operator changes it.
    pub address: Option<PublicAddress>,
    /// The changed paths, such as `settings.redirectUrls`. Without any, nothing is written.
    pub paths: Vec<String>,
    /// False if only the source of the values changes: the tenant, or the deployment.
    pub changes_values: bool,
    /// The providers that the change enables (true) or disables.
    pub providers: Vec<(String, bool)>,
    /// The new [`TenantDomain::held_urls`], if they change. Only an operator changes them.
    pub held_urls: Option<Vec<String>>,
    /// True if the change gives the tenant another relying party id, so that its passkeys end.
    #[serde(with = "Since::<4>")]
    pub ends_passkeys: bool,
}

impl Configure {
    /// The path of the storage quota. Only an operator changes it.
    pub const QUOTA_PATH: &str = "storageQuota";

    /// Rejects a principal that may change neither quota nor address.
    pub fn require_operator(principal: Principal) -> Result<(), Rejection> {
        match principal {
            Principal::System
            | Principal::Operator
            | Principal::Administrator { role: Role::Operator, .. } => Ok(()),
            _ => Err(Rejection::InsufficientPermissions),
        }
    }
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
        if self.changes_values && self.paths.iter().any(|path| path.starts_with("settings.")) {
            context.record_author::<Tenant>((), Ending::listed("settings", &tenant.id))?;
        }
        if self.paths.iter().any(|path| path == Self::QUOTA_PATH) {
            Self::require_operator(context.principal)?;
            space::set_quota(context, self.storage_quota)?;
        }
        if let Some(address) = self.address {
            Self::require_operator(context.principal)?;
            let TenantDomain { present, mut former, held_urls } =
                context.get::<TenantDomain>(())?.unwrap_or_default();
            former.insert(0, present);
            former.retain(|known| *known != address);
            former.truncate(MAX_FORMER_ADDRESSES);
            context.put((), &TenantDomain { present: address, former, held_urls })?;
        }
        if let Some(held_urls) = self.held_urls {
            Self::require_operator(context.principal)?;
            let domain = context.get::<TenantDomain>(())?.unwrap_or_default();
            context.put((), &TenantDomain { held_urls, ..domain })?;
        }
        if self.ends_passkeys {
            context.change_relying_party()?;
        }
        for (name, is_enabled) in &self.providers {
            ProviderEnd::switch(context, name, *is_enabled)?;
        }
        let name = self.name;
        let settings = self.settings;
        let revision = self.revision + 1;
        let before = tenant.own_settings();
        let tenant = Tenant { name, settings, revision, ..tenant };
        end_former_tokens(context, &before, &tenant)?;
        record_client_changes(context, &before, &tenant.own_settings())?;
        tenant.updated(context, &self.paths.join(","))?;
        Ok(Impersonation::review(context)?)
    }
}

impl Tenant {
    /// Name of the settings in the configuration document.
    pub const SECTION: &str = "settings";

    /// The settings that the tenant has set itself, with encrypted secrets.
    pub fn own_settings(&self) -> Value {
        serde_json::from_str(&self.settings).unwrap_or_default()
    }

    /// One definition for each own setting. It lets a secret rotate, and a switch turn off.
    pub(super) fn definitions(&self) -> Result<Vec<Definition>, StorageError> {
        let mut all = Vec::new();
        for (path, value) in setting_values(&self.own_settings()) {
            let is_fixed = !is_secret_setting(&path) && !path.ends_with(".enabled");
            let fixed = is_fixed.then(|| serde_json_canonicalizer::to_string(&value).ok());
            let is_disabled = is_switched_off(&path, &value);
            all.push(Definition { is_disabled, ..Definition::new(Self::SECTION, path, &fixed)? });
        }
        Ok(all)
    }
}

/// The values in an object of settings, by paths such as `login.mfa`. A list is one value.
pub fn setting_values(settings: &Value) -> BTreeMap<String, Value> {
    values_within(settings, 2)
}

/// No setting is below more than two objects. The limit bounds the paths of an invalid patch.
fn values_within(settings: &Value, depth: u8) -> BTreeMap<String, Value> {
    let mut values = BTreeMap::new();
    for (name, value) in settings.as_object().into_iter().flatten() {
        if value.is_object() && depth > 0 {
            let below = values_within(value, depth - 1).into_iter();
            values.extend(below.map(|(rest, value)| (format!("{name:.128}.{rest}"), value)));
        } else {
            values.insert(name.clone(), value.clone());
        }
    }
    values
}

/// True if the setting at this path is stored encrypted.
pub fn is_secret_setting(path: &str) -> bool {
    matches!(path.rsplit('.').next(), Some("clientSecret" | "privateKey" | "secret" | "smtpUrl"))
}

/// True if this value of a setting disables a feature or a provider.
pub fn is_switched_off(path: &str, value: &Value) -> bool {
    path.ends_with(".enabled") && value.as_bool() == Some(false)
}
