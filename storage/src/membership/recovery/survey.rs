//! Survey of a cluster for a recovery: its members, their replicas, and the report for the operator.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_engine::Findings;
use janua_engine::backup::archive::Position;
use janua_engine::forced_election::{ReplicaState, Survey};
use janua_state::cluster::copies::{Inventories, Setback, TenantCopy};
use janua_state::cluster::recovery::PendingReindex;
use janua_state::cluster::tenant_registry::Location;
use janua_state::cluster::{Node, NodeState};
use janua_state::frame::residence::ResidenceState;
use janua_state::frame::view::View;
use janua_state::identity::tenants::PendingEpochChange;
use serde::{Deserialize, Serialize};

use super::RecoveryError;
use crate::membership::control::{ControlRequest, ControlResponse};
use crate::membership::{Inner, read_registry, repair};

/// Maximum number of tenants that a report names, so that it fits into a response.
const MAX_TENANTS: usize = 8_000;

/// State of a cluster, as a recovery finds it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RecoveryReport {
    /// All nodes, including removed ones, oldest first.
    nodes: Vec<Node>,
    /// Members that do not answer.
    pub unreachable: Vec<Node>,
    /// Shards without a quorum.
    pub shards: Vec<ShardLoss>,
    /// Tenants that go back to a former copy.
    pub setbacks: Vec<Setback>,
    /// All members answer, all shards serve, and the registry is complete.
    pub is_finished: bool,
    /// Disputes with an unreachable side.
    pub disputes: Vec<DecidedDispute>,
}

impl RecoveryReport {
    /// Returns the id of the lost node with a name or number. A replacement that answers may have the same name.
    pub fn id_of(&self, name: &str) -> Result<u64, RecoveryError> {
        let named = self.unreachable.iter().chain(&self.nodes).find(|node| node.name == name);
        let found = named.or_else(|| self.nodes.iter().find(|node| node.id.to_string() == name));
        found.map(|node| node.id).ok_or_else(|| {
            RecoveryError::Rejected(format!(
                "the cluster has no node {name}: `janua cluster recover` lists the unreachable ones"
            ))
        })
    }
}

/// A dispute that a recovery decides, because it gives up a side.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DecidedDispute {
    pub shard: ShardId,
    /// Names of the nodes whose replicas differ.
    pub sides: Vec<String>,
    /// Names of the sides that the recovery gives up.
    pub losers: Vec<String>,
}

impl DecidedDispute {
    /// Returns the dispute of a shard, if one of its sides is lost.
    pub fn of(
        shard: ShardId,
        findings: &Findings,
        nodes: &[Node],
        is_lost: impl Fn(u64) -> bool,
    ) -> Option<Self> {
        let sides = findings.sides();
        let name = |id: &u64| repair::name_of(nodes, *id);
        let losers: Vec<_> = sides.iter().filter(|id| is_lost(**id)).map(name).collect();
        (!losers.is_empty()).then(|| Self {
            shard,
            sides: sides.iter().map(name).collect(),
            losers,
        })
    }
}

/// Shard without a quorum.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ShardLoss {
    pub shard: ShardId,
    /// `None` if no replica remains.
    pub best: Option<BestReplica>,
    /// Slugs of its tenants. With many thousands, only the first ones.
    pub tenants: Vec<String>,
    pub tenant_count: usize,
}

/// Remaining replica with the latest entry.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BestReplica {
    /// Name of its node.
    pub node: String,
    pub last: Position,
    /// Time of the shard at that entry; `None` if nothing was ever written.
    pub time: Option<Timestamp>,
}

/// One node's part of a survey.
#[derive(Debug, Serialize, Deserialize)]
pub struct NodeSurvey {
    /// Applied position of its replica of shard 0.
    position: u64,
    /// Nodes in that replica, including removed ones.
    nodes: Vec<Node>,
    is_registry_incomplete: bool,
    /// Nodes with which it is connected.
    reaches: BTreeSet<u64>,
    /// State of each replica that is not in quarantine.
    replicas: BTreeMap<ShardId, ReplicaState>,
    /// Their copies of the tenants that have moved.
    copies: Vec<TenantCopy>,
    /// Reason why one of them does not run.
    problem: Option<String>,
    /// It reaches a leader of each shard, and has no unfinished epoch change.
    is_serving: bool,
}

/// Surveys of all members that answer.
pub(super) struct ClusterSurvey {
    /// All nodes, according to the most advanced replica of shard 0.
    nodes: Vec<Node>,
    answers: BTreeMap<u64, NodeSurvey>,
    shards: u16,
}

impl ClusterSurvey {
    pub fn remaining(&self) -> impl Iterator<Item = u64> {
        self.answers.keys().copied()
    }

