//! Redirects between the hosts of a tenant, and the hosts that serve pages.

use http::Request;
use serde_json::{Value, json};

use crate::support::{TestResponse, send};
use crate::test_server::{PASSWORD, TestServer, bearing, token};

/// Starts a server whose tenant `acme` has the host `a.example`.
async fn start() -> TestServer {
    let server = TestServer::new().await;
    create_acme(&server).await;
    change(&server, "acme", json!({ "publicUrl": "https://a.example" })).await;
    server
}

async fn create_acme(server: &TestServer) {
    let request = bearing(Request::post("/admin/tenants"), &server.operator);
    assert_eq!(server.send(request, &json!({ "id": "acme", "slug": "acme" })).await.status, 201);
}

async fn change(server: &TestServer, tenant: &str, body: Value) -> Value {
    let request = bearing(Request::patch(format!("/admin/tenants/{tenant}")), &server.operator);
    let response = server.send(request, &body).await;
    assert_eq!(response.status, 200, "{response:?}");
    response.json()["data"].take()
}

async fn visit(server: &TestServer, host: &str, path: &str) -> TestResponse {
    send(&server.app, Request::get(path).header("host", host), "").await
}

#[tokio::test]
async fn a_proxy_that_replaces_the_host_leads_to_a_page_with_the_cause() {
    let server = start().await;
    let first = "/ui/sign-in?tenant=acme";
    let mut path = first.to_owned();
    for _ in 0..4 {
        let redirect = visit(&server, "localhost:3000", &path).await;
        path = redirect.header("location").strip_prefix("https://a.example").unwrap().into();
    }
    let page = visit(&server, "localhost:3000", &path).await;
    assert_eq!(page.status, 421);
    let text = String::from_utf8_lossy(&page.body);
    assert!(
        text.contains("may be replacing the Host header") && text.contains("stylesheet"),
        "{text}"
    );

    // A visitor who only repeats a link still arrives.
    assert_eq!(visit(&server, "localhost:3000", first).await.status, 302);
    assert_eq!(visit(&server, "a.example", &path).await.status, 200);
}

