//! Tests of the pipeline without sockets: headers of every response, and errors for invalid
//! requests.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::support::{send, test_app};
use http::Request;
use janua_http::limits::rate::Rate;
use serde_json::Value;

fn get(path: &str) -> http::request::Builder {
    Request::get(path)
}

fn post(path: &str) -> http::request::Builder {
    Request::post(path).header("content-type", "application/json")
}

const NOTE: &str = r#"{"firstLine": "hello"}"#;

#[tokio::test]
async fn a_valid_request_receives_the_envelope() {
    let answer = send(&test_app(|_| {}), post("/notes"), NOTE).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    assert_eq!(answer.json(), serde_json::json!({"success": true, "data": {"firstLine": "hello"}}));
}

#[tokio::test(start_paused = true)]
async fn every_response_has_the_common_headers() {
    let app = test_app(|_| {});
    let answers = [
        send(&app, post("/notes"), NOTE).await,
        send(&app, post("/notes"), "{").await,
        send(&app, get("/nowhere"), "").await,
        send(&app, Request::delete("/notes"), "").await,
        send(&app, get("/health/live"), "").await,
        send(&app, get("/notes/1"), "").await,
    ];
    for answer in answers {
        assert!(answer.header("x-request-id").starts_with("req_01"), "{answer:?}");
        assert_eq!(answer.header("x-janua-node"), "node-1");
        assert_eq!(answer.header("x-content-type-options"), "nosniff");
        assert_eq!(answer.header("x-frame-options"), "DENY");
        assert_eq!(answer.header("referrer-policy"), "no-referrer");
        assert!(answer.header("content-security-policy").contains("default-src 'none'"));
        assert_eq!(answer.header("cache-control"), "no-store");
        assert_eq!(answer.header("x-ratelimit-limit"), "1000");
        assert_eq!(answer.header("x-ratelimit-bucket"), "api");
        assert!(!answer.header("x-ratelimit-remaining").is_empty());
        assert!(answer.header("x-ratelimit-reset").parse::<u64>().unwrap() >= 1_736_937_000);
        assert!(!answer.headers.contains_key("strict-transport-security"));
    }
}

#[tokio::test]
async fn only_https_responses_have_strict_transport_security() {
    let app = test_app(|settings| settings.public_url = "https://id.example".into());
    let answer = send(&app, get("/health/live"), "").await;
    assert!(answer.header("strict-transport-security").starts_with("max-age="));
}

#[tokio::test]
async fn only_requests_with_a_limit_are_counted() {
    let app = test_app(|_| {});
    for _ in 0..3 {
        assert_eq!(send(&app, get("/nowhere"), "").await.header("x-ratelimit-remaining"), "1000");
        let live = send(&app, get("/health/live"), "").await;
        assert_eq!(live.header("x-ratelimit-remaining"), "1000");
    }
    let answer = send(&app, get("/notes"), "").await;
    assert_eq!(answer.header("x-ratelimit-bucket"), "auth");
    assert_eq!(answer.header("x-ratelimit-remaining"), "9");
}

#[tokio::test]
async fn a_disabled_limit_reports_no_other_limit() {
    let app = test_app(|settings| settings.rates.authentication = Rate::OFF);
    let answer = send(&app, get("/notes"), "").await;
    assert!(!answer.headers.contains_key("x-ratelimit-bucket"), "{answer:?}");
    assert_eq!(send(&app, post("/notes"), NOTE).await.header("x-ratelimit-bucket"), "api");
    assert_eq!(send(&app, get("/nowhere"), "").await.header("x-ratelimit-bucket"), "api");
}

#[tokio::test]
async fn the_eleventh_login_attempt_in_a_minute_is_rejected() {
    let app = test_app(|_| {});
    for _ in 0..10 {
        assert_eq!(send(&app, get("/notes"), "").await.status, 200);
    }
    let answer = send(&app, get("/notes"), "").await;
    answer.expect_error(429, "rate_limit_exceeded");
    assert_eq!(answer.json()["error"]["retryAfter"], 6);
    assert_eq!(answer.header("retry-after"), "6");
    assert_eq!(answer.header("x-ratelimit-remaining"), "0");
    assert_eq!(answer.header("x-ratelimit-reset"), (1_736_937_000 + 60).to_string());
}

#[tokio::test]
async fn an_invented_forwarded_address_does_not_avoid_the_limit() {
    let app = test_app(|_| {});
    let from = |address| get("/notes").header("x-forwarded-for", address);
    for last in 1..=10 {
        send(&app, from(format!("198.51.100.{last}")), "").await;
    }
    send(&app, from("198.51.100.77".into()), "").await.expect_error(429, "rate_limit_exceeded");
}

