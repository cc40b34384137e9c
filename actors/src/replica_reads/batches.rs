//! Batches of messages from a replica to its leader. Each shard has one message in flight,
//! and the requests that arrive meanwhile share the next one. Messages to a distant leader overlap,
//! so that a request does not wait for a second round trip.
//!
//! Invariant: a request uses only the reply to a message that was sent after its arrival. The commit position
//! in an earlier reply could lack a logout that had already returned, and the replica would accept the
//! session.
//!
//! Decision: a message costs the leader as much as several local requests, so a busy replica fills
//! it. After a reply it waits briefly for as many requests as were in progress. A single client
//! never waits for others.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use janua_base::codec;
use janua_base::ids::{ApiKeyId, ShardId, TenantNumber};
use janua_base::task;
use janua_base::timestamp::Timestamp;
use janua_state::identity::users::Activity;
use metrics::Counter;
use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot};
use tokio::time::{sleep, timeout};

use super::ReadIndex;
use super::leader::{Reply, Request};
use crate::gateway::Kind;
use crate::gateway::distance::{DISTANT, extend};
use crate::runtime::LocalNode;

/// Number of requests with which a message is sent at once.
const FULL_BATCH: usize = 32;

/// Maximum time after a reply in which the next message waits for requests.
const MAX_DELAY: Duration = Duration::from_millis(1);

/// Maximum number of requests in a message, and of activities.
const MAX_BATCH: usize = 4_096;

/// Maximum number of messages to a distant leader within one round trip.
const MESSAGES_PER_ROUND_TRIP: u32 = 16;

/// Time limit for the reply of a leader that stays connected.
const REPLY_TIMEOUT: Duration = Duration::from_secs(5);

/// The next message of each shard.
pub(crate) struct ReadBatches {
    queues: Vec<Queue>,
    /// Number of requests that the replicas of this node have answered.
    pub(super) served: Counter,
}

#[derive(Default)]
struct Queue {
    state: Mutex<QueueState>,
    /// Notified when the batch has the expected size.
    filled: Notify,
}

#[derive(Default)]
struct QueueState {
    batch: Batch,
    /// Number of requests for which the batch waits.
    expected: usize,
    /// True while a task sends the batches.
    has_sender: bool,
}

#[derive(Default)]
struct Batch {
    request: Request,
    /// The waiting requests, in the order of their counts.
    waiting: Vec<oneshot::Sender<ReadIndex>>,
}

/// The leader that receives a message.
#[derive(Clone, Copy)]
struct Recipient {
    peer: u64,
    term: u64,
    round_trip: Duration,
}

impl ReadBatches {
    pub fn new(shards: usize) -> Self {
        let queues = (0..shards).map(|_| Queue::default()).collect();
        Self { queues, served: metrics::counter!("janua_replica_reads_total") }
    }

    fn queue(&self, shard: ShardId) -> &Queue {
        &self.queues[usize::from(shard.0)]
    }
}

impl Queue {
    /// Takes the next batch. If there is none, the sending task has to end.
    fn take(&self) -> Option<Batch> {
        let mut state = self.state.lock();
        state.has_sender = !state.batch.request.is_empty();
        state.has_sender.then(|| std::mem::take(&mut state.batch))
    }

    /// Expects as many requests as are in progress: those that wait, and those that are answered now.
    fn expect_successors(&self, answered: usize) {
        let mut state = self.state.lock();
        state.expected = FULL_BATCH.min(state.batch.waiting.len() + answered);
    }

    fn is_filled(&self) -> bool {
        let state = self.state.lock();
        state.batch.waiting.len() >= state.expected
    }

    async fn wait_until_filled(&self) {
        while !self.is_filled() {
            self.filled.notified().await;
        }
    }
}

impl LocalNode {
    /// Requests the commit position of a shard with the next message.
    pub(crate) async fn request_read_index(
        self: &Arc<Self>,
        shard: ShardId,
        count: Option<(TenantNumber, Vec<u8>)>,
    ) -> Option<ReadIndex> {
        let (sender, reply) = oneshot::channel();
        self.add_to_batch(shard, |batch| {
            if batch.waiting.len() < MAX_BATCH {
                let (tenant, count) = count.unzip();
                batch.request.tenants.extend(tenant);
                batch.request.counts.push(count);
                batch.waiting.push(sender);
            }
        });
        reply.await.ok()
    }

