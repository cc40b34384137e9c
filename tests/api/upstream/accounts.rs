//! Matching of provider identities with accounts.

use janua_tests::issuer::Issuer;
use janua_tests::users::PASSWORD;
use janua_tests::{Authenticator, Browser, Node, Response, Session, User, concurrently};
use serde_json::json;

use super::{
    alice, body, body as body_of, changed, configure, identities, scene, session_of, sign_in,
    start_login, start_login_with,
};

#[tokio::test]
async fn the_subject_is_the_key_and_the_address_is_not() {
    let (node, issuer) = scene().await;
    let first = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    let moved = changed(&alice(), json!({ "email": "alice@elsewhere.example" }));
    let again = sign_in(&node, &issuer, &moved).await.expect_ok(200);
    assert_eq!(again.data()["user"]["id"], first.data()["user"]["id"]);
    assert_eq!(again.data()["user"]["email"], "alice@example.com");
    // Another user, who has her old address at the provider.
    let other = changed(&alice(), json!({ "sub": "alice-2" }));
    let answer = sign_in(&node, &issuer, &other).await;
    answer.expect_error(409, "identity_already_linked");
}

#[tokio::test]
async fn a_verified_address_on_both_sides_links_by_itself() {
    let (node, issuer) = scene().await;
    // Another provider verifies the address here.
    configure(
        &node,
        json!({ "oauth": { "other": {
        "clientId": "janua", "clientSecret": janua_tests::issuer::SECRET,
        "issuer": issuer.base(), "enabled": true,
    } } }),
    )
    .await;
    let first = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    let mut browser = Browser::new(&node.api);
    let authorization_url = start_login_with(&mut browser, "other").await;
    let back = issuer.approve(&authorization_url, &alice());
    let answer = node.api.post("/auth/oauth/other/callback", body(&back)).await.expect_ok(200);
    assert_eq!(answer.data()["user"]["id"], first.data()["user"]["id"]);
    assert_eq!(answer.data()["isNewUser"], false);
    let session = Session::of(&node.api, answer.data());
    let linked = identities(&session).await;
    let names: Vec<_> = linked.iter().map(|identity| identity["provider"].clone()).collect();
    assert_eq!(names, ["acme", "other"]);
}

#[tokio::test]
async fn an_unverified_provider_address_links_nothing_and_verifies_nothing() {
    let (node, issuer) = scene().await;
    let victim = node.register("alice").await;
    let unverified = changed(&alice(), json!({ "email_verified": false }));
    for claims in [&unverified, &changed(&alice(), json!({ "email_verified": null }))] {
        let answer = sign_in(&node, &issuer, claims).await;
        answer.expect_error(409, "account_link_required");
    }
    victim.session.expect_active().await;
    assert_eq!(victim.session.me().await.data()["emailVerified"], false);
    let other = changed(&unverified, json!({ "email": "bob@example.com", "sub": "bob" }));
    let session = session_of(&node, &issuer, &other).await;
    assert_eq!(session.me().await.data()["emailVerified"], false);
}

#[tokio::test]
async fn an_issuer_may_say_by_a_text_whether_an_address_is_verified() {
    let (node, issuer) = scene().await;
    for (name, text, verified) in [("ann", "true", true), ("ben", "false", false)] {
        let email = format!("{name}@example.com");
        let claims = json!({ "sub": name, "email": email, "email_verified": text });
        let session = session_of(&node, &issuer, &claims).await;
        assert_eq!(session.me().await.data()["emailVerified"], verified, "{text}");
    }
    issuer.use_userinfo_only(None);
    let claims = json!({ "sub": "eve", "email": "eve@example.com", "email_verified": "true" });
    let session = session_of(&node, &issuer, &claims).await;
    assert_eq!(session.me().await.data()["emailVerified"], true);
}

