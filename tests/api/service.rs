//! Health, documents, metrics and common properties of all requests: limits, timeouts, error
//! envelope, request ids and security headers.

use std::time::{Duration, Instant};

use janua_tests::endpoints;
use janua_tests::node::{answer, client};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response, script};
use reqwest::{Method, Version};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

#[tokio::test]
async fn health_says_live_and_ready() {
    let node = Node::start().await;
    for path in ["/health/live", "/health/ready"] {
        let health = node.api.get(path).await;
        assert_eq!(health.status, 200, "{}", health.text);
        assert!(health.body["status"].is_string(), "{}", health.text);
    }
}

#[tokio::test]
async fn metrics_count_requests_by_route() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let id = alice.session.id().await;
    alice.session.delete(&format!("/sessions/{id}")).await.expect_ok(200);
    let metrics = node.api.get("/metrics").await;
    assert_eq!(metrics.status, 200);
    assert!(metrics.header("content-type").starts_with("text/plain"));
    assert!(metrics.text.contains("/auth/register"), "{}", metrics.text);
    assert!(metrics.text.contains("/sessions/{sessionId}"), "{}", metrics.text);
    assert!(!metrics.text.contains(&id), "an id makes a time series of its own");
}

#[tokio::test]
async fn metrics_say_what_they_count_and_in_what() {
    let node = Node::start().await;
    node.register("alice").await;
    answer(node.api.request(Method::POST, "/nowhere"))
        .await
        .expect_error(404, "resource_not_found");
    let metrics = node.api.get("/metrics").await.text;
    let lines = || metrics.lines();
    for name in lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split(' ').next()) {
        let help = format!("# HELP {name} ");
        assert!(lines().any(|line| line.starts_with(&help)), "{name}: {metrics}");
    }
    let unmatched = r#"janua_http_requests_total{route="unmatched",status="404"} 1"#;
    assert!(lines().any(|line| line == unmatched), "{metrics}");
    for bucket in [
        r#"janua_log_batch_writes_bucket{le="1"}"#,
        r#"janua_http_request_seconds_bucket{method="POST",route="/auth/register",le="0.25"}"#,
    ] {
        assert!(lines().any(|line| line.starts_with(bucket)), "{bucket}: {metrics}");
    }
}

#[tokio::test]
async fn the_listener_of_a_scraper_serves_only_metrics_and_health() {
    let address = janua_tests::cluster::free_address();
    let node = Node::with("http.metrics_listen", &address).start().await;
    for (path, private, public) in [
        ("/metrics", 200, 404),
        ("/health/cluster", 200, 404),
        ("/health/ready", 200, 200),
        ("/admin/tenants", 404, 200),
        ("/users", 404, 200),
        ("/console/", 404, 200),
    ] {
        for (base, status) in [(format!("http://{address}"), private), (node.api.base(), public)] {
            let request = client().get(base + path).bearer_auth(node.keys().operator);
            answer(request).await.expect_http(status);
        }
    }
}

#[tokio::test]
async fn a_node_with_a_public_url_hides_its_metrics_and_its_members() {
    for (url, status) in [("https://id.example.com", 404), ("http://localhost:3000", 200)] {
        let node = Node::with("http.public_url", url).start().await;
        for path in ["/metrics", "/health/cluster"] {
            node.api.get(path).await.expect_http(status);
        }
        let command = janua_tests::command::Janua::command(["cluster", "status", "--json"]);
        assert_eq!(command.against(&node).run().await.json()["nodes"][0]["name"], "node-1");
    }
}

#[tokio::test]
async fn the_warnings_of_the_readiness_are_hidden_with_the_metrics() {
    let address = janua_tests::cluster::free_address();
    // A file in place of the directory fails the backup.
    let store = tempfile::NamedTempFile::new().unwrap();
    let setup = Node::with("http.metrics_listen", &address).with("backup.interval", "1h");
    let node = setup.with("backup.directory", store.path().display()).start().await;
    janua_tests::wait::until("the private readiness has the warning", async || {
        let private = answer(client().get(format!("http://{address}/health/ready"))).await;
        private.text.find("backup has failed")
    })
    .await;
    assert_eq!(node.api.get("/health/ready").await.body, json!({ "status": "ready" }));
}

