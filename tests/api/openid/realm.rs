//! A tenant with `issuerPath`, as the applications of a Keycloak realm use it.

use aws_lc_rs::signature::{RSA_PKCS1_2048_8192_SHA256, UnparsedPublicKey};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, ClientKey, OAuthClient, encoded, part};
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Response};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

const HOST: &str = "sso.localhost";
const ISSUER: &str = "http://sso.localhost/realms/shop";
const PROTOCOL: &str = "/realms/shop/protocol/openid-connect";

/// The default tenant as a realm, with a client and a browser that is signed in.
struct Realm {
    node: Node,
    client: OAuthClient,
    browser: Visitor,
}

impl Realm {
    async fn start() -> Self {
        let node = Node::start().await;
        let client = OAuthClient::create(&node, json!({})).await;
        let browser = node.signed_in(&node.register("alice").await).await;
        let fields = json!({ "publicUrl": "http://sso.localhost", "issuerPath": "/realms/shop" });
        node.operator(Method::PATCH, "/admin/tenants/default", Some(fields)).await.expect_ok(200);
        Self { node, client, browser }
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.node.api.request(method, path).header("Host", HOST)
    }

    fn form(&self, client: &OAuthClient, name: &str, fields: &[(&str, &str)]) -> RequestBuilder {
        let request = self.request(Method::POST, &format!("{PROTOCOL}/{name}"));
        with_form(request, fields).basic_auth(&client.id, Some(&client.secret))
    }

    /// Returns the target of the redirect for an authorization request.
    async fn authorize(&self, name: &str, scope: &str) -> String {
        let query = encoded(&[
            ("client_id", &self.client.id),
            ("redirect_uri", CALLBACK),
            ("response_type", "code"),
            ("scope", scope),
        ]);
        let request = self.browser.request(Method::GET, &format!("{PROTOCOL}/{name}?{query}"));
        answer(request.header("Host", HOST)).await.header("location").into()
    }

    async fn tokens(&self, scope: &str) -> Response {
        let back = self.authorize("auth", scope).await.parse().expect("a redirect to the client");
        let code = janua_tests::browser::parameter(&back, "code");
        let fields =
            [("grant_type", "authorization_code"), ("code", &code), ("redirect_uri", CALLBACK)];
        answer(self.form(&self.client, "token", &fields)).await.expect_http(200)
    }

    async fn log_out(&self, client: &OAuthClient, tokens: &Response) -> Response {
        answer(self.form(client, "logout", &[("refresh_token", tokens.member("refresh_token"))]))
            .await
    }

    async fn is_signed_in(&self) -> bool {
        !self.authorize("auth", "openid").await.contains("/ui/sign-in")
    }
}

fn with_form(request: RequestBuilder, fields: &[(&str, &str)]) -> RequestBuilder {
    request.header("Content-Type", "application/x-www-form-urlencoded").body(encoded(fields))
}

#[tokio::test]
async fn discovery_names_the_paths_of_keycloak_and_each_one_answers() {
    let realm = Realm::start().await;
    let get = async |path: &str| answer(realm.request(Method::GET, path)).await;
    let metadata = get("/realms/shop/.well-known/openid-configuration").await;
    assert_eq!(metadata.member("issuer"), ISSUER);
    for path in [
        "/tenants/default/.well-known/openid-configuration",
        "/.well-known/oauth-authorization-server/realms/shop",
        "/.well-known/oauth-authorization-server/tenants/default",
    ] {
        assert_eq!(get(path).await.body, metadata.body, "{path}");
    }
    for (member, name, status) in [
        ("authorization_endpoint", "auth", 400),
        ("device_authorization_endpoint", "auth/device", 405),
        ("token_endpoint", "token", 405),
        ("introspection_endpoint", "token/introspect", 405),
        ("userinfo_endpoint", "userinfo", 401),
        ("jwks_uri", "certs", 200),
        ("revocation_endpoint", "revoke", 405),
        ("end_session_endpoint", "logout", 200),
    ] {
        assert_eq!(metadata.member(member), format!("http://{HOST}{PROTOCOL}/{name}"));
        get(&format!("{PROTOCOL}/{name}")).await.expect_http(status);
    }
    for other in ["/realms/shop2", "/realms/master", "/auth/realms/shop"] {
        get(&format!("{other}/protocol/openid-connect/certs")).await.expect_http(404);
    }
    assert!(realm.authorize("registrations", "openid").await.contains("/ui/sign-up"));

    let frame = get(&format!("{PROTOCOL}/3p-cookies/step1.html")).await.expect_http(200);
    assert!(frame.text.contains("unsupported") && !frame.headers.contains_key("x-frame-options"));
    assert!(!frame.header("content-security-policy").contains("frame-ancestors"));
}

#[tokio::test]
async fn the_key_at_the_issuer_verifies_tokens_and_a_response_names_the_end_of_its_refresh_token() {
    let realm = Realm::start().await;
    let tokens = realm.tokens("openid").await;
    let days = tokens.body["refresh_expires_in"].as_u64().expect("seconds") as f64 / 86_400.0;
    assert_eq!(days.round(), 7.0);
    let document = answer(realm.request(Method::GET, "/realms/shop")).await.expect_http(200);
    assert_eq!(document.member("realm"), "shop");
    let key = STANDARD.decode(document.member("public_key")).expect("Base64");
    let (message, signature) = tokens.member("access_token").rsplit_once('.').expect("a JWT");
    let signature = URL_SAFE_NO_PAD.decode(signature).expect("Base64");
    let key = UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, key);
    assert!(key.verify(message.as_bytes(), &signature).is_ok());
    answer(realm.request(Method::GET, "/realms/master")).await.expect_http(404);
}

