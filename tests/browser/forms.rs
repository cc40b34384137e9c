//! The pages without scripts: forms as a browser posts them.

use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Session};
use reqwest::Method;
use serde_json::json;

use crate::mail::link_to;

const BACK: &str = "https://app.example.com/auth/callback";

/// Starts a node whose tenant allows redirects to its application.
async fn node_with_application() -> Node {
    let node = Node::start().await;
    node.configure(json!({ "redirectUrls": [BACK] })).await;
    node
}

/// Returns the code in the redirect to the application.
#[track_caller]
fn code_of(visitor: &Visitor) -> String {
    let address = visitor.redirect_target();
    let (back, query) = address.split_once('?').expect("a query");
    assert_eq!(back, BACK);
    let code = query.split('&').find_map(|pair| pair.strip_prefix("code="));
    code.expect("a code").to_owned()
}

/// Exchanges a code for a session of the application.
async fn session_of(node: &Node, code: &str) -> Session {
    let exchanged = node.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
    Session::of(&node.api, exchanged.expect_ok(200).data())
}

#[tokio::test]
async fn a_user_registers_logs_in_and_logs_out() {
    let node = Node::start().await;
    let mut alice = Visitor::open(&node, "/ui/sign-up").await;
    let fields = [("email", "alice@example.com"), ("password", PASSWORD), ("firstName", "Alice")];
    alice.submit("/ui/sign-up", &fields).await;
    alice.expect_heading("Your account");
    alice.expect_text("You are signed in as alice@example.com.");
    alice.expect_text("This device");
    let mut copy = alice.clone();
    copy.go_to("/ui/profile").await;
    copy.expect_text("value=\"Alice\"");

    alice.submit("/ui/account", &[("action", "sign-out")]).await;
    alice.expect_heading("You are signed out");
    copy.go_to("/ui/account").await;
    copy.expect_heading("Sign in");
    alice.go_to("/ui/account").await;
    alice.expect_heading("Sign in");
    alice.submit("/ui/sign-in", &[("email", "alice@example.com"), ("password", PASSWORD)]).await;
    alice.expect_heading("Your account");
}

#[tokio::test]
async fn a_too_long_password_gets_a_specific_message() {
    let node = Node::start().await;
    let mut visitor = Visitor::open(&node, "/ui/sign-up").await;
    for length in [257, 4097] {
        let fields = [("email", "alice@example.com"), ("password", &"x".repeat(length))];
        visitor.submit("/ui/sign-up", &fields).await;
        visitor.expect_text("Use at most 256 characters.");
    }
}

#[tokio::test]
async fn other_sessions_are_ended_from_the_account_page() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let phone = alice.log_in().await;
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", &alice.email), ("password", PASSWORD)]).await;
    // The form of the first listed session after this one.
    visitor.submit("/ui/account", &[("action", "end")]).await;
    visitor.expect_text("Session revoked.");
    let ended = [&alice.session, &phone].map(|session| session.me());
    let [one, two] = ended;
    let alive = [one.await.status, two.await.status];
    assert_eq!(alive.iter().filter(|status| **status == 200).count(), 1, "{alive:?}");
    visitor.submit("/ui/account", &[("action", "end-others")]).await;
    visitor.expect_heading("Your account");
    assert_eq!((alice.session.me().await.status, phone.me().await.status), (401, 401));
}

#[tokio::test]
async fn a_login_returns_a_single_use_code_to_the_application() {
    let node = node_with_application().await;
    let alice = node.register("alice").await;
    let start = format!("/ui/sign-in?redirect_uri={BACK}&state=a%26b");
    let mut visitor = Visitor::open(&node, &start).await;
    visitor.submit("/ui/sign-in", &[("email", &alice.email), ("password", PASSWORD)]).await;
    assert!(visitor.redirect_target().ends_with("&state=a%26b"), "{}", visitor.redirect_target());
    let code = code_of(&visitor);
    let session = session_of(&node, &code).await;
    session.expect_active().await;
    assert_eq!(session.list().await.len(), 3, "registration, browser and application");
    session.refresh_tokens().await.expect_active().await;
    let again = node.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
    again.expect_error(401, "token_used");
}

