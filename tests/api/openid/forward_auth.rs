//! Forward authentication, as a proxy uses it. `tests/long/proxies` runs real ones.

use janua_tests::node::answer;
use janua_tests::oauth_client::{ISSUER, form, part};
use janua_tests::proxied_site::{NAVIGATE, ORIGIN, ProxiedSite, cookie_of};
use janua_tests::{Node, Response, User, wait};
use reqwest::Method;
use serde_json::{Value, json};

/// Creates a group with one member. Returns its id.
async fn group_of(node: &Node, name: &str, user: &User) -> String {
    let id = node.manage(Method::POST, "/groups", json!({ "name": name })).await.text_of("id");
    node.manage(Method::PUT, &format!("/groups/{id}/members/{}", user.id), Value::Null).await;
    id
}

async fn change(node: &Node, site: &ProxiedSite, fields: Value) -> Response {
    node.manage(Method::PATCH, &format!("/clients/{}", site.client_id), fields).await
}

#[tokio::test]
async fn only_the_cookie_of_a_completed_login_passes_in_both_dialects() {
    let node = Node::prepare().start().await;
    let mut browser = node.signed_in(&node.register("ada").await).await;
    for (dialect, redirect) in [("", 302), ("/nginx", 401)] {
        let mut site = ProxiedSite::create(&node, json!({})).await;
        site.path += dialect;
        for (headers, is_navigation) in [
            (&[NAVIGATE][..], true),
            (&[("Accept", "text/html")], true),
            (&[("Accept", "text/html"), ("Sec-Fetch-Mode", "cors")], false),
            (&[("Accept", "text/html"), ("Sec-Fetch-Mode", "same-origin")], true),
            (&[("Accept", "*/*"), ("Sec-Fetch-Mode", "same-origin")], false),
            (&[NAVIGATE, ("X-Forwarded-Method", "POST")], false),
            (&[("Sec-Fetch-Dest", "image")], false),
        ] {
            let status = if is_navigation { redirect } else { 401 };
            let response = site.check("/", "", headers).await.expect_http(status);
            assert_eq!(response.header("location").starts_with(ISSUER), is_navigation);
            assert_eq!(response.header("set-cookie").starts_with("__Host-"), is_navigation);
        }
        for method in [Method::OPTIONS, Method::HEAD, Method::POST] {
            answer(node.api.request(method, &site.path)).await.expect_http(401);
        }

        let [_, binding] = site.authorize(&mut browser, "/", "").await;
        let [_, foreign] = site.authorize(&mut browser, "/", "").await;
        let long = format!("/a?{}", "x".repeat(5000));
        let mut cookie = String::new();
        let longest = &long[..1200];
        for (uri, page) in
            [("/a?b=%2F", "/a?b=%2F"), ("@evil.example", "/"), (longest, longest), (&*long, "/a")]
        {
            let [callback, same] = site.authorize(&mut browser, uri, &binding).await;
            assert_eq!(same, binding);
            site.check(&callback, "", &[]).await.expect_http(403);
            assert_eq!(site.check(&callback, &foreign, &[]).await.header("set-cookie"), "");
            let back = site.check(&callback, &binding, &[]).await.expect_http(redirect);
            assert_eq!(back.header("location"), format!("{ORIGIN}{page}"));
            cookie = cookie_of(&back);
        }
        let ignored = [
            ("X-Tenant-ID", "other"),
            ("X-API-Key", "jsk_x"),
            ("Authorization", "Bearer jop_x"),
            ("Origin", "https://evil.example"),
            ("X-Janua-Client", "other"),
            ("Other_Header", "x"),
        ];
        let passed = site.check("/", &format!("a=é; {cookie}"), &ignored).await.expect_http(200);
        for name in ["remote-username", "remote-email", "remote-groups"] {
            assert_eq!(passed.headers[name], "", "the address is not verified");
        }
        site.check("/.janua/callback", &cookie, &[]).await.expect_http(403);
        let other = ProxiedSite::create(&node, json!({})).await;
        let renamed = cookie.replace(&site.client_id, &other.client_id);
        other.check("/", &renamed, &[]).await.expect_http(401);
        let token = format!("ort{}", cookie.split_once("=fwd").expect("a cookie").1);
        let refresh = [
            ("grant_type", "refresh_token"),
            ("client_id", &*site.client_id),
            ("refresh_token", &*token),
        ];
        answer(form(&node.api, "token", &refresh)).await.expect_oauth_error(400, "invalid_grant");

        let left = site.check("/.janua/logout", &cookie, &[]).await.expect_http(redirect);
        assert!(left.header("location").starts_with(&format!("{ISSUER}/oauth/logout")));
        assert!(cookie_of(&left).ends_with('='));
        site.check("/", &cookie, &[]).await.expect_http(401);
    }
    ProxiedSite::of(&node, "unknown").check("/", "", &[]).await.expect_http(404);
}

