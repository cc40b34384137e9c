//! The backup that a restore reads: a file, or a scheduled backup from the configured directory or bucket.

use std::fs::File;
use std::io;
use std::path::PathBuf;

use clap::Args;
use janua::config::Config;
use janua::serve::wiring;
use janua_engine::backup::ArchiveError;
use janua_engine::backup::archive::ClusterHead;
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::backup::stream::START_BYTES;
use janua_services::backup_store::{BackupName, BackupStore};
use janua_storage::restore::read_head;
use serde_json::json;
use tempfile::TempDir;

use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::{print_error, print_result};

/// Selection of the backup.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub struct Source {
    /// The backup file
    file: Option<PathBuf>,
    /// A backup in the directory or bucket of [backup]: its name, or `latest`
    #[arg(long, value_name = "NAME|latest")]
    scheduled: Option<String>,
    /// List the backups in the directory or bucket of [backup], sorted by name
    #[arg(long)]
    pub list: bool,
}

/// A backup on this machine.
pub struct LocalBackup {
    pub file: PathBuf,
    /// Origin of the file, for messages.
    pub location: String,
    /// The content by which a scheduled backup was selected.
    pub head: Option<ClusterHead>,
    /// Directory of a download or a copy, which is removed on drop.
    _scratch: Option<TempDir>,
}

impl Source {
    /// Opens the named file before the process changes its user. The later check of the backup reports errors.
    pub fn open(&self) -> Option<File> {
        File::open(self.file.as_ref()?).ok()
    }

    /// Finds the backup, and downloads it if necessary. A file that only the earlier user could open is copied.
    pub fn fetch(
        &self,
        config: &Config,
        key: &RecoveryKey,
        opened: Option<File>,
    ) -> Result<LocalBackup, Failure> {
        let unusable = |error| failed(format!("TMPDIR cannot be used: {error}"));
        if let Some(file) = &self.file {
            let location = file.display().to_string();
            let Some(mut opened) = opened.filter(|_| self.open().is_none()) else {
                return Ok(LocalBackup {
                    file: file.clone(),
                    location,
                    head: None,
                    _scratch: None,
                });
            };
            let scratch = tempfile::tempdir().map_err(unusable)?;
            let file = scratch.path().join("backup");
            let copied = File::create_new(&file).and_then(|mut to| io::copy(&mut opened, &mut to));
            copied.map_err(unusable)?;
            return Ok(LocalBackup { file, location, head: None, _scratch: Some(scratch) });
        }
        let (store, wanted) = (store(config)?, self.scheduled.as_deref().unwrap_or_default());
        let scratch = tempfile::tempdir().map_err(unusable)?;
        block_on(async {
            let (name, head) = select(&store, wanted, key).await?;
            let file = store.fetch(&name, scratch.path()).await.map_err(failed)?;
            Ok(LocalBackup {
                file,
                location: store.location(name.as_str()),
                head: Some(head),
                _scratch: Some(scratch),
            })
        })
    }
}

/// Returns the backup with a name, or the latest one.
///
/// Invariant: only the authenticated content tells the time of a backup. A name can only cause a failure.
async fn select(
    store: &BackupStore,
    wanted: &str,
    key: &RecoveryKey,
) -> Result<(BackupName, ClusterHead), Failure> {
    let name_of = |head: &ClusterHead| BackupName::new(head.cluster, head.begun);
    let about = |name: &BackupName, error: &ArchiveError| {
        format!("{}: {error}", store.location(name.as_str()))
    };
    let (mut authentic, mut unusable) = (Vec::new(), Vec::new());
    let mut backups = store.list().await.map_err(failed)?;
    backups.retain(|(name, _)| wanted == "latest" || wanted == name.as_str());
    for (name, bytes) in backups {
        // A running cluster may have removed an old backup meanwhile.
        let start = store.read_start(&name, START_BYTES).await;
        let start = start.map_err(|error| ArchiveError::Io(io::Error::other(error)));
        match start.and_then(|start| read_head(&start, key)) {
            Ok(head) => authentic.push((name, head, bytes)),
            Err(error) => unusable.push((name, error)),
        }
    }
    for (name, head, _) in authentic.iter().filter(|(name, head, _)| *name != name_of(head)) {
        let location = store.location(name.as_str());
        print_error(&format!("Warning: {location} was renamed; it was begun at {}", head.begun));
    }
    // A copy may be incomplete, so the original is preferred.
    let latest = authentic
        .into_iter()
        .max_by_key(|(name, head, bytes)| (head.begun, *name == name_of(head), *bytes));
    let Some((name, head, _)) = latest else {
        let missing = || format!("{} has no backup {wanted}; --list shows all", store.location(""));
        return Err(failed(
            unusable.last().map_or_else(missing, |(name, error)| about(name, error)),
        ));
    };
    for (later, error) in unusable.iter().filter(|(other, _)| *other > name_of(&head)) {
        let problem = about(later, error);
        match error {
            ArchiveError::Foreign | ArchiveError::NotAuthentic | ArchiveError::WrongKey { .. } => {
                print_error(&format!("Warning: ignoring {problem}"));
            }
            // This may be the latest backup, so the operator decides.
            _ => {
                return Err(failed(format!(
                    "{problem}; the latest readable backup is {}",
                    name.as_str()
                )));
            }
        }
    }
    Ok((name, head))
}

/// Prints the scheduled backups.
pub fn list(config: &Config, as_json: bool) -> Result<(), Failure> {
    let store = store(config)?;
    let backups = block_on(async { store.list().await.map_err(failed) })?;
    let objects =
        backups.iter().map(|(name, bytes)| json!({ "name": name.as_str(), "bytes": bytes }));
    let object = json!({ "event": "backups", "backups": objects.collect::<Vec<_>>() });
    let lines = backups.iter().map(|(name, bytes)| format!("  {}  {bytes} bytes\n", name.as_str()));
    let text =
        format!("{}: {} backups\n{}", store.location(""), backups.len(), lines.collect::<String>());
    print_result(as_json, &object, &text)
}

fn store(config: &Config) -> Result<BackupStore, Failure> {
    let missing = || Failure::Usage("set backup.directory or backup.bucket, or name a file".into());
    wiring::backup_store(config)?.ok_or_else(missing)
}