#[tokio::test]
async fn the_forwarded_address_of_a_trusted_proxy_is_used() {
    let app = test_app(|settings| settings.trusted_proxies = vec!["192.0.2.0/24".parse().unwrap()]);
    let from = |address| get("/notes").header("x-forwarded-for", address);
    for last in 1..=20 {
        let answer = send(&app, from(format!("198.51.100.{last}")), "").await;
        assert_eq!(answer.header("x-ratelimit-remaining"), "9");
    }
}

#[tokio::test(start_paused = true)]
async fn unknown_paths_and_methods_result_in_404_and_405() {
    let app = test_app(|_| {});
    send(&app, get("/nowhere"), "").await.expect_error(404, "resource_not_found");
    send(&app, get("/notes/"), "").await.expect_error(404, "resource_not_found");
    let answer = send(&app, Request::delete("/notes"), "").await;
    answer.expect_error(405, "method_not_allowed");
    assert_eq!(answer.header("allow"), "POST, GET, HEAD, OPTIONS");
    let options = send(&app, Request::options("/notes"), "").await;
    assert_eq!((options.status, options.header("allow")), (204, "POST, GET, HEAD, OPTIONS"));
    assert_eq!(options.header("access-control-allow-methods"), "");
}

#[tokio::test]
async fn head_is_get_without_the_body() {
    let app = test_app(|_| {});
    let get = send(&app, get("/health/live"), "").await;
    let head = send(&app, Request::head("/health/live"), "").await;
    assert_eq!(head.status, 200);
    assert!(head.body.is_empty());
    assert_eq!(head.header("content-length"), get.body.len().to_string());
    send(&app, Request::head("/panics"), "").await;
}

#[tokio::test]
async fn head_has_only_a_length_that_get_would_have() {
    let app = test_app(|_| {});
    let streamed = send(&app, Request::head("/streams"), "").await;
    assert_eq!((streamed.status, streamed.header("content-length")), (200, ""));
    let etag = send(&app, get("/docs"), "").await.header("etag").to_owned();
    let known = Request::head("/docs").header("if-none-match", etag);
    let known = send(&app, known, "").await;
    assert_eq!((known.status, known.header("content-length")), (304, ""));
}

#[tokio::test]
async fn a_duplicate_idempotency_key_header_is_rejected() {
    let app = test_app(|_| {});
    let keyed = |key: &str| post("/notes").header("idempotency-key", key);
    assert_eq!(send(&app, keyed("one"), NOTE).await.status, 200);
    let twice = keyed("one").header("idempotency-key", "two");
    for request in [twice, keyed(""), keyed(&"x".repeat(256))] {
        let answer = send(&app, request, NOTE).await;
        answer.expect_error(400, "validation_error");
        assert_eq!(answer.json()["error"]["details"][0]["field"], "Idempotency-Key");
    }
}

#[tokio::test]
async fn the_collection_for_postman_has_the_endpoints() {
    let app = test_app(|settings| settings.public_url = "https://id.example".into());
    let answer = send(&app, get("/postman/collection.json"), "").await;
    assert_eq!(answer.header("content-type"), "application/json");
    let collection = answer.json();
    assert_eq!(collection["info"]["name"], "Janua API");
    let variables = collection["variable"].as_array().unwrap();
    let value = |key: &str| &variables.iter().find(|one| one["key"] == key).unwrap()["value"];
    assert_eq!(
        (value("baseUrl"), value("apiKey")),
        (&"https://id.example".into(), &"your-api-key".into())
    );
    // The first folder is the quick start, which repeats some endpoints.
    let folders = collection["item"].as_array().unwrap().iter().skip(1);
    let requests = folders.map(|folder| folder["item"].as_array().unwrap().len());
    assert_eq!(requests.sum::<usize>(), app.endpoints().count());
}

#[tokio::test]
async fn invalid_bodies_are_rejected() {
    let app = test_app(|settings| settings.sizes.body = 1000);
    let deep = format!("{{\"firstLine\": {}{}}}", "[".repeat(400), "]".repeat(400));
    let cases = [
        ("", "it is empty"),
        ("{", "it ends too early"),
        ("{} {}", "syntax error"),
        ("{\"firstLine\": \"a\", \"firstLine\": \"b\"}", "duplicate key"),
        ("{\"firstLine\": \"\\u0000\"}", "NUL"),
        (&deep, "nested too deeply"),
    ];
    for (body, why) in cases {
        let answer = send(&app, post("/notes"), body).await;
        answer.expect_error(400, "validation_error");
        let error = answer.json()["error"].clone();
        assert!(error["message"].as_str().unwrap().contains(why), "{error}");
        assert_eq!(error["details"][0]["field"], "body");
        assert!(error["details"][0]["message"].as_str().unwrap().contains(why), "{error}");
    }
    let large = format!("{{\"firstLine\": \"{}\"}}", "x".repeat(1000));
    send(&app, post("/notes"), &large).await.expect_error(413, "payload_too_large");
}

