//! The long run `tests/long/network`: three nodes with default timeouts, on links with delay, loss and a limited rate.

mod scenarios;
mod traffic;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};

pub use self::traffic::Traffic;
use crate::cluster::Cluster;
use crate::network::Network;
use crate::node::Node;
use crate::relay::{LinkQuality, Relay};
use crate::users::User;
use crate::{program, wait};

const NODES: usize = 3;

/// Arguments of the run.
#[derive(Debug, Args)]
pub struct Options {
    /// Scenarios to run
    #[arg(value_enum, default_values = ["distance", "join", "slow-leader", "restart"])]
    scenarios: Vec<Scenario>,
    /// Round trips of `distance` in milliseconds; `join` uses the longest
    #[arg(long, value_delimiter = ',', default_value = "2,80,250,400")]
    round_trips: Vec<u64>,
    /// Lost packets in each direction, in percent
    #[arg(long, default_value_t = 2.0)]
    loss: f64,
    /// Duration of each phase with load, and of each one at rest
    #[arg(long, default_value_t = 60)]
    seconds: u64,
    /// Log entries of 4 KB that each node misses in `restart`
    #[arg(long, default_value_t = 2500)]
    backlog: usize,
    /// Number of shards
    #[arg(long, default_value_t = 16)]
    shards: u64,
    /// The program to test instead of the one beside this executable
    #[arg(long)]
    program: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Scenario {
    /// All links of a running cluster become slow and lose packets
    Distance,
    /// Nodes join over such links, and the leader is killed
    Join,
    /// Only the links of the leader become slow
    SlowLeader,
    /// Rolling restart behind Traefik, on links of 1 MB/s
    Restart,
}

/// Runs the scenarios and prints their figures. Returns true if all have passed.
pub async fn run(options: &Options) -> bool {
    if let Some(path) = &options.program {
        let path = path.canonicalize().expect("the program exists");
        program::substitute(Some(Box::leak(path.into_boxed_path())));
    }
    let links = options.round_trips.iter().map(|milliseconds| LinkQuality {
        round_trip: Duration::from_millis(*milliseconds),
        loss: options.loss / 100.0,
        bytes_per_second: None,
    });
    let slowest = links.clone().max_by_key(|link| link.round_trip).unwrap_or_default();
    let mut has_passed = true;
    for scenario in &options.scenarios {
        match scenario {
            Scenario::Distance => {
                for link in links.clone() {
                    has_passed &= scenarios::distance(options, link).await;
                }
            }
            Scenario::Join => has_passed &= scenarios::join(options, slowest).await,
            Scenario::SlowLeader => has_passed &= scenarios::slow_leader(options).await,
            Scenario::Restart => has_passed &= scenarios::restart(options).await,
        }
    }
    has_passed
}

/// A cluster whose packets pass a relay.
pub struct RelayedCluster {
    /// Dropped first, because its devices end with the cluster's network.
    pub relay: Relay,
    pub cluster: Cluster,
    /// One user at each node.
    pub users: Vec<User>,
}

impl RelayedCluster {
    /// Creates a cluster over links of this quality.
    pub async fn start(shards: u64, quality: LinkQuality) -> Self {
        let network = Network::of(NODES);
        let mut relay = Relay::between(&network);
        relay.set_all(quality);
        let setup =
            Box::new(|| Node::prepare().without("http.shutdown_delay").with("log.level", "warn"));
        let cluster = Cluster::start(Some(network), NODES, shards, setup).await;
        let mut users = Vec::new();
        for (number, node) in cluster.nodes().iter().enumerate() {
            users.push(node.register(&format!("user-{number}")).await);
        }
        Self { relay, cluster, users }
    }

    /// Returns the sorted durations of some logins at a node that does not lead.
    pub async fn time_distant_logins(&self, count: usize) -> Vec<Duration> {
        let user = &self.users[self.cluster.leader_of_the_default_tenant().await % NODES];
        let mut durations = Vec::new();
        for _ in 0..count {
            let started = Instant::now();
            user.log_in().await;
            durations.push(started.elapsed());
        }
        durations.sort();
        durations
    }

    /// Returns the median duration of some refreshes at a node that does not lead.
    async fn time_distant_refreshes(&self, count: usize) -> Duration {
        let user = &self.users[self.cluster.leader_of_the_default_tenant().await % NODES];
        let mut session = user.log_in().await;
        let mut durations = Vec::new();
        for _ in 0..count {
            let started = Instant::now();
            session = session.refresh_tokens().await;
            durations.push(started.elapsed());
        }
        durations.sort();
        durations[count / 2]
    }

    /// Returns the round trips of all pairs in the status, in milliseconds.
    pub async fn reported_round_trips(&self) -> Vec<f64> {
        let Some(status) = self.cluster.status().await else { return Vec::new() };
        let nodes = status.0["nodes"].as_array().into_iter().flatten();
        let pairs = nodes.filter_map(|node| node["roundTrips"].as_array()).flatten();
        pairs.filter_map(|pair| pair["roundTripMs"].as_f64()).collect()
    }

    /// Returns the sum of the terms of all shards. Each election increases it.
    async fn terms(&self) -> u64 {
        wait::until("every shard has a leader", async || {
            let status = self.cluster.status().await?;
            (0..self.cluster.shards()).map(|shard| status.term_of(shard)).sum::<Option<u64>>()
        })
        .await
    }

    /// Prints the result of a scenario, after a failure with the logs of the nodes.
    fn conclude(&self, has_passed: bool) -> bool {
        println!("  {}", if has_passed { "passed" } else { "FAILED" });
        if !has_passed {
            for (node, number) in self.cluster.nodes().iter().zip(1..) {
                eprintln!("--- log of node-{number} ---\n{}", node.log.text());
            }
        }
        has_passed
    }
}
