//! The rows of the table, one file each, and shared functions.

pub mod access_keys;
pub mod against_keycloak;
pub mod audit;
pub mod audit_query;
pub mod claims;
pub mod cluster;
pub mod console;
pub mod day;
pub mod footprint;
pub mod forward_auth;
pub mod groups;
pub mod history;
pub mod instructions;
pub mod isolation;
pub mod lists;
pub mod login;
pub mod lookups;
pub mod many;
pub mod me;
pub mod members;
pub mod memory;
pub mod moving_in;
pub mod neighbours;
pub mod openid;
pub mod overload;
pub mod product_events;
pub mod refresh;
pub mod regression;
pub mod restart;
pub mod restore;
pub mod rewrites;
pub mod scim;
pub mod start;
pub mod streams;
pub mod tenants;
pub mod webhook_queue;
pub mod webhooks;
pub mod worst_input;
pub mod worst_state;

mod clients;
mod compaction;
mod meter;
mod population;

use std::ops::Range;
use std::time::Duration;

use janua_tests::node::{Api, Setup, answer};
use janua_tests::{Node, Session, User};
use reqwest::Method;

use crate::keycloak::Argon2;
use crate::load::{Client, Measured, Pace, run};

/// Number of connections in the rows that compare servers.
pub const CONNECTIONS: usize = 64;

/// The default password hash of Janua, and the cheapest one.
const DEFAULT_HASH: Argon2 = Argon2 { memory_kib: 19_456, iterations: 2 };
const CHEAP_HASH: Argon2 = Argon2 { memory_kib: 8, iterations: 1 };

/// Duration that exceeds the time of any preparation.
const UNTIL_DONE: Duration = Duration::from_secs(6 * 3600);

/// Starts a node with default settings, high rate limits and all features of organizations.
pub fn shipped() -> Setup {
    Node::prepare()
        .as_shipped()
        .with("limits.authentication", "4000000000/hour")
        .with("limits.api", "4000000000/hour")
        .with_if_known("limits.account_changes", "4000000000/hour")
        .with_if_known("tenancy.organization_self_service", "sso,scim,webhooks")
        .with("http.max_connections_per_address", 100_000)
        .with("log.level", "warn")
}

/// The same, with passwords that cost little, for rows that need many users or logins.
fn cheap_logins() -> Setup {
    with_hash(CHEAP_HASH)
}

fn with_hash(Argon2 { memory_kib, iterations }: Argon2) -> Setup {
    shipped().with("passwords.memory_kib", memory_kib).with("passwords.iterations", iterations)
}

/// Turns off the rate limits that only delay a large state.
fn without_rate_limits(setup: Setup) -> Setup {
    let limits = ["scim", "oauth", "invitations", "tenants_per_address"];
    limits.iter().fold(setup, |setup, name| setup.with(&format!("limits.{name}"), 0))
}

/// Runs clients against a node, which must accept every request. Returns the clients for the next round.
async fn run_at<C: Client>(node: &Node, clients: Vec<C>, time: Duration) -> (Measured, Vec<C>) {
    let address = node.api.address();
    let process = node.process_id();
    let (measured, clients) = run(&address, process, clients, time, Pace::Flat).await;
    assert_eq!(measured.bad, 0, "every request is accepted");
    (measured, clients)
}

/// Number of users per import request.
const AT_ONCE: usize = 20_000;

/// Imports users, each described by one JSON object.
async fn import(api: &Api, key: &str, users: Range<usize>, describe: impl Fn(usize) -> String) {
    for begin in users.clone().step_by(AT_ONCE) {
        let some = begin..users.end.min(begin + AT_ONCE);
        let body: String = some.map(|number| describe(number) + "\n").collect();
        let request = api.request(Method::POST, "/tenant/import").header("X-API-Key", key);
        let request = request.header("Content-Type", "application/x-ndjson").body(body);
        answer(request.timeout(Duration::from_secs(600))).await.expect_ok(200);
    }
}

/// Registers users one after the other.
pub async fn users(node: &Node, count: usize) -> Vec<User> {
    let mut users = Vec::new();
    for number in 0..count {
        users.push(node.register(&format!("user-{number}")).await);
    }
    users
}

/// Returns a session of each user.
pub async fn sessions(node: &Node, count: usize) -> Vec<Session> {
    users(node, count).await.into_iter().map(|user| user.session).collect()
}
