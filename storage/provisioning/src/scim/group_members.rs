//! Members of groups. They change in steps, so that a group can have any size, and a user any number of groups.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::job::Job;
use janua_state::frame::record;
use janua_state::frame::record::{Bound, QuotaShare, Record};
use janua_state::identity::groups::{
    self, FormerGroups, Group, GroupId, GroupMember, Scope, record_members, remove_member,
};
use janua_state::identity::organizations::{Member, RoleSource};
use janua_state::identity::role_mapping::RoleRules;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

use super::{skipped_members, v3};

/// The number of members that one step reads, and the usual number in one record of pending changes.
const CHUNK: usize = 500;

/// Maximum number of records with the pending changes of one group.
const MAX_CHUNKS: usize = 500;

/// Size of the keys and the index entry of one member.
const MEMBER_BYTES: usize = 128;

/// A change of one member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
enum MemberChange {
    Remove(UserId),
    Add(GroupMember),
}

/// Accepted changes of members that did not fit into their entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingMembers {
    scope: Scope,
    number: u32,
    changes: Vec<MemberChange>,
}

impl Record for PendingMembers {
    const KIND: u16 = 120;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (Scope, (GroupId, u32));

    /// A new member counts at once with the size of its two later records.
    fn quota_share(key: &[u8], value: &[u8]) -> Result<Option<QuotaShare>, StorageError> {
        let Self { scope, changes, .. } = record::decode(value)?;
        let added = changes.iter().filter(|change| matches!(change, MemberChange::Add(_))).count();
        let bytes = key.len() + value.len() + added * MEMBER_BYTES;
        Ok(scope.organization().map(|organization| QuotaShare { organization, bytes }))
    }
}

/// The job that applies the [`PendingMembers`] of a group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberChanges {
    scope: Scope,
    group: GroupId,
}

impl Job for MemberChanges {
    const KIND: u8 = 4;
    type Key = (Scope, GroupId);

    fn key(&self) -> Self::Key {
        (self.scope, self.group)
    }

    fn payer(&self) -> Option<OrganizationId> {
        self.scope.organization()
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        while let Some((key, mut pending)) =
            context.view().first::<PendingMembers>(self.key(), 1)?.pop()
        {
            if !context.has_room() {
                return Ok(false);
            }
            pending.changes = match context.get::<Group>(self.key())? {
                Some(group) => {
                    apply_some(context, self.scope, &group, pending.changes, Pace::Steps)?
                }
                None => Vec::new(),
            };
            if pending.changes.is_empty() {
                context.delete_key(key);
            } else {
                context
                    .put::<PendingMembers>((self.scope, (self.group, pending.number)), &pending)?;
            }
        }
        Ok(true)
    }
}

/// The treatment of members that do not fit into one entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Pace {
    /// They follow in steps.
    Steps,
    /// The command is rejected. Its later changes may depend on the members.
    Atomic,
}

impl Pace {
    /// The pace of a command with this number of changes.
    pub(super) fn of(changes: usize) -> Self {
        if changes > 1 { Self::Atomic } else { Self::Steps }
    }
}

/// Adds and removes members. Users who are not in the scope are ignored: they may have been deleted in the meantime.
pub(super) fn change(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    id: GroupId,
    added: Vec<GroupMember>,
    removed: Vec<UserId>,
    pace: Pace,
) -> Result<(), ApplyError> {
    if added.is_empty() && removed.is_empty() {
        return Ok(());
    }
    let group = context.get::<Group>((scope, id))?.ok_or(Rejection::NotFound)?;
    if context.version()? < 4 {
        v3::require_room(&context.view(), scope, id, &added)?;
    }
    let removed = removed.into_iter().map(MemberChange::Remove);
    let changes = removed.chain(added.into_iter().map(MemberChange::Add)).collect();
    let rest = apply_some(context, scope, &group, changes, pace)?;
    for (number, chunk) in (0..).zip(rest.chunks(CHUNK.max(rest.len().div_ceil(MAX_CHUNKS)))) {
        let pending = PendingMembers { scope, number, changes: chunk.to_vec() };
        context.put::<PendingMembers>((scope, (id, number)), &pending)?;
    }
    if !rest.is_empty() {
        context.queue_job(&MemberChanges { scope, group: id })?;
    }
    Ok(())
}

