//! Impersonation: the allow-list, organizations, clients, and the end with the acting party's authority.

use janua_http::endpoint::Access;
use janua_tests::administrators::Administrator;
use janua_tests::command::Janua;
use janua_tests::impersonation::{link, links_of};
use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, DEVICE_GRANT, OAuthClient, part, path};
use janua_tests::visitor::Visitor;
use janua_tests::{Node, endpoints};
use regex::Regex;
use reqwest::Method;
use serde_json::{Value, json};

const DENIED: &str = "impersonation_not_allowed";

/// The reviewed exceptions from the rule that an impersonated session may send exactly the requests that change nothing.
const EXCEPTIONS: [&str; 21] = [
    "GET /users/me/export",
    "GET /ui/data/export",
    "GET /ui/organization/audit",
    "POST /auth/refresh",
    "POST /auth/logout",
    "POST /auth/oauth/exchange",
    "POST /sessions/check",
    "POST /users/{userId}/permissions/list",
    "POST /organizations/{orgId}/switch",
    "POST /organizations/{orgId}/events",
    "POST /ui/account",
    "POST /ui/account/sign-out",
    "POST /ui/organizations",
    "POST /ui/arrive",
    "POST /ui/continue",
    "POST /ui/authorize",
    "POST /ui/logout",
    "POST /tenants/{tenantId}/oauth/authorize",
    "POST /tenants/{tenantId}/oauth/logout",
    "POST /tenants/{tenantId}/oauth/end_session",
    "POST /tenants/{tenantId}/saml",
];

#[tokio::test]
async fn every_endpoint_treats_an_impersonated_session_as_the_allow_list_says() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let acme = alice.session.creates_organization("Acme").await;
    let (mut browser, session) = node.impersonate(&node.impersonation_link(&alice).await).await;
    let events = async || {
        node.manage(Method::POST, "/audit/events", json!({})).await.data()["events"].clone()
    };
    let before = events().await;
    let parameter = Regex::new(r"\{[^}]+\}").unwrap();
    let cookie = format!("janua-session={}", browser.cookie("janua-session").unwrap());
    for endpoint in endpoints::all().into_iter().filter(|endpoint| !endpoint.is_internal) {
        let method = &endpoint.method;
        let name = format!("{} {}", endpoint.method, endpoint.path);
        let is_allowed = endpoint.changes() == EXCEPTIONS.contains(&name.as_str());
        assert_eq!(endpoint.allows_impersonation, is_allowed, "{name}");
        if name == "POST /auth/logout" {
            continue;
        }
        let url = endpoint
            .path
            .replace("{orgId}", &acme)
            .replace("{userId}", &alice.id)
            .replace("{tenantId}", "default");
        let url = parameter.replace_all(&url, "x");
        let mut requests = vec![
            session.request(method.clone(), &url),
            node.server(method.clone(), &url).bearer_auth(&session.access_token),
        ];
        if endpoints::is_page(&endpoint) {
            requests.push(node.api.request(method.clone(), &url).header("Cookie", &cookie));
        }
        // The other endpoints take no session as a credential.
        let reads_session = endpoint.access == Access::Session || endpoint.is_tenant_scoped();
        for request in requests {
            let response = answer(request).await;
            let is_denied =
                response.status == 403 && response.text.contains("impersonated session may not");
            assert_eq!(is_denied, reads_session && !is_allowed, "{name}: {}", response.text);
        }
    }

    // Public endpoints that read a session, and pages that have a permitted action beside others.
    let mailed = json!({ "token": node.mail_to(&alice.email).await.token() });
    session.post("/organizations/invites/accept", mailed.clone()).await.expect_error(403, DENIED);
    session.post("/auth/verify-email", mailed).await.expect_error(401, "authentication_required");
    let own = alice.session.id().await;
    for (page, action) in [
        ("/ui/account", "end"),
        ("/ui/account", "end-others"),
        ("/ui/organizations", "create"),
        ("/ui/organizations", "leave"),
    ] {
        browser.go_to(page).await;
        browser.expect_text("You are impersonating alice@example.com");
        browser
            .submit(
                page,
                &[("action", action), ("session", &own), ("organization", &acme), ("name", "New")],
            )
            .await;
        assert_eq!(browser.page.status, 403, "{action}");
        browser.expect_text("not possible while you are impersonating");
    }
    assert_eq!(events().await, before);

    let actor = part(&session.access_token, 1)["act"]["sub"].clone();
    assert!(actor.as_str().unwrap().starts_with("key_"));
    assert_eq!(alice.session.list().await.iter().filter(|one| one["actor"] == actor).count(), 2);
    session.refresh_tokens().await.log_out().await;
    // The link, its start, two new sessions, the logout, and two ended sessions.
    let after = events().await;
    assert!(
        after.as_array().unwrap()[..7].iter().all(|event| event["details"]["actor"] == actor),
        "{after}"
    );
    alice.session.expect_active().await;
}

