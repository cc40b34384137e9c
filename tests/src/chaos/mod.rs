//! A chaos test: random faults from a seed, while users send requests. All responses must be
//! linearizable. At the end of a random run, the cluster loses its quorum for good, and is recovered.

mod damage;
mod fault;
mod mistakes;

use std::time::Duration;

pub use self::fault::Fault;
use crate::audit;
use crate::cluster::Cluster;
use crate::network::Network;
use crate::node::Api;
use crate::random::SeededRandom;
use crate::size::size;
use crate::workload::Workload;

/// Number of random faults in a run.
const FAULTS: u64 = 4;

/// Runs the test with random faults; fails on any violated guarantee, and prints a summary.
/// The first fault is a lagging follower, which exposes stale reads. A final move of the tenant lets the recovery meet
/// its former copy.
pub async fn run_random_faults(seed: u64) {
    let at_random = async |random: &mut SeededRandom, cluster: &Cluster, step: u64| match step {
        0 => Some(Fault::lagging_follower(cluster).await),
        1..=FAULTS => Some(Fault::random(random, cluster).await),
        _ if step == FAULTS + 1 => Some(Fault::TenantMoved(1 + random.below(3) as usize)),
        _ => None,
    };
    run(seed, 4, at_random, true).await;
}

/// Runs the test with faults that the caller chooses, until it returns `None`.
pub async fn run_faults(
    seed: u64,
    choose: impl AsyncFn(&mut SeededRandom, &Cluster, u64) -> Option<Fault>,
) {
    // Two users keep each kind of request running through each fault.
    run(seed, size(2, 4), choose, false).await;
}

async fn run(
    seed: u64,
    users: usize,
    choose: impl AsyncFn(&mut SeededRandom, &Cluster, u64) -> Option<Fault>,
    loses_quorum: bool,
) {
    let mut random = SeededRandom::from_seed(seed);
    let mut cluster = Cluster::with_faults(Some(Network::of(4)), 3).await;
    let nodes: Vec<Api> = cluster.nodes().iter().map(|node| node.api.clone()).collect();
    let mut work = Workload::start(&nodes, seed, users).await;
    let mut injected = Vec::new();
    for step in 0.. {
        pause(&mut random).await;
        let Some(fault) = choose(&mut random, &cluster, step).await else { break };
        fault.inject(&mut cluster, &mut random).await;
        injected.push(fault.to_string());
        work.revoke_some(&nodes, &mut random).await;
    }
    let outcome = work.finish().await;
    cluster.wait_until_balanced().await;
    assert!(outcome.response_count() > 100, "only {} answers", outcome.response_count());
    outcome.verify(&nodes).await;
    if loses_quorum {
        let remaining = damage::lose_quorum(&cluster, seed, &mut random).await;
        outcome.verify_registrations(&nodes).await;
        injected.push(format!("recovered from {remaining}"));
    }
    let voters = cluster.agreed_voters().await;
    let events = verify_chains(&cluster).await;
    println!(
        "seed {seed}: {}; {} answers, linearizable; voters {voters:?}, {events} events",
        injected.join(", "),
        outcome.response_count()
    );
}

/// Stops all nodes and verifies their audit chains; returns the highest number of events.
async fn verify_chains(cluster: &Cluster) -> u64 {
    let mut max = 0;
    for node in cluster.nodes() {
        node.stop().await;
    }
    for node in cluster.nodes() {
        let events = audit::verify_chain(&node.data_dir()).await;
        assert!(events > 0, "a node has no events");
        max = events.max(max);
    }
    max
}

/// Pauses between two steps, because faults at once would not meet any requests.
async fn pause(random: &mut SeededRandom) {
    tokio::time::sleep(Duration::from_millis(700 + random.below(900))).await;
}
