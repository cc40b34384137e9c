//! A soak test: the same load on each day of an accelerated clock. Once events expire, disk and memory must be flat.
//!
//! Decision: the cluster has two nodes, which both hold all data. They accept a new time as soon as their clocks
//! agree. A single node would wait for ten minutes, and one of three would give up its leadership.

mod plot;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use futures::{StreamExt, stream};
use reqwest::Method;
use serde_json::json;
use tokio::time::{Instant, sleep, sleep_until};

use crate::cluster::Cluster;
use crate::node::answer;
use crate::users::PASSWORD;
use crate::{Node, Session, program, wait};

const DAY: Duration = Duration::from_secs(24 * 3600);
/// First day of the plateau: the retention, the lifetime of a session, and two compactions.
const PLATEAU: usize = 110;
/// Maximum ratio of the database to its records. A rewrite starts at 3, and the database grows until it ends.
const MAX_FACTOR: f64 = 3.5;
/// Maximum growth from the first half of the plateau to the second one.
const MAX_GROWTH: f64 = 0.1;
/// Number of concurrent clients.
const CLIENTS: usize = 16;
const SHARDS: u64 = 4;
const MB: f64 = 1e6;

/// Options of a run.
#[derive(Debug, clap::Args)]
pub struct Options {
    /// Minimum duration; a slow machine takes longer
    #[arg(long, default_value_t = 12.0)]
    minutes: f64,
    /// Number of days on the clock of the nodes
    #[arg(long, default_value_t = 300, value_parser = clap::value_parser!(u32).range(120..))]
    days: u32,
    /// Logins on each day, by three times as many users
    #[arg(long, default_value_t = 400)]
    logins: u32,
    /// Only print the sizes; a short run has too few records for their limits
    #[arg(long)]
    no_limits: bool,
    /// Another build of janua
    #[arg(long)]
    program: Option<PathBuf>,
    /// File for the plot
    #[arg(long, default_value = "target/soak.svg")]
    plot: PathBuf,
}

/// Sizes of the leader at the end of a day, in MB.
struct Sample {
    directory: f64,
    /// The directory `state`, which has two databases during a compaction.
    state: f64,
    database: f64,
    stored: f64,
    memory: f64,
}

