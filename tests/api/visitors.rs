//! Rate limits of the requests that an application sends for its visitors.

use janua_tests::node::answer;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

async fn start() -> Node {
    Node::with("limits.api", "2/day").with("limits.authentication", "3/day").start().await
}

async fn post(node: &Node, path: &str, body: Value) -> Response {
    answer(node.server(Method::POST, path).json(&body)).await
}

/// Checks that nothing has counted for the secret key or the IP address.
async fn expect_unused_limits(node: &Node) {
    for response in
        [answer(node.server(Method::GET, "/users")).await, node.api.get("/users/me").await]
    {
        assert_eq!(response.header("x-ratelimit-remaining"), "1");
    }
}

#[tokio::test]
async fn switches_and_refreshes_count_for_their_session() {
    let node = start().await;
    for name in ["mallory", "alice"] {
        let session = node.register(name).await.session;
        for status in [404, 404, 429] {
            let switch = node.server(Method::POST, "/organizations/org_none/switch");
            assert_eq!(answer(switch.bearer_auth(&session.access_token)).await.status, status);
        }
        let mut token = json!(session.refresh_token);
        for status in [200, 200, 429] {
            let response = post(&node, "/auth/refresh", json!({ "refreshToken": token })).await;
            assert_eq!(response.status, status);
            token = response.body["data"]["refreshToken"].clone();
        }
    }
    expect_unused_limits(&node).await;
}

#[tokio::test]
async fn a_stale_cookie_counts_for_its_ended_session() {
    let node = start().await;
    let session = node.register("mallory").await.session;
    for status in [401, 401, 429] {
        post(&node, "/auth/logout", json!({ "refreshToken": session.refresh_token })).await;
        assert_eq!(session.me().await.status, status);
    }
    expect_unused_limits(&node).await;
}

#[tokio::test]
async fn wrong_codes_and_reloads_of_the_keys_prevent_no_login() {
    let node = start().await;
    for code in ["wrong", "other"] {
        for status in [401, 401, 401, 429] {
            assert_eq!(
                post(&node, "/auth/oauth/exchange", json!({ "code": code })).await.status,
                status
            );
            let reload = node.server(Method::GET, "/.well-known/jwks.json");
            assert_eq!(answer(reload.header("Cache-Control", "no-cache")).await.status, 200);
        }
    }
    node.register("alice").await;
    expect_unused_limits(&node).await;
}

#[tokio::test]
async fn a_new_session_brings_no_switches_beyond_the_limit_of_its_user() {
    let node = Node::with("limits.api", "1/day").with("limits.api_per_user", 2).start().await;
    let mallory = node.register("mallory").await;
    for status in [404, 404, 429] {
        let session = mallory.log_in().await;
        let switch = node.server(Method::POST, "/organizations/org_none/switch");
        assert_eq!(answer(switch.bearer_auth(&session.access_token)).await.status, status);
    }
}
