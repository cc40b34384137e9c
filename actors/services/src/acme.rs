//! Client of a certificate authority: ACME (RFC 8555) with renewal information (RFC 9773).

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use futures::future::BoxFuture;
use http_body_util::{BodyExt, Full};
pub use instant_acme::Error as AcmeError;
use instant_acme::{
    AuthorizationStatus, BodyWrapper, BytesResponse, CertificateIdentifier, ChallengeStatus,
    ChallengeType, ExternalAccountKey, HttpClient, Identifier, NewAccount, NewOrder, Order,
    OrderStatus, Problem,
};
use janua_base::timestamp::Timestamp;
use janua_base::url_source::UrlSource;
use oauth2::http::Request;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use url::Url;
use zeroize::Zeroizing;

use crate::outbound::{Outbound, Trust};
use crate::x509;

/// The types of errors with which a validation fails.
const VALIDATION_ERRORS: &[&str] =
    &["connection", "dns", "tls", "incorrectResponse", "rejectedIdentifier", "unauthorized"];

/// A certificate authority, as the operator has configured it.
#[derive(Clone)]
pub struct Authority {
    pub directory: Url,
    pub email: Option<String>,
    pub external_account: Option<Arc<ExternalAccountKey>>,
    pub trust: Option<Trust>,
    pub outbound: Arc<Outbound>,
}

/// Reads an external account binding. Its key must be base64url.
pub fn external_account(id: &str, key: &str) -> Option<Arc<ExternalAccountKey>> {
    let key = Zeroizing::new(URL_SAFE_NO_PAD.decode(key.trim_end_matches('=')).ok()?);
    Some(Arc::new(ExternalAccountKey::new(id.to_owned(), &key)))
}

impl HttpClient for Authority {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, AcmeError>> {
        let Self { directory, trust, outbound, .. } = self.clone();
        Box::pin(async move {
            let (head, body) = request.into_parts();
            let body = body.collect().await.map_err(other)?.to_bytes().to_vec();
            let request = Request::from_parts(head, body);
            let host = directory.host_str();
            let response = outbound.send_as(request, UrlSource::Server, host, trust.as_ref()).await;
            Ok(BytesResponse::from(response.map_err(other)?.map(Full::<Bytes>::from)))
        })
    }
}

impl Authority {
    /// Creates an account, and returns it with its credentials.
    pub async fn register(&self) -> Result<(Account, Zeroizing<Vec<u8>>), AcmeError> {
        let contact = self.contact();
        let contact = contact.as_deref();
        let new = NewAccount {
            contact: contact.as_slice(),
            terms_of_service_agreed: true,
            only_return_existing: false,
        };
        let (account, credentials) =
            instant_acme::Account::builder_with_http(Box::new(self.clone()))
                .create(&new, self.directory.to_string(), self.external_account.as_deref())
                .await?;
        Ok((Account(account), Zeroizing::new(serde_json::to_vec(&credentials)?)))
    }

    /// Opens an account and updates its contact. Returns `None` if the authority no longer has the account.
    pub async fn open(&self, credentials: &[u8]) -> Result<Option<Account>, AcmeError> {
        let builder = instant_acme::Account::builder_with_http(Box::new(self.clone()));
        let account = builder.from_credentials(serde_json::from_slice(credentials)?).await?;
        if let Err(error) = account.update_contacts(self.contact().as_deref().as_slice()).await {
            if is_gone(&error) {
                return Ok(None);
            }
            tracing::warn!(%error, "the authority has not accepted acme.email");
        }
        Ok(Some(Account(account)))
    }

    fn contact(&self) -> Option<String> {
        self.email.as_ref().map(|email| format!("mailto:{email}"))
    }
}

/// An account at the authority.
pub struct Account(instant_acme::Account);

/// The values for the next step of an order.
pub struct OrderStep<'a> {
    pub url: &'a str,
    pub host: &'a str,
    pub key: &'a [u8],
    pub uses_http: bool,
    /// The key authorization that the nodes already serve.
    pub published: Option<&'a str>,
}

/// The state of an order after a step.
pub enum Progress {
    /// The nodes must serve this key authorization before the next step.
    Challenge(String),
    Waiting,
    /// The certificate chain, as PEM.
    Issued(String),
    /// The order cannot continue, for this reason.
    Invalid(String),
}

impl Account {
    /// The URL of the account.
    pub fn url(&self) -> &str {
        self.0.id()
    }

