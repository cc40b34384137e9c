//! Passkeys with a software authenticator that shares no code with the server.

mod apps;
mod attacks;

use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::{Authenticator, Node, PartialRequest, Session};
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test]
async fn a_passkey_is_registered_as_documented() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let request = json!({
        "displayName": "John Doe",
        "authenticatorSelection": {
            "authenticatorAttachment": "platform", "userVerification": "required",
        },
    });
    let begun = alice.session.post("/auth/passkeys/register/begin", request).await.expect_ok(200);
    let options = begun.data();
    has_exactly(
        options,
        &[
            "challenge",
            "rp",
            "user",
            "pubKeyCredParams",
            "timeout",
            "attestation",
            "excludeCredentials",
            "authenticatorSelection",
        ],
    );
    assert_eq!(options["rp"], json!({ "id": "localhost", "name": "Janua" }));
    has_exactly(&options["user"], &["id", "name", "displayName"]);
    assert_eq!(options["user"]["name"], "alice@example.com");
    assert_eq!(options["user"]["displayName"], "John Doe");
    assert_eq!(options["pubKeyCredParams"][0], json!({ "type": "public-key", "alg": -7 }));
    assert_eq!((&options["timeout"], &options["attestation"]), (&json!(60000), &json!("none")));
    assert_eq!(options["authenticatorSelection"]["authenticatorAttachment"], "platform");
    assert_eq!(options["authenticatorSelection"]["userVerification"], "required");
    let credential = Authenticator::new().create_passkey(options);
    let answer = alice.session.complete_passkey_registration(credential).await.expect_ok(201);
    has_exactly(answer.data(), &["credentialId", "verified"]);
    assert!(answer.text_of("credentialId").starts_with("cred_"));
    assert_eq!(answer.data()["verified"], true);
}

#[tokio::test]
async fn a_revoked_session_gets_no_registration_options() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    alice.session.register_passkey().await;
    let request = alice.session.request(Method::POST, "/auth/passkeys/register/begin");
    let stalled =
        PartialRequest::begin(request.json(&json!({ "displayName": "Mallory" })), 1).await;
    alice.log_in().await.delete("/sessions").await.expect_ok(200);
    stalled.finish().await.expect_error(401, "session_revoked");
}

#[tokio::test]
async fn a_passkey_logs_in_with_its_address() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let options = node.api.begin_passkey_login(json!({ "email": alice.email })).await;
    has_exactly(
        &options,
        &["challenge", "rpId", "allowCredentials", "timeout", "userVerification"],
    );
    assert_eq!(options["rpId"], "localhost");
    assert_eq!(options["userVerification"], "required");
    let allowed = options["allowCredentials"].as_array().expect("a list");
    assert_eq!(allowed.len(), 1);
    has_exactly(&allowed[0], &["id", "type"]);
    let signed = key.sign(&options);
    let answer = node.api.complete_passkey_login(signed).await.expect_ok(200);
    has_exactly(answer.data(), &["user", "session", "deviceToken"]);
    has_exactly(&answer.data()["user"], &["id", "email"]);
    assert_eq!(answer.text_of("user.id"), alice.id);
    has_exactly(&answer.data()["session"], &["accessToken", "refreshToken", "expiresAt"]);
    assert_eq!(answer.header("cache-control"), "no-store");
    Session::of(&node.api, answer.data()).expect_active().await;
}

#[tokio::test]
async fn a_passkey_logs_in_without_an_address() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let begin = "/auth/passkeys/authenticate/begin";
    let bare = answer(node.api.request(Method::POST, begin)).await.expect_ok(200);
    assert_eq!(bare.data()["allowCredentials"], json!([]));
    let signed = key.sign(bare.data());
    let answer = node.api.complete_passkey_login(signed).await.expect_ok(200);
    assert_eq!(answer.text_of("user.id"), alice.id);
}

#[tokio::test]
async fn a_passkey_may_change_its_eligibility_for_backups() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let options = alice.session.begin_passkey_registration().await;
    let mut key = Authenticator::new();
    let credential = key.create_passkey_with_other_eligibility(&options);
    alice.session.complete_passkey_registration(credential).await.expect_ok(201);
    for _ in 0..2 {
        let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
        node.api.complete_passkey_login(signed).await.expect_ok(200);
    }
}

#[tokio::test]
async fn a_passkey_is_both_factors_in_one() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    alice.enrol_app().await;
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    let answer = node.api.complete_passkey_login(signed).await.expect_ok(200);
    Session::of(&node.api, answer.data()).expect_active().await;
}

