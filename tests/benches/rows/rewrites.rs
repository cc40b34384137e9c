//! Rewrites of the database when each user is active once, beginning just after a rewrite.

use std::time::Duration;

use janua_tests::Node;

use super::clients::Me;
use super::compaction::{start_with_compaction, wait_for_compaction};
use super::population::{Population, shuffle};
use super::{UNTIL_DONE, cheap_logins, run_at};
use crate::table::Table;

const USERS: usize = 50_000;
/// Time since the last activity, after which each check records a new one.
const ABSENCE: Duration = Duration::from_secs(2 * 3600);
/// Time in which the node writes the activity, and completes a rewrite that it causes.
const SETTLING_TIME: Duration = Duration::from_secs(30);

/// Measures the row.
pub async fn measure(table: &mut Table) {
    let mut population = Population::with_setup(cheap_logins().with_fault_injection()).await;
    let mut tokens = population.register(USERS).await;
    tokens.iter_mut().for_each(|some| shuffle(some.as_mut_slice()));
    let node = &population.node;
    node.stop().await;
    node.faults().set_clock_ahead(ABSENCE);
    start_with_compaction(node).await;
    wait_for_compaction(node).await;
    let earlier = rewrites(node).await;
    let before = sizes(node).await;
    let checks: Vec<Me> = tokens.into_iter().map(Me::once_with).collect();
    run_at(node, checks, UNTIL_DONE).await;
    tokio::time::sleep(SETTLING_TIME).await;
    let count = rewrites(node).await - earlier;
    let after = sizes(node).await;
    table.add(
        &format!("each of {USERS} users checks a session after two hours"),
        format!("{count} rewrites; {after}"),
        format!("before: {before}"),
        "–".into(),
        "0 rewrites",
    );
}

async fn rewrites(node: &Node) -> f64 {
    node.metric("janua_storage_compactions_total").await.expect("a first compaction")
}

async fn sizes(node: &Node) -> String {
    let metric = async |series: &str| node.metric(series).await.expect(series) / 1024.0 / 1024.0;
    let database = metric(r#"janua_disk_bytes{part="state"}"#).await;
    let log = metric(r#"janua_disk_bytes{part="log"}"#).await;
    let factor = database / metric("janua_stored_bytes").await;
    format!("database {database:.0} MB, {factor:.2} times its records; log {log:.1} MB")
}
