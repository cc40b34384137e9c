//! The requests of the console's pages with many users and tenants, compared with few.

use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use janua_tests::Node;
use reqwest::Method;
use serde_json::json;

use super::clients::Requests;
use super::{cheap_logins, import, run_at};
use crate::Effort;
use crate::load::{by_user, get, post};
use crate::table::Table;

const FEW_USERS: usize = 100;
const MANY_USERS: usize = 100_000;

/// The small deployment fills one page of tenants too, so that both return the same number of rows.
const FEW_TENANTS: usize = 50;
const MANY_TENANTS: usize = 1000;

/// Number of connections. A console has few requests at a time.
const CONNECTIONS: usize = 2;

/// The pages, each with its requests besides `GET /tenant`. A text in braces is a query of the audit log.
const PAGES: &[(&str, &[&str])] = &[
    ("overview", &["/tenant/stats?days=30", r#"{"limit":10}"#, "/tenant/failures"]),
    ("users", &["/users?order=newest"]),
    ("users, rare prefix", &["/users?order=newest&prefix=user-42%40"]),
    ("users, frequent prefix", &["/users?order=newest&prefix=user"]),
    ("user", &["/users/USER/overview", r#"{"userId":"USER"}"#]),
    ("organizations", &["/organizations"]),
    ("audit log", &["{}"]),
    ("audit log, several types", &[r#"{"eventType":"user.*"}"#]),
    ("tenants", &["/admin/tenants"]),
    ("tenants, search", &["/admin/tenants?search=acme-42-"]),
];

/// A node with its users and tenants.
struct Deployment {
    node: Node,
    /// Id of one of its users.
    user: String,
}

impl Deployment {
    async fn with(users: usize, tenants: usize) -> Self {
        let node = cheap_logins().start().await;
        let owner = node.register("owner").await;
        owner.session.creates_organization("Acme").await;
        let describe = |number| {
            let email = format!("user-{number}@example.com");
            let name = format!("Smith-{number}");
            json!({ "email": email, "firstName": "Alice", "lastName": name }).to_string()
        };
        import(&node.api, &node.keys().secret, 1..users, describe).await;
        for number in 1..tenants {
            let tenant = json!({ "slug": format!("acme-{number}-corporation") });
            node.operator(Method::POST, "/admin/tenants", Some(tenant)).await.expect_ok(201);
        }
        Self { node, user: owner.id }
    }

    /// Returns the CPU time of a request of the page, in microseconds.
    async fn cost(&self, page: &[&str], effort: Effort) -> f64 {
        let texts = page.iter().chain(&["/tenant"]).map(|text| text.replace("USER", &self.user));
        let texts: Vec<_> = texts.collect();
        let clients = (0..CONNECTIONS).map(|_| {
            let token = self.node.keys().operator;
            Requests(texts.clone().into_iter().cycle().map(move |text| request(text, &token)))
        });
        run_at(&self.node, clients.collect(), effort.time).await.0.cpu_each()
    }
}

fn request(text: String, token: &str) -> Request<Full<Bytes>> {
    if text.starts_with('{') {
        by_user(post("/audit/events", text), token)
    } else {
        get(&text, token)
    }
}

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    let users = effort.users.clamp(FEW_USERS, MANY_USERS);
    let tenants = (users * MANY_TENANTS / MANY_USERS).max(FEW_TENANTS);
    let small = Deployment::with(FEW_USERS, FEW_TENANTS).await;
    let large = Deployment::with(users, tenants).await;
    for (name, page) in PAGES {
        let mut rounds = Vec::new();
        for _ in 0..effort.rounds {
            rounds.push((large.cost(page, effort).await, small.cost(page, effort).await));
        }
        let work = format!("console: {name}, {users} users and {tenants} tenants");
        table.add_costs(&work, rounds.into_iter(), FEW_USERS, "at most 1.5");
    }
}
