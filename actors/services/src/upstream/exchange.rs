//! Exchange of a code or a refresh token for tokens (RFC 6749 §4.1.3 and §6, RFC 7636 §4.5).
//!
//! Decision: [`TokenEndpoint`] normalizes each response before `oauth2` parses it. That crate accepts only
//! responses that follow the RFC, but some providers send errors with status 200, or scopes as a list.

use std::time::Duration;

use futures::future::BoxFuture;
use janua_base::secret::Secret;
use oauth2::basic::BasicErrorResponse;
use oauth2::http::StatusCode;
use oauth2::{
    AsyncHttpClient, AuthType, AuthorizationCode, CodeTokenRequest, EndpointSet, PkceCodeVerifier,
    RefreshToken, RequestTokenError, TokenResponse as _, TokenUrl,
};
use serde_json::{Map, Value, json};
use url::form_urlencoded;

use super::code_flow::{self, Client, TokenResponse, invalid_url};
use super::provider::Provider;
use super::{CodeExchange, UpstreamClient, UpstreamError, token_error};
use crate::outbound::{Request, Response};

/// Tokens of a provider.
pub struct Tokens {
    /// `access_token`
    pub access: Option<Secret>,
    /// `id_token`
    pub id: Option<String>,
    /// `refresh_token`
    pub refresh: Option<Secret>,
    /// `expires_in`
    pub lifetime: Option<Duration>,
    /// `scope`
    pub scope: Option<String>,
}

impl From<TokenResponse> for Tokens {
    fn from(response: TokenResponse) -> Self {
        let access = response.access_token().secret();
        let access = (!access.is_empty()).then(|| Secret::given(access));
        Self {
            access,
            id: response.extra_fields().id_token.clone(),
            refresh: response.refresh_token().map(|token| Secret::given(token.secret())),
            lifetime: response.expires_in(),
            scope: response
                .scopes()
                .map(|all| all.iter().map(|scope| scope.as_str()).collect::<Vec<_>>().join(" ")),
        }
    }
}

/// Error codes of a provider that expects another method of client authentication. Some report the
/// missing client as an invalid request.
const OTHER_METHOD: [&str; 3] = ["invalid_client", "unauthorized_client", "invalid_request"];

/// Method with which a client authenticates at the token endpoint (OpenID Connect Core §9).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientAuthentication {
    /// `client_secret_basic`
    Basic,
    /// `client_secret_post`
    Post,
}

impl ClientAuthentication {
    /// Returns the methods to try, the preferred one first. `supported` is empty if the provider
    /// does not publish its methods. Some providers accept only the method of the client's
    /// registration.
    pub fn choices(supported: &[String]) -> Vec<Self> {
        let all = [(Self::Basic, "client_secret_basic"), (Self::Post, "client_secret_post")];
        let named = |name: &str| supported.iter().any(|known| known == name);
        let listed = all.iter().filter(|(_, name)| named(name)).map(|(method, _)| *method);
        let listed: Vec<_> = listed.collect();
        if listed.is_empty() { vec![Self::Basic, Self::Post] } else { listed }
    }
}

/// Exchanges a code. A rejected client is retried with the next method of `choices`. This is safe,
/// because a provider authenticates the client before it looks at the code.
pub async fn exchange(
    upstream: &UpstreamClient,
    provider: &Provider,
    url: &str,
    callback: &CodeExchange<'_>,
    choices: &[ClientAuthentication],
) -> Result<Tokens, UpstreamError> {
    let mut refused = String::from("invalid_client");
    let endpoint = TokenEndpoint { upstream, provider };
    let mut may_be_malformed = false;
    for method in choices {
        may_be_malformed |= refused == "invalid_request";
        let client = client(provider, url, Some(callback.redirect_uri), *method)?;
        refused = match request(&client, provider, callback).request_async(&endpoint).await {
            Ok(response) => return Ok(response.into()),
            Err(error) => error_code(provider, error)?,
        };
        if !OTHER_METHOD.contains(&refused.as_str()) || provider.client_secret.is_none() {
            break;
        }
    }
    Err(match token_error(provider, &refused) {
        // A stranger's malformed code may have led from the client's method to one that the provider rejects.
        UpstreamError::Fault(error) if may_be_malformed => *error,
        error => error,
    })
}

