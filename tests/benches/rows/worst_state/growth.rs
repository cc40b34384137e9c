//! The bytes that each party can store in a day with the default limits.
//!
//! A daily budget is used up. A rate limit is turned off, and a sample is multiplied to the requests of a day.

use std::os::unix::fs::MetadataExt;

use janua_tests::node::answer;
use janua_tests::oauth_client::path;
use janua_tests::{Node, directories};
use reqwest::{Method, RequestBuilder};
use serde_json::json;

use super::parties::{DOMAIN, client, metadata, rules, text};
use crate::rows::clients::PASSWORD;
use crate::rows::{cheap_logins, without_rate_limits};
use crate::table::Table;

/// The number of requests in a sample.
const SAMPLE: usize = 1000;

/// The requests that `limits.authentication` allows an IP address in a day.
const AUTHENTICATIONS: usize = 10 * 60 * 24;

/// The end of a party's requests.
#[derive(Clone, Copy)]
enum Limit {
    /// A rate limit with this number of requests in a day.
    Rate(usize),
    /// A daily budget.
    Budget,
}

async fn start() -> Node {
    without_rate_limits(cheap_logins()).without("limits.account_changes").start().await
}

/// Returns the bytes of the data directory after a restart, and those of the exported events.
async fn sizes(node: &Node) -> [f64; 2] {
    node.stop().await;
    let files = directories::files(&node.data_dir());
    let blocks: u64 = files.iter().map(|file| file.metadata().expect("a file").blocks()).sum();
    node.restart().await;
    let export = node.server(Method::GET, "/audit/export").send().await.expect("a response");
    [(blocks * 512) as f64, export.bytes().await.expect("the events").len() as f64]
}

async fn add(
    table: &mut Table,
    work: &str,
    node: Node,
    limit: Limit,
    request: impl Fn(&Node, usize) -> RequestBuilder,
) {
    let before = sizes(&node).await;
    let mut count = 0;
    while matches!(limit, Limit::Budget) || count < SAMPLE {
        let response = answer(request(&node, count).header("User-Agent", text(count, 4000))).await;
        if response.status == 429 {
            break;
        }
        assert!(response.status < 300 && count < 100 * SAMPLE, "{work}: {}", response.text);
        count += 1;
    }
    let daily = if let Limit::Rate(daily) = limit { daily } else { count };
    let after = sizes(&node).await;
    let [disk, events] =
        [0, 1].map(|index| (after[index] - before[index]) / 1e6 * daily as f64 / count as f64);
    let ours = format!("{disk:.0} MB on disk; events {events:.0} MB");
    table.add(
        &format!("a day of {work}"),
        ours,
        format!("{count} of {daily} requests"),
        "–".into(),
        "–",
    );
}

/// Measures each party on a node of its own.
pub async fn measure(table: &mut Table) {
    let rate = Limit::Rate(AUTHENTICATIONS);
    add(table, "an IP address: registrations", start().await, rate, |node, number| {
        let email = format!("{number}@example.com");
        let body = json!({ "email": email, "password": PASSWORD, "metadata": metadata(number) });
        node.api.request(Method::POST, "/auth/register").json(&body)
    })
    .await;

    let node = start().await;
    let user = node.register("user").await;
    let login = json!({ "email": user.email, "password": user.password });
    add(table, "an IP address: logins", node, rate, |node, _| {
        node.api.request(Method::POST, "/auth/login").json(&login)
    })
    .await;

    let node = start().await;
    node.configure(json!({ "openidProvider": { "dynamicRegistration": true } })).await;
    add(table, "an IP address: clients", node, rate, |node, number| {
        node.api.request(Method::POST, &path("register")).json(&client(number))
    })
    .await;

    let node = start().await;
    let session = node.register("user").await.session;
    add(table, "a user: metadata", node, Limit::Budget, |_, number| {
        session.request(Method::PUT, "/users/me").json(&json!({ "metadata": metadata(number) }))
    })
    .await;

    let node = start().await;
    let session = node.register("owner").await.session;
    let organization = format!("/organizations/{}", session.creates_organization("Acme").await);
    add(table, "an owner: settings", node, Limit::Budget, |_, number| {
        session.request(Method::PUT, &organization).json(&json!({ "settings": rules(number) }))
    })
    .await;

    directory(table).await;
}

/// Measures a directory that replaces one large user, and so never reaches the quota.
async fn directory(table: &mut Table) {
    let node = start().await;
    let session = node.register("owner").await.session;
    let id = session.creates_organization("Acme").await;
    node.verifies_domain(&id, DOMAIN).await;
    let token =
        session.post(&format!("/organizations/{id}/scim/token"), json!({})).await.text_of("token");
    let user = |number| json!({ "userName": format!("a@{DOMAIN}"), "name": { "givenName": text(number, 100) }, "x": text(number, 60_000) });
    let path =
        format!("/scim/v2/Users/{}", session.post("/scim/v2/Users", user(0)).await.member("id"));
    add(table, "a directory: changes of a user", node, Limit::Budget, |node, number| {
        node.api.request(Method::PUT, &path).bearer_auth(&token).json(&user(number + 1))
    })
    .await;
}
