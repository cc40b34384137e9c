//! Records of users, with their indexes and reads.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::{CredentialId, DeviceId, LdapConnectionId, UserId};
use janua_base::password::Password;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::command::Reply;
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::groups::records::Scope;

/// Maximum size of `metadata` and of `appMetadata`, as JSON.
pub const MAX_METADATA_BYTES: usize = 16 * 1024;

/// Maximum number of devices in a user's record; the least recently seen one is removed first.
const DEVICES: usize = 20;

/// The part of an account that its user may see.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Profile {
    /// Permanent id of the user.
    pub id: UserId,
    /// Normalized address, unique in the tenant.
    pub email: Option<String>,
    /// Normalized username, unique in the tenant. An account without an email address always has one.
    pub username: Option<String>,
    /// Given name.
    pub first_name: Option<String>,
    /// Family name.
    pub last_name: Option<String>,
    /// True if the backend has said so, or if one person has shown both the mailbox and the account.
    pub email_verified: bool,
    /// Address that will replace the current one when its reader confirms it.
    pub pending_email: Option<PendingEmail>,
    /// Phone number (E.164).
    pub phone_number: Option<String>,
    /// True if the user has verified the number.
    pub phone_verified: bool,
    /// URL of a picture, or the path of an uploaded one.
    pub avatar: Option<String>,
    /// Language of mails, as a BCP 47 tag.
    pub locale: Option<String>,
    /// True if logins require a second factor.
    pub mfa_enabled: bool,
    /// Time of creation.
    pub created: Timestamp,
    /// Time of the last activity, with a resolution of one hour.
    pub last_active: Timestamp,
    /// A JSON object in text form.
    pub metadata: String,
}

/// A requested address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingEmail {
    /// The normalized address.
    pub address: String,
    /// Expiry of the request.
    pub expires: Timestamp,
}

/// Status of an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Status {
    /// The user may act.
    Active,
    /// The user may not act until an administrator reactivates the account.
    Suspended,
    /// The user has registered, and may not log in before an approval.
    Pending,
}

/// A step that the backend demands of one user. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RequiredAction {
    /// New logins follow `login.mfa: required` until the user has a factor.
    EnrollMfa,
    /// The password is temporary.
    SetPassword,
}

/// A device that a user has logged in from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Device {
    /// Id of the device, the same in all sessions.
    pub id: DeviceId,
    /// Digest of the fingerprint or, without one, of the user agent.
    pub fingerprint: [u8; 16],
    /// Time of the last login from the device.
    pub last_seen: Timestamp,
}

/// A user's record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct User {
    /// The part that the user may read.
    pub profile: Profile,
    /// The password. Absent for users who log in by other means.
    pub password: Option<Password>,
    /// True while a former server verifies the password. A stored hash clears it.
    pub password_migration: bool,
    /// The entry whose directory verifies the password. `password` then has a generation, and no hash.
    pub ldap: Option<LdapIdentity>,
    /// Status of the account.
    pub status: Status,
    /// The authors of the account's suspension. The status is `Suspended` while there is one.
    pub suspended_by: BTreeSet<SuspendedBy>,
    /// Devices from which the user logged in.
    pub devices: Vec<Device>,
    /// The last version of the terms that the user has accepted.
    pub accepted_terms: Option<String>,
    /// The steps that the user has yet to take.
    pub required_actions: BTreeSet<RequiredAction>,
    /// Number of active sessions.
    pub sessions: u32,
    /// True once any address of the account was verified, or a former server has accepted its password.
    /// From then on, no mailbox removes its second factors.
    pub was_verified: bool,
    /// True unless a server has created the account. Anybody may then have typed its address.
    pub is_self_registered: bool,
    /// True from a login that has missed an MFA group in the directory until the next run. The whole group may be gone.
    pub has_left_mfa_group: bool,
    /// True from a reset that has kept a factor until the next login.
    pub needs_kept_factor: bool,
    /// True from the removal of the password by a reset until a login has reported it.
    pub password_removed: bool,
    /// Id in another system.
    pub external_id: Option<String>,
    /// Id in the system from which an import has brought the account. It never changes.
    pub former_id: Option<String>,
    /// The directory that has provisioned the account, and its id of the user.
    pub directory_id: Option<(Scope, String)>,
    /// A JSON object in text form that only servers change.
    pub app_metadata: String,
    /// True if an import has created the account.
    pub is_imported: bool,
}

impl Record for User {
    const KIND: u16 = 32;
    const BOUND: Bound = Bound::Rate(&["authentication", "account_changes"]);
    type Key<'a> = UserId;
}

impl User {
    /// Generation of the current password; 0 if there is none. Mailed tokens are only valid for one
    /// generation.
    pub fn generation(&self) -> u32 {
        self.password_generation().unwrap_or_default()
    }

    /// True unless the account has an email address that is not verified.
    pub fn is_verified(&self) -> bool {
        self.profile.email_verified || self.profile.email.is_none()
    }

    /// Writes the record.
    pub fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.put::<Self>(self.profile.id, self)
    }

    /// Returns the id of the device with this fingerprint, and records the device.
    pub(crate) fn device(
        &mut self,
        new: DeviceId,
        fingerprint: [u8; 16],
        now: Timestamp,
    ) -> DeviceId {
        if let Some(known) = self.devices.iter_mut().find(|known| known.fingerprint == fingerprint)
        {
            known.last_seen = now;
            return known.id;
        }
        if self.devices.len() >= DEVICES
            && let Some(oldest) = (0..DEVICES).min_by_key(|at| self.devices[*at].last_seen)
        {
            self.devices.remove(oldest);
        }
        self.devices.push(Device { id: new, fingerprint, last_seen: now });
        new
    }

    /// Generation of the current password.
    pub fn password_generation(&self) -> Option<u32> {
        self.password.as_ref().map(|password| password.generation)
    }
}

