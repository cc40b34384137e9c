//! The status of the cluster, and the load of its nodes. One node collects both from all that it reaches.

mod problem;
mod texts;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::space::SpaceState;
use janua_base::task;
use janua_base::timestamp::Timestamp;
use janua_engine::{Members, Shard};
use janua_state::cluster::{PlacementSettings, Topology};
use janua_state::frame::view::View;
use serde::{Deserialize, Serialize};

pub use self::problem::{Problem, ProblemKind};
use super::control::{ControlRequest, ControlResponse, Report};
use super::exclusions::members_without_room;
use super::monitor::{MAX_ELECTIONS, tolerated_failures};
use super::placement::Placement;
use super::zones::{self, Zones};
use super::{Election, Inner, Membership, Reachability, leader_of};

/// Time that one sample covers.
pub const SAMPLE_INTERVAL: Duration = Duration::from_secs(10);
/// Number of samples in one hour.
const MAX_SAMPLES: usize = 360;

/// Function that returns the facts of this node, which the layer above provides.
pub type Describe = Box<dyn Fn() -> NodeFacts + Send + Sync>;

/// Facts of a running node.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct NodeFacts {
    /// Start of the process.
    pub started: Option<Timestamp>,
    /// Round trips to the other nodes that it reaches.
    pub round_trips: BTreeMap<u64, Duration>,
    /// Number of requests of tenants that it has answered in the last minute, as their leader or from a replica.
    pub answered_requests: Option<u64>,
    /// Size of the log and of the state.
    pub disk_bytes: Option<u64>,
    /// Space that the file system of the data directory has left.
    pub disk_free_bytes: Option<u64>,
    /// Free space below which the data must not grow.
    pub disk_reserve_bytes: Option<u64>,
    /// State of the disk.
    pub disk_state: Option<SpaceState>,
    /// Free space above the reserve.
    pub disk_room_bytes: Option<u64>,
    /// Estimate of the size of the records that the disk can hold.
    pub record_capacity_bytes: Option<u64>,
    /// The data directory.
    pub disk_path: Option<String>,
    /// Size of that file system.
    pub disk_capacity_bytes: Option<u64>,
    /// End of the certificate that clients receive.
    pub certificate_expires: Option<Timestamp>,
    /// The settings that must be equal on all nodes, by their keys. They contain no secret.
    pub cluster_settings: BTreeMap<String, String>,
    /// Problems that the operator has to correct.
    pub problems: Vec<Problem>,
}

/// A node's part of the status.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct NodeReport {
    shards: Report,
    /// Applied position and voters of each replica of the node.
    voters: BTreeMap<ShardId, (u64, Vec<BTreeSet<u64>>)>,
    /// Nodes and settings in the node's replica of shard 0.
    topology: Option<Topology>,
    facts: NodeFacts,
    /// Description of the node's lack of disk space.
    disk_problem: Option<String>,
    /// The tenants that are lost, beyond their quotas, or in an epoch change.
    tenant_problems: Vec<Problem>,
    /// Descriptions of the node's damaged files, bad replicas and failed tasks, and of foreign nodes.
    faults: Vec<String>,
    /// Reason why the node's storage has stopped, in whole or in part, or is about to stop.
    stopped: Option<String>,
    /// Shards whose replicas have caught up.
    caught_up: Vec<ShardId>,
    /// Shards that the node leads with a quorum.
    serves: Vec<ShardId>,
    elections: Vec<Election>,
}

/// Load of a node during one interval.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Sample {
    /// End of the interval.
    pub at: Timestamp,
    pub requests: u64,
    /// Requests with a status from 500.
    pub errors: u64,
    /// Median duration of requests.
    pub p50: Duration,
    /// 99th percentile of the duration of requests.
    pub p99: Duration,
    /// 99th percentile of the duration of log syncs.
    pub log_sync_p99: Duration,
}

/// Verdict about the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Health {
    /// Every node works, every replica has caught up, and neither backups nor mail fail.
    Healthy,
    /// A [degrading](ProblemKind::is_degrading) problem exists. Every shard has a quorum.
    Degraded,
    /// A shard has no quorum of replicas that have caught up.
    Unavailable,
}