#[tokio::test]
async fn link_and_session_end_with_the_authority_of_the_acting_party() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let links = links_of(&alice);
    let reason = json!({ "reason": "Ticket" });
    node.manage(Method::POST, &links, reason.clone()).await.expect_error(403, DENIED);
    node.impersonation_link(&alice).await;
    for (field, value) in [
        ("reason", json!(" ")),
        ("ttl", json!(0)),
        ("ttl", json!(3601)),
        ("redirectUrl", json!("https://evil.example/")),
        ("ttI", json!(1)),
    ] {
        let mut body = reason.clone();
        body[field] = value;
        node.manage(Method::POST, &links, body).await.expect_error(400, "validation_error");
    }
    let support = Administrator::with_role(&node, "support").await;
    support.send(Method::POST, &links, reason).await.expect_error(403, "insufficient_permissions");
    let command =
        Janua::command(["users", "impersonate", &alice.email, "--reason", "Ticket", "--json"]);
    assert!(command.against(&node).run().await.expect_success().json()["url"].is_string());

    let admin = Administrator::with_role(&node, "admin").await;
    let key = json!({ "name": "Helpdesk", "type": "secret", "scopes": ["users:impersonate"] });
    let key = node.manage(Method::POST, "/api-keys", key).await.expect_ok(201);
    let by_key = || node.api.request(Method::POST, &links).header("X-API-Key", key.text_of("key"));
    let settings =
        [false, true].map(|on| json!({ "settings": { "impersonation": { "enabled": on } } }));
    let scopes = ["users:write", "users:impersonate"].map(|scope| json!({ "scopes": [scope] }));
    let roles = ["support", "admin"]
        .map(|role| json!({ "grants": [{ "role": role, "tenantId": "default" }] }));
    for (request, path, changes) in [
        (by_key(), "/tenant".to_owned(), settings),
        (by_key(), format!("/api-keys/{}", key.text_of("id")), scopes),
        (admin.request(Method::POST, &links), admin.path(), roles),
    ] {
        let (_, session) = node.impersonate(&link(request.try_clone().unwrap()).await).await;
        let mut waiting = Visitor::open(&node, &link(request).await).await;
        for change in changes {
            node.manage(Method::PATCH, &path, change).await.expect_ok(200);
            session.expect_revoked().await;
        }
        waiting.submit("/ui/impersonate", &[]).await;
        assert_eq!(waiting.page.status, 401, "{path}");
    }
}

#[tokio::test]
async fn an_organization_refuses_an_impersonation_or_learns_of_it() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let owner = node.register("owner").await;
    let acme = owner.session.creates_organization("Acme").await;
    node.adds_member(&acme, &alice, "member").await;
    node.configure(json!({ "login": { "mfa": "required" } })).await;
    let organization = format!("/organizations/{acme}");
    for allows in [false, true] {
        let rules =
            json!({ "allowImpersonation": allows, "mfaRequired": true, "ssoRequired": true });
        node.manage(Method::PATCH, &organization, json!({ "settings": rules }))
            .await
            .expect_ok(200);
        let (_, session) = node.impersonate(&node.impersonation_link(&alice).await).await;
        assert_eq!(part(&session.refresh_tokens().await.access_token, 1)["org"] == acme, allows);
        let switched = session.post(&format!("{organization}/switch"), json!({})).await;
        for response in [session.get(&organization).await, switched] {
            assert_eq!(response.code(), if allows { "" } else { DENIED });
        }
        let log = node.server(Method::POST, "/audit/events").header("X-Organization-ID", &acme);
        let log = answer(log.json(&json!({}))).await.expect_ok(200).text;
        assert_eq!(log.contains("user.impersonation_started"), allows);
        assert!(!log.contains("Ticket 4711"), "the reason is not for the organization of a guest");
    }
}

