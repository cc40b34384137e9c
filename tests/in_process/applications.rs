//! Requests as applications, browsers and back ends really send them.

use http::Request;
use http::request::Builder;
use serde_json::{Value, json};

use crate::support::{TestResponse, send};
use crate::test_server::{PASSWORD, TestServer, bearing, token};

impl TestServer {
    async fn set(&self, settings: Value) -> TestResponse {
        let request = bearing(Request::patch("/admin/tenants/default"), &self.operator);
        self.send(request, &json!({ "settings": settings })).await
    }

    /// Returns the newest mail to an address: its subject and the token in its link.
    pub async fn mail_to(&self, email: &str) -> (String, String) {
        let answer = self.get("/admin/outbox?limit=100", &self.operator).await;
        let mails = answer.json()["data"]["mails"].clone();
        let mail = mails.as_array().unwrap().iter().find(|mail| mail["to"] == email);
        let mail = mail.unwrap_or_else(|| panic!("no mail to {email} in {mails}"));
        let link = mail["links"][0].as_str().unwrap();
        let token = link.split_once("token=").map_or("", |(_, rest)| rest);
        let token = token.split('&').next().unwrap().to_owned();
        (mail["subject"].as_str().unwrap().to_owned(), token)
    }

    async fn put_me(&self, token: &str, body: &Value) -> TestResponse {
        self.send(bearing(Request::put("/users/me"), token), body).await
    }
}

