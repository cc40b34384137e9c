//! The backup that a restore reads: a file, or a scheduled backup from the configured directory or bucket.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use clap::Args;
use janua::config::Config;
use janua::serve::wiring;
use janua_engine::backup::ArchiveError;
use janua_engine::backup::archive::ClusterHead;
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::backup::stream::START_BYTES;
use janua_services::backup_store::{BackupName, BackupStore};
use janua_storage::membership::node_identity::hex;
use janua_storage::restore::read_head;
use serde_json::json;
use tempfile::TempDir;

use super::tenant::temporary;
use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::{print_error, print_result, shell_word};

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
        if let Some(file) = &self.file {
            let location = file.display().to_string();
            let Some(mut opened) = opened.filter(|_| self.open().is_none()) else {
                return Ok(LocalBackup::of_file(file.clone()));
            };
            let scratch = tempfile::tempdir().map_err(temporary)?;
            let file = scratch.path().join("backup");
            let copied = File::create_new(&file).and_then(|mut to| io::copy(&mut opened, &mut to));
            copied.map_err(temporary)?;
            return Ok(LocalBackup { file, location, head: None, _scratch: Some(scratch) });
        }
        let wanted = self.scheduled.as_deref().unwrap_or_default();
        block_on(LocalBackup::scheduled(config, wanted, key, None))
    }
}

impl LocalBackup {
    /// A file that this process can open.
    pub fn of_file(file: PathBuf) -> Self {
        Self { location: file.display().to_string(), file, head: None, _scratch: None }
    }

    /// Finds a backup in the store by its name or as `latest`, and downloads it if necessary.
    pub async fn scheduled(
        config: &Config,
        wanted: &str,
        key: &RecoveryKey,
        running_cluster: Option<&str>,
    ) -> Result<Self, Failure> {
        let (store, scratch) = (store(config)?, tempfile::tempdir().map_err(temporary)?);
        let (name, head) = select(&store, wanted, key, running_cluster).await?;
        let file = store.fetch(&name, scratch.path()).await.map_err(failed)?;
        let location = store.location(name.as_str());
        Ok(Self { file, location, head: Some(head), _scratch: Some(scratch) })
    }
}

/// Returns the backup with a name, or the latest one.
///
/// Invariant: only the authenticated content tells the time of a backup. A name can only cause a failure.
async fn select(
    store: &BackupStore,
    wanted: &str,
    key: &RecoveryKey,
    running_cluster: Option<&str>,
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
    authentic.sort_by_key(|(name, head, bytes)| (head.begun, *name == name_of(head), *bytes));
    let mut authentic: Vec<_> = authentic.into_iter().map(|(name, head, _)| (name, head)).collect();
    refuse_overlap(&authentic, running_cluster)?;
    let Some((name, head)) = authentic.pop() else {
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

/// Fails if another cluster has written a backup since the first one of the latest cluster. Either may be a drill.
/// A cluster that still runs overlaps with each later one. The backups are sorted by time.
fn refuse_overlap(
    backups: &[(BackupName, ClusterHead)],
    running_cluster: Option<&str>,
) -> Result<(), Failure> {
    let Some((_, latest)) = backups.last() else { return Ok(()) };
    let mut newest = BTreeMap::new();
    let running =
        backups.iter().filter(|(_, head)| Some(hex(&head.cluster).as_str()) == running_cluster);
    let recent = backups.iter().skip_while(|(_, head)| head.cluster != latest.cluster);
    for (name, head) in running.chain(recent) {
        newest.insert(head.cluster, (name.as_str(), head.begun));
    }
    if newest.len() == 1 {
        return Ok(());
    }
    for (cluster, (name, begun)) in &newest {
        print_error(&format!("For cluster {}, as of {begun}:", hex(cluster)));
        print_error(&format!("  {}", command_for(name)));
    }
    let names: Vec<_> = newest.values().map(|(name, _)| *name).collect();
    Err(Failure::Usage(format!(
        "the backups of {} clusters overlap in time, so choose one instead of `latest`: {}",
        names.len(),
        names.join(" or ")
    )))
}

/// Returns the present command line with the name of a backup in place of `latest`.
fn command_for(name: &str) -> String {
    let (mut arguments, mut words) = (std::env::args_os().skip(1), vec!["janua".to_owned()]);
    while let Some(argument) = arguments.next() {
        if argument == "--scheduled" {
            arguments.next();
        } else if argument != "--scheduled=latest" {
            words.push(shell_word(Path::new(&argument)));
            continue;
        }
        words.push(format!("--scheduled {name}"));
    }
    words.join(" ")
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
