//! Connections and directories activate nothing that has ended, or that was meant for another person.

use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Session, WebhookReceiver};
use reqwest::Method;

use super::*;

#[tokio::test]
async fn a_later_login_restores_no_login_that_has_ended_with_its_connection() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    node.configure(json!({ "terms": { "version": "v1" } })).await;
    let begin = async || {
        let login = sign_in(&node, &issuer, &connection, &corp.employee("ada")).await;
        json!({ "tempToken": login.expect("a login").text_of("tempToken"), "version": "v1" })
    };
    let ended = begin().await;
    let path = format!("/connections/{}", id(&connection));
    for is_enabled in [false, true] {
        corp.send(Method::PATCH, &path, json!({ "enabled": is_enabled })).await.expect_ok(200);
    }
    let later = begin().await;
    node.api.post("/auth/login/terms", ended).await.expect_http(401);
    node.api.post("/auth/login/terms", later).await.expect_ok(200);
}

#[tokio::test]
async fn the_address_of_a_login_activates_no_group_of_the_former_address() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    let registered = node.api.registration(&format!("hire@{}", corp.domain), PASSWORD).await;
    let (user, session) =
        (registered.text_of("user.id"), Session::of(&node.api, registered.data()));
    let members = format!("/organizations/{}/members", corp.id);
    node.manage(Method::POST, &members, json!({ "userId": user, "role": "member" }))
        .await
        .expect_ok(201);
    let group =
        node.manage(Method::POST, "/groups", json!({ "name": "finance" })).await.text_of("id");
    node.manage(Method::PUT, &format!("/groups/{group}/members/{user}"), Value::Null)
        .await
        .expect_ok(200);
    guests::link(&session, &issuer, &connection, &corp.employee("mallory")).await;
    let login =
        sign_in(&node, &issuer, &connection, &corp.employee("mallory")).await.expect("a login");
    assert_eq!(login.text_of("user.id"), user);
    let groups = Session::of(&node.api, login.data()).get("/users/me/groups").await.expect_ok(200);
    assert!(!groups.text.contains("finance"));
}

#[tokio::test]
async fn a_connection_without_its_domain_keeps_no_credential_of_another_organization() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    node.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let login = sign_in(&node, &issuer, &connection, &corp.employee("ada")).await;
    let session = Session::of(&node.api, login.expect("a login").data());
    let other = format!("/organizations/{}", session.creates_organization("Other").await);
    let (path, invites) = (format!("{other}/access-keys"), format!("{other}/invites"));
    let invitation = json!({ "email": "mallory@example.org", "role": "admin" });
    session.post(&invites, invitation).await.expect_ok(201);
    let is_invited = async || {
        let listed = node.manage(Method::GET, &invites, Value::Null).await.expect_ok(200);
        listed.text.contains("mallory")
    };
    assert!(is_invited().await);
    let key = session.post(&path, json!({ "name": "CI", "role": "admin" })).await.text_of("key");
    corp.send(Method::DELETE, &format!("/domains/{}", corp.domain), json!({})).await.expect_ok(200);
    let verified = node.manage(Method::POST, "/access-keys/verify", json!({ "key": key })).await;
    assert_eq!(verified.data()["valid"], false);
    assert!(!is_invited().await);
}

#[tokio::test]
async fn a_directory_with_a_secret_key_makes_no_stranger_a_member() {
    let (node, _dns) = scene().await;
    let (corp, stranger) = (Customer::create(&node, "corp").await, node.register("hire").await);
    let user = json!({ "userName": stranger.email });
    node.server_within(&corp.id, Method::POST, "/scim/v2/Users", user).await.expect_http(201);
    stranger.session.expect_revoked().await;
}

#[tokio::test]
async fn a_login_method_from_a_connection_ends_with_the_domain_or_the_address() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    let mut users = Vec::new();
    for name in ["ada", "bob"] {
        let login =
            sign_in(&node, &issuer, &connection, &corp.employee(name)).await.expect("a login");
        let session = Session::of(&node.api, login.data());
        let (_, passkey) = session.register_passkey().await;
        users.push((format!("/users/{}", login.text_of("user.id")), passkey));
    }
    let has_passkey = async |(path, passkey): &(String, String)| {
        let listed = node.manage(Method::GET, &format!("{path}/passkeys"), Value::Null).await;
        listed.expect_ok(200).text.contains(passkey)
    };
    node.manage(Method::PATCH, &users[0].0, json!({ "email": "ada@home.example" }))
        .await
        .expect_ok(200);
    assert!(!has_passkey(&users[0]).await && has_passkey(&users[1]).await);
    corp.send(Method::DELETE, &format!("/domains/{}", corp.domain), json!({})).await.expect_ok(200);
    assert!(!has_passkey(&users[1]).await);
}