fn claims(token: &str) -> Value {
    use base64::Engine;
    let payload = token.split('.').nth(1).unwrap();
    let payload = base64::engine::general_purpose::URL_SAFE_NO_PAD.decode(payload).unwrap();
    serde_json::from_slice(&payload).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn redirect_urls_of_native_applications_are_accepted() {
    let server = TestServer::new().await;
    for url in ["com.example.app:/cb", "http://127.0.0.1/cb", "http://localhost:3000/cb"] {
        assert_eq!(server.set(json!({ "redirectUrls": [url] })).await.status, 200, "{url}");
    }
    for url in ["myapp://cb", "http://example.com/cb", "https://*.example.com/cb"] {
        let refused = server.set(json!({ "redirectUrls": [url] })).await;
        refused.expect_error(400, "validation_error");
    }
    let body = json!({ "email": "a@example.com", "redirectUrl": "http://localhost:50123/cb" });
    let sent = server.post("/auth/magic-link/send", body).await;
    assert_eq!(sent.status, 200, "any port on loopback: {sent:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn origins_of_web_views_are_accepted_and_wildcards_rejected() {
    let server = TestServer::new().await;
    let origins = ["capacitor://localhost", "ionic://localhost", "https://app.example.com:8443"];
    assert_eq!(server.set(json!({ "allowedOrigins": origins })).await.status, 200);
    for origin in origins {
        let me = Request::get("/users/me").header("origin", origin);
        let answer = send(&server.app, me, "").await;
        assert_eq!(answer.header("access-control-allow-origin"), origin);
    }
    for origin in ["https://*.example.com", "https://a.example/", "null", "localhost"] {
        let refused = server.set(json!({ "allowedOrigins": [origin] })).await;
        refused.expect_error(400, "validation_error");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_preflight_allows_the_headers_that_it_announces() {
    let server = TestServer::new().await;
    server.set(json!({ "allowedOrigins": ["https://app.example"] })).await;
    let preflight = |origin: &str| {
        Request::options("/auth/login")
            .header("origin", origin)
            .header("access-control-request-method", "POST")
            .header("access-control-request-headers", "content-type,sentry-trace, baggage,b@d")
    };
    let allowed = send(&server.app, preflight("https://app.example"), "").await;
    let names = allowed.header("access-control-allow-headers").to_owned();
    for name in ["content-type", "sentry-trace", "baggage", "x-api-key"] {
        assert_eq!(names.split(", ").filter(|known| *known == name).count(), 1, "{names}");
    }
    assert!(!names.contains("b@d"), "{names}");
    let foreign = send(&server.app, preflight("https://evil.example"), "").await;
    assert_eq!(foreign.header("access-control-allow-headers"), "");
}

/// Logs in through a back end with a secret key.
async fn log_in_by_server(
    server: &TestServer,
    header: Option<&str>,
    device: Value,
) -> TestResponse {
    let request = Request::post("/auth/login").header("x-api-key", server.secret.as_str());
    let request = match header {
        Some(address) => request.header("x-forwarded-for", address),
        None => request,
    };
    let body = json!({ "email": "a@example.com", "password": PASSWORD, "deviceInfo": device });
    server.send(request, &body).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_back_end_names_the_address_of_its_user() {
    let server = TestServer::with(|settings| {
        settings.rates.authentication = "2/min".parse().unwrap();
        settings.rates.tenants_per_address = 0;
    })
    .await;
    server.register("a@example.com").await;
    for (header, device, address) in [
        (Some("198.51.100.1"), json!({}), "198.51.100.1"),
        (Some("198.51.100.1"), json!({ "ipAddress": "198.51.100.2" }), "198.51.100.2"),
        (None, json!({ "ipAddress": "198.51.100.3" }), "198.51.100.3"),
        (None, json!({}), "192.0.2.1"),
    ] {
        let login = log_in_by_server(&server, header, device).await;
        assert_eq!(login.status, 200, "{address}: {login:?}");
        let sessions = server.get("/sessions", &token(&login.json()["data"])).await.json();
        let sessions = sessions["data"]["sessions"].as_array().unwrap().clone();
        let current = sessions.iter().find(|session| session["isCurrent"] == true).unwrap();
        assert_eq!(current["ipAddress"], address);
    }
    // Each user has a rate limit.
    let login = log_in_by_server(&server, Some("198.51.100.1"), json!({})).await;
    assert_eq!(login.status, 200);
    let login = log_in_by_server(&server, Some("198.51.100.1"), json!({})).await;
    login.expect_error(429, "rate_limit_exceeded");
    assert_eq!(log_in_by_server(&server, Some("198.51.100.9"), json!({})).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_without_a_secret_key_cannot_choose_its_address() {
    let server = TestServer::new().await;
    server.register("a@example.com").await;
    let spoofed = |request: Builder| request.header("x-forwarded-for", "198.51.100.1");
    let device = json!({ "ipAddress": "198.51.100.2" });
    let body = json!({ "email": "a@example.com", "password": PASSWORD, "deviceInfo": device });
    for request in [
        Request::post("/auth/login"),
        Request::post("/auth/login").header("x-api-key", server.publishable.as_str()),
    ] {
        let login = server.send(spoofed(request), &body).await;
        let sessions = server.get("/sessions", &token(&login.json()["data"])).await.json();
        let sessions = sessions["data"]["sessions"].as_array().unwrap().clone();
        assert!(sessions.iter().all(|session| session["ipAddress"] == "192.0.2.1"), "{sessions:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_address_is_confirmed_by_its_reader_and_the_old_one_can_undo_it() {
    let server = TestServer::new().await;
    let access = token(&server.register("old@example.com").await);
    let (_, link) = server.mail_to("old@example.com").await;
    let verify = bearing(Request::post("/auth/verify-email"), &access);
    assert_eq!(server.send(verify, &json!({ "token": link })).await.status, 200);
    let requested = server.put_me(&access, &json!({ "email": " New@example.com " })).await;
    assert_eq!(requested.status, 200, "{requested:?}");
    let data = requested.json()["data"].clone();
    assert_eq!(
        (&data["email"], &data["pendingEmail"]),
        (&json!("old@example.com"), &json!("new@example.com"))
    );
    let me = server.get("/users/me", &access).await.json();
    assert_eq!(me["data"]["pendingEmail"], "new@example.com");

    let (_, link) = server.mail_to("new@example.com").await;
    let confirm = bearing(Request::post("/users/me/verify-email/confirm"), &access);
    let confirmed = server.send(confirm, &json!({ "token": link })).await;
    assert_eq!(confirmed.status, 200, "{confirmed:?}");
    let me = server.get("/users/me", &access).await.json()["data"].clone();
    assert_eq!((&me["email"], &me["emailVerified"]), (&json!("new@example.com"), &json!(true)));
    assert_eq!(me["pendingEmail"], Value::Null);
    server.log_in("new@example.com").await;

    let (subject, undo) = server.mail_to("old@example.com").await;
    assert!(subject.contains("changed"), "{subject}");
    let page = format!("/ui/verify?token={undo}&change=undo");
    let page = send(&server.app, Request::get(page).header("accept", "text/html"), "").await;
    assert!(String::from_utf8_lossy(&page.body).contains("Undo the change"), "{page:?}");
    let undone = server.post("/auth/verify-email", json!({ "token": undo })).await;
    assert_eq!(undone.status, 200, "{undone:?}");
    server.get("/users/me", &access).await.expect_error(401, "session_revoked");
    let old = bearing(Request::get("/users?email=old@example.com"), &server.operator);
    let found = send(&server.app, old, "").await.json();
    assert_eq!(found["data"]["totalCount"], 1, "{found}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_profile_that_is_sent_back_changes_nothing() {
    let server = TestServer::new().await;
    let access = token(&server.register("a@example.com").await);
    let me = server.get("/users/me", &access).await.json()["data"].clone();
    let answer = server.put_me(&access, &me).await;
    assert_eq!((answer.status, &answer.json()["data"]["pendingEmail"]), (200, &Value::Null));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bearer_token_is_enough_to_log_out() {
    let server = TestServer::new().await;
    let access = token(&server.register("a@example.com").await);
    let log_out = || bearing(Request::post("/auth/logout"), &access);
    let ended = send(&server.app, log_out(), "").await;
    assert_eq!(ended.status, 200, "{ended:?}");
    server.get("/users/me", &access).await.expect_error(401, "session_revoked");
    send(&server.app, log_out(), "").await.expect_error(401, "session_revoked");
    let nothing = send(&server.app, Request::post("/auth/logout"), "").await;
    nothing.expect_error(400, "validation_error");
    let other = server.log_in("a@example.com").await;
    let body = json!({ "refreshToken": other["session"]["refreshToken"] });
    assert_eq!(server.post("/auth/logout", body).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn access_tokens_have_the_audience_of_the_tenant() {
    let server = TestServer::new().await;
    let first = token(&server.register("a@example.com").await);
    assert_eq!(claims(&first)["aud"], claims(&first)["iss"]);
    let changed = server.set(json!({ "tokens": { "audience": "https://api.example.com" } })).await;
    assert_eq!(changed.status, 200, "{changed:?}");
    let second = token(&server.log_in("a@example.com").await);
    assert_eq!(claims(&second)["aud"], "https://api.example.com");
    for access in [first, second] {
        assert_eq!(server.get("/users/me", &access).await.status, 200);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn addresses_are_trimmed_and_shown_in_unicode() {
    let server = TestServer::new().await;
    let address = "m\u{fc}ller@ex\u{e4}mple.org";
    let registered = server.register(&format!("{address} ")).await;
    assert_eq!(registered["user"]["email"], address);
    for spelling in [address, "M\u{dc}LLER@EX\u{c4}MPLE.ORG\t", "m\u{fc}ller@xn--exmple-cua.org"] {
        assert_eq!(server.log_in(spelling).await["user"]["email"], address);
    }
    for query in [
        "search=m%C3%BCller@ex%C3%A4mple.org",
        "search=ex%C3%84mple",
        "email=m%C3%BCller@xn--exmple-cua.org",
    ] {
        let request = bearing(Request::get(format!("/users?{query}")), &server.operator);
        let found = send(&server.app, request, "").await.json();
        assert_eq!(found["data"]["users"][0]["email"], address, "{query}: {found}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn what_a_page_says_about_passwords_is_what_counts() {
    let server = TestServer::new().await;
    let random = "kq7vz2mx 9fwtb4hd p3xnrc8j z6gyl5ts w2vkq9eh h8dmfj3r x4cbp7nu t5zwg2ya";
    for (at, password) in random.split(' ').enumerate() {
        let body = json!({ "email": format!("a{at}@example.com"), "password": password });
        assert_eq!(server.post("/auth/register", body).await.status, 201, "{password}");
    }
    let page = send(&server.app, Request::get("/ui/sign-up"), "").await;
    assert!(String::from_utf8_lossy(&page.body).contains("At least 8 characters"));
    server.set(json!({ "passwords": { "minScore": 3 } })).await;
    let page = send(&server.app, Request::get("/ui/sign-up"), "").await;
    assert!(String::from_utf8_lossy(&page.body).contains("At least 9 characters"));
    for (password, status) in [("kq7vz2mx", 422), ("kq7vz2mx9", 201)] {
        let body = json!({ "email": "b@example.com", "password": password });
        assert_eq!(server.post("/auth/register", body).await.status, status, "{password}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_request_for_a_session_receives_the_same_response() {
    let server = TestServer::new().await;
    let credentials = json!({ "email": "user@example.com", "password": PASSWORD });
    let mut refresh = Value::Null;
    for path in ["/auth/register", "/auth/login", "/auth/refresh"] {
        let body = if path == "/auth/refresh" { &refresh } else { &credentials };
        let send = || server.send(Request::post(path).header("idempotency-key", "a-key"), body);
        let first = send().await.json();
        assert_eq!(first["success"], true, "{first}");
        assert_eq!(send().await.json(), first, "{path}");
        if path == "/auth/login" {
            refresh = json!({ "refreshToken": first["data"]["session"]["refreshToken"] });
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_logout_succeeds() {
    let server = TestServer::new().await;
    let access = token(&server.register("user@example.com").await);
    for (key, status) in [("one", 200), ("one", 200), ("two", 401)] {
        let log_out = bearing(Request::post("/auth/logout"), &access);
        let answer = send(&server.app, log_out.header("idempotency-key", key), "").await;
        assert_eq!(answer.status, status, "{answer:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_transfer_succeeds_although_it_has_removed_the_permission() {
    let server = TestServer::new().await;
    let alice = token(&server.register("alice@example.com").await);
    let bob = server.register("bob@example.com").await["user"]["id"].clone();
    let create = bearing(Request::post("/organizations"), &alice);
    let made = server.send(create, &json!({ "name": "Acme", "slug": "acme" })).await.json();
    let path = format!("/organizations/{}", made["data"]["id"].as_str().unwrap());
    let bob = json!({ "userId": bob });
    let add = bearing(Request::post(format!("{path}/members")), &server.operator);
    assert_eq!(server.send(add, &bob).await.status, 201);
    for (key, status) in [("one", 200), ("one", 200), ("two", 403)] {
        let transfer = bearing(Request::post(format!("{path}/transfer")), &alice);
        let answer = server.send(transfer.header("idempotency-key", key), &bob).await;
        assert_eq!(answer.status, status, "{answer:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_removed_member_reads_no_user_through_a_repeated_request() {
    let server = TestServer::new().await;
    let alice = token(&server.register("alice@example.com").await);
    let bob = server.register("bob@example.com").await;
    let create = bearing(Request::post("/organizations"), &alice);
    let made = server.send(create, &json!({ "name": "Acme", "slug": "acme" })).await.json();
    let members = format!("/organizations/{}/members", made["data"]["id"].as_str().unwrap());
    let owner = json!({ "userId": bob["user"]["id"], "role": "owner" });
    let add = bearing(Request::post(members.as_str()), &server.operator);
    assert_eq!(server.send(add, &owner).await.status, 201);
    let verify = bearing(Request::post(members.replace("members", "domains")), &server.operator);
    let domain = json!({ "domain": "example.com", "verified": true });
    assert_eq!(server.send(verify, &domain).await.status, 201);
    let schema = "urn:ietf:params:scim:schemas:core:2.0:User";
    let user = json!({ "schemas": [schema], "userName": "carol@example.com" });
    let provision = || {
        let request = bearing(Request::post("/scim/v2/Users"), &token(&bob));
        server.send(request.header("idempotency-key", "one"), &user)
    };
    assert_eq!(provision().await.status, 201);
    assert_eq!(provision().await.status, 201);
    let path = format!("{members}/{}", bob["user"]["id"].as_str().unwrap());
    let remove = bearing(Request::delete(path), &server.operator);
    assert_eq!(send(&server.app, remove, "").await.status, 200);
    assert_eq!(provision().await.status, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idempotency_key_is_bound_to_the_selected_organization() {
    let server = TestServer::new().await;
    let alice = token(&server.register("alice@example.com").await);
    let mut ids = Vec::new();
    for slug in ["acme", "bolt"] {
        let create = bearing(Request::post("/organizations"), &alice);
        let made = server.send(create, &json!({ "name": slug, "slug": slug })).await.json();
        ids.push(made["data"]["id"].as_str().unwrap().to_owned());
    }
    let role = json!({ "name": "Editor", "permissions": ["content:write"] });
    for (id, status) in [(&ids[0], 201), (&ids[0], 201), (&ids[1], 409)] {
        let create = bearing(Request::post("/roles"), &alice).header("x-organization-id", id);
        let answer = server.send(create.header("idempotency-key", "one"), &role).await;
        assert_eq!(answer.status, status, "{answer:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_login_at_a_built_in_provider_starts_without_a_request_to_it() {
    let server = TestServer::new().await;
    let client = json!({ "clientId": "a", "clientSecret": "b", "enabled": true });
    let providers = json!({ "google": client, "microsoft": client, "github": client });
    let page = "https://app.example/cb";
    let set = server.set(json!({ "redirectUrls": [page], "oauth": providers })).await;
    assert_eq!(set.status, 200, "{set:?}");
    for (name, endpoint) in [
        ("google", "https://accounts.google.com/o/oauth2/v2/auth?"),
        ("microsoft", "https://login.microsoftonline.com/common/oauth2/v2.0/authorize?"),
        ("github", "https://github.com/login/oauth/authorize?"),
    ] {
        let path = format!("/auth/oauth/{name}?redirect_uri={page}");
        let started = send(&server.app, Request::get(path), "").await;
        assert_eq!(started.status, 302, "{started:?}");
        assert!(started.header("location").starts_with(endpoint), "{started:?}");
    }
}
