//! Usernames, and accounts without an email address.

use janua_tests::mails::token_in;
use janua_tests::oauth_client::OAuthClient;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Response, Session};
use reqwest::Method;
use serde_json::{Value, json};

use super::imports::import;

async fn log_in(node: &Node, name: &str, password: &str) -> Response {
    let field = if name.contains('@') { "email" } else { "username" };
    node.api.post("/auth/login", json!({ field: name, "password": password })).await
}

#[tokio::test]
async fn a_person_chooses_a_username_once_and_has_one_lockout() {
    let node = Node::start().await;
    let register = |email, name| {
        node.api.post(
            "/auth/register",
            json!({ "email": email, "username": name, "password": PASSWORD }),
        )
    };
    register("a@example.com", "ada").await.expect_error(400, "validation_error");
    node.configure(json!({ "usernames": { "assignedBy": "users" }, "lockout": { "attempts": 2 } }))
        .await;
    for name in ["-ada", "a@b", "аda", "a b", ""] {
        register("a@example.com", name).await.expect_error(400, "validation_error");
    }
    let ada = Session::of(&node.api, register("a@example.com", "Ada").await.expect_ok(201).data());
    register("b@example.com", "ＡDA").await.expect_error(409, "username_taken");
    ada.put("/users/me", json!({ "username": "root" })).await.expect_error(400, "validation_error");
    for query in ["username=ADA", "search=da", "prefix=ad"] {
        let found = node.operator(Method::GET, &format!("/users?{query}"), None).await;
        assert_eq!(found.data()["users"][0]["username"], "ada", "{query}");
    }
    log_in(&node, " ADA ", PASSWORD).await.expect_ok(200);
    let id = ada.me().await.text_of("id");
    for names in [["ada", "a@example.com"], ["nobody", "ＮOBODY"], [&id, &id]] {
        for name in names {
            log_in(&node, name, "wrong").await.expect_error(401, "invalid_credentials");
        }
        for name in names {
            assert_eq!(log_in(&node, name, PASSWORD).await.body["error"]["code"], "account_locked");
        }
    }
    // The id as a name has not locked the user's sessions.
    let change = json!({ "currentPassword": PASSWORD, "newPassword": "Nine-calm-forests-17!" });
    ada.post("/users/me/change-password", change).await.expect_ok(200);

    // An unverified registration does not count as verified by losing its address.
    node.configure(json!({ "usernames": { "emailOptional": true } })).await;
    node.manage(Method::PATCH, &format!("/users/{id}"), json!({ "email": null }))
        .await
        .expect_error(400, "validation_error");

    let mut visitor = Visitor::open(&node, "/ui/sign-up").await;
    for (name, text) in [
        ("ada", "This username is taken."),
        ("b b", "Start with a letter"),
        ("bob", "b@example.com"),
    ] {
        visitor
            .submit(
                "/ui/sign-up",
                &[("email", "b@example.com"), ("username", name), ("password", PASSWORD)],
            )
            .await;
        visitor.expect_text(text);
    }
    log_in(&node, "bob", PASSWORD).await.expect_ok(200);
    let token =
        node.invites(&ada.creates_organization("Acme").await, "c@example.com", "member").await;
    let newcomer = json!({ "token": token, "username": "cy", "password": PASSWORD });
    node.api.post("/organizations/invites/accept", newcomer).await.expect_ok(200);
    log_in(&node, "cy", PASSWORD).await.expect_ok(200);
}

#[tokio::test]
async fn an_account_works_without_an_email_address() {
    let node = Node::start().await;
    let create = || node.manage(Method::POST, "/users", json!({ "username": "ada" }));
    create().await.expect_error(400, "validation_error");
    node.configure(json!({ "usernames": { "emailOptional": true }, "requireVerifiedEmail": true }))
        .await;
    let created = create().await.expect_ok(201);
    assert_eq!(created.data().get("email"), Some(&Value::Null));
    let path = format!("/users/{}", created.text_of("id"));
    let patch = |body| node.manage(Method::PATCH, &path, body);
    patch(json!({ "username": null })).await.expect_error(400, "validation_error");
    patch(json!({ "emailVerified": true })).await.expect_error(400, "validation_error");
    patch(json!({ "emailVerified": false })).await.expect_ok(200);
    let check = node.operator(Method::GET, &format!("{path}/login-check"), None).await;
    assert_eq!(check.data()["blockers"][0]["code"], "login_method_disabled");
    let link =
        node.manage(Method::POST, &format!("{path}/password-link"), json!({})).await.expect_ok(200);
    let reset = json!({ "token": token_in(&link.text_of("url")), "newPassword": PASSWORD });
    node.api.post("/auth/password/reset", reset).await.expect_ok(200);
    let ada = Session::of(&node.api, log_in(&node, "ada", PASSWORD).await.expect_ok(200).data());
    let acme = ada.creates_organization("Acme").await;
    assert!(node.mails().await.is_empty());

    let mut browser = Visitor::open(&node, "/ui/sign-in").await;
    browser.expect_text("Email address or username");
    browser.submit("/ui/sign-in", &[("email", "Ada"), ("password", PASSWORD)]).await;
    let client = OAuthClient::create(&node, json!({ "requireVerifiedEmail": true })).await;
    let tokens = client.tokens(&mut browser, "openid profile email").await;
    let claims = client.userinfo(tokens.member("access_token")).await.body;
    assert_eq!(claims["preferred_username"], "ada");
    assert_eq!((claims.get("email"), claims.get("email_verified")), (None, None));

    let token = node.invites(&acme, "other@example.com", "member").await;
    assert_eq!(
        ada.post("/organizations/invites/accept", json!({ "token": token })).await.status,
        403
    );

    ada.put("/users/me", json!({ "email": "a@example.com" })).await.expect_ok(200);
    let token = json!({ "token": node.mail_to("a@example.com").await.token() });
    assert_eq!(node.api.post("/auth/verify-email", token.clone()).await.status, 401);
    ada.post("/users/me/verify-email/confirm", token).await.expect_ok(200);
    log_in(&node, "a@example.com", PASSWORD).await.expect_ok(200);
    patch(json!({ "email": null })).await.expect_ok(200);
    log_in(&node, "a@example.com", PASSWORD).await.expect_error(401, "invalid_credentials");
    log_in(&node, "ada", PASSWORD).await.expect_ok(200);
}

#[tokio::test]
async fn an_import_takes_no_account_by_its_username() {
    let node = Node::start().await;
    let ada = json!({ "externalId": "1", "username": "Ada" });
    assert!(
        import(&node, std::slice::from_ref(&ada)).await.text.contains("usernames.emailOptional")
    );
    node.configure(json!({ "usernames": { "emailOptional": true } })).await;
    for (line, imported, code) in [
        (ada.clone(), 1, None),
        (ada, 1, None),
        (json!({ "username": "bo" }), 1, None),
        (json!({ "username": "ada" }), 0, Some("username_taken")),
        (json!({ "username": "ada", "email": "e@example.com" }), 0, Some("username_taken")),
        (json!({ "externalId": "1", "username": "bo" }), 0, Some("username_taken")),
        (json!({ "externalId": "1", "username": "lovelace" }), 1, Some("differs")),
        (json!({ "username": "a@b" }), 0, Some("validation_error")),
        (json!({ "username": "a@b", "email": "e@example.com" }), 1, Some("validation_error")),
    ] {
        let summary = import(&node, std::slice::from_ref(&line)).await.expect_ok(200);
        assert_eq!(summary.data()["imported"], imported, "{line}");
        assert_eq!(summary.data()["errors"][0]["code"].as_str(), code, "{line}");
    }
}
