//! The restore of a cluster from a backup, for [`Builder::restore`] and `janua restore`.

pub mod consequences;
mod offline_node;

use std::fmt;
use std::fs::{self, File};
use std::path::Path;
use std::time::{Duration, SystemTime};

use janua_actors::cluster::backup::ClusterBackups;
use janua_actors::request::context::Context;
use janua_actors::runtime::Runtime;
use janua_base::encryption::Key;
use janua_base::task;
use janua_engine::backup::ArchiveError;
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::recovery::RecoveredShard;
use janua_engine::{Options, is_in_use};
use janua_identity::tenants::{ForkReport, Tenants};
use janua_services::clock::{Clock, SystemClock};
use janua_state::identity::tenants::Cause;
use janua_storage::cluster_key;
use janua_storage::restore::{ArchiveSummary, RestorePoint, inspect, unpack};
use janua_storage::secret_file::WrappingKeys;
use tokio::runtime::Handle;

pub use self::offline_node::OfflineNode;
use crate::builder::Builder;
use crate::config::Config;
use crate::error::{Error, failed};
use crate::serve::data_dir::{INCOMPLETE, JOIN_TICKET, make_private};
use crate::serve::{permission, wiring};

/// The result of [`Builder::restore`]. Its text lists what the operator has to check; show it to that person.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Restored {
    /// Time at which the backup began. Later changes are lost, also revocations.
    pub backup_time: SystemTime,
    /// Number of tenants.
    pub tenants: usize,
    /// Number of tenants that were removed, because the backup had only a part of them.
    pub removed_tenants: usize,
    /// Shards whose replicas differed at the time of the backup; usually none.
    pub disputed_shards: Vec<u16>,
}

impl fmt::Display for Restored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = humantime::format_rfc3339_seconds(self.backup_time);
        writeln!(
            f,
            "Restored the backup of {time}. Tenants: {}. All sessions have ended.",
            self.tenants
        )?;
        if self.removed_tenants > 0 {
            writeln!(f, "Incomplete tenants that were removed: {}.", self.removed_tenants)?;
        }
        for shard in &self.disputed_shards {
            writeln!(
                f,
                "Shard {shard} was disputed, and the backup has only one of its replicas."
            )?;
        }
        write!(f, "{}", consequences::returning())?;
        write!(f, "Mail, webhooks and backups are paused until the cluster is resumed.")
    }
}

impl Builder {
    /// Restores a backup into the empty data directory, as `janua restore` does. [`start`](Self::start) then serves it
    /// as a new cluster of one node, which other nodes with empty directories can join.
    ///
    /// All sessions end, and each change after the backup is lost. The cluster sends no mail or webhook, and writes no
    /// backup, until you call [`resume`](crate::api::Cluster::resume). Run it as the user who runs the application.
    ///
    /// ```no_run
    /// # async fn example(stored_key: &str) -> Result<(), Box<dyn std::error::Error>> {
    /// let builder = janua::Node::builder().data_dir("data");
    /// println!("{}", builder.restore("monday.backup", &stored_key.parse()?).await?);
    /// let janua = builder.start().await?;
    /// janua.cluster().resume().await?;
    /// # Ok(()) }
    /// ```
    ///
    /// # Errors
    ///
    /// The data directory is not empty, the key is wrong, or the file is incomplete or damaged. The backup has another
    /// number of shards than `cluster.shards`. After an error, the directory has no data.
    pub async fn restore(
        &self,
        file: impl AsRef<Path>,
        key: &crate::RecoveryKey,
    ) -> Result<Restored, Error> {
        let config = self.load()?;
        let file = file.as_ref().to_owned();
        let key = key.0.clone();
        // Most steps block their thread.
        let restoring = move || Handle::current().block_on(restore_file(&config, &file, &key));
        task::named("restore").spawn_blocking(restoring).await.map_err(failed)?
    }
}

async fn restore_file(config: &Config, file: &Path, key: &RecoveryKey) -> Result<Restored, Error> {
    let about = |error: &dyn fmt::Display| failed(format!("{}: {error}", file.display()));
    let wrapping = wiring::wrapping_keys(config)?;
    let cut = RestorePoint::End;
    ensure_empty(&config.node.data_dir)?;
    let contents = inspect(file, key).map_err(|error| match error {
        ArchiveError::OlderEntries => Error::OlderData(about(&error).to_string()),
        error => about(&error),
    })?;
    contents.check(&cut).map_err(|error| about(&error))?;
    let shards = contents.cluster.shards;
    if u64::from(shards) != config.cluster.shards.0 {
        return Err(about(&format!("set cluster.shards = {shards}, as in its cluster")));
    }
    let (_, report) = restore(config, &wrapping, file, key, &cut, &contents).await?;
    Ok(Restored {
        backup_time: SystemTime::UNIX_EPOCH
            + Duration::from_millis(contents.cluster.begun.unix_ms()),
        tenants: report.tenants,
        removed_tenants: report.removed,
        disputed_shards: contents.cluster.disputed.iter().map(|shard| shard.0).collect(),
    })
}

