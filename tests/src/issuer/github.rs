//! A server like GitHub: OAuth 2 without OpenID Connect, and an API for the profile.

use std::sync::{Arc, Mutex};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use reqwest::Url;
use reqwest::header::{HeaderMap, LINK};
use serde_json::{Value, json};

use super::{CLIENT, IssuerState, SECRET, grant, redeem_code};
use crate::browser::parameter;
use crate::node::Setup;
use crate::server::{ReceivedRequest, Server};

/// A server like GitHub: OAuth 2 without OpenID Connect, and an API for the profile.
pub struct GitHub {
    server: Server,
    state: Arc<Mutex<IssuerState>>,
}

impl GitHub {
    /// Starts the server.
    pub async fn start() -> Self {
        let state = Arc::new(Mutex::new(IssuerState::default()));
        let kept = state.clone();
        let server = Server::with_headers(move |base, request| {
            let state = &mut kept.lock().expect("no holder panics");
            let mut headers = HeaderMap::new();
            let answer = match request.line.as_str() {
                // GitHub reports errors with status 200.
                "POST /login/oauth/access_token" => match redeem_code(&request, state) {
                    Ok(grant) => {
                        let token = URL_SAFE_NO_PAD.encode(grant.claims.to_string());
                        (200, json!({ "access_token": token, "token_type": "bearer" }))
                    }
                    Err("invalid_grant") => (200, json!({ "error": "bad_verification_code" })),
                    Err(error) => (200, json!({ "error": error })),
                },
                "GET /api/v3/user" => (200, person(&request)["user"].clone()),
                "GET /api/v3/user/emails" => match &person(&request)["emails"] {
                    Value::Array(all) => (200, page(all, base, &request.query, &mut headers)),
                    _ => (404, json!({ "message": "Not Found" })),
                },
                _ => (404, json!({})),
            };
            (answer, headers)
        });
        Self { server: server.await, state }
    }

    /// Configures a node with this server as GitHub.
    pub fn known(&self, setup: Setup) -> Setup {
        setup
            .with("oauth.github.base_url", &self.server.base)
            .with("oauth.github.client_id", CLIENT)
            .with("oauth.github.client_secret", SECRET)
    }

    /// Approves an authorization request for a user with the API data `{user, emails}`; returns the
    /// redirect.
    pub fn approve(&self, authorization_url: &Url, person: &Value) -> Url {
        let authorize = format!("{}/login/oauth/authorize?", self.server.base);
        assert!(authorization_url.as_str().starts_with(&authorize), "{authorization_url}");
        assert_eq!(parameter(authorization_url, "code_challenge_method"), "S256");
        let back =
            grant(&mut self.state.lock().expect("no holder panics"), authorization_url, person);
        let mut back: Url = back.parse().expect("a URL");
        let issuer = format!("{}/login/oauth", self.server.base);
        back.query_pairs_mut().append_pair("iss", &issuer);
        back
    }
}

fn person(request: &ReceivedRequest) -> Value {
    let token = request.authorization.trim_start_matches("Bearer ");
    let bytes = URL_SAFE_NO_PAD.decode(token).expect("a token of ours");
    serde_json::from_slice(&bytes).expect("a person")
}

/// Returns the requested page of a list, and links to the next one.
fn page(all: &[Value], base: &str, query: &str, headers: &mut HeaderMap) -> Value {
    let url: Url = format!("{base}/?{query}").parse().expect("a URL");
    let size = parameter(&url, "per_page").parse::<usize>().unwrap_or(30).min(100);
    let number = parameter(&url, "page").parse::<usize>().unwrap_or(1);
    if all.len() > number * size {
        let next = format!("{base}/api/v3/user/emails?per_page={size}&page={}", number + 1);
        headers.insert(LINK, format!(r#"<{next}>; rel="next""#).parse().expect("a header"));
    }
    all.iter().skip((number - 1) * size).take(size).cloned().collect()
}
