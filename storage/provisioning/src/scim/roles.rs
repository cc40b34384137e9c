//! Roles that groups assign.
//!
//! Invariant: a rename of a role changes the role of no existing group.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::identity::groups::{Group, IndexedValues, Remapping, Scope, role_sources};
use janua_state::identity::organizations::Member;
use janua_state::identity::roles::{Rename, Role, RoleId, SystemRole, TenantRole};

/// The number of reads for which the search of a group in the mappings counts.
const GROUP_READS: usize = 16;

/// The roles that groups can assign in an organization, with names in lower case. The first entry that matches counts.
#[derive(Default)]
pub(super) struct GroupRoles {
    /// The `roleMapping` of the enabled connections.
    mapped: Vec<(String, RoleId)>,
    /// The groups in the `roleMapping` of the disabled connections.
    disabled: Vec<String>,
    /// The custom roles, the system roles, and the keys and then the names of the tenant roles.
    named: Vec<RoleName>,
}

/// A name by which a group receives a role.
struct RoleName {
    name: String,
    role: RoleId,
    /// The time of creation, for a tenant role.
    since: Option<Timestamp>,
    first_rename: Option<Rename>,
}

fn normalize(name: &str) -> String {
    name.trim().to_lowercase()
}

impl RoleName {
    fn new(name: &str, role: RoleId) -> Self {
        Self { name: normalize(name), role, since: None, first_rename: None }
    }

    /// True if an existing group that keeps its `name` receives the role.
    ///
    /// Invariant: a tenant role reaches no older group, unless that group is renamed or mapped to it.
    fn reaches(&self, group: &Group, name: &str) -> bool {
        let has_name = match &self.first_rename {
            // The group may be older than the role, and then has no `named_role` yet.
            Some(rename) => group.modified < rename.time && normalize(&rename.former_name) == name,
            None => self.name == name,
        };
        has_name
            && self.since.is_none_or(|since| group.role == Some(self.role) || group.created > since)
    }
}

impl GroupRoles {
    pub(super) fn of(context: &ApplyContext<'_, '_>, scope: Scope) -> Result<Self, StorageError> {
        let Scope::Organization(organization) = scope else { return Ok(Self::default()) };
        let view = context.view();
        let custom = view.list::<Role>(organization)?.into_iter().map(|role| RoleName {
            first_rename: role.first_rename,
            ..RoleName::new(&role.name, RoleId::Custom(role.id))
        });
        let system = SystemRole::ALL.into_iter().flat_map(|role| {
            [role.name(), role.title()].map(|name| RoleName::new(name, RoleId::System(role)))
        });
        let (enabled, disabled): (Vec<_>, Vec<_>) =
            view.connections_of(organization)?.into_iter().partition(|one| one.is_enabled);
        let disabled = disabled.iter().flat_map(|connection| &connection.role_mapping);
        let disabled = disabled.map(|(group, _)| normalize(group)).collect();
        let mapped = enabled.iter().flat_map(|connection| &connection.role_mapping);
        let mapped = mapped.map(|(group, role)| (normalize(group), *role)).collect();
        let roles = view.list::<TenantRole>(())?;
        let keys = roles.iter().map(|role| RoleName {
            since: Some(role.created),
            ..RoleName::new(role.key.as_str(), role.id())
        });
        let names = roles.iter().map(|role| RoleName {
            since: Some(role.created),
            first_rename: role.first_rename.clone(),
            ..RoleName::new(&role.name, role.id())
        });
        let named = custom.chain(system).chain(keys).chain(names).collect();
        Ok(Self { mapped, disabled, named })
    }

    /// The `role` and the `named_role` of a group. A mapping of its name or `externalId` comes before the role with its
    /// name. No group makes its members owners.
    pub(super) fn find(
        &self,
        name: &str,
        indexed: &IndexedValues,
        before: Option<&Group>,
    ) -> (Option<RoleId>, Option<RoleId>) {
        let name = normalize(name);
        let id = indexed.group_external_id().map(normalize);
        let is_key = |key: &String| *key == name || Some(key) == id.as_ref();
        let mapped = self.mapped.iter().find(|(key, _)| is_key(key));
        let named = self.find_by_name(&name, before);
        // Disabling a connection must not give a mapped group the role with its name.
        let is_withheld =
            before.is_some_and(|group| group.role != named) && self.disabled.iter().any(is_key);
        if is_withheld && mapped.is_none() {
            return (None, named);
        }
        let role = mapped.map(|(_, role)| *role).or(named).filter(|role| *role != RoleId::OWNER);
        (role, named)
    }

    /// A group that keeps its name keeps its role. Another role can only replace a deleted one.
    fn find_by_name(&self, name: &str, before: Option<&Group>) -> Option<RoleId> {
        let Some(group) = before.filter(|group| normalize(&group.name) == name) else {
            return self.named.iter().find(|one| one.name == name).map(|one| one.role);
        };
        let kept = self.named.iter().find(|one| Some(one.role) == group.named_role);
        let found = kept.or_else(|| self.named.iter().find(|one| one.reaches(group, name)));
        found.map(|one| one.role).or(group.named_role)
    }
}

/// Gives a member the roles of their groups. `default` is the result of [`default_role`].
///
/// `has_left` is true if the directory has just removed the member from a group.
pub(super) fn update(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    default: Option<RoleId>,
    has_left: bool,
) -> Result<(), ApplyError> {
    let Scope::Organization(organization) = scope else { return Ok(()) };
    let Some(member) = context.get::<Member>((organization, user))? else { return Ok(()) };
    let mut sources = role_sources(context, &member)?;
    // During a remapping, a role may be missing although the member is still in its group.
    if has_left
        && !sources.overruled.is_empty()
        && context.view().job::<Remapping>(organization)?.is_none()
    {
        sources.end_overruling(&member.sources.scim);
    }
    member.set_group_roles(context, sources, default)
}

/// Gives groups the roles of the present mapping.
pub(crate) fn mapping_changed(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    groups: &[Group],
) -> Result<(), StorageError> {
    let scope = Scope::Organization(organization);
    let assignable = GroupRoles::of(context, scope)?;
    for group in groups {
        context.reads += GROUP_READS + group.read_cost();
        let (role, named_role) = assignable.find(&group.name, &group.indexed, Some(group));
        if role != group.role {
            context
                .put::<Group>((scope, group.id), &Group { role, named_role, ..group.clone() })?;
        }
    }
    Ok(())
}
