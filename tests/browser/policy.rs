//! Properties of every page: few resources, a strict content policy, and a fast response.

use std::time::{Duration, Instant};

use janua_tests::browser::parameter;
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Session};
use reqwest::{Method, Url};
use serde_json::json;

/// Pages without a session.
const PAGES: [&str; 14] = [
    "/ui/sign-in",
    "/ui/sign-in?login_hint=ada@example.com",
    "/ui/sign-up",
    "/ui/magic-link",
    "/ui/email-code",
    "/ui/magic-link?token=ml_1_x",
    "/ui/forgot",
    "/ui/reset?token=rst_1_x",
    "/ui/verify?token=evt_1_x",
    "/ui/setup?token=setup_1_x",
    "/ui/invitation?token=inv_1_x",
    "/ui/done/mail-sent",
    "/ui/done/signed-out",
    "/ui/sign-in?redirect_uri=https://nowhere.example",
];

/// Pages with a session.
const SIGNED_IN: [&str; 8] = [
    "/ui/account",
    "/ui/profile",
    "/ui/password",
    "/ui/authenticator",
    "/ui/passkeys",
    "/ui/identities",
    "/ui/data",
    "/ui/organizations",
];

const MAX_BYTES: usize = 50 * 1024;

const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; \
                      connect-src 'self'; form-action 'self'; base-uri 'none'; \
                      frame-ancestors 'none'";

/// Returns the resources of a page.
fn loaded(page: &str) -> Vec<String> {
    let sources = page.split(['"']).filter(|text| text.starts_with("/ui/assets/"));
    sources.map(str::to_owned).collect()
}

#[tokio::test]
async fn every_page_is_small_and_has_a_strict_policy() {
    let node = Node::start().await;
    let mut visitor = Visitor::open(&node, "/ui/sign-up").await;
    visitor.submit("/ui/sign-up", &[("email", "alice@example.com"), ("password", PASSWORD)]).await;
    for path in PAGES.iter().chain(&SIGNED_IN) {
        visitor.go_to(path).await;
        let page = visitor.page.clone();
        assert_eq!(page.header("content-security-policy"), POLICY, "{path}");
        assert_eq!(page.header("referrer-policy"), "no-referrer", "{path}");
        assert_eq!(page.header("x-frame-options"), "DENY", "{path}");
        assert_eq!(page.header("cache-control"), "no-store", "{path}");
        assert_eq!(page.header("content-type"), "text/html; charset=utf-8", "{path}");
        for inline in [" style=", "<style", " onclick=", "<script>", "javascript:"] {
            assert!(!page.text.contains(inline), "{path}: {inline}");
        }
        let mut bytes = page.text.len();
        let assets = loaded(&page.text);
        assert_eq!(assets.len(), 2, "{path}: {assets:?}");
        for asset in assets {
            bytes += node.api.get(&asset).await.text.len();
        }
        println!("{path}: {bytes} bytes with all that it loads, before compression");
        assert!(bytes < MAX_BYTES, "{path}: {bytes}");
    }
}