#[tokio::test]
async fn an_array_is_not_accepted_as_an_object() {
    let app = test_app(|_| {});
    for body in [r#"["hello"]"#, "[]", "null", "7"] {
        let answer = send(&app, post("/notes"), body).await;
        answer.expect_error(400, "validation_error");
        let detail = &answer.json()["error"]["details"][0];
        assert_eq!(detail["message"], "expected an object", "{body}: {detail}");
    }
}

#[tokio::test]
async fn invalid_fields_are_named() {
    let app = test_app(|_| {});
    let cases = [
        ("{}", "is required"),
        ("{\"firstLine\": 7}", "expected a string"),
        ("{\"firstLine\": null}", "expected a string"),
        ("{\"firstLine\": \"longer than ten\"}", "must have a length of at most 10"),
    ];
    for (body, message) in cases {
        let answer = send(&app, post("/notes"), body).await;
        answer.expect_error(400, "validation_error");
        let detail = &answer.json()["error"]["details"][0];
        assert_eq!(detail["field"], "firstLine", "{detail}");
        assert_eq!(detail["message"], message);
    }
}

#[tokio::test]
async fn a_body_must_be_json() {
    let app = test_app(|_| {});
    for content_type in ["text/plain", "application/jsonx", "application/x-www-form-urlencoded"] {
        let request = Request::post("/notes").header("content-type", content_type);
        send(&app, request, NOTE).await.expect_error(415, "unsupported_media_type");
    }
    send(&app, Request::post("/notes"), NOTE).await.expect_error(415, "unsupported_media_type");
    let two = Request::post("/notes").header("content-type", "application/json");
    let two = two.header("content-type", "text/plain");
    send(&app, two, NOTE).await.expect_error(415, "unsupported_media_type");
    let with_charset =
        Request::post("/notes").header("content-type", "Application/JSON; charset=utf-8");
    assert_eq!(send(&app, with_charset, NOTE).await.status, 200);
    let zipped = post("/notes").header("content-encoding", "gzip");
    send(&app, zipped, NOTE).await.expect_error(415, "unsupported_media_type");
}

#[tokio::test]
async fn headers_are_limited_by_their_bytes_alone() {
    let app = test_app(|_| {});
    let many = (0..70).fold(get("/notes"), |request, n| request.header(format!("x-{n}"), "1"));
    assert_eq!(send(&app, many, "").await.status, 200);
    let large = get("/notes").header("x-large", "x".repeat(17_000));
    send(&app, large, "").await.expect_error(431, "headers_too_large");
}

#[tokio::test]
async fn a_panic_results_in_an_error_response() {
    let app = test_app(|_| {});
    send(&app, post("/panics"), "").await.expect_error(500, "internal_error");
    assert_eq!(send(&app, post("/notes"), NOTE).await.status, 200);
}

#[tokio::test(start_paused = true)]
async fn a_request_ends_at_its_deadline() {
    let app = test_app(|settings| settings.timeouts.request = Duration::from_secs(3));
    let asked = tokio::time::Instant::now();
    let answer = send(&app, get("/hangs"), "").await;
    answer.expect_error(503, "service_unavailable");
    assert!(!answer.header("retry-after").is_empty());
    assert_eq!(asked.elapsed().as_secs(), 3);
}

#[tokio::test]
async fn the_clients_request_id_comes_back() {
    let app = test_app(|_| {});
    let answer = send(&app, get("/nowhere").header("x-request-id", "mine-1"), "").await;
    assert_eq!(answer.header("x-request-id"), "mine-1");
    let answer = send(&app, get("/nowhere").header("x-request-id", "not mine"), "").await;
    assert!(answer.header("x-request-id").starts_with("req_01"));
}

#[tokio::test(start_paused = true)]
async fn only_operators_may_use_operator_endpoints() {
    send(&test_app(|_| {}), get("/notes/1"), "").await.expect_error(401, "authentication_required");
}

