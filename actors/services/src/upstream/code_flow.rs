//! The `oauth2` client of a provider, and its authorization request. `exchange` has the token request.

use std::collections::HashSet;

use oauth2::basic::{
    BasicErrorResponse, BasicRevocationErrorResponse, BasicTokenIntrospectionResponse,
    BasicTokenType,
};
use oauth2::{
    AuthUrl, ClientId, ClientSecret, CsrfToken, EndpointNotSet, ExtraTokenFields,
    PkceCodeChallenge, PkceCodeVerifier, RedirectUrl, Scope, StandardRevocableToken,
    StandardTokenResponse,
};
use serde::{Deserialize, Serialize};
use url::{ParseError, Url};

use super::provider::Kind;
use super::{AuthorizationRequest, Provider, UpstreamError};

/// Host of Google's authorization endpoint, which supports neither `prompt=login` nor `offline_access`.
const GOOGLE_HOST: &str = "accounts.google.com";

/// The field that OpenID Connect adds to a token response.
#[derive(Serialize, Deserialize)]
pub struct OpenIdFields {
    pub id_token: Option<String>,
}

impl ExtraTokenFields for OpenIdFields {}

impl std::fmt::Debug for OpenIdFields {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("OpenIdFields(…)")
    }
}

/// Response of a token endpoint.
pub type TokenResponse = StandardTokenResponse<OpenIdFields, BasicTokenType>;

/// Client of one provider.
pub type Client<HasTokenUrl = EndpointNotSet> = oauth2::Client<
    BasicErrorResponse,
    TokenResponse,
    BasicTokenIntrospectionResponse,
    StandardRevocableToken,
    BasicRevocationErrorResponse,
    EndpointNotSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointNotSet,
    HasTokenUrl,
>;

/// Creates the client of a provider, without endpoints.
pub fn client(provider: &Provider, redirect_uri: Option<&str>) -> Result<Client, UpstreamError> {
    let mut client = Client::new(ClientId::new(provider.client_id.clone()));
    if let Some(uri) = redirect_uri {
        client = client.set_redirect_uri(RedirectUrl::new(uri.into()).map_err(invalid_url(uri))?);
    }
    Ok(match &provider.client_secret {
        Some(secret) => client.set_client_secret(ClientSecret::new(secret.expose().into())),
        None => client,
    })
}

/// Creates the URL of an authorization request (RFC 6749 §4.1.1), with PKCE (RFC 7636 §4.3) unless
/// the provider rejects it.
pub fn build_authorization_url(
    provider: &Provider,
    endpoint: &str,
    request: &AuthorizationRequest<'_>,
    scope: &str,
) -> Result<Url, UpstreamError> {
    let endpoint = AuthUrl::new(endpoint.into()).map_err(invalid_url(endpoint))?;
    let is_google = endpoint.url().host_str() == Some(GOOGLE_HOST);
    let is_offline = provider.token_revision.is_some();
    let offline = if is_offline && !is_google { offline_scope(provider) } else { "" };
    let scopes = distinct_scopes(&format!("{scope} {} {offline}", provider.scopes.join(" ")));
    let client = client(provider, Some(request.redirect_uri))?.set_auth_uri(endpoint);
    let state = || CsrfToken::new(request.state.expose().into());
    let mut authorization = client.authorize_url(state).add_scope(Scope::new(scopes.join(" ")));
    if is_offline && is_google {
        authorization = authorization.add_extra_param("access_type", "offline");
    }
    let needs_login =
        request.reauthenticate && !is_google && matches!(provider.kind, Kind::OpenId { .. });
    let mut prompts = Vec::from_iter(needs_login.then_some("login"));
    prompts.extend((is_offline && request.scopes.is_some()).then_some("consent"));
    if !prompts.is_empty() {
        authorization = authorization.add_extra_param("prompt", prompts.join(" "));
    }
    if provider.uses_pkce() {
        let verifier = PkceCodeVerifier::new(request.verifier.into());
        let challenge = PkceCodeChallenge::from_code_verifier_sha256(&verifier);
        authorization = authorization.set_pkce_challenge(challenge);
    }
    if let Some(hint) = &request.login_hint {
        let name =
            if matches!(provider.kind, Kind::GitHub { .. }) { "login" } else { "login_hint" };
        authorization = authorization.add_extra_param(name, hint.as_str());
    }
    let (url, _state) = authorization.url();
    Ok(url)
}

/// The scope for a refresh token. Most built-in providers need none, and reject unknown scopes.
fn offline_scope(provider: &Provider) -> &'static str {
    match (&provider.kind, provider.name.as_str()) {
        (Kind::OAuth { .. }, "x") => "offline.access",
        (Kind::OAuth { .. } | Kind::GitHub { .. }, _)
        | (_, "apple" | "gitlab" | "linkedin" | "slack" | "twitch") => "",
        _ => "offline_access",
    }
}

/// Splits a list of scopes at its spaces, and drops repetitions.
pub fn distinct_scopes(text: &str) -> Vec<String> {
    let mut seen = HashSet::new();
    text.split_whitespace().filter(|scope| seen.insert(*scope)).map(str::to_owned).collect()
}

/// Returns the conversion of an error in this URL.
pub fn invalid_url(url: &str) -> impl Fn(ParseError) -> UpstreamError {
    move |error| UpstreamError::unavailable(format!("{url}: {error}"))
}
