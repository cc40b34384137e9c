//! API keys: the keys of a new cluster, and the checks of keys.

use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, PartialRequest, Response};
use reqwest::Method;
use serde_json::{Value, json};

async fn register_with_key(node: &Node, email: &str, key: &str) -> Response {
    let request = node.api.request(Method::POST, "/auth/register").header("X-API-Key", key);
    answer(request.json(&json!({ "email": email, "password": PASSWORD }))).await
}

#[tokio::test]
async fn founding_prints_keys_that_work_and_prints_them_once() {
    let node = Node::start().await;
    let keys = node.keys();
    assert!(keys.publishable.starts_with("jpk_"));
    assert!(keys.secret.starts_with("jsk_"));
    assert!(keys.operator.starts_with("jop_"));
    register_with_key(&node, "a@example.com", &keys.publishable).await.expect_ok(201);
    register_with_key(&node, "b@example.com", &keys.secret).await.expect_ok(201);
    node.restart().await;
    assert!(node.output().event("founded").is_none(), "printed a second time");
    register_with_key(&node, "c@example.com", &keys.publishable).await.expect_ok(201);
}

#[tokio::test]
async fn configured_bootstrap_keys_are_used() {
    let key = |prefix: &str| format!("{prefix}given-by-the-operator-0123456789");
    let node = Node::with("bootstrap.publishable_key", key("jpk_"))
        .with("bootstrap.secret_key", key("jsk_"))
        .with("bootstrap.operator_token", key("jop_"))
        .start()
        .await;
    let founded =
        node.output().event("founded").expect("the node prints that it founded a cluster");
    for name in ["publishableKey", "secretKey", "operatorToken"] {
        assert!(founded[name].is_null(), "a given key is not printed: {founded}");
    }
    assert!(!node.output().text().contains("given-by-the-operator"));
    register_with_key(&node, "a@example.com", &key("jpk_")).await.expect_ok(201);
    register_with_key(&node, "b@example.com", &key("jsk_")).await.expect_ok(201);
    node.restart().await;
    register_with_key(&node, "c@example.com", &key("jsk_")).await.expect_ok(201);
}

#[tokio::test]
async fn a_secret_key_as_bearer_token_is_rejected_with_advice() {
    let node = Node::start().await;
    let key = node.keys().secret;
    let user = json!({ "email": "a@example.com", "password": PASSWORD });
    let post = |path: &str| node.api.request(Method::POST, path).json(&user);
    let list = node.api.request(Method::GET, "/users");
    for request in [list, post("/auth/register"), post("/auth/login")] {
        let refused = answer(request.bearer_auth(&key)).await.expect_error(401, "invalid_token");
        assert!(refused.text.contains("X-API-Key"), "{}", refused.text);
    }
    let with_both = post("/auth/register").bearer_auth(&key).header("X-API-Key", &key);
    answer(with_both).await.expect_ok(201);
}

#[tokio::test]
async fn missing_bootstrap_keys_are_generated_and_printed() {
    let given = "jpk_given-by-the-operator-0123456789";
    let node = Node::with("bootstrap.publishable_key", given).start().await;
    let keys = node.keys();
    assert_eq!(keys.publishable, "");
    register_with_key(&node, "a@example.com", given).await.expect_ok(201);
    register_with_key(&node, "b@example.com", &keys.secret).await.expect_ok(201);
    assert!(keys.operator.starts_with("jop_"));
}

#[tokio::test]
async fn a_given_key_may_look_as_if_it_named_a_tenant() {
    let key = format!("jsk_dev_{}", "k".repeat(43));
    let node = Node::with("bootstrap.secret_key", &key).start().await;
    register_with_key(&node, "a@example.com", &key).await.expect_ok(201);
}

#[tokio::test]
async fn an_unknown_key_is_rejected_even_where_none_is_needed() {
    let node = Node::start().await;
    let keys = node.keys();
    let last_changed = format!("{}A", &keys.secret[..keys.secret.len() - 1]);
    for key in [
        "jpk_",
        "jsk_1_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
        "nonsense",
        &last_changed,
        &keys.operator,
    ] {
        if key == keys.secret {
            continue;
        }
        let refused = register_with_key(&node, "a@example.com", key).await;
        refused.expect_error(401, "invalid_token");
    }
}

#[tokio::test]
async fn a_key_cannot_replace_a_session() {
    let node = Node::start().await;
    for key in [node.keys().publishable, node.keys().secret] {
        let request = node.api.request(Method::GET, "/users/me").header("X-API-Key", &key);
        answer(request).await.expect_error(401, "authentication_required");
        assert_eq!(node.api.me(&key).await.status, 401);
    }
}

