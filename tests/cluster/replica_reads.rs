//! Session checks that replicas answer instead of the leader.

use std::time::{Duration, Instant};

use futures::future::join_all;
use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::node::{Node, answer};
use janua_tests::{Response, Session, wait};
use reqwest::Method;
use serde_json::{Value, json};

const READS: &str = "janua_replica_reads_total";

/// Returns the sum of the series of a node whose lines contain this text.
async fn metric(node: &Node, text: &str) -> u64 {
    let metrics = node.api.get("/metrics").await.text;
    let lines = metrics.lines().filter(|line| !line.starts_with('#') && line.contains(text));
    lines.filter_map(|line| line.rsplit(' ').next()?.parse::<u64>().ok()).sum()
}

/// Repeats a request until the replica of the node has answered it.
pub async fn from_replica(node: &Node, request: impl AsyncFn() -> Response) -> Response {
    wait::until("the replica answers", async || {
        let before = metric(node, READS).await;
        let response = request().await;
        (metric(node, READS).await > before).then_some(response)
    })
    .await
}

/// An API key of the default tenant.
struct ApiKey<'a> {
    /// The node that has printed the secret key.
    first: &'a Node,
    path: String,
    secret: String,
}

impl<'a> ApiKey<'a> {
    async fn create(cluster: &'a Cluster, mut body: Value) -> Self {
        let first = cluster.node(1);
        body["name"] = "Application".into();
        let key = answer(first.server(Method::POST, "/api-keys").json(&body)).await.expect_ok(201);
        Self { first, path: format!("/api-keys/{}", key.text_of("id")), secret: key.text_of("key") }
    }

    async fn with_rate(cluster: &'a Cluster, rate: &str) -> Self {
        Self::create(cluster, json!({ "type": "publishable", "rateLimit": rate })).await
    }

    async fn manage(&self, method: Method, body: Option<Value>) -> Response {
        let request = self.first.server(method, &self.path);
        answer(body.iter().fold(request, |request, body| request.json(body))).await.expect_ok(200)
    }

