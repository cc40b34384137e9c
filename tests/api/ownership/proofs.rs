//! A mailed link verifies an address together with a proof of the account. Without one, its login resets the account.

use janua_tests::customers::Customer;
use janua_tests::issuer::Issuer;
use janua_tests::visitor::Visitor;
use janua_tests::wait;

use super::*;
use crate::scim::ScimClient;

impl Mailed {
    /// Requests the mail and uses it, in a browser.
    async fn use_in(self, browser: &mut Visitor, node: &Node, email: &str) {
        let (page, form) = match self {
            Self::ResetLink => ("/ui/forgot", "/ui/forgot"),
            _ => ("/ui/magic-link", "/ui/magic-link/send"),
        };
        browser.go_to(page).await;
        browser.submit(form, &[("email", email)]).await;
        let mail = node.mail_to(email).await;
        if self == Self::EmailCode {
            return browser.submit("/ui/email-code", &[("code", mail.code())]).await;
        }
        browser.go_to(mail.page()).await;
        if self == Self::MagicLink {
            browser.submit("/ui/magic-link", &[]).await;
        } else {
            browser.submit("/ui/reset", &[("password", NEW_PASSWORD)]).await;
        }
    }
}

/// Registers a user with a passkey, which signs in until the account is reset.
async fn register_with_passkey(node: &Node, name: &str) -> (User, Authenticator) {
    let user = node.register(name).await;
    let (passkey, _) = user.session.register_passkey().await;
    (user, passkey)
}

async fn expect_verified_and_kept(
    node: &Node,
    way: Mailed,
    user: &User,
    passkey: &mut Authenticator,
) {
    assert_eq!(account(node, &user.id).await["emailVerified"], true, "{way:?}");
    // A new password ends the sessions, and pauses the passkeys. After a reset of the account, it would need one of them.
    if way == Mailed::ResetLink {
        let login = node.api.login(&user.email, NEW_PASSWORD).await.expect_ok(200);
        Session::of(&node.api, login.data()).step_up_with(passkey).await.expect_ok(200);
    } else {
        user.session.me().await.expect_ok(200);
        user.log_in().await;
    }
    log_in_with_passkey(node, passkey).await.expect_ok(200);
}

async fn expect_reset(node: &Node, user: &User, passkey: &mut Authenticator) {
    assert_eq!(account(node, &user.id).await["emailVerified"], true, "{}", user.email);
    log_in_with_passkey(node, passkey).await.expect_error(401, "invalid_credentials");
    user.guess(PASSWORD).await.expect_error(401, "invalid_credentials");
    user.session.expect_revoked().await;
}

/// Asserts that a session confirms no verification link, and prevents no reset.
async fn expect_no_proof(
    node: &Node,
    way: Mailed,
    session: &Session,
    (user, mut passkey): (User, Authenticator),
) {
    let mails = node.mails_to(&user.email).await;
    let link = json!({ "token": mails.last().expect("the first mail").token() });
    for path in ["/auth/verify-email", "/users/me/verify-email/confirm"] {
        let refused = session.post(path, link.clone()).await;
        assert!(matches!(refused.status, 401 | 403), "{path}: {}", refused.text);
    }
    assert_eq!(account(node, &user.id).await["emailVerified"], false);
    way.log_in(node, &user.email, Some(session)).await;
    expect_reset(node, &user, &mut passkey).await;
}

#[tokio::test]
async fn a_verification_link_needs_a_session_or_the_password_and_keeps_its_token_without() {
    let node = Node::start().await;
    for has_session in [true, false] {
        let alice = node.register(&format!("alice-{has_session}")).await;
        let mut body = json!({ "token": node.mail_to(&alice.email).await.token() });
        let alone = node.api.post("/auth/verify-email", body.clone()).await;
        alone.expect_error(401, "authentication_required");
        assert_eq!(account(&node, &alice.id).await["emailVerified"], false);
        if has_session {
            alice.session.post("/auth/verify-email", body).await.expect_ok(200);
        } else {
            body["password"] = PASSWORD.into();
            node.api.post("/auth/verify-email", body).await.expect_ok(200);
        }
        assert_eq!(account(&node, &alice.id).await["emailVerified"], true);
        alice.session.expect_active().await;
        alice.log_in().await;
    }
}

#[tokio::test]
async fn the_page_of_a_verification_link_returns_from_a_login() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut browser = Visitor::open(&node, node.mail_to(&alice.email).await.page()).await;
    browser.go_to(&browser.link("/ui/sign-in")).await;
    browser.submit("/ui/sign-in", &[("email", &alice.email), ("password", PASSWORD)]).await;
    browser.submit("/ui/verify", &[]).await;
    assert_eq!(account(&node, &alice.id).await["emailVerified"], true);
    assert_eq!(browser.cookie("janua-verification"), None);
}

