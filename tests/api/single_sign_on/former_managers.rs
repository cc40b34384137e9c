//! The removal of a domain ends the reach of its organization, and changes nothing else.

use janua_tests::users::PASSWORD;
use janua_tests::{Session, User};
use reqwest::Method;

use super::*;

const PUSHED_PASSWORD: &str = "Another-river-12!";

/// Sends a request of the directory, with the owner's access token.
async fn scim(corp: &Customer, method: Method, path: &str, body: Value) -> Response {
    let path = format!("/scim/v2/Users{path}");
    corp.owner.session.within(&corp.id, method, &path, Some(body)).await
}

async fn remove_domain(corp: &Customer) {
    let path = format!("/domains/{}?force=true", corp.domain);
    corp.send(Method::DELETE, &path, json!({})).await.expect_ok(200);
}

/// Creates an account by the directory, and signs in with its password.
async fn provision(node: &Node, corp: &Customer, name: &str) -> User {
    let email = format!("{name}@{}", corp.domain);
    let user = json!({ "userName": email, "password": PASSWORD });
    let id = scim(corp, Method::POST, "", user).await.expect_status(201).member("id").to_owned();
    let login = node.api.login(&email, PASSWORD).await.expect_ok(200);
    let session = Session::of(&node.api, login.data());
    User { api: node.api.clone(), id, email, password: PASSWORD.into(), session }
}

#[tokio::test]
async fn a_former_manager_neither_signs_in_to_an_account_nor_changes_it() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    let ada = provision(&node, &corp, "ada").await;
    let claims = corp.employee("ada");
    sign_in(&node, &issuer, &connection, &claims).await.expect("a login").expect_ok(200);
    node.verifies_domain(&corp.id, "kept.example").await;
    remove_domain(&corp).await;

    let refused = sign_in(&node, &issuer, &connection, &claims).await.expect_err("an error");
    assert_eq!(refused, "email_domain_not_allowed");
    let path = format!("/{}", ada.id);
    for is_active in [true, false] {
        let taken = json!({ "userName": "ada@kept.example", "password": PUSHED_PASSWORD, "active": is_active });
        scim(&corp, Method::PUT, &path, taken).await.expect_status(200);
    }
    scim(&corp, Method::DELETE, &path, json!({})).await.expect_status(204);
    assert_eq!(ada.session.me().await.expect_ok(200).text_of("email"), ada.email);
    ada.guess(PUSHED_PASSWORD).await.expect_error(401, "invalid_credentials");
    ada.log_in().await;
}

#[tokio::test]
async fn a_session_from_the_connection_becomes_restricted_with_the_domain_or_the_organization() {
    let (node, dns) = scene().await;
    for (name, removed) in [("corp", "/domains/corp.example?force=true"), ("bolt", "")] {
        let (corp, issuer, connection) = connected(&node, &dns, name).await;
        let login = sign_in(&node, &issuer, &connection, &corp.employee("ada")).await;
        let login = login.expect("a login").expect_ok(200);
        let session = Session::of(&node.api, login.data());
        let own = format!("/organizations/{}", session.creates_organization(name).await);
        let planted = format!("mallory-{name}@evil.example");
        session.put("/users/me", json!({ "email": planted })).await.expect_ok(200);
        let confirmation = json!({ "token": node.mail_to(&planted).await.token() });

        corp.send(Method::DELETE, removed, Value::Null).await.expect_ok(200);
        for refused in [
            session.get(&own).await,
            session.post("/auth/passkeys/register/begin", json!({})).await,
            session.post("/auth/verify-email", confirmation).await,
        ] {
            assert!(matches!(refused.status, 401 | 403), "{name}: {}", refused.text);
        }
        let path = format!("/users/{}", login.text_of("user.id"));
        let account = node.manage(Method::GET, &path, Value::Null).await.expect_ok(200);
        assert_eq!(account.text_of("email"), login.text_of("user.email"));
    }
}

#[tokio::test]
async fn login_methods_invitations_and_suspensions_outlast_the_domain() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    let ada = provision(&node, &corp, "ada").await;
    let bob = provision(&node, &corp, "bob").await;
    let inactive = json!({ "userName": bob.email, "active": false });
    scim(&corp, Method::PUT, &format!("/{}", bob.id), inactive).await.expect_status(200);
    let login = sign_in(&node, &issuer, &connection, &corp.employee("ada")).await;
    let session = Session::of(&node.api, login.expect("a login").data());
    let (mut passkey, _) = session.register_passkey().await;
    let invites = format!("/organizations/{}/invites", session.creates_organization("Own").await);
    session.post(&invites, json!({ "email": "friend@example.org" })).await.expect_ok(201);
    let invitation = node.mail_to("friend@example.org").await.token();

    remove_domain(&corp).await;
    ada.session.expect_active().await;
    ada.log_in().await;
    let signed = passkey.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed).await.expect_ok(200);
    node.api.get(&format!("/organizations/invites/{invitation}")).await.expect_ok(200);
    bob.guess(PASSWORD).await.expect_error(403, "account_suspended");
}
