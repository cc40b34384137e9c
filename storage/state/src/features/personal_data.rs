//! Data about a user, as the use cases return it to the HTTP layer.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use serde_json::Value;

use crate::features::mfa::Factors;
use crate::frame::view::View;
use crate::identity::linked_accounts::Identity;
use crate::identity::sessions::Session;
use crate::identity::users::{Device, ManagedUser, Passkey};

/// All data about a user.
#[derive(Debug)]
pub struct Export {
    /// The user, as administrators see them.
    pub user: ManagedUser,
    /// Devices from which the user logged in.
    pub devices: Vec<Device>,
    pub factors: SecondFactors,
    /// Passkeys, oldest first.
    pub passkeys: Vec<Passkey>,
    /// Accounts at providers that are login methods of the user.
    pub identities: Vec<Identity>,
    /// Active sessions, oldest first.
    pub sessions: Vec<Session>,
    /// Events about the user, as in the audit log, oldest first.
    pub events: Vec<Value>,
    /// Sequence number after which the next page of events starts, if there is one.
    pub next: Option<u64>,
}

/// Second factors of a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SecondFactors {
    /// Time since which codes of an app are required; `None` without an app.
    pub totp: Option<Timestamp>,
    /// Number of unused backup codes.
    pub backup_codes: usize,
    /// Number of passkeys.
    pub passkeys: usize,
}

impl SecondFactors {
    /// Reads the second factors of a user.
    pub fn of(view: &View<'_>, user: UserId) -> Result<Self, StorageError> {
        let factors: Factors = view.get(user)?.unwrap_or_default();
        Ok(Self {
            totp: factors.totp.map(|app| app.enrolled),
            backup_codes: factors.backup_codes.len(),
            passkeys: view.list::<Passkey>(user)?.len(),
        })
    }
}