#[tokio::test]
async fn any_mailed_link_with_an_access_token_of_the_account_verifies_and_resets_nothing() {
    let node = Node::start().await;
    for way in Mailed::ALL {
        let (alice, mut passkey) = register_with_passkey(&node, &way.name("alice")).await;
        way.log_in(&node, &alice.email, Some(&alice.session)).await;
        expect_verified_and_kept(&node, way, &alice, &mut passkey).await;
    }
}

#[tokio::test]
async fn any_mailed_link_in_a_signed_in_browser_verifies_and_resets_nothing() {
    let node = Node::start().await;
    for way in Mailed::ALL {
        let (alice, mut passkey) = register_with_passkey(&node, &way.name("alice")).await;
        way.use_in(&mut node.signed_in(&alice).await, &node, &alice.email).await;
        expect_verified_and_kept(&node, way, &alice, &mut passkey).await;
    }
}

#[tokio::test]
async fn any_mailed_link_in_the_registering_browser_verifies_and_resets_nothing() {
    let node = Node::start().await;
    node.configure(json!({ "requireVerifiedEmail": true })).await;
    for way in Mailed::ALL {
        let email = format!("{}@example.com", way.name("alice"));
        let mut browser = Visitor::open(&node, "/ui/sign-up").await;
        browser.submit("/ui/sign-up", &[("email", &email), ("password", PASSWORD)]).await;
        // The account has no session yet. Its phone number shows whether it is reset.
        let found = node.manage(Method::GET, &format!("/users?email={email}"), Value::Null).await;
        let id = found.data()["users"][0]["id"].as_str().expect("an id");
        let phone = json!({ "phoneNumber": "+14155550123" });
        node.manage(Method::PATCH, &format!("/users/{id}"), phone).await.expect_ok(200);

        way.use_in(&mut browser, &node, &email).await;
        let password = if way == Mailed::ResetLink { NEW_PASSWORD } else { PASSWORD };
        node.api.login(&email, password).await.expect_ok(200);
        assert_eq!(account(&node, id).await["phoneNumber"], "+14155550123", "{way:?}");
    }
}

#[tokio::test]
async fn a_browser_that_has_failed_to_register_or_to_sign_in_proves_nothing() {
    let node = Node::start().await;
    for way in Mailed::ALL {
        node.configure(json!({ "requireVerifiedEmail": false, "hideExistingAccounts": false }))
            .await;
        let (mallory, mut passkey) = register_with_passkey(&node, &way.name("alice")).await;
        node.configure(json!({ "requireVerifiedEmail": true, "hideExistingAccounts": true })).await;
        let mut browser = Visitor::open(&node, "/ui/sign-in").await;
        for page in ["/ui/sign-in", "/ui/sign-up"] {
            browser.go_to(page).await;
            browser.submit(page, &[("email", &mallory.email), ("password", NEW_PASSWORD)]).await;
        }
        way.use_in(&mut browser, &node, &mallory.email).await;
        expect_reset(&node, &mallory, &mut passkey).await;
    }
}

#[tokio::test]
async fn a_session_of_another_account_proves_nothing() {
    let node = Node::start().await;
    let other = node.register("other").await;
    for way in Mailed::ALL {
        let registered = register_with_passkey(&node, &way.name("token")).await;
        expect_no_proof(&node, way, &other.session, registered).await;

        let (mallory, mut passkey) = register_with_passkey(&node, &way.name("cookie")).await;
        way.use_in(&mut node.signed_in(&other).await, &node, &mallory.email).await;
        expect_reset(&node, &mallory, &mut passkey).await;
    }
}

#[tokio::test]
async fn a_restricted_session_proves_nothing() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    node.configure(json!({ "redirectUrls": [PAGE] })).await;
    let acme = Customer::create(&node, "acme").await;
    let issuer = Issuer::start().await;
    node.verifies_domain(&acme.id, &acme.domain).await;
    let connection = acme.connect(&issuer, json!({})).await.text_of("id");
    for way in Mailed::ALL {
        let (guest, passkey) = register_with_passkey(&node, &way.name("guest")).await;
        node.adds_member(&acme.id, &guest, "member").await;
        let claims = json!({ "sub": guest.id });
        issuer.link(&guest.session, &connection, &claims).await;
        let (path, body) = issuer.callback(&node.api, &connection, &claims).await;
        let login = node.api.post(&path, body).await.expect_ok(200);
        expect_no_proof(&node, way, &Session::of(&node.api, login.data()), (guest, passkey)).await;
    }
}

