//! Background tasks for a node's membership. They maintain connections, publish this node's record,
//! remove drained nodes, agree on a data version, and renew the certificate. One task for each
//! shard reconciles its group with its placement, where this node leads it. No task waits for
//! another.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{ShardId, TenantNumber};
use janua_base::task::{self, Task};
use janua_engine::link::Refusal;
use janua_state::cluster::{Node, NodeState};
use janua_state::frame::effect::Effect;
use tokio::time::{sleep, timeout};

use super::reconcile::reconcile;
use super::version_agreement::agree;
use super::{Inner, disks, drain, foreign_nodes, monitor, rebuild, set_time};
use crate::replication;

/// Time until the next check, while something is in progress and otherwise.
pub(super) const SOON: Duration = Duration::from_millis(100);
pub(super) const NOW_AND_THEN: Duration = Duration::from_secs(30);
/// Age at which the node's certificate is renewed, and the interval at which it is checked.
const RENEW: Duration = Duration::from_secs(24 * 3600);
const RENEW_CHECK: Duration = Duration::from_secs(5);

/// Starts the tasks of the membership. Each runs until it is dropped.
pub fn start_tasks(inner: &Arc<Inner>) -> Vec<Task> {
    let mut tasks = vec![
        start(inner, "node list", follow_nodes),
        start(inner, "node record", publish_record),
        start(inner, "drain", drain::run),
        start(inner, "replica rebuild", rebuild::run),
        start(inner, "node removal", store_own_removal),
        start(inner, "version agreement", agree),
        start(inner, "cluster monitor", monitor::run),
        start(inner, "disk reports", disks::run),
        start(inner, "foreign nodes", foreign_nodes::run),
        start(inner, "node certificate", renew),
        start(inner, "clock reports", set_time::report),
    ];
    tasks.extend(inner.shards.iter().cloned().map(|shard| {
        start(inner, "shard membership", move |inner| reconcile(inner, shard.clone()))
    }));
    tasks
}

fn start<F>(
    inner: &Arc<Inner>,
    name: &'static str,
    run: impl Fn(Arc<Inner>) -> F + Send + 'static,
) -> Task
where
    F: Future<Output = ()> + Send + 'static,
{
    let inner = inner.clone();
    task::named(name).spawn_restarting(move || run(inner.clone()))
}

/// Registers an observer that signals changes of the nodes' records.
pub(super) fn watch(inner: &Arc<Inner>) {
    let observer = Arc::downgrade(inner);
    replication::observe(inner.shards.shard(ShardId(0)), move |effects| {
        let of_nodes = |effect: &Effect| match effect {
            Effect::Tenant(tenant) => *tenant == TenantNumber::CLUSTER,
            Effect::Everything => true,
            _ => false,
        };
        if let Some(observer) = observer.upgrade().filter(|_| effects.iter().any(of_nodes)) {
            observer.records_changed.notify_one();
        }
    });
}

/// Follows the nodes' records.
async fn follow_nodes(inner: Arc<Inner>) {
    // The records may be older than an address that a node has reported since the start.
    let mut known_addresses = inner.identity.lock().peers.clone();
    let shard = inner.shards.shard(ShardId(0));
    let mut position = 0;
    loop {
        // A replica that is being rebuilt passes through all earlier states.
        let is_current = !shard.is_outdated() && shard.applied_position() >= position;
        position = position.max(shard.applied_position());
        let wait = match inner.all_nodes() {
            Ok(nodes) if is_current => {
                inner.apply_settings();
                inner.disks_changed.send_replace(());
                inner.apply_nodes(&nodes, &mut known_addresses);
                // The other shards need these records also while shard 0 has no quorum.
                shard.store_commit_position().await;
                NOW_AND_THEN
            }
            _ => SOON,
        };
        // A signal and a timeout have the same effect.
        drop(timeout(wait, inner.records_changed.notified()).await);
    }
}

/// Stores that another node has reported the removal of this one. It then never serves again.
async fn store_own_removal(inner: Arc<Inner>) {
    let is_removal = |refusal: &Option<Refusal>| matches!(refusal, Some(Refusal::Removed(_)));
    if inner.link.rejection().wait_for(is_removal).await.is_ok() {
        inner.record_removals(&[inner.me()].into());
    }
    std::future::pending().await
}

/// Renews the node's certificate long before it expires, and after a jump of the system clock: other
/// nodes would reject a certificate from another time. The clock may have jumped before this task
/// starts.
async fn renew(inner: Arc<Inner>) {
    loop {
        let age = inner
            .link
            .clock()
            .system_time()
            .unix_ms()
            .abs_diff(inner.link.identity().issued().unix_ms());
        if u128::from(age) >= RENEW.as_millis()
            && let Err(error) = inner.renew()
        {
            tracing::error!(%error, "the certificate of the node cannot be renewed");
        }
        sleep(RENEW_CHECK).await;
    }
}

/// Publishes this node's own record whenever it is outdated.
async fn publish_record(inner: Arc<Inner>) {
    let mut nodes = inner.known.subscribe();
    loop {
        let known = nodes.borrow_and_update().clone();
        let Some(known) = known else {
            drop(nodes.changed().await);
            continue;
        };
        // The sender lives as long as this task.
        if inner.publish_if_outdated(&known).await {
            drop(nodes.changed().await);
        } else {
            drop(timeout(SOON, nodes.changed()).await);
        }
    }
}

impl Inner {
    /// Updates connections, addresses and subscribers from the nodes' records. An address in a
    /// node's hello is newer than the one in its earlier record.
    fn apply_nodes(&self, nodes: &[Node], known_addresses: &mut BTreeMap<u64, String>) {
        let removed = nodes.iter().filter(|node| node.state == NodeState::Removed);
        self.record_removals(&removed.map(|node| node.id).collect());
        let others =
            || nodes.iter().filter(|node| node.id != self.me() && !self.link.is_removed(node.id));
        for node in others() {
            if known_addresses.get(&node.id) != Some(&node.cluster_address) {
                known_addresses.insert(node.id, node.cluster_address.clone());
                self.link.learn(node.id, &node.cluster_address);
            }
            self.link.peer(node.id);
        }
        self.store_peers(others().map(|node| (node.id, node.cluster_address.clone())).collect());
        self.known.send_if_modified(|known| {
            let changed = known.as_deref().map(Vec::as_slice) != Some(nodes);
            if changed {
                *known = Some(Arc::new(nodes.to_vec()));
            }
            changed
        });
    }

    fn record_removals(&self, nodes: &BTreeSet<u64>) {
        if let Err(error) = self.ban(nodes) {
            tracing::warn!(%error, "the removal of nodes was not stored");
        }
    }

    fn store_peers(&self, peers: BTreeMap<u64, String>) {
        let mut identity = self.identity.lock();
        if !peers.is_empty() && identity.peers != peers {
            identity.peers = peers;
            if let Err(error) = identity.write(&self.options.data_dir) {
                tracing::warn!(%error, "the addresses of the other nodes were not stored");
            }
        }
    }

    /// Publishes this node's record if it is outdated; returns `true` if it is current.
    async fn publish_if_outdated(&self, nodes: &[Node]) -> bool {
        let announcement = self.announcement();
        let known = nodes.iter().find(|node| node.id == self.me());
        if known.is_some_and(|known| announcement.matches(known)) {
            return true;
        }
        if known.is_some_and(|known| known.state == NodeState::Removed) {
            return true;
        }
        if let Err(error) = self.propose(&announcement).await {
            tracing::debug!(%error, "the record of this node was not changed");
        }
        false
    }
}
