//! Verification of phone numbers with codes that a tenant's webhook receives.

use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::second_factors::in_persian_digits;
use janua_tests::{Node, User, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};

const SECRET: &str = "whsec_of-the-text-messages";
const NUMBER: &str = "+9876543210";

async fn start_with_webhook(receiver: &WebhookReceiver) -> Node {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    configure_sms(&node, receiver).await;
    node
}

async fn configure_sms(node: &Node, receiver: &WebhookReceiver) {
    let settings = json!({ "sms": { "webhookUrl": receiver.url(), "secret": SECRET } });
    node.configure(settings).await;
}

async fn with_number(node: &Node, name: &str, number: &str) -> User {
    let user = node.register(name).await;
    user.session.put("/users/me", json!({ "phoneNumber": number })).await.expect_ok(200);
    user
}

async fn asks(user: &User) {
    let sent = user.session.post("/users/me/verify-phone/send", json!({})).await.expect_ok(200);
    assert_eq!(sent.body, json!({ "success": true, "message": "Verification code sent" }));
}

async fn enter_code(user: &User, code: &Value) -> janua_tests::Response {
    user.session.post("/users/me/verify-phone/confirm", json!({ "code": code })).await
}

/// Returns a code that differs from this one.
fn other(code: &Value) -> Value {
    let digits: u32 = code.as_str().expect("a text").parse().expect("digits");
    json!(format!("{:06}", (digits + 1) % 1_000_000))
}

#[tokio::test]
async fn a_number_is_verified_by_the_code_that_was_sent_to_it() {
    let receiver = WebhookReceiver::start().await;
    let node = start_with_webhook(&receiver).await;
    let alice = with_number(&node, "alice", NUMBER).await;
    asks(&alice).await;
    let call = receiver.call(0).await;
    assert!(call.is_signed_with(SECRET), "{call:?}");
    has_exactly(&call.body, &["id", "type", "tenantId", "to", "code", "message", "expiresAt"]);
    assert_eq!(call.body["to"], NUMBER);
    assert_eq!(call.body["tenantId"], "default");
    assert!(call.body["message"].as_str().unwrap().contains(call.body["code"].as_str().unwrap()));
    let typed = in_persian_digits(call.body["code"].as_str().unwrap());
    let verified = enter_code(&alice, &json!(typed)).await.expect_ok(200);
    assert_eq!(verified.body["message"], "Phone number verified successfully");
    assert_eq!(alice.session.me().await.data()["phoneVerified"], true);
    enter_code(&alice, &call.body["code"]).await.expect_error(401, "token_used");
    enter_code(&alice, &other(&call.body["code"])).await.expect_error(401, "invalid_token");
    alice.session.put("/users/me", json!({ "phoneNumber": "+1234567890" })).await.expect_ok(200);
    assert_eq!(alice.session.me().await.data()["phoneVerified"], false);
}

#[tokio::test]
async fn a_code_is_of_one_user_and_one_number() {
    let receiver = WebhookReceiver::start().await;
    let node = start_with_webhook(&receiver).await;
    let alice = with_number(&node, "alice", NUMBER).await;
    let bob = with_number(&node, "bob", NUMBER).await;
    asks(&alice).await;
    let code = receiver.call(0).await.body["code"].clone();
    enter_code(&bob, &code).await.expect_error(401, "invalid_token");
    alice.session.put("/users/me", json!({ "phoneNumber": "+14155550123" })).await.expect_ok(200);
    enter_code(&alice, &code).await.expect_error(401, "invalid_token");
    assert_eq!(alice.session.me().await.data()["phoneVerified"], false);
}

#[tokio::test]
async fn five_wrong_codes_invalidate_the_right_one() {
    let receiver = WebhookReceiver::start().await;
    let node = start_with_webhook(&receiver).await;
    let alice = with_number(&node, "alice", NUMBER).await;
    asks(&alice).await;
    let code = receiver.call(0).await.body["code"].clone();
    for _ in 0..5 {
        enter_code(&alice, &other(&code)).await.expect_error(401, "invalid_token");
    }
    enter_code(&alice, &code).await.expect_error(401, "invalid_token");
    asks(&alice).await;
    let fresh = receiver.call(1).await.body["code"].clone();
    enter_code(&alice, &fresh).await.expect_ok(200);
}

#[tokio::test]
async fn a_number_gets_five_codes_an_hour_from_all_users() {
    let receiver = WebhookReceiver::start().await;
    let node = start_with_webhook(&receiver).await;
    let alice = with_number(&node, "alice", NUMBER).await;
    let bob = with_number(&node, "bob", NUMBER).await;
    for user in [&alice, &bob, &alice, &bob, &alice] {
        asks(user).await;
    }
    let refused = bob.session.post("/users/me/verify-phone/send", json!({})).await;
    let refused = refused.expect_error(429, "rate_limit_exceeded");
    assert!(!refused.header("retry-after").is_empty());
    node.restart().await;
    let still = bob.session.post("/users/me/verify-phone/send", json!({})).await;
    still.expect_error(429, "rate_limit_exceeded");
    let carol = with_number(&node, "carol", "+14155550123").await;
    asks(&carol).await;
    // Deleting an account does not reduce the count.
    let body = json!({ "password": bob.password, "confirmation": "DELETE" });
    bob.session.delete_with("/users/me", body).await.expect_ok(200);
    let dave = with_number(&node, "dave", NUMBER).await;
    let still = dave.session.post("/users/me/verify-phone/send", json!({})).await;
    still.expect_error(429, "rate_limit_exceeded");
}

