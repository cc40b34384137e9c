//! Exchange of authorization codes after a completed login.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::secret::SecretHash;
use janua_tests::browser::{location, parameter};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Browser, Node, Response, Session, concurrently};
use reqwest::{Method, Url};
use serde_json::{Value, json};

use super::{PAGE, scene};

#[tokio::test]
async fn an_unknown_code_is_rejected() {
    let node = Node::start().await;
    for code in ["nonsense".to_owned(), format!("code_1_{}", "x".repeat(43))] {
        let answer = node.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
        answer.expect_error(401, "invalid_token");
    }
    node.api.post("/auth/oauth/exchange", json!({})).await.expect_error(400, "validation_error");
}

const VERIFIER: &str = "a-verifier-of-forty-three-letters-and-more-0123";

/// PKCE parameters of an application that exchanges the code itself (RFC 7636 §4.2).
fn challenge_of(verifier: &str) -> String {
    let digest = URL_SAFE_NO_PAD.encode(SecretHash::of(verifier).0);
    format!("code_challenge={digest}&code_challenge_method=S256")
}

/// Returns the URL of a page for the application's login, with its challenge.
fn page(path: &str) -> String {
    let challenge = challenge_of(VERIFIER);
    format!("{path}?redirect_uri={PAGE}&state=page-state&{challenge}")
}

/// Returns the code in the redirect to the application.
#[track_caller]
fn code_of(visitor: &Visitor) -> String {
    let landed: Url = visitor.redirect_target().parse().expect("a URL");
    assert_eq!(parameter(&landed, "state"), "page-state", "{landed}");
    assert_eq!(parameter(&landed, "code_challenge"), "", "{landed}");
    parameter(&landed, "code")
}

async fn exchange(node: &Node, code: &str, verifier: Option<&str>) -> Response {
    let mut body = json!({ "code": code });
    if let Some(verifier) = verifier {
        body["codeVerifier"] = verifier.into();
    }
    node.api.post("/auth/oauth/exchange", body).await
}

/// Exchanges the code with the verifier, and checks that it is valid only once.
async fn is_for_the_verifier(node: &Node, code: &str) {
    let entered = exchange(node, code, Some(VERIFIER)).await.expect_ok(200);
    Session::of(&node.api, entered.data()).expect_active().await;
    exchange(node, code, Some(VERIFIER)).await.expect_error(401, "token_used");
}

async fn sign_in_at(node: &Node, path: &str, email: &str) -> Visitor {
    let mut visitor = Visitor::open(node, path).await;
    visitor.submit("/ui/sign-in", &[("email", email), ("password", PASSWORD)]).await;
    visitor
}

#[tokio::test]
async fn a_code_with_a_challenge_requires_its_verifier() {
    let (node, _issuer) = scene().await;
    let alice = node.register("alice").await;
    let code = async || code_of(&sign_in_at(&node, &page("/ui/sign-in"), &alice.email).await);
    is_for_the_verifier(&node, &code().await).await;
    let other = VERIFIER.replace('a', "b");
    let long = "a".repeat(129);
    for wrong in [None, Some(other.as_str()), Some("short"), Some(""), Some(long.as_str())] {
        let code = code().await;
        exchange(&node, &code, wrong).await.expect_error(401, "invalid_token");
        // A wrong verifier invalidates the code.
        exchange(&node, &code, Some(VERIFIER)).await.expect_error(401, "token_used");
    }
    let sessions = alice.session.list().await;
    let applications = sessions.iter().filter(|session| session["browserSessionId"].is_string());
    assert_eq!(applications.count(), 1, "only the first code has started a session");
    let body = json!({ "code": code().await, "code_verifier": VERIFIER });
    node.api.post("/auth/oauth/exchange", body).await.expect_ok(200);
    let code = code().await;
    let answers = concurrently(16, |_| {
        let api = node.api.clone();
        let body = json!({ "code": code, "codeVerifier": VERIFIER });
        async move { api.post("/auth/oauth/exchange", body).await }
    });
    let answers = answers.await;
    assert_eq!(answers.iter().filter(|answer| answer.status == 200).count(), 1);
    assert!(answers.iter().all(|answer| [200, 401].contains(&answer.status)), "{answers:?}");
}

#[tokio::test]
async fn a_verifier_without_a_challenge_is_rejected() {
    let (node, _issuer) = scene().await;
    let alice = node.register("alice").await;
    let plain = format!("/ui/sign-in?redirect_uri={PAGE}&state=page-state");
    let code = async || code_of(&sign_in_at(&node, &plain, &alice.email).await);
    exchange(&node, &code().await, None).await.expect_ok(200);
    let code = code().await;
    exchange(&node, &code, Some(VERIFIER)).await.expect_error(401, "invalid_token");
    exchange(&node, &code, None).await.expect_error(401, "token_used");
}

