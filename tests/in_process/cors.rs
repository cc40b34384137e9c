//! Tests of CORS: the tenant's rules apply to preflights and to actual requests.

use http::Request;
use http::request::Builder;
use serde_json::json;

use crate::support::{TestResponse, send, test_app};
use crate::test_server::{PASSWORD, TestServer, bearing};

const PAGE: &str = "https://app.example";

fn from(request: Builder, origin: &str) -> Builder {
    request.header("origin", origin)
}

/// Creates the preflight for a request with these headers.
fn preflight(origin: &str, headers: &str) -> Builder {
    from(Request::options("/users/me"), origin)
        .header("access-control-request-method", "PUT")
        .header("access-control-request-headers", headers)
}

#[track_caller]
fn expect_preflight(answer: &TestResponse, origin: &str) {
    assert_eq!(answer.status, 204);
    assert_eq!(answer.header("access-control-allow-origin"), origin);
    assert_eq!(answer.header("access-control-allow-methods"), "GET, PUT, DELETE, HEAD, OPTIONS");
    assert!(answer.header("access-control-allow-headers").contains("x-api-key"));
}

#[track_caller]
fn expect_no_cors_headers(answer: &TestResponse) {
    for header in ["origin", "methods", "headers", "credentials"] {
        assert_eq!(answer.header(&format!("access-control-allow-{header}")), "");
    }
}

async fn allow_origins(server: &TestServer, origins: serde_json::Value) {
    tenant_allows(server, "default", origins).await;
}

