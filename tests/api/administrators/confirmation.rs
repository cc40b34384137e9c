//! A session whose login is older than `console.fresh`, and its confirmation.

use janua_tests::administrators::COOKIE_NAME;
use janua_tests::wait;

use super::passkeys::{call, challenge, redeem};
use super::*;

const CONFIRMATION: &str = "/admin/me/confirmation";
const CHALLENGE: &str = "/admin/me/confirmation/challenge";

/// The operations that an old login keeps although they are no `GET`.
const KEPT: [&str; 15] = [
    "POST /access-keys/verify",
    "POST /admin/audit/events",
    "POST /admin/me/confirmation",
    "POST /admin/me/confirmation/challenge",
    "POST /audit/events",
    "POST /claims/preview",
    "POST /clients/{clientId}/access/check",
    "POST /scim/v2/.search",
    "POST /scim/v2/Groups/.search",
    "POST /scim/v2/Users/.search",
    "POST /tenant/previews",
    "POST /users/{userId}/permissions/check",
    "POST /users/{userId}/permissions/list",
    "POST /webhooks/verify",
    "DELETE /admin/me/session",
];

/// The reads that reveal credentials.
const GUARDED: [&str; 3] =
    ["GET /admin/outbox", "GET /admin/backup", "GET /users/{userId}/identities/{provider}/token"];

async fn confirm(administrator: &Administrator, password: &str, code: &str) -> Response {
    let body = json!({ "password": password, "code": code });
    administrator.send(Method::POST, CONFIRMATION, body).await
}

/// Returns the session's cookie that a response sets.
fn new_cookie(response: &Response) -> String {
    let cookie = response.header("set-cookie").split(';').next().expect("a cookie");
    cookie.strip_prefix(&format!("{COOKIE_NAME}=")).expect("the session's cookie").to_owned()
}

#[tokio::test]
async fn an_old_login_keeps_only_its_reads_its_logout_and_its_confirmation() {
    let node = Node::with("console.fresh", "1ms").start().await;
    let ada = Administrator::with_role(&node, "operator").await;
    let mut all = janua_tests::endpoints::documented();
    all.retain(|endpoint| endpoint.access.allows_administrators());
    all.sort_by_key(|endpoint| endpoint.path == "/admin/me/session");
    let mut wrong = Vec::new();
    for endpoint in all {
        let operation = format!("{} {}", endpoint.method, endpoint.path);
        let is_kept = KEPT.contains(&operation.as_str())
            || (endpoint.method == Method::GET && !GUARDED.contains(&operation.as_str()));
        let segments = endpoint.path.split('/');
        let path: Vec<_> =
            segments.map(|one| if one.starts_with('{') { "x" } else { one }).collect();
        let request = ada.request(endpoint.method.clone(), &path.join("/"));
        let request = if endpoint.takes_body { request.json(&json!({})) } else { request };
        // The body of an event stream does not end.
        let response = request.send().await.expect("a response");
        let status = response.status().as_u16();
        let is_refused = status == 403 && response.text().await.unwrap().contains("too old");
        if is_refused == is_kept || (is_kept && matches!(status, 401 | 403)) {
            wrong.push((operation, status));
        }
    }
    assert_eq!(wrong, []);
    assert_eq!(ada.me().await.status, 401, "the logout has ended the session");
}

