//! Roles that groups assign.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::view::View;
use janua_state::identity::groups::{Group, IndexedValues, Scope, role_sources};
use janua_state::identity::organizations::Member;
use janua_state::identity::roles::{Role, RoleId, SystemRole, TenantRole};

/// The number of reads for which the search of a group in the mappings counts.
const GROUP_READS: usize = 16;

/// The roles that groups can assign in an organization, with names in lower case. The first entry that matches counts.
#[derive(Default)]
pub(super) struct GroupRoles {
    /// The `roleMapping` of the enabled connections.
    mapped: Vec<(String, RoleId)>,
    named: Vec<(String, RoleId)>,
    /// The keys and then the names of the tenant roles, each with the time of its creation.
    of_tenant: Vec<(String, RoleId, Timestamp)>,
}

fn normalize(name: &str) -> String {
    name.trim().to_lowercase()
}

impl GroupRoles {
    pub(super) fn of(view: &View<'_>, scope: Scope) -> Result<Self, StorageError> {
        let Scope::Organization(organization) = scope else { return Ok(Self::default()) };
        let custom = view.list::<Role>(organization)?;
        let custom = custom.iter().map(|role| (normalize(&role.name), RoleId::Custom(role.id)));
        let system = SystemRole::ALL.into_iter().flat_map(|role| {
            [role.name(), role.title()].map(|name| (normalize(name), RoleId::System(role)))
        });
        let connections = view.enabled_connections(organization)?;
        let mapped = connections.iter().flat_map(|connection| &connection.role_mapping);
        let mapped = mapped.map(|(group, role)| (normalize(group), *role)).collect();
        let roles = view.list::<TenantRole>(())?;
        let keys = roles.iter().map(|role| (normalize(role.key.as_str()), role.id(), role.created));
        let names = roles.iter().map(|role| (normalize(&role.name), role.id(), role.created));
        Ok(Self {
            mapped,
            named: custom.chain(system).collect(),
            of_tenant: keys.chain(names).collect(),
        })
    }

    /// The role that is mapped to the name or the `externalId` of a group, else the role with its name. No group makes
    /// its members owners.
    ///
    /// Invariant: a tenant role reaches no older group, unless that group is renamed or mapped to it.
    pub(super) fn find(
        &self,
        name: &str,
        indexed: &IndexedValues,
        before: Option<&Group>,
    ) -> Option<RoleId> {
        let (name, id) = (normalize(name), indexed.group_external_id().map(normalize));
        let mapped = self.mapped.iter().find(|(key, _)| *key == name || Some(key) == id.as_ref());
        if let Some((_, role)) = mapped.or_else(|| self.named.iter().find(|(key, _)| *key == name))
        {
            return Some(*role).filter(|role| *role != RoleId::OWNER);
        }
        let unchanged = before.filter(|group| normalize(&group.name) == name);
        let found = self.of_tenant.iter().find(|(key, role, created)| {
            *key == name
                && unchanged
                    .is_none_or(|group| group.role == Some(*role) || group.created > *created)
        });
        found.map(|(_, role, _)| *role)
    }
}

/// Gives a member the roles of their groups. `default` is the result of [`default_role`].
pub(super) fn update(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    default: Option<RoleId>,
) -> Result<(), ApplyError> {
    let Scope::Organization(organization) = scope else { return Ok(()) };
    let Some(member) = context.get::<Member>((organization, user))? else { return Ok(()) };
    let sources = role_sources(context, &member)?;
    member.set_group_roles(context, sources, default)
}

/// Gives groups the roles of the present mapping.
pub(crate) fn mapping_changed(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    groups: &[Group],
) -> Result<(), StorageError> {
    let scope = Scope::Organization(organization);
    let assignable = GroupRoles::of(&context.view(), scope)?;
    for group in groups {
        context.reads += GROUP_READS + group.read_cost();
        let role = assignable.find(&group.name, &group.indexed, Some(group));
        if role != group.role {
            context.put::<Group>((scope, group.id), &Group { role, ..group.clone() })?;
        }
    }
    Ok(())
}
