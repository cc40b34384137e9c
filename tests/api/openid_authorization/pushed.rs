//! Pushed authorization requests.

use janua_tests::node::answer;
use serde_json::json;

use super::{Application, Fields, OAUTH, Tab, encode, scene};

/// Pushes a request, and returns its address for the browser.
async fn push(client: &Application, changes: Fields<'_>) -> String {
    let pushed = answer(client.request("par", &client.query(changes))).await;
    assert_eq!((pushed.status, &pushed.body["expires_in"]), (201, &json!(60)), "{}", pushed.text);
    let request_uri = pushed.body["request_uri"].as_str().expect("a URI");
    format!(
        "{OAUTH}/authorize?{}",
        encode(&[("client_id", &client.id), ("request_uri", request_uri)])
    )
}

#[tokio::test]
async fn a_pushed_request_yields_one_code_and_cannot_be_changed() {
    let (node, notes, alice, mut signed_in) = scene(json!({ "requirePar": true })).await;
    signed_in.open(&notes.address(&[])).await;
    signed_in.expect_error("invalid_request");

    let address = push(&notes, &[("nonce", "pushed")]).await;
    let other = Application::create(&node, json!({})).await;
    signed_in.open(&address.replace(&notes.id, &other.id)).await;
    signed_in.expect_problem("invalid_request_uri");
    let mut waiting = Tab::new(&node).await;
    waiting.open(&address).await;
    signed_in
        .open(&format!(
            "{address}&nonce=other&state=other&prompt=login&redirect_uri=https://evil.example"
        ))
        .await;
    assert_eq!(signed_in.answer()["state"], super::unreserved(2048));
    assert_eq!(notes.redeem(&signed_in).await.claim("nonce"), "pushed");

    signed_in.open(&address).await;
    signed_in.expect_problem("invalid_request_uri");
    waiting.sign_in(&alice).await;
    waiting.expect_error("invalid_request_uri");
}

#[tokio::test]
async fn a_request_is_validated_when_it_is_pushed() {
    let (_node, mut notes, _, _) = scene(json!({})).await;
    for (name, value, error) in [
        ("redirect_uri", "https://evil.example", "invalid_request"),
        ("response_type", "token", "unsupported_response_type"),
        ("scope", "unknown", "invalid_scope"),
        ("request_uri", "urn:ietf:params:oauth:request_uri:x", "invalid_request"),
        ("request", "a.b.c", "request_not_supported"),
    ] {
        let rejected = answer(notes.request("par", &notes.query(&[(name, value)]))).await;
        assert_eq!((rejected.status, &rejected.body["error"]), (400, &json!(error)), "{name}");
    }
    notes.secret = "wrong".into();
    assert_eq!(answer(notes.request("par", &notes.query(&[]))).await.status, 401);
}
