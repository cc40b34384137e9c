//! A query of the audit log for the events of one user, in a long log and in a short one.

use janua_tests::node::answer;
use janua_tests::{Node, User};
use reqwest::Method;
use serde_json::json;

use super::clients::Requests;
use super::{CONNECTIONS, cheap_logins, import, run_at, users};
use crate::Effort;
use crate::load::{by_server, post};
use crate::table::Table;

/// Number of events for comparison.
const FEW: usize = 10_000;

/// Number of logins of each user. They are spread over the log.
const LOGINS: usize = 20;

/// A node with an audit log, and the users about whom it is asked.
struct Log {
    node: Node,
    users: Vec<User>,
    length: u64,
}

impl Log {
    async fn with(events: usize) -> Self {
        let node = cheap_logins().start().await;
        let users = users(&node, CONNECTIONS).await;
        let others = events.saturating_sub(CONNECTIONS * (LOGINS + 2)) / LOGINS;
        let describe =
            |number| json!({ "email": format!("other-{number}@example.com") }).to_string();
        for part in 0..LOGINS {
            let key = node.keys().secret;
            import(&node.api, &key, part * others..(part + 1) * others, describe).await;
            for user in &users {
                user.log_in().await;
            }
        }
        let head = answer(node.server(Method::GET, "/audit/head")).await.expect_ok(200);
        let length = head.data()["sequence"].as_u64().expect("a number");
        Self { node, users, length }
    }

    /// Returns the CPU time of a query in microseconds.
    async fn query(&self, effort: Effort) -> f64 {
        let clients = self.users.iter().map(|user| {
            let body = json!({ "userId": user.id, "limit": 10 }).to_string();
            let key = self.node.keys().secret;
            Requests(std::iter::repeat_with(move || {
                by_server(post("/audit/events", body.clone()), &key)
            }))
        });
        run_at(&self.node, clients.collect(), effort.time).await.0.cpu_each()
    }
}

/// Measures the row.
pub async fn measure(effort: Effort, table: &mut Table) {
    let short = Log::with(FEW).await;
    let long = Log::with(effort.users).await;
    let mut rounds = Vec::new();
    for _ in 0..effort.rounds {
        rounds.push((long.query(effort).await, short.query(effort).await));
    }
    let work = format!("audit query by user, {} events", long.length);
    table.add_costs(&work, rounds.into_iter(), short.length, "at most 1.3");
}
