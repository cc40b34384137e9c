//! Settings of organizations, which apply to the next request of every member.

use std::time::Duration;

use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Session};
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test]
async fn members_act_from_allowed_addresses_only() {
    let node = Node::with("http.trusted_proxies", "127.0.0.1/32").start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let path = format!("/organizations/{organization}");
    let ranges = json!({ "allowedIpRanges": ["192.168.1.0/24", "2001:db8::/32"] });
    alice.session.sets_rules(&organization, ranges).await.expect_ok(200);
    let from = async |address: &str, method: Method| {
        let request = alice.session.request(method, &path).header("X-Forwarded-For", address);
        answer(request.json(&json!({ "settings": { "allowedIpRanges": [] } }))).await
    };
    for address in ["192.168.1.7", "2001:db8::7"] {
        from(address, Method::GET).await.expect_ok(200);
    }
    for method in [Method::GET, Method::PUT] {
        from("192.168.2.7", method).await.expect_error(403, "ip_not_allowed");
    }
    alice.session.me().await.expect_ok(200);
    from("192.168.1.7", Method::PUT).await.expect_ok(200);
    from("192.168.2.7", Method::GET).await.expect_ok(200);
}

#[tokio::test]
async fn members_need_a_second_factor_where_it_is_required() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let path = format!("/organizations/{organization}");
    alice.session.sets_rules(&organization, json!({ "mfaRequired": true })).await.expect_ok(200);
    alice.session.get(&path).await.expect_error(403, "mfa_required");
    let check = json!({ "permissions": ["content:read"] });
    let own = alice.session.post(&format!("/users/{}/permissions/check", alice.id), check).await;
    own.expect_error(403, "mfa_required");
    alice.session.refresh_tokens().await.me().await.expect_ok(200);
    let mut app = alice.enrol_app().await;
    let session = alice.log_in_with(&mut app).await;
    session.get(&path).await.expect_ok(200);
}

#[tokio::test]
async fn single_sign_on_replaces_passwords() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let organization = alice.session.creates_organization("Acme").await;
    node.verifies_domain(&organization, "example.com").await;
    node.adds_member(&organization, &bob, "member").await;
    let token = node.invites(&organization, "carol@example.com", "member").await;
    alice.session.sets_rules(&organization, json!({ "ssoRequired": true })).await.expect_ok(200);
    for user in [&alice, &bob] {
        user.guess(&user.password).await.expect_error(403, "sso_required");
        user.session.refresh().await.expect_error(403, "sso_required");
        let path = format!("/organizations/{organization}");
        user.session.get(&path).await.expect_error(403, "sso_required");
    }
    let body = json!({ "token": token, "password": PASSWORD });
    let accept = async || node.api.post("/organizations/invites/accept", body.clone()).await;
    accept().await.expect_error(403, "sso_required");
    let user = node.api.login("carol@example.com", PASSWORD).await;
    user.expect_error(401, "invalid_credentials");
    let path = format!("/organizations/{organization}");
    let undo = json!({ "settings": { "ssoRequired": false } });
    let undone = answer(node.server(Method::PATCH, &path).json(&undo)).await.expect_ok(200);
    assert_eq!(undone.data()["memberCount"], 2, "the refused newcomer left nothing");
    bob.log_in().await;
    accept().await.expect_ok(200);
}

#[tokio::test]
async fn only_allowed_domains_join() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let token = node.invites(&organization, "bob@example.com", "member").await;
    let rule = json!({ "allowedDomains": ["acme.example"] });
    alice.session.sets_rules(&organization, rule).await.expect_ok(200);
    let path = format!("/organizations/{organization}/invites");
    for (email, is_allowed) in
        [("a@ACME.example", true), ("a@sub.acme.example", false), ("a@example.com", false)]
    {
        let invited = alice.session.post(&path, json!({ "email": email })).await;
        if is_allowed {
            invited.expect_ok(201);
        } else {
            invited.expect_error(422, "email_domain_not_allowed");
        }
    }
    let body = json!({ "token": token, "password": PASSWORD });
    let late = node.api.post("/organizations/invites/accept", body).await;
    late.expect_error(422, "email_domain_not_allowed");
}

