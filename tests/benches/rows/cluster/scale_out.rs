//! Capacity of 3, 6 and 9 nodes for many tenants, whose clients use any node.
//!
//! The nodes share the cores of one machine, so their rate cannot grow. Capacity is therefore the number of requests for
//! each second of the busiest node's CPU time: the rate at which that node would fill a core of its own.

use std::time::Duration;

use janua_tests::cluster::Cluster;
use janua_tests::{program, wait};
use serde_json::json;

use super::scale_out_plot::{self, Curve};
use super::{SHARDS, create_tenant, everywhere};
use crate::Effort;
use crate::load::{Client, Pace, run_on};
use crate::machine::{cpu_of_threads, cpu_since};
use crate::rows::clients::{ForTenants, Me, Refresh, Register};
use crate::rows::population::shuffle;
use crate::rows::{UNTIL_DONE, cheap_logins};
use crate::table::{Table, median, spread};

/// Numbers of nodes. The first one is the reference.
pub const SIZES: [usize; 3] = [3, 6, 9];

const TENANTS: usize = 48;

/// Number of connections that saturate the machine. They spread evenly over the nodes of each cluster.
const CONNECTIONS: usize = 144;

/// Number of connections to each node under light load.
const LIGHT_CONNECTIONS: usize = 4;

/// Kind of the requests.
#[derive(Clone, Copy)]
enum Work {
    Checks,
    Refreshes,
}

/// Amount of the requests.
#[derive(Clone, Copy)]
enum Load {
    /// This number of requests per second at each node.
    Light(u32),
    /// As many requests as the machine serves.
    Saturated,
}

/// The measurements, each with its title.
const CASES: [(&str, Work, Load); 4] = [
    ("checks, light load", Work::Checks, Load::Light(200)),
    ("checks, saturated", Work::Checks, Load::Saturated),
    ("refreshes, light load", Work::Refreshes, Load::Light(50)),
    ("refreshes, saturated", Work::Refreshes, Load::Saturated),
];

/// A cluster with its clients. Each client uses all tenants in turn.
struct Installation {
    cluster: Cluster,
    checks: Vec<Me>,
    refreshes: Vec<ForTenants<Refresh>>,
}

/// Result of one round at one cluster.
struct Round {
    /// Requests for each second of the busiest node's CPU time.
    capacity: f64,
    /// CPU time of all nodes for one request, in microseconds.
    cost: f64,
    /// Median latency in milliseconds.
    latency: f64,
}

/// Measures the row, and writes its plot to `target/scale-out.svg`.
pub async fn measure(effort: Effort, table: &mut Table) {
    let mut installations = Vec::new();
    for nodes in SIZES {
        installations.push(Installation::start(nodes).await);
    }
    let mut curves = Vec::new();
    for read_replicas in [json!(0), json!("all")] {
        for Installation { cluster, .. } in &installations {
            cluster.change(1, json!({ "readReplicas": read_replicas })).await.expect_ok(200);
            wait_for_replicas(cluster, read_replicas == "all").await;
        }
        let setting = format!("readReplicas: {read_replicas}");
        eprintln!("  {setting}");
        for (title, work, load) in CASES {
            let rounds = compare(&mut installations, work, load, effort).await;
            let ratios = report(&format!("{title}, `{setting}`"), &rounds, table);
            curves.push(Curve { title, setting: setting.clone(), ratios });
        }
    }
    let path = program::workspace().join("target/scale-out.svg");
    std::fs::write(&path, scale_out_plot::render(&curves)).expect("a file");
    eprintln!("  the plot is in {}", path.display());
}

/// Waits until the cluster is balanced, and each shard has three replicas or one on every node.
///
/// New replicas must have caught up. Otherwise the next measurement includes the CPU time in which they apply the log.
async fn wait_for_replicas(cluster: &Cluster, is_everywhere: bool) {
    let count = if is_everywhere { cluster.nodes().len() } else { 3 };
    wait::until("each shard has its replicas", async || {
        let status = cluster.status().await?;
        let mut replicas = status.0["shards"].as_array()?.iter().map(|shard| &shard["replicas"]);
        replicas.all(|all| all.as_array().is_some_and(|all| all.len() >= count)).then_some(())
    })
    .await;
    cluster.wait_until_balanced().await;
    wait::until("each replica has caught up", async || {
        let status = cluster.status().await?;
        let shards = status.0["shards"].as_array()?.iter();
        let mut replicas = shards.filter_map(|shard| shard["replicas"].as_array()).flatten();
        replicas.all(|replica| replica["caughtUp"] == true).then_some(())
    })
    .await;
}