#[tokio::test]
async fn identity_headers_are_validated_encoded_and_bounded() {
    let node = Node::prepare().start().await;
    let ada = node.register_verified("ada").await;
    let name = json!({ "firstName": "Zoë", "lastName": "100%" });
    ada.session.put("/users/me", name).await.expect_ok(200);
    for name in ["admins", "a,b"] {
        group_of(&node, name, &ada).await;
    }
    let headers = json!({
        "X-Role": "'admins' in user.groups ? 'admin' : 'user'",
        "X-Failed": "user.appMetadata.plan",
        "X-List": r"['a\r\nb', 'c,d']",
    });
    let site = ProxiedSite::create(&node, json!({ "forwardAuth": { "headers": headers } })).await;
    let cookie = site.log_in(&mut node.signed_in(&ada).await).await;
    let passed = site.check("/", &cookie, &[]).await.expect_http(200);
    for (name, value) in [
        ("remote-user", &*ada.id),
        ("remote-username", &*ada.email),
        ("remote-email", &*ada.email),
        ("remote-name", "Zo%C3%AB 100%25"),
        ("remote-groups", "admins,a%2Cb"),
        ("x-role", "admin"),
        ("x-failed", ""),
        ("x-list", "a%0D%0Ab,c%2Cd"),
    ] {
        assert_eq!(passed.headers[name], value);
        site.check("/", &cookie, &[(&*name.replace('-', "_"), "x")]).await.expect_http(400);
    }
    for number in 0..8 {
        group_of(&node, &format!("{number}{}!", "é".repeat(60)), &ada).await;
    }
    site.check("/", &cookie, &[]).await.expect_error(403, "identity_too_large");
    let filter = json!([{ "name": "groups", "value": "user.groups.filter(g, g == 'admins')" }]);
    change(&node, &site, json!({ "claims": filter })).await.expect_ok(200);
    assert_eq!(site.check("/", &cookie, &[]).await.header("remote-groups"), "admins");

    for invalid in [
        json!({ "origin": "http://wiki.example" }),
        json!({ "origin": "https://wiki.example/a" }),
        json!({ "origin": "https://*.example" }),
        json!({ "publicPaths": ["/"] }),
        json!({ "headers": { "Remote-User": "'a'" } }),
        json!({ "headers": { "X-A_B": "'a'" } }),
        json!({ "headers": { "X-Accel-Redirect": "'a'" } }),
        json!({ "headers": { "X-Tenant-ID": "'a'" } }),
        json!({ "headers": { "X-A": "'a'", "x-a": "'b'" } }),
        json!({ "headers": { "X-A": "user.metadata.role" } }),
    ] {
        change(&node, &site, json!({ "forwardAuth": invalid })).await.expect_http(400);
    }
    change(&node, &site, json!({ "firstParty": false })).await.expect_http(400);
}