/// Exchanges a refresh token in the same way. Returns `None` if the provider has ended the grant.
pub async fn refresh(
    upstream: &UpstreamClient,
    provider: &Provider,
    url: &str,
    token: &Secret,
    choices: &[ClientAuthentication],
) -> Result<Option<Tokens>, UpstreamError> {
    let endpoint = TokenEndpoint { upstream, provider };
    let token = RefreshToken::new(token.expose().into());
    let mut refused = String::new();
    for method in choices {
        let client = client(provider, url, None, *method)?;
        refused = match client.exchange_refresh_token(&token).request_async(&endpoint).await {
            Ok(response) if response.access_token().secret().is_empty() => "no access token".into(),
            Ok(response) => return Ok(Some(response.into())),
            Err(error) => error_code(provider, error)?,
        };
        if !OTHER_METHOD.contains(&refused.as_str()) || provider.client_secret.is_none() {
            break;
        }
    }
    // The second code is GitHub's.
    if matches!(refused.as_str(), "invalid_grant" | "bad_refresh_token") {
        return Ok(None);
    }
    let reason = refused.replace(token.secret().as_str(), "…");
    Err(UpstreamError::unavailable(format!("{} rejects a refresh: {reason:.64}", provider.name)))
}

/// Returns the `error` of a provider's response. Any other failure is an error.
fn error_code(
    provider: &Provider,
    error: RequestTokenError<UpstreamError, BasicErrorResponse>,
) -> Result<String, UpstreamError> {
    match error {
        RequestTokenError::ServerResponse(response) => Ok(response.error().to_string()),
        RequestTokenError::Request(error) => Err(error),
        RequestTokenError::Parse(..) | RequestTokenError::Other(_) => Err(
            UpstreamError::unavailable(format!("the tokens of {} cannot be read", provider.name)),
        ),
    }
}

/// Creates a client for the token endpoint at `url`.
fn client(
    provider: &Provider,
    url: &str,
    redirect_uri: Option<&str>,
    method: ClientAuthentication,
) -> Result<Client<EndpointSet>, UpstreamError> {
    let url = TokenUrl::new(url.into()).map_err(invalid_url(url))?;
    let method = match method {
        ClientAuthentication::Basic => AuthType::BasicAuth,
        ClientAuthentication::Post => AuthType::RequestBody,
    };
    Ok(code_flow::client(provider, redirect_uri)?.set_token_uri(url).set_auth_type(method))
}

/// Creates a token request.
fn request<'a>(
    client: &'a Client<EndpointSet>,
    provider: &Provider,
    callback: &CodeExchange<'_>,
) -> CodeTokenRequest<'a, BasicErrorResponse, TokenResponse> {
    let request = client.exchange_code(AuthorizationCode::new(callback.code.into()));
    if provider.uses_pkce() {
        request.set_pkce_verifier(PkceCodeVerifier::new(callback.verifier.into()))
    } else {
        request
    }
}

/// HTTP client for `oauth2`. Its requests pass the checks of all outgoing calls.
struct TokenEndpoint<'a> {
    upstream: &'a UpstreamClient,
    provider: &'a Provider,
}

impl<'c> AsyncHttpClient<'c> for TokenEndpoint<'_> {
    type Error = UpstreamError;
    type Future = BoxFuture<'c, Result<Response, UpstreamError>>;

    fn call(&'c self, mut request: Request) -> Self::Future {
        Box::pin(async move {
            super::apple::add_client_secret(
                self.provider,
                &mut request,
                self.upstream.clock.now(),
            )?;
            Ok(standardize(&self.upstream.call(self.provider, request).await?))
        })
    }
}

