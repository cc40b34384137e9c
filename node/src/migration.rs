//! The migration of data directories of Janua 0.2.0 and 0.3.0, for the start of a single node and `janua migrate`.
//!
//! Invariant: no old file changes until the new directory is complete and verified. From then on, a repeated call only
//! finishes the exchange of the files. An interruption therefore leaves data that the old program or the next call opens.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use janua_base::task;
use janua_engine::files::{RealDisk, write_durably};
use janua_migration::{MigrationError, OldDirectory, Progress, Report, convert_cluster};
use janua_storage::membership::node_identity::NodeIdentity;
use tokio::runtime::Handle;

use crate::error::{Error, failed};
use crate::restore::replace_files;
use crate::serve::data_dir::{DEV_SERVER_FILE, INCOMPLETE, make_private};
use crate::serve::rejoin;

/// Subdirectory that keeps the old files of the first node.
pub const OLD_FILES: &str = "before-migration";
/// File with the report.
pub const REPORT: &str = "migration-report.txt";
/// Temporary subdirectory with the copies of the old files, and the new ones until they are verified.
const SCRATCH: &str = ".migration";
/// The verified new files. The exchange of the files removes this subdirectory.
const CONVERTED: &str = ".migrated";
/// The name of [`DEV_SERVER_FILE`] in both versions.
const OLD_DEV_SERVER_FILE: &str = "trial.json";

impl From<MigrationError> for Error {
    fn from(error: MigrationError) -> Self {
        match error {
            MigrationError::NeedsOldProgram(reason) => Self::OlderData(reason),
            error => failed(error),
        }
    }
}

/// Checks whether a directory has old data, or an interrupted exchange of its files.
pub fn is_needed(directory: &Path) -> Result<bool, Error> {
    Ok(is_converted(directory) || OldDirectory::read(directory)?.is_some())
}

/// Checks whether the verified new files wait for their move into place.
fn is_converted(directory: &Path) -> bool {
    directory.join(CONVERTED).exists()
}

/// Migrates the directory of a starting node, if that is necessary.
pub(crate) async fn before_start(directory: &Path) -> Result<(), Error> {
    if !is_needed(directory)? {
        return Ok(());
    }
    tracing::info!("migrating the data of Janua 0.3.0 or 0.2.0");
    let report = migrate(directory.into(), Vec::new(), |line| tracing::info!("{line}")).await?;
    let file = directory.join(REPORT);
    let old_files = directory.join(OLD_FILES);
    tracing::info!(report = %file.display(), old_files = %old_files.display(), "migrated the data");
    if let Some(count @ 1..) = report.map(|report| report.role_mappings.len()) {
        tracing::warn!(report = %file.display(), "organizations must review their role mapping: {count}");
    }
    Ok(())
}

/// Turns the first directory of a stopped cluster into that of a single node. The others join it at their next start.
/// Returns `None` if it has only finished an interrupted run.
pub async fn migrate(
    first: PathBuf,
    others: Vec<PathBuf>,
    progress: fn(&str),
) -> Result<Option<Report>, Error> {
    // Most steps block their thread.
    let migrating = move || Handle::current().block_on(run(&first, &others, &progress));
    task::named("migration").spawn_blocking(migrating).await.map_err(failed)?
}

async fn run(
    first: &Path,
    others: &[PathBuf],
    progress: Progress<'_>,
) -> Result<Option<Report>, Error> {
    let all = || std::iter::once(first).chain(others.iter().map(PathBuf::as_path));
    // A mistyped path must not receive a lock file.
    if !is_converted(first) {
        all().try_for_each(|directory| old_directory(directory).map(drop))?;
    }
    let mut _locks = Vec::new();
    for directory in
        all().filter(|directory| *directory == first || directory.join("lock").exists())
    {
        _locks.push(janua_engine::lock(directory).map_err(failed)?);
    }
    let report = if is_converted(first) {
        None
    } else {
        Some(
            convert(first, &all().map(old_directory).collect::<Result<Vec<_>, _>>()?, progress)
                .await?,
        )
    };
    for other in others {
        set_aside(other, first)?;
    }
    if first.join(OLD_DEV_SERVER_FILE).exists() {
        fs::rename(first.join(OLD_DEV_SERVER_FILE), first.join(DEV_SERVER_FILE))
            .map_err(|error| unusable(first, &error))?;
    }
    drop(fs::remove_dir_all(first.join(SCRATCH)));
    replace_files(first, CONVERTED, OLD_FILES)?;
    Ok(report)
}

fn old_directory(path: &Path) -> Result<OldDirectory, Error> {
    let shown = path.display();
    let problem = match OldDirectory::read(path)? {
        Some(_) if path.join(INCOMPLETE).exists() => {
            "has an interrupted restore or recovery: finish it with the old program"
        }
        Some(directory) => return Ok(directory),
        None if path.join(OLD_FILES).exists() => "is migrated already",
        None => "is no data directory of Janua 0.3.0 or 0.2.0",
    };
    Err(failed(format!("{shown} {problem}")))
}

/// Leaves the verified new files in [`CONVERTED`], beside an empty [`OLD_FILES`].
async fn convert(
    first: &Path,
    directories: &[OldDirectory],
    progress: Progress<'_>,
) -> Result<Report, Error> {
    let old_files = first.join(OLD_FILES);
    if fs::read_dir(&old_files).is_ok_and(|mut entries| entries.next().is_some()) {
        return Err(failed(format!("{} is in the way: move it elsewhere", old_files.display())));
    }
    let scratch = first.join(SCRATCH);
    let new = scratch.join("new");
    // An interrupted run may have left its files.
    drop(fs::remove_dir_all(&scratch));
    make_private(&new)?;
    let converted = convert_cluster(directories, &new, &scratch, progress).await;
    let report = converted.inspect_err(|_| drop(fs::remove_dir_all(&scratch)))?;

    make_private(&old_files)?;
    let complete = || {
        write_durably(&RealDisk, &new.join(REPORT), report.to_string().as_bytes())?;
        // The directory keeps the lock file that this process holds.
        fs::remove_file(new.join("lock"))?;
        fs::rename(&new, first.join(CONVERTED))?;
        File::open(first)?.sync_all()
    };
    complete().map_err(|error| unusable(first, &error))?;
    Ok(report)
}

/// Moves the files of another node aside. Otherwise the old program could still form a quorum from them.
fn set_aside(other: &Path, first: &Path) -> Result<(), Error> {
    if let Some(old) = OldDirectory::read(other)? {
        // The run that is being finished may have had other directories.
        let identity = NodeIdentity::read(first).map_err(failed)?;
        let identity = identity.or(NodeIdentity::read(&first.join(OLD_FILES)).map_err(failed)?);
        if old.cluster != identity.map(|identity| identity.cluster) {
            return Err(failed(format!("{} is of another cluster", other.display())));
        }
        rejoin::mark(other).map_err(|error| unusable(other, &error))?;
    }
    rejoin::begin(other).map(drop)
}

fn unusable(directory: &Path, error: &io::Error) -> Error {
    failed(format!("data directory {} cannot be used: {error}", directory.display()))
}
