//! Recovery of a running cluster from the permanent loss of nodes. Any remaining node coordinates it:
//!
//! 1. It surveys the replicas of all members.
//! 2. Each remaining node stores that the lost ones are removed, and ends its connections with them.
//! 3. Shard 0 gets a forced election if it needs one, and records the removals.
//! 4. The other shards without a quorum get forced elections.
//!
//! The leaders then change the epochs of the tenants and reindex the registry by themselves.
//!
//! Decision: no plan is stored, because shard 0, which would hold it, may have no quorum itself. Each request
//! derives the remaining steps from a new survey, and the client repeats it until none is left.

mod survey;

use std::collections::BTreeSet;
use std::io;

use futures::FutureExt;
use futures::future::try_join_all;
use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_base::version::NEWEST;
use janua_engine::forced_election::{ReplicaState, Step};
use janua_engine::link::wire::Hello;
use janua_engine::link::{Identity, Secrets};
use janua_engine::{Payload, Unavailable};
use janua_state::cluster::copies::TenantCopy;
use janua_state::cluster::recovery::{BeginEpochChange, RecordRecovery};
use janua_state::cluster::tenant_registry::TenantRegistryEntry;
use janua_state::frame::command::EncodedCommand;
use janua_state::frame::view::View;
use janua_state::identity::tenants::{Cause, LostTenant, PendingEpochChange};

use self::survey::ClusterSurvey;
pub use self::survey::{BestReplica, DecidedDispute, NodeSurvey, RecoveryReport, ShardLoss};
use super::control::{ControlRequest, ControlResponse};
use super::propose::respond;
use super::{Inner, join, read_registry};
use crate::replication;

/// Reasons why a request for a recovery fails.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    /// The operator has to change the request, or the cluster.
    #[error("{0}")]
    Rejected(String),
    /// A step has failed. The same request may succeed later.
    #[error("{0}")]
    Interrupted(String),
    /// The coordinating node does not answer.
    #[error("the node does not answer at its cluster port: {0}")]
    Unreachable(#[from] io::Error),
}

impl From<Unavailable> for RecoveryError {
    fn from(unavailable: Unavailable) -> Self {
        Self::Interrupted(unavailable.reason)
    }
}

/// Sends a request of the operator's command to the node at this address, which coordinates the work.
pub async fn request(
    address: &str,
    secrets: &Secrets,
    now: Timestamp,
    message: &ControlRequest,
) -> Result<ControlResponse, RecoveryError> {
    let identity = Identity::new(secrets, 0, now).map_err(io::Error::other)?;
    let hello = Hello { data: NEWEST, ..Hello::default() };
    match join::send_to_member(&identity, address, hello, message).await?.1 {
        ControlResponse::Rejected(problem) => Err(RecoveryError::Rejected(problem)),
        ControlResponse::Unavailable(problem) => Err(RecoveryError::Interrupted(problem)),
        response => Ok(response),
    }
}

impl Inner {
    /// Answers the client of a recovery.
    pub(super) async fn recover(&self, lost: Option<Vec<u64>>) -> ControlResponse {
        let recovered = async {
            let cluster = self.survey_cluster().await?;
            let report = self.recovery_report(&cluster).map_err(unavailable)?;
            if let Some(ids) = lost {
                self.perform_steps(&cluster, cluster.lost_nodes(&ids)?).await?;
            }
            Ok(report)
        };
        match recovered.await {
            Ok(report) => ControlResponse::Recovery(report),
            Err(RecoveryError::Rejected(problem)) => ControlResponse::Rejected(problem),
            Err(error) => ControlResponse::Unavailable(error.to_string()),
        }
    }

    async fn perform_steps(
        &self,
        cluster: &ClusterSurvey,
        lost: BTreeSet<u64>,
    ) -> Result<(), Unavailable> {
        let shards: Vec<ShardId> = cluster.without_quorum().map(|(shard, _)| shard).collect();
        if lost.is_empty() && shards.is_empty() {
            return Ok(());
        }
        tracing::warn!(?lost, ?shards, "the operator recovers the cluster");
        let bans: Vec<_> = cluster
            .remaining()
            .map(|node| self.ask(node, ControlRequest::Ban(lost.clone())))
            .collect();
        try_join_all(bans).await?;
        tracing::info!("the lost nodes are banned");
        let has_first = shards.contains(&ShardId(0));
        if has_first {
            self.force_election(cluster, ShardId(0)).await?;
        }
        // The reindexing of an interrupted recovery waits for all shards.
        if has_first || !lost.is_empty() || !cluster.is_registry_incomplete() {
            let record =
                RecordRecovery { lost: lost.into_iter().collect(), shards: shards.clone() };
            self.propose(&record).await.map_err(unavailable)?;
            tracing::info!("the removal of the lost nodes is recorded");
        }
        for shard in shards.into_iter().filter(|shard| shard.0 != 0) {
            self.force_election(cluster, shard).await?;
        }
        Ok(())
    }