#[tokio::test]
async fn administration_moves_to_the_admin_listener() {
    let app = test_app(|settings| settings.separate_admin = true);
    send(&app, get("/metrics"), "").await.expect_error(404, "resource_not_found");
    assert_eq!(send(&test_app(|_| {}), get("/metrics"), "").await.body, "janua_up 1\n");
}

#[tokio::test]
async fn the_interactive_reference_links_to_the_documentation_only_where_it_is_served() {
    for is_separate in [false, true] {
        let app = test_app(|settings| settings.separate_admin = is_separate);
        let page = send(&app, get("/docs"), "").await.body;
        assert_eq!(String::from_utf8_lossy(&page).contains("console/"), !is_separate);
    }
}

#[tokio::test]
async fn the_documents_describe_what_is_declared() {
    let app = test_app(|_| {});
    let answer = send(&app, get("/openapi.json"), "").await;
    let openapi = answer.json();
    assert_eq!(openapi["openapi"], "3.0.3");
    for endpoint in app.endpoints() {
        let method = endpoint.method.as_str().to_lowercase();
        let operation = &openapi["paths"][endpoint.path][&method];
        assert_eq!(operation["summary"], endpoint.summary, "{} {}", method, endpoint.path);
        for code in endpoint.codes() {
            let response = &operation["responses"][code.status().as_str()];
            let shared = response["$ref"].as_str().and_then(|name| openapi.pointer(&name[1..]));
            let described = &shared.unwrap_or(response)["description"];
            assert!(described.as_str().unwrap().contains(code.as_str()), "{operation}");
            let examples = &shared.unwrap_or(response)["content"]["application/json"]["examples"];
            let example = examples[code.as_str()]["$ref"].as_str().expect("a reference");
            let example = &openapi.pointer(&example[1..]).expect("an example")["value"];
            assert_eq!(example["error"]["code"], code.as_str());
        }
    }
    let note = &openapi["components"]["schemas"]["Note"]["properties"]["firstLine"];
    assert_eq!(note["type"], "string");
    let yaml = send(&app, get("/openapi.yaml"), "").await;
    assert!(yaml.body.starts_with(b"openapi: "), "{yaml:?}");
}

#[tokio::test]
async fn responses_without_an_envelope_are_documented() {
    let app = test_app(|_| {});
    let openapi = send(&app, get("/openapi.json"), "").await.json();
    let paths = ["/health/live", "/metrics", "/openapi.json", "/openapi.yaml", "/docs"];
    for (path, declared) in
        paths.map(|path| (path, path)).into_iter().chain([("/docs/start.js", "/docs/{file}")])
    {
        let answer = send(&app, get(path), "").await;
        let content = &openapi["paths"][declared]["get"]["responses"]["200"]["content"];
        let media_type = answer.header("content-type").split(';').next().unwrap();
        assert!(content[media_type]["schema"].is_object(), "{path}: {media_type}: {content}");
    }
    let ready = send(&app, get("/health/ready"), "").await;
    assert_eq!(ready.status, 503, "no runtime is open here");
    let described = &openapi["paths"]["/health/ready"]["get"]["responses"]["503"]["content"];
    let schemas = &described["application/json"]["schema"]["oneOf"];
    assert_eq!(schemas[0]["$ref"], "#/components/schemas/Unready", "{described}");
    let unready = &openapi["components"]["schemas"]["Unready"]["properties"];
    let names = |value: &Value| value.as_object().unwrap().keys().cloned().collect::<BTreeSet<_>>();
    assert_eq!(names(unready), names(&ready.json()));
}

#[tokio::test]
async fn the_documents_need_no_other_server() {
    let app = test_app(|_| {});
    let page = send(&app, get("/docs"), "").await;
    let html = String::from_utf8(page.body.to_vec()).unwrap();
    assert!(!html.contains("http://") && !html.contains("https://"), "{html}");
    assert!(!html.contains("<style") && !html.contains("<script>"), "nothing inline: {html}");
    let policy = page.header("content-security-policy");
    assert!(policy.contains("script-src 'self'") && !policy.contains("unsafe"), "{policy}");
    for linked in html.split('"').filter(|text| text.starts_with("docs/")) {
        let request = get(&format!("/{linked}")).header("accept-encoding", "gzip");
        let file = send(&app, request, "").await;
        assert_eq!(file.status, 200, "{linked}");
        assert!(!file.body.is_empty());
    }
    let script = get("/docs/swagger-ui-bundle.js").header("accept-encoding", "gzip");
    let script = send(&app, script, "").await;
    assert_eq!(script.header("content-encoding"), "gzip");
    send(&app, get("/docs/secrets"), "").await.expect_error(404, "resource_not_found");
}
