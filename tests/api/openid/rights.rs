//! A right that returns restores no token.

use janua_tests::node::answer;

use super::*;

#[tokio::test]
async fn tokens_stay_ended_after_a_right_returns() {
    let node = Node::start().await;
    let api = format!("/resource-servers/{}", create_api(&node).await);
    let mut browser = node.signed_in(&node.register("alice").await).await;
    let resources = |scope| json!({ "resources": [{ "identifier": API, "scopes": [scope] }] });
    let mut rights = resources("read");
    rights["grantTypes"] = json!(["authorization_code", "refresh_token", "client_credentials"]);
    let client = OAuthClient::create(&node, rights.clone()).await;
    let own = format!("/clients/{}", client.id);
    for (path, loss, restored) in [
        (&own, json!({ "resources": [] }), &rights),
        (&own, resources("write"), &rights),
        (&own, json!({ "grantTypes": ["authorization_code"] }), &rights),
        (&api, json!({ "scopes": [] }), &json!({ "scopes": [{ "name": "read" }] })),
    ] {
        let code = client.code(&mut browser, &[("resource", API)]).await;
        let of_user = answer(client.redemption(&code)).await;
        let of_client = client.post("token", &[CLIENT_CREDENTIALS]).await;
        node.manage(Method::PATCH, &own, json!({ "name": "Other" })).await.expect_ok(200);
        assert!(client.is_active(of_client.member("access_token")).await);
        assert!(client.is_active(of_user.member("access_token")).await);
        for change in [&loss, restored] {
            node.manage(Method::PATCH, path, change.clone()).await.expect_ok(200);
        }
        assert!(!client.is_active(of_client.member("access_token")).await, "{loss}");
        assert_eq!(client.refresh(of_user.member("refresh_token")).await.status, 400, "{loss}");
        assert!(!client.is_active(of_user.member("access_token")).await, "{loss}");
    }
}

#[tokio::test]
async fn a_denied_standard_scope_ends_and_returns_only_with_a_new_login() {
    let node = Node::start().await;
    let mut browser = node.signed_in(&node.register("alice").await).await;
    let client = OAuthClient::create(&node, json!({})).await;
    let deny = async |scopes: Value| {
        let path = format!("/clients/{}", client.id);
        let body = json!({ "deniedScopes": scopes });
        node.manage(Method::PATCH, &path, body).await.expect_ok(200);
    };
    let all = "openid email offline_access";
    let offline = client.tokens(&mut browser, all).await;
    let mut online = client.tokens(&mut browser, "openid email").await;
    deny(json!(["phone"])).await;
    assert!(client.is_active(offline.member("refresh_token")).await);
    for denied in [json!(["email", "offline_access"]), json!([])] {
        deny(denied).await;
        assert!(!client.is_active(offline.member("access_token")).await);
        client
            .refresh(offline.member("refresh_token"))
            .await
            .expect_oauth_error(400, "invalid_grant");
        online = client.refresh(online.member("refresh_token")).await.expect_http(200);
        assert_eq!(online.member("scope"), "openid");
    }
    let again = client.tokens(&mut browser, all).await;
    assert_eq!(client.refresh(again.member("refresh_token")).await.member("scope"), all);
}

#[tokio::test]
async fn userinfo_and_introspection_omit_the_claims_of_a_lost_scope() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    alice.session.creates_organization("Acme").await;
    let client = OAuthClient::create(&node, json!({})).await;
    let all = "openid email profile groups organization";
    let tokens = client.tokens(&mut node.signed_in(&alice).await, all).await;
    let token = tokens.member("access_token");
    let path = format!("/clients/{}", client.id);
    let claims = [
        ("email", "email"),
        ("profile", "updated_at"),
        ("groups", "groups"),
        ("organization", "org"),
    ];
    for (last_lost, (scope, _)) in claims.iter().enumerate() {
        node.manage(Method::PATCH, &path, json!({ "deniedScopes": [scope] })).await.expect_ok(200);
        let introspected = client.post("introspect", &[("token", token)]).await;
        for response in [client.userinfo(token).await.expect_http(200), introspected] {
            for (index, (_, claim)) in claims.iter().enumerate() {
                let is_shown = response.body.get(claim).is_some();
                assert_eq!(is_shown, index > last_lost, "{claim}: {}", response.text);
            }
        }
    }
}
