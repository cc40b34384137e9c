//! Every documented error can be produced: one scenario per code, without exceptions.

use std::collections::BTreeSet;

use futures::{FutureExt, StreamExt, stream};
use janua_http::error::Code;
use janua_tests::breach_service::{BREACHED, BreachService};
use janua_tests::browser::{location, parameter};
use janua_tests::cluster::Cluster;
use janua_tests::customers::{self, Customer};
use janua_tests::dns_server::DnsServer;
use janua_tests::endpoints;
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Browser, Node, Response, Session, damage};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// Codes that no request can produce on a healthy node of this version, each with its reason.
const OUT_OF_REACH: [(&str, &str); 1] = [("internal_error", "a bug; there is none to show")];

#[tokio::test]
async fn every_documented_error_occurs_with_its_status() {
    // Some groups wait for an expiry, so they run side by side.
    let groups = [
        of_bodies().boxed_local(),
        of_credentials().boxed_local(),
        of_tenants().boxed_local(),
        of_hosts().boxed_local(),
        of_tenant_operations().boxed_local(),
        of_sign_up().boxed_local(),
        of_sessions().boxed_local(),
        of_second_factors().boxed_local(),
        of_providers().boxed_local(),
        of_organizations().boxed_local(),
        of_domains().boxed_local(),
        of_breaches().boxed_local(),
        of_mail().boxed_local(),
        of_webhooks().boxed_local(),
        of_hooks().boxed_local(),
        of_ldap().boxed_local(),
        of_resource_servers().boxed_local(),
        of_applications().boxed_local(),
        of_storage().boxed_local(),
    ];
    let mut met: Vec<_> = stream::iter(groups).buffer_unordered(3).collect().await;
    met.push(of_disputes().await);
    met.push(of_overload().await);
    let met: BTreeSet<(u16, String)> = met.into_iter().flatten().collect();
    let documented: BTreeSet<_> = endpoints::all()
        .iter()
        // SCIM has errors of its own, which its tests cause.
        .filter(|endpoint| !endpoints::is_scim(endpoint))
        .flat_map(|endpoint| endpoint.codes())
        .filter(|code| OUT_OF_REACH.iter().all(|(known, _)| *known != code.as_str()))
        .map(|code: Code| (code.status().as_u16(), code.as_str().to_owned()))
        .collect();
    let unmet: Vec<_> = documented.difference(&met).collect();
    assert!(unmet.is_empty(), "documented, but never met: {unmet:?}");
}

fn met(answer: Response) -> (u16, String) {
    assert!(!answer.code().is_empty(), "{}", answer.text);
    (answer.status, answer.code().to_owned())
}

async fn of_bodies() -> Vec<(u16, String)> {
    let node =
        Node::with("http.max_body_bytes", 1024).with("http.body_timeout", "300ms").start().await;
    let alice = node.register("alice").await;
    let post = || node.api.request(Method::POST, "/auth/login");
    let named =
        |email| node.manage(Method::POST, "/users", json!({ "email": email, "username": "ada" }));
    named("ada@example.com").await.expect_ok(201);
    vec![
        met(node.api.post("/auth/login", json!({})).await),
        met(answer(post().body("{}")).await),
        met(answer(post().header("X-Large", "x".repeat(20_000))).await),
        met(answer(post().json(&json!({ "email": "x".repeat(2000) }))).await),
        unfinished_body(&node).await,
        met(alice.session.delete("/sessions/nobodys").await),
        met(node.api.get("/auth/login").await),
        met(node.api.registration(&alice.email, PASSWORD).await),
        met(named("eve@example.com").await),
        met(node.api.registration("bob@example.com", "password1").await),
        idempotency_conflict(&node).await,
    ]
}

async fn idempotency_conflict(node: &Node) -> (u16, String) {
    let login = |email: &str| {
        let request =
            node.api.request(Method::POST, "/auth/login").header("Idempotency-Key", "one");
        request.json(&json!({ "email": email, "password": PASSWORD }))
    };
    answer(login("alice@example.com")).await.expect_ok(200);
    met(answer(login("bob@example.com")).await)
}