#[tokio::test]
async fn a_passkey_can_be_the_second_factor() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    alice.enrol_app().await;
    let mfa_challenge = node.api.login(&alice.email, &alice.password).await.expect_ok(200);
    assert_eq!(mfa_challenge.data()["mfaMethods"], json!(["totp", "backup_code", "passkey"]));
    let token = mfa_challenge.text_of("tempToken");
    let options = node.api.begin_passkey_login(json!({ "tempToken": token })).await;
    assert_eq!(options["allowCredentials"].as_array().map(Vec::len), Some(1));
    let signed = key.sign(&options);
    node.api.complete_passkey_login(signed.clone()).await.expect_error(401, "invalid_token");
    let answer =
        node.api.send_factor(&token, "passkey", "credential", signed.clone()).await.expect_ok(200);
    has_exactly(answer.data(), &["session", "deviceToken"]);
    Session::of(&node.api, answer.data()).expect_active().await;
    node.api
        .send_factor(&token, "passkey", "credential", signed)
        .await
        .expect_error(401, "token_used");
}

#[tokio::test]
async fn a_passkey_works_while_codes_and_passwords_are_locked() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let app = alice.enrol_app().await;
    let token = alice.enter_password().await;
    for _ in 0..5 {
        node.api.send_code(&token, &app.wrong_code()).await.expect_error(401, "invalid_mfa_code");
    }
    let token = alice.enter_password().await;
    node.api.send_code(&token, &app.wrong_code()).await.expect_error(423, "account_locked");
    let options = node.api.begin_passkey_login(json!({ "tempToken": token })).await;
    let signed = key.sign(&options);
    node.api.send_factor(&token, "passkey", "credential", signed).await.expect_ok(200);
    for _ in 0..5 {
        alice.guess("Wrong-river-11!").await.expect_error(401, "invalid_credentials");
    }
    alice.guess(&alice.password).await.expect_error(423, "account_locked");
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed).await.expect_ok(200);
}

#[tokio::test]
async fn passkeys_are_listed_renamed_and_removed() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, id) = alice.session.register_passkey().await;
    let list = async || {
        let answer = alice.session.get("/passkeys").await.expect_ok(200);
        answer.data()["passkeys"].as_array().expect("a list").clone()
    };
    let one = list().await;
    assert_eq!(one.len(), 1);
    has_exactly(
        &one[0],
        &["id", "name", "backedUp", "paused", "transports", "createdAt", "lastUsedAt"],
    );
    assert_eq!((&one[0]["id"], &one[0]["lastUsedAt"]), (&json!(id), &Value::Null));
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed).await.expect_ok(200);
    assert!(list().await[0]["lastUsedAt"].is_string());

    let path = format!("/passkeys/{id}");
    let rename =
        async |body: Value| answer(alice.session.request(Method::PATCH, &path).json(&body)).await;
    assert_eq!(rename(json!({ "name": "Phone" })).await.expect_ok(200).data()["name"], "Phone");
    rename(json!({})).await.expect_error(400, "validation_error");
    rename(json!({ "name": "x".repeat(101) })).await.expect_error(400, "validation_error");
    assert_eq!(list().await[0]["name"], "Phone");

    alice.session.delete(&path).await.expect_ok(200);
    assert!(list().await.is_empty());
    alice.session.delete(&path).await.expect_error(404, "resource_not_found");
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed).await.expect_error(401, "invalid_credentials");
}

#[tokio::test]
async fn passkeys_are_their_owner_s_alone() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let (_, id) = alice.session.register_passkey().await;
    let path = format!("/passkeys/{id}");
    bob.session.delete(&path).await.expect_error(404, "resource_not_found");
    let request = bob.session.request(Method::PATCH, &path).json(&json!({ "name": "Mine" }));
    answer(request).await.expect_error(404, "resource_not_found");
    let list = bob.session.get("/passkeys").await.expect_ok(200);
    assert_eq!(list.data()["passkeys"], json!([]));
}

#[tokio::test]
async fn removing_one_demands_the_second_factor() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let stale = alice.log_in().await;
    let (_, id) = alice.session.register_passkey().await;
    alice.enrol_app().await;
    stale.delete(&format!("/passkeys/{id}")).await.expect_error(403, "mfa_required");
    alice.session.delete(&format!("/passkeys/{id}")).await.expect_ok(200);
}