/// Applies the changes that fit into the entry, and returns the others.
fn apply_some(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    group: &Group,
    changes: Vec<MemberChange>,
    pace: Pace,
) -> Result<Vec<MemberChange>, ApplyError> {
    let rules = role_rules(context, scope)?;
    let gives_roles = rules.as_ref().is_some_and(|rules| !rules.roles_of_group(group).is_empty());
    let mut changes = changes.into_iter();
    let mut added = Vec::new();
    let mut removed = Vec::new();
    while (pace == Pace::Atomic || context.has_room())
        && let Some(change) = changes.next()
    {
        match change {
            MemberChange::Remove(user) => {
                if remove_member(context, scope, group.id, user)? {
                    removed.push(user);
                }
                // The member may still have an earlier role of the group.
                if let Some(rules) = &rules {
                    rules.apply(context, user)?;
                }
            }
            MemberChange::Add(member) => {
                added.extend(add_member(context, scope, group, &member)?);
                // An update reads all groups of the member, so it is skipped if this one changes nothing.
                if let Some(rules) = &rules
                    && (gives_roles || has_manual_roles(context, scope, member.user)?)
                {
                    rules.apply(context, member.user)?;
                }
            }
        }
        if pace == Pace::Atomic {
            context.require_atomic_size()?;
        }
    }
    record_members(context, scope, group.id, &added, &removed);
    Ok(changes.collect())
}

/// The rules for the roles of an organization's members; `None` if no group of the scope can give a role.
pub(super) fn role_rules(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
) -> Result<Option<RoleRules>, StorageError> {
    let Scope::Organization(organization) = scope else { return Ok(None) };
    Ok(Some(RoleRules::of(&context.view(), organization)?).filter(RoleRules::has_entries))
}

/// True for a member whose groups do not decide yet.
fn has_manual_roles(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
) -> Result<bool, StorageError> {
    let Scope::Organization(organization) = scope else { return Ok(false) };
    let member = context.get::<Member>((organization, user))?;
    Ok(member.is_some_and(|member| member.role_source == RoleSource::Manual))
}

/// Returns the user if the member is new.
fn add_member(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    group: &Group,
    member: &GroupMember,
) -> Result<Option<UserId>, ApplyError> {
    let user = member.user;
    context.reads += 3;
    let is_in_scope = match scope {
        Scope::Organization(id) => context.contains::<Member>((id, user))?,
        Scope::Tenant => context.contains::<User>(user)?,
    };
    if is_in_scope && !context.view().can_join_group(scope, group.id, user)? {
        skipped_members::record(context, group.id, user)?;
        return Ok(None);
    }
    if !is_in_scope || context.view().job::<FormerGroups>((scope, user))?.is_some() {
        return Ok(None);
    }
    let is_new = groups::add_member(context, scope, group.id, member)?;
    Ok(is_new.then_some(user))
}

/// An update of the members of a group whose roles have changed, or that was deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupUpdate {
    scope: Scope,
    group: GroupId,
    /// The last member that was updated.
    after: Option<UserId>,
}

impl Job for GroupUpdate {
    const KIND: u8 = 3;
    type Key = (Scope, GroupId);

    fn key(&self) -> Self::Key {
        (self.scope, self.group)
    }

    fn payer(&self) -> Option<OrganizationId> {
        self.scope.organization()
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let Self { scope, group, .. } = *self;
        if !context.has_room() {
            return Ok(false);
        }
        let exists = context.contains::<Group>((scope, group))?;
        let rules = role_rules(context, scope)?;
        let after = self.after.map(|user| (scope, (group, user)));
        let members = context.view().list_after::<GroupMember>((scope, group), after, CHUNK)?;
        context.reads += members.len();
        let mut has_more = members.len() == CHUNK;
        for GroupMember { user, .. } in members {
            if !context.has_room() {
                has_more = true;
                break;
            }
            if !exists {
                remove_member(context, scope, group, user)?;
            }
            if let Some(rules) = &rules {
                rules.apply(context, user)?;
            }
            self.after = Some(user);
        }
        Ok(!has_more)
    }
}

impl GroupUpdate {
    /// Updates the first members at once, which are nearly always all of them.
    pub(super) fn start(
        context: &mut ApplyContext<'_, '_>,
        scope: Scope,
        group: GroupId,
    ) -> Result<(), ApplyError> {
        context.run_job(Self { scope, group, after: None })
    }
}
