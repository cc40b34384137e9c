//! Logins of a directory's users, and the routes that their accounts reject.

use std::time::Duration;

use futures::future::join_all;
use janua_tests::issuer::{Issuer, PAGE};
use janua_tests::ldap::{
    self, BIND_DN, Fault, PASSWORD, ScriptedDirectory, Slapd, log_in, user_dn,
};
use janua_tests::node::answer;
use janua_tests::oauth_client::OAuthClient;
use janua_tests::proxied_site::ProxiedSite;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Response, Session, WebhookReceiver};
use reqwest::Method;
use serde_json::{Value, json};

/// Connects a directory with the user `ada`. Returns the path of the connection.
async fn connect(node: &Node) -> (ScriptedDirectory, String) {
    let directory = ScriptedDirectory::start().await;
    directory.add_user("ada");
    let id = ldap::connect(node, directory.connection()).await;
    (directory, format!("/ldap-connections/{id}"))
}

async fn guess(node: &Node, name: &str, password: &str) -> Response {
    node.api.post("/auth/login", json!({ "username": name, "password": password })).await
}

async fn session(node: &Node, name: &str) -> Session {
    Session::of(&node.api, log_in(node, name).await.expect_ok(200).data())
}

#[tokio::test]
#[ignore = "needs slapd"]
async fn a_login_at_slapd_creates_and_updates_the_account_of_its_entry() {
    let (node, slapd) = tokio::join!(ldap::start_node(), Slapd::start());
    node.configure(json!({ "registration": "closed" })).await;
    let mut body = slapd.connection();
    body["urls"] = json!(["ldap://127.0.0.1:1", body["urls"][0]]);
    body["attributes"] = json!({ "appMetadata": { "family": "sn" } });
    let connection = ldap::connect(&node, body).await;
    slapd.add_user("ada");
    slapd.add_group("team", &[user_dn("ada")]);
    slapd.add_group("staff", &[ldap::group_dn("team")]);
    for name in ["*", "ad*", "ada)(uid=*", "\\61da"] {
        log_in(&node, name).await.expect_error(401, "invalid_credentials");
    }
    guess(&node, "ada", "").await.expect_http(400);
    let ada = session(&node, " ＡDA ").await;
    assert!(ada.get("/users/me/groups").await.text.contains("staff"));

    slapd.modify(&format!(
        "dn: {}\nchangetype: modrdn\nnewrdn: uid=lovelace\ndeleteoldrdn: 1",
        user_dn("ada")
    ));
    slapd.remove(&ldap::group_dn("staff"));
    log_in(&node, "ada").await.expect_http(401);
    let id = node.api.login("ada@corp.example", PASSWORD).await.expect_ok(200).text_of("user.id");
    assert_eq!(ada.me().await.text_of("username"), "lovelace");
    assert!(!ada.get("/users/me/groups").await.text.contains("staff"));
    let user = node.manage(Method::GET, &format!("/users/{id}"), Value::Null).await;
    assert_eq!(user.text_of("ldapConnectionId"), connection);
    assert_eq!(user.data()["appMetadata"]["family"], json!(["Example"]));
}

