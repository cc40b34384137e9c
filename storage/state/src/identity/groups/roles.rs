//! Roles that members have through their groups.
//!
//! Decision: the role of a group is part of its record, and the roles of a member's groups are part of the member. A check
//! of permissions then reads the member alone.

use janua_base::error::StorageError;

use super::Scope;
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::organizations::{Member, RoleSources};
use crate::identity::roles::RoleId;

/// The `defaultRole` of the first enabled connection, unless it was deleted.
pub fn default_role(view: &View<'_>, scope: Scope) -> Result<Option<RoleId>, StorageError> {
    let Scope::Organization(organization) = scope else { return Ok(None) };
    let Some(first) = view.enabled_connections(organization)?.into_iter().next() else {
        return Ok(None);
    };
    let role = first.default_role;
    Ok(view.has_role(organization, role)?.then_some(role))
}

/// The sources of a member with the roles of their present groups.
pub fn role_sources(
    context: &mut ApplyContext<'_, '_>,
    member: &Member,
) -> Result<RoleSources, StorageError> {
    let (view, organization) = (context.view(), member.organization);
    let (mut scim, mut reads) = (Vec::new(), 4 + member.further_roles.len());
    for group in view.scim_groups_of(Scope::Organization(organization), member.user)? {
        let group = group?;
        reads += group.read_cost();
        if let Some(role) = group.role.filter(|role| !scim.contains(role))
            && view.has_role(organization, role)?
        {
            scim.push(role);
        }
    }
    context.reads += reads;
    Ok(RoleSources { scim, ..member.sources.clone() })
}
