//! Result of an entry, and the measurements by which proposers limit their work in flight.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::shard::Shard;
use crate::shards::Shards;

/// Result of an entry for its proposer.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AppliedEntry {
    /// Output of `Logic::apply`.
    pub reply: Vec<u8>,
    /// Time for which the entry has occupied the state machine, with its part of the write to the tree.
    pub apply_time: Duration,
    /// Size of the keys and values that the entry has written.
    pub written_bytes: usize,
}

impl Shards {
    /// Returns the usual time from a proposal in a shard to its commit, without any queue.
    pub fn commit_time(&self, shard: &Shard) -> Duration {
        shard.round_trip() + self.log.progress().sync_time()
    }
}
