//! Groups of a directory.

use janua_base::error::StorageError;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::snapshot::Snapshot;
use janua_state::identity::groups::{
    Counter, GROUP_CREATED, GROUP_DELETED, GROUP_UPDATED, Group, GroupId, GroupSource,
    IndexedValues, Scope, admit, event, index,
};
use janua_state::identity::role_mapping::Remapping;
use serde::{Deserialize, Serialize};

use super::DirectoryState;
use super::group_members::{GroupUpdate, role_rules};
use crate::scim::group_members::PendingMembers;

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
    has_other_changes: bool,
) -> Result<(), ApplyError> {
    let before = context.get::<Group>((scope, id))?;
    match (&before, expected) {
        (None, None) => {}
        (Some(group), Some(expected)) if group.version == expected => {}
        (Some(_), None) => return Err(Rejection::AlreadyExists.into()),
        (None, Some(_)) => return Err(Rejection::NotFound.into()),
        (Some(_), Some(_)) => return Err(Rejection::Stale.into()),
    }
    require_complete(context, scope, id)?;
    if scope == Scope::Tenant {
        before.as_ref().map_or(Ok(()), Group::require_unmanaged)?;
        admit(context, id, &data.name, before.is_none())?;
    }
    let is_same = before
        .as_ref()
        .is_some_and(|before| before.name == data.name && before.attributes == data.attributes);
    if is_same && !has_other_changes {
        return Ok(());
    }
    let group = Group {
        id,
        name: data.name,
        description: before.as_ref().and_then(|group| group.description.clone()),
        source: before.as_ref().map_or(GroupSource::Scim, |group| group.source),
        member_of: before.as_ref().map(|group| group.member_of.clone()).unwrap_or_default(),
        attributes: data.attributes,
        indexed: data.indexed,
        version: expected.unwrap_or_default() + 1,
        created: before.as_ref().map_or(context.now, |group| group.created),
        modified: context.now,
    };
    let none = IndexedValues::default();
    let indexed = before.as_ref().map_or(&none, |group| &group.indexed);
    index::replace(context, scope, *id.as_bytes(), indexed, &group.indexed)?;
    context.put::<Group>((scope, id), &group)?;
    let event_type = if before.is_some() { GROUP_UPDATED } else { GROUP_CREATED };
    context.record(event(scope, event_type, id));
    let Some(before) = before else { return Ok(count(context, scope, 1)?) };
    if let Some(rules) = role_rules(context, scope)?
        && rules.roles_of_group(&before) != rules.roles_of_group(&group)
    {
        GroupUpdate::start(context, scope, id)?;
    }
    Ok(())
}

/// Counts a new or deleted group of an organization. The first and the last group concern all members, because the
/// groups of logins count only while the directory has none.
fn count(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    change: i32,
) -> Result<(), StorageError> {
    let Scope::Organization(organization) = scope else { return Ok(()) };
    let before = context.get::<DirectoryState>(organization)?.unwrap_or_default().groups;
    let after = before.saturating_add_signed(change);
    DirectoryState::change(context, scope, |state| state.groups = after)?;
    if after == 0 {
        Remapping::start_after_last_group(context, organization)?;
    } else if before == 0 {
        Remapping::start_if_mapped(context, organization)?;
    }
    Ok(())
}

/// Rejects a change that was computed from incomplete members.
pub(super) fn require_complete(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    id: GroupId,
) -> Result<(), ApplyError> {
    if !context.view().first::<PendingMembers>((scope, id), 1)?.is_empty() {
        return Err(Rejection::Stale.into());
    }
    Ok(())
}

/// Deletes a group that has the version `expected`. Its members lose its roles.
pub(super) fn delete(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    id: GroupId,
    expected: u32,
) -> Result<(), ApplyError> {
    let group = context.get::<Group>((scope, id))?.ok_or(Rejection::NotFound)?;
    if group.version != expected {
        return Err(Rejection::Stale.into());
    }
    require_complete(context, scope, id)?;
    if scope == Scope::Tenant {
        if !matches!(group.source, GroupSource::MissingInLdap(_)) {
            group.require_unmanaged()?;
        } else if context.view().groups_with_mfa()?.contains(&id) {
            // A recreated entry would take the name, without the rule.
            return Err(Rejection::MfaGroupInUse.into());
        }
        Counter::Groups.add(context, -1)?;
        group.clone().leave_graph(context)?;
    }
    index::replace(context, scope, *id.as_bytes(), &group.indexed, &IndexedValues::default())?;
    context.delete::<Group>((scope, id));
    count(context, scope, -1)?;
    let name = Snapshot::default().with("displayName", group.name);
    context.record(event(scope, GROUP_DELETED, id).with_snapshot(name));
    GroupUpdate::start(context, scope, id)
}
