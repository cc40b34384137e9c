//! A server like Apple's, written from "Sign in with Apple REST API" and "Creating a client secret".

use std::sync::{Arc, Mutex};

use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode};
use rcgen::KeyPair;
use reqwest::Url;
use serde_json::{Value, json};
use url::form_urlencoded::Serializer;

use super::{CLIENT, IssuerState, Keys, grant, id_token, jwks};
use crate::browser::parameter;
use crate::server::{Answer, ReceivedRequest, Server};

/// A running server; ended when dropped.
pub struct Apple {
    server: Server,
    state: Arc<Mutex<IssuerState>>,
    /// The `.p8` file of the developer account.
    pub private_key: String,
}

impl Apple {
    /// Id of the developer team.
    pub const TEAM_ID: &str = "DEF123GHIJ";
    /// Id of the private key.
    pub const KEY_ID: &str = "ABC123DEFG";

    /// Starts the server.
    pub async fn start() -> Self {
        let state = Arc::new(Mutex::new(IssuerState::default()));
        let key = || KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let keys = Keys { first: key(), second: key(), other: key() };
        let developer = key();
        let kept = state.clone();
        let private_key = developer.serialize_pem();
        let server = Server::start(move |base, request| {
            answer(base, &request, &mut kept.lock().expect("no holder panics"), &keys, &developer)
        });
        Self { server: server.await, state, private_key }
    }

    /// Returns the issuer.
    pub fn base(&self) -> &str {
        &self.server.base
    }

    /// Approves a request for this subject, and returns the form that the browser posts.
    pub fn approve(&self, authorization_url: &Url, subject: &str, name: &Value) -> String {
        assert_eq!(parameter(authorization_url, "response_mode"), "form_post");
        assert_eq!(parameter(authorization_url, "scope"), "openid name email");
        let email = format!("{subject}@privaterelay.appleid.com");
        let claims = json!({ "sub": subject, "email": email, "email_verified": "true" });
        let mut state = self.state.lock().expect("no holder panics");
        let back: Url = grant(&mut state, authorization_url, &claims).parse().expect("a URL");
        // The browser can change this field, so its address must have no effect.
        let user = json!({ "name": name, "email": "forged@example.com" }).to_string();
        let mut form = Serializer::new(String::new());
        form.extend_pairs(back.query_pairs()).append_pair("user", &user).finish()
    }
}

fn answer(
    base: &str,
    request: &ReceivedRequest,
    state: &mut IssuerState,
    keys: &Keys,
    developer: &KeyPair,
) -> Answer {
    let form: Url = format!("http://x/?{}", request.body).parse().expect("a form");
    // Each access token needs a refresh at once.
    let mut tokens = json!({ "access_token": "first", "token_type": "Bearer", "expires_in": 30 });
    match request.line.as_str() {
        "GET /.well-known/openid-configuration" => (200, discovery(base)),
        "GET /auth/keys" => (200, jwks(keys.own(state))),
        "POST /auth/token" if !is_client(base, &form, developer) => {
            (400, json!({ "error": "invalid_client" }))
        }
        "POST /auth/token" if parameter(&form, "refresh_token") == "lasting" => {
            tokens["access_token"] = "refreshed".into();
            (200, tokens)
        }
        "POST /auth/token" => {
            let Some(grant) = state.codes.remove(&parameter(&form, "code")) else {
                return (400, json!({ "error": "invalid_grant" }));
            };
            tokens["id_token"] = id_token(base, &grant, state, keys).into();
            tokens["refresh_token"] = "lasting".into();
            (200, tokens)
        }
        _ => (404, json!({})),
    }
}

fn discovery(base: &str) -> Value {
    json!({
        "issuer": base,
        "authorization_endpoint": format!("{base}/auth/authorize"),
        "token_endpoint": format!("{base}/auth/token"),
        "jwks_uri": format!("{base}/auth/keys"),
        "scopes_supported": ["openid", "email", "name"],
        "token_endpoint_auth_methods_supported": ["client_secret_post"],
    })
}

/// True if the form has a valid client secret of at most an hour.
fn is_client(base: &str, form: &Url, developer: &KeyPair) -> bool {
    let jwk = serde_json::from_value(jwks((None, developer))["keys"][0].clone()).expect("a JWK");
    let key = DecodingKey::from_jwk(&jwk).expect("a key");
    let mut validation = Validation::new(Algorithm::ES256);
    validation.set_audience(&[base]);
    let secret = parameter(form, "client_secret");
    let Ok(secret) = decode::<Value>(&secret, &key, &validation) else { return false };
    let time = |name: &str| secret.claims[name].as_u64().expect("a time");
    parameter(form, "client_id") == CLIENT
        && secret.header.kid.as_deref() == Some(Apple::KEY_ID)
        && secret.claims["iss"] == Apple::TEAM_ID
        && secret.claims["sub"] == CLIENT
        && secret.claims["aud"] == base
        && time("exp") - time("iat") <= 3600
}