/// Creates a request to `/api-keys…` with a secret key.
async fn by_key(node: &Node, key: &str, method: Method, path: &str, body: Value) -> Response {
    let request = node.api.request(method, path).header("X-API-Key", key);
    answer(if body.is_null() { request } else { request.json(&body) }).await
}

async fn create(node: &Node, body: Value) -> Response {
    by_key(node, &node.keys().secret, Method::POST, "/api-keys", body).await
}

#[tokio::test]
async fn a_server_makes_keys_that_work_at_once() {
    let node = Node::start().await;
    let body = json!({ "name": "Web", "type": "publishable" });
    let made = create(&node, body).await.expect_ok(201);
    let fields = ["id", "name", "type", "scopes", "prefix", "rateLimit", "createdAt", "lastUsedAt"];
    has_exactly(made.data(), &[&fields[..], &["expiresAt", "privileged", "key"]].concat());
    let key = made.text_of("key");
    assert!(key.starts_with("jpk_1_") && key.starts_with(&made.text_of("prefix")), "{key}");
    register_with_key(&node, "a@example.com", &key).await.expect_ok(201);
    let path = format!("/api-keys/{}", made.text_of("id"));
    let secret = node.keys().secret;
    let shown = by_key(&node, &secret, Method::GET, &path, Value::Null).await.expect_ok(200);
    assert!(!shown.text.contains(&key), "a key is shown once");
    let used = janua_tests::wait::until("its use is recorded", async || {
        let shown = by_key(&node, &secret, Method::GET, &path, Value::Null).await;
        shown.data()["lastUsedAt"].as_str().map(str::to_owned)
    });
    assert!(used.await.ends_with('Z'));
    let list = by_key(&node, &secret, Method::GET, "/api-keys", Value::Null).await.expect_ok(200);
    assert_eq!(list.data()["totalCount"], 3, "two of founding, and one more");
    assert!(!list.text.contains(&key) && !list.text.contains("hash"), "{}", list.text);
}

#[tokio::test]
async fn a_key_does_what_its_scopes_say_and_grants_no_more() {
    let node = Node::start().await;
    let scoped = async |scopes: Value| {
        let made = create(&node, json!({ "name": "s", "type": "secret", "scopes": scopes })).await;
        made.expect_ok(201).text_of("key")
    };
    let reads = scoped(json!(["api_keys:read"])).await;
    let writes = scoped(json!(["api_keys:*"])).await;
    let new = |scopes: Value| json!({ "name": "n", "type": "secret", "scopes": scopes });
    let post = async |key: &str, scopes: Value| {
        by_key(&node, key, Method::POST, "/api-keys", new(scopes)).await
    };
    by_key(&node, &reads, Method::GET, "/api-keys", Value::Null).await.expect_ok(200);
    post(&reads, json!([])).await.expect_error(403, "insufficient_permissions");
    post(&writes, json!(["api_keys:read"])).await.expect_ok(201);
    for beyond in [json!(["users:read"]), json!(["*"]), json!(["api_keys:read", "users:*"])] {
        post(&writes, beyond).await.expect_error(403, "insufficient_permissions");
    }
    post(&node.keys().secret, json!(["nonsense:read"])).await.expect_error(400, "validation_error");
    let publishable = node.keys().publishable;
    let refused = by_key(&node, &publishable, Method::GET, "/api-keys", Value::Null).await;
    refused.expect_error(403, "insufficient_permissions");
    let alice = node.register("alice").await;
    alice.session.get("/api-keys").await.expect_error(403, "insufficient_permissions");
    let body = json!({ "name": "n", "type": "publishable", "scopes": ["users:read"] });
    create(&node, body).await.expect_error(400, "validation_error");
}

#[tokio::test]
async fn a_key_narrows_and_revokes_a_key_with_more_scopes_but_receives_no_secret_of_it() {
    let node = Node::start().await;
    let scoped = async |scopes: Value| {
        let made = create(&node, json!({ "name": "s", "type": "secret", "scopes": scopes })).await;
        (made.text_of("key"), format!("/api-keys/{}", made.text_of("id")))
    };
    let (narrow, _) = scoped(json!(["api_keys:*", "users:read"])).await;
    for scopes in [json!(["*"]), json!(["users:read", "users:write"]), json!(["users:*"])] {
        let (key, path) = scoped(scopes).await;
        let rotate = format!("{path}/rotate");
        for (method, path, body, status) in [
            (Method::POST, &rotate, Value::Null, 403),
            (Method::PATCH, &path, json!({ "name": "Other", "scopes": ["users:write"] }), 200),
            (Method::PATCH, &path, json!({ "scopes": ["users:*"] }), 403),
            (Method::PATCH, &path, json!({ "scopes": ["users:read"] }), 200),
            (Method::POST, &rotate, Value::Null, 200),
            (Method::DELETE, &path, Value::Null, 200),
        ] {
            by_key(&node, &narrow, method, path, body).await.expect_http(status);
        }
        by_key(&node, &key, Method::GET, "/users", Value::Null).await.expect_http(401);
    }
}

