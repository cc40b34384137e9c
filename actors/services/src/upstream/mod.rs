//! Client of external identity providers. It validates their responses completely. Other modules
//! decide on the consequences.

mod apple;
mod claims;
mod code_flow;
mod connection;
mod documents;
mod error;
mod exchange;
mod github;
mod groups;
pub mod jws;
mod oauth_api;
mod oidc;
mod presets;
mod provider;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, FutureExt};
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
use oauth2::http::StatusCode;
use tokio::time::timeout;
use url::Url;

pub use self::apple::{APPLE, AppleKey};
pub use self::code_flow::distinct_scopes;
pub use self::connection::{ConnectionOptions, ConnectionSettings};
use self::documents::DocumentCache;
pub use self::error::UpstreamError;
use self::exchange::ClientAuthentication;
pub use self::exchange::Tokens;
use self::groups::GROUPS;
pub use self::groups::MappedGroups;
use self::provider::Kind;
pub use self::provider::{
    DeploymentProvider, KNOWN, Provider, TenantProvider, TokenPolicy, has_id_tokens, is_built_in,
    name_of,
};
use crate::clock::SharedClock;
use crate::outbound::{Outbound, OutboundError, Request, Response};
use janua_base::payer::Payer;

/// Timeout for all requests of one operation; shorter than the timeout of an incoming request.
const CONVERSATION: Duration = Duration::from_secs(10);

/// Timeout of [`UpstreamClient::is_down`]. It may follow a [`CONVERSATION`] within one incoming request.
const PROBE: Duration = Duration::from_secs(3);

/// Hosts of the `picture` that Microsoft Entra ID sends. They require an access token, so no page can show it.
const MICROSOFT_GRAPH_HOSTS: [&str; 4] = [
    "graph.microsoft.com",
    "graph.microsoft.us",
    "dod-graph.microsoft.us",
    "microsoftgraph.chinacloudapi.cn",
];

/// Client for all providers of a node.
pub struct UpstreamClient {
    pub configured: BTreeMap<String, DeploymentProvider>,
    outbound: Arc<Outbound>,
    documents: DocumentCache,
    clock: SharedClock,
}

/// Parameters of an authorization request.
pub struct AuthorizationRequest<'a> {
    /// Redirect URI: the provider returns the browser to it.
    pub redirect_uri: &'a str,
    /// `state`
    pub state: &'a Secret,
    /// `nonce`
    pub nonce: &'a str,
    /// PKCE verifier of 43 to 128 characters; the request contains its challenge.
    pub verifier: &'a str,
    /// Scopes that replace the default ones.
    pub scopes: Option<Vec<String>>,
    /// `login_hint`: the address that the user has entered.
    pub login_hint: Option<String>,
    /// True if a session at the provider is not sufficient. Only OpenID Connect can express this.
    pub reauthenticate: bool,
}

/// Parameters of a callback, and the values that were stored for it.
pub struct CodeExchange<'a> {
    /// Redirect URI of the authorization request.
    pub redirect_uri: &'a str,
    /// `code`
    pub code: &'a str,
    /// `nonce`
    pub nonce: &'a str,
    /// PKCE verifier.
    pub verifier: &'a str,
    /// The demand for a new login, if the authorization request had one.
    pub demand: Option<LoginDemand>,
}

/// The ID token that a mobile app has sent, and the values that it must match.
pub struct NativeToken<'a> {
    pub text: &'a str,
    /// The nonce of the login. The token has it, or its SHA-256 in hexadecimal.
    pub nonce: &'a str,
    /// The accepted values of `aud` and `azp`.
    pub client_ids: &'a [String],
}

/// A demand for a new login at a provider, with the time at which it was sent.
#[derive(Debug, Clone, Copy)]
pub struct LoginDemand(pub Timestamp);

impl LoginDemand {
    /// Maximum difference between the clock of a provider and the local one.
    const TOLERANCE: Duration = Duration::from_secs(180);

    /// True if the provider reports an earlier login. Many providers report no time, which is accepted.
    pub fn is_ignored(self, authenticated: Option<Timestamp>) -> bool {
        authenticated.is_some_and(|time| self.0.since(time) > Self::TOLERANCE)
    }
}

impl UpstreamClient {
    /// Creates a client.
    pub fn new(
        configured: BTreeMap<String, DeploymentProvider>,
        outbound: Arc<Outbound>,
        clock: SharedClock,
    ) -> Self {
        let documents = DocumentCache::new(clock.clone());
        Self { configured, outbound, documents, clock }
    }

