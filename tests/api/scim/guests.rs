//! A directory reaches only the accounts in the verified domains of its organization.

use janua_tests::Node;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::{Value, json};

use super::{Acme, ScimClient, new_user};

#[tokio::test]
async fn a_directory_neither_blocks_nor_reveals_a_foreign_address() {
    let node = Node::start().await;
    let stranger = Acme::without_domain(&node, "mallory").await.directory;
    node.register("known").await;
    let mut bodies = Vec::new();
    for name in ["known", "unknown"] {
        let user = json!({ "userName": format!("{name}@example.com"), "active": false });
        let rejected = stranger.post("/Users", user).await.expect_scim_error(400, "invalidValue");
        assert!(rejected.text.contains("verify the domain, or invite"), "{}", rejected.text);
        bodies.push(rejected.text);
    }
    assert_eq!(bodies[0], bodies[1]);
    node.register("unknown").await.session.expect_active().await;
}

#[tokio::test]
async fn a_directory_creates_no_account_while_registration_is_closed() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    node.configure(json!({ "registration": "closed" })).await;
    acme.directory.post("/Users", new_user("bob")).await.expect_scim_error(403, "");
    let server = ScimClient { token: node.keys().secret, ..acme.directory };
    server.post("/Users", new_user("bob")).await.expect_status(201);
}

#[tokio::test]
async fn the_stored_address_of_a_guest_does_not_reach_the_account_through_a_server() {
    let node = Node::start().await;
    let acme = Acme::without_domain(&node, "mallory").await;
    let bob = node.register("bob").await;
    node.adds_member(&acme.id, &bob, "member").await;
    let path = format!("/Users/{}", bob.id);
    let operations = json!([
        { "op": "replace", "path": "emails", "value": [{ "value": "mallory@evil.example" }] },
        { "op": "replace", "path": "password", "value": "Another-river-77!" },
    ]);
    acme.directory.patch(&path, operations).await.expect_status(200);
    let title = json!({ "Operations": [{ "op": "replace", "path": "title", "value": "Dr" }] });
    let path = format!("/scim/v2{path}");
    node.server_within(&acme.id, Method::PATCH, &path, title).await.expect_status(200);
    let read = node.server_within(&acme.id, Method::GET, &path, Value::Null).await.body;
    node.server_within(&acme.id, Method::PUT, &path, read).await.expect_status(200);
    assert_eq!(bob.session.me().await.expect_ok(200).text_of("email"), bob.email);
    node.api.login(&bob.email, PASSWORD).await.expect_ok(200);
}

#[tokio::test]
async fn a_deactivation_outlasts_the_suspension_of_the_account() {
    let node = Node::start().await;
    let acme = Acme::without_domain(&node, "alice").await;
    let bob = node.register("bob").await;
    node.adds_member(&acme.id, &bob, "member").await;
    let manage = async |action: &str| {
        let request = node.server(Method::POST, &format!("/users/{}/{action}", bob.id));
        answer(request).await.expect_ok(200);
    };
    manage("suspend").await;
    let deactivate = json!([{ "op": "replace", "value": { "active": false } }]);
    acme.directory.patch(&format!("/Users/{}", bob.id), deactivate).await.expect_status(200);
    manage("reactivate").await;
    let organization = bob.log_in().await.get(&format!("/organizations/{}", acme.id)).await;
    organization.expect_error(403, "account_suspended");
}

#[tokio::test]
async fn a_resource_of_the_largest_size_is_deactivated_by_sending_it_back() {
    let node = Node::start().await;
    let acme = Acme::without_domain(&node, "alice").await;
    let bob = node.register("bob").await;
    node.adds_member(&acme.id, &bob, "member").await;
    let user = format!("/Users/{}", bob.id);
    let mut resource = json!({ "userName": "a@b.co", "active": true });
    resource["title"] = "x".repeat(65_520 - resource.to_string().len()).into();
    acme.directory.put(&user, resource).await.expect_status(200);
    let path = format!("/scim/v2{user}");
    let mut shown = node.server_within(&acme.id, Method::GET, &path, Value::Null).await.body;
    shown["active"] = false.into();
    let changed = node.server_within(&acme.id, Method::PUT, &path, shown).await.expect_status(200);
    assert_eq!(changed.body["active"], false);
}

#[tokio::test]
async fn no_caller_changes_the_account_of_a_guest_until_the_domain_is_verified() {
    let node = Node::start().await;
    let acme = Acme::without_domain(&node, "alice").await;
    let bob = node.register_verified("bob").await;
    node.adds_member(&acme.id, &bob, "member").await;
    let user = format!("/Users/{}", bob.id);
    let password = "tulip-Gravel-91-orbit";
    let change = json!([{ "op": "replace", "path": "password", "value": password }]);
    acme.directory.patch(&user, change.clone()).await.expect_status(200);
    let path = format!("/scim/v2{user}");
    let body = json!({ "Operations": change });
    node.server_within(&acme.id, Method::PATCH, &path, body).await.expect_status(200);
    bob.guess(password).await.expect_error(401, "invalid_credentials");
    node.verifies_domain(&acme.id, "example.com").await;
    acme.directory.patch(&user, change).await.expect_status(200);
    bob.guess(password).await.expect_ok(200);
}

#[tokio::test]
async fn a_secret_key_adds_any_address_as_a_guest() {
    let node = Node::start().await;
    let acme = Acme::without_domain(&node, "alice").await;
    let bob = node.register("bob").await;
    let user = json!({ "userName": bob.email, "password": "tulip-Gravel-91-orbit" });
    node.server_within(&acme.id, Method::POST, "/scim/v2/Users", user).await.expect_status(201);
    bob.log_in().await.get(&format!("/organizations/{}", acme.id)).await.expect_ok(200);
    assert_eq!(bob.session.me().await.expect_ok(200).data()["emailVerified"], false);
}

#[tokio::test]
async fn no_caller_moves_a_managed_account_out_of_the_verified_domains() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let user = acme.directory.create_user("bob").await;
    let moved = json!({ "userName": "eve@evil.example" });
    acme.directory.put(&user, moved.clone()).await.expect_scim_error(400, "invalidValue");
    let by_key = node.server_within(&acme.id, Method::PUT, &format!("/scim/v2{user}"), moved).await;
    by_key.expect_scim_error(400, "invalidValue");
}

#[tokio::test]
async fn a_directory_lifts_no_suspension_of_the_backend() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let bob = node.register_verified("bob").await;
    node.adds_member(&acme.id, &bob, "member").await;
    answer(node.server(Method::POST, &format!("/users/{}/suspend", bob.id))).await.expect_ok(200);
    for is_active in [false, true] {
        let change = json!([{ "op": "replace", "value": { "active": is_active } }]);
        let shown = acme.directory.patch(&format!("/Users/{}", bob.id), change).await;
        assert_eq!(shown.expect_status(200).body["active"], false);
    }
    bob.guess(PASSWORD).await.expect_error(403, "account_suspended");
}