#[tokio::test]
async fn the_latest_representable_expiry_is_accepted() {
    let node = Node::start().await;
    let expiring = |at: &str| json!({ "name": "s", "type": "publishable", "expiresAt": at });
    let beyond = "9999-12-31T23:59:59-01:00";
    create(&node, expiring(beyond)).await.expect_error(400, "validation_error");
    create(&node, expiring("2999-01-01x00:00:00Z")).await.expect_error(400, "validation_error");
    let made = create(&node, expiring("9999-12-31T23:59:59Z")).await.expect_ok(201);
    let path = format!("/api-keys/{}", made.text_of("id"));
    let secret = node.keys().secret;
    let changes = json!({ "expiresAt": beyond });
    let refused = by_key(&node, &secret, Method::PATCH, &path, changes).await;
    refused.expect_error(400, "validation_error");
    let list = by_key(&node, &secret, Method::GET, "/api-keys", Value::Null).await.expect_ok(200);
    assert_eq!(list.data()["apiKeys"][2]["expiresAt"], "9999-12-31T23:59:59Z");
}

#[tokio::test]
async fn a_revoked_key_is_rejected_immediately() {
    let node = Node::start().await;
    let made = create(&node, json!({ "name": "s", "type": "secret", "scopes": ["*"] })).await;
    let key = made.text_of("key");
    let id = made.text_of("id");
    let path = format!("/api-keys/{id}");
    let secret = node.keys().secret;
    let rotate = format!("{path}/rotate");
    let next = by_key(&node, &secret, Method::POST, &rotate, Value::Null).await.expect_ok(200);
    let next = next.text_of("key");
    assert_ne!(next, key);
    for works in [&key, &next] {
        by_key(&node, works, Method::GET, &path, Value::Null).await.expect_ok(200);
    }
    let last = by_key(&node, &secret, Method::POST, &rotate, Value::Null).await.text_of("key");
    by_key(&node, &key, Method::GET, &path, Value::Null).await.expect_error(401, "invalid_token");
    by_key(&node, &secret, Method::DELETE, &path, Value::Null).await.expect_ok(200);
    for dead in [&key, &next, &last] {
        by_key(&node, dead, Method::GET, &path, Value::Null)
            .await
            .expect_error(401, "invalid_token");
    }
    let again = by_key(&node, &secret, Method::DELETE, &path, Value::Null).await;
    again.expect_error(404, "resource_not_found");
    node.restart().await;
    by_key(&node, &last, Method::GET, "/api-keys", Value::Null)
        .await
        .expect_error(401, "invalid_token");
}

#[tokio::test]
async fn a_request_in_flight_fails_when_its_key_is_revoked() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let user = format!("/users/{}", alice.id);
    let secret = node.keys().secret;
    for (method, path, body) in [
        (Method::POST, "/api-keys", json!({ "name": "n", "type": "secret", "scopes": ["*"] })),
        (Method::POST, "/users", json!({ "email": "b@example.com" })),
        (Method::PATCH, user.as_str(), json!({ "email": "b@example.com" })),
    ] {
        let made = create(&node, json!({ "name": "s", "type": "secret", "scopes": ["*"] })).await;
        let request = node.api.request(method, path).header("X-API-Key", made.text_of("key"));
        let stalled = PartialRequest::begin(request.json(&body), 1).await;
        let own = format!("/api-keys/{}", made.text_of("id"));
        by_key(&node, &secret, Method::DELETE, &own, Value::Null).await.expect_ok(200);
        stalled.finish().await.expect_error(401, "invalid_token");
    }
    let keys = by_key(&node, &secret, Method::GET, "/api-keys", Value::Null).await;
    assert_eq!(keys.data()["totalCount"], 2, "the keys of founding alone");
    let users = by_key(&node, &secret, Method::GET, "/users", Value::Null).await;
    assert_eq!(users.data()["totalCount"], 1);
    assert_eq!(users.data()["users"][0]["email"], "alice@example.com");
}

