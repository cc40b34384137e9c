//! Failover: the leader of a tenant is killed repeatedly during writes. The row shows the time
//! without acknowledged writes, and checks that no write is lost or duplicated. The reference is
//! etcd with three members.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures::StreamExt;
use futures::future::ready;
use futures::stream;
use janua_tests::cluster::{Cluster, is_ready};
use janua_tests::node::{Api, send};
use janua_tests::users::{PASSWORD, Session};
use janua_tests::wait;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::SHARDS;
use crate::Effort;
use crate::etcd::Etcd;
use crate::rows::cheap_logins;
use crate::table::{Table, median};

/// Number of kills.
const KILLS: usize = 20;
/// Number of writers, which use the nodes in turn.
const WRITERS: usize = 12;
/// Interval between two writes of a writer.
const PAUSE: Duration = Duration::from_millis(5);
/// Time window around a kill.
const AROUND: Duration = Duration::from_millis(1500);
/// Number of concurrent checks at the end.
const LOOKING: usize = 16;
/// Timeout after which a writer uses another node.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Acknowledged writes of a run.
#[derive(Default)]
struct AcknowledgedWrites {
    /// Time of each acknowledgement.
    answers: Vec<Instant>,
    /// Names of the writes.
    acknowledged: Vec<String>,
}

/// Returns the longest time between two acknowledgements around a kill.
fn longest_gap(answers: &[Instant], kill: Instant, next: Instant) -> Duration {
    let end = next.min(kill + 4 * AROUND);
    let before = answers.iter().rev().find(|answer| **answer <= kill).copied();
    let after = answers.iter().filter(|answer| **answer > kill && **answer < end).copied();
    let around: Vec<_> = before.into_iter().chain(after).chain([end]).collect();
    around.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
}

