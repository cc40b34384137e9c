//! Logins: the update of the account.

use janua_base::ids::{LdapConnectionId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection, Reply};
use janua_state::frame::context::ApplyContext;
use janua_state::identity::sessions;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

use crate::groups::{self, GroupEntry};
use crate::runs::Schedule;
use crate::{Entry, EntryAccount, LdapConnection};

/// Applies the entry of a user who has presented a valid password or passkey.
///
/// Invariant: a slow login undoes nothing that a run has changed meanwhile, such as a suspension.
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
        groups::assign(context, connection.id, user, &self.groups)?;
        if let Some(mut link) = context.get::<EntryAccount>(key)? {
            link.login_during = Schedule::of(&context.view(), connection.id)?.running();
            link.confirmed = self.read;
            context.put::<EntryAccount>(key, &link)?;
        }
        AcceptedEntry::of(context, user)
    }
}
