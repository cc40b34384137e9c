//! The view of an account that servers and events have.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::{LdapConnectionId, UserId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::command::{Rejection, Reply};
use crate::frame::view::View;
use crate::identity::passwords::Lockout;
use crate::identity::users::{Passkey, Profile, RequiredAction, Status, User};

/// A user, as administrators see them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ManagedUser {
    /// The part that the user may see.
    pub profile: Profile,
    /// Status of the account.
    pub status: Status,
    /// True if the user can log in with a password.
    pub has_password: bool,
    /// True if a former server verifies the first password.
    pub password_migration: bool,
    /// The steps that the user has yet to take.
    pub required_actions: BTreeSet<RequiredAction>,
    /// The connection to the directory of the account.
    pub ldap_connection: Option<LdapConnectionId>,
    /// End of the lockout, if there is one.
    pub locked_until: Option<Timestamp>,
    /// The number of live sessions.
    pub sessions: u32,
    /// The number of known devices.
    pub devices: u32,
    /// The providers at which an account is linked.
    pub providers: Vec<String>,
    /// The number of passkeys.
    pub passkeys: u32,
    /// Id in another system, or in the directory of the tenant itself.
    pub external_id: Option<String>,
    /// Id in the system from which the account was imported.
    pub former_id: Option<String>,
    /// A JSON object in text form that only servers change.
    pub app_metadata: String,
}

impl Reply for ManagedUser {
    fn user(&self) -> Option<UserId> {
        Some(self.profile.id)
    }
}

impl User {
    /// Replaces the required actions. The password of a directory cannot be temporary.
    pub fn set_required_actions(
        &mut self,
        actions: BTreeSet<RequiredAction>,
    ) -> Result<(), Rejection> {
        if actions.contains(&RequiredAction::SetPassword) {
            self.require_local()?;
        }
        self.required_actions = actions;
        Ok(())
    }
}

impl View<'_> {
    /// The end of a user's lockout after failed logins, if there is one.
    pub fn locked_until(
        &self,
        user: &User,
        now: Timestamp,
    ) -> Result<Option<Timestamp>, StorageError> {
        Ok(self.get::<Lockout>(&user.lockout_key())?.and_then(|lockout| lockout.closed(now)))
    }
}

impl ManagedUser {
    /// A user with further data from the records, at the time `now`.
    pub fn new(view: &View<'_>, mut user: User, now: Timestamp) -> Result<Self, StorageError> {
        let count = |length: usize| u32::try_from(length).unwrap_or(u32::MAX);
        let id = user.profile.id;
        let external_id = user.shown_external_id().map(String::from);
        let locked_until = view.locked_until(&user, now)?;
        user.profile.pending_email.take_if(|pending| pending.expires <= now);
        Ok(Self {
            status: user.status,
            has_password: user.password.is_some(),
            password_migration: user.password_migration,
            required_actions: user.required_actions,
            ldap_connection: user.ldap.map(|identity| identity.connection),
            locked_until,
            sessions: user.sessions,
            devices: count(user.devices.len()),
            providers: view
                .identities_of(id)?
                .into_iter()
                .map(|one| one.account.provider)
                .collect(),
            passkeys: count(view.list::<Passkey>(id)?.len()),
            external_id,
            former_id: user.former_id,
            app_metadata: user.app_metadata,
            profile: user.profile,
        })
    }
}
