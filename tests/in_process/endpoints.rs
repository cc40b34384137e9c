//! Tests of the endpoints with real actors and storage. They compare each field with the API
//! reference.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::FutureExt;
use http::Request;
use janua_http::app::App;
use janua_http::settings::Settings;
use serde_json::{Value, json};

use crate::support::{send, services};
use crate::test_server::{PASSWORD, TestServer, bearing, token};

#[track_caller]
fn has_exactly(value: &Value, fields: &[&str]) {
    let found: BTreeSet<_> = value.as_object().unwrap().keys().map(String::as_str).collect();
    assert_eq!(found, fields.iter().copied().collect(), "{value}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_life_of_an_account() {
    let server = TestServer::new().await;
    let registered = server.register("user@example.com").await;
    has_exactly(&registered, &["user", "session", "deviceToken"]);
    let user =
        ["id", "email", "firstName", "lastName", "emailVerified", "createdAt", "lastActiveAt"];
    has_exactly(&registered["user"], &user);
    has_exactly(&registered["session"], &["accessToken", "refreshToken", "expiresAt"]);
    let created = registered["user"]["createdAt"].as_str().unwrap();
    assert!(created.len() == 20 && created.ends_with('Z'), "{created}");

    let logged_in = server.log_in("User@Example.com").await;
    has_exactly(&logged_in, &["user", "session", "deviceToken", "requiresMfa"]);
    let user =
        ["id", "email", "firstName", "lastName", "emailVerified", "mfaEnabled", "lastActiveAt"];
    has_exactly(&logged_in["user"], &user);
    let session = ["accessToken", "refreshToken", "expiresAt", "deviceId"];
    has_exactly(&logged_in["session"], &session);

    let token = token(&logged_in);
    let me = server.get("/users/me", &token).await;
    let profile = [
        "id",
        "email",
        "firstName",
        "lastName",
        "emailVerified",
        "phoneNumber",
        "phoneVerified",
        "avatar",
        "hasPassword",
        "mfaEnabled",
        "createdAt",
        "lastActiveAt",
        "metadata",
    ];
    has_exactly(&me.json()["data"], &profile);
    assert_eq!(me.json()["data"]["metadata"], json!({}));

    let sessions = server.get("/sessions", &token).await.json()["data"]["sessions"].clone();
    let fields = [
        "id",
        "deviceId",
        "userAgent",
        "ipAddress",
        "location",
        "isCurrent",
        "createdAt",
        "lastActiveAt",
        "expiresAt",
    ];
    has_exactly(&sessions[0], &fields);
    assert_eq!(sessions[0]["ipAddress"], "192.0.2.1");
    let revoked = send(&server.app, bearing(Request::delete("/sessions"), &token), "").await;
    assert_eq!(revoked.json(), json!({ "success": true, "data": { "revokedCount": 1 } }));

    let body = json!({ "password": PASSWORD, "confirmation": "DELETE" });
    let gone = server.send(bearing(Request::delete("/users/me"), &token), &body).await;
    assert_eq!(gone.json(), json!({ "success": true, "message": "Account deleted successfully" }));
    assert_eq!(server.get("/users/me", &token).await.status, 401);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_update_changes_only_the_given_fields() {
    let server = TestServer::new().await;
    let token = token(&server.register("user@example.com").await);
    let put =
        async |body: Value| server.send(bearing(Request::put("/users/me"), &token), &body).await;
    let changed = put(json!({
        "lastName": "Smith", "phoneNumber": "+9876543210", "metadata": { "theme": "dark" },
        "emailVerified": true, "role": "owner",
    }));
    let changed = changed.await.json()["data"].clone();
    has_exactly(&changed, &["id", "email", "firstName", "lastName", "phoneNumber", "avatar"]);
    assert_eq!((&changed["firstName"], &changed["lastName"]), (&json!("John"), &json!("Smith")));
    put(json!({ "firstName": null, "metadata": { "b": 1 } })).await;
    let me = server.get("/users/me", &token).await.json()["data"].clone();
    assert_eq!((&me["firstName"], &me["lastName"]), (&Value::Null, &json!("Smith")));
    assert_eq!((&me["metadata"], &me["emailVerified"]), (&json!({ "b": 1 }), &json!(false)));
    let wrong = put(json!({ "phoneNumber": "1", "avatar": "http://a.example" })).await;
    wrong.expect_error(400, "validation_error");
    let fields: BTreeSet<_> = wrong.json()["error"]["details"]
        .as_array()
        .unwrap()
        .iter()
        .map(|detail| detail["field"].as_str().unwrap().to_owned())
        .collect();
    assert_eq!(fields, BTreeSet::from(["avatar".into(), "phoneNumber".into()]));
}

#[tokio::test(flavor = "multi_thread")]
async fn every_missing_field_is_named_at_once() {
    let server = TestServer::new().await;
    let answer = server.post("/auth/register", json!({})).await;
    answer.expect_error(400, "validation_error");
    let expected = json!([
        { "field": "email", "message": "is required" },
        { "field": "password", "message": "is required" },
    ]);
    assert_eq!(answer.json()["error"]["details"], expected);
    server
        .post("/auth/login", json!({ "email": "x", "password": "y" }))
        .await
        .expect_error(400, "validation_error");
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_of_the_actors_have_their_status() {
    let server = TestServer::new().await;
    server.register("user@example.com").await;
    let again = json!({ "email": "user@example.com", "password": PASSWORD });
    server.post("/auth/register", again).await.expect_error(409, "email_already_exists");
    let weak = json!({ "email": "other@example.com", "password": "password" });
    server.post("/auth/register", weak).await.expect_error(422, "weak_password");
    let guess = json!({ "email": "user@example.com", "password": "wrong" });
    for _ in 0..5 {
        server.post("/auth/login", guess.clone()).await.expect_error(401, "invalid_credentials");
    }
    let locked = server.post("/auth/login", guess).await;
    locked.expect_error(423, "account_locked");
    assert!(!locked.header("retry-after").is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refresh_token_extends_and_ends_its_session() {
    let server = TestServer::with(|settings| settings.default_tenant = None).await;
    let named = |path| Request::post(path).header("x-tenant-id", "default");
    let body = json!({ "email": "user@example.com", "password": PASSWORD });
    let registered = server.send(named("/auth/register"), &body).await.json()["data"].clone();
    server.post("/auth/register", body).await.expect_error(400, "validation_error");

    let refresh = json!({ "refreshToken": registered["session"]["refreshToken"] });
    let renewed = server.post("/auth/refresh", refresh).await;
    assert_eq!(renewed.status, 200, "a refresh token names its tenant: {renewed:?}");
    has_exactly(&renewed.json()["data"], &["accessToken", "refreshToken", "expiresAt"]);
    let refresh = json!({ "refreshToken": renewed.json()["data"]["refreshToken"] });
    let ended = server.post("/auth/logout", refresh.clone()).await;
    assert_eq!(ended.json(), json!({ "success": true, "message": "Logged out successfully" }));
    server.post("/auth/refresh", refresh).await.expect_error(401, "session_revoked");
    let nonsense = json!({ "refreshToken": "rt_nonsense" });
    server.post("/auth/refresh", nonsense).await.expect_error(401, "invalid_token");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_changed_password_ends_the_other_sessions() {
    let server = TestServer::new().await;
    let first = token(&server.register("user@example.com").await);
    let second = token(&server.log_in("user@example.com").await);
    let body = json!({ "currentPassword": PASSWORD, "newPassword": "NewPassword456!" });
    let request = bearing(Request::post("/users/me/change-password"), &second);
    let changed = server.send(request, &body).await.json();
    assert_eq!(changed["message"], "Password changed successfully");
    assert_eq!(changed["data"], json!({ "sessionsInvalidated": 1 }));
    server.get("/users/me", &first).await.expect_error(401, "session_revoked");
    let body = json!({ "currentPassword": "NewPassword456!", "newPassword": "password" });
    let request = bearing(Request::post("/users/me/change-password"), &second);
    let weak = server.send(request, &body).await;
    weak.expect_error(422, "weak_password");
    assert_eq!(weak.json()["error"]["details"][0]["field"], "newPassword");
    assert_eq!(server.get("/users/me", &second).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn keys_and_tokens_must_name_one_tenant() {
    let server = TestServer::new().await;
    let token = token(&server.register("user@example.com").await);
    let me = || bearing(Request::get("/users/me"), &token);
    for key in [&server.publishable, &server.secret, "your-api-key"] {
        assert_eq!(send(&server.app, me().header("x-api-key", key), "").await.status, 200);
    }
    let elsewhere = me().header("x-tenant-id", "ten_other");
    send(&server.app, elsewhere, "").await.expect_error(403, "tenant_mismatch");
    let unknown = me().header("x-api-key", "jpk_1_unknown");
    send(&server.app, unknown, "").await.expect_error(401, "invalid_token");
    server.get("/users/me", "nonsense").await.expect_error(401, "invalid_token");
    server.get("/users/me", &server.operator).await.expect_error(401, "authentication_required");
    let nowhere = || Request::get("/users/me").header("x-tenant-id", "ten_other");
    send(&server.app, nowhere(), "").await.expect_error(401, "authentication_required");
    let request = nowhere().header("x-api-key", &server.secret);
    send(&server.app, request, "").await.expect_error(403, "tenant_mismatch");
    let key_alone = Request::get("/users/me").header("x-api-key", &server.secret);
    send(&server.app, key_alone, "").await.expect_error(401, "authentication_required");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_operator_configures_a_tenant() {
    let server = TestServer::new().await;
    let token = token(&server.register("user@example.com").await);
    let path = "/admin/tenants/default";
    server.get(path, &token).await.expect_error(403, "insufficient_permissions");
    server.get(path, "jop_0_nonsense").await.expect_error(401, "invalid_token");
    let shown = server.get(path, &server.operator).await.json()["data"].clone();
    has_exactly(
        &shown,
        &[
            "id",
            "name",
            "slug",
            "publicUrl",
            "issuerPath",
            "settings",
            "createdAt",
            "users",
            "storageState",
            "storageUsed",
            "storageQuota",
            "shard",
            "movingTo",
            "status",
            "purgeAt",
            "requestsPerSecond",
            "writesPerSecond",
            "etag",
        ],
    );
    server
        .get("/admin/tenants/ten_other", &server.operator)
        .await
        .expect_error(404, "resource_not_found");
    let patch = async |body: Value| {
        let request = bearing(Request::patch(path), &server.operator);
        server.send(request, &json!({ "settings": body })).await
    };
    let changed = patch(json!({ "tokens": { "accessTtl": 60 } })).await.json();
    assert_eq!(changed["data"]["settings"]["tokens"]["accessTtl"], 60);
    patch(json!({ "unknown": 1 })).await.expect_error(400, "validation_error");
}

#[tokio::test(flavor = "multi_thread")]
async fn keys_are_published_and_rotate() {
    let server = TestServer::new().await;
    let keys = send(&server.app, Request::get("/.well-known/jwks.json"), "").await;
    assert!(keys.header("cache-control").contains("max-age"), "{keys:?}");
    let vary = keys.headers.get_all("vary").iter().map(|value| value.to_str().unwrap());
    let vary = vary.collect::<Vec<_>>().join(", ");
    for header in ["authorization", "x-api-key", "x-tenant-id", "origin"] {
        assert!(vary.contains(header), "a cache must tell tenants apart: {vary}");
    }
    assert_eq!(keys.json()["keys"].as_array().unwrap().len(), 1);
    let path = "/admin/tenants/default/signing-keys/rotate";
    let rotated = send(&server.app, bearing(Request::post(path), &server.operator), "").await;
    let kid = rotated.json()["data"]["kid"].clone();
    let of_tenant = Request::get("/tenants/default/.well-known/jwks.json");
    let keys = send(&server.app, of_tenant, "").await.json()["keys"].clone();
    assert_eq!(keys.as_array().unwrap().len(), 2);
    assert!(keys.as_array().unwrap().iter().any(|key| key["kid"] == kid), "{keys}");
    let unknown = Request::get("/tenants/ten_other/.well-known/jwks.json");
    send(&server.app, unknown, "").await.expect_error(404, "resource_not_found");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_request_receives_the_same_response() {
    let server = TestServer::new().await;
    let keyed = |key: &str| Request::post("/auth/register").header("idempotency-key", key);
    let body = json!({ "email": "user@example.com", "password": PASSWORD });
    let first = server.send(keyed("one"), &body).await;
    let second = server.send(keyed("one"), &body).await;
    assert_eq!((first.status, second.status), (201, 201), "{second:?}");
    assert_eq!(first.json()["data"]["user"], second.json()["data"]["user"]);
    let other = json!({ "email": "other@example.com", "password": PASSWORD });
    server.send(keyed("one"), &other).await.expect_error(409, "idempotency_conflict");
    server.send(keyed(&"x".repeat(256)), &other).await.expect_error(400, "validation_error");
}

#[tokio::test]
async fn a_node_that_does_not_start_in_time_answers_503() {
    let mut settings = Settings::default();
    settings.timeouts.request = Duration::from_millis(100);
    let app = App::new(settings, services(), janua::endpoints()).unwrap();
    assert_eq!(send(&app, Request::get("/health/live"), "").await.status, 200);
    let ready = send(&app, Request::get("/health/ready"), "").await;
    assert_eq!(ready.status, 503);
    assert_eq!(ready.json()["reasons"], json!(["the node is starting"]));
    let me = send(&app, bearing(Request::get("/users/me"), "a.b.c"), "").await;
    me.expect_error(503, "service_unavailable");
    assert_eq!(me.header("retry-after"), "1");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_end_of_the_supervisor_is_reported() {
    let server = TestServer::new().await;
    let runtime = server.app.runtime().unwrap();
    assert!(runtime.ended().now_or_never().is_none(), "they are at work");
    runtime.stop().await;
    runtime.ended().await;
}