#[tokio::test]
async fn an_entry_receives_exactly_the_binds_that_the_lockout_allows() {
    let node = ldap::start_node().await;
    let (directory, path) = connect(&node).await;
    let dn = user_dn("ada");
    for (answer, status, code) in [
        ((49, "error, data 533, v1"), 403, "account_suspended"),
        ((49, "data 701"), 403, "account_suspended"),
        ((49, "data 532"), 403, "password_expired"),
        ((49, "data 773"), 403, "password_expired"),
        ((51, "busy"), 503, "service_unavailable"),
    ] {
        directory.answer_binds(&dn, Some(answer));
        for _ in 0..6 {
            log_in(&node, "ada").await.expect_error(status, code);
        }
    }
    directory.answer_binds(&dn, None);
    let id = join_all((0..12).map(|_| session(&node, "ada"))).await[0].me().await.text_of("id");

    directory.add_user("new");
    for (name, binds) in [("ada", 5), ("new", 5), ("nobody", 0)] {
        let before = directory.binds(&user_dn(name));
        let spellings = [name.to_uppercase(), format!(" {name} ")];
        let guesses = join_all((0..16).map(|n| guess(&node, &spellings[n % 2], "wrong"))).await;
        let count = |status| guesses.iter().filter(|guess| guess.status == status).count();
        assert_eq!((count(401), count(423), log_in(&node, name).await.status), (5, 11, 423));
        assert_eq!(directory.binds(&user_dn(name)) - before, binds);
    }
    node.api.login("new@corp.example", PASSWORD).await.expect_http(423);
    node.manage(Method::POST, &format!("/users/{id}/unlock"), Value::Null).await.expect_ok(200);
    session(&node, "ada").await;
    for _ in 0..5 {
        let wrong = json!({ "username": "ada", "password": "wrong" });
        node.manage(Method::POST, &format!("{path}/test"), wrong).await.expect_ok(200);
    }
    log_in(&node, "ada").await.expect_http(423);

    directory.set(BIND_DN, "userPassword", &["rotated"]);
    let before = directory.binds(BIND_DN);
    assert!(
        join_all((0..16).map(|_| log_in(&node, "eve"))).await.iter().all(|one| one.status == 503)
    );
    assert_eq!(directory.binds(BIND_DN) - before, 1);
    node.manage(Method::PATCH, &path, json!({ "bindPassword": "rotated" })).await.expect_ok(200);
    log_in(&node, "eve").await.expect_http(401);
}

#[tokio::test]
async fn a_rejection_after_the_timeout_counts_in_the_lockout() {
    let node = ldap::start_node().await;
    let (directory, _) = connect(&node).await;
    directory.fail(Fault::DelayUserBinds);
    for password in [PASSWORD, "wrong"] {
        guess(&node, "ada", password).await.expect_http(503);
    }
    directory.fail(Fault::None);
    janua_tests::wait::until("the rejection has counted", async || {
        let events = node.manage(Method::POST, "/audit/events", json!({})).await;
        events.text.contains("invalid_credentials").then_some(())
    })
    .await;
    for status in [401, 401, 401, 401, 423] {
        guess(&node, "ada", "wrong").await.expect_http(status);
    }
}

#[tokio::test]
async fn the_account_of_a_directory_has_no_other_way_in() {
    let issuer = Issuer::start().await;
    let node =
        issuer.known_as("acme", Node::with("outbound.allow_private_addresses", true)).start().await;
    node.configure(json!({ "redirectUrls": [PAGE] })).await;
    let (_directory, _) = connect(&node).await;
    let ada = session(&node, "ada").await;
    let email = "ada@corp.example";
    let new = "A-second-river-41!";
    let id = ada.me().await.text_of("id");
    let user = format!("/users/{id}");
    let claims = json!({ "sub": "1", "email": email, "email_verified": true });
    let (callback, parameters) = issuer.callback(&node.api, "acme", &claims).await;
    for response in [
        ada.post(
            "/users/me/change-password",
            json!({ "currentPassword": PASSWORD, "newPassword": new }),
        )
        .await,
        ada.post("/auth/oauth/acme/link", json!({ "redirectUri": PAGE })).await,
        node.api.post(&callback, parameters).await,
        node.manage(Method::PATCH, &user, json!({ "password": new })).await,
        node.manage(Method::PATCH, &user, json!({ "passwordMigration": true })).await,
        node.manage(Method::PATCH, &user, json!({ "requiredActions": ["set_password"] })).await,
        node.manage(Method::POST, &format!("{user}/welcome"), json!({})).await,
        node.manage(Method::POST, &format!("{user}/password-link"), json!({})).await,
        node.manage(Method::POST, &format!("{user}/mails"), json!({ "kind": "magic_link" })).await,
    ] {
        response.expect_error(403, "managed_by_directory");
    }
    let patch = json!({ "Operations": [{ "op": "replace", "path": "password", "value": new }] });
    answer(node.server(Method::PATCH, &format!("/scim/v2/Users/{id}")).json(&patch))
        .await
        .expect_http(403);
    for path in ["/auth/password/forgot", "/auth/magic-link/send", "/auth/email-code/send"] {
        node.api.post(path, json!({ "email": email })).await.expect_ok(200);
    }
    assert!(node.mails_to(email).await.is_empty());
    ada.put("/users/me", json!({ "email": "other@example.com" })).await.expect_http(409);
    for (password, status) in [("wrong", 401), (PASSWORD, 409)] {
        let body = json!({ "password": password, "confirmation": "DELETE" });
        ada.delete_with("/users/me", body).await.expect_http(status);
    }
}

