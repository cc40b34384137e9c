//! Rejoining of a node whose data directory lacks data that the node once had, for example after an old
//! disk image was restored. Such a node has also lost its votes. It rejoins the cluster, with
//! another number and an empty directory.

use std::fs;
use std::path::Path;

use janua_engine::files::{RealDisk, write_durably};
use janua_engine::link::Refusal;
use janua_storage::membership::node_identity::NodeIdentity;

use super::data_dir::make_private;
use crate::error::{Error, failed};

/// File that marks an outdated directory until the node has rejoined.
const MARKER: &str = "outdated";
/// Subdirectory that keeps the outdated files.
pub const OLD_FILES: &str = "before-rejoin";
/// The outdated files. The identity is last, and shows that all others were moved.
const NAMES: [&str; 6] = ["format", "clean", "log", "state", "snapshots", "node"];

/// Returns the failure of a node that the others have rejected. An outdated directory is marked.
pub fn rejected(directory: &Path, refusal: &Refusal) -> Error {
    if !matches!(refusal, Refusal::Outdated(_)) {
        return failed(refusal);
    }
    match mark(directory) {
        Ok(()) => failed(format!(
            "{refusal}. The next start moves the old files to {} and joins the cluster again",
            directory.join(OLD_FILES).display()
        )),
        Err(error) => failed(format!("{refusal}, and the directory cannot be written: {error}")),
    }
}

/// Marks a directory as outdated.
pub fn mark(directory: &Path) -> std::io::Result<()> {
    write_durably(&RealDisk, &directory.join(MARKER), b"")
}

/// Moves the files of an outdated directory aside. Returns the identity that the node had.
pub fn begin(directory: &Path) -> Result<Option<NodeIdentity>, Error> {
    if !directory.join(MARKER).exists() {
        return Ok(None);
    }
    let unusable = |error: std::io::Error| failed(format!("{}: {error}", directory.display()));
    let old = directory.join(OLD_FILES);
    if directory.join("node").exists() && old.join("node").exists() {
        // The files of an earlier rejoin.
        fs::remove_dir_all(&old).map_err(unusable)?;
    }
    make_private(&old)?;
    for name in NAMES.iter().filter(|name| directory.join(name).exists()) {
        fs::rename(directory.join(name), old.join(name)).map_err(unusable)?;
    }
    NodeIdentity::read(&old).map_err(failed)
}

/// Removes the marker, after the node has joined.
pub fn finish(directory: &Path) {
    // A remaining marker is removed by the next call.
    drop(fs::remove_file(directory.join(MARKER)));
}
