//! Names of scheduled backups, such as `janua-20260115T103000.000Z-5b3f….backup`. They sort by time.

use janua_base::timestamp::Timestamp;

pub(super) const PREFIX: &str = "janua-";
const SUFFIX: &str = ".backup";
/// Form of the time; `0` stands for a digit.
const TIME: &str = "00000000T000000.000Z";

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

pub(super) fn parse_cluster(text: &str) -> Option<[u8; 16]> {
    u128::from_str_radix(text, 16).ok().map(u128::to_be_bytes)
}

/// Name of a backup, with its start and its cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct BackupName(String);

impl BackupName {
    /// Creates the name of a new backup.
    pub fn new(cluster: [u8; 16], started: Timestamp) -> Self {
        let time = format_time(started);
        let cluster = u128::from_be_bytes(cluster);
        Self(format!("{PREFIX}{time}-{cluster:032x}{SUFFIX}"))
    }

    /// Accepts exactly the names that `new` creates.
    pub fn parse(text: &str) -> Option<Self> {
        let (time, cluster) = text.strip_prefix(PREFIX)?.strip_suffix(SUFFIX)?.split_once('-')?;
        let is_time = time.replace(|letter: char| letter.is_ascii_digit(), "0") == TIME;
        let is_cluster =
            cluster.len() == 32 && cluster.bytes().all(|byte| byte.is_ascii_hexdigit());
        (is_time && is_cluster).then(|| Self(text.into()))
    }

    /// The name of the file.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The cluster and the start that the name states.
    pub fn origin(&self) -> Option<([u8; 16], Timestamp)> {
        let (time, cluster) = self.0.strip_prefix(PREFIX)?.strip_suffix(SUFFIX)?.split_once('-')?;
        parse_cluster(cluster).zip(parse_time(time))
    }

    /// True if a path or a URL names a backup of this cluster.
    pub fn is_of_cluster(location: &str, cluster: [u8; 16]) -> bool {
        location.ends_with(&format!("-{:032x}{SUFFIX}", u128::from_be_bytes(cluster)))
    }

    /// True for an earlier backup of the same cluster.
    pub(super) fn precedes(&self, other: &Self) -> bool {
        self < other && self.0.rsplit('-').next() == other.0.rsplit('-').next()
    }
}
