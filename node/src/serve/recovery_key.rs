//! The recovery key that a start creates for scheduled backups.
//!
//! Decision: the key is stored first, and shown afterwards. Several nodes may start at once, and only the one whose
//! key the cluster has accepted must show it.

use std::time::Duration;

use janua_actors::cluster::backup::ClusterBackups;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::runtime::Runtime;
use janua_state::frame::command::Rejection;
use tokio::time::sleep;

use crate::backup::RecoveryKey;
use crate::error::{Error, failed};

/// Maximum time for which a start waits for the key. A node that needs others for a quorum creates it afterwards.
pub const WAIT: Duration = Duration::from_secs(3);

/// Pause between attempts.
const PAUSE: Duration = Duration::from_millis(250);

/// True if the node schedules backups, and its cluster has no recovery key. It may wait for a quorum.
pub async fn is_missing(runtime: &Runtime) -> bool {
    loop {
        match ClusterBackups::of(runtime.node()).needs_recovery_key().await {
            Ok(is_missing) => return is_missing,
            Err(error) => tracing::debug!(%error, "the recovery key cannot be read yet"),
        }
        sleep(PAUSE).await;
    }
}

/// Creates the key of the cluster. Returns `None` if another node or an operator was faster.
pub async fn create(runtime: &Runtime) -> Result<Option<RecoveryKey>, Error> {
    let key = RecoveryKey::generate();
    let recipient = key.0.recipient().map_err(failed)?;
    let backups = ClusterBackups::of(runtime.node());
    // Each attempt has the same key, because one without an answer may have stored it.
    loop {
        match backups.set_recovery_key(&Context::system(), &recipient, false).await {
            Ok(()) => break,
            Err(RequestError::Rejected(Rejection::RecoveryKeyConflict, _)) => return Ok(None),
            Err(error) => tracing::debug!(%error, "the recovery key cannot be stored yet"),
        }
        sleep(PAUSE).await;
    }
    let fingerprint = recipient.public.fingerprint();
    tracing::warn!(fingerprint, "a recovery key was created: nobody can read a backup without it");
    Ok(Some(key))
}
