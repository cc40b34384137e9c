//! HTTP calls to servers that users or tenants configure. Duration and response size are limited,
//! redirects are not followed, and only public addresses are allowed. A configured URL must not
//! reach internal services (server-side request forgery).

mod address;
mod authorities;
mod delivery;
mod urls;

use std::error::Error;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use janua_base::encryption::mac;
use reqwest::ClientBuilder;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use rustls::ClientConfig;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use url::{Host, Url};

pub(crate) use self::address::is_public;
pub use self::delivery::{DeliveryClient, DeliveryRequest, DeliverySettings};
pub use self::urls::{is_loopback, is_web_url};
use crate::dns;
use crate::fair::{Party, Pool, PoolError, Slot};

/// Timeout of a connection attempt.
const CONNECT: Duration = Duration::from_secs(3);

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

/// Settings of outgoing calls.
#[derive(Debug, Clone, Copy, Default)]
pub struct OutboundSettings {
    /// True if calls may reach the host itself or a private network.
    pub allows_private_addresses: bool,
}

/// Reason for a failed call; safe to log.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OutboundError {
    /// The URL is not allowed.
    #[error("{0} may not be called: {1}")]
    Forbidden(String, &'static str),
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

/// Clients with the same trusted certificate authorities and options.
#[derive(Debug, Clone)]
pub struct Trust {
    /// Connects only to public addresses.
    guarded: reqwest::Client,
    /// Connects to every address.
    free: reqwest::Client,
}

/// HTTP client of a node.
pub struct Outbound {
    public: Trust,
    tls: ClientConfig,
    private_allowed: bool,
    calls: Arc<Pool>,
}

impl Trust {
    /// Trusts the authorities in a PEM file in addition to the public ones.
    pub fn with_authority(pem: &[u8]) -> Result<Self, String> {
        let authorities: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
        let authorities = authorities.map_err(|error| error.to_string())?;
        if authorities.is_empty() {
            return Err("it contains no PEM certificate".into());
        }
        let tls = authorities::trust(authorities).map_err(|error| error.to_string())?;
        Self::new(&tls, without_reuse)
    }

    fn new(
        tls: &ClientConfig,
        options: impl Fn(ClientBuilder) -> ClientBuilder,
    ) -> Result<Self, String> {
        let client = || {
            let client = reqwest::Client::builder()
                .redirect(reqwest::redirect::Policy::none())
                .connect_timeout(CONNECT)
                .no_proxy()
                .tls_backend_preconfigured(tls.clone())
                .user_agent(concat!("janua/", env!("CARGO_PKG_VERSION")));
            options(client)
        };
        let build =
            |client: ClientBuilder| client.build().map_err(|error| root(&error).to_string());
        let guarded = build(client().dns_resolver(Arc::new(PublicOnly)))?;
        Ok(Self { guarded, free: build(client())? })
    }

    fn get(&self, is_free: bool) -> &reqwest::Client {
        if is_free { &self.free } else { &self.guarded }
    }
}

impl Outbound {
    /// Creates a client that trusts the certificate authorities of the system.
    pub fn new(settings: OutboundSettings) -> Result<Self, String> {
        let tls = authorities::trust(Vec::new()).map_err(|error| error.to_string())?;
        let public = Trust::new(&tls, without_reuse)?;
        let calls = Pool::new("calls", SLOTS, MAX_WAITING, MAX_WAIT);
        Ok(Self { public, tls, private_allowed: settings.allows_private_addresses, calls })
    }

    /// Waits for a slot. Its holder sends one request or DNS query at a time.
    pub async fn slot(&self, party: Party) -> Result<Slot, PoolError> {
        self.calls.acquire(party).await
    }

    /// Sends a request and returns the response. The caller holds a `slot`. `named` is a host from
    /// the operator's configuration, which may have any address.
    pub async fn send(
        &self,
        request: Request,
        named: Option<&str>,
    ) -> Result<Response, OutboundError> {
        self.send_as(request, named, None).await
    }

    /// Sends a request like `send`, to a server that may have a private certificate authority.
    pub(crate) async fn send_as(
        &self,
        request: Request,
        named: Option<&str>,
        trust: Option<&Trust>,
    ) -> Result<Response, OutboundError> {
        let host = request.uri().host().unwrap_or_default().to_owned();
        let forbidden = |why| OutboundError::Forbidden(host.clone(), why);
        let url = Url::parse(&request.uri().to_string()).map_err(|_| forbidden("no URL"))?;
        let free = self.private_allowed || named.is_some_and(|named| url.host_str() == Some(named));
        may_call(&url, free, self.private_allowed).map_err(forbidden)?;
        let client = trust.unwrap_or(&self.public).get(free);
        let no_response = |error: reqwest::Error| {
            let cause = root(&error).to_string();
            OutboundError::NoResponse(host.clone(), cause)
        };
        let request = reqwest::Request::try_from(request).map_err(no_response)?;
        let mut response = client.execute(request).await.map_err(no_response)?;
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
    pub fn check(&self, url: &str) -> Result<Url, &'static str> {
        let url = Url::parse(url).map_err(|_| "must be a URL")?;
        let plain = url.username().is_empty() && url.password().is_none();
        if !plain || url.fragment().is_some() {
            return Err("must be a URL without user and fragment");
        }
        let allowed = may_call(&url, self.private_allowed, self.private_allowed);
        allowed.map_err(|_| "must be an https URL that leads to no private address")?;
        Ok(url)
    }

    /// Posts a JSON body with a signature: HMAC-SHA-256 of timestamp, dot and body.
    pub async fn post_signed(
        &self,
        url: &str,
        secret: &[u8],
        timestamp: u64,
        body: String,
    ) -> Result<(), OutboundError> {
        let forbidden = |why| OutboundError::Forbidden("the address".into(), why);
        let url = self.check(url).map_err(forbidden)?;
        let request = oauth2::http::Request::post(url.as_str())
            .header("content-type", "application/json")
            .header("x-janua-timestamp", timestamp)
            .header("x-janua-signature", signature(secret, timestamp, &body))
            .body(body.into_bytes());
        let request = request.map_err(|_| forbidden("it is not a URL"))?;
        let status = self.send(request, None).await?.status();
        let host = || url.host_str().unwrap_or_default().to_owned();
        if status.is_success() {
            Ok(())
        } else {
            Err(OutboundError::Status(host(), status.as_u16()))
        }
    }
}

/// Connections are not reused. A server may close one at the moment of its next use, which would fail the call. Calls are
/// too rare to benefit from reuse.
fn without_reuse(client: ClientBuilder) -> ClientBuilder {
    client.timeout(RESPONSE).pool_max_idle_per_host(0)
}

/// Checks that the text of a URL permits a call.
fn may_call(url: &Url, free: bool, private_allowed: bool) -> Result<(), &'static str> {
    let open = url.scheme() == "http" && (private_allowed || free && is_loopback(url));
    if url.scheme() != "https" && !open {
        return Err("it is not https");
    }
    let address = match url.host() {
        Some(Host::Ipv4(address)) => IpAddr::V4(address),
        Some(Host::Ipv6(address)) => IpAddr::V6(address),
        Some(Host::Domain(_)) => return Ok(()),
        None => return Err("it has no host"),
    };
    if free || is_public(address) { Ok(()) } else { Err("its address is not public") }
}