/// State of the cluster, as known by one node.
#[derive(Debug, Clone)]
pub struct Status {
    /// Id of the cluster.
    pub cluster: [u8; 16],
    /// Agreed data version.
    pub agreed: u16,
    /// Settings for the placement; they always have a number of replicas.
    pub placement: PlacementSettings,
    /// All replicas and leaders are on their planned nodes.
    pub is_balanced: bool,
    pub health: Health,
    /// Nodes whose storage works, and that have replicas or room for them.
    pub working: Vec<u64>,
    /// Number of further nodes that may fail, whichever they are.
    pub tolerated_failures: usize,
    /// Number of further zones that may fail, whichever they are.
    pub tolerated_zone_failures: usize,
    /// Problems that the operator has to correct.
    pub problems: Vec<Problem>,
    /// The last elections that running nodes have observed, newest first.
    pub elections: Vec<Election>,
    /// Nodes, without removed ones. A node that has not responded has empty facts.
    pub nodes: Vec<(Reachability, NodeFacts)>,
    /// Shards, in order.
    pub shards: Vec<ShardStatus>,
}

/// State of one shard.
#[derive(Debug, Clone)]
pub struct ShardStatus {
    pub id: ShardId,
    /// Leader, and the members that it reports; `None` if no node claims to lead.
    pub leader: Option<(u64, Members)>,
    /// The leader reaches a quorum.
    pub serves: bool,
    /// Nodes that work, and whose replicas have caught up. Only these count for any tolerance.
    pub caught_up: BTreeSet<u64>,
    /// Number of tenants.
    pub tenants: usize,
}

impl ShardStatus {
    /// Checks whether a node has a replica that has not caught up with the leader.
    fn is_behind(&self, node: u64) -> bool {
        let Some((_, members)) = self.leader.as_ref().filter(|_| self.serves) else { return false };
        let is_member = members.voters.contains(&node) || members.learners.contains(&node);
        is_member && !self.caught_up.contains(&node)
    }
}

type Reports = BTreeMap<u64, NodeReport>;

impl Membership {
    /// Sets the source of this node's facts.
    pub fn describe_by(&self, describe: Describe) {
        self.inner.describe.set(describe).ok();
    }

    /// Adds a sample of this node's load.
    pub fn add_sample(&self, sample: Sample) {
        let mut samples = self.inner.samples.lock();
        if samples.len() == MAX_SAMPLES {
            samples.pop_front();
        }
        samples.push_back(sample);
    }

    /// Returns the samples of each node. A node that does not respond has none.
    pub async fn samples(&self) -> Vec<(u64, Vec<Sample>)> {
        let nodes = self.local_view().nodes;
        let calls: Vec<_> = nodes.iter().map(|one| self.inner.samples_of(one.node.id)).collect();
        join_all(calls).await
    }

