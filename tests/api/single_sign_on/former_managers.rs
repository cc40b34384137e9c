//! An organization that has lost a domain keeps no account that it has found there.

use janua_tests::Session;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use reqwest::Method;

use super::*;

async fn scim(node: &Node, corp: &Customer, method: Method, path: &str, body: Value) -> Response {
    let request = node.api.request(method, &format!("/scim/v2/Users{path}"));
    let request = request.bearer_auth(&corp.owner.session.access_token);
    answer(request.header("X-Organization-ID", &corp.id).json(&body)).await
}

#[tokio::test]
async fn an_organization_moves_no_account_out_of_a_domain_that_it_has_verified_later() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    let ada = node.register_verified("ada").await;
    node.verifies_domain(&corp.id, "example.com").await;
    let moved = format!("ada@{}", corp.domain);
    let mut claims = corp.employee("ada");
    for email in [&ada.email, &moved] {
        claims["email"] = json!(email);
        let login = sign_in(&node, &issuer, &connection, &claims).await.expect("a login");
        assert_eq!(login.text_of("user.email"), ada.email);
        let session = Session::of(&node.api, login.data());
        let change = json!({ "email": moved, "currentPassword": PASSWORD });
        answer(session.request(Method::PUT, "/users/me").json(&change))
            .await
            .expect_error(422, "email_domain_not_allowed");
    }

    let rename = async |id: &str, email: &str| {
        scim(&node, &corp, Method::PUT, &format!("/{id}"), json!({ "userName": email })).await
    };
    rename(&ada.id, &moved).await.expect_http(400);
    rename(&ada.id, "lovelace@example.com").await.expect_http(200);
    let bob = node.register_verified("bob").await;
    scim(&node, &corp, Method::POST, "", json!({ "userName": bob.email })).await.expect_http(201);
    rename(&bob.id, &format!("bob@{}", corp.domain)).await.expect_http(200);

    corp.send(Method::DELETE, "/domains/example.com", json!({})).await.expect_ok(200);
    node.api.login("lovelace@example.com", PASSWORD).await.expect_error(403, "account_suspended");
}

#[tokio::test]
async fn a_former_manager_changes_no_address_before_its_sessions_have_ended() {
    let (node, _dns) = scene().await;
    let (corp, ada) = (Customer::create(&node, "corp").await, node.register_verified("ada").await);
    node.verifies_domain(&corp.id, "example.com").await;
    let user = json!({ "userName": ada.email, "password": "Another-river-12!" });
    scim(&node, &corp, Method::POST, "", user.clone()).await.expect_http(201);
    scim(&node, &corp, Method::PUT, &format!("/{}", ada.id), user).await.expect_http(200);
    let session = Session::of(&node.api, ada.guess("Another-river-12!").await.data());

    corp.send(Method::DELETE, "", Value::Null).await.expect_ok(200);
    let change = json!({ "email": "mallory@evil.example", "currentPassword": "Another-river-12!" });
    answer(session.request(Method::PUT, "/users/me").json(&change)).await.expect_http(401);
}

#[tokio::test]
async fn an_address_that_a_connection_has_requested_ends_with_the_domain() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    let login = sign_in(&node, &issuer, &connection, &corp.employee("ada")).await.expect("a login");
    let change = json!({ "email": format!("mallory@{}", corp.domain) });
    Session::of(&node.api, login.data()).put("/users/me", change).await.expect_ok(200);
    let path = format!("/users/{}", login.text_of("user.id"));
    let is_pending =
        async || node.manage(Method::GET, &path, Value::Null).await.text.contains("mallory");
    assert!(is_pending().await);
    corp.send(Method::DELETE, &format!("/domains/{}", corp.domain), json!({})).await.expect_ok(200);
    assert!(!is_pending().await);
}