#[tokio::test]
async fn a_directory_that_hangs_delays_no_local_login_and_reaches_no_hook() {
    let (node, backend) = tokio::join!(ldap::start_node(), WebhookReceiver::start());
    let (first, _) = connect(&node).await;
    let (second, _) = connect(&node).await;
    let local = node.register("local").await;
    backend.respond_with(|_| json!({ "decision": "deny" }));
    node.manage(Method::PUT, "/hooks/password", json!({ "url": backend.url() }))
        .await
        .expect_ok(200);
    for directory in [&first, &second] {
        directory.add_user("twice");
    }
    first.add_user("once");
    for (name, password, calls) in
        [("twice", PASSWORD, 0), ("once", "wrong", 0), ("none", PASSWORD, 1)]
    {
        node.api.login(&format!("{name}@corp.example"), password).await.expect_http(401);
        assert_eq!(backend.received().len(), calls, "{name}");
    }
    second.fail(Fault::Hang);
    let mut waiting = join_all((0..30).map(|_| node.api.login("none@corp.example", PASSWORD)));
    assert!(tokio::time::timeout(Duration::from_millis(200), &mut waiting).await.is_err());
    tokio::select! {
        _ = &mut waiting => panic!("the local login has waited"),
        _ = local.log_in() => {}
    }
    assert!(waiting.await.iter().all(|login| login.status == 503));
    assert_eq!(backend.received().len(), 1);
}

#[tokio::test]
async fn passkeys_and_sessions_depend_on_the_entry_and_its_connection() {
    let node = ldap::start_node().await;
    let (directory, path) = connect(&node).await;
    let api = &node.api;
    let change = async |body: Value| node.manage(Method::PATCH, &path, body).await.expect_ok(200);
    let ada = session(&node, "ada").await;
    let (mut key, _) = ada.register_passkey().await;
    let mut by_passkey = async || {
        api.complete_passkey_login(key.sign(&api.begin_passkey_login(json!({})).await)).await
    };
    for (flags, status) in [("514", 403), ("512", 200)] {
        directory.set(&user_dn("ada"), "userAccountControl", &[flags]);
        by_passkey().await.expect_http(status);
    }
    directory.fail(Fault::Close);
    let during_outage = Session::of(api, by_passkey().await.expect_ok(200).data());
    change(json!({ "maxStaleness": 0, "trustEmail": true })).await;
    by_passkey().await.expect_http(503);

    // The pause after a rejected service account also starts if the caller has left.
    directory.fail(Fault::Hang);
    directory.set(BIND_DN, "userPassword", &["rotated"]);
    let before = directory.binds(BIND_DN);
    let _ = tokio::time::timeout(Duration::from_millis(300), by_passkey()).await;
    during_outage.expect_active().await;
    directory.fail(Fault::None);
    log_in(&node, "ada").await.expect_http(503);
    assert_eq!(directory.binds(BIND_DN) - before, 1);
    change(json!({ "bindPassword": "rotated" })).await;

    let bob = node.register_verified("bob").await;
    let mut app = bob.enrol_app().await;
    directory.add_user("bob");
    directory.set(&user_dn("bob"), "mail", &[&bob.email]);
    let unfinished = log_in(&node, "bob").await.expect_ok(200).text_of("tempToken");
    bob.guess(&bob.password).await.expect_http(401);
    bob.session.expect_active().await;

    change(json!({ "enabled": false })).await;
    assert_eq!((log_in(&node, "ada").await.status, by_passkey().await.status), (401, 403));
    change(json!({ "enabled": true })).await;
    for ended in [&ada, &during_outage, &bob.session] {
        ended.expect_revoked().await;
    }
    api.send_code(&unfinished, &app.code().await).await.expect_error(401, "invalid_token");
    session(&node, "ada").await.expect_active().await;
}

