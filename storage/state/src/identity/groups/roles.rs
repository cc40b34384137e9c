//! Roles that members have through their groups.
//!
//! Decision: the role of a group is part of its record, and the roles of a member's groups are part of the member. A check
//! of permissions then reads the member alone.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};

use super::Scope;
use crate::frame::context::ApplyContext;
use crate::identity::organizations::{Member, RoleSources};
use crate::identity::roles::{RoleId, SystemRole};

/// The `defaultRole` of the first enabled connection; `viewer` if it was deleted.
pub fn default_role(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
) -> Result<Option<RoleId>, StorageError> {
    let Scope::Organization(organization) = scope else { return Ok(None) };
    let view = context.view();
    let Some(first) = view.enabled_connections(organization)?.into_iter().next() else {
        return Ok(None);
    };
    view.role_or_viewer(organization, first.default_role).map(Some)
}

/// The default role of a user whom a directory adds. A disabled connection can lower it, but never raise it.
pub fn newcomer_role(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
    user: UserId,
) -> Result<Option<RoleId>, StorageError> {
    let default = default_role(context, Scope::Organization(organization))?;
    if default.is_some() {
        return Ok(default);
    }
    let view = context.view();
    let Some(first) = view.connections_of(organization)?.into_iter().next() else {
        return Ok(None);
    };
    let role = view.role_or_viewer(organization, first.default_role)?;
    let plain = Member::new(organization, user, RoleId::System(SystemRole::Member), context.now);
    if plain.has_at_least(&view, role)? {
        return Ok(Some(role));
    }
    Ok((!role.is_system()).then_some(RoleId::VIEWER))
}

/// The sources of a member with the roles of their present groups. If all these roles were deleted, they give `viewer`.
pub fn role_sources(
    context: &mut ApplyContext<'_, '_>,
    member: &Member,
) -> Result<RoleSources, StorageError> {
    let view = context.view();
    let organization = member.organization;
    let mut scim = Vec::new();
    let mut reads = 4 + member.further_roles.len();
    let mut has_role = false;
    for group in view.scim_groups_of(Scope::Organization(organization), member.user)? {
        let group = group?;
        reads += group.read_cost();
        has_role |= group.role.is_some();
        if let Some(role) = group.role.filter(|role| !scim.contains(role))
            && view.has_role(organization, role)?
        {
            scim.push(role);
        }
    }
    if has_role && scim.is_empty() {
        scim.push(RoleId::VIEWER);
    }
    context.reads += reads;
    Ok(RoleSources { scim, ..member.sources.clone() })
}
