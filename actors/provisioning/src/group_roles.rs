//! Roles of an organization's groups, as its IT staff see and change them: one entry of a `roleMapping` at a time.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{ConnectionId, OrganizationId};
use janua_identity::single_sign_on::{
    ConnectionUpdate, Connections, MAX_GROUP_LENGTH, MAX_MAPPED_GROUPS,
};
use janua_provisioning_state::scim::DirectoryState;
use janua_state::identity::groups::{Group, Scope};
use janua_state::identity::organizations::rank;
use janua_state::identity::roles::RoleId;
use janua_state::identity::single_sign_on::ConnectionChanges;

/// The directory of an organization, with its first groups.
#[derive(Debug, Clone)]
pub struct DirectoryOverview {
    pub state: DirectoryState,
    /// The cause, if the directory is failing.
    pub failure: Option<String>,
    /// Names and present roles of as many groups as a mapping can have, in the order of the names.
    pub groups: Vec<(String, Option<RoleId>)>,
}

/// The roles of the groups of a tenant's organizations.
#[derive(Clone, Copy)]
pub struct GroupRoles<'a> {
    tenant: &'a TenantRef,
}

impl<'a> GroupRoles<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Returns the state and the groups of an organization's directory.
    pub async fn directory(
        self,
        organization: OrganizationId,
    ) -> Result<DirectoryOverview, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let state = view.get::<DirectoryState>(organization)?.unwrap_or_default();
        let failure = state.failure(&view, organization, self.tenant.node().clock.now())?;
        let found = view.first::<Group>(Scope::Organization(organization), MAX_MAPPED_GROUPS)?;
        let mut groups: Vec<_> = found.into_iter().map(|(_, one)| (one.name, one.role)).collect();
        groups.sort_by_cached_key(|(name, _)| name.to_lowercase());
        Ok(DirectoryOverview { state, failure: failure.map(|failure| failure.cause), groups })
    }

    /// Sets the role of a group in a connection of the organization of the request. `None` removes its entry.
    ///
    /// Decision: the entry precedes those with a lower role. A login uses the first match, so a group of all employees
    /// would otherwise hide a group of administrators.
    ///
    /// # Errors
    ///
    /// An invalid field `group` if its name is empty or too long, or if the mapping is full.
    pub async fn set(
        self,
        context: &Context,
        connection: ConnectionId,
        group: &str,
        role: Option<RoleId>,
    ) -> Result<(), RequestError> {
        let connections = Connections::of(self.tenant);
        let mut mapping = connections.get(context.organization()?, connection).await?.role_mapping;
        mapping.retain(|(known, _)| known != group);
        if let Some(role) = role {
            if group.is_empty() {
                return Err(RequestError::missing("group"));
            }
            if group.len() > MAX_GROUP_LENGTH {
                return Err(RequestError::field("group", "is too long"));
            }
            if mapping.len() >= MAX_MAPPED_GROUPS {
                return Err(RequestError::conflict("group", "exceeds the maximum number"));
            }
            let lower = mapping.iter().position(|(_, known)| rank(*known) < rank(role));
            mapping.insert(lower.unwrap_or(mapping.len()), (group.to_owned(), role));
        }
        let changes = ConnectionChanges { role_mapping: Some(mapping), ..Default::default() };
        let update = ConnectionUpdate { changes, ..ConnectionUpdate::default() };
        connections.update(context, connection, update).await.map(drop)
    }
}
