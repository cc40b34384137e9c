//! A node with gigabytes of events, against nodes with a quarter of them and with almost none.
//!
//! Decision: the events are updates of users with metadata, so they are fewer and larger than those of logins. Logins
//! would need an hour. A lower `--metadata-bytes` makes the events smaller, and the preparation longer.
//! The metadata is random, so it does not compress. The row `footprint` has real logins.

use std::collections::HashMap;
use std::panic::AssertUnwindSafe;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures::FutureExt;
use janua_tests::cluster::{SECRET, free_address, is_ready};
use janua_tests::command::Backup;
use janua_tests::node::answer;
use janua_tests::{Node, SeededRandom, Setup, User, wait};
use reqwest::Method;
use serde_json::json;

use super::clients::{Me, Requests, While};
use super::compaction::{schedule_compaction, wait_for_compaction};
use super::population::Population;
use super::{CONNECTIONS, UNTIL_DONE, cheap_logins, users};
use crate::Effort;
use crate::load::{Client, Pace, by_server, post, run};
use crate::machine::{memory_of, output_of};
use crate::table::Table;

const MEGABYTE: f64 = 1024.0 * 1024.0;
const DAY: Duration = Duration::from_secs(24 * 3600);

/// Number of days that the events represent.
const DAYS: f64 = 90.0;

/// Maximum number of users with a session.
const MAX_USERS: usize = 5000;

/// Maximum number of updates on one connection between two reads of the size.
const MAX_UPDATES: usize = 200;

/// Interval of each connection's checks beside other work. Together they send 320 checks a second.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

const STEP_TIMEOUT: Duration = Duration::from_secs(600);

/// A measurement at one node.
#[derive(Clone, Copy)]
enum Step {
    Check,
    Refresh,
    Usage,
    Crash,
    FirstCheck,
    Restart,
    Compaction,
    Backup,
    Retention,
    NewNode,
}

/// The steps in their order. Each one continues with the state that the previous one leaves.
const STEPS: [(Step, &str); 11] = [
    (Step::Check, "check of a repeated token"),
    (Step::Refresh, "refresh"),
    (Step::Usage, "memory and disk"),
    (Step::Crash, "ready after `kill -9`"),
    (Step::FirstCheck, "first check of a token afterwards"),
    (Step::Compaction, "compaction"),
    (Step::Usage, "memory and disk afterwards"),
    (Step::Backup, "backup"),
    (Step::Retention, "retention of a day"),
    (Step::NewNode, "a new node has all data"),
    (Step::Restart, "ready after a clean stop"),
];

/// Measures the rows. The reference of each size is the previous one.
pub async fn measure(effort: Effort, table: &mut Table) {
    let mut references = HashMap::new();
    for megabytes in [0, effort.event_megabytes / 4, effort.event_megabytes] {
        let mut add = |work: &'static str, result: Option<String>| {
            let result = result.unwrap_or_else(|| "failed".into());
            let reference = references.insert(work, format!("{megabytes} MB: {result}"));
            let work = format!("{work}, {megabytes} MB of events");
            table.add(&work, result, reference.unwrap_or_else(|| "–".into()), "–".into(), "–");
        };
        let prepare = History::prepare(f64::from(megabytes) * MEGABYTE, effort);
        let history = attempt(UNTIL_DONE, Box::pin(prepare)).await;
        add("preparation", history.as_ref().map(|history| history.summary.clone()));
        let Some(mut history) = history else { continue };
        for (step, work) in STEPS {
            add(work, attempt(STEP_TIMEOUT, Box::pin(history.measure(step, effort))).await);
        }
    }
}

/// Returns the result of some work, or `None` after a panic or a timeout.
async fn attempt<T>(limit: Duration, work: impl Future<Output = T>) -> Option<T> {
    tokio::time::timeout(limit, AssertUnwindSafe(work).catch_unwind()).await.ok()?.ok()
}

/// A node with events and active users.
struct History {
    population: Population,
    /// Number of events of the oldest day.
    old_events: u64,
    /// The user whose events end that day.
    last_old_user: User,
    /// Number and size of all events.
    summary: String,
}

