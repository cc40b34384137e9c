//! The bytes that each party can store in a day with the default limits.
//!
//! Each party uses up its budget. The result includes the part that returns within the day.

use std::os::unix::fs::MetadataExt;

use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, OAuthClient, path};
use janua_tests::{Node, directories};
use reqwest::{Method, RequestBuilder};
use serde_json::json;

use super::parties::{DOMAIN, client, metadata, rules, text};
use crate::rows::clients::PASSWORD;
use crate::rows::{cheap_logins, without_rate_limits};
use crate::table::Table;

/// Ratio of the requests of a first day to those that a budget accepts at once: for changes, and for logins.
const CHANGES: f64 = 2.0;
const LOGINS: f64 = 1.5;

async fn start() -> Node {
    without_rate_limits(cheap_logins()).without("limits.account_changes").start().await
}

/// Returns the bytes of the data directory after a restart, those of the exported events, and those in the quota.
async fn sizes(node: &Node) -> [f64; 3] {
    node.stop().await;
    let files = directories::files(&node.data_dir());
    let blocks: u64 = files.iter().map(|file| file.metadata().expect("a file").blocks()).sum();
    node.restart().await;
    let export = node.server(Method::GET, "/audit/export").send().await.expect("a response");
    let events = export.bytes().await.expect("the events").len();
    [(blocks * 512) as f64, events as f64, node.storage_used().await as f64]
}

async fn add(
    table: &mut Table,
    work: &str,
    node: Node,
    day: f64,
    request: impl AsyncFn(&Node, usize) -> RequestBuilder,
) {
    let before = sizes(&node).await;
    let mut count = 0;
    loop {
        let response =
            answer(request(&node, count).await.header("User-Agent", text(count, 4000))).await;
        if response.status == 429 {
            break;
        }
        assert!(response.status < 300 && count < 100_000, "{work}: {}", response.text);
        count += 1;
    }
    let after = sizes(&node).await;
    let [disk, events, quota] = [0, 1, 2].map(|index| (after[index] - before[index]) / 1e6 * day);
    let ours = format!("{disk:.0} MB on disk; events {events:.1} MB; quota {quota:.1} MB");
    table.add(
        &format!("a day of {work}"),
        ours,
        format!("{count} requests at once"),
        "–".into(),
        "–",
    );
}

/// Measures each party on a node of its own.
pub async fn measure(table: &mut Table) {
    add(table, "an IP address: registrations", start().await, CHANGES, async |node, number| {
        let email = format!("{number}@example.com");
        let body = json!({ "email": email, "password": PASSWORD, "metadata": metadata(number) });
        node.api.request(Method::POST, "/auth/register").json(&body)
    })
    .await;

    let node = start().await;
    let user = node.register("user").await;
    let login = json!({ "email": user.email, "password": user.password });
    add(table, "an IP address: logins", node, LOGINS, async |node, _| {
        node.api.request(Method::POST, "/auth/login").json(&login)
    })
    .await;

    let node = start().await;
    let user = node.register("user").await;
    user.session.put("/users/me", json!({ "metadata": metadata(0) })).await.expect_ok(200);
    add(table, "an IP address: repeatable logins", node, LOGINS, async |node, number| {
        node.api
            .request(Method::POST, "/auth/login")
            .header("Idempotency-Key", format!("login-{number}"))
            .json(&login)
    })
    .await;

    let node = start().await;
    node.configure(json!({ "openidProvider": { "dynamicRegistration": true } })).await;
    add(table, "an IP address: clients", node, CHANGES, async |node, number| {
        node.api.request(Method::POST, &path("register")).json(&client(number))
    })
    .await;

    let node = start().await;
    let session = node.register("user").await.session;
    add(table, "a user: metadata", node, CHANGES, async |_, number| {
        session.request(Method::PUT, "/users/me").json(&json!({ "metadata": metadata(number) }))
    })
    .await;

    let node = start().await;
    let session = node.register("owner").await.session;
    let organization = format!("/organizations/{}", session.creates_organization("Acme").await);
    add(table, "an owner: settings", node, CHANGES, async |_, number| {
        session.request(Method::PUT, &organization).json(&json!({ "settings": rules(number) }))
    })
    .await;

    accounts(table).await;
    backend(table).await;
    directory(table).await;
}

