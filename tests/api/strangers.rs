//! Strangers and former members keep no access through the things that they have attached to an account or an
//! organization.

use janua_tests::node::answer;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Response, Session, User, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::json;

/// Invites an address in a session, and returns the mailed token.
async fn invite(node: &Node, by: &User, organization: &str, email: &str, role: &str) -> String {
    let path = format!("/organizations/{organization}/invites");
    by.session.post(&path, json!({ "email": email, "role": role })).await.expect_ok(201);
    node.mail_to(email).await.token()
}

async fn accept(user: &User, token: &str) -> Response {
    user.session.post("/organizations/invites/accept", json!({ "token": token })).await
}

async fn issue_scim_token(by: &User, organization: &str) -> String {
    let path = format!("/organizations/{organization}/scim/token");
    by.session.post(&path, json!({})).await.expect_ok(201).text_of("token")
}

async fn scim_users(node: &Node, token: &str) -> Response {
    answer(node.api.request(Method::GET, "/scim/v2/Users").bearer_auth(token)).await
}

async fn log_in_by_mail(node: &Node, email: &str) -> Session {
    node.api.post("/auth/magic-link/send", json!({ "email": email })).await.expect_ok(200);
    let body = json!({ "token": node.mail_to(email).await.token() });
    Session::of(
        &node.api,
        node.api.post("/auth/magic-link/verify", body).await.expect_ok(200).data(),
    )
}

async fn audit_log(reader: &User) -> Response {
    reader.session.post("/audit/events", json!({ "limit": 100 })).await.expect_ok(200)
}

/// Requests another address, and returns the path of the mailed page.
async fn request_address(node: &Node, user: &User, email: &str) -> String {
    user.session.put("/users/me", json!({ "email": email })).await.expect_ok(200);
    node.mail_to(email).await.page().to_owned()
}

#[tokio::test]
async fn a_removed_administrator_does_not_return_by_an_earlier_credential() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mallory = node.register_verified("mallory").await;
    let id = alice.session.creates_organization("Acme").await;
    node.adds_member(&id, &mallory, "owner").await;
    let double = node.register("double").await;
    let invitation = invite(&node, &mallory, &id, &double.email, "admin").await;
    let scim = issue_scim_token(&mallory, &id).await;
    let link = mallory.session.post(&format!("/organizations/{id}/setup-links"), json!({})).await;
    let link = link.expect_ok(201).text_of("url");
    let page = &link[link.find("/ui/").expect("a page")..];
    assert!(Visitor::open(&node, page).await.page.text.contains("Acme"));
    scim_users(&node, &scim).await.expect_status(200);

    alice
        .session
        .delete(&format!("/organizations/{id}/members/{}", mallory.id))
        .await
        .expect_ok(200);
    accept(&double, &invitation).await.expect_error(401, "invalid_token");
    scim_users(&node, &scim).await.expect_status(401);
    assert!(!Visitor::open(&node, page).await.page.text.contains("Acme"));
    let mail = node.mail_to(&alice.email).await;
    assert_eq!(mail.subject, "A SCIM token was revoked on Janua");
    assert!(mail.text.contains("\n\n- Acme: SCIM token revoked\n\n"), "{}", mail.text);
    assert!(audit_log(&alice).await.text.contains("organization.scim_token_revoked"));
}

#[tokio::test]
async fn the_organization_of_a_stranger_learns_nothing_about_the_owner_of_an_address() {
    let node = Node::start().await;
    let stranger = node.register("alice").await;
    let mallory = node.register("mallory").await;
    let id = stranger.session.creates_organization("Trap").await;
    let joined = invite(&node, &stranger, &id, &mallory.email, "owner").await;
    accept(&mallory, &joined).await.expect_ok(200);
    let waiting = invite(&node, &stranger, &id, "double@example.com", "admin").await;
    let scim = issue_scim_token(&mallory, &id).await;

    let alice = log_in_by_mail(&node, &stranger.email).await;
    let mails = node.mails_to(&stranger.email).await;
    let listed = "- Trap: invitation for double@example.com revoked";
    assert!(mails.iter().any(|mail| mail.text.contains(listed)), "{mails:?}");
    node.api
        .get(&format!("/organizations/invites/{waiting}"))
        .await
        .expect_error(401, "invalid_token");
    let before = audit_log(&mallory).await.data().clone();
    alice.put("/users/me", json!({ "firstName": "Secret" })).await.expect_ok(200);
    log_in_by_mail(&node, &stranger.email).await;
    assert_eq!(audit_log(&mallory).await.data(), &before);
    let members = format!("/organizations/{id}/members");
    assert!(!mallory.session.get(&members).await.expect_ok(200).text.contains("Secret"));
    assert!(!scim_users(&node, &scim).await.expect_status(200).text.contains("Secret"));
    alice.get("/roles").await.expect_error(400, "validation_error");

    alice.post(&format!("/organizations/{id}/switch"), json!({})).await.expect_ok(200);
    assert!(mallory.session.get(&members).await.text.contains("Secret"));
    assert!(scim_users(&node, &scim).await.text.contains("Secret"));
}

