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

#[tokio::test(flavor = "multi_thread")]
async fn filtered_lists_of_events_and_members_have_exact_totals() {
    const MEMBERS: usize = 1100;
    let server = TestServer::new().await;
    let manage = |method, path: &str| {
        Request::builder().method(method).uri(path).header("x-api-key", &server.secret)
    };
    let member = |number: usize| {
        // Only some of the names begin with the text of the search.
        let name = if number < 5 { "son" } else { "jackson" };
        let memberships = json!([{ "organization": "acme", "roles": ["member"] }]);
        json!({ "id": number, "email": format!("{name}{number}@example.com"), "memberships": memberships })
    };
    let organization = json!({ "type": "organization", "formerId": "acme", "name": "Acme" });
    let lines = [organization].into_iter().chain((0..MEMBERS).map(member));
    let lines: String = lines.map(|line| format!("{line}\n")).collect();
    let import =
        manage(Method::POST, "/tenant/import").header("content-type", "application/x-ndjson");
    let imported = send(&server.app, import, &lines).await.json();
    assert_eq!(imported["data"]["imported"], MEMBERS + 1, "{imported}");
    let get = async |path: &str| {
        send(&server.app, manage(Method::GET, path), "").await.json()["data"].take()
    };
    let acme = get("/organizations").await["organizations"][0]["id"].take();
    let acme = acme.as_str().unwrap();
    let total = |page: &Value| json!([page["totalCount"], page["totalCountIsMinimum"]]);

    let found = get(&format!("/organizations/{acme}/members?search=son&role=member")).await;
    assert_eq!(total(&found), json!([MEMBERS, null]));

    // A fifth of the events is of another user, and a third of another type.
    let users = [0, 1].map(|index| found["members"][index]["id"].clone());
    let event = |number: usize| {
        let name = if number.is_multiple_of(3) { "invoice.sent" } else { "invoice.paid" };
        json!({ "type": name, "userId": users[usize::from(number.is_multiple_of(5))] })
    };
    for batch in 0..30 {
        let events = Vec::from_iter((batch * 100..(batch + 1) * 100).map(event));
        let record = manage(Method::POST, &format!("/organizations/{acme}/events"));
        let recorded = server.send(record, &json!({ "events": events })).await;
        assert_eq!(recorded.status, 201, "{recorded:?}");
    }
    let find = async |query: &Value| {
        server.send(manage(Method::POST, "/audit/events"), query).await.json()["data"].take()
    };
    for (name, user, count) in [("paid", 0, 1600), ("sent", 0, 800), ("sent", 1, 200)] {
        let mut query = json!({
            "eventType": format!("app.invoice.{name}"), "userId": users[user], "organizationId": acme, "limit": 100,
        });
        let first = find(&query).await;
        assert_eq!(total(&first), json!([count, null]), "{query}");
        query["cursor"] = first["nextCursor"].clone();
        let by_cursor = find(&query).await;
        query["cursor"] = Value::Null;
        query["offset"] = 100.into();
        assert_eq!(by_cursor["events"].as_array().unwrap().len(), 100);
        assert_eq!(
            (total(&by_cursor), &by_cursor["events"]),
            (total(&first), &find(&query).await["events"])
        );
    }
}
