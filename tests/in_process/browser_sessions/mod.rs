//! One login per browser: the cookie, and the sessions that applications obtain with it.

mod thieves;

use janua_tests::visitor::{FORM_TOKEN, form_token};
use std::collections::{BTreeMap, BTreeSet};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::Request;
use http::request::Builder;
use serde_json::{Value, json};

use crate::clock::Machine;
use crate::support::{TestResponse, send};
use crate::test_server::{PASSWORD, TestServer, bearing, token};

const ALICE: &str = "alice@example.com";
const APPLICATION: &str = "redirect_uri=https://app.example/back";
const DAY_MS: u64 = 24 * 3_600_000;

/// A browser with its cookies.
#[derive(Clone)]
pub struct Browser<'a> {
    server: &'a TestServer,
    pub cookies: BTreeMap<String, String>,
}

impl<'a> Browser<'a> {
    pub fn new(server: &'a TestServer) -> Self {
        Self { server, cookies: BTreeMap::from([("janua-form".into(), "f".into())]) }
    }

    pub async fn send(&mut self, request: Builder, body: &str) -> TestResponse {
        let cookies = self.cookies.iter().map(|(name, value)| format!("{name}={value}"));
        let request = request.header("cookie", cookies.collect::<Vec<_>>().join("; "));
        let response = send(&self.server.app, request, body).await;
        for line in response.headers.get_all("set-cookie") {
            let pair = line.to_str().unwrap().split(';').next().unwrap();
            let (name, value) = pair.split_once('=').unwrap();
            self.cookies.insert(name.into(), value.into());
        }
        response
    }

    pub async fn post(&mut self, path: &str, fields: &str) -> TestResponse {
        let form = Request::post(path).header("content-type", "application/x-www-form-urlencoded");
        let tenant = path.split_once("?tenant=").map(|(_, id)| format!("-{id}"));
        let names = ["janua-form", "janua-session"]
            .map(|name| name.to_owned() + tenant.as_deref().unwrap_or_default());
        let cookies =
            names.map(|name| format!("{name}={}", self.cookies.get(&name).map_or("", |it| it)));
        let body = format!("formToken={}&{fields}", form_token(&cookies.join("; ")));
        self.send(form, &body).await
    }

    /// Opens a page, and sends its form with the page's own token.
    pub async fn submit(&mut self, page: &str, fields: &str) -> TestResponse {
        let text = self.text(page).await;
        let token = text.split("name=\"formToken\" value=\"").nth(1).unwrap().split('"').next();
        let form = Request::post(janua_pages::form::address::target(page, page));
        let form = form.header("content-type", "application/x-www-form-urlencoded");
        self.send(form, &format!("formToken={}&{fields}", token.unwrap())).await
    }

    async fn status(&mut self, path: &str) -> u16 {
        self.send(Request::get(path), "").await.status
    }

    pub async fn text(&mut self, path: &str) -> String {
        String::from_utf8_lossy(&self.send(Request::get(path), "").await.body).into_owned()
    }

    /// Signs in for an application, and returns the page that leads to it.
    async fn sign_in(&mut self, email: &str) -> TestResponse {
        let fields = format!("email={email}&password={PASSWORD}");
        self.post(&format!("/ui/sign-in?{APPLICATION}"), &fields).await
    }

    /// Continues to an application without a password, and returns its login.
    async fn open_application(&mut self) -> Value {
        let page = self.post(&format!("/ui/continue?{APPLICATION}"), "").await;
        exchange(self.server, &page).await
    }
}

async fn exchange(server: &TestServer, page: &TestResponse) -> Value {
    let (_, code) = page.header("refresh").split_once("code=").unwrap();
    let response = server.post("/auth/oauth/exchange", json!({ "code": code })).await;
    assert_eq!(response.status, 200, "{response:?}");
    response.json()["data"].clone()
}

pub async fn configure(server: &TestServer, settings: Value) {
    let request = bearing(Request::patch("/admin/tenants/default"), &server.operator);
    assert_eq!(server.send(request, &json!({ "settings": settings })).await.status, 200);
}

/// Starts a server with an application and one user.
async fn server(machine: &Machine) -> TestServer {
    let server = machine.server().await;
    configure(&server, json!({ "redirectUrls": ["https://app.example/back"] })).await;
    server.register(ALICE).await;
    server
}

/// Signs in, and returns the browser with the logins of two applications.
async fn with_two_applications(server: &TestServer) -> (Browser<'_>, Value, Value) {
    let mut browser = Browser::new(server);
    let first = exchange(server, &browser.sign_in(ALICE).await).await;
    let second = browser.open_application().await;
    (browser, first, second)
}