#[tokio::test]
async fn null_restores_the_default_of_a_setting() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let domains = ["example.com", "EXAMPLE.com", "acme.example"];
    let ranges = ["127.0.0.0/8", "127.0.0.1/8"];
    let strict =
        json!({ "allowedDomains": domains, "allowedIpRanges": ranges, "mfaRequired": false });
    let changed = alice.session.sets_rules(&organization, strict).await.expect_ok(200);
    let settings = &changed.data()["settings"];
    assert_eq!(settings["allowedDomains"], json!(["example.com", "acme.example"]));
    assert_eq!(settings["allowedIpRanges"], json!(["127.0.0.0/8"]));
    let set = async |settings: Value| {
        let request = node.server(Method::PATCH, &format!("/organizations/{organization}"));
        answer(request.json(&json!({ "settings": settings }))).await.expect_ok(200)
    };
    set(json!({ "ssoRequired": true, "mfaRequired": true, "sessionTimeout": 60 })).await;
    let restored = set(json!({
        "allowedDomains": null, "ssoRequired": null, "mfaRequired": null, "sessionTimeout": null, "allowedIpRanges": null,
    }));
    let restored = restored.await;
    let default = json!({
        "allowedDomains": [], "ssoRequired": false, "mfaRequired": false, "sessionTimeout": null, "allowedIpRanges": [],
    });
    assert_eq!(restored.data()["settings"], default);
}

#[tokio::test]
async fn inactivity_ends_the_session_of_a_managed_member_and_the_access_of_a_guest() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let registered = node.api.registration("bob@elsewhere.example", PASSWORD).await.expect_ok(201);
    let guest = Session::of(&node.api, registered.data());
    let organization = guest.creates_organization("Acme").await;
    let path = format!("/organizations/{organization}");
    node.verifies_domain(&organization, "example.com").await;
    node.adds_member(&organization, &alice, "member").await;
    let idle = alice.log_in().await;
    guest.sets_rules(&organization, json!({ "sessionTimeout": 1 })).await.expect_ok(200);
    // A request in an idle session would be an activity, so the test waits for the duration that it has set.
    for _ in 0..8 {
        tokio::time::sleep(Duration::from_millis(500)).await;
        alice.session.me().await.expect_ok(200);
    }
    idle.me().await.expect_error(401, "session_expired");
    idle.refresh().await.expect_error(401, "session_expired");
    alice.session.expect_active().await;
    guest.expect_active().await;
    guest.get(&path).await.expect_error(403, "reauthentication_required");
    let guest = guest.refresh_tokens().await;
    guest.get(&path).await.expect_error(403, "reauthentication_required");
    let login = node.api.login("bob@elsewhere.example", PASSWORD).await.expect_ok(200);
    Session::of(&node.api, login.data()).get(&path).await.expect_ok(200);
}

#[tokio::test]
async fn activity_that_a_timeout_depends_on_is_written_before_the_response() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    alice.session.sets_rules(&organization, json!({ "sessionTimeout": 10 })).await.expect_ok(200);
    // The recorded activity covers a tenth of the timeout and two seconds. The test needs a longer pause, and
    // cannot poll for its end, because each request is an activity.
    tokio::time::sleep(Duration::from_millis(3200)).await;
    alice.session.get("/users/me").await.expect_ok(200);
    let listed = alice.log_in().await.list().await;
    let first = listed.iter().find(|session| session["isCurrent"] == false).unwrap();
    assert_ne!(first["lastActiveAt"], first["createdAt"]);
}

#[tokio::test]
async fn a_tenant_can_reserve_the_creation_of_organizations_for_servers() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    node.configure(json!({ "organizations": { "creation": "servers" } })).await;
    let body = json!({ "name": "Acme" });
    let rejected = alice.session.post("/organizations", body.clone()).await;
    rejected.expect_error(403, "insufficient_permissions");
    answer(node.server(Method::POST, "/organizations").json(&body)).await.expect_ok(201);
}
