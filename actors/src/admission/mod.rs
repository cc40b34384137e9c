//! Admission of commands to the log. Each command passes the actor of its tenant, which owns the tenant's [`WriteQueue`].
//! The tenants of a shard share one [`Budget`].
//!
//! Invariant: there is no other way to the log. `ShardHandle::write` needs a [`Grant`], which only a queue can obtain.

mod budget;
mod costs;
mod queue;
#[cfg(test)]
mod tests;
mod wakeup;

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use janua_services::fair::Party;
use janua_state::frame::capability::registry;
use janua_state::frame::command::{Outcome, Proposal};
use janua_state::frame::priority::Priority;
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

pub(crate) use self::budget::{Budget, Grant};
pub(crate) use self::queue::WriteQueue;
use crate::error::RequestError;
use crate::replica_reads::scope;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;
use crate::tenant::{Mailbox, TenantMessage};

/// Delay before a command that must not fail tries a full queue again.
const PAUSE: Duration = Duration::from_millis(100);

/// Limits of the admission.
#[derive(Debug, Clone, Copy)]
pub struct AdmissionOptions {
    /// Time of `apply` that a shard may have in flight, beyond that which covers its commits.
    pub backlog: Duration,
    /// Maximum size of the waiting commands of one tenant and priority.
    pub queue_bytes: usize,
}

impl Default for AdmissionOptions {
    fn default() -> Self {
        Self { backlog: Duration::from_millis(20), queue_bytes: 8 << 20 }
    }
}

/// Place of a command in the queue of its tenant.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Ticket {
    pub party: Party,
    /// Replaces the priority of the command's type.
    pub priority: Option<Priority>,
    /// True if a full queue delays the command instead of rejecting it. This always holds for a revocation.
    pub waits_if_full: bool,
}

/// A command on its way to the log.
///
/// Invariant: a submission that is dropped before its admission returns to its proposer, also from the mailbox of a failed
/// actor. It has then had no effect, so a repetition is safe even without an operation id.
pub(crate) struct Submission {
    name: &'static str,
    party: Party,
    priority: Priority,
    /// Size of the encoded command.
    bytes: usize,
    submitted: Instant,
    content: Option<(Box<Proposal>, oneshot::Sender<WriteResult>)>,
}

/// Reply of a tenant's actor to a submission.
enum WriteResult {
    Admitted(Result<Outcome, RequestError>),
    QueueFull(Box<Proposal>),
    ActorStopped(Box<Proposal>),
}

impl Submission {
    fn is_cancelled(&self) -> bool {
        self.content.as_ref().is_none_or(|(_, reply)| reply.is_closed())
    }

    fn send_back(&mut self, reason: fn(Box<Proposal>) -> WriteResult) {
        if let Some((proposal, reply)) = self.content.take() {
            drop(reply.send(reason(proposal)));
        }
    }
}

impl Drop for Submission {
    fn drop(&mut self) {
        self.send_back(WriteResult::ActorStopped);
    }
}

impl LocalNode {
    /// The ticket of the current sender for a proposal.
    pub(crate) fn ticket(&self, proposal: &Proposal) -> Ticket {
        let party = self.party(proposal.tenant, proposal.authorization.organization);
        Ticket { party, priority: None, waits_if_full: false }
    }

    /// Passes the proposal of a stream, a job or another node to the actor of its tenant. A full queue delays it.
    pub(crate) fn write<'a>(
        &'a self,
        shard: &'a ShardHandle,
        proposal: Proposal,
        ticket: Ticket,
    ) -> BoxFuture<'a, Result<Outcome, RequestError>> {
        Box::pin(async move {
            let mailbox = self.mailboxes.of(shard, proposal.tenant);
            mailbox.write(proposal.into(), Ticket { waits_if_full: true, ..ticket }).await
        })
    }
}

impl Mailbox {
    /// Passes a proposal to the tenant's actor, and returns its outcome. If the caller is cancelled, a waiting proposal is
    /// dropped, and an admitted one continues.
    pub(crate) async fn write(
        self: &Arc<Self>,
        mut proposal: Box<Proposal>,
        ticket: Ticket,
    ) -> Result<Outcome, RequestError> {
        if scope::covers(self.shard.id()) {
            return Err(self.shard.not_leader());
        }
        let command = registry().command(&proposal.command.name)?;
        let priority = ticket.priority.unwrap_or(Priority::of(command, &proposal.authorization));
        let (submitted, mut stopped) = (Instant::now(), None);
        loop {
            let actor = match self.actor() {
                Some(actor) if stopped.is_none() => actor,
                // Boxed to keep the futures of all requests small.
                _ => Box::pin(self.wait_for_actor(stopped)).await?,
            };
            let (id, (reply, result)) = (actor.get_id(), oneshot::channel());
            let submission = Submission {
                name: command.name,
                party: ticket.party,
                priority,
                bytes: proposal.command.content.len(),
                submitted,
                content: Some((proposal, reply)),
            };
            // A reference to a stopped actor could keep the message in its mailbox.
            drop((actor.cast(TenantMessage::Write(submission)), actor));
            let result =
                result.await.map_err(|_| self.shard.outcome_unknown("a write has panicked"))?;
            proposal = match result {
                WriteResult::Admitted(outcome) => return outcome,
                WriteResult::ActorStopped(_) if stopped.is_some() => return Err(self.failure()),
                WriteResult::ActorStopped(proposal) => {
                    stopped = Some(id);
                    proposal
                }
                WriteResult::QueueFull(proposal) => {
                    if !ticket.waits_if_full && priority != Priority::Revocation {
                        metrics::counter!("janua_pool_rejected_total", "pool" => "log")
                            .increment(1);
                        return Err(RequestError::Overloaded {
                            retry_after: Duration::from_secs(1),
                        });
                    }
                    tokio::time::sleep(PAUSE).await;
                    proposal
                }
            };
        }
    }
}