#[tokio::test]
async fn an_admin_listener_takes_the_metrics_with_it() {
    let node = Node::with("http.admin_listen", "127.0.0.1:0").start().await;
    let listening = node.output().event("listening").expect("it printed where it listens");
    let admin = listening["adminAddress"].as_str().expect("the admin address").to_owned();
    assert_eq!(node.api.get("/metrics").await.status, 404);
    let metrics = answer(client().get(format!("http://{admin}/metrics"))).await;
    assert_eq!(metrics.status, 200);
    assert_eq!(node.api.get("/health/cluster").await.status, 404);
    answer(client().get(format!("http://{admin}/health/cluster"))).await.expect_ok(200);
    let users = answer(client().get(format!("http://{admin}/users/me"))).await;
    assert_eq!(users.status, 404);
}

#[tokio::test]
async fn the_operator_token_works_only_for_admin_endpoints() {
    let node = Node::with("http.admin_listen", "127.0.0.1:0").start().await;
    let listening = node.output().event("listening").expect("it printed where it listens");
    let admin = format!("http://{}", listening["adminAddress"].as_str().expect("an address"));
    let operator = node.keys().operator;
    for path in ["/users", "/api-keys"] {
        let inside = client().get(format!("{admin}{path}")).bearer_auth(&operator);
        answer(inside).await.expect_ok(200);
        let request = node.api.request(reqwest::Method::GET, path).bearer_auth(&operator);
        answer(request).await.expect_error(401, "invalid_token");
        answer(client().get(format!("{admin}{path}")))
            .await
            .expect_error(401, "authentication_required");
    }
    let request = node.api.request(reqwest::Method::GET, "/admin/tenants").bearer_auth(&operator);
    assert_eq!(answer(request).await.status, 404);
    let inside = client().get(format!("{admin}/admin/tenants")).bearer_auth(&operator);
    answer(inside).await.expect_ok(200);
    // Requests of the tenant's servers are not affected.
    answer(node.server(reqwest::Method::GET, "/users")).await.expect_ok(200);
}

#[tokio::test]
async fn the_admin_listener_reports_the_allowed_methods() {
    let node = Node::with("http.admin_listen", "127.0.0.1:0").start().await;
    let listening = node.output().event("listening").expect("it printed where it listens");
    let admin = format!("http://{}", listening["adminAddress"].as_str().expect("an address"));
    let ask = async |method: &Method, path: &str| {
        let request = client().request(method.clone(), format!("{admin}{path}"));
        answer(request.bearer_auth(node.keys().operator)).await
    };
    for (path, wrong, allowed) in [
        ("/users", Method::PUT, "GET, POST, HEAD, OPTIONS"),
        ("/api-keys", Method::DELETE, "GET, POST, HEAD, OPTIONS"),
        ("/users/usr_1", Method::PUT, "GET, PATCH, DELETE, HEAD, OPTIONS"),
        ("/users/import", Method::GET, "POST, OPTIONS"),
        ("/admin/tenants", Method::DELETE, "GET, POST, HEAD, OPTIONS"),
    ] {
        let options = ask(&Method::OPTIONS, path).await;
        assert_eq!((options.status, options.header("allow")), (204, allowed), "{path}");
        let refused = ask(&wrong, path).await.expect_error(405, "method_not_allowed");
        assert_eq!(refused.header("allow"), allowed, "{path}");
    }
    // Other paths do not exist for operators, with any method.
    for path in ["/users/me", "/auth/login", "/sessions", "/nowhere"] {
        for method in [Method::OPTIONS, Method::GET, Method::POST, Method::DELETE] {
            ask(&method, path).await.expect_error(404, "resource_not_found");
        }
    }
}

#[tokio::test]
async fn the_api_describes_itself() {
    let node = Node::start().await;
    let json = node.api.get("/openapi.json").await;
    assert_eq!(json.status, 200);
    assert!(json.body["openapi"].as_str().unwrap().starts_with("3."));
    let yaml = node.api.get("/openapi.yaml").await;
    assert_eq!(yaml.status, 200);
    assert!(yaml.text.contains("openapi: "), "{}", yaml.text);
    for endpoint in endpoints::documented() {
        let operation = &json.body["paths"][endpoint.path][endpoint.method.as_str().to_lowercase()];
        assert!(operation.is_object(), "{} {} is missing", endpoint.method, endpoint.path);
        let summary = operation["summary"].as_str().unwrap_or_default();
        assert!(!summary.is_empty(), "{} {} says nothing", endpoint.method, endpoint.path);
        assert!(yaml.text.contains(endpoint.path), "{}", endpoint.path);
    }
}