/// Converts a response to the form of RFC 6749 §5, without unused values. Some providers send errors with
/// status 200, as an object, or as a form. A missing access token becomes an empty one.
fn standardize(answer: &Response) -> Response {
    let body = answer.body();
    let form = |_| {
        let pairs = form_urlencoded::parse(body);
        pairs.map(|(name, value)| (name.into_owned(), Value::from(value.into_owned()))).collect()
    };
    let values: Map<String, Value> = serde_json::from_slice(body).unwrap_or_else(form);
    let text = |name: &str| values.get(name).and_then(Value::as_str);
    let access = text("access_token");
    let id = text("id_token");
    let (status, body) = if values.get("error").is_some_and(|error| !error.is_null()) {
        (StatusCode::BAD_REQUEST, json!({ "error": text("error").unwrap_or("unknown") }))
    } else if answer.status().is_success() && access.or(id).is_some() {
        let seconds = values.get("expires_in").and_then(Value::as_f64);
        let seconds = seconds.or_else(|| text("expires_in")?.parse().ok());
        // Twitch sends a list, and GitHub separates scopes by commas.
        let scope = match values.get("scope") {
            Some(Value::Array(all)) => {
                Some(all.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" "))
            }
            _ => text("scope").map(|scope| scope.replace(',', " ")),
        };
        let tokens = json!({
            "access_token": access.unwrap_or_default(),
            "token_type": "bearer",
            "id_token": id,
            "refresh_token": text("refresh_token").filter(|token| !token.is_empty()),
            "expires_in": seconds.map(|seconds| seconds as u32),
            "scope": scope,
        });
        (StatusCode::OK, tokens)
    } else if answer.status() == StatusCode::UNAUTHORIZED {
        (StatusCode::UNAUTHORIZED, json!({ "error": "invalid_client" }))
    } else {
        (StatusCode::BAD_GATEWAY, Value::Null)
    };
    let mut response = Response::new(body.to_string().into_bytes());
    *response.status_mut() = status;
    response
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;
    use crate::upstream::DeploymentProvider;

    fn answer(status: u16, body: &str) -> Response {
        let mut answer = Response::new(body.as_bytes().to_vec());
        *answer.status_mut() = StatusCode::from_u16(status).expect("a status");
        answer
    }

    /// Returns the body of the token request to a provider, and the tokens or the error code of its answer.
    fn exchange_with(name: &str, answer: &Response) -> (String, Result<Tokens, Option<String>>) {
        let configured = DeploymentProvider {
            client_id: "janua".into(),
            client_secret: Some(Secret::given("secret")),
            ..DeploymentProvider::default()
        };
        let callback = CodeExchange {
            redirect_uri: "https://id.example/callback",
            code: "c",
            nonce: "n",
            verifier: "v",
            demand: None,
        };
        let provider = Provider::find(name, Some(&configured), None).expect(name);
        let url = "https://provider.example/token";
        let client =
            client(&provider, url, Some(callback.redirect_uri), ClientAuthentication::Post)
                .expect("URLs");
        let sent = RefCell::new(Vec::new());
        let result = request(&client, &provider, &callback).request(&|request: Request| {
            sent.replace(request.into_body());
            Ok::<_, UpstreamError>(standardize(answer))
        });
        let result = result.map(Tokens::from).map_err(|error| match error {
            RequestTokenError::ServerResponse(response) => Some(response.error().to_string()),
            _ => None,
        });
        (String::from_utf8(sent.take()).expect("a form"), result)
    }

    fn read(answer: &Response) -> Result<Tokens, Option<String>> {
        exchange_with("google", answer).1
    }

    #[test]
    fn an_id_token_needs_no_access_token() {
        let tokens = read(&answer(201, r#"{"id_token":"i","error":null}"#)).expect("tokens");
        assert!(tokens.access.is_none() && tokens.id.is_some());
    }

    #[test]
    fn tokens_and_errors_have_several_forms() {
        for (body, has_id) in [
            (r#"{"access_token":"a","id_token":"i","expires_in":"3600","scope":null}"#, true),
            (r#"{"access_token":"a","token_type":7}"#, false),
            ("access_token=a&scope=user&token_type=bearer", false),
        ] {
            let Ok(tokens) = read(&answer(200, body)) else { panic!("{body}") };
            assert_eq!(tokens.access.expect(body).expose(), "a");
            assert_eq!(tokens.id.is_some(), has_id, "{body}");
        }
        for (status, body, code) in [
            (200, r#"{"error":"bad_verification_code"}"#, Some("bad_verification_code")),
            (400, r#"{"error":{"message":"no","type":"OAuthException"}}"#, Some("unknown")),
            (401, "", Some("invalid_client")),
            (400, "<html>", None),
            (200, "{}", None),
        ] {
            let error = read(&answer(status, body)).err().expect(body);
            assert_eq!(error.as_deref(), code, "{body}");
        }
    }

    #[test]
    fn a_request_has_a_verifier_unless_the_provider_rejects_it() {
        for (name, has_verifier) in [("google", true), ("linkedin", false), ("slack", false)] {
            let (body, _) = exchange_with(name, &answer(200, "{}"));
            assert_eq!(body.contains("code_verifier="), has_verifier, "{body}");
            assert!(body.contains("client_secret=secret"), "{body}");
        }
    }

    #[test]
    fn the_published_methods_come_first() {
        use ClientAuthentication::{Basic, Post};
        let choices = |names: &[&str]| {
            let names: Vec<_> = names.iter().map(|name| (*name).to_owned()).collect();
            ClientAuthentication::choices(&names)
        };
        assert_eq!(choices(&[]), [Basic, Post]);
        assert_eq!(choices(&["client_secret_post"]), [Post]);
        assert_eq!(choices(&["client_secret_post", "client_secret_basic"]), [Basic, Post]);
        assert_eq!(choices(&["private_key_jwt"]), [Basic, Post]);
    }
}
