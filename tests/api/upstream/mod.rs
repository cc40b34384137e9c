//! Login with other providers.

mod accounts;
mod apple;
mod deviations;
mod exchange;
mod flows;
mod github;
mod google;
mod groups;
mod links;
mod microsoft;
mod native;
mod passkeys;
mod stored_tokens;
mod tampering;
mod tokens;

use janua_tests::browser::{location, parameter};
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::{Browser, Node, Response, Session};
use reqwest::{Method, Url};
use serde_json::{Value, json};

/// Redirect URI of the tenant's application.
const PAGE: &str = "https://app.example.com/auth/callback";

/// Public URL of the server in these tests.
const HERE: &str = "http://localhost:3000";

/// Starts an issuer, and a node with this issuer as the provider `acme`.
async fn scene() -> (Node, Issuer) {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("acme", Node::prepare()).start().await;
    configure(&node, json!({ "redirectUrls": [PAGE] })).await;
    (node, issuer)
}

/// Changes the settings of the tenant.
async fn configure(node: &Node, settings: Value) {
    let request = node.api.request(Method::PATCH, "/admin/tenants/default");
    let request = request.bearer_auth(node.keys().operator);
    answer(request.json(&json!({ "settings": settings }))).await.expect_ok(200);
}

/// Claims of Alice at the provider.
fn alice() -> Value {
    json!({
        "sub": "alice-1",
        "email": "alice@example.com",
        "email_verified": true,
        "given_name": "Alice",
        "family_name": "Liddell",
    })
}

/// Claims of another user with the same address.
fn changed(claims: &Value, changes: Value) -> Value {
    let mut claims = claims.clone();
    for (name, value) in changes.as_object().expect("an object") {
        claims[name] = value.clone();
    }
    claims
}

/// Starts a login with `acme`; returns the redirect to the provider.
async fn start_login(browser: &mut Browser) -> Url {
    start_login_with(browser, "acme").await
}

async fn start_login_with(browser: &mut Browser, provider: &str) -> Url {
    let path = format!("/auth/oauth/{provider}?redirect_uri={PAGE}&state=page-state");
    location(&browser.visit(&path).await)
}

/// Returns the callback parameters as JSON.
fn body(back: &Url) -> Value {
    json!({ "code": parameter(back, "code"), "state": parameter(back, "state") })
}

/// Posts the callback parameters.
async fn post_form(node: &Node, back: &Url) -> Response {
    node.api.post("/auth/oauth/acme/callback", body(back)).await
}

/// Signs in with these claims through a page that posts the callback parameters.
async fn sign_in(node: &Node, issuer: &Issuer, claims: &Value) -> Response {
    let mut browser = Browser::new(&node.api);
    let authorization_url = start_login(&mut browser).await;
    post_form(node, &issuer.approve(&authorization_url, claims)).await
}

/// Signs in successfully with these claims.
async fn session_of(node: &Node, issuer: &Issuer, claims: &Value) -> Session {
    let answer = sign_in(node, issuer, claims).await.expect_ok(200);
    Session::of(&node.api, answer.data())
}

/// Returns the linked providers of a user.
async fn identities(session: &Session) -> Vec<Value> {
    let answer = session.get("/users/me/identities").await.expect_ok(200);
    answer.data()["identities"].as_array().expect("a list").clone()
}
