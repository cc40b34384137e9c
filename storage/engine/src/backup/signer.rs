//! The signature of an archive (Ed25519). Encryption does not replace it: the holder of a recovery key can encrypt too.
//!
//! Decision: the signing key is derived from the cluster key, so its fingerprint stays the same after a
//! restore of the whole cluster. The backup of one tenant contains neither key, so its holder cannot edit
//! records and sign the file again.

use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use janua_base::encryption::Key;
use janua_base::error::StorageError;

use super::{ArchiveError, Checksum};

const PUBLIC_KEY_BYTES: usize = 32;
/// Length of the last bytes of an archive's content: the public key, and the signature.
pub(super) const TRAILER_BYTES: usize = PUBLIC_KEY_BYTES + 64;

/// The key with which a cluster signs its backups.
pub struct Signer(Ed25519KeyPair);

impl Signer {
    /// Derives the signer of a cluster.
    pub fn of(cluster_key: &Key) -> Result<Self, StorageError> {
        Ed25519KeyPair::from_seed_unchecked(cluster_key.derive("backup signer").expose())
            .map(Self)
            .map_err(|_| StorageError::Damaged("a cluster key that yields no signer".into()))
    }

    /// Returns the hash of the public key by which an operator names the signer.
    pub fn fingerprint(&self) -> String {
        fingerprint(self.0.public_key().as_ref())
    }

    /// Returns the trailer for the content with this digest.
    pub(super) fn sign(&self, digest: &[u8]) -> Vec<u8> {
        let mut trailer = self.0.public_key().as_ref().to_vec();
        trailer.extend_from_slice(self.0.sign(digest).as_ref());
        trailer
    }
}

/// Verifies a trailer, and returns the fingerprint of its signer.
pub(super) fn verify(digest: &[u8], trailer: &[u8; TRAILER_BYTES]) -> Result<String, ArchiveError> {
    let (public, signature) = trailer.split_at(PUBLIC_KEY_BYTES);
    let verified = UnparsedPublicKey::new(&ED25519, public).verify(digest, signature);
    verified.map(|()| fingerprint(public)).map_err(|_| ArchiveError::Edited)
}

/// The first 128 bits of the key's SHA-256, so that nobody finds a second key for them.
fn fingerprint(public: &[u8]) -> String {
    let mut checksum = Checksum::default();
    checksum.add(public);
    checksum.hex().chars().take(32).collect()
}
