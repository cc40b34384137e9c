//! Refreshes beside bulk work that saturates the log of their shard: the row `bulk`, and lines of the row `isolation`.

use std::time::{Duration, Instant};

use futures::future::{join, join_all};
use janua_tests::Node;
use janua_tests::cluster::Cluster;
use janua_tests::flood::Flood;
use janua_tests::node::{Api, Setup, answer};
use reqwest::{Method, RequestBuilder};
use serde_json::json;

use super::clients::{PASSWORD, Refresh};
use super::{CONNECTIONS, cheap_logins, without_rate_limits};
use crate::Effort;
use crate::load::{Measured, Pace, Target, run_on};
use crate::table::{Table, median, spread};

/// Number of shards: that of the cluster, and two for tenants.
const SHARDS: u64 = 3;

/// Number of sessions that measure the latency in a tenant, and the interval between the refreshes of each.
const PROBES: usize = 4;
const APART: Duration = Duration::from_millis(100);

/// Time in which the clients of a load send their first requests.
const WARM_UP: Duration = Duration::from_secs(1);

/// Bulk work: its description, the number of its concurrent requests, and a request with new users.
struct Load(&'static str, usize, fn(&Api, &str, usize) -> RequestBuilder);

const LOADS: [Load; 3] = [
    Load("SCIM bulk requests of 100 users", 8, scim_bulk),
    Load("imports of 2,000 users", 32, import),
    Load("imports of 2,000 users", 256, import),
];

/// Measures each line once, at new nodes: no load meets the users or the backlog of another.
pub async fn measure(effort: Effort, table: &mut Table) {
    let loads = LOADS.iter().flat_map(|load| [Some((load, 1)), Some((load, 20))]);
    for line in [None].into_iter().chain(loads) {
        let mut run = async |nodes: &[Node]| match line {
            Some((load, senders)) => beside(nodes, load, senders, effort.time, table).await,
            None => alone(nodes, effort.time, table).await,
        };
        run(&[setup().with("cluster.shards", SHARDS).start().await]).await;
        run(Cluster::with_setup(3, SHARDS, Box::new(setup)).await.nodes()).await;
    }
}

/// Measures the row `bulk`: the number of bulk requests for which the refresh of another tenant waits.
///
/// Decision: many sessions each refresh once a second, instead of a few in a tight loop. In a loop, each
/// refresh would start just as the previous bulk entry ends, and always wait for the whole next one.
pub async fn measure_wait(effort: Effort, table: &mut Table) {
    const SENDERS: usize = 20;
    const SESSIONS: usize = 39;
    let cluster = Cluster::with_setup(3, SHARDS, Box::new(setup)).await;
    let nodes = cluster.nodes();
    let idle = setup().start().await;
    let (mut keys, _) = tenants(&nodes[0], SENDERS + 1).await;
    let mut probes = sessions(&nodes[0].api, &keys.pop().expect("a tenant"), SESSIONS).await;
    let mut idle_probes = sessions(&idle.api, &idle.keys().secret, SESSIONS).await;
    let apis: Vec<_> = nodes.iter().map(|node| node.api.clone()).collect();
    let flood = Flood::start(SENDERS, move |number| {
        let request = scim_bulk(&apis[number % apis.len()], &keys[number % SENDERS], number);
        request.timeout(Duration::from_secs(600))
    });
    // Admission needs a measured cost for each tenant.
    tokio::time::sleep(5 * WARM_UP).await;
    let busy = target(nodes);
    let quiet = target(std::slice::from_ref(&idle));
    let pace = Pace::Every(Duration::from_secs(1));
    let mut failed = 0;
    let mut ours = vec![];
    let mut theirs = vec![];
    let mut gaps = vec![];
    let mut ratios = vec![];
    for _ in 0..effort.rounds {
        let served = flood.served();
        let started = Instant::now();
        let (measured, reference);
        ((measured, probes), (reference, idle_probes)) = join(
            run_on(&busy, probes, effort.time, pace),
            run_on(&quiet, idle_probes, effort.time, pace),
        )
        .await;
        assert!(flood.served() > served, "bulk requests complete");
        let gap = started.elapsed().as_secs_f64() * 1000.0 / (flood.served() - served) as f64;
        eprintln!("  {}; a bulk request every {gap:.1} ms", measured.summary());
        failed += measured.bad + reference.bad;
        ours.push(measured.quantile(0.95));
        theirs.push(reference.quantile(0.95));
        gaps.push(gap);
        ratios.push((measured.quantile(0.95) - reference.quantile(0.95)) / gap);
    }
    let p95 = median(ours);
    let gap = median(gaps);
    let rejected = flood.rejected();
    table.add(
        "three nodes: refresh beside SCIM bulk requests of 100 users from 20 other tenants",
        format!("p95 {p95:.1} ms, {failed} failed; bulk: every {gap:.1} ms, {rejected} rejected"),
        format!("an idle node: p95 {:.1} ms", median(theirs)),
        format!("waits for {} bulk requests", spread(&ratios)),
        "at most 1.5",
    );
}

fn setup() -> Setup {
    without_rate_limits(cheap_logins()).with("log.level", "error")
}

fn describe(nodes: &[Node]) -> &'static str {
    if nodes.len() == 1 { "one node" } else { "three nodes" }
}

