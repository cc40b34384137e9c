//! Linking and unlinking of providers within a session.

use janua_tests::browser::{location, parameter};
use janua_tests::issuer::Issuer;
use janua_tests::response::has_exactly;
use janua_tests::users::PASSWORD;
use janua_tests::{Browser, Node, Response, Session};
use reqwest::{Method, Url};
use serde_json::{Value, json};

use super::{
    PAGE, alice, body, changed, configure, identities, post_form, scene, session_of, sign_in,
};

async fn asks_to_link(session: &Session, password: Option<&str>) -> Response {
    let body = json!({ "redirectUri": PAGE, "state": "s", "password": password });
    session.post("/auth/oauth/acme/link", body).await
}

async fn go_to_link(session: &Session, issuer: &Issuer, claims: &Value) -> (Response, Url) {
    let answer = asks_to_link(session, None).await.expect_ok(200);
    let authorization_url: Url = answer.text_of("authorizationUrl").parse().expect("a URL");
    let back = issuer.approve(&authorization_url, claims);
    (answer, back)
}

fn of_session(session: &Session, path: &str, body: Value) -> reqwest::RequestBuilder {
    session.request(Method::POST, path).json(&body)
}

async fn complete(session: &Session, back: &Url) -> Response {
    session.post("/auth/oauth/acme/callback", body(back)).await
}

#[tokio::test]
async fn a_linked_provider_can_sign_in() {
    let (node, issuer) = scene().await;
    let bob = node.register("bob").await;
    let (_, back) = go_to_link(&bob.session, &issuer, &alice()).await;
    let answer = complete(&bob.session, &back).await.expect_ok(200);
    assert_eq!(answer.data()["isNewUser"], false);
    assert!(answer.data().get("session").is_none(), "{}", answer.text);
    let linked = identities(&bob.session).await;
    assert_eq!(linked.len(), 1);
    let fields = ["provider", "subject", "email", "emailVerified", "linkedAt", "lastUsedAt"];
    has_exactly(&linked[0], &fields);
    assert_eq!(
        (&linked[0]["provider"], &linked[0]["subject"]),
        (&"acme".into(), &"alice-1".into())
    );
    let entered = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    assert_eq!(entered.text_of("user.id"), bob.id);
    // A different address at the provider verifies nothing.
    assert_eq!(bob.session.me().await.data()["emailVerified"], false);
}

#[tokio::test]
async fn a_browser_that_asked_for_a_link_gets_it_at_once() {
    let (node, issuer) = scene().await;
    let user = node.register("alice").await;
    let (answer, back) = go_to_link(&user.session, &issuer, &alice()).await;
    let mut browser = Browser::new(&node.api);
    browser.store_cookies_of(&answer);
    let landed = location(&browser.asks(back.as_str()).await);
    assert_eq!(
        (parameter(&landed, "linked"), parameter(&landed, "state")),
        ("acme".into(), "s".into())
    );
    assert_eq!(identities(&user.session).await.len(), 1);
    assert_eq!(user.session.me().await.data()["emailVerified"], true, "her own address");
}

#[tokio::test]
async fn a_page_elsewhere_completes_a_link_by_its_code() {
    let (node, issuer) = scene().await;
    let bob = node.register("bob").await;
    let eve = node.register("eve").await;
    let (_, back) = go_to_link(&bob.session, &issuer, &alice()).await;
    let landed = location(&Browser::new(&node.api).asks(back.as_str()).await);
    let code = json!({ "code": parameter(&landed, "code") });
    assert_eq!(identities(&bob.session).await.len(), 0);
    let exchange = "/auth/oauth/exchange";
    node.api.post(exchange, code.clone()).await.expect_error(401, "authentication_required");
    eve.session.post(exchange, code.clone()).await.expect_error(401, "invalid_token");
    let other = bob.log_in().await;
    other.post(exchange, code.clone()).await.expect_error(401, "invalid_token");
    // A client that sends a verifier with every code does so here too; the session binds the flow.
    let mut shown = code.clone();
    shown["codeVerifier"] = "a-verifier-of-forty-three-letters-and-more-0123".into();
    let answer = bob.session.post(exchange, shown).await.expect_ok(200);
    assert_eq!(answer.data()["identity"]["provider"], "acme");
    bob.session.post(exchange, code).await.expect_error(401, "token_used");
    assert_eq!(
        (identities(&bob.session).await.len(), identities(&eve.session).await.len()),
        (1, 0)
    );
}

