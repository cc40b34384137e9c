//! Proposals about nodes, sent to the leader of shard 0 from any node.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::space::SpaceState;
use janua_engine::link::Control;
use janua_engine::{Shard, Unavailable};
use janua_state::frame::authorization::Principal;
use janua_state::frame::capability;
use janua_state::frame::command::{Command, EncodedCommand, Outcome, Proposal, Rejection};
use janua_state::frame::decision::Decisions;
use janua_state::frame::event::Origin;
use janua_state::frame::outbox::Channel;
use tokio::time::{Instant, sleep};

use super::Inner;
use super::control::{ControlRequest, ControlResponse};
use super::recovery::RecoveryError;
use crate::replication;

/// Pause between attempts.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// Error of a proposal about nodes.
#[derive(Debug, thiserror::Error)]
pub enum ProposalError {
    /// A rule rejects the command.
    #[error("the change was rejected: {0:?}")]
    Rejected(Rejection),
    /// The proposal was not committed in time. It may still be applied.
    #[error("the change was not committed in time: {0}")]
    OutcomeUnknown(String),
}

impl From<StorageError> for ProposalError {
    fn from(error: StorageError) -> Self {
        Self::OutcomeUnknown(error.to_string())
    }
}

impl Inner {
    /// Proposes a command about nodes, and returns its reply.
    pub async fn propose<C: Command>(&self, command: &C) -> Result<C::Reply, ProposalError> {
        let outcome = self.propose_or_forward(EncodedCommand::new(command)?).await?;
        let content = outcome.result.map_err(ProposalError::Rejected)?;
        Ok(codec::decode(&content)?)
    }

    /// Proposes a command on this node, or on the leader of shard 0. All these
    /// commands may be applied twice.
    async fn propose_or_forward(&self, command: EncodedCommand) -> Result<Outcome, ProposalError> {
        let message = ControlRequest::Propose(command.clone());
        // The time suffices for a change of the leader.
        let deadline = Instant::now() + self.call_deadline() * 2;
        loop {
            let problem = match self.propose_exclusively(command.clone()).await {
                Ok(outcome) => return Ok(outcome),
                Err(unavailable) if unavailable.is_not_leader() => {
                    match self.forward(&unavailable, &message).await {
                        Ok(outcome) => return Ok(outcome),
                        Err(problem) => problem,
                    }
                }
                Err(unavailable) => unavailable.to_string(),
            };
            if Instant::now() >= deadline {
                return Err(ProposalError::OutcomeUnknown(problem));
            }
            sleep(RETRY_DELAY).await;
        }
    }

    /// Proposes a command on this node, while no node joins: a joining node must be counted.
    pub(super) async fn propose_exclusively(
        &self,
        command: EncodedCommand,
    ) -> Result<Outcome, Unavailable> {
        let _guard = self.proposal_lock.lock().await;
        let shard = self.shards.shard(ShardId(0));
        if !shard.is_leader() {
            let leader = shard.known_leader().max(self.link.leader_of(ShardId(0)));
            let leader = leader.map(|(_, leader)| leader).filter(|leader| *leader != self.me());
            return Err(Unavailable::not_leader(leader));
        }
        Ok(replication::write(shard, &mut self.proposal(command)).await?.outcome)
    }

    /// A proposal for the records of the cluster.
    pub(super) fn proposal(&self, command: EncodedCommand) -> Proposal {
        let (proposed, seed) = (self.stamp)();
        Proposal {
            tenant: TenantNumber::CLUSTER,
            proposed,
            seed,
            mail_channel: Channel::Mail,
            default_self_service: Default::default(),
            disk: SpaceState::Normal,
            proof_of_work: None,
            decisions: Decisions::default(),
            origin: Origin::default(),
            has_backend_address: false,
            authorization: Principal::System.into(),
            idempotency_keys: Vec::new(),
            attempt: None,
            secrets: None,
            command,
        }
    }

    async fn forward(
        &self,
        unavailable: &Unavailable,
        message: &ControlRequest,
    ) -> Result<Outcome, String> {
        let leader = unavailable.leader().ok_or_else(|| unavailable.to_string())?;
        let text = |problem: &dyn std::fmt::Display| format!("node {leader}: {problem}");
        let request = codec::encode(message).map_err(|error| text(&error))?;
        let answer = self.link.call(leader, &request, self.call_deadline()).await;
        match codec::decode(&answer.map_err(|error| text(&error))?) {
            Ok(ControlResponse::Outcome(outcome)) => Ok(*outcome),
            Ok(ControlResponse::Unavailable(problem) | ControlResponse::Rejected(problem)) => {
                Err(text(&problem))
            }
            Ok(_) => Err(text(&"unexpected type of response")),
            Err(error) => Err(text(&error)),
        }
    }

