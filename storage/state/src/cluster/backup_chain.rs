//! The chain of continuous backup: a backup, and the increments that follow it in the store.
//!
//! Invariant: an increment is recorded only after its upload, so the store may be ahead of the record but
//! never behind. Otherwise nodes would discard log entries that no file contains. Only the first backup of a
//! chain is recorded before it is complete.

use janua_base::backup_stamp::BackupStamp;
use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::backups::BackupHistory;
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};

/// The present chain, and its last file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupChain {
    /// Number of its first backup. It identifies the chain.
    pub number: u64,
    /// Id of that backup.
    pub backup: u64,
    /// Fingerprint of the recovery key of its files.
    pub key_fingerprint: String,
    /// Number of repairs in all shards before its start.
    pub repairs: u64,
    /// Name of the last increment; `None` before the first one.
    pub last_increment: Option<String>,
    /// End of the last file.
    pub until: BackupStamp,
    /// Term and index of the last entry that the chain has of each shard.
    pub positions: Vec<(u64, u64)>,
    /// True once no increment can follow.
    pub has_ended: bool,
    /// Time of the oldest write that the store lacks, after the end or before the first backup is complete.
    pub lacking_since: Timestamp,
}

impl Record for BackupChain {
    const KIND: u16 = 326;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl BackupChain {
    /// True if this is a later state of a chain that has not ended.
    pub fn continues(&self, earlier: &Self) -> bool {
        self.backup == earlier.backup
            && !earlier.has_ended
            && (self.until > earlier.until || self.until == earlier.until && self.has_ended)
    }
}

/// Ends the chain, because the log may no longer continue its entries.
pub(crate) fn end(context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
    let chain = context.get::<BackupChain>(())?.filter(|chain| !chain.has_ended);
    let Some(chain) = chain else { return Ok(()) };
    let ended = BackupChain { has_ended: true, lacking_since: context.now, ..chain };
    context.put::<BackupChain>((), &ended)
}

/// Records the start of a chain, an increment, or the end of a chain.
///
/// A former leader cannot set the chain back, or continue one that has ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordBackupChain(pub BackupChain);

impl Command for RecordBackupChain {
    const NAME: &'static str = "backups.record_chain";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self(chain) = self;
        let present = context.get::<BackupChain>(())?;
        let is_current = match present.filter(|present| present.backup == chain.backup) {
            Some(present) => chain.continues(&present),
            None => {
                let history = context.get::<BackupHistory>(())?.unwrap_or_default();
                history.running().contains(&chain.backup)
            }
        };
        if !is_current {
            return Err(Rejection::Stale.into());
        }
        Ok(context.put::<BackupChain>((), &chain)?)
    }
}
