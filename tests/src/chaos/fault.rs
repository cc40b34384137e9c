//! Faults of a cluster.

use reqwest::Method;
use serde_json::json;
use std::fmt;
use std::time::Duration;

use super::{damage, mistakes, pause};
use crate::cluster::{Cluster, is_ready};
use crate::random::SeededRandom;
use crate::wait;

/// A fault, with the number of the affected node.
pub enum Fault {
    /// The node is killed with signal 9, and restarted.
    Killed(usize),
    /// The process is suspended, and resumed.
    Stopped(usize),
    /// The disk is lost; the node rejoins as a replacement of itself.
    Replaced(usize),
    /// All nodes are stopped gracefully and restarted, one after the other.
    Rolled,
    /// Every sync of the disk takes this many milliseconds longer.
    Slow(usize, u64),
    /// The disk is full; after it has free space again, the node is restarted.
    Full(usize),
    /// The clock is this many milliseconds ahead, and is corrected.
    Ahead(usize, u64),
    /// A fourth node joins while this one is killed, and leaves while this one is suspended.
    Grown(usize),
    /// An older image of the node's disk is restored; the node joins again.
    OldImage(usize),
    /// A second process starts with a copy of the node's directory, and is rejected.
    Copied(usize),
    /// All nodes get new addresses at once.
    Moved,
    /// Eight bytes of an applied log entry change; the node replaces the file.
    DamagedLog(usize),
    /// The replicas of the node differ from the others, and are rebuilt.
    Differs(usize),
    /// The tenant moves to another shard while the node is killed, and back while it is suspended.
    TenantMoved(usize),
    /// The node is disconnected from all others.
    Isolated(usize),
    /// The node can send, but receives nothing.
    Deaf(usize),
    /// The node receives, but cannot send.
    Mute(usize),
    /// Only this node can reach the two others.
    Bridge(usize),
    /// This percentage of all packets is lost.
    Loss(u64),
}

impl Fault {
    /// Chooses a random fault, mostly at the leader.
    pub async fn random(random: &mut SeededRandom, cluster: &Cluster) -> Self {
        let leader = cluster.leader_of_the_default_tenant().await;
        let any = 1 + random.below(3) as usize;
        let node = if random.below(3) == 0 { any } else { leader };
        match random.below(19) {
            0 => Self::Killed(node),
            1 => Self::Stopped(node),
            2 => Self::Replaced(node),
            3 => Self::Rolled,
            4 => Self::Slow(node, 10 + random.below(190)),
            5 => Self::Full(node),
            6 => {
                let max_duration =
                    [28_000, 3_600_000, 24 * 24 * 3_600_000][random.below(3) as usize];
                Self::Ahead(node, 2_000 + random.below(max_duration))
            }
            7 => Self::Grown(node),
            8 => Self::OldImage(node),
            9 => Self::Copied(node),
            10 => Self::Moved,
            11 => Self::Isolated(node),
            12 => Self::Deaf(node),
            13 => Self::Mute(node),
            14 => Self::Bridge(node),
            15 => Self::DamagedLog(node),
            16 => Self::Differs(node),
            17 => Self::TenantMoved(node),
            _ => Self::Loss(5 + random.below(26)),
        }
    }

    /// Slows down the disk of a follower. It falls behind, but still reaches the leader.
    pub async fn lagging_follower(cluster: &Cluster) -> Self {
        let leader = cluster.leader_of_the_default_tenant().await;
        Self::Slow(leader % 3 + 1, 400)
    }

