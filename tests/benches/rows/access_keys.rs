//! CPU time of the verification of access keys, compared with that of a session check of the same users.

use serde_json::json;

use super::clients::Me;
use super::openid::Repeat;
use super::{CONNECTIONS, run_at, sessions, shipped};
use crate::Effort;
use crate::load::{by_server, post};
use crate::table::Table;

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    let node = shipped().with("limits.access_keys", "4000000000/hour").start().await;
    node.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let sessions = sessions(&node, CONNECTIONS).await;
    let secret = node.keys().secret;
    let mut personal = Vec::new();
    let mut shared = Vec::new();
    for (number, session) in sessions.iter().enumerate() {
        let check = async |owner: &str, body| {
            let key = session.post(&format!("{owner}/access-keys"), body).await.text_of("key");
            let body = json!({ "key": key, "ipAddress": "203.0.113.7" }).to_string();
            Repeat(by_server(post("/access-keys/verify", body), &secret), "content:write")
        };
        let id = session.creates_organization(&format!("Acme {number}")).await;
        let own = json!({ "name": "CI", "organizationId": id, "permissions": ["content:read", "content:write"] });
        personal.push(check("/users/me", own).await);
        shared.push(
            check(&format!("/organizations/{id}"), json!({ "name": "CI", "role": "member" })).await,
        );
    }
    for (kind, checks) in
        [("a personal access key", personal), ("the access key of an organization", shared)]
    {
        let mut rounds = Vec::new();
        for _ in 0..effort.rounds {
            let clients = sessions.iter().map(|one| Me::with(vec![one.access_token.clone()]));
            let (reference, _) = run_at(&node, clients.collect(), effort.time).await;
            let (measured, _) = run_at(&node, checks.clone(), effort.time).await;
            rounds.push((measured.cpu_each(), reference.cpu_each()));
        }
        let work = format!("verification of {kind}, 64 connections");
        table.add_costs(&work, rounds.into_iter(), "`GET /users/me`", "at most 1.5");
    }
}
