//! Names of scheduled backups, such as `janua-20260115T103000.000Z-5b3f….backup`. They sort by time.

use janua_base::timestamp::Timestamp;

pub(super) const PREFIX: &str = "janua-";
const SUFFIX: &str = ".backup";
/// Form of the time; `0` stands for a digit.
const TIME: &str = "00000000T000000.000Z";

/// Name of a backup, with its start and its cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct BackupName(String);

impl BackupName {
    /// Creates the name of a new backup.
    pub fn new(cluster: [u8; 16], started: Timestamp) -> Self {
        let seconds = started.to_string().replace(['-', ':', 'Z'], "");
        let (ms, cluster) = (started.unix_ms() % 1000, u128::from_be_bytes(cluster));
        Self(format!("{PREFIX}{seconds}.{ms:03}Z-{cluster:032x}{SUFFIX}"))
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

    /// True if a path or a URL names a backup of this cluster.
    pub fn is_of_cluster(location: &str, cluster: [u8; 16]) -> bool {
        location.ends_with(&format!("-{:032x}{SUFFIX}", u128::from_be_bytes(cluster)))
    }

    /// True for an earlier backup of the same cluster.
    pub(super) fn precedes(&self, other: &Self) -> bool {
        self < other && self.0.rsplit('-').next() == other.0.rsplit('-').next()
    }
}
