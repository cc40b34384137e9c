//! Refresh tokens and the stream of a session, with real actors and storage.

use std::net::IpAddr;
use std::time::Duration;

use http::Request;
use http_body_util::BodyExt;
use janua_http::app::Listener;
use janua_http::pipeline;
use janua_http::response::output::Response;
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::activity::stored_sessions;
use crate::clock::Machine;
use crate::support::{TestResponse, complete, send};
use crate::test_server::{TestServer, bearing, token};

const EMAIL: &str = "user@example.com";

fn refresh_token(data: &Value) -> &str {
    data["session"]["refreshToken"].as_str().unwrap()
}

async fn refresh(server: &TestServer, token: &str, key: &str) -> TestResponse {
    let request = Request::post("/auth/refresh").header("idempotency-key", key);
    server.send(request, &json!({ "refreshToken": token })).await
}

async fn watch(server: &TestServer, data: &Value) -> Response {
    let request = complete(bearing(Request::get("/sessions/current/stream"), &token(data)), "");
    pipeline::answer(&server.app, Listener::Public, IpAddr::from([192, 0, 2, 1]), request).await
}

/// Reads a stream to its end, which must arrive before the actor would check the session anyway.
async fn expect_end(stream: Response, reason: &str) {
    assert_eq!(stream.headers()["content-type"], "text/event-stream");
    let body = timeout(Duration::from_secs(10), stream.into_body().collect()).await;
    let expected =
        format!("retry: 1000\n\nevent: session.ended\ndata: {{\"reason\":\"{reason}\"}}\n\n");
    assert_eq!(body.unwrap().unwrap().to_bytes(), expected);
}

pub async fn set_tokens(server: &TestServer, tokens: Value) {
    let request = bearing(Request::patch("/admin/tenants/default"), &server.operator);
    let answer = server.send(request, &json!({ "settings": { "tokens": tokens } })).await;
    assert_eq!(answer.status, 200, "{answer:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_response_is_repeated_with_its_key_after_the_grace_period() {
    let machine = Machine::default();
    let server = machine.server().await;
    let data = server.register(EMAIL).await;
    let first = refresh(&server, refresh_token(&data), "one").await.json()["data"].clone();
    machine.pass(2 * 3_600_000);
    let second = refresh(&server, refresh_token(&data), "one").await.json()["data"].clone();
    assert_eq!(second["refreshToken"], first["refreshToken"]);
    let me = server.get("/users/me", second["accessToken"].as_str().unwrap()).await;
    assert_eq!(me.status, 200, "the first access token has expired");
    let successor = second["refreshToken"].as_str().unwrap();
    refresh(&server, successor, "one").await.expect_error(409, "idempotency_conflict");
    assert_eq!(refresh(&server, refresh_token(&data), "two").await.status, 200);
    refresh(&server, successor, "three").await.expect_error(401, "token_used");
    refresh(&server, refresh_token(&data), "one").await.expect_error(401, "session_revoked");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_changed_refresh_token_revokes_nothing() {
    let server = TestServer::new().await;
    let data = server.register(EMAIL).await;
    let text = refresh_token(&data);
    for (index, character) in text.char_indices().step_by(3) {
        let other = if character == 'a' { 'b' } else { 'a' };
        let changed = format!("{}{other}{}", &text[..index], &text[index + 1..]);
        refresh(&server, &changed, "one").await.expect_error(401, "invalid_token");
    }
    assert_eq!(refresh(&server, text, "one").await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_stream_of_a_session_reports_the_reason_of_its_end() {
    let server = TestServer::new().await;
    let first = server.register(EMAIL).await;
    let second = server.log_in(EMAIL).await;
    let revoked = watch(&server, &first).await;
    let logged_out = watch(&server, &second).await;
    let act = async |request| {
        // The watchers register meanwhile; one that is late reads the same reason.
        assert_eq!(server.get("/users/me", &token(&second)).await.status, 200);
        assert_eq!(send(&server.app, bearing(request, &token(&second)), "").await.status, 200);
    };
    tokio::join!(expect_end(revoked, "revoked"), act(Request::delete("/sessions")));
    tokio::join!(expect_end(logged_out, "logout"), act(Request::post("/auth/logout")));
    TestResponse::of(watch(&server, &first).await).await.expect_error(401, "session_revoked");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_stream_of_a_session_outlives_its_access_token_and_reports_the_expiry() {
    let machine = Machine::default();
    let server = machine.server().await;
    set_tokens(&server, json!({ "accessTtl": 60, "sessionTtl": 120 })).await;
    let data = server.register(EMAIL).await;
    let mut stream = watch(&server, &data).await;
    machine.pass(119_900);
    let body = stream.body_mut();
    assert!(body.frame().await.is_some());
    assert!(timeout(Duration::from_millis(300), body.frame()).await.is_err(), "the session lives");
    machine.pass(100);
    let ended = timeout(Duration::from_secs(10), body.frame()).await.unwrap().unwrap().unwrap();
    assert_eq!(
        ended.into_data().unwrap(),
        "event: session.ended\ndata: {\"reason\":\"expired\"}\n\n"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_stream_of_a_session_is_no_activity_and_their_number_is_limited() {
    let machine = Machine::default();
    let server = machine.server().await;
    set_tokens(&server, json!({ "accessTtl": 7200 })).await;
    let watched = server.register(EMAIL).await;
    let used = server.log_in(EMAIL).await;
    machine.pass(3_600_000);
    let mut streams = Vec::new();
    for _ in 0..10 {
        streams.push(watch(&server, &watched).await);
    }
    TestResponse::of(watch(&server, &watched).await).await.expect_error(429, "rate_limit_exceeded");
    // Activity is written in the order of the requests.
    assert_eq!(server.get("/users/me", &token(&used)).await.status, 200);
    let active = janua_tests::wait::until("the activity is written", async || {
        let sessions = stored_sessions(&server);
        let active = sessions.iter().filter(|one| one.last_active != one.created).count();
        (active > 0).then_some(active)
    });
    assert_eq!(active.await, 1);
}