    /// Returns the state of the cluster, with the problems of its nodes. Requests a report from every node.
    pub async fn status(&self) -> Result<Status, StorageError> {
        let inner = &self.inner;
        let recorded = inner.nodes()?;
        let calls: Vec<_> = recorded.iter().map(|node| inner.report_of(node.id)).collect();
        let reports: Reports = join_all(calls).await.into_iter().flatten().collect();
        let nodes = inner.observe_nodes(&recorded);
        let shards = inner.shard_statuses(&reports)?;
        let voters_of = |shard: &ShardStatus| match &shard.leader {
            Some((_, members)) => {
                let established = members.established_voters.clone();
                std::iter::once(established).chain(members.changing.clone()).collect()
            }
            // The planned voters may not vote yet, so the most advanced replica decides.
            None => {
                match reports.values().filter_map(|report| report.voters.get(&shard.id)).max() {
                    Some((_, voters)) => voters.clone(),
                    None => inner.voters(inner.shards.shard(shard.id), &recorded),
                }
            }
        };
        let all_voters: Vec<Vec<_>> = shards.iter().map(voters_of).collect();
        let zones = Zones::new(&recorded);
        let tolerated = shards.iter().zip(&all_voters).map(|(shard, voters)| {
            let counts = |node: u64| shard.caught_up.contains(&node);
            (tolerated_failures(voters, counts), zones.tolerated_failures(voters, counts))
        });
        let (tolerated, tolerated_zones): (Vec<_>, Vec<_>) = tolerated.unzip();
        let tolerated = tolerated.into_iter().min().flatten();
        let differences = texts::disputes(&inner.shards, &nodes, &inner.all_nodes()?);
        let facts = |id| reports.get(&id).map(|report| report.facts.clone()).unwrap_or_default();
        let cluster = inner.identity.lock().cluster;
        let settings = inner.cluster_settings()?;
        // This node's replica may lack a change that the leader of shard 0 has answered.
        let first_leader = shards.first().and_then(|shard| shard.leader.as_ref());
        let topology = first_leader.and_then(|(id, _)| reports.get(id)?.topology.clone());
        let topology = topology.unwrap_or_else(|| Topology::new(&recorded, settings.placement));
        let map = &settings.shard_map;
        let led = led_shards(&reports);
        let without_room = members_without_room(map, &topology, &led);
        let is_balanced = topology == map.topology
            && map.exclusions.without_room.is_subset(&without_room)
            && !map.exclusions.absent.iter().any(|node| reports.contains_key(node))
            && shards.iter().all(|shard| {
                let place = Placement::new(&settings.shard_map, &recorded, shard.id);
                shard.leader.as_ref().is_some_and(|(id, members)| place.is_reached(*id, members))
            });
        let mut placement = topology.settings;
        placement.replicas = placement.replicas.or(u8::try_from(inner.options.replicas).ok());
        let zone_warnings = zones::warnings(&recorded, &all_voters, &placement.leader_zones);
        let mut without_room = &without_room & &map.exclusions.without_room;
        without_room.retain(|node| reports.contains_key(node));
        let can_hold = |node: &u64| {
            !without_room.contains(node)
                || map
                    .shards
                    .iter()
                    .any(|plan| plan.voters.contains(node) || plan.learners.contains(node))
        };
        let working = reports.iter().filter(|(_, report)| report.stopped.is_none());
        let problems = [
            ProblemKind::Node.problems(differences),
            ProblemKind::Cluster.problems(texts::awaited_nodes(&recorded, inner.target_version())),
            texts::of_nodes(&nodes, &shards, &reports),
            ProblemKind::Cluster.problems(texts::without_room(&recorded, &without_room)),
            ProblemKind::Cluster.problems(zone_warnings),
        ];
        let mut status = Status {
            working: working.map(|(node, _)| *node).filter(can_hold).collect(),
            cluster,
            agreed: settings.version,
            placement,
            is_balanced,
            health: if tolerated.is_some() { Health::Healthy } else { Health::Unavailable },
            tolerated_failures: tolerated.unwrap_or_default(),
            tolerated_zone_failures: tolerated_zones.into_iter().min().unwrap_or_default(),
            problems: Vec::new(),
            elections: elections(&reports),
            nodes: nodes.iter().map(|one| (one.clone(), facts(one.node.id))).collect(),
            shards,
        };
        status.add_problems(problems.concat());
        Ok(status)
    }
}

impl Status {
    /// Adds problems, and lowers the health accordingly.
    pub fn add_problems(&mut self, problems: Vec<Problem>) {
        if self.health == Health::Healthy && problems.iter().any(|one| one.kind.is_degrading()) {
            self.health = Health::Degraded;
        }
        self.problems.extend(problems);
    }
}

impl Inner {
    pub(super) fn own_samples(&self) -> Vec<Sample> {
        self.samples.lock().iter().copied().collect()
    }

