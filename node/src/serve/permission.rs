//! The single-use permission to create a cluster, and the recipient of that cluster's backups.
//!
//! Decision: both are files in the data directory. A flag or a setting would outlast the disk, and a node that has
//! lost its data would then create an empty cluster.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use janua_engine::backup::recovery_key::Recipient;
use janua_engine::files::{RealDisk, write_durably};
use janua_engine::reject_obsolete;
use janua_storage::membership::node_identity::{NodeIdentity, hex};
use janua_storage::secret_file::{BACKUP_RECIPIENT, WrappingKeys};
use zeroize::Zeroizing;

use super::data_dir::{has_data, make_private};
use crate::error::{Error, failed};

const FILE: &str = "create-cluster";

/// Allows the next start in this directory to create a cluster. Fails if the directory has data.
pub fn grant(directory: &Path) -> Result<(), Error> {
    reject_obsolete(directory).map_err(failed)?;
    let shown = directory.display();
    if let Some(identity) = NodeIdentity::read(directory).map_err(failed)? {
        let cluster = hex(&identity.cluster);
        return Err(failed(format!("{shown} already belongs to cluster {cluster}")));
    }
    if has_data(directory) {
        return Err(failed(format!("{shown} already contains a cluster: start the node")));
    }
    make_private(directory)?;
    let written = write_durably(&RealDisk, &directory.join(FILE), b"");
    written.map_err(|error| failed(format!("{shown} cannot be written: {error}")))
}

/// Checks whether the node may create a cluster.
pub(super) fn is_granted(directory: &Path) -> bool {
    directory.join(FILE).exists()
}

/// Stores the recipient for the start that creates the cluster. It cannot decrypt a backup.
pub fn write_recipient(
    directory: &Path,
    recipient: &Recipient,
    wrapping: &WrappingKeys,
    nonce: [u8; 12],
) -> Result<(), Error> {
    make_private(directory)?;
    let text = Zeroizing::new(format!("{} {}", recipient.public, *recipient.authentication_text()));
    BACKUP_RECIPIENT.write(directory, text.as_bytes(), wrapping, nonce).map_err(failed)
}

/// Reads the recipient, if `janua init` has stored one.
pub(super) fn read_recipient(
    directory: &Path,
    wrapping: &WrappingKeys,
) -> Result<Option<Recipient>, Error> {
    let Some(stored) = BACKUP_RECIPIENT.read(directory, wrapping).map_err(failed)? else {
        return Ok(None);
    };
    let parts = str::from_utf8(&stored).ok().and_then(|text| text.split_once(' '));
    let recipient =
        parts.and_then(|(public, key)| Recipient::parse(public.parse().ok()?, key).ok());
    recipient.map(Some).ok_or_else(|| failed(BACKUP_RECIPIENT.damaged(directory)))
}

/// Returns the paths of the permission and the recipient.
pub fn files(directory: &Path) -> [PathBuf; 2] {
    [directory.join(FILE), BACKUP_RECIPIENT.path(directory)]
}

/// Removes the permission and the recipient.
pub fn discard(directory: &Path) -> Result<(), Error> {
    for file in files(directory) {
        if let Err(error) = fs::remove_file(&file)
            && error.kind() != ErrorKind::NotFound
        {
            return Err(failed(format!("{} cannot be removed: {error}", file.display())));
        }
    }
    Ok(())
}
