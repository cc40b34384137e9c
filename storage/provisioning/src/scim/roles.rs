//! Roles that groups assign.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::permission::Permissions;
use janua_state::frame::view::View;
use janua_state::identity::groups::{
    Group, IndexedValues, Scope, default_role, is_within, role_sources,
};
use janua_state::identity::organizations::{Member, RoleSources};
use janua_state::identity::roles;
use janua_state::identity::roles::{Role, RoleId, SystemRole};

/// The number of reads for which the search of a group in the mappings counts.
const GROUP_READS: usize = 16;

/// The roles that groups can assign in an organization, with names in lower case. The first entry that matches counts.
#[derive(Default)]
pub(super) struct GroupRoles {
    /// The `roleMapping` of the enabled connections.
    mapped: Vec<(String, RoleId)>,
    named: Vec<(String, RoleId)>,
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
        Ok(Self { mapped, named: custom.chain(system).collect() })
    }

    /// The role that is mapped to the name or the `externalId` of a group, else the role with its name. No group makes
    /// its members owners.
    pub(super) fn find(&self, name: &str, indexed: &IndexedValues) -> Option<RoleId> {
        let (name, id) = (normalize(name), indexed.group_external_id().map(normalize));
        let mapped = self.mapped.iter().find(|(key, _)| *key == name || Some(key) == id.as_ref());
        let (_, role) = mapped.or_else(|| self.named.iter().find(|(key, _)| *key == name))?;
        Some(*role).filter(|role| *role != RoleId::System(SystemRole::Owner))
    }
}

/// Rejects a party that could not assign the role of a group itself.
///
/// Invariant: a group also takes roles away from its members. A member or a token therefore needs the permissions of an
/// administrator too.
pub(super) fn require_grantable(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    role: Option<RoleId>,
) -> Result<(), ApplyError> {
    let (Scope::Organization(organization), Some(role)) = (scope, role) else { return Ok(()) };
    let administrator =
        (!context.principal.is_server()).then_some(RoleId::System(SystemRole::Admin));
    let required = administrator.into_iter().chain([role]);
    roles::require_grantable(context, organization, required, &Permissions::default())
}

/// The role, if the principal could assign it by a group.
pub(super) fn if_grantable(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    role: Option<RoleId>,
) -> Result<Option<RoleId>, ApplyError> {
    match require_grantable(context, scope, role) {
        Err(ApplyError::Rejected(_)) => Ok(None),
        checked => checked.map(|()| role),
    }
}

/// The highest system role that the principal could assign, if that is at least `admin`.
pub(super) fn authority(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
) -> Result<Option<SystemRole>, ApplyError> {
    for role in [SystemRole::Owner, SystemRole::Admin] {
        if if_grantable(context, scope, Some(RoleId::System(role)))?.is_some() {
            return Ok(Some(role));
        }
    }
    Ok(None)
}

/// True if the last writer of a group could assign a role by it, then and now.
fn could_assign(
    view: &View<'_>,
    organization: OrganizationId,
    group: &Group,
    role: RoleId,
) -> Result<bool, StorageError> {
    if let Some(author) = group.author {
        let Some((_, held)) = view.active_author(organization, author)? else { return Ok(false) };
        let (required, none) = ([RoleId::System(SystemRole::Admin), role], Permissions::default());
        if view.missing_permission(&held, organization, required, &none)?.is_some() {
            return Ok(false);
        }
    }
    group.authority.map_or(Ok(false), |held| is_within(view, organization, role, held))
}

/// The sources of a new member. A default role above `member` applies only if the principal could assign it.
pub(super) fn of_new_member(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
) -> Result<RoleSources, ApplyError> {
    let (view, scope) = (context.view(), Scope::Organization(organization));
    let default = match default_role(&view, scope)? {
        Some(role) if is_within(&view, organization, role, SystemRole::Member)? => Some(role),
        role => if_grantable(context, scope, role)?,
    };
    Ok(RoleSources { default, ..RoleSources::default() })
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
    member.set_group_roles(context, sources, default.filter(|_| !member.is_owner()))
}

/// Gives groups the roles of the present mapping.
///
/// Invariant: a group receives only a role that its last writer can still assign. That party has chosen its members.
pub(crate) fn mapping_changed(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    groups: &[Group],
) -> Result<(), StorageError> {
    let scope = Scope::Organization(organization);
    let assignable = GroupRoles::of(&context.view(), scope)?;
    for group in groups {
        context.reads += GROUP_READS + group.read_cost();
        let mut role = assignable.find(&group.name, &group.indexed);
        if role == group.role {
            continue;
        }
        let is_permitted = match role {
            Some(role) => could_assign(&context.view(), organization, group, role)?,
            None => false,
        };
        role.take_if(|_| !is_permitted);
        context.put::<Group>((scope, group.id), &Group { role, ..group.clone() })?;
    }
    Ok(())
}