async fn tenant_allows(server: &TestServer, id: &str, origins: serde_json::Value) {
    let path = format!("/admin/tenants/{id}");
    let request = bearing(Request::patch(path), &server.operator);
    let body = json!({ "settings": { "allowedOrigins": origins } });
    assert_eq!(server.send(request, &body).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_of_allowed_origins_read_the_answers() {
    let server = TestServer::new().await;
    allow_origins(&server, json!([PAGE])).await;
    let allowed = send(&server.app, preflight(PAGE, "authorization"), "").await;
    expect_preflight(&allowed, PAGE);
    assert_eq!(allowed.header("access-control-allow-credentials"), "true");
    assert!(allowed.header("access-control-allow-headers").contains("authorization"));
    assert!(allowed.header("vary").contains("origin"));
    let foreign = send(&server.app, preflight("https://evil.example", "content-type"), "").await;
    expect_no_cors_headers(&foreign);
    let refused = send(&server.app, from(Request::get("/users/me"), PAGE), "").await;
    refused.expect_error(401, "authentication_required");
    assert_eq!(refused.header("access-control-allow-origin"), PAGE);
    assert!(refused.header("access-control-expose-headers").contains("x-ratelimit-reset"));
    assert!(refused.header("access-control-expose-headers").contains("date"));
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_default_tenant_every_preflight_is_accepted() {
    let server = TestServer::with(|settings| settings.default_tenant = None).await;
    allow_origins(&server, json!([PAGE])).await;
    for origin in [PAGE, "https://evil.example"] {
        let asked = send(&server.app, preflight(origin, "content-type, X-API-Key"), "").await;
        expect_preflight(&asked, origin);
        assert_eq!(asked.header("access-control-allow-credentials"), "");
    }
    let call = |origin| {
        from(Request::get("/users/me"), origin).header("x-api-key", server.publishable.as_str())
    };
    let page = send(&server.app, call(PAGE), "").await;
    assert_eq!(page.header("access-control-allow-origin"), PAGE);
    expect_no_cors_headers(&send(&server.app, call("https://evil.example"), "").await);
    let nameless = send(&server.app, from(Request::get("/users/me"), PAGE), "").await;
    expect_no_cors_headers(&nameless);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_preflight_with_a_tenant_header_ignores_the_default_tenant() {
    let server = TestServer::new().await;
    allow_origins(&server, json!([PAGE])).await;
    for headers in ["x-api-key", "content-type,X-Tenant-ID", "authorization"] {
        let asked = send(&server.app, preflight("https://other.example", headers), "").await;
        expect_preflight(&asked, "https://other.example");
        assert_eq!(asked.header("access-control-allow-credentials"), "");
    }
    let named = preflight("https://other.example", "x-api-key").header("x-tenant-id", "default");
    expect_no_cors_headers(&send(&server.app, named, "").await);
    let call = from(Request::get("/users/me"), "https://other.example");
    let call = call.header("x-api-key", server.publishable.as_str());
    expect_no_cors_headers(&send(&server.app, call, "").await);
}

/// Creates a second tenant with the origin `https://acme.example` and one user. Returns the data of
/// the user's login.
async fn acme(server: &TestServer) -> serde_json::Value {
    let request = bearing(Request::post("/admin/tenants"), &server.operator);
    let made = server.send(request, &json!({ "id": "acme", "slug": "acme" })).await;
    assert_eq!(made.status, 201, "{made:?}");
    tenant_allows(server, "acme", json!(["https://acme.example"])).await;
    let request = Request::post("/auth/register").header("x-tenant-id", "acme");
    let body = json!({ "email": "user@example.com", "password": PASSWORD });
    let registered = server.send(request, &body).await;
    assert_eq!(registered.status, 201, "{registered:?}");
    registered.json()["data"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_token_in_a_body_names_the_tenant_whose_pages_may_read() {
    let server = TestServer::new().await;
    allow_origins(&server, json!([PAGE])).await;
    let session = acme(&server).await["session"].clone();
    let asks = |path: &str| {
        from(Request::options(path), "https://acme.example")
            .header("access-control-request-method", "POST")
            .header("access-control-request-headers", "content-type")
    };
    for path in ["/auth/refresh", "/auth/logout", "/auth/oauth/exchange", "/auth/login/mfa"] {
        let asked = send(&server.app, asks(path), "").await;
        assert_eq!(asked.header("access-control-allow-origin"), "https://acme.example", "{path}");
        assert_eq!(asked.header("access-control-allow-credentials"), "", "{path}");
    }
    expect_no_cors_headers(&send(&server.app, asks("/auth/login"), "").await);
    let body = json!({ "refreshToken": session["refreshToken"] });
    let refresh = |origin| from(Request::post("/auth/refresh"), origin);
    let foreign = server.send(refresh(PAGE), &body).await;
    assert_eq!(foreign.status, 200, "{foreign:?}");
    expect_no_cors_headers(&foreign);
    let own = server.send(refresh("https://acme.example"), &body).await;
    assert_eq!(own.header("access-control-allow-origin"), "https://acme.example");
    let token = session["accessToken"].as_str().unwrap();
    let me = from(Request::get("/users/me"), "https://acme.example");
    let me = send(&server.app, bearing(me, token), "").await;
    assert_eq!(me.header("access-control-allow-origin"), "https://acme.example");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_page_may_read_the_public_keys_of_a_tenant() {
    let server = TestServer::new().await;
    allow_origins(&server, json!([PAGE])).await;
    let path = "/tenants/default/.well-known/jwks.json";
    for request in [Request::get(path), from(Request::get(path), "https://any.example")] {
        let keys = send(&server.app, request, "").await;
        assert_eq!(keys.header("access-control-allow-origin"), "*");
        assert_eq!(keys.header("access-control-allow-credentials"), "");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_other_origin_may_read_hosted_pages() {
    let server = TestServer::new().await;
    allow_origins(&server, json!([PAGE])).await;
    let page = send(&server.app, from(Request::get("/ui/sign-in"), PAGE), "").await;
    assert_eq!(page.status, 200);
    expect_no_cors_headers(&page);
    let asks = from(Request::options("/ui/sign-in"), PAGE);
    let asks = asks.header("access-control-request-method", "POST");
    expect_no_cors_headers(&send(&server.app, asks, "").await);
}

#[tokio::test]
async fn a_foreign_request_without_cors_counts_in_no_limit() {
    let app = test_app(|settings| {
        settings.rates.authentication = "2/hour".parse().unwrap();
        settings.rates.api = "10/hour".parse().unwrap();
    });
    let fetch = async |request: Builder, site: &str, mode: &str| {
        let request = request.header("sec-fetch-dest", "empty").header("sec-fetch-site", site);
        send(&app, request.header("sec-fetch-mode", mode), "").await.status
    };
    for site in ["cross-site", "same-site"].repeat(10) {
        assert_eq!(fetch(Request::post("/notes"), site, "no-cors").await, 400);
        assert_eq!(fetch(Request::get("/notes"), site, "no-cors").await, 400);
    }
    assert_eq!(fetch(Request::get("/notes"), "same-origin", "no-cors").await, 200);
    assert_eq!(fetch(Request::get("/notes"), "cross-site", "cors").await, 200);
}

#[tokio::test]
async fn a_foreign_frame_uses_up_no_login_attempt_of_its_visitor() {
    let app = test_app(|settings| settings.rates.authentication = "2/hour".parse().unwrap());
    let foreign = || Request::get("/notes").header("sec-fetch-site", "cross-site");
    for status in [200, 200, 429] {
        let frame = foreign().header("sec-fetch-dest", "iframe");
        assert_eq!(send(&app, frame, "").await.status, status);
    }
    let non_ascii = foreign().header("content-type", b"text/plain;a=\xe9".as_slice());
    assert_eq!(send(&app, non_ascii, "").await.status, 429);
    // A request that can carry a password gains nothing by claiming a foreign origin.
    let json = || foreign().header("content-type", "application/json");
    assert_eq!(send(&app, Request::get("/notes"), "").await.status, 200);
    assert_eq!(send(&app, json(), "").await.status, 200);
    assert_eq!(send(&app, json(), "").await.status, 429);
}
