//! A configurable OpenID Connect issuer, which can also send wrong data, and a server like GitHub.
//! Both follow the standards for codes: a code is valid once, and requires client secret, redirect
//! URI and PKCE verifier.

mod apple;
mod flows;
mod github;

pub use self::apple::Apple;
pub use self::flows::PAGE;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
pub use github::GitHub;
use janua_base::secret::SecretHash;
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode};
use rcgen::KeyPair;
use reqwest::Url;
use serde_json::{Value, json};

use crate::browser::parameter;
use crate::node::Setup;
use crate::server::{Answer, ReceivedRequest, Server};

/// Client id at every provider.
pub const CLIENT: &str = "janua";

/// Client secret at every provider.
pub const SECRET: &str = "a-secret-of-the-client-at-its-provider";

type Codes = HashMap<String, Grant>;

#[derive(Clone)]
struct Grant {
    challenge: String,
    nonce: String,
    redirect_uri: String,
    claims: Value,
}

/// Signature of an ID token.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Signature {
    /// Signed by the issuer.
    #[default]
    Own,
    /// Unsigned, with the algorithm `none`.
    None,
    /// Unsigned, although the header contains the issuer's key id.
    Cut,
    /// Signed with the client secret.
    Secret,
    /// Signed with another key, although the header contains the issuer's key id.
    OtherKey,
}

type ClaimsChange = Arc<dyn Fn(&mut Value) + Send + Sync>;

#[derive(Default)]
struct IssuerState {
    codes: Codes,
    issued: usize,
    /// Number of the token requests with a code.
    exchanges: usize,
    signature: Signature,
    change_claims: Option<ClaimsChange>,
    is_down: bool,
    is_busy: bool,
    accepts_only_forms: bool,
    rejects_pkce: bool,
    has_another_key: bool,
    /// Published id of the signing key, if it differs from the usual one; `None` for no id.
    key_id: Option<Option<&'static str>>,
    signs_userinfo: bool,
    is_userinfo_down: bool,
    /// Base URL behind a proxy.
    public_base: Option<String>,
    /// Published `authorization_endpoint`, if it differs from the usual one.
    authorization_endpoint: Option<&'static str>,
    only_userinfo: bool,
    userinfo_subject: Option<String>,
    tokens: Value,
    refreshes: Vec<String>,
    holds_refreshes: bool,
    /// Duration of the exchange of a code.
    delay: Option<Duration>,
}

/// A running issuer; ended when dropped.
pub struct Issuer {
    server: Server,
    state: Arc<Mutex<IssuerState>>,
    keys: Arc<Keys>,
}

struct Keys {
    first: KeyPair,
    second: KeyPair,
    other: KeyPair,
}

impl Keys {
    /// Returns the current key of the issuer and its id.
    fn own(&self, state: &IssuerState) -> (Option<&'static str>, &KeyPair) {
        let (name, key) =
            if state.has_another_key { ("second", &self.second) } else { ("own", &self.first) };
        (state.key_id.unwrap_or(Some(name)), key)
    }
}

impl Issuer {
    /// Starts an issuer that sends correct data.
    pub async fn start() -> Self {
        let state = Arc::new(Mutex::new(IssuerState::default()));
        let key = || KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let keys = Arc::new(Keys { first: key(), second: key(), other: key() });
        let kept_keys = keys.clone();
        let kept = state.clone();
        let server = Server::start(move |base, request| {
            let state = || kept.lock().expect("no holder panics");
            let response = answer(base, &request, &mut state(), &kept_keys);
            let delay =
                state().delay.filter(|_| request.body.contains("grant_type=authorization_code"));
            delay.inspect(|delay| tokio::task::block_in_place(|| std::thread::sleep(*delay)));
            // A dropped issuer holds nothing.
            while is_refresh(&request) && state().holds_refreshes && Arc::strong_count(&kept) > 1 {
                tokio::task::block_in_place(|| std::thread::sleep(Duration::from_millis(10)));
            }
            response
        });
        Self { server: server.await, state, keys }
    }

    /// Returns the base URL.
    pub fn base(&self) -> &str {
        &self.server.base
    }

    /// Configures a node with this issuer as the provider `name`.
    pub fn known_as(&self, name: &str, setup: Setup) -> Setup {
        Self::known_at(self.base(), name, setup)
    }

