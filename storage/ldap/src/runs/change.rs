//! The changes of a run. A repeated change has no effect.
//!
//! Invariant: a run skips an account whose user has signed in since the run began. That login may have read a
//! newer LDAP entry, which the run would overwrite with the older one from its scan.

use janua_base::ids::{LdapConnectionId, UserId};
use janua_state::frame::command::{ApplyError, Class, Command};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::identity::groups::{GroupId, GroupSource};
use janua_state::identity::users::{self, SuspendedBy, User};
use serde::{Deserialize, Serialize};

use super::{Run, RunRef};
use crate::groups::{self, GroupEntry};
use crate::{Entry, EntryAccount, EntryProblem, LdapConnection};

/// An account or, with a group, one of its memberships.
pub(super) type Subject = (UserId, Option<GroupId>);

/// An account or a membership that held runs have listed as missing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Absence {
    pub(super) subject: Subject,
    /// Number of the first of those runs. All later ones list it too.
    pub(super) since: u64,
}

impl Record for Absence {
    const KIND: u16 = 422;
    const BOUND: Bound = Bound::Per("GroupMember");
    type Key<'a> = (LdapConnectionId, Subject);
}

/// A change of one account or group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// Creates or updates an account, with its groups.
    User {
        entry: Box<Entry>,
        groups: Vec<GroupId>,
        new_user: UserId,
        /// True if the members of a group in `login.mfaGroupIds` are held or unknown. The rule stays for those who left.
        keeps_mfa_rule: bool,
    },
    /// Suspends the account of the entry with this id, and removes it from its groups.
    MissingUser(Vec<u8>),
    Group(GroupEntry),
    MissingGroup(GroupId),
    /// Adds an [`Absence`].
    List(Subject),
    /// Removes one.
    Unlist(Subject),
}

impl Change {
    /// Records the time in the account that changes, for the logins that are in progress.
    fn stamp(
        &self,
        context: &mut ApplyContext<'_, '_>,
        connection: LdapConnectionId,
    ) -> Result<(), ApplyError> {
        let key = match self {
            Self::User { entry, .. } => (connection, entry.id.as_slice()),
            Self::MissingUser(entry) => (connection, entry.as_slice()),
            _ => return Ok(()),
        };
        let Some(mut account) = context.get::<EntryAccount>(key)? else { return Ok(()) };
        account.synchronized = context.now;
        Ok(context.put::<EntryAccount>(key, &account)?)
    }

    /// Applies the change, counts it in the run, and returns its problems.
    pub fn apply(
        &self,
        context: &mut ApplyContext<'_, '_>,
        connection: &LdapConnection,
        run: &mut Run,
    ) -> Result<Vec<EntryProblem>, ApplyError> {
        let id = connection.id;
        let counts = &mut run.counts;
        match self {
            Self::User { entry, groups, new_user, keeps_mfa_rule } => {
                match context.get::<EntryAccount>((id, &entry.id))? {
                    Some(account) if account.login_during == Some(run.number) => {
                        return Ok(Vec::new());
                    }
                    None if !context.has_space() => {
                        return Ok(vec![EntryProblem::StorageFull]);
                    }
                    _ => {}
                }
                let mut outcome = entry.apply(context, connection, *new_user)?;
                counts.created += u32::from(outcome.is_created);
                counts.updated += u32::from(outcome.is_updated);
                counts.suspended += u32::from(outcome.is_suspended);
                if let Some(user) = outcome.user {
                    if !*keeps_mfa_rule {
                        groups::set_left_mfa_group(context, user, false)?;
                    }
                    outcome.problems.extend(groups::replace(context, id, user, groups)?);
                }
                return Ok(outcome.problems);
            }
            Self::MissingUser(entry) => {
                if let Some(account) = context.get::<EntryAccount>((id, entry))?
                    && account.login_during != Some(run.number)
                    && let Some(mut user) = context.get::<User>(account.user)?
                {
                    if !user.suspended_by.contains(&SuspendedBy::Ldap) {
                        users::suspend(context, &mut user, SuspendedBy::Ldap)?;
                        user.save(context)?;
                        counts.suspended += 1;
                    }
                    groups::replace(context, id, account.user, &[])?;
                }
            }
            Self::Group(entry) => return Ok(Vec::from_iter(entry.save(context, id)?)),
            Self::MissingGroup(group) => {
                drop(groups::set_source(context, *group, GroupSource::MissingInLdap(id))?)
            }
            Self::List(subject) => context.put::<Absence>(
                (id, *subject),
                &Absence { subject: *subject, since: run.number },
            )?,
            Self::Unlist(subject) => context.delete::<Absence>((id, *subject)),
        }
        Ok(Vec::new())
    }
}

/// Applies the first changes that fit into an entry, and replies with their number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplyChanges {
    pub run: RunRef,
    pub changes: Vec<Change>,
}

impl Command for ApplyChanges {
    const NAME: &'static str = "ldap.apply_changes";
    const CLASS: Class = Class::Bulk;
    type Reply = u32;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<u32, ApplyError> {
        let (connection, mut run) = self.run.read(&context.view())?;
        let mut applied = 0;
        for change in &self.changes {
            change.stamp(context, connection.id)?;
            // The proposer has found all other problems. The run continues, because removals need no space.
            if change.apply(context, &connection, &mut run)?.contains(&EntryProblem::StorageFull) {
                run.error = Some(EntryProblem::StorageFull.message().into());
            }
            applied += 1;
            if !context.has_room() {
                break;
            }
        }
        context.put::<Run>((run.connection, run.number), &run)?;
        Ok(applied)
    }
}