#[tokio::test]
async fn registering_a_foreign_address_gives_no_access() {
    let (node, issuer) = scene().await;
    let mallory = node.register("alice").await;
    let phone = mallory.log_in().await;
    // Alice owns the address, but the account may belong to someone else, so she is not signed in.
    for _ in 0..2 {
        let answer = sign_in(&node, &issuer, &alice()).await;
        answer.expect_error(409, "account_link_required");
    }
    // The verification link alone changes nothing.
    let link = json!({ "token": node.mail_to(&mallory.email).await.token() });
    node.api.post("/auth/verify-email", link).await.expect_error(401, "authentication_required");
    sign_in(&node, &issuer, &alice()).await.expect_error(409, "account_link_required");
    // She signs in by mail once, and then with the provider.
    sign_in_as_owner(&node, Way::Link).await.expect_ok(200);
    let entered = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    assert_eq!(entered.text_of("user.id"), mallory.id);
    mallory.session.expect_revoked().await;
    phone.expect_revoked().await;
    mallory.guess(PASSWORD).await.expect_error(401, "invalid_credentials");
}

#[tokio::test]
async fn a_registered_user_links_a_provider_and_keeps_everything() {
    let (node, issuer) = scene().await;
    let alice_here = node.register("alice").await;
    sign_in(&node, &issuer, &alice()).await.expect_error(409, "account_link_required");
    let session = alice_here.log_in().await;
    let begun = session.post("/auth/oauth/acme/link", json!({ "redirectUri": super::PAGE })).await;
    let authorization_url =
        begun.expect_ok(200).text_of("authorizationUrl").parse().expect("a URL");
    let back = issuer.approve(&authorization_url, &alice());
    session.post("/auth/oauth/acme/callback", body(&back)).await.expect_ok(200);
    let entered = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    assert_eq!(entered.data().get("passwordRemoved"), None, "{}", entered.text);
    assert_eq!(session.me().await.data()["emailVerified"], true);
    alice_here.log_in().await;
}

#[tokio::test]
async fn an_attackers_identity_is_removed_when_the_owner_signs_in() {
    let (node, issuer) = scene().await;
    let trap = changed(
        &alice(),
        json!({ "sub": "mallory", "email_verified": false, "email": "alice@example.com" }),
    );
    let mallory = session_of(&node, &issuer, &trap).await;
    sign_in(&node, &issuer, &alice()).await.expect_error(409, "account_link_required");
    sign_in_as_owner(&node, Way::Link).await.expect_ok(200);
    mallory.expect_revoked().await;
    sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    let answer = sign_in(&node, &issuer, &trap).await;
    answer.expect_error(409, "account_link_required");
}

#[tokio::test]
async fn concurrent_callbacks_of_a_new_user_create_one_account() {
    let (node, issuer) = scene().await;
    let mut bodies = Vec::new();
    for _ in 0..8 {
        let mut browser = Browser::new(&node.api);
        bodies.push(body(&issuer.approve(&start_login(&mut browser).await, &alice())));
    }
    let api = node.api.clone();
    let answers = concurrently(bodies.len(), |number| {
        let api = api.clone();
        let body = bodies[number].clone();
        async move { api.post("/auth/oauth/acme/callback", body).await.expect_ok(200) }
    });
    let answers = answers.await;
    let new = answers.iter().filter(|answer| answer.data()["isNewUser"] == true).count();
    assert_eq!(new, 1);
    let id = answers[0].text_of("user.id");
    assert!(answers.iter().all(|answer| answer.text_of("user.id") == id));
}

#[tokio::test]
async fn disabled_registration_applies_to_providers() {
    let (node, issuer) = scene().await;
    configure(&node, json!({ "registration": "closed" })).await;
    let answer = sign_in(&node, &issuer, &alice()).await;
    answer.expect_error(403, "insufficient_permissions");
    configure(&node, json!({ "registration": "open" })).await;
    sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    configure(&node, json!({ "registration": "invite" })).await;
    sign_in(&node, &issuer, &alice()).await.expect_ok(200);
}