#[tokio::test]
async fn only_the_challenge_method_s256_is_accepted() {
    let (node, _issuer) = scene().await;
    let digest = challenge_of(VERIFIER);
    let plain = format!("code_challenge={VERIFIER}&code_challenge_method=plain");
    let bare = digest.split('&').next().expect("a challenge").to_owned();
    let twice = format!("{digest}&{bare}");
    for wrong in [plain, bare, twice, "code_challenge_method=S256".into()] {
        for path in ["/ui/sign-in", "/ui/sign-up", "/ui/magic-link", "/auth/oauth/acme"] {
            let path = format!("{path}?redirect_uri={PAGE}&{wrong}");
            node.api.get(&path).await.expect_error(400, "validation_error");
        }
    }
}

#[tokio::test]
async fn a_challenge_is_kept_for_every_sign_in_method() {
    let (node, issuer) = scene().await;
    // Registration.
    let mut visitor = Visitor::open(&node, &page("/ui/sign-up")).await;
    let fields = [("email", "newcomer@example.com"), ("password", PASSWORD)];
    visitor.post_form("/ui/sign-up", &fields).await;
    is_for_the_verifier(&node, &code_of(&visitor)).await;
    // Verification link, which returns to the sign-in page.
    let link = node.mail_to("newcomer@example.com").await.link;
    assert!(link.contains(&challenge_of(VERIFIER)), "{link}");
    // Second factor.
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    let mut visitor = sign_in_at(&node, &page("/ui/sign-in"), &alice.email).await;
    visitor.post_form("/ui/mfa", &[("method", "totp"), ("code", &app.code().await)]).await;
    is_for_the_verifier(&node, &code_of(&visitor)).await;
    // Magic link in the same browser.
    let bob = node.register_verified("bob").await;
    let mut visitor = Visitor::open(&node, &page("/ui/magic-link")).await;
    visitor.submit("/ui/magic-link/send", &[("email", &bob.email)]).await;
    let link: Url = node.mail_to(&bob.email).await.link.parse().expect("a URL");
    let opened = format!("{}?{}", link.path(), link.query().unwrap_or_default());
    visitor.go_to(&opened).await;
    visitor.post_form("/ui/magic-link", &[]).await;
    is_for_the_verifier(&node, &code_of(&visitor)).await;
    // Provider login.
    let mut visitor = Visitor::open(&node, &page("/ui/sign-in")).await;
    visitor.post_form("/ui/provider", &[]).await;
    let authorization_url: Url = visitor.redirect_target().parse().expect("a URL");
    let mut back = issuer.approve(&authorization_url, &alice_at_acme());
    for _ in 0..2 {
        let path = format!("{}?{}", back.path(), back.query().unwrap_or_default());
        let request = visitor.request(Method::GET, &path);
        visitor.receive(request).await;
        if visitor.page.status == 302 {
            back = location(&visitor.page);
        }
    }
    is_for_the_verifier(&node, &code_of(&visitor)).await;
}

/// Signs in a user who exists only at the provider so far.
fn alice_at_acme() -> Value {
    json!({ "sub": "carol-1", "email": "carol@example.com", "email_verified": true })
}

#[tokio::test]
async fn a_provider_login_can_have_a_challenge() {
    let (node, issuer) = scene().await;
    let code = async |query: &str| {
        let mut browser = Browser::new(&node.api);
        let path = format!("/auth/oauth/acme?redirect_uri={PAGE}&state=s&{query}");
        let back = issuer.approve(&location(&browser.visit(&path).await), &alice_at_acme());
        let landed = location(&browser.asks(back.as_str()).await);
        assert_eq!(parameter(&landed, "state"), "s", "{landed}");
        parameter(&landed, "code")
    };
    let challenge = challenge_of(VERIFIER);
    is_for_the_verifier(&node, &code(&challenge).await).await;
    let stolen = code(&challenge).await;
    exchange(&node, &stolen, None).await.expect_error(401, "invalid_token");
    exchange(&node, &stolen, Some(VERIFIER)).await.expect_error(401, "token_used");
    exchange(&node, &code("").await, None).await.expect_ok(200);
}

#[tokio::test]
async fn a_page_that_posts_the_provider_code_sends_its_verifier() {
    let (node, issuer) = scene().await;
    let brings = async |query: &str, verifier: Option<&str>| {
        let mut browser = Browser::new(&node.api);
        let path = format!("/auth/oauth/acme?redirect_uri={PAGE}&state=s&{query}");
        let back = issuer.approve(&location(&browser.visit(&path).await), &alice_at_acme());
        let mut body =
            json!({ "code": parameter(&back, "code"), "state": parameter(&back, "state") });
        if let Some(verifier) = verifier {
            body["codeVerifier"] = verifier.into();
        }
        let complete_login =
            async || node.api.post("/auth/oauth/acme/callback", body.clone()).await;
        (complete_login().await, complete_login().await)
    };
    let challenge = challenge_of(VERIFIER);
    for wrong in [None, Some("another-verifier-of-forty-three-letters-and-more")] {
        let (first, second) = brings(&challenge, wrong).await;
        first.expect_error(401, "invalid_token");
        second.expect_error(401, "token_used");
    }
    brings("", Some(VERIFIER)).await.0.expect_error(401, "invalid_token");
    brings(&challenge, Some(VERIFIER)).await.0.expect_ok(200);
    brings("", None).await.0.expect_ok(200);
}
