//! The mailbox neither passes nor removes a second factor.

use janua_tests::App;

use super::*;

const TOTP_SECRET: &str = "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP";

/// Asserts that a login by mail waits for a factor, which it can neither disown nor replace. Returns its token.
async fn expect_factor_stays(node: &Node, way: Mailed, email: &str) -> String {
    let login = way.log_in(node, email, None).await;
    assert_eq!(login.data()["requiresMfa"], true, "{way:?}: {}", login.text);
    assert!(login.data().get("session").is_none(), "{way:?}: {}", login.text);
    let token = login.text_of("tempToken");
    let body = json!({ "tempToken": token });
    let disowned = node.api.post("/auth/login/mfa/disown", body.clone()).await;
    disowned.expect_error(404, "resource_not_found");
    node.api.post("/auth/login/mfa/enroll", body).await.expect_error(403, "mfa_required");
    token
}

async fn require_mfa(node: &Node, is_required: bool) {
    let rule = if is_required { json!({ "mfa": "required" }) } else { Value::Null };
    node.configure(json!({ "login": rule })).await;
}

async fn present_passkey(node: &Node, token: &str, passkey: &mut Authenticator) -> Response {
    let signed = passkey.sign(&node.api.begin_passkey_login(json!({ "tempToken": token })).await);
    node.api.send_factor(token, "passkey", "credential", signed).await
}

/// Creates an unverified account by the backend, and adds a passkey. Returns id, address and passkey.
async fn create_with_passkey(node: &Node, name: &str) -> (String, String, Authenticator) {
    let email = format!("{name}@example.com");
    let user = json!({ "email": email, "password": PASSWORD });
    let id = node.manage(Method::POST, "/users", user).await.expect_ok(201).text_of("id");
    let login = node.api.login(&email, PASSWORD).await.expect_ok(200);
    let (passkey, _) = Session::of(&node.api, login.data()).register_passkey().await;
    (id, email, passkey)
}

#[tokio::test]
async fn the_mailbox_does_not_remove_the_app_of_an_imported_user() {
    let node = Node::start().await;
    require_mfa(&node, true).await;
    for way in Mailed::ALL {
        let email = format!("{}@example.com", way.name("imported"));
        let line = json!({ "email": email, "totpSecret": TOTP_SECRET }).to_string();
        let request = node.server(Method::POST, "/users/import").body(line);
        let imported = answer(request.header("Content-Type", "application/x-ndjson")).await;
        assert_eq!(imported.data()["imported"], 1, "{}", imported.text);
        let token = expect_factor_stays(&node, way, &email).await;
        node.api
            .send_code(&token, &App::with_secret(TOTP_SECRET).code().await)
            .await
            .expect_ok(200);
    }
}

#[tokio::test]
async fn the_mailbox_does_not_remove_the_app_after_the_backend_has_changed_the_address() {
    let node = Node::start().await;
    for way in Mailed::ALL {
        let user = node.register_verified(&way.name("former")).await;
        let mut app = user.enrol_app().await;
        let email = format!("{}@example.com", way.name("new"));
        let path = format!("/users/{}", user.id);
        let changed = node.manage(Method::PATCH, &path, json!({ "email": email })).await;
        assert_eq!(changed.expect_ok(200).data()["emailVerified"], false);
        let token = expect_factor_stays(&node, way, &email).await;
        node.api.send_code(&token, &app.code().await).await.expect_ok(200);
    }
}

#[tokio::test]
async fn the_former_mailbox_does_not_remove_the_app_by_an_undo_link() {
    let node = Node::start().await;
    for way in Mailed::ALL {
        let user = node.register_verified(&way.name("former")).await;
        let undo = change_address(&node, &user, &format!("{}@example.com", way.name("new"))).await;
        let mut app = user.enrol_app().await;
        node.api.post("/auth/verify-email", undo).await.expect_ok(200);
        user.session.expect_revoked().await;
        let token = expect_factor_stays(&node, way, &user.email).await;
        node.api.send_code(&token, &app.code().await).await.expect_ok(200);
    }
}

#[tokio::test]
async fn a_passkey_outlasts_a_reset_by_mail_but_first_only_as_a_second_factor() {
    let node = Node::start().await;
    for way in Mailed::ALL {
        let (_, email, mut passkey) = create_with_passkey(&node, &way.name("alice")).await;
        let token = expect_factor_stays(&node, way, &email).await;
        log_in_with_passkey(&node, &mut passkey).await.expect_error(401, "invalid_credentials");
        present_passkey(&node, &token, &mut passkey).await.expect_ok(200);
        log_in_with_passkey(&node, &mut passkey).await.expect_ok(200);
    }
}

#[tokio::test]
async fn support_removes_the_passkey_that_a_reset_has_kept() {
    let node = Node::start().await;
    let (id, email, _) = create_with_passkey(&node, "alice").await;
    require_mfa(&node, true).await;
    expect_factor_stays(&node, Mailed::MagicLink, &email).await;
    node.manage(Method::DELETE, &format!("/users/{id}/mfa"), Value::Null).await.expect_ok(200);
    let login = Mailed::MagicLink.log_in(&node, &email, None).await;
    assert_eq!(login.data()["requiresAction"], json!(["enroll_mfa"]), "{}", login.text);
}

