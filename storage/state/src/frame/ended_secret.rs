//! The set of a tenant's secrets that were replaced or revoked.
//!
//! Invariant: no API key or configuration document can use such a secret again. It may have been revoked
//! after a leak, and applying an old document would otherwise make it valid again.
//!
//! Decision: the set omits secrets that other servers have issued, such as the client secret at a provider.
//! Only that server can revoke one, so rejecting it here would not stop a thief.

use janua_base::encryption::{Encrypted, Key};
use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record, Restoration};
use crate::frame::view::View;

/// An entry of the set. After a rotation, the secret still works until the end of its grace period.
#[derive(Debug, Serialize, Deserialize)]
pub struct EndedSecret;

impl Record for EndedSecret {
    const KIND: u16 = 237;
    const BOUND: Bound = Bound::Servers;
    const RESTORATION: Restoration = Restoration::Status;
    type Key<'a> = SecretHash;
}

/// The secret with which a webhook or hook signs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EncryptedSecret {
    pub encrypted: Encrypted,
    /// Its hash in the set. It depends on a key, because a short secret could otherwise be guessed.
    pub hash: SecretHash,
}

/// The key of the hashes in the set, encrypted with the tenant's key. A tenant stores it once its own key has changed,
/// because the hashes cannot be computed again.
#[derive(Debug, Serialize, Deserialize)]
pub struct EndedSecretKey(pub Encrypted);

impl Record for EndedSecretKey {
    const KIND: u16 = 177;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl EndedSecretKey {
    /// Derives the key from the first key of its tenant.
    pub fn derive(tenant: &Key) -> Key {
        tenant.derive("ended secret")
    }
}

/// The hash of an [`EncryptedSecret`]. `key` is the [`EndedSecretKey`].
pub fn keyed_hash(key: &Key, hash: SecretHash) -> SecretHash {
    SecretHash(key.mac(&hash.0))
}

impl ApplyContext<'_, '_> {
    /// Adds a secret to the set.
    pub fn end_secret(&mut self, hash: SecretHash) -> Result<(), StorageError> {
        self.put::<EndedSecret>(hash, &EndedSecret)
    }

    /// Rejects an ended secret of an API key or client with `KeyTaken`.
    pub fn reject_ended_secret(&self, hash: SecretHash) -> Result<(), ApplyError> {
        if self.contains::<EndedSecret>(hash)? { Err(Rejection::KeyTaken.into()) } else { Ok(()) }
    }
}

impl View<'_> {
    /// True if a secret of any kind is in the set. `key` is the [`EndedSecretKey`].
    pub fn is_ended_secret(&self, key: &Key, hash: SecretHash) -> Result<bool, StorageError> {
        Ok(self.contains::<EndedSecret>(hash)?
            || self.contains::<EndedSecret>(keyed_hash(key, hash))?)
    }
}
