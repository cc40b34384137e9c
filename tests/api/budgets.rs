//! The daily budgets of users, networks and organizations.

use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, OAuthClient, form};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response, Session, concurrently};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

const OFFICE: &str = "203.0.113.1";
const ELSEWHERE: &str = "203.0.113.2";

/// Starts a node with a budget. A request may name its IP address.
async fn start(changes: &str) -> Node {
    Node::with("limits.account_changes", changes)
        .with("http.trusted_proxies", "127.0.0.0/8")
        .start()
        .await
}

async fn send_from(address: &str, request: RequestBuilder, body: Value) -> Response {
    answer(request.header("X-Forwarded-For", address).json(&body)).await
}

async fn rename(session: &Session, address: &str, number: usize) -> Response {
    send_from(
        address,
        session.request(Method::PUT, "/users/me"),
        json!({ "firstName": number.to_string() }),
    )
    .await
}

/// Repeats a request until a budget rejects it. Returns the number of the other responses.
async fn exhaust(bucket: &str, request: impl AsyncFn(usize) -> Response) -> usize {
    for number in 0..2000 {
        let response = request(number).await;
        if response.status == 429 {
            assert_eq!(response.header("x-ratelimit-bucket"), bucket, "{}", response.text);
            return number;
        }
        assert!(response.status < 500, "{}", response.text);
    }
    panic!("no budget ends the requests");
}

fn large_registration(number: usize) -> Value {
    let email = format!("{number}@example.com");
    let metadata = json!({ "a": "x".repeat(16_000) });
    json!({ "email": email, "password": PASSWORD, "metadata": metadata })
}

#[tokio::test]
async fn a_user_has_one_budget_in_all_sessions_and_in_parallel_requests() {
    let node = start("5/day").await;
    let alice = node.register("alice").await;
    let session = alice.session.clone();
    let statuses = concurrently(32, |number| {
        let session = session.clone();
        async move { rename(&session, OFFICE, number).await.status }
    });
    assert_eq!(statuses.await.iter().filter(|status| **status == 200).count(), 5);
    let second = alice.log_in().await;
    rename(&second, ELSEWHERE, 0).await.expect_error(429, "rate_limit_exceeded");
    second.refresh_tokens().await.log_out().await.expect_ok(200);
}

#[tokio::test]
async fn further_accounts_in_one_network_bring_no_further_budgets() {
    let node = start("2/day").await;
    for number in 0..10 {
        let session = node.register(&format!("user{number}")).await.session;
        assert_eq!(
            exhaust("account_changes", async |number| rename(&session, OFFICE, number).await).await,
            2
        );
    }
    let last = node.register("last").await.session;
    rename(&last, OFFICE, 0).await.expect_error(429, "rate_limit_exceeded");
    rename(&last, ELSEWHERE, 0).await.expect_ok(200);
    // The address of the backend is no network.
    let relayed = last.request(Method::PUT, "/users/me").header("X-API-Key", node.keys().secret);
    send_from(OFFICE, relayed, json!({ "firstName": "Al" })).await.expect_ok(200);
}

#[tokio::test]
async fn an_anonymous_network_loses_registrations_first_and_then_logins_but_no_session() {
    let node = start("100/day").await;
    let alice = node.register("alice").await;
    let post = async |address, path, body| {
        send_from(address, node.api.request(Method::POST, path), body).await
    };
    let registered = exhaust("account_changes", async |number| {
        post(OFFICE, "/auth/register", large_registration(number)).await
    });
    assert!((20..40).contains(&registered.await));

    let login = |password| json!({ "email": alice.email, "password": password });
    post(OFFICE, "/auth/login", login(PASSWORD)).await.expect_ok(200);
    exhaust("account_changes", async |_| post(OFFICE, "/auth/login", login(PASSWORD)).await).await;
    // A guess reveals nothing, and so needs no count.
    for _ in 0..10 {
        post(OFFICE, "/auth/login", login("Wrong-river-11!")).await.expect_http(429);
    }
    let tokens = post(ELSEWHERE, "/auth/login", login(PASSWORD)).await.expect_ok(200);
    post(
        OFFICE,
        "/auth/refresh",
        json!({ "refreshToken": tokens.data()["session"]["refreshToken"] }),
    )
    .await
    .expect_ok(200);
    rename(&alice.log_in().await, OFFICE, 0).await.expect_ok(200);
    post(ELSEWHERE, "/auth/register", large_registration(100)).await.expect_ok(201);
}

