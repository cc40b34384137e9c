//! Names of scheduled backups, such as `janua-20260115T103000.000Z-00000042-5b3f….backup`.

use janua_base::backup_stamp::BackupStamp;
use janua_base::timestamp::Timestamp;

pub(super) const PREFIX: &str = "janua-";
const SUFFIX: &str = ".backup";

pub(super) fn format_time(time: Timestamp) -> String {
    let seconds = time.to_string().replace(['-', ':', 'Z'], "");
    format!("{seconds}.{:03}Z", time.unix_ms() % 1000)
}

pub(super) fn parse_time(text: &str) -> Option<Timestamp> {
    let year = text.get(..4)?;
    let month = text.get(4..6)?;
    let day_and_hour = text.get(6..11)?;
    let minute = text.get(11..13)?;
    let second = text.get(13..)?;
    format!("{year}-{month}-{day_and_hour}:{minute}:{second}").parse().ok()
}

/// Parses 32 hexadecimal digits.
pub(super) fn parse_id(text: &str) -> Option<[u8; 16]> {
    u128::from_str_radix(text, 16).ok().map(u128::to_be_bytes)
}

/// Name of a backup: `janua-TIME-NUMBER-CLUSTER.backup`. Names sort by their stamps.
///
/// Decision: the name repeats the backup's number from its signed header. A node cannot decrypt backups, but
/// needs their order to delete the oldest. An operator who puts a file into the store may leave the number
/// out. It is then 0.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct BackupName {
    stamp: BackupStamp,
    cluster: [u8; 16],
    text: String,
}

impl BackupName {
    /// Creates the name of a new backup.
    pub fn new(cluster: [u8; 16], stamp: BackupStamp) -> Self {
        let time = format_time(stamp.time);
        let number =
            if stamp.number == 0 { String::new() } else { format!("-{:08}", stamp.number) };
        let text = format!("{PREFIX}{time}{number}-{:032x}{SUFFIX}", u128::from_be_bytes(cluster));
        Self { stamp, cluster, text }
    }

    /// Accepts exactly the names that `new` creates.
    pub fn parse(text: &str) -> Option<Self> {
        let (stamp, cluster) = text.strip_prefix(PREFIX)?.strip_suffix(SUFFIX)?.rsplit_once('-')?;
        let (time, number) = stamp.split_once('-').unwrap_or((stamp, "0"));
        let stamp = BackupStamp { number: number.parse().ok()?, time: parse_time(time)? };
        Some(Self::new(parse_id(cluster)?, stamp)).filter(|name| name.text == text)
    }

    /// The name of the file.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// The cluster that the name states.
    pub fn cluster(&self) -> [u8; 16] {
        self.cluster
    }

    /// The number and the start that the name states.
    pub fn stamp(&self) -> BackupStamp {
        self.stamp
    }

    /// True if a path or a URL names a backup of this cluster.
    pub fn is_of_cluster(location: &str, cluster: [u8; 16]) -> bool {
        location.ends_with(&format!("-{:032x}{SUFFIX}", u128::from_be_bytes(cluster)))
    }

    /// True if the name has a lower number than a stamp. The time decides only for a name without a number.
    pub fn is_before(&self, other: BackupStamp) -> bool {
        match self.stamp.number {
            0 => self.stamp.time < other.time,
            number => number < other.number,
        }
    }

    /// True for an earlier backup of the same cluster.
    pub(super) fn precedes(&self, other: &Self) -> bool {
        self.cluster == other.cluster && self.is_before(other.stamp)
    }
}
