//! A client of the default tenant's OpenID provider, and a key for its assertions and DPoP proofs.

use std::sync::atomic::{AtomicU64, Ordering};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{Algorithm, EncodingKey};
use reqwest::{Method, RequestBuilder, Url};
use serde_json::{Value, json};

use crate::browser::parameter;
use crate::node::{Api, Node, answer};
use crate::visitor::Visitor;
use crate::{Response, User};

/// The issuer of the default tenant.
pub const ISSUER: &str = "http://localhost:3000/tenants/default";

/// The redirect URI of every client.
pub const CALLBACK: &str = "https://app.example/callback";

/// The grant type of device codes.
pub const DEVICE_GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";

/// The grant type of token exchange.
pub const EXCHANGE_GRANT: &str = "urn:ietf:params:oauth:grant-type:token-exchange";

/// The type of the tokens of an exchange.
pub const ACCESS_TOKEN_TYPE: &str = "urn:ietf:params:oauth:token-type:access_token";

/// The issuer of the tokens of workloads.
pub const PLATFORM: &str = "https://ci.example";

const ASSERTION_TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

/// The path of an endpoint of the provider.
pub fn path(endpoint: &str) -> String {
    format!("/tenants/default/oauth/{endpoint}")
}

/// Encodes the fields of a form.
pub fn encoded(fields: &[(&str, &str)]) -> String {
    let url = Url::parse_with_params(ISSUER, fields).expect("a URL");
    url.query().unwrap_or_default().to_owned()
}

/// Creates a request that posts a form to an endpoint of the provider.
pub fn form(api: &Api, endpoint: &str, fields: &[(&str, &str)]) -> RequestBuilder {
    let request = api.request(Method::POST, &path(endpoint));
    request.header("Content-Type", "application/x-www-form-urlencoded").body(encoded(fields))
}

/// Reads the header (0) or the claims (1) of a JWT.
pub fn part(token: &str, index: usize) -> Value {
    let encoded = token.split('.').nth(index).expect("a JWT");
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(encoded).expect("base64url")).expect("JSON")
}

impl Node {
    /// Sends a request of the operator for the default tenant. A null body is omitted.
    pub async fn manage(&self, method: Method, path: &str, body: Value) -> Response {
        let request = self.api.request(method, path).bearer_auth(self.keys().operator);
        let request = request.header("X-Tenant-ID", "default");
        answer(if body.is_null() { request } else { request.json(&body) }).await
    }

    /// Returns the bytes that count in the quota of the default tenant.
    pub async fn storage_used(&self) -> u64 {
        let tenant = self.manage(Method::GET, "/tenant", Value::Null).await;
        tenant.data()["storageUsed"].as_u64().expect("a size")
    }

    /// Sets the storage quota of the default tenant.
    pub async fn set_quota(&self, bytes: u64) {
        let quota = Some(json!({ "storageQuota": bytes }));
        self.operator(Method::PATCH, "/admin/tenants/default", quota).await.expect_ok(200);
    }

    /// Signs a user in on the hosted page.
    pub async fn signed_in(&self, user: &User) -> Visitor {
        let mut visitor = Visitor::open(self, "/ui/sign-in").await;
        visitor
            .submit("/ui/sign-in", &[("email", &user.email), ("password", &user.password)])
            .await;
        visitor
    }
}

impl Response {
    /// Asserts an error in the form of RFC 6749 §5.2.
    #[track_caller]
    pub fn expect_oauth_error(self, status: u16, error: &str) -> Self {
        assert_eq!(
            (self.status, self.body["error"].as_str()),
            (status, Some(error)),
            "{}",
            self.text
        );
        assert!(self.body["error_description"].is_string(), "{}", self.text);
        self
    }

    /// Returns a text of a successful response without the envelope.
    #[track_caller]
    pub fn member(&self, name: &str) -> &str {
        self.body[name].as_str().unwrap_or_else(|| panic!("no {name}: {}", self.text))
    }
}

/// A first-party client.
#[derive(Clone)]
pub struct OAuthClient {
    pub api: Api,
    pub id: String,
    /// Empty for a client without a secret.
    pub secret: String,
}

impl OAuthClient {
    /// Creates a client with further fields.
    pub async fn create(node: &Node, fields: Value) -> Self {
        let mut body = json!({
            "name": "App",
            "redirectUris": [CALLBACK],
            "firstParty": true,
            "requireVerifiedEmail": false,
        });
        janua_actors::settings::merge(&mut body, &fields);
        if body["forwardAuth"].is_object() && body["access"]["allow"].is_null() {
            body["access"]["allow"] = Value::Null;
        }
        let created = node.manage(Method::POST, "/clients", body).await.expect_ok(201);
        let secret = created.data()["secret"].as_str().unwrap_or_default().to_owned();
        Self { api: node.api.clone(), id: created.text_of("clientId"), secret }
    }

    /// Returns the same client for use at another node.
    pub fn at(&self, node: &Node) -> Self {
        Self { api: node.api.clone(), ..self.clone() }
    }

    /// Creates a request with Basic credentials.
    pub fn request(&self, endpoint: &str, fields: &[(&str, &str)]) -> RequestBuilder {
        form(&self.api, endpoint, fields).basic_auth(&self.id, Some(&self.secret))
    }

    /// Posts a form with Basic credentials.
    pub async fn post(&self, endpoint: &str, fields: &[(&str, &str)]) -> Response {
        answer(self.request(endpoint, fields)).await
    }

