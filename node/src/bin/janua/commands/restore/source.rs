//! The backup that a restore reads: a file, or a scheduled backup from the configured directory or bucket.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use clap::Args;
use janua::config::Config;
use janua::serve::wiring;
use janua_base::timestamp::Timestamp;
use janua_engine::backup::ArchiveError;
use janua_engine::backup::archive::ClusterHead;
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::backup::stream::START_BYTES;
use janua_services::backup_store::{BackupName, BackupStore, CoveredRange, IncrementIndex};
use janua_storage::membership::node_identity::hex;
use janua_storage::restore::{ArchiveSummary, RestorePoint, exact, read_head};
use serde::{Serialize, Serializer};
use serde_json::json;
use tempfile::TempDir;

use super::moment::{StoreReader, StoredBackup, VerifiedBackup};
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
    /// Restore from the directory or bucket configured in [backup]: a backup's name, or `latest` for the newest state
    #[arg(long, value_name = "NAME|latest")]
    scheduled: Option<String>,
    /// List the backups in the directory or bucket configured in [backup], and the times that they cover
    #[arg(long)]
    pub list: bool,
}

/// A backup on this machine.
pub struct LocalBackup {
    pub file: PathBuf,
    /// Origin of the file, for messages.
    pub location: String,
    /// The verified content of a scheduled backup, with the increments that the restore needs.
    pub contents: Option<ArchiveSummary>,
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
        restore_point: &RestorePoint,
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
            return Ok(LocalBackup { file, location, contents: None, _scratch: Some(scratch) });
        }
        let wanted = self.scheduled.as_deref().unwrap_or_default();
        block_on(LocalBackup::scheduled(config, wanted, key, restore_point, None))
    }
}

impl LocalBackup {
    /// A file that this process can open.
    pub fn of_file(file: PathBuf) -> Self {
        Self { location: file.display().to_string(), file, contents: None, _scratch: None }
    }

    /// Finds a backup in the store by its name or as `latest`. It downloads and verifies the files that reach a point.
    pub async fn scheduled(
        config: &Config,
        wanted: &str,
        key: &RecoveryKey,
        restore_point: &RestorePoint,
        running_cluster: Option<&str>,
    ) -> Result<Self, Failure> {
        let store = store(config)?;
        let scratch = tempfile::tempdir().map_err(temporary)?;
        // The increments come first, so that the list of backups has the first one of each chain.
        let increments = if wanted == "latest" || *restore_point != RestorePoint::End {
            store.increments().await.map_err(failed)?
        } else {
            IncrementIndex::default()
        };
        let backups = select(&store, wanted, key, &increments).await?;
        refuse_overlap(&backups, &increments, running_cluster)?;
        refuse_equal_numbers(&backups, &increments)?;
        let reader =
            StoreReader { store: &store, increments: &increments, key, scratch: scratch.path() };
        let VerifiedBackup { file, location, contents } =
            match (restore_point, backups.split_last()) {
                (RestorePoint::Time(moment), _) => {
                    let mut earlier = backups.clone();
                    earlier.retain(|(_, head)| head.begun <= *moment);
                    refuse_overlap(&earlier, &increments, None)?;
                    reader.read_until(&backups, *moment).await?
                }
                (_, Some((newest, earlier))) => reader.read_all(newest, earlier).await?,
                (_, None) => return Err(failed(missing(&store, wanted))),
            };
        Ok(Self { file, location, contents: Some(contents), _scratch: Some(scratch) })
    }
}

fn missing(store: &BackupStore, wanted: &str) -> String {
    match wanted {
        "latest" => format!("{} has no backup; check the directory or prefix", store.location("")),
        name => format!("{} has no backup {name}; --list shows all", store.location("")),
    }
}

