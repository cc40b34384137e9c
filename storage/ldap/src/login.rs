//! Logins: the update of the account.

use std::collections::BTreeSet;
use std::time::Duration;

use janua_base::ids::{LdapConnectionId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection, Reply};
use janua_state::frame::context::ApplyContext;
use janua_state::identity::sessions::{self, Login};
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

use crate::groups::{self, GroupEntry};
use crate::runs::Schedule;
use crate::{Entry, EntryAccount, LdapConnection};

/// Time for which the groups of an unfinished login are valid. No temporary token lasts longer.
const PENDING_TTL: Duration = Duration::from_secs(20 * 60);

/// Applies the entry of a user who has presented a valid password or passkey.
///
/// Invariant: the entry is ignored if a synchronization run has updated the account since it was read.
/// Otherwise a slow login could write old data back, and for example undo a suspension.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptEntry {
    pub connection: LdapConnectionId,
    /// The revision of the connection with which the entry was read.
    pub revision: u64,
    /// A time before the entry was read.
    pub read: Timestamp,
    pub entry: Entry,
    pub groups: Vec<GroupEntry>,
    /// Id of the account, if it is a new one.
    pub new_user: UserId,
}

/// The account with which a login continues.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptedEntry {
    pub user: UserId,
    /// Generation of its password.
    pub generation: u32,
}

impl AcceptedEntry {
    fn of(context: &ApplyContext<'_, '_>, user: UserId) -> Result<Self, ApplyError> {
        let generation = context.get::<User>(user)?.ok_or(Rejection::NotFound)?.generation();
        Ok(Self { user, generation })
    }
}

impl Reply for AcceptedEntry {
    fn user(&self) -> Option<UserId> {
        Some(self.user)
    }
}

impl Command for AcceptEntry {
    const NAME: &'static str = "ldap.accept_entry";
    const CLASS: Class = Class::Login;
    type Reply = AcceptedEntry;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<AcceptedEntry, ApplyError> {
        let connection =
            LdapConnection::unchanged(&context.view(), self.connection, self.revision)?;
        let key = (connection.id, self.entry.id.as_slice());
        if let Some(link) = context.get::<EntryAccount>(key)?
            && link.synchronized > self.read
        {
            if self.entry.is_disabled || self.entry.password_changed != link.password_changed {
                return Err(Rejection::Stale.into());
            }
            return AcceptedEntry::of(context, link.user);
        }
        let outcome = self.entry.apply(context, &connection, self.new_user)?;
        let Some(user) = outcome.user else {
            let reason = outcome.problems.first().map_or("", |problem| problem.name());
            let name = self.entry.username.or(self.entry.email).unwrap_or_default();
            context.record(sessions::wrong_proof(None, "password", reason).with_login_name(&name));
            return Err(ApplyError::FailedAttempt(Rejection::InvalidCredentials));
        };
        let wanted = groups::save_all(context, connection.id, &self.groups)?;
        let is_pending = !outcome.is_created
            && BTreeSet::from_iter(&groups::of_user(&context.view(), connection.id, user)?)
                != BTreeSet::from_iter(&wanted);
        if !is_pending {
            groups::assign(context, connection.id, user, &wanted)?;
        }
        if let Some(mut link) = context.get::<EntryAccount>(key)? {
            // A run must not skip an account whose groups are pending. Its user could keep them by abandoning logins.
            link.login_during =
                Schedule::of(&context.view(), connection.id)?.running().filter(|_| !is_pending);
            link.pending_groups = is_pending.then_some(wanted);
            link.confirmed = self.read;
            context.put::<EntryAccount>(key, &link)?;
        }
        AcceptedEntry::of(context, user)
    }
}

/// Applies the groups that [`AcceptEntry`] has read, unless a run has changed the account since.
pub(crate) fn apply_pending_groups(
    context: &mut ApplyContext<'_, '_>,
    _: &Login,
    user: &User,
) -> Result<(), ApplyError> {
    let Some(identity) = &user.ldap else { return Ok(()) };
    let key = (identity.connection, identity.entry.as_slice());
    let Some(mut link) = context.get::<EntryAccount>(key)? else { return Ok(()) };
    let Some(wanted) = link.pending_groups.take() else { return Ok(()) };
    let connection = context.get::<LdapConnection>(identity.connection)?;
    if connection.is_some_and(|connection| connection.settings.groups.is_some())
        && link.synchronized <= link.confirmed
        && context.now < link.confirmed.after(PENDING_TTL)
    {
        groups::assign(context, identity.connection, link.user, &wanted)?;
        link.login_during = Schedule::of(&context.view(), identity.connection)?.running();
    }
    Ok(context.put::<EntryAccount>(key, &link)?)
}
