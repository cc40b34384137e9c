//! The increments that continue a backup. Like the backup, each is read twice.

use std::io::Read;
use std::path::{Path, PathBuf};

use janua_base::ids::ShardId;
use janua_engine::DATA_VERSION;
use janua_engine::backup::ArchiveError;
use janua_engine::backup::archive::{IncrementHead, Item, Position, Reader};
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::recovery::RecoveringShard;

use super::{ArchiveSummary, RestoreError, RestorePoint, misplaced, open};

/// Receiver of each log entry, with its shard.
type Visit<'a> = &'a mut dyn FnMut(ShardId, &[u8]) -> Result<(), ArchiveError>;

/// Verified increments, in their order.
#[derive(Debug, Clone, Default)]
pub struct Increments {
    files: Vec<(PathBuf, IncrementHead)>,
    /// Function that receives the number of applied increments, and that of all.
    pub progress: Option<fn(usize, usize)>,
}

/// An increment without its entries.
struct Outline {
    head: IncrementHead,
    /// The end of the predecessor, and the last position, of each shard.
    ranges: Vec<(Position, Position)>,
}

impl Increments {
    /// The number of increments.
    pub fn len(&self) -> usize {
        self.files.len()
    }

    /// True for a backup alone.
    pub fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    /// The head of the last increment.
    pub fn last(&self) -> Option<&IncrementHead> {
        self.files.last().map(|(_, head)| head)
    }

    /// Applies the entries to the shards of their backup.
    pub(super) fn apply(
        &self,
        shards: &mut [RecoveringShard],
        key: &RecoveryKey,
        signer: &str,
        restore_point: &RestorePoint,
    ) -> Result<(), RestoreError> {
        for (done, (file, head)) in (1..).zip(&self.files) {
            let mut apply = |id: ShardId, entry: &[u8]| {
                let shard = shards.get_mut(usize::from(id.0)).ok_or_else(misplaced)?;
                Ok(shard.later_entry(entry, restore_point.cut_off())?)
            };
            let about = |problem: String| RestoreError::Increment(file.clone(), problem);
            let read = read(file, key, signer, &mut apply);
            if read.map_err(|error| about(error.to_string()))?.head != *head {
                return Err(about("it was replaced while it was read".into()));
            }
            if let Some(progress) = self.progress {
                progress(done, self.len());
            }
        }
        Ok(())
    }
}

impl ArchiveSummary {
    /// Verifies the next increment, and adds it. `is_expected` compares its head with its name.
    pub fn add_increment(
        &mut self,
        file: PathBuf,
        key: &RecoveryKey,
        is_expected: impl Fn(&IncrementHead) -> bool,
    ) -> Result<(), ArchiveError> {
        let Outline { head, ranges } = read(&file, key, &self.signer, &mut |_, _| Ok(()))?;
        if head.data_version > DATA_VERSION {
            return Err(ArchiveError::Newer { found: head.data_version, known: DATA_VERSION });
        }
        if head.cluster != self.cluster.cluster || !is_expected(&head) {
            return Err(ArchiveError::Damaged("it has the content of another increment".into()));
        }
        let is_linked = match self.increments.last() {
            Some(previous) => (previous.chain, previous.until) == (head.chain, head.from),
            None => (head.from..=head.until).contains(&self.cluster.stamp()),
        };
        let mut pairs = self.shards.iter().zip(&ranges);
        if !is_linked
            || ranges.len() != self.shards.len()
            || !pairs.all(|(shard, range)| continues(shard.last, *range))
        {
            return Err(ArchiveError::Damaged("it does not continue its predecessor".into()));
        }
        for (shard, (_, last)) in self.shards.iter_mut().zip(ranges) {
            if last.index > shard.last.index {
                (shard.last, shard.last_time) = (last, head.until.time);
            }
        }
        self.increments.files.push((file, head));
        Ok(())
    }
}

/// True if a range of a log leaves no gap after `end`, and can be of the same log.
fn continues(end: Position, (after, last): (Position, Position)) -> bool {
    let is_in_order = |one: Position, other: Position| {
        one == other || one.index < other.index && one.term <= other.term
    };
    is_in_order(after, end) && (is_in_order(end, last) || is_in_order(last, end))
}

/// Reads an increment to its end. The visited entries are complete and authentic only if it succeeds.
fn read(
    file: &Path,
    key: &RecoveryKey,
    signer: &str,
    visit: Visit<'_>,
) -> Result<Outline, ArchiveError> {
    let mut archive = open(file, key)?;
    let Item::Increment(head) = archive.item()? else {
        return Err(ArchiveError::Damaged("it is no increment".into()));
    };
    let mut ranges = Vec::new();
    loop {
        match archive.item()? {
            Item::Shard(start) if usize::from(start.shard.0) == ranges.len() => {
                let after = start.snapshot.ok_or_else(misplaced)?;
                ranges.push((after, read_shard(&mut archive, start.shard, visit)?));
            }
            Item::End => break,
            _ => return Err(misplaced()),
        }
    }
    if archive.end()? == signer { Ok(Outline { head, ranges }) } else { Err(ArchiveError::Edited) }
}

/// Visits the entries of a shard, and returns the last position.
fn read_shard(
    archive: &mut Reader<impl Read>,
    shard: ShardId,
    visit: Visit<'_>,
) -> Result<Position, ArchiveError> {
    loop {
        match archive.item()? {
            Item::Entries(bytes) => archive.entries(bytes, |entry| visit(shard, &entry))?,
            Item::ShardEnd(end) => return Ok(end.last),
            _ => return Err(misplaced()),
        }
    }
}
