//! Import of a user's memberships: in organizations with their roles and permissions, and in groups of the tenant.

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::definitions::{known_permissions, role_by_key};
use super::{FormerOrganizationId, ImportLoss, rejection_of};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::permission::Permissions;
use crate::frame::view::View;
use crate::identity::groups::{Group, GroupId, Scope, TenantGroupIds, set_member};
use crate::identity::organizations::{Member, Organization};
use crate::identity::roles::{MAX_ADDITIONAL_ROLES, RoleId, RoleKey};
use crate::identity::users::Profile;

/// A membership in another system. An absent value changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedMembership {
    /// Former id of the organization.
    pub organization: String,
    /// The highest system role is the main one, or else the first role.
    pub roles: Option<Vec<RoleKey>>,
    pub permissions: Option<Permissions>,
    pub joined: Option<Timestamp>,
}

/// Makes the list the user's memberships in all organizations that have a former id.
pub(super) fn set(
    context: &mut ApplyContext<'_, '_>,
    list: &[ImportedMembership],
    user: &Profile,
    losses: &mut Vec<ImportLoss>,
) -> Result<(), ApplyError> {
    let mut listed = BTreeMap::new();
    for line in list {
        match context.view().imported_organization(&line.organization)? {
            Some(id) => drop(listed.insert(id, line)),
            None => losses.push(line.loss(Rejection::OrganizationNotFound)),
        }
    }
    for id in context.view().organization_ids(user.id)? {
        if !listed.contains_key(&id)
            && context.contains::<FormerOrganizationId>(id)?
            && context.contains::<Organization>(id)?
            && let Some(member) = context.get::<Member>((id, user.id))?
        {
            member.end_regardless(context)?;
        }
    }
    listed.into_iter().try_for_each(|(id, line)| line.set(context, id, user, losses))
}

/// Does the same, but adds no membership.
pub(super) fn set_existing(
    context: &mut ApplyContext<'_, '_>,
    list: &[ImportedMembership],
    user: &Profile,
    losses: &mut Vec<ImportLoss>,
) -> Result<(), ApplyError> {
    let present = context.view().organization_ids(user.id)?;
    let mut existing = Vec::new();
    for line in list {
        let id = context.view().imported_organization(&line.organization)?;
        existing.extend(id.filter(|id| present.contains(id)).map(|_| line.clone()));
    }
    set(context, &existing, user, losses)
}

/// Makes the list the user's groups of the tenant. Those that a directory manages stay as they are.
pub(super) fn set_groups(
    context: &mut ApplyContext<'_, '_>,
    list: &[GroupId],
    user: UserId,
    losses: &mut Vec<ImportLoss>,
) -> Result<(), StorageError> {
    let is_manual = |context: &ApplyContext<'_, '_>, id| {
        let group = context.get::<Group>((Scope::Tenant, id));
        group.map(|group| group.is_some_and(|group| !group.source.is_managed()))
    };
    let present = TenantGroupIds::read(&context.view(), user)?;
    for &id in present.iter().filter(|id| !list.contains(id)) {
        if is_manual(context, id)? {
            set_member(context, id, user, false)?;
        }
    }
    for &id in list.iter().filter(|id| !present.contains(id)) {
        if is_manual(context, id)? && context.view().can_join_group(Scope::Tenant, id, user)? {
            set_member(context, id, user, true)?;
        } else {
            losses.push(ImportLoss::Group(id));
        }
    }
    Ok(())
}

impl ImportedMembership {
    fn loss(&self, reason: Rejection) -> ImportLoss {
        ImportLoss::Membership(self.organization.clone(), reason)
    }

    /// Creates or changes the member.
    fn set(
        &self,
        context: &mut ApplyContext<'_, '_>,
        id: OrganizationId,
        user: &Profile,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<(), ApplyError> {
        let present = context.get::<Member>((id, user.id))?;
        let mut wanted = present
            .clone()
            .unwrap_or_else(|| Member::new(id, user.id, RoleId::VIEWER, context.now));
        let roles = self.known_roles(&context.view(), id, losses)?;
        if self.roles.is_some() {
            let (main, further) = roles.split_first().unwrap_or((&RoleId::VIEWER, &[]));
            wanted.role = *main;
            wanted.further_roles = further.into();
        }
        if let Some(permissions) = &self.permissions {
            wanted.permissions =
                known_permissions(context, permissions, Some(&self.organization), losses)?;
        }
        // Janua's own export has whole seconds, and must not differ from the tenant that wrote it.
        let is_other = |time: &Timestamp| time.unix_seconds() != wanted.joined.unix_seconds();
        wanted.joined = self.joined.filter(is_other).unwrap_or(wanted.joined);
        match present {
            Some(present) if present == wanted => {}
            Some(present) if present.require_manual_roles().is_err() => {
                losses.push(ImportLoss::RolesByGroups(self.organization.clone()));
            }
            Some(present) => drop(wanted.replace_by_hand(context, &present)?),
            None if roles.is_empty() => losses.push(self.loss(Rejection::RoleNotFound)),
            None => {
                let rejection = rejection_of(wanted.join(context, user, false))?;
                losses.extend(rejection.map(|reason| self.loss(reason)));
            }
        }
        Ok(())
    }

    /// The roles that the member can have, the main one first. `losses` receives the others.
    fn known_roles(
        &self,
        view: &View<'_>,
        id: OrganizationId,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<Vec<RoleId>, StorageError> {
        let mut system = None;
        let mut others = Vec::new();
        let mut lost = Vec::new();
        for key in self.roles.iter().flatten() {
            match role_by_key(view, id, *key)? {
                Some(RoleId::System(role)) => system = system.max(Some(role)),
                Some(role) if others.contains(&role) => {}
                Some(role) if others.len() < MAX_ADDITIONAL_ROLES => others.push(role),
                _ => lost.push(*key),
            }
        }
        losses.extend(lost.first().map(|&first| ImportLoss::Roles {
            organization: self.organization.clone(),
            first,
            count: lost.len() as u32,
        }));
        Ok(system.map(RoleId::System).into_iter().chain(others).collect())
    }
}
