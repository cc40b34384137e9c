//! Client authentication, client credentials and DPoP.

use std::sync::{Arc, Mutex};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::secret::SecretHash;
use janua_tests::node::answer;
use janua_tests::oauth_client::{ClientKey, ISSUER, form, now, part, path};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use super::*;

#[tokio::test]
async fn a_secret_is_accepted_in_the_header_or_the_body() {
    let node = Node::start().await;
    create_api(&node).await;
    let client = create_service(&node, json!({})).await;
    let id = ("client_id", &*client.id);
    let secret = ("client_secret", &*client.secret);
    let in_body =
        |fields: &[_]| form(&node.api, "token", &[fields, &[CLIENT_CREDENTIALS]].concat());
    let encoded = OAuthClient { id: client.id.replace('_', "%5F"), ..client.clone() };
    for request in [in_body(&[id, secret]), encoded.request("token", &[CLIENT_CREDENTIALS, id])] {
        assert_eq!(answer(request).await.member("scope"), "read");
    }
    let missing = answer(in_body(&[id])).await.expect_oauth_error(401, "invalid_client");
    assert_eq!(missing.header("www-authenticate"), "");
    let wrong = answer(in_body(&[]).basic_auth(&client.id, Some("wrong"))).await;
    let wrong = wrong.expect_oauth_error(401, "invalid_client");
    assert!(wrong.header("www-authenticate").starts_with("Basic "));
    let both = client.post("token", &[CLIENT_CREDENTIALS, secret]).await;
    both.expect_oauth_error(400, "invalid_request");
}

#[tokio::test]
async fn a_confidential_client_authenticates_at_every_endpoint() {
    let node = Node::start().await;
    let client = OAuthClient::create(&node, json!({})).await;
    let fields = [("grant_type", "refresh_token"), ("token", "x"), ("client_id", &client.id)];
    for endpoint in ["token", "par", "introspect", "revoke", "device_authorization"] {
        let request = || form(&node.api, endpoint, &fields);
        for request in [request(), request().basic_auth(&client.id, Some("wrong"))] {
            answer(request).await.expect_oauth_error(401, "invalid_client");
        }
    }
}

#[tokio::test]
async fn a_token_of_client_credentials_is_for_one_resource_and_ends_alone() {
    let node = Node::start().await;
    create_api(&node).await;
    let client = create_service(&node, json!({})).await;
    let server = OAuthClient::create(&node, json!({ "introspects": [API] })).await;
    let stranger = OAuthClient::create(&node, json!({})).await;
    let request = async |field| client.post("token", &[CLIENT_CREDENTIALS, field]).await;
    request(("scope", "openid write")).await.expect_oauth_error(400, "invalid_scope");
    request(("resource", ISSUER)).await.expect_oauth_error(400, "invalid_target");
    let with = async |other| {
        client.post("token", &[CLIENT_CREDENTIALS, ("resource", API), ("resource", other)]).await
    };
    with(API).await.expect_http(200);
    with(ISSUER).await.expect_oauth_error(400, "invalid_target");
    let first = request(("scope", "read write")).await;
    let second = request(("resource", API)).await;
    assert_eq!((first.member("scope"), &first.body["expires_in"]), ("read", &json!(300)));
    assert!(first.body.get("refresh_token").is_none());
    let first = first.member("access_token");
    let second = second.member("access_token");
    assert!(part(first, 1)["sub"] == client.id && part(first, 1)["aud"] == API);
    client.userinfo(first).await.expect_oauth_error(403, "insufficient_scope");
    assert!(server.is_active(first).await && !stranger.is_active(first).await);
    for (party, is_active) in [(&server, true), (&client, false)] {
        assert_eq!(party.post("revoke", &[("token", first)]).await.status, 200);
        assert_eq!(server.is_active(first).await, is_active);
    }
    assert!(server.is_active(second).await);
    for enabled in [false, true] {
        let path = format!("/clients/{}", client.id);
        node.manage(Method::PATCH, &path, json!({ "enabled": enabled })).await.expect_ok(200);
        assert!(!server.is_active(second).await);
    }
}