#[tokio::test]
async fn a_client_accepts_an_impersonation_only_by_its_rule_and_gains_nothing_lasting() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut browser, session) = node.impersonate(&node.impersonation_link(&alice).await).await;
    let grants = ["authorization_code", "refresh_token", DEVICE_GRANT];
    let client = OAuthClient::create(&node, json!({ "grantTypes": grants })).await;
    let change = async |body: Value| {
        node.manage(Method::PATCH, &format!("/clients/{}", client.id), body).await.expect_ok(200)
    };
    let authorize = format!(
        "{}?client_id={}&redirect_uri={CALLBACK}&response_type=code",
        path("authorize"),
        client.id
    );
    browser.go_to(&authorize).await;
    browser.expect_text("does not accept impersonated sessions");

    change(json!({ "access": { "impersonation": true, "mfa": "required" } })).await;
    let first = client.tokens(&mut browser, "openid offline_access").await;
    let tokens = client.refresh(first.member("refresh_token")).await;
    assert_eq!(tokens.member("scope"), "openid");
    let own = part(&session.access_token, 1);
    let token = tokens.member("access_token");
    let described = client.post("introspect", &[("token", token)]).await.body;
    for claims in [part(token, 1), part(first.member("id_token"), 1), described] {
        assert_eq!(claims["act"], own["act"]);
        assert!(claims["exp"].as_u64() <= own["exp"].as_u64(), "{claims}");
    }

    change(json!({ "firstParty": false })).await;
    let device = client.post("device_authorization", &[("scope", "openid")]).await;
    for page in [authorize, format!("{}?user_code={}", path("device"), device.member("user_code"))]
    {
        browser.go_to(&page).await;
        browser.submit("/ui/authorize", &[("decision", "allow")]).await;
        assert_eq!(browser.page.status, 403, "{page}");
    }
    assert!(client.is_active(token).await);
    change(json!({ "access": { "impersonation": false } })).await;
    assert!(!client.is_active(token).await);
}

#[tokio::test]
async fn an_organization_that_refuses_an_impersonation_opens_no_client_for_it() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let acme = alice.session.creates_organization("Acme").await;
    let (mut browser, _) = node.impersonate(&node.impersonation_link(&alice).await).await;
    let access = json!({ "impersonation": true, "allow": { "organizationIds": [acme] } });
    let client = OAuthClient::create(&node, json!({ "access": access })).await;
    let tokens = client.tokens(&mut browser, "openid").await;
    assert!(client.is_active(tokens.member("access_token")).await);
    let rules = json!({ "settings": { "allowImpersonation": false } });
    node.manage(Method::PATCH, &format!("/organizations/{acme}"), rules).await.expect_ok(200);
    assert!(!client.is_active(tokens.member("access_token")).await);
}

#[tokio::test]
async fn an_impersonation_does_not_use_up_the_budget_of_its_user() {
    let node = Node::with("limits.account_changes", "1/day").start().await;
    node.configure(json!({ "impersonation": { "enabled": true } })).await;
    let ada = node.register("ada").await;
    let client = OAuthClient::create(&node, json!({ "access": { "impersonation": true } })).await;
    let (impersonated, _) = node.impersonate(&node.impersonation_link(&ada).await).await;
    for (mut browser, logins) in [(impersonated, 100), (node.signed_in(&ada).await, 1)] {
        for _ in 0..logins {
            client.tokens(&mut browser, "openid").await;
        }
    }
}
