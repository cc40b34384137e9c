//! Conditions for the login: `prompt`, `max_age`, hints and `acr_values`.

use janua_tests::Node;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::json;

use super::{Application, PAGE, Tab, scene};

#[tokio::test]
async fn prompt_none_reports_the_page_that_would_be_necessary() {
    let (node, notes, _, mut tab) = scene(json!({})).await;
    let silent = [("prompt", "none")];
    notes.tokens(&mut tab, &silent).await;
    tab.open(&notes.address(&[("prompt", "none"), ("max_age", "0")])).await;
    tab.expect_error("login_required");
    for (settings, error) in [
        (json!({ "firstParty": false }), "consent_required"),
        (json!({ "requireVerifiedEmail": true }), "interaction_required"),
    ] {
        tab.open(&Application::create(&node, settings).await.address(&silent)).await;
        tab.expect_error(error);
    }
    tab.0.forget();
    tab.open(&notes.address(&silent)).await;
    assert_eq!(tab.page().status, 303);
    tab.expect_error("login_required");
}

#[tokio::test]
async fn nothing_but_a_login_meets_prompt_login() {
    let (_node, notes, alice, mut tab) = scene(json!({})).await;
    let before = notes.tokens(&mut tab, &[("max_age", "3600")]).await;
    let binding = janua_pages::form::browser_binding(tab.0.cookie("janua-form").expect("a cookie"));
    for demand in [("prompt", "login"), ("max_age", "0")] {
        tab.open(&notes.address(&[demand])).await;
        tab.expect_form("/ui/sign-in");
        assert!(!tab.has_form("/ui/continue"));
        let link = tab.0.link("/ui/sign-up");
        let flow = link.split_once('?').expect("a query").1.replace("return_page=", "x=");
        let linked = super::encode(&[("linked", "1"), ("state", &format!("{binding}.{flow}"))]);
        for shortcut in [format!("{PAGE}?{flow}"), format!("/ui/callback?{linked}")] {
            tab.open(&shortcut).await;
            tab.expect_form("/ui/sign-in");
        }
        tab.open(&format!("/ui/sign-in?{flow}")).await;
        tab.submit("/ui/continue", &[]).await;
        tab.expect_form("/ui/sign-in");

        tab.sign_in(&alice).await;
        assert_eq!(notes.redeem(&tab).await.claim("sid"), before.claim("sid"));
    }
    assert!(notes.is_active(&before).await);
}

#[tokio::test]
async fn select_account_offers_the_current_user_and_another_login_ends_the_session() {
    let (node, notes, alice, mut tab) = scene(json!({})).await;
    tab.open(&notes.address(&[("prompt", "select_account")])).await;
    tab.0.expect_text(&alice.email);
    tab.submit("/ui/continue", &[]).await;
    let of_alice = notes.redeem(&tab).await;
    assert_eq!(of_alice.claim("sub"), alice.id);

    let bob = node.register("bob").await;
    tab.open(&notes.address(&[("prompt", "select_account")])).await;
    tab.sign_in(&bob).await;
    assert_eq!(notes.redeem(&tab).await.claim("sub"), bob.id);
    assert!(!notes.is_active(&of_alice).await);
}

#[tokio::test]
async fn only_the_user_of_the_hint_receives_a_code() {
    let (node, notes, alice, mut tab) = scene(json!({})).await;
    let tokens = notes.tokens(&mut tab, &[]).await;
    let hint = ("id_token_hint", tokens.get("id_token"));
    notes.tokens(&mut tab, &[hint, ("prompt", "none")]).await;
    tab.open(&Application::create(&node, json!({})).await.address(&[hint])).await;
    tab.expect_error("invalid_request");

    let bob = node.register("bob").await;
    let mut tab = Tab::signed_in(&node, &bob).await;
    tab.open(&notes.address(&[hint, ("prompt", "none")])).await;
    tab.expect_error("login_required");
    tab.open(&notes.address(&[hint])).await;
    tab.sign_in(&bob).await;
    tab.expect_error("login_required");
    tab.open(&notes.address(&[hint])).await;
    tab.sign_in(&alice).await;
    assert_eq!(notes.redeem(&tab).await.claim("sub"), alice.id);
}

#[tokio::test]
async fn hints_fill_the_address_and_select_the_language() {
    let (_node, notes, alice, mut tab) = scene(json!({ "firstParty": false })).await;
    tab.0.forget();
    tab.open(&notes.address(&[("login_hint", &alice.email), ("ui_locales", "nl es-MX en")])).await;
    tab.0.expect_text(&format!("value=\"{}\"", alice.email));
    assert_eq!(tab.page().header("content-language"), "es");
    tab.sign_in(&alice).await;
    tab.0.expect_heading("Autorizar a Notes");
    tab.follow_link(PAGE).await;
    tab.0.expect_heading("Authorize Notes");
}