    /// Configures a node with an issuer at `base` as the provider `name`.
    pub fn known_at(base: &str, name: &str, setup: Setup) -> Setup {
        setup
            .with(&format!("oauth.{name}.issuer"), base)
            .with(&format!("oauth.{name}.client_id"), CLIENT)
            .with(&format!("oauth.{name}.client_secret"), SECRET)
    }

    fn state(&self) -> MutexGuard<'_, IssuerState> {
        self.state.lock().expect("no holder panics")
    }

    /// Sets the signature of the following ID tokens, and a change of their claims.
    pub fn sign(
        &self,
        signature: Signature,
        change_claims: impl Fn(&mut Value) + Send + Sync + 'static,
    ) {
        let mut state = self.state();
        state.signature = signature;
        state.change_claims = Some(Arc::new(change_claims));
    }

    /// Returns an ID token as a phone's dialog gives it to an app. The changes of [`Self::sign`] apply.
    pub fn id_token(&self, nonce: &str, claims: &Value) -> String {
        let grant = Grant {
            challenge: String::new(),
            nonce: nonce.into(),
            redirect_uri: String::new(),
            claims: claims.clone(),
        };
        id_token(self.base(), &grant, &self.state(), &self.keys)
    }

    /// Sets the response to a refresh. Its fields also replace those of the response to a code.
    pub fn set_tokens(&self, tokens: Value) {
        self.state().tokens = tokens;
    }

    /// Delays the response to each code. The test needs a runtime with several threads.
    pub fn set_delay(&self, delay: Duration) {
        self.state().delay = Some(delay);
    }

    /// Returns the number of token requests with a code, valid or not.
    pub fn exchanges(&self) -> usize {
        self.state().exchanges
    }

    /// Returns the refresh tokens that have arrived.
    pub fn refreshes(&self) -> Vec<String> {
        self.state().refreshes.clone()
    }

    /// Delays the responses to refreshes, or releases them. The test needs several threads.
    pub fn hold_refreshes(&self, holds_refreshes: bool) {
        self.state().holds_refreshes = holds_refreshes;
    }

    /// Enables or disables server errors for all requests.
    pub fn set_down(&self, is_down: bool) {
        self.state().is_down = is_down;
    }

    /// Enables or disables the rate limit of all endpoints.
    pub fn set_busy(&self, is_busy: bool) {
        self.state().is_busy = is_busy;
    }

    /// Reads client id and secret only from the form of a token request.
    pub fn accept_only_forms(&self) {
        self.state().accepts_only_forms = true;
    }

    /// Rejects token requests with a PKCE verifier.
    pub fn reject_pkce(&self) {
        self.state().rejects_pkce = true;
    }

    /// Publishes and uses another signing key under this id, or without one.
    pub fn replace_key(&self, id: Option<&'static str>) {
        let mut state = self.state();
        state.has_another_key = !state.has_another_key;
        state.key_id = Some(id);
    }

    /// Responds to requests for userinfo with 503.
    pub fn set_userinfo_down(&self, is_down: bool) {
        self.state().is_userinfo_down = is_down;
    }

    /// Sends userinfo as a signed token.
    pub fn sign_userinfo(&self) {
        let mut state = self.state();
        (state.only_userinfo, state.signs_userinfo) = (true, true);
    }

    /// Publishes another `authorization_endpoint`.
    pub fn publish_authorization_endpoint(&self, endpoint: &'static str) {
        self.state().authorization_endpoint = Some(endpoint);
    }

    /// Sets the base URL behind a proxy.
    pub fn set_public_base(&self, base: &str) {
        self.state().public_base = Some(base.into());
    }

    /// Removes the profile from ID tokens. The userinfo endpoint returns it, with another `subject`
    /// if given.
    pub fn use_userinfo_only(&self, subject: Option<&str>) {
        let mut state = self.state();
        state.only_userinfo = true;
        state.userinfo_subject = subject.map(str::to_owned);
    }

    /// Checks the authorization request and approves it; returns the redirect.
    #[track_caller]
    pub fn approve(&self, authorization_url: &Url, claims: &Value) -> Url {
        assert!(authorization_url.as_str().starts_with(&format!("{}/authorize?", self.base())));
        let request = |name| parameter(authorization_url, name);
        assert_eq!(
            (request("response_type"), request("client_id")),
            ("code".into(), CLIENT.into())
        );
        assert!(request("scope").split(' ').any(|scope| scope == "openid"), "{authorization_url}");
        assert_eq!(request("code_challenge_method"), "S256");
        assert_eq!((request("code_challenge").len(), request("nonce").len()), (43, 43));
        self.approve_unchecked(authorization_url, claims)
    }

    /// Approves an authorization request without checks.
    pub fn approve_unchecked(&self, authorization_url: &Url, claims: &Value) -> Url {
        let mut state = self.state();
        let back = grant(&mut state, authorization_url, claims);
        let mut back: Url = back.parse().expect("a URL");
        back.query_pairs_mut()
            .append_pair("iss", state.public_base.as_deref().unwrap_or(self.base()));
        back
    }
}