    /// Injects the fault for a random time; returns when it is over.
    pub async fn inject(&self, cluster: &mut Cluster, random: &mut SeededRandom) {
        match self {
            Self::Killed(node) => {
                cluster.node(*node).kill_9();
                pause(random).await;
                cluster.node(*node).restart().await;
            }
            Self::Stopped(node) => {
                cluster.node(*node).signal("STOP");
                pause(random).await;
                cluster.node(*node).signal("CONT");
            }
            Self::Replaced(node) => mistakes::lose_disk(cluster, *node, random).await,
            Self::OldImage(node) => mistakes::restore_old_image(cluster, *node, random).await,
            Self::Copied(node) => mistakes::start_copy(cluster, *node).await,
            Self::Moved => mistakes::move_all(cluster, random).await,
            Self::DamagedLog(node) => damage::change_log(cluster, *node).await,
            Self::Differs(node) => damage::change_replicas(cluster, *node).await,
            Self::TenantMoved(node) => move_tenant(cluster, *node, random).await,
            Self::Rolled => {
                for node in cluster.nodes() {
                    node.stop().await;
                    node.restart().await;
                }
            }
            Self::Slow(node, by_ms) => {
                let faults = cluster.node(*node).faults();
                faults.slow_disk(Duration::from_millis(*by_ms));
                pause(random).await;
                pause(random).await;
                faults.clear();
                assert!(faults.counts()[0] > 0, "nothing was brought to the slow disk");
            }
            Self::Full(node) => check_full_disk(cluster, *node, random).await,
            Self::Ahead(node, by_ms) => {
                check_wrong_clock(cluster, *node, Duration::from_millis(*by_ms), random).await;
            }
            Self::Grown(node) => add_and_remove_node(cluster, *node, random).await,
            _ => self.inject_network_fault(cluster, random).await,
        }
    }

    async fn inject_network_fault(&self, cluster: &Cluster, random: &mut SeededRandom) {
        let network = cluster.network().expect("hosts of their own");
        match self {
            Self::Isolated(node) => network.isolate(*node),
            Self::Deaf(node) => {
                network.others(*node).for_each(|other| network.drop_packets(other, *node));
            }
            Self::Mute(node) => {
                network.others(*node).for_each(|other| network.drop_packets(*node, other));
            }
            Self::Bridge(node) => {
                let others: Vec<_> = network.others(*node).collect();
                network.disconnect(others[0], others[1]);
            }
            Self::Loss(percent) => network.set_loss(*percent),
            _ => unreachable!("not a network fault"),
        }
        pause(random).await;
        pause(random).await;
        network.heal();
    }
}

/// Adds and removes a fourth node, with a fault of another node at each step.
async fn add_and_remove_node(cluster: &mut Cluster, number: usize, random: &mut SeededRandom) {
    cluster.add_node().await;
    cluster.node(number).kill_9();
    pause(random).await;
    cluster.node(number).restart().await;
    cluster.wait_until_balanced().await;
    let status = cluster.status().await.expect("a settled cluster");
    let fourth = status.id_of(4).expect("a fourth node");
    let other = if number == 1 { 2 } else { 1 };
    cluster.remove_node(other, fourth as usize).await;
    cluster.node(number).signal("STOP");
    pause(random).await;
    cluster.node(number).signal("CONT");
    wait::until("the fourth has left", async || {
        let status = cluster.status_from(other).await?;
        let gone = status.nodes("draining").is_empty() && !status.nodes("member").contains(&fourth);
        gone.then_some(())
    })
    .await;
    cluster.stop_last_node().await;
    cluster.wait_until_balanced().await;
}

/// Moves the tenant of the workload away and back, with a fault of a node during each move.
async fn move_tenant(cluster: &Cluster, number: usize, random: &mut SeededRandom) {
    let node = cluster.node(number);
    let other = cluster.other_than(&[number]);
    for (shard, signal) in [(2, "KILL"), (1, "STOP")] {
        let path = "/admin/tenants/default";
        other
            .operator(Method::POST, &format!("{path}/move"), Some(json!({ "shard": shard })))
            .await
            .expect_ok(202);
        // Lets the move reach a random step.
        tokio::time::sleep(Duration::from_millis(random.below(150))).await;
        node.signal(signal);
        // A move back waits until every voter has confirmed the first move.
        if signal == "STOP" {
            pause(random).await;
            node.signal("CONT");
        }
        wait::until("the tenant has moved", async || {
            (other.operator(Method::GET, path, None).await.data()["shard"] == shard).then_some(())
        })
        .await;
        if signal == "KILL" {
            node.restart().await;
        }
    }
}