#[tokio::test]
async fn page_resources_are_immutable_and_compressed() {
    let node = Node::start().await;
    let page = node.api.get("/ui/sign-in").await;
    for path in loaded(&page.text) {
        let request = node.api.request(Method::GET, &path).header("Accept-Encoding", "gzip");
        let asset = answer(request).await;
        assert_eq!(asset.status, 200, "{path}");
        assert_eq!(asset.header("cache-control"), "public, max-age=31536000, immutable");
        assert_eq!(asset.header("content-encoding"), "gzip");
        // File name of another version, as requested during a rolling upgrade.
        let extension = path.rsplit_once('.').expect("an extension").1;
        let other = node.api.get(&format!("/ui/assets/pages-0000.{extension}")).await;
        assert_eq!((other.status, other.header("cache-control")), (200, "public, max-age=300"));
    }
    let unknown = node.api.get("/ui/assets/other-1.css").await;
    unknown.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn a_tenant_configures_the_look_of_its_pages() {
    let node = Node::start().await;
    let branding =
        json!({ "logoUrl": "https://cdn.example.com/a/logo.svg", "primaryColor": "#ffcc00" });
    node.configure(
        json!({ "mail": { "brand": "Acme <b>", "locale": "es" }, "branding": branding }),
    )
    .await;
    let visitor = Visitor::speaking("nl", &node, "/ui/sign-in").await;
    visitor.expect_text("<html lang=\"es\" dir=\"ltr\">");
    visitor.expect_text("para continuar en Acme &#60;b&#62;");
    visitor.expect_text("<img src=\"https://cdn.example.com/a/logo.svg\" alt=\"Acme &#60;b&#62;\"");
    let policy = visitor.page.header("content-security-policy");
    assert!(policy.contains("img-src data: https://cdn.example.com;"), "{policy}");
    visitor.expect_text("/ui/assets/theme-ffcc00.css");
    let theme = node.api.get("/ui/assets/theme-ffcc00.css").await;
    let colours =
        "--accent:var(--janua-accent,#ffcc00);--on-accent:var(--janua-on-accent,#000000);";
    assert!(theme.text.contains(colours), "{}", theme.text);
    assert!(!theme.text.contains("light-dark(#ffcc00"), "yellow on white cannot be read");
    let refused = node.try_configure(json!({ "branding": { "primaryColor": "red" } })).await;
    refused.expect_error(400, "validation_error");
}

#[tokio::test]
async fn a_stylesheet_follows_the_own_styles_and_opens_the_policy_only_for_its_origin() {
    let node = Node::start().await;
    let url = "https://cdn.example:8443/a/look.css";
    node.configure(json!({ "branding": { "stylesheetUrl": url, "primaryColor": "#ffcc00" } }))
        .await;
    let origin = "https://cdn.example:8443";
    let policy = POLICY.replace(
        "style-src 'self'; img-src data:;",
        &format!("style-src 'self' {origin}; font-src {origin}; img-src data: {origin};"),
    );
    for path in PAGES {
        let page = Visitor::open(&node, path).await.page;
        assert_eq!(page.header("content-security-policy"), policy, "{path}");
        assert_eq!(page.header("referrer-policy"), "no-referrer", "{path}");
        let (_, last) = page.text.rsplit_once("rel=\"stylesheet\" href=\"").expect("a stylesheet");
        assert!(last.starts_with(url), "{path}");
    }
    node.configure(json!({ "branding": { "stylesheetUrl": null } })).await;
    let page = Visitor::open(&node, PAGES[0]).await.page;
    assert_eq!(page.header("content-security-policy"), POLICY);
}

#[tokio::test]
async fn every_page_responds_immediately() {
    let node = Node::start().await;
    for path in PAGES {
        let mut times = Vec::new();
        for _ in 0..40 {
            let request = node.api.request(Method::GET, path).header("accept", "text/html");
            let started = Instant::now();
            // Measured at the head of the response, without the body.
            let answer = request.send().await.expect("an answer");
            times.push(started.elapsed());
            drop(answer);
        }
        times.sort_unstable();
        println!("{path}: first byte after {:?} (median)", times[times.len() / 2]);
        let quarter = times[times.len() / 4];
        assert!(quarter < Duration::from_millis(10), "{path}: {quarter:?}");
    }
}

#[tokio::test]
async fn a_missing_page_is_reported_as_html() {
    let node = Node::start().await;
    let mut visitor = Visitor::open(&node, "/ui/sign-in?tenant=ten_other").await;
    assert_eq!(visitor.page.status, 404);
    visitor.expect_heading("Page not found");
    visitor.go_to("/ui/done/nothing?lang=es").await;
    visitor.expect_heading("Página no encontrada");
    visitor.go_to("/ui/nothing").await;
    assert_eq!(visitor.page.status, 404);
    visitor.expect_heading("Page not found");
    // The address bar contains this path after a failed login with a passkey.
    visitor.go_to("/ui/sign-in/passkey").await;
    assert_eq!(visitor.page.status, 405);
    assert_eq!(visitor.page.header("allow"), "POST, OPTIONS");
    visitor.expect_heading("Page not found");
    // API clients receive the error envelope.
    node.api.get("/ui/done/nothing").await.expect_error(404, "resource_not_found");
    node.api.get("/ui/nothing").await.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn pages_ignore_the_host_header() {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("acme", Node::prepare()).start().await;
    let back = "https://app.example.com/auth/callback";
    node.configure(json!({ "redirectUrls": [back] })).await;
    let poisoned = |method: Method, path: &str| {
        let request = node.api.request(method, path).header("Accept", "text/html,*/*;q=0.8");
        request
            .header("Host", "evil.example")
            .header("X-Forwarded-Host", "evil.example")
            .header("X-Forwarded-Proto", "https")
            .header("X-Forwarded-Prefix", "//evil.example")
            .header("X-Original-URL", "//evil.example/")
            .header("X-Rewrite-URL", "//evil.example/")
            .header("Forwarded", "host=evil.example;proto=https")
            .header("Referer", "https://evil.example/")
    };
    let start = format!("/auth/oauth/acme?redirect_uri={back}");
    let others =
        ["/ui/account", "/ui/nowhere", "/docs", "/openapi.json", "//evil.example/ui/sign-in"];
    for path in PAGES.into_iter().chain(others).chain([start.as_str()]) {
        let page = answer(poisoned(Method::GET, path)).await;
        let text = format!("{:?} {}", page.headers, page.text);
        assert!(!text.contains("evil.example") || path.contains("evil"), "{path}: {text}");
        let location = page.header("location");
        let is_ours = location.is_empty()
            || location.starts_with("/ui/")
            || location.starts_with(issuer.base());
        assert!(is_ours, "{path}: {location}");
    }
    let authorization_url = answer(poisoned(Method::GET, &start)).await;
    let authorization_url: Url = authorization_url.header("location").parse().expect("a URL");
    let ours = "http://localhost:3000/auth/oauth/acme/callback";
    assert_eq!(parameter(&authorization_url, "redirect_uri"), ours);
}

#[tokio::test]
async fn user_input_is_escaped() {
    let node = Node::start().await;
    let html = "<script>alert(1)</script>\"onload='x'";
    node.configure(json!({ "mail": { "brand": html } })).await;
    let body = json!({ "email": "alice@example.com", "password": PASSWORD, "firstName": html });
    let registered = node.api.post("/auth/register", body).await.expect_ok(201);
    let session = Session::of(&node.api, registered.data());
    let (_, passkey) = session.register_passkey().await;
    let path = format!("/passkeys/{passkey}");
    let renamed = session.request(Method::PATCH, &path).json(&json!({ "name": html }));
    answer(renamed).await.expect_ok(200);
    let login = json!({ "email": "alice@example.com", "password": PASSWORD,
        "deviceInfo": { "userAgent": html } });
    node.api.post("/auth/login", login).await.expect_ok(200);
    for name in ["A\r\nSet-Cookie: a=b", "A\nB", "A\u{0}B"] {
        let refused = session.put("/users/me", json!({ "firstName": name })).await;
        refused.expect_error(400, "validation_error");
    }
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    let fields = [("email", "alice@example.com"), ("password", PASSWORD)];
    visitor.submit("/ui/sign-in", &fields).await;
    for path in SIGNED_IN.into_iter().chain(["/ui/sign-up", "/ui/forgot", "/ui/magic-link"]) {
        visitor.go_to(path).await;
        assert!(!visitor.page.text.contains("<script>alert"), "{path}: {}", visitor.page.text);
        assert!(!visitor.page.text.contains("onload='x'"), "{path}: {}", visitor.page.text);
    }
    // The form contains the typed values again, escaped as text.
    visitor.submit("/ui/magic-link/send", &[("email", html)]).await;
    assert_eq!(visitor.page.status, 400);
    visitor.expect_text("&#60;script&#62;alert(1)");
    assert!(!visitor.page.text.contains("<script>alert"), "{}", visitor.page.text);
}
