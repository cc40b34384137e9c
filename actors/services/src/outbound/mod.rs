//! HTTP calls to servers that users or tenants configure. Duration and response size are limited,
//! redirects are not followed, and only public addresses and allowed networks are reachable. A
//! configured URL must not reach other internal services (server-side request forgery).

mod address;
mod authorities;
mod delivery;
mod mail;
mod network;
mod proxy;
mod urls;

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures::future::BoxFuture;
use janua_base::encryption::mac;
use janua_base::secret::Secret;
use janua_base::url_source::UrlSource;
use url::Url;

pub use self::address::is_public;
pub use self::authorities::Trust;
pub use self::delivery::{DeliveryClient, DeliveryRequest, DeliverySettings};
pub use self::network::OutboundSettings;
pub(crate) use self::network::root;
pub use self::proxy::{InvalidProxy, Proxy};
pub use self::urls::{is_local, is_loopback, is_web_url};
use crate::fair::{Pool, PoolError, Slot};
use crate::trace;
use janua_base::payer::Payer;

/// Timeout of a response, including its body.
const RESPONSE: Duration = Duration::from_secs(6);

/// Maximum size of a response, in bytes.
const MAX_RESPONSE_BYTES: usize = 512 * 1024;

/// Number of slots for calls.
const SLOTS: usize = 1024;

/// Maximum number of waiting calls of one party.
const MAX_WAITING: usize = 256;

/// Maximum time that a call waits for a slot.
const MAX_WAIT: Duration = Duration::from_secs(2);

/// A complete response in memory.
pub type Response = oauth2::HttpResponse;

/// A request.
pub type Request = oauth2::HttpRequest;

/// Reason for a failed call; safe to log.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OutboundError {
    /// The URL is not allowed.
    #[error("{0} may not be called: it {1}")]
    Forbidden(String, &'static str),
    /// The connection has failed, so the server has received no request.
    #[error("no answer from {0}: {1}")]
    NoConnection(String, String),
    /// The server did not respond.
    #[error("no answer from {0}: {1}")]
    NoResponse(String, String),
    /// The server returned an error status.
    #[error("{0} answered with {1}")]
    Status(String, u16),
    /// The response exceeds the maximum size.
    #[error("the answer of {0} is too large")]
    TooLarge(String),
}

/// HTTP client of a node.
pub struct Outbound {
    trust: Trust,
    settings: Arc<OutboundSettings>,
    calls: Arc<Pool>,
}

impl Outbound {
    /// Creates a client that trusts the certificate authorities of the system.
    pub fn new(settings: OutboundSettings) -> Result<Self, String> {
        let calls = Pool::new("calls", SLOTS, MAX_WAITING, MAX_WAIT);
        Ok(Self { trust: Trust::new(Vec::new())?, settings: Arc::new(settings), calls })
    }

    /// Waits for a slot. Its holder sends one request or DNS query at a time.
    pub async fn slot(&self, payer: Payer) -> Result<Slot, PoolError> {
        self.calls.acquire(payer).await
    }

