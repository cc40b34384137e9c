//! Every way through the hosted pages returns to the pending request.

use janua_tests::Node;
use janua_tests::issuer::Issuer;
use janua_tests::users::PASSWORD;
use serde_json::json;

use super::{Application, PAGE, Tab, scene};

#[tokio::test]
async fn a_new_user_registers_verifies_the_address_and_returns() {
    let (node, notes, _, mut tab) = scene(json!({ "requireVerifiedEmail": true })).await;
    tab.open(&notes.address(&[("prompt", "create"), ("login_hint", "bob@example.com")])).await;
    tab.0.expect_text("value=\"bob@example.com\"");
    tab.submit("/ui/sign-up", &[("email", "bob@example.com"), ("password", PASSWORD)]).await;
    tab.0.expect_heading("Verify your email");
    tab.0.expect_text("We sent you a link.");
    assert_eq!(node.mails_to("bob@example.com").await.len(), 1);
    tab.open(&node.mail_to("bob@example.com").await.link).await;
    tab.expect_form("/ui/verify");
    tab.submit("/ui/verify", &[]).await;
    tab.follow_link(PAGE).await;
    notes.redeem(&tab).await;
}

#[tokio::test]
async fn a_signed_in_user_verifies_the_address_and_returns() {
    let (node, notes, alice, mut tab) = scene(json!({ "requireVerifiedEmail": true })).await;
    tab.open(&notes.address(&[])).await;
    tab.expect_form(PAGE);
    tab.0.expect_text("We sent you a link.");
    // The registration has sent the first mail, and the page the second. Its link sends none.
    let waiting = tab.0.link(PAGE);
    tab.open(&waiting).await;
    assert_eq!(node.mails_to(&alice.email).await.len(), 2);
    tab.submit(PAGE, &[("action", "verify")]).await;
    tab.0.expect_text("We sent you a link.");
    assert_eq!(node.mails_to(&alice.email).await.len(), 3);
    tab.decide("allow").await;
    tab.0.expect_heading("Verify your email");
    tab.open(&node.mail_to(&alice.email).await.link).await;
    tab.submit("/ui/verify", &[]).await;
    tab.open(&waiting).await;
    notes.redeem(&tab).await;
}

#[tokio::test]
async fn a_magic_link_returns_only_in_the_browser_that_has_requested_it() {
    let node = Node::start().await;
    let notes = Application::create(&node, json!({})).await;
    let alice = node.register_verified("alice").await;
    for is_same_browser in [true, false] {
        let mut tab = Tab::new(&node).await;
        tab.open(&notes.address(&[])).await;
        tab.submit("/ui/sign-in", &[("email", &alice.email)]).await;
        tab.submit("/ui/magic-link/send", &[("email", &alice.email)]).await;
        assert_eq!(tab.page().header("cross-origin-opener-policy"), "");
        if !is_same_browser {
            tab.0.forget();
        }
        tab.open(&node.mail_to(&alice.email).await.link).await;
        tab.submit("/ui/magic-link", &[]).await;
        if is_same_browser {
            assert_eq!(notes.redeem(&tab).await.claim("amr"), json!(["email"]));
        } else {
            assert_eq!((tab.page().status, tab.page().header("refresh")), (200, ""));
            assert!(!tab.page().text.contains("pending="));
        }
    }
}

#[tokio::test]
async fn a_password_reset_returns_to_the_request() {
    let (node, notes, alice, mut tab) = scene(json!({})).await;
    tab.0.forget();
    tab.open(&notes.address(&[])).await;
    tab.submit("/ui/sign-in", &[("email", &alice.email)]).await;
    tab.follow_link("/ui/forgot").await;
    tab.submit("/ui/forgot", &[("email", &alice.email)]).await;
    tab.open(&node.mail_to(&alice.email).await.link).await;
    let password = "Nine-loud-mountains-47!";
    tab.submit("/ui/reset", &[("password", password)]).await;
    tab.follow_link("/ui/sign-in").await;
    tab.submit("/ui/sign-in", &[("email", &alice.email), ("password", password)]).await;
    notes.redeem(&tab).await;
}

