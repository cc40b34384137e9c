//! CPU time of an idle node with many tenants, compared with a node with one tenant.

use std::time::{Duration, Instant};

use janua_tests::Node;
use janua_tests::node::answer;
use reqwest::Method;
use serde_json::json;

use super::memory::QUIET;
use super::shipped;
use crate::Effort;
use crate::machine::{cpu_of_threads, cpu_since, memory_of};
use crate::table::{Table, median, spread};

/// Number of tenants.
const TENANTS: usize = 10_000;

/// Duration of one measurement. It includes the maintenance of tenants, which runs once a minute.
const WATCHED: Duration = Duration::from_secs(60);

/// Measures the row.
pub async fn measure(effort: Effort, table: &mut Table) {
    let one = shipped().start().await;
    let many = shipped().start().await;
    for number in 0..TENANTS {
        let body = json!({ "name": "Acme Corporation", "slug": format!("acme-{number}") });
        let request = many.api.request(Method::POST, "/admin/tenants");
        answer(request.bearer_auth(many.keys().operator).json(&body)).await.expect_ok(201);
    }
    tokio::time::sleep(QUIET).await;
    let mut shares = vec![];
    let mut references = vec![];
    let mut ratios = vec![];
    for _ in 0..effort.rounds {
        let (share, reference) = idle(&many, &one).await;
        shares.push(share);
        references.push(reference);
        ratios.push(share / reference);
    }
    table.add(
        &format!("idle node with {TENANTS} tenants: CPU, % of a core"),
        format!("{:.2}; {:.0} MB", median(shares), memory_of(many.process_id()).0),
        format!("one tenant: {:.2}", median(references)),
        spread(&ratios),
        "at most 1.1",
    );
}

/// Returns the share of a core that each of two nodes uses in the same period.
async fn idle(many: &Node, one: &Node) -> (f64, f64) {
    let processes = [many, one].map(Node::process_id);
    let before = processes.map(cpu_of_threads);
    let begun = Instant::now();
    tokio::time::sleep(WATCHED).await;
    let share = |node: usize| {
        cpu_since(processes[node], &before[node]).div_duration_f64(begun.elapsed()) * 100.0
    };
    (share(0), share(1))
}
