//! Login with a mailed code.

use janua_tests::response::has_exactly;
use janua_tests::second_factors::in_persian_digits;
use janua_tests::{Node, Session};
use serde_json::json;

const VERIFY: &str = "/auth/email-code/verify";

#[tokio::test]
async fn a_code_works_once_and_within_five_guesses() {
    let node = Node::start().await;
    for guesses in [4, 5] {
        let user = node.register_verified(&format!("user{guesses}")).await;
        let right = node.email_code(&user.email).await;
        let code = if right["code"] == "00000000" { "00000001" } else { "00000000" };
        for _ in 0..guesses {
            let wrong = json!({ "challenge": right["challenge"], "code": code });
            node.api.post(VERIFY, wrong).await.expect_error(401, "invalid_code");
        }
        if guesses < 5 {
            let login = node.api.post(VERIFY, right.clone()).await.expect_ok(200);
            Session::of(&node.api, login.data()).expect_active().await;
        }
        node.api.post(VERIFY, right).await.expect_error(401, "invalid_code");
    }
}

#[tokio::test]
async fn an_unknown_address_receives_the_same_responses() {
    let node = Node::start().await;
    let body = json!({ "email": "nobody@example.com" });
    let sent = node.api.post("/auth/email-code/send", body).await.expect_ok(200);
    has_exactly(sent.data(), &["challenge", "expiresAt"]);
    let guess = json!({ "challenge": sent.text_of("challenge"), "code": "00000000" });
    node.api.post(VERIFY, guess).await.expect_error(401, "invalid_code");
}

#[tokio::test]
async fn a_person_with_another_script_registers_and_types_a_code() {
    let node = Node::start().await;
    let user = node.register_verified("प्रिया").await;
    let mut body = node.email_code(&user.email).await;
    body["code"] = in_persian_digits(body["code"].as_str().expect("a code")).into();
    node.api.post(VERIFY, body).await.expect_ok(200);
}