/// Stores the grant, and returns the redirect.
fn grant(state: &mut IssuerState, authorization_url: &Url, claims: &Value) -> String {
    state.issued += 1;
    let code = format!("provider-code-{}", state.issued);
    let redirect_uri = parameter(authorization_url, "redirect_uri");
    let grant = Grant {
        challenge: parameter(authorization_url, "code_challenge"),
        nonce: parameter(authorization_url, "nonce"),
        redirect_uri: redirect_uri.clone(),
        claims: claims.clone(),
    };
    state.codes.insert(code.clone(), grant);
    let mut back: Url = redirect_uri.parse().expect("a redirect URI");
    let state = parameter(authorization_url, "state");
    back.query_pairs_mut().append_pair("code", &code).append_pair("state", &state);
    back.into()
}

fn is_refresh(request: &ReceivedRequest) -> bool {
    request.body.contains("grant_type=refresh_token")
}

fn answer(base: &str, request: &ReceivedRequest, state: &mut IssuerState, keys: &Keys) -> Answer {
    if state.is_down {
        return (503, json!("down"));
    }
    if state.is_busy {
        return (429, json!({ "error": "slow_down" }));
    }
    let public_base = state.public_base.clone();
    let base = public_base.as_deref().unwrap_or(base);
    match request.line.as_str() {
        "GET /.well-known/openid-configuration" => {
            let mut discovery = discovery(base);
            if let Some(endpoint) = state.authorization_endpoint {
                discovery["authorization_endpoint"] = endpoint.into();
            }
            (200, discovery)
        }
        // Like Microsoft for all of its tenants.
        "GET /common/v2.0/.well-known/openid-configuration" => {
            let mut discovery = discovery(base);
            discovery["issuer"] = format!("{base}/{{tenantid}}/v2.0").into();
            discovery["authorization_response_iss_parameter_supported"] = false.into();
            (200, discovery)
        }
        "GET /jwks" => (200, jwks(keys.own(state))),
        "POST /token" if is_refresh(request) => {
            let form: Url = format!("http://x/?{}", request.body).parse().expect("a form");
            state.refreshes.push(parameter(&form, "refresh_token"));
            (if state.tokens["error"].is_null() { 200 } else { 400 }, state.tokens.clone())
        }
        "POST /token" => match redeem_code(request, state) {
            Ok(grant) => {
                let id_token = id_token(base, &grant, state, keys);
                let access_token = URL_SAFE_NO_PAD.encode(grant.claims.to_string());
                let mut tokens = json!({
                    "access_token": access_token, "token_type": "Bearer", "id_token": id_token,
                });
                for (name, value) in state.tokens.as_object().into_iter().flatten() {
                    tokens[name] = value.clone();
                }
                (200, tokens)
            }
            Err(error) => (400, json!({ "error": error })),
        },
        "GET /userinfo" if state.is_userinfo_down => (503, json!("down")),
        "GET /userinfo" => {
            let token = request.authorization.trim_start_matches("Bearer ");
            let claims = URL_SAFE_NO_PAD.decode(token).expect("a token of ours");
            let mut claims: Value = serde_json::from_slice(&claims).expect("claims");
            if let Some(subject) = &state.userinfo_subject {
                claims["sub"] = subject.as_str().into();
            }
            if state.signs_userinfo {
                claims["iss"] = base.into();
                claims["aud"] = CLIENT.into();
                let (name, key) = keys.own(state);
                let header =
                    Header { kid: name.map(str::to_owned), ..Header::new(Algorithm::ES256) };
                claims = encode(&header, &claims, &encoding_key(key)).expect("a JWT").into();
            }
            (200, claims)
        }
        _ => (404, json!({})),
    }
}

