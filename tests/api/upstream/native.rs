//! Native login with the ID token of a mobile app.

use janua_base::secret::SecretHash;
use janua_tests::issuer::{CLIENT, Issuer, Signature};
use janua_tests::response::has_exactly;
use janua_tests::{Node, Response, Session, concurrently};
use reqwest::Method;
use serde_json::{Value, json};

use super::{alice, changed, configure, scene, sign_in};

const APP: &str = "com.example.app";
const NONCE: &str = "/auth/oauth/acme/nonce";
const ID_TOKEN: &str = "/auth/oauth/acme/id-token";

/// Starts a node whose provider has an app, and the loosest settings for browsers.
async fn scene_with_app() -> (Node, Issuer) {
    let (node, issuer) = scene().await;
    let acme = json!({
        "enabled": true, "nativeClientIds": [APP, "android"], "requireNonce": false, "trustedAudiences": ["*"],
    });
    configure(&node, json!({ "oauth": { "acme": acme } })).await;
    (node, issuer)
}

async fn new_nonce(node: &Node) -> String {
    let issued = node.api.post(NONCE, json!({})).await.expect_ok(200);
    has_exactly(issued.data(), &["nonce", "expiresAt"]);
    issued.text_of("nonce")
}

/// Returns the body of a login whose token has these changes.
fn request(issuer: &Issuer, nonce: &str, signature: Signature, changes: Value) -> Value {
    issuer.sign(signature, move |claims| {
        claims["aud"] = APP.into();
        *claims = changed(claims, changes.clone());
    });
    let token = issuer.id_token(nonce, &alice());
    issuer.sign(Signature::Own, |_| ());
    json!({ "idToken": token, "nonce": nonce })
}

async fn log_in(node: &Node, issuer: &Issuer, nonce: &str, changes: Value) -> Response {
    node.api.post(ID_TOKEN, request(issuer, nonce, Signature::Own, changes)).await
}

#[tokio::test]
async fn an_app_signs_in_to_the_same_account_as_a_browser() {
    let (node, issuer) = scene_with_app().await;
    let nonce = new_nonce(&node).await;
    let hash: String = SecretHash::of(&nonce).0.iter().map(|byte| format!("{byte:02x}")).collect();
    let like_apple = json!({ "nonce": hash, "given_name": null });
    let body = request(&issuer, &nonce, Signature::Own, like_apple);
    let body = changed(&body, json!({ "firstName": "Ali", "lastName": "Unsigned" }));
    let first = node.api.post(ID_TOKEN, body).await.expect_ok(200);
    assert_eq!(first.data()["isNewUser"], true);
    assert_eq!(first.text_of("user.firstName"), "Ali");
    assert_eq!(first.text_of("user.lastName"), "Liddell");
    Session::of(&node.api, first.data()).expect_active().await;

    let like_google = json!({ "azp": "android" });
    let second = log_in(&node, &issuer, &new_nonce(&node).await, like_google).await.expect_ok(200);
    let in_browser = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    for login in [second, in_browser] {
        assert_eq!(login.text_of("user.id"), first.text_of("user.id"));
    }
    let stranger = json!({ "sub": "mallory", "email_verified": false });
    let refused = log_in(&node, &issuer, &new_nonce(&node).await, stranger).await;
    refused.expect_error(409, "account_link_required");
}

#[tokio::test]
async fn a_token_of_another_app_or_login_is_rejected() {
    let (node, issuer) = scene_with_app().await;
    let nonce = new_nonce(&node).await;
    for changes in [
        json!({ "aud": CLIENT }),
        json!({ "aud": [APP, "other"] }),
        json!({ "aud": [] }),
        json!({ "azp": "other" }),
        json!({ "nonce": null }),
        json!({ "nonce": new_nonce(&node).await }),
        json!({ "iss": "https://other.example" }),
        json!({ "exp": 1 }),
        json!({ "iat": 1 }),
    ] {
        log_in(&node, &issuer, &nonce, changes).await.expect_error(401, "invalid_credentials");
    }
    for signature in [Signature::None, Signature::Secret, Signature::OtherKey] {
        let forged = request(&issuer, &nonce, signature, json!({}));
        node.api.post(ID_TOKEN, forged).await.expect_error(401, "invalid_credentials");
    }
    log_in(&node, &issuer, "invented", json!({})).await.expect_error(401, "invalid_credentials");

    let body = request(&issuer, &nonce, Signature::Own, json!({}));
    let answers = concurrently(8, |_| {
        let api = node.api.clone();
        let body = body.clone();
        async move { api.post(ID_TOKEN, body).await }
    });
    let answers = answers.await;
    let rejected = answers.iter().filter(|answer| answer.code() == "invalid_credentials").count();
    assert_eq!((answers.iter().filter(|answer| answer.status == 200).count(), rejected), (1, 7));
}

#[tokio::test]
async fn native_login_needs_its_client_ids_and_no_client_for_browsers() {
    let (node, issuer) = scene().await;
    let refused = node.api.post(NONCE, json!({})).await.expect_error(403, "login_method_disabled");
    assert!(refused.text.contains("nativeClientIds"), "{}", refused.text);
    log_in(&node, &issuer, "any", json!({})).await.expect_error(403, "login_method_disabled");
    for (name, id) in [("github", APP), ("google", "*")] {
        let settings = json!({ "settings": { "oauth": { name: { "nativeClientIds": [id] } } } });
        let refused = node.manage(Method::PATCH, "/tenant", settings).await;
        refused.expect_error(400, "validation_error");
    }

    let apple = json!({ "enabled": true, "issuer": issuer.base(), "nativeClientIds": [APP] });
    configure(&node, json!({ "oauth": { "apple": apple } })).await;
    let issued = node.api.post("/auth/oauth/apple/nonce", json!({})).await.expect_ok(200);
    let body = request(&issuer, &issued.text_of("nonce"), Signature::Own, json!({}));
    node.api.post("/auth/oauth/apple/id-token", body).await.expect_ok(200);
}
