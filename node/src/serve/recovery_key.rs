//! The recovery key that a start creates for scheduled backups.

use std::fs;
use std::path::Path;
use std::time::Duration;

use janua_actors::cluster::backup::ClusterBackups;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::runtime::Runtime;
use janua_state::frame::command::Rejection;
use tokio::time::sleep;
use zeroize::Zeroizing;

use crate::backup::RecoveryKey;
use crate::error::{Error, failed};

/// Maximum time for which a start waits for the key. A node that needs others for a quorum creates it afterwards.
pub const WAIT: Duration = Duration::from_secs(3);

/// Pause between attempts.
const PAUSE: Duration = Duration::from_millis(250);

/// Time for which a follower leaves the key to the leader.
const LEADER_LEAD: Duration = Duration::from_secs(1);

/// True if the node schedules backups, and its cluster has no recovery key. It may wait for a quorum.
///
/// Decision: the leader goes first. Nodes that start together would otherwise each show a key, of which only one counts.
pub async fn is_missing(runtime: &Runtime) -> bool {
    if !needs_key(runtime).await {
        return false;
    }
    if ClusterBackups::of(runtime.node()).is_writer() {
        return true;
    }
    sleep(LEADER_LEAD).await;
    needs_key(runtime).await
}

async fn needs_key(runtime: &Runtime) -> bool {
    loop {
        match ClusterBackups::of(runtime.node()).needs_recovery_key().await {
            Ok(is_missing) => return is_missing,
            Err(error) => tracing::debug!(%error, "the recovery key cannot be read yet"),
        }
        sleep(PAUSE).await;
    }
}

/// Stores a new key in the cluster. Returns false if another node or an operator was faster.
pub async fn store(runtime: &Runtime, key: &RecoveryKey) -> Result<bool, Error> {
    let recipient = key.0.recipient().map_err(failed)?;
    let backups = ClusterBackups::of(runtime.node());
    // Each attempt has the same key, because one without an answer may have stored it.
    loop {
        match backups.set_recovery_key(&Context::system(), &recipient, false).await {
            Ok(()) => break,
            Err(RequestError::Rejected(Rejection::RecoveryKeyConflict, _)) => return Ok(false),
            Err(error) => tracing::debug!(%error, "the recovery key cannot be stored yet"),
        }
        sleep(PAUSE).await;
    }
    let fingerprint = recipient.public.fingerprint();
    tracing::warn!(fingerprint, "a recovery key was created: nobody can read a backup without it");
    Ok(true)
}

/// Returns the problem of a file for secrets that contains a recovery key.
pub(super) fn problem_of_file(file: &Path) -> Option<String> {
    // Reading a pipe or a terminal would block.
    let text = Zeroizing::new(file.is_file().then(|| fs::read_to_string(file))?.ok()?);
    let has_key = text.split(['"', ' ', '\n']).any(|word| word.parse::<RecoveryKey>().is_ok());
    has_key.then(|| {
        format!(
            "{} contains the recovery key, and no backup can be read if it is lost with this machine: store the key \
             elsewhere, and delete the file",
            file.display()
        )
    })
}
