//! The groups of a directory, as groups of the tenant.
//!
//! Decision: the id of such a group is a prefix of its connection and a hash of its LDAP id. This saves an
//! index from entries to groups, and one range scan finds all groups of a connection, or their members.

use janua_base::error::StorageError;
use janua_base::ids::{LdapConnectionId, UserId};
use janua_base::secret::SecretHash;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::EventType;
use janua_state::frame::json;
use janua_state::frame::view::View;
use janua_state::identity::groups::{
    self, GROUP_CREATED, GROUP_UPDATED, Group, GroupId, GroupMember, GroupSource, IndexedAttribute,
    IndexedValues, ROLE_PREFIX, Scope, TenantGroupIds, set_member,
};
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::EntryProblem;

/// The number of records that one step of a release changes.
const STEP: usize = 200;

/// A group's entry after the mapping of its attributes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupEntry {
    /// The value of the id attribute, as the server has sent it.
    pub id: Vec<u8>,
    /// Empty if the entry has no valid name.
    pub name: String,
}

/// The start of the ids of a connection's groups: the time of its id, and the end of the random part.
fn prefix(connection: LdapConnectionId) -> [u8; 9] {
    let [a, b, c, d, e, f, .., x, y, z] = *connection.as_bytes();
    [a, b, c, d, e, f, x, y, z]
}

impl GroupEntry {
    /// The id that derives from the entry. Its group has it, unless the group was reserved.
    pub fn group_id(&self, connection: LdapConnectionId) -> GroupId {
        let mut id = [0; 16];
        id[..9].copy_from_slice(&prefix(connection));
        id[9..].copy_from_slice(&SecretHash::of_bytes(&self.id).0[..7]);
        GroupId::from_bytes(id)
    }

    /// Creates or renames the group.
    ///
    /// Invariant: if the new name is taken or invalid, the group is named by its id. It must not keep the
    /// former name, because applications would still give its members the rights of that name.
    pub(crate) fn save(
        &self,
        context: &mut ApplyContext<'_, '_>,
        connection: LdapConnectionId,
    ) -> Result<Option<EntryProblem>, ApplyError> {
        let id = self.claim_id(context, connection)?;
        let problem = save_name(context, connection, id, &self.name)?;
        if problem.is_some() && context.contains::<Group>((Scope::Tenant, id))? {
            save_name(context, connection, id, &id.to_string())?;
        }
        Ok(problem)
    }
}

/// Creates or renames a group. Returns the problem that prevents it.
pub(crate) fn save_name(
    context: &mut ApplyContext<'_, '_>,
    connection: LdapConnectionId,
    id: GroupId,
    name: &str,
) -> Result<Option<EntryProblem>, ApplyError> {
    let source = GroupSource::Ldap(connection);
    let before = set_source(context, id, source)?;
    if before.as_ref().is_some_and(|group| group.name == name) {
        return Ok(None);
    }
    if name.is_empty()
        || name.starts_with(ROLE_PREFIX)
        || name.to_lowercase().parse().is_ok_and(|other: GroupId| other != id)
    {
        return Ok(Some(EntryProblem::InvalidGroupName));
    }
    if !context.has_space() {
        return Ok(Some(EntryProblem::StorageFull));
    }
    if let Err(error) = groups::admit(context, id, name, before.is_none()) {
        return Ok(Some(match error {
            ApplyError::Rejected(Rejection::GroupNameReserved) => EntryProblem::InvalidGroupName,
            ApplyError::Rejected(Rejection::NameTaken) => EntryProblem::GroupNameTaken,
            ApplyError::Rejected(Rejection::TooManyGroups) => EntryProblem::TooManyGroups,
            error => return Err(error),
        }));
    }
    let group = Group {
        id,
        name: name.into(),
        description: None,
        source,
        member_of: before.as_ref().map(|group| group.member_of.clone()).unwrap_or_default(),
        attributes: json::to_text(json!({ "displayName": name })),
        indexed: IndexedValues(vec![(IndexedAttribute::GroupName, name.to_lowercase())]),
        version: before.as_ref().map_or(0, |group| group.version),
        created: before.as_ref().map_or(context.now, |group| group.created),
        modified: context.now,
    };
    let event_type = if before.is_some() { GROUP_UPDATED } else { GROUP_CREATED };
    let indexed = before.map(|group| group.indexed).unwrap_or_default();
    groups::index::replace(context, Scope::Tenant, *id.as_bytes(), &indexed, &group.indexed)?;
    write(context, group, event_type)?;
    Ok(None)
}

fn write(
    context: &mut ApplyContext<'_, '_>,
    group: Group,
    event_type: EventType,
) -> Result<Group, StorageError> {
    let group = Group { version: group.version + 1, modified: context.now, ..group };
    context.record(groups::event(Scope::Tenant, event_type, group.id).without_origin());
    context.put::<Group>((Scope::Tenant, group.id), &group)?;
    Ok(group)
}

