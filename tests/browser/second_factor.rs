//! The second factor on the pages.

use janua_tests::Node;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;

/// Returns a visitor who has entered the password.
async fn after_the_password(node: &Node, email: &str) -> Visitor {
    let mut visitor = Visitor::open(node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", email), ("password", PASSWORD)]).await;
    visitor.expect_heading("Two-step verification");
    assert_eq!(visitor.cookie("janua-session"), None, "one factor is not enough");
    visitor
}

#[tokio::test]
async fn a_code_of_the_app_completes_a_login() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    let mut visitor = after_the_password(&node, &alice.email).await;
    visitor.expect_text("autocomplete=\"one-time-code\"");
    assert!(
        !visitor.page.text.contains("tmp_"),
        "the token of the first factor stands on the page"
    );
    visitor.submit("/ui/mfa", &[("code", &app.wrong_code())]).await;
    assert_eq!(visitor.page.status, 401);
    visitor.expect_text("Invalid code. Enter a new one.");
    visitor.submit("/ui/mfa", &[]).await;
    visitor.expect_text("Enter the code.");
    let code = app.code().await;
    visitor.submit("/ui/mfa", &[("code", &format!(" {code} "))]).await;
    visitor.expect_heading("Your account");
    assert_eq!(visitor.cookie("janua-second-factor"), None);
}

#[tokio::test]
async fn a_backup_code_completes_a_login_and_guesses_end_it() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let app = alice.enrol_app().await;
    let mut visitor = after_the_password(&node, &alice.email).await;
    visitor.go_to("/ui/mfa?method=backup_code").await;
    visitor.expect_text("Backup code");
    visitor.submit("/ui/mfa", &[("code", &app.backup_codes[0])]).await;
    visitor.expect_heading("Your account");

    let mut visitor = after_the_password(&node, &alice.email).await;
    for _ in 0..5 {
        visitor.go_to("/ui/mfa").await;
        visitor.submit("/ui/mfa", &[("code", &app.wrong_code())]).await;
    }
    visitor.go_to("/ui/mfa").await;
    if visitor.page.text.contains("name=\"code\"") {
        visitor.submit("/ui/mfa", &[("code", &app.wrong_code())]).await;
    }
    visitor.expect_heading("Your sign-in has expired");
    visitor.go_to("/ui/mfa").await;
    visitor.expect_heading("Your sign-in has expired");
}
