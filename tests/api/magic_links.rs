//! Login with a magic link.

use janua_tests::node::answer;
use janua_tests::response::{has_exactly, unix_seconds};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response, Session, concurrently};
use reqwest::Method;
use serde_json::{Value, json};

const PAGE: &str = "https://app.example.com/auth/callback";

async fn send(node: &Node, body: Value) -> Response {
    node.api.post("/auth/magic-link/send", body).await
}

/// Requests a link for an address; returns its token.
async fn link_to(node: &Node, email: &str) -> String {
    send(node, json!({ "email": email })).await.expect_ok(200);
    node.mail_to(email).await.token()
}

async fn follow(node: &Node, token: &str) -> Response {
    node.api.get(&format!("/auth/magic-link/verify?token={token}")).await
}

async fn post_form(node: &Node, body: Value) -> Response {
    node.api.post("/auth/magic-link/verify", body).await
}

/// Starts a node whose tenant allows one redirect URI.
async fn with_a_page() -> Node {
    let node = Node::start().await;
    node.configure(json!({ "redirectUrls": [PAGE, "http://localhost:5173/back"] })).await;
    node
}

#[tokio::test]
async fn a_magic_link_is_single_use() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let sent = send(&node, json!({ "email": alice.email, "expiresIn": 3600 })).await.expect_ok(200);
    has_exactly(sent.data(), &["linkId", "expiresAt"]);
    assert!(sent.text_of("linkId").starts_with("ml_"));
    let token = node.mail_to(&alice.email).await.token();
    assert!(token.starts_with("ml_") && token != sent.text_of("linkId"));
    let answer = follow(&node, &token).await.expect_ok(200);
    has_exactly(answer.data(), &["user", "session", "deviceToken", "passwordRemoved"]);
    has_exactly(&answer.data()["user"], &["id", "email"]);
    has_exactly(&answer.data()["session"], &["accessToken", "refreshToken", "expiresAt"]);
    assert_eq!(answer.text_of("user.id"), alice.id);
    assert_eq!(answer.header("cache-control"), "no-store");
    let session = Session::of(&node.api, answer.data());
    session.expect_active().await;
    assert_eq!(session.me().await.data()["emailVerified"], true, "the mail was read");
    follow(&node, &token).await.expect_error(401, "token_used");
    post_form(&node, json!({ "token": token })).await.expect_error(401, "token_used");
}

#[tokio::test]
async fn a_link_expires_after_the_requested_time() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    for (given, seconds) in [(None, 900), (Some(60), 60), (Some(86_400), 86_400)] {
        let body = json!({ "email": alice.email, "expiresIn": given });
        let sent = send(&node, body).await.expect_ok(200);
        let life = unix_seconds(&sent.data()["expiresAt"]) - time(&node, seconds as usize).await;
        assert!((seconds - 5..=seconds + 1).contains(&life), "{life} s instead of {seconds}");
    }
    for wrong in [json!(59), json!(86_401), json!(-1), json!("1h"), json!(60.5)] {
        let body = json!({ "email": alice.email, "expiresIn": wrong });
        let refused = send(&node, body).await.expect_error(400, "validation_error");
        assert!(refused.fields_at_fault().contains("expiresIn"), "{}", refused.text);
    }
}

/// Returns the time of the node from a response.
async fn time(node: &Node, name: usize) -> i64 {
    let answer = node.api.registration(&format!("clock-{name}@example.com"), PASSWORD).await;
    unix_seconds(&answer.expect_ok(201).data()["user"]["createdAt"])
}

#[tokio::test]
async fn an_unknown_address_gets_the_same_answer_and_an_account_only_where_it_may() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let known = send(&node, json!({ "email": alice.email })).await.expect_ok(200);
    let unknown = send(&node, json!({ "email": "new@example.com" })).await.expect_ok(200);
    has_exactly(unknown.data(), &["linkId", "expiresAt"]);
    assert_eq!(known.data()["expiresAt"].as_str().map(str::len), Some(20));
    assert!(node.mails_to("new@example.com").await.is_empty());
    node.configure(json!({ "magicLinkSignup": true })).await;
    let token = link_to(&node, "new@example.com").await;
    let answer = follow(&node, &token).await.expect_ok(200);
    let session = Session::of(&node.api, answer.data());
    let me = session.me().await.expect_ok(200);
    assert_eq!(me.data()["email"], "new@example.com");
    assert_eq!(me.data()["emailVerified"], true);
    node.api.login("new@example.com", PASSWORD).await.expect_error(401, "invalid_credentials");
    node.configure(json!({ "registration": "closed" })).await;
    send(&node, json!({ "email": "other@example.com" })).await.expect_ok(200);
    assert!(node.mails_to("other@example.com").await.is_empty());
}

