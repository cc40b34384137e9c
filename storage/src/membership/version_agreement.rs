//! Agreement of the cluster on a data version. The leader of shard 0 proposes the newest version
//! that every node supports, and the records store it. It also proposes each new shard map.
//!
//! Invariant: a node that does not support the agreed version cannot join, and does not start, because it
//! could not decode the entries and records of that version.
//!
//! Invariant: an existing cluster moves to an unreleased version only if `cluster.max_data_version` of a node
//! names it. Otherwise a development build would raise the cluster for good, to formats that may still
//! change.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::task;
use janua_base::version::{OLDEST, RELEASED, TooOld};
use janua_state::cluster::{
    self, AgreeOnVersion, Exclusions, Node, NodeState, PlacementSettings, SetPlacement,
    SetShardMap, ShardMap, Topology,
};
use janua_state::frame::command::EncodedCommand;
use tokio::time::sleep;

use super::exclusions::members_without_room;
use super::run::{NOW_AND_THEN, SOON};
use super::{Inner, Membership, large_tenants, planner};

/// Pause after a failed proposal.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Interval at which unreachable members, and those without room, are checked again.
const MEMBER_CHECK: Duration = Duration::from_secs(1);

/// Cluster-wide settings in the records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterSettings {
    /// Agreed data version.
    pub version: u16,
    pub placement: PlacementSettings,
    pub shard_map: ShardMap,
}

/// Runs until it is aborted.
pub async fn agree(inner: Arc<Inner>) {
    let mut nodes = inner.known.subscribe();
    let shard = inner.shards.shard(ShardId(0)).clone();
    let mut leadership = shard.leadership();
    let mut connections = inner.link.leader_changes();
    loop {
        let known = nodes.borrow_and_update().clone().unwrap_or_default();
        let leads = leadership.borrow_and_update().leads;
        let wait = if leads {
            inner.propose_settings(&known).await
        } else {
            inner.propose_unreleased_version(&known).await
        };
        tokio::select! {
            // The sender lives as long as this task.
            _ = nodes.changed() => {}
            () = inner.settings_changed.notified() => {}
            _ = connections.changed(), if leads => {}
            changed = leadership.changed() => if changed.is_err() { return },
            () = sleep(wait) => {}
        }
    }
}

impl Membership {
    /// Returns when the cluster has agreed on the version to which this node raises it. The founder also waits
    /// for its own record, because the first request could otherwise see a cluster without nodes.
    pub async fn wait_for_target_version(&self) {
        if self.inner.options.founded {
            let mut known = self.inner.known.subscribe();
            // The sender lives as long as `self`, so waiting cannot fail.
            drop(known.wait_for(|nodes| nodes.as_ref().is_some_and(|all| !all.is_empty())).await);
        }
        self.inner.shards.data_versions().agreed_above(self.inner.target_version() - 1).await;
    }
}

impl Inner {
    /// Returns the data version to which this node raises the cluster. The node may support a newer one.
    pub(super) fn target_version(&self) -> u16 {
        if self.options.founded {
            self.shards.data_versions().supported()
        } else {
            self.options.max_data_version.unwrap_or(RELEASED)
        }
    }

    /// Proposes an unreleased target version through the leader, and returns the time until the next check.
    ///
    /// Decision: the setting of one node suffices, also on a follower. If only the leader's counted, the
    /// version would rise at an unpredictable time, whenever that node wins an election.
    async fn propose_unreleased_version(&self, nodes: &[Node]) -> Duration {
        let version = self.target_version();
        if version <= RELEASED.max(self.shards.data_versions().agreed()) {
            return NOW_AND_THEN;
        }
        if version <= self.supported_by_all(nodes) {
            match self.propose(&AgreeOnVersion { version }).await {
                Ok(()) => tracing::info!(version, "the cluster has agreed on a version"),
                Err(error) => tracing::debug!(%error, "the version of the cluster was not raised"),
            }
        }
        RETRY_DELAY
    }

    /// Returns the cluster-wide settings, as far as this node has replicated them.
    pub(super) fn cluster_settings(&self) -> Result<ClusterSettings, StorageError> {
        let records = self.shards.shard(ShardId(0)).follow();
        let records = records.map_err(|unavailable| StorageError::Io(unavailable.to_string()))?;
        Ok(ClusterSettings {
            version: cluster::agreed(&records)?,
            placement: cluster::placement_settings(&records)?,
            shard_map: cluster::shard_map(&records)?,
        })
    }

    /// Proposes settings that can be recorded now, and returns the time until the next check.
    async fn propose_settings(&self, nodes: &[Node]) -> Duration {
        let Ok(settings) = self.cluster_settings() else { return SOON };
        let version = self.supported_by_all(nodes).min(self.target_version());
        let topology = Topology::new(nodes, settings.placement);
        let command = if version > settings.version {
            EncodedCommand::new(&AgreeOnVersion { version })
        } else if topology.settings.replicas.is_none() {
            let replicas = u8::try_from(self.options.replicas).ok();
            EncodedCommand::new(&SetPlacement { replicas, is_initial: true, ..Default::default() })
        } else {
            let is_complete = settings.shard_map.exclusions.without_room.is_empty()
                && topology.members.keys().all(|node| self.link.is_up(*node));
            match self.next_map(settings.shard_map, topology, nodes).await {
                Some(map) => EncodedCommand::new(&SetShardMap(map)),
                None if is_complete => return NOW_AND_THEN,
                None => return MEMBER_CHECK,
            }
        };
        let Ok(command) = command else { return NOW_AND_THEN };
        self.shards.data_versions().record_agreed(settings.version);
        match self.propose_exclusively(command).await.map(|outcome| outcome.result) {
            Ok(Ok(_)) => {
                if version > settings.version {
                    tracing::info!(version, "the cluster has agreed on a version");
                }
                SOON
            }
            Ok(Err(rejection)) => {
                tracing::debug!(?rejection, "the settings of the cluster were not changed");
                RETRY_DELAY
            }
            Err(unavailable) => {
                tracing::debug!(%unavailable, "the settings of the cluster were not changed");
                RETRY_DELAY
            }
        }
    }

