//! `GET /users/me` of one tenant while a node receives and installs the snapshot of another tenant.
//!
//! Decision: that node was frozen, and is not restarted. All nodes share one machine, so the row would otherwise measure
//! the start of a process.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use janua_tests::Node;
use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::node::{Api, answer};
use reqwest::Method;
use serde_json::json;

use super::super::clients::Me;
use super::super::compaction::{start_with_compaction, wait_for_compaction};
use super::super::{import, sessions};
use super::{only, three};
use crate::Effort;
use crate::load::{Measured, Pace, run_on};
use crate::table::Table;

/// Number of clients and their interval. The load is far below the capacity of the machine, so that
/// requests do not wait for each other.
const CLIENTS: usize = 16;
const EVERY: Duration = Duration::from_millis(10);
/// Interval between progress messages.
const ROUND: Duration = Duration::from_secs(1);

/// Creates a tenant with `count` users on another shard than the default tenant's.
async fn crowded_tenant(api: &Api, users: usize) {
    let made = api.request(Method::POST, "/admin/tenants").bearer_auth(OPERATOR_TOKEN);
    let made = answer(made.json(&json!({ "id": "crowd", "slug": "crowd", "name": "Crowd" }))).await;
    let key = made.expect_ok(201).text_of("secretKey");
    let describe = |number| format!("{{\"email\":\"crowd-{number}@example.com\"}}");
    import(api, &key, 0..users, describe).await;
}

async fn asked(cluster: &Cluster, leader: usize, tokens: &[String], time: Duration) -> Measured {
    let clients = tokens.iter().map(|token| Me::with(vec![token.clone()])).collect();
    let (measured, _) = run_on(&only(cluster, leader), clients, time, Pace::Every(EVERY)).await;
    assert_eq!(measured.bad, 0, "every request is accepted");
    measured
}

/// Measures the row.
pub async fn measure(effort: Effort, table: &mut Table) {
    let cluster = three().await;
    let lagging = cluster.node(3);
    lagging.signal("STOP");
    crowded_tenant(&cluster.node(1).api, effort.users).await;
    // Without a compaction the others may still have the whole log, and send that instead.
    for node in [cluster.node(1), cluster.node(2)] {
        node.stop().await;
        start_with_compaction(node).await;
        wait_for_compaction(node).await;
    }
    let leader = cluster.leader_of_the_default_tenant().await;
    let sessions = sessions(cluster.node(leader), CLIENTS).await;
    let tokens: Vec<_> = sessions.into_iter().map(|session| session.access_token).collect();
    let quiet = asked(&cluster, leader, &tokens, effort.time * 3).await;
    let done = Arc::<AtomicBool>::default();
    let during = async {
        let mut worst = Vec::new();
        while !done.load(Ordering::Relaxed) {
            let round = asked(&cluster, leader, &tokens, ROUND).await;
            let p99 = round.quantile(0.99);
            let max = round.quantile(1.0);
            eprintln!("  second {}: p99 {p99:.2} ms, at most {max:.2} ms", worst.len() + 1);
            worst.push(round);
        }
        worst
    };
    let kept_bytes = async |node: &Node| node.metric("janua_kept_bytes").await.unwrap_or(0.0);
    let size = kept_bytes(cluster.node(leader)).await;
    let installed = async {
        lagging.signal("CONT");
        // The size of its records rises at the end of the installation. Frequent reads would disturb the checks.
        while kept_bytes(lagging).await < 0.99 * size {
            tokio::time::sleep(ROUND / 4).await;
        }
        done.store(true, Ordering::Relaxed);
    };
    let (during, ()) = tokio::join!(during, installed);
    let mut latency = during[0].latency.clone();
    during[1..].iter().for_each(|measured| latency += &measured.latency);
    let p99 = latency.value_at_quantile(0.99) as f64 / 1000.0;
    table.add(
        &format!("`GET /users/me` while a tenant of {} users is sent to a node", effort.users),
        format!("p99 {p99:.2} ms over {} s", during.len()),
        format!("without a snapshot: p99 {:.2} ms", quiet.quantile(0.99)),
        format!("{:.2}", p99 / quiet.quantile(0.99)),
        "–",
    );
}