#[tokio::test]
async fn password_and_code_renew_the_session_and_the_request_is_repeated() {
    let node = Node::with("console.fresh", "3s").start().await;
    let mut ada = Administrator::with_role(&node, "operator").await;
    let session_ids = async |ada: &Administrator| {
        column(&ada.get("/admin/me/sessions").await, "sessions", "id").join(" ")
    };
    let create_user = async |ada: &Administrator| {
        let request = ada.request(Method::POST, "/users").header("Idempotency-Key", "0b7ad0fc");
        answer(request.json(&json!({ "email": "alice@example.com" }))).await
    };
    let before = session_ids(&ada).await;
    let is_old = async || (ada.get("/admin/outbox").await.status == 403).then_some(());
    wait::until("the login is old", is_old).await;
    create_user(&ada).await.expect_error(403, "reauthentication_required");

    let code = ada.app.code().await;
    confirm(&ada, "Wrong-river-11!", &code).await.expect_error(401, "invalid_credentials");
    confirm(&ada, PASSWORD, &ada.app.wrong_code()).await.expect_error(401, "invalid_mfa_code");
    for half in [json!({ "password": PASSWORD }), json!({ "code": code })] {
        ada.send(Method::POST, CONFIRMATION, half).await.expect_error(400, "validation_error");
    }
    create_user(&ada).await.expect_error(403, "reauthentication_required");

    let confirmed = confirm(&ada, PASSWORD, &code).await.expect_ok(200);
    assert_eq!(ada.me().await.status, 401, "a copy of the former cookie gains nothing");
    ada.cookie = new_cookie(&confirmed);
    create_user(&ada).await.expect_ok(201);
    assert_eq!(session_ids(&ada).await, before);
    confirm(&ada, PASSWORD, &code).await.expect_error(401, "invalid_mfa_code");
}

#[tokio::test]
async fn wrong_passwords_and_wrong_codes_lock_the_confirmation() {
    let node = Node::with("console.fresh", "1ms").start().await;
    for password in ["Wrong-river-11!", PASSWORD] {
        let mut ada = Administrator::with_role(&node, "viewer").await;
        for _ in 0..10 {
            confirm(&ada, password, &ada.app.wrong_code()).await;
        }
        let code = ada.app.code().await;
        confirm(&ada, PASSWORD, &code).await.expect_error(423, "account_locked");
        ada.me().await.expect_ok(200);
    }
}

#[tokio::test]
async fn a_passkey_confirms_once_and_only_for_its_administrator() {
    let node = Node::with("console.fresh", "1ms").start().await;
    let (mut ada, mut passkey) = redeem(&node, &printed_link(&node).expect("a link")).await;
    let mut eve = Administrator::with_role(&node, "viewer").await;
    let sign_in = Visitor::open(&node, "/console/sign-in").await;
    let for_anybody = challenge(&sign_in, "/console/sign-in-challenge", "").await;
    let options = call(&ada, Method::POST, CHALLENGE).await.expect_ok(200).data().clone();
    let signed = [&for_anybody, &options].map(|one| json!({ "credential": passkey.sign(one) }));
    for body in &signed {
        let refused = eve.send(Method::POST, CONFIRMATION, body.clone()).await;
        refused.expect_error(401, "invalid_credentials");
    }
    assert_eq!(eve.me().await.text_of("id"), eve.id);

    let by_password = json!({ "password": PASSWORD, "code": eve.app.code().await });
    for (body, status) in [(&by_password, 401), (&signed[1], 200), (&signed[1], 401)] {
        let request = ada.request(Method::POST, CONFIRMATION).header("X-Janua-Console", "1");
        ada.receive(request.json(body)).await;
        assert_eq!(ada.page.status, status, "{}", ada.page.text);
        assert!(status == 200 || ada.page.code() == "invalid_credentials", "{}", ada.page.text);
    }
    let sessions = call(&ada, Method::GET, "/admin/me/sessions").await.expect_ok(200);
    assert_eq!(column(&sessions, "sessions", "id").len(), 1);
}

#[tokio::test]
async fn confirmations_count_as_login_attempts() {
    let node = Node::with("limits.authentication", "4/hour").start().await;
    let ada = Administrator::with_role(&node, "viewer").await;
    for _ in 0..4 {
        ada.send(Method::POST, CONFIRMATION, json!({})).await;
    }
    ada.send(Method::POST, CONFIRMATION, json!({})).await.expect_error(429, "rate_limit_exceeded");
}
