//! Setup links: the first run, invitations and recovery.

use janua_tests::administrators::{app_on, cookie_of, path_of};
use janua_tests::command::{Backup, Janua};

use super::*;

async fn expect_ended(node: &Node, link: &str) {
    let visitor = Visitor::open(node, path_of(link)).await;
    assert!((400..500).contains(&visitor.page.status), "{}", visitor.page.text);
    assert!(!visitor.page.text.contains("<form"), "{}", visitor.page.text);
    visitor.expect_heading("This link is no longer valid");
}

async fn link_by_command(node: &Node, arguments: &[&str]) -> String {
    let command = Janua::command(["admin", "link", "--json"].iter().chain(arguments));
    let done = command.against(node).run().await.expect_success();
    done.json()["url"].as_str().expect("a link").to_owned()
}

#[tokio::test]
async fn the_first_start_prints_a_link_that_creates_one_operator() {
    let node = Node::start().await;
    let first = printed_link(&node).expect("a link");
    assert!(first.starts_with("http://localhost:3000/console/setup?token=adl_"), "{first}");
    assert!(!node.log.text().contains("adl_"), "the log has no link");

    node.restart().await;
    node.output().wait_for("setupLink").await;
    let second = printed_link(&node).expect("a link");
    let ada = Administrator::redeem(&node.api, &second, "Ada@Example.com").await;
    let me = ada.me().await.expect_ok(200);
    assert_eq!(me.text_of("email"), "ada@example.com");
    assert_eq!(me.data()["grants"], json!([{ "role": "operator", "tenantId": null }]));
    assert_eq!(me.data()["methods"], json!(["password", "totp"]));
    expect_ended(&node, &second).await;
    expect_ended(&node, &first).await;

    node.restart().await;
    ada.me().await.expect_ok(200);
    assert_eq!(printed_link(&node), None);
}

#[tokio::test]
async fn a_public_server_prints_the_link_only_at_its_first_start() {
    let node = Node::with("http.public_url", "http://id.example.com").start().await;
    let link = printed_link(&node).expect("a link");
    assert!(link.starts_with("http://id.example.com/console/"), "{link}");
    node.restart().await;
    Administrator::with_role(&node, "viewer").await;
    assert_eq!(printed_link(&node), None);
}

#[tokio::test]
async fn without_a_mail_server_of_the_cluster_only_an_operator_invites() {
    let node = Node::with("http.public_url", "http://id.example.com")
        .with("outbound.allow_private_addresses", true)
        .start()
        .await;
    node.configure(json!({ "mail": { "smtpUrl": "smtp://127.0.0.1:9?tls=none" } })).await;
    let admin = Administrator::with_role(&node, "admin").await;
    let invitation = json!({ "email": "sam@example.com", "grants": [grant("viewer", "default")] });
    let refused = admin.send(Method::POST, ADMINISTRATORS, invitation.clone()).await;
    assert!(refused.text.contains("ask the operator to set mail.smtp_url"), "{}", refused.text);
    refused.expect_error(409, "mail_not_configured");

    let invited =
        node.operator(Method::POST, ADMINISTRATORS, Some(invitation)).await.expect_ok(201);
    let resend = format!("{ADMINISTRATORS}/{}/invitation", invited.text_of("id"));
    admin.send(Method::POST, &resend, json!({})).await.expect_error(409, "mail_not_configured");
    let resent = node.operator(Method::POST, &resend, None).await.expect_ok(200);
    expect_ended(&node, &invited.text_of("link.url")).await;
    Administrator::redeem(&node.api, &resent.text_of("link.url"), "sam@example.com").await;
}

#[tokio::test]
async fn an_admin_resends_only_an_invitation_whose_grants_they_manage() {
    let node = Node::start().await;
    let admin = Administrator::with_role(&node, "admin").await;
    let other = node.create_tenant("other").await;
    for (email, tenants, status) in [
        ("sam@example.com", vec!["default"], 200),
        ("kim@example.com", vec!["default", other.as_str()], 403),
    ] {
        let grants = Vec::from_iter(tenants.into_iter().map(|tenant| grant("viewer", tenant)));
        let body = json!({ "email": email, "grants": grants });
        let invited = node.operator(Method::POST, ADMINISTRATORS, Some(body)).await.expect_ok(201);
        let resend = format!("{ADMINISTRATORS}/{}/invitation", invited.text_of("id"));
        let resent = admin.send(Method::POST, &resend, json!({})).await;
        assert_eq!(resent.status, status, "{}", resent.text);
        assert!(!resent.text.contains("adl_"), "{}", resent.text);
    }
}

#[tokio::test]
async fn a_password_alone_creates_no_account() {
    let node = Node::start().await;
    let mut visitor = Visitor::open(&node, path_of(&printed_link(&node).expect("a link"))).await;
    let fields = |password| [("name", "Ada"), ("email", "ada@example.com"), ("password", password)];
    visitor.submit("/console/setup", &fields("short")).await;
    assert!(!visitor.page.text.contains("otpauth://"), "{}", visitor.page.text);
    visitor.submit("/console/setup", &fields(PASSWORD)).await;
    let mut app = app_on(&visitor);
    visitor.submit("/console/setup-code", &[("code", &app.wrong_code())]).await;
    assert!(visitor.page.status >= 400, "{}", visitor.page.text);
    let listed = node.operator(Method::GET, ADMINISTRATORS, None).await.expect_ok(200);
    assert_eq!(listed.data()["administrators"], json!([]));

    visitor.submit("/console/setup-code", &[("code", &app.code().await)]).await;
    cookie_of(&visitor);
    let cookie = visitor.page.header("set-cookie");
    assert!(cookie.contains("SameSite=Strict") && cookie.contains("Max-Age=43"), "{cookie}");
}

