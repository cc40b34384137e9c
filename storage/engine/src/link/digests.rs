//! Exchange of the replicas' digests, which `tree::comparison` compares.
//!
//! Decision: pongs carry them. The comparison therefore needs no timer, no message and no log entry.

use std::collections::BTreeMap;

use janua_base::ids::ShardId;

use super::Link;
use crate::tree::comparison::{DigestReport, Verdict};

/// One of this many pongs contains the digests: about one a second.
pub const PONGS_PER_REPORT: u64 = 4;

/// Digests of all replicas of a node.
pub type DigestReports = BTreeMap<ShardId, DigestReport>;

impl Link {
    pub(super) fn digests(&self) -> DigestReports {
        let reports = self.all_shards().filter_map(|shard| {
            Some((shard.id(), shard.core.tree().ok()?.comparison.lock().report()?))
        });
        reports.collect()
    }

    /// Compares the replicas of another node with those of this one.
    pub(super) fn compare_digests(&self, node: u64, reports: &DigestReports) {
        for shard in self.all_shards() {
            let Ok(tree) = shard.core.tree() else { continue };
            let Some(report) = reports.get(&shard.id()) else {
                tree.comparison.lock().forget(node);
                continue;
            };
            let change = tree.comparison.lock().compare(node, report.clone());
            let Some(Verdict { position, differs }) = change else { continue };
            let shard = shard.id().0;
            if differs {
                tracing::error!(
                    shard,
                    node,
                    position,
                    "the replica differs from that of another node"
                );
            } else {
                tracing::info!(shard, node, position, "the replicas are equal again");
            }
        }
    }
}