#[tokio::test]
async fn an_impersonated_session_proves_nothing() {
    let node = Node::start().await;
    for way in Mailed::ALL {
        let (user, passkey) = register_with_passkey(&node, &way.name("user")).await;
        let (_, session) = node.impersonate(&node.impersonation_link(&user).await).await;
        expect_no_proof(&node, way, &session, (user, passkey)).await;
    }
}

#[tokio::test]
async fn a_password_from_the_tenant_s_directory_ends_the_passkey_of_a_registrant() {
    let node = Node::start().await;
    let (stranger, mut passkey) = register_with_passkey(&node, "victim").await;
    let directory = ScimClient { api: node.api.clone(), token: node.keys().secret };
    let password = json!([{ "op": "replace", "path": "password", "value": NEW_PASSWORD }]);
    directory.patch(&format!("/Users/{}", stranger.id), password).await.expect_status(200);

    log_in_with_passkey(&node, &mut passkey).await.expect_error(401, "invalid_credentials");
    let login = node.api.login(&stranger.email, NEW_PASSWORD).await.expect_ok(200);

    // The employee's own passkey outlives the next password.
    let (mut passkey, _) = disown(&node, &login).await.register_passkey().await;
    let password = json!([{ "op": "replace", "path": "password", "value": PASSWORD }]);
    directory.patch(&format!("/Users/{}", stranger.id), password).await.expect_status(200);
    log_in_with_passkey(&node, &mut passkey).await.expect_ok(200);
}

/// Returns an organization that manages its unverified founder, and her directory.
async fn found_company(node: &Node) -> (Customer, ScimClient) {
    let company = Customer::create(node, "acme").await;
    node.verifies_domain(&company.id, "example.com").await;
    let issued = company.send(Method::POST, "/scim/token", json!({})).await.expect_ok(201);
    node.set_verified(&company.owner, false).await;
    (company, ScimClient { api: node.api.clone(), token: issued.text_of("token") })
}

#[tokio::test]
async fn a_first_login_by_mail_ends_the_scim_token_of_a_managed_founder() {
    let node = Node::start().await;
    let (company, directory) = found_company(&node).await;
    Mailed::MagicLink.log_in(&node, &company.owner.email, None).await;
    directory.get("/Users").await.expect_status(401);
}

#[tokio::test]
async fn a_directory_that_claims_its_founder_keeps_its_token_and_a_mail_tells_her() {
    let node = Node::start().await;
    let (company, directory) = found_company(&node).await;
    let founder = &company.owner;
    node.mail_to(&founder.email).await;
    let password = json!([{ "op": "replace", "path": "password", "value": NEW_PASSWORD }]);
    directory.patch(&format!("/Users/{}", founder.id), password).await.expect_status(200);

    directory.get("/Users").await.expect_status(200);
    node.api.login(&founder.email, NEW_PASSWORD).await.expect_ok(200);
    let is_told = async || {
        let mails = node.mails_to(&founder.email).await;
        mails.iter().any(|mail| mail.subject.contains("was reset")).then_some(())
    };
    wait::until("a mail reports the reset", is_told).await;
}

#[tokio::test]
async fn an_undo_link_deletes_no_account_that_the_backend_has_created() {
    let node = Node::start().await;
    let user = node.register_verified("former").await;
    let undo = change_address(&node, &user, "moved@example.com").await;
    let created = node.manage(Method::POST, "/users", json!({ "email": user.email })).await;
    let successor = created.expect_ok(201).text_of("id");

    assert_ne!(node.api.post("/auth/verify-email", undo).await.status, 200);
    assert_eq!(account(&node, &successor).await["email"], user.email);
}

#[tokio::test]
async fn the_reader_of_a_mistyped_address_gets_no_way_into_the_corrected_account() {
    let node = Node::start().await;
    let user = node.register("aad").await;
    let correct = "ada@example.com";
    let magic_link = node.magic_link(&user.email).await;
    user.session.put("/users/me", json!({ "email": correct })).await.expect_ok(200);
    let body = json!({ "token": node.mail_to(correct).await.token() });
    user.session.post("/auth/verify-email", body).await.expect_ok(200);

    // An undo link would arrive before this later mail.
    node.magic_link(correct).await;
    let mails = node.mails_to(&user.email).await;
    assert!(mails.iter().all(|mail| !mail.link.contains("change=undo")));
    post_form(&node, magic_link).await.expect_error(401, "invalid_token");
    user.session.expect_active().await;
}