    async fn me(&self, session: &Session) -> Response {
        answer(session.request(Method::GET, "/users/me").header("X-API-Key", &self.secret)).await
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_follower_answers_session_checks_and_sees_every_change_at_once() {
    let cluster = Cluster::of(3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let first = cluster.node(1);
    let follower = cluster.other_than(&[leader]);
    let alice = first.register("alice").await;
    let bob = first.register("bob").await;
    let session = bob.session.at(follower);

    let me = from_replica(follower, async || session.me().await).await.expect_ok(200);
    assert_eq!(me.text_of("email"), bob.email);
    assert_eq!(me.header("x-janua-node"), format!("node-{leader}"));
    assert_eq!(me.header("x-ratelimit-bucket"), "api");
    wait::until("parallel requests share a message", async || {
        let counts = async || (metric(follower, READS).await, metric(follower, "read_index").await);
        let before = counts().await;
        join_all((0..64).map(async |_| session.me().await.expect_ok(200))).await;
        let after = counts().await;
        (after.0 - before.0 > 2 * (after.1 - before.1)).then_some(())
    })
    .await;

    // Permissions, for the user and for a server.
    let organization = alice.session.creates_organization("Acme").await;
    let key = ApiKey::create(&cluster, json!({ "type": "secret", "scopes": ["users:read"] })).await;
    let path = format!("/users/{}/permissions/check", bob.id);
    let body =
        json!({ "permissions": ["members:read"], "context": { "organizationId": organization } });
    let own = async || session.post(&path, body.clone()).await;
    let by_server = async || {
        let request = follower.api.request(Method::POST, &path).header("X-API-Key", &key.secret);
        answer(request.json(&body)).await
    };
    let is_granted = |check: Response| check.expect_ok(200).data()["results"][0]["granted"] == true;
    first.adds_member(&organization, &bob, "admin").await;
    assert!(is_granted(own().await));
    assert!(is_granted(from_replica(follower, &own).await));
    assert!(is_granted(from_replica(follower, &by_server).await));
    let member = format!("/organizations/{organization}/members/{}", bob.id);
    alice.session.delete(&member).await.expect_ok(200);
    assert!(!is_granted(own().await) && !is_granted(by_server().await));
    key.manage(Method::DELETE, None).await;
    by_server().await.expect_error(401, "invalid_token");

    // The use of a key that only the replica has seen.
    let key = ApiKey::with_rate(&cluster, "1000/day").await;
    session.me().await.expect_ok(200);
    from_replica(follower, async || key.me(&session).await).await.expect_ok(200);
    wait::until("the use of the key is recorded", async || {
        key.manage(Method::GET, None).await.data()["lastUsedAt"].is_string().then_some(())
    })
    .await;

    // The cached settings of the tenant.
    let origin = "https://app.example";
    for allowed in [vec![origin], vec![], vec![origin]] {
        let patch = first.api.request(Method::PATCH, "/admin/tenants/default");
        let patch = patch.json(&json!({ "settings": { "allowedOrigins": allowed } }));
        answer(patch.bearer_auth(OPERATOR_TOKEN)).await.expect_ok(200);
        let me = answer(session.request(Method::GET, "/users/me").header("Origin", origin)).await;
        assert_eq!(me.headers.contains_key("access-control-allow-origin"), !allowed.is_empty());
    }

    for _ in 0..10 {
        let session = bob.log_in().await;
        for node in cluster.nodes() {
            session.at(node).me().await.expect_ok(200);
        }
        session.log_out().await;
        let checks = cluster.nodes().iter().map(async |node| session.at(node).me().await);
        for me in join_all(checks).await {
            me.expect_error(401, "session_revoked");
        }
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_lagging_follower_returns_nothing_stale_and_counts_each_request_once() {
    let cluster = Cluster::with_faults(None, 3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let follower = cluster.other_than(&[leader]);
    let alice = cluster.node(leader).register("alice").await;
    let session = alice.session.at(follower);
    let key = ApiKey::with_rate(&cluster, "500/day").await;
    from_replica(follower, async || session.me().await).await.expect_ok(200);

    let served = metric(follower, READS).await;
    let mut turn = 0;
    let started = Instant::now();
    wait::until("the follower has forwarded several requests", async || {
        // The leader sends a limited number of messages without an acknowledgement. A busy machine needs longer to
        // reach that number.
        follower.faults().slow_disk(Duration::from_millis(800) + started.elapsed() / 12);
        turn += 1;
        let name = format!("Alice {turn}");
        alice.session.put("/users/me", json!({ "firstName": name })).await.expect_ok(200);
        let me = key.me(&session).await.expect_ok(200);
        assert_eq!(me.text_of("firstName"), name);
        assert_eq!(me.header("x-ratelimit-remaining"), (500 - turn).to_string());
        (served + turn >= metric(follower, READS).await + 5).then_some(())
    })
    .await;
    follower.faults().clear();
    from_replica(follower, async || session.me().await).await.expect_ok(200);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_limit_is_exact_across_the_leader_followers_and_a_node_without_a_replica() {
    let cluster = Cluster::of(4).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let voters = cluster.agreed_voters().await;
    let alice = cluster.node(1).register("alice").await;
    let sessions: Vec<_> = cluster.nodes().iter().map(|node| alice.session.at(node)).collect();

    // A replica counts a request that fails, and then forwards it.
    let key = ApiKey::with_rate(&cluster, "8/day").await;
    let path = format!("/users/{}/permissions/check", alice.id);
    for (session, remaining) in sessions.iter().zip([7, 5, 3, 1]) {
        let me = key.me(session).await.expect_ok(200);
        assert_eq!(me.header("x-ratelimit-remaining"), remaining.to_string());
        let invalid = session.request(Method::POST, &path).header("X-API-Key", &key.secret);
        let invalid = answer(invalid.json(&json!({}))).await.expect_error(400, "validation_error");
        assert_eq!(invalid.header("x-ratelimit-remaining"), (remaining - 1).to_string());
    }
    for session in &sessions {
        let rejected = key.me(session).await.expect_error(429, "rate_limit_exceeded");
        let limit = ["limit", "remaining", "bucket"].map(|name| format!("x-ratelimit-{name}"));
        assert_eq!(limit.map(|name| rejected.header(&name).to_owned()), ["8", "0", "api"]);
        assert_eq!(rejected.header("x-janua-node"), format!("node-{leader}"));
        assert!(rejected.headers.contains_key("retry-after"));
    }

    let key = ApiKey::with_rate(&cluster, "25/day").await;
    let responses = join_all(sessions.iter().cycle().take(80).map(|session| key.me(session))).await;
    let count = |status| responses.iter().filter(|response| response.status == status).count();
    assert_eq!((count(200), count(429)), (25, 55));

    for (number, session) in (1..).zip(&sessions) {
        let node = cluster.node(number);
        if number != leader && voters.contains(&(number as u64)) {
            assert_eq!(from_replica(node, async || key.me(session).await).await.status, 429);
        } else {
            assert_eq!(metric(node, READS).await, 0, "node {number} follows no leader");
        }
    }
    // Every node repeats the leader's advice for a secret key.
    let body = json!({ "type": "secret", "scopes": ["users:read"], "rateLimit": "1/day" });
    let secret_key = ApiKey::create(&cluster, body).await;
    secret_key.me(&alice.session).await.expect_ok(200);
    for session in &sessions {
        let rejected = secret_key.me(session).await.expect_error(429, "rate_limit_exceeded");
        assert!(rejected.text.contains(&secret_key.path), "{}", rejected.text);
    }
    // The session is rejected before its limit.
    alice.session.log_out().await;
    for session in &sessions {
        key.me(session).await.expect_error(401, "session_revoked");
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn activity_at_a_follower_keeps_a_session_alive_and_revives_none() {
    let cluster = Cluster::of(3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let first = cluster.node(1);
    let follower = cluster.other_than(&[leader]);
    let alice = first.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    first.verifies_domain(&organization, "example.com").await;
    let active = alice.session.at(follower);
    let idle = alice.log_in().await.at(follower);
    from_replica(follower, async || idle.me().await).await.expect_ok(200);
    alice.session.sets_rules(&organization, json!({ "sessionTimeout": 1 })).await.expect_ok(200);

    // A request in an idle session would be an activity, so the test waits for the duration that it has set.
    for _ in 0..16 {
        tokio::time::sleep(Duration::from_millis(250)).await;
        active.me().await.expect_ok(200);
    }
    for node in [follower].into_iter().chain(cluster.nodes()) {
        assert_eq!(idle.at(node).me().await.status, 401);
    }
    from_replica(follower, async || active.me().await).await.expect_ok(200);
    active.at(cluster.node(leader)).expect_active().await;
    assert_eq!(idle.refresh().await.status, 401);
}
