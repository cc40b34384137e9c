//! Mailed links that are opened in another browser than the one that requested them. Anyone can
//! request a link with a state and a challenge that its reader does not know.

use janua_tests::visitor::Visitor;
use janua_tests::{Node, Session};
use serde_json::json;

use crate::mail::link_to;

const BACK: &str = "https://app.example.com/auth/callback";

// RFC 7636, appendix B.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

/// Challenge of another person's verifier.
const STRANGERS: &str = "47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU";

async fn node_with_application() -> Node {
    let node = Node::start().await;
    node.configure(json!({ "redirectUrls": [BACK] })).await;
    node
}

fn at(page: &str, state: &str, challenge: &str) -> String {
    let bound = format!("code_challenge={challenge}&code_challenge_method=S256");
    format!("{page}?redirect_uri={BACK}&state={state}&{bound}")
}

#[tokio::test]
async fn a_link_signs_in_its_reader_in_any_browser() {
    let node = node_with_application().await;
    let alice = node.register_verified("alice").await;
    let mut stranger = Visitor::open(&node, &at("/ui/magic-link", "strangers", STRANGERS)).await;
    stranger.submit("/ui/magic-link/send", &[("email", &alice.email)]).await;
    let link = link_to(&node, "/ui/magic-link", &alice.email).await;
    let mut owner = Visitor::open(&node, &link).await;
    owner.submit("/ui/magic-link", &[]).await;
    owner.expect_heading("Your account");
    owner.expect_text("Continue to app.example.com");
    assert!(!owner.page.text.contains("strangers"), "{}", owner.page.text);
    owner.link("https://app.example.com/");
    // The application redirects them with its own state.
    owner.go_to(&at("/ui/sign-in", "own", CHALLENGE)).await;
    owner.expect_text("Continue as alice@example.com");
    let mut other_tab = owner.clone();
    owner.post_form("/ui/continue", &[]).await;
    let end = owner.redirect_target();
    let code = end.strip_prefix(&format!("{BACK}?code=")).and_then(|end| end.split_once('&'));
    let (code, rest) = code.unwrap_or_else(|| panic!("no code: {end}"));
    assert_eq!(rest, "state=own");
    let body = json!({ "code": code, "codeVerifier": VERIFIER });
    let exchanged = node.api.post("/auth/oauth/exchange", body).await.expect_ok(200);
    let session = Session::of(&node.api, exchanged.data());
    other_tab.submit("/ui/continue", &[]).await;
    assert_ne!(other_tab.redirect_target(), end, "each tab receives its own code");
    session.expect_active().await;
}

#[tokio::test]
async fn in_the_requesting_browser_a_link_returns_to_the_application() {
    let node = node_with_application().await;
    let alice = node.register_verified("alice").await;
    let mut own = Visitor::open(&node, &at("/ui/magic-link", "own", CHALLENGE)).await;
    own.submit("/ui/magic-link/send", &[("email", &alice.email)]).await;
    own.go_to(&link_to(&node, "/ui/magic-link", &alice.email).await).await;
    own.submit("/ui/magic-link", &[]).await;
    assert!(own.redirect_target().ends_with("&state=own"), "{}", own.page.text);
}

#[tokio::test]
async fn a_reset_requested_by_an_attacker_does_not_redirect_to_their_application() {
    let node = node_with_application().await;
    let alice = node.register("alice").await;
    let mut stranger = Visitor::open(&node, &at("/ui/forgot", "strangers", STRANGERS)).await;
    stranger.submit("/ui/forgot", &[("email", &alice.email)]).await;
    let mut owner = Visitor::open(&node, &link_to(&node, "/ui/reset", &alice.email).await).await;
    owner.submit("/ui/reset", &[("password", "Eight-loud-rivers-93!")]).await;
    owner.expect_heading("Your password has been changed");
    let sign_in = owner.link("/ui/sign-in");
    assert!(!sign_in.contains("strangers") && !sign_in.contains("challenge"), "{sign_in}");
    assert!(sign_in.contains("application="), "{sign_in}");
}