/// Returns the backup with a name, or all for `latest`, sorted by number. There is at least one.
///
/// Invariant: backups are ordered by the number in their authenticated content, not by their file names.
/// Otherwise somebody with access to the store could rename an old backup to make it `latest`.
async fn select(
    store: &BackupStore,
    wanted: &str,
    key: &RecoveryKey,
    increments: &IncrementIndex,
) -> Result<Vec<StoredBackup>, Failure> {
    let name_of = |head: &ClusterHead| BackupName::new(head.cluster, head.stamp());
    let about = |name: &BackupName, error: &ArchiveError| {
        format!("{}: {error}", store.location(name.as_str()))
    };
    let mut authentic = Vec::new();
    let mut unusable = Vec::new();
    let mut backups = store.list().await.map_err(failed)?;
    backups.retain(|(name, _)| wanted == "latest" || wanted == name.as_str());
    for (name, bytes) in backups {
        match head_of(store, &name, key).await {
            Ok(head) => authentic.push((name, head, bytes)),
            Err(error) => unusable.push((name, error)),
        }
    }
    for (name, head, _) in authentic.iter().filter(|(name, head, _)| *name != name_of(head)) {
        let location = store.location(name.as_str());
        print_error(&format!("Warning: {location} was renamed; it was begun at {}", head.begun));
    }
    // A copy may be incomplete, so the original is preferred.
    authentic.sort_by_key(|(name, head, bytes)| (head.stamp(), *name == name_of(head), *bytes));
    let authentic: Vec<_> = authentic.into_iter().map(|(name, head, _)| (name, head)).collect();
    let Some(readable @ (_, head)) = authentic.last() else {
        let Some((name, error)) = unusable.pop() else {
            return Err(failed(missing(store, wanted)));
        };
        return Err(super::unreadable(&store.location(name.as_str()), error));
    };
    for (later, error) in unusable.iter().filter(|(other, _)| !other.is_before(head.stamp())) {
        let problem = about(later, error);
        match error {
            ArchiveError::Foreign | ArchiveError::NotAuthentic | ArchiveError::WrongKey { .. } => {
                print_error(&format!("Warning: ignoring {problem}"));
            }
            // This may be the latest backup, so the operator decides.
            _ => return Err(failed(problem + &advice_for(readable, increments))),
        }
    }
    Ok(authentic)
}

/// Reads the authenticated head of a backup.
async fn head_of(
    store: &BackupStore,
    name: &BackupName,
    key: &RecoveryKey,
) -> Result<ClusterHead, ArchiveError> {
    // A running cluster may have removed an old backup meanwhile.
    read_head(&store.read_start(name, START_BYTES).await.map_err(io::Error::other)?, key)
}

/// Returns the end of the increments that follow a backup, if there are any.
fn end_of(head: &ClusterHead, increments: &IncrementIndex) -> Option<Timestamp> {
    let path = increments.path(head.cluster, head.stamp(), Timestamp::MAX);
    path.names.last().map(|last| last.until.time)
}

/// Completes an error with the command that restores an earlier backup, as far as its increments reach.
pub(super) fn advice_for((name, head): &StoredBackup, increments: &IncrementIndex) -> String {
    let command = command_for(name.as_str(), end_of(head, increments));
    format!("; the latest readable backup is {}. Use it with `{command}`", name.as_str())
}

/// Fails if another cluster has written a file since the first backup of the latest cluster, by its number or by its
/// time. Either may be a drill. A cluster that still runs overlaps with each later one. The backups are sorted by number.
fn refuse_overlap(
    backups: &[StoredBackup],
    increments: &IncrementIndex,
    running_cluster: Option<&str>,
) -> Result<(), Failure> {
    let Some((_, latest)) = backups.last() else { return Ok(()) };
    let own = backups.iter().map(|(_, head)| head).filter(|head| head.cluster == latest.cluster);
    let first_number = own.clone().map(|head| head.number).min().unwrap_or_default();
    let first_time = own.map(|head| head.begun).min().unwrap_or_default();
    let mut newest = Vec::<&StoredBackup>::new();
    for backup in backups.iter().rev() {
        if newest.iter().all(|(_, head)| head.cluster != backup.1.cluster) {
            newest.push(backup);
        }
    }
    newest.retain(|(_, head)| {
        let last_increment = increments.of_cluster(head.cluster).last();
        head.number >= first_number
            || head.begun > first_time
            || last_increment.is_some_and(|last| last.until.time > first_time)
            || Some(hex(&head.cluster).as_str()) == running_cluster
    });
    let problem = format!("the backups of {} clusters overlap in time", newest.len());
    require_one(&newest, increments, &problem)
}

/// Fails if different backups have the highest number, as after two nodes have run from copies of one disk.
fn refuse_equal_numbers(
    backups: &[StoredBackup],
    increments: &IncrementIndex,
) -> Result<(), Failure> {
    let Some((_, latest)) = backups.last() else { return Ok(()) };
    let mut highest: Vec<_> =
        backups.iter().rev().take_while(|(_, head)| head.number == latest.number).collect();
    highest.dedup_by_key(|(_, head)| head.begun);
    let problem = format!("{} backups have the number {}", highest.len(), latest.number);
    require_one(&highest, increments, &problem)
}

