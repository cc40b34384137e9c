//! The tokens of users: their claims, their kinds and their end.

use janua_tests::WebhookReceiver;
use janua_tests::node::answer;
use janua_tests::oauth_client::{DEVICE_GRANT, ISSUER, form, part, path};
use janua_tests::response::has_exactly;

use super::*;

#[tokio::test]
async fn tokens_and_userinfo_have_the_claims_of_their_scopes() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    node.manage(Method::PATCH, &format!("/users/{}", alice.id), json!({ "username": "alice" }))
        .await
        .expect_ok(200);
    let fields = json!({ "idTokenAlgorithm": "ES256", "accessTtl": 120 });
    let client = OAuthClient::create(&node, fields).await;
    let mut browser = node.signed_in(&alice).await;
    let tokens = client.tokens(&mut browser, "openid profile email phone groups unknown").await;
    assert_eq!(tokens.member("scope"), "openid profile email phone groups");
    let id_token = tokens.member("id_token");
    let access_token = tokens.member("access_token");
    let identity = part(id_token, 1);
    let info = client.userinfo(access_token).await.body;
    let expected = json!({
        "sub": alice.id, "name": "alice", "preferred_username": "alice", "nickname": "alice",
        "updated_at": info["updated_at"].as_u64().unwrap(), "email": alice.email,
        "email_verified": false, "groups": [format!("{organization}:owner")],
    });
    assert_eq!(info, expected);
    let mut names: Vec<_> =
        "iss aud exp iat auth_time acr amr sid at_hash nonce".split(' ').collect();
    names.extend(expected.as_object().unwrap().keys().map(String::as_str));
    has_exactly(&identity, &names);
    assert!(
        identity["aud"] == client.id && identity["nonce"] == "n-1" && identity["iss"] == ISSUER
    );
    assert_eq!(identity["exp"], identity["iat"].as_u64().unwrap() + 120);
    assert_eq!(part(id_token, 0)["alg"], "ES256");
    let names =
        "iss sub aud client_id scope exp iat jti sid auth_time acr amr groups email email_verified";
    has_exactly(&part(access_token, 1), &names.split(' ').collect::<Vec<_>>());
    let posted = answer(form(&node.api, "userinfo", &[("access_token", access_token)])).await;
    assert_eq!(posted.body, expected);
    let in_query = node.api.get(&format!("{}?access_token={access_token}", path("userinfo"))).await;
    assert_eq!(in_query.status, 401);

    let tokens = client.tokens(&mut browser, "openid organization profile").await;
    alice.session.put("/users/me", json!({ "firstName": "Alice" })).await.expect_ok(200);
    let refreshed = client.refresh(tokens.member("refresh_token")).await;
    let identity = part(refreshed.member("id_token"), 1);
    assert!(identity["name"] == "Alice" && identity["org"] == organization, "{identity}");
    assert_eq!(identity["roles"], json!(["owner"]));
    let again = client.refresh(tokens.member("refresh_token")).await;
    assert_eq!(again.member("refresh_token"), refreshed.member("refresh_token"));
    assert!(!client.is_active(tokens.member("refresh_token")).await);
    assert!(client.is_active(refreshed.member("refresh_token")).await);
}

#[tokio::test]
async fn no_token_is_accepted_as_another_kind() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let client = OAuthClient::create(&node, json!({})).await;
    let other = OAuthClient::create(&node, json!({})).await;
    let tokens = client.tokens(&mut node.signed_in(&alice).await, "openid offline_access").await;
    let [access, identity, refresh] =
        ["access_token", "id_token", "refresh_token"].map(|name| tokens.member(name));
    for token in [access, identity, refresh, &refresh[1..]] {
        node.api.me(token).await.expect_error(401, "invalid_token");
        node.api.refresh(token).await.expect_error(401, "invalid_token");
    }
    let session = &alice.session;
    let forged = format!("{access}AA");
    let renamed = format!("o{}", session.refresh_token);
    for token in [identity, &session.access_token, &session.refresh_token, &renamed, &forged] {
        client.userinfo(token).await.expect_oauth_error(401, "invalid_token");
        client.refresh(token).await.expect_oauth_error(400, "invalid_grant");
        assert!(!client.is_active(token).await);
    }
    other.refresh(refresh).await.expect_oauth_error(400, "invalid_grant");
    for token in [access, refresh] {
        assert_eq!(other.post("revoke", &[("token", token)]).await.status, 200);
        assert!(!other.is_active(token).await && client.is_active(token).await);
    }
    assert_eq!(client.post("revoke", &[("token", access)]).await.status, 200);
    client.refresh(refresh).await.expect_oauth_error(400, "invalid_grant");
}

#[tokio::test]
async fn a_device_polls_at_its_pace() {
    let node = Node::start().await;
    let fields = json!({ "authMethod": "none", "grantTypes": [DEVICE_GRANT] });
    let client = OAuthClient::create(&node, fields).await;
    let started = client.post("device_authorization", &[("scope", "openid")]).await;
    let pattern = regex::Regex::new("^[B-DF-HJ-NP-TV-XZ]{4}-[B-DF-HJ-NP-TV-XZ]{4}$").unwrap();
    assert!(pattern.is_match(started.member("user_code")), "{}", started.text);
    assert!(started.body["interval"] == 5 && started.body["expires_in"] == 600);
    let poll = [("grant_type", DEVICE_GRANT), ("device_code", started.member("device_code"))];
    client.post("token", &poll).await.expect_oauth_error(400, "authorization_pending");
    client.post("token", &poll).await.expect_oauth_error(400, "slow_down");
    client.post("introspect", &[("token", "x")]).await.expect_oauth_error(401, "invalid_client");
}

#[tokio::test]
async fn the_end_of_a_browser_session_is_delivered_until_the_client_accepts_it() {
    let setup = Node::with("outbound.allow_private_addresses", true);
    let node = setup.with("openid.logout_retries", "50ms,100ms").start().await;
    let receiver = WebhookReceiver::start().await;
    receiver.will_answer(&[500, 302]);
    let alice = node.register("alice").await;
    let client =
        OAuthClient::create(&node, json!({ "backchannelLogoutUri": receiver.url() })).await;
    let mut browser = node.signed_in(&alice).await;
    let online = client.tokens(&mut browser, "openid").await;
    let offline = client.tokens(&mut browser, "openid offline_access").await;
    let sid = part(online.member("id_token"), 1)["sid"].as_str().unwrap().to_owned();
    alice.session.delete(&format!("/sessions/{sid}")).await.expect_ok(200);
    assert!(!client.is_active(online.member("access_token")).await);
    assert_eq!(client.refresh(offline.member("refresh_token")).await.status, 200);

    let mut ids = std::collections::BTreeSet::new();
    for number in 0..3 {
        let call = receiver.call(number).await;
        let token = call.text.strip_prefix("logout_token=").expect("a form");
        let claims = part(token, 1);
        assert_eq!(part(token, 0)["typ"], "logout+jwt");
        has_exactly(&claims, &["iss", "aud", "sub", "sid", "iat", "exp", "jti", "events"]);
        assert!(claims["sid"] == sid && claims["sub"] == alice.id && claims["aud"] == client.id);
        assert!(ids.insert(claims["jti"].to_string()), "each attempt has a new token");
    }
}
