//! The messages of the SAML identity provider. A login is an [`AuthorizationRequest`] with its own target.
//!
//! Invariant: XML is parsed and signed only in the bounded pool `saml`. Anybody can send a SAML request, and
//! this work would otherwise block the threads that serve all other requests.

mod assertion;
mod context;

use std::fmt;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_base::ids::SessionId;
use janua_base::secret::SecretHash;
use janua_openid_state::{Access, Client, ClientId, Saml};
use janua_saml::identity_provider::{Login, Refusal, Request, Response, metadata, relay_state};
use janua_saml::{Certificate, Failure};
use serde::{Deserialize, Serialize};
use url::Url;

pub(crate) use self::context::is_single_factor;
use crate::saml_certificates::unavailable;
use crate::saml_metadata::format_of;
use crate::{
    AuthorizationRequest, Callback, ErrorCode, LoginRequirements, OAuthError, Prompt, Provider,
    ResponseMode, Target,
};

/// Maximum number of sessions that a pending logout carries in its URL.
const MAX_SESSION_INDEXES: usize = 50;

/// The destination of a SAML response.
#[derive(Clone, Serialize, Deserialize)]
pub struct SamlTarget {
    /// A registered URL, with `RelayState` as its state.
    pub callback: Callback,
    /// `InResponseTo`; `None` for a login that begins at `startUrl`.
    request_id: Option<String>,
    /// True if the request names only classes of authentication context that need a second factor.
    pub requires_mfa: bool,
    /// The requested classes that Janua knows, the preferred one first.
    contexts: Vec<String>,
}

/// The name of a browser's session at one application. Two applications cannot relate their users by it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionIndex([u8; 16]);

impl SessionIndex {
    /// Derives the index of a session for a client.
    pub fn of(client: ClientId, session: SessionId) -> Self {
        let SecretHash(digest) = SecretHash::of(&format!("saml session {client} {session}"));
        Self(std::array::from_fn(|at| digest[at]))
    }

    fn parse(text: &str) -> Option<Self> {
        u128::from_str_radix(text.strip_prefix('_')?, 16).ok().map(|it| Self(it.to_be_bytes()))
    }
}

impl fmt::Display for SessionIndex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "_{:032x}", u128::from_be_bytes(self.0))
    }
}

fn invalid(reason: impl Into<String>) -> OAuthError {
    OAuthError::new(ErrorCode::InvalidRequest, reason.into())
}

/// Rejects a request for another NameID format, if the client demands that.
fn check_name_id_format(saml: &Saml, login: &Login) -> Result<(), OAuthError> {
    let own = format_of(saml.name_id).uri();
    match &login.name_id_format {
        Some(other) if saml.is_name_id_format_strict && other != own => Err(invalid(format!(
            "The application requests the NameID format {other:.80}, but saml.nameId selects {own}"
        ))),
        _ => Ok(()),
    }
}

fn unknown_application() -> OAuthError {
    OAuthError::new(ErrorCode::InvalidClient, "The SAML application is unknown or disabled")
}

fn settings_of(client: &Client) -> Result<&Saml, OAuthError> {
    let saml = client.settings.saml.as_deref();
    saml.filter(|_| client.settings.is_enabled).ok_or_else(unknown_application)
}

fn enabled(found: Option<Client>) -> Result<Client, OAuthError> {
    found.filter(|client| settings_of(client).is_ok()).ok_or_else(unknown_application)
}

impl From<Failure> for OAuthError {
    fn from(failure: Failure) -> Self {
        Self::new(ErrorCode::InvalidRequest, failure.to_string())
    }
}

impl Provider {
    /// Returns the metadata, with the active certificate first.
    pub async fn saml_metadata(&self) -> Result<String, RequestError> {
        let mut all = self.saml_certificates().await?;
        all.sort_by_key(|certificate| !certificate.is_active);
        let all: Vec<_> =
            all.iter().filter_map(|it| Some(Certificate::from_pem(&it.pem)?.der)).collect();
        Ok(metadata(&self.issuer(), &self.saml_url(), &self.saml_scope(), &all))
    }

