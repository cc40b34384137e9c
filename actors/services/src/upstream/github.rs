//! GitHub: OAuth 2.0 without OpenID Connect. The user's data comes from its API.

use janua_base::email::EmailAddress;
use janua_base::secret::Secret;
use janua_base::upstream_account::Account;
use oauth2::http::StatusCode;
use oauth2::http::header::LINK;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use url::Url;

use super::code_flow::build_authorization_url;
use super::exchange::{ClientAuthentication, Tokens, exchange};
use super::oidc::split;
use super::provider::{Kind, Provider};
use super::{
    AuthorizationRequest, CodeExchange, UpstreamClient, UpstreamError, get_request, name, picture,
};

const SCOPES: &str = "read:user user:email";

/// Maximum number of pages with addresses that one login reads.
const MAX_PAGES: u32 = 50;

/// Response of `GET /user`.
#[derive(Deserialize)]
struct User {
    id: u64,
    name: Option<String>,
    email: Option<String>,
    avatar_url: Option<String>,
}

/// Element in the response of `GET /user/emails`.
#[derive(Deserialize)]
struct Email {
    email: String,
    primary: bool,
    verified: bool,
}

fn endpoints(provider: &Provider) -> Result<(&Url, &Url), UpstreamError> {
    match &provider.kind {
        Kind::GitHub { web, api } => Ok((web, api)),
        _ => Err(UpstreamError::unavailable("a provider that is not GitHub")),
    }
}

fn join_path(base: &Url, path: &str) -> String {
    format!("{}{path}", base.as_str().trim_end_matches('/'))
}

/// The URL of the token endpoint.
pub fn token_url(web: &Url) -> String {
    join_path(web, "/login/oauth/access_token")
}

/// Creates the URL of an authorization request.
pub fn authorization_url(
    provider: &Provider,
    request: AuthorizationRequest<'_>,
) -> Result<Url, UpstreamError> {
    let (web, _) = endpoints(provider)?;
    let scope = request.scopes.as_ref().map_or(SCOPES.into(), |scopes| scopes.join(" "));
    build_authorization_url(provider, &join_path(web, "/login/oauth/authorize"), &request, &scope)
}

/// Exchanges a code for the user's account.
pub async fn account(
    upstream: &UpstreamClient,
    provider: &Provider,
    callback: CodeExchange<'_>,
) -> Result<(Account, Tokens), UpstreamError> {
    let (web, api) = endpoints(provider)?;
    let url = token_url(web);
    let tokens =
        exchange(upstream, provider, &url, &callback, &[ClientAuthentication::Post]).await?;
    let token = tokens.access.clone().ok_or(UpstreamError::LoginRejected(None))?;
    let (user, _) = get::<User>(upstream, provider, &join_path(api, "/user"), &token)
        .await?
        .ok_or(UpstreamError::LoginRejected(None))?;
    // The public address has no verification status.
    let (email, verified) = match primary_email(upstream, provider, api, &token).await? {
        Some(primary) => (Some(primary.email), primary.verified),
        None => (user.email, false),
    };
    let email = email.and_then(|email| EmailAddress::asserted(&email));
    let (given, family) = user.name.as_deref().map(split).unwrap_or_default();
    let account = Account {
        provider: provider.name.clone(),
        issuer: web.as_str().to_owned(),
        subject: user.id.to_string(),
        email_verified: verified && email.is_some(),
        email: email.map(|email| email.as_str().to_owned()),
        first_name: name(given.as_deref()),
        last_name: name(family.as_deref()),
        avatar: picture(user.avatar_url.as_deref()),
        ..Account::default()
    };
    Ok((account, tokens))
}

/// Reads pages of addresses until one contains the primary address. Without the scope, the API returns none.
///
/// Decision: the URL of the next page is built here, and not taken from the `Link` header. That header could
/// name another server, which would then receive the user's access token.
async fn primary_email(
    upstream: &UpstreamClient,
    provider: &Provider,
    api: &Url,
    token: &Secret,
) -> Result<Option<Email>, UpstreamError> {
    for page in 1..=MAX_PAGES {
        let url = join_path(api, &format!("/user/emails?per_page=100&page={page}"));
        let found = get::<Vec<Email>>(upstream, provider, &url, token).await?;
        let Some((emails, has_next)) = found else { break };
        let primary = emails.into_iter().find(|email| email.primary);
        if primary.is_some() || !has_next {
            return Ok(primary);
        }
    }
    Ok(None)
}

/// Sends a request to the API. Returns the body, and true if it has a next page; `None` if the token does not allow it.
async fn get<T: DeserializeOwned>(
    upstream: &UpstreamClient,
    provider: &Provider,
    url: &str,
    token: &Secret,
) -> Result<Option<(T, bool)>, UpstreamError> {
    let request = get_request(url, "application/vnd.github+json", Some(token))?;
    let answer = upstream.call(provider, request).await?;
    let mut links = answer.headers().get_all(LINK).iter().filter_map(|link| link.to_str().ok());
    let has_next = links.any(|link| link.contains(r#"rel="next""#));
    match answer.status() {
        StatusCode::OK => serde_json::from_slice(answer.body())
            .map(|body| Some((body, has_next)))
            .map_err(|error| {
                UpstreamError::unavailable(format!("{url} returned unexpected JSON: {error}"))
            }),
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN | StatusCode::NOT_FOUND => Ok(None),
        status => Err(UpstreamError::unavailable(format!("{url} answered {status}"))),
    }
}