    pub fn of(&self, shard: ShardId) -> Survey {
        let states = self
            .answers
            .iter()
            .filter_map(|(node, answer)| Some((*node, answer.replicas.get(&shard)?.clone())));
        Survey(states.collect())
    }

    pub fn copies(&self) -> Vec<TenantCopy> {
        self.answers.values().flat_map(|answer| &answer.copies).copied().collect()
    }

    pub fn without_quorum(&self) -> impl Iterator<Item = (ShardId, Survey)> {
        let all = (0..self.shards).map(|id| (ShardId(id), self.of(ShardId(id))));
        all.filter(|(_, survey)| !survey.has_quorum())
    }

    pub fn is_registry_incomplete(&self) -> bool {
        self.newest().is_some_and(|answer| answer.is_registry_incomplete)
    }

    /// Returns the members that the operator has named, if they are exactly the unreachable ones. A node that is
    /// already removed may be named again.
    pub fn lost_nodes(&self, ids: &[u64]) -> Result<BTreeSet<u64>, RecoveryError> {
        let mut lost = BTreeSet::new();
        for node in self.nodes.iter().filter(|node| ids.contains(&node.id)) {
            if self.answers.values().any(|answer| answer.reaches.contains(&node.id))
                || self.answers.contains_key(&node.id)
            {
                return Err(RecoveryError::Rejected(format!(
                    "{} still responds: stop it, or omit it from --lost",
                    node.name
                )));
            }
            lost.extend((node.state != NodeState::Removed).then_some(node.id));
        }
        let others: Vec<_> = self
            .unreachable()
            .filter(|node| !lost.contains(&node.id))
            .map(|node| node.name.as_str())
            .collect();
        if !others.is_empty() {
            let others = others.join(", ");
            let problem = format!("no answer from {others}: start each, or add it to --lost");
            // After the removals, a replacement may have joined that is still starting.
            let are_removed = lost.is_empty() && !ids.is_empty();
            return Err(if are_removed {
                RecoveryError::Interrupted(problem)
            } else {
                RecoveryError::Rejected(problem)
            });
        }
        let stopped =
            self.answers.iter().find_map(|(node, answer)| Some((*node, answer.problem.as_ref()?)));
        match stopped {
            Some((node, problem)) => Err(RecoveryError::Interrupted(format!(
                "{}: {problem}; restart that node, or stop it and add it to --lost",
                self.name_of(node)
            ))),
            None => Ok(lost),
        }
    }

    fn newest(&self) -> Option<&NodeSurvey> {
        self.answers.values().max_by_key(|answer| answer.position)
    }

    fn members(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| node.state != NodeState::Removed)
    }

    fn unreachable(&self) -> impl Iterator<Item = &Node> {
        self.members().filter(|node| !self.answers.contains_key(&node.id))
    }

    fn name_of(&self, id: u64) -> String {
        repair::name_of(&self.nodes, id)
    }
}

impl Inner {
    /// Surveys all members. Another node may have records of members that this one lacks.
    pub(super) async fn survey_cluster(&self) -> Result<ClusterSurvey, RecoveryError> {
        let shards = self.shards.iter().count() as u16;
        let mut cluster = ClusterSurvey { nodes: Vec::new(), answers: BTreeMap::new(), shards };
        let mut asked = BTreeSet::new();
        let mut next: BTreeSet<u64> =
            self.identity.lock().peers.keys().copied().chain([self.me()]).collect();
        while !next.is_empty() {
            let calls: Vec<_> =
                next.iter().map(|node| self.ask(*node, ControlRequest::Survey)).collect();
            for (node, response) in next.iter().zip(join_all(calls).await) {
                if let Ok(ControlResponse::Survey(answer)) = response {
                    cluster.answers.insert(*node, answer);
                }
            }
            asked.append(&mut next);
            cluster.nodes = cluster.newest().map(|answer| answer.nodes.clone()).unwrap_or_default();
            for node in cluster.members().filter(|node| !asked.contains(&node.id)) {
                self.link.learn(node.id, &node.cluster_address);
                next.insert(node.id);
            }
        }
        let members: BTreeSet<u64> = cluster.members().map(|node| node.id).collect();
        cluster.answers.retain(|node, _| members.contains(node));
        if !members.contains(&self.me()) {
            return Err(RecoveryError::Rejected(
                "no remaining record names this node as a member: run the command on another node, or restore a backup".into(),
            ));
        }
        Ok(cluster)
    }

