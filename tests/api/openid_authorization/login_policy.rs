//! The login policy of a tenant: earlier sessions, trusted providers, devices and refused logins.

use janua_tests::authenticator::Authenticator;
use janua_tests::users::Session;

use super::login_matrix::Scene;
use super::*;

async fn send(node: &Node, method: Method, path: &str, body: Value) -> Response {
    answer(node.server(method, path).json(&body)).await
}

#[tokio::test]
async fn a_new_rule_of_a_group_stops_earlier_sessions_until_the_user_enrols() {
    let Scene { node, client, customer, .. } = Scene::start().await;
    let alice = node.register_verified("alice").await;
    let own = alice.session.creates_organization("Own").await;
    let mut tab = Tab::signed_in(&node, &alice).await;
    let tokens = client.tokens(&mut tab, &[("scope", "openid offline_access")]).await;
    let group = send(&node, Method::POST, "/groups", json!({ "name": "IT" })).await.text_of("id");
    send(&node, Method::PUT, &format!("/groups/{group}/members/{}", alice.id), json!({})).await;
    for login in [
        json!({ "mfaGroupIds": ["grp_01jhmvcca0000000000000000g"] }),
        json!({ "methods": [] }),
        json!({ "rememberMfaDays": 366 }),
    ] {
        node.try_configure(json!({ "login": login })).await.expect_error(400, "validation_error");
    }
    node.configure(json!({ "login": { "mfaGroupIds": [group] } })).await;
    customer.owner.log_in().await.expect_active().await;
    alice.session.refresh().await.expect_error(403, "mfa_required");
    alice
        .session
        .post(&format!("/organizations/{own}/switch"), json!({}))
        .await
        .expect_error(403, "mfa_required");
    let refresh = [("grant_type", "refresh_token"), ("refresh_token", tokens.get("refresh_token"))];
    assert_eq!(client.post("token", &refresh).await.body["error"], "invalid_grant");

    tab.open(&client.address(&[])).await;
    tab.sign_in(&alice).await;
    let options = tab.passkey_options("/ui/mfa/enroll/passkey").await;
    let credential = Authenticator::new().create_passkey(&options).to_string();
    tab.submit("/ui/mfa/enroll", &[("action", "passkey"), ("credential", &credential)]).await;
    assert_eq!(client.redeem(&tab).await.claim("amr"), json!(["pwd", "pop", "mfa"]));
    assert_eq!(alice.guess(PASSWORD).await.data()["mfaMethods"], json!(["passkey"]));
}

#[tokio::test]
async fn only_a_server_trusts_the_mfa_of_an_issuer() {
    let scene = Scene::start().await;
    let Scene { node, customer, connection, .. } = &scene;
    let path = format!("/connections/{connection}");
    let trust = json!({ "trustMfa": true });
    customer
        .send(Method::PATCH, &path, trust.clone())
        .await
        .expect_error(403, "insufficient_permissions");
    customer
        .send(Method::POST, "/connections", json!({ "trustMfa": true, "enabled": false }))
        .await
        .expect_error(403, "insufficient_permissions");
    send(node, Method::PATCH, &format!("/organizations/{}{path}", customer.id), trust)
        .await
        .expect_ok(200);
    let oauth = json!({ "acme": { "enabled": true, "trustMfa": true } });
    node.configure(json!({ "login": { "mfa": "required" }, "oauth": oauth })).await;
    for provider in ["acme", connection] {
        Session::of(&node.api, scene.log_in_at(provider, "a@example.com").await.data())
            .expect_active()
            .await;
    }
    let other = janua_tests::issuer::Issuer::start().await;
    let issuer = json!({ "issuer": other.base(), "clientSecret": "another" });
    assert_eq!(customer.send(Method::PATCH, &path, issuer.clone()).await.data()["trustMfa"], false);
    let changed = node.try_configure(json!({ "oauth": { "acme": issuer } })).await;
    assert_eq!(changed.data()["settings"]["oauth"]["acme"]["trustMfa"], false);
}