impl History {
    /// Starts a node, and writes this many bytes of events. Those of the oldest day are two days old.
    async fn prepare(bytes: f64, effort: Effort) -> Self {
        let setup = setup("first").with_fault_injection();
        let begun = Instant::now();
        setup.faults.as_ref().expect("a clock").set_clock_behind(2 * DAY);
        let node = setup.start().await;
        let subjects = users(&node, CONNECTIONS).await;
        write_events(&node, &subjects, bytes / DAYS, effort).await;
        let last_old_user = node.register("last").await;
        let old_events = count_events(&node).await;
        node.stop().await;
        node.faults().clear();
        node.restart().await;
        node.operator(reqwest::Method::POST, "/admin/cluster/time", None).await.expect_ok(200);
        write_events(&node, &subjects, bytes, effort).await;
        let events = count_events(&node).await;
        let size = kept_bytes(&node).await;
        let mut population = Population::of(node);
        population.grow(effort.users.min(MAX_USERS)).await;
        let summary = format!(
            "{:.0} MB: {events} events of {:.0} bytes with their indexes, in {} s",
            size / MEGABYTE,
            size / events as f64,
            begun.elapsed().as_secs()
        );
        Self { population, old_events, last_old_user, summary }
    }

    async fn measure(&mut self, step: Step, effort: Effort) -> String {
        let Population { node, me, refresh, .. } = &mut self.population;
        let node = &*node;
        let time = effort.time * effort.rounds as u32;
        match step {
            Step::Check => saturate(node, copy(me, Me::with), time).await,
            Step::Refresh => saturate(node, std::mem::take(refresh), time).await,
            Step::Usage => describe_usage(node),
            Step::Crash => time_of(restart(node)).await,
            Step::FirstCheck => saturate(node, copy(me, Me::once_with), UNTIL_DONE).await,
            Step::Restart => {
                assert_eq!(node.stop().await, Some(0), "the stop is clean");
                time_of(restart(node)).await
            }
            Step::Compaction => {
                node.stop().await;
                schedule_compaction(node);
                restart(node).await;
                beside_checks(node, me, wait_for_compaction(node)).await
            }
            Step::Backup => {
                let directory = tempfile::tempdir().expect("a temporary directory");
                beside_checks(node, me, Backup::of(node, directory.path())).await
            }
            Step::Retention => {
                let removal = remove_old_events(node, &self.last_old_user);
                format!("{} events in {}", self.old_events, beside_checks(node, me, removal).await)
            }
            Step::NewNode => beside_checks(node, me, add_node(node)).await,
        }
    }
}

/// Returns the setup of a node. Tokens stay valid for the whole measurement, also after a restart with another port.
fn setup(name: &str) -> Setup {
    cheap_logins()
        .with("tokens.access_ttl", "1d")
        .with("http.public_url", "http://localhost")
        .with("http.shutdown_delay", 0)
        .with("node.name", name)
        .with("cluster.listen", free_address())
        .with("cluster.secret", SECRET)
}

/// Updates users until the records of the node have this size.
async fn write_events(node: &Node, subjects: &[User], bytes: f64, effort: Effort) {
    let begun = Instant::now();
    let mut seeds = SeededRandom::from_seed(bytes as u64);
    loop {
        let size = kept_bytes(node).await;
        if size >= bytes {
            return;
        }
        // An event has less than a kilobyte beside the metadata.
        let missing = (bytes - size) as usize / (effort.metadata_bytes + 1024);
        let count = (missing / subjects.len()).clamp(1, MAX_UPDATES);
        let updates = |user: &User| {
            let path = format!("/users/{}", user.id);
            let key = node.keys().secret;
            let mut random = SeededRandom::from_seed(seeds.below(u64::MAX));
            Requests((0..count).map(move |number| {
                let padding = random.letters(effort.metadata_bytes);
                let body = json!({ "metadata": { "note": format!("{size} {number} {padding}") } });
                let mut request = by_server(post(&path, body.to_string()), &key);
                *request.method_mut() = Method::PATCH;
                request
            }))
        };
        let clients: Vec<_> = subjects.iter().map(updates).collect();
        let address = node.api.address();
        let process = node.process_id();
        let (measured, _) = run(&address, process, clients, UNTIL_DONE, Pace::Flat).await;
        assert!(measured.good > 0, "the node accepts updates");
        let seconds = begun.elapsed().as_secs();
        let summary = measured.summary();
        eprintln!(
            "  {seconds} s, from {:.0} MB: {summary}, {} failed",
            size / MEGABYTE,
            measured.bad
        );
    }
}

