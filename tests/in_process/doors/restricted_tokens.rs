//! The library and the token of a guest who has signed in through an organization.

use janua::SessionError;
use janua_tests::User;
use janua_tests::oauth_client::part;
use reqwest::Method;
use serde_json::json;

use super::{Scene, claims};

#[tokio::test(flavor = "multi_thread")]
async fn the_library_accepts_a_restricted_token_only_on_request() {
    let scene = Scene::start().await;
    let acme = scene.organization("acme", false).await;
    let connection = scene.connect(&acme, true).await;
    let guest = User::register(scene.api.clone(), "guest").await;
    scene.manage(Method::POST, &format!("{acme}/members"), json!({ "userId": guest.id })).await;
    scene.issuer.link(&guest.session, &connection, &claims(&guest.email)).await;
    let code = scene.issuer.login_code(&scene.api, &connection, &claims(&guest.email)).await;
    let login = scene.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
    let token = login.expect_ok(200).text_of("session.accessToken");
    assert_eq!(part(&token, 1)["aud"], "urn:janua:restricted:http://localhost:3000");

    let client = [127, 0, 0, 1].into();
    let sessions = scene.node.sessions().allow_tokens_without_client();
    assert!(matches!(sessions.check_token(&token, client).await, Err(SessionError::Restricted)));
    let session = sessions.allow_restricted().check_token(&token, client).await.unwrap();
    assert_eq!(session.restricted_to.as_deref(), acme.strip_prefix("/organizations/"));
}
