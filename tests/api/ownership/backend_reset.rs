//! `POST /users/{userId}/reset`: the backend takes an account back from a thief.

use janua_tests::issuer::Issuer;
use janua_tests::oauth_client::OAuthClient;
use janua_tests::visitor::Visitor;
use janua_tests::{WebhookReceiver, mails};

use super::*;

async fn reset(node: &Node, user: &User) {
    node.manage(Method::POST, &format!("/users/{}/reset", user.id), Value::Null)
        .await
        .expect_ok(200);
}

#[tokio::test]
async fn a_reset_ends_every_login_method_session_and_grant() {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("acme", Node::prepare()).start().await;
    node.configure(json!({ "redirectUrls": [PAGE], "accessKeys": { "enabled": true } })).await;
    let alice = node.register_verified("alice").await;
    let grants = json!({ "grantTypes": ["authorization_code", "refresh_token"] });
    let client = OAuthClient::create(&node, grants).await;
    let mut browser = node.signed_in(&alice).await;
    let tokens = client.tokens(&mut browser, "openid offline_access").await;
    let thief = json!({ "sub": "thief", "email": "thief@evil.example", "email_verified": true });
    issuer.link(&alice.session, "acme", &thief).await;
    let (mut passkey, _) = alice.session.register_passkey().await;
    let app = alice.enrol_app().await;
    let key = alice.session.post("/users/me/access-keys", json!({ "name": "Script" })).await;
    let key = json!({ "key": key.expect_ok(201).text_of("key") });
    let unfinished = alice.enter_password().await;
    // No rule keeps a factor.
    node.configure(json!({ "login": { "mfa": "required" } })).await;

    reset(&node, &alice).await;
    let login = Mailed::MagicLink.log_in(&node, &alice.email, None).await;
    assert_eq!(login.data()["requiresAction"], json!(["enroll_mfa"]), "{}", login.text);
    node.configure(json!({ "login": null })).await;
    alice.session.expect_revoked().await;
    browser.go_to("/ui/account").await;
    browser.expect_heading("Sign in");
    client.refresh(tokens.member("refresh_token")).await.expect_oauth_error(400, "invalid_grant");
    assert!(!client.is_active(tokens.member("access_token")).await);
    alice.guess(PASSWORD).await.expect_error(401, "invalid_credentials");
    log_in_with_passkey(&node, &mut passkey).await.expect_error(401, "invalid_credentials");
    node.api.send_backup_code(&unfinished, &app.backup_codes[0]).await.expect_http(401);
    let (path, body) = issuer.callback(&node.api, "acme", &thief).await;
    assert_ne!(node.api.post(&path, body).await.expect_ok(200).text_of("user.id"), alice.id);
    let verified = node.manage(Method::POST, "/access-keys/verify", key).await;
    assert_eq!(verified.data()["valid"], false);
}

#[tokio::test]
async fn a_reset_ends_pending_changes_unused_links_and_undo_links() {
    let node = Node::start().await;
    let mut alice = node.register_verified("thief").await;
    let undo = change_address(&node, &alice, "alice@example.com").await;
    alice.email = "alice@example.com".into();
    let planted = "planted@evil.example";
    alice.session.put("/users/me", json!({ "email": planted })).await.expect_ok(200);
    let change = json!({ "token": node.mail_to(planted).await.token(), "password": PASSWORD });
    let magic_link = node.magic_link(&alice.email).await;
    let email_code = node.email_code(&alice.email).await;
    node.api.post("/auth/password/forgot", json!({ "email": alice.email })).await.expect_ok(200);
    let mailed = node.mail_to(&alice.email).await.token();
    let path = format!("/users/{}/password-link", alice.id);
    let passed_on =
        mails::token_in(&node.manage(Method::POST, &path, json!({})).await.text_of("url"));
    let new_password = |token: &str| json!({ "token": token, "newPassword": NEW_PASSWORD });

    reset(&node, &alice).await;
    for (path, body) in [
        ("/auth/verify-email", undo),
        ("/auth/verify-email", change),
        ("/auth/magic-link/verify", magic_link),
        ("/auth/email-code/verify", email_code),
        ("/auth/password/reset", new_password(&mailed)),
        ("/auth/password/reset", new_password(&passed_on)),
    ] {
        let refused = node.api.post(path, body.clone()).await;
        assert_eq!(refused.status, 401, "{path} {body}: {}", refused.text);
    }
    let account = account(&node, &alice.id).await;
    assert_eq!((&account["email"], &account["pendingEmail"]), (&json!(alice.email), &Value::Null));
}

