//! Roles that groups assign.
//!
//! Decision: the role of a group is part of its record, and the roles of a member's groups are part of the member. A check
//! of permissions then reads the member alone.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::permission::Permissions;
use janua_state::frame::view::View;
use janua_state::identity::groups::{IndexedValues, ScimGroup, Scope};
use janua_state::identity::organizations::{Member, RoleSources};
use janua_state::identity::roles;
use janua_state::identity::roles::{DELETE_ORGANIZATION, Grants, Role, RoleId, SystemRole};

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
pub(super) fn could_assign(
    view: &View<'_>,
    organization: OrganizationId,
    group: &ScimGroup,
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

/// True if a role exists, and the system role `held` has all its permissions.
fn is_within(
    view: &View<'_>,
    organization: OrganizationId,
    role: RoleId,
    held: SystemRole,
) -> Result<bool, StorageError> {
    let (held, none) = (Grants::of_role(held, &view.definitions()?), Permissions::default());
    Ok(view.has_role(organization, role)?
        && view.missing_permission(&held, organization, [role], &none)?.is_none())
}

/// The `defaultRole` of the first enabled connection, unless it exceeds `admin`.
pub(super) fn default_role(view: &View<'_>, scope: Scope) -> Result<Option<RoleId>, StorageError> {
    let Scope::Organization(organization) = scope else { return Ok(None) };
    let Some(first) = view.enabled_connections(organization)?.into_iter().next() else {
        return Ok(None);
    };
    let role = first.default_role;
    Ok(is_within(view, organization, role, SystemRole::Admin)?.then_some(role))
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
    let sources = sources(context, &member)?;
    member.set_group_roles(context, sources, default.filter(|_| !member.is_owner()))
}

/// The sources of a member with the roles of their present groups. A member whom an administrator could not remove
/// receives no new role.
pub(super) fn sources(
    context: &mut ApplyContext<'_, '_>,
    member: &Member,
) -> Result<RoleSources, StorageError> {
    let (view, organization) = (context.view(), member.organization);
    let is_protected = member.is_owner() || view.grants(member)?.include(&DELETE_ORGANIZATION);
    let (mut scim, mut reads) = (Vec::new(), 4 + member.further_roles.len());
    for group in view.scim_groups_of(Scope::Organization(organization), member.user)? {
        let group = group?;
        reads += group.read_cost();
        if let Some(role) = group.role.filter(|role| !scim.contains(role))
            && (!is_protected || member.sources.scim.contains(&role))
            && view.has_role(organization, role)?
        {
            scim.push(role);
        }
    }
    context.reads += reads;
    Ok(RoleSources { scim, ..member.sources.clone() })
}