fn discovery(base: &str) -> Value {
    json!({
        "issuer": base,
        "authorization_endpoint": format!("{base}/authorize"),
        "token_endpoint": format!("{base}/token"),
        "userinfo_endpoint": format!("{base}/userinfo"),
        "jwks_uri": format!("{base}/jwks"),
        "response_types_supported": ["code"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["ES256", "HS256", "none"],
        "authorization_response_iss_parameter_supported": true,
    })
}

fn encoding_key(key: &KeyPair) -> EncodingKey {
    EncodingKey::from_ec_pem(key.serialize_pem().as_bytes()).expect("PEM")
}

fn jwks((name, key): (Option<&str>, &KeyPair)) -> Value {
    let point = key.public_key_raw();
    let (x, y) = point[1..].split_at(32);
    let text = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
    let mut key = json!({
        "kty": "EC", "crv": "P-256", "alg": "ES256", "use": "sig", "x": text(x), "y": text(y),
    });
    if let Some(name) = name {
        key["kid"] = name.into();
    }
    json!({ "keys": [key] })
}

/// Returns the grant of a valid code, which is then used (RFC 6749 §4.1.3, RFC 7636 §4.6).
fn redeem_code(request: &ReceivedRequest, state: &mut IssuerState) -> Result<Grant, &'static str> {
    state.exchanges += 1;
    let form: Url = format!("http://x/?{}", request.body).parse().expect("a form");
    let field = |name| parameter(&form, name);
    let basic = format!("Basic {}", STANDARD.encode(format!("{CLIENT}:{SECRET}")));
    let posted = field("client_id") == CLIENT && field("client_secret") == SECRET;
    if request.authorization != basic && !posted {
        return Err("invalid_client");
    }
    if state.accepts_only_forms && !posted {
        return Err("invalid_request");
    }
    if state.rejects_pkce && !field("code_verifier").is_empty() {
        return Err("invalid_client");
    }
    let grant = state.codes.remove(&field("code")).ok_or("invalid_grant")?;
    let digest = SecretHash::of(&field("code_verifier")).0;
    let challenged = state.rejects_pkce || URL_SAFE_NO_PAD.encode(digest) == grant.challenge;
    if !challenged || field("redirect_uri") != grant.redirect_uri {
        return Err("invalid_grant");
    }
    Ok(grant)
}

fn id_token(base: &str, grant: &Grant, state: &IssuerState, keys: &Keys) -> String {
    let now = time::OffsetDateTime::now_utc().unix_timestamp();
    let mut claims = if state.only_userinfo {
        json!({ "sub": grant.claims["sub"] })
    } else {
        grant.claims.clone()
    };
    for (name, value) in [
        ("iss", json!(base)),
        ("aud", json!(CLIENT)),
        ("exp", json!(now + 300)),
        ("iat", json!(now)),
        ("nonce", json!(grant.nonce)),
    ] {
        claims[name] = value;
    }
    if let Some(change_claims) = &state.change_claims {
        change_claims(&mut claims);
    }
    let (name, own) = keys.own(state);
    let named = |algorithm| Header { kid: name.map(str::to_owned), ..Header::new(algorithm) };
    let signed = |header: &Header, key: &EncodingKey| encode(header, &claims, key).expect("a JWT");
    match state.signature {
        Signature::Own => signed(&named(Algorithm::ES256), &encoding_key(own)),
        Signature::OtherKey => signed(&named(Algorithm::ES256), &encoding_key(&keys.other)),
        Signature::Secret => {
            let key = EncodingKey::from_secret(SECRET.as_bytes()).expect("a secret");
            signed(&Header::new(Algorithm::HS256), &key)
        }
        Signature::Cut => {
            let whole = signed(&named(Algorithm::ES256), &encoding_key(own));
            format!("{}.", whole.rsplit_once('.').expect("a JWT").0)
        }
        Signature::None => {
            let header = URL_SAFE_NO_PAD.encode(r#"{"alg":"none","typ":"JWT"}"#);
            format!("{header}.{}.", URL_SAFE_NO_PAD.encode(claims.to_string()))
        }
    }
}