#[tokio::test]
async fn a_revoked_session_is_not_reused() {
    let node = node_with_application().await;
    let alice = node.register("alice").await;
    let start = format!("/ui/sign-in?redirect_uri={BACK}");
    let mut visitor = Visitor::open(&node, &start).await;
    visitor.submit("/ui/sign-in", &[("email", &alice.email), ("password", PASSWORD)]).await;
    let code = code_of(&visitor);
    alice.session.delete("/sessions").await.expect_ok(200);
    let late = node.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
    late.expect_error(401, "session_revoked");
}

#[tokio::test]
async fn a_login_redirects_only_to_allowed_uris() {
    let node = node_with_application().await;
    for elsewhere in [
        "https://evil.example/auth/callback",
        "//evil.example",
        "/%5Cevil.example",
        "https://app.example.com@evil.example/auth/callback",
        "https://app.example.com.evil.example/auth/callback",
        "https://app.example.com%09/auth/callback",
        "http://app.example.com/auth/callback",
        "javascript:alert(1)",
    ] {
        let path = format!("/ui/sign-in?redirect_uri={elsewhere}");
        let mut visitor = Visitor::open(&node, &path).await;
        assert_eq!(visitor.page.status, 400, "{elsewhere}");
        visitor.expect_heading("Redirect URL not allowed");
        assert!(!visitor.page.text.contains("<a "), "{}", visitor.page.text);
        // The same if only the form contains the value.
        visitor.go_to("/ui/sign-in").await;
        visitor.page.text = visitor.page.text.replace("/ui/sign-in?", &format!("{path}&"));
        visitor.submit("/ui/sign-in", &[("email", "a@example.com"), ("password", "x")]).await;
        assert_eq!(visitor.page.status, 400, "{elsewhere}");
        assert_eq!(visitor.page.header("refresh"), "");
    }
}

#[tokio::test]
async fn form_errors_are_beside_their_fields_and_other_values_remain() {
    let node = Node::start().await;
    let mut visitor = Visitor::open(&node, "/ui/sign-up").await;
    let name = "\"><script>alert(1)</script>";
    let fields = [("email", "nobody"), ("password", "Wrong-river-11!"), ("firstName", name)];
    visitor.submit("/ui/sign-up", &fields).await;
    assert_eq!(visitor.page.status, 400);
    visitor.expect_text("<title>Error: Create your account – Janua</title>");
    visitor.expect_text("role=\"alert\"");
    visitor.expect_text("id=\"email-fault\">Enter an address such as name@example.com.");
    visitor.expect_text(
        "value=\"nobody\" aria-invalid=\"true\" aria-describedby=\"email-fault\" autofocus",
    );
    assert!(!visitor.page.text.contains("<script>alert"), "{}", visitor.page.text);
    assert!(!visitor.page.text.contains("Wrong-river"), "the password came back");
    visitor.submit("/ui/sign-up", &[("email", "a@example.com"), ("password", "short")]).await;
    assert_eq!(visitor.page.status, 422);
    visitor.expect_text("Use at least 8 characters.");
    visitor.submit("/ui/sign-up", &[("email", "a@example.com"), ("password", "password1")]).await;
    visitor.expect_text("This password is too easy to guess.");
    visitor.submit("/ui/sign-up", &[]).await;
    visitor.expect_text("Enter your email address.");
    visitor.expect_text("Enter a password.");
    node.register("bob").await;
    visitor.submit("/ui/sign-up", &[("email", "bob@example.com"), ("password", PASSWORD)]).await;
    assert_eq!(visitor.page.status, 409);
    visitor.expect_text("An account with this email address already exists.");
}

#[tokio::test]
async fn pages_do_not_reveal_accounts() {
    let node = Node::start().await;
    node.register("alice").await;
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    let mut answers = Vec::new();
    for name in ["alice", "nobody"] {
        let email = format!("{name}@example.com");
        visitor.go_to("/ui/sign-in").await;
        visitor.submit("/ui/sign-in", &[("email", &email), ("password", "Wrong-river-11!")]).await;
        let text = visitor.page.text.replace(visitor.refusal(), "").replace(name, "NAME");
        let mut responses = vec![(visitor.page.status, text)];
        for (page, action) in
            [("/ui/forgot", "/ui/forgot"), ("/ui/magic-link", "/ui/magic-link/send")]
        {
            visitor.go_to(page).await;
            visitor.submit(action, &[("email", &email)]).await;
            responses.push((visitor.page.status, visitor.page.text.clone()));
        }
        answers.push(responses);
    }
    assert_eq!(answers[0], answers[1]);
    assert!(answers[0][0].1.contains("Invalid email address or password."));
    assert!(answers[0][1].1.contains("If an account exists for this address"));
}