async fn alone(nodes: &[Node], time: Duration, table: &mut Table) {
    let clients = sessions(&nodes[0].api, &nodes[0].keys().secret, CONNECTIONS).await;
    let measured = refresh(nodes, clients, time, Pace::Flat).await;
    let work = format!("{}: refreshes alone, {CONNECTIONS} connections", describe(nodes));
    let ours = format!("{}, {} failed", measured.summary(), measured.bad);
    table.add(&work, ours, "–".into(), "–".into(), "0.95 of the rate without admission");
}

async fn beside(nodes: &[Node], load: &Load, senders: usize, time: Duration, table: &mut Table) {
    let &Load(name, requests, request) = load;
    let api = &nodes[0].api;
    let (mut keys, distant) = tenants(&nodes[0], senders + 1).await;
    let neighbour = keys.pop().expect("a tenant");
    let probes = [&keys[0], &neighbour, &distant].map(|key| sessions(api, key, PROBES));
    let probes = join_all(probes).await;
    let apis: Vec<_> = nodes.iter().map(|node| node.api.clone()).collect();
    let requests = requests.max(senders);
    let sending = keys.clone();
    let started = Instant::now();
    let flood = Flood::start(requests, move |number| {
        let request = request(&apis[number % apis.len()], &sending[number % senders], number);
        request.timeout(Duration::from_secs(600))
    });
    tokio::time::sleep(WARM_UP).await;
    let probes = probes.into_iter().map(|one| refresh(nodes, one, time, Pace::Every(APART)));
    let measured = join_all(probes).await;
    let users: u64 = join_all(keys.iter().map(|key| users(api, key))).await.into_iter().sum();
    let rate = (users - PROBES as u64) as f64 / started.elapsed().as_secs_f64();
    let [own, shard, other] = [0, 1, 2].map(|index| measured[index].quantile(0.95));
    let failed: u64 = measured.iter().map(|one| one.bad).sum();
    let from = if senders == 1 { "one tenant".into() } else { format!("{senders} tenants") };
    let limit = 3.0 * other + 50.0;
    let rejected = flood.rejected();
    table.add(
        &format!("{}: refresh beside {requests} {name} from {from}", describe(nodes)),
        format!(
            "p95 {own:.1} ms in the same tenant, {shard:.1} ms in the same shard, {failed} failed; \
             bulk: {rate:.0} users/s, {rejected} rejected"
        ),
        format!("another shard: p95 {other:.1} ms"),
        format!("{:.2} of the limit", own.max(shard) / limit),
        &format!("3 times plus 50 ms: {limit:.1} ms; 0.8 of the rate without admission"),
    );
}

async fn refresh(nodes: &[Node], clients: Vec<Refresh>, time: Duration, pace: Pace) -> Measured {
    run_on(&target(nodes), clients, time, pace).await.0
}

fn target(nodes: &[Node]) -> Target {
    let addresses = nodes.iter().map(|node| node.api.address()).collect();
    Target { addresses, processes: nodes.iter().map(Node::process_id).collect() }
}

/// Creates tenants. Returns the secret keys of `count` in one shard, and of one in another.
async fn tenants(node: &Node, count: usize) -> (Vec<String>, String) {
    let create = async |number: usize, shard: u64| {
        let tenant = json!({ "slug": format!("neighbour-{number}"), "shard": shard });
        let created = node.operator(Method::POST, "/admin/tenants", Some(tenant)).await;
        created.expect_ok(201).text_of("secretKey")
    };
    let mut keys = Vec::new();
    for number in 0..count {
        keys.push(create(number, 1).await);
    }
    (keys, create(count, 2).await)
}

async fn sessions(api: &Api, key: &str, count: usize) -> Vec<Refresh> {
    let mut clients = Vec::new();
    for number in 0..count {
        let user = json!({ "email": format!("probe-{number}@example.com"), "password": PASSWORD });
        let register = api.request(Method::POST, "/auth/register").header("X-API-Key", key);
        let registered = answer(register.json(&user)).await.expect_ok(201);
        clients.push(Refresh::with(vec![registered.text_of("session.refreshToken")]));
    }
    clients
}

/// The number of users of a tenant, with those of unfinished imports.
async fn users(api: &Api, key: &str) -> u64 {
    let request = api.request(Method::GET, "/tenant/stats?days=1").header("X-API-Key", key);
    answer(request).await.expect_ok(200).data()["users"].as_u64().expect("a number")
}

fn import(api: &Api, key: &str, number: usize) -> RequestBuilder {
    let line = |user| format!("{{\"email\":\"user-{number}-{user}@example.com\"}}\n");
    let request = api.request(Method::POST, "/users/import").header("X-API-Key", key);
    let body: String = (0..2000).map(line).collect();
    request.header("Content-Type", "application/x-ndjson").body(body)
}

fn scim_bulk(api: &Api, key: &str, number: usize) -> RequestBuilder {
    let operation = |user: usize| {
        let data = json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
            "userName": format!("user-{number}-{user}@example.com"),
        });
        json!({ "method": "POST", "path": "/Users", "bulkId": user.to_string(), "data": data })
    };
    let bulk = json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:BulkRequest"],
        "Operations": (0..100).map(operation).collect::<Vec<_>>(),
    });
    api.request(Method::POST, "/scim/v2/Bulk").bearer_auth(key).json(&bulk)
}