async fn me(server: &TestServer, login: &Value) -> u16 {
    server.get("/users/me", &token(login)).await.status
}

pub fn refresh_token(login: &Value) -> Value {
    json!({ "refreshToken": login["session"]["refreshToken"] })
}

pub fn claims(login: &Value) -> Value {
    let payload = URL_SAFE_NO_PAD.decode(token(login).split('.').nth(1).unwrap());
    serde_json::from_slice(&payload.unwrap()).unwrap()
}

fn session_cookie(response: &TestResponse) -> &str {
    let mut lines = response.headers.get_all("set-cookie").iter().map(|it| it.to_str().unwrap());
    lines.find(|line| line.starts_with("janua-session=")).unwrap()
}

#[tokio::test]
async fn the_cookie_lasts_as_long_as_the_session() {
    let machine = Machine::default();
    let server = server(&machine).await;
    let mut browser = Browser::new(&server);
    let page = browser.sign_in(ALICE).await;
    assert!(session_cookie(&page).contains("Max-Age=604800; HttpOnly; SameSite=Lax"), "{page:?}");
    let first = claims(&exchange(&server, &page).await);
    machine.pass(6 * DAY_MS);
    assert_eq!(browser.status("/ui/account").await, 200);
    let second = browser.open_application().await;
    assert_ne!(claims(&second)["sid"], first["sid"]);
    for inherited in ["sub", "auth_time", "amr"] {
        assert_eq!(claims(&second)[inherited], first[inherited], "{inherited}");
    }
    let change = bearing(Request::put("/users/me"), &token(&second));
    let changed = server.send(change, &json!({ "email": "new@example.com" })).await;
    changed.expect_error(403, "reauthentication_required");
    machine.pass(DAY_MS + 1000);
    assert_eq!(browser.status("/ui/account").await, 401);
    server.post("/auth/refresh", refresh_token(&second)).await.expect_error(401, "session_expired");
}

#[tokio::test]
async fn a_sliding_session_ends_without_activity() {
    let machine = Machine::default();
    let server = server(&machine).await;
    configure(&server, json!({ "tokens": { "slidingSession": true, "sessionTtl": 3600 } })).await;
    let mut browser = Browser::new(&server);
    browser.sign_in(ALICE).await;
    for (minutes, status) in [(50, 200), (50, 200), (61, 401)] {
        machine.pass(minutes * 60_000);
        assert_eq!(browser.status("/ui/account").await, status, "{minutes}");
    }
}

#[tokio::test]
async fn each_login_has_a_new_cookie_and_refresh_token_of_256_bits() {
    let server = server(&Machine::default()).await;
    let mut secrets = BTreeSet::new();
    for _ in 0..3 {
        let mut browser = Browser::new(&server);
        let login = exchange(&server, &browser.sign_in(ALICE).await).await;
        let refresh = login["session"]["refreshToken"].as_str().unwrap();
        for token in [&browser.cookies["janua-session"], refresh] {
            // The secret follows the ids of the user and the session.
            let bytes = URL_SAFE_NO_PAD.decode(token.splitn(3, '_').last().unwrap()).unwrap();
            assert!(secrets.insert(bytes[32..64].to_vec()), "{token}");
        }
    }
}

#[tokio::test]
async fn password_fields_are_masked_and_open_to_password_managers() {
    let server = server(&Machine::default()).await;
    let mut browser = Browser::new(&server);
    let mut pages = vec![browser.text("/ui/sign-in").await, browser.text("/ui/sign-up").await];
    browser.sign_in(ALICE).await;
    pages.push(browser.text("/ui/password").await);
    for page in pages {
        let inputs = page.split("<input").skip(1).map(|rest| rest.split('>').next().unwrap());
        let fields: Vec<_> = inputs.filter(|input| input.contains("assword\" type=")).collect();
        assert!(!fields.is_empty(), "{page}");
        for field in fields {
            assert!(field.contains("type=\"password\""), "{field}");
            assert!(field.contains("-password\"") && !field.contains("onpaste"), "{field}");
        }
    }
}

#[tokio::test]
async fn every_page_of_the_account_has_a_logout() {
    let server = server(&Machine::default()).await;
    let mut browser = Browser::new(&server);
    browser.sign_in(ALICE).await;
    let account = browser.text("/ui/account").await;
    let navigation = account.split("</nav>").next().unwrap().split("<li><a href=\"").skip(1);
    let paths: Vec<_> = navigation.map(|rest| rest.split('"').next().unwrap()).collect();
    assert!(paths.len() >= 5, "{account}");
    for path in paths {
        assert!(browser.text(path).await.contains("value=\"sign-out\""), "{path}");
    }
}