    /// Sends an activity with the next message. Returns false if that is full.
    pub(super) fn send_activity(
        self: &Arc<Self>,
        tenant: TenantNumber,
        activity: Activity,
    ) -> bool {
        self.add_to_batch(self.shards.shard_of(tenant), |batch| {
            let has_room = batch.request.activity.len() < MAX_BATCH;
            if has_room {
                batch.request.activity.push((tenant, activity));
            }
            has_room
        })
    }

    /// Sends the last uses of API keys with the next message.
    pub(crate) fn send_key_uses(
        self: &Arc<Self>,
        tenant: TenantNumber,
        uses: Vec<(ApiKeyId, Timestamp)>,
    ) {
        let shard = self.shards.shard_of(tenant);
        self.add_to_batch(shard, |batch| batch.request.key_uses.push((tenant, uses)));
    }

    fn add_to_batch<T>(self: &Arc<Self>, shard: ShardId, add: impl FnOnce(&mut Batch) -> T) -> T {
        let queue = self.read_batches.queue(shard);
        let mut state = queue.state.lock();
        let added = add(&mut state.batch);
        let had_sender = std::mem::replace(&mut state.has_sender, true);
        let has_filled = state.batch.waiting.len() == state.expected;
        drop(state);
        if !had_sender {
            let node = self.clone();
            let send = move || node.clone().send_batches(shard);
            task::named("replica reads").spawn_restarting(send).detach();
        } else if has_filled {
            queue.filled.notify_one();
        }
        added
    }

    /// Sends one batch after the other, until none is left. Without a reply, the requests of a batch
    /// are forwarded.
    async fn send_batches(self: Arc<Self>, shard: ShardId) {
        let queue = self.read_batches.queue(shard);
        while let Some(batch) = queue.take() {
            let Some(leader) = self.responsive_leader(shard) else { continue };
            if leader.round_trip < DISTANT {
                self.send_batch(shard, leader, batch).await;
                timeout(MAX_DELAY, queue.wait_until_filled()).await.ok();
            } else {
                let node = self.clone();
                let send = async move { node.send_batch(shard, leader, batch).await };
                task::named("replica reads").spawn(send).detach();
                sleep(DISTANT.max(leader.round_trip / MESSAGES_PER_ROUND_TRIP)).await;
            }
        }
    }

    fn responsive_leader(&self, shard: ShardId) -> Option<Recipient> {
        let gateway = self.gateway.get()?;
        let (term, peer) = self.leader_of(shard)?;
        let round_trip = gateway.round_trip(peer);
        gateway.is_responsive(peer).then_some(Recipient { peer, term, round_trip })
    }

    async fn send_batch(&self, shard: ShardId, leader: Recipient, batch: Batch) {
        let Batch { request, waiting } = batch;
        let Some((leader, reply)) = self.call_leader(shard, leader, request).await else { return };
        self.read_batches.queue(shard).expect_successors(waiting.len());
        let Reply { position, time, verdicts } = reply;
        for (sender, verdict) in waiting.into_iter().zip(verdicts) {
            // The client may have disconnected.
            drop(sender.send(ReadIndex { position, time, leader: leader.clone(), verdict }));
        }
    }

    /// Returns the name of the leader and its reply. It waits as long as for a forwarded request,
    /// because the leader may already have counted the requests.
    async fn call_leader(
        &self,
        shard: ShardId,
        leader: Recipient,
        request: Request,
    ) -> Option<(Bytes, Reply)> {
        let gateway = self.gateway.get()?;
        let Recipient { peer, term, round_trip } = leader;
        let within = extend(REPLY_TIMEOUT, round_trip);
        let visible = self.shards.get(shard)?.visible_position();
        let message = codec::encode(&(shard, visible, request)).ok()?;
        let call = gateway.call(peer, Kind::ReadIndex, message.into(), Bytes::new(), within);
        let reply = tokio::select! {
            biased;
            reply = call => reply.ok()?,
            () = self.wait_for_new_leader(shard, peer, term) => return None,
            () = gateway.wait_for_silence(peer) => return None,
        };
        Some((gateway.name_of(peer).into(), codec::decode(&reply.bytes).ok()?))
    }
}
