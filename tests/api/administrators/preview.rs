//! Previews of the sign-in page and of mails, for frames of the console.

use janua_tests::administrators::{Administrator, COOKIE_NAME};
use janua_tests::node::answer;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::json;

use super::column;

/// Requests a preview as a frame does: with the cookie, and without further headers.
async fn preview(node: &Node, administrator: &Administrator, query: &str) -> Response {
    let request = node.api.request(Method::GET, &format!("/console/preview?{query}"));
    answer(request.header("Cookie", format!("{COOKIE_NAME}={}", administrator.cookie))).await
}

#[tokio::test]
async fn a_preview_shows_unsaved_branding_and_is_inert() {
    let node = Node::start().await;
    node.configure(json!({ "mail": { "brand": "Saved" } })).await;
    let viewer = Administrator::with_role(&node, "viewer").await;
    let before = viewer.get("/tenant").await.text_of("etag");
    let branding =
        "brand=%3Cscript%3EAcme&logoUrl=https://example.com/a.png&primaryColor=%23123456";
    for (page, dark) in [("sign-in", r#"data-scheme="dark""#), ("mail", "@media all")] {
        let query = format!("page={page}&{branding}&scheme=dark");
        let shown = preview(&node, &viewer, &query).await.expect_http(200);
        for text in ["Acme", r#"src="https://example.com/a.png""#, "#123456", "<html inert ", dark]
        {
            assert!(shown.text.contains(text), "{page} lacks {text}: {}", shown.text);
        }
        for text in ["<script", "Saved", "autofocus", "stylesheet"] {
            assert!(!shown.text.contains(text), "{page} has {text}: {}", shown.text);
        }
        let policy = shown.header("content-security-policy");
        for rule in
            ["default-src 'none'", "form-action 'none'", "frame-ancestors 'self'", "sandbox"]
        {
            assert!(policy.contains(rule), "{policy}");
        }
        assert_eq!(shown.header("x-frame-options"), "SAMEORIGIN");
        assert!(!shown.headers.contains_key("set-cookie"));
        assert!(preview(&node, &viewer, &format!("page={page}")).await.text.contains("Saved"));
    }
    assert_eq!(viewer.get("/tenant").await.text_of("etag"), before);
    for invalid in
        ["page=account", "logoUrl=javascript:alert(1)", "primaryColor=red", "scheme=blue"]
    {
        preview(&node, &viewer, invalid).await.expect_error(400, "validation_error");
    }
    let other = format!("tenant={}", node.create_tenant("other").await);
    preview(&node, &viewer, &other).await.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn only_an_operator_previews_a_mail_of_the_outbox() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let _ = node.register("bob").await;
    let outbox = node.operator(Method::GET, "/admin/outbox", None).await.expect_ok(200);
    let mail = &outbox.data()["mails"][1];
    let query = format!("page=outbox&tenant=default&id={}", mail["id"].as_str().expect("an id"));
    let operator = Administrator::with_role(&node, "operator").await;
    let shown = preview(&node, &operator, &query).await.expect_http(200);
    assert!(shown.text.contains(&node.mail_to(&alice.email).await.token()), "{}", shown.text);
    let unknown = "page=outbox&id=msg_7zhmz5ajs9p9tbgc0n4d5x9xq0";
    preview(&node, &operator, unknown).await.expect_error(404, "resource_not_found");
    let admin = Administrator::with_role(&node, "admin").await;
    preview(&node, &admin, &query).await.expect_error(403, "insufficient_permissions");
}

#[tokio::test]
async fn an_old_login_previews_no_mail_of_the_outbox() {
    let node = Node::with("console.fresh", "1ms").start().await;
    node.register("alice").await;
    let outbox = node.operator(Method::GET, "/admin/outbox", None).await.expect_ok(200);
    let query = format!("page=outbox&tenant=default&id={}", column(&outbox, "mails", "id")[0]);
    let operator = Administrator::with_role(&node, "operator").await;
    preview(&node, &operator, &query).await.expect_error(403, "reauthentication_required");
    preview(&node, &operator, "page=mail&kind=account_reset").await.expect_http(200);
}

#[tokio::test]
async fn a_preview_does_not_state_the_lifetime_of_another_link() {
    let node = Node::start().await;
    let viewer = Administrator::with_role(&node, "viewer").await;
    for (kind, is_stated) in [("verification", true), ("magic_link", false), ("new_device", false)]
    {
        let shown =
            preview(&node, &viewer, &format!("page=mail&kind={kind}")).await.expect_http(200);
        assert_eq!(shown.text.contains("expires in 48 hours"), is_stated, "{}", shown.text);
    }
}