#[tokio::test]
async fn a_second_factor_follows_a_provider_whoever_has_verified_the_address() {
    let (node, issuer) = scene().await;
    let by_herself = node.register_verified("ann").await;
    let by_backend = node.register("ben").await;
    let path = format!("/users/{}", by_backend.id);
    let verified = json!({ "emailVerified": true });
    node.manage(reqwest::Method::PATCH, &path, verified).await.expect_ok(200);
    for user in [by_herself, by_backend] {
        let mut app = user.enrol_app().await;
        let claims = changed(&alice(), json!({ "sub": user.id, "email": user.email }));
        let mfa_challenge = sign_in(&node, &issuer, &claims).await.expect_ok(200);
        assert_eq!(mfa_challenge.data()["requiresMfa"], true, "{}", mfa_challenge.text);
        assert!(mfa_challenge.data().get("session").is_none(), "{}", mfa_challenge.text);
        let token = mfa_challenge.text_of("tempToken");
        node.api.send_code(&token, &app.code().await).await.expect_ok(200);
    }
}

/// Everything that an attacker can store in an account with another person's address.
async fn add_everything(node: &Node, issuer: &Issuer, mallory: &User) -> Authenticator {
    let body = json!({ "redirectUri": super::PAGE });
    let begun = mallory.session.post("/auth/oauth/acme/link", body).await.expect_ok(200);
    let authorization_url = begun.text_of("authorizationUrl").parse().expect("a URL");
    let back = issuer.approve(&authorization_url, &mallorys());
    mallory.session.post("/auth/oauth/acme/callback", body_of(&back)).await.expect_ok(200);
    let profile = json!({ "firstName": "Mallory", "phoneNumber": "+14155550123" });
    mallory.session.put("/users/me", profile).await.expect_ok(200);
    let (passkey, _) = mallory.session.register_passkey().await;
    assert_eq!(node.mails_to(&mallory.email).await.len(), 3, "the verification, and two notices");
    passkey
}

fn mallorys() -> serde_json::Value {
    json!({ "sub": "mallory-1", "email": "mallory@elsewhere.example", "email_verified": true })
}

/// Sign-in methods of the address owner.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Way {
    Link,
    Reset,
}

/// Signs in as the address owner; returns the final response.
async fn sign_in_as_owner(node: &Node, way: Way) -> Response {
    let email = json!({ "email": "alice@example.com" });
    match way {
        Way::Link => {
            node.api.post("/auth/magic-link/send", email).await.expect_ok(200);
            let token = node.mail_to("alice@example.com").await.token();
            node.api.get(&format!("/auth/magic-link/verify?token={token}")).await
        }
        Way::Reset => {
            node.api.post("/auth/password/forgot", email).await.expect_ok(200);
            let token = node.mail_to("alice@example.com").await.token();
            let new = "A-second-river-41!";
            let reset = json!({ "token": token, "newPassword": new });
            node.api.post("/auth/password/reset", reset).await.expect_ok(200);
            node.api.login("alice@example.com", new).await
        }
    }
}