#[tokio::test]
async fn max_staleness_bounds_every_renewal_while_runs_fail() {
    let node = ldap::start_node().await;
    node.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let (directory, path) = connect(&node).await;
    let id = path.trim_start_matches("/ldap-connections/");
    let ada = session(&node, "ada").await;
    let key = ada.post("/users/me/access-keys", json!({ "name": "CI" })).await.text_of("key");
    let is_key_valid = async || {
        let verified = node.manage(Method::POST, "/access-keys/verify", json!({ "key": key }));
        verified.await.expect_ok(200).data()["valid"] == true
    };
    let mut browser = Visitor::open(&node, "/ui/sign-in").await;
    browser.submit("/ui/sign-in", &[("email", "ada@corp.example"), ("password", PASSWORD)]).await;
    browser.expect_heading("Your account");
    assert!(!browser.page.text.contains("/ui/password"), "the directory has the password");
    let client = OAuthClient::create(&node, json!({})).await;
    let mut tokens = client.tokens(&mut browser, "openid").await;
    let mut offline = client.tokens(&mut browser, "openid offline_access").await;
    let site = ProxiedSite::create(&node, json!({})).await;
    let cookie = site.log_in(&mut browser).await;

    directory.fail(Fault::Close);
    assert_eq!(ldap::synchronize(&node, id).await["status"], "failed");
    let ada = ada.refresh_tokens().await;
    for tokens in [&mut tokens, &mut offline] {
        *tokens = client.refresh(tokens.member("refresh_token")).await.expect_http(200);
    }
    site.check("/", &cookie, &[]).await.expect_http(200);
    assert!(is_key_valid().await);

    node.manage(Method::PATCH, &path, json!({ "maxStaleness": 0 })).await.expect_ok(200);
    assert_eq!(ldap::last_run(&node, id).await["status"], "failed");
    let refresh = json!({ "refreshToken": ada.refresh_token });
    node.api.post("/auth/refresh", refresh).await.expect_error(403, "reauthentication_required");
    for tokens in [&tokens, &offline] {
        let refused = client.refresh(tokens.member("refresh_token")).await;
        refused.expect_oauth_error(400, "invalid_grant");
    }
    site.check("/", &cookie, &[]).await.expect_http(401);
    assert!(!is_key_valid().await);
    browser.go_to("/ui/account").await;
    browser.expect_heading("Sign in");

    directory.fail(Fault::None);
    assert_eq!(ldap::synchronize(&node, id).await["status"], "succeeded");
    ada.refresh_tokens().await;
    assert!(is_key_valid().await);
}

#[tokio::test]
async fn an_untrusted_email_address_ends_the_sessions_of_a_verified_one() {
    let node = ldap::start_node().await;
    let (directory, _) = connect(&node).await;
    let ada = session(&node, "ada").await;
    let user = format!("/users/{}", ada.me().await.text_of("id"));
    node.manage(Method::PATCH, &user, json!({ "emailVerified": true })).await.expect_ok(200);
    directory.set(&user_dn("ada"), "mail", &["ceo@corp.example"]);
    session(&node, "ada").await.expect_active().await;
    ada.expect_revoked().await;
}

/// Makes a user a managed member of a new organization; returns its id.
async fn add_to_organization(node: &Node, id: &str) -> String {
    let create =
        async |path: &str, body: Value| node.manage(Method::POST, path, body).await.expect_ok(201);
    let owner = create("/users", json!({ "email": "owner@example.com" })).await.text_of("id");
    let body = json!({ "name": "Corp", "ownerId": owner });
    let organization = create("/organizations", body).await.text_of("id");
    let path = format!("/organizations/{organization}");
    create(&format!("{path}/domains"), json!({ "domain": "corp.example", "verified": true })).await;
    create(&format!("{path}/members"), json!({ "userId": id, "role": "member" })).await;
    organization
}

#[tokio::test]
async fn an_account_that_an_organization_deletes_by_scim_loses_only_its_sessions() {
    let node = ldap::start_node().await;
    let (_directory, _) = connect(&node).await;
    let ada = session(&node, "ada").await;
    let id = ada.me().await.text_of("id");
    let organization = add_to_organization(&node, &id).await;
    let request = node.server(Method::DELETE, &format!("/scim/v2/Users/{id}"));
    answer(request.header("X-Organization-ID", organization)).await.expect_http(204);
    ada.expect_revoked().await;
    assert_eq!(session(&node, "ada").await.me().await.text_of("id"), id);
}