    /// Obtains a code in a browser that is signed in.
    pub async fn code(&self, browser: &mut Visitor, parameters: &[(&str, &str)]) -> String {
        let fixed =
            [("client_id", &*self.id), ("redirect_uri", CALLBACK), ("response_type", "code")];
        let url = format!("{}?{}", path("authorize"), encoded(&[&fixed, parameters].concat()));
        browser.receive(browser.request(Method::GET, &url)).await;
        let back = browser.page.header("location").parse().expect("a redirect to the client");
        let code = parameter(&back, "code");
        assert!(!code.is_empty(), "{back}");
        code
    }

    /// Creates the request that redeems a code.
    pub fn redemption(&self, code: &str) -> RequestBuilder {
        let fields =
            [("grant_type", "authorization_code"), ("code", code), ("redirect_uri", CALLBACK)];
        self.request("token", &fields)
    }

    /// Obtains tokens in a browser that is signed in.
    pub async fn tokens(&self, browser: &mut Visitor, scope: &str) -> Response {
        let code = self.code(browser, &[("scope", scope), ("nonce", "n-1")]).await;
        let tokens = answer(self.redemption(&code)).await;
        assert_eq!(tokens.status, 200, "{}", tokens.text);
        tokens
    }

    /// Sends a refresh.
    pub async fn refresh(&self, token: &str) -> Response {
        self.post("token", &[("grant_type", "refresh_token"), ("refresh_token", token)]).await
    }

    /// The form that exchanges an access token.
    pub fn exchange_form<'a>(subject: &'a str, resource: &'a str) -> Vec<(&'a str, &'a str)> {
        vec![
            ("grant_type", EXCHANGE_GRANT),
            ("subject_token", subject),
            ("subject_token_type", ACCESS_TOKEN_TYPE),
            ("resource", resource),
        ]
    }

    /// Sends an exchange.
    pub async fn exchange(&self, subject: &str, resource: &str) -> Response {
        self.post("token", &Self::exchange_form(subject, resource)).await
    }

    /// Sends a token request with the token of a workload.
    pub async fn post_as_workload(&self, token: &str, fields: &[(&str, &str)]) -> Response {
        let credentials = [
            ("client_id", &*self.id),
            ("client_assertion_type", ASSERTION_TYPE),
            ("client_assertion", token),
        ];
        answer(form(&self.api, "token", &[&credentials, fields].concat())).await
    }

    /// Returns true if the introspection reports a token as active.
    pub async fn is_active(&self, token: &str) -> bool {
        let described = self.post("introspect", &[("token", token)]).await;
        let is_active = described.body["active"] == true;
        assert!(is_active || described.body == json!({ "active": false }), "{}", described.text);
        is_active
    }

    /// Requests the claims about the user of an access token.
    pub async fn userinfo(&self, token: &str) -> Response {
        answer(self.api.request(Method::GET, &path("userinfo")).bearer_auth(token)).await
    }

    /// Creates a request for client credentials with an assertion.
    pub fn with_assertion(&self, assertion: &str) -> RequestBuilder {
        let fields = [
            ("grant_type", "client_credentials"),
            ("client_assertion_type", ASSERTION_TYPE),
            ("client_assertion", assertion),
        ];
        form(&self.api, "token", &fields)
    }
}

/// An ES256 key of a client.
pub struct ClientKey {
    private: EncodingKey,
    /// The public key.
    pub jwk: Value,
}

impl ClientKey {
    /// Generates a key with this `kid`.
    pub fn generate(kid: &str) -> Self {
        let pair = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let (x, y) = pair.public_key_raw()[1..].split_at(32);
        let [x, y] = [x, y].map(|number| URL_SAFE_NO_PAD.encode(number));
        let private = EncodingKey::from_ec_pem(pair.serialize_pem().as_bytes()).expect("a key");
        Self { private, jwk: json!({ "kty": "EC", "crv": "P-256", "x": x, "y": y, "kid": kid }) }
    }

    /// Signs an assertion of a client. `changes` is a merge patch of its claims.
    pub fn assertion(&self, client: &OAuthClient, changes: &Value) -> String {
        let claims =
            json!({ "iss": client.id, "sub": client.id, "aud": ISSUER, "exp": now() + 600 });
        self.sign(&json!({ "alg": "ES256", "kid": self.jwk["kid"] }), claims, changes)
    }

    /// Signs the token of the workload `job`. `changes` is a merge patch of its claims.
    pub fn workload_token(&self, changes: &Value) -> String {
        let claims = json!({
            "iss": PLATFORM, "sub": "job", "aud": [ISSUER], "iat": now(), "exp": now() + 600, "project": 7,
        });
        self.sign(&json!({ "alg": "ES256", "kid": self.jwk["kid"] }), claims, changes)
    }

    /// Signs a DPoP proof. `changes` is a merge patch of its claims.
    pub fn proof(&self, method: &str, endpoint: &str, changes: &Value) -> String {
        let claims =
            json!({ "htm": method, "htu": format!("{ISSUER}/oauth/{endpoint}"), "iat": now() });
        self.sign(&json!({ "alg": "ES256", "typ": "dpop+jwt", "jwk": self.jwk }), claims, changes)
    }

    fn sign(&self, header: &Value, mut claims: Value, changes: &Value) -> String {
        static NEXT_ID: AtomicU64 = AtomicU64::new(0);
        claims["jti"] = NEXT_ID.fetch_add(1, Ordering::Relaxed).to_string().into();
        janua_actors::settings::merge(&mut claims, changes);
        let message =
            [header, &claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature =
            jsonwebtoken::crypto::sign(message.as_bytes(), &self.private, Algorithm::ES256);
        format!("{message}.{}", signature.expect("a signature"))
    }
}

/// The current time in Unix seconds.
pub fn now() -> i64 {
    time::OffsetDateTime::now_utc().unix_timestamp()
}