/// Measures the clusters in turn. Returns the rounds of each.
async fn compare(
    installations: &mut [Installation],
    work: Work,
    load: Load,
    effort: Effort,
) -> [Vec<Round>; 3] {
    let mut rounds = SIZES.map(|_| Vec::new());
    for installation in &mut *installations {
        // Fills the caches.
        installation.run(work, Load::Saturated, effort.time / 2).await;
    }
    for _ in 0..effort.rounds {
        for (installation, rounds) in installations.iter_mut().zip(&mut rounds) {
            rounds.push(installation.run(work, load, effort.time).await);
        }
    }
    rounds
}

/// Adds a line for each larger cluster. Returns the capacity of each cluster, relative to the smallest.
fn report(work: &str, rounds: &[Vec<Round>; 3], table: &mut Table) -> [f64; 3] {
    let summary = |rounds: &[Round]| {
        let of = |figure: fn(&Round) -> f64| median(rounds.iter().map(figure).collect());
        let capacity = of(|round| round.capacity);
        let cost = of(|round| round.cost);
        let latency = of(|round| round.latency);
        format!("capacity {capacity:.0}/s, {cost:.0} µs CPU each, p50 {latency:.2} ms")
    };
    let ratios = rounds.each_ref().map(|own| {
        let pairs = own.iter().zip(&rounds[0]);
        Vec::from_iter(pairs.map(|(own, reference)| own.capacity / reference.capacity))
    });
    for index in [1, 2] {
        table.add(
            &format!("{} nodes: {work}", SIZES[index]),
            summary(&rounds[index]),
            format!("{} nodes: {}", SIZES[0], summary(&rounds[0])),
            spread(&ratios[index]),
            "–",
        );
    }
    ratios.map(median)
}

impl Installation {
    /// Starts a cluster with its tenants. Each client has a session in each tenant.
    async fn start(nodes: usize) -> Self {
        let cluster = Cluster::with_setup(nodes, SHARDS, Box::new(cheap_logins)).await;
        let tenants = Vec::from_iter((0..TENANTS).map(|number| format!("tenant-{number}")));
        for tenant in &tenants {
            create_tenant(&cluster, tenant, None).await;
        }
        let clients = (0..CONNECTIONS).map(|number| {
            let mut tenants = tenants.clone();
            shuffle(&mut tenants);
            ForTenants::new(Register::new(number, TENANTS), tenants)
        });
        let (_, registered) =
            run_on(&everywhere(&cluster), clients.collect(), UNTIL_DONE, Pace::Flat).await;
        // All clients repeat the same access token of each tenant, so that the nodes answer from their caches.
        let mut tokens = Vec::from_iter(registered[0].client.tokens.iter().map(|it| it.1.clone()));
        let mut checks = Vec::new();
        let mut refreshes = Vec::new();
        for ForTenants { client, tenants, .. } in registered {
            shuffle(&mut tokens);
            checks.push(Me::with(tokens.clone()));
            let own = client.tokens.into_iter().map(|(refresh, _)| refresh);
            refreshes.push(ForTenants::new(Refresh::with(own.collect()), tenants));
        }
        Self { cluster, checks, refreshes }
    }

    async fn run(&mut self, work: Work, load: Load, time: Duration) -> Round {
        match work {
            Work::Checks => run(&self.cluster, &mut self.checks, load, time).await,
            Work::Refreshes => run(&self.cluster, &mut self.refreshes, load, time).await,
        }
    }
}

/// Runs one round with the clients that the load needs, and keeps them for the next one.
async fn run<C: Client>(
    cluster: &Cluster,
    clients: &mut Vec<C>,
    load: Load,
    time: Duration,
) -> Round {
    let (count, pace) = match load {
        Load::Light(rate) => (
            LIGHT_CONNECTIONS * cluster.nodes().len(),
            Pace::Every(Duration::from_secs(LIGHT_CONNECTIONS as u64) / rate),
        ),
        Load::Saturated => (clients.len(), Pace::Flat),
    };
    let target = everywhere(cluster);
    // The ticks of `Measured::cpu` are too coarse for a light load.
    let before = Vec::from_iter(target.processes.iter().copied().map(cpu_of_threads));
    let (measured, used) = run_on(&target, clients.drain(..count).collect(), time, pace).await;
    let spent = target.processes.iter().zip(&before).map(|(id, before)| cpu_since(*id, before));
    let spent = Vec::from_iter(spent.map(|time| time.as_secs_f64()));
    assert_eq!(measured.bad, 0, "every request is accepted");
    clients.extend(used);
    let requests = measured.good as f64;
    Round {
        capacity: requests / spent.iter().copied().fold(0.0, f64::max),
        cost: spent.iter().sum::<f64>() * 1e6 / requests,
        latency: measured.quantile(0.5),
    }
}
