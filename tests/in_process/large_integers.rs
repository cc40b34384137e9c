//! Integers that JSON can express, and the server cannot store.

use http::Request;
use serde_json::json;

use crate::support::send;
use crate::test_server::TestServer;

#[tokio::test]
async fn an_integer_returns_as_it_was_sent_or_is_refused() {
    let server = TestServer::new().await;
    let alice = server.register("alice@example.com").await["user"]["id"].take();
    let manage = async |method: &str, path: &str, body: String| {
        let request = Request::builder().method(method).uri(path);
        let request = request.header("x-api-key", &server.secret);
        send(&server.app, request.header("content-type", "application/json"), &body).await
    };
    let organization = json!({ "name": "Acme", "slug": "acme", "ownerId": alice });
    let acme = manage("POST", "/organizations", organization.to_string()).await.json();
    let user = format!("/users/{}", alice.as_str().unwrap());
    let events = format!("/organizations/{}/events", acme["data"]["id"].as_str().unwrap());
    let metadata = |value: &str| format!(r#"{{"metadata":{{"n":[{value}]}}}}"#);
    let event =
        |value: &str| format!(r#"{{"events":[{{"type":"a.b","details":{{"n":{value}}}}}]}}"#);

    for value in ["18446744073709551617", "-9223372036854775809"] {
        for refused in [
            manage("PATCH", &user, metadata(value)).await,
            manage("POST", &events, event(value)).await,
        ] {
            refused.expect_error(400, "validation_error");
            assert!(refused.json()["error"]["details"].to_string().contains("as a string"));
        }
    }
    for value in ["18446744073709551615", "-9223372036854775808", r#""18446744073709551617""#] {
        let stored = manage("PATCH", &user, metadata(value)).await.json();
        assert_eq!(stored["data"]["metadata"]["n"][0].to_string(), value);
    }
    assert_eq!(manage("POST", &events, event("9007199254740991")).await.status, 201);
}
