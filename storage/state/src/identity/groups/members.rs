//! Members of groups, and the departure of a user from any number of groups.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::counts::TenantGroupIds;
use super::{Counter, GROUP_UPDATED, Group, GroupId, GroupMember, Scope, UserGroup, event};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::job::Job;
use crate::frame::view::View;
use crate::identity::organizations::Organization;

/// The number of groups that one step reads.
const CHUNK: usize = 500;

/// Adds a member to a group, or replaces the member's data. Returns true if the member is new.
pub fn add_member(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    group: GroupId,
    member: &GroupMember,
) -> Result<bool, StorageError> {
    let user = member.user;
    let is_new = !context.contains::<UserGroup>((scope, (user, group)))?;
    context.put::<GroupMember>((scope, (group, user)), member)?;
    context.put::<UserGroup>((scope, (user, group)), &UserGroup(group))?;
    if is_new && scope == Scope::Tenant {
        Counter::MembersOf(group).add(context, 1)?;
        TenantGroupIds::set(context, user, group, true)?;
    }
    Ok(is_new)
}

/// Removes a user from a group. The roles of the member stay. Returns true if the user was a member.
pub fn remove_member(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    group: GroupId,
    user: UserId,
) -> Result<bool, StorageError> {
    let was_member = context.contains::<UserGroup>((scope, (user, group)))?;
    context.delete::<GroupMember>((scope, (group, user)));
    context.delete::<UserGroup>((scope, (user, group)));
    if was_member && scope == Scope::Tenant {
        Counter::MembersOf(group).add(context, -1)?;
        TenantGroupIds::set(context, user, group, false)?;
        context.former_members.push((context.tenant, user));
    }
    Ok(was_member)
}

/// Records the users who have joined and left a group. The event of the request lists the first ones.
///
/// A further event has no origin: its cause is a later step, or a request outside the organization.
pub fn record_members(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    group: GroupId,
    added: &[UserId],
    removed: &[UserId],
) {
    if added.is_empty() && removed.is_empty() {
        return;
    }
    let lists =
        [("addedMembers".to_owned(), added.into()), ("removedMembers".to_owned(), removed.into())];
    let id = group.to_string();
    match context.last_event(|event| event.text("groupId") == Some(id.as_str())) {
        Some(saved) if saved.details.iter().all(|(name, _)| *name != lists[0].0) => {
            saved.details.extend(lists);
        }
        _ => {
            let mut updated = event(scope, GROUP_UPDATED, group).without_origin();
            updated.details.extend(lists);
            context.record(updated);
        }
    }
}

/// A user who has left the scope, and is still listed in groups. Meanwhile the user counts as a member of no group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormerGroups {
    scope: Scope,
    user: UserId,
    /// The groups in which the user stays.
    kept: Vec<GroupId>,
}

impl Job for FormerGroups {
    const KIND: u8 = 6;
    type Key = (Scope, UserId);

    fn key(&self) -> Self::Key {
        (self.scope, self.user)
    }

    fn payer(&self) -> Option<OrganizationId> {
        self.scope.organization()
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let Self { scope, user, .. } = *self;
        let has_scope =
            scope.organization().map_or(Ok(true), |id| context.contains::<Organization>(id))?;
        let entries = context.view().first::<UserGroup>((scope, user), CHUNK)?;
        let has_more = entries.len() == CHUNK;
        for (_, UserGroup(id)) in entries {
            if self.kept.contains(&id) {
                continue;
            }
            if !context.has_room() {
                return Ok(false);
            }
            remove_member(context, scope, id, user)?;
            // The group changes without a request of the directory.
            if has_scope && let Some(mut group) = context.get::<Group>((scope, id))? {
                context.reads += group.read_cost();
                group.version += 1;
                group.modified = context.now;
                context.put::<Group>((scope, id), &group)?;
                record_members(context, scope, id, &[], &[user]);
            }
        }
        Ok(!has_more)
    }
}

/// Removes a user from all groups of a scope, except the `kept` ones.
pub(crate) fn leave_all(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    kept: Vec<GroupId>,
) -> Result<(), ApplyError> {
    context.run_job(FormerGroups { scope, user, kept })
}

impl View<'_> {
    /// The direct groups of a user, in the order of their creation. They are read one at a time.
    pub fn scim_groups_of(
        &self,
        scope: Scope,
        user: UserId,
    ) -> Result<impl Iterator<Item = Result<Group, StorageError>>, StorageError> {
        self.first_scim_groups_of(scope, user, usize::MAX)
    }

    /// The first `max` of those groups.
    pub fn first_scim_groups_of(
        &self,
        scope: Scope,
        user: UserId,
        max: usize,
    ) -> Result<impl Iterator<Item = Result<Group, StorageError>>, StorageError> {
        let mut ids = if scope == Scope::Tenant {
            TenantGroupIds::read(self, user)?
        } else {
            self.first::<UserGroup>((scope, user), max)?.into_iter().map(|(_, it)| it.0).collect()
        };
        if !ids.is_empty() && self.job::<FormerGroups>((scope, user))?.is_some() {
            ids.clear();
        }
        let groups = ids.into_iter().take(max).map(move |id| self.get::<Group>((scope, id)));
        Ok(groups.filter_map(Result::transpose))
    }
}
