//! The fast path of token checks: its allocations, its key, its rate limits and the end of its responses.
//!
//! The counter of allocations is a global allocator. So this test program also shows that the library installs none.

use janua_tests::visitor::form_token;
use std::collections::{BTreeMap, BTreeSet};

use futures::FutureExt;
use http::Request;
use janua_base::dependencies;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_http::app::Listener;
use janua_http::pipeline;
use janua_services::jwt::Jwt;
use janua_state::frame::view::View;
use janua_state::identity::users::User;
use serde_json::{Value, json};

use crate::activity::stored_user;
use crate::clock::Machine;
use crate::sessions::set_tokens;
use crate::support::{TestResponse, complete, send};
use crate::test_server::{TestServer, bearing, token};

const OAUTH: &str = "/tenants/default/oauth";
const BACK: &str = "https://app.example/back";
const FORM: (&str, &str) = ("content-type", "application/x-www-form-urlencoded");
const JSON: (&str, &str) = ("content-type", "application/json");

/// The end of the access key: ten minutes after the start of the machine.
const KEY_EXPIRY: &str = "2025-01-15T10:40:00Z";

/// Maximum allocations of each check in the pipeline, from the cache and without it. Lower them when they fall.
const ALLOCATIONS: [(&str, u64, u64); 6] = [
    ("session", 18, 61),
    ("permission", 23, 103),
    ("userinfo", 24, 176),
    ("introspection", 25, 216),
    ("forward authentication", 30, 152),
    ("access key", 17, 88),
];

/// A request that can be repeated. It is a `POST` if it has a body.
#[derive(Clone, Debug)]
struct Check {
    path: String,
    headers: BTreeMap<&'static str, String>,
    body: String,
}

