//! Admission of commands to the log. Each command passes the actor of its tenant, which owns the tenant's [`WriteQueue`].
//! The tenants of a shard share one [`Capacity`], and the actor charges each command to the [`Budgets`] of its payer.
//!
//! Invariant: no command of a tenant bypasses admission: `ShardHandle::write` needs a [`Grant`], which only a
//! queue can obtain. Entries cannot be reordered once they are in the log, so an import that skipped the
//! queue would delay the logins of every tenant in the shard.

mod budgets;
mod capacity;
mod costs;
mod queue;
#[cfg(test)]
mod tests;
mod wakeup;

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use janua_base::payer::Payer;
use janua_base::space::SpaceState;
use janua_state::composition::state_machine;
use janua_state::frame::authorization::Principal;
use janua_state::frame::capability::registry;
use janua_state::frame::command::{Class, Outcome, Proposal};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

pub(crate) use self::budgets::Budgets;
use self::budgets::Charge;
pub(crate) use self::capacity::{Capacity, Grant};
pub(crate) use self::queue::WriteQueue;
use crate::error::RequestError;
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
    /// Maximum size of the waiting commands of one tenant and class.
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
    pub payer: Payer,
    pub billing: Billing,
    /// True if the command reaches the log only if it has an effect.
    pub needs_effect: bool,
    /// True if a full queue delays the command instead of rejecting it. This always holds for a logout or a removal.
    pub waits_if_full: bool,
}

/// The way in which the budgets of its payer apply to a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Billing {
    /// They pay, and may refuse it.
    Limited,
    /// They pay. The command belongs to work that was admitted earlier.
    Charged,
    /// They do not apply. The command stores nothing that lasts, such as a refresh.
    Free,
}

impl Ticket {
    /// The ticket for a command that no budget refuses, and that waits for a full queue.
    pub fn admitted(payer: Payer) -> Self {
        Self { payer, billing: Billing::Charged, needs_effect: false, waits_if_full: true }
    }
}

/// A command on its way to the log.
///
/// Invariant: a submission that is dropped before its admission returns to its proposer, also from the mailbox of a failed
/// actor. It has then had no effect, so a repetition is safe even without an operation id.
pub(crate) struct Submission {
    name: &'static str,
    payer: Payer,
    class: Class,
    /// Size of the encoded command.
    bytes: usize,
    submitted: Instant,
    charge: Option<Charge>,
    content: Option<(Box<Proposal>, oneshot::Sender<WriteResult>)>,
}

/// A submission that was not admitted.
type Returned = (Box<Proposal>, Option<Charge>);

/// Reply of a tenant's actor to a submission.
enum WriteResult {
    Admitted(Result<Outcome, RequestError>),
    QueueFull(Returned),
    ActorStopped(Returned),
}

impl Submission {
    fn is_cancelled(&self) -> bool {
        self.content.as_ref().is_none_or(|(_, reply)| reply.is_closed())
    }

    fn send_back(&mut self, reason: fn(Returned) -> WriteResult) {
        if let Some((proposal, reply)) = self.content.take() {
            drop(reply.send(reason((proposal, self.charge.take()))));
        }
    }
}

impl Drop for Submission {
    fn drop(&mut self) {
        self.send_back(WriteResult::ActorStopped);
    }
}

impl LocalNode {
    /// The ticket of the current payer for a proposal that no budget refuses.
    pub(crate) fn ticket(&self, proposal: &Proposal) -> Ticket {
        Ticket::admitted(self.payer_of_command(proposal.tenant, &proposal.authorization))
    }

    /// Passes a proposal to the actor of its tenant on this node.
    pub(crate) fn write<'a>(
        &'a self,
        shard: &'a ShardHandle,
        proposal: Proposal,
        ticket: Ticket,
    ) -> BoxFuture<'a, Result<Outcome, RequestError>> {
        Box::pin(async move {
            let mailbox = self.mailboxes.of(shard, proposal.tenant);
            mailbox.write(self, proposal.into(), ticket).await
        })
    }
}

impl Mailbox {
    /// Passes a proposal to the tenant's actor, and returns its outcome. If the caller is cancelled, a waiting proposal is
    /// dropped, and an admitted one continues.
    pub(crate) async fn write(
        self: &Arc<Self>,
        node: &LocalNode,
        mut proposal: Box<Proposal>,
        ticket: Ticket,
    ) -> Result<Outcome, RequestError> {
        let command = registry().command(&proposal.command.name)?;
        let class = command.class;
        let principal = proposal.authorization.principal;
        let is_free = ticket.billing == Billing::Free;
        let mut charge = if is_free {
            None
        } else {
            node.charge_command(command.name, ticket.payer, principal, class)
        };
        let mut needs_effect = ticket.needs_effect;
        if let Some(charge) = charge
            .as_ref()
            .filter(|_| ticket.billing == Billing::Limited && principal != Principal::System)
        {
            match charge.require_room(node, &proposal.authorization) {
                Err(_) if class.ends_access() => needs_effect = true,
                Err(rejection) => return Ok(Outcome::new(Err(rejection))),
                Ok(()) => {}
            }
        }
        charge.iter_mut().for_each(|charge| charge.reserve(proposal.command.content.len()));
        proposal.disk = self.shard.disk_state(proposal.proposed);
        // A rejected command must not use the reserve. The cluster needs entries without effect, such as that of its time.
        if needs_effect || (proposal.disk != SpaceState::Normal && principal != Principal::System) {
            let records = self.shard.read().await?;
            if let Some(outcome) = state_machine::outcome_without_effect(&records, &proposal)? {
                return Ok(outcome);
            }
        }
        node.meters.count_write(self.tenant);
        let submitted = Instant::now();
        let mut failed = None;
        loop {
            let actor = match self.actor() {
                Some(actor) if failed.is_none() => actor,
                // Boxed to keep the futures of all requests small.
                _ => Box::pin(self.wait_for_actor(failed)).await?,
            };
            let id = actor.get_id();
            let (reply, result) = oneshot::channel();
            let submission = Submission {
                name: command.name,
                payer: ticket.payer,
                class,
                bytes: proposal.command.content.len(),
                submitted,
                charge: charge.take(),
                content: Some((proposal, reply)),
            };
            // A reference to a stopped actor could keep the message in its mailbox.
            drop((actor.cast(TenantMessage::Write(submission)), actor));
            let result =
                result.await.map_err(|_| self.shard.outcome_unknown("a write has panicked"))?;
            (proposal, charge) = match result {
                WriteResult::Admitted(outcome) => return outcome,
                // The end of a term is no failure. The leadership may leave and return twice while a command waits.
                WriteResult::ActorStopped(returned) if self.is_fenced(id) => returned,
                WriteResult::ActorStopped(_) if failed.is_some() => return Err(self.failure()),
                WriteResult::ActorStopped(returned) => {
                    failed = Some(id);
                    returned
                }
                WriteResult::QueueFull(returned) => {
                    if !ticket.waits_if_full && !class.ends_access() {
                        metrics::counter!("janua_pool_rejected_total", "pool" => "log")
                            .increment(1);
                        return Err(RequestError::Overloaded {
                            retry_after: Duration::from_secs(1),
                        });
                    }
                    tokio::time::sleep(PAUSE).await;
                    returned
                }
            };
        }
    }
}