/// Checks that a directory has only the files of a new volume, of `janua init` and of a start without a cluster.
pub fn ensure_empty(directory: &Path) -> Result<(), Error> {
    let shown = directory.display();
    let unusable = |error: std::io::Error| failed(format!("{shown} cannot be used: {error}"));
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        entries => entries.map_err(unusable)?,
    };
    let mut ignored = permission::files(directory).to_vec();
    ignored.extend(["lost+found", "lock", JOIN_TICKET].map(|name| directory.join(name)));
    for entry in entries {
        if !ignored.contains(&entry.map_err(unusable)?.path()) {
            return Err(failed(format!("{shown} is not empty: restore into an empty directory")));
        }
    }
    if directory.join("lock").exists() && is_in_use(directory) {
        return Err(failed(format!("{shown} is in use: stop its node")));
    }
    Ok(())
}

/// Creates the data directory of a new cluster from a verified backup. A failure leaves the directory empty.
pub async fn restore(
    config: &Config,
    wrapping: &WrappingKeys,
    file: &Path,
    key: &RecoveryKey,
    cut: &RestorePoint,
    contents: &ArchiveSummary,
) -> Result<(Vec<RecoveredShard>, ForkReport), Error> {
    unpack_and_fork(config, wrapping, file, key, cut, contents).await.inspect_err(|_| {
        // The subdirectory contains only files of this run.
        drop(fs::remove_dir_all(config.node.data_dir.join(INCOMPLETE)));
    })
}

async fn unpack_and_fork(
    config: &Config,
    wrapping: &WrappingKeys,
    file: &Path,
    key: &RecoveryKey,
    cut: &RestorePoint,
    contents: &ArchiveSummary,
) -> Result<(Vec<RecoveredShard>, ForkReport), Error> {
    let directory = &config.node.data_dir;
    let unfinished = directory.join(INCOMPLETE);
    make_private(directory)?;
    permission::discard(directory)?;
    make_private(&unfinished)?;
    let options = Options {
        data_dir: unfinished.clone(),
        shards: contents.cluster.shards,
        ..wiring::storage_options(config, None)
    };
    let reached = unpack(file, &contents.increments, key, cut, &options).await.map_err(failed)?;
    let clock: &dyn Clock = &SystemClock::default();
    let restored_key = Key::new(contents.cluster.key);
    cluster_key::write(&unfinished, &restored_key, wrapping, clock.random()).map_err(failed)?;
    let offline = OfflineNode::open(config, &unfinished, wrapping).await?;
    let report = fork_with_key(&offline.runtime, key).await;
    offline.close().await;
    let report = report?;
    move_into_place(&unfinished, directory)?;
    Ok((reached, report))
}

/// Forks a restored cluster, and gives it the recovery key of its backup. The restored state may precede that key.
async fn fork_with_key(runtime: &Runtime, key: &RecoveryKey) -> Result<ForkReport, Error> {
    let report = Tenants::of(runtime).fork_cluster(Cause::Restored).await.map_err(failed)?;
    let backups = ClusterBackups::of(runtime.node());
    let recipient = key.recipient().map_err(failed)?;
    if backups.recovery_key().await.map_err(failed)? != Some(recipient.public) {
        backups.set_recovery_key(&Context::system(), &recipient, true).await.map_err(failed)?;
    }
    Ok(report)
}

/// Ends sessions and replaces keys before a recovered cluster serves requests.
pub async fn fork_cluster(
    config: &Config,
    directory: &Path,
    wrapping: &WrappingKeys,
) -> Result<ForkReport, Error> {
    let offline = OfflineNode::open(config, directory, wrapping).await?;
    let report = Tenants::of(&offline.runtime).fork_cluster(Cause::Recovered).await;
    offline.close().await;
    report.map_err(failed)
}

/// The files that a recovery or a migration replaces, including the identity of the node in the old cluster.
///
/// Decision: the secret remains. With it, nodes of the old cluster learn that it was superseded, and
/// do not start beside the new one.
const REPLACED_NAMES: [&str; 7] =
    ["format", "clean", "log", "state", "snapshots", "node", "join.ticket"];

/// Replaces the files of a node with those in its subdirectory `new`, and keeps them in the existing subdirectory `kept`.
/// An interrupted call can be repeated.
pub fn replace_files(directory: &Path, new: &str, kept: &str) -> Result<(), Error> {
    let unusable = |error: std::io::Error| failed(format!("{}: {error}", directory.display()));
    let kept = directory.join(kept);
    let is_old = |name: &&str| directory.join(name).exists() && !kept.join(name).exists();
    for name in REPLACED_NAMES.into_iter().filter(is_old) {
        fs::rename(directory.join(name), kept.join(name)).map_err(unusable)?;
    }
    File::open(kept).and_then(|kept| kept.sync_all()).map_err(unusable)?;
    move_into_place(&directory.join(new), directory)
}

/// Moves a complete data directory into place. `format` is moved last, because only a directory
/// with this file counts as a data directory.
fn move_into_place(from: &Path, to: &Path) -> Result<(), Error> {
    let unusable = |error: std::io::Error| failed(format!("{}: {error}", to.display()));
    let entries = fs::read_dir(from).map_err(unusable)?;
    let mut names = Vec::new();
    for entry in entries {
        names.push(entry.map_err(unusable)?.file_name());
    }
    names.sort_by_key(|name| name == "format");
    for name in names {
        fs::rename(from.join(&name), to.join(&name)).map_err(unusable)?;
    }
    fs::remove_dir(from).map_err(unusable)?;
    File::open(to).and_then(|directory| directory.sync_all()).map_err(unusable)
}