async fn of_credentials() -> Vec<(u16, String)> {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut found = vec![met(node.api.get("/users/me").await), met(node.api.me("nonsense").await)];
    for _ in 0..6 {
        found.push(met(alice.guess("Wrong-river-11!").await));
    }
    let bob = node.register("bob").await;
    answer(node.server(Method::POST, &format!("/users/{}/suspend", bob.id))).await.expect_ok(200);
    found.push(met(bob.guess(PASSWORD).await));
    found
}

async fn of_hosts() -> Vec<(u16, String)> {
    let node = Node::start().await;
    let acme = json!({ "slug": "acme" });
    node.operator(Method::POST, "/admin/tenants", Some(acme)).await.expect_ok(201);
    let login = node.api.request(Method::POST, "/auth/login").header("Host", "unknown.example");
    vec![met(answer(login).await)]
}

async fn of_tenants() -> Vec<(u16, String)> {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let request = alice.session.request(Method::GET, "/users/me");
    let operator = node.keys().operator;
    let default = node.api.request(Method::POST, "/admin/tenants").bearer_auth(&operator);
    let backup = node.api.request(Method::GET, "/admin/backup").bearer_auth(&operator);
    let outdated = node.server(Method::PATCH, "/tenant").header("If-Match", "\"outdated\"");
    alice.session.register_passkey().await;
    let domain = json!({ "publicUrl": "https://login.example" });
    node.configure(json!({ "requireVerifiedEmail": true })).await;
    let group = async || node.manage(Method::POST, "/groups", json!({ "name": "Staff" })).await;
    group().await.expect_ok(201);
    let apply = |document| node.manage(Method::PUT, "/tenant/configuration", document);
    apply(json!({ "revision": 2, "groups": { "admins": {} } })).await.expect_ok(200);
    vec![
        met(node.operator(Method::PATCH, "/admin/tenants/default", Some(domain)).await),
        met(group().await),
        met(apply(json!({ "revision": 1 })).await),
        met(apply(json!({ "revision": 2 })).await),
        met(node.api.login(&alice.email, PASSWORD).await),
        met(answer(default.json(&json!({ "slug": "default" }))).await),
        met(answer(backup).await),
        met(node.operator(Method::POST, "/admin/backups", None).await),
        met(answer(outdated.json(&json!({ "name": "Other" }))).await),
        met(answer(request.header("X-Tenant-ID", "ten_other")).await),
        met(answer(alice.session.request(Method::GET, "/admin/tenants/default")).await),
    ]
}

async fn of_tenant_operations() -> Vec<(u16, String)> {
    let node = Node::with("cluster.shards", 4).start().await;
    let post = async |action: &str, body| {
        node.operator(Method::POST, &format!("/admin/tenants/default/{action}"), Some(body)).await
    };
    // A move of an empty tenant is short, so a second move does not always meet it.
    let moving = janua_tests::wait::until("two moves overlap", async || {
        let [one, two, three] = [1, 2, 3].map(|shard| post("move", json!({ "shard": shard })));
        let answers = <[Response; 3]>::from(tokio::join!(one, two, three));
        answers.into_iter().find(|answer| answer.status == 409)
    })
    .await;
    let stream =
        answer(node.server(Method::GET, "/events/stream").header("Last-Event-ID", "2-1")).await;
    post("suspend", json!({})).await.expect_ok(200);
    vec![met(moving), met(stream), met(node.api.registration("alice@example.com", PASSWORD).await)]
}

async fn of_disputes() -> Vec<(u16, String)> {
    let cluster = Cluster::of(2).await;
    cluster.node(1).register("alice").await;
    cluster.wait_until_replicated().await;
    cluster.node(2).stop().await;
    damage::change_replicas(cluster.node(2), 2, cluster.shards()).await;
    cluster.node(2).restart().await;
    cluster.status_when(1, "the replicas differ", |status| status.warns("differ in shard 1")).await;
    let path = "/admin/tenants/default/move";
    let body = json!({ "shard": 2 });
    vec![met(cluster.node(1).operator(Method::POST, path, Some(body)).await)]
}

async fn of_sign_up() -> Vec<(u16, String)> {
    let node = Node::start().await;
    let code = json!({ "challenge": "chl_1_x", "code": "12345678" });
    let mut found = vec![met(node.api.post("/auth/email-code/verify", code).await)];
    node.configure(json!({ "registration": "approval" })).await;
    node.api.registration("alice@example.com", PASSWORD).await.expect_ok(201);
    found.push(met(node.api.login("alice@example.com", PASSWORD).await));
    for settings in [
        json!({ "registrationDomains": { "deny": ["example.com"] } }),
        json!({ "login": { "methods": ["passkey"] } }),
        json!({ "botProtection": "always" }),
    ] {
        node.configure(settings).await;
        found.push(met(node.api.registration("bob@example.com", PASSWORD).await));
    }
    found
}

