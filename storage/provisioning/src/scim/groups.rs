//! Groups of a directory.

use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::{EventType, PendingEvent};
use janua_state::frame::record::{Bound, Record};
use janua_state::identity::groups::{GROUP_CREATED, GROUP_DELETED, GROUP_UPDATED, Scope};
use janua_state::identity::roles::{RoleId, SystemRole};
use serde::{Deserialize, Serialize};

use super::group_members::GroupUpdate;
use super::index::{self, IndexedValues};
use super::roles::GroupRoles;
use super::{DirectoryState, authority, roles};

janua_base::declare_ids! {
    /// A group of a directory.
    GroupId = "grp_";
}

/// A group. Its members are records of their own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScimGroup {
    pub id: GroupId,
    /// Display name of the group.
    pub name: String,
    /// The attributes except the members: a JSON object in text form.
    pub attributes: String,
    /// The values by which the directory searches.
    pub indexed: IndexedValues,
    /// The role that its members have.
    pub role: Option<RoleId>,
    /// The role of the last writer, which limits the role that a later mapping assigns. `None` is below `admin`.
    pub authority: Option<SystemRole>,
    /// The member on whose behalf the last writer has acted; `None` for a server.
    pub author: Option<UserId>,
    /// The number of changes.
    pub version: u32,
    /// Time of creation.
    pub created: Timestamp,
    /// Time of the last change.
    pub modified: Timestamp,
}

impl Record for ScimGroup {
    const KIND: u16 = 102;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (Scope, GroupId);
}

impl ScimGroup {
    /// The number of reads for which the record counts.
    pub(super) fn read_cost(&self) -> usize {
        1 + self.attributes.len() / 1024
    }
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
    require_complete(context, scope, id)?;
    let role = GroupRoles::of(&context.view(), scope)?.find(&data.name, &data.indexed);
    let role = roles::if_grantable(context, scope, role)?;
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
        authority: roles::authority(context, scope)?,
        author: authority::author(context)?,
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
        Some(before) if before.role != group.role => GroupUpdate::start(context, scope, id),
        Some(_) => Ok(()),
        None => Ok(DirectoryState::change(context, scope, |state| state.groups += 1)?),
    }
}

/// Rejects a change that was computed from incomplete members.
fn require_complete(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    id: GroupId,
) -> Result<(), ApplyError> {
    if context.view().has_pending_members(scope, id)? {
        return Err(Rejection::Stale.into());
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
    require_complete(context, scope, id)?;
    roles::require_grantable(context, scope, group.role)?;
    index::replace(context, scope, *id.as_bytes(), &group.indexed, &IndexedValues::default())?;
    context.delete::<ScimGroup>((scope, id));
    DirectoryState::change(context, scope, |state| state.groups = state.groups.saturating_sub(1))?;
    record(context, scope, GROUP_DELETED, id);
    GroupUpdate::start(context, scope, id)
}

fn record(context: &mut ApplyContext<'_, '_>, scope: Scope, event_type: EventType, group: GroupId) {
    context.record(event(scope, event_type, group));
}

fn event(scope: Scope, event_type: EventType, group: GroupId) -> PendingEvent {
    scope.event(event_type, None).with("groupId", group.to_string().as_str())
}

/// Records the users who have joined and left a group. The event of the request lists the first ones.
///
/// A further event has no origin: its cause is a later step, or a request outside the organization.
pub(super) fn record_members(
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
