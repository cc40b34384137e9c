//! Waiting commands of one tenant, and those in flight. They are state of the tenant's actor; no function here waits.
//!
//! Invariant: a command holds its grant (its share of the shard's capacity) until its outcome is known, even
//! if its client disconnects or the actor fails. The entry is applied anyway, so a client could otherwise
//! exceed its share by cancelling each request.
//!
//! Invariant: a cancelled command is not admitted. A late first attempt could otherwise undo a change that followed its
//! retry.

use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use janua_base::task;
use janua_services::fair::FairQueue;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{Class, Proposal};
use metrics::Histogram;
use ractor::ActorRef;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::coop::unconstrained;

use super::capacity::{Grant, Window};
use super::costs::{CostKey, Costs};
use super::wakeup::Wakeup;
use super::{Submission, WriteResult};
use crate::error::RequestError;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;
use crate::tenant::TenantMessage;

/// Memory of a waiting command beside its content.
const OVERHEAD_BYTES: usize = 2048;

/// Wait after which the time and the authority of a proposal are outdated.
const NOTABLE_WAIT: Duration = Duration::from_millis(1);

/// Commands of one tenant.
pub(crate) struct WriteQueue {
    node: Arc<LocalNode>,
    shard: ShardHandle,
    lanes: [Lane; Class::ALL.len()],
    in_flight: FuturesUnordered<BoxFuture<'static, Completion>>,
    costs: Costs,
    wakeup: Arc<Wakeup>,
}

/// Commands of one class.
struct Lane {
    /// The command that is admitted next.
    next: Option<Submission>,
    /// Its place among the tenants of the shard.
    turn: Option<oneshot::Receiver<Grant>>,
    /// The commands behind it.
    waiting: FairQueue<Submission>,
    window: Option<Window>,
    waits: Histogram,
}

/// End of a command in flight.
struct Completion {
    class: Class,
    key: CostKey,
    grant: Grant,
    apply_time: Option<Duration>,
}

impl WriteQueue {
    pub fn new(node: Arc<LocalNode>, shard: ShardHandle, actor: ActorRef<TenantMessage>) -> Self {
        let lanes = Class::ALL.map(|class| Lane {
            next: None,
            turn: None,
            waiting: FairQueue::new(1),
            window: None,
            waits: metrics::histogram!("janua_admission_wait_seconds", "class" => class.name()),
        });
        let in_flight = FuturesUnordered::new();
        let costs = Costs::default();
        Self { node, shard, lanes, in_flight, costs, wakeup: Wakeup::new(actor) }
    }

    /// Adds a command. A full queue returns the newest commands of the party that occupies the most of it.
    pub fn submit(&mut self, submission: Submission) {
        let lane = &mut self.lanes[submission.class as usize];
        if lane.next.is_none() {
            lane.next = Some(submission);
            return self.advance();
        }
        let max = self.node.admission.queue_bytes;
        // The largest command must find room too.
        let size = (submission.bytes + OVERHEAD_BYTES).min(max / 2);
        lane.waiting.push_sized(submission.payer, submission, size);
        while let Some(mut surplus) = lane.waiting.shed(max) {
            surplus.send_back(WriteResult::QueueFull);
        }
    }

    /// Admits the commands that have room, and completes those that were applied.
    pub fn advance(&mut self) {
        self.wakeup.clone().run(|context| {
            loop {
                for class in Class::ALL {
                    self.admit(class, context);
                }
                if !self.complete(context) {
                    break;
                }
            }
        });
    }

