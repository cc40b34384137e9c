//! Exchange of the replicas' digests, which `tree::comparison` compares.
//!
//! Decision: pongs carry them. The comparison therefore needs no timer, no message and no log entry.

use std::collections::BTreeMap;

use janua_base::ids::ShardId;

use super::Link;
use crate::dispute::ReplicaReport;

/// One of this many pongs contains the digests: about one a second.
const PONGS_PER_REPORT: u64 = 4;

/// Digests and findings of a node about all shards.
pub type DigestReports = BTreeMap<ShardId, ReplicaReport>;

impl Link {
    /// Returns the reports for the pong with this number. During a dispute, every pong has them.
    pub(super) fn digests(&self, pong: u64) -> Option<DigestReports> {
        let is_due = pong.is_multiple_of(PONGS_PER_REPORT)
            || self.all_shards().any(|shard| shard.is_disputed());
        let reports =
            self.all_shards().filter_map(|shard| Some((shard.id(), shard.replica_report()?)));
        is_due.then(|| reports.collect())
    }

    /// Compares the replicas of another node with those of this one.
    pub(super) fn compare_digests(&self, node: u64, reports: &DigestReports) {
        let now = self.clock.system_time();
        for shard in self.all_shards() {
            shard.compare_with(node, reports.get(&shard.id()), now);
        }
    }
}