#[tokio::test]
async fn a_link_for_an_account_replaces_its_login_methods_and_sessions() {
    let node = Node::start().await;
    let link = link_by_command(&node, &["sam@example.com", "--role", "support"]).await;
    let mut before = Administrator::redeem(&node.api, &link, "sam@example.com").await;

    let outdated = link_by_command(&node, &["sam@example.com"]).await;
    let link = link_by_command(&node, &["sam@example.com"]).await;
    expect_ended(&node, &outdated).await;
    before.me().await.expect_ok(200);

    let mut visitor = Visitor::open(&node, path_of(&link)).await;
    let fields = [("name", "Sam"), ("email", "other@example.com"), ("password", PASSWORD)];
    visitor.submit("/console/setup", &fields).await;
    assert!(visitor.page.status >= 400, "a link keeps the address: {}", visitor.page.text);

    let mut after = Administrator::redeem(&node.api, &link, "sam@example.com").await;
    assert_eq!(before.me().await.status, 401);
    let me = after.me().await.expect_ok(200);
    assert_eq!((me.text_of("id"), me.text_of("email")), (before.id, before.email.clone()));
    assert_eq!(me.data()["grants"], json!([grant("support", "default")]));

    let mut visitor = Visitor::open(&node, "/console/sign-in").await;
    let fields = [("email", before.email.as_str()), ("password", PASSWORD)];
    visitor.submit("/console/sign-in", &fields).await;
    visitor.submit("/console/sign-in-code", &[("code", &before.app.code().await)]).await;
    assert_eq!(visitor.cookie("janua-console"), None, "the earlier app");
    after.sign_in().await;
}

#[tokio::test]
async fn a_link_ends_with_the_role_of_the_operator_who_has_seen_it() {
    let node = Node::start().await;
    let staying = Administrator::with_role(&node, "operator").await;
    let leaving = Administrator::with_role(&node, "operator").await;
    let link = leaving.send(Method::POST, &format!("{}/link", staying.path()), json!({})).await;
    staying.delete(&leaving.path()).await.expect_ok(200);
    expect_ended(&node, &link.expect_ok(201).text_of("url")).await;
}

#[tokio::test]
async fn the_admin_of_a_tenant_invites_by_mail_and_receives_no_link() {
    let node = Node::start().await;
    let admin = Administrator::with_role(&node, "admin").await;
    let body = json!({ "email": "vic@example.com", "grants": [grant("viewer", "default")] });
    let invited = admin.send(Method::POST, ADMINISTRATORS, body).await.expect_ok(201);
    assert!(!invited.text.contains("adl_"), "{}", invited.text);
    assert_eq!(invited.text_of("status"), "invited");
    let path = format!("{ADMINISTRATORS}/{}/link", invited.text_of("id"));
    admin.send(Method::POST, &path, json!({})).await.expect_error(403, "insufficient_permissions");

    let link = node.mail_to("vic@example.com").await.link;
    Administrator::redeem(&node.api, &link, "vic@example.com").await;
    assert!(!node.log.text().contains("adl_"), "the log has no link");
}

#[tokio::test]
async fn an_invitation_yields_only_the_grants_that_their_authors_still_hold() {
    let node = Node::start().await;
    let acme = node.create_tenant("acme").await;
    let eve = Administrator::with_role(&node, "admin").await;
    for email in ["second@example.com", "shared@example.com"] {
        let body = json!({ "email": email, "grants": [grant("admin", "default")] });
        eve.send(Method::POST, ADMINISTRATORS, body).await.expect_ok(201);
    }
    let more = json!({ "email": "shared@example.com", "grants": [grant("viewer", &acme)] });
    node.operator(Method::POST, ADMINISTRATORS, Some(more)).await.expect_ok(201);
    node.operator(Method::DELETE, &eve.path(), None).await.expect_ok(200);

    expect_ended(&node, &node.mail_to("second@example.com").await.link).await;
    let link = node.mail_to("shared@example.com").await.link;
    let shared = Administrator::redeem(&node.api, &link, "shared@example.com").await;
    assert_eq!(shared.me().await.expect_ok(200).data()["grants"], json!([grant("viewer", &acme)]));
}

#[tokio::test]
async fn the_invitations_of_an_admin_are_limited() {
    let setup = Node::with("limits.invitations", "3/hour");
    let node = setup.with("limits.email_verification", "1/hour").start().await;
    let admin = Administrator::with_role(&node, "admin").await;
    let invite = async |name: &str| {
        let email = format!("{name}@example.com");
        let body = json!({ "email": email, "grants": [grant("viewer", "default")] });
        admin.send(Method::POST, ADMINISTRATORS, body).await
    };
    let id = invite("a").await.expect_ok(201).text_of("id");
    admin.delete(&format!("{ADMINISTRATORS}/{id}")).await.expect_ok(200);
    for (name, status) in [("a", 429), ("b", 201), ("c", 201), ("d", 429)] {
        invite(name).await.expect_http(status);
    }
}

#[tokio::test]
async fn a_restore_keeps_the_accounts_and_ends_their_sessions_and_links() {
    let original = Node::start().await;
    let mut ada = Administrator::with_role(&original, "operator").await;
    let link = link_by_command(&original, &[&ada.email]).await;
    let data_dir = original.directory().join("copy");
    let backup = Backup::of(&original, original.directory()).await;
    backup.restore(&data_dir).run().await.expect_success();

    let copy = Node::prepare().with_data_in(data_dir).start().await;
    ada.switch_to(&copy.api);
    assert_eq!(ada.me().await.status, 401);
    expect_ended(&copy, &link).await;
    ada.sign_in().await;
    ada.get("/users").await.expect_ok(200);
}
