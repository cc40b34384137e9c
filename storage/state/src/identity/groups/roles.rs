//! Roles that members have through their groups.
//!
//! Decision: the role of a group is part of its record, and the roles of a member's groups are part of the member. A check
//! of permissions then reads the member alone.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;

use super::Scope;
use crate::frame::context::ApplyContext;
use crate::frame::permission::Permissions;
use crate::frame::view::View;
use crate::identity::organizations::{Member, RoleSources};
use crate::identity::roles::{DELETE_ORGANIZATION, Grants, RoleId, SystemRole};

/// True if a role exists, and the system role `held` has all its permissions.
pub fn is_within(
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
pub fn default_role(view: &View<'_>, scope: Scope) -> Result<Option<RoleId>, StorageError> {
    let Scope::Organization(organization) = scope else { return Ok(None) };
    let Some(first) = view.enabled_connections(organization)?.into_iter().next() else {
        return Ok(None);
    };
    let role = first.default_role;
    Ok(is_within(view, organization, role, SystemRole::Admin)?.then_some(role))
}

/// The sources of a member with the roles of their present groups. A member whom an administrator could not remove
/// receives no new role.
pub fn role_sources(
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