#[tokio::test]
async fn the_cookie_is_no_token_and_no_token_is_a_cookie() {
    let server = server(&Machine::default()).await;
    let (mut browser, first, _) = with_two_applications(&server).await;
    let cookie = browser.cookies["janua-session"].clone();
    assert_eq!(browser.status("/users/me").await, 401);
    for path in ["/users/me", "/ui/account"] {
        server.get(path, &cookie).await.expect_error(401, "invalid_token");
    }
    for text in [cookie.clone(), cookie.replacen("bs_", "rt_", 1)] {
        let refreshed = server.post("/auth/refresh", json!({ "refreshToken": text })).await;
        refreshed.expect_error(401, "invalid_token");
    }
    let forged = format!("{}AAAAAAAAAA", &cookie[..cookie.len() - 10]);
    let refresh = first["session"]["refreshToken"].as_str().unwrap().to_owned();
    for other in [token(&first), refresh.replacen("rt_", "bs_", 1), refresh, forged] {
        let mut stranger = Browser::new(&server);
        stranger.cookies.insert("janua-session".into(), other);
        assert_eq!(stranger.status("/ui/account").await, 401);
    }
    let form = bearing(Request::post(format!("/ui/continue?{APPLICATION}")), &token(&first));
    let form = form.header("content-type", "application/x-www-form-urlencoded");
    Browser::new(&server)
        .send(form, &format!("formToken={FORM_TOKEN}"))
        .await
        .expect_error(401, "invalid_token");
    assert_eq!(browser.status("/ui/account").await, 200);
}

#[tokio::test]
async fn each_logout_ends_the_browser_and_its_applications() {
    let server = server(&Machine::default()).await;
    let (mut other, elsewhere, _) = with_two_applications(&server).await;
    for way in ["refresh token", "access token", "page"] {
        let (mut browser, first, second) = with_two_applications(&server).await;
        let request = Request::post("/auth/logout");
        match way {
            "refresh token" => server.send(request, &refresh_token(&first)).await,
            "access token" => server.send(bearing(request, &token(&first)), &json!({})).await,
            _ => browser.clone().post("/ui/account", "action=sign-out").await,
        };
        assert_eq!((me(&server, &first).await, me(&server, &second).await), (401, 401), "{way}");
        assert_eq!(browser.status("/ui/account").await, 401, "{way}");
    }
    assert_eq!((other.status("/ui/account").await, me(&server, &elsewhere).await), (200, 200));
}

#[tokio::test]
async fn a_reused_token_spares_the_browser_and_a_new_password_ends_its_cookie() {
    let machine = Machine::default();
    let server = server(&machine).await;
    let (mut browser, first, second) = with_two_applications(&server).await;
    let listed = server.get("/sessions", &token(&first)).await.json()["data"]["sessions"].clone();
    let listed = listed.as_array().unwrap();
    let parents = listed.iter().map(|session| &session["browserSessionId"]);
    let parents: Vec<_> = parents.filter(|id| id.is_string()).collect();
    assert_eq!((listed.len(), parents.len(), parents[0]), (4, 2, parents[1]));
    assert!(listed.iter().any(|session| session["id"] == *parents[0]));

    let next = server.post("/auth/refresh", refresh_token(&second)).await.json()["data"].take();
    assert_eq!(server.post("/auth/refresh", next).await.status, 200);
    server.post("/auth/refresh", refresh_token(&second)).await.expect_error(401, "token_used");
    assert_eq!((me(&server, &first).await, me(&server, &second).await), (200, 401));

    let third = browser.open_application().await;
    let change = bearing(Request::post("/users/me/change-password"), &token(&first));
    let body = json!({ "currentPassword": PASSWORD, "newPassword": "Eight-loud-rivers-93!" });
    assert_eq!(server.send(change, &body).await.status, 200);
    assert_eq!((me(&server, &first).await, me(&server, &third).await), (200, 401));
    assert_eq!(browser.status("/ui/account").await, 401);
}