#[tokio::test]
async fn a_foreign_page_uses_up_no_budget_of_its_visitor() {
    let node = start("1/day").await;
    let client = OAuthClient::create(&node, json!({ "authMethod": "none" })).await;
    let state = "x".repeat(2000);
    let fields = [
        ("client_id", &*client.id),
        ("response_type", "code"),
        ("scope", "openid"),
        ("redirect_uri", CALLBACK),
        ("state", &state),
        ("code_challenge", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"),
        ("code_challenge_method", "S256"),
    ];
    let push = || {
        form(&node.api, "par", &fields)
            .header("Origin", "https://evil.example")
            .header("Sec-Fetch-Site", "cross-site")
    };
    answer(push()).await.expect_http(201);
    exhaust("account_changes", async |_| answer(push()).await).await;
    let alice = node.register("alice").await;
    alice.log_in().await;

    // The calls of a single-page application are foreign too.
    let code =
        client.code(&mut node.signed_in(&alice).await, &[fields[2], fields[5], fields[6]]).await;
    let fields = [
        ("client_id", &*client.id),
        ("grant_type", "authorization_code"),
        ("code", &code),
        ("redirect_uri", CALLBACK),
        ("code_verifier", "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"),
    ];
    let redemption = form(&node.api, "token", &fields).header("Sec-Fetch-Site", "cross-site");
    answer(redemption.header("Origin", "https://app.example")).await.expect_http(200);
}

#[tokio::test]
async fn the_backend_has_no_budget_unless_it_names_a_visitor() {
    let node = start("1/day").await;
    for number in 0..60 {
        let request = node.server(Method::POST, "/auth/register");
        answer(request.json(&large_registration(number))).await.expect_ok(201);
    }
    exhaust("account_changes", async |number| {
        let mut body = large_registration(100 + number);
        body["deviceInfo"] = json!({ "ipAddress": OFFICE });
        answer(node.server(Method::POST, "/auth/register").json(&body)).await
    })
    .await;
}

#[tokio::test]
async fn in_a_full_tenant_the_logins_of_the_backend_have_one_budget_for_all_visitors() {
    let node = start("1/day").await;
    let alice = node.register("alice").await;
    alice
        .session
        .put("/users/me", json!({ "metadata": { "a": "x".repeat(16_000) } }))
        .await
        .expect_ok(200);
    node.set_quota(1).await;
    let log_in = async |number: usize| {
        let device = json!({ "ipAddress": format!("203.0.{}.{}", number / 256, number % 256) });
        let body = json!({ "email": alice.email, "password": PASSWORD, "deviceInfo": device });
        let request = node.server(Method::POST, "/auth/login").json(&body);
        answer(request.header("Idempotency-Key", format!("login-{number}"))).await
    };
    assert!(exhaust("account_changes", &log_in).await > 20);
    alice.log_in().await;
    node.set_quota(1 << 30).await;
    log_in(2000).await.expect_ok(200);
}

#[tokio::test]
async fn the_logins_of_a_signed_in_user_have_a_small_budget_of_their_own() {
    let node = start("100/day").await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let acme = alice.session.creates_organization("Acme").await;
    node.adds_member(&acme, &bob, "member").await;
    let path = format!("/organizations/{acme}/switch");
    let accepted =
        exhaust("account_changes", async |_| alice.session.post(&path, json!({})).await).await;
    assert!((100..300).contains(&accepted), "{accepted}");
    rename(&alice.session, OFFICE, 0).await.expect_ok(200);
    bob.session.post(&path, json!({})).await.expect_ok(200);
}

#[tokio::test]
async fn a_setting_of_0_switches_all_budgets_off() {
    let node = start("0").await;
    for number in 0..60 {
        node.api.post("/auth/register", large_registration(number)).await.expect_ok(201);
    }
}

/// A tenth of the default budget, and so a tenth of an office of 500.
#[tokio::test]
async fn an_office_meets_no_budget_in_a_working_day() {
    let node = start("200/day").await;
    for number in 0..50 {
        let user = node.register(&format!("user{number}")).await;
        for _ in 0..4 {
            let session = user.log_in().await.refresh_tokens().await.refresh_tokens().await;
            for change in 0..5 {
                session
                    .put("/users/me", json!({ "firstName": change.to_string() }))
                    .await
                    .expect_ok(200);
            }
            session.log_out().await.expect_ok(200);
        }
    }
    node.register("newcomer").await;
}

#[tokio::test]
async fn a_used_budget_blocks_a_demotion_and_no_removal() {
    let node = start("1/day").await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let owner = &alice.session;
    let acme = alice.session.creates_organization("Acme").await;
    node.adds_member(&acme, &bob, "admin").await;
    let path = format!("/organizations/{acme}/members/{}", bob.id);
    owner.post(&format!("{path}/role"), json!({ "role": "viewer" })).await.expect_http(429);
    owner.delete(&path).await.expect_ok(200);
}

/// The directory of an organization.
struct Directory<'a>(&'a Node, String);

