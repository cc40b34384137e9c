//! Backups: the archive format (`archive`), its encryption (`stream`), its signature (`signer`) and the recovery key
//! (`recovery_key`). A node writes archives (`creation`, `increment`), and `recovery`
//! creates data directories from them.
//!
//! Decision: an archive is encrypted to the public half of the recovery key, and authenticated by a
//! key derived from it. A node never has the private half, so an attacker who controls a node
//! cannot read backups.

pub mod archive;
mod creation;
mod increment;
pub mod recovery_key;
pub mod signer;
pub mod stream;

use janua_base::error::StorageError;
use janua_base::version::OLDER_DATA_HELP;
use sha2::{Digest, Sha256};

pub use self::creation::{Archive, BackupOptions, FetchPart, LocalPart, Part, PartChunk};
pub use self::increment::{FirstWrite, LogPage};

/// SHA-256 checksum of a file, computed while the file is written.
#[derive(Debug, Clone, Default)]
pub struct Checksum(Sha256);

impl Checksum {
    /// Adds bytes.
    pub fn add(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    /// Returns the checksum in hexadecimal digits.
    pub fn hex(self) -> String {
        self.0.finalize().iter().map(|byte| format!("{byte:02x}")).collect()
    }
}

/// Reasons why an archive cannot be used, one line each, for the operator.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// The file is not a Janua archive.
    #[error("it is not a backup of Janua")]
    Foreign,
    /// The archive contains a range of keys or an increment instead of a cluster. The text says how to restore it.
    #[error("{0}")]
    OfRange(&'static str),
    /// The archive is from Janua 0.1.0.
    #[error("it is from Janua 0.1.0, whose data moves by export and import: {OLDER_DATA_HELP}")]
    Obsolete,
    /// The archive has log entries of a data version whose rules this program lacks.
    #[error(
        "it is a backup of a cluster of Janua 0.3.0 or 0.2.0, and only that program can apply its \
         log entries: {OLDER_DATA_HELP}"
    )]
    OlderEntries,
    /// A newer version of the program wrote the archive.
    #[error("it has version {found}, this program reads up to {known}: use a newer version of it")]
    Newer {
        /// Version found in the archive.
        found: u32,
        /// Newest version that this program supports.
        known: u32,
    },
    /// The archive was encrypted to another recovery key.
    #[error("it was encrypted to the recovery key {wanted}, and the one that was given is {given}")]
    WrongKey {
        /// Fingerprint of the key that the archive needs.
        wanted: String,
        /// Fingerprint of the key that was given.
        given: String,
    },
    /// The writer did not have the authentication key that belongs to the recovery key.
    #[error(
        "it is not authentic: no cluster wrote it that makes backups for this recovery key, or its \
         beginning was changed; do not use it, restore another backup"
    )]
    NotAuthentic,
    /// The signature does not match the content.
    #[error("it was edited: its signature is invalid; do not use it, restore another backup")]
    Edited,
    /// The archive is incomplete.
    #[error("it is cut short after {at} bytes")]
    CutShort {
        /// Number of bytes present.
        at: u64,
    },
    /// A part was changed, moved or omitted, or belongs to another archive.
    #[error("it is damaged: {0}")]
    Damaged(String),
    /// The file cannot be read.
    #[error("it cannot be read: {0}")]
    Io(#[from] std::io::Error),
}

impl From<StorageError> for ArchiveError {
    fn from(error: StorageError) -> Self {
        match error {
            StorageError::Newer { found, known, .. } => Self::Newer { found, known },
            error => Self::Damaged(error.to_string()),
        }
    }
}
