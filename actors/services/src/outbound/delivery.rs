//! Deliveries: POST requests to endpoints that tenants or their customers have registered.
//!
//! Unlike other calls, deliveries reuse connections, because an endpoint receives many of them.

use std::sync::Arc;
use std::time::Duration;

use janua_base::url_source::UrlSource;
use reqwest::header::{HeaderMap, HeaderValue};
use reqwest::{Client, Method, Request};
use url::Url;

use super::network::{Reach, root};
use super::{Outbound, OutboundError, OutboundSettings, Trust};
use crate::fair::{Pool, PoolError, Slot};
use crate::trace;
use janua_base::payer::Payer;

/// Timeout of a delivery, including the body of the response.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Time for which a connection may be reused. It is shorter than the keep-alive time of common servers, which could
/// otherwise close a connection at the moment of its next use.
const IDLE: Duration = Duration::from_secs(3);

/// Maximum number of idle connections to one host.
const MAX_IDLE_CONNECTIONS: usize = 16;

/// Number of slots for deliveries to endpoints that respond in time, and to those that do not.
const SLOTS: usize = 1024;

/// Maximum number of waiting deliveries of one party. A sender should have at most one for each endpoint.
const MAX_WAITING: usize = 2048;

/// Maximum time that a delivery waits for a slot.
const MAX_WAIT: Duration = Duration::from_secs(60);

/// Maximum size of a response that is read so that the connection can be reused, in bytes.
const MAX_RESPONSE_BYTES: usize = 64 * 1024;

/// Number of characters of a response that a delivery returns.
const SHOWN: usize = 500;

/// Length from which a word of a sensitive header counts as a secret in a response.
const MIN_SECRET_LENGTH: usize = 6;

/// Settings of a [`DeliveryClient`].
#[derive(Debug, Clone, Copy)]
pub struct DeliverySettings {
    /// Label in metrics of the pool for endpoints that respond in time.
    pub pool: &'static str,
    /// Label in metrics of the pool for the other endpoints.
    pub slow_pool: &'static str,
}

/// A request to an endpoint.
pub struct DeliveryRequest {
    /// URL of the endpoint.
    pub url: String,
    pub source: UrlSource,
    /// Headers, including the media type. A response that repeats a sensitive value is not returned.
    pub headers: HeaderMap,
    /// Body of the POST request.
    pub body: String,
}

/// Client for one kind of deliveries, with connections and slots of its own.
///
/// Invariant: endpoints whose last request was slow or has failed use a separate pool. Otherwise they would
/// hold the slots until their timeouts, and delay the deliveries to working endpoints.
pub struct DeliveryClient {
    usual: Route,
    /// The route for the exceptions of the proxy.
    direct: Route,
    responsive: Arc<Pool>,
    slow: Arc<Pool>,
}

/// Settings of the network, with one client for each `Reach`.
struct Route {
    network: Arc<OutboundSettings>,
    any: Client,
    public: Client,
    public_or_listed: Client,
    listed: Client,
}

impl Route {
    fn new(network: Arc<OutboundSettings>, trust: &Trust) -> Result<Self, String> {
        let client = |reach| {
            let client = network.client(trust, reach).timeout(TIMEOUT);
            let client =
                client.pool_idle_timeout(IDLE).pool_max_idle_per_host(MAX_IDLE_CONNECTIONS);
            client.build().map_err(|error| root(&error).to_string())
        };
        Ok(Self {
            any: client(Reach::Any)?,
            public: client(Reach::Public)?,
            public_or_listed: client(Reach::PublicOrListed)?,
            listed: client(Reach::Listed)?,
            network,
        })
    }
}

impl DeliveryClient {
    /// Creates a client with the certificate authorities and the permitted addresses of `outbound`.
    pub fn new(outbound: &Outbound, settings: DeliverySettings) -> Result<Self, String> {
        let pool = |name| Pool::new(name, SLOTS, MAX_WAITING, MAX_WAIT);
        Ok(Self {
            usual: Route::new(outbound.settings.clone(), &outbound.trust)?,
            direct: Route::new(outbound.settings.without_proxy(), &outbound.trust)?,
            responsive: pool(settings.pool),
            slow: pool(settings.slow_pool),
        })
    }

    /// Waits for a slot. `is_slow` is true if the last request to the endpoint has failed or was slow.
    pub async fn slot(&self, payer: Payer, is_slow: bool) -> Result<Slot, PoolError> {
        let pool = if is_slow { &self.slow } else { &self.responsive };
        pool.acquire(payer).await
    }

    /// Sends a request. Returns the status and the beginning of the response. The caller holds a `slot`.
    pub async fn deliver(&self, request: DeliveryRequest) -> Result<(u16, String), OutboundError> {
        let forbidden = |reason| OutboundError::Forbidden("the URL".into(), reason);
        let url = Url::parse(&request.url).map_err(|_| forbidden("must be a URL"))?;
        let route =
            if self.usual.network.bypasses_proxy(&url) { &self.direct } else { &self.usual };
        let reach = route.network.reach(&url, request.source, false).map_err(forbidden)?;
        let host = url.host_str().unwrap_or_default().to_owned();
        let mut post = Request::new(Method::POST, url);
        post.headers_mut().clone_from(&request.headers);
        *post.body_mut() = Some(request.body.into());
        route.network.check_for_proxy(&mut post, reach).await.map_err(forbidden)?;
        let client = match reach {
            Reach::Any => &route.any,
            Reach::Public => &route.public,
            Reach::PublicOrListed => &route.public_or_listed,
            Reach::Listed => &route.listed,
        };
        let no_response =
            |error| OutboundError::NoResponse(host, route.network.reason(&error, reach));
        crate::effects::begin_call()
            .map_err(|_| forbidden("was already called for this request"))?;
        let mut response = trace::execute(client, post).await.map_err(no_response)?;
        let mut body = Vec::new();
        // The status decides. An incomplete body is no failure.
        while let Ok(Some(part)) = response.chunk().await {
            body.extend_from_slice(&part);
            if body.len() > MAX_RESPONSE_BYTES {
                break;
            }
        }
        Ok((response.status().as_u16(), shown(&String::from_utf8_lossy(&body), &request.headers)))
    }
}

