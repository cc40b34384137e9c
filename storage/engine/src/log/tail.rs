//! Distinction between torn and damaged log files. After a crash the newest file may end in a torn
//! batch, which was never acknowledged, and which recovery truncates. An intact batch after the
//! undecodable position means damage. Batches are synced one by one, so everything before an intact
//! batch was durable and acknowledged.

use std::io;
use std::path::{Path, PathBuf};

use crate::files::{Disk, DiskFile, read_all};

/// Length of a batch's header: length and compression, then the offset of the footer.
const HEAD: usize = 16;
/// Length of a file's header: magic, version, alignment.
const FILE_HEAD: u64 = 53 + 8 + 8;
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
    let mut files = disk.list(dir).ok()?;
    files.retain(|path| signature(path).is_some());
    files.sort();
    files.into_iter().find(|path| !is_whole(disk, path).unwrap_or(false))
}

fn is_whole(disk: &dyn Disk, path: &Path) -> io::Result<bool> {
    let Some(signature) = signature(path) else { return Ok(true) };
    let bytes = read_all(disk, path)?.unwrap_or_default();
    let mut at = FILE_HEAD as usize;
    while at < bytes.len() {
        if !is_batch(&bytes[at..], signature) {
            return Ok(false);
        }
        at += length(&bytes[at..]);
    }
    Ok(at == bytes.len())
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
    let (length, compression, footer) = (length(bytes), bytes[7], word(bytes, 8));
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
