//! Invited people in a tenant with `registration: "invite"`.

use janua_tests::authenticator::Authenticator;
use janua_tests::node::answer;
use reqwest::Method;
use serde_json::{Value, json};

use super::{INVITATION, PROVIDER, SIGN_UP, Scene, claims};

const ANN: &str = "ann@example.com";

/// Returns the scene, and the path of Ann's invitation.
async fn invite_ann() -> (Scene, String) {
    let scene = Scene::start().await;
    scene.configure(json!({ "registration": "invite" })).await;
    let invitation = scene.invite(&scene.organization("acme", false).await, ANN).await;
    (scene, invitation)
}

#[tokio::test]
async fn a_provider_on_the_page_admits_only_a_verified_address_and_gives_no_default_group() {
    let (scene, _) = invite_ann().await;
    let group = scene.manage(Method::POST, "/groups", json!({ "name": "staff" })).await;
    let group = group.text_of("id");
    scene.configure(json!({ "defaultGroupIds": [group] })).await;
    let unverified = json!({ "sub": "mallory", "email": ANN, "email_verified": false });
    scene.log_in_at(PROVIDER, &unverified).await.expect_error(403, "insufficient_permissions");

    let mut ann = scene.open(scene.last_mail(ANN).await.unwrap().page()).await;
    scene.issuer.sign_in(&mut ann, &claims(ANN)).await;
    ann.submit(INVITATION, &[("action", "accept")]).await;
    ann.expect_text("You have joined the organization.");
    let members = scene.manage(Method::GET, &format!("/groups/{group}/members"), Value::Null).await;
    assert!(!members.text.contains("usr_"), "{}", members.text);
}

#[tokio::test]
async fn a_revoked_invitation_admits_nobody() {
    let (scene, invitation) = invite_ann().await;
    scene.api.post("/auth/magic-link/send", json!({ "email": ANN })).await.expect_ok(200);
    let mail = scene.last_mail(ANN).await.unwrap();
    assert!(mail.link.contains("magic-link"), "an invitation replaces magicLinkSignup");
    scene.manage(Method::DELETE, &invitation, Value::Null).await;
    let used = scene.api.post("/auth/magic-link/verify", json!({ "token": mail.token() })).await;
    used.expect_error(401, "invalid_token");
    scene.log_in_at(PROVIDER, &claims(ANN)).await.expect_error(403, "insufficient_permissions");
}

#[tokio::test]
async fn the_sign_up_and_another_account_of_a_provider_lead_back_to_the_invitation() {
    let (scene, _) = invite_ann().await;
    scene.open(SIGN_UP).await.expect_heading("You need an invitation");
    let mut ann = scene.open(scene.last_mail(ANN).await.unwrap().page()).await;
    scene.issuer.sign_in(&mut ann, &claims("ann@home.example")).await;
    ann.expect_text("use the email address that received it");
}

#[tokio::test]
async fn an_invited_person_adds_a_passkey_if_no_other_method_is_enabled() {
    let (scene, _) = invite_ann().await;
    scene.configure(json!({ "login": { "methods": ["passkey"] } })).await;
    let mut ann = scene.open(scene.last_mail(ANN).await.unwrap().page()).await;
    ann.submit(INVITATION, &[("action", "register")]).await;
    ann.expect_heading("Passkeys");

    let (_, rest) = ann.page.text.split_once(r#"name="formToken" value=""#).unwrap();
    let begin = ann
        .request(Method::POST, "/ui/passkeys/begin")
        .header("content-type", "application/x-www-form-urlencoded")
        .body(format!("formToken={}", rest.split_once('"').unwrap().0));
    let credential = Authenticator::new().create_passkey(answer(begin).await.data());
    ann.submit("/ui/passkeys", &[("credential", &credential.to_string())]).await;
    ann.expect_text("You have joined the organization.");
}
