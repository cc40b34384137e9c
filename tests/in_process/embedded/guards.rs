//! Guards and extractors, for requests with a token, a cookie or an access key.

use std::net::SocketAddr;

use axum::Extension;
use axum::extract::ConnectInfo;
use janua::Builder;
use janua::api::{Method, NewEvent, NewRole, OrganizationChanges, RoleChanges, Value, json};

use super::product::{ORIGIN, Product, outcome, router, send};
use super::{Application, CLIENT};

#[tokio::test]
async fn a_guard_follows_each_change_of_a_members_rights_at_once() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let expect = async |path, expected: &str| {
        // The second response comes from the cache.
        for _ in 0..2 {
            assert_eq!(outcome(&product.get(&ada, path).await), expected);
        }
    };
    expect("/profile", "none").await;
    expect("/projects", "insufficient_permissions").await;
    let acme = product.organization("Acme", &ada, "viewer").await;
    let members = product.backend.members(&acme);
    let roles = product.backend.roles();
    expect("/profile", "Acme").await;
    expect("/projects", "insufficient_permissions").await;
    roles
        .create(NewRole::named("Editor").key("editor").permissions(&["projects:*"]))
        .await
        .unwrap();
    members.add_role(&ada.id, "editor").await.unwrap();
    expect("/projects", "Acme").await;
    let session = product.janua.sessions().check_token(&ada.access_token, CLIENT).await.unwrap();
    assert_eq!(session.roles(), ["viewer", "editor"]);
    assert!(session.has("projects:write") && !session.has("projects:*") && !session.has(""));
    roles.update("editor", RoleChanges::default().permissions(&[])).await.unwrap();
    expect("/projects", "insufficient_permissions").await;
    members.set_role(&ada.id, "member").await.unwrap();
    expect("/projects", "Acme").await;
    members.remove(&ada.id).await.unwrap();
    expect("/projects", "insufficient_permissions").await;
    expect("/profile", "none").await;
    product.backend.sessions(&ada.id).revoke_all().await.unwrap();
    expect("/profile", "invalid_token").await;
    expect("/", "anonymous").await;
}

#[tokio::test]
async fn no_other_organization_replaces_one_that_has_removed_the_user() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let acme = product.organization("Acme", &ada, "member").await;
    assert_eq!(outcome(&product.get(&ada, "/projects").await), "Acme");
    let rival = product.organization("Rival", &ada, "owner").await;
    let named = [("authorization", &*ada.authorization()), ("x-organization-id", &rival)];
    assert_eq!(outcome(&product.send(Method::GET, "/projects", &named).await), "Acme");
    product.backend.members(&acme).remove(&ada.id).await.unwrap();
    assert_eq!(outcome(&product.get(&ada, "/profile").await), "none");
    assert!(product.get(&ada, "/projects").await.text.contains("Choose an organization first"));
    let session = product.janua.sessions().check_token(&ada.access_token, CLIENT).await.unwrap();
    let log = session.client().audit_log().all().await;
    assert_eq!(log.unwrap_err().code(), "organization_not_found");
    ada.client().organizations().switch(&rival).await.unwrap();
    assert_eq!(outcome(&product.get(&ada, "/projects").await), "Rival");
    let session = product.janua.sessions().check_token(&ada.access_token, CLIENT).await.unwrap();
    let log = || session.client().audit_log();
    let third = product.organization("Third", &ada, "admin").await;
    assert!(!log().all().await.unwrap().is_empty());
    assert!(!log().organization(&third).all().await.unwrap().is_empty());
}

#[tokio::test]
async fn an_organization_counts_only_once_its_selection_is_stored() {
    let limits =
        |builder: Builder| builder.set("limits.account_changes", "1/day").set("limits.api", 0);
    let product = Product::with(limits).await;
    let ada = product.user("ada").await;
    let other_device = product.user("ada").await;
    let acme = product.organization("Acme", &ada, "member").await;
    let rival = product.organization("Rival", &ada, "member").await;
    let organizations = other_device.client().organizations();
    for id in [&acme, &rival].into_iter().cycle() {
        if let Err(error) = organizations.switch(id).await {
            assert_eq!(error.status(), 429, "{error}");
            break;
        }
    }
    product.backend.members(&rival).remove(&ada.id).await.unwrap();
    assert_eq!(outcome(&product.get(&ada, "/profile").await), "none");
}

#[tokio::test]
async fn a_logout_ends_a_session_that_a_rule_rejects() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let browser = product.signed_in(&ada, "/profile").await;
    let cookie = format!("janua-session={}", browser.cookie("janua-session").unwrap());
    let cookie = ("cookie", &*cookie);
    let token = ("authorization", &*ada.authorization());
    let log_out = async |headers: &[_]| product.send(Method::POST, "/auth/logout", headers).await;
    let count = async || product.backend.sessions(&ada.id).list().all().await.unwrap().len();
    assert_eq!(log_out(&[cookie, ("authorization", "Bearer wrong")]).await.status, 401);
    assert_eq!(count().await, 2);
    product.configure(json!({ "login": { "mfa": "required" } })).await;
    assert_eq!(outcome(&product.get(&ada, "/profile").await), "invalid_token");
    assert!(!log_out(&[cookie, token]).await.expect_http(303).headers.contains_key("set-cookie"));
    assert_eq!(count().await, 1);
    assert!(log_out(&[cookie]).await.expect_http(303).headers.contains_key("set-cookie"));
    assert_eq!(count().await, 0);
}

