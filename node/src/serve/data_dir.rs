//! The files in a data directory that the node shares with the commands of the program.

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use janua_services::clock::SharedClock;
use janua_storage::membership::node_identity::NodeIdentity;
use janua_storage::secret_file::{self, WrappingKeys};

use crate::error::{Error, failed};

/// File that makes repeated join requests idempotent.
pub const JOIN_TICKET: &str = "join.ticket";
/// Temporary subdirectory of a data directory that is not complete yet.
pub const INCOMPLETE: &str = ".unfinished";
/// Subdirectory that keeps the files that a recovery has replaced.
pub const REPLACED_FILES: &str = "before-recovery";
/// File with the keys of a development server. Only the directory of such a server has it.
pub const DEV_SERVER_FILE: &str = "dev-server.json";

/// Checks whether `janua serve --dev` has created the directory.
pub fn is_dev_server(directory: &Path) -> bool {
    directory.join(DEV_SERVER_FILE).exists()
}

/// Creates the data directory, if it is missing, with access for this user only.
pub fn make_private(directory: &Path) -> Result<(), Error> {
    let made = DirBuilder::new().recursive(true).mode(0o700).create(directory);
    made.map_err(|error| {
        failed(format!("data directory {} cannot be used: {error}", directory.display()))
    })
}

/// Checks whether the directory has files of a cluster, even incomplete ones.
pub fn has_data(directory: &Path) -> bool {
    ["format", "node", "log", "state", INCOMPLETE].iter().any(|name| directory.join(name).exists())
}

/// Returns the clusters from which the one in this directory was recovered.
pub(super) fn superseded(directory: &Path) -> Vec<[u8; 16]> {
    let replaced = NodeIdentity::read(&directory.join(REPLACED_FILES)).ok().flatten();
    let all = replaced.map(|old| old.supersedes.into_iter().chain([old.cluster]).collect());
    all.unwrap_or_default()
}

/// Wraps the secret files of a data directory with the current key, including those that a recovery
/// kept.
pub(super) fn rewrap(
    directory: &Path,
    wrapping: &WrappingKeys,
    clock: &SharedClock,
) -> Result<(), Error> {
    for file in secret_file::ALL {
        file.rewrap(directory, wrapping, clock.random()).map_err(failed)?;
        if let Err(error) = file.rewrap(&directory.join(REPLACED_FILES), wrapping, clock.random()) {
            tracing::warn!(%error, "a secret file from before the recovery is not rewrapped");
        }
    }
    Ok(())
}