#[tokio::test]
async fn a_remembered_device_meets_only_the_rule_of_the_tenant() {
    let (node, client, alice, mut tab) = scene(json!({ "access": { "mfa": "required" } })).await;
    let codes = alice.enrol_app().await.backup_codes;
    node.configure(
        json!({ "login": { "mfa": "required", "rememberMfaDays": 30, "notifyNewDevice": true } }),
    )
    .await;
    let removal = json!({ "password": PASSWORD, "code": codes[0] });
    alice
        .session
        .delete_with("/users/me/mfa/totp", removal)
        .await
        .expect_error(409, "last_login_method");
    let factor = json!({ "tempToken": alice.enter_password().await, "method": "backup_code", "code": codes[0], "rememberDevice": true });
    let device = node.api.post("/auth/login/mfa", factor).await.text_of("deviceToken");
    let login = json!({ "email": alice.email, "password": PASSWORD, "deviceToken": device });
    let second = node.api.post("/auth/login", login.clone()).await;
    assert_eq!(
        Tokens(second.data()["session"].clone()).claim_of("accessToken", "amr"),
        json!(["pwd"])
    );
    let mails = node.mails_to(&alice.email).await;
    assert_eq!(mails.iter().filter(|mail| mail.subject.contains("new device")).count(), 1);
    let session = Session::of(&node.api, second.data()).refresh_tokens().await;
    session
        .post("/users/me/mfa/backup-codes", json!({ "password": PASSWORD }))
        .await
        .expect_error(403, "mfa_required");
    let change = json!({ "email": "thief@example.org" });
    session.put("/users/me", change).await.expect_error(403, "mfa_required");
    let listed = session.get("/users/me/devices").await.data()["devices"][0].clone();
    assert!(listed["isCurrent"] == true && listed["rememberedUntil"].is_string(), "{listed}");
    session
        .delete(&format!("/users/me/devices/{}", listed["id"].as_str().unwrap()))
        .await
        .expect_ok(200);
    assert_eq!(node.api.post("/auth/login", login).await.data()["requiresMfa"], true);

    tab.open("/ui/account").await;
    tab.sign_in(&alice).await;
    tab.submit(
        "/ui/mfa",
        &[("method", "backup_code"), ("code", &codes[1]), ("rememberDevice", "1")],
    )
    .await;
    tab.submit("/ui/account", &[("action", "sign-out")]).await;
    tab.open("/ui/account").await;
    tab.sign_in(&alice).await;
    tab.0.expect_text("Remembered devices");
    tab.open(&client.address(&[])).await;
    tab.sign_in(&alice).await;
    tab.submit("/ui/mfa", &[("method", "backup_code"), ("code", &codes[2])]).await;
    client.redeem(&tab).await;
}

#[tokio::test]
async fn a_registration_accepts_only_the_current_terms() {
    let node = Node::start().await;
    node.configure(json!({ "terms": { "version": "v2" }, "requireVerifiedEmail": true })).await;
    for (version, open) in [("v1", json!(["accept_terms"])), ("v2", Value::Null)] {
        let email = format!("{version}@example.com");
        let body = json!({ "email": email, "password": PASSWORD, "acceptedTerms": version });
        node.api.post("/auth/register", body).await.expect_ok(201);
        let login = node.api.post("/auth/magic-link/verify", node.magic_link(&email).await).await;
        assert_eq!(login.expect_ok(200).data()["requiresAction"], open);
    }
}

#[tokio::test]
async fn the_check_the_event_and_the_response_name_the_same_blocker() {
    let scene = Scene::start().await;
    let Scene { node, customer, .. } = &scene;
    for (code, rule, settings) in [
        ("account_locked", "lockout", json!({ "lockout": { "attempts": 1 } })),
        ("account_suspended", "status", json!({})),
        ("sso_required", "ssoRequired", json!({})),
        ("email_not_verified", "requireVerifiedEmail", json!({ "requireVerifiedEmail": true })),
        ("login_method_disabled", "login.methods", json!({ "login": { "methods": ["passkey"] } })),
        ("approval_required", "registration", json!({})),
    ] {
        let registration = (rule == "registration").then_some("approval");
        node.configure(
            json!({ "registration": registration, "login": null, "requireVerifiedEmail": null }),
        )
        .await;
        let organization = (code == "sso_required").then_some(&customer.id);
        let email = format!("{code}@example.{}", organization.map_or("org", |_| "com"));
        let id = node.api.registration(&email, PASSWORD).await.text_of("user.id");
        let check = format!("/users/{id}/login-check");
        assert_eq!(scene.read(&check).await["blockers"] == json!([]), registration.is_none());
        node.configure(settings).await;
        match code {
            "account_locked" => drop(node.api.login(&email, "wrong").await),
            "account_suspended" => {
                drop(send(node, Method::POST, &format!("/users/{id}/suspend"), json!({})).await)
            }
            "sso_required" => {
                send(
                    node,
                    Method::POST,
                    &format!("/organizations/{}/members", customer.id),
                    json!({ "userId": id }),
                )
                .await;
                customer.configure(json!({ "ssoRequired": true })).await;
            }
            _ => {}
        }
        assert_eq!(node.api.login(&email, PASSWORD).await.code(), code);
        let found = &scene.read(&check).await["blockers"];
        assert_eq!(
            *found,
            json!([{ "code": code, "message": found[0]["message"], "organizationId": organization }])
        );
        let events = send(
            node,
            Method::POST,
            "/audit/events",
            json!({ "eventType": "auth.login_failed", "userId": id }),
        )
        .await
        .text;
        for detail in [format!(r#""reason":"{code}""#), format!(r#""rule":"{rule}""#)] {
            assert!(events.contains(&detail), "{detail}: {events}");
        }
    }
}