#[tokio::test]
async fn opening_the_link_does_not_consume_it() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    send(&node, json!({ "email": alice.email })).await.expect_ok(200);
    let mail = node.mail_to(&alice.email).await;
    let (_, path) = mail.link.split_once("localhost:3000").expect("the public URL");
    assert!(path.starts_with("/ui/magic-link?token=ml_"), "{path}");
    for method in [Method::GET, Method::HEAD] {
        let looked = node.api.request(method, path).send().await.expect("an answer");
        assert!(looked.status().as_u16() < 500);
    }
    post_form(&node, json!({ "token": mail.token() })).await.expect_ok(200);
}

#[tokio::test]
async fn a_redirect_contains_a_code_and_no_token() {
    let node = with_a_page().await;
    let alice = node.register("alice").await;
    let token = link_to(&node, &alice.email).await;
    let path = format!("/auth/magic-link/verify?token={token}&redirect_uri={PAGE}");
    let redirected = node.api.get(&path).await;
    assert_eq!(redirected.status, 302, "{}", redirected.text);
    let (page, code) = redirected.header("location").split_once("?code=").expect("a code");
    assert_eq!(page, PAGE);
    assert!(code.starts_with("code_"), "{code}");
    assert_eq!(redirected.header("cache-control"), "no-store");
    assert_eq!(redirected.header("referrer-policy"), "no-referrer");
    let exchange = async || node.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
    let answer = exchange().await.expect_ok(200);
    assert_eq!(answer.text_of("user.id"), alice.id);
    Session::of(&node.api, answer.data()).expect_active().await;
    exchange().await.expect_error(401, "token_used");
    node.api.get(&path).await.expect_error(401, "token_used");
}

#[tokio::test]
async fn a_link_redirects_to_the_requested_page() {
    let node = with_a_page().await;
    let alice = node.register("alice").await;
    send(&node, json!({ "email": alice.email, "redirectUrl": PAGE })).await.expect_ok(200);
    let mail = node.mail_to(&alice.email).await;
    let encoded = "redirect_uri=https%3A%2F%2Fapp.example.com%2Fauth%2Fcallback";
    assert!(mail.link.contains(encoded), "{}", mail.link);
    let answer = post_form(&node, json!({ "token": mail.token() })).await.expect_ok(200);
    has_exactly(answer.data(), &["redirectTo"]);
    let url = answer.text_of("redirectTo");
    let code = url.strip_prefix(&format!("{PAGE}?code=")).expect("the page with a code");
    let answer =
        node.api.post("/auth/oauth/exchange", json!({ "code": code })).await.expect_ok(200);
    Session::of(&node.api, answer.data()).expect_active().await;
}

#[tokio::test]
async fn an_unlisted_redirect_uri_gets_no_link() {
    let node = with_a_page().await;
    let alice = node.register("alice").await;
    let token = link_to(&node, &alice.email).await;
    for page in [
        "//evil.example",
        "/\\evil.example",
        "https://evil.example/auth/callback",
        "https://app.example.com@evil.example/auth/callback",
        "https://user:password@app.example.com/auth/callback",
        "https://app.example.com:8443/auth/callback",
        "http://app.example.com/auth/callback",
        "https://app.example.com/auth/callback/../x",
        "https://app.example.com/auth/callback/more",
        "https://app.example.com/auth",
        "https://app.example.com/auth/call\tback",
        "https://app.example.com\\@evil.example/auth/callback",
        "https://app.example.com.evil.example/auth/callback",
        "javascript:alert(1)",
        "data:text/html,x",
        "http://localhost:5174/elsewhere",
        "",
    ] {
        let body = json!({ "email": alice.email, "redirectUrl": page });
        let refused = send(&node, body).await.expect_error(400, "validation_error");
        assert!(refused.fields_at_fault().contains("redirectUrl"), "{page:?}: {}", refused.text);
        let encoded: String = page.bytes().map(|byte| format!("%{byte:02x}")).collect();
        let path = format!("/auth/magic-link/verify?token={token}&redirect_uri={encoded}");
        let refused = node.api.get(&path).await.expect_error(400, "validation_error");
        assert!(refused.fields_at_fault().contains("redirect_uri"), "{page:?}: {}", refused.text);
        let body = json!({ "token": token, "redirectUri": page });
        post_form(&node, body).await.expect_error(400, "validation_error");
    }
    follow(&node, &token).await.expect_ok(200);
}

