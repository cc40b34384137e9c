//! Lists: all of them are read page by page with the same parameters and fields.

use http::{Method, Request};
use serde_json::{Value, json};

use crate::support::send;
use crate::test_server::{TestServer, bearing};

/// Reads a list by its cursor, one item at a time.
async fn read_by_cursor(
    server: &TestServer,
    path: &str,
    credential: &str,
    name: &str,
) -> Vec<Value> {
    let mut items = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = server.get(&format!("{path}?limit=1{cursor}"), credential).await.json();
        let data = &page["data"];
        assert_eq!(data[name].as_array().map(Vec::len), Some(1), "{path}: {page}");
        assert_eq!(data["hasMore"] == true, data["nextCursor"].is_string(), "{path}: {page}");
        items.push(data[name][0].clone());
        match data["nextCursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return items,
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_list_is_read_page_by_page_with_a_cursor() {
    let server = TestServer::new().await;
    for email in ["alice@example.com", "bob@example.com"] {
        server.register(email).await;
    }
    let session = server.log_in("alice@example.com").await;
    let tenant = json!({ "id": "acme", "slug": "acme" });
    let create = bearing(Request::post("/admin/tenants"), &server.operator);
    assert_eq!(server.send(create, &tenant).await.status, 201);
    let user = format!("/users/{}/sessions", session["user"]["id"].as_str().unwrap());
    for (path, credential, name) in [
        ("/users", server.operator.as_str(), "users"),
        (&user, &server.operator, "sessions"),
        ("/api-keys", &server.operator, "apiKeys"),
        ("/admin/tenants", &server.operator, "tenants"),
        ("/admin/outbox", &server.operator, "mails"),
    ] {
        let all = server.get(path, credential).await.json();
        let all = &all["data"];
        assert_eq!((&all["totalCount"], &all["hasMore"]), (&json!(2), &json!(false)), "{path}");
        assert_eq!(json!(read_by_cursor(&server, path, credential, name).await), all[name]);
        let by_offset = server.get(&format!("{path}?offset=1"), credential).await.json();
        assert_eq!(by_offset["data"][name], json!([all[name][1]]), "{path}");
        let request = bearing(Request::builder().method(Method::GET), credential);
        let request = request.uri(format!("{path}?cursor=invalid"));
        send(&server.app, request, "").await.expect_error(400, "validation_error");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cursor_of_another_list_or_filter_is_rejected() {
    let server = TestServer::new().await;
    for email in ["alice@example.com", "bob@example.com"] {
        server.register(email).await;
    }
    let operator = server.operator.as_str();
    let first = server.get("/users?limit=1", operator).await.json();
    let cursor = first["data"]["nextCursor"].as_str().unwrap();
    for list in ["/api-keys?limit=1", "/admin/tenants?limit=1", "/users?search=alice"] {
        let response = server.get(&format!("{list}&cursor={cursor}"), operator).await;
        response.expect_error(400, "validation_error");
    }
    let second = server.get(&format!("/users?limit=5&cursor={cursor}"), operator).await.json();
    assert_eq!(second["data"]["users"].as_array().map(Vec::len), Some(1), "{second}");
}