#[tokio::test]
async fn a_request_in_flight_fails_when_its_key_loses_the_scope() {
    let node = Node::start().await;
    let made = create(&node, json!({ "name": "s", "type": "secret", "scopes": ["*"] })).await;
    let key = made.text_of("key");
    let ask = || {
        let request = node.api.request(Method::POST, "/users").header("X-API-Key", &key);
        request.json(&json!({ "email": "a@example.com" }))
    };
    let stalled = PartialRequest::begin(ask(), 1).await;
    let path = format!("/api-keys/{}", made.text_of("id"));
    let narrower = json!({ "scopes": ["users:read"] });
    by_key(&node, &node.keys().secret, Method::PATCH, &path, narrower).await.expect_ok(200);
    stalled.finish().await.expect_error(403, "insufficient_permissions");
    answer(ask()).await.expect_error(403, "insufficient_permissions");
}

#[tokio::test]
async fn reduced_scopes_apply_to_the_previous_secret() {
    let node = Node::start().await;
    let made = create(&node, json!({ "name": "s", "type": "secret", "scopes": ["*"] })).await;
    let key = made.text_of("key");
    let id = made.text_of("id");
    let path = format!("/api-keys/{id}");
    let secret = node.keys().secret;
    by_key(&node, &secret, Method::POST, &format!("{path}/rotate"), Value::Null)
        .await
        .expect_ok(200);
    let changes = json!({ "scopes": ["users:read"], "name": "Narrow" });
    let changed = by_key(&node, &secret, Method::PATCH, &path, changes).await.expect_ok(200);
    assert_eq!(changed.data()["name"], "Narrow");
    let refused = by_key(&node, &key, Method::GET, &path, Value::Null).await;
    refused.expect_error(403, "insufficient_permissions");
}

#[tokio::test]
async fn an_expired_key_is_rejected() {
    let node = Node::start().await;
    let expiring = |at: &str| json!({ "name": "s", "type": "publishable", "expiresAt": at });
    create(&node, expiring("2001-01-01T00:00:00Z")).await.expect_error(400, "validation_error");
    create(&node, expiring("tomorrow")).await.expect_error(400, "validation_error");
    let made = create(&node, expiring("2999-01-01T00:00:00Z")).await.expect_ok(201);
    let key = made.text_of("key");
    register_with_key(&node, "a@example.com", &key).await.expect_ok(201);
    let path = format!("/api-keys/{}", made.text_of("id"));
    let past = json!({ "expiresAt": "2001-01-01T00:00:00Z" });
    by_key(&node, &node.keys().secret, Method::PATCH, &path, past).await.expect_ok(200);
    register_with_key(&node, "b@example.com", &key).await.expect_error(401, "invalid_token");
    let never = json!({ "expiresAt": null });
    by_key(&node, &node.keys().secret, Method::PATCH, &path, never).await.expect_ok(200);
    register_with_key(&node, "b@example.com", &key).await.expect_ok(201);
}

#[tokio::test]
async fn a_repeated_request_for_a_key_makes_one() {
    let node = Node::start().await;
    let ask = async || {
        let request = node.api.request(Method::POST, "/api-keys");
        let request = request.header("X-API-Key", node.keys().secret);
        let request = request.header("Idempotency-Key", "a-key");
        answer(request.json(&json!({ "name": "s", "type": "publishable" }))).await.expect_ok(201)
    };
    assert_eq!(ask().await.data(), ask().await.data());
}

#[tokio::test]
async fn keys_are_valid_for_their_tenant_only() {
    let node = Node::start().await;
    let body = json!({ "name": "Acme", "slug": "acme" });
    let request = node.api.request(Method::POST, "/admin/tenants").json(&body);
    let acme = answer(request.bearer_auth(node.keys().operator)).await.expect_ok(201);
    let made = create(&node, json!({ "name": "s", "type": "publishable" })).await.expect_ok(201);
    let path = format!("/api-keys/{}", made.text_of("id"));
    let foreign = acme.text_of("secretKey");
    for method in [Method::GET, Method::DELETE] {
        let answer = by_key(&node, &foreign, method, &path, Value::Null).await;
        answer.expect_error(404, "resource_not_found");
    }
    let as_operator = node.api.request(Method::GET, "/api-keys").bearer_auth(node.keys().operator);
    let listed = answer(as_operator.header("X-Tenant-ID", acme.text_of("id"))).await.expect_ok(200);
    assert_eq!(listed.data()["totalCount"], 2, "the keys of acme alone");
}