#[tokio::test]
async fn of_many_at_once_one_logs_in() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let token = link_to(&node, &alice.email).await;
    let answers = concurrently(64, |number| {
        let api = node.api.clone();
        let token = token.clone();
        async move {
            match number % 2 {
                0 => api.get(&format!("/auth/magic-link/verify?token={token}")).await,
                _ => api.post("/auth/magic-link/verify", json!({ "token": token })).await,
            }
        }
    });
    let (yes, no): (Vec<_>, Vec<_>) =
        answers.await.into_iter().partition(|answer| answer.status == 200);
    assert_eq!((yes.len(), no.len()), (1, 63));
    no.into_iter().for_each(|answer| drop(answer.expect_error(401, "token_used")));
    let session = Session::of(&node.api, yes[0].data());
    assert_eq!(session.list().await.len(), 1, "the session of registration ended with it");
}

#[tokio::test]
async fn a_password_change_invalidates_links() {
    let node = Node::start().await;
    let mut alice = node.register("alice").await;
    let token = link_to(&node, &alice.email).await;
    alice.change_password("A-second-river-41!").await;
    follow(&node, &token).await.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn a_verified_user_keeps_password_and_sessions() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let token = node.mail_to(&alice.email).await.token();
    alice.session.post("/auth/verify-email", json!({ "token": token })).await.expect_ok(200);
    let token = link_to(&node, &alice.email).await;
    follow(&node, &token).await.expect_ok(200);
    alice.session.expect_active().await;
    alice.log_in().await;
}

#[tokio::test]
async fn a_link_logs_in_while_wrong_passwords_have_locked_the_account() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    for _ in 0..5 {
        alice.guess("Wrong-river-11!").await.expect_error(401, "invalid_credentials");
    }
    alice.guess(PASSWORD).await.expect_error(423, "account_locked");
    let token = link_to(&node, &alice.email).await;
    follow(&node, &token).await.expect_ok(200);
}

#[tokio::test]
async fn an_address_gets_five_links_an_hour_as_shipped_known_or_not() {
    let node = Node::with("limits.magic_link", "5/hour").start().await;
    let alice = node.register("alice").await;
    for email in [alice.email.as_str(), "nobody@example.com"] {
        for left in (0..5).rev() {
            let answer = send(&node, json!({ "email": email })).await.expect_ok(200);
            assert_eq!(answer.header("x-ratelimit-bucket"), "magic_link");
            assert_eq!(answer.header("x-ratelimit-remaining"), left.to_string());
        }
        let refused = send(&node, json!({ "email": email })).await;
        let refused = refused.expect_error(429, "rate_limit_exceeded");
        assert_eq!(refused.header("x-ratelimit-bucket"), "magic_link");
        assert!(!refused.header("retry-after").is_empty());
    }
}

#[tokio::test]
async fn the_same_request_twice_is_answered_the_same() {
    let node = with_a_page().await;
    let alice = node.register("alice").await;
    let twice = async |path: &str, key: &str, body: Value| {
        let send = async || {
            let request = node.api.request(Method::POST, path).header("Idempotency-Key", key);
            answer(request.json(&body)).await.expect_ok(200)
        };
        let first = send().await;
        let mut second = send().await;
        // Two signatures of the same data differ (FIPS 186-5 §6.3).
        if let Some(token) = second.body.pointer_mut("/data/session/accessToken") {
            *token = first.data()["session"]["accessToken"].clone();
        }
        assert_eq!(first.body, second.body, "{path}");
        first
    };
    twice("/auth/magic-link/send", "send", json!({ "email": alice.email })).await;
    assert_eq!(node.mails_to(&alice.email).await.len(), 2, "one of registration, one of these");
    let token = node.mail_to(&alice.email).await.token();
    twice("/auth/magic-link/verify", "enter", json!({ "token": token })).await;
    let token = link_to(&node, &alice.email).await;
    let body = json!({ "token": token, "redirectUri": PAGE });
    let left = twice("/auth/magic-link/verify", "leave", body).await;
    assert!(left.text_of("redirectTo").starts_with(PAGE));
}

#[tokio::test]
async fn a_head_request_does_not_consume_a_link() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let token = link_to(&node, &alice.email).await;
    let path = format!("/auth/magic-link/verify?token={token}");
    let head = answer(node.api.request(Method::HEAD, &path)).await;
    assert_eq!((head.status, head.header("allow")), (405, "GET, POST, OPTIONS"));
    follow(&node, &token).await.expect_ok(200);
}

