//! The one way of a command to the log, for any tenant or shard.
//!
//! Invariant: a command is sent again only with a key, under which the log records its outcome. It then takes effect once,
//! whatever its `apply` does. A node without peers loses no reply, so it needs no key and stores no record.

use std::collections::BTreeSet;
use std::sync::Arc;

use janua_base::ids::{ShardId, TenantNumber};
use janua_state::frame::command::{Command, Outcome, Proposal, Rejection};
use janua_state::frame::idempotency::Retention;
use janua_state::frame::residence::Residence;
use janua_state::identity::tenants::Erase;
use tokio::time::{Instant, sleep};

use super::{keys, loss};
use crate::admission::{Billing, Ticket};
use crate::error::RequestError;
use crate::gateway::remote::{PAUSE, TIMEOUT};
use crate::request::run::Run;
use crate::routing::Leader;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;
use crate::tenant::Mailbox;

/// The records that a command changes. A tenant's number stands for that tenant, and a shard for the shard's own records.
#[derive(Debug, Clone, Copy)]
pub struct Destination {
    pub(super) tenant: TenantNumber,
    /// `None` follows the tenant's route, also during a move.
    shard: Option<ShardId>,
}

impl Destination {
    /// The copy of a tenant in one shard, whatever the tenant's route is.
    pub(crate) fn copy(tenant: TenantNumber, shard: ShardId) -> Self {
        Self { tenant, shard: Some(shard) }
    }

    pub(super) fn shard(self, node: &LocalNode) -> Result<&ShardHandle, RequestError> {
        match self.shard {
            Some(shard) => Ok(node.shards.get(shard).ok_or(Rejection::NotFound)?),
            None => Ok(node.shards.of(self.tenant)),
        }
    }

    /// True if the command has to follow its tenant, or wait for the end of a freeze.
    fn has_moved(self, outcome: &Outcome) -> bool {
        self.shard.is_none() && outcome.result == Err(Rejection::TenantMoving)
    }
}

impl From<TenantNumber> for Destination {
    fn from(tenant: TenantNumber) -> Self {
        Self { tenant, shard: None }
    }
}

impl From<ShardId> for Destination {
    fn from(shard: ShardId) -> Self {
        Self::copy(TenantNumber::CLUSTER, shard)
    }
}

impl From<&ShardHandle> for Destination {
    fn from(shard: &ShardHandle) -> Self {
        shard.id().into()
    }
}

/// The data that accompanies a proposal on this node.
pub(super) struct Envelope<'a> {
    pub destination: Destination,
    /// The run of the request whose context the command has. The command is one of its effects.
    pub owner: Option<&'a Run>,
    /// Set if the proposer expects this node to lead. Only a run with an effect then looks for another leader. Any other
    /// request starts again there, and background work ends.
    pub mailbox: Option<&'a Arc<Mailbox>>,
    pub ticket: Ticket,
}

impl LocalNode {
    /// Sends a proposal to the actor of its tenant at the leader, and returns its outcome.
    pub(super) async fn send(
        &self,
        envelope: Envelope<'_>,
        proposal: &mut Proposal,
    ) -> Result<Outcome, RequestError> {
        let Envelope { destination, owner, mailbox, mut ticket } = envelope;
        let run = owner.cloned().or_else(Run::current);
        if let Some(run) = &run {
            let has_effects = run.has_effects();
            owner.map_or_else(|| run.require_no_missed_leader(), Run::begin_effect)?;
            // A client could not repeat the request: a provider accepts its code only once.
            ticket.waits_if_full |= has_effects;
            if has_effects || run.attempt().is_some() {
                self.add_key(proposal, owner);
            }
        }
        let has_other_effects =
            || run.as_ref().is_some_and(|run| run.effects() > usize::from(owner.is_some()));

        let mut is_unknown = false;
        let mut written = None;
        if let Some(mailbox) = mailbox {
            match mailbox.write(self, Box::new(proposal.clone()), ticket).await {
                Ok(outcome) if destination.has_moved(&outcome) => {}
                Err(RequestError::NotLeader(_)) if has_other_effects() => {}
                Err(RequestError::OutcomeUnknown { .. }) if can_repeat(proposal) => {
                    is_unknown = true
                }
                result => written = Some(result),
            }
        }
        let mut written = match written {
            Some(written) => written,
            None => {
                self.add_key(proposal, owner);
                // Boxed to keep the futures of all other writes small.
                Box::pin(self.send_to_leader(destination, proposal, ticket, &mut is_unknown)).await
            }
        };
        if loss::drops(&written) && can_repeat(proposal) {
            is_unknown = true;
            written =
                Box::pin(self.send_to_leader(destination, proposal, ticket, &mut is_unknown)).await;
        }

        if let (Some(owner), Err(error)) = (owner, &written)
            && !is_unknown
            && !matches!(error, RequestError::OutcomeUnknown { .. })
        {
            owner.cancel_effect();
        }
        written
    }

