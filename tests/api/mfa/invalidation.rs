//! A temporary token and an authorization code are valid only while the credentials behind them are
//! unchanged.

use std::pin::Pin;

use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{App, Node, User};
use reqwest::Method;
use serde_json::{Value, json};

const PAGE: &str = "https://app.example.com/auth/callback";

/// Changes of a user between two steps of a login.
type Change = for<'a> fn(&'a Node, &'a User) -> Pin<Box<dyn Future<Output = ()> + 'a>>;

/// Sends a request of the tenant's server about a user.
async fn manage(node: &Node, method: Method, user: &User, what: &str, body: Option<Value>) {
    let request = node.server(method, &format!("/users/{}{what}", user.id));
    answer(match body {
        Some(body) => request.json(&body),
        None => request,
    })
    .await
    .expect_ok(200);
}

async fn set_password(user: &User, log_out_others: bool) {
    let body = json!({ "currentPassword": PASSWORD, "newPassword": "A-second-river-41!",
        "logoutOtherSessions": log_out_others });
    user.session.post("/users/me/change-password", body).await.expect_ok(200);
}

const CHANGES: [(&str, Change); 8] = [
    ("a new password", |_, user| Box::pin(set_password(user, true))),
    ("a new password beside other sessions", |_, user| Box::pin(set_password(user, false))),
    ("a reset", |node, user| {
        Box::pin(async move {
            let forgotten = json!({ "email": user.email });
            node.api.post("/auth/password/forgot", forgotten).await.expect_ok(200);
            let token = node.mail_to(&user.email).await.token();
            let body = json!({ "token": token, "newPassword": "A-second-river-41!" });
            node.api.post("/auth/password/reset", body).await.expect_ok(200);
        })
    }),
    ("a suspension that was taken back", |node, user| {
        Box::pin(async move {
            manage(node, Method::POST, user, "/suspend", None).await;
            manage(node, Method::POST, user, "/reactivate", None).await;
        })
    }),
    ("logging out everywhere", |_, user| {
        Box::pin(async move { drop(user.session.delete("/sessions").await.expect_ok(200)) })
    }),
    ("being logged out everywhere", |node, user| {
        Box::pin(manage(node, Method::DELETE, user, "/sessions", None))
    }),
    ("another address", |node, user| {
        let email = format!("moved-{}", user.email);
        Box::pin(manage(node, Method::PATCH, user, "", Some(json!({ "email": email }))))
    }),
    ("the end of the account", |node, user| Box::pin(manage(node, Method::DELETE, user, "", None))),
];

/// Requests a magic link; returns its token.
async fn link_to(node: &Node, user: &User) -> String {
    node.api.post("/auth/magic-link/send", json!({ "email": user.email })).await.expect_ok(200);
    node.mail_to(&user.email).await.token()
}

/// Returns an authorization code from a magic link.
async fn code_of(node: &Node, user: &User) -> String {
    let body = json!({ "token": link_to(node, user).await, "redirectUri": PAGE });
    let led = node.api.post("/auth/magic-link/verify", body).await.expect_ok(200);
    let address = led.text_of("redirectTo");
    address.split_once("?code=").expect("a code").1.to_owned()
}

#[tokio::test]
async fn pending_logins_are_invalidated_by_changes_of_the_user() {
    let node = Node::start().await;
    node.configure(json!({ "redirectUrls": [PAGE] })).await;
    for (number, (name, change)) in CHANGES.into_iter().enumerate() {
        let alice = node.register_verified(&format!("alice-{number}")).await;
        let mut app: App = alice.enrol_app().await;
        let token = alice.enter_password().await;
        let code = code_of(&node, &alice).await;
        let link = link_to(&node, &alice).await;
        change(&node, &alice).await;
        let shown = node.api.send_code(&token, &app.code().await).await;
        assert_eq!((shown.status, shown.code()), (401, "invalid_token"), "a factor after {name}");
        let shown = node.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
        assert_eq!((shown.status, shown.code()), (401, "invalid_token"), "a code after {name}");
        let shown = node.api.get(&format!("/auth/magic-link/verify?token={link}")).await;
        assert_eq!((shown.status, shown.code()), (401, "invalid_token"), "a link after {name}");
    }
    // Without a change, all of them are valid.
    let bob = node.register_verified("bob").await;
    let code = code_of(&node, &bob).await;
    let link = link_to(&node, &bob).await;
    bob.session.put("/users/me", json!({ "firstName": "Bob" })).await.expect_ok(200);
    node.api.post("/auth/oauth/exchange", json!({ "code": code })).await.expect_ok(200);
    node.api.get(&format!("/auth/magic-link/verify?token={link}")).await.expect_ok(200);
    let mut app = bob.enrol_app().await;
    bob.log_in_with(&mut app).await.expect_active().await;
}
