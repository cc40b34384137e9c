//! Features of organizations, with the default configuration.

use janua_tests::Node;
use janua_tests::customers::Customer;
use janua_tests::node::answer;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::{Value, json};

const NOT_ENABLED: &str = "feature_not_enabled";
const SETTINGS: &str = "/ui/organization/settings";

/// A URL at which nothing listens. A request that calls it fails with 400.
const CLOSED: &str = "http://127.0.0.1:1/";

async fn start() -> (Node, Customer) {
    let setup = Node::prepare().as_shipped().with("outbound.allow_private_addresses", true);
    let node = setup.start().await;
    let acme = Customer::create(&node, "acme").await;
    (node, acme)
}

async fn grant(node: &Node, customer: &Customer, features: &[&str]) {
    let request = node.server(Method::PATCH, &format!("/organizations/{}", customer.id));
    let changed = answer(request.json(&json!({ "features": features }))).await.expect_ok(200);
    assert_eq!(changed.data()["features"], json!(features));
}

async fn open_settings(node: &Node, user: &janua_tests::users::User) -> Visitor {
    let mut visitor = Visitor::open(node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", &user.email), ("password", &user.password)]).await;
    visitor.go_to(SETTINGS).await;
    visitor
}

#[tokio::test]
async fn single_sign_on_and_scim_need_a_grant_before_any_outgoing_call() {
    let (node, acme) = start().await;
    for (path, body) in [
        ("/connections", json!({ "type": "oidc", "issuer": CLOSED, "clientId": "a" })),
        ("/connections", json!({ "type": "saml", "metadataUrl": CLOSED })),
        ("/domains", json!({ "domain": acme.domain })),
        ("/domains/acme.example/verify", json!({})),
        ("/setup-links", json!({})),
        ("/scim/token", json!({})),
    ] {
        acme.send(Method::POST, path, body).await.expect_error(403, NOT_ENABLED);
    }
    acme.owner
        .session
        .post("/scim/v2/Groups", json!({ "displayName": "IT" }))
        .await
        .expect_http(403);
    acme.send(Method::GET, "/connections", Value::Null).await.expect_ok(200);

    grant(&node, &acme, &["sso"]).await;
    acme.add_domain().await;
    acme.send(Method::POST, "/scim/token", json!({})).await.expect_error(403, NOT_ENABLED);
    node.configure(json!({ "organizations": { "selfService": ["scim"] } })).await;
    acme.send(Method::POST, "/scim/token", json!({})).await.expect_ok(201);
}

#[tokio::test]
async fn without_the_feature_a_webhook_can_only_be_read_disabled_and_deleted() {
    let (node, acme) = start().await;
    let owner = &acme.owner.session;
    let new = json!({ "url": CLOSED, "events": ["*"] });
    let id = owner.post("/webhooks", new.clone()).await.expect_ok(201).text_of("id");
    let path = format!("/webhooks/{id}");
    node.configure(json!({ "organizations": { "selfService": [] } })).await;
    owner.patch(&path, json!({ "active": false, "url": CLOSED })).await.expect_ok(200);
    for denied in [
        owner.post("/webhooks", new).await,
        owner.patch(&path, json!({ "active": true })).await,
        owner.patch(&path, json!({ "active": false, "events": ["user.*"] })).await,
        owner.post(&format!("{path}/rotate-secret"), json!({})).await,
    ] {
        denied.expect_error(403, NOT_ENABLED);
    }
    owner.get(&path).await.expect_ok(200);
    owner.delete(&path).await.expect_ok(200);
}

#[tokio::test]
async fn the_hosted_pages_offer_only_the_granted_features() {
    let (node, acme) = start().await;
    let offers = |visitor: &Visitor, action: &str| {
        visitor.page.text.contains(&format!("value=\"{action}\""))
    };
    let mut visitor = open_settings(&node, &acme.owner).await;
    assert!(offers(&visitor, "save") && !offers(&visitor, "connect"));
    grant(&node, &acme, &["sso"]).await;
    let url = acme.send(Method::POST, "/setup-links", json!({})).await.text_of("url");
    let link = &url[url.find("/ui/").expect("a path")..];
    for (feature, other_action) in [("sso", "issue-scim-token"), ("scim", "test")] {
        grant(&node, &acme, &[feature]).await;
        visitor.go_to(link).await;
        assert_eq!(offers(&visitor, "connect"), feature == "sso");
        assert_eq!(offers(&visitor, "issue-scim-token"), feature == "scim");
        visitor.submit("/ui/setup", &[("action", other_action)]).await;
        assert_eq!(visitor.page.status, 403);
    }
    grant(&node, &acme, &[]).await;
    visitor.go_to(link).await;
    visitor.expect_heading("Setup is not available");
}

#[tokio::test]
async fn the_form_of_an_administrator_leaves_the_rules_of_the_owner() {
    let (node, acme) = start().await;
    let bob = node.register("bob").await;
    node.adds_member(&acme.id, &bob, "admin").await;
    acme.configure(json!({ "allowedIpRanges": ["127.0.0.0/8"] })).await;
    let mut visitor = open_settings(&node, &bob).await;
    visitor.submit(SETTINGS, &[("name", "Renamed")]).await;
    visitor.submit(SETTINGS, &[("name", "Locked"), ("allowedIpRanges", "192.0.2.0/24")]).await;
    assert_eq!(visitor.page.status, 403);
    let shown = acme.send(Method::GET, "", Value::Null).await.expect_ok(200);
    assert_eq!(shown.data()["name"], "Renamed");
    assert_eq!(shown.data()["settings"]["allowedIpRanges"], json!(["127.0.0.0/8"]));
}

#[tokio::test]
async fn the_owner_receives_the_webhooks_of_an_administrator_who_leaves() {
    let (node, acme) = start().await;
    let bob = node.register("bob").await;
    node.adds_member(&acme.id, &bob, "admin").await;
    let new = json!({ "url": CLOSED, "events": ["user.deleted"] });
    let own = acme.owner.session.post("/webhooks", new.clone()).await.text_of("id");
    let of_bob = bob.session.post("/webhooks", new).await.text_of("id");
    bob.session.post(&format!("/organizations/{}/leave", acme.id), json!({})).await.expect_ok(200);
    let text = node.mail_to(&acme.owner.email).await.text;
    assert!(text.contains(&of_bob) && !text.contains(&own), "{text}");
}
