//! Tests of a single node whose system clock is temporarily wrong.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use http::Request;
use janua_base::node_clock::NodeClock;
use janua_base::timestamp::Timestamp;
use janua_services::clock::SystemClock;
use janua_tests::wait;
use serde_json::{Value, json};

use crate::browser_sessions::Browser;
use crate::support::TestResponse;
use crate::support::send;
use crate::test_server::{PASSWORD, TestServer, bearing, token};

const START: u64 = 1_736_937_000_000;
const DAY: u64 = 24 * 3_600_000;

/// Simulated clocks of a machine.
#[derive(Clone, Default)]
pub struct Machine {
    uptime_ms: Arc<AtomicU64>,
    /// Offset of the system clock.
    ahead_ms: Arc<AtomicU64>,
}

impl Machine {
    pub async fn server(&self) -> TestServer {
        let system = self.clone();
        let uptime = self.clone();
        let system = move || {
            Timestamp::from_unix_ms(
                START + system.uptime() + system.ahead_ms.load(Ordering::Relaxed),
            )
        };
        let uptime = move || Duration::from_millis(uptime.uptime());
        let clock = NodeClock::with_uptime(Arc::new(system), Arc::new(uptime));
        TestServer::dated_by(SystemClock::new(clock), |_| {}).await
    }

    fn uptime(&self) -> u64 {
        self.uptime_ms.load(Ordering::Relaxed)
    }

    pub fn pass(&self, ms: u64) {
        self.uptime_ms.fetch_add(ms, Ordering::Relaxed);
    }
}

/// Returns the expiry of a login's access token, in milliseconds after the start.
fn expires(data: &Value) -> u64 {
    let at: Timestamp = data["session"]["expiresAt"].as_str().unwrap().parse().unwrap();
    at.unix_ms() - START
}

#[tokio::test]
async fn a_clock_that_jumps_ahead_ends_no_session_and_dates_no_token_ahead() {
    let machine = Machine::default();
    let server = machine.server().await;
    server.register("alice@example.com").await;
    let before = server.log_in("alice@example.com").await;
    for ahead_ms in [3_000_000, 24 * DAY] {
        machine.ahead_ms.store(ahead_ms, Ordering::Relaxed);
        let during = server.log_in("alice@example.com").await;
        machine.pass(800);
        machine.ahead_ms.store(0, Ordering::Relaxed);
        let after = server.log_in("alice@example.com").await;
        for session in [&before, &during, &after] {
            assert!(expires(session) <= 3_602_000, "{session}");
            assert_eq!(server.get("/users/me", &token(session)).await.status, 200);
        }
    }
}

#[tokio::test]
async fn a_password_does_not_expire() {
    let machine = Machine::default();
    let server = machine.server().await;
    server.register("alice@example.com").await;
    machine.pass(3650 * DAY);
    let login = server.log_in("alice@example.com").await;
    assert_eq!(server.get("/users/me", &token(&login)).await.status, 200);
}

#[tokio::test]
async fn a_clock_that_jumps_ahead_locks_no_account_for_days() {
    let machine = Machine::default();
    let server = machine.server().await;
    server.register("alice@example.com").await;
    machine.ahead_ms.store(24 * DAY, Ordering::Relaxed);
    let wrong = json!({ "email": "alice@example.com", "password": "WrongPassword123!" });
    for _ in 0..5 {
        assert_eq!(server.post("/auth/login", wrong.clone()).await.status, 401);
    }
    machine.ahead_ms.store(0, Ordering::Relaxed);
    let locked = server.post("/auth/login", wrong).await;
    assert_ne!(locked.status, 401, "{locked:?}");
    assert!(locked.header("retry-after").parse::<u64>().unwrap() <= 900);
    machine.pass(901_000);
    server.log_in("alice@example.com").await;
}

#[tokio::test]
async fn sensitive_changes_on_pages_require_a_recent_login() {
    let machine = Machine::default();
    let server = machine.server().await;
    server.register("alice@example.com").await;
    let cookies = server.sign_in("alice@example.com").await;
    let post = async |path: &str, fields: &str| {
        let mut browser = Browser::new(&server);
        let (name, session) = cookies.split(';').next().unwrap().split_once('=').unwrap();
        browser.cookies.insert(name.into(), session.into());
        // The address of a page that returns to its form ends with a random id.
        let answer = browser.submit(path, fields).await;
        answer.header("location").split("%3Frefused").next().unwrap().to_owned()
    };
    let provider = json!({ "clientId": "a", "clientSecret": "b", "enabled": true });
    let settings = json!({ "settings": { "oauth": { "github": provider } } });
    let configure = bearing(Request::patch("/admin/tenants/default"), &server.operator);
    assert_eq!(server.send(configure, &settings).await.status, 200);
    let change = "action=change-email&email=new%40example.com";
    assert_eq!(post("/ui/profile", change).await, "/ui/profile?done=email");
    machine.pass(601_000);
    let again = "/ui/sign-in?return_page=%2Fui%2Fprofile";
    assert_eq!(post("/ui/profile", change).await, again);
    let link = post("/ui/link?provider=github", "").await;
    assert_eq!(link, "/ui/sign-in?provider=github&return_page=%2Fui%2Flink");
    assert_eq!(post("/ui/profile", "action=save&firstName=A").await, "/ui/profile?done=saved");
    let page = send(&server.app, Request::get(again).header("cookie", &cookies), "").await;
    assert!(String::from_utf8_lossy(&page.body).contains("For your security, sign in again."));
    let login = format!("email=alice%40example.com&password={PASSWORD}");
    assert_eq!(post(again, &login).await, "/ui/profile");
    assert_eq!(post("/ui/sign-in", &login).await, "/ui/account");
    assert_eq!(post("/ui/sign-in?provider=github", &login).await, "/ui/link?provider=github");
}