#[tokio::test]
async fn a_link_is_bound_to_its_session() {
    let (node, issuer) = scene().await;
    let bob = node.register("bob").await;
    let eve = node.register("eve").await;
    let (_, back) = go_to_link(&eve.session, &issuer, &alice()).await;
    complete(&bob.session, &back).await.expect_error(401, "invalid_token");
    post_form(&node, &back).await.expect_error(401, "authentication_required");
    let gone = eve.log_in().await;
    let (_, late) = go_to_link(&gone, &issuer, &alice()).await;
    gone.log_out().await;
    complete(&gone, &late).await.expect_error(401, "authentication_required");
    assert_eq!(identities(&eve.session).await.len(), 0);
}

#[tokio::test]
async fn what_is_linked_is_not_linked_twice() {
    let (node, issuer) = scene().await;
    let owner = session_of(&node, &issuer, &alice()).await;
    let bob = node.register("bob").await;
    let (_, back) = go_to_link(&bob.session, &issuer, &alice()).await;
    complete(&bob.session, &back).await.expect_error(409, "identity_already_linked");
    let second = changed(&alice(), json!({ "sub": "alice-2" }));
    let (_, back) = go_to_link(&owner, &issuer, &second).await;
    complete(&owner, &back).await.expect_error(409, "identity_already_linked");
    let (_, back) = go_to_link(&owner, &issuer, &alice()).await;
    complete(&owner, &back).await.expect_ok(200);
    assert_eq!(identities(&owner).await.len(), 1);
}

#[tokio::test]
async fn the_last_sign_in_method_cannot_be_removed() {
    let (node, issuer) = scene().await;
    let owner = session_of(&node, &issuer, &alice()).await;
    let path = "/users/me/identities/acme";
    owner.delete(path).await.expect_error(409, "last_login_method");
    let bob = node.register("bob").await;
    bob.session.delete(path).await.expect_error(404, "resource_not_found");
    let bobs = changed(&alice(), json!({ "sub": "bob-1", "email": "bob@example.com" }));
    let (_, back) = go_to_link(&bob.session, &issuer, &bobs).await;
    complete(&bob.session, &back).await.expect_ok(200);
    let answer = bob.session.delete(path).await.expect_ok(200);
    assert_eq!(answer.body["message"], "Provider unlinked successfully");
    assert_eq!(identities(&bob.session).await, [] as [Value; 0]);
    bob.session.delete(path).await.expect_error(404, "resource_not_found");
    bob.log_in().await;
}