#[tokio::test]
async fn a_login_through_a_provider_returns_with_the_longest_state() {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("acme", Node::prepare()).start().await;
    let notes = Application::create(&node, json!({ "requireVerifiedEmail": true })).await;
    let mut tab = Tab::new(&node).await;
    let state = "&".repeat(2048);
    tab.open(&notes.address(&[("state", &state), ("nonce", &"n".repeat(512))])).await;
    tab.submit("/ui/provider", &[]).await;
    let claims = json!({ "sub": "alice-1", "email": "alice@example.com", "email_verified": true });
    let back = issuer.approve(&tab.destination().parse().expect("a URL"), &claims);
    tab.open(back.as_str()).await;
    assert_eq!(tab.answer()["state"], state);
    assert_eq!(notes.redeem(&tab).await.claim("amr"), json!(["fed"]));
}

#[tokio::test]
async fn a_demand_for_a_new_login_reaches_the_provider() {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("acme", Node::prepare()).start().await;
    let notes = Application::create(&node, json!({})).await;
    let alice = node.register("alice").await;
    let stranger = Tab::new(&node).await;
    let signed_in = Tab::signed_in(&node, &alice).await;
    for (browser, demand, is_sent) in [
        (&stranger, ("prompt", ""), false),
        (&stranger, ("prompt", "login"), true),
        (&stranger, ("max_age", "60"), true),
        (&signed_in, ("prompt", "login"), true),
        (&signed_in, ("max_age", "0"), true),
    ] {
        let mut tab = browser.clone();
        tab.open(&notes.address(&[demand])).await;
        tab.submit("/ui/provider", &[]).await;
        let address = tab.destination();
        let sent = ["&prompt=login", "&max_age=0"].map(|text| address.contains(text));
        assert_eq!(sent, [is_sent; 2], "{demand:?}: {address}");
    }
}

#[tokio::test]
async fn an_old_login_at_the_provider_meets_no_demand_for_a_new_one() {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("acme", Node::prepare()).start().await;
    let notes = Application::create(&node, json!({})).await;
    let now = janua_tests::oauth_client::now();
    for (prompt, auth_time, is_accepted) in [
        ("login", Some(now - 600), false),
        ("login", Some(now), true),
        ("login", None, true),
        ("", Some(now - 600), true),
    ] {
        let mut tab = Tab::new(&node).await;
        tab.open(&notes.address(&[("prompt", prompt)])).await;
        tab.submit("/ui/provider", &[]).await;
        let claims = json!({ "sub": "a", "email": "a@example.com", "email_verified": true, "auth_time": auth_time });
        tab.open(issuer.approve(&tab.destination().parse().unwrap(), &claims).as_str()).await;
        if is_accepted {
            tab.code();
        } else {
            node.log.wait_for("auth_time is before").await;
            tab.open(&notes.address(&[("prompt", "none")])).await;
            tab.expect_error("login_required");
        }
    }
}

#[tokio::test]
async fn max_age_applies_to_the_time_that_the_provider_reports() {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("acme", Node::prepare()).start().await;
    let notes = Application::create(&node, json!({})).await;
    let yesterday = janua_tests::oauth_client::now() - 86_400;
    let mut tab = Tab::new(&node).await;
    let request = tab.0.request(reqwest::Method::GET, &notes.address(&[("prompt", "login")]));
    tab.0.receive(request).await;
    // The visitor removes the demand from the address of the login page.
    tab.open(&tab.destination().replace("reauthenticate=1", "")).await;
    tab.submit("/ui/provider", &[]).await;
    let claims = json!({ "sub": "a", "email": "a@example.com", "email_verified": true, "auth_time": yesterday });
    tab.open(issuer.approve(&tab.destination().parse().unwrap(), &claims).as_str()).await;
    tab.expect_form("/ui/provider");
    assert_eq!(notes.tokens(&mut tab, &[]).await.claim("auth_time"), yesterday);
    tab.open(&notes.address(&[("prompt", "none"), ("max_age", "3600")])).await;
    tab.expect_error("login_required");
}

