//! Unwritable outputs: lines are lost, and requests succeed.

use std::fs;

use janua_tests::Node;
use janua_tests::command::Janua;
use janua_tests::users::PASSWORD;

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_serves_with_an_unwritable_log() {
    let node = Node::prepare().with_unwritable_log().start().await;
    // Each of these requests causes a log line: one for a mail, one for an error.
    let alice = node.register("alice").await;
    node.api.me("nonsense").await.expect_error(401, "invalid_token");
    node.register("bob").await;
    alice.session.expect_active().await;
    node.api.login(&alice.email, PASSWORD).await.expect_ok(200);
    assert_eq!(node.api.get("/health/ready").await.status, 200);
    assert_eq!(node.stop().await, Some(0));
    assert_eq!(node.log.text(), "", "it could be written");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_exit_code_is_correct_without_output() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("file");
    fs::write(&file, "in the way").unwrap();
    let unusable = Node::prepare().with_data_in(&file).with_unwritable_log();
    assert_eq!(unusable.start_process().wait_for_exit().await.code(), Some(1));
    let mistaken = Node::with("tokens.access_ttl", "soon").with_unwritable_log();
    assert_eq!(mistaken.start_process().wait_for_exit().await.code(), Some(2));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn unprinted_keys_can_be_replaced() {
    let directory = tempfile::tempdir().unwrap();
    let data = || directory.path().join("data");
    let mut unseen = Node::prepare().with_data_in(data()).with_unwritable_stdout().start_process();
    assert_eq!(unseen.wait_for_exit().await.code(), Some(1));
    for words in ["janua operator-token reset", "janua key create --tenant default"] {
        assert!(unseen.log.text().contains(words), "{}", unseen.log.text());
    }
    let reset = Janua::command(["operator-token", "reset", "--json", "--data-dir"]).and(data());
    let token = reset.run().await.expect_success().json()["operatorToken"].clone();
    let node = Node::prepare().with_data_in(data()).start().await;
    let key =
        Janua::command(["key", "create", "--tenant", "default", "--type", "secret", "--json"])
            .with("JANUA_URL", node.api.base())
            .with("JANUA_OPERATOR_TOKEN", token.as_str().expect("a token"));
    key.run().await.expect_success();
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_serves_with_an_unwritable_standard_output() {
    let given = |prefix: &str| format!("{prefix}{}", "k".repeat(32));
    let setup = Node::with("bootstrap.publishable_key", given("jpk_"))
        .with("bootstrap.secret_key", given("jsk_"))
        .with("bootstrap.operator_token", given("jop_"));
    let mut process = setup.with_unwritable_stdout().start_process();
    process.log.wait_for("standard output cannot be written").await;
    process.signal("TERM");
    assert_eq!(process.wait_for_exit().await.code(), Some(0));
}