#[tokio::test]
async fn a_link_requires_the_second_factor() {
    let node = Node::start().await;
    // The address was never verified, but the second factor remains required.
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    alice.session.register_passkey().await;
    let token = link_to(&node, &alice.email).await;
    let mfa_challenge = follow(&node, &token).await.expect_ok(200);
    has_exactly(mfa_challenge.data(), &["user", "requiresMfa", "tempToken", "mfaMethods"]);
    assert_eq!(mfa_challenge.data()["mfaMethods"], json!(["totp", "backup_code", "passkey"]));
    let temp_token = mfa_challenge.text_of("tempToken");
    let entered = node.api.send_code(&temp_token, &app.code().await).await.expect_ok(200);
    Session::of(&node.api, entered.data()).expect_active().await;
    alice.session.expect_revoked().await;
}

#[tokio::test]
async fn a_password_change_invalidates_the_code_of_a_login() {
    let node = with_a_page().await;
    let alice = node.register("alice").await;
    let token = node.mail_to(&alice.email).await.token();
    alice.session.post("/auth/verify-email", json!({ "token": token })).await.expect_ok(200);
    let token = link_to(&node, &alice.email).await;
    let body = json!({ "token": token, "redirectUri": PAGE });
    let led = post_form(&node, body).await.expect_ok(200).text_of("redirectTo");
    let (_, code) = led.split_once("?code=").expect("a code");
    node.api.post("/auth/password/forgot", json!({ "email": alice.email })).await.expect_ok(200);
    let token = node.mail_to(&alice.email).await.token();
    let body = json!({ "token": token, "newPassword": "A-second-river-41!" });
    node.api.post("/auth/password/reset", body).await.expect_ok(200);
    let exchanged = node.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
    exchanged.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn a_code_from_a_link_requires_its_verifier() {
    // RFC 7636, appendix B.
    let verifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
    let challenge = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
    let node = with_a_page().await;
    let alice = node.register("alice").await;
    let code_in = |address: &str| address.split_once("?code=").expect("a code").1.to_owned();
    let mut codes = Vec::new();
    for _ in 0..2 {
        let token = link_to(&node, &alice.email).await;
        let body = json!({ "token": token, "redirectUri": PAGE, "codeChallenge": challenge,
            "codeChallengeMethod": "S256" });
        codes.push(code_in(&post_form(&node, body).await.expect_ok(200).text_of("redirectTo")));
        let token = link_to(&node, &alice.email).await;
        let bound = format!("code_challenge={challenge}&code_challenge_method=S256");
        let path = format!("/auth/magic-link/verify?token={token}&redirect_uri={PAGE}&{bound}");
        let led = node.api.get(&path).await;
        assert_eq!(led.status, 302, "{}", led.text);
        codes.push(code_in(led.header("location")));
    }
    for (number, code) in codes.into_iter().enumerate() {
        if number < 2 {
            let stolen = node.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
            stolen.expect_error(401, "invalid_token");
        } else {
            let body = json!({ "code": code, "codeVerifier": verifier });
            let exchanged = node.api.post("/auth/oauth/exchange", body).await.expect_ok(200);
            Session::of(&node.api, exchanged.data()).expect_active().await;
        }
    }
    let body = json!({ "token": "ml_1_x", "redirectUri": PAGE, "codeChallenge": challenge });
    post_form(&node, body).await.expect_error(400, "validation_error");
}

#[tokio::test]
async fn a_stranger_who_uses_up_the_limit_of_an_address_does_not_stop_its_devices() {
    let node = Node::with("limits.magic_link", "2/hour").with("limits.password_reset", "1/hour");
    let node = node.start().await;
    let alice = node.register("alice").await;
    let stranger = node.register("mallory").await;
    let token_of = async |email| node.api.login(email, PASSWORD).await.text_of("deviceToken");
    let own = token_of(&alice.email).await;
    let foreign = token_of(&stranger.email).await;
    let paths = ["/auth/magic-link/send", "/auth/email-code/send", "/auth/password/forgot"];
    for (token, status) in [(&foreign, 200), (&foreign, 429), (&own, 200), (&own, 429)] {
        for path in paths {
            let body = json!({ "email": alice.email, "deviceToken": token });
            node.api.post(path, body).await.expect_http(status);
        }
    }
}
