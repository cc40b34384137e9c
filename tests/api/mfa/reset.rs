//! A server removes the second factor of a user who has lost it.

use janua_tests::Node;
use janua_tests::node::answer;
use reqwest::Method;

#[tokio::test]
async fn a_server_resets_a_lost_second_factor() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let lost = alice.enrol_app().await;
    let waiting = alice.enter_password().await;
    let guessing = alice.enter_password().await;
    for _ in 0..5 {
        node.api.send_code(&guessing, &lost.wrong_code()).await;
    }
    node.api.send_code(&waiting, &lost.wrong_code()).await.expect_error(423, "account_locked");
    let path = format!("/users/{}/mfa", alice.id);
    alice.session.delete(&path).await.expect_error(403, "insufficient_permissions");

    for _ in 0..2 {
        let user = answer(node.server(Method::DELETE, &path)).await.expect_ok(200);
        assert_eq!(user.data()["mfaEnabled"], false);
        assert_eq!(user.data()["sessionCount"], 0);
    }
    alice.session.expect_revoked().await;
    assert_eq!(node.api.send_backup_code(&waiting, &lost.backup_codes[0]).await.status, 401);
    let mails = node.mails_to(&alice.email).await;
    assert_eq!(mails.iter().filter(|mail| mail.subject.contains("factor was removed")).count(), 1);
    let events = answer(node.server(Method::GET, "/events?types=user.mfa_disabled")).await;
    assert_eq!(events.data()["events"].as_array().map(Vec::len), Some(1), "{}", events.text);

    let mut alice = alice;
    alice.session = alice.log_in().await;
    let mut app = alice.enrol_app().await;
    let token = alice.enter_password().await;
    let former = node.api.send_backup_code(&token, &lost.backup_codes[0]).await;
    former.expect_error(401, "invalid_mfa_code");
    alice.log_in_with(&mut app).await;
}