#[tokio::test]
async fn the_end_of_a_domain_removes_the_password_of_its_directory_and_no_earlier_factor() {
    let (node, _dns) = scene().await;
    let (corp, ada) = (Customer::create(&node, "corp").await, node.register_verified("ada").await);
    let (_, passkey) = ada.session.register_passkey().await;
    node.verifies_domain(&corp.id, "example.com").await;
    let path = format!("/organizations/{}", corp.id);
    let token =
        node.manage(Method::POST, &format!("{path}/scim/token"), json!({})).await.text_of("token");
    let user = json!({ "userName": ada.email, "password": "Another-river-12!" });
    let scim =
        |method, path: &str| answer(node.api.request(method, path).bearer_auth(&token).json(&user));
    scim(Method::POST, "/scim/v2/Users").await.expect_http(201);
    scim(Method::PUT, &format!("/scim/v2/Users/{}", ada.id)).await.expect_http(200);
    ada.guess("Another-river-12!").await.expect_ok(200);
    node.manage(Method::DELETE, &format!("{path}/domains/example.com"), Value::Null)
        .await
        .expect_ok(200);
    ada.guess("Another-river-12!").await.expect_http(401);
    let listed =
        node.manage(Method::GET, &format!("/users/{}/passkeys", ada.id), Value::Null).await;
    assert!(listed.text.contains(&passkey));
}

#[tokio::test]
async fn an_account_that_a_directory_has_created_loses_its_first_password_with_the_domain() {
    let (node, _dns) = scene().await;
    let corp = Customer::create(&node, "corp").await;
    node.verifies_domain(&corp.id, &corp.domain).await;
    let path = format!("/organizations/{}", corp.id);
    let token =
        node.manage(Method::POST, &format!("{path}/scim/token"), json!({})).await.text_of("token");
    let email = format!("ceo@{}", corp.domain);
    let request = node.api.request(Method::POST, "/scim/v2/Users").bearer_auth(&token);
    answer(request.json(&json!({ "userName": email, "password": PASSWORD })))
        .await
        .expect_http(201);
    let session =
        Session::of(&node.api, node.api.login(&email, PASSWORD).await.expect_ok(200).data());
    node.manage(Method::DELETE, &format!("{path}/domains/{}", corp.domain), Value::Null)
        .await
        .expect_ok(200);
    node.api.login(&email, PASSWORD).await.expect_error(401, "invalid_credentials");
    session.me().await.expect_http(401);
}

#[tokio::test]
async fn a_directory_that_has_moved_an_account_keeps_no_session_and_no_webhook() {
    let (node, _dns) = scene().await;
    let (corp, ada) = (Customer::create(&node, "corp").await, node.register_verified("ada").await);
    let other = ada.session.creates_organization("Other").await;
    node.verifies_domain(&corp.id, "example.com").await;
    let path = format!("/organizations/{}", corp.id);
    // An owner can use SCIM without a SCIM token.
    let scim = |method, path: &str, email: &str| {
        let request = node.api.request(method, path).bearer_auth(&corp.owner.session.access_token);
        answer(request.header("X-Organization-ID", &corp.id).json(&json!({ "userName": email })))
    };
    scim(Method::POST, "/scim/v2/Users", &ada.email).await.expect_http(201);
    for email in ["moved@example.com", &ada.email] {
        scim(Method::PUT, &format!("/scim/v2/Users/{}", ada.id), email).await.expect_http(200);
    }
    let session = ada.log_in().await;
    let receiver = WebhookReceiver::start().await;
    let request = node.api.request(Method::POST, "/webhooks").bearer_auth(&session.access_token);
    let webhook = json!({ "url": receiver.url(), "events": ["*"] });
    answer(request.header("X-Organization-ID", &other).json(&webhook)).await.expect_ok(201);
    let owner = json!({ "userId": node.register_verified("bob").await.id, "role": "owner" });
    node.manage(Method::POST, &format!("/organizations/{other}/members"), owner)
        .await
        .expect_ok(201);
    session.post(&format!("/organizations/{other}/leave"), json!({})).await.expect_ok(200);

    node.manage(Method::DELETE, &format!("{path}/domains/example.com"), Value::Null)
        .await
        .expect_ok(200);
    session.expect_revoked().await;
    let listed = node.server_within(&other, Method::GET, "/webhooks", Value::Null).await;
    assert_eq!(listed.data()["webhooks"][0]["active"], false);
}
