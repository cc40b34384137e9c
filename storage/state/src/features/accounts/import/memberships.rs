//! Organizations and groups of an imported account.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{ImportOutcome, ImportedUser};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::groups::{Group, GroupId, Scope, TenantGroupIds, set_member};
use crate::identity::organizations::{Member, Organization};
use crate::identity::roles::{RoleId, SystemRole};
use crate::identity::users::{Profile, User};

/// The organizations and groups that imports have given to an account.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedMemberships {
    organizations: BTreeSet<OrganizationId>,
    groups: BTreeSet<GroupId>,
}

impl ImportedMemberships {
    /// All memberships that a user has now.
    pub fn all_of(view: &View<'_>, user: UserId) -> Result<Self, StorageError> {
        let groups = BTreeSet::from_iter(TenantGroupIds::read(view, user)?);
        Ok(Self { organizations: view.organization_ids(user)?, groups })
    }

    /// Adds the memberships that are new in the source, and ends the imported groups that a complete list lacks.
    /// Returns true if this is a change.
    pub fn follow(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        line: &ImportedUser,
        user: &User,
        outcome: &mut ImportOutcome,
    ) -> Result<bool, ApplyError> {
        let id = user.profile.id;
        let before = Self::all_of(&context.view(), id)?;
        if lists_all_groups(line) {
            for group in self.groups.intersection(&before.groups) {
                if !line.groups.contains(group) {
                    set_member(context, *group, id, false)?;
                }
            }
            self.groups.retain(|group| line.groups.contains(group));
        }
        if self
            .organizations
            .difference(&before.organizations)
            .any(|it| line.organizations.contains(it))
        {
            outcome.kept.insert("organizationIds".into());
        }
        if self.groups.difference(&before.groups).any(|it| line.groups.contains(it)) {
            outcome.kept.insert("groupIds".into());
        }
        let mut organizations = line.organizations.clone();
        let mut groups = line.groups.clone();
        organizations.retain(|it| !self.organizations.contains(it));
        groups.retain(|it| !self.groups.contains(it));
        add(context, &user.profile, organizations, groups, outcome)?;
        self.organizations
            .extend(line.organizations.iter().filter(|it| !outcome.lost_memberships.contains(it)));
        self.groups.extend(line.groups.iter().filter(|it| !outcome.lost_groups.contains(it)));
        let differing = differing_groups(&context.view(), user, line)?;
        outcome.lost_groups.extend(differing.iter().filter(|it| !line.groups.contains(it)));
        Ok(Self::all_of(&context.view(), id)? != before)
    }
}

/// Adds the user to each organization and group. The outcome lists those that reject the user.
fn add(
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

/// True if the `appMetadata` of a line has the list `groups` of the other system.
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
