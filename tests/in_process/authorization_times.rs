//! Rules of authorization requests that depend on time.

use http::Request;
use serde_json::json;

use crate::browser_sessions::configure;
use crate::clock::Machine;
use crate::support::{TestResponse, send};
use crate::test_server::{TestServer, token};

const OAUTH: &str = "/tenants/default/oauth";
const BACK: &str = "https://app.example/back";

/// A client, and a browser that is signed in.
struct Scene {
    server: TestServer,
    /// Parameters of a valid request.
    request: String,
    client_id: String,
    secret: String,
    cookies: String,
}

impl Scene {
    async fn new(machine: &Machine) -> Self {
        let server = machine.server().await;
        let client = json!({ "name": "Notes", "redirectUris": [BACK], "firstParty": true, "requireVerifiedEmail": false });
        let created = server
            .send(Request::post("/clients").header("x-api-key", &server.secret), &client)
            .await
            .json();
        let [client_id, secret] =
            ["id", "secret"].map(|name| created["data"][name].as_str().unwrap().to_owned());
        server.register("alice@example.com").await;
        let cookies = server.sign_in("alice@example.com").await;
        let request = format!("client_id={client_id}&response_type=code&redirect_uri={BACK}");
        Self { server, request, client_id, secret, cookies }
    }

    async fn open(&self, address: &str) -> TestResponse {
        send(&self.server.app, Request::get(address).header("cookie", &self.cookies), "").await
    }

    /// Pushes a request, and returns its address.
    async fn push(&self) -> String {
        let request = Request::post(format!("{OAUTH}/par"))
            .header("content-type", "application/x-www-form-urlencoded");
        let body = format!("{}&client_secret={}", self.request, self.secret);
        let pushed = send(&self.server.app, request, &body).await.json();
        format!(
            "{OAUTH}/authorize?client_id={}&request_uri={}",
            self.client_id,
            pushed["request_uri"].as_str().unwrap()
        )
    }
}

#[tokio::test]
async fn a_login_older_than_max_age_is_repeated_within_an_hour() {
    let machine = Machine::default();
    let mut scene = Scene::new(&machine).await;
    let address = format!("{OAUTH}/authorize?{}&max_age=60", scene.request);
    machine.pass(59_000);
    assert!(scene.open(&address).await.header("location").starts_with(&format!("{BACK}?code=")));
    machine.pass(2_000);
    let login = scene.open(&address).await;
    let pending =
        format!("/ui/authorize?{}", login.header("location").strip_prefix("/ui/sign-in?").unwrap());

    machine.pass(1_000);
    scene.cookies = scene.server.sign_in("alice@example.com").await;
    machine.pass(3_590_000);
    assert!(
        scene.open(&pending).await.header("refresh").contains("?code="),
        "the login is newer than the request"
    );
    machine.pass(10_000);
    assert_eq!(scene.open(&pending).await.status, 400);
}

#[tokio::test]
async fn a_pushed_request_starts_within_a_minute() {
    let machine = Machine::default();
    let scene = Scene::new(&machine).await;
    let early = scene.push().await;
    let late = scene.push().await;
    machine.pass(59_000);
    assert!(scene.open(&early).await.header("location").contains("?code="));
    machine.pass(2_000);
    assert_eq!(scene.open(&late).await.status, 400);
}

#[tokio::test]
async fn an_opened_pushed_request_continues_but_does_not_start_again() {
    let machine = Machine::default();
    let mut scene = Scene::new(&machine).await;
    let address = scene.push().await;
    let cookies = std::mem::take(&mut scene.cookies);
    machine.pass(30_000);
    let login = scene.open(&address).await;
    let pending = login.header("location").replace("/ui/sign-in?", "/ui/authorize?");
    machine.pass(29_000);
    assert_eq!(scene.open(&address).await.status, 303);
    machine.pass(2_000);
    scene.cookies = cookies;
    assert_eq!(scene.open(&address).await.status, 400);
    assert!(scene.open(&pending).await.header("refresh").contains("?code="));
}

#[tokio::test]
async fn the_idle_timeout_of_a_tenant_ends_unused_sessions_for_good_but_no_offline_one() {
    let machine = Machine::default();
    let scene = Scene::new(&machine).await;
    let server = &scene.server;
    configure(server, json!({ "tokens": { "idleTtl": 600 } })).await;
    let grant = async |fields: String| {
        let request = Request::post(format!("{OAUTH}/token"))
            .header("content-type", "application/x-www-form-urlencoded");
        let body = format!("{fields}&client_id={}&client_secret={}", scene.client_id, scene.secret);
        send(&server.app, request, &body).await
    };
    let mut refreshes = Vec::new();
    for scope in ["openid", "offline_access"] {
        let back = scene.open(&format!("{OAUTH}/authorize?{}&scope={scope}", scene.request)).await;
        let code = back.header("location").split(['?', '&']).nth(1).unwrap();
        let tokens =
            grant(format!("grant_type=authorization_code&redirect_uri={BACK}&{code}")).await.json();
        refreshes.push(format!(
            "grant_type=refresh_token&refresh_token={}",
            tokens["refresh_token"].as_str().unwrap()
        ));
    }
    let log_in = async || token(&server.log_in("alice@example.com").await);
    let used = log_in().await;
    let unused = log_in().await;
    let unnoticed = log_in().await;
    for _ in 0..2 {
        machine.pass(590_000);
        assert_eq!(server.get("/users/me", &used).await.status, 200);
    }
    server.get("/users/me", &unused).await.expect_error(401, "session_expired");
    for (refresh, status) in refreshes.into_iter().zip([400, 200]) {
        assert_eq!(grant(refresh).await.status, status);
    }
    configure(server, json!({ "tokens": { "idleTtl": null } })).await;
    machine.pass(1_000_000);
    server.get("/users/me", &unnoticed).await.expect_error(401, "session_expired");
    assert_eq!(server.get("/users/me", &used).await.status, 200);
}
