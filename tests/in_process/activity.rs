//! The last activity of sessions and users: its accuracy, and the writes that it costs.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_state::frame::record;
use janua_state::frame::view::View;
use janua_state::identity::sessions::Session;
use janua_state::identity::users::User;
use serde_json::{Value, json};

use crate::clock::Machine;
use crate::sessions::set_tokens;
use crate::test_server::{TestServer, token};

const EMAIL: &str = "user@example.com";
const TENANT: TenantNumber = TenantNumber::DEFAULT;
const MINUTE: u64 = 60_000;

pub fn stored_sessions(server: &TestServer) -> Vec<Session> {
    let records = server.shards.shard(ShardId(0)).follow().expect("a replica");
    View::new(&records, TENANT).list::<Session>(()).expect("sessions")
}

pub fn stored_user(server: &TestServer) -> User {
    let records = server.shards.shard(ShardId(0)).follow().expect("a replica");
    View::new(&records, TENANT).list::<User>(()).expect("a user").remove(0)
}

/// The records that name the only user in their key or value. This omits those of background jobs.
fn records_of_user(server: &TestServer) -> BTreeSet<Vec<u8>> {
    let user = stored_sessions(server)[0].user;
    let mut found = BTreeSet::new();
    let id = user.as_bytes().as_slice();
    let mut collect = |key: &[u8], value: &[u8]| {
        found.insert([key, value].concat());
        ControlFlow::Continue(())
    };
    let records = server.shards.shard(ShardId(0)).follow().expect("a replica");
    records.scan(&record::all_of(TENANT), None, &mut collect).expect("records");
    found.retain(|bytes| bytes.windows(id.len()).any(|part| part == id));
    found
}

/// Checks a token, and waits until the `lastActiveAt` of the response is stored. Returns that time.
async fn check(server: &TestServer, token: &str) -> Value {
    let me = server.get("/users/me", token).await;
    assert_eq!(me.status, 200, "{me:?}");
    let shown = me.json()["data"]["lastActiveAt"].clone();
    janua_tests::wait::until("the activity is written", async || {
        let stored = stored_user(server).profile.last_active.to_string();
        (shown == stored).then_some(())
    })
    .await;
    shown
}

#[tokio::test]
async fn an_active_hour_writes_at_most_four_records() {
    let machine = Machine::default();
    let server = machine.server().await;
    let mut tokens = server.register(EMAIL).await["session"].clone();
    let start = stored_user(&server).profile.last_active;
    let mut before = records_of_user(&server);
    let mut written = 0;
    for minute in 1..=60 {
        machine.pass(MINUTE);
        if minute == 52 {
            let body = json!({ "refreshToken": tokens["refreshToken"] });
            tokens = server.post("/auth/refresh", body).await.json()["data"].clone();
            assert_eq!(stored_sessions(&server)[0].last_active, start.after_ms(minute * MINUTE));
            assert_eq!(stored_user(&server).profile.last_active, start);
        }
        check(&server, tokens["accessToken"].as_str().unwrap()).await;
        let after = records_of_user(&server);
        written += after.difference(&before).count();
        before = after;
    }
    assert!((3..=4).contains(&written), "{written} records");
    assert_eq!(stored_user(&server).profile.last_active, start.after_ms(60 * MINUTE));
}

#[tokio::test]
async fn activity_is_accurate_to_five_minutes_only_under_an_idle_timeout() {
    let machine = Machine::default();
    let server = machine.server().await;
    set_tokens(&server, json!({ "idleTtl": 86_400 })).await;
    let token = token(&server.register(EMAIL).await);
    let first = check(&server, &token).await;
    machine.pass(5 * MINUTE);
    let second = check(&server, &token).await;
    assert_ne!(second, first);
    set_tokens(&server, json!({ "idleTtl": null })).await;
    machine.pass(50 * MINUTE);
    assert_eq!(check(&server, &token).await, second);
}

#[tokio::test]
async fn a_timeout_that_is_set_later_ends_no_session_early() {
    let machine = Machine::default();
    let server = machine.server().await;
    let used = token(&server.register(EMAIL).await);
    let unused = token(&server.log_in(EMAIL).await);
    machine.pass(55 * MINUTE);
    check(&server, &used).await;
    for seconds in [60, 120] {
        set_tokens(&server, json!({ "idleTtl": seconds })).await;
    }
    for _ in 0..2 {
        machine.pass(2 * MINUTE);
        check(&server, &used).await;
    }
    server.get("/users/me", &unused).await.expect_error(401, "session_expired");
}

#[tokio::test]
async fn a_list_shows_only_the_own_session_as_active_now() {
    let machine = Machine::default();
    let server = machine.server().await;
    server.register(EMAIL).await;
    let token = token(&server.log_in(EMAIL).await);
    let start = stored_user(&server).profile.last_active;
    machine.pass(30 * MINUTE);
    let listed = server.get("/sessions", &token).await.json();
    for session in listed["data"]["sessions"].as_array().unwrap() {
        let minutes = if session["isCurrent"] == true { 30 } else { 0 };
        assert_eq!(session["lastActiveAt"], start.after_ms(minutes * MINUTE).to_string());
    }
}
