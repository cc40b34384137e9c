//! Recovery key: 32 bytes that decrypt backups, an X25519 private key (RFC 7748).
//!
//! Decision: a restore accepts only backups that were written with a second key, the authentication
//! key. The public half proves nothing about the author, because every backup contains it.
//! The authentication key is derived from the recovery key, so the operator needs no other secret.
//! The cluster stores it encrypted. This is the pre-shared key mode of HPKE (RFC 9180 §5.1.2).

use std::fmt;
use std::str::FromStr;

use aws_lc_rs::agreement::{PrivateKey, UnparsedPublicKey, X25519, agree};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::encryption::{Key, mac};
use janua_base::error::StorageError;
use sha2::{Digest, Sha256};
use zeroize::{Zeroize, ZeroizeOnDrop, Zeroizing};

/// Prefix of a recovery key in text form.
const PREFIX: &str = "jrk_";
/// Labels that bind derived keys to their purpose.
const PURPOSE: &[u8] = b"janua backup v1";
const AUTHENTICATION: &[u8] = b"janua backup authentication v1";

/// Error for a text that is not a recovery key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a recovery key is jrk_ and 43 characters, as the first backup has printed it")]
pub struct InvalidRecoveryKey;

/// Secret that decrypts backups. Redacted in `Debug`, zeroed on drop.
#[derive(Clone, PartialEq, Eq, Zeroize, ZeroizeOnDrop)]
pub struct RecoveryKey([u8; 32]);

/// Public half of a recovery key. The cluster encrypts backups with it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecoveryPublicKey(pub [u8; 32]);

/// The two keys with which the cluster writes backups for the holder of a recovery key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recipient {
    /// Public half of the recovery key.
    pub public: RecoveryPublicKey,
    /// Key that proves to the holder that the cluster wrote a backup.
    pub authentication: Key,
}

impl RecoveryKey {
    /// Creates a key from 32 random bytes.
    pub const fn new(random: [u8; 32]) -> Self {
        Self(random)
    }

    /// Returns the key in text form, for the operator to keep.
    pub fn expose(&self) -> Zeroizing<String> {
        Zeroizing::new(format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(self.0)))
    }

    /// Returns the public half.
    pub fn public(&self) -> Result<RecoveryPublicKey, StorageError> {
        let public = self.private()?.compute_public_key().map_err(|_| unusable())?;
        let bytes = public.as_ref().try_into().map_err(|_| unusable())?;
        Ok(RecoveryPublicKey(bytes))
    }

    /// Returns the recipient that the cluster stores.
    pub fn recipient(&self) -> Result<Recipient, StorageError> {
        let authentication = Key::new(mac(&self.0, AUTHENTICATION));
        Ok(Recipient { public: self.public()?, authentication })
    }

    /// Derives the key of an archive from the ephemeral public key in its head.
    pub(super) fn decrypt(&self, ephemeral: &[u8; 32]) -> Result<Key, StorageError> {
        let recipient = self.recipient()?;
        recipient.derive(&self.private()?, ephemeral, ephemeral)
    }

    fn private(&self) -> Result<PrivateKey, StorageError> {
        PrivateKey::from_private_key(&X25519, &self.0).map_err(|_| unusable())
    }
}

impl RecoveryPublicKey {
    /// Returns a short hash by which people can distinguish keys.
    pub fn fingerprint(&self) -> String {
        let hash = Sha256::digest(self.0);
        hash[..8].iter().map(|byte| format!("{byte:02x}")).collect()
    }
}

impl Recipient {
    /// Creates a recipient from a public half and the output of `authentication_text`.
    pub fn parse(
        public: RecoveryPublicKey,
        authentication: &str,
    ) -> Result<Self, InvalidRecoveryKey> {
        Ok(Self { public, authentication: Key::new(decode(authentication)?) })
    }