/// Returns the beginning of a response. Error pages often quote the credentials of the request.
fn shown(body: &str, headers: &HeaderMap) -> String {
    let is_quoted = |value: &HeaderValue| {
        let words = value.to_str().unwrap_or_default().split(' ');
        let longest = words.max_by_key(|word| word.len());
        longest.is_some_and(|word| word.len() >= MIN_SECRET_LENGTH && body.contains(word))
    };
    if headers.values().any(|value| value.is_sensitive() && is_quoted(value)) {
        return "(omitted: the response contains the value of a header)".into();
    }
    body.chars().take(SHOWN).collect()
}

impl Outbound {
    /// Checks the URL of a new endpoint, and the present addresses of its host. Each connection checks them again.
    pub async fn check_endpoint(&self, url: &str, source: UrlSource) -> Result<(), &'static str> {
        let url = self.check(url, source)?;
        self.settings.check_name(&url, self.settings.reach(&url, source, false)?).await.map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_endpoint_leads_to_no_private_address() {
        let outbound = Outbound::new(OutboundSettings::default()).expect("a client");
        for url in [
            "https://localhost/",
            "https://127.0.0.1/",
            "https://017700000001/",
            "https://0x7f000001/",
            "https://2130706433/",
            "https://[::ffff:10.0.0.1]/",
            "http://example.com/",
        ] {
            assert!(outbound.check_endpoint(url, UrlSource::Server).await.is_err(), "{url}");
        }
        assert_eq!(
            outbound.check_endpoint("https://hooks.invalid/", UrlSource::Server).await,
            Ok(())
        );
        let request = DeliveryRequest {
            url: "https://localhost/".into(),
            source: UrlSource::Server,
            headers: HeaderMap::new(),
            body: "{}".into(),
        };
        let settings = DeliverySettings { pool: "test", slow_pool: "slow_test" };
        let client = DeliveryClient::new(&outbound, settings).expect("a client");
        let refused = client.deliver(request).await.expect_err("a private address");
        assert!(refused.to_string().contains("outbound.allowed_networks"), "{refused}");
    }

    #[tokio::test]
    async fn plain_text_reaches_no_name_outside_the_allowed_networks() {
        let allowed_networks = vec!["10.0.0.0/8".parse().unwrap()];
        let network = OutboundSettings { allowed_networks, ..Default::default() };
        let settings = DeliverySettings { pool: "test", slow_pool: "slow_test" };
        let client = DeliveryClient::new(&Outbound::new(network).unwrap(), settings).unwrap();
        // The name may have had an allowed address when the endpoint was created.
        let url = "http://localhost/".into();
        let headers = HeaderMap::new();
        let request =
            DeliveryRequest { url, source: UrlSource::Server, headers, body: "{}".into() };
        let refused = client.deliver(request).await.unwrap_err();
        assert!(refused.to_string().contains("outbound.allowed_networks"), "{refused}");
    }

    #[tokio::test]
    async fn an_exception_of_the_proxy_opens_no_private_address() {
        let proxy = crate::outbound::Proxy::new("http://127.0.0.1:1", &["*".into()]).unwrap();
        let network = OutboundSettings { proxy: Some(proxy), ..Default::default() };
        let settings = DeliverySettings { pool: "test", slow_pool: "slow_test" };
        let client = DeliveryClient::new(&Outbound::new(network).unwrap(), settings).unwrap();
        let request = DeliveryRequest {
            url: "https://localhost:1/".into(),
            source: UrlSource::Stranger,
            headers: HeaderMap::new(),
            body: String::new(),
        };
        let refused = client.deliver(request).await.unwrap_err();
        assert!(refused.to_string().contains("no public address"), "{refused}");
    }

    #[tokio::test]
    async fn the_name_of_a_stranger_does_not_resolve_into_an_allowed_network() {
        let allowed_networks = vec!["127.0.0.0/8".parse().unwrap()];
        let network = OutboundSettings { allowed_networks, ..Default::default() };
        let settings = DeliverySettings { pool: "test", slow_pool: "slow_test" };
        let client = DeliveryClient::new(&Outbound::new(network).unwrap(), settings).unwrap();
        for source in [UrlSource::Server, UrlSource::Stranger] {
            let url = "https://localhost:9/".into();
            let headers = HeaderMap::new();
            let request = DeliveryRequest { url, source, headers, body: "{}".into() };
            let failure = client.deliver(request).await.unwrap_err().to_string();
            assert_eq!(failure.contains("no public address"), source == UrlSource::Stranger);
        }
    }
}