    /// Returns the issuer that must respond.
    pub async fn issuer(&self, payer: Payer, provider: &Provider) -> Result<String, UpstreamError> {
        match &provider.kind {
            Kind::GitHub { web, .. } => Ok(web.to_string()),
            Kind::OAuth { api, .. } => Ok(api.authorize.into()),
            Kind::OpenId { issuer, authorize: Some(_), .. } => Ok(issuer.clone()),
            Kind::OpenId { .. } => {
                let found = self
                    .converse(payer, self.documents.of(payer.tenant, provider, &self.outbound))
                    .await?;
                Ok(found.metadata.issuer.clone())
            }
        }
    }

    /// True if an issuer does not serve its metadata and keys now. These requests contain no input of a stranger.
    pub async fn is_down(&self, payer: Payer, provider: &Provider) -> bool {
        // A stranger can occupy the slots, so their absence proves nothing.
        let Ok(Ok(_slot)) = timeout(PROBE / 10, self.outbound.slot(payer)).await else {
            return false;
        };
        let fetch = documents::fetch(provider, &self.outbound, self.clock.now());
        !matches!(
            timeout(PROBE, Box::pin(fetch)).await,
            Ok(Ok(_) | Err(UpstreamError::RateLimited(_)))
        )
    }

    /// True if the provider's responses contain `iss` (RFC 9207 §3).
    pub async fn requires_issuer(
        &self,
        payer: Payer,
        provider: &Provider,
    ) -> Result<bool, UpstreamError> {
        match &provider.kind {
            Kind::GitHub { .. } | Kind::OAuth { .. } => Ok(false),
            Kind::OpenId { .. } => {
                let found = self
                    .converse(payer, self.documents.of(payer.tenant, provider, &self.outbound))
                    .await?;
                Ok(found.metadata.requires_issuer)
            }
        }
    }

    /// Creates the URL of an authorization request.
    pub async fn authorization_url(
        &self,
        payer: Payer,
        provider: &Provider,
        request: AuthorizationRequest<'_>,
    ) -> Result<Url, UpstreamError> {
        match &provider.kind {
            Kind::GitHub { .. } => github::authorization_url(provider, request),
            Kind::OAuth { api, base } => {
                oauth_api::authorization_url(provider, (api, base.as_deref()), request)
            }
            Kind::OpenId { authorize: Some(endpoint), .. } => {
                oidc::authorization_url(provider, endpoint, None, request)
            }
            Kind::OpenId { .. } => {
                let found = self
                    .converse(payer, self.documents.of(payer.tenant, provider, &self.outbound))
                    .await?;
                let groups = found.metadata.has_groups_scope.then_some(GROUPS);
                let endpoint = &found.metadata.authorization_endpoint;
                oidc::authorization_url(provider, endpoint, groups, request)
            }
        }
    }

    /// Exchanges a code for the user's account and tokens.
    pub fn account<'a>(
        &'a self,
        payer: Payer,
        provider: &'a Provider,
        callback: CodeExchange<'a>,
    ) -> BoxFuture<'a, Result<(Account, Tokens), UpstreamError>> {
        match &provider.kind {
            Kind::GitHub { .. } => {
                self.converse(payer, github::account(self, provider, callback)).boxed()
            }
            Kind::OAuth { api, base } => {
                let api = (*api, base.as_deref());
                self.converse(payer, oauth_api::account(self, provider, api, callback)).boxed()
            }
            Kind::OpenId { .. } => {
                self.converse(payer, oidc::account(self, payer.tenant, provider, callback)).boxed()
            }
        }
    }

    /// Verifies the ID token of a mobile app, and returns the user's account.
    pub fn native_account<'a>(
        &'a self,
        payer: Payer,
        provider: &'a Provider,
        token: NativeToken<'a>,
    ) -> BoxFuture<'a, Result<Account, UpstreamError>> {
        self.converse(payer, oidc::native_account(self, payer.tenant, provider, token)).boxed()
    }

    /// Exchanges a refresh token for new tokens. Returns `None` if the provider has ended the grant.
    pub fn refresh<'a>(
        &'a self,
        payer: Payer,
        provider: &'a Provider,
        token: &'a Secret,
    ) -> BoxFuture<'a, Result<Option<Tokens>, UpstreamError>> {
        let requests = async move {
            let (url, methods) = match &provider.kind {
                Kind::GitHub { web, .. } => {
                    (github::token_url(web), vec![ClientAuthentication::Post])
                }
                Kind::OAuth { api, base } => {
                    (oauth_api::at(base.as_deref(), api.token), api.authentication.to_vec())
                }
                Kind::OpenId { .. } => {
                    let found = self.documents.of(payer.tenant, provider, &self.outbound).await?;
                    (
                        found.metadata.token_endpoint.clone(),
                        oidc::client_authentication(provider, &found),
                    )
                }
            };
            exchange::refresh(self, provider, &url, token, &methods).await
        };
        self.converse(payer, requests).boxed()
    }

    /// Runs the requests of one operation in one slot, with a timeout.
    ///
    /// Invariant: the slot is acquired before the lock on an issuer's cached documents. In the opposite
    /// order, a request that waits for a slot would hold the lock, and block all other logins with that
    /// issuer.
    async fn converse<T>(
        &self,
        payer: Payer,
        requests: impl Future<Output = Result<T, UpstreamError>>,
    ) -> Result<T, UpstreamError> {
        let conversation = async {
            let _slot = self.outbound.slot(payer).await?;
            requests.await
        };
        let late = || UpstreamError::unavailable("a provider took too long");
        timeout(CONVERSATION, conversation).await.unwrap_or_else(|_| Err(late()))
    }

    /// Sends a request to a provider.
    async fn call(&self, provider: &Provider, request: Request) -> Result<Response, UpstreamError> {
        let target_host = request.uri().host().unwrap_or_default().to_owned();
        let host = provider.host.as_deref();
        let trust = provider.trust.as_ref();
        let source = provider.source_of(&request.uri().to_string());
        let answer = self.outbound.send_as(request, source, host, trust).await?;
        Ok(check_status(answer, target_host)?)
    }
}