/// Checks a node with a full disk: it acknowledges nothing and reports the reason, and others take
/// over its leaderships.
async fn check_full_disk(cluster: &Cluster, number: usize, random: &mut SeededRandom) {
    let node = cluster.node(number);
    node.faults().fill_disk();
    let reasons = wait_until_unready(cluster, number).await;
    assert!(reasons.contains("storage has stopped"), "{reasons}");
    wait_until_replaced(cluster, number).await;
    pause(random).await;
    node.faults().clear();
    assert!(node.faults().counts()[1] > 0, "nothing was written to the full disk");
    node.kill_9();
    node.restart().await;
}

/// Checks a node with a wrong clock: it leads nothing, and reports the reason.
async fn check_wrong_clock(
    cluster: &Cluster,
    number: usize,
    by: Duration,
    random: &mut SeededRandom,
) {
    let node = cluster.node(number);
    node.faults().set_clock_ahead(by);
    let reasons = wait_until_unready(cluster, number).await;
    assert!(reasons.contains("clock"), "{reasons}");
    wait_until_replaced(cluster, number).await;
    pause(random).await;
    let led = wait::until("it is known who leads", async || led_by(cluster, number).await).await;
    assert_eq!(led, 0, "a node with a wrong clock leads");
    node.faults().clear();
    assert!(node.faults().counts()[2] > 0, "the wrong clock was never read");
    wait::until("the node is ready again", async || is_ready(&node.api).await.then_some(())).await;
}

/// Waits until a node is not ready; returns the reasons.
async fn wait_until_unready(cluster: &Cluster, number: usize) -> String {
    let api = &cluster.node(number).api;
    wait::until("the node is not ready", async || {
        let ready = api.try_get("/health/ready").await.ok()?;
        (ready.status == 503).then(|| ready.body["reasons"].to_string())
    })
    .await
}

/// Waits until ready nodes have taken over the leaderships of a node.
async fn wait_until_replaced(cluster: &Cluster, number: usize) {
    wait::until("others lead what it led", async || {
        let led = led_by(cluster, number).await?;
        let other = if number == 1 { 2 } else { 1 };
        (led == 0 && is_ready(&cluster.node(other).api).await).then_some(())
    })
    .await;
}

/// Returns the number of shards that a node leads, from another node; `None` while a shard has no
/// leader.
async fn led_by(cluster: &Cluster, number: usize) -> Option<usize> {
    let other = if number == 1 { 2 } else { 1 };
    let status = cluster.status_from(other).await?;
    let all_led = (0..cluster.shards()).all(|shard| status.leader_of(shard).is_some());
    all_led.then(|| status.led_by(number))
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Killed(node) => write!(f, "{node} killed"),
            Self::Stopped(node) => write!(f, "{node} stopped"),
            Self::Replaced(node) => write!(f, "{node} without its disk"),
            Self::Rolled => f.write_str("rolling restart"),
            Self::Slow(node, by_ms) => write!(f, "{node} on a disk {by_ms} ms slower"),
            Self::Full(node) => write!(f, "{node} on a full disk"),
            Self::Ahead(node, by_ms) => write!(f, "{node} {by_ms} ms ahead"),
            Self::Grown(node) => write!(f, "a fourth came and went, {node} killed and stopped"),
            Self::OldImage(node) => write!(f, "{node} with an old disk image"),
            Self::Copied(node) => write!(f, "{node} copied"),
            Self::Moved => f.write_str("all at new addresses"),
            Self::DamagedLog(node) => write!(f, "{node} with a damaged log"),
            Self::Differs(node) => write!(f, "{node} with other records"),
            Self::TenantMoved(node) => {
                write!(f, "the tenant moved twice, {node} killed and stopped")
            }
            Self::Isolated(node) => write!(f, "{node} isolated"),
            Self::Deaf(node) => write!(f, "{node} deaf"),
            Self::Mute(node) => write!(f, "{node} mute"),
            Self::Bridge(node) => write!(f, "{node} a bridge"),
            Self::Loss(percent) => write!(f, "{percent} % lost"),
        }
    }
}