#[tokio::test]
async fn the_webhook_of_an_organization_receives_only_listed_changes_of_a_guest() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let receiver = WebhookReceiver::start().await;
    let mallory = node.register("mallory").await;
    let alice = node.register("alice").await;
    let id = mallory.session.creates_organization("Acme").await;
    node.adds_member(&id, &alice, "member").await;
    let webhook = json!({ "url": receiver.url(), "events": ["user.*", "auth.*", "session.*"] });
    let webhook = mallory.session.post("/webhooks", webhook).await.expect_ok(201).text_of("id");
    alice.log_in().await;
    alice.session.put("/users/me", json!({ "phoneNumber": "+14155550123" })).await.expect_ok(200);
    let changes = json!({ "lastName": "Jones", "metadata": { "theme": "dark" } });
    alice.session.put("/users/me", changes).await.expect_ok(200);
    let first = receiver.call(0).await;
    assert!(!first.text.contains("phone") && !first.text.contains("+1415"), "{}", first.text);
    let second = receiver.call(1).await.body;
    assert_eq!((&second["type"], &second["organizationId"]), (&json!("user.updated"), &json!(id)));
    let object = &second["data"]["object"];
    let listed =
        ["id", "fields", "email", "firstName", "lastName", "avatar", "status", "lastActiveAt"];
    janua_tests::response::has_exactly(object, &listed);
    assert_eq!((&object["fields"], &object["lastName"]), (&json!("lastName"), &json!("Jones")));
    let deliveries = wait::until("the delivery is listed", async || {
        let listed = mallory.session.get(&format!("/webhooks/{webhook}/deliveries")).await;
        listed.text.contains("Jones").then_some(listed.text)
    });
    assert!(!deliveries.await.contains("metadata"));
}

#[tokio::test]
async fn a_stranger_cannot_push_an_account_onto_the_reader_of_an_address() {
    let node = Node::start().await;
    let mallory = node.register("mallory").await;
    let other = node.register("other").await;
    let page = request_address(&node, &mallory, "alice@example.com").await;
    let body = json!({ "token": janua_tests::mails::token_in(&page) });
    let anonymous = node.api.post("/auth/verify-email", body.clone()).await;
    anonymous.expect_error(401, "authentication_required");
    let foreign = other.session.post("/auth/verify-email", body.clone()).await;
    foreign.expect_error(401, "authentication_required");
    mallory.session.post("/auth/verify-email", body).await.expect_ok(200);
    assert_eq!(mallory.session.me().await.data()["email"], "alice@example.com");
}

#[tokio::test]
async fn the_page_for_a_new_address_asks_another_browser_for_the_password() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let page = request_address(&node, &alice, "new@example.com").await;
    let mut visitor = Visitor::open(&node, &page).await;
    visitor.expect_text("Enter your password to start using this email address");
    visitor.submit("/ui/verify", &[("password", "Wrong-river-11!")]).await;
    assert_eq!(alice.session.me().await.data()["email"], alice.email);
    visitor.submit("/ui/verify", &[("password", &alice.password)]).await;
    visitor.expect_heading("Your email address has been changed");
    assert_eq!(alice.session.me().await.data()["email"], "new@example.com");
}

#[tokio::test]
async fn a_victim_in_the_session_of_a_stranger_s_magic_link_confirms_no_new_address() {
    let node = Node::start().await;
    let mallory = node.register_verified("mallory").await;
    let page = request_address(&node, &mallory, "alice@example.com").await;
    let body = json!({ "token": janua_tests::mails::token_in(&page) });

    let victim = log_in_by_mail(&node, &mallory.email).await;
    for path in ["/auth/verify-email", "/users/me/verify-email/confirm"] {
        victim.post(path, body.clone()).await.expect_error(401, "authentication_required");
    }
    node.magic_link(&mallory.email).await;
    let mut browser = Visitor::open(&node, node.mail_to(&mallory.email).await.page()).await;
    browser.submit("/ui/magic-link", &[]).await;
    browser.expect_signed_in().await;
    browser.go_to(&page).await;
    browser.submit("/ui/verify", &[]).await;
    assert_eq!(browser.page.status, 401, "{}", browser.page.text);
    assert_eq!(victim.me().await.data()["email"], mallory.email);

    // The token was valid all the time.
    mallory.session.post("/auth/verify-email", body).await.expect_ok(200);
    assert_eq!(victim.me().await.data()["email"], "alice@example.com");
}

#[tokio::test]
async fn an_undo_link_does_not_take_back_an_account_that_a_directory_has_given_to_another_person() {
    let node = Node::start().await;
    let mallory = node.register_verified("mallory").await;
    let page = request_address(&node, &mallory, "second@example.com").await;
    let body = json!({ "token": janua_tests::mails::token_in(&page) });
    mallory.session.post("/auth/verify-email", body).await.expect_ok(200);
    let undo = json!({ "token": node.mail_to(&mallory.email).await.token() });
    let schemas = ["urn:ietf:params:scim:schemas:core:2.0:User"];
    let user = json!({ "schemas": schemas, "userName": "ceo@corp.example" });
    let request = node.server(Method::PUT, &format!("/scim/v2/Users/{}", mallory.id));
    answer(request.json(&user)).await.expect_status(200);
    node.api.post("/auth/verify-email", undo).await.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn a_retried_request_reveals_no_former_member_and_grants_no_later_role() {
    let node = Node::start().await;
    let owner = node.register("owner").await;
    let guest = node.register("guest").await;
    let id = owner.session.creates_organization("Acme").await;
    node.adds_member(&id, &guest, "viewer").await;
    let log_in = async || {
        let request = node.api.request(Method::POST, "/auth/login").header("Idempotency-Key", "1");
        let body = json!({ "email": guest.email, "password": guest.password });
        answer(request.json(&body)).await.expect_ok(200).text_of("session.accessToken")
    };
    let promote = async || {
        let path = format!("/organizations/{id}/members/{}/role", guest.id);
        let request = owner.session.request(Method::POST, &path).header("Idempotency-Key", "2");
        answer(request.json(&json!({ "role": "admin" }))).await
    };
    let token = log_in().await;
    promote().await.expect_ok(200);
    assert_eq!(log_in().await, token);
    guest.session.post(&format!("/organizations/{id}/leave"), json!({})).await.expect_ok(200);
    promote().await.expect_error(404, "resource_not_found");
}
