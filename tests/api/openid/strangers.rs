//! Attacks of anonymous visitors and self-registered clients.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, ClientKey, form, path};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::*;

#[tokio::test]
async fn a_request_cannot_choose_its_rate_limit() {
    let node = Node::with("limits.oauth", "3/hour").start().await;
    let public = OAuthClient::create(&node, json!({ "authMethod": "none" })).await;
    let naming = |id: &str| {
        format!("x.{}.x", URL_SAFE_NO_PAD.encode(json!({ "client_id": id }).to_string()))
    };
    let revoke = |id: &str| form(&node.api, "revoke", &[("client_id", id), ("token", "x")]);
    for status in [200, 200, 200, 429] {
        let other = OAuthClient::create(&node, json!({})).await;
        assert_eq!(answer(revoke(&public.id).bearer_auth(naming(&other.id))).await.status, status);
    }
    let deleted = format!("/clients/{}", public.id);
    node.manage(Method::DELETE, &deleted, Value::Null).await;
    let unknown = [
        (revoke(&public.id), 401),
        (revoke("https://a.example/1"), 401),
        (form(&node.api, "userinfo", &[]).bearer_auth(naming("https://a.example/2")), 401),
        (revoke("https://a.example/3"), 429),
    ];
    for (request, status) in unknown {
        assert_eq!(answer(request).await.status, status);
    }
}

#[tokio::test]
async fn a_fetch_of_keys_outlives_the_request_that_has_caused_it() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    create_api(&node).await;
    let client =
        create_service(&node, json!({ "authMethod": "private_key_jwt", "jwksUri": url })).await;
    // The second fetch is the only reload of this minute.
    for kid in ["a", "b"] {
        let key = ClientKey::generate(kid);
        let request = || answer(client.with_assertion(&key.assertion(&client, &json!({}))));
        let mut stream = tokio::select! {
            accepted = listener.accept() => accepted.unwrap().0,
            response = request() => panic!("no fetch: {}", response.text),
        };
        assert!(stream.read(&mut [0; 4096]).await.unwrap() > 0);
        // Nothing shows that the node has noticed the closed connection.
        tokio::time::sleep(std::time::Duration::from_millis(300)).await;
        let body = json!({ "keys": [key.jwk] });
        let response = format!("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{body}");
        stream.write_all(response.as_bytes()).await.unwrap();
        drop(stream);
        assert_eq!(request().await.member("scope"), "read");
    }
}

#[tokio::test]
async fn registrations_are_small_and_plain_and_never_close_the_registration() {
    let node = Node::with("openid.unused_registrations", 1).start().await;
    node.configure(json!({ "openidProvider": { "dynamicRegistration": true } })).await;
    let register = async |name: &str, uris: Vec<String>| {
        node.api
            .post(&path("register"), json!({ "client_name": name, "redirect_uris": uris }))
            .await
    };
    let long = vec![format!("{CALLBACK}/{}", "x".repeat(2000)); 9];
    register("App", long).await.expect_oauth_error(400, "invalid_client_metadata");
    for name in ["\u{202e}ppA", "A\u{200b}pp", "App\u{e0041}"] {
        let rejected = register(name, vec![CALLBACK.into()]).await;
        rejected.expect_oauth_error(400, "invalid_client_metadata");
    }
    let first = register("Äpp", vec![CALLBACK.into()]).await;
    let second = register("App", vec![CALLBACK.into()]).await;
    for (registered, status) in [(first, 404), (second, 200)] {
        let path = format!("/clients/{}", registered.member("client_id"));
        assert_eq!(node.manage(Method::GET, &path, Value::Null).await.status, status);
    }
}

#[tokio::test]
async fn the_registrations_of_a_foreign_page_block_no_login_of_its_visitor() {
    let node = Node::with("limits.authentication", "2/hour").start().await;
    for status in [404, 404, 429] {
        let request = node.api.request(Method::POST, "/tenants/default/oauth/register");
        let request = request.header("Origin", "https://evil.example").json(&json!({}));
        assert_eq!(answer(request).await.status, status);
    }
    node.api.login("nobody@example.com", "Wrong-river-11!").await.expect_http(401);
}
