//! The backup and the increments of a store that reach a moment.
//!
//! Invariant: file names are not trusted. Each file's authenticated content is checked against its name and
//! its predecessor. Otherwise somebody with access to the store could rename files to skip an increment, such
//! as one with a revocation.

use std::path::{Path, PathBuf};

use futures::{StreamExt, stream};
use janua_base::timestamp::Timestamp;
use janua_engine::backup::archive::{ClusterHead, IncrementHead};
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_services::backup_store::{BackupName, BackupStore, IncrementIndex, IncrementName};
use janua_storage::restore::{ArchiveSummary, exact, inspect};

use super::source::advice_for;
use crate::failure::{Failure, failed};
use crate::output::print_error;

/// Number of concurrent downloads.
const AT_ONCE: usize = 16;
/// Number of increments between two lines about the progress.
const PROGRESS: usize = 500;

/// A backup in the store, with its authenticated head.
pub type StoredBackup = (BackupName, ClusterHead);

/// A verified backup on this machine, with its increments.
pub struct VerifiedBackup {
    pub file: PathBuf,
    pub location: String,
    pub contents: ArchiveSummary,
}

/// Reader of a store.
pub struct StoreReader<'a> {
    pub store: &'a BackupStore,
    pub increments: &'a IncrementIndex,
    pub key: &'a RecoveryKey,
    /// Directory for downloads.
    pub scratch: &'a Path,
}

fn report_progress(verb: &str, done: usize, all: usize) {
    if done.is_multiple_of(PROGRESS) {
        print_error(&format!("{verb} {done} of {all} increments"));
    }
}

fn has_name(head: &IncrementHead, name: &IncrementName) -> bool {
    (head.cluster, head.chain, head.from, head.until)
        == (name.cluster, name.chain, name.from, name.until)
}

/// Adds the remedy to the problem of an increment.
fn with_last_moment(problem: &str, contents: &ArchiveSummary) -> String {
    format!("{problem}; the last moment that --at can reach is {}", exact(contents.latest()))
}

impl StoreReader<'_> {
    /// Reads a backup, and all increments after it.
    pub async fn read_all(
        &self,
        backup: &StoredBackup,
        earlier: &[StoredBackup],
    ) -> Result<VerifiedBackup, Failure> {
        let mut verified = self.open(backup).await.map_err(|problem| {
            let earlier = earlier.iter().rfind(|(_, head)| head.cluster == backup.1.cluster);
            let advice = earlier.map(|earlier| advice_for(earlier, self.increments));
            failed(problem + &advice.unwrap_or_default())
        })?;
        self.extend(&mut verified.contents, Timestamp::MAX).await.map_err(failed)?;
        let (_, head) = backup;
        let newest = self.increments.of_cluster(head.cluster).last();
        if let Some(later) = newest.filter(|newest| newest.chain > head.number) {
            let store = self.store.location("");
            let problem = format!(
                "later increments need the backup with the number {} in {store}, which is missing or unusable",
                later.chain
            );
            return Err(failed(with_last_moment(&problem, &verified.contents)));
        }
        if let Some(end) = self.increments.abandoned_end(head.cluster, head.stamp()) {
            print_error(&format!(
                "Warning: the cluster seems to have started from an old disk image. For its state before that, add --at {}",
                exact(end)
            ));
        }
        Ok(verified)
    }

    /// Reads the files that cover a moment. The backups are sorted by number.
    pub async fn read_until(
        &self,
        backups: &[StoredBackup],
        moment: Timestamp,
    ) -> Result<VerifiedBackup, Failure> {
        let (earlier, later): (Vec<_>, Vec<_>) =
            backups.iter().partition(|(_, head)| head.begun <= moment);
        let next = later.into_iter().min_by_key(|(_, head)| head.begun);
        let mut before = None;
        let mut after = None;
        let mut problem = None;
        // A backup may have a snapshot from after its start. Its predecessor then covers the moment.
        for backup in earlier.iter().rev().take(2) {
            let mut verified = self.open(backup).await.map_err(failed)?;
            if moment < verified.contents.earliest() {
                after = Some(verified.contents.earliest());
                continue;
            }
            problem = self.extend(&mut verified.contents, moment).await.err();
            if moment <= verified.contents.latest() {
                return Ok(verified);
            }
            before = Some(verified.contents.latest());
            break;
        }
        // The log in the next backup may reach back, but not into another cluster.
        if let Some(backup @ (_, head)) = next.filter(|_| after.is_none()) {
            after = Some(head.begun);
            if earlier.last().is_none_or(|(_, previous)| previous.cluster == head.cluster) {
                match self.open(backup).await {
                    Ok(next) if next.contents.earliest() <= moment => return Ok(next),
                    Ok(next) => after = Some(next.contents.earliest()),
                    Err(unusable) => problem = problem.or(Some(unusable)),
                }
            }
        }
        Err(failed(problem.unwrap_or_else(|| self.uncovered(moment, [before, after]))))
    }

    fn uncovered(&self, moment: Timestamp, nearest: [Option<Timestamp>; 2]) -> String {
        let remedy = match nearest {
            [Some(_), None] if !self.increments.names().is_empty() => {
                "; if that time has just passed and the cluster runs, its next increment covers it"
            }
            _ => "",
        };
        let nearest: Vec<_> = nearest.into_iter().flatten().map(exact).collect();
        let noun = if nearest.len() == 1 { "moment is" } else { "moments are" };
        let store = self.store.location("");
        let moment = exact(moment);
        let nearest = nearest.join(" and ");
        format!("no file in {store} covers {moment}; the nearest {noun} {nearest}{remedy}")
    }

    /// Downloads a backup if necessary, and verifies it.
    async fn open(&self, (name, head): &StoredBackup) -> Result<VerifiedBackup, String> {
        let file = self.store.fetch(name, self.scratch).await.map_err(|error| error.0)?;
        let location = self.store.location(name.as_str());
        let mut contents =
            inspect(&file, self.key).map_err(|error| format!("{location}: {error}"))?;
        if contents.cluster != *head {
            return Err(format!("{location}: it was replaced while it was read"));
        }
        contents.increments.progress = Some(|done, all| report_progress("applied", done, all));
        Ok(VerifiedBackup { file, location, contents })
    }

    /// Adds the increments up to a moment, or to the end of the chain. Fails if one of them is missing or unusable.
    async fn extend(&self, contents: &mut ArchiveSummary, moment: Timestamp) -> Result<(), String> {
        let begun = contents.cluster.stamp();
        if moment <= begun.time {
            return Ok(());
        }
        let path = self.increments.path(contents.cluster.cluster, begun, moment);
        let fetch = |name: IncrementName| async move {
            (name, self.store.fetch_file(&name.to_string(), self.scratch).await)
        };
        let mut files = stream::iter(path.names.iter().copied()).map(fetch).buffered(AT_ONCE);
        while let Some((name, file)) = files.next().await {
            let file = file.map_err(|error| with_last_moment(&error.0, contents))?;
            let added = contents.add_increment(file, self.key, |head| has_name(head, &name));
            if let Err(error) = added {
                let location = self.store.location(&name.to_string());
                return Err(with_last_moment(&format!("{location}: {error}"), contents));
            }
            report_progress("verified", contents.increments.len(), path.names.len());
        }
        let Some(orphan) = path.orphan else { return Ok(()) };
        let location = self.store.location(&orphan.to_string());
        Err(with_last_moment(&format!("the increment before {location} is missing"), contents))
    }
}
