//! Commands that open a data directory send nothing.

use janua_tests::command::{Backup, Janua};
use janua_tests::node::answer;
use janua_tests::webhook_receiver::NO_RESPONSE;
use janua_tests::{Node, WebhookReceiver};
use reqwest::Method;
use serde_json::json;

const PRIVATE_ADDRESSES: &str = "JANUA_OUTBOUND__ALLOW_PRIVATE_ADDRESSES";

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn offline_commands_send_no_webhook_and_no_text_message() {
    let webhook = WebhookReceiver::start().await;
    let sms = WebhookReceiver::start().await;
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let secret = "the-secret-of-the-text-messages-0123456789";
    node.configure(json!({ "sms": { "webhookUrl": sms.url(), "secret": secret } })).await;
    let body = json!({ "url": webhook.url(), "events": ["*"] });
    // The first requests remain pending, so the directory and the backup contain them.
    webhook.will_answer(&[NO_RESPONSE; 10]);
    sms.will_answer(&[NO_RESPONSE; 10]);
    answer(node.server(Method::POST, "/webhooks").json(&body)).await.expect_ok(201);
    let alice = node.register("alice").await.session;
    alice.put("/users/me", json!({ "phoneNumber": "+14155550123" })).await.expect_ok(200);
    alice.post("/users/me/verify-phone/send", json!({})).await.expect_ok(200);
    tokio::join!(webhook.call(0), sms.call(0));
    let backup = Backup::of(&node, node.directory()).await;
    node.kill_9();
    let counts = || (webhook.received().len(), sms.received().len());
    let before = counts();

    let restore = backup.restore(&node.directory().join("restored"));
    let reset = Janua::command(["operator-token", "reset", "--data-dir"]).and(node.data_dir());
    for command in [restore, reset] {
        command.with(PRIVATE_ADDRESSES, "true").run().await.expect_success();
        assert_eq!(counts(), before);
    }
}