#[tokio::test]
async fn the_host_selects_among_realms_of_the_same_name() {
    let Realm { node, .. } = Realm::start().await;
    let tenant = json!({ "name": "Acme", "slug": "acme" });
    node.operator(Method::POST, "/admin/tenants", Some(tenant)).await.expect_ok(201);
    let issuer_at = async |host: &str| {
        let request =
            node.api.request(Method::GET, "/realms/shop/.well-known/openid-configuration");
        answer(request.header("Host", host)).await.body["issuer"].clone()
    };
    for (path, expected) in
        [(None, Value::Null), (Some("/realms/shop"), json!("http://acme.localhost/realms/shop"))]
    {
        let fields = json!({ "publicUrl": "http://acme.localhost", "issuerPath": path });
        node.operator(Method::PATCH, "/admin/tenants/acme", Some(fields)).await.expect_ok(200);
        assert_eq!(issuer_at("acme.localhost").await, expected);
        assert_eq!(issuer_at("keycloak.internal:8080").await, ISSUER);
    }
}

#[tokio::test]
async fn tokens_and_the_profile_have_the_fields_of_keycloak() {
    let realm = Realm::start().await;
    let full = realm.tokens("openid profile email").await;
    let bare = realm.tokens("openid").await;
    for (name, kind) in [("access_token", "Bearer"), ("id_token", "ID")] {
        let claims = part(full.member(name), 1);
        assert_eq!(
            json!([claims["iss"], claims["azp"], claims["typ"]]),
            json!([ISSUER, realm.client.id, kind])
        );
    }
    let account = || realm.request(Method::GET, "/realms/shop/account");
    let profile = async |token: &str| {
        answer(account().bearer_auth(token).header("Origin", "https://app.example")).await
    };
    let claims = part(full.member("id_token"), 1);
    let found = profile(full.member("access_token")).await;
    assert_eq!(found.header("access-control-allow-credentials"), "true");
    assert_eq!(found.member("username"), claims["preferred_username"]);
    assert_eq!(found.member("email"), claims["email"]);
    assert_eq!(profile(bare.member("access_token")).await.body, json!({ "id": claims["sub"] }));
    profile(full.member("id_token")).await.expect_oauth_error(401, "invalid_token");
    assert!(answer(account()).await.header("location").starts_with("/ui/account"));
}

#[tokio::test]
async fn a_proof_names_the_present_or_the_former_path() {
    let realm = Realm::start().await;
    let key = ClientKey::generate("a");
    for (path, status) in [
        (&*format!("{PROTOCOL}/token"), 200),
        ("/tenants/default/oauth/token", 200),
        ("/token", 400),
    ] {
        let tokens = realm.tokens("openid").await;
        let fields =
            [("grant_type", "refresh_token"), ("refresh_token", tokens.member("refresh_token"))];
        let proof = key.proof("POST", "token", &json!({ "htu": format!("http://{HOST}{path}") }));
        answer(realm.form(&realm.client, "token", &fields).header("DPoP", proof))
            .await
            .expect_http(status);
    }
}

#[tokio::test]
async fn a_refresh_token_ends_the_session_only_for_its_first_party_client() {
    let realm = Realm::start().await;
    let node = &realm.node;
    let client = &realm.client;
    let offline = realm.tokens("openid offline_access").await;
    let other = OAuthClient::create(node, json!({})).await;
    realm.log_out(&other, &offline).await.expect_oauth_error(400, "invalid_grant");
    let thief = OAuthClient { secret: "wrong".into(), ..client.clone() };
    realm.log_out(&thief, &offline).await.expect_oauth_error(401, "invalid_client");

    for is_first_party in [false, true] {
        let tokens = realm.tokens("openid").await;
        let path = format!("/clients/{}", client.id);
        node.manage(Method::PATCH, &path, json!({ "firstParty": is_first_party }))
            .await
            .expect_ok(200);
        realm.log_out(client, &tokens).await.expect_http(204);
        assert!(!client.is_active(tokens.member("refresh_token")).await);
        node.manage(Method::PATCH, &path, json!({ "firstParty": true })).await.expect_ok(200);
        assert_eq!(realm.is_signed_in().await, !is_first_party);
    }
    realm.log_out(client, &offline).await.expect_http(204);
    assert!(!client.is_active(offline.member("refresh_token")).await);
}

#[tokio::test]
async fn the_form_of_a_browser_logs_out_only_with_a_hint() {
    let realm = Realm::start().await;
    let tokens = realm.tokens("openid").await;
    for hint in ["", tokens.member("id_token")] {
        let request = realm.browser.request(Method::POST, &format!("{PROTOCOL}/logout"));
        answer(with_form(request.header("Host", HOST), &[("id_token_hint", hint)]))
            .await
            .expect_http(200);
        assert_eq!(realm.is_signed_in().await, hint.is_empty());
    }
}