async fn of_sessions() -> Vec<(u16, String)> {
    let node = Node::with("tokens.access_ttl", "10s").start().await;
    let alice = node.register("alice").await;
    let phone = alice.log_in().await;
    phone.log_out().await;
    let revoked = met(phone.refresh().await);
    let expired = janua_tests::wait::until("the access token has run out", async || {
        let me = alice.session.me().await;
        (me.status == 401).then_some(me)
    });
    let (_, support) = node.impersonate(&node.impersonation_link(&alice).await).await;
    let impersonated = met(support.get("/users/me/export").await);
    vec![revoked, impersonated, reused_token(&node).await, met(expired.await)]
}

async fn of_second_factors() -> Vec<(u16, String)> {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let stale = alice.log_in().await;
    let app = alice.enrol_app().await;
    let token = alice.enter_password().await;
    vec![
        met(node.api.send_code(&token, &app.wrong_code()).await),
        met(stale.post("/auth/passkeys/register/begin", json!({})).await),
    ]
}

async fn of_organizations() -> Vec<(u16, String)> {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let organization = alice.session.creates_organization("Acme").await;
    let path = format!("/organizations/{organization}");
    let invites = format!("{path}/invites");
    let leave = alice.session.post(&format!("{path}/leave"), json!({})).await;
    let known = json!({ "id": "users:read", "name": "Users" });
    let full = json!({ "name": "Full", "ownerId": bob.id, "maxMembers": 1, "externalId": "1" });
    let create = async || answer(node.server(Method::POST, "/organizations").json(&full)).await;
    let members = format!("/organizations/{}/members", create().await.text_of("id"));
    let add = node.server(Method::POST, &members).json(&json!({ "userId": alice.id }));
    let mut found = vec![
        met(create().await),
        met(answer(add).await),
        met(bob.session.get(&path).await),
        met(leave),
        met(alice
            .session
            .post("/roles", json!({ "name": "Admin", "permissions": ["content:read"] }))
            .await),
        met(alice.session.post(&invites, json!({ "email": alice.email })).await),
        met(answer(node.server(Method::POST, "/permissions").json(&known)).await),
    ];
    node.configure(json!({ "organizations": { "selfService": [] } })).await;
    found.push(met(alice.session.post(&format!("{path}/scim/token"), json!({})).await));
    let quota = node.server(Method::PATCH, &path).json(&json!({ "storageQuota": 1 }));
    answer(quota).await.expect_ok(200);
    found.push(met(alice.session.post(&invites, json!({ "email": bob.email })).await));
    for (setting, value) in
        [("allowedDomains", json!(["acme.example"])), ("allowedIpRanges", json!(["192.0.2.0/24"]))]
    {
        alice.session.sets_rules(&organization, json!({ (setting): value })).await.expect_ok(200);
        found.push(met(alice.session.post(&invites, json!({ "email": bob.email })).await));
    }
    let rules = json!({ "settings": { "allowedIpRanges": [], "ssoRequired": true } });
    answer(node.server(Method::PUT, &path).json(&rules)).await.expect_ok(200);
    found.push(met(alice.session.get(&path).await));
    found
}

async fn of_breaches() -> Vec<(u16, String)> {
    let breaches = BreachService::start().await;
    let node = Node::with("passwords.breach_url", breaches.url()).start().await;
    node.configure(json!({ "passwords": { "breachCheck": true } })).await;
    vec![met(node.api.registration("eve@example.com", BREACHED).await)]
}

async fn of_mail() -> Vec<(u16, String)> {
    let node = Node::with("http.public_url", "https://id.example.com").start().await;
    vec![met(node.api.post("/auth/password/forgot", json!({ "email": "eve@example.com" })).await)]
}

async fn of_hooks() -> Vec<(u16, String)> {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let backend = janua_tests::WebhookReceiver::start().await;
    node.manage(Method::PUT, "/hooks/registration", json!({ "url": backend.url() })).await;
    let failed = met(node.api.registration("eve@example.com", PASSWORD).await);
    backend.respond_with(|_| json!({ "decision": "deny" }));
    vec![failed, met(node.api.registration("eve@example.com", PASSWORD).await)]
}