    async fn force_election(
        &self,
        cluster: &ClusterSurvey,
        shard: ShardId,
    ) -> Result<(), Unavailable> {
        let call = |node: u64, step: Step| {
            let copies = if matches!(step, Step::Win(_)) { cluster.copies() } else { Vec::new() };
            let answered = async move {
                match self.ask(node, ControlRequest::ForceElection(shard, step, copies)).await? {
                    ControlResponse::Replica(state) => Ok(*state),
                    _ => Err(Unavailable::new("unexpected type of response")),
                }
            };
            answered.boxed()
        };
        cluster.of(shard).force_election(call).await?;
        tracing::info!(shard = shard.0, "a shard continues from its best replica");
        Ok(())
    }

    /// Sends a request of a recovery or a repair to a node, which may be this one.
    pub(super) async fn ask(
        &self,
        node: u64,
        message: ControlRequest,
    ) -> Result<ControlResponse, Unavailable> {
        let failed = |problem: String| Unavailable::new(format!("node {node}: {problem}"));
        let response = if node == self.me() {
            self.answer_recovery(message).await
        } else {
            let request = codec::encode(&message).map_err(unavailable)?;
            let answer = self.link.call(node, &request, self.call_deadline()).await;
            codec::decode(&answer.map_err(|error| failed(error.to_string()))?)
                .map_err(unavailable)?
        };
        match response {
            ControlResponse::Unavailable(problem) | ControlResponse::Rejected(problem) => {
                Err(failed(problem))
            }
            response => Ok(response),
        }
    }

    /// Answers a request of the coordinating node.
    pub(super) async fn answer_recovery(&self, message: ControlRequest) -> ControlResponse {
        match message {
            ControlRequest::Ban(nodes) => {
                self.shards.iter().for_each(|shard| shard.end_disputes_with(&nodes));
                respond(self.ban(&nodes).map_err(unavailable), |()| ControlResponse::Done)
            }
            ControlRequest::ForceElection(shard, step, copies) => {
                respond(self.perform_step(shard, step, &copies).await, |state| {
                    ControlResponse::Replica(Box::new(state))
                })
            }
            ControlRequest::HashRecords { shard, after, position } => {
                respond(self.hash_records(shard, after, position).await, ControlResponse::Hashes)
            }
            ControlRequest::KeepReplica { shard, node } => {
                let step = async { self.shard(shard)?.keep_replica(node).await };
                respond(step.await, ControlResponse::Elected)
            }
            _ => ControlResponse::Survey(self.survey_node().await),
        }
    }

    async fn perform_step(
        &self,
        shard: ShardId,
        step: Step,
        copies: &[TenantCopy],
    ) -> Result<ReplicaState, Unavailable> {
        self.shard(shard)?.perform_step(step, || self.first_entry(shard, copies)).await
    }

    /// Returns the entry with which a recovered shard continues.
    fn first_entry(&self, shard: ShardId, copies: &[TenantCopy]) -> Result<Payload, Unavailable> {
        let command = read_registry(&self.shards, |registry| {
            EncodedCommand::new(&BeginEpochChange::new(Cause::Recovered, registry, copies, shard)?)
        });
        replication::encode(&self.proposal(command.map_err(unavailable)?))
    }

    /// Describes the remains of a recovery in the shards that this node leads.
    pub(super) fn recovery_problems(&self) -> Option<Vec<String>> {
        let mut problems = Vec::new();
        let mut lost = Vec::new();
        for shard in self.shards.iter().filter(|shard| shard.is_leader()) {
            let records = shard.follow().ok()?;
            if PendingEpochChange::load(&records).ok()?.is_some() {
                let shard = shard.id();
                problems.push(format!(
                    "shard {shard} is recovered, and serves once its sessions and keys have ended"
                ));
            }
            lost.extend(View::new(&records, TenantNumber::CLUSTER).list::<LostTenant>(()).ok()?);
        }
        if !lost.is_empty() {
            let mut tenants = self.registered_tenants().ok()?;
            tenants.retain(|tenant| lost.iter().any(|one| one.number == tenant.number));
            let slugs: Vec<_> =
                tenants.iter().take(20).map(|tenant| tenant.slug.as_str()).collect();
            problems.push(format!(
                "a recovery has found no data of these tenants: {}{}; restore a backup, or delete each with \
                 `janua tenant delete SLUG`; until then, no old backup is removed",
                slugs.join(", "),
                if tenants.len() > slugs.len() { ", and more that `janua tenant list` shows" } else { "" },
            ));
        }
        Some(problems)
    }

    pub(super) fn registered_tenants(&self) -> Result<Vec<TenantRegistryEntry>, StorageError> {
        read_registry(&self.shards, |records| View::new(records, TenantNumber::CLUSTER).list(()))
    }
}

pub(super) fn unavailable(error: impl ToString) -> Unavailable {
    Unavailable::new(error.to_string())
}