    fn admit(&mut self, class: Class, context: &mut Context<'_>) {
        let lane = &mut self.lanes[class as usize];
        while let Some(next) = lane.next.take().or_else(|| lane.waiting.pop()) {
            if next.is_cancelled() {
                continue;
            }
            let window =
                lane.window.get_or_insert_with(|| self.shard.capacity().open_window(class));
            let cost = self.costs.estimate(&next);
            let now = Instant::now();
            let granted = lane.turn.as_mut().and_then(|turn| turn.try_recv().ok());
            let granted = granted.or_else(|| window.try_acquire(cost, now)).or_else(|| {
                let turn = lane.turn.get_or_insert_with(|| window.request_turn(cost));
                match unconstrained(turn).poll_unpin(context) {
                    Poll::Ready(grant) => grant.ok(),
                    Poll::Pending => None,
                }
            });
            let Some(mut grant) = granted else {
                lane.next = Some(next);
                return;
            };
            // The turn may be that of a cancelled command, which must not cost the tenant its place.
            grant.raise_to(cost);
            lane.turn = None;
            window.in_flight += grant.cost;
            let wait = now.duration_since(next.submitted);
            lane.waits.record(wait);
            let write = write(self.node.clone(), self.shard.clone(), next, grant, wait);
            // A forced yield would change the order of the commands.
            self.in_flight.push(unconstrained(write).boxed());
        }
        lane.turn = None;
        lane.window.take_if(|window| window.in_flight.is_zero());
    }

    /// Drives the commands in flight. Returns true if any has ended.
    fn complete(&mut self, context: &mut Context<'_>) -> bool {
        let before = self.in_flight.len();
        while let Poll::Ready(Some(completion)) = self.in_flight.poll_next_unpin(context) {
            if let Some(window) = &mut self.lanes[completion.class as usize].window {
                window.in_flight -= completion.grant.cost;
            }
            if let Some(apply_time) = completion.apply_time {
                self.costs.record(completion.key, apply_time);
            }
        }
        self.in_flight.len() < before
    }
}

/// The commands in flight outlive the actor, so that their requests receive the outcomes.
impl Drop for WriteQueue {
    fn drop(&mut self) {
        if !self.in_flight.is_empty()
            && let Ok(runtime) = Handle::try_current()
        {
            let mut in_flight = std::mem::take(&mut self.in_flight);
            let finish = async move { while in_flight.next().await.is_some() {} };
            task::named("pending writes").on(&runtime).spawn(finish).detach();
        }
    }
}

/// Writes an admitted command, and replies to its proposer.
async fn write(
    node: Arc<LocalNode>,
    shard: ShardHandle,
    mut submission: Submission,
    grant: Grant,
    wait: Duration,
) -> Completion {
    let mut apply_time = None;
    if let Some((mut proposal, mut reply)) = submission.content.take() {
        let outcome = async {
            if wait >= NOTABLE_WAIT {
                tokio::select! {
                    biased;
                    () = reply.closed() => return Err(RequestError::unavailable("cancelled")),
                    renewed = renew(&node, &mut proposal) => renewed?,
                }
            }
            let written = shard.write(&mut proposal, &grant).await?;
            apply_time = Some(written.apply_time);
            if let Some(charge) = submission.charge.take() {
                charge.settle(written.bytes, written.outcome.result.is_ok());
            }
            Ok(written.outcome)
        };
        let outcome = outcome.await;
        drop(reply.send(WriteResult::Admitted(outcome)));
    }
    Completion { class: submission.class, key: CostKey::of(&submission), grant, apply_time }
}

/// Updates a proposal that has waited.
///
/// Invariant: time in the queue does not extend a credential. `apply` checks sessions and keys at the time of
/// the proposal, so the old time would let a session pass that has expired meanwhile. `apply` cannot check an
/// administrator's role, so that happens here. A time in the future stays, so that the shard rejects it.
async fn renew(node: &Arc<LocalNode>, proposal: &mut Proposal) -> Result<(), RequestError> {
    if let Principal::Administrator { id, role, .. } = proposal.authorization.principal {
        Box::pin(node.require_role(id, role, proposal.tenant)).await?;
    }
    proposal.proposed = proposal.proposed.max(node.clock.now());
    Ok(())
}
