//! Deliveries to 100 webhooks while the leader of the tenant is killed every two seconds. Some endpoints are slow, fail
//! or never respond. The reference is a run in which nothing fails.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use janua_base::ids::EventId;
use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::node::{Api, answer, send};
use janua_tests::users::PASSWORD;
use janua_tests::wait;
use reqwest::{Method, RequestBuilder};
use serde_json::json;
use tokio::task::JoinSet;

use super::SHARDS;
use crate::Effort;
use crate::load::histogram;
use crate::receivers::{Behaviour, Receiver};
use crate::rows::cheap_logins;
use crate::rows::webhooks::with_local_webhooks;
use crate::table::Table;

const ENDPOINTS: usize = 100;

/// Interval between two events. Deliveries then use a part of this machine only.
const PAUSE: Duration = Duration::from_millis(40);

/// Number of clients that create events.
const WRITERS: usize = 4;

/// Interval between two kills.
const BETWEEN_KILLS: Duration = Duration::from_secs(2);

/// Time until a client tries another node.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Behaviour of an endpoint in the run with faults.
fn behaviour(number: usize) -> Behaviour {
    match number {
        0..10 => Behaviour::Slow(Duration::from_millis(1500)),
        10..20 => Behaviour::Failing,
        20..25 => Behaviour::Silent,
        _ => Behaviour::Healthy,
    }
}

/// Result of a run, over all healthy endpoints.
struct Outcome {
    /// Median delay in milliseconds.
    delay: f64,
    /// Number of endpoints that received every event in order, with no other repetitions than of the same event.
    complete: usize,
    healthy: usize,
    /// Share of the requests that repeated an event.
    repeated: f64,
    kills: usize,
}

/// Measures the row.
pub async fn measure(effort: Effort, table: &mut Table) {
    let events = effort.users / 100;
    let quiet = run(events, false).await;
    let faulty = run(events, true).await;
    let summary = |one: &Outcome| {
        format!(
            "median delay {:.1} ms; {} of {} healthy endpoints received every event in order, {:.1} % of the requests were repetitions",
            one.delay,
            one.complete,
            one.healthy,
            one.repeated * 100.0
        )
    };
    table.add(
        &format!(
            "{events} events for {ENDPOINTS} webhooks, 25 of them faulty, a leader killed every 2 s"
        ),
        format!("{}; {} leaders killed", summary(&faulty), faulty.kills),
        format!("without faults: {}", summary(&quiet)),
        format!("{:.2}", faulty.delay / quiet.delay),
        "at most 2; all endpoints",
    );
}

async fn run(events: usize, has_faults: bool) -> Outcome {
    let base = || with_local_webhooks(cheap_logins());
    let cluster = Cluster::with_setup(3, SHARDS, Box::new(base)).await;
    let mut receivers = Vec::new();
    let mut faulty = Vec::new();
    for number in 0..ENDPOINTS {
        let behaviour = if has_faults { behaviour(number) } else { Behaviour::Healthy };
        let receiver = Receiver::start(behaviour).await;
        let body = json!({ "url": receiver.url, "events": ["user.created"] });
        let request = by_operator(&cluster.node(1).api, Method::POST, "/webhooks");
        answer(request.json(&body)).await.expect_ok(201);
        let is_healthy = behaviour == Behaviour::Healthy;
        if is_healthy { &mut receivers } else { &mut faulty }.push(receiver);
    }
    let is_done = Arc::<AtomicBool>::default();
    let writing = async {
        create_events(&cluster, events).await;
        is_done.store(true, Ordering::Relaxed);
    };
    let (kills, ()) = tokio::join!(
        async { if has_faults { kill_leaders(&cluster, &is_done).await } else { 0 } },
        writing
    );
    cluster.wait_until_balanced().await;
    let expected = read_events(&cluster.node(1).api, "user.created").await;
    outcome(&receivers, &expected, kills).await
}

/// Creates a request of the operator for the default tenant.
pub fn by_operator(api: &Api, method: Method, path: &str) -> RequestBuilder {
    api.request(method, path).bearer_auth(OPERATOR_TOKEN).header("X-Tenant-ID", "default")
}

/// Registers users at a fixed rate, on all nodes in turn.
async fn create_events(cluster: &Cluster, events: usize) {
    let mut writers = JoinSet::new();
    for writer in 0..WRITERS {
        let nodes: Vec<_> = cluster.nodes().iter().map(|node| node.api.clone()).collect();
        writers.spawn(async move {
            let begun = Instant::now();
            for number in (writer..events).step_by(WRITERS) {
                tokio::time::sleep_until((begun + PAUSE * number as u32).into()).await;
                let body =
                    json!({ "email": format!("user-{number}@example.com"), "password": PASSWORD });
                for attempt in number.. {
                    let node = &nodes[attempt % nodes.len()];
                    let request = node.request(Method::POST, "/auth/register").timeout(TIMEOUT);
                    let sent = send(request.json(&body)).await;
                    // After a lost response, the address is taken.
                    if sent.is_ok_and(|answer| matches!(answer.status, 201 | 409)) {
                        break;
                    }
                    // A killed node rejects connections at once, so that a retry needs a pause.
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
            }
        });
    }
    writers.join_all().await;
}

/// Kills leaders until all events exist; returns their number.
async fn kill_leaders(cluster: &Cluster, is_done: &AtomicBool) -> usize {
    let mut kills = 0;
    while !is_done.load(Ordering::Relaxed) {
        let begun = Instant::now();
        let leader = cluster.leader_of_the_default_tenant().await;
        cluster.node(leader).kill_9();
        kills += 1;
        cluster.node(leader).restart().await;
        tokio::time::sleep_until((begun + BETWEEN_KILLS).into()).await;
    }
    kills
}

/// Reads the default tenant's events of these types, which commas separate.
pub async fn read_events(api: &Api, types: &str) -> Vec<(u64, EventId)> {
    let mut found = Vec::new();
    let mut after = 0;
    loop {
        let path = format!("/events?types={types}&limit=1000&after={after}");
        let page = answer(by_operator(api, Method::GET, &path)).await.expect_ok(200);
        for event in page.data()["events"].as_array().expect("events") {
            let id = event["id"].as_str().and_then(|id| id.parse().ok());
            found.extend(event["sequence"].as_u64().zip(id));
        }
        after = page.data()["next"].as_u64().expect("a number");
        if page.data()["hasMore"] == false {
            return found;
        }
    }
}

async fn outcome(receivers: &[Receiver], expected: &[(u64, EventId)], kills: usize) -> Outcome {
    wait::until("every event has arrived", async || {
        let has_last =
            |one: &Receiver| one.read(|received| received.events.last() == expected.last());
        receivers.iter().all(has_last).then_some(())
    })
    .await;
    let mut delays = histogram();
    let mut complete = 0;
    let mut requests = 0;
    for receiver in receivers {
        receiver.read(|received| {
            delays += &received.delays;
            complete += usize::from(received.misplaced == 0 && received.events == expected);
            requests += received.requests;
        });
    }
    let events = (expected.len() * receivers.len()) as f64;
    Outcome {
        delay: delays.value_at_quantile(0.5) as f64 / 1000.0,
        complete,
        healthy: receivers.len(),
        repeated: 1.0 - events / requests as f64,
        kills,
    }
}
