//! The state of the mail server, and the operator's test mail.

use janua_tests::Node;
use janua_tests::smtp::{self, MailServer};
use reqwest::Method;
use serde_json::json;

#[tokio::test]
async fn the_operator_tests_the_mail_server_and_sees_its_state() {
    let setup =
        smtp::Setup { refusals: 1, refusal: "451 4.3.0 Try later", ..smtp::Setup::default() };
    let server = MailServer::start(&setup).await;
    let node = Node::with("mail.smtp_url", server.url("")).start().await;
    let test = async |to: &str| {
        node.operator(Method::POST, "/admin/mail/test", Some(json!({ "to": to }))).await
    };
    let state = async || {
        node.operator(Method::GET, "/admin/mail", None).await.expect_ok(200).data().clone()
    };
    test("nobody").await.expect_error(400, "validation_error");
    let refused = test("operator@example.com").await.expect_ok(200);
    assert!(refused.data()["delivered"] == false && refused.text_of("reply").contains("Try later"));
    let failing = state().await;
    assert!(
        failing["failingSince"].is_string() && failing["lastError"] == refused.data()["reply"],
        "{failing}"
    );
    let accepted = test("operator@example.com").await.expect_ok(200);
    assert!(accepted.data()["delivered"] == true && accepted.text_of("reply").starts_with("250 "));
    server.mail_to("operator@example.com").await;
    let from = "Janua <no-reply@localhost>";
    let working = json!({ "host": "127.0.0.1", "from": from, "waiting": 0, "failingSince": null, "lastError": null });
    assert_eq!(state().await, working);
}
