//! The login methods of an account. Rules of ownership and snapshots count them, so the record of a passkey is here.

use janua_base::error::StorageError;
use janua_base::ids::{CredentialId, UserId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::identity::users::User;

/// Maximum number of passkeys of one account.
pub const MAX_PASSKEYS: usize = 50;

/// A passkey of a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Passkey {
    /// The server's id of the passkey.
    pub id: CredentialId,
    /// The owner of the passkey.
    pub user: UserId,
    /// The authenticator's credential id: at most 1023 bytes (WebAuthn §5.8.3).
    pub credential: Vec<u8>,
    /// The display name that its owner chose.
    pub name: String,
    /// The public key and the other data that the verifier stores, as JSON.
    pub verifier: String,
    /// The authenticator's signature counter when it was last used; 0 where it has none.
    pub counter: u32,
    /// True if the passkey can be copied to other devices of its owner.
    pub backup_eligible: bool,
    /// True if the passkey was copied.
    pub backed_up: bool,
    /// The transports of the authenticator, as it reported them.
    pub transports: Vec<String>,
    /// Time of the registration.
    pub created: Timestamp,
    /// Time of the last use.
    pub last_used: Option<Timestamp>,
}

impl Record for Passkey {
    const KIND: u16 = 38;
    const BOUND: Bound = Bound::Count(MAX_PASSKEYS);
    type Key<'a> = (UserId, CredentialId);
}

impl User {
    /// The number of login methods. Mail does not count, because its delivery depends on other
    /// servers.
    pub(crate) fn login_methods(
        &self,
        context: &ApplyContext<'_, '_>,
    ) -> Result<usize, StorageError> {
        let id = self.profile.id;
        let others = context.view().identities_of(id)?.len() + context.list::<Passkey>(id)?.len();
        Ok(usize::from(self.password.is_some()) + others)
    }

    /// Rejects the removal of the last login method.
    pub(crate) fn require_other_login_method(
        &self,
        context: &ApplyContext<'_, '_>,
    ) -> Result<(), ApplyError> {
        let has_other = self.login_methods(context)? > 1;
        if has_other { Ok(()) } else { Err(Rejection::LastLoginMethod.into()) }
    }
}