#[tokio::test]
async fn the_documents_work_without_the_internet() {
    let node = Node::start().await;
    let page = node.api.get("/docs").await;
    assert_eq!(page.status, 200);
    assert!(page.header("content-type").starts_with("text/html"));
    let sources =
        page.text.split(['"', '\'']).filter(|part| part.ends_with(".js") || part.ends_with(".css"));
    let sources: Vec<_> = sources.collect();
    assert!(!sources.is_empty(), "{}", page.text);
    for source in sources {
        // The path is relative, so that the page also works behind a proxy that adds a prefix.
        assert!(!source.contains("//") && !source.contains(':'), "{source} is not ours");
        let file = node.api.get(&format!("/{}", source.trim_start_matches('/'))).await;
        assert_eq!(file.status, 200, "{source}");
        assert!(!file.text.is_empty(), "{source}");
    }
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn newman_runs_the_postman_collection_from_registration_to_logout() {
    let node = Node::start().await;
    let keys = node.keys();
    let url = node.api.base();
    script::pass_with("postman", "collection.test.mjs", &[&url, &keys.secret, &keys.operator]);
}

#[tokio::test]
async fn documents_are_compressed_for_those_who_ask() {
    let node = Node::start().await;
    let request = node.api.request(Method::GET, "/openapi.json").header("Accept-Encoding", "gzip");
    let response = request.send().await.unwrap();
    assert_eq!(response.headers()["content-encoding"], "gzip");
    let packed = response.bytes().await.unwrap();
    assert!(packed.len() < node.api.get("/openapi.json").await.text.len() / 2);
}

#[tokio::test]
async fn http_2_and_1_1_share_the_port() {
    let node = Node::start().await;
    let two = reqwest::Client::builder().http2_prior_knowledge().build().unwrap();
    let live = two.get(format!("{}/health/live", node.api.base())).send().await.unwrap();
    assert_eq!((live.status().as_u16(), live.version()), (200, Version::HTTP_2));
    let live = client().get(format!("{}/health/live", node.api.base())).send().await.unwrap();
    assert_eq!((live.status().as_u16(), live.version()), (200, Version::HTTP_11));
}

#[tokio::test]
async fn unknown_paths_get_the_error_envelope() {
    let node = Node::start().await;
    for path in ["/nowhere", "/user", "/auth/login/x", "/%2e%2e/etc/passwd", "//users/me"] {
        node.api.get(path).await.expect_error(404, "resource_not_found");
    }
    let refused = node.api.get("/auth/login").await.expect_error(405, "method_not_allowed");
    assert!(refused.header("allow").contains("POST"), "{:?}", refused.headers);
    let refused = answer(node.api.request(Method::PATCH, "/users/me")).await;
    let refused = refused.expect_error(405, "method_not_allowed");
    for method in ["GET", "PUT", "DELETE"] {
        assert!(refused.header("allow").contains(method), "{:?}", refused.headers);
    }
}

async fn register_with(node: &Node, content_type: &str, body: String) -> Response {
    let request = node.api.request(Method::POST, "/auth/register");
    answer(request.header("Content-Type", content_type).body(body)).await
}

#[tokio::test]
async fn a_body_without_json_is_rejected() {
    let node = Node::start().await;
    let good = json!({ "email": "alice@example.com", "password": PASSWORD }).to_string();
    for content_type in ["text/plain", "application/x-www-form-urlencoded", "application/xml"] {
        let refused = register_with(&node, content_type, good.clone()).await;
        refused.expect_error(415, "unsupported_media_type");
    }
    for body in ["", "{", "null", "[]", "\"text\"", "{\"email\":}", "{} {}", "\u{0}"] {
        let refused = register_with(&node, "application/json", body.into()).await;
        refused.expect_error(400, "validation_error");
    }
    let deep = format!("{{\"metadata\":{}{}}}", "[".repeat(100_000), "]".repeat(100_000));
    register_with(&node, "application/json", deep).await.expect_error(400, "validation_error");
    register_with(&node, "application/json; charset=utf-8", good).await.expect_ok(201);
}

#[tokio::test]
async fn a_body_or_a_head_that_is_too_large_is_rejected() {
    let node = Node::with("http.max_body_bytes", 4096).start().await;
    let large = json!({ "email": "alice@example.com", "password": "x".repeat(5000) }).to_string();
    register_with(&node, "application/json", large).await.expect_error(413, "payload_too_large");
    let request =
        node.api.request(Method::GET, "/health/live").header("X-Large", "x".repeat(70_000));
    let refused = request.send().await;
    assert!(refused.is_err() || refused.unwrap().status() == 431);
    assert_eq!(node.api.get("/health/live").await.status, 200);
}

#[tokio::test]
async fn an_incomplete_head_times_out() {
    let node = Node::with("http.header_timeout", "500ms").start().await;
    let begun = Instant::now();
    let mut slow = TcpStream::connect(node.api.address()).await.unwrap();
    slow.write_all(b"GET /health/live HTTP/1.1\r\nHost: janua\r\nX-Slow: ").await.unwrap();
    let mut rest = Vec::new();
    let closed = tokio::time::timeout(Duration::from_secs(30), slow.read_to_end(&mut rest)).await;
    assert!(closed.is_ok(), "still open after {:?}", begun.elapsed());
    assert!(begun.elapsed() >= Duration::from_millis(400), "closed before its time");
}

#[tokio::test]
async fn an_incomplete_body_times_out() {
    let node = Node::with("http.body_timeout", "500ms").start().await;
    let mut slow = TcpStream::connect(node.api.address()).await.unwrap();
    let head = "POST /auth/login HTTP/1.1\r\nHost: janua\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n{";
    slow.write_all(head.as_bytes()).await.unwrap();
    let mut answer = Vec::new();
    let closed = tokio::time::timeout(Duration::from_secs(30), slow.read_to_end(&mut answer)).await;
    assert!(closed.is_ok(), "still open");
    let text = String::from_utf8_lossy(&answer);
    assert!(text.is_empty() || text.starts_with("HTTP/1.1 408"), "{text}");
}

#[tokio::test]
async fn every_response_has_a_request_id_a_node_and_security_headers() {
    let node = Node::with("node.name", "lighthouse").start().await;
    let alice = node.register("alice").await;
    for answer in [alice.session.me().await, node.api.get("/nowhere").await] {
        assert!(answer.header("x-request-id").starts_with("req_"), "{:?}", answer.headers);
        assert_eq!(answer.header("x-content-type-options"), "nosniff");
        assert!(!answer.header("content-type").is_empty());
    }
    let me = alice.session.me().await;
    assert_eq!(me.header("x-janua-node"), "lighthouse");
    let named =
        alice.session.request(Method::GET, "/users/me").header("X-Request-ID", "req_mine-1");
    assert_eq!(answer(named).await.header("x-request-id"), "req_mine-1");
    let again = alice.session.me().await;
    assert_ne!(again.header("x-request-id"), me.header("x-request-id"));
}

#[tokio::test]
async fn a_disallowed_origin_gets_no_cors_headers() {
    let node = Node::start().await;
    let preflight =
        node.api.request(Method::OPTIONS, "/users/me").header("Origin", "https://evil.example");
    let preflight = preflight.header("Access-Control-Request-Method", "GET");
    let answer = answer(preflight).await;
    assert!(answer.headers.get("access-control-allow-origin").is_none(), "{:?}", answer.headers);
}

/// Returns the response of a registration without the signature, because a replay may be signed
/// again.
fn without_signature(answer: &Response) -> Value {
    let mut body = answer.body.clone();
    let token = answer.text_of("session.accessToken");
    let (claims, _) = token.rsplit_once('.').expect("a signature");
    body["data"]["session"]["accessToken"] = claims.into();
    body
}

#[tokio::test]
async fn a_repeated_idempotency_key_repeats_the_answer() {
    let node = Node::start().await;
    let register = async |body: &Value| {
        let request = node.api.request(Method::POST, "/auth/register").json(body);
        answer(request.header("Idempotency-Key", "first-try-of-alice")).await
    };
    let alice = json!({ "email": "alice@example.com", "password": PASSWORD });
    let first = register(&alice).await.expect_ok(201);
    let second = register(&alice).await.expect_ok(201);
    assert_eq!(without_signature(&first), without_signature(&second));
    node.restart().await;
    assert_eq!(
        without_signature(&register(&alice).await.expect_ok(201)),
        without_signature(&first)
    );
    let other = json!({ "email": "bob@example.com", "password": PASSWORD });
    register(&other).await.expect_error(409, "idempotency_conflict");
    node.api.registration("bob@example.com", PASSWORD).await.expect_ok(201);
}