    /// Gives a proposal the key with which it can be sent again, unless it has one, or this node has no peers.
    pub(super) fn add_key(&self, proposal: &mut Proposal, owner: Option<&Run>) {
        if can_repeat(proposal) {
            return;
        }
        let step = owner.and_then(|run| run.next_step(&proposal.command));
        let digest = step.or_else(|| Some(self.gateway.get()?.operation()?.key()));
        proposal.idempotency_keys.extend(digest.map(keys::of_node));
    }

    /// Sends a proposal to whichever node leads, until its outcome is known. `is_unknown` is true once any try may have had an
    /// effect.
    async fn send_to_leader(
        &self,
        destination: Destination,
        proposal: &Proposal,
        mut ticket: Ticket,
        is_unknown: &mut bool,
    ) -> Result<Outcome, RequestError> {
        let deadline = Instant::now() + TIMEOUT;
        let mut contacted = BTreeSet::new();
        loop {
            if *is_unknown {
                // The first try may have used up a budget. A refusal would then deny a command that has succeeded.
                ticket = Ticket { billing: Billing::Free, waits_if_full: true, ..ticket };
            }
            let shard = destination.shard(self)?;
            let written = match self.find_leader_before(deadline, shard, &mut contacted).await? {
                // A waiting write must not fill the log with rejected entries.
                Leader::Local if destination.shard.is_none() && is_frozen(shard, proposal)? => {
                    Ok(Outcome::new(Err(Rejection::TenantMoving)))
                }
                Leader::Local => self.write(shard, proposal.clone(), ticket).await,
                Leader::Remote { node, .. } => {
                    self.write_remotely(node, shard, proposal, ticket, deadline).await
                }
            };
            // The record of the outcome lasts only a minute.
            let is_late = Instant::now() >= deadline;
            match written {
                Err(RequestError::NotLeader(_)) if is_late => {
                    return Err(RequestError::unavailable("the shard has no leader"));
                }
                written if is_late => return written,
                Ok(outcome) if destination.has_moved(&outcome) => contacted.clear(),
                Err(RequestError::NotLeader(_)) => {}
                Err(RequestError::OutcomeUnknown { .. }) if can_repeat(proposal) => {
                    *is_unknown = true
                }
                written => return written,
            }
            sleep(PAUSE).await;
        }
    }
}

/// True if a second `apply` of the proposal returns the first outcome.
///
/// Decision: the erasure of a tenant is repeated without a key. Its next step would delete the record, and the record of
/// its last step would remain for ever.
fn can_repeat(proposal: &Proposal) -> bool {
    proposal.idempotency_keys.iter().any(|key| key.retention == Retention::Node)
        || proposal.command.name == Erase::NAME
}

/// True if this node's replica shows that the shard accepts no write of the tenant.
fn is_frozen(shard: &ShardHandle, proposal: &Proposal) -> Result<bool, RequestError> {
    let Ok(records) = shard.follow() else { return Ok(false) };
    Ok(!Residence::load(&records, proposal.tenant)?.is_writable())
}
