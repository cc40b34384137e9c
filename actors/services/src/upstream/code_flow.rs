//! The `oauth2` client of a provider, and its authorization request. `exchange` has the token request.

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
pub fn client(provider: &Provider, redirect_uri: &str) -> Result<Client, UpstreamError> {
    let redirect_uri = RedirectUrl::new(redirect_uri.into()).map_err(invalid_url(redirect_uri))?;
    let client =
        Client::new(ClientId::new(provider.client_id.clone())).set_redirect_uri(redirect_uri);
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
    let client = client(provider, request.redirect_uri)?.set_auth_uri(endpoint);
    let state = || CsrfToken::new(request.state.expose().into());
    let mut authorization = client.authorize_url(state).add_scope(Scope::new(scope.into()));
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

/// Returns the conversion of an error in this URL.
pub fn invalid_url(url: &str) -> impl Fn(ParseError) -> UpstreamError {
    move |error| UpstreamError::unavailable(format!("{url}: {error}"))
}