impl<'a> Directory<'a> {
    async fn of(node: &'a Node, owner: &Session, organization: &str) -> Self {
        let issued =
            owner.post(&format!("/organizations/{organization}/scim/token"), json!({})).await;
        Self(node, issued.text_of("token"))
    }

    async fn send(&self, method: Method, path: &str, body: Value) -> Response {
        answer(
            self.0.api.request(method, &format!("/scim/v2{path}")).bearer_auth(&self.1).json(&body),
        )
        .await
    }

    /// Creates a group and deletes it. Only events remain.
    async fn churn(&self) -> Response {
        let group = json!({ "displayName": "Team", "externalId": "x".repeat(200) });
        let created = self.send(Method::POST, "/Groups", group).await;
        if created.status != 201 {
            return created;
        }
        self.send(Method::DELETE, &format!("/Groups/{}", created.member("id")), Value::Null).await
    }
}

#[tokio::test]
async fn the_organizations_of_one_creator_divide_a_budget_which_ends_no_deactivation() {
    let node = start("4/day").await;
    node.configure(json!({ "organizations": { "storageQuota": 30_000 } })).await;
    let owner = node.register_verified("alice").await.session;
    let ids =
        [owner.creates_organization("Acme").await, owner.creates_organization("Globex").await];
    node.verifies_domain(&ids[0], "acme.example").await;
    let acme = Directory::of(&node, &owner, &ids[0]).await;
    let globex = Directory::of(&node, &owner, &ids[1]).await;
    let mut user = json!({ "userName": "bob@acme.example" });
    let path =
        format!("/Users/{}", acme.send(Method::POST, "/Users", user.clone()).await.member("id"));

    assert!(exhaust("organization_changes", async |_| acme.churn().await).await > 10);
    globex.churn().await.expect_http(429);
    user["active"] = false.into();
    assert_eq!(acme.send(Method::PUT, &path, user).await.expect_http(200).body["active"], false);
    acme.send(Method::DELETE, &path, Value::Null).await.expect_http(204);

    let quota = json!({ "storageQuota": 30_000 });
    node.manage(Method::PATCH, &format!("/organizations/{}", ids[1]), quota).await.expect_ok(200);
    globex.churn().await.expect_http(204);
}

/// A hundredth of the default quota, and so a hundredth of 20,000 users.
#[tokio::test]
async fn a_first_synchronization_meets_no_budget() {
    let node = start("20/day").await;
    node.configure(json!({ "organizations": { "storageQuota": (32 << 20) / 100 } })).await;
    let owner = node.register_verified("alice").await.session;
    let id = owner.creates_organization("Acme").await;
    node.verifies_domain(&id, "acme.example").await;
    let directory = Directory::of(&node, &owner, &id).await;
    for number in 0..200 {
        let email = format!("first.last{number}@acme.example");
        let user = json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
            "userName": email, "externalId": format!("00u{number:017}"), "active": true, "locale": "en-US",
            "name": { "givenName": "Firstname", "familyName": format!("Lastname{number}") },
            "displayName": format!("Firstname Lastname{number}"),
            "emails": [{ "primary": true, "type": "work", "value": email }],
        });
        directory.send(Method::POST, "/Users", user).await.expect_http(201);
    }
}

#[tokio::test]
async fn each_visitor_of_an_application_has_a_budget_of_events() {
    let node = start("2/day").await;
    let acme = node.register("owner").await.session.creates_organization("Acme").await;
    let path = format!("/organizations/{acme}/events");
    let body = json!({ "events": [{ "type": "report.viewed" }] });
    for number in 0..11 {
        let email = format!("viewer{number}@example.com");
        let user = json!({ "email": email, "password": PASSWORD });
        let id = node.manage(Method::POST, "/users", user).await.expect_ok(201).text_of("id");
        let member = json!({ "userId": id, "role": "viewer" });
        let members = format!("/organizations/{acme}/members");
        node.manage(Method::POST, &members, member).await.expect_ok(201);
        let token = node.api.login(&email, PASSWORD).await.text_of("session.accessToken");
        let request = || {
            let request = node.api.request(Method::POST, &path).bearer_auth(&token).json(&body);
            request.header("X-Janua-Application-Key", node.keys().secret)
        };
        assert_eq!(exhaust("account_changes", async |_| answer(request()).await).await, 2);
    }
    answer(node.server(Method::POST, &path).json(&body)).await.expect_ok(201);
}
