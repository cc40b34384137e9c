//! The actor of one tenant. It admits the tenant's commands to the log, and limits concurrent requests that would
//! conflict. It also supervises the session actors, and writes the last activity of their sessions.
//!
//! Invariant: no message handler awaits anything; slow work runs in a task. The actor handles one message at a
//! time, so a handler that waited for Raft would delay every other write of the tenant.

use std::sync::Arc;

use janua_base::ids::TenantNumber;
use janua_base::task::{self, Task};
use janua_state::identity::users::Activity;
use ractor::{Actor, ActorProcessingErr, ActorRef, SupervisionEvent};
use tokio::sync::oneshot;

use super::Mailbox;
use super::activity::{self, ActivityBuffer};
use super::concurrency::{ConcurrencyLimits, LimitKey, PermitSender};
use crate::admission::{Submission, WriteQueue};
use crate::runtime::LocalNode;
use janua_base::payer::Party;

/// Messages to the tenant's actor.
pub(crate) enum TenantMessage {
    /// Adds a command to the queue.
    Write(Submission),
    /// Proposes more queued commands, because earlier ones have finished or the shard has capacity for this tenant.
    AdvanceWrites,
    /// Requests a permit of a concurrency limit, for example for a login attempt on one account.
    RequestPermit {
        key: LimitKey,
        /// Maximum number of concurrent requests with the key.
        max: usize,
        sender: Party,
        /// Channel for the permit, or for an error if too many requests are waiting.
        permit: PermitSender,
    },
    /// A request has returned its permit.
    ReturnPermit(LimitKey),
    /// A session was used.
    RecordActivity(Activity),
    /// Writes the buffered activity. The timer sends `None`; a node that is stopping sends a channel, and waits on
    /// it.
    WriteActivity(Option<oneshot::Sender<()>>),
}

/// Local message: it is never sent to other nodes.
impl ractor::Message for TenantMessage {}

pub(crate) struct TenantActor;

pub(crate) struct State {
    node: Arc<LocalNode>,
    tenant: TenantNumber,
    writes: WriteQueue,
    limits: ConcurrencyLimits,
    activity: ActivityBuffer,
    /// Task of the latest write of activity.
    ///
    /// Invariant: at most one write runs at a time. Activity can arrive faster than Raft stores it. The buffer has
    /// a size limit, but a growing number of tasks would use memory without any limit.
    writing: Option<Task>,
}

impl State {
    fn is_writing(&self) -> bool {
        self.writing.as_ref().is_some_and(|writing| !writing.is_finished())
    }
}

impl Actor for TenantActor {
    type Msg = TenantMessage;
    type State = State;
    type Arguments = (Arc<LocalNode>, Arc<Mailbox>);

    async fn pre_start(
        &self,
        myself: ActorRef<TenantMessage>,
        (node, mailbox): Self::Arguments,
    ) -> Result<State, ActorProcessingErr> {
        mailbox.replace(Some(myself.clone()));
        let writes = WriteQueue::new(node.clone(), mailbox.shard.clone(), myself);
        let limits = ConcurrencyLimits::default();
        let activity = ActivityBuffer::default();
        Ok(State { node, tenant: mailbox.tenant, writes, limits, activity, writing: None })
    }

    async fn handle(
        &self,
        myself: ActorRef<TenantMessage>,
        message: TenantMessage,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            TenantMessage::Write(submission) => state.writes.submit(submission),
            TenantMessage::AdvanceWrites => state.writes.advance(),
            TenantMessage::RequestPermit { key, max, sender, permit } => {
                state.limits.enter(key, max, sender, permit, &myself);
            }
            TenantMessage::ReturnPermit(key) => state.limits.leave(&key, &myself),
            TenantMessage::RecordActivity(activity) => {
                // Only the first activity in the buffer starts the timer. The later ones are written with it.
                if state.activity.add(activity) {
                    myself.send_after(activity::DELAY, || TenantMessage::WriteActivity(None));
                }
            }
            TenantMessage::WriteActivity(None) if state.is_writing() => {
                myself.send_after(activity::DELAY, || TenantMessage::WriteActivity(None));
            }
            TenantMessage::WriteActivity(done) => {
                let written = state.activity.write(state.node.clone(), state.tenant);
                let previous = state.writing.take();
                let writing = task::named("session activity").spawn(async move {
                    // The previous write can still be running only when the node is stopping.
                    if let Some(previous) = previous {
                        let _ = previous.await;
                    }
                    written.await;
                    if let Some(done) = done {
                        let _ = done.send(());
                    }
                });
                state.writing = Some(writing.continue_on_drop());
            }
        }
        Ok(())
    }

    /// Records the failure of a session actor. The default handler would stop the tenant's actor too. No restart is
    /// needed, because the session's next request starts a new actor.
    async fn handle_supervisor_evt(
        &self,
        _: ActorRef<TenantMessage>,
        event: SupervisionEvent,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        if let SupervisionEvent::ActorFailed(_, error) = event {
            task::record_actor_failure("session", format!("{error} (tenant {})", state.tenant));
        }
        Ok(())
    }
}