/// Changes the source of a group if it exists, and returns the group.
pub(crate) fn set_source(
    context: &mut ApplyContext<'_, '_>,
    id: GroupId,
    source: GroupSource,
) -> Result<Option<Group>, StorageError> {
    match context.get::<Group>((Scope::Tenant, id))? {
        Some(group) if group.source != source => {
            let group = Group { source, ..group };
            group.index_source(context)?;
            write(context, group, GROUP_UPDATED).map(Some)
        }
        same => Ok(same),
    }
}

/// The groups of a connection.
pub(crate) fn of_connection(
    view: &View<'_>,
    connection: LdapConnectionId,
) -> Result<Vec<Group>, StorageError> {
    view.list((Scope::Tenant, prefix(connection)))
}

/// Rejects the end of a connection's groups while `login.mfaGroupIds` applies to one. Its members would need no second factor.
pub(crate) fn require_no_mfa_rule(
    view: &View<'_>,
    connection: LdapConnectionId,
) -> Result<(), ApplyError> {
    for id in view.groups_with_mfa()? {
        if id.as_bytes().starts_with(&prefix(connection))
            && view.contains::<Group>((Scope::Tenant, id))?
        {
            return Err(Rejection::MfaGroupInUse.into());
        }
    }
    Ok(())
}

/// The groups of a connection that a user has.
pub(crate) fn of_user(
    view: &View<'_>,
    connection: LdapConnectionId,
    user: UserId,
) -> Result<Vec<GroupId>, StorageError> {
    let mut ids = TenantGroupIds::read(view, user)?;
    ids.retain(|id| id.as_bytes().starts_with(&prefix(connection)));
    Ok(ids)
}

/// Replaces the groups of a connection that a user has. Groups that do not exist are ignored.
pub(crate) fn replace(
    context: &mut ApplyContext<'_, '_>,
    connection: LdapConnectionId,
    user: UserId,
    wanted: &[GroupId],
) -> Result<Option<EntryProblem>, StorageError> {
    let present = of_user(&context.view(), connection, user)?;
    for group in present.iter().filter(|group| !wanted.contains(group)) {
        set_member(context, *group, user, false)?;
    }
    let mut added = Vec::from_iter(wanted.iter().filter(|group| !present.contains(group)));
    if added.is_empty() {
        return Ok(None);
    }
    // No limit applies to the groups that require a second factor.
    let with_mfa = context.view().groups_with_mfa()?;
    for group in added.extract_if(.., |group| with_mfa.contains(*group)) {
        set_member(context, *group, user, true)?;
    }
    for group in added {
        context.reads += 4;
        if !context.view().can_join_group(Scope::Tenant, *group, user)? {
            return Ok(Some(EntryProblem::TooManyGroups));
        }
        if !context.has_space() {
            return Ok(Some(EntryProblem::StorageFull));
        }
        set_member(context, *group, user, true)?;
    }
    Ok(None)
}

/// Saves the groups that a login has read, and returns their ids. The next run reports their problems.
pub(crate) fn save_all(
    context: &mut ApplyContext<'_, '_>,
    connection: LdapConnectionId,
    entries: &[GroupEntry],
) -> Result<Vec<GroupId>, ApplyError> {
    for entry in entries.iter().take(groups::MAX_GROUPS_OF_USER as usize) {
        entry.save(context, connection)?;
    }
    let view = context.view();
    let ids = entries.iter().map(|entry| entry.stored_id(&view, connection));
    Ok(ids.collect::<Result<Vec<_>, _>>()?)
}

/// Gives a user the groups of a login.
pub(crate) fn assign(
    context: &mut ApplyContext<'_, '_>,
    connection: LdapConnectionId,
    user: UserId,
    wanted: &[GroupId],
) -> Result<(), ApplyError> {
    let with_mfa = context.view().groups_with_mfa()?;
    let present = of_user(&context.view(), connection, user)?;
    if present.iter().any(|group| with_mfa.contains(group) && !wanted.contains(group)) {
        set_left_mfa_group(context, user, true)?;
    }
    replace(context, connection, user, wanted)?;
    Ok(())
}

pub(crate) fn set_left_mfa_group(
    context: &mut ApplyContext<'_, '_>,
    id: UserId,
    has_left_mfa_group: bool,
) -> Result<(), StorageError> {
    match context.get::<User>(id)? {
        Some(user) if user.has_left_mfa_group != has_left_mfa_group => {
            context.put::<User>(id, &User { has_left_mfa_group, ..user })
        }
        _ => Ok(()),
    }
}

/// Empties the groups of a deleted connection, and makes them ordinary groups. Returns false if a further step is needed.
pub(crate) fn release(
    context: &mut ApplyContext<'_, '_>,
    connection: LdapConnectionId,
) -> Result<bool, StorageError> {
    let members = context.view().first::<GroupMember>((Scope::Tenant, prefix(connection)), STEP)?;
    for (_, member) in &members {
        if !context.has_room() {
            return Ok(false);
        }
        replace(context, connection, member.user, &[])?;
    }
    if members.len() == STEP {
        return Ok(false);
    }
    let mut managed = of_connection(&context.view(), connection)?;
    managed.retain(|group| group.source.is_managed());
    for group in managed.iter().take(STEP) {
        if !context.has_room() {
            return Ok(false);
        }
        set_source(context, group.id, GroupSource::Api)?;
    }
    Ok(managed.len() <= STEP)
}
