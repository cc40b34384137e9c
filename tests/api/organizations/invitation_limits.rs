//! Limits of the invitations that an organization or a user sends.

use janua_tests::node::answer;
use janua_tests::{Node, Response, Session};
use reqwest::Method;
use serde_json::json;

async fn invite(session: &Session, organization: &str, name: &str) -> Response {
    let body = json!({ "email": format!("{name}@example.com") });
    session.post(&format!("/organizations/{organization}/invites"), body).await
}

fn expect_limit(response: Response, bucket: &str) {
    let response = response.expect_error(429, "rate_limit_exceeded");
    assert_eq!(response.header("x-ratelimit-bucket"), bucket);
    assert!(!response.header("retry-after").is_empty());
}

#[tokio::test]
async fn invitations_count_for_the_organization_and_for_the_user() {
    let node = Node::with("limits.invitations", "3/hour").start().await;
    let alice = node.register_verified("alice").await.session;
    let bob = node.register("bob").await;
    let acme = alice.creates_organization("Acme").await;
    node.adds_member(&acme, &bob, "admin").await;

    let invited = invite(&alice, &acme, "a").await.expect_ok(201);
    let path = format!("/organizations/{acme}/invites");
    let resend = format!("{path}/{}/resend", invited.text_of("inviteId"));
    let resent = alice.post(&resend, json!({})).await.expect_ok(200);
    let links = format!("/organizations/{acme}/setup-links");
    let it = json!({ "email": "it@example.com" });
    let link = alice.post(&links, it.clone()).await.expect_ok(201);
    for (response, remaining) in [(invited, "2"), (resent, "1"), (link, "0")] {
        assert_eq!(response.header("x-ratelimit-bucket"), "invitations");
        assert_eq!(response.header("x-ratelimit-remaining"), remaining);
    }
    expect_limit(alice.post(&resend, json!({})).await, "invitations");
    expect_limit(alice.post(&links, it).await, "invitations");
    // Neither another member nor another organization has a new limit.
    expect_limit(invite(&bob.session, &acme, "b").await, "invitations");
    let second = alice.creates_organization("Second").await;
    expect_limit(invite(&alice, &second, "b").await, "invitations");
    let own = bob.session.creates_organization("Own").await;
    invite(&bob.session, &own, "b").await.expect_ok(201);

    let body = json!({ "email": "c@example.com" });
    let beside_a_key = alice.request(Method::POST, &path).header("X-API-Key", node.keys().secret);
    expect_limit(answer(beside_a_key.json(&body)).await, "invitations");
    answer(node.server(Method::POST, &path).json(&body)).await.expect_ok(201);
}

#[tokio::test]
async fn a_stranger_cannot_use_up_the_invitations_of_an_address() {
    let node = Node::with("limits.email_verification", "2/hour").start().await;
    let stranger = node.register("mallory").await.session;
    let helper = node.register("eve").await;
    let hostile = stranger.creates_organization("Hostile").await;
    node.adds_member(&hostile, &helper, "admin").await;
    for _ in 0..2 {
        invite(&stranger, &hostile, "victim").await.expect_ok(201);
    }
    expect_limit(invite(&helper.session, &hostile, "victim").await, "email_verification");
    let second = stranger.creates_organization("Second").await;
    expect_limit(invite(&stranger, &second, "victim").await, "email_verification");

    let alice = node.register("alice").await.session;
    invite(&alice, &alice.creates_organization("Acme").await, "victim").await.expect_ok(201);
}
