//! Groups of a directory, and their members.

use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};

use super::index::{self, IndexedValues};
use super::{GROUP_CREATED, GROUP_DELETED, GROUP_UPDATED, Scope, roles};
use crate::capability::roles::RoleId;
use crate::command::{ApplyError, Rejection};
use crate::error::StorageError;
use crate::event::EventType;
use crate::ids::{UserId, ids};
use crate::record::Record;
use crate::state_machine::ApplyContext;
use crate::timestamp::Timestamp;

/// The number of members that one command updates, so that others do not wait long.
const UPDATED_AT_ONCE: usize = 200;

ids! {
    /// A group of a directory.
    GroupId = "grp_";
}

/// A group. Its members are records of their own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScimGroup {
    /// Id of the group.
    pub id: GroupId,
    /// Display name of the group.
    pub name: String,
    /// The attributes except the members: a JSON object in text form.
    pub attributes: String,
    /// The values by which the directory searches.
    pub indexed: IndexedValues,
    /// The role that its members have.
    pub role: Option<RoleId>,
    /// The number of changes.
    pub version: u32,
    /// Time of creation.
    pub created: Timestamp,
    /// Time of the last change.
    pub modified: Timestamp,
}

impl Record for ScimGroup {
    const KIND: u8 = 102;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (Scope, GroupId);
}

/// A member of a group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupMember {
    /// The user.
    pub user: UserId,
    /// The name that the directory has sent with the member.
    pub display: Option<String>,
}

impl Record for GroupMember {
    const KIND: u8 = 103;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (Scope, (GroupId, UserId));
}

/// Entry of a user's groups.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserGroup(pub GroupId);

impl Record for UserGroup {
    const KIND: u8 = 104;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (Scope, (UserId, GroupId));
}

/// The new content of a group, without its members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupData {
    /// Display name of the group.
    pub name: String,
    /// The attributes except the members: a JSON object in text form.
    pub attributes: String,
    /// The values by which the directory searches.
    pub indexed: IndexedValues,
}

/// An update of the members of a group whose role has changed, or that was deleted. The record expires at once: each
/// removal is one step, and the last one removes the record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupUpdate {
    scope: Scope,
    group: GroupId,
    /// The roles that the group no longer assigns.
    withdrawn: Vec<RoleId>,
    /// The last member that was updated.
    after: Option<UserId>,
    since: Timestamp,
}