#[tokio::test]
async fn no_page_is_served_if_a_proxy_reports_the_host_of_another_tenant() {
    let server = start().await;
    change(&server, "acme", json!({ "publicUrl": "https://b.example" })).await;
    for (host, header, value, status) in [
        ("localhost:3000", "x-forwarded-host", "b.example", 421),
        ("localhost:3000", "x-forwarded-host", "A.example:443, inner", 421),
        ("localhost:3000", "forwarded", r#"for=192.0.2.1;Host="b.example:443", host=inner"#, 421),
        ("localhost:3000", "x-forwarded-host", "localhost:3000", 200),
        ("localhost:3000", "forwarded", "for=b.example", 200),
        ("B.example:443", "x-forwarded-host", "b.example", 200),
        ("b.example", "x-forwarded-host", "a.example", 200),
    ] {
        let request = Request::get("/ui/sign-in").header("host", host).header(header, value);
        assert_eq!(send(&server.app, request, "").await.status, status, "{host}: {value}");
    }
    for (request, status) in [
        (Request::post("/ui/sign-in"), 421),
        (Request::post("/auth/login"), 421),
        (Request::get("/.well-known/jwks.json"), 421),
        (Request::get("/tenants/acme/.well-known/jwks.json"), 200),
    ] {
        let request = request.header("host", "localhost").header("x-forwarded-host", "b.example");
        assert_eq!(send(&server.app, request, "").await.status, status);
    }
}

#[tokio::test]
async fn with_several_tenants_only_a_known_host_serves_pages() {
    let server = TestServer::new().await;
    assert_eq!(visit(&server, "janua:3000", "/ui/sign-in").await.status, 200);

    create_acme(&server).await;
    for url in ["https://released.example", "https://a.example"] {
        change(&server, "acme", json!({ "publicUrl": url })).await;
    }
    change(&server, "acme", json!({ "releaseHost": "released.example" })).await;
    for host in ["released.example", "janua:3000", "10.0.0.5:3000"] {
        for request in [
            Request::get("/ui/sign-in"),
            Request::post("/ui/sign-in"),
            Request::get("/ui/sign-in?tenant=acme"),
            Request::get("/tenants/default/oauth/authorize"),
            Request::get("/auth/oauth/google"),
        ] {
            let page = send(&server.app, request.header("host", host), "").await;
            let text = String::from_utf8_lossy(&page.body);
            assert_eq!(page.status, 421, "{host}: {text}");
            assert!(text.contains("proxy_set_header Host"), "{text}");
        }
    }
    for host in ["A.example.:443", "localhost:3000", "127.0.0.1:3001", "[::1]:3001"] {
        assert_eq!(visit(&server, host, "/ui/sign-in").await.status, 200, "{host}");
    }
    // Backends and probes use internal names.
    for path in ["/health/live", "/.well-known/jwks.json", "/tenants/default/saml/metadata"] {
        assert_eq!(visit(&server, "janua:3000", path).await.status, 200, "{path}");
    }
}

#[tokio::test]
async fn a_loopback_name_serves_no_page_once_it_can_hide_the_domain_of_a_tenant() {
    let server =
        TestServer::with(|settings| settings.public_url = "https://id.example".into()).await;
    let status_at = async |host: &str| visit(&server, host, "/ui/sign-in").await.status;
    create_acme(&server).await;
    assert_eq!(status_at("127.0.0.1:3000").await, 200);

    // Without a setting, nginx sends this host for the visitors of each domain.
    change(&server, "acme", json!({ "publicUrl": "https://a.example" })).await;
    for (host, status) in [("127.0.0.1:3000", 421), ("id.example", 200), ("a.example", 200)] {
        assert_eq!(status_at(host).await, status, "{host}");
    }
}

async fn log_in_at(server: &TestServer, host: &str) -> TestResponse {
    let body = json!({ "email": "alice@example.com", "password": "a password of acme" });
    server.send(Request::post("/auth/login").header("host", host), &body).await
}

#[tokio::test]
async fn a_former_host_only_redirects_to_its_own_tenant() {
    let server = start().await;
    let moved = change(&server, "acme", json!({ "publicUrl": "https://b.example" })).await;
    assert_eq!(moved["formerHosts"], json!(["a.example"]));
    for path in ["/ui/sign-in?a=b", "/.well-known/jwks.json", "/realms/a/account"] {
        let redirect = visit(&server, "a.example", path).await;
        assert_eq!(redirect.header("location"), format!("https://b.example{path}"));
    }
    let login = log_in_at(&server, "a.example").await;
    assert_eq!((login.status, login.header("location")), (307, "https://b.example/auth/login"));
    assert_eq!(visit(&server, "a.example", "/console/").await.status, 404);

    change(&server, "acme", json!({ "publicUrl": null })).await;
    for (path, target) in [
        ("/", "/?tenant=acme"),
        ("/ui/sign-in?a=b&tenant=", "/ui/sign-in?tenant=acme&a=b"),
        ("/auth/oauth/google", "/auth/oauth/google?tenant_id=acme"),
        ("/.well-known/jwks.json", "/tenants/acme/.well-known/jwks.json"),
        ("/tenants/acme/oauth/jwks", "/tenants/acme/oauth/jwks"),
    ] {
        let redirect = visit(&server, "b.example", path).await;
        assert_eq!(redirect.header("location"), format!("http://localhost:3000{target}"));
    }
    // A redirect would carry the password to the default tenant.
    log_in_at(&server, "a.example").await.expect_error(404, "resource_not_found");

    let returned = change(&server, "acme", json!({ "publicUrl": "https://a.example" })).await;
    assert_eq!(returned["formerHosts"], json!(["b.example"]));
    assert_eq!(visit(&server, "a.example", "/ui/sign-in").await.status, 200);
}

#[tokio::test]
async fn a_former_host_ends_with_its_release_its_reassignment_or_the_erasure() {
    let server = start().await;
    for url in ["https://b.example", "https://c.example", "https://d.example"] {
        change(&server, "acme", json!({ "publicUrl": url })).await;
    }
    let status_at = async |host: &str| visit(&server, host, "/.well-known/jwks.json").await.status;
    let by_operator = |path: &str| bearing(Request::patch(path), &server.operator);
    for (request, host, status) in [
        (Request::patch("/tenant").header("x-api-key", &server.secret), "a.example", 403),
        (by_operator("/admin/tenants/default"), "a.example", 400),
        (by_operator("/admin/tenants/acme"), "d.example", 400),
    ] {
        assert_eq!(server.send(request, &json!({ "releaseHost": host })).await.status, status);
    }
    change(&server, "default", json!({ "publicUrl": "https://b.example" })).await;
    let released = change(&server, "acme", json!({ "releaseHost": "A.example" })).await;
    assert_eq!(released["formerHosts"], json!(["c.example"]));
    for (host, status) in [("a.example", 421), ("b.example", 200), ("c.example", 302)] {
        assert_eq!(status_at(host).await, status, "{host}");
    }
    let erasure = bearing(Request::delete("/admin/tenants/acme?purge=true"), &server.operator);
    assert_eq!(send(&server.app, erasure, "").await.status, 200);
    // Only the default tenant remains, and must not receive the passwords of the erased one.
    for host in ["a.example", "c.example", "d.example"] {
        assert_eq!(visit(&server, host, "/ui/sign-in").await.status, 421, "{host}");
        log_in_at(&server, host).await.expect_error(421, "misdirected_request");
    }
    assert_eq!(visit(&server, "b.example", "/ui/sign-in").await.status, 200);
}

#[tokio::test]
async fn at_a_released_host_only_a_request_that_names_its_tenant_is_served() {
    let server = start().await;
    let registered = server.register("alice@example.com").await;
    change(&server, "acme", json!({ "publicUrl": "https://b.example" })).await;
    change(&server, "acme", json!({ "releaseHost": "a.example" })).await;
    let credentials = json!({ "email": "alice@example.com", "password": PASSWORD });
    let log_in = async |host: &str, (name, value): (&str, &str)| {
        let request = Request::post("/auth/login").header("host", host).header(name, value);
        server.send(request, &credentials).await
    };
    let anonymous = ("accept", "*/*");
    for header in [anonymous, ("x-api-key", "your-api-key"), ("authorization", "Bearer null")] {
        log_in("a.example", header).await.expect_error(421, "misdirected_request");
    }
    for (host, header) in [
        ("a.example", ("x-api-key", server.publishable.as_str())),
        ("a.example", ("x-tenant-id", "default")),
        ("localhost:3000", anonymous),
        ("janua:3000", anonymous),
        ("10.0.0.5:3000", anonymous),
    ] {
        assert_eq!(log_in(host, header).await.status, 200, "{host}: {header:?}");
    }
    let me = bearing(Request::get("/users/me"), &token(&registered)).header("host", "a.example");
    assert_eq!(send(&server.app, me, "").await.status, 200);
    let refresh = Request::post("/auth/refresh").header("host", "a.example");
    let body = json!({ "refreshToken": registered["session"]["refreshToken"] });
    assert_eq!(server.send(refresh, &body).await.status, 200);
}