/// Writes until stopped, and repeats each write under the same name until it is acknowledged.
async fn writer<W: AsyncFn(usize, String) -> bool>(
    number: usize,
    nodes: usize,
    stop: Arc<AtomicBool>,
    write: W,
) -> AcknowledgedWrites {
    let mut writes = AcknowledgedWrites::default();
    let mut at = number % nodes;
    for turn in 0.. {
        let name = format!("w{number}-{turn}");
        while !write(at, name.clone()).await {
            if stop.load(Ordering::Relaxed) {
                return writes;
            }
            at = (at + 1) % nodes;
            // Avoids a busy loop if a node refuses connections.
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        writes.answers.push(Instant::now());
        writes.acknowledged.push(name);
        // A moderate load: the result is the time of the cluster, not of its queue.
        tokio::time::sleep(PAUSE).await;
        if stop.load(Ordering::Relaxed) {
            break;
        }
    }
    writes
}

/// A cluster whose leader can be killed and restarted.
trait Victims {
    async fn kill_the_leader(&mut self) -> usize;
    async fn bring_back(&mut self, number: usize);
}

impl Victims for Cluster {
    async fn kill_the_leader(&mut self) -> usize {
        self.wait_until_balanced().await;
        let leader = self.leader_of_the_default_tenant().await;
        self.node(leader).kill_9();
        leader
    }

    async fn bring_back(&mut self, number: usize) {
        self.node(number).restart().await;
        wait::until("it is ready", async || is_ready(&self.node(number).api).await.then_some(()))
            .await;
    }
}

impl Victims for Etcd {
    async fn kill_the_leader(&mut self) -> usize {
        let leader = self.leader().await;
        self.kill_9(leader);
        leader
    }

    async fn bring_back(&mut self, number: usize) {
        self.restart(number).await;
    }
}

/// Kills and restarts leaders; returns the times of the kills.
async fn kill_leaders(victims: &mut impl Victims) -> Vec<Instant> {
    let mut kills = Vec::new();
    for kill in 0..KILLS {
        // Writes must be in progress, at a different point each time.
        tokio::time::sleep(AROUND + Duration::from_millis(37 * kill as u64)).await;
        let victim = victims.kill_the_leader().await;
        kills.push(Instant::now());
        tokio::time::sleep(AROUND).await;
        victims.bring_back(victim).await;
        eprintln!("  kill {} of {KILLS}", kill + 1);
    }
    kills
}

fn gaps(kills: &[Instant], ended: Instant, writes: &[AcknowledgedWrites]) -> Vec<f64> {
    let mut answers: Vec<_> = writes.iter().flat_map(|writes| writes.answers.clone()).collect();
    answers.sort();
    let next = kills.iter().skip(1).copied().chain([ended]);
    let around = kills.iter().zip(next);
    around.map(|(kill, next)| longest_gap(&answers, *kill, next).as_secs_f64()).collect()
}

fn summary(gaps: &[f64]) -> String {
    let max = gaps.iter().copied().fold(0.0, f64::max);
    format!("{:.2} s at the median of {}, {max:.2} s at worst", median(gaps.to_vec()), gaps.len())
}

/// A writer that registers users with an idempotency key.
async fn register(api: &Api, name: &str) -> bool {
    let request = api.request(Method::POST, "/auth/register").timeout(TIMEOUT);
    let body = json!({ "email": format!("{name}@example.com"), "password": PASSWORD });
    let answer = send(request.header("Idempotency-Key", name).json(&body)).await;
    let status = answer.map_or(0, |answer| answer.status);
    assert!([0, 201, 429, 500, 502, 503].contains(&status), "{name} was answered {status}");
    status == 201
}

async fn janua() -> (Vec<f64>, usize, usize) {
    // Hashing is cheap here; otherwise it would dominate the result.
    let mut cluster = Cluster::with_setup(3, SHARDS, Box::new(cheap_logins)).await;
    let nodes: Vec<_> = cluster.nodes().iter().map(|node| node.api.clone()).collect();
    let stop = Arc::<AtomicBool>::default();
    let mut writers = JoinSet::new();
    for number in 0..WRITERS {
        let nodes: Vec<_> = nodes.iter().map(Api::over_new_connections).collect();
        let write = async move |at: usize, name: String| register(&nodes[at], &name).await;
        writers.spawn(writer(number, 3, stop.clone(), write));
    }
    let kills = kill_leaders(&mut cluster).await;
    let ended = Instant::now();
    stop.store(true, Ordering::Relaxed);
    let writes = writers.join_all().await;
    let gaps = gaps(&kills, ended, &writes);
    eprintln!("  {}: {gaps:.2?}", summary(&gaps));
    cluster.wait_until_balanced().await;
    let names: Vec<_> = writes.into_iter().flat_map(|writes| writes.acknowledged).collect();
    let kept = stream::iter(names.iter().enumerate())
        .map(|(number, name)| is_there(&nodes[number % 3], name))
        .buffer_unordered(LOOKING)
        .filter(|kept| ready(*kept))
        .count()
        .await;
    (gaps, names.len(), names.len() - kept)
}

/// Returns true if a registered user can log in and use the session immediately.
async fn is_there(api: &Api, name: &str) -> bool {
    let login = api.login(&format!("{name}@example.com"), PASSWORD).await;
    if login.status != 200 {
        return false;
    }
    Session::of(api, login.data()).expect_active().await;
    true
}

async fn put(address: &str, client: &reqwest::Client, name: &str) -> bool {
    use base64::prelude::{BASE64_STANDARD, Engine};
    let body =
        json!({ "key": BASE64_STANDARD.encode(name), "value": BASE64_STANDARD.encode([7; 500]) });
    let request = client.post(format!("http://{address}/v3/kv/put")).timeout(TIMEOUT).json(&body);
    let Ok(answer) = request.send().await else { return false };
    let whole: Result<Value, _> = answer.json().await;
    whole.is_ok_and(|whole| whole.get("header").is_some())
}

async fn etcd() -> Option<Vec<f64>> {
    let mut etcd = Etcd::of(3).await?;
    let stop = Arc::<AtomicBool>::default();
    let mut writers = JoinSet::new();
    for number in 0..WRITERS {
        let addresses = etcd.target().addresses;
        let client = janua_tests::node::client();
        let write = async move |at: usize, name: String| put(&addresses[at], &client, &name).await;
        writers.spawn(writer(number, 3, stop.clone(), write));
    }
    let kills = kill_leaders(&mut etcd).await;
    let ended = Instant::now();
    stop.store(true, Ordering::Relaxed);
    Some(gaps(&kills, ended, &writers.join_all().await))
}

/// Measures the row.
pub async fn measure(_: Effort, table: &mut Table) {
    let reference = etcd().await;
    let (gaps, acknowledged, lost) = janua().await;
    let theirs = reference.map_or("–".into(), |gaps| format!("etcd: {}", summary(&gaps)));
    table.add(
        "three nodes, the leader killed: longest time without an acknowledged write",
        summary(&gaps),
        theirs,
        format!("{lost} of {acknowledged} acknowledged registrations lost"),
        "0.25 s at the median, 0.5 s at worst; 0 lost",
    );
}
