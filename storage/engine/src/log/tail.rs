//! Distinction between torn and damaged log files. After a crash the newest file may end in a torn
//! batch, which was never acknowledged, and which recovery truncates. An intact batch after the
//! undecodable position means damage. Batches are synced one by one, so everything before an intact
//! batch was durable and acknowledged.

use std::io;
use std::path::{Path, PathBuf};

use crate::files::{Disk, DiskFile};

/// Length of a batch's header: length and compression, then the offset of the footer.
const HEAD: usize = 16;
/// Length of a file's header: magic, version, alignment.
pub const FILE_HEAD: u64 = 53 + 8 + 8;
/// Minimum length of a footer: a count, an item, a checksum.
const FOOTER_MIN: usize = 6;

/// Returns the offset of the first intact batch after `offset` in a log file, if any.
pub fn batch_after(path: &Path, file: &dyn DiskFile, offset: u64) -> io::Result<Option<u64>> {
    let Some(signature) = signature(path) else { return Ok(None) };
    // The batch at `offset` does not decode, so the search starts one byte later.
    let start = offset + 1;
    let mut bytes = vec![0; file.size()?.saturating_sub(start) as usize];
    let read = file.read_at(start, &mut bytes)?;
    let used = bytes[..read].iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    let found = (0..used.saturating_sub(HEAD)).find(|at| is_batch(&bytes[*at..used], signature));
    Ok(found.map(|at| start + at as u64))
}

/// Returns the first log file that does not decode to its end, for an error message.
pub fn first_damaged(disk: &dyn Disk, dir: &Path) -> Option<PathBuf> {
    let is_whole = |path: &Path| first_undecodable(path, &*disk.open(path)?).map(|at| at.is_none());
    log_files(disk, dir).into_iter().find(|path| !is_whole(path).unwrap_or(false))
}

/// Removes everything from the first damaged batch on. It loses acknowledged entries, so it is only for a copy.
pub fn cut_at_damage(disk: &dyn Disk, dir: &Path) -> io::Result<()> {
    let mut files = log_files(disk, dir).into_iter();
    for path in files.by_ref() {
        let file = disk.open(&path)?;
        if let Some(at) = first_undecodable(&path, &*file)? {
            file.truncate(at)?;
            break;
        }
    }
    files.try_for_each(|later| disk.remove(&later))
}

/// Returns a damaged file of a log that is in use. The newest file may end in a batch that is being written.
pub fn find_damage(disk: &dyn Disk, dir: &Path) -> Option<PathBuf> {
    let is_damaged = |path: &Path| {
        let file = disk.open(path)?;
        let Some(at) = first_undecodable(path, &*file)? else { return Ok(false) };
        let is_complete = !is_newest(disk, path)? || batch_after(path, &*file, at)?.is_some();
        io::Result::Ok(is_complete && first_undecodable(path, &*file)? == Some(at))
    };
    // A file may be deleted meanwhile.
    log_files(disk, dir).into_iter().find(|path| is_damaged(path).unwrap_or(false))
}

/// Returns the files with appended entries, the oldest first.
pub fn log_files(disk: &dyn Disk, dir: &Path) -> Vec<PathBuf> {
    let mut files = disk.list(dir).unwrap_or_default();
    files.retain(|path| signature(path).is_some());
    files.sort();
    files
}

/// Returns the offset at which the intact batches of a file end, unless that is its end.
fn first_undecodable(path: &Path, file: &dyn DiskFile) -> io::Result<Option<u64>> {
    let Some(signature) = signature(path) else { return Ok(None) };
    let size = file.size()?;
    let mut at = FILE_HEAD;
    let mut batch = Vec::new();
    while at < size {
        let mut head = [0; HEAD];
        file.read_at(at, &mut head)?;
        let length = length(&head);
        if length as u64 > size - at {
            break;
        }
        batch.resize(length, 0);
        file.read_at(at, &mut batch)?;
        if !is_batch(&batch, signature) {
            break;
        }
        at += length as u64;
    }
    Ok((at != size).then_some(at))
}

/// Checks whether no file of the same kind has a higher number. All others were synced completely
/// before the next one was started.
pub fn is_newest(disk: &dyn Disk, path: &Path) -> io::Result<bool> {
    let files = disk.list(path.parent().unwrap_or(Path::new("")))?;
    // Names have leading zeros, so they sort like their numbers.
    let mut alike = files.iter().filter(|file| file.extension() == path.extension());
    Ok(alike.all(|file| file.file_name() <= path.file_name()))
}

/// Returns the value that raft-engine mixes into the checksums of a file: its number. Returns
/// `None` for files without appended entries.
fn signature(path: &Path) -> Option<u32> {
    let name = path.file_name()?.to_str()?.strip_suffix(".raftlog")?;
    name.parse::<u64>().ok().map(|number| number as u32)
}

fn length(batch: &[u8]) -> usize {
    word(batch, 0) >> 8
}

fn word(bytes: &[u8], at: usize) -> usize {
    bytes[at..at + 8].iter().fold(0_u64, |word, byte| (word << 8) | u64::from(*byte)) as usize
}

fn is_batch(bytes: &[u8], signature: u32) -> bool {
    if bytes.len() < HEAD {
        return false;
    }
    let length = length(bytes);
    let compression = bytes[7];
    let footer = word(bytes, 8);
    // Torn bytes can claim any position.
    let footer_end = footer.saturating_add(FOOTER_MIN);
    if compression > 1 || length > bytes.len() || footer < HEAD || footer_end > length {
        return false;
    }
    is_signed(&bytes[footer..length], signature)
        && (footer == HEAD || is_signed(&bytes[HEAD..footer], 0))
}

/// Checks whether the bytes end in their checksum.
fn is_signed(bytes: &[u8], signature: u32) -> bool {
    bytes.split_last_chunk::<4>().is_some_and(|(content, checksum)| {
        crc32fast::hash(content) == u32::from_le_bytes(*checksum) ^ signature
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn torn_bytes_with_an_impossible_footer_are_no_batch() {
        let mut bytes = [0; 64];
        bytes[..8].copy_from_slice(&(64_u64 << 8).to_be_bytes());
        for footer in [0, 63, 64, u64::MAX - 1, u64::MAX] {
            bytes[8..16].copy_from_slice(&footer.to_be_bytes());
            assert!(!is_batch(&bytes, 1), "{footer}");
        }
    }
}