/// Measures one account with the small requests that store an event, and multiplies by the accounts of an IP address.
async fn accounts(table: &mut Table) {
    const ACCOUNTS: f64 = 10.0;
    let node = start().await;
    let session = node.register("owner").await.session;
    let id = session.creates_organization("Acme").await;
    let webhook = json!({ "url": "https://93.184.216.34/", "events": ["tenant.deleted"] });
    let webhook = session.within(&id, Method::POST, "/webhooks", Some(webhook)).await.text_of("id");
    let rotation = format!("/webhooks/{webhook}/rotate-secret");
    add(table, "the users of an IP address: secrets", node, ACCOUNTS * CHANGES, async |_, _| {
        session.request(Method::POST, &rotation).header("X-Organization-ID", &id)
    })
    .await;

    let node = start().await;
    let client = OAuthClient::create(&node, json!({})).await;
    let browser = node.signed_in(&node.register("user").await).await;
    let endpoint = path("authorize");
    let id = &client.id;
    let url = format!(
        "{endpoint}?client_id={id}&redirect_uri={CALLBACK}&response_type=code&scope=openid"
    );
    add(
        table,
        "the users of an IP address: applications",
        node,
        ACCOUNTS * LOGINS,
        async |_, _| {
            let response = answer(browser.request(Method::GET, &url)).await;
            if response.status == 429 {
                return browser.request(Method::GET, &url);
            }
            let back: reqwest::Url = response.header("location").parse().expect("a redirect");
            let (_, code) = back.query_pairs().find(|(name, _)| name == "code").expect("a code");
            client.redemption(&code)
        },
    )
    .await;
}

/// Measures the changes of a backend in the state `low`, and its logins in the state `full`.
async fn backend(table: &mut Table) {
    let node = start().await;
    let path = format!("/users/{}", node.register("user").await.id);
    node.manage(Method::PATCH, &path, json!({ "metadata": metadata(0) })).await.expect_ok(200);
    add(table, "a backend in `low`: metadata", node, CHANGES, async |node, number| {
        // The quota follows the use, so that the tenant never becomes full.
        if number < 50 || number.is_multiple_of(25) {
            node.set_quota(node.storage_used().await).await;
        }
        node.server(Method::PATCH, &path).json(&json!({ "metadata": metadata(number + 1) }))
    })
    .await;

    let node = start().await;
    let user = node.register("user").await;
    node.set_quota(1).await;
    add(table, "a backend in `full`: logins", node, LOGINS, async |node, number| {
        let device = json!({ "ipAddress": format!("203.0.{}.{}", number / 256, number % 256) });
        let login = json!({ "email": user.email, "password": user.password, "deviceInfo": device });
        node.server(Method::POST, "/auth/login").json(&login)
    })
    .await;
}

/// Measures a directory that replaces one large user, and so never reaches the quota.
async fn directory(table: &mut Table) {
    let node = start().await;
    let session = node.register_verified("owner").await.session;
    let id = session.creates_organization("Acme").await;
    node.verifies_domain(&id, DOMAIN).await;
    let token =
        session.post(&format!("/organizations/{id}/scim/token"), json!({})).await.text_of("token");
    let user = |number| json!({ "userName": format!("a@{DOMAIN}"), "name": { "givenName": text(number, 100) }, "x": text(number, 60_000) });
    let path =
        format!("/scim/v2/Users/{}", session.post("/scim/v2/Users", user(0)).await.member("id"));
    add(table, "a directory: changes of a user", node, CHANGES, async |node, number| {
        node.api.request(Method::PUT, &path).bearer_auth(&token).json(&user(number + 1))
    })
    .await;
}
