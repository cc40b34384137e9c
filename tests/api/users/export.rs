//! Export of a user's data, and its erasure with the account.

use janua_base::ids::TenantNumber;
use janua_state::frame::event::Event;
use janua_state::frame::view::View;
use janua_state::identity::audit;
use janua_state::identity::users::Erasure;
use janua_tests::response::has_exactly;
use janua_tests::{Node, wait};
use reqwest::Method;
use serde_json::json;

#[tokio::test]
async fn a_user_exports_all_personal_data() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    alice.guess("Wrong-river-11!").await.expect_error(401, "invalid_credentials");
    alice.log_in().await;
    let export = alice.session.get("/users/me/export").await.expect_ok(200);
    has_exactly(
        export.data(),
        &[
            "user",
            "formerLoginNames",
            "acceptedTerms",
            "groups",
            "organizations",
            "suspendedIn",
            "invitations",
            "directories",
            "sessions",
            "devices",
            "identities",
            "passkeys",
            "mfa",
            "grants",
            "events",
            "eventsComplete",
        ],
    );
    assert_eq!(export.header("cache-control"), "no-store");
    assert_eq!(export.data()["user"]["email"], "alice@example.com");
    assert_eq!(export.data()["sessions"].as_array().unwrap().len(), 2);
    assert_eq!(export.data()["devices"].as_array().unwrap().len(), 1);
    let events = export.data()["events"].as_array().unwrap();
    let kinds: Vec<_> = events.iter().map(|event| event["eventType"].as_str().unwrap()).collect();
    assert_eq!(
        kinds,
        ["user.created", "session.created", "user.login_failed", "user.login", "session.created",]
    );
    assert!(events.iter().all(|event| event["userId"] == json!(alice.id)));
    assert_eq!(export.data()["eventsComplete"], true);
    for secret in [&bob.id, &bob.email, "$argon2"] {
        assert!(!export.text.contains(secret), "{secret} is shown");
    }
}

#[tokio::test]
async fn many_events_are_exported_in_pages_and_none_is_skipped() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    // Commands with one and with several events, and events of another user in between.
    for _ in 0..6 {
        alice.guess("Wrong-river-11!").await.expect_error(401, "invalid_credentials");
        bob.log_in().await;
        alice.log_in().await;
        if alice.session.list().await.len() == 4 {
            alice.session.delete("/sessions").await.expect_ok(200);
        }
    }
    let whole = alice.session.get("/users/me/export").await.expect_ok(200);
    let sequences = |events: &serde_json::Value| -> Vec<u64> {
        let events = events.as_array().expect("a list").iter();
        events.map(|event| event["sequence"].as_u64().expect("a sequence")).collect()
    };
    let all = sequences(&whole.data()["events"]);
    assert!(all.len() > 20, "{all:?}");
    for limit in [1, 2, 3, 7, all.len() - 1, all.len()] {
        let mut found = Vec::new();
        let mut pages = 0;
        let mut after = 0;
        loop {
            let path = format!("/users/me/export?limit={limit}&after={after}");
            let page = alice.session.get(&path).await.expect_ok(200);
            found.extend(sequences(&page.data()["events"]));
            pages += 1;
            match page.data()["next"].as_u64() {
                Some(next) => after = next,
                None => {
                    assert_eq!(page.data()["eventsComplete"], true);
                    assert_eq!(page.data()["user"]["email"], alice.email.as_str());
                    break;
                }
            }
            assert_eq!(page.data()["eventsComplete"], false);
        }
        assert_eq!((found, pages), (all.clone(), all.len().div_ceil(limit)), "{limit} a page");
    }
    // From any position, and from a position after the end.
    for after in 0..=all[all.len() - 1] + 1 {
        let page =
            alice.session.get(&format!("/users/me/export?after={after}")).await.expect_ok(200);
        let rest: Vec<_> = all.iter().copied().filter(|sequence| *sequence > after).collect();
        assert_eq!(sequences(&page.data()["events"]), rest, "after {after}");
    }
    for wrong in ["limit=0", "limit=1001", "limit=x", "after=-1", "after=1&after=2"] {
        let refused = alice.session.get(&format!("/users/me/export?{wrong}")).await;
        refused.expect_error(400, "validation_error");
    }
}

/// Returns the events of a stopped node, and true if an erasure is still pending.
async fn events_at_rest(node: &Node) -> (Vec<Event>, usize) {
    janua::register_extensions();
    let shards = janua_tests::audit::open(&node.data_dir()).await;
    let records = shards.of(TenantNumber::DEFAULT).read().await.expect("the shard serves");
    let verified = audit::verify(&records, TenantNumber::DEFAULT).expect("events");
    assert_eq!(verified.first_invalid, None, "the chain is broken");
    let view = View::new(&records, TenantNumber::DEFAULT);
    let all = view.list(()).expect("events");
    let waiting = view.jobs::<Erasure>().expect("records").len();
    drop(records);
    shards.close().await;
    (all, waiting)
}

#[tokio::test]
async fn nothing_in_the_audit_log_names_a_deleted_user_and_it_still_verifies() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let agent = "Names-Alice/1.0";
    let login = json!({ "email": alice.email, "password": alice.password,
        "deviceInfo": { "userAgent": agent } });
    node.api.post("/auth/login", login).await.expect_ok(200);
    alice.guess("Wrong-river-11!").await.expect_error(401, "invalid_credentials");
    bob.guess("Wrong-river-11!").await.expect_error(401, "invalid_credentials");
    let path = format!("/users/{}", alice.id);
    janua_tests::node::answer(node.server(Method::DELETE, &path)).await.expect_ok(200);
    wait::until("the audit log has forgotten her", async || {
        let metrics = node.api.get("/metrics").await.text;
        metrics.contains("janua_users_forgotten_total 1").then_some(())
    })
    .await;
    node.stop().await;
    let (events, waiting) = events_at_rest(&node).await;
    assert_eq!(waiting, 0);
    let shown = |event: &Event| audit::to_json(event).to_string();
    let of_alice: Vec<_> = events
        .iter()
        .filter(|event| event.user.map(|id| id.to_string()) == Some(alice.id.clone()))
        .collect();
    assert!(of_alice.len() >= 8, "{of_alice:?}");
    for event in of_alice {
        assert!(event.salt.is_none(), "{}", shown(event));
        assert!(!shown(event).contains("127.0.0.1"), "{}", shown(event));
    }
    let all: Vec<_> = events.iter().map(shown).collect();
    let all = all.join("\n");
    assert!(!all.contains(&alice.email) && !all.contains(agent), "{all}");
    assert!(all.contains(&bob.email), "others are not forgotten");
}