/// The root cause of an error: the outer errors are generic and contain the URL.
fn root(error: &reqwest::Error) -> &dyn Error {
    let mut root: &dyn Error = error;
    while let Some(source) = root.source() {
        root = source;
    }
    root
}

/// Resolver that returns only public addresses. It resolves the name for the connection itself, so
/// that the name cannot change between check and call (DNS rebinding).
struct PublicOnly;

impl Resolve for PublicOnly {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(async move {
            let found = dns::addresses(name.as_str()).await?.into_iter();
            let public = found.filter(|address| is_public(*address));
            let public: Vec<_> = public.map(|address| SocketAddr::new(address, 0)).collect();
            if public.is_empty() {
                return Err("the name has no public address".into());
            }
            Ok(Box::new(public.into_iter()) as Addrs)
        })
    }
}

/// Signature of a request as the API reference defines it: HMAC-SHA-256 of timestamp, dot and body.
pub fn signature(secret: &[u8], timestamp: u64, body: &str) -> String {
    let mac = mac(secret, format!("{timestamp}.{body}").as_bytes());
    mac.iter().fold("sha256=".to_owned(), |text, byte| text + &format!("{byte:02x}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_text_and_private_hosts_require_permission() {
        let may = |url: &str, free, allowed| {
            may_call(&Url::parse(url).expect("a URL"), free, allowed).is_ok()
        };
        assert!(may("https://issuer.example/x", false, false));
        assert!(!may("http://issuer.example/x", false, false));
        assert!(!may("http://issuer.example/x", true, false));
        assert!(!may("https://127.0.0.1/x", false, false));
        assert!(!may("https://[::1]/x", false, false));
        assert!(!may("https://2130706433/x", false, false));
        assert!(may("http://127.0.0.1:8080/x", true, false));
        assert!(may("http://keycloak:8080/x", true, true));
        assert!(!may("ftp://issuer.example/x", true, true));
    }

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
            assert!(strict.check(url).is_err(), "{url}");
        }
        assert!(strict.check("https://sms.example.com/hooks?x=1").is_ok());
        let lenient =
            Outbound::new(OutboundSettings { allows_private_addresses: true }).expect("a client");
        assert!(lenient.check("http://127.0.0.1:4000/sms").is_ok());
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
