//! Password reset.

use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response, concurrently};
use reqwest::Method;
use serde_json::json;

const NEW: &str = "A-second-river-41!";

async fn forget(node: &Node, email: &str) -> Response {
    node.api.post("/auth/password/forgot", json!({ "email": email })).await
}

async fn reset(node: &Node, token: &str, password: &str) -> Response {
    let body = json!({ "token": token, "newPassword": password });
    node.api.post("/auth/password/reset", body).await
}

#[tokio::test]
async fn a_mailed_token_sets_a_new_password_and_ends_every_session() {
    let node = Node::start().await;
    let mut alice = node.register("alice").await;
    let phone = alice.log_in().await;
    forget(&node, &alice.email).await.expect_ok(200);
    let mail = node.mail_to(&alice.email).await;
    assert_eq!(mail.subject, "Reset your password for Janua");
    assert!(mail.token().starts_with("rst_"));
    let answer = reset(&node, &mail.token(), NEW).await.expect_ok(200);
    has_exactly(&answer.body, &["success", "message", "data"]);
    assert_eq!(answer.data()["sessionsInvalidated"], 2);
    phone.expect_revoked().await;
    alice.session.expect_revoked().await;
    alice.guess(PASSWORD).await.expect_error(401, "invalid_credentials");
    alice.password = NEW.into();
    let session = alice.log_in().await;
    assert_eq!(session.me().await.data()["emailVerified"], true, "the mail was read");
    reset(&node, &mail.token(), "A-third-river-17!").await.expect_error(401, "token_used");
}

#[tokio::test]
async fn an_unknown_address_gets_the_same_answer_and_no_mail() {
    // Responses show the limit with the fewest remaining requests, which must be this one.
    let node = Node::with("limits.password_reset", "3/hour").start().await;
    let alice = node.register("alice").await;
    let known = forget(&node, &alice.email).await.expect_ok(200);
    let unknown = forget(&node, "nobody@example.com").await.expect_ok(200);
    assert_eq!(known.body, unknown.body);
    for header in ["x-ratelimit-bucket", "x-ratelimit-remaining", "x-ratelimit-limit"] {
        assert_eq!(known.header(header), unknown.header(header));
    }
    assert!(node.mails_to("nobody@example.com").await.is_empty());
    forget(&node, "no address").await.expect_error(400, "validation_error");
}

#[tokio::test]
async fn an_address_gets_three_of_these_mails_an_hour_as_shipped_known_or_not() {
    let node = Node::with("limits.password_reset", "3/hour").start().await;
    let alice = node.register("alice").await;
    for email in [alice.email.as_str(), "nobody@example.com"] {
        for left in [2, 1, 0] {
            let answer = forget(&node, email).await.expect_ok(200);
            assert_eq!(answer.header("x-ratelimit-bucket"), "password_reset");
            assert_eq!(answer.header("x-ratelimit-limit"), "3");
            assert_eq!(answer.header("x-ratelimit-remaining"), left.to_string());
        }
        let refused = forget(&node, email).await.expect_error(429, "rate_limit_exceeded");
        let wait: u64 = refused.header("retry-after").parse().expect("seconds");
        assert!((1140..=1200).contains(&wait), "one comes back every twenty minutes: {wait}");
    }
    assert_eq!(node.mails_to(&alice.email).await.len(), 4);
    forget(&node, "Alice@EXAMPLE.com").await.expect_error(429, "rate_limit_exceeded");
}

#[tokio::test]
async fn three_of_many_at_once_get_a_mail() {
    let node = Node::with("limits.password_reset", "3/hour").start().await;
    let alice = node.register("alice").await;
    let answers = concurrently(32, |_| {
        let api = node.api.clone();
        let body = json!({ "email": alice.email });
        async move { api.post("/auth/password/forgot", body).await.status }
    });
    let answers = answers.await;
    assert_eq!(answers.iter().filter(|status| **status == 200).count(), 3, "{answers:?}");
    assert_eq!(answers.iter().filter(|status| **status == 429).count(), 29, "{answers:?}");
}

