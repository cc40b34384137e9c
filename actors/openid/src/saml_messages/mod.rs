//! The messages of the SAML identity provider. A login is an [`AuthorizationRequest`] with its own target.
//!
//! Invariant: XML is parsed and signed only in the pool `saml`.

mod assertion;

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_base::ids::SessionId;
use janua_openid_state::{Access, Client, Saml};
use janua_saml::identity_provider::{Login, Refusal, Request, Response, metadata};
use janua_saml::{Certificate, Failure};
use serde::{Deserialize, Serialize};

use crate::saml_certificates::unavailable;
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
    /// True if the request names only the MFA context.
    pub requires_mfa: bool,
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
        Ok(metadata(&self.issuer(), &self.saml_url(), &all))
    }

    /// Parses a query or a form. The result is not verified.
    pub async fn read_saml_request(&self, parameters: String) -> Result<Request, OAuthError> {
        Ok(self.run_in_saml_pool(move || Request::read(&parameters)).await??)
    }

    /// Finds an enabled SAML application by its `clientId`.
    pub async fn saml_client(&self, client_id: &str) -> Result<Client, OAuthError> {
        enabled(self.read(|view| Client::find(view, client_id)).await?)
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
            let reason = format!("Expected the Destination {}, received {url}", self.saml_url());
            return Err(OAuthError::new(ErrorCode::InvalidRequest, reason));
        }
        enabled(self.read(|view| Client::of_entity_id(view, &request.issuer)).await?)
    }

    /// Validates a login. `request` is `None` at `startUrl`.
    ///
    /// # Errors
    ///
    /// `invalid_request` for an unknown ACS URL, or without a valid signature if the application requires one.
    pub async fn start_saml_login(
        &self,
        client: &Client,
        request: Option<&Request>,
        login: &Login,
    ) -> Result<AuthorizationRequest, OAuthError> {
        let saml = settings_of(client)?;
        if let Some(request) = request.filter(|_| saml.requires_signed_requests) {
            self.verify_saml_request(saml, request).await?;
        }
        let url = login.acs_url.as_ref().or(saml.acs_urls.first());
        let Some(redirect_uri) = url.filter(|url| self.allows_callback(client, url)).cloned()
        else {
            let reason = "The ACS URL is not registered; add it to acsUrls of the application";
            return Err(OAuthError::new(ErrorCode::InvalidRequest, reason));
        };
        let state = request.map_or(&saml.default_relay_state, |it| &it.relay_state).clone();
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
                request_id: request.map(|request| request.id.clone()),
                requires_mfa: login.requires_mfa,
            })),
        })
    }

    /// Returns the sessions that a logout may end without a question, and the target if there is a `sloUrl`.
    pub async fn start_saml_logout(
        &self,
        client: &Client,
        request: &Request,
        session_indexes: &[String],
    ) -> Result<(Vec<SessionId>, Option<SamlTarget>), OAuthError> {
        let saml = settings_of(client)?;
        let sessions = match self.verify_saml_request(saml, request).await {
            Ok(()) => {
                let named = session_indexes.iter().filter_map(|index| index.parse().ok());
                named.take(MAX_SESSION_INDEXES).collect()
            }
            Err(OAuthError::Rejected(..)) => Vec::new(),
            Err(error) => return Err(error),
        };
        let (state, mode) = (request.relay_state.clone(), ResponseMode::Query);
        let target = saml.slo_url.clone().map(|redirect_uri| SamlTarget {
            callback: Callback { redirect_uri, state, mode },
            request_id: Some(request.id.clone()),
            requires_mfa: false,
        });
        Ok((sessions, target))
    }

    async fn verify_saml_request(&self, saml: &Saml, request: &Request) -> Result<(), OAuthError> {
        let (trusted, request) = (saml.certificates.clone(), request.clone());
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
        let (response, signer) = (self.response_to(&target), self.saml_signer().await?);
        let sign = move || response.logout_url(target.callback.state.as_deref(), &signer);
        self.run_in_saml_pool(sign).await?.map_err(unavailable)
    }

    fn response_to(&self, target: &SamlTarget) -> Response {
        self.new_response(target.callback.redirect_uri.clone(), target.request_id.clone())
    }

    fn new_response(&self, destination: String, request_id: Option<String>) -> Response {
        let (id, issuer) = (self.new_saml_id(), self.issuer());
        Response { id, issuer, destination, request_id, now: self.now() }
    }

    /// Creates an identifier of 160 random bits (SAML Core §1.3.4).
    fn new_saml_id(&self) -> String {
        URL_SAFE_NO_PAD.encode(self.tenant.node().clock.random::<20>())
    }
}
