//! Organizations and groups of an imported account.

use janua_base::ids::OrganizationId;
use serde_json::Value;

use super::{ImportOutcome, ImportedUser};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::groups::{Group, GroupId, Scope, TenantGroupIds, set_member};
use crate::identity::organizations::{Member, Organization};
use crate::identity::roles::{RoleId, SystemRole};
use crate::identity::users::{Profile, User};

/// Adds the user to each organization and group. The outcome lists those that reject the user.
pub fn add(
    context: &mut ApplyContext<'_, '_>,
    profile: &Profile,
    organizations: Vec<OrganizationId>,
    groups: Vec<GroupId>,
    outcome: &mut ImportOutcome,
) -> Result<(), ApplyError> {
    for organization in organizations {
        match join(context, organization, profile) {
            Ok(()) | Err(ApplyError::Rejected(Rejection::MemberAlreadyExists)) => {}
            Err(ApplyError::Rejected(_)) => outcome.lost_memberships.push(organization),
            Err(error) => return Err(error),
        }
    }
    for id in groups {
        let group = context.get::<Group>((Scope::Tenant, id))?;
        if group.is_some_and(|group| !group.source.is_managed())
            && context.view().can_join_group(Scope::Tenant, id, profile.id)?
        {
            set_member(context, id, profile.id, true)?;
        } else {
            outcome.lost_groups.push(id);
        }
    }
    Ok(())
}

/// Keeps only the groups of this import, if its `appMetadata` has the list `groups` of the other system.
///
/// Invariant: the account has not changed since its last import, so all its groups come from imports.
pub fn remove_former_groups(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
    imported: &ImportedUser,
) -> Result<(), ApplyError> {
    if !lists_all_groups(imported) {
        return Ok(());
    }
    let ids = TenantGroupIds::read(&context.view(), user.profile.id)?;
    for id in ids.into_iter().filter(|id| !imported.groups.contains(id)) {
        set_member(context, id, user.profile.id, false)?;
    }
    Ok(())
}

/// The groups that only the account or only a complete list has, except those of a directory.
pub fn differing_groups(
    view: &View<'_>,
    user: &User,
    imported: &ImportedUser,
) -> Result<Vec<GroupId>, ApplyError> {
    if !lists_all_groups(imported) {
        return Ok(Vec::new());
    }
    let ids = TenantGroupIds::read(view, user.profile.id)?;
    let mut differing = imported.groups.clone();
    differing.retain(|id| !ids.contains(id));
    for id in ids.into_iter().filter(|id| !imported.groups.contains(id)) {
        if view.get::<Group>((Scope::Tenant, id))?.is_some_and(|it| !it.source.is_managed()) {
            differing.push(id);
        }
    }
    Ok(differing)
}

fn lists_all_groups(imported: &ImportedUser) -> bool {
    let metadata = imported.app_metadata.as_deref().unwrap_or_default();
    serde_json::from_str::<Value>(metadata).is_ok_and(|all| all["groups"].is_array())
}

/// Adds a member. A rejection changes nothing.
fn join(
    context: &mut ApplyContext<'_, '_>,
    id: OrganizationId,
    profile: &Profile,
) -> Result<(), ApplyError> {
    let organization = context.get::<Organization>(id)?.ok_or(Rejection::OrganizationNotFound)?;
    organization.require_address(profile.email())?;
    let role = RoleId::System(SystemRole::Member);
    Member::new(id, profile.id, role, context.now).add(context, profile)
}