#[tokio::test]
async fn the_rules_of_the_organization_apply_with_the_clients_address() {
    let product =
        Product::with(|builder| builder.trusted_proxies(["10.1.0.0/16", "10.0.0.1"])).await;
    let ada = product.user("ada").await;
    let acme = product.organization("Acme", &ada, "member").await;
    let change =
        async |changes| product.backend.organizations().update(&acme, changes).await.unwrap();
    change(OrganizationChanges::default().allowed_ip_ranges(&["203.0.113.0/24"])).await;
    for (peer, forwarded, expected) in [
        ("203.0.113.7:1", "", "Acme"),
        ("10.0.0.1:1", "203.0.113.7", "Acme"),
        ("10.0.0.1:1", "203.0.113.7, 198.51.100.1", "ip_not_allowed"),
        ("198.51.100.1:1", "203.0.113.7", "ip_not_allowed"),
    ] {
        let app =
            product.app.clone().layer(Extension(ConnectInfo::<SocketAddr>(peer.parse().unwrap())));
        let headers = [("authorization", &*ada.authorization()), ("x-forwarded-for", forwarded)];
        assert_eq!(
            outcome(&send(&app, Method::GET, "/projects", &headers).await),
            expected,
            "{peer}"
        );
    }
    change(OrganizationChanges::default().allowed_ip_ranges(&[]).mfa_required(true)).await;
    assert_eq!(outcome(&product.get(&ada, "/projects").await), "mfa_required");
    assert_eq!(outcome(&product.get(&ada, "/profile").await), "none");
}

#[tokio::test]
async fn only_a_page_is_redirected_to_the_login() {
    let product = Product::start().await;
    let page = ("accept", "text/html");
    let response = product.send(Method::GET, "/nested/page?tab=2", &[page]).await;
    let target = "http%3A%2F%2Fapp.example%2Fnested%2Fpage%3Ftab%3D2";
    let expected = format!("{ORIGIN}/id/ui/sign-in?tenant=default&return_to={target}");
    assert_eq!((response.status, response.header("location")), (303, &*expected));
    for (method, header) in [
        (Method::GET, ("accept", "application/json")),
        (Method::POST, page),
        (Method::GET, ("sec-fetch-dest", "iframe")),
    ] {
        let response = product.send(method, "/projects", &[header, page]).await;
        assert_eq!((response.status, response.header("cache-control")), (401, "private, no-store"));
    }
}

#[tokio::test]
async fn another_origin_changes_nothing_with_the_cookie() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    product.organization("Acme", &ada, "member").await;
    let browser = product.signed_in(&ada, "/projects").await;
    let cookie = format!("janua-session={}", browser.cookie("janua-session").unwrap());
    let send = async |method: &Method, path, headers: &[(&str, &str)]| {
        product.send(method.clone(), path, &[&[("cookie", &*cookie)], headers].concat()).await
    };
    let blog = ("origin", "http://blog.app.example");
    for (method, headers) in [
        (Method::POST, &[blog, ("sec-fetch-site", "same-site")][..]),
        (Method::POST, &[blog]),
        (Method::POST, &[("origin", "https://app.example")]),
        (Method::POST, &[("sec-fetch-site", "cross-site"), ("sec-fetch-mode", "navigate")]),
        (Method::DELETE, &[("origin", "null")]),
        (Method::GET, &[blog, ("upgrade", "websocket")]),
        (Method::POST, &[blog, ("authorization", "Basic YTpi")]),
    ] {
        assert_eq!(outcome(&send(&method, "/projects", headers).await), "cross_origin_request");
        assert_eq!(outcome(&send(&method, "/", headers).await), "anonymous");
    }
    for path in ["/auth/logout", "/auth/switch?organizationId=org_1"] {
        assert_eq!(outcome(&send(&Method::POST, path, &[blog]).await), "cross_origin_request");
    }
    for own in
        [("origin", ORIGIN), ("sec-fetch-site", "same-origin"), ("authorization", "Basic YTpi")]
    {
        let response = send(&Method::POST, "/projects", &[own]).await;
        assert_eq!(
            (outcome(&response), response.header("cache-control")),
            ("Acme", "private, no-store")
        );
    }
}