    /// Places an order and returns its URL. It names the `replaced` chain, unless the authority rejects that.
    pub async fn order(&self, host: &str, replaced: Option<&str>) -> Result<String, AcmeError> {
        let names = [Identifier::Dns(host.to_owned())];
        if let Some(id) = replaced.and_then(identifier) {
            match self.0.new_order(&NewOrder::new(&names).replaces(id)).await {
                Ok(order) => return Ok(order.url().to_owned()),
                Err(error) => tracing::debug!(host, %error, "ordering without `replaces`"),
            }
        }
        Ok(self.0.new_order(&NewOrder::new(&names)).await?.url().to_owned())
    }

    /// Takes the step that follows from the order's state at the authority. After an error, the order can continue.
    pub async fn advance(&self, step: OrderStep<'_>) -> Result<Progress, AcmeError> {
        let mut order = match self.0.order(step.url.to_owned()).await {
            Err(error) if is_gone(&error) => return Ok(Progress::Invalid(error.to_string())),
            order => order?,
        };
        let status = order.state().status;
        match status {
            OrderStatus::Pending => validate(&mut order, &step).await,
            OrderStatus::Ready => {
                let request = x509::signing_request(step.host, step.key).map_err(other)?;
                order.finalize_csr(&request).await.map(|()| Progress::Waiting)
            }
            OrderStatus::Processing => Ok(Progress::Waiting),
            OrderStatus::Valid => {
                Ok(order.certificate().await?.map_or(Progress::Waiting, Progress::Issued))
            }
            OrderStatus::Invalid => Ok(Progress::Invalid(reason(&mut order).await)),
        }
    }

    /// Returns the window for the renewal of a chain, and the time for which that answer holds.
    pub async fn renewal_window(&self, chain: &str) -> Option<((Timestamp, Timestamp), Duration)> {
        let (information, holds) = self.0.renewal_info(&identifier(chain)?).await.ok()?;
        let window = information.suggested_window;
        let [start, end] = [window.start, window.end].map(|at| x509::time(at.unix_timestamp()));
        Some(((start, end), holds))
    }
}

/// Requests the validation of the challenge, once the nodes serve its response.
async fn validate(order: &mut Order, step: &OrderStep<'_>) -> Result<Progress, AcmeError> {
    let mut authorizations = order.authorizations();
    let mut authorization = authorizations.next().await.ok_or("an authorization")??;
    if authorization.status != AuthorizationStatus::Pending {
        return Ok(Progress::Waiting);
    }
    let offers =
        |kind: ChallengeType| authorization.challenges.iter().any(|one| one.r#type == kind);
    let uses_http =
        step.uses_http && offers(ChallengeType::Http01) || !offers(ChallengeType::TlsAlpn01);
    let kind = if uses_http { ChallengeType::Http01 } else { ChallengeType::TlsAlpn01 };
    let mut challenge = authorization.challenge(kind).ok_or("HTTP-01 or TLS-ALPN-01")?;
    let response = challenge.key_authorization();
    if step.published != Some(response.as_str()) {
        return Ok(Progress::Challenge(response.as_str().to_owned()));
    }
    if challenge.status != ChallengeStatus::Pending {
        return Ok(Progress::Waiting);
    }
    match challenge.set_ready().await {
        // Some authorities validate within the request, and leave a failed challenge pending.
        Err(error) if has_type(&error, VALIDATION_ERRORS) => {
            Ok(Progress::Invalid(error.to_string()))
        }
        result => result.map(|()| Progress::Waiting),
    }
}

/// Returns the error of an invalid order. That of its challenge is more precise.
async fn reason(order: &mut Order) -> String {
    let mut problem = order.state().error.clone();
    if let Some(Ok(authorization)) = order.authorizations().next().await {
        problem = authorization.challenges.iter().find_map(|one| one.error.clone()).or(problem);
    }
    problem.map_or_else(|| "the order is invalid".into(), |problem| problem.to_string())
}

/// True if the authority no longer has the account or order of a request.
fn is_gone(error: &AcmeError) -> bool {
    matches!(error, AcmeError::Api(problem) if problem.status == Some(404))
        || has_type(error, &["accountDoesNotExist", "unauthorized"])
}

fn has_type(error: &AcmeError, names: &[&str]) -> bool {
    let AcmeError::Api(Problem { r#type: Some(urn), .. }) = error else { return false };
    names.iter().any(|name| urn.rsplit(':').next() == Some(*name))
}

fn identifier(chain: &str) -> Option<CertificateIdentifier<'static>> {
    CertificateIdentifier::try_from(&CertificateDer::from_pem_slice(chain.as_bytes()).ok()?).ok()
}

fn other(error: impl std::error::Error + Send + Sync + 'static) -> AcmeError {
    AcmeError::Other(Box::new(error))
}
