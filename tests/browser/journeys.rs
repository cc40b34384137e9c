//! User journeys in a real browser.

use janua_tests::Node;
use janua_tests::chromium::{Browser, Key};
use janua_tests::users::PASSWORD;
use serde_json::json;

use crate::mail::link_to;

#[tokio::test]
#[ignore = "needs Chromium"]
async fn a_user_signs_up_signs_out_and_signs_in() {
    let node = Node::start().await;
    let browser = Browser::visiting(&node).await;
    browser.open("/ui/sign-in").await;
    browser.press("Create account").await;
    browser.expect_heading("Create your account").await;
    browser.fill("email", "alice@example.com").await;
    browser.fill("password", "password1").await;
    browser.press("Create account").await;
    browser.expect_text("This password is too easy to guess.").await;
    assert_eq!(browser.focus().await, "Password", "the focus is where the fault is");
    assert_eq!(browser.value_of("email").await, "alice@example.com");
    assert_eq!(browser.value_of("password").await, "");
    browser.fill("password", PASSWORD).await;
    browser.press("Create account").await;
    browser.expect_heading("Your account").await;
    browser.expect_text("You are signed in as alice@example.com.").await;
    assert_eq!(
        browser.run_script("return document.cookie").await,
        "",
        "a script can read a cookie"
    );
    browser.press("Sign out").await;
    browser.expect_heading("You are signed out").await;

    browser.press("Sign in").await;
    browser.expect_heading("Sign in").await;
    browser.fill("email", "alice@example.com").await;
    browser.press("Continue").await;
    browser.fill("password", "Wrong-river-11!").await;
    browser.press("Show password").await;
    let kind = "return document.getElementById('password').type";
    assert_eq!(browser.run_script(kind).await, "text");
    browser.press("Sign in").await;
    browser.expect_text("Invalid email address or password.").await;
    browser.fill("password", PASSWORD).await;
    browser.press("Sign in").await;
    browser.expect_heading("Your account").await;
    assert_eq!(browser.console_errors().await, Vec::<String>::new());
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn all_pages_work_with_a_keyboard() {
    let node = Node::start().await;
    node.register("alice").await;
    let browser = Browser::visiting(&node).await;
    browser.open("/ui/sign-in").await;
    browser.expect_heading("Sign in").await;
    assert_eq!(browser.focus().await, "Email address");
    browser.type_text("alice@example.com").await;
    browser.key(Key::Tab).await;
    assert_eq!(browser.focus().await, "Continue");
    browser.key(Key::Enter).await;
    browser.expect_text("Forgot").await;
    assert_eq!(browser.focus().await, "Password");
    browser.type_text(PASSWORD).await;
    browser.key(Key::Enter).await;
    browser.expect_heading("Your account").await;
    let mut passed = Vec::new();
    while browser.focus().await != "Sign out" {
        browser.key(Key::Tab).await;
        passed.push(browser.focus().await);
        assert!(passed.len() < 24, "{passed:?}");
    }
    browser.key(Key::Enter).await;
    browser.expect_heading("You are signed out").await;
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn mailed_links_keep_their_token_in_the_url_until_its_use() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let browser = Browser::visiting(&node).await;
    browser.open("/ui/sign-in").await;
    browser.fill("email", &alice.email).await;
    browser.press("Continue").await;
    browser.press("Email me a sign-in link").await;
    browser.expect_heading("Check your email").await;
    browser.open(&link_to(&node, "/ui/magic-link", &alice.email).await).await;
    browser.expect_heading("Sign in to Janua").await;
    assert!(browser.address().await.contains("token="));
    browser.press("Sign in now").await;
    browser.expect_heading("Choose a new password").await;
    browser.press("Not now").await;
    browser.expect_heading("Your account").await;

    browser.open("/ui/forgot").await;
    browser.fill("email", &alice.email).await;
    browser.press("Send the link").await;
    browser.expect_heading("Check your email").await;
    browser.open(&link_to(&node, "/ui/reset", &alice.email).await).await;
    browser.expect_heading("Choose a new password").await;
    assert!(browser.address().await.contains("token="));
    browser.fill("password", "Eight-loud-rivers-93!").await;
    browser.press("Save the new password").await;
    browser.expect_heading("Your password has been changed").await;
    assert_eq!(browser.address().await, "/ui/done/reset");
    node.api.login(&alice.email, "Eight-loud-rivers-93!").await.expect_ok(200);

    browser.open(&link_to(&node, "/ui/verify", &alice.email).await).await;
    browser.expect_heading("Confirm your email address").await;
    browser.press("Confirm").await;
    browser.expect_heading("Your email address is confirmed").await;
    assert_eq!(browser.console_errors().await, Vec::<String>::new());
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn the_pages_speak_spanish_and_need_no_scripts() {
    let node = Node::start().await;
    let browser = Browser::speaking("es", &node).await;
    browser.enable_scripts(false).await;
    browser.open("/ui/sign-up").await;
    browser.expect_heading("Crea tu cuenta").await;
    browser.fill("email", "alicia@example.com").await;
    browser.fill("password", "corta").await;
    browser.press("Crear cuenta").await;
    browser.expect_text("Usa al menos 8 caracteres.").await;
    browser.fill("password", PASSWORD).await;
    browser.press("Crear cuenta").await;
    browser.expect_heading("Tu cuenta").await;
    browser.press("Español").await;
    browser.press("English").await;
    browser.expect_heading("Your account").await;
    browser.press("Sign out").await;
    browser.expect_heading("You are signed out").await;
    assert!(!browser.has_control("Sign in with a passkey").await, "it would do nothing");
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn pages_solve_their_challenges_and_a_mailed_code_signs_in() {
    let node = Node::start().await;
    node.configure(json!({ "botProtection": "always" })).await;
    let browser = Browser::visiting(&node).await;
    let submit = async |path: &str, button: &str, heading: &str| {
        browser.open(path).await;
        browser.fill("email", "ada@example.com").await;
        if path == "/ui/sign-up" {
            browser.fill("password", PASSWORD).await;
        }
        browser.press(button).await;
        browser.expect_heading(heading).await;
    };
    submit("/ui/sign-up", "Create account", "Your account").await;
    submit("/ui/forgot", "Send the link", "Check your email").await;
    node.configure(json!({ "login": { "methods": ["magicLink", "emailCode"] } })).await;
    submit("/ui/sign-in", "Continue", "Check your email").await;
    let mail = node.mail_to("ada@example.com").await;
    browser.fill("code", mail.code()).await;
    browser.press("Sign in").await;
    browser.expect_heading("Your account").await;
    let link = node.api.post("/auth/magic-link/verify", json!({ "token": mail.token() })).await;
    link.expect_error(401, "token_used");
}