/// Name and value of a curve.
type Series = (&'static str, fn(&Sample) -> f64);

const SERIES: [Series; 4] = [
    ("anonymous memory", |sample| sample.memory),
    ("data directory", |sample| sample.directory),
    ("database", |sample| sample.database),
    ("stored bytes", |sample| sample.stored),
];

/// Runs the test, prints its figures and writes the plot. Returns false if a size grows, or the database is too large.
pub async fn run(options: &Options) -> bool {
    if let Some(path) = &options.program {
        program::substitute(Some(Box::leak(path.canonicalize().expect("a program").into())));
    }
    let setup = || Node::prepare().with_fault_injection();
    let cluster = Cluster::with_setup(2, SHARDS, Box::new(setup)).await;
    let leader = cluster.node(1);
    let users = 3 * options.logins;
    let register = async |user| drop(leader.register(&format!("user-{user}")).await);
    stream::iter(0..users).for_each_concurrent(CLIENTS, register).await;
    let start = Instant::now();
    let mut samples = Vec::new();
    for day in 1..=options.days {
        set_day(&cluster, day).await;
        let numbers = stream::iter(day * options.logins..(day + 1) * options.logins);
        numbers.for_each_concurrent(CLIENTS, |number| visit(&cluster, number, users)).await;
        let guest = leader.register(&format!("guest-{day}")).await;
        let request = json!({ "password": PASSWORD, "confirmation": "DELETE" });
        guest.session.delete_with("/users/me", request).await.expect_ok(200);
        sleep_until(start + Duration::from_secs_f64(options.minutes * 60.0) * day / options.days)
            .await;
        let sample = Sample::of(leader).await;
        if day.is_multiple_of(10) {
            let sizes = SERIES.map(|(name, of)| format!("{name} {:.1} MB", of(&sample)));
            println!("day {day}, {} s: {}", start.elapsed().as_secs(), sizes.join(", "));
        }
        samples.push(sample);
    }
    let metrics = leader.api.get("/metrics").await.text;
    let is_shown =
        |line: &&str| line.starts_with("janua_cache_") || line.starts_with("janua_storage_");
    metrics.lines().filter(is_shown).for_each(|line| println!("{line}"));
    let has_passed = report(&samples[PLATEAU..]) || options.no_limits;
    fs::write(&options.plot, plot::render(&samples)).expect("a file for the plot");
    println!("{}", if has_passed { "passed" } else { "FAILED" });
    has_passed
}

/// Sets the clocks, and waits until both nodes have accepted the time.
async fn set_day(cluster: &Cluster, day: u32) {
    cluster.nodes().iter().for_each(|node| node.faults().set_clock_ahead(DAY * day));
    for node in cluster.nodes() {
        wait::until("the node has the new time", async || {
            sleep(Duration::from_millis(20)).await;
            let health = node.api.get("/health/ready").await;
            (health.status == 200 && !health.text.contains("clock")).then_some(())
        })
        .await;
    }
}

/// Logs in and checks the session. Some clients also send an idempotency key, refresh, or log out.
async fn visit(cluster: &Cluster, number: u32, users: u32) {
    let api = &cluster.node(if number.is_multiple_of(7) { 2 } else { 1 }).api;
    let user = (u64::from(number).wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32) % u64::from(users);
    let body = json!({ "email": format!("user-{user}@example.com"), "password": PASSWORD });
    let mut request = api.request(Method::POST, "/auth/login").json(&body);
    if number.is_multiple_of(5) {
        request = request.header("Idempotency-Key", format!("soak-login-{number:012}"));
    }
    let mut session = Session::of(api, answer(request).await.expect_ok(200).data());
    session.me().await.expect_ok(200);
    if number.is_multiple_of(3) {
        session = session.refresh_tokens().await;
    }
    if number.is_multiple_of(4) {
        session.log_out().await;
    }
}

impl Sample {
    async fn of(node: &Node) -> Self {
        let metric = async |series: &str| node.metric(series).await.expect(series) / MB;
        Self {
            directory: bytes(&node.data_dir()) as f64 / MB,
            state: bytes(&node.data_dir().join("state")) as f64 / MB,
            database: metric(r#"janua_disk_bytes{part="state"}"#).await,
            stored: metric("janua_stored_bytes").await,
            memory: metric("janua_anonymous_memory_bytes").await,
        }
    }
}

/// Returns the size of a file or directory. Files may disappear meanwhile.
fn bytes(path: &Path) -> u64 {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().map(|entry| bytes(&entry.path())).sum(),
        Err(_) => path.metadata().map_or(0, |file| file.len()),
    }
}

/// Prints the figures of the plateau. Returns true if they are within their limits.
fn report(plateau: &[Sample]) -> bool {
    let (first, second) = plateau.split_at(plateau.len() / 2);
    let mut is_flat = true;
    for (name, of) in SERIES {
        let before = mean(first, of);
        let after = mean(second, of);
        let growth = after / before - 1.0;
        println!("{name}: {before:.1} MB, then {after:.1} MB ({:+.1} %)", growth * 100.0);
        is_flat &= growth <= MAX_GROWTH;
    }
    let of_state = |sample: &Sample| sample.state / sample.stored;
    let average = mean(plateau, of_state);
    let peak = max(plateau, of_state);
    let factor = max(plateau, |sample| sample.database / sample.stored);
    println!("factor of the database: at most {factor:.2}");
    println!(
        "factor of `state`, with the copy during a compaction: mean {average:.2}, at most {peak:.2}"
    );
    is_flat && factor.max(average) <= MAX_FACTOR
}

fn mean(samples: &[Sample], of: fn(&Sample) -> f64) -> f64 {
    samples.iter().map(of).sum::<f64>() / samples.len() as f64
}

fn max(samples: &[Sample], of: fn(&Sample) -> f64) -> f64 {
    samples.iter().map(of).fold(0.0, f64::max)
}