#[tokio::test]
async fn a_scim_deactivation_applies_although_its_email_address_cannot() {
    let node = ldap::start_node().await;
    let (_directory, _) = connect(&node).await;
    let id = session(&node, "ada").await.me().await.text_of("id");
    let organization = add_to_organization(&node, &id).await;
    let emails = json!([{ "value": "left@corp.example", "primary": true }]);
    let value = json!({ "active": false, "userName": "left@corp.example", "emails": emails });
    let patch = json!({ "Operations": [{ "op": "replace", "value": value }] });
    let request = node.server(Method::PATCH, &format!("/scim/v2/Users/{id}"));
    answer(request.header("X-Organization-ID", organization).json(&patch)).await.expect_http(200);
    log_in(&node, "ada").await.expect_error(403, "account_suspended");
}

#[tokio::test]
async fn an_employee_disowns_the_app_of_a_stranger_but_not_that_of_a_verified_account() {
    let (node, directory) = tokio::join!(ldap::start_node(), ScriptedDirectory::start());
    let mut body = directory.connection();
    body["trustEmail"] = true.into();
    for registered in [node.register("ada").await, node.register_verified("bob").await] {
        registered.enrol_app().await;
        let name = registered.email.split('@').next().unwrap();
        directory.add_user(name);
        directory.set(&user_dn(name), "mail", &[&registered.email]);
    }
    ldap::connect(&node, body).await;
    let disown = async |name: &str| {
        let body = json!({ "tempToken": log_in(&node, name).await.text_of("tempToken") });
        node.api.post("/auth/login/mfa/disown", body).await
    };
    disown("bob").await.expect_http(404);
    assert!(disown("ada").await.expect_ok(200).data()["session"].is_object());
    assert!(log_in(&node, "ada").await.data()["session"].is_object());
}

#[tokio::test]
async fn an_excluded_entry_receives_no_second_account_from_the_password_hook() {
    let (node, backend) = tokio::join!(ldap::start_node(), WebhookReceiver::start());
    let (directory, path) = connect(&node).await;
    backend.respond_with(|_| json!({ "decision": "allow" }));
    let hook = json!({ "url": backend.url_of("password") });
    node.manage(Method::PUT, "/hooks/password", hook).await.expect_ok(200);
    // An address that the entry has only borrowed can still move in.
    for email in ["other@corp.example", "ada@corp.example"] {
        directory.set(&user_dn("ada"), "mail", &[email]);
        log_in(&node, "ada").await.expect_ok(200);
    }
    directory.set(&user_dn("ada"), "mail", &["ada@corp.example", "alias@corp.example"]);
    directory.set(&user_dn("ada"), "objectClass", &["contact"]);
    node.api.login("alias@corp.example", PASSWORD).await.expect_http(401);
    node.api.login("other@corp.example", PASSWORD).await.expect_ok(200);
    node.manage(Method::PATCH, &path, json!({ "enabled": false })).await.expect_ok(200);
    node.api.login("alias@corp.example", PASSWORD).await.expect_http(401);
}

#[tokio::test]
async fn the_password_hook_restores_no_deleted_account_of_a_renamed_entry() {
    let (node, backend) = tokio::join!(ldap::start_node(), WebhookReceiver::start());
    let (directory, _) = connect(&node).await;
    backend.respond_with(|_| json!({ "decision": "allow" }));
    let hook = json!({ "url": backend.url_of("password") });
    node.manage(Method::PUT, "/hooks/password", hook).await.expect_ok(200);
    let id = log_in(&node, "ada").await.expect_ok(200).text_of("user.id");
    directory.set(&user_dn("ada"), "sAMAccountName", &["lovelace"]);
    assert_eq!(log_in(&node, "lovelace").await.text_of("user.username"), "lovelace");
    directory.remove(&user_dn("ada"));
    node.manage(Method::DELETE, &format!("/users/{id}"), Value::Null).await.expect_ok(200);
    node.api.login("ada@corp.example", PASSWORD).await.expect_http(401);
}