/// Starts a node whose only login method is one provider.
async fn only_provider(issuer: &Issuer) -> (Node, Application) {
    let node = issuer.known_as("acme", Node::prepare()).start().await;
    node.configure(json!({ "login": { "methods": ["provider"] } })).await;
    let notes = Application::create(&node, json!({})).await;
    (node, notes)
}

/// Signs in at the provider to which the page leads, and returns.
async fn approve(issuer: &Issuer, tab: &mut Tab, email: &str) {
    let claims = json!({ "sub": email, "email": email, "email_verified": true });
    tab.open(issuer.approve(&tab.destination().parse().expect("a URL"), &claims).as_str()).await;
}

#[tokio::test]
async fn a_login_goes_straight_to_the_only_provider_with_its_hint() {
    let issuer = Issuer::start().await;
    let (node, notes) = only_provider(&issuer).await;
    let mut tab = Tab::new(&node).await;
    assert!(tab.has_form("/ui/provider"), "no application waits");
    tab.0.forget();
    for prompt in ["", "login"] {
        tab.open(&notes.address(&[("login_hint", "a@example.com"), ("prompt", prompt)])).await;
        assert!(tab.destination().contains("login_hint=a%40example.com"));
        approve(&issuer, &mut tab, "a@example.com").await;
        notes.redeem(&tab).await;
    }
    node.configure(json!({ "login": { "methods": ["provider", "passkey"] } })).await;
    tab.open(&notes.address(&[("prompt", "login")])).await;
    tab.expect_form("/ui/provider");
}

#[tokio::test]
async fn a_login_at_the_only_provider_that_meets_no_demand_ends_on_a_page() {
    let issuer = Issuer::start().await;
    let (node, notes) = only_provider(&issuer).await;
    let mut tab = Tab::new(&node).await;
    let request = tab.0.request(reqwest::Method::GET, &notes.address(&[("prompt", "login")]));
    tab.0.receive(request).await;
    tab.open(&tab.destination().replace("reauthenticate=1", "")).await;
    let yesterday = janua_tests::oauth_client::now() - 86_400;
    let claims = json!({ "sub": "a", "email": "a@example.com", "email_verified": true, "auth_time": yesterday });
    tab.open(issuer.approve(&tab.destination().parse().unwrap(), &claims).as_str()).await;
    tab.expect_form("/ui/provider");
}

#[tokio::test]
async fn the_registration_of_a_provider_replaces_that_of_the_tenant() {
    let issuer = Issuer::start().await;
    let (node, notes) = only_provider(&issuer).await;
    node.configure(json!({ "registrationDomains": { "allow": ["example.com"] } })).await;
    for (tenant, provider, email, is_admitted) in [
        ("open", Some("closed"), "a@example.com", false),
        ("closed", None, "a@example.com", false),
        ("closed", Some("open"), "a@example.org", false),
        ("closed", Some("open"), "a@example.com", true),
        ("closed", Some("closed"), "a@example.com", true),
        ("approval", Some("open"), "b@example.com", true),
    ] {
        let acme = json!({ "enabled": true, "registration": provider });
        node.configure(json!({ "registration": tenant, "oauth": { "acme": acme } })).await;
        let mut tab = Tab::new(&node).await;
        tab.open(&notes.address(&[])).await;
        approve(&issuer, &mut tab, email).await;
        if is_admitted {
            tab.code();
        } else {
            assert_eq!((tab.page().status, tab.page().header("refresh")), (200, ""));
        }
    }
}