    pub(super) async fn survey_node(&self) -> NodeSurvey {
        let mut replicas = BTreeMap::new();
        let mut problem = None;
        let view = self.observe();
        let mut is_serving = view.without_quorum.is_empty();
        for shard in self.shards.iter() {
            let is_changing_epochs = || {
                shard
                    .follow()
                    .is_ok_and(|records| !matches!(PendingEpochChange::load(&records), Ok(None)))
            };
            is_serving &= shard.is_served() && !(shard.is_leader() && is_changing_epochs());
            match shard.replica_state().await {
                _ if shard.quarantine_reason().is_some() => {}
                Ok(state) => drop(replicas.insert(shard.id(), state)),
                Err(_) => {
                    problem = Some(format!("its replica of shard {} does not run", shard.id()))
                }
            }
        }
        let position =
            self.shards.shard(ShardId(0)).follow().map_or(0, |records| records.next_index());
        let reindex = read_registry(&self.shards, |records| {
            View::new(records, TenantNumber::CLUSTER).contains::<PendingReindex>(())
        });
        NodeSurvey {
            position,
            nodes: self.all_nodes().unwrap_or_default(),
            is_registry_incomplete: reindex.unwrap_or(false),
            reaches: view
                .nodes
                .iter()
                .filter(|one| one.is_reachable)
                .map(|one| one.node.id)
                .collect(),
            replicas,
            copies: self.copies_of_moved_tenants().unwrap_or_default(),
            problem,
            is_serving,
        }
    }

    fn copies_of_moved_tenants(&self) -> Result<Vec<TenantCopy>, StorageError> {
        let locations = read_registry(&self.shards, |records| {
            View::new(records, TenantNumber::CLUSTER).list::<Location>(())
        })?;
        let moved = BTreeSet::from_iter(locations.iter().map(|location| location.tenant));
        let mut copies = Vec::new();
        for shard in self.shards.iter() {
            let Ok(records) = shard.follow() else { continue };
            copies.extend(TenantCopy::all(&records, shard.id())?);
        }
        copies.retain(|TenantCopy { residence, .. }| {
            residence.state != ResidenceState::Gone
                && (residence.generation > 0 || moved.contains(&residence.tenant))
        });
        copies.truncate(2 * MAX_TENANTS);
        Ok(copies)
    }

    /// Finds the tenants that go back, according to the entries that the best replicas have applied.
    fn setbacks(&self, cluster: &ClusterSurvey) -> Result<Vec<Setback>, StorageError> {
        let mut inventories = read_registry(&self.shards, Inventories::new)?;
        let mut recovered = BTreeMap::new();
        for shard in (0..cluster.shards).map(ShardId) {
            let survey = cluster.of(shard);
            let Some((node, state)) = survey.ranking().first().copied() else { continue };
            let copies = cluster.answers.get(&node).into_iter().flat_map(|answer| &answer.copies);
            inventories.add(copies.copied().filter(|copy| copy.shard == shard));
            recovered.extend((!survey.has_quorum()).then_some((shard, state.time)));
        }
        Ok(inventories.setbacks(&recovered))
    }

    pub(super) fn recovery_report(
        &self,
        cluster: &ClusterSurvey,
    ) -> Result<RecoveryReport, StorageError> {
        let registered = self.registered_tenants()?;
        let loss = |(shard, survey): (ShardId, Survey)| {
            let best = survey.ranking().first().and_then(|(node, state)| {
                let time = Some(state.time).filter(|time| *time > Timestamp::default());
                Some(BestReplica { node: cluster.name_of(*node), last: state.last()?, time })
            });
            let tenants = registered.iter().filter(|tenant| tenant.shard == shard);
            let named = tenants.clone().take(MAX_TENANTS / usize::from(cluster.shards));
            let tenant_count = tenants.count();
            let tenants = named.map(|tenant| tenant.slug.clone()).collect();
            ShardLoss { shard, best, tenants, tenant_count }
        };
        let unreachable: Vec<_> = cluster.unreachable().cloned().collect();
        let shards: Vec<_> = cluster.without_quorum().map(loss).collect();
        let is_finished = unreachable.is_empty()
            && shards.is_empty()
            && !cluster.is_registry_incomplete()
            && cluster.answers.values().all(|answer| answer.is_serving);
        let setbacks = if is_finished { Vec::new() } else { self.setbacks(cluster)? };
        let is_lost = |id: u64| cluster.unreachable().any(|node| node.id == id);
        let disputes = self.shards.iter().filter_map(|shard| {
            DecidedDispute::of(shard.id(), &shard.findings(), &cluster.nodes, is_lost)
        });
        Ok(RecoveryReport {
            nodes: cluster.nodes.clone(),
            unreachable,
            shards,
            setbacks,
            is_finished,
            disputes: disputes.collect(),
        })
    }
}
