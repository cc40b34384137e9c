//! The setting `botProtection`, with the solver of the ALTCHA library.

use altcha::{Challenge, SolveChallengeOptions, solve_challenge};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::Request;
use serde_json::{Value, json};

use crate::support::TestResponse;
use crate::test_server::{PASSWORD, TestServer, bearing};

const REGISTER: &str = "/auth/register";
const FORGOT: &str = "/auth/password/forgot";

async fn start(mode: &str) -> TestServer {
    let server = TestServer::new().await;
    let body = json!({ "settings": { "botProtection": mode } });
    let request = Request::patch("/tenant").header("x-api-key", &server.secret);
    assert_eq!(server.send(request, &body).await.status, 200);
    server
}

async fn post(
    server: &TestServer,
    path: &str,
    number: usize,
    headers: &[(&str, &str)],
) -> TestResponse {
    let request = headers
        .iter()
        .fold(Request::post(path), |request, (name, value)| request.header(*name, *value));
    let body = json!({ "email": format!("user{number}@example.com"), "password": PASSWORD });
    server.send(request, &body).await
}

#[track_caller]
fn challenge(response: &TestResponse) -> Challenge {
    assert_eq!(response.status, 428, "{response:?}");
    serde_json::from_value(response.json()["error"]["challenge"].clone()).unwrap()
}

fn encode(payload: &Value) -> String {
    STANDARD.encode(payload.to_string())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_proof_of_work_is_valid_once_for_its_tenant_and_action() {
    let server = start("always").await;
    for path in [
        REGISTER,
        FORGOT,
        "/auth/magic-link/send",
        "/auth/email-code/send",
        "/auth/verify-email/send",
    ] {
        challenge(&post(&server, path, 0, &[("x-api-key", &server.publishable)]).await);
        assert!(
            post(&server, path, 0, &[("x-api-key", &server.secret)]).await.status < 300,
            "{path}"
        );
    }
    server.log_in("user0@example.com").await;

    let issued = challenge(&post(&server, REGISTER, 1, &[]).await);
    let solution = solve_challenge(SolveChallengeOptions::new(&issued)).unwrap();
    let payload = json!({ "challenge": issued, "solution": solution });
    for (pointer, value) in [
        ("", json!("nonsense")),
        ("/solution/counter", json!(9999)),
        ("/solution/derivedKey", json!(issued.parameters.key_prefix)),
        ("/challenge/signature", json!(null)),
        ("/challenge/parameters/keyPrefix", json!("")),
        ("/challenge/parameters/expiresAt", json!(9_999_999_999_u64)),
    ] {
        let mut forged = payload.clone();
        *forged.pointer_mut(pointer).unwrap() = value;
        challenge(&post(&server, REGISTER, 1, &[("x-janua-proof", &encode(&forged))]).await);
    }
    let payload = encode(&payload);
    let proof = ("x-janua-proof", payload.as_str());
    let other = json!({ "slug": "other", "settings": { "botProtection": "always" } });
    server.send(bearing(Request::post("/admin/tenants"), &server.operator), &other).await;
    challenge(&post(&server, REGISTER, 1, &[proof, ("x-tenant-id", "other")]).await);
    challenge(&post(&server, FORGOT, 1, &[proof]).await);

    let register = async |number: usize| {
        post(&server, REGISTER, number, &[proof, ("idempotency-key", &number.to_string())]).await
    };
    let mut responses = futures::future::join_all((1..9).map(&register)).await;
    let accepted = responses.iter().position(|response| response.status == 201).unwrap();
    responses.remove(accepted);
    assert!(responses.iter().all(|response| challenge(response).signature != issued.signature));
    assert_eq!(register(accepted + 1).await.status, 201, "a retry needs no new proof");
}

#[tokio::test(flavor = "multi_thread")]
async fn adaptive_protection_begins_above_sixty_requests() {
    let server = start("adaptive").await;
    for number in 0..60 {
        assert_eq!(post(&server, FORGOT, number, &[]).await.status, 200);
    }
    challenge(&post(&server, REGISTER, 60, &[]).await);
}