#[tokio::test]
async fn a_form_of_another_site_is_rejected() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    let token = visitor.form_token().to_owned();
    let body = format!("formToken={token}&email=alice%40example.com&password={PASSWORD}");
    let post = |visitor: &Visitor, body: &str| {
        let request = visitor.request(Method::POST, "/ui/sign-in").body(body.to_owned());
        request.header("Content-Type", "application/x-www-form-urlencoded")
    };
    let refused = [
        post(&visitor, &body).header("Sec-Fetch-Site", "cross-site"),
        post(&visitor, &body).header("Sec-Fetch-Site", "same-site"),
        post(&visitor, &body).header("Origin", "https://evil.example"),
        post(&visitor, &body.replace(&token, "another")).header("Sec-Fetch-Site", "same-origin"),
        post(&visitor, &body.replace("formToken", "x")).header("Sec-Fetch-Site", "same-origin"),
    ];
    for request in refused {
        visitor.receive(request).await;
        assert_eq!(visitor.page.status, 403);
        visitor.expect_text("This form has expired, or was opened in another browser.");
        assert_eq!(visitor.cookie("janua-session"), None);
    }
    let without_cookie = node.api.request(Method::POST, "/ui/sign-in").body(body.clone());
    let without_cookie = without_cookie.header("Content-Type", "application/x-www-form-urlencoded");
    answer(without_cookie).await.expect_error(403, "insufficient_permissions");
    assert_eq!(alice.session.list().await.len(), 1, "no session was created");
    let request = post(&visitor, &body).header("Sec-Fetch-Site", "same-origin");
    visitor.receive(request).await;
    assert!(visitor.cookie("janua-session").is_some());
}

#[tokio::test]
async fn a_forbidden_change_is_not_reported_as_an_expired_form() {
    let node = Node::start().await;
    node.register("alice").await;
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", "alice@example.com"), ("password", PASSWORD)]).await;
    visitor.go_to("/ui/profile").await;
    node.configure(json!({ "account": { "editable": [] } })).await;
    visitor.submit("/ui/profile", &[("action", "save"), ("firstName", "Alicia")]).await;
    assert_eq!(visitor.page.status, 403);
    visitor.expect_text("You do not have permission to do this.");
}

#[tokio::test]
async fn opening_a_mailed_link_does_not_consume_it() {
    let node = node_with_application().await;
    let alice = node.register_verified("alice").await;
    let start = format!("/ui/magic-link?redirect_uri={BACK}");
    let mut visitor = Visitor::open(&node, &start).await;
    visitor.submit("/ui/magic-link/send", &[("email", &alice.email)]).await;
    visitor.expect_heading("Check your email");
    let link = link_to(&node, "/ui/magic-link", &alice.email).await;
    for _ in 0..3 {
        // Like link scanners of mail servers.
        answer(node.api.request(Method::HEAD, &link)).await;
        Visitor::open(&node, &link).await.expect_heading("Sign in to Janua");
    }
    let mut reader = Visitor::open(&node, &link).await;
    let mut late = Visitor::open(&node, &link).await;
    reader.submit("/ui/magic-link", &[]).await;
    session_of(&node, &code_of(&reader)).await.expect_active().await;
    reader.expect_signed_in().await;
    late.submit("/ui/magic-link", &[]).await;
    assert_eq!(late.page.status, 401);
    late.expect_text("This link has already been used.");
    let broken = Visitor::open(&node, "/ui/magic-link?token=ml_1_nonsense").await;
    broken.expect_text("The link is invalid or has expired.");
}

