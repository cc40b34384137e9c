//! Reads that a replica serves. The use cases are those of the leader: within the scope of a
//! [`ReplicaRead`] they read this node's replica and the leader's time (`scope`). The requests of a
//! shard share their messages to the leader (`batches`), which answers them in `leader`.
//!
//! Every step returns `None` if the replica cannot serve the request. The caller then forwards it.

mod batches;
mod leader;
pub(crate) mod scope;

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_engine::View;

pub(crate) use self::batches::ReadBatches;
use self::scope::Replica;
pub use self::scope::{is_at_replica, leave_to_leader, require_leader};
use crate::request::run::Run;
use crate::runtime::{LocalNode, Runtime};
use crate::shard::ShardHandle;

/// Reply of the leader to one request.
pub struct ReadIndex {
    /// The commit position.
    position: u64,
    /// The leader's time.
    time: Timestamp,
    /// Name of the leader.
    pub leader: Bytes,
    /// Encoded verdict of the rate limit, if the request was counted.
    pub verdict: Option<Vec<u8>>,
}

/// The reads of one request at this node's replica. They may be stale until `catch_up` has
/// returned, and their result is valid when `finish` has returned.
pub struct ReplicaRead<'a> {
    node: &'a Arc<LocalNode>,
    shard: &'a ShardHandle,
    run: Run,
    /// Position that the reads include.
    position: u64,
}

impl Runtime {
    /// Starts a read, if this node has a replica of the shard that keeps up with its leader.
    pub fn start_replica_read(&self, shard: ShardId) -> Option<ReplicaRead<'_>> {
        let node = self.node();
        let shard = node.shards.get(shard).filter(|shard| shard.can_serve_as_replica())?;
        let position = shard.applied_position();
        let first = shard.follow().ok()?;
        let replica = Replica { shard: shard.id(), first, confirmed: OnceLock::new() };
        Some(ReplicaRead { node, shard, run: Run::at_replica(node.clone(), replica), position })
    }
}

impl LocalNode {
    /// Returns this node's replica of a shard once it has reached the commit position of the leader.
    pub(crate) async fn read_at_commit_position(
        self: &Arc<Self>,
        shard: &ShardHandle,
    ) -> Option<View> {
        shard.read_at(self.request_read_index(shard.id(), None).await?.position).await.ok()
    }
}

impl ReplicaRead<'_> {
    /// The shard that is read.
    pub fn shard(&self) -> ShardId {
        self.shard.id()
    }

    /// Runs use cases on the replica. They cannot write.
    pub fn scope<F: Future>(&self, work: F) -> impl Future<Output = F::Output> + use<F> {
        self.run.scope(work)
    }

    /// True if the use cases so far have needed the leader. Their results are then void.
    pub fn needs_leader(&self) -> bool {
        self.run.missed_leader().is_some()
    }

    /// Requests the commit position. The leader passes the count to its rate limits, and notes the use of its tenant.
    pub async fn request_index(&self, count: Option<(TenantNumber, Vec<u8>)>) -> Option<ReadIndex> {
        self.node.request_read_index(self.shard(), count).await
    }

    /// True if the reads so far may have missed entries of this position.
    pub fn is_behind(&self, index: &ReadIndex) -> bool {
        self.position < index.position
    }

    /// Waits until the replica has applied the commit position, and adopts the leader's time.
    pub async fn catch_up(&mut self, index: &ReadIndex) -> Option<()> {
        let records = self.shard.read_at(index.position).await.ok()?;
        self.run.replica()?.confirmed.set((records, index.time)).ok()?;
        self.position = index.position;
        Some(())
    }

    /// Ends the read. If it may have seen entries after the commit position, it waits until the
    /// leader has applied them. A later read at the leader could otherwise return older records.
    pub async fn finish(self) -> Option<()> {
        if self.shard.visible_position() > self.position {
            self.node.request_read_index(self.shard(), None).await?;
        }
        self.node.read_batches.served.increment(1);
        Some(())
    }
}
