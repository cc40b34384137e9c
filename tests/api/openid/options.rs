//! The options for applications that keep the configuration of a former server.

use janua_tests::WebhookReceiver;
use janua_tests::oauth_client::{CALLBACK, DEVICE_GRANT, ISSUER, part};

use super::*;

const SECRET: &str = "a+secret/of%20the-former-server-0123=";

#[tokio::test]
async fn an_unknown_or_invalid_field_is_named_and_a_response_is_accepted() {
    let node = Node::start().await;
    let nobody = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq";
    for (mut body, field) in [
        (json!({ "allowedRoles": ["admin"] }), "allowedRoles"),
        (json!({ "access": { "alow": {} } }), "access.alow"),
        (json!({ "access": [] }), "access"),
        (json!({ "access": { "allow": { "groups": [] } } }), "access.allow.groups"),
        (json!({ "access": { "allow": { "userIds": [nobody] } } }), "access.allow.userIds"),
        (json!({ "access": { "allowedIpRanges": ["office"] } }), "access.allowedIpRanges"),
        (json!({ "resources": [{ "identifier": API, "scope": [] }] }), "resources[0].scope"),
        (json!({ "clientId": "cli_mine" }), "clientId"),
        (json!({ "clientId": nobody }), "clientId"),
        (json!({ "secret": "short" }), "secret"),
        (json!({ "secret": SECRET, "authMethod": "none" }), "secret"),
        (json!({ "rotatesRefreshTokens": false, "authMethod": "none" }), "rotatesRefreshTokens"),
        (json!({ "homeUrl": "http://app.example" }), "homeUrl"),
        (json!({ "defaultScopes": ["group"] }), "defaultScopes"),
    ] {
        (body["name"], body["redirectUris"]) = (json!("App"), json!([CALLBACK]));
        let rejected = node.manage(Method::POST, "/clients", body).await;
        assert_eq!(rejected.body["error"]["details"][0]["field"], field, "{}", rejected.text);
    }
    let client = format!("/clients/{}", OAuthClient::create(&node, json!({})).await.id);
    for path in [client, format!("/resource-servers/{}", create_api(&node).await)] {
        let shown = node.manage(Method::GET, &path, Value::Null).await.data().clone();
        assert_eq!(*node.manage(Method::PATCH, &path, shown.clone()).await.data(), shown);
        for body in [json!({ "clientId": "other" }), json!({ "secret": SECRET })] {
            node.manage(Method::PATCH, &path, body).await.expect_error(400, "validation_error");
        }
    }
}

#[tokio::test]
async fn a_reused_client_id_inherits_nothing() {
    let node = Node::start().await;
    create_api(&node).await;
    let fields = json!({
        "clientId": "wiki", "secret": SECRET, "name": "Wiki", "redirectUris": [CALLBACK],
        "grantTypes": ["authorization_code", "refresh_token", "client_credentials", DEVICE_GRANT],
        "resources": [{ "identifier": API, "scopes": ["read"] }], "introspects": [API],
    });
    let client = OAuthClient::create(&node, fields.clone()).await;
    assert_eq!((&*client.id, &*client.secret), ("wiki", SECRET));
    node.manage(Method::POST, "/clients", fields.clone())
        .await
        .expect_error(409, "identifier_taken");
    let mut browser = node.signed_in(&node.register("alice").await).await;
    let user = client.tokens(&mut browser, "openid offline_access").await;
    let own = client.post("token", &[("grant_type", "client_credentials")]).await;
    let device = client.post("device_authorization", &[]).await;
    let poll = [("grant_type", DEVICE_GRANT), ("device_code", device.member("device_code"))];
    for (is_first, error) in [(true, "authorization_pending"), (false, "invalid_grant")] {
        for token in
            [user.member("access_token"), user.member("refresh_token"), own.member("access_token")]
        {
            assert_eq!(client.is_active(token).await, is_first);
        }
        client.post("token", &poll).await.expect_oauth_error(400, error);
        node.manage(Method::DELETE, "/clients/wiki", Value::Null).await.expect_ok(200);
        OAuthClient::create(&node, fields.clone()).await;
    }
}

#[tokio::test]
async fn tokens_follow_the_options_of_their_client() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let receiver = WebhookReceiver::start().await;
    let alice = node.register("alice").await;
    let fields = json!({
        "subject": "externalId", "defaultScopes": ["email", "groups"], "audienceIncludesClient": true,
        "rotatesRefreshTokens": false, "backchannelLogoutUri": receiver.url(),
    });
    let client = OAuthClient::create(&node, fields).await;
    let mut browser = node.signed_in(&alice).await;
    let user = format!("/users/{}", alice.id);
    let ends = [
        (&*alice.id, Method::PATCH, json!({ "externalId": "4711" })),
        ("4711", Method::DELETE, Value::Null),
    ];
    for (number, (subject, method, body)) in ends.into_iter().enumerate() {
        let tokens = client.tokens(&mut browser, "openid").await;
        let [access, id, refresh] =
            ["access_token", "id_token", "refresh_token"].map(|name| tokens.member(name));
        assert_eq!(part(access, 1)["aud"], json!([ISSUER, client.id]));
        client.code(&mut browser, &[("id_token_hint", id), ("prompt", "none")]).await;
        let narrowed =
            [("grant_type", "refresh_token"), ("refresh_token", refresh), ("scope", "openid")];
        let renewed = client.post("token", &narrowed).await;
        assert_eq!(
            [renewed.member("refresh_token"), renewed.member("scope")],
            [refresh, "openid email groups"]
        );
        let mut claims = vec![part(access, 1), part(id, 1), client.userinfo(access).await.body];
        for token in [access, refresh] {
            let described = client.post("introspect", &[("token", token)]).await.body;
            assert!(described["username"] == alice.email && described["email"] == alice.email);
            assert!(described["groups"].is_array() && described["name"].is_null());
            claims.push(described);
        }
        node.manage(method, &user, body).await.expect_ok(200);
        claims.push(part(&receiver.call(number).await.text, 1));
        assert!(claims.iter().all(|claims| claims["sub"] == subject), "{claims:?}");
        assert!(!client.is_active(access).await);
    }
}
