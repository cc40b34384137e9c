//! Roles that groups assign.
//!
//! Decision: the role of a group is determined when the directory writes the group, and is part of its record. A check of
//! permissions then reads the member alone.

use janua_base::ids::UserId;

use super::Scope;
use crate::capability::organizations::Member;
use crate::capability::roles::{self, DELETE_ORGANIZATION, Role, RoleId, SystemRole};
use crate::command::ApplyError;
use crate::permission::Permissions;
use crate::state_machine::ApplyContext;

/// The role that a group with this name assigns: by the mapping of a connection, else the role with the same name. No
/// group makes its members owners, or assigns a role that the principal could not assign.
pub(super) fn of_group(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    name: &str,
) -> Result<Option<RoleId>, ApplyError> {
    let Scope::Organization(organization) = scope else { return Ok(None) };
    let name = name.trim().to_lowercase();
    let is_same = |other: &str| other.trim().to_lowercase() == name;
    let connections = context.view().connections_of(organization)?;
    let enabled = connections.iter().filter(|connection| connection.is_enabled);
    let mut mappings = enabled.flat_map(|connection| &connection.role_mapping);
    let mapped = mappings.find(|(group, _)| is_same(group)).map(|(_, role)| *role);
    let role = match mapped {
        Some(role) => Some(role),
        None => {
            let custom = context.list::<Role>(organization)?;
            let custom = custom.into_iter().find(|role| is_same(&role.name));
            let is_named = |role: &SystemRole| is_same(role.name()) || is_same(role.title());
            let system = SystemRole::ALL.into_iter().find(is_named);
            custom.map(|role| RoleId::Custom(role.id)).or(system.map(RoleId::System))
        }
    };
    let Some(role) = role.filter(|role| *role != RoleId::System(SystemRole::Owner)) else {
        return Ok(None);
    };
    match require_grantable(context, scope, Some(role)) {
        Err(ApplyError::Rejected(_)) => Ok(None),
        checked => checked.map(|()| Some(role)),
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

/// Gives a member the roles of their groups. `withdrawn` are roles of groups that the member may have left.
///
/// The highest system role of the groups becomes the main role. A member whom an administrator could not remove receives
/// no role from a group.
pub(super) fn update(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    withdrawn: &[RoleId],
) -> Result<(), ApplyError> {
    let Scope::Organization(organization) = scope else { return Ok(()) };
    let Some(before) = context.get::<Member>((organization, user))? else { return Ok(()) };
    let (mut assigned, mut reads) = (Vec::new(), 2);
    for group in context.view().scim_groups_of(scope, user)? {
        let group = group?;
        reads += group.read_cost();
        assigned.extend(group.role.filter(|role| !assigned.contains(role)));
    }
    context.reads += reads;
    let mut member = before.clone();
    member.further_roles.retain(|role| assigned.contains(role) || !withdrawn.contains(role));
    let system = assigned.iter().filter_map(|role| match role {
        RoleId::System(role) => Some(*role),
        RoleId::Custom(_) => None,
    });
    if before.is_owner() || context.view().grants(&before)?.include(&DELETE_ORGANIZATION) {
        return Ok(member.replace(context, &before)?);
    }
    match (before.role, system.max()) {
        (_, Some(highest)) => member.role = RoleId::System(highest),
        (role, None) if withdrawn.contains(&role) => {
            member.role = RoleId::System(SystemRole::Member);
        }
        _ => {}
    }
    for role in assigned {
        let is_custom = matches!(role, RoleId::Custom(_));
        if is_custom && !member.roles().any(|held| held == role) {
            member.further_roles.push(role);
        }
    }
    Ok(member.replace(context, &before)?)
}