    /// Returns the authentication key in text form, which the cluster stores.
    pub fn authentication_text(&self) -> Zeroizing<String> {
        Zeroizing::new(URL_SAFE_NO_PAD.encode(self.authentication.expose()))
    }

    /// Creates the key of an archive, and the ephemeral public key that its head must contain.
    /// `random` is the ephemeral private key, which is not kept.
    pub(super) fn encrypt(&self, random: &[u8; 32]) -> Result<(Key, [u8; 32]), StorageError> {
        let once = RecoveryKey::new(*random);
        let ephemeral = once.public()?.0;
        Ok((self.derive(&once.private()?, &self.public.0, &ephemeral)?, ephemeral))
    }

    /// Derives the key of an archive from the X25519 shared secret and the authentication key.
    /// This is HKDF-SHA-256 (RFC 5869 §2) with one block of output.
    fn derive(
        &self,
        own: &PrivateKey,
        other: &[u8; 32],
        ephemeral: &[u8; 32],
    ) -> Result<Key, StorageError> {
        let salt = [*ephemeral, self.public.0].concat();
        agree(own, UnparsedPublicKey::new(&X25519, other), unusable(), |shared| {
            let secret = Zeroizing::new([shared, self.authentication.expose()].concat());
            let extracted = Zeroizing::new(mac(&salt, &secret));
            Ok(Key::new(mac(&*extracted, &[PURPOSE, &[1]].concat())))
        })
    }
}

fn decode(text: &str) -> Result<[u8; 32], InvalidRecoveryKey> {
    let bytes = URL_SAFE_NO_PAD.decode(text).map(Zeroizing::new);
    let bytes = bytes.map_err(|_| InvalidRecoveryKey)?;
    bytes.as_slice().try_into().map_err(|_| InvalidRecoveryKey)
}

fn unusable() -> StorageError {
    StorageError::Damaged("a recovery key that cannot be used".into())
}

impl FromStr for RecoveryKey {
    type Err = InvalidRecoveryKey;

    fn from_str(text: &str) -> Result<Self, InvalidRecoveryKey> {
        decode(text.trim().strip_prefix(PREFIX).ok_or(InvalidRecoveryKey)?).map(Self)
    }
}

impl fmt::Debug for RecoveryKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RecoveryKey(…)")
    }
}

impl fmt::Display for RecoveryPublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&URL_SAFE_NO_PAD.encode(self.0))
    }
}

impl FromStr for RecoveryPublicKey {
    type Err = InvalidRecoveryKey;

    fn from_str(text: &str) -> Result<Self, InvalidRecoveryKey> {
        decode(text).map(Self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recovery_key_survives_its_text_and_hides_itself() {
        let key = RecoveryKey::new([7; 32]);
        assert_eq!(key.expose().parse(), Ok(key.clone()));
        assert_eq!("jrk_short".parse::<RecoveryKey>(), Err(InvalidRecoveryKey));
        assert!(!format!("{key:?}").contains('7'));
        let recipient = key.recipient().expect("a key");
        let public = recipient.public;
        assert_eq!(public.to_string().parse(), Ok(public));
        assert_eq!(Recipient::parse(public, &recipient.authentication_text()), Ok(recipient));
    }

    #[test]
    fn only_the_recovery_key_finds_the_key_of_an_archive() {
        let key = RecoveryKey::new([7; 32]);
        let recipient = key.recipient().expect("a key");
        let (encrypted, ephemeral) = recipient.encrypt(&[9; 32]).expect("encryption");
        assert!(key.decrypt(&ephemeral).expect("decryption") == encrypted);
        assert!(RecoveryKey::new([8; 32]).decrypt(&ephemeral).expect("decryption") != encrypted);
        let stranger = Recipient { authentication: Key::new([1; 32]), ..recipient };
        let (encrypted, ephemeral) = stranger.encrypt(&[9; 32]).expect("encryption");
        assert!(key.decrypt(&ephemeral).expect("decryption") != encrypted);
    }
}
