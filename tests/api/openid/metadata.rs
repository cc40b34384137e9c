//! Discovery, keys, and the conventions of the endpoints for clients.

use janua_tests::node::answer;
use janua_tests::oauth_client::{ISSUER, form, part, path};

use super::*;

#[tokio::test]
async fn the_path_alone_selects_the_issuer_and_its_metadata() {
    let node = Node::with("http.public_url", "http://localhost:3000/idp").start().await;
    let issuer = "http://localhost:3000/idp/tenants/default";
    let metadata = node.api.get("/idp/tenants/default/.well-known/openid-configuration").await;
    assert_eq!(metadata.member("issuer"), issuer);
    assert_eq!(metadata.body["request_uri_parameter_supported"], false);
    assert!(metadata.body.get("registration_endpoint").is_none());
    for other in [
        "/idp/tenants/default/.well-known/oauth-authorization-server",
        "/.well-known/openid-configuration/idp/tenants/default",
        "/.well-known/oauth-authorization-server/idp/tenants/default",
    ] {
        let request = node.api.request(Method::GET, other).header("X-Tenant-ID", "ten_other");
        assert_eq!(answer(request).await.body, metadata.body, "{other}");
    }
    for unknown in [
        "/tenants/nobody/.well-known/openid-configuration",
        "/tenants/No%20Id/oauth/jwks",
        "/.well-known/openid-configuration/elsewhere/default",
    ] {
        node.api.get(unknown).await.expect_oauth_error(404, "invalid_request");
    }
    let finger = node.api.get("/.well-known/webfinger?resource=acct:nobody@example.com").await;
    assert_eq!(finger.body["links"][0]["href"], issuer);

    node.configure(json!({ "openidProvider": { "dynamicRegistration": true } })).await;
    let metadata = node.api.get("/tenants/default/.well-known/openid-configuration").await;
    assert_eq!(metadata.member("registration_endpoint"), format!("{issuer}/oauth/register"));
}

#[tokio::test]
async fn the_keys_rotate_and_end_with_the_signing_key_of_the_tenant() {
    let node = Node::start().await;
    let keys = async || node.api.get(&path("jwks")).await.body["keys"].as_array().unwrap().clone();
    assert!(keys().await.is_empty());
    create_api(&node).await;
    let client = create_service(&node, json!({})).await;
    let issue = async || {
        client.post("token", &[CLIENT_CREDENTIALS]).await.member("access_token").to_owned()
    };
    let first = issue().await;
    let published = keys().await;
    assert_eq!(published.iter().map(|key| &key["alg"]).collect::<Vec<_>>(), ["RS256", "ES256"]);
    assert_eq!(
        part(&first, 0),
        json!({ "alg": "RS256", "typ": "at+jwt", "kid": published[0]["kid"] })
    );
    let jwk = serde_json::from_value(published[0].clone()).unwrap();
    let mut validation = jsonwebtoken::Validation::new(jsonwebtoken::Algorithm::RS256);
    validation.set_audience(&[API]);
    validation.set_issuer(&[ISSUER]);
    let key = jsonwebtoken::DecodingKey::from_jwk(&jwk).unwrap();
    jsonwebtoken::decode::<Value>(&first, &key, &validation).expect("a valid token");

    let change = async |action: &str| {
        let path = format!("/admin/tenants/default/signing-keys/{action}");
        node.manage(Method::POST, &path, Value::Null).await.expect_ok(200);
    };
    change("rotate").await;
    let second = issue().await;
    assert_ne!(part(&second, 0)["kid"], part(&first, 0)["kid"]);
    assert!(keys().await.len() == 4 && client.is_active(&first).await);
    change("revoke").await;
    assert!(!client.is_active(&first).await && !client.is_active(&second).await);
    assert!(keys().await.len() == 2 && client.is_active(&issue().await).await);
}

#[tokio::test]
async fn every_origin_reads_the_errors_of_the_rfc() {
    let node = Node::start().await;
    let client = OAuthClient::create(&node, json!({})).await;
    let preflight = node.api.request(Method::OPTIONS, &path("token"));
    for request in [
        preflight.header("Access-Control-Request-Method", "POST"),
        form(&node.api, "token", &[]),
        node.api.request(Method::GET, &path("jwks")),
    ] {
        let response = answer(request.header("Origin", "https://anywhere.example")).await;
        assert_eq!(response.header("access-control-allow-origin"), "*");
        assert_eq!(response.header("access-control-allow-credentials"), "");
        assert!(response.header("access-control-expose-headers").contains("DPoP-Nonce"));
    }
    let code = ("grant_type", "authorization_code");
    let cases: [(&[_], _); 6] = [
        (&[("grant_type", "")], "invalid_request"),
        (&[code], "invalid_request"),
        (&[code, code, ("code", "x")], "invalid_request"),
        (&[code, ("code", "x"), ("unknown", "y")], "invalid_grant"),
        (&[("grant_type", "password")], "unsupported_grant_type"),
        (&[CLIENT_CREDENTIALS], "unauthorized_client"),
    ];
    for (fields, error) in cases {
        let response = client.post("token", fields).await.expect_oauth_error(400, error);
        assert_eq!(response.header("cache-control"), "no-store");
    }
    node.api.post(&path("token"), json!({})).await.expect_oauth_error(400, "invalid_request");
    node.api.get(&path("token")).await.expect_oauth_error(405, "invalid_request");
}

#[tokio::test]
async fn only_failed_authentications_count_in_the_bucket_auth() {
    let setup = Node::with("limits.authentication", "2/hour").with("limits.oauth", "8/hour");
    let node = setup.start().await;
    let client = OAuthClient::create(&node, json!({})).await;
    let other = OAuthClient::create(&node, json!({})).await;
    let guesser = OAuthClient { secret: "wrong".into(), ..client.clone() };
    let inspect = async |client: &OAuthClient| {
        let response = client.post("introspect", &[("token", "x")]).await;
        format!("{} {}", response.status, response.header("x-ratelimit-bucket"))
    };
    for expected in ["401 auth", "401 auth", "429 auth"] {
        assert_eq!(inspect(&guesser).await, expected);
    }
    for expected in ["200 oauth"; 5].into_iter().chain(["429 oauth"]) {
        assert_eq!(inspect(&client).await, expected);
    }
    assert_eq!(inspect(&other).await, "200 oauth");
}
