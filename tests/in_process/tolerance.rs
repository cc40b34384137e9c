//! Harmless deviations of requests, as keyboards, editors, proxies and libraries cause them.

use http::Request;
use serde_json::{Value, json};

use crate::support::{TestResponse, send};
use crate::test_server::{PASSWORD, TestServer, bearing, token};

const JSON: &str = "application/json";

async fn log_in(server: &TestServer, email: &str, media_type: &str, mark: &str) -> TestResponse {
    let body = json!({ "email": email, "password": PASSWORD, "deviceInfo": null });
    let request = Request::post("/auth/login").header("content-type", media_type);
    send(&server.app, request, &format!("{mark}{body}")).await
}

async fn set(server: &TestServer, settings: Value) -> u16 {
    let request = bearing(Request::patch("/admin/tenants/default"), &server.operator);
    server.send(request, &json!({ "settings": settings })).await.status
}

#[tokio::test(flavor = "multi_thread")]
async fn headers_and_bodies_may_deviate() {
    let server = TestServer::new().await;
    let access_token = token(&server.register("a@example.com").await);
    for scheme in ["bearer ", "BEARER ", "Bearer  "] {
        let request = Request::get("/users/me");
        let request = request.header("authorization", format!("{scheme}{access_token}"));
        assert_eq!(send(&server.app, request, "").await.status, 200, "{scheme}");
    }
    for (media_type, mark) in [
        ("application/json; charset=UTF-8", ""),
        ("Application/JSON;charset=\"utf-8\"", ""),
        (JSON, "\u{feff}"),
    ] {
        let answer = log_in(&server, "a@example.com", media_type, mark).await;
        assert_eq!(answer.status, 200, "{media_type} {mark:?}: {answer:?}");
    }
    let body = json!({ "email": "b@example.com", "password": PASSWORD, "firstName": null });
    assert_eq!(server.post("/auth/register", body).await.status, 201);
    let log_out = bearing(Request::post("/auth/logout"), &access_token);
    assert_eq!(server.send(log_out, &json!({ "refreshToken": null })).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn copied_addresses_may_have_invisible_characters() {
    let server = TestServer::new().await;
    server.register("a@example.com").await;
    for email in [
        "\u{a0}a@example.com",
        "a@example.com\u{200b}",
        "\u{202a}a@example.com\u{202c}",
        "\u{feff}a@example.com\n",
        "A@Example\u{3002}COM",
    ] {
        assert_eq!(log_in(&server, email, JSON, "").await.status, 200, "{email:?}");
    }
    let search = Request::get("/users?search=%20a@example.com%20");
    let found = send(&server.app, bearing(search, &server.operator), "").await.json();
    assert_eq!(found["data"]["totalCount"], 1, "{found}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_of_a_client_has_several_notations() {
    let server = TestServer::new().await;
    server.register("a@example.com").await;
    let address_of = async |header: &str, device: Value| {
        let request = Request::post("/auth/login").header("x-api-key", server.secret.as_str());
        let request = request.header("x-forwarded-for", header);
        let body = json!({ "email": "a@example.com", "password": PASSWORD, "deviceInfo": device });
        let login = server.send(request, &body).await.json();
        let sessions = server.get("/sessions", &token(&login["data"])).await.json();
        let sessions = sessions["data"]["sessions"].as_array().unwrap().clone();
        let current = sessions.into_iter().find(|session| session["isCurrent"] == true);
        current.unwrap()["ipAddress"].clone()
    };
    for (header, address) in [
        ("198.51.100.1:4711", "198.51.100.1"),
        ("[2001:db8::1]:443", "2001:db8::1"),
        (" 198.51.100.2 ", "198.51.100.2"),
        ("unknown", "192.0.2.1"),
    ] {
        assert_eq!(address_of(header, json!({})).await, address, "{header}");
        let device = json!({ "ipAddress": header });
        assert_eq!(address_of("unknown", device).await, address, "{header} in the body");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn urls_and_header_names_are_compared_by_their_meaning() {
    let server = TestServer::new().await;
    let listed = ["https://app.example.com/cb", "http://[::1]/cb", "https://app.example.com"];
    let settings = json!({ "redirectUrls": listed, "allowedOrigins": ["https://app.example.com"] });
    assert_eq!(set(&server, settings).await, 200);
    for (url, status) in [
        ("https://APP.example.com/cb", 200),
        ("https://app.example.com:443/cb", 200),
        ("https://app.example.com/", 200),
        ("http://[::1]:51004/cb", 200),
        ("https://app.example.com/CB", 400),
        ("https://app.example.com/cb/", 400),
    ] {
        let body = json!({ "email": "a@example.com", "redirectUrl": url });
        assert_eq!(server.post("/auth/magic-link/send", body).await.status, status, "{url}");
    }
    let preflight = Request::options("/auth/login")
        .header("origin", "https://app.example.com")
        .header("access-control-request-method", "POST")
        .header("access-control-request-headers", "Content-Type, TraceParent");
    let answer = send(&server.app, preflight, "").await;
    let names = answer.header("access-control-allow-headers").to_lowercase();
    for name in ["content-type", "traceparent"] {
        assert_eq!(names.split(", ").filter(|known| *known == name).count(), 1, "{names}");
    }
    // Some mail programs show the source text of a link.
    let page = "/ui/magic-link?token=ml_1_x&amp;lang=es";
    let page = send(&server.app, Request::get(page), "").await;
    assert!(String::from_utf8_lossy(&page.body).contains("value=\"ml_1_x\""), "{page:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn files_of_other_systems_are_imported() {
    let server = TestServer::new().await;
    let bcrypt = "{bcrypt}$2a$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC";
    let lines = [
        json!({ "email": " A@Example.com ", "passwordHash": bcrypt }),
        json!({ "email": "b@example.com", "createdAt": "2020-01-01T00:00:00.123+02:00" }),
    ];
    let file = format!("\u{feff}{}\r\n\r\n{}\r\n", lines[0], lines[1]);
    let request = Request::post("/users/import").header("content-type", "application/x-ndjson");
    let imported = send(&server.app, bearing(request, &server.operator), &file).await.json();
    assert_eq!(imported["data"], json!({ "imported": 2, "failed": 0, "errors": [] }));
    let body = json!({ "email": "a@example.com", "password": "Seven-quiet-rivers-82!" });
    assert_eq!(server.post("/auth/login", body).await.status, 200);
}