#[tokio::test]
async fn a_password_that_the_policy_refuses_leaves_the_token_as_it_is() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    forget(&node, &alice.email).await.expect_ok(200);
    let token = node.mail_to(&alice.email).await.token();
    let weak = reset(&node, &token, "password1").await.expect_error(422, "weak_password");
    assert_eq!(weak.fields_at_fault().into_iter().collect::<Vec<_>>(), ["newPassword"]);
    let hers = reset(&node, &token, "alice@example.com-1").await;
    hers.expect_error(422, "weak_password");
    alice.session.expect_active().await;
    reset(&node, &token, NEW).await.expect_ok(200);
}

#[tokio::test]
async fn a_reset_unlocks_the_account() {
    let node = Node::start().await;
    let mut alice = node.register("alice").await;
    for _ in 0..5 {
        alice.guess("Wrong-river-11!").await.expect_error(401, "invalid_credentials");
    }
    alice.guess(PASSWORD).await.expect_error(423, "account_locked");
    forget(&node, &alice.email).await.expect_ok(200);
    reset(&node, &node.mail_to(&alice.email).await.token(), NEW).await.expect_ok(200);
    alice.password = NEW.into();
    alice.log_in().await;
}

#[tokio::test]
async fn a_password_change_invalidates_older_tokens() {
    let node = Node::start().await;
    let mut alice = node.register("alice").await;
    forget(&node, &alice.email).await.expect_ok(200);
    let token = node.mail_to(&alice.email).await.token();
    alice.change_password(NEW).await;
    reset(&node, &token, "A-third-river-17!").await.expect_error(401, "invalid_token");
    alice.log_in().await;
}

#[tokio::test]
async fn an_unknown_token_resets_nothing() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let verification = node.mail_to(&alice.email).await.token();
    for token in ["nonsense", &format!("rst_1_{}", "x".repeat(43)), &verification] {
        reset(&node, token, NEW).await.expect_error(401, "invalid_token");
    }
    let missing = node.api.post("/auth/password/reset", json!({})).await;
    let missing = missing.expect_error(400, "validation_error");
    for field in ["token", "newPassword"] {
        assert!(missing.fields_at_fault().contains(field), "{}", missing.text);
    }
}

#[tokio::test]
async fn of_many_at_once_one_resets() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    forget(&node, &alice.email).await.expect_ok(200);
    let token = node.mail_to(&alice.email).await.token();
    let answers = concurrently(64, |number| {
        let body = json!({ "token": token, "newPassword": format!("River-{number}-runs-on!") });
        let api = node.api.clone();
        async move { (number, api.post("/auth/password/reset", body).await) }
    });
    let (yes, no): (Vec<_>, Vec<_>) =
        answers.await.into_iter().partition(|(_, answer)| answer.status == 200);
    assert_eq!(yes.len(), 1);
    for (_, answer) in no {
        assert!([401, 503].contains(&answer.status), "{}", answer.text);
    }
    let password = format!("River-{}-runs-on!", yes[0].0);
    node.api.login(&alice.email, &password).await.expect_ok(200);
}

#[tokio::test]
async fn the_same_request_twice_sends_one_mail() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let asks = async || {
        let request = node.api.request(Method::POST, "/auth/password/forgot");
        let request = request.header("Idempotency-Key", "one");
        answer(request.json(&json!({ "email": alice.email }))).await.expect_ok(200)
    };
    assert_eq!(asks().await.body, asks().await.body);
    assert_eq!(node.mails_to(&alice.email).await.len(), 2, "one of registration, one of these");
}

#[tokio::test]
async fn a_reset_leaves_the_second_factor_in_force_verified_or_not() {
    let node = Node::start().await;
    let mut alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    forget(&node, &alice.email).await.expect_ok(200);
    reset(&node, &node.mail_to(&alice.email).await.token(), NEW).await.expect_ok(200);
    alice.password = NEW.into();
    alice.log_in_with(&mut app).await.expect_active().await;
}
