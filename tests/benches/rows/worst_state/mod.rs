//! The cost of requests after each party has built the largest state that its limits allow.

mod growth;
mod parties;

use std::cmp::Reverse;

use janua_tests::oauth_client::OAuthClient;
use janua_tests::{Node, endpoints};
use serde_json::json;

use super::cheap_logins;
use super::meter::{Meter, report};
use super::worst_input::generic::{Owner, bodies_of, encode};
use crate::Effort;
use crate::machine::cpu_of_threads;
use crate::table::Table;

/// The requests whose cost must not depend on the state.
const FREQUENT: [&str; 5] = [
    "`GET /users/me`",
    "`POST /auth/refresh`",
    "OpenID refresh with the scope `groups`",
    "introspection",
    "`POST /auth/login`, less hashing",
];

/// The number of requests of each kind in a round.
const REPETITIONS: u32 = 100;

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    growth::measure(table).await;
    let mut meter = Meter::start(cheap_logins()).await;
    let node = &meter.node;
    let usual = Owner::new(node, "usual").await;
    let mut owner = Owner::new(node, "owner").await;
    let client = OAuthClient::create(node, json!({})).await;
    owner.ids.insert("clientId", client.id.clone());
    parties::build(node, &mut owner).await;
    let mut rounds = Vec::new();
    for _ in 0..effort.rounds {
        rounds.push((frequent(node, &owner, &client).await, frequent(node, &usual, &client).await));
    }
    for (index, work) in FREQUENT.iter().enumerate() {
        let costs = rounds.iter().map(|(largest, usual)| (largest[index], usual[index]));
        table.add_costs(work, costs, "one small organization", "at most 3");
    }
    call_every_endpoint(&mut meter, owner).await;
    report(table, "largest state", meter.costs, "1000 ms, 100 MB");
}

/// Returns the CPU time of a node for one request, in microseconds.
async fn cpu_each(node: &Node, mut request: impl AsyncFnMut()) -> f64 {
    let before = cpu_of_threads(node.process_id());
    for _ in 0..REPETITIONS {
        request().await;
    }
    let after = cpu_of_threads(node.process_id()).into_iter();
    let used = after.map(|(thread, time)| time - before.get(&thread).copied().unwrap_or_default());
    used.sum::<std::time::Duration>().as_secs_f64() * 1e6 / f64::from(REPETITIONS)
}

/// Returns the cost of each of the frequent requests, in the owner's first organization.
async fn frequent(node: &Node, owner: &Owner, client: &OAuthClient) -> [f64; FREQUENT.len()] {
    let user = &owner.user;
    let organization = &owner.ids["orgId"];
    let mut session = user.log_in().await;
    session.post(&format!("/organizations/{organization}/switch"), json!({})).await.expect_ok(200);
    let parameters = [("scope", "openid groups"), ("organization", organization)];
    let code = client.code(&mut node.signed_in(user).await, &parameters).await;
    let mut tokens = janua_tests::node::answer(client.redemption(&code)).await;
    [
        cpu_each(node, async || session.expect_active().await).await,
        cpu_each(node, async || session = session.refresh_tokens().await).await,
        cpu_each(node, async || tokens = client.refresh(tokens.member("refresh_token")).await)
            .await,
        cpu_each(node, async || assert!(client.is_active(tokens.member("access_token")).await))
            .await,
        cpu_each(node, async || drop(user.log_in().await)).await,
    ]
}

/// Calls every endpoint with its example, as the owner and as a server. Reads come first, and deletions of the largest
/// resources last.
async fn call_every_endpoint(meter: &mut Meter, mut owner: Owner) {
    let document = meter.node.api.get("/openapi.json").await.body;
    let mut endpoints = endpoints::all();
    endpoints.sort_by_key(|endpoint| {
        let method = endpoint.method.as_str();
        let path = endpoint.path;
        let changes_tenant =
            endpoint.access.is_of_cluster() || path.split('/').nth(1) == Some("tenant");
        let removes =
            method == "DELETE" || ["/suspend", "/delete"].iter().any(|end| path.ends_with(end));
        let concerns_account = path.contains("/account") || path.to_lowercase().contains("/users/");
        let is_write = method != "GET";
        (
            is_write,
            is_write && changes_tenant,
            removes,
            removes && concerns_account,
            Reverse(path.len()),
        )
    });
    for endpoint in &endpoints {
        let body = endpoint.takes_body.then(|| bodies_of(&document, endpoint, &owner).0);
        let name = format!("{} {}", endpoint.method, endpoint.path);
        let server = endpoint.access.tenant_permission().map(|_| ("with a key", false));
        let first =
            if endpoint.access.is_of_cluster() { "as the operator" } else { "as the owner" };
        for (caller, prefers_session) in [(first, true)].into_iter().chain(server) {
            sign_in_again(&meter.node, &mut owner).await;
            let request = |node: &Node| {
                let request = owner.request(node, endpoint, prefers_session);
                let Some(mut body) = body.clone() else { return request };
                // The owner keeps the password, and the form belongs to the present browser.
                for (field, value) in [
                    ("newPassword", owner.user.password.as_str()),
                    (
                        "formToken",
                        &janua_tests::visitor::form_token(&owner.browser.cookie_header()),
                    ),
                ] {
                    if let Some(known) = body.get_mut(field) {
                        *known = value.into();
                    }
                }
                let media_type = endpoint.media_types[0];
                request.header("Content-Type", media_type).body(encode(media_type, &body))
            };
            meter.measure(&name, caller, request).await;
        }
    }
}

/// Replaces the sessions that an earlier request may have ended, for as long as the account exists.
async fn sign_in_again(node: &Node, owner: &mut Owner) {
    let login = owner.user.guess(&owner.user.password).await;
    if login.status == 200 {
        owner.user.session = janua_tests::Session::of(&node.api, login.data());
        owner.browser = node.signed_in(&owner.user).await;
    }
}