/// Fails if there are several candidates for the latest backup, and prints the command for each.
fn require_one(
    candidates: &[&StoredBackup],
    increments: &IncrementIndex,
    problem: &str,
) -> Result<(), Failure> {
    if candidates.len() <= 1 {
        return Ok(());
    }
    for (name, head) in candidates {
        let end = end_of(head, increments);
        let cluster = hex(&head.cluster);
        print_error(&format!("For cluster {cluster}, as of {}:", end.unwrap_or(head.begun)));
        print_error(&format!("  {}", command_for(name.as_str(), end)));
    }
    let names: Vec<_> = candidates.iter().map(|(name, _)| name.as_str()).collect();
    let names = names.join(" or ");
    Err(Failure::Usage(format!(
        "{problem}, so choose one instead of `latest`, or move the files of the others out of the store: {names}"
    )))
}

/// Returns the present command line with the name of a backup in place of `latest`. A name reads its increments,
/// which reach `end`, only for `--at`.
fn command_for(name: &str, end: Option<Timestamp>) -> String {
    let mut arguments = std::env::args_os().skip(1);
    let mut words = vec!["janua".to_owned()];
    while let Some(argument) = arguments.next() {
        if argument == "--scheduled" {
            arguments.next();
        } else if argument != "--scheduled=latest" {
            words.push(shell_word(Path::new(&argument)));
            continue;
        }
        words.push(format!("--scheduled {name}"));
    }
    let has_time = words.iter().any(|word| word.trim_start_matches('\'').starts_with("--at"));
    words.extend(end.filter(|_| !has_time).map(|end| format!("--at {}", exact(end))));
    words.join(" ")
}

/// A backup in the list.
#[derive(Serialize)]
struct ListedBackup {
    #[serde(serialize_with = "serialize_name")]
    name: BackupName,
    bytes: u64,
    /// Reason why a restore rejects it, as far as its size and its head show that.
    #[serde(rename = "unusable", skip_serializing_if = "Option::is_none")]
    problem: Option<String>,
}

fn serialize_name<S: Serializer>(name: &BackupName, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(name.as_str())
}

async fn listed_backups(
    store: &BackupStore,
    key: Option<&RecoveryKey>,
) -> Result<Vec<ListedBackup>, Failure> {
    let mut backups = Vec::new();
    for (name, bytes) in store.list().await.map_err(failed)? {
        let problem = match key {
            _ if bytes == 0 => Some("it is empty".to_owned()),
            Some(key) => head_of(store, &name, key).await.err().map(|error| error.to_string()),
            None => None,
        };
        backups.push(ListedBackup { name, bytes, problem });
    }
    Ok(backups)
}

/// Prints the scheduled backups, and the times that the usable ones and the whole increments cover.
pub fn list(config: &Config, key: Option<&RecoveryKey>, as_json: bool) -> Result<(), Failure> {
    let store = store(config)?;
    let (increments, backups) = block_on(async {
        Ok((store.whole_increments().await.map_err(failed)?, listed_backups(&store, key).await?))
    })?;
    let usable = backups.iter().filter(|backup| backup.problem.is_none());
    let ranges = increments.ranges(usable.map(|backup| &backup.name));
    let count = increments.names().len();
    let covered = ranges.iter().map(|CoveredRange { cluster, from, until }| {
        json!({ "cluster": hex(cluster), "from": exact(*from), "until": exact(*until) })
    });
    let object = json!({
        "event": "backups",
        "backups": backups,
        "increments": count,
        "ranges": covered.collect::<Vec<_>>(),
    });
    let mut text = format!("{}: {} backups\n", store.location(""), backups.len());
    for ListedBackup { name, bytes, problem } in &backups {
        let problem = problem.as_ref().map(|problem| format!(", unusable: {problem}"));
        text.push_str(&format!(
            "  {}  {bytes} bytes{}\n",
            name.as_str(),
            problem.unwrap_or_default()
        ));
    }
    if count > 0 && !ranges.is_empty() {
        text.push_str(&format!(
            "Increments: {count}. --at reaches at least:\n{}",
            describe(&ranges)
        ));
    }
    print_result(as_json, &object, &text)
}

/// Describes the ranges of each cluster, and the gaps between them.
fn describe(ranges: &[CoveredRange]) -> String {
    let line =
        |range: &CoveredRange| format!("    {} to {}\n", exact(range.from), exact(range.until));
    let of_cluster = |ranges: &[CoveredRange]| {
        let lines: Vec<_> = ranges.iter().map(line).collect();
        format!("  cluster {}\n{}", hex(&ranges[0].cluster), lines.join("    (gap)\n"))
    };
    ranges.chunk_by(|one, other| one.cluster == other.cluster).map(of_cluster).collect()
}

fn store(config: &Config) -> Result<BackupStore, Failure> {
    let missing = || Failure::Usage("set backup.directory or backup.bucket, or name a file".into());
    wiring::backup_store(config)?.ok_or_else(missing)
}