    pub(super) fn node_report(&self) -> NodeReport {
        self.observe();
        let elections = self.observations.lock().elections.iter().copied().collect();
        let has_stopped = self
            .shards
            .iter()
            .any(|shard| shard.apply_failure().is_none() && shard.leadership().borrow().stopped);
        let has_stopped = has_stopped || self.link.is_stalled();
        let stopping = self.link.is_stopping().then(|| "the node is stopping".to_owned());
        let shards_that = |holds: fn(&Shard) -> bool| {
            let applying = self.shards.iter().filter(|shard| shard.apply_failure().is_none());
            applying.filter(|shard| holds(shard)).map(|shard| shard.id()).collect()
        };
        let replicas = self.shards.iter().filter(|shard| shard.is_member());
        let voters = replicas.map(|shard| (shard.id(), (shard.applied_position(), shard.voters())));
        NodeReport {
            caught_up: shards_that(Shard::has_caught_up),
            serves: shards_that(Shard::serves),
            shards: self.report(),
            voters: voters.collect(),
            disk_problem: self.disk_problem(),
            tenant_problems: [
                self.quota_problems().unwrap_or_default(),
                ProblemKind::Cluster.problems(self.recovery_problems().unwrap_or_default()),
            ]
            .concat(),
            faults: [
                texts::damage(&self.shards),
                self.foreign_nodes.lock().clone(),
                task::recent_failures(std::time::Instant::now()),
            ]
            .concat(),
            topology: self.topology().ok(),
            facts: self.describe.get().map(|describe| describe()).unwrap_or_default(),
            stopped: has_stopped.then(|| self.shards.health().reasons.join("; ")).or(stopping),
            elections,
        }
    }

    fn topology(&self) -> Result<Topology, StorageError> {
        Ok(Topology::new(&self.nodes()?, self.cluster_settings()?.placement))
    }

    async fn samples_of(&self, node: u64) -> (u64, Vec<Sample>) {
        if node == self.me() {
            return (node, self.own_samples());
        }
        match self.call(node, &ControlRequest::Samples).await {
            Some(ControlResponse::Samples(samples)) => (node, samples),
            _ => (node, Vec::new()),
        }
    }

    async fn report_of(&self, node: u64) -> Option<(u64, NodeReport)> {
        if node == self.me() {
            return Some((node, self.node_report()));
        }
        match self.call(node, &ControlRequest::Status).await? {
            ControlResponse::Status(report) => Some((node, *report)),
            _ => None,
        }
    }

    fn shard_statuses(&self, reports: &Reports) -> Result<Vec<ShardStatus>, StorageError> {
        let led = led_shards(reports);
        let records = self.shards.shard(ShardId(0)).follow();
        let records = records.map_err(|unavailable| StorageError::Io(unavailable.to_string()))?;
        let registry = View::new(&records, TenantNumber::CLUSTER);
        let count = self.shards.iter().count() as u16;
        let caught_up = |id: ShardId| {
            let working = reports.iter().filter(|(_, report)| report.stopped.is_none());
            working
                .filter(|(_, report)| report.caught_up.contains(&id))
                .map(|(node, _)| *node)
                .collect()
        };
        let shards = (0..count).map(ShardId).map(|id| {
            Ok(ShardStatus {
                id,
                leader: leader_of(&led, id),
                serves: reports.values().any(|report| report.serves.contains(&id)),
                caught_up: caught_up(id),
                tenants: registry.tenant_count_of(id)? as usize,
            })
        });
        shards.collect()
    }
}

fn led_shards(reports: &Reports) -> Vec<(u64, Report)> {
    reports.iter().map(|(id, report)| (*id, report.shards.clone())).collect()
}

/// Merges the observations of the nodes. The former leader has the exact cause of an election, and the first
/// observer has its time.
fn elections(reports: &Reports) -> Vec<Election> {
    let mut merged = BTreeMap::new();
    for (observer, report) in reports {
        for election in &report.elections {
            let known: &mut Election =
                merged.entry((election.shard, election.term)).or_insert(*election);
            let at = known.at.min(election.at);
            if known.from.is_none() || election.from == Some(*observer) {
                *known = *election;
            }
            known.at = at;
        }
    }
    let mut merged: Vec<_> = merged.into_values().collect();
    merged.sort_by_key(|election| Reverse((election.at, election.term)));
    merged.truncate(MAX_ELECTIONS);
    merged
}