#[tokio::test]
async fn an_access_key_passes_only_the_guards_that_name_its_permissions() {
    let product = Product::with(|builder| builder.set("limits.access_keys", "30/hour")).await;
    product.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let ada = product.user("ada").await;
    let acme = product.organization("Acme", &ada, "member").await;
    let create = async |body: Value| {
        let call = ada.client().call(Method::POST, "/users/me/access-keys").json(&body);
        format!("Bearer {}", call.send::<Value>().await.unwrap()["key"].as_str().unwrap())
    };
    let with =
        |permissions| json!({ "name": "CI", "organizationId": acme, "permissions": permissions });
    let full = create(with(json!(["projects:write", "members:read"]))).await;
    let narrow = create(with(json!(["projects:write"]))).await;
    let personal = create(json!({ "name": "Script" })).await;
    let get =
        async |key: &str, path| product.send(Method::GET, path, &[("authorization", key)]).await;
    let refused = "insufficient_permissions";
    for (key, path, expected) in [
        (&*full, "/export", &*acme),
        (&narrow, "/export", refused),
        (&personal, "/export", refused),
        (&personal, "/personal", "none"),
        (&full, "/personal", refused),
        (&full, "/open", refused),
        (&full, "/profile", refused),
        (&full, "/projects", refused),
        (&full, "/", "anonymous"),
        ("Bearer jak_1_wrong", "/export", "invalid_token"),
    ] {
        assert_eq!(outcome(&get(key, path).await), expected, "{path}");
    }
    let response = get(&full, "/export").await;
    assert_eq!(response.header("cache-control"), "private, no-store");
    assert!(!response.headers.contains_key("cdn-cache-control"));
    for _ in 0..30 {
        get(&personal, "/personal").await;
    }
    let limited = get(&personal, "/personal").await;
    assert_eq!((limited.status, limited.headers.contains_key("retry-after")), (429, true));
    product.backend.members(&acme).remove(&ada.id).await.unwrap();
    assert_eq!(outcome(&get(&full, "/export").await), "invalid_token");
}

#[tokio::test]
async fn a_refusal_is_a_page_for_a_person() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    product.organization("Acme", &ada, "viewer").await;
    let mut browser = product.signed_in(&ada, "/projects").await;
    assert_eq!(browser.page.status, 403);
    browser.expect_heading("No access");
    browser.expect_text("You need the permission projects:write.</p>");
    browser.expect_text("Ask an administrator of Acme for access.");
    browser.expect_text("Signed in as ada@example.com in Acme");
    browser.browse(ORIGIN, "/billing").await;
    browser.expect_heading("Sorry");
}

#[tokio::test]
async fn each_mistake_of_the_developer_closes_the_route_and_names_its_remedy() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    product.organization("Acme", &ada, "owner").await;
    let undefined = product.get(&ada, "/undefined").await.expect_http(403);
    assert!(undefined.text.contains("has not defined it"), "{}", undefined.text);
    let unguarded = product.get(&ada, "/unguarded").await.expect_http(500);
    assert!(unguarded.text.contains("janua.require_login()"), "{}", unguarded.text);
    let application = Application::start().await;
    let without_address = send(&router(&application.node), Method::GET, "/", &[]).await;
    assert!(without_address.expect_http(500).text.contains("into_make_service_with_connect_info"));
    for malformed in ["", "projects write", "projects:*"] {
        let sessions = std::panic::AssertUnwindSafe(product.janua.sessions());
        assert!(
            std::panic::catch_unwind(move || (*sessions).require(malformed).and("a:b")).is_err()
        );
    }
}

#[tokio::test]
async fn an_outage_is_a_503_and_signs_nobody_out() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    product.janua.shutdown().await.unwrap();
    for path in ["/", "/profile", "/projects", "/auth/session"] {
        let response = product.get(&ada, path).await;
        assert_eq!(
            (outcome(&response), response.header("retry-after")),
            ("service_unavailable", "5")
        );
    }
    assert_eq!(outcome(&product.send(Method::GET, "/", &[]).await), "anonymous");
}

#[tokio::test]
async fn a_visitor_pays_for_recorded_events_from_a_separate_budget() {
    let product = Product::with(|it: Builder| it.set("limits.account_changes", "3/day")).await;
    let [ada, bob] = [product.user("ada").await, product.user("bob").await];
    let acme = product.organization("Acme", &ada, "viewer").await;
    product.backend.members(&acme).add(&bob.id, "viewer").await.unwrap();
    let event = || NewEvent::of_type("report.viewed");
    let record = async |token: &str| {
        let sessions = product.janua.sessions();
        sessions.check_token(token, CLIENT).await.unwrap().record_event(event()).await
    };
    for user in [&ada, &bob] {
        user.client().organizations().switch(&acme).await.unwrap();
    }
    for _ in 0..3 {
        record(&ada.access_token).await.unwrap();
    }
    assert_eq!(record(&ada.access_token).await.unwrap_err().code(), "rate_limit_exceeded");

    record(&bob.access_token).await.unwrap();
    let rename = ada.client().call(Method::PUT, "/users/me").json(&json!({ "firstName": "Ada" }));
    rename.send::<Value>().await.unwrap();
    for _ in 0..4 {
        product.backend.record_events(&acme, &[event()]).await.unwrap();
    }
}