async fn of_ldap() -> Vec<(u16, String)> {
    use janua_tests::ldap;
    let node = ldap::start_node().await;
    let directory = ldap::ScriptedDirectory::start().await;
    directory.add_user("ada");
    directory.add_group("staff", &[ldap::user_dn("ada")]);
    let id = ldap::connect(&node, directory.connection()).await;
    let path = format!("/users/{}", ldap::log_in(&node, "ada").await.text_of("user.id"));
    directory.answer_binds(&ldap::user_dn("ada"), Some((49, "data 532")));
    let managed = node.manage(Method::PATCH, &path, json!({ "password": PASSWORD })).await;
    let expired = ldap::log_in(&node, "ada").await;
    let groups = node.manage(Method::GET, "/groups", Value::Null).await;
    let group = format!("/groups/{}", groups.data()["groups"][0]["id"].as_str().expect("an id"));
    directory.fail(ldap::Fault::Hang);
    ldap::start_run(&node, &id, Value::Null).await.expect_ok(202);
    let second = ldap::start_run(&node, &id, Value::Null).await;
    [managed, expired, second, node.manage(Method::DELETE, &group, Value::Null).await]
        .map(met)
        .into()
}

async fn of_webhooks() -> Vec<(u16, String)> {
    let node = Node::start().await;
    let webhook = json!({ "url": "https://hooks.invalid/", "events": ["*"] });
    let webhook = answer(node.server(Method::POST, "/webhooks").json(&webhook)).await;
    let received = json!({
        "payload": "{}", "signature": "sha256=00", "timestamp": 1, "webhookId": webhook.text_of("id"),
    });
    vec![met(answer(node.server(Method::POST, "/webhooks/verify").json(&received)).await)]
}

async fn of_resource_servers() -> Vec<(u16, String)> {
    let node = Node::start().await;
    let body = json!({ "name": "API", "identifier": "https://api.example" });
    node.manage(Method::POST, "/resource-servers", body.clone()).await.expect_ok(201);
    vec![met(node.manage(Method::POST, "/resource-servers", body).await)]
}

async fn of_applications() -> Vec<(u16, String)> {
    let node = Node::start().await;
    let shop =
        json!({ "name": "Shop", "clientId": "shop", "sdk": { "origin": "https://shop.example" } });
    node.manage(Method::POST, "/clients", shop).await.expect_ok(201);
    let alice = node.register("alice").await;
    let start = "/ui/sign-in?redirect_uri=https://shop.example/auth/callback";
    let mut browser = Visitor::open(&node, start).await;
    browser.submit("/ui/sign-in", &[("email", &alice.email), ("password", PASSWORD)]).await;
    let code = parameter(&browser.redirect_target().parse().expect("a URL"), "code");
    node.manage(Method::PATCH, "/clients/shop", json!({ "enabled": false })).await.expect_ok(200);
    vec![met(node.api.post("/auth/oauth/exchange", json!({ "code": code })).await)]
}

/// Returns a refresh token with two successors.
async fn reused_token(node: &Node) -> (u16, String) {
    let bob = node.register("bob").await;
    bob.session.refresh_tokens().await.refresh_tokens().await;
    met(bob.session.refresh().await)
}

async fn of_providers() -> Vec<(u16, String)> {
    let issuer = Issuer::start().await;
    let page = "https://app.example.com/";
    let setup = issuer.known_as("acme", Node::with("sessions.fresh", "10s"));
    let node = setup.with("oauth.acme.redirect_uris", page).start().await;
    let alice = node.register("alice").await;
    let mut found = Vec::new();
    for (email, verified) in [(Some("alice@example.com"), false), (None, false)] {
        let claims = json!({ "sub": "a", "email": email, "email_verified": verified });
        found.push(met(open_callback(&node, &issuer, page, claims).await));
    }
    let eve = json!({ "sub": "eve", "email": "eve@example.com", "email_verified": true });
    let eve = open_callback(&node, &issuer, page, eve).await.expect_ok(200);
    let token = format!("/users/{}/identities/acme/token", eve.text_of("user.id"));
    found.push(met(node.manage(Method::GET, &token, Value::Null).await));
    let eve = Session::of(&node.api, eve.data());
    found.push(met(eve.delete("/users/me/identities/acme").await));
    let other = json!({ "sub": "other", "email": "eve@example.com", "email_verified": true });
    found.push(met(open_callback(&node, &issuer, page, other).await));
    let old = janua_tests::wait::until("a session is old", async || {
        let body = json!({ "redirectUri": page });
        let answer = alice.session.post("/auth/oauth/acme/link", body).await;
        (answer.status == 403).then_some(answer)
    });
    found.push(met(old.await));
    found
}