#[tokio::test]
async fn a_reset_ends_what_the_account_has_issued_and_leaves_what_others_have() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    node.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let alice = node.register_verified("alice").await;
    let bob = node.register_verified("bob").await;
    let id = alice.session.creates_organization("Acme").await;
    node.adds_member(&id, &bob, "owner").await;
    let issue = async |by: &User, path: &str, body: Value| {
        by.session.post(&format!("/organizations/{id}/{path}"), body).await.expect_ok(201)
    };
    let receiver = WebhookReceiver::start().await;
    let mut issued = Vec::new();
    for author in [&alice, &bob] {
        let invitee = format!("friend-of-{}", author.email);
        issue(author, "invites", json!({ "email": invitee })).await;
        let key = issue(author, "access-keys", json!({ "name": "CI", "role": "member" })).await;
        let link = issue(author, "setup-links", json!({})).await.text_of("url");
        let webhook = json!({ "url": receiver.url(), "events": ["group.deleted"] });
        let webhook = author.session.post("/webhooks", webhook).await.expect_ok(201);
        let invitation = node.mail_to(&invitee).await.token();
        issued.push((invitation, key.text_of("key"), link, webhook.text_of("id")));
    }
    let scim = issue(&alice, "scim/token", json!({})).await.text_of("token");

    reset(&node, &alice).await;
    for ((invitation, key, link, webhook), continues) in issued.into_iter().zip([false, true]) {
        let invitation = node.api.get(&format!("/organizations/invites/{invitation}")).await;
        let key = node.manage(Method::POST, "/access-keys/verify", json!({ "key": key })).await;
        let setup = Visitor::open(&node, &link[link.find("/ui/").expect("a page")..]).await;
        let webhook = bob.session.get(&format!("/webhooks/{webhook}")).await.expect_ok(200);
        let states = [
            invitation.status == 200,
            key.data()["valid"] == true,
            setup.page.text.contains("Acme"),
            webhook.data()["active"] == true,
        ];
        assert_eq!(states, [continues; 4]);
    }
    answer(node.api.request(Method::GET, "/scim/v2/Users").bearer_auth(scim))
        .await
        .expect_status(401);
}

#[tokio::test]
async fn a_reset_keeps_the_address_its_flag_and_the_memberships_and_sends_one_mail() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    let bob = node.register("bob").await;
    let id = bob.session.creates_organization("Acme").await;
    let invitation = json!({ "token": node.invites(&id, &alice.email, "member").await });
    alice.session.post("/organizations/invites/accept", invitation).await.expect_ok(200);
    alice.session.register_passkey().await;
    alice.enrol_app().await;

    for (user, is_verified) in [(&alice, true), (&node.register("carol").await, false)] {
        let earlier = node.mails_to(&user.email).await.len();
        reset(&node, user).await;
        let account = account(&node, &user.id).await;
        assert_eq!(
            json!([account["email"], account["emailVerified"]]),
            json!([user.email, is_verified])
        );
        let mails = node.mails_to(&user.email).await;
        let subjects: Vec<_> =
            mails[..mails.len() - earlier].iter().map(|mail| &mail.subject).collect();
        assert_eq!(subjects, ["Your account was reset on Janua"]);
    }
    let session =
        Session::of(&node.api, Mailed::ResetLink.log_in(&node, &alice.email, None).await.data());
    session.get("/roles").await.expect_ok(200);
    session.put("/users/me", json!({ "firstName": "Visible" })).await.expect_ok(200);
    let members = bob.session.get(&format!("/organizations/{id}/members")).await;
    assert!(members.text.contains("Visible"), "{}", members.text);
    let events = node.manage(Method::GET, "/events?types=user.reset", Value::Null).await;
    assert_eq!(events.data()["events"].as_array().map(Vec::len), Some(2), "{}", events.text);
}

#[tokio::test]
async fn a_reset_needs_the_scope_that_writes_users() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    let path = format!("/users/{}/reset", alice.id);
    alice.session.post(&path, json!({})).await.expect_error(403, "insufficient_permissions");
    for (scope, status) in [("users:support", 403), ("users:delete", 403), ("users:write", 200)] {
        alice.session.me().await.expect_ok(200);
        let key = json!({ "name": scope, "type": "secret", "scopes": [scope] });
        let key = node.manage(Method::POST, "/api-keys", key).await.text_of("key");
        answer(node.api.request(Method::POST, &path).header("X-API-Key", key))
            .await
            .expect_http(status);
    }
    alice.session.expect_revoked().await;
}