#[tokio::test]
async fn a_header_arrives_whole_or_the_request_is_refused_with_its_name() {
    let node = Node::start().await;
    let ada = node.register_verified("ada").await;
    let name = "語".repeat(40);
    ada.session
        .put("/users/me", json!({ "firstName": name, "lastName": name }))
        .await
        .expect_ok(200);
    let site = ProxiedSite::create(&node, json!({})).await;
    let cookie = site.log_in(&mut node.signed_in(&ada).await).await;
    let expect_refusal = async |header: &str| {
        for accepted in ["application/json", "text/html"] {
            let refused = site.check("/", &cookie, &[("Accept", accepted)]).await.expect_http(403);
            assert!(refused.text.contains(&format!("The header {header} is")), "{}", refused.text);
        }
    };
    let mut names = Vec::new();
    for (count, fits) in [(30, true), (71, false), (110, false)] {
        for number in names.len()..count {
            names.push(format!("{number:040}"));
            group_of(&node, &names[number], &ada).await;
        }
        if fits {
            let passed = site.check("/", &cookie, &[]).await.expect_http(200);
            assert_eq!(passed.header("remote-groups"), names.join(","));
            assert_eq!(passed.header("remote-name").len(), 2 * 40 * 9 + 1);
        } else {
            expect_refusal("remote-groups").await;
        }
    }

    change(&node, &site, json!({ "deniedScopes": ["groups"] })).await.expect_ok(200);
    assert_eq!(site.check("/", &cookie, &[]).await.expect_http(200).headers["remote-groups"], "");
    let own = json!({ "forwardAuth": { "headers": { "X-Teams": "user.groups" } } });
    change(&node, &site, own).await.expect_ok(200);
    expect_refusal("x-teams").await;
    let claims = json!([{ "name": "groups", "value": "user.groups" }]);
    change(&node, &site, json!({ "claims": claims, "forwardAuth": { "headers": {} } }))
        .await
        .expect_ok(200);
    expect_refusal("remote-groups").await;
}

#[tokio::test]
async fn a_visitor_sends_no_identity_header_in_any_spelling() {
    let node = Node::prepare().start().await;
    let fields = json!({ "forwardAuth": { "headers": { "X-Role": "null" } } });
    let site = ProxiedSite::create(&node, fields).await;
    let cookie = site.log_in(&mut node.signed_in(&node.register("ada").await).await).await;
    for name in ["Remote-Groups", "REMOTE-USER", "Remote.Email", "X-Role", "x_role"] {
        site.check("/", &cookie, &[]).await.expect_http(200);
        site.check("/", &cookie, &[(name, "admins")]).await.expect_http(400);
    }
    site.check("/", &cookie, &[("Remote-Addr", "a"), ("X-Roles", "a")]).await.expect_http(200);
}

#[tokio::test]
async fn a_denial_ends_the_cookie_and_only_a_trusted_proxy_names_the_address() {
    for (proxies, outside, afterwards) in [("127.0.0.1/32", 403, 401), ("10.0.0.0/8", 200, 200)] {
        let setup = Node::with("http.trusted_proxies", proxies).with("limits.oauth", "20/hour");
        let node = setup.start().await;
        let ada = node.register_verified("ada").await;
        let group = group_of(&node, "staff", &ada).await;
        let mut browser = node.signed_in(&ada).await;
        let access =
            json!({ "allow": { "groupIds": [group] }, "allowedIpRanges": ["127.0.0.0/8"] });
        let site = ProxiedSite::create(&node, json!({ "access": access })).await;
        let cookie = site.log_in(&mut browser).await;
        for (address, status) in
            [("127.0.0.9", 200), ("192.0.2.1", outside), ("127.0.0.9", afterwards)]
        {
            site.check("/", &cookie, &[("X-Forwarded-For", address)]).await.expect_http(status);
        }
        let cookie = site.log_in(&mut browser).await;
        for (method, status) in [(Method::DELETE, 403), (Method::PUT, 401)] {
            node.manage(method, &format!("/groups/{group}/members/{}", ada.id), Value::Null).await;
            site.check("/", &cookie, &[]).await.expect_http(status);
        }
        let cookie = site.log_in(&mut browser).await;
        while site.check("/", &cookie, &[]).await.status == 200 {}
        site.check("/", &cookie, &[]).await.expect_http(429);
        site.check("/.janua/logout", &cookie, &[]).await.expect_http(302);
    }
}