async fn of_domains() -> Vec<(u16, String)> {
    let dns = DnsServer::start().await;
    let node = customers::prepare(&dns).start().await;
    let acme = Customer::create(&node, "acme").await;
    acme.add_domain().await;
    let not_verified = met(acme.verify_domain().await);
    acme.publish_and_verify_domain(&dns).await;
    let rival = Customer { domain: acme.domain, ..Customer::create(&node, "rival").await };
    let added = rival.add_domain().await;
    dns.publish(&added.text_of("txtName"), &added.text_of("txtValue"));
    let employee = node.api.registration("bob@acme.example", PASSWORD).await.expect_ok(201);
    let session = Session::of(&node.api, employee.data());
    let user = session.me().await.text_of("id");
    let add = node.server(Method::POST, &format!("/organizations/{}/members", acme.id));
    answer(add.json(&json!({ "userId": user }))).await.expect_ok(201);
    let path = format!("/scim/v2/Users/{user}");
    let resource = json!({ "userName": "bob@acme.example" });
    assert_eq!(node.server_within(&acme.id, Method::PUT, &path, resource).await.status, 200);
    let leave = session.post(&format!("/organizations/{}/leave", acme.id), json!({})).await;
    vec![not_verified, met(rival.verify_domain().await), met(leave)]
}

async fn open_callback(node: &Node, issuer: &Issuer, page: &str, claims: Value) -> Response {
    let path = format!("/auth/oauth/acme?redirect_uri={page}");
    let authorization_url = location(&Browser::new(&node.api).visit(&path).await);
    let back = issuer.approve(&authorization_url, &claims);
    let code = parameter(&back, "code");
    let state = parameter(&back, "state");
    let body = json!({ "code": code, "state": state });
    node.api.post("/auth/oauth/acme/callback", body).await
}

async fn of_storage() -> Vec<(u16, String)> {
    let node = Node::with("storage.reserve_bytes", 1_u64 << 50).start().await;
    vec![met(node.api.registration("alice@example.com", PASSWORD).await)]
}

async fn of_overload() -> Vec<(u16, String)> {
    let limited = Node::with("limits.api", "1/day").start().await;
    let alice = limited.register("alice").await;
    alice.session.me().await;
    // A hash takes so long here that sixty of them exceed the maximum waiting time.
    let busy = Node::with("passwords.memory_kib", 131_072).start().await;
    busy.register("alice").await;
    let api = busy.api.clone();
    let answers = janua_tests::concurrently(64, |number| {
        let api = api.clone();
        async move { api.login(&format!("nobody-{number}@example.com"), PASSWORD).await }
    });
    let refused = answers.await.into_iter().find(|answer| answer.status == 503);
    let refused = refused.expect("five dozen hashes do not fit");
    assert!(!refused.header("retry-after").is_empty(), "{:?}", refused.headers);
    vec![met(alice.session.me().await), met(refused)]
}

/// Sends a request whose announced body never arrives.
async fn unfinished_body(node: &Node) -> (u16, String) {
    let mut slow = TcpStream::connect(node.api.address()).await.expect("a connection");
    let head = "POST /auth/login HTTP/1.1\r\nHost: janua\r\nContent-Type: application/json\r\nContent-Length: 9\r\n\r\n";
    slow.write_all(head.as_bytes()).await.expect("it is sent");
    let mut text = String::new();
    slow.read_to_string(&mut text).await.expect("an answer");
    let (head, body) = text.split_once("\r\n\r\n").expect("an answer");
    let status = head.split(' ').nth(1).expect("a status").parse().expect("a number");
    let body: serde_json::Value = serde_json::from_str(body).expect("an envelope");
    (status, body["error"]["code"].as_str().expect("a code").to_owned())
}
