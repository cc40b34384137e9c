//! A self-registered client earns trust from each user, and the pages name the receiver of a login.

use janua_tests::{Node, User};
use serde_json::json;

use super::logout::{self, RETURN};
use super::{Application, BACK, OAUTH, PAGE, SIGNED_OUT, Tab, encode};

const FORM_POST: (&str, &str) = ("response_mode", "form_post");

async fn scene() -> (Node, Application, User, Tab) {
    let node = Node::start().await;
    let agent = Application::register(&node).await;
    let alice = node.register_verified("alice").await;
    let tab = Tab::signed_in(&node, &alice).await;
    (node, agent, alice, tab)
}

#[tokio::test]
async fn an_error_needs_a_click_or_a_grant_and_is_never_posted() {
    let (node, agent, _, mut allowed) = scene().await;
    allowed.open(&agent.address(&[FORM_POST])).await;
    allowed.decide("allow").await;
    agent.redeem(&allowed).await;
    let wrong = [FORM_POST, ("scope", "unknown")];
    allowed.post_from_elsewhere(&node, &format!("{OAUTH}/authorize"), agent.query(&wrong)).await;
    allowed.expect_error("invalid_scope");

    let bob = Tab::signed_in(&node, &node.register("bob").await).await;
    for (mut tab, silent) in [(Tab::new(&node).await, "login_required"), (bob, "consent_required")]
    {
        for (fields, error) in [(wrong, "invalid_scope"), ([FORM_POST, ("prompt", "none")], silent)]
        {
            tab.open(&agent.address(&fields)).await;
            tab.0.expect_heading("Continue to app.example?");
            tab.leave("deny").await;
            tab.0.expect_heading("You were not redirected");
            tab.post_from_elsewhere(&node, &format!("{OAUTH}/authorize"), agent.query(&fields))
                .await;
            tab.leave("allow").await;
            tab.expect_error(error);
        }
    }
}

#[tokio::test]
async fn a_hint_redirects_only_its_user_and_ends_with_its_grant() {
    let (node, agent, alice, mut tab) = scene().await;
    tab.open(&agent.address(&[])).await;
    tab.decide("allow").await;
    let tokens = agent.redeem(&tab).await;
    let url = logout::address(&[("id_token_hint", tokens.get("id_token")), RETURN]);
    let mut visitor = Tab::new(&node).await;
    visitor.open(&url).await;
    visitor.leave("allow").await;
    assert_eq!(visitor.destination(), SIGNED_OUT);
    tab.open(&url).await;
    assert_eq!(tab.page().header("location"), SIGNED_OUT);

    let mut tab = Tab::signed_in(&node, &alice).await;
    let tokens = agent.tokens(&mut tab, &[]).await;
    let hint = ("id_token_hint", tokens.get("id_token"));
    tab.open("/ui/applications").await;
    tab.submit("/ui/applications", &[]).await;
    tab.open(&logout::address(&[hint])).await;
    tab.expect_form("/ui/logout");
    tab.open(&agent.address(&[hint])).await;
    tab.leave("allow").await;
    tab.expect_error("invalid_request");
    tab.open(&logout::address(&[("client_id", &agent.id), RETURN])).await;
    tab.0.expect_text(">app.example<");
    tab.0.expect_text("Unverified application.");
}

#[tokio::test]
async fn a_grant_covers_only_the_organization_that_the_page_has_named() {
    let (node, agent, alice, mut tab) = scene().await;
    let scope = ("scope", "openid organization");
    tab.open(&agent.address(&[scope])).await;
    alice.session.creates_organization("Acme").await;
    tab.decide("allow").await;
    tab.expect_consent();
    tab.0.expect_text("Acme");
    tab.decide("allow").await;

    alice.session.creates_organization("Globex").await;
    node.register("bob").await.session.creates_organization("Initech").await;
    for other in ["globex", "initech", "unknown"] {
        tab.open(&agent.address(&[scope, ("organization", other), ("prompt", "none")])).await;
        tab.expect_error("consent_required");
    }
    tab.open(&agent.address(&[scope, ("organization", "globex")])).await;
    tab.decide("allow").await;
    for granted in ["acme", "globex"] {
        agent.tokens(&mut tab, &[scope, ("organization", granted)]).await;
    }
}

#[tokio::test]
async fn the_pages_of_a_login_name_its_receiver() {
    let (node, agent, _, mut tab) = scene().await;
    node.configure(json!({ "redirectUrls": [BACK] })).await;
    let url_of = |page: &str| format!("/ui/{page}?{}", encode(&[("redirect_uri", BACK)]));
    for page in ["magic-link", "password", "identities"] {
        tab.open(&url_of(page)).await;
        tab.0.expect_text("You are signing in to <bdi>app.example<");
    }
    for url in [url_of("sign-in"), url_of("sign-up"), agent.address(&[("prompt", "login")])] {
        tab.open(&url).await;
        tab.0.expect_text("to continue to app.example<");
    }
    let pending = tab.0.link("/ui/sign-up").replacen("/ui/sign-up", PAGE, 1);
    tab.open(&pending.replace("pending=app.", "pending=other.")).await;
    tab.expect_problem("This request has expired");
}