async fn refresh(server: &TestServer, data: &Value) -> TestResponse {
    server.post("/auth/refresh", json!({ "refreshToken": data["session"]["refreshToken"] })).await
}

/// Refreshes a session, and returns its tokens in the shape of a login.
async fn refreshed(server: &TestServer, data: &Value) -> Value {
    json!({ "session": refresh(server, data).await.json()["data"] })
}

#[tokio::test]
async fn a_refresh_token_works_until_its_successor_is_used() {
    let machine = Machine::default();
    let server = machine.server().await;
    let first = server.register("alice@example.com").await;
    let successor = |data: &Value| data["session"]["refreshToken"].as_str().unwrap().to_owned();
    let lost = refreshed(&server, &first).await;
    machine.pass(9_500);
    assert_eq!(successor(&refreshed(&server, &first).await), successor(&lost));
    machine.pass(1_000);
    let retried = refreshed(&server, &first).await;
    assert_ne!(successor(&retried), successor(&lost));
    assert_eq!(refresh(&server, &retried).await.status, 200);
    refresh(&server, &first).await.expect_error(401, "token_used");
}

#[tokio::test]
async fn a_theft_ends_the_session_whichever_party_refreshes_first() {
    let machine = Machine::default();
    let server = machine.server().await;
    for (email, parties) in
        [("a@example.com", ["thief", "user"]), ("b@example.com", ["user", "thief"])]
    {
        let stolen = server.register(email).await;
        let of_first = refreshed(&server, &stolen).await;
        machine.pass(11_000);
        let mut of_second = refreshed(&server, &stolen).await;
        if parties[1] == "thief" {
            // Further refreshes hide nothing.
            of_second = refreshed(&server, &of_second).await;
        }
        refresh(&server, &of_first).await.expect_error(401, "token_used");
        refresh(&server, &of_second).await.expect_error(401, "session_revoked");
        server.get("/users/me", &token(&of_second)).await.expect_error(401, "session_revoked");
    }
}

#[tokio::test]
async fn an_access_token_expires_before_its_refresh_token() {
    let machine = Machine::default();
    let server = machine.server().await;
    let first = server.register("alice@example.com").await;
    machine.pass(DAY / 24);
    server.get("/users/me", &token(&first)).await.expect_error(401, "session_expired");
    let next = refreshed(&server, &first).await;
    assert_eq!(server.get("/users/me", &token(&next)).await.status, 200);
}

#[tokio::test]
async fn a_session_expires() {
    let machine = Machine::default();
    let server = machine.server().await;
    let first = server.register("alice@example.com").await;
    machine.pass(7 * DAY - 1_000);
    let last = refreshed(&server, &first).await;
    machine.pass(1_000);
    assert_eq!(refresh(&server, &last).await.status, 401);
    assert_eq!(server.get("/users/me", &token(&last)).await.status, 401);
    server.log_in("alice@example.com").await;
}

#[tokio::test]
async fn events_outlast_a_jump_by_one_day_of_uptime() {
    let machine = Machine::default();
    let server = machine.server().await;
    server.register("alice@example.com").await;
    let has_event = async || {
        let query = Request::post("/audit/events").header("x-api-key", &server.secret);
        let found = server.send(query, &json!({ "eventType": "user.created" })).await;
        found.json()["data"]["totalCount"] == 1
    };
    machine.ahead_ms.store(365 * DAY, Ordering::Relaxed);
    assert!(has_event().await);
    // A single node accepts its clock after ten minutes.
    machine.pass(601_000);
    wait::until("the expired mail is removed", async || {
        let outbox = server.get("/admin/outbox", &server.operator).await;
        (outbox.json()["data"]["totalCount"] == 0).then_some(())
    })
    .await;
    assert!(has_event().await);
    machine.pass(DAY);
    wait::until("the event is erased", async || (!has_event().await).then_some(())).await;
}