#[tokio::test]
async fn a_ceremony_continues_after_a_kill() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut key = Authenticator::new();
    let options = alice.session.begin_passkey_registration().await;
    node.restart().await;
    let credential = key.create_passkey(&options);
    alice.session.complete_passkey_registration(credential).await.expect_ok(201);
    let options = node.api.begin_passkey_login(json!({ "email": alice.email })).await;
    node.restart().await;
    let signed = key.sign(&options);
    node.api.complete_passkey_login(signed).await.expect_ok(200);
}

#[tokio::test]
async fn a_repeated_request_receives_the_same_response() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let keyed = async |path: &str, key: &str, body: &Value| {
        let request = alice.session.request(Method::POST, path).header("Idempotency-Key", key);
        answer(request.json(body)).await
    };
    let begin = "/auth/passkeys/register/begin";
    let first = keyed(begin, "one", &json!({})).await.expect_ok(200);
    assert_eq!(keyed(begin, "one", &json!({})).await.expect_ok(200).body, first.body);
    let mut key = Authenticator::new();
    let credential = key.create_passkey(first.data());
    let complete = "/auth/passkeys/register/complete";
    let first = keyed(complete, "two", &credential).await.expect_ok(201);
    assert_eq!(keyed(complete, "two", &credential).await.expect_ok(201).body, first.body);
    let anonymous = async |path: &str, key: &str, body: &Value| {
        let request = node.api.request(Method::POST, path).header("Idempotency-Key", key);
        answer(request.json(body)).await.expect_ok(200)
    };
    let begin = "/auth/passkeys/authenticate/begin";
    let first = anonymous(begin, "three", &json!({})).await;
    assert_eq!(anonymous(begin, "three", &json!({})).await.body, first.body);
    let signed = key.sign(first.data());
    let complete = "/auth/passkeys/authenticate/complete";
    let first = anonymous(complete, "four", &signed).await.text_of("session.refreshToken");
    let second = anonymous(complete, "four", &signed).await;
    assert_eq!(second.text_of("session.refreshToken"), first);
}

#[tokio::test]
async fn the_relying_party_is_the_tenant_s_own() {
    let node = Node::start().await;
    let own = json!({
        "rpId": "login.example", "rpName": "Example",
        "origins": ["https://login.example", "https://app.login.example"],
    });
    node.configure(json!({ "webauthn": own })).await;
    let alice = node.register("alice").await;
    let options = alice.session.begin_passkey_registration().await;
    assert_eq!(options["rp"], json!({ "id": "login.example", "name": "Example" }));
    let mut key = Authenticator::new();
    let credential = key.create_passkey_at("https://login.example", &options);
    alice.session.complete_passkey_registration(credential).await.expect_ok(201);
    let options = node.api.begin_passkey_login(json!({})).await;
    assert_eq!(options["rpId"], "login.example");
    let signed = key.sign_at("https://app.login.example", &options);
    node.api.complete_passkey_login(signed).await.expect_ok(200);
    let foreign = json!({ "webauthn": { "origins": ["https://evil.example"] } });
    node.try_configure(foreign).await.expect_error(400, "validation_error");
}

#[tokio::test]
async fn a_suspended_user_cannot_use_a_passkey() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let suspend = format!("/users/{}/suspend", alice.id);
    answer(node.server(Method::POST, &suspend)).await.expect_ok(200);
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed).await.expect_error(403, "account_suspended");
}

#[tokio::test]
async fn the_passkey_of_a_deleted_account_is_rejected() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let body = json!({ "password": alice.password, "confirmation": "DELETE" });
    alice.session.delete_with("/users/me", body).await.expect_ok(200);
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed.clone()).await.expect_error(401, "invalid_credentials");
    let again = node.register("alice").await;
    let options = again.session.begin_passkey_registration().await;
    assert_eq!(options["excludeCredentials"], json!([]));
}

#[tokio::test]
async fn a_server_lists_and_removes_the_passkey_of_a_user() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let begun = alice.session.post("/auth/passkeys/register/begin", json!({})).await.expect_ok(200);
    let credential = Authenticator::new().create_passkey(begun.data());
    let registered = alice.session.complete_passkey_registration(credential).await.expect_ok(201);
    let path = format!("/users/{}/passkeys", alice.id);
    let listed = answer(node.server(Method::GET, &path)).await.expect_ok(200);
    assert_eq!(listed.data(), alice.session.get("/passkeys").await.data());
    let path = format!("{path}/{}", registered.text_of("credentialId"));
    answer(node.server(Method::DELETE, &path)).await.expect_ok(200);
    answer(node.server(Method::DELETE, &path)).await.expect_error(404, "resource_not_found");
    assert_eq!(alice.session.get("/passkeys").await.data()["passkeys"], json!([]));
}