#[tokio::test]
async fn a_header_names_the_actor_of_an_impersonation() {
    let node = Node::prepare().start().await;
    let ada = node.register("ada").await;
    let site = ProxiedSite::create(&node, json!({ "access": { "impersonation": true } })).await;
    let (impersonated, session) = node.impersonate(&node.impersonation_link(&ada).await).await;
    let claims = part(&session.access_token, 1);
    let key = claims["act"]["sub"].as_str().expect("an actor");
    for (mut browser, actor) in [(impersonated, key), (node.signed_in(&ada).await, "")] {
        let cookie = site.log_in(&mut browser).await;
        let passed = site.check("/", &cookie, &[]).await.expect_http(200);
        assert_eq!(passed.header("remote-user"), ada.id);
        assert_eq!(passed.headers["remote-impersonator"], actor);
        site.check("/", &cookie, &[("Remote-Impersonator", "operator")]).await.expect_http(400);
    }
}

#[tokio::test]
async fn checks_extend_a_sliding_session() {
    let node = Node::prepare().start().await;
    let ada = node.register("ada").await;
    let site = ProxiedSite::create(&node, json!({})).await;
    node.configure(json!({ "tokens": { "sessionTtl": 30, "slidingSession": true } })).await;
    let cookie = site.log_in(&mut node.signed_in(&ada).await).await;
    let expiries = async || {
        let listed = ada.session.get("/sessions").await;
        let sessions = listed.data()["sessions"].as_array().into_iter().flatten();
        sessions.map(|session| session["expiresAt"].clone()).collect::<Vec<_>>()
    };
    let before = expiries().await;
    wait::until("the session is extended", async || {
        site.check("/", &cookie, &[]).await.expect_http(200);
        (expiries().await != before).then_some(())
    })
    .await;
}

#[tokio::test]
async fn only_the_settings_of_the_client_give_its_headers_an_organization() {
    let node = Node::prepare().start().await;
    let ada = node.register_verified("ada").await;
    ada.session.creates_organization("Acme").await;
    let forward = json!({ "headers": { "X-Role": "member.roles" } });
    let fields = json!({ "forwardAuth": forward, "defaultScopes": ["organization"] });
    let site = ProxiedSite::create(&node, fields).await;
    let cookie = site.log_in(&mut node.signed_in(&ada).await).await;
    assert_eq!(site.check("/", &cookie, &[]).await.header("x-role"), "owner");
    change(&node, &site, json!({ "defaultScopes": [] })).await.expect_ok(200);
    assert_eq!(site.check("/", &cookie, &[]).await.header("x-role"), "");
}

#[tokio::test]
async fn an_organization_adds_groups_only_at_its_own_client_and_without_spaces() {
    let node = Node::prepare().start().await;
    let ada = node.register_verified("ada").await;
    let own = ada.session.creates_organization("Own").await;
    let role = json!({ "name": "x admins", "permissions": ["content:read"] });
    let role = ada.session.post("/roles", role).await.expect_ok(201).text_of("id");
    ada.session.post(&format!("/roles/{role}/members"), json!({ "userId": ada.id })).await;
    group_of(&node, "Wiki staff", &ada).await;
    let mut browser = node.signed_in(&ada).await;
    for (fields, groups) in [
        (json!({}), "Wiki staff"),
        (json!({ "defaultScopes": ["organization"] }), "Wiki staff"),
        (json!({ "organizationId": own }), "owner,x%20admins"),
    ] {
        let site = ProxiedSite::create(&node, fields).await;
        let cookie = site.log_in(&mut browser).await;
        assert_eq!(site.check("/", &cookie, &[]).await.header("remote-groups"), groups);
    }
}