impl Check {
    fn new(path: &str, headers: &[(&'static str, &str)], body: impl ToString) -> Self {
        let headers = headers.iter().map(|(name, value)| (*name, (*value).to_owned())).collect();
        Self { path: path.into(), headers, body: body.to_string() }
    }

    fn with(&self, name: &'static str, value: &str) -> Self {
        let mut changed = self.clone();
        changed.headers.insert(name, value.into());
        changed
    }

    fn request(&self) -> http::request::Builder {
        let request = Request::builder().method(if self.body.is_empty() { "GET" } else { "POST" });
        self.headers
            .iter()
            .fold(request.uri(&self.path), |it, (name, value)| it.header(*name, value))
    }

    async fn send(&self, server: &TestServer) -> TestResponse {
        send(&server.app, self.request(), &self.body).await
    }

    async fn is_accepted(&self, server: &TestServer) -> bool {
        let response = self.send(server).await;
        let text = String::from_utf8_lossy(&response.body);
        response.status == 200
            && !text.contains(r#""active":false"#)
            && !text.contains(r#""valid":false"#)
    }

    /// Counts the allocations of a request. It must complete without waiting.
    fn allocations(&self, server: &TestServer) -> u64 {
        let request = complete(self.request(), &self.body);
        let answer =
            pipeline::answer(&server.app, Listener::Public, [192, 0, 2, 1].into(), request);
        let run = || assert_eq!(answer.now_or_never().unwrap().status(), 200);
        allocation_counter::measure(run).count_total
    }

    /// Repeats the request until the cache answers it. Its activity may have to be written first.
    async fn warm(&self, server: &TestServer) {
        janua_tests::wait::until(&format!("{} is cached", self.path), async || {
            assert!(self.is_accepted(server).await, "{self:?}");
            let max = ALLOCATIONS.iter().map(|(_, cached, _)| *cached).max()?;
            (self.allocations(server) <= max).then_some(())
        })
        .await;
    }
}

/// A user with one credential for each check of `ALLOCATIONS`.
struct Scene {
    machine: Machine,
    server: TestServer,
    user: String,
    checks: [Check; 6],
}

fn text(value: &Value) -> String {
    value.as_str().unwrap().into()
}

async fn manage(server: &TestServer, method: &str, path: &str, body: Value) -> Value {
    let request = Request::builder().method(method).uri(path).header("x-api-key", &server.secret);
    let response = server.send(request, &body).await;
    assert!(response.status < 300, "{response:?}");
    response.json()["data"].take()
}

impl Scene {
    async fn new() -> Self {
        let machine = Machine::default();
        let server = machine.server().await;
        let settings = json!({ "settings": { "accessKeys": { "enabled": true } } });
        server
            .send(bearing(Request::patch("/admin/tenants/default"), &server.operator), &settings)
            .await;
        let login = server.register("alice@example.com").await;
        let user = text(&login["user"]["id"]);
        let session = format!("Bearer {}", token(&login));
        let of_user = [("authorization", session.as_str()), JSON];
        let create = async |path: &str, body: Value| {
            let response = Check::new(path, &of_user, body).send(&server).await;
            assert_eq!(response.status, 201, "{response:?}");
            response.json()["data"].take()
        };
        let organization =
            create("/organizations", json!({ "name": "Acme", "slug": "acme" })).await;
        let key = json!({ "name": "CI", "organizationId": organization["id"], "permissions": ["content:read"], "expiresAt": KEY_EXPIRY });
        let key = create("/users/me/access-keys", key).await;

        let client = json!({ "name": "Notes", "redirectUris": [BACK], "firstParty": true, "requireVerifiedEmail": false, "forwardAuth": { "origin": "https://app.example" }, "access": { "allow": null } });
        let client = manage(&server, "POST", "/clients", client).await;
        let id = text(&client["id"]);
        let cookies = server.sign_in("alice@example.com").await;
        let query = |of: &TestResponse| of.header("location").split_once('?').unwrap().1.to_owned();
        let authorize = async |request: String| {
            let page =
                Check::new(&format!("{OAUTH}/authorize?{request}"), &[("cookie", &cookies)], "");
            query(&page.send(&server).await)
        };
        let of_client = format!("client_id={id}&client_secret={}", text(&client["secret"]));
        let code = authorize(format!(
            "client_id={id}&response_type=code&redirect_uri={BACK}&scope=openid+profile+groups"
        ))
        .await;
        let grant = format!("{of_client}&grant_type=authorization_code&redirect_uri={BACK}&{code}");
        let tokens = Check::new(&format!("{OAUTH}/token"), &[FORM], grant).send(&server).await;
        let access = text(&tokens.json()["access_token"]);

        let cookie =
            |of: &TestResponse| of.header("set-cookie").split(';').next().unwrap().to_owned();
        let page = [("accept", "text/html"), ("x-forwarded-uri", "/")];
        let proxy = Check::new(&format!("/tenants/default/forward-auth/{id}"), &page, "");
        let started = proxy.send(&server).await;
        let callback = format!("/.janua/callback?{}", authorize(query(&started)).await);
        let finished = proxy.with("cookie", &cookie(&started)).with("x-forwarded-uri", &callback);
        let checks = [
            Check::new("/users/me", &of_user, ""),
            Check::new(
                &format!("/users/{user}/permissions/check"),
                &of_user,
                json!({ "permissions": ["content:read"] }),
            ),
            Check::new(
                &format!("{OAUTH}/userinfo"),
                &[("authorization", &format!("Bearer {access}"))],
                "",
            ),
            Check::new(
                &format!("{OAUTH}/introspect"),
                &[FORM],
                format!("{of_client}&token={access}"),
            ),
            proxy.with("cookie", &cookie(&finished.send(&server).await)),
            Check::new(
                "/access-keys/verify",
                &[("x-api-key", &server.secret), JSON],
                json!({ "key": key["key"] }),
            ),
        ];
        for check in &checks {
            assert!(check.is_accepted(&server).await, "{check:?}");
        }
        machine.pass(1000);
        Self { machine, server, user, checks }
    }

    async fn warm() -> Self {
        let scene = Self::new().await;
        for check in &scene.checks {
            check.warm(&scene.server).await;
        }
        scene
    }
}

#[tokio::test]
async fn the_allocations_of_each_check_do_not_grow() {
    let Scene { machine, server, checks, .. } = Scene::new().await;
    let mut grown = Vec::new();
    for (check, (name, max_cached, max_computed)) in checks.iter().zip(ALLOCATIONS) {
        // Each query results in a new key. There are more than the cache has parts, so the minimum excludes the growth
        // of its tables.
        let variant =
            |number| Check { path: format!("{}?n={number}", check.path), ..check.clone() };
        let computed = (0..100).map(|number| variant(number).allocations(&server)).min().unwrap();
        check.with("x-d", "1").send(&server).await;
        // Neither time, nor the writes of others, nor the headers of a proxy end a response.
        machine.pass(1000);
        server.register(&format!("{}@example.com", name.replace(' ', ""))).await;
        let first = check.with("x-d", "2").allocations(&server);
        assert!(first < computed / 2, "{name} is not cached");
        // The first request after a pause may also send a message to the supervisor.
        let cached = check.with("x-d", "3").allocations(&server);
        if cached > max_cached || computed > max_computed {
            grown.push((name, cached, computed));
        }
    }
    assert!(grown.is_empty(), "{grown:?}");
}

#[tokio::test]
async fn long_rules_of_many_organizations_leave_userinfo_an_ordinary_check() {
    let Scene { server, user, checks: [_, _, userinfo, ..], .. } = Scene::new().await;
    for number in 1..100 {
        let mut ranges = Vec::from_iter((1..100).map(|part| format!("2001:db8:{part}::/48")));
        ranges.push(if number == 50 { "10.0.0.0/8" } else { "0.0.0.0/0" }.into());
        let body = json!({ "name": format!("Shop {number}"), "ownerId": user, "settings": { "allowedIpRanges": ranges } });
        manage(&server, "POST", "/organizations", body).await;
    }
    assert_eq!(userinfo.send(&server).await.json()["groups"].as_array().unwrap().len(), 99);
    userinfo.warm(&server).await;
    let computed = userinfo.with("x-a", "1").allocations(&server);
    assert!(computed < 2000, "{computed} allocations for 9,900 ranges");
}

#[tokio::test]
async fn the_check_of_an_application_s_session_costs_at_most_a_tenth_more() {
    let Scene { server, .. } = Scene::new().await;
    let user = server.register("bob@example.com").await["user"]["id"].take();
    let access = json!({ "allow": { "userIds": [user] } });
    let client =
        json!({ "name": "Shop", "sdk": { "origin": "https://shop.example" }, "access": access });
    manage(&server, "POST", "/clients", client).await;
    let cookies = server.sign_in("bob@example.com").await;
    let path = "/ui/continue?redirect_uri=https://shop.example/auth/callback";
    let page = Check::new(
        path,
        &[("cookie", &cookies), FORM],
        format!("formToken={}", form_token(&cookies)),
    )
    .send(&server)
    .await;
    let code = json!({ "code": page.header("refresh").split_once("code=").unwrap().1 });
    let of_shop = server.post("/auth/oauth/exchange", code).await.json()["data"].take();
    let mut costs = Vec::new();
    for login in [server.log_in("bob@example.com").await, of_shop] {
        let bearer = format!("Bearer {}", token(&login));
        let check = Check::new("/users/me", &[("authorization", &bearer)], "");
        check.warm(&server).await;
        let variant = |number| Check { path: format!("/users/me?n={number}"), ..check.clone() };
        let computed = (0..100).map(|number| variant(number).allocations(&server)).min().unwrap();
        costs.push((check.allocations(&server), computed));
    }
    println!("allocations from the cache and without it: {costs:?}");
    assert!(costs[1].0 * 10 <= costs[0].0 * 11, "{costs:?}");
}

/// Returns the check that the middleware of an application sends for a visitor.
fn check_of_rights(server: &TestServer, session: &Check) -> Check {
    let check = Check { path: "/sessions/current".into(), ..session.clone() };
    check.with("x-api-key", &server.secret).with("x-forwarded-for", "203.0.113.7")
}

/// Sends a check of rights, and adopts its new token. Returns the claims of that token.
async fn replace_token(server: &TestServer, check: &mut Check) -> Value {
    let token = text(&check.send(server).await.json()["data"]["accessToken"]);
    *check = check.with("authorization", &format!("Bearer {token}"));
    Jwt::new(&token).claims().unwrap()
}

#[tokio::test]
async fn unchanged_checks_of_rights_write_nothing_and_cost_their_session_an_ordinary_check() {
    let Scene { machine, server, checks: [session, permission, ..], .. } = Scene::new().await;
    let client = json!({ "name": "Shop", "sdk": { "origin": "https://shop.example" } });
    let key = text(&manage(&server, "POST", "/clients", client).await["secretKey"]);
    let claims = json!([{ "name": "failing", "value": "user.appMetadata.absent" }]);
    manage(&server, "PATCH", "/tenant", json!({ "settings": { "tokens": { "claims": claims } } }))
        .await;
    let mut check = check_of_rights(&server, &session).with("x-api-key", &key);
    replace_token(&server, &mut check).await;
    // The use of the tenant's key is written in the background.
    janua_tests::wait::until("the use of the key is recorded", async || {
        let keys = manage(&server, "GET", "/api-keys", json!({})).await;
        keys.to_string().contains(r#""lastUsedAt":"2"#).then_some(())
    })
    .await;

    let entries = || server.shards.iter().map(|shard| shard.applied_position()).sum::<u64>();
    let before = entries();
    for _ in 0..100 {
        machine.pass(500);
        let data = check.send(&server).await.json()["data"].take();
        assert!(data["organization"]["slug"] == "acme" && data["accessToken"].is_null(), "{data}");
    }
    assert_eq!(entries(), before);
    machine.pass(1);
    check.allocations(&server);
    assert!(check.allocations(&server) <= ALLOCATIONS[0].1);

    let remaining = async |check: &Check| {
        check.send(&server).await.header("x-ratelimit-remaining").parse::<u32>().unwrap()
    };
    let first = remaining(&check).await;
    assert_eq!(remaining(&session).await, first - 1);
    assert_eq!(remaining(&permission.with("x-api-key", &key)).await, first - 2);
}

#[tokio::test]
async fn a_check_gives_the_claims_of_a_refresh_but_no_later_expiry() {
    let Scene { machine, server, user, checks: [session, ..] } = Scene::new().await;
    let first: Value = Jwt::new(&session.headers["authorization"]).claims().unwrap();
    let mut check = check_of_rights(&server, &session);
    let organization = text(&replace_token(&server, &mut check).await["org"]);
    let mut change = async |method: &str, path: &str, body: Value| {
        machine.pass(1000);
        check.warm(&server).await;
        manage(&server, method, path, body).await;
        let claims = replace_token(&server, &mut check).await;
        assert_eq!(claims["exp"], first["exp"]);
        claims
    };
    let claims = json!([{ "name": "verified", "value": "user.emailVerified" }]);
    let settings = json!({ "settings": { "tokens": { "claims": claims } } });
    assert_eq!(change("PATCH", "/tenant", settings).await["verified"], false);
    let verified = json!({ "emailVerified": true });
    assert_eq!(change("PATCH", &format!("/users/{user}"), verified).await["verified"], true);

    // The first range contains the application's server, and the second one its visitor.
    let path = format!("/organizations/{organization}");
    for (range, org) in [("192.0.2.0/24", Value::Null), ("203.0.113.0/24", json!(organization))] {
        let settings = json!({ "settings": { "allowedIpRanges": [range] } });
        assert_eq!(change("PUT", &path, settings).await["org"], org);
    }
    let forged = check.with("x-api-key", &server.publishable).send(&server).await;
    assert_eq!(forged.json()["data"].get("organization"), Some(&Value::Null));

    manage(&server, "PATCH", "/tenant", json!({ "settings": { "login": { "mfa": "required" } } }))
        .await;
    check.send(&server).await.expect_error(403, "mfa_required");
}

#[tokio::test]
async fn a_cached_check_shows_each_change_at_once() {
    let Scene { server, user, checks, .. } = Scene::warm().await;
    let [session, _, userinfo, _, proxy, _] = &checks;
    manage(
        &server,
        "PATCH",
        &format!("/users/{user}"),
        json!({ "firstName": "Ada", "emailVerified": true }),
    )
    .await;
    assert_eq!(session.send(&server).await.json()["data"]["firstName"], "Ada");
    assert_eq!(userinfo.send(&server).await.json()["given_name"], "Ada");

    proxy.warm(&server).await;
    let group = text(&manage(&server, "POST", "/groups", json!({ "name": "staff" })).await["id"]);
    manage(&server, "PUT", &format!("/groups/{group}/members/{user}"), json!({})).await;
    assert!(userinfo.send(&server).await.json()["groups"].to_string().contains("staff"));
    assert!(
        proxy
            .send(&server)
            .await
            .headers
            .values()
            .any(|value| value.to_str().unwrap().contains("staff"))
    );

    for check in &checks {
        check.warm(&server).await;
    }
    manage(&server, "POST", &format!("/users/{user}/suspend"), json!({})).await;
    for check in &checks {
        assert!(!check.is_accepted(&server).await, "{check:?}");
    }
}

#[tokio::test]
async fn a_change_of_the_settings_ends_a_cached_check() {
    let Scene { server, checks: [.., key], .. } = Scene::warm().await;
    let settings = json!({ "settings": { "accessKeys": { "enabled": false } } });
    server
        .send(bearing(Request::patch("/admin/tenants/default"), &server.operator), &settings)
        .await;
    assert!(!key.is_accepted(&server).await);
}

#[tokio::test]
async fn a_cached_check_ends_in_the_millisecond_of_the_expiry() {
    let Scene { machine, server, checks, .. } = Scene::new().await;
    let [session, permission, userinfo, introspection, _, key] = &checks;
    let described = introspection.send(&server).await.json();
    let ttl = described["exp"].as_u64().unwrap() - described["iat"].as_u64().unwrap();
    let all =
        [(600, key), (ttl, userinfo), (ttl, introspection), (3600, session), (3600, permission)];
    let mut elapsed = 1000;
    for seconds in BTreeSet::from(all.map(|(seconds, _)| seconds)) {
        let ending = || all.iter().filter(|(end, _)| *end == seconds).map(|(_, check)| check);
        for step in [seconds * 1000 - elapsed - 2000, 1000, 999] {
            machine.pass(step);
            for check in ending() {
                check.warm(&server).await;
            }
        }
        machine.pass(1);
        elapsed = seconds * 1000;
        for check in ending() {
            assert!(!check.is_accepted(&server).await, "{check:?}");
        }
    }
}

#[tokio::test]
async fn forward_authentication_records_the_activity_of_a_user_with_a_sliding_session() {
    let Scene { machine, server, checks: [.., forward, _], .. } = Scene::new().await;
    set_tokens(&server, json!({ "slidingSession": true })).await;
    let before = stored_user(&server).profile.last_active;
    for _ in 0..2 {
        machine.pass(1_800_000);
        assert!(forward.is_accepted(&server).await);
    }
    janua_tests::wait::until("the activity is written", async || {
        (stored_user(&server).profile.last_active > before).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_cached_check_counts_in_its_rate_limit() {
    let Scene { server, checks, .. } = Scene::warm().await;
    for check in &checks {
        let remaining = async |check: &Check| {
            check.send(&server).await.header("x-ratelimit-remaining").parse::<u32>().unwrap()
        };
        let computed = remaining(&check.with("x-a", "1")).await;
        assert_eq!([remaining(check).await, remaining(check).await], [computed - 1, computed - 2]);
    }
    for _ in 0..1000 {
        checks[0].send(&server).await;
    }
    checks[0].send(&server).await.expect_error(429, "rate_limit_exceeded");
}

#[tokio::test]
async fn a_cached_check_answers_no_other_request() {
    let Scene { server, checks, .. } = Scene::warm().await;
    let [session, permission, _, introspection, proxy, key] = &checks;
    let of_tenant = session.with("x-tenant-id", "default");
    of_tenant.warm(&server).await;
    let others = [
        of_tenant.with("x-tenant-id", "other"),
        session.with("authorization", "Bearer x"),
        permission.with("content-type", "text/plain"),
        Check { body: introspection.body.replace("secret=", "secret=x"), ..introspection.clone() },
        key.with("x-api-key", &server.publishable),
        proxy.with("cookie", "a=b"),
        proxy.with("x-forwarded-uri", "/.janua/callback"),
        proxy.with("x-forwarded-uri", "/.janua/logout"),
        // The logout has ended the cookie.
        proxy.clone(),
    ];
    for other in others {
        assert!(!other.is_accepted(&server).await, "{other:?}");
    }
}

#[tokio::test]
async fn a_new_record_invalidates_a_scan_of_its_range() {
    let server = TestServer::new().await;
    let records = server.shards.shard(ShardId(0)).follow().unwrap();
    let scan = || View::new(&records, TenantNumber::DEFAULT).list::<User>(()).unwrap();
    let (_, read) = dependencies::record(Timestamp::from_unix_ms(1), scan);
    assert!(read.are_unchanged());
    server.register("alice@example.com").await;
    assert!(!read.are_unchanged());
}