#[tokio::test]
async fn a_user_with_a_second_factor_must_use_it_for_the_acr_mfa() {
    let (_node, notes, alice, mut tab) = scene(json!({})).await;
    let mfa = [("acr_values", "other urn:janua:acr:mfa")];
    let either = [("acr_values", "urn:janua:acr:mfa urn:janua:acr:single")];
    assert_eq!(notes.tokens(&mut tab, &either).await.claim("acr"), "urn:janua:acr:single");
    let mut app = alice.enrol_app().await;
    notes.tokens(&mut tab, &[("acr_values", "urn:janua:acr:single")]).await;
    tab.open(&notes.address(&mfa)).await;
    tab.sign_in(&alice).await;
    tab.expect_form("/ui/mfa");
    tab.submit("/ui/mfa", &[("code", &app.code().await)]).await;
    assert_eq!(notes.redeem(&tab).await.claim("acr"), "urn:janua:acr:mfa");
    notes.tokens(&mut tab, &mfa).await;
}

#[tokio::test]
async fn requests_in_two_tabs_do_not_disturb_each_other() {
    let (node, notes, alice, _) = scene(json!({})).await;
    let wiki = Application::create(&node, json!({})).await;
    let mut browser = Tab::new(&node).await;
    browser.open(&notes.address(&[("state", "first")])).await;
    let first_page = browser.page().clone();
    browser.open(&wiki.address(&[("state", "second")])).await;
    browser.sign_in(&alice).await;
    assert_eq!(browser.answer()["state"], "second");
    let second = wiki.redeem(&browser).await;

    browser.0.page = first_page;
    browser.sign_in(&alice).await;
    browser.0.expect_text("Continue as alice@example.com");
    browser.submit("/ui/continue", &[]).await;
    assert_eq!(browser.answer()["state"], "first");
    assert_eq!(notes.redeem(&browser).await.claim("sid"), second.claim("sid"));
}

#[tokio::test]
async fn a_user_with_only_a_passkey_must_use_it_for_the_acr_mfa() {
    let (_node, notes, alice, mut tab) = scene(json!({})).await;
    let (mut passkey, _) = alice.session.register_passkey().await;
    let request = notes.address(&[("acr_values", "urn:janua:acr:mfa")]);
    tab.open(&request).await;
    tab.0.expect_heading("Passkey required");
    tab.0.expect_text("Ask Janua support");
    assert!(!tab.page().text.contains("/ui/authenticator"));

    // The thief of the password knows the page nevertheless.
    tab.open("/ui/authenticator").await;
    tab.submit("/ui/authenticator", &[("action", "enroll"), ("currentPassword", PASSWORD)]).await;
    tab.0.expect_text(r#"action="/ui/step-up"#);
    tab.open(&request).await;
    tab.0.expect_heading("Passkey required");

    let link = tab.page().text.split('"').find(|value| value.starts_with("/ui/step-up")).unwrap();
    tab.open(&link.replace("&#38;", "&").replace("&amp;", "&")).await;
    let signed = passkey.sign(&tab.passkey_options("/ui/step-up/passkey").await).to_string();
    tab.submit("/ui/step-up", &[("credential", &signed)]).await;
    assert_eq!(notes.redeem(&tab).await.claim("acr"), "urn:janua:acr:mfa");
}

#[tokio::test]
async fn a_former_id_remains_the_subject_after_a_new_external_id() {
    let node = Node::start().await;
    let hash = "$2y$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC";
    let line = json!({ "id": "4711", "email": "ada@example.com", "passwordHash": hash });
    let import = node.server(Method::POST, "/users/import?report=true").body(line.to_string());
    let imported = answer(import.header("Content-Type", "application/x-ndjson")).await;
    let user = format!("/users/{}", imported.data()["results"][0]["id"].as_str().unwrap());
    let notes = Application::create(&node, json!({ "subject": "formerId" })).await;
    let mut tab = Tab::new(&node).await;
    tab.submit("/ui/sign-in", &[("email", "ada@example.com"), ("password", PASSWORD)]).await;
    let first = notes.tokens(&mut tab, &[]).await;
    node.manage(Method::PATCH, &user, json!({ "externalId": "hr-7" })).await.expect_ok(200);
    assert!(notes.is_active(&first).await);
    let hinted = [("id_token_hint", first.get("id_token")), ("prompt", "none")];
    assert_eq!(notes.tokens(&mut tab, &hinted).await.claim("sub"), "4711");
}