#[tokio::test]
async fn an_attackers_credentials_are_removed_when_the_owner_signs_in() {
    for way in [Way::Link, Way::Reset] {
        let (node, issuer) = scene().await;
        let mallory = node.register("alice").await;
        let mut passkey = add_everything(&node, &issuer, &mallory).await;
        let options = node.api.begin_passkey_login(json!({ "email": mallory.email })).await;
        let waiting = mallory.session.begin_passkey_registration().await;
        let other = mallory.log_in().await;
        // Mallory cannot follow the link, because the mail goes to the address owner.
        node.api
            .post("/auth/magic-link/send", json!({ "email": mallory.email }))
            .await
            .expect_ok(200);
        let old_link = node.mail_to(&mallory.email).await.token();

        let waits_for_passkey = sign_in_as_owner(&node, way).await.expect_ok(200);
        let body = json!({ "tempToken": waits_for_passkey.text_of("tempToken") });
        let entered = node.api.post("/auth/login/mfa/disown", body).await.expect_ok(200);
        let owner = Session::of(&node.api, entered.data());
        let me = owner.me().await.expect_ok(200);
        assert_eq!(
            (&me.data()["id"], &me.data()["emailVerified"]),
            (&json!(mallory.id), &json!(true))
        );
        assert_eq!(me.data()["phoneNumber"], serde_json::Value::Null, "{way:?}");
        assert_eq!(me.data()["firstName"], "Mallory", "what is shown is the owner's to change");
        let passkeys = owner.get("/passkeys").await.expect_ok(200);
        assert_eq!(passkeys.data()["passkeys"], json!([]), "{way:?}");
        assert!(identities(&owner).await.is_empty(), "{way:?}");

        mallory.session.expect_revoked().await;
        other.expect_revoked().await;
        mallory.guess(PASSWORD).await.expect_error(401, "invalid_credentials");
        let signed = passkey.sign(&options);
        assert_eq!(node.api.complete_passkey_login(signed).await.status, 401, "{way:?}");
        let made = Authenticator::new().create_passkey(&waiting);
        mallory
            .session
            .complete_passkey_registration(made)
            .await
            .expect_error(401, "session_revoked");
        let path = format!("/auth/magic-link/verify?token={old_link}");
        node.api.get(&path).await.expect_error(401, "invalid_token");
        let theirs = sign_in(&node, &issuer, &mallorys()).await.expect_ok(200);
        assert_ne!(theirs.text_of("user.id"), mallory.id, "{way:?}");
        owner.expect_active().await;
    }
}

#[tokio::test]
async fn an_owner_recovers_an_account_with_an_attackers_second_factor() {
    for way in [Way::Link, Way::Reset] {
        let node = Node::start().await;
        let mallory = node.register("alice").await;
        mallory.enrol_app().await;
        let mfa_challenge = sign_in_as_owner(&node, way).await.expect_ok(200);
        assert_eq!(mfa_challenge.data()["requiresMfa"], true, "{}", mfa_challenge.text);
        let body = json!({ "tempToken": mfa_challenge.text_of("tempToken") });
        let disown = "/auth/login/mfa/disown";
        let entered = node.api.post(disown, body.clone()).await.expect_ok(200);
        node.api.post(disown, body).await.expect_error(401, "token_used");
        let owner = Session::of(&node.api, entered.data());
        assert_eq!(owner.me().await.data()["mfaEnabled"], false, "{way:?}");
        let removed = entered.data().get("passwordRemoved");
        assert_eq!(removed, (way != Way::Reset).then_some(&json!(true)), "{way:?}");
    }
}

#[tokio::test]
async fn a_confirmed_second_factor_is_not_removed() {
    let node = Node::start().await;
    let user = node.register("alice").await;
    let mut app = user.enrol_app().await;
    let disowns = async |mfa_challenge: &Response| {
        let body = json!({ "tempToken": mfa_challenge.text_of("tempToken") });
        node.api.post("/auth/login/mfa/disown", body).await
    };
    let mfa_challenge = node.api.login(&user.email, PASSWORD).await.expect_ok(200);
    disowns(&mfa_challenge).await.expect_error(404, "resource_not_found");
    let mfa_challenge = sign_in_as_owner(&node, Way::Link).await.expect_ok(200);
    let shown = node.api.send_code(&mfa_challenge.text_of("tempToken"), &app.code().await).await;
    let session = Session::of(&node.api, shown.expect_ok(200).data());
    let mfa_challenge = sign_in_as_owner(&node, Way::Link).await.expect_ok(200);
    disowns(&mfa_challenge).await.expect_error(404, "resource_not_found");
    assert_eq!(session.me().await.data()["mfaEnabled"], true);
}