fn get_request(url: &str, accept: &str, token: Option<&Secret>) -> Result<Request, UpstreamError> {
    let mut request = oauth2::http::Request::get(url).header("accept", accept);
    if let Some(token) = token {
        request = request.header("authorization", format!("Bearer {}", token.expose()));
    }
    request.body(Vec::new()).map_err(|error| UpstreamError::unavailable(format!("{url}: {error}")))
}

/// Rejects responses of an overloaded or failed server, regardless of their body. The request can
/// be retried.
fn check_status(answer: Response, target_host: String) -> Result<Response, OutboundError> {
    let status = answer.status();
    let is_none = status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS;
    if is_none { Err(OutboundError::Status(target_host, status.as_u16())) } else { Ok(answer) }
}

/// Converts an error of a provider's token endpoint into the error for the client (RFC 6749 §5.2).
fn token_error(provider: &Provider, code: &str) -> UpstreamError {
    let name = &provider.name;
    match code {
        // The operator or the provider must correct these, not the user.
        "invalid_client"
        | "unauthorized_client"
        | "unsupported_grant_type"
        | "incorrect_client_credentials" => {
            tracing::warn!(provider = %name, code, "a provider rejects this client");
            UpstreamError::unavailable(format!("the provider {name} rejects this client: {code}"))
                .into_fault()
        }
        "server_error" | "temporarily_unavailable" => {
            UpstreamError::unavailable(format!("the provider {name} is unavailable: {code}"))
        }
        _ => rejected_login(provider, format!("the provider rejected the code: \"{code:.64}\"")),
    }
}

/// Rejects an invalid response of a provider. The reason is logged for the operator, because it may
/// be an attack. The owners of a connection receive it too.
fn invalid_response(provider: &Provider, reason: impl std::fmt::Display) -> UpstreamError {
    let reason = format!("{:.1000}", reason.to_string());
    tracing::warn!(provider = %provider.name, %reason, "the response of a provider was rejected");
    rejected_login(provider, reason)
}

/// The error of a login that the provider has not confirmed. Only that of a connection has the reason.
fn rejected_login(provider: &Provider, reason: String) -> UpstreamError {
    UpstreamError::LoginRejected(provider.connection.is_some().then_some(reason))
}

/// Converts a provider's text for a profile: one line of limited length.
fn plain(text: Option<&str>, max_length: usize) -> Option<String> {
    let text: String =
        text?.chars().filter(|letter| !letter.is_control()).take(max_length).collect();
    let text = text.trim();
    (!text.is_empty()).then(|| text.to_owned())
}

/// Converts a name for a profile.
pub fn name(text: Option<&str>) -> Option<String> {
    plain(text, 100)
}

/// Validates the URL of a picture for a profile.
fn picture(text: Option<&str>) -> Option<String> {
    let url = Url::parse(text?).ok().filter(|url| url.scheme() == "https" && url.has_host())?;
    let needs_token = url.host_str().is_some_and(|host| MICROSOFT_GRAPH_HOSTS.contains(&host));
    (!needs_token && url.as_str().len() <= 2048).then(|| url.into())
}

/// Validates a subject (OpenID Connect Core §2).
fn subject(provider: &Provider, text: &str) -> Result<String, UpstreamError> {
    if text.is_empty() || text.len() > 255 {
        return Err(invalid_response(provider, "the subject is empty or too long"));
    }
    Ok(text.to_owned())
}
