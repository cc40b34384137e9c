//! Settings that limit the changes of users to their own accounts.

use janua_tests::Node;
use janua_tests::mails::token_in;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::json;

#[tokio::test]
async fn without_resets_only_a_link_of_the_backend_sets_a_password() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let forget =
        async |email: &str| node.api.post("/auth/password/forgot", json!({ "email": email })).await;
    let reset = async |token: String| {
        let body = json!({ "token": token, "newPassword": "A-second-river-41!" });
        node.api.post("/auth/password/reset", body).await
    };
    forget(&alice.email).await.expect_ok(200);
    let mailed = node.mail_to(&alice.email).await.token();
    node.configure(json!({ "passwords": { "reset": false } })).await;
    let mails = format!("/users/{}/mails", alice.id);
    let link = format!("/users/{}/password-link", alice.id);
    for refused in [
        forget(&alice.email).await,
        forget("nobody@example.com").await,
        node.manage(Method::POST, &mails, json!({ "kind": "password_reset" })).await,
        reset(mailed).await,
    ] {
        refused.expect_error(403, "login_method_disabled");
    }
    let second_step = Visitor::open(&node, "/ui/sign-in?login_hint=ada@example.com").await;
    assert!(!second_step.page.text.contains("/ui/forgot"));
    alice.log_in().await;
    let link = node.manage(Method::POST, &link, json!({})).await.text_of("url");
    reset(token_in(&link)).await.expect_ok(200);
}

#[tokio::test]
async fn only_the_backend_gives_a_read_only_field_a_new_value() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    for (field, change) in [
        ("name", json!({ "lastName": "Quill" })),
        ("avatar", json!({ "avatar": "https://example.com/a.png" })),
        ("phoneNumber", json!({ "phoneNumber": "+12025550102" })),
        ("metadata", json!({ "metadata": { "theme": "dark" } })),
        ("email", json!({ "email": "new@example.com" })),
    ] {
        let mut editable = vec!["email", "name", "avatar", "phoneNumber", "metadata"];
        editable.retain(|other| *other != field);
        node.configure(json!({ "account": { "editable": editable } })).await;
        let mut with_email = change.clone();
        with_email["email"] = "other@example.com".into();
        for body in [change.clone(), with_email] {
            alice
                .session
                .put("/users/me", body)
                .await
                .expect_error(403, "insufficient_permissions");
        }
        node.manage(Method::PATCH, &format!("/users/{}", alice.id), change.clone())
            .await
            .expect_ok(200);
        alice.session.put("/users/me", change).await.expect_ok(200);
    }
    assert!(node.mails_to("other@example.com").await.is_empty());
}

#[tokio::test]
async fn a_locked_account_confirms_no_pending_address_and_is_deleted_only_by_the_backend() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    alice.session.put("/users/me", json!({ "email": "new@example.com" })).await.expect_ok(200);
    node.configure(json!({ "account": { "editable": [], "deletion": false } })).await;
    let token = json!({ "token": node.mail_to("new@example.com").await.token() });
    let deletion = json!({ "password": PASSWORD, "confirmation": "DELETE" });
    for refused in [
        alice.session.post("/users/me/verify-email/confirm", token).await,
        alice.session.delete_with("/users/me", deletion).await,
    ] {
        refused.expect_error(403, "insufficient_permissions");
    }
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", &alice.email), ("password", PASSWORD)]).await;
    visitor.go_to("/ui/profile").await;
    // The two names. An empty phone number and a picture that the user cannot change have no field.
    assert_eq!(visitor.page.text.matches(" readonly").count(), 2);
    assert!(!visitor.page.text.contains("phoneNumber"));
    assert!(!visitor.page.text.contains("class=\"picture\""));
    assert!(
        !visitor.page.text.contains("change-email") && !visitor.page.text.contains("data-upload")
    );
    let phone = json!({ "phoneNumber": "+12025550102" });
    node.manage(Method::PATCH, &format!("/users/{}", alice.id), phone).await.expect_ok(200);
    visitor.go_to("/ui/profile").await;
    assert_eq!(visitor.page.text.matches(" readonly").count(), 3);
    visitor.go_to("/ui/data").await;
    assert!(!visitor.page.text.contains("name=\"confirmation\""));
    node.manage(Method::DELETE, &format!("/users/{}", alice.id), json!(null)).await.expect_ok(200);
}
