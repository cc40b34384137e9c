//! The groups of a provider that stand for groups of the tenant.

use std::collections::BTreeMap;

use janua_services::upstream::{DeploymentProvider, Provider, TenantProvider};
use janua_state::frame::view::View;
use janua_state::identity::groups::{Group, GroupId, Scope};
use serde::{Deserialize, Serialize};

use super::{Settings, UpstreamProvider};
use crate::error::RequestError;

/// Maximum number of entries. One login applies them all.
const MAX_ENTRIES: usize = 200;

/// Maximum length of the name of a claim, or of a group at the provider.
const MAX_NAME_BYTES: usize = 256;

/// An entry of `groupMapping`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GroupMapping {
    /// A value of the provider's claim.
    pub group: String,
    pub group_id: String,
}

impl UpstreamProvider {
    /// The entries of the mapping, as a login needs them.
    pub fn mapped_groups(&self) -> Vec<(String, GroupId)> {
        let entries = self.group_mapping.iter();
        entries
            .filter_map(|entry| Some((entry.group.clone(), entry.group_id.parse().ok()?)))
            .collect()
    }

    /// The entries that no login applies, because the issuer stands for the directories of strangers too.
    fn ignored_groups(
        &self,
        name: &str,
        configured: Option<&DeploymentProvider>,
    ) -> &[GroupMapping] {
        let own = TenantProvider {
            is_enabled: true,
            client_id: self.client_id.clone(),
            issuer: self.issuer.clone(),
            ..TenantProvider::default()
        };
        let provider = Provider::find(name, configured, Some(&own));
        if provider.is_none_or(|one| one.allows_group_mapping()) {
            &[]
        } else {
            &self.group_mapping
        }
    }

    pub(super) fn check_groups(&self, name: &str) -> Result<(), RequestError> {
        let has_name = |entry: &GroupMapping| (1..=MAX_NAME_BYTES).contains(&entry.group.len());
        let (field, rule) = if self.groups_claim.len() > MAX_NAME_BYTES {
            ("groupsClaim", "must have at most 256 bytes")
        } else if self.group_mapping.len() > MAX_ENTRIES {
            ("groupMapping", "must have at most 200 entries")
        } else if !self.group_mapping.iter().all(has_name) {
            ("groupMapping", "each group must have 1 to 256 bytes")
        } else if self.mapped_groups().len() < self.group_mapping.len() {
            ("groupMapping", "each groupId must be the id of a group")
        } else {
            return Ok(());
        };
        Err(RequestError::field(&format!("settings.oauth.{name}.{field}"), rule))
    }
}

impl Settings {
    /// Rejects a new entry that names no group of the tenant, or that no login would apply. A stored entry does not
    /// block other changes. `configured` has the providers of the deployment.
    pub fn check_mapped_groups(
        &self,
        old: &Self,
        configured: &BTreeMap<String, DeploymentProvider>,
        view: &View<'_>,
    ) -> Result<(), RequestError> {
        for (name, provider) in &self.oauth {
            let field = format!("settings.oauth.{name}.groupMapping");
            let stored = old.oauth.get(name);
            let configured = configured.get(name);
            let ignored =
                stored.map(|one| one.ignored_groups(name, configured)).unwrap_or_default();
            if !provider.ignored_groups(name, configured).iter().all(|one| ignored.contains(one)) {
                return Err(RequestError::field(
                    &field,
                    "needs the issuer of one directory: https://login.microsoftonline.com/DIRECTORY_ID/v2.0",
                ));
            }
            let known = stored.map(UpstreamProvider::mapped_groups).unwrap_or_default();
            for entry in provider.mapped_groups() {
                if !known.contains(&entry)
                    && view
                        .get::<Group>((Scope::Tenant, entry.1))?
                        .is_none_or(|group| group.source.is_managed())
                {
                    return Err(RequestError::field(
                        &field,
                        "must name groups of the tenant that are not from LDAP; see GET /groups",
                    ));
                }
            }
        }
        Ok(())
    }
}