#[tokio::test]
async fn a_user_gets_ten_codes_an_hour_to_whichever_numbers() {
    let receiver = WebhookReceiver::start().await;
    let node = start_with_webhook(&receiver).await;
    let alice = with_number(&node, "alice", NUMBER).await;
    for number in 0..10 {
        let number = json!({ "phoneNumber": format!("+1415555012{number}") });
        alice.session.put("/users/me", number).await.expect_ok(200);
        asks(&alice).await;
    }
    alice.session.put("/users/me", json!({ "phoneNumber": NUMBER })).await.expect_ok(200);
    let refused = alice.session.post("/users/me/verify-phone/send", json!({})).await;
    refused.expect_error(429, "rate_limit_exceeded");
}

#[tokio::test]
async fn a_rejected_message_is_sent_again() {
    let receiver = WebhookReceiver::start().await;
    // A redirect is not followed, and counts as a failed delivery.
    receiver.will_answer(&[500, 302, 200]);
    let node = start_with_webhook(&receiver).await;
    let alice = with_number(&node, "alice", NUMBER).await;
    asks(&alice).await;
    let first = receiver.call(0).await;
    let last = receiver.call(2).await;
    assert_eq!((&first.body["id"], &first.body["code"]), (&last.body["id"], &last.body["code"]));
    enter_code(&alice, &last.body["code"]).await.expect_ok(200);
}

#[tokio::test]
async fn a_message_is_sent_after_a_restart() {
    let receiver = WebhookReceiver::start().await;
    receiver.will_answer(&[503, 503]);
    let node = start_with_webhook(&receiver).await;
    let alice = with_number(&node, "alice", NUMBER).await;
    asks(&alice).await;
    let first = receiver.call(0).await;
    node.restart().await;
    let call = receiver.call(2).await;
    assert_eq!(call.body["id"], first.body["id"]);
    enter_code(&alice, &call.body["code"]).await.expect_ok(200);
}

#[tokio::test]
async fn a_repeated_request_sends_one_message() {
    let receiver = WebhookReceiver::start().await;
    let node = start_with_webhook(&receiver).await;
    let alice = with_number(&node, "alice", NUMBER).await;
    for _ in 0..3 {
        let request = alice.session.request(Method::POST, "/users/me/verify-phone/send");
        answer(request.header("Idempotency-Key", "once").json(&json!({}))).await.expect_ok(200);
    }
    asks(&alice).await;
    wait::until("two messages have come", async || (receiver.received().len() == 2).then_some(()))
        .await;
    assert_ne!(receiver.received()[0].body["id"], receiver.received()[1].body["id"]);
}

#[tokio::test]
async fn codes_need_a_number_and_a_webhook() {
    let receiver = WebhookReceiver::start().await;
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let alice = node.register("alice").await;
    let send = async || alice.session.post("/users/me/verify-phone/send", json!({})).await;
    let refused = send().await.expect_error(403, "insufficient_permissions");
    assert_eq!(refused.fields_at_fault(), ["settings.sms.webhookUrl"].into());
    assert!(refused.text.contains("Text messages are not available"), "{}", refused.text);
    configure_sms(&node, &receiver).await;
    let none = send().await.expect_error(400, "validation_error");
    assert_eq!(none.fields_at_fault(), ["phoneNumber"].into());
    enter_code(&alice, &json!("12345")).await.expect_error(400, "validation_error");
    enter_code(&alice, &json!("123456")).await.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn a_webhook_must_not_use_a_private_address() {
    let node = Node::start().await;
    for url in [
        "http://sms.example.com/",
        "https://127.0.0.1/sms",
        "https://[::1]/sms",
        "https://169.254.169.254/latest/meta-data",
        "https://10.0.0.7/sms",
        "https://0x7f.1/sms",
        "https://user:pass@sms.example.com/",
        "nonsense",
    ] {
        let refused = node.try_configure(json!({ "sms": { "webhookUrl": url } })).await;
        let refused = refused.expect_error(400, "validation_error");
        assert_eq!(refused.fields_at_fault(), ["settings.sms.webhookUrl"].into(), "{url}");
    }
    // A host name with a private address is detected when it is resolved for the request.
    let name = json!({ "sms": { "webhookUrl": "https://localhost/sms" } });
    node.configure(name).await;
    let alice = with_number(&node, "alice", NUMBER).await;
    asks(&alice).await;
    node.log.wait_for("the name has no public address").await;
}