impl Record for GroupUpdate {
    const KIND: u8 = 105;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (Scope, GroupId);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.since)
    }

    fn remove(mut self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        let Self { scope, group, .. } = self;
        let exists = context.contains::<ScimGroup>((scope, group))?;
        let after = self.after.map(|user| (scope, (group, user)));
        let mut members = Vec::new();
        context.view().scan((scope, group), after, |member: GroupMember| {
            members.push(member.user);
            let is_full = members.len() == UPDATED_AT_ONCE;
            if is_full { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;
        for user in &members {
            if !exists {
                remove_member(context, scope, group, *user);
            }
            roles::update(context, scope, *user, &self.withdrawn)?;
        }
        if members.len() == UPDATED_AT_ONCE {
            self.after = members.last().copied();
            context.put::<Self>((scope, group), &self)?;
        } else {
            context.delete::<Self>((scope, group));
        }
        Ok(())
    }
}

impl GroupUpdate {
    /// Updates the first members at once, which are nearly always all of them.
    fn start(
        context: &mut ApplyContext<'_, '_>,
        scope: Scope,
        group: GroupId,
        role: Option<RoleId>,
    ) -> Result<(), ApplyError> {
        let running = context.get::<Self>((scope, group))?;
        let mut withdrawn = running.map(|running| running.withdrawn).unwrap_or_default();
        withdrawn.extend(role);
        let since = context.now;
        Self { scope, group, withdrawn, after: None, since }.remove(context, &[])
    }
}

/// Creates a group, or replaces one that has the version `expected`. Without a change, the version stays.
pub(super) fn save(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    id: GroupId,
    expected: Option<u32>,
    data: GroupData,
    changes_members: bool,
) -> Result<(), ApplyError> {
    let before = context.get::<ScimGroup>((scope, id))?;
    match (&before, expected) {
        (None, None) => {}
        (Some(group), Some(expected)) if group.version == expected => {}
        (Some(_), None) => return Err(Rejection::AlreadyExists.into()),
        (None, Some(_)) => return Err(Rejection::NotFound.into()),
        (Some(_), Some(_)) => return Err(Rejection::Stale.into()),
    }
    let role = roles::of_group(context, scope, &data.name)?;
    let is_same = before.as_ref().is_some_and(|before| {
        (before.role, &before.name, &before.attributes) == (role, &data.name, &data.attributes)
    });
    if is_same && !changes_members {
        return Ok(());
    }
    // A party that could not assign the present role must not take it from the members either.
    roles::require_grantable(context, scope, before.as_ref().and_then(|before| before.role))?;
    let group = ScimGroup {
        id,
        role,
        name: data.name,
        attributes: data.attributes,
        indexed: data.indexed,
        version: expected.unwrap_or_default() + 1,
        created: before.as_ref().map_or(context.now, |group| group.created),
        modified: context.now,
    };
    let none = IndexedValues::default();
    let indexed = before.as_ref().map_or(&none, |group| &group.indexed);
    index::replace(context, scope, *id.as_bytes(), indexed, &group.indexed)?;
    context.put::<ScimGroup>((scope, id), &group)?;
    record(context, scope, if before.is_some() { GROUP_UPDATED } else { GROUP_CREATED }, id);
    match before {
        Some(before) if before.role != group.role => {
            GroupUpdate::start(context, scope, id, before.role)
        }
        _ => Ok(()),
    }
}

/// Adds and removes members. Users who are not in the scope are ignored: they may have been deleted in the meantime.
pub(super) fn change_members(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    id: GroupId,
    added: Vec<GroupMember>,
    removed: Vec<UserId>,
) -> Result<(), ApplyError> {
    if added.is_empty() && removed.is_empty() {
        return Ok(());
    }
    let group = context.get::<ScimGroup>((scope, id))?.ok_or(Rejection::NotFound)?;
    roles::require_grantable(context, scope, group.role)?;
    let withdrawn: Vec<_> = group.role.into_iter().collect();
    for user in removed {
        remove_member(context, scope, id, user);
        roles::update(context, scope, user, &withdrawn)?;
    }
    for member in added {
        let user = member.user;
        if context.view().scim_user(scope, user)?.is_some() {
            context.put::<GroupMember>((scope, (id, user)), &member)?;
            context.put::<UserGroup>((scope, (user, id)), &UserGroup(id))?;
            roles::update(context, scope, user, &[])?;
        }
    }
    Ok(())
}

/// Deletes a group that has the version `expected`. Its members lose its role.
pub(super) fn delete(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    id: GroupId,
    expected: u32,
) -> Result<(), ApplyError> {
    let group = context.get::<ScimGroup>((scope, id))?.ok_or(Rejection::NotFound)?;
    if group.version != expected {
        return Err(Rejection::Stale.into());
    }
    roles::require_grantable(context, scope, group.role)?;
    index::replace(context, scope, *id.as_bytes(), &group.indexed, &IndexedValues::default())?;
    context.delete::<ScimGroup>((scope, id));
    record(context, scope, GROUP_DELETED, id);
    GroupUpdate::start(context, scope, id, group.role)
}

fn record(context: &mut ApplyContext<'_, '_>, scope: Scope, event_type: EventType, group: GroupId) {
    let event = scope.event(event_type, None);
    context.record(event.with("groupId", group.to_string().as_str()));
}

/// Removes the entries of a member.
pub(super) fn remove_member(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    group: GroupId,
    user: UserId,
) {
    context.delete::<GroupMember>((scope, (group, user)));
    context.delete::<UserGroup>((scope, (user, group)));
}

/// Gives a group another version, because a member has left without a change by the directory.
pub(super) fn add_version(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    id: GroupId,
) -> Result<(), StorageError> {
    let Some(mut group) = context.get::<ScimGroup>((scope, id))? else { return Ok(()) };
    group.version += 1;
    group.modified = context.now;
    context.put::<ScimGroup>((scope, id), &group)
}

/// The roles that the groups of a user assign.
pub(super) fn roles_of(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
) -> Result<Vec<RoleId>, StorageError> {
    let groups = context.view().scim_groups_of(scope, user)?;
    Ok(groups.into_iter().filter_map(|group| group.role).collect())
}