    /// Returns the function that answers control requests.
    pub fn control(inner: &Arc<Self>) -> Control {
        let inner = Arc::downgrade(inner);
        Arc::new(move |from, request| {
            let inner = inner.clone();
            async move {
                let response = match (inner.upgrade(), codec::decode::<ControlRequest>(&request)) {
                    (Some(inner), Ok(message)) if inner.understands(&message) => {
                        inner.answer(from, message).await
                    }
                    (None, _) => ControlResponse::Unavailable("the node is stopping".into()),
                    (Some(_), _) => {
                        ControlResponse::Rejected("the request is not supported".into())
                    }
                };
                codec::encode(&response).unwrap_or_default()
            }
            .boxed()
        })
    }

    /// Checks whether this node supports the command in a request.
    fn understands(&self, message: &ControlRequest) -> bool {
        match message {
            ControlRequest::Propose(command) => {
                command.since <= self.shards.data_versions().supported()
                    && capability::registry().command(&command.name).is_ok()
            }
            _ => true,
        }
    }

    async fn answer(&self, from: u64, message: ControlRequest) -> ControlResponse {
        match message {
            ControlRequest::Join { node, public_url } => self.admit_node(*node, &public_url).await,
            ControlRequest::Recover(lost) => self.recover(lost).await,
            ControlRequest::ReplaceOperatorToken(request) => {
                self.replace_operator_token(request).await
            }
            ControlRequest::Repair(step) => match self.repair(step).await {
                Ok(dispute) => ControlResponse::Dispute(dispute),
                Err(RecoveryError::Rejected(problem)) => ControlResponse::Rejected(problem),
                Err(error) => ControlResponse::Unavailable(error.to_string()),
            },
            _ if from == 0 => ControlResponse::Rejected("it is not a member".into()),
            ControlRequest::Propose(command) => match self.propose_exclusively(command).await {
                Ok(outcome) => ControlResponse::Outcome(Box::new(outcome)),
                Err(unavailable) => ControlResponse::Unavailable(unavailable.to_string()),
            },
            ControlRequest::Report => ControlResponse::Report(self.report()),
            ControlRequest::Status => ControlResponse::Status(Box::new(self.node_report())),
            ControlRequest::Samples => ControlResponse::Samples(self.own_samples()),
            ControlRequest::Rebalance => self.request_rebalance(),
            ControlRequest::CheckClock | ControlRequest::SetTime => {
                self.answer_time(&message).await
            }
            ControlRequest::HasRemoved(shard) => {
                let is_removed = async { self.shard(shard)?.has_removed(from).await };
                respond(is_removed.await, ControlResponse::Removed)
            }
            ControlRequest::IsReplicaHeld(shard) => respond(
                self.shard(shard).map(|shard| shard.is_replica_held()),
                ControlResponse::Held,
            ),
            ControlRequest::Sizes => ControlResponse::Sizes(self.led_sizes()),
            ControlRequest::AllowRebuild { shard, voted_term } => {
                let allowed = async { self.shard(shard)?.allow_rebuild(from, voted_term).await };
                respond(allowed.await, |()| ControlResponse::Done)
            }
            ControlRequest::Survey
            | ControlRequest::Ban(_)
            | ControlRequest::ForceElection(..)
            | ControlRequest::HashRecords { .. }
            | ControlRequest::KeepReplica { .. } => self.answer_recovery(message).await,
        }
    }

    /// Returns a shard whose id another node has sent.
    pub(super) fn shard(&self, id: ShardId) -> Result<&Arc<Shard>, Unavailable> {
        let shard = self.shards.iter().nth(usize::from(id.0));
        shard.ok_or_else(|| Unavailable::new("there is no such shard"))
    }
}

/// Converts the result of a request into its response.
pub(super) fn respond<T>(
    result: Result<T, Unavailable>,
    response: impl FnOnce(T) -> ControlResponse,
) -> ControlResponse {
    result.map_or_else(|unavailable| ControlResponse::Unavailable(unavailable.reason), response)
}
