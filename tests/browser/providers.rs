//! Login with a provider on the pages, and linking to an existing account.

use janua_tests::issuer::Issuer;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Session};
use reqwest::{Method, Url};
use serde_json::{Value, json};

const BACK: &str = "https://app.example.com/auth/callback";

/// Public URL of the server, independent of its real address.
const HERE: &str = "http://localhost:3000";

/// Starts an issuer, and a node with this issuer as the provider `acme`.
pub async fn scene() -> (Node, Issuer) {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("acme", Node::prepare()).start().await;
    node.configure(json!({ "redirectUrls": [BACK] })).await;
    (node, issuer)
}

fn alice() -> Value {
    json!({ "sub": "alice-1", "email": "alice@example.com", "email_verified": true })
}

/// Approves the login at the provider, and opens the callback page.
pub async fn wait_until_accepted(visitor: &mut Visitor, issuer: &Issuer, claims: &Value) -> String {
    let authorization_url: Url = visitor.redirect_target().parse().expect("an address");
    let back = issuer.approve(&authorization_url, claims).to_string();
    let request = visitor.request(Method::GET, back.strip_prefix(HERE).expect("it leads here"));
    visitor.receive(request).await;
    let page = visitor.page.header("location");
    page.strip_prefix(HERE).expect("it leads to a page of ours").to_owned()
}

#[tokio::test]
async fn a_provider_signs_a_user_in() {
    let (node, issuer) = scene().await;
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    visitor.expect_text("Continue with Acme");
    visitor.submit("/ui/provider", &[]).await;
    let page = wait_until_accepted(&mut visitor, &issuer, &alice()).await;
    visitor.go_to(&page).await;
    visitor.expect_heading("Your account");
    visitor.expect_text("You are signed in as alice@example.com.");
    visitor.go_to(&page).await;
    visitor.expect_heading("Something went wrong");
}

#[tokio::test]
async fn a_login_by_a_provider_ends_at_the_application() {
    let (node, issuer) = scene().await;
    let start = format!("/ui/sign-in?redirect_uri={BACK}&state=s1&lang=es");
    let mut visitor = Visitor::open(&node, &start).await;
    visitor.submit("/ui/provider", &[]).await;
    let page = wait_until_accepted(&mut visitor, &issuer, &alice()).await;
    visitor.go_to(&page).await;
    visitor.expect_heading("Has iniciado sesión");
    let end: Url = visitor.redirect_target().parse().expect("an address");
    let parameters: Vec<_> = end.query_pairs().into_owned().collect();
    assert_eq!(
        (parameters[0].0.as_str(), &parameters[1]),
        ("code", &("state".into(), "s1".into()))
    );
    let exchanged = node.api.post("/auth/oauth/exchange", json!({ "code": parameters[0].1 })).await;
    Session::of(&node.api, exchanged.expect_ok(200).data()).expect_active().await;
    visitor.expect_signed_in().await;
}

#[tokio::test]
async fn an_existing_account_is_linked_by_its_owner() {
    let (node, issuer) = scene().await;
    let owner = node.register("alice").await;
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    visitor.submit("/ui/provider", &[]).await;
    let unverified = json!({ "sub": "alice-1", "email": owner.email, "email_verified": false });
    let page = wait_until_accepted(&mut visitor, &issuer, &unverified).await;
    visitor.go_to(&page).await;
    visitor.expect_heading("You already have an account");
    let link = visitor.link("/ui/sign-in");
    assert!(link.contains("provider=acme"), "{link}");
    visitor.go_to(&link).await;
    visitor.submit("/ui/sign-in", &[("email", &owner.email), ("password", PASSWORD)]).await;
    visitor.expect_heading("Link Acme");
    visitor.expect_text("You are signed in as alice@example.com.");
    visitor.submit("/ui/link", &[]).await;
    let page = wait_until_accepted(&mut visitor, &issuer, &unverified).await;
    visitor.go_to(&page).await;
    visitor.expect_heading("Your account");
    visitor.expect_text("Account linked.");
    visitor.forget();
    visitor.go_to("/ui/sign-in").await;
    visitor.submit("/ui/provider", &[]).await;
    let page = wait_until_accepted(&mut visitor, &issuer, &unverified).await;
    visitor.go_to(&page).await;
    visitor.expect_text("You are signed in as alice@example.com.");
}

#[tokio::test]
async fn a_foreign_callback_url_signs_nobody_in() {
    let (node, issuer) = scene().await;
    let mut mallory = Visitor::open(&node, "/ui/sign-in").await;
    mallory.submit("/ui/provider", &[]).await;
    let page = wait_until_accepted(&mut mallory, &issuer, &alice()).await;
    let mut victim = Visitor::open(&node, "/ui/sign-in").await;
    victim.go_to(&page).await;
    assert_eq!(victim.page.status, 403);
    assert_eq!(victim.cookie("janua-session"), None);
    mallory.go_to(&page).await;
    mallory.expect_heading("Your account");
}

/// Returns the callback parameters, which anyone who sees the URL could post.
fn seen(back: &str) -> Value {
    let back: Url = back.parse().expect("an address");
    let parameters: Vec<_> = back.query_pairs().into_owned().collect();
    Value::Object(parameters.into_iter().map(|(name, value)| (name, value.into())).collect())
}

#[tokio::test]
async fn callback_parameters_are_useless_in_another_browser() {
    let (node, issuer) = scene().await;
    // The code of the provider.
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    visitor.submit("/ui/provider", &[]).await;
    let authorization_url: Url = visitor.redirect_target().parse().expect("an address");
    let stolen = seen(issuer.approve(&authorization_url, &alice()).as_str());
    let taken = node.api.post("/auth/oauth/acme/callback", stolen).await;
    taken.expect_error(401, "invalid_token");
    // Our code, which continues the login on the page.
    visitor.go_to("/ui/sign-in").await;
    visitor.submit("/ui/provider", &[]).await;
    let page = wait_until_accepted(&mut visitor, &issuer, &alice()).await;
    let code = seen(&format!("{HERE}{page}"))["code"].clone();
    let taken = node.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
    taken.expect_error(401, "invalid_token");
    visitor.go_to(&page).await;
    visitor.expect_heading("Something went wrong");
    assert_eq!(visitor.cookie("janua-session"), None);
}