#[tokio::test]
async fn a_further_login_replaces_the_cookie_and_ends_the_sessions_of_another_user() {
    let machine = Machine::default();
    let server = server(&machine).await;
    let (mut browser, first, _) = with_two_applications(&server).await;
    let mut copy = browser.clone();
    machine.pass(60_000);
    let again = exchange(&server, &browser.sign_in(ALICE).await).await;
    assert!(claims(&again)["auth_time"].as_u64() > claims(&first)["auth_time"].as_u64());
    assert_eq!((me(&server, &first).await, copy.status("/ui/account").await), (200, 401));
    server.register("bob@example.com").await;
    browser.sign_in("bob@example.com").await;
    assert_eq!((me(&server, &first).await, me(&server, &again).await), (401, 401));
    assert_eq!(browser.open_application().await["user"]["email"], "bob@example.com");
}

#[tokio::test]
async fn the_use_of_either_session_moves_the_sliding_expiry_of_both() {
    let machine = Machine::default();
    let server = server(&machine).await;
    configure(&server, json!({ "tokens": { "slidingSession": true } })).await;
    let mut browser = Browser::new(&server);
    let page = browser.sign_in(ALICE).await;
    assert!(session_cookie(&page).contains("Max-Age=34560000"), "{page:?}");
    let login = exchange(&server, &page).await;
    machine.pass(5 * DAY_MS);
    let tokens = server.post("/auth/refresh", refresh_token(&login)).await.json()["data"].clone();
    machine.pass(5 * DAY_MS);
    assert_eq!(browser.status("/ui/account").await, 200);
    machine.pass(5 * DAY_MS);
    let body = json!({ "refreshToken": tokens["refreshToken"] });
    assert_eq!(server.post("/auth/refresh", body).await.status, 200);
}

#[tokio::test]
async fn each_tenant_has_its_own_cookie() {
    let server = server(&Machine::default()).await;
    let create = bearing(Request::post("/admin/tenants"), &server.operator);
    let created = server.send(create, &json!({ "name": "Other", "slug": "other" })).await.json();
    let tenant = created["data"]["id"].as_str().unwrap();
    let account = format!("/ui/account?tenant={tenant}");
    let (mut browser, first, _) = with_two_applications(&server).await;
    let cookie = browser.cookies["janua-session"].clone();
    browser.cookies.insert(format!("janua-session-{tenant}"), cookie);
    browser.cookies.insert(format!("janua-form-{tenant}"), "g".into());
    assert_eq!(browser.status(&account).await, 401);
    browser.cookies.remove(&format!("janua-session-{tenant}"));
    let fields = format!("email={ALICE}&password={PASSWORD}");
    browser.post(&format!("/ui/sign-up?tenant={tenant}"), &fields).await;
    assert_eq!((browser.status(&account).await, browser.status("/ui/account").await), (200, 200));
    browser.post(&account, "action=sign-out").await;
    assert_eq!((browser.status(&account).await, browser.status("/ui/account").await), (401, 200));
    assert_eq!(me(&server, &first).await, 200);
}

#[tokio::test]
async fn required_single_sign_on_ends_the_use_of_a_cookie_from_a_password() {
    let server = server(&Machine::default()).await;
    let (mut browser, first, _) = with_two_applications(&server).await;
    let create = bearing(Request::post("/organizations"), &token(&first));
    let created = server.send(create, &json!({ "name": "Acme" })).await.json();
    let path = format!("/organizations/{}", created["data"]["id"].as_str().unwrap());
    let verify = Request::post(format!("{path}/domains")).header("x-api-key", &server.secret);
    let domain = json!({ "domain": "example.com", "verified": true });
    assert_eq!(server.send(verify, &domain).await.status, 201);
    let require = Request::put(path).header("x-api-key", &server.secret);
    let required = server.send(require, &json!({ "settings": { "ssoRequired": true } })).await;
    assert_eq!(required.status, 200, "{required:?}");
    let page = browser.post(&format!("/ui/continue?{APPLICATION}"), "").await;
    assert_eq!((page.status, page.header("refresh")), (401, ""));
    assert_eq!(browser.status("/ui/account").await, 401);
}

#[tokio::test]
async fn a_page_without_a_rate_limit_writes_nothing() {
    let machine = Machine::default();
    let server = server(&machine).await;
    let (mut browser, ..) = with_two_applications(&server).await;
    machine.pass(600_000);
    assert_eq!(browser.status(&format!("/ui/sign-in?{APPLICATION}")).await, 200);
    let login = server.log_in(ALICE).await;
    let listed = server.get("/sessions", login["session"]["accessToken"].as_str().unwrap()).await;
    for session in listed.json()["data"]["sessions"].as_array().unwrap() {
        assert_eq!(session["lastActiveAt"], session["createdAt"]);
    }
}
