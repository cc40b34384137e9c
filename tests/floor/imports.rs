//! Imports of users from other systems.

use http::Request;
use serde_json::{Value, json};

use crate::support::{TestResponse, send};
use crate::test_server::TestServer;

async fn import(server: &TestServer, lines: &[Value]) -> Value {
    let lines: Vec<_> = lines.iter().map(Value::to_string).collect();
    let request = Request::post("/users/import").header("x-api-key", server.secret.as_str());
    let request = request.header("content-type", "application/x-ndjson");
    let answer = send(&server.app, request, &lines.join("\n")).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    answer.json()["data"].clone()
}

async fn get(server: &TestServer, path: &str) -> TestResponse {
    let request = Request::get(path).header("x-api-key", server.secret.as_str());
    send(&server.app, request, "").await
}

#[tokio::test(flavor = "multi_thread")]
async fn imported_users_keep_their_ids_and_creation_dates() {
    let server = TestServer::new().await;
    let id = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq";
    let imported = import(
        &server,
        &[
            json!({ "id": id, "email": "a@example.com", "createdAt": "2020-02-03T04:05:06Z" }),
            json!({ "id": id, "email": "b@example.com" }),
            json!({ "id": "auth0|5f7c8ec7", "email": "c@example.com", "createdAt": "2019-01-01T00:00:00Z" }),
            json!({ "externalId": "4711", "email": "d@example.com" }),
        ],
    )
    .await;
    assert_eq!(imported, json!({ "imported": 4, "failed": 0, "errors": [] }));
    let kept = get(&server, &format!("/users/{id}")).await.json()["data"].clone();
    assert_eq!(
        (&kept["email"], &kept["createdAt"]),
        (&json!("a@example.com"), &json!("2020-02-03T04:05:06Z"))
    );
    for (external, email) in
        [(id, "b@example.com"), ("auth0|5f7c8ec7", "c@example.com"), ("4711", "d@example.com")]
    {
        let external = external.replace('|', "%7C");
        let found = get(&server, &format!("/users?externalId={external}")).await.json();
        assert_eq!(found["data"]["users"][0]["email"], email, "{found}");
    }
    let before = get(&server, "/users?createdBefore=2019-06-01T00:00:00Z").await.json();
    assert_eq!(before["data"]["totalCount"], 1, "{before}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_numeric_id_becomes_the_external_id() {
    let server = TestServer::new().await;
    let imported = import(&server, &[json!({ "id": 4711, "email": "a@example.com" })]).await;
    assert_eq!(imported, json!({ "imported": 1, "failed": 0, "errors": [] }));
    let found = get(&server, "/users?externalId=4711").await.json();
    assert_eq!(found["data"]["users"][0]["email"], "a@example.com", "{found}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_field_with_null_is_equal_to_an_absent_one() {
    let server = TestServer::new().await;
    let line = json!({
        "email": "a@example.com", "emailVerified": null, "firstName": null, "phoneNumber": null,
        "phoneVerified": null, "avatar": null, "createdAt": null, "passwordHash": null,
        "metadata": null, "id": null, "externalId": null,
    });
    let imported = import(&server, &[line]).await;
    assert_eq!(imported, json!({ "imported": 1, "failed": 0, "errors": [] }));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_optional_field_is_reported_and_left_out() {
    let server = TestServer::new().await;
    let line = json!({
        "email": "a@example.com", "firstName": "Ada", "phoneNumber": "call me", "avatar": 7,
        "createdAt": "yesterday", "passwordHash": "5f4dcc3b5aa765d61d8327deb882cf99",
        "metadata": { "plan": "pro" }, "last_name": "Lovelace",
    });
    let imported = import(&server, &[line, json!({ "email": "nobody", "avatar": 7 })]).await;
    assert_eq!((&imported["imported"], &imported["failed"]), (&json!(1), &json!(1)));
    let errors = imported["errors"].to_string();
    for field in ["phoneNumber", "avatar", "createdAt", "passwordHash", "last_name"] {
        assert!(errors.contains(field), "{field}: {errors}");
    }
    let found = get(&server, "/users?email=a@example.com").await.json();
    let user = &found["data"]["users"][0];
    assert_eq!((&user["firstName"], &user["phoneNumber"]), (&json!("Ada"), &Value::Null));
    assert_eq!(user["metadata"]["plan"], "pro");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_decomposed_password_matches_its_imported_hash() {
    let server = TestServer::new().await;
    let hash = "pbkdf2_sha256$1000$NaCl$Cvu+7RmZPIVusIaxgXR+IEFucuD3ftQOWPqJyGYG9do=";
    import(&server, &[json!({ "email": "a@example.com", "passwordHash": hash })]).await;
    for password in ["Cafe\u{301}-quiet-rivers-82!", "Caf\u{e9}-quiet-rivers-82!"] {
        let body = json!({ "email": "a@example.com", "password": password });
        assert_eq!(server.post("/auth/login", body).await.status, 200, "{password:?}");
    }
}