async fn kept_bytes(node: &Node) -> f64 {
    node.metric("janua_kept_bytes").await.expect("the size of the records")
}

async fn count_events(node: &Node) -> u64 {
    let head = answer(node.server(Method::GET, "/audit/head")).await.expect_ok(200);
    head.data()["sequence"].as_u64().expect("a number")
}

/// Creates clients with the tokens of other clients.
fn copy(clients: &[Me], create: fn(Vec<String>) -> Me) -> Vec<Me> {
    clients.iter().map(|client| create(client.tokens.clone())).collect()
}

/// Runs clients without pauses, and formats the result.
async fn saturate<C: Client>(node: &Node, clients: Vec<C>, time: Duration) -> String {
    let address = node.api.address();
    let process = node.process_id();
    let (measured, _) = run(&address, process, clients, time, Pace::Flat).await;
    format!("{}, {} failed", measured.summary(), measured.bad)
}

async fn time_of(work: impl Future) -> String {
    let begun = Instant::now();
    let _result = work.await;
    format!("{:.1} s", begun.elapsed().as_secs_f64())
}

/// Formats the duration of some work, and the latency of a light load of checks meanwhile.
async fn beside_checks(node: &Node, clients: &[Me], work: impl Future) -> String {
    let is_done = Arc::<AtomicBool>::default();
    let clients = copy(clients, Me::with).into_iter().map(|client| {
        let is_done = is_done.clone();
        While(client, move || !is_done.load(Ordering::Relaxed))
    });
    let address = node.api.address();
    let process = node.process_id();
    let checks = run(&address, process, clients.collect(), UNTIL_DONE, Pace::Every(CHECK_INTERVAL));
    let work = time_of(work).inspect(|_| is_done.store(true, Ordering::Relaxed));
    let ((checks, _), time) = tokio::join!(checks, work);
    let p99 = checks.quantile(0.99);
    let max = checks.quantile(1.0);
    format!("{time}; checks: p99 {p99:.1} ms, at most {max:.0} ms, {} failed", checks.bad)
}

fn describe_usage(node: &Node) -> String {
    let (resident, peak) = memory_of(node.process_id());
    let mut du = Command::new("du");
    du.args(["-sm", "state", "snapshots", "log"]).current_dir(node.data_dir());
    let disk = output_of(&mut du).replace('\t', " MB ").replace('\n', ", ");
    format!("{resident:.0} MB, {peak:.0} MB at most; {disk}")
}

/// Kills and restarts a node.
async fn restart(node: &Node) {
    node.restart_unobserved();
    wait_until_ready(node).await;
}

/// Waits longer for a start than `Node` does.
async fn wait_until_ready(node: &Node) {
    wait::within(STEP_TIMEOUT, "the node listens", async || node.output().event("listening")).await;
    node.wait_until_listening().await;
    wait::within(STEP_TIMEOUT, "it is ready", async || is_ready(&node.api).await.then_some(()))
        .await;
}

/// Shortens the retention to a day, and waits until the events of a user are removed.
async fn remove_old_events(node: &Node, user: &User) {
    let has_events = async || {
        let page = node.manage(Method::POST, "/audit/events", json!({ "userId": user.id })).await;
        page.expect_ok(200).data()["events"] != json!([])
    };
    assert!(has_events().await, "the old events exist");
    node.configure(json!({ "auditRetentionDays": 1 })).await;
    wait::within(STEP_TIMEOUT, "they are removed", async || (!has_events().await).then_some(()))
        .await;
}

/// Starts a second node, and waits until it is ready with the records of the first.
async fn add_node(first: &Node) -> Node {
    let address = first.setup().setting("cluster.listen").expect("an address");
    let second = setup("second").with("cluster.join", address).start_unobserved();
    wait_until_ready(&second).await;
    // The size of its records rises at the end of the installation.
    while !is_ready(&second.api).await || kept_bytes(&second).await < 0.99 * kept_bytes(first).await
    {
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
    second
}
