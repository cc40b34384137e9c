//! Applications with an SDK: their clients, logins, sessions and keys, and the diagnosis of a login.

mod arrivals;
mod clients;
mod diagnosis;
mod events;
mod founders;
mod keys;
mod logins;
mod sessions;

use http::Request;
use serde_json::{Value, json};

use crate::browser_sessions::{Browser, claims, configure, refresh_token};
use crate::support::{TestResponse, send};
use crate::test_server::{PASSWORD, TestServer, bearing, token};

const ALICE: &str = "alice@example.com";
const ORIGIN: &str = "https://shop.example.com";
const CALLBACK: &str = "https://shop.example.com/auth/callback";
/// An entry of `redirectUrls`.
const LISTED: &str = "https://open.example.com/back";

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text")).into()
}

async fn with_key(server: &TestServer, key: &str, line: &str, body: Value) -> TestResponse {
    let (method, path) = line.split_once(' ').unwrap();
    let request = Request::builder().method(method).uri(path).header("x-api-key", key);
    match body {
        Value::Null => send(&server.app, request, "").await,
        body => server.send(request, &body).await,
    }
}

/// Sends a request of the backend, such as `GET /users`.
async fn attempt(server: &TestServer, line: &str, body: Value) -> TestResponse {
    with_key(server, &server.secret, line, body).await
}

/// As [`attempt`], for a request that succeeds. Returns its data.
async fn manage(server: &TestServer, line: &str, body: Value) -> Value {
    data(&attempt(server, line, body).await)
}

#[track_caller]
fn data(response: &TestResponse) -> Value {
    assert!(response.status < 300, "{response:?}");
    response.json()["data"].take()
}

#[track_caller]
fn expect_invalid(response: &TestResponse, field: &str) {
    response.expect_error(400, "validation_error");
    assert_eq!(response.json()["error"]["details"][0]["field"], field, "{response:?}");
}

/// Creates a user with a verified email address, and returns the id.
async fn create_user(server: &TestServer, email: &str) -> String {
    let user = json!({ "email": email, "password": PASSWORD, "emailVerified": true });
    text(&manage(server, "POST /users", user).await["id"])
}

/// Starts a server with one entry of `redirectUrls`, and returns it with the id of Alice.
async fn start() -> (TestServer, String) {
    let server = TestServer::new().await;
    configure(&server, json!({ "redirectUrls": [LISTED] })).await;
    let alice = create_user(&server, ALICE).await;
    (server, alice)
}

/// A client with `sdk`.
struct Shop<'a> {
    server: &'a TestServer,
    id: String,
    key: String,
    callback: String,
}

impl<'a> Shop<'a> {
    /// Creates the client "Shop" at `ORIGIN`, unless the fields differ.
    async fn create(server: &'a TestServer, fields: Value) -> Self {
        let mut body = json!({ "name": "Shop", "sdk": { "origin": ORIGIN } });
        body.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        let client = manage(server, "POST /clients", body).await;
        let callback = text(&client["sdk"]["origin"]) + &*text(&client["sdk"]["callbackPath"]);
        Self { server, id: text(&client["id"]), key: text(&client["secretKey"]), callback }
    }

    async fn change(&self, fields: Value) -> Value {
        manage(self.server, &format!("PATCH /clients/{}", self.id), fields).await
    }

    async fn allow(&self, allow: Value) {
        self.change(json!({ "access": { "allow": allow } })).await;
    }

    async fn exchange(&self, code: &str) -> TestResponse {
        exchange(self.server, Some(&self.key), code).await
    }

    /// Returns the login of a browser that is signed in.
    async fn open(&self, browser: &mut Browser<'_>) -> Value {
        data(&self.exchange(&code_of(&go_on(browser, &self.callback).await)).await)
    }
}

async fn exchange(server: &TestServer, key: Option<&str>, code: &str) -> TestResponse {
    let body = json!({ "code": code });
    match key {
        Some(key) => with_key(server, key, "POST /auth/oauth/exchange", body).await,
        None => server.post("/auth/oauth/exchange", body).await,
    }
}

async fn signed_in<'a>(server: &'a TestServer, email: &str) -> Browser<'a> {
    let mut browser = Browser::new(server);
    let page = browser.post("/ui/sign-in", &format!("email={email}&password={PASSWORD}")).await;
    assert_eq!(page.header("location"), "/ui/account", "{page:?}");
    browser
}

async fn follow(browser: &mut Browser<'_>, mut page: TestResponse) -> TestResponse {
    while page.header("location").starts_with("/ui/") {
        page = browser.send(Request::get(page.header("location")), "").await;
    }
    page
}

/// Continues to a callback with the session of a browser, and returns the last page.
async fn go_on(browser: &mut Browser<'_>, callback: &str) -> TestResponse {
    let page = browser.post(&format!("/ui/continue?redirect_uri={callback}"), "").await;
    follow(browser, page).await
}

/// Impersonates a user at `CALLBACK` in a new browser, and returns the last page.
async fn impersonate(server: &TestServer, user: &str) -> TestResponse {
    let body = json!({ "reason": "Ticket 4711", "redirectUrl": CALLBACK });
    let link = manage(server, &format!("POST /users/{user}/impersonations"), body).await;
    let url = text(&link["url"]);
    let mut browser = Browser::new(server);
    let page = browser.post("/ui/impersonate", url.split_once('?').unwrap().1).await;
    follow(&mut browser, page).await
}

#[track_caller]
fn code_of(page: &TestResponse) -> String {
    let found = page.header("refresh").split_once("code=");
    found.unwrap_or_else(|| panic!("no code: {page:?}")).1.into()
}

fn html(page: &TestResponse) -> &str {
    str::from_utf8(&page.body).unwrap()
}

#[track_caller]
fn expect_denial(page: &TestResponse, words: &str) {
    assert_eq!((page.status, page.header("refresh")), (403, ""), "{page:?}");
    assert!(html(page).contains(words) && !html(page).contains("code_1"), "{page:?}");
}

async fn check(server: &TestServer, login: &Value) -> TestResponse {
    server.get("/users/me", &token(login)).await
}

async fn refresh(server: &TestServer, login: &Value) -> TestResponse {
    server.post("/auth/refresh", refresh_token(login)).await
}

/// Returns the reasons of the events `client.access_denied`, sorted.
async fn denials(server: &TestServer) -> Vec<String> {
    let filter = json!({ "eventType": "client.access_denied", "limit": 100 });
    let found = manage(server, "POST /audit/events", filter).await;
    let events = found["events"].as_array().unwrap().iter();
    let mut reasons: Vec<_> = events.map(|event| text(&event["details"]["reason"])).collect();
    reasons.sort();
    reasons
}