#[tokio::test]
async fn an_ended_cookie_does_not_use_up_the_limit_of_its_user() {
    let node = Node::with("limits.oauth", "20/hour").start().await;
    let ada = node.register("ada").await;
    let site = ProxiedSite::create(&node, json!({})).await;
    let ended = site.log_in(&mut node.signed_in(&ada).await).await;
    ada.session.delete("/sessions").await.expect_ok(200);
    let cookie = site.log_in(&mut node.signed_in(&ada).await).await;
    for _ in 0..25 {
        site.check("/.janua/callback", &ended, &[]).await;
    }
    site.check("/", &cookie, &[]).await.expect_http(200);
}

#[tokio::test]
async fn a_script_passes_with_a_personal_access_key_if_the_client_accepts_one() {
    let node = Node::start().await;
    let enable = async |is_enabled: bool| {
        let settings = json!({ "settings": { "accessKeys": { "enabled": is_enabled } } });
        node.manage(Method::PATCH, "/tenant", settings).await.expect_ok(200);
    };
    enable(true).await;
    let ada = node.register("ada").await;
    node.manage(Method::PATCH, &format!("/users/{}", ada.id), json!({ "emailVerified": true }))
        .await;
    let staff = group_of(&node, "team:dev", &ada).await;
    let key = ada.session.post("/users/me/access-keys", json!({ "name": "Script" })).await;
    let path = format!("/users/{}/access-keys/{}", ada.id, key.text_of("id"));
    let key = key.text_of("key");
    let site = ProxiedSite::create(&node, json!({})).await;
    let call =
        async |key: &str| site.check("/", "", &[("Authorization", &format!("Bearer {key}"))]).await;
    call(&key).await.expect_http(401);
    change(&node, &site, json!({ "forwardAuth": { "accessKeys": true } })).await.expect_ok(200);
    let passed = call(&key).await.expect_http(200);
    assert_eq!(
        (passed.header("remote-user"), passed.header("remote-groups")),
        (&*ada.id, "team:dev")
    );
    // The application would not see that this key is limited to an organization.
    let acme = ada.session.post("/organizations", json!({ "name": "Acme", "slug": "acme" })).await;
    let limited = json!({ "name": "Report", "organizationId": acme.text_of("id"), "permissions": ["members:read"] });
    let limited = ada.session.post("/users/me/access-keys", limited).await.expect_ok(201);
    call(&limited.text_of("key")).await.expect_http(403);
    call(&format!("{key}0")).await.expect_http(401);
    site.check("/", "", &[("X-Janua-Access-Key", &key)]).await.expect_http(401);
    for (access, status) in [
        (json!({ "allow": { "groupIds": [] } }), 403),
        (json!({ "allow": { "groupIds": [staff] }, "mfa": "required" }), 403),
        (json!({ "mfa": "optional" }), 200),
    ] {
        change(&node, &site, json!({ "access": access })).await.expect_ok(200);
        call(&key).await.expect_http(status);
    }
    enable(false).await;
    call(&key).await.expect_http(401);
    enable(true).await;
    node.manage(Method::DELETE, &path, Value::Null).await.expect_ok(200);
    call(&key).await.expect_http(401);
}

#[tokio::test]
async fn the_header_of_a_denied_scope_is_empty() {
    let node = Node::start().await;
    let ada = node.register("ada").await;
    let site = ProxiedSite::create(&node, json!({})).await;
    let profile = json!({ "emailVerified": true, "firstName": "Ada" });
    node.manage(Method::PATCH, &format!("/users/{}", ada.id), profile).await.expect_ok(200);
    group_of(&node, "staff", &ada).await;
    let cookie = site.log_in(&mut node.signed_in(&ada).await).await;
    let headers =
        [("email", "remote-email"), ("profile", "remote-name"), ("groups", "remote-groups")];
    for (denied, _) in headers {
        change(&node, &site, json!({ "deniedScopes": [denied] })).await.expect_ok(200);
        let passed = site.check("/", &cookie, &[]).await.expect_http(200);
        for (scope, name) in headers {
            assert_eq!(passed.header(name).is_empty(), scope == denied, "{denied}: {name}");
        }
    }
}