    /// The scope of `eduPersonPrincipalName`: the host of the issuer.
    pub(crate) fn saml_scope(&self) -> String {
        let url = Url::parse(&self.issuer()).ok();
        url.as_ref().and_then(Url::host_str).unwrap_or_default().into()
    }

    /// Parses a query or a form. The result is not verified.
    pub async fn read_saml_request(&self, parameters: String) -> Result<Request, OAuthError> {
        Ok(self.run_in_saml_pool(move || Request::read(&parameters)).await??)
    }

    /// Finds an enabled SAML application by its `clientId`.
    pub async fn saml_client(&self, client_id: &str) -> Result<Client, OAuthError> {
        enabled(self.read(|view| Client::find(view, client_id)).await?)
    }

    /// Finds an enabled SAML application by its `startName`.
    pub async fn saml_client_named(&self, name: &str) -> Result<Client, OAuthError> {
        enabled(self.read(|view| Client::of_start_name(view, name)).await?)
    }

    /// Finds the enabled application that a request names. Rejects a request for another identity provider.
    pub async fn saml_sender(&self, request: &Request) -> Result<Client, OAuthError> {
        let is_own = |url: &str| {
            let issuer = url.strip_suffix("/protocol/saml").or(url.strip_suffix("/saml"));
            issuer.is_some_and(|it| {
                self.is_own_issuer(it) || it == self.url_by_id() || it == self.url_at_cluster()
            })
        };
        if let Some(url) = request.destination.as_deref().filter(|url| !is_own(url)) {
            let own = self.saml_url();
            return Err(invalid(format!("Expected the Destination {own}, received {url}")));
        }
        enabled(self.read(|view| Client::of_entity_id(view, &request.issuer)).await?)
    }

    /// Validates the login request of an application.
    ///
    /// # Errors
    ///
    /// `invalid_request` for an unknown ACS URL or index, for a NameID format that the client rejects, or without a
    /// valid signature if the application requires one.
    pub async fn start_saml_login(
        &self,
        client: &Client,
        request: &Request,
        login: &Login,
    ) -> Result<AuthorizationRequest, OAuthError> {
        let saml = settings_of(client)?;
        if saml.requires_signed_requests {
            self.verify_saml_request(saml, request).await?;
        }
        check_name_id_format(saml, login)?;
        self.saml_login(client, login, request.relay_state.clone(), Some(request.id.clone()))
    }

    /// Begins a login without a request of the application. `query` may have a `RelayState`.
    ///
    /// # Errors
    ///
    /// `invalid_request` for an invalid `RelayState`, or if the client has no ACS URL yet.
    pub fn start_unsolicited_login(
        &self,
        client: &Client,
        query: &str,
    ) -> Result<AuthorizationRequest, OAuthError> {
        let given = relay_state(query)?.filter(|state| !state.is_empty());
        let state = given.or(settings_of(client)?.default_relay_state.clone());
        self.saml_login(client, &Login::default(), state, None)
    }

    fn saml_login(
        &self,
        client: &Client,
        login: &Login,
        state: Option<String>,
        request_id: Option<String>,
    ) -> Result<AuthorizationRequest, OAuthError> {
        let saml = settings_of(client)?;
        let redirect_uri = self.acs_url(client, login)?;
        let max_age = login.forces_login.then_some(Duration::ZERO);
        Ok(AuthorizationRequest {
            client_id: client.client_id(),
            access: Access::default(),
            organization: None,
            login: LoginRequirements { max_age, ..LoginRequirements::default() },
            prompt: Prompt { none: login.is_passive, ..Prompt::default() },
            started: self.now(),
            has_shown_page: false,
            target: Target::Saml(Box::new(SamlTarget {
                callback: Callback { redirect_uri, state, mode: ResponseMode::FormPost },
                request_id,
                requires_mfa: context::requires_mfa(saml, &login.contexts),
                contexts: context::known(saml, &login.contexts),
            })),
            provider_hint: None,
            action: None,
        })
    }