#[tokio::test]
async fn the_reader_of_a_self_registered_address_that_was_never_verified_disowns_its_factors() {
    let node = Node::start().await;
    for (case, has_app) in [("app", true), ("passkey", false)] {
        for way in Mailed::ALL {
            require_mfa(&node, false).await;
            let mallory = node.register(&way.name(case)).await;
            let (mut passkey, _) = mallory.session.register_passkey().await;
            if has_app {
                mallory.enrol_app().await;
            }
            require_mfa(&node, true).await;

            let login = way.log_in(&node, &mallory.email, None).await;
            assert_eq!(login.data()["requiresMfa"], true, "{}", login.text);
            let body = json!({ "tempToken": login.text_of("tempToken") });
            let next = node.api.post("/auth/login/mfa/disown", body).await.expect_ok(200);
            assert_eq!(next.data()["requiresAction"], json!(["enroll_mfa"]), "{}", next.text);
            let token = next.text_of("tempToken");
            let enrolment =
                node.api.post("/auth/login/mfa/enroll", json!({ "tempToken": token })).await;
            let mut app = App::with_secret(&enrolment.expect_ok(200).text_of("secret"));
            let entered = node.api.send_code(&token, &app.code().await).await.expect_ok(200);
            let listed = Session::of(&node.api, entered.data()).get("/passkeys").await;
            assert_eq!(listed.data()["passkeys"], json!([]), "{case} {way:?}");
            log_in_with_passkey(&node, &mut passkey).await.expect_error(401, "invalid_credentials");
        }
    }
}

#[tokio::test]
async fn remembered_devices_end_when_all_other_sessions_are_signed_out() {
    let node = Node::start().await;
    node.configure(json!({ "login": { "rememberMfaDays": 30 } })).await;
    for is_by_backend in [false, true] {
        let alice = node.register_verified(&format!("alice-{is_by_backend}")).await;
        let code = alice.enrol_app().await.backup_codes.remove(0);
        let token = alice.enter_password().await;
        let factor = json!({ "tempToken": token, "method": "backup_code", "code": code, "rememberDevice": true });
        let first = node.api.post("/auth/login/mfa", factor).await.expect_ok(200);
        let log_in_after = async |earlier: &Response| {
            let device = earlier.text_of("deviceToken");
            let login =
                json!({ "email": alice.email, "password": PASSWORD, "deviceToken": device });
            node.api.post("/auth/login", login).await.expect_ok(200)
        };
        let second = log_in_after(&first).await;
        Session::of(&node.api, second.data()).expect_active().await;

        if is_by_backend {
            let path = format!("/users/{}/sessions", alice.id);
            node.manage(Method::DELETE, &path, Value::Null).await.expect_ok(200);
        } else {
            alice.session.delete("/sessions").await.expect_ok(200);
        }
        assert_eq!(log_in_after(&second).await.data()["requiresMfa"], true);
    }
}

#[tokio::test]
async fn support_helps_a_user_who_has_lost_the_only_passkey() {
    let node = Node::start().await;
    for route in ["mfa", "passkeys"] {
        require_mfa(&node, false).await;
        let user = node.register(route).await;
        // The first login by mail removes the password.
        let login = Mailed::MagicLink.log_in(&node, &user.email, None).await;
        let session = Session::of(&node.api, login.data());
        let (mut lost, id) = session.register_passkey().await;
        let passkey = format!("/passkeys/{id}");
        session.delete(&passkey).await.expect_error(409, "last_login_method");
        let remove = async |path: &str| {
            let path = format!("/users/{}{path}", user.id);
            node.manage(Method::DELETE, &path, Value::Null).await.expect_ok(200);
        };
        log_in_with_passkey(&node, &mut lost).await.expect_ok(200);

        require_mfa(&node, true).await;
        remove(if route == "mfa" { "/mfa" } else { &passkey }).await;
        log_in_with_passkey(&node, &mut lost).await.expect_error(401, "invalid_credentials");
        let login = Mailed::EmailCode.log_in(&node, &user.email, None).await;
        assert_eq!(login.data()["requiresAction"], json!(["enroll_mfa"]), "{}", login.text);
    }
}

/// Adds a user to a new group whose members need a second factor.
async fn require_mfa_by_group(node: &Node, user: &str) {
    let group = node.manage(Method::POST, "/groups", json!({ "name": "IT" })).await.text_of("id");
    let membership = format!("/groups/{group}/members/{user}");
    node.manage(Method::PUT, &membership, Value::Null).await.expect_ok(200);
    node.configure(json!({ "login": { "mfaGroupIds": [group] } })).await;
}

#[tokio::test]
async fn a_group_that_gives_no_access_yet_demands_the_passkey() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    let (mut passkey, _) = alice.session.register_passkey().await;
    require_mfa_by_group(&node, &alice.id).await;
    let path = format!("/users/{}", alice.id);
    let email = "new@example.com";
    node.manage(Method::PATCH, &path, json!({ "email": email })).await.expect_ok(200);

    let login = node.api.login(email, PASSWORD).await.expect_ok(200);
    assert_eq!(login.data()["requiresMfa"], true, "{}", login.text);
    present_passkey(&node, &login.text_of("tempToken"), &mut passkey).await.expect_ok(200);
}

#[tokio::test]
async fn only_the_next_login_after_an_undo_link_needs_one_of_the_passkeys() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    let undo = change_address(&node, &alice, "new@example.com").await;
    let (mut passkey, _) = alice.session.register_passkey().await;
    alice.session.register_passkey().await;
    node.api.post("/auth/verify-email", undo).await.expect_ok(200);

    let token = expect_factor_stays(&node, Mailed::ResetLink, &alice.email).await;
    present_passkey(&node, &token, &mut passkey).await.expect_ok(200);
    let later = node.api.login(&alice.email, NEW_PASSWORD).await.expect_ok(200);
    Session::of(&node.api, later.data()).expect_active().await;
}