#[tokio::test]
async fn an_assertion_is_checked_and_accepted_once() {
    let node = Node::start().await;
    create_api(&node).await;
    let key = ClientKey::generate("a");
    let fields = json!({ "authMethod": "private_key_jwt", "jwks": { "keys": [key.jwk] } });
    let client = create_service(&node, fields).await;
    let valid = key.assertion(&client, &json!({ "aud": [format!("{ISSUER}/oauth/token")] }));
    assert_eq!(answer(client.with_assertion(&valid)).await.status, 200);
    let changes = [
        json!({ "aud": API }),
        json!({ "iss": "other" }),
        json!({ "jti": null }),
        json!({ "exp": now() - 1 }),
        json!({ "exp": now() + 4000 }),
        json!({ "nbf": now() + 300 }),
    ];
    let invalid = changes.map(|changes| key.assertion(&client, &changes));
    let forged = ClientKey::generate("a").assertion(&client, &json!({}));
    for assertion in invalid.into_iter().chain([valid, forged]) {
        answer(client.with_assertion(&assertion)).await.expect_oauth_error(401, "invalid_client");
    }
}

#[tokio::test]
async fn an_unknown_key_reloads_the_jwks_uri_once_a_minute() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let published = Arc::new(Mutex::new(Value::Null));
    let mut server = JoinSet::new();
    let shared = published.clone();
    server.spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            assert!(stream.read(&mut [0; 4096]).await.unwrap() > 0);
            let body = json!({ "keys": [*shared.lock().unwrap()] });
            let response = format!("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{body}");
            stream.write_all(response.as_bytes()).await.unwrap();
        }
    });
    create_api(&node).await;
    let client =
        create_service(&node, json!({ "authMethod": "private_key_jwt", "jwksUri": url })).await;
    for (kid, status) in [("a", 200), ("b", 200), ("c", 401)] {
        let key = ClientKey::generate(kid);
        *published.lock().unwrap() = key.jwk.clone();
        let response = answer(client.with_assertion(&key.assertion(&client, &json!({})))).await;
        assert_eq!(response.status, status, "{kid}: {}", response.text);
    }
}

#[tokio::test]
async fn a_bound_token_needs_a_new_proof_of_its_key() {
    let node = Node::start().await;
    let client = OAuthClient::create(&node, json!({ "requireDpop": true })).await;
    let mut browser = node.signed_in(&node.register("alice").await).await;
    let key = ClientKey::generate("a");
    let other = ClientKey::generate("b");
    let code = client.code(&mut browser, &[]).await;
    answer(client.redemption(&code)).await.expect_oauth_error(400, "invalid_dpop_proof");
    for changes in [json!({ "htm": "GET" }), json!({ "htu": API }), json!({ "iat": now() - 90 })] {
        let request = client.redemption(&code).header("DPoP", key.proof("POST", "token", &changes));
        answer(request).await.expect_oauth_error(400, "invalid_dpop_proof");
    }
    let proof = key.proof("POST", "token", &json!({}));
    let tokens = answer(client.redemption(&code).header("DPoP", &proof)).await;
    assert_eq!(tokens.member("token_type"), "DPoP");
    let repeated = answer(client.redemption(&code).header("DPoP", &proof)).await;
    repeated.expect_oauth_error(400, "invalid_dpop_proof");

    let token = tokens.member("access_token");
    let described = client.post("introspect", &[("token", token)]).await;
    assert!(described.body["cnf"]["jkt"].is_string(), "{}", described.text);
    client.userinfo(token).await.expect_oauth_error(401, "invalid_token");
    let userinfo = async |proof: &str| {
        let request = node.api.request(Method::GET, &path("userinfo")).header("DPoP", proof);
        answer(request.header("Authorization", format!("DPoP {token}"))).await
    };
    let hash = json!({ "ath": URL_SAFE_NO_PAD.encode(SecretHash::of(token).0) });
    let proof = key.proof("GET", "userinfo", &hash);
    assert_eq!(userinfo(&proof).await.status, 200);
    for proof in
        [proof, key.proof("GET", "userinfo", &json!({})), other.proof("GET", "userinfo", &hash)]
    {
        let rejected = userinfo(&proof).await;
        assert_eq!(rejected.status, 401);
        assert!(rejected.header("www-authenticate").starts_with("DPoP "));
    }
}
