//! Encryption of stored secrets: AES-256-GCM with per-tenant keys, which are wrapped by the cluster
//! key. Nonces are random and come from `clock`, like all other randomness.

use std::fmt;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use hmac::{Hmac, KeyInit, Mac};
use serde::{Deserialize, Serialize};
use sha2::Sha256;
use zeroize::{Zeroize, ZeroizeOnDrop};

use crate::error::StorageError;

/// A secret of 32 bytes, redacted in `Debug` and zeroed on drop.
#[derive(Clone, PartialEq, Eq, Zeroize, ZeroizeOnDrop)]
pub struct Key([u8; 32]);

/// An encrypted secret: nonce, ciphertext and tag.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Encrypted {
    nonce: [u8; 12],
    #[serde(with = "crate::codec::bytes")]
    content: Vec<u8>,
}

impl Key {
    /// Creates a key from these bytes.
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// Returns the raw bytes, for example to encrypt this key with another key.
    pub const fn expose(&self) -> &[u8; 32] {
        &self.0
    }

    /// Derives a key for a single purpose: HMAC-SHA-256 of its label (NIST SP 800-108 in its
    /// simplest form, with one block of output).
    pub fn derive(&self, label: &str) -> Self {
        Self(self.mac(label.as_bytes()))
    }

    /// HMAC-SHA-256 of `message`.
    pub fn mac(&self, message: &[u8]) -> [u8; 32] {
        mac(&self.0, message)
    }

    /// Encrypts `secret`. Decryption requires the same `context`, so that an encrypted value cannot
    /// be moved to another record.
    pub fn encrypt(
        &self,
        nonce: [u8; 12],
        context: &[u8],
        secret: &[u8],
    ) -> Result<Encrypted, StorageError> {
        let mut content = secret.to_vec();
        self.aead()?
            .seal_in_place_append_tag(
                Nonce::assume_unique_for_key(nonce),
                Aad::from(context),
                &mut content,
            )
            .map_err(|_| StorageError::Damaged("a secret that cannot be encrypted".into()))?;
        Ok(Encrypted { nonce, content })
    }

    /// Decrypts a value. Fails unless it was encrypted with the same key and `context`.
    pub fn decrypt(&self, context: &[u8], encrypted: &Encrypted) -> Result<Vec<u8>, StorageError> {
        let mut content = encrypted.content.clone();
        let nonce = Nonce::assume_unique_for_key(encrypted.nonce);
        let length = self
            .aead()?
            .open_in_place(nonce, Aad::from(context), &mut content)
            .map_err(|_| {
                StorageError::Damaged("a secret cannot be decrypted with this key".into())
            })?
            .len();
        content.truncate(length);
        Ok(content)
    }

    fn aead(&self) -> Result<LessSafeKey, StorageError> {
        UnboundKey::new(&AES_256_GCM, &self.0)
            .map(LessSafeKey::new)
            .map_err(|_| StorageError::Damaged("a key of the wrong length".into()))
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Key(…)")
    }
}

/// HMAC-SHA-256 (RFC 2104) of `message` with a key of any length.
pub fn mac(key: &[u8], message: &[u8]) -> [u8; 32] {
    #[expect(clippy::expect_used, reason = "HMAC takes keys of every length")]
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes keys of every length");
    mac.update(message);
    mac.finalize().into_bytes().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_decrypts_only_in_its_context() {
        let key = Key::new([7; 32]);
        let encrypted = key.encrypt([1; 12], b"here", b"secret").expect("encryption");
        assert_eq!(key.decrypt(b"here", &encrypted).expect("decryption"), b"secret");
        assert!(key.decrypt(b"there", &encrypted).is_err());
        assert!(key.derive("other").decrypt(b"here", &encrypted).is_err());
    }
}
