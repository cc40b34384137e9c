//! The directory of an organization, as its owners and IT staff see it.

use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_base::ids::OrganizationId;
use janua_provisioning_state::scim::DirectoryState;
use janua_state::identity::groups::{Group, Scope};
use janua_state::identity::role_mapping::{RoleMapping, RoleRules};
use janua_state::identity::roles::RoleId;

/// The directory of an organization, with its first groups.
#[derive(Debug, Clone)]
pub struct DirectoryOverview {
    pub state: DirectoryState,
    /// The cause, if the directory is failing.
    pub failure: Option<String>,
    /// Names and mapped roles of as many groups as a mapping can have, in the order of the names.
    pub groups: Vec<(String, Vec<RoleId>)>,
}

impl DirectoryOverview {
    /// Reads the state and the groups of an organization's directory.
    pub async fn read(
        tenant: &TenantRef,
        organization: OrganizationId,
    ) -> Result<Self, RequestError> {
        let records = tenant.read().await?;
        let view = tenant.view(&records);
        let state = view.get::<DirectoryState>(organization)?.unwrap_or_default();
        let failure = state.failure(&view, organization, tenant.node().clock.now())?;
        let rules = RoleRules::of(&view, organization)?;
        let scope = Scope::Organization(organization);
        let mut groups = Vec::new();
        for group in view.list_after::<Group>(scope, None, RoleMapping::MAX_GROUPS)? {
            let roles = Vec::from_iter(rules.roles_of_group(&group));
            groups.push((group.name, roles));
        }
        groups.sort_by_cached_key(|(name, _)| name.to_lowercase());
        Ok(Self { state, failure: failure.map(|failure| failure.cause), groups })
    }
}