#[tokio::test]
async fn a_forgotten_password_is_reset() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut visitor = Visitor::open(&node, "/ui/forgot").await;
    visitor.submit("/ui/forgot", &[("email", &alice.email)]).await;
    visitor.expect_heading("Check your email");
    visitor.expect_text(">Back</a>");
    let link = link_to(&node, "/ui/reset", &alice.email).await;
    visitor.go_to(&link).await;
    visitor.expect_heading("Choose a new password");
    let mut other_tab = Visitor::open(&node, &link).await;
    visitor.submit("/ui/reset", &[("password", "password1")]).await;
    visitor.expect_text("This password is too easy to guess.");
    visitor.submit("/ui/reset", &[("password", "Eight-loud-rivers-93!")]).await;
    visitor.expect_heading("Your password has been changed");
    alice.session.me().await.expect_error(401, "session_revoked");
    node.api.login(&alice.email, "Eight-loud-rivers-93!").await.expect_ok(200);
    visitor.go_to(&link).await;
    visitor.expect_text("This link has already been used.");
    assert!(!visitor.page.text.contains(r#"type="password""#));
    other_tab.submit("/ui/reset", &[("password", "Nine-loud-rivers-94!")]).await;
    other_tab.expect_text("This link has already been used.");
    visitor.go_to("/ui/reset").await;
    visitor.expect_heading("This link is incomplete");
}

#[tokio::test]
async fn an_address_is_verified_on_its_page() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let link = link_to(&node, "/ui/verify", &alice.email).await;
    let mut visitor = Visitor::open(&node, &link).await;
    visitor.expect_heading("Confirm your email address");
    assert_eq!(alice.session.me().await.data()["emailVerified"], false);
    visitor.submit("/ui/verify", &[("password", PASSWORD)]).await;
    visitor.expect_heading("Your email address is confirmed");
    assert_eq!(alice.session.me().await.data()["emailVerified"], true);
}

#[tokio::test]
async fn a_page_reports_disabled_registration() {
    let node = Node::start().await;
    node.configure(json!({ "registration": "closed" })).await;
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    assert!(!visitor.page.text.contains("/ui/sign-up"));
    visitor.go_to("/ui/sign-up").await;
    visitor.expect_heading("Sign-up is closed");
    node.configure(json!({ "registration": "open" })).await;
    node.register("alice").await;
    node.configure(json!({ "hideExistingAccounts": true })).await;
    for name in ["alice", "newcomer"] {
        visitor.go_to("/ui/sign-up").await;
        let email = format!("{name}@example.com");
        visitor.submit("/ui/sign-up", &[("email", &email), ("password", PASSWORD)]).await;
        visitor.expect_heading("Check your email");
    }
}

#[tokio::test]
async fn a_login_continues_after_a_mailed_link() {
    let node = node_with_application().await;
    let alice = node.register_verified("alice").await;
    let visit = format!("redirect_uri={BACK}&state=of+the+application&lang=es");
    let goes_on = |address: &str| {
        for part in ["redirect_uri=https%3A%2F%2Fapp.example.com", "of+the+application", "lang=es"]
        {
            assert!(address.contains(part), "{part} is not in {address}");
        }
    };
    let mut visitor = Visitor::open(&node, &format!("/ui/forgot?{visit}")).await;
    visitor.submit("/ui/forgot", &[("email", &alice.email)]).await;
    visitor.go_to(&link_to(&node, "/ui/reset", &alice.email).await).await;
    visitor.submit("/ui/reset", &[("password", "Eight-loud-rivers-93!")]).await;
    visitor.expect_heading("Tu contraseña ha cambiado");
    goes_on(&visitor.link("/ui/sign-in"));

    let mut visitor = Visitor::open(&node, &format!("/ui/magic-link?{visit}")).await;
    visitor.submit("/ui/magic-link/send", &[("email", &alice.email)]).await;
    visitor.go_to(&link_to(&node, "/ui/magic-link", &alice.email).await).await;
    visitor.expect_heading("Iniciar sesión en Janua");
    visitor.submit("/ui/magic-link", &[]).await;
    assert!(
        visitor.redirect_target().contains("&state=of+the+application"),
        "{}",
        visitor.page.text
    );

    let mut visitor = Visitor::open(&node, &format!("/ui/sign-up?{visit}")).await;
    let fields = [("email", "bob@example.com"), ("password", PASSWORD)];
    visitor.post_form("/ui/sign-up", &fields).await;
    visitor.go_to(&link_to(&node, "/ui/verify", "bob@example.com").await).await;
    visitor.submit("/ui/verify", &[]).await;
    goes_on(&visitor.link("/ui/continue"));
}

#[tokio::test]
async fn a_long_application_state_does_not_break_a_provider_login() {
    let issuer = janua_tests::issuer::Issuer::start().await;
    let node = issuer.known_as("acme", Node::prepare()).start().await;
    node.configure(json!({ "redirectUrls": [BACK] })).await;
    let state = "%26".repeat(512);
    let start = format!("/ui/sign-in?redirect_uri={BACK}&state={state}");
    let mut visitor = Visitor::open(&node, &start).await;
    visitor.post_form("/ui/provider", &[]).await;
    assert!(visitor.redirect_target().starts_with(issuer.base()), "{}", visitor.page.text);
}