    /// Plans another map, if the topology, the exclusions or the large shards have changed.
    async fn next_map(
        &self,
        previous: ShardMap,
        topology: Topology,
        nodes: &[Node],
    ) -> Option<ShardMap> {
        if awaits_replacement(&previous.topology, &topology, nodes) {
            return None;
        }
        let absent = self.absent_members(&previous, &topology);
        let is_known = topology == previous.topology && absent == previous.exclusions.absent;
        let depends_on_reports =
            !previous.exclusions.without_room.is_empty() || large_tenants::are_spread(&topology);
        if topology.members.is_empty() || is_known && !depends_on_reports {
            return None;
        }
        let reports = self.reports(nodes).await;
        // A disk that fills later does not change the map. The status reports it.
        let without_room = if is_known && previous.exclusions.without_room.is_empty() {
            BTreeSet::new()
        } else {
            members_without_room(&previous, &topology, &reports)
        };
        let large_shards = self.large_shards(&previous, &topology, &reports).await;
        if is_known
            && without_room == previous.exclusions.without_room
            && large_shards == previous.large_shards
        {
            return None;
        }
        let previous = ShardMap { large_shards, ..previous };
        let exclusions = Exclusions { absent, without_room };
        let shards = self.shards.iter().count();
        task::named("placement")
            .spawn_blocking(move || planner::plan(&previous, topology, exclusions, shards))
            .await
            .ok()
    }

    /// Returns the newest version that every node supports. It considers the records and the last
    /// hello of each node, since a restarted node may be older than its record.
    fn supported_by_all(&self, nodes: &[Node]) -> u16 {
        let present = nodes.iter().filter(|node| node.state != NodeState::Removed);
        let node_versions = present.filter_map(|node| self.link.version_of(node.id));
        let recorded = cluster::supported_version(nodes).unwrap_or(OLDEST);
        node_versions
            .chain([recorded, self.shards.data_versions().supported()])
            .min()
            .unwrap_or(OLDEST)
    }

    /// Applies the recorded settings, and stores the version for the next start.
    pub(super) fn apply_settings(&self) {
        let Ok(settings) = self.cluster_settings() else { return };
        self.shards.data_versions().record_agreed(settings.version);
        self.shard_map.send_if_modified(|map| std::mem::replace(map, settings.shard_map) != *map);
        self.settings_changed.notify_one();
        if let Err(error) = self.shards.raise_version(settings.version) {
            tracing::warn!(%error, "the version of the data directory was not stored");
        }
        let mut node_identity = self.identity.lock();
        if node_identity.agreed < settings.version {
            node_identity.agreed = settings.version;
            if let Err(error) = node_identity.write(&self.options.data_dir) {
                tracing::warn!(%error, "the version of the cluster was not stored");
            }
        }
    }
}

/// True if groups would shrink only because the replacement of a member is still joining.
///
/// Invariant: the groups keep their size while a replacement joins. A cluster of three has two members
/// meanwhile, and would otherwise shrink to one voter, whose disk would hold the only copy of acknowledged
/// writes.
fn awaits_replacement(planned: &Topology, present: &Topology, nodes: &[Node]) -> bool {
    let is_replaced = |old: &Node| {
        nodes.iter().any(|new| new.state == NodeState::Joining && new.name == old.name)
    };
    present.members.len() < present.settings.replicas.map_or(1, usize::from)
        && nodes.iter().any(|old| planned.members.contains_key(&old.id) && is_replaced(old))
}

/// Reasons why a node cannot take part in the cluster.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The directory or the records cannot be used.
    #[error(transparent)]
    StorageError(#[from] StorageError),
    /// The node does not support the agreed version.
    #[error("this node cannot take part: {0}")]
    TooOld(#[from] TooOld),
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::membership::placement::tests::node;

    #[test]
    fn groups_keep_their_size_while_a_replacement_joins() {
        let settings = || PlacementSettings { replicas: Some(3), ..Default::default() };
        for (members, name, state, waits) in [
            (3, "node-1", NodeState::Joining, true),
            (3, "node-1", NodeState::Removed, false),
            (3, "another", NodeState::Joining, false),
            (4, "node-1", NodeState::Joining, false),
        ] {
            let mut nodes: Vec<_> = (1..=members).map(|id| node(id, NodeState::Member)).collect();
            let planned = Topology::new(&nodes, settings());
            nodes[0].state = NodeState::Removed;
            nodes.push(Node { name: name.into(), ..node(9, state) });
            let present = Topology::new(&nodes, settings());
            assert_eq!(awaits_replacement(&planned, &present, &nodes), waits);
        }
    }
}