    /// Sends a request and returns the response. The caller holds a `slot`.
    pub fn send(
        &self,
        request: Request,
        source: UrlSource,
    ) -> BoxFuture<'_, Result<Response, OutboundError>> {
        Box::pin(async move { self.send_as(request, source, None, None).await })
    }

    /// Reads a URL from the operator's configuration, whose host may have any address. Returns `None` without a response
    /// of that host.
    pub async fn get_configured(&self, url: &str) -> Option<Response> {
        let url = Url::parse(url).ok()?;
        // Without TLS, a page of the outgoing proxy would look like a response of the host.
        let is_proxied = self.settings.proxy.is_some() && !self.settings.bypasses_proxy(&url);
        if is_proxied && url.scheme() != "https" {
            return None;
        }
        let request = oauth2::http::Request::get(url.as_str()).body(Vec::new()).ok()?;
        self.exchange(request, UrlSource::Server, url.host_str(), None).await.ok()
    }

    /// Sends a request like `send`, to a server that may have a private certificate authority. `named` is a host
    /// from the operator's configuration, which may have any address.
    pub(crate) async fn send_as(
        &self,
        request: Request,
        source: UrlSource,
        named: Option<&str>,
        trust: Option<&Trust>,
    ) -> Result<Response, OutboundError> {
        // A replica may still forward its request, and the leader would then repeat the call.
        if crate::effects::require_leader().is_err() {
            let host = request.uri().host().unwrap_or_default().to_owned();
            return Err(OutboundError::Forbidden(host, "is called only by the leader"));
        }
        self.exchange(request, source, named, trust).await
    }

    async fn exchange(
        &self,
        request: Request,
        source: UrlSource,
        named: Option<&str>,
        trust: Option<&Trust>,
    ) -> Result<Response, OutboundError> {
        let host = request.uri().host().unwrap_or_default().to_owned();
        let forbidden = |why| OutboundError::Forbidden(host.clone(), why);
        let mut request =
            reqwest::Request::try_from(request).map_err(|_| forbidden("must be a URL"))?;
        let is_named = named.is_some_and(|named| request.url().host_str() == Some(named));
        let reach = self.settings.reach(request.url(), source, is_named).map_err(forbidden)?;
        let is_direct = self.settings.bypasses_proxy(request.url());
        let network = if is_direct { self.settings.without_proxy() } else { self.settings.clone() };
        network.check_for_proxy(&mut request, reach).await.map_err(forbidden)?;
        let no_response = |error: reqwest::Error| {
            let reason = network.reason(&error, reach);
            if error.is_connect() {
                OutboundError::NoConnection(host.clone(), reason)
            } else {
                OutboundError::NoResponse(host.clone(), reason)
            }
        };
        // Each call has its own client. A server may close a reused connection at the moment of its next use, and
        // calls are too rare to benefit from reuse.
        let client = network.client(trust.unwrap_or(&self.trust), reach);
        let client = client.timeout(RESPONSE).build().map_err(no_response)?;
        if !request.method().is_safe() {
            crate::effects::begin_call()
                .map_err(|_| forbidden("was already called for this request"))?;
        }
        let mut response = trace::execute(&client, request).await.map_err(no_response)?;
        let mut answer = oauth2::http::Response::new(Vec::new());
        *answer.status_mut() = response.status();
        *answer.headers_mut() = std::mem::take(response.headers_mut());
        while let Some(part) = response.chunk().await.map_err(no_response)? {
            if answer.body().len() + part.len() > MAX_RESPONSE_BYTES {
                return Err(OutboundError::TooLarge(host));
            }
            answer.body_mut().extend_from_slice(&part);
        }
        Ok(answer)
    }

    /// Checks the text of a URL that a tenant has configured. Host names are checked when they are
    /// resolved.
    pub fn check(&self, url: &str, source: UrlSource) -> Result<Url, &'static str> {
        let url = Url::parse(url).map_err(|_| "must be a URL")?;
        let plain = url.username().is_empty() && url.password().is_none();
        if !plain || url.fragment().is_some() {
            return Err("must be a URL without user and fragment");
        }
        self.settings.reach(&url, source, false)?;
        Ok(url)
    }

    /// Returns the source by which the URL of an organization's identity provider is judged.
    ///
    /// Decision: a development server trusts a provider on loopback as if the backend had set it, so that
    /// developers can test single sign-on locally. A malicious web page cannot use this to reach local ports:
    /// setting a provider needs a setup link, or an owner with a verified email address and the feature
    /// `sso`.
    pub fn provider_source(&self, url: &str, source: UrlSource) -> UrlSource {
        let is_local = Url::parse(url).is_ok_and(|url| is_loopback(&url));
        if self.settings.allows_local_providers && is_local { UrlSource::Server } else { source }
    }

    /// True if a browser may be sent to the login page of a provider: by `https`, or to a permitted private address.
    pub fn allows_in_browser(&self, url: &str) -> bool {
        let is_allowed = |url: Url| {
            url.scheme() == "https" || self.settings.reach(&url, UrlSource::Server, false).is_ok()
        };
        is_web_url(url) && Url::parse(url).is_ok_and(is_allowed)
    }

    /// Posts a JSON body to a URL from the settings of a tenant, and returns the status of a success.
    pub async fn post_json(
        &self,
        url: &str,
        headers: Vec<(&'static str, String)>,
        body: String,
    ) -> Result<u16, OutboundError> {
        let forbidden = |why| OutboundError::Forbidden("the address".into(), why);
        let url = self.check(url, UrlSource::Server).map_err(forbidden)?;
        let mut request =
            oauth2::http::Request::post(url.as_str()).header("content-type", "application/json");
        for (name, value) in headers {
            request = request.header(name, value);
        }
        let request = request.body(body.into_bytes()).map_err(|_| forbidden("must be a URL"))?;
        let status = self.send(request, UrlSource::Server).await?.status();
        let host = || url.host_str().unwrap_or_default().to_owned();
        if status.is_success() {
            Ok(status.as_u16())
        } else {
            Err(OutboundError::Status(host(), status.as_u16()))
        }
    }
}

/// Signature of a request as the API reference defines it: HMAC-SHA-256 of timestamp, dot and body.
pub fn signature(secret: &[u8], timestamp: u64, body: &str) -> String {
    let mac = mac(secret, format!("{timestamp}.{body}").as_bytes());
    mac.iter().fold("sha256=".to_owned(), |text, byte| text + &format!("{byte:02x}"))
}

/// Signature of Standard Webhooks. Its key is the decoded secret, or the text of a secret that is not base64.
pub fn standard_signature(secret: &Secret, id: &str, timestamp: u64, body: &str) -> String {
    let encoded = secret.expose().strip_prefix("whsec_");
    let key = encoded.and_then(|encoded| STANDARD.decode(encoded).ok());
    let key = key.as_deref().unwrap_or(secret.expose().as_bytes());
    format!("v1,{}", STANDARD.encode(mac(key, format!("{id}.{timestamp}.{body}").as_bytes())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_checked_before_the_call() {
        let strict = Outbound::new(OutboundSettings::default()).expect("a client");
        for url in [
            "",
            "sms",
            "http://example.com/",
            "ftp://example.com/",
            "https://user@example.com/",
            "https://127.0.0.1/",
            "https://2130706433/",
            "https://0x7f.1/",
            "https://[::1]/",
            "https://[::ffff:169.254.169.254]/",
            "https://10.0.0.1:8443/",
            "https://a.example/#b",
        ] {
            assert!(strict.check(url, UrlSource::Server).is_err(), "{url}");
        }
        assert!(strict.check("https://sms.example.com/hooks?x=1", UrlSource::Server).is_ok());
        let settings = OutboundSettings { allows_private_addresses: true, ..Default::default() };
        let lenient = Outbound::new(settings).expect("a client");
        assert!(lenient.check("http://127.0.0.1:4000/sms", UrlSource::Server).is_ok());
    }

    #[test]
    fn an_authority_is_a_certificate() {
        for pem in ["", "text", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"] {
            assert!(Trust::with_authority(pem.as_bytes()).is_err(), "{pem:?}");
        }
    }

    #[test]
    fn a_signature_matches_the_api_reference() {
        let signed = signature(b"whsec_abc123", 1_736_937_000, "{}");
        let digits = "dbba8888a9a67b7adee6221bd4316ae010bdeaa42ad00b3c3aa45e69917e5f96";
        assert_eq!(signed, format!("sha256={digits}"));
    }
}