    /// Returns the URL that receives the response: the named one, that of the index, or else the first.
    ///
    /// Decision: a client with one URL and no configured index accepts any index. Some applications send an
    /// index instead of a URL, and with a single URL it cannot select a wrong one.
    fn acs_url(&self, client: &Client, login: &Login) -> Result<String, OAuthError> {
        let saml = settings_of(client)?;
        let mut all = saml.acs_urls.iter().chain(&client.settings.allowed_redirect_uris);
        let has_choice = !saml.acs_indexes.is_empty() || all.clone().count() > 1;
        match (&login.acs_url, login.acs_index.filter(|_| has_choice)) {
            (Some(url), _) if self.is_exact_callback(client, url) => Ok(url.clone()),
            (Some(url), _) => {
                self.remember_refused_uri(client, url);
                Err(invalid("The ACS URL is not registered; add it to acsUrls of the application"))
            }
            (None, Some(index)) => saml.acs_indexes.get(&index).cloned().ok_or_else(|| {
                invalid(format!(
                    "The ACS index {index} is unknown; add it to acsIndexes of the application"
                ))
            }),
            (None, None) => all.next().cloned().ok_or_else(|| {
                invalid("The application has no ACS URL yet; add one to its acsUrls")
            }),
        }
    }

    /// Returns the sessions that a logout may end without a question, and the target if there is a `sloUrl`.
    pub async fn start_saml_logout(
        &self,
        client: &Client,
        request: &Request,
        session_indexes: &[String],
    ) -> Result<(Vec<SessionIndex>, Option<SamlTarget>), OAuthError> {
        let saml = settings_of(client)?;
        let sessions = match self.verify_saml_request(saml, request).await {
            Ok(()) => {
                let named = session_indexes.iter().filter_map(|index| SessionIndex::parse(index));
                named.take(MAX_SESSION_INDEXES).collect()
            }
            Err(OAuthError::Rejected(..)) => Vec::new(),
            Err(error) => return Err(error),
        };
        let state = request.relay_state.clone();
        let mode = ResponseMode::Query;
        let target = saml.slo_url.clone().map(|redirect_uri| SamlTarget {
            callback: Callback { redirect_uri, state, mode },
            request_id: Some(request.id.clone()),
            requires_mfa: false,
            contexts: Vec::new(),
        });
        Ok((sessions, target))
    }

    async fn verify_saml_request(&self, saml: &Saml, request: &Request) -> Result<(), OAuthError> {
        let trusted = saml.certificates.clone();
        let request = request.clone();
        let verify = move || {
            let trusted = trusted.iter().filter_map(|pem| Certificate::from_pem(pem));
            request.verify(&trusted.collect::<Vec<_>>())
        };
        Ok(self.run_in_saml_pool(verify).await??)
    }

    /// Returns the unsigned `SAMLResponse` of a login that ends without an assertion.
    pub fn saml_refusal(&self, target: &SamlTarget, is_passive: bool) -> String {
        let refusal = if is_passive { Refusal::NoPassive } else { Refusal::RequestDenied };
        self.response_to(target).refusal_field(refusal)
    }

    /// Returns the URL that reports a completed logout, with a signed query.
    pub async fn saml_logout_url(&self, target: SamlTarget) -> Result<String, RequestError> {
        let response = self.response_to(&target);
        let signer = self.saml_signer().await?;
        let sign = move || response.logout_url(target.callback.state.as_deref(), &signer);
        self.run_in_saml_pool(sign).await?.map_err(unavailable)
    }

    fn response_to(&self, target: &SamlTarget) -> Response {
        self.new_response(target.callback.redirect_uri.clone(), target.request_id.clone())
    }

    fn new_response(&self, destination: String, request_id: Option<String>) -> Response {
        let id = self.new_saml_id();
        let issuer = self.issuer();
        Response { id, issuer, destination, request_id, now: self.now() }
    }

    /// Creates an identifier of 160 random bits (SAML Core §1.3.4).
    fn new_saml_id(&self) -> String {
        URL_SAFE_NO_PAD.encode(self.tenant.node().clock.random::<20>())
    }
}