#[tokio::test]
async fn a_pending_code_is_invalidated_with_its_sign_in_method() {
    let (node, issuer) = scene().await;
    let bob = node.register("bob").await;
    let bobs = changed(&alice(), json!({ "sub": "bob-1", "email": "bob@example.com" }));
    let (_, back) = go_to_link(&bob.session, &issuer, &bobs).await;
    complete(&bob.session, &back).await.expect_ok(200);
    let mut browser = Browser::new(&node.api);
    let back = issuer.approve(&super::start_login(&mut browser).await, &bobs);
    let landed = location(&browser.asks(back.as_str()).await);
    bob.session.delete("/users/me/identities/acme").await.expect_ok(200);
    let code = json!({ "code": parameter(&landed, "code") });
    node.api.post("/auth/oauth/exchange", code).await.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn deleting_an_account_deletes_its_identities() {
    let (node, issuer) = scene().await;
    let bob = node.register("bob").await;
    let (_, back) = go_to_link(&bob.session, &issuer, &alice()).await;
    complete(&bob.session, &back).await.expect_ok(200);
    let delete = json!({ "password": PASSWORD, "confirmation": "DELETE" });
    bob.session.delete_with("/users/me", delete).await.expect_ok(200);
    let answer = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    assert_eq!(answer.data()["isNewUser"], true);
}

#[tokio::test]
async fn a_wrong_password_links_nothing_and_a_repeated_request_leads_to_the_same_place() {
    let (node, _issuer) = scene().await;
    let bob = node.register("bob").await;
    let wrong = asks_to_link(&bob.session, Some("Wrong-river-11!")).await;
    wrong.expect_error(401, "invalid_credentials");
    asks_to_link(&bob.session, Some(PASSWORD)).await.expect_ok(200);
    let keyed = || {
        let body = json!({ "redirectUri": PAGE });
        let request = of_session(&bob.session, "/auth/oauth/acme/link", body);
        janua_tests::node::answer(request.header("Idempotency-Key", "one"))
    };
    let first = keyed().await.expect_ok(200);
    let second = keyed().await.expect_ok(200);
    assert_eq!(first.text_of("authorizationUrl"), second.text_of("authorizationUrl"));
    assert_eq!(first.header("set-cookie"), second.header("set-cookie"));
    for nowhere in [json!({}), json!({ "redirectUri": "https://evil.example/" })] {
        let answer = bob.session.post("/auth/oauth/acme/link", nowhere).await;
        let answer = answer.expect_error(400, "validation_error");
        assert!(answer.fields_at_fault().contains("redirectUri"), "{}", answer.text);
    }
}

#[tokio::test]
async fn an_old_session_needs_the_password_to_change_sign_in_methods() {
    let issuer = Issuer::start().await;
    let setup = issuer.known_as("acme", Node::with("sessions.fresh", "1ms"));
    let node = setup.start().await;
    configure(&node, json!({ "redirectUrls": [PAGE] })).await;
    let bob = node.register("bob").await;
    asks_to_link(&bob.session, None).await.expect_error(403, "reauthentication_required");
    let answer = asks_to_link(&bob.session, Some(PASSWORD)).await.expect_ok(200);
    let authorization_url: Url = answer.text_of("authorizationUrl").parse().expect("a URL");
    complete(&bob.session, &issuer.approve(&authorization_url, &alice())).await.expect_ok(200);
    let path = "/users/me/identities/acme";
    bob.session.delete(path).await.expect_error(403, "reauthentication_required");
    let password = json!({ "password": PASSWORD });
    bob.session.delete_with(path, password).await.expect_ok(200);
}

#[tokio::test]
async fn mapped_groups_end_with_the_link() {
    let (node, issuer) = scene().await;
    let id = node.manage(Method::POST, "/groups", json!({ "name": "staff" })).await.text_of("id");
    let provider = json!({ "enabled": true, "groupMapping": [{ "group": "dev", "groupId": id }] });
    node.configure(json!({ "oauth": { "acme": provider } })).await;
    let bob = node.register("bob").await;
    let group = format!("/groups/{id}");
    let (_, back) = go_to_link(&bob.session, &issuer, &alice()).await;
    complete(&bob.session, &back).await.expect_ok(200);
    let member = format!("{group}/members/{}", bob.id);
    node.manage(Method::PUT, &member, Value::Null).await.expect_ok(200);
    bob.session.delete("/users/me/identities/acme").await.expect_ok(200);
    assert_eq!(node.manage(Method::GET, &group, Value::Null).await.data()["memberCount"], 0);
}

#[tokio::test]
async fn linking_requires_a_session() {
    let (node, _issuer): (Node, Issuer) = scene().await;
    let nobody = node.api.post("/auth/oauth/acme/link", json!({ "redirectUri": PAGE })).await;
    nobody.expect_error(401, "authentication_required");
    node.api.get("/users/me/identities").await.expect_error(401, "authentication_required");
}
