//! Planned changes and crashes of a cluster, under a steady load of operations that must run once.

use std::panic::AssertUnwindSafe;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use clap::{Args, ValueEnum};
use futures::FutureExt;
use futures::future::join_all;
use janua_tests::cluster::Cluster;
use janua_tests::issuer::Issuer;
use janua_tests::node::Api;
use janua_tests::operations::{self, Customer, PROVIDER, Unavailable};
use janua_tests::{Node, program};
use serde_json::json;

/// Time that the provider takes to answer.
const PROVIDER_DELAY: Duration = Duration::from_secs(1);

/// Number of customers at a time. Half of them wait for the provider.
const CUSTOMERS: usize = 4;

const ZONES: [&str; 3] = ["a", "b", "c"];

#[derive(Debug, Args)]
pub struct Options {
    /// The events to cause [default: all]
    events: Vec<Event>,
    /// Number of times that each event happens [default: 200 transfers, 20 stops, 25 moves of each kind, 50 kills]
    #[arg(long)]
    times: Option<usize>,
    /// The program to test instead of the one beside this executable
    #[arg(long)]
    program: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Event {
    /// The leadership moves to another node
    Transfer,
    /// The leader stops by SIGTERM
    Stop,
    /// The only replica of the tenant's shard moves to another node
    ReplicaMove,
    /// The tenant moves to a shard on another node
    TenantMove,
    /// The leader is killed
    Kill,
}

/// The results of the customers.
#[derive(Default)]
struct Tally {
    started: AtomicUsize,
    unavailable: AtomicUsize,
    false_answers: AtomicUsize,
    is_over: AtomicBool,
}

/// Returns true if no answer was false, and if only kills have caused a 503.
pub async fn run(options: &Options) -> bool {
    options.program.iter().cloned().for_each(program::select);
    let events = if options.events.is_empty() { Event::value_variants() } else { &options.events };
    let mut has_passed = true;
    for event in events {
        has_passed &= event.repeat(options.times.unwrap_or(event.default_times())).await;
    }
    has_passed
}

impl Event {
    fn default_times(self) -> usize {
        match self {
            Self::Transfer => 200,
            Self::Stop => 20,
            Self::ReplicaMove | Self::TenantMove => 25,
            Self::Kill => 50,
        }
    }

    async fn repeat(self, times: usize) -> bool {
        let issuer = Issuer::start().await;
        issuer.set_delay(PROVIDER_DELAY);
        let cluster = self.start_cluster(issuer.base().to_owned()).await;
        // The first node leads whenever it is stopped or killed, so the customers use the others.
        let running = &cluster.nodes()[usize::from(matches!(self, Self::Stop | Self::Kill))..];
        let apis = Vec::from_iter(running.iter().map(|node| node.api.clone()));
        let tally = Tally::default();
        let customers = (0..CUSTOMERS)
            .map(|number| serve_customers(&apis, (number % 2 == 0).then_some(&issuer), &tally));
        let events = async {
            for turn in 1..=times {
                self.cause(&cluster, turn).await;
            }
            tally.is_over.store(true, Ordering::Relaxed);
        };
        tokio::join!(join_all(customers), events);
        let [started, unavailable, false_answers] =
            [&tally.started, &tally.unavailable, &tally.false_answers]
                .map(|it| it.load(Ordering::Relaxed));
        println!(
            "{times} × {self:?}: {started} customers, {false_answers} false answers, {unavailable} × 503"
        );
        false_answers == 0 && (unavailable == 0 || self == Self::Kill)
    }

    async fn start_cluster(self, issuer: String) -> Cluster {
        let next = AtomicUsize::new(0);
        let setup = move || {
            let zone = ZONES[next.fetch_add(1, Ordering::Relaxed)];
            Issuer::known_at(&issuer, PROVIDER, Node::with("node.zone", zone))
        };
        let cluster = Cluster::with_setup(ZONES.len(), 4, Box::new(setup)).await;
        operations::prepare(cluster.node(1)).await;
        let placement = match self {
            Self::Transfer | Self::Stop | Self::Kill => json!({ "leaderZones": [ZONES[0]] }),
            Self::ReplicaMove | Self::TenantMove => json!({ "replicas": 1, "readReplicas": 0 }),
        };
        cluster.change(1, placement).await.expect_ok(200);
        cluster.wait_until_balanced().await;
        cluster
    }

    async fn cause(self, cluster: &Cluster, turn: usize) {
        let first = cluster.node(1);
        match self {
            Self::Transfer | Self::ReplicaMove => {
                let zones = json!({ "leaderZones": [ZONES[turn % ZONES.len()]] });
                cluster.change(1, zones).await.expect_ok(200);
            }
            Self::TenantMove => cluster.move_default_tenant(1, 1 + turn as u64 % 3).await,
            Self::Stop => {
                assert_eq!(first.stop().await, Some(0));
                first.restart().await;
            }
            Self::Kill => first.restart().await,
        }
        cluster.wait_until_balanced().await;
    }
}

/// Serves one customer after the other, on the nodes in turn.
async fn serve_customers(apis: &[Api], issuer: Option<&Issuer>, tally: &Tally) {
    while !tally.is_over.load(Ordering::Relaxed) {
        let number = tally.started.fetch_add(1, Ordering::Relaxed);
        let customer =
            Customer { api: apis[number % apis.len()].clone(), name: format!("customer-{number}") };
        let work = async {
            match issuer {
                Some(issuer) => customer.sign_in_at(issuer).await,
                None => customer.found_organization().await,
            }
        };
        let count = match AssertUnwindSafe(work).catch_unwind().await {
            Ok(Ok(())) => continue,
            Ok(Err(Unavailable(text))) => {
                eprintln!("503: {text:.300}");
                &tally.unavailable
            }
            Err(_) => &tally.false_answers,
        };
        count.fetch_add(1, Ordering::Relaxed);
    }
}
