//! Migration of the data of Janua 0.2.0 and 0.3.0 (data versions 1 and 2) to data version 3, the oldest one whose log
//! entries the program applies. No other crate knows their types.
//!
//! Decision: the migration converts records, and replays no command. Replaying would need all rules of both versions in
//! the core for good. Data that still has commands, such as the log of a killed node, needs the old program once.
//!
//! The program must register its extensions first, because the converted records are verified by their present types.

mod backup;
mod derived;
mod directories;
mod formats;
mod kinds;
mod report;
mod roles;
mod shard;

#[cfg(test)]
mod tests;

use janua_base::error::StorageError;
use janua_engine::OpenError;

pub use self::backup::read_tenant;
pub use self::directories::{OldDirectory, Progress, convert_cluster};
pub use self::report::Report;

/// Reasons why a migration fails, for the operator.
#[derive(Debug, thiserror::Error)]
pub enum MigrationError {
    /// The old program must start the nodes once, and stop them regularly. The text says why.
    #[error("{0}")]
    NeedsOldProgram(String),
    /// The directories are not those of one whole cluster, or are from Janua 0.1.0.
    #[error("{0}")]
    Directories(String),
    /// A directory cannot be used.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// A record or an audit chain is invalid, or the new files cannot be written.
    #[error("the migration has failed: {0}")]
    Storage(#[from] StorageError),
}