impl Reply for Profile {
    fn user(&self) -> Option<UserId> {
        Some(self.id)
    }
}

impl Profile {
    /// Creates a profile without any values.
    pub fn new(id: UserId, now: Timestamp) -> Self {
        Self {
            id,
            email: None,
            username: None,
            first_name: None,
            last_name: None,
            email_verified: false,
            pending_email: None,
            phone_number: None,
            phone_verified: false,
            avatar: None,
            locale: None,
            mfa_enabled: false,
            created: now,
            last_active: now,
            metadata: "{}".into(),
        }
    }

    /// The email address. Compare it with [`Self::has_email`], because two missing addresses are equal.
    pub fn email(&self) -> Option<&str> {
        self.email.as_deref()
    }

    /// True if the account has this normalized address.
    pub fn has_email(&self, address: &str) -> bool {
        self.email() == Some(address)
    }

    /// The name that labels the account: the email address, else the username.
    pub fn login_name(&self) -> &str {
        self.email().or(self.username.as_deref()).unwrap_or_default()
    }

    /// The username, else the email address.
    pub fn preferred_username(&self) -> &str {
        self.username.as_deref().unwrap_or(self.login_name())
    }

    /// The requested address, if the request has not expired.
    pub fn pending_email(&self, now: Timestamp) -> Option<&str> {
        let pending = self.pending_email.as_ref().filter(|pending| pending.expires > now);
        pending.map(|pending| pending.address.as_str())
    }
}

/// The user with a normalized address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct EmailOwner(pub UserId);

impl Record for EmailOwner {
    const KIND: u16 = 33;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = &'a str;
}

/// The author of a suspension.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum SuspendedBy {
    /// A server that may end all suspensions.
    Server,
    /// The SCIM directory of the tenant, or of the organization that managed the user.
    Directory(Scope),
    /// The LDAP directory of the account, in which its entry is disabled, expired or missing.
    Ldap,
}

/// The entry of a directory to which an account belongs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapIdentity {
    pub connection: LdapConnectionId,
    /// The permanent id of the entry, such as its `objectGUID`.
    pub entry: Vec<u8>,
}

impl LdapIdentity {
    /// The identity of an imported account, until a connection finds the entry with this id. No connection has its id.
    pub fn imported(id: &str) -> Self {
        let connection = LdapConnectionId::from_bytes([0; 16]);
        Self { connection, entry: id.to_ascii_lowercase().into() }
    }

    /// The key of the entry's failed logins, with or without an account. No username or email address has this form.
    pub fn counter(&self) -> String {
        let prefix = format!("@{}/", self.connection);
        self.entry.iter().fold(prefix, |text, byte| text + &format!("{byte:02x}"))
    }
}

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
    /// The user handle of an imported passkey. That of any other is the id of its owner.
    pub user_handle: Option<Vec<u8>>,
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
    /// True from a reset of the account or its password until the passkey is used beside another login method. Its holder
    /// may be a stranger.
    pub needs_first_factor: bool,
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

/// The present or last holder of a username. The record outlives the account, so its key is a digest of the name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct UsernameHolder(pub(super) UserId);

impl Record for UsernameHolder {
    const KIND: u16 = 222;
    const BOUND: Bound = Bound::Rate(&["authentication"]);
    type Key<'a> = SecretHash;
}

/// Entry of the index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalIdHolder(pub(super) UserId);

impl Record for ExternalIdHolder {
    const KIND: u16 = 132;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = &'a str;
}

/// Entry of the index of former ids.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormerIdHolder(pub UserId);

impl Record for FormerIdHolder {
    const KIND: u16 = 134;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = &'a str;
}

impl View<'_> {
    /// The user with a normalized address.
    pub fn user_by_email(&self, address: &str) -> Result<Option<User>, StorageError> {
        match self.get::<EmailOwner>(address)? {
            Some(EmailOwner(id)) => self.get(id),
            None => Ok(None),
        }
    }

    /// True if an account of the tenant has had a username.
    pub fn has_usernames(&self) -> Result<bool, StorageError> {
        Ok(!self.first::<UsernameHolder>((), 1)?.is_empty())
    }

    /// The account that has a normalized username, or that had it last. It may be deleted.
    pub fn last_username_holder(&self, name: &str) -> Result<Option<UserId>, StorageError> {
        Ok(self.get::<UsernameHolder>(SecretHash::of(name))?.map(|holder| holder.0))
    }

    /// The user with a normalized username.
    pub fn user_by_username(&self, name: &str) -> Result<Option<User>, StorageError> {
        let Some(id) = self.last_username_holder(name)? else { return Ok(None) };
        Ok(self.get::<User>(id)?.filter(|user| user.profile.username.as_deref() == Some(name)))
    }

    /// The user with a former id.
    pub fn former_id_holder(&self, id: &str) -> Result<Option<UserId>, StorageError> {
        Ok(self.get::<FormerIdHolder>(id)?.map(|holder| holder.0))
    }

    /// The user with an external id.
    pub fn external_id_holder(&self, id: &str) -> Result<Option<UserId>, StorageError> {
        Ok(self.get::<ExternalIdHolder>(id)?.map(|holder| holder.0))
    }
}
