//! Storage errors. They are never returned to clients. They stop the affected component and are
//! reported to the operator.

/// An error below the state machine.
#[derive(Debug, Clone, thiserror::Error)]
pub enum StorageError {
    /// A record, snapshot or log entry is corrupt.
    #[error("damaged: {0}")]
    Damaged(String),
    /// The disk is full, read-only, or fsync has failed.
    #[error("storage failed: {0}")]
    Io(String),
    /// A command has read more than its transaction permits. `apply` turns this error into a rejection.
    #[error("a command has read too many bytes")]
    ReadLimit,
    /// Data written by a newer version of the program.
    #[error("{what} has version {found}, this program reads up to {known}: use a newer program")]
    Newer {
        /// The type of data that was read.
        what: &'static str,
        /// The version of the data.
        found: u32,
        /// The newest version that this program supports.
        known: u32,
    },
}

impl From<std::io::Error> for StorageError {
    fn from(error: std::io::Error) -> Self {
        Self::Io(error.to_string())
    }
}
