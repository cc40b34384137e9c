//! Deliveries: POST requests to endpoints that tenants or their customers have registered.
//!
//! Unlike other calls, deliveries reuse connections, because an endpoint receives many of them.

use std::sync::Arc;
use std::time::Duration;

use reqwest::header::HeaderMap;
use url::{Host, Url};

use super::{Outbound, OutboundError, Trust, is_public, may_call, root};
use crate::dns;
use crate::fair::{Party, Pool, PoolError, Slot};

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

/// Maximum time to resolve the host of a new endpoint.
const LOOKUP: Duration = Duration::from_secs(2);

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
    /// Headers, including the media type.
    pub headers: HeaderMap,
    /// Body of the POST request.
    pub body: String,
}

/// Client for one kind of deliveries, with connections and slots of its own.
///
/// Invariant: slow endpoints delay no others. They have their own pool.
pub struct DeliveryClient {
    clients: Trust,
    private_allowed: bool,
    responsive: Arc<Pool>,
    slow: Arc<Pool>,
}

impl DeliveryClient {
    /// Creates a client with the certificate authorities and the permitted addresses of `outbound`.
    pub fn new(outbound: &Outbound, settings: DeliverySettings) -> Result<Self, String> {
        let clients = Trust::new(&outbound.tls, |client| {
            client
                .timeout(TIMEOUT)
                .pool_idle_timeout(IDLE)
                .pool_max_idle_per_host(MAX_IDLE_CONNECTIONS)
        })?;
        let pool = |name| Pool::new(name, SLOTS, MAX_WAITING, MAX_WAIT);
        let (responsive, slow) = (pool(settings.pool), pool(settings.slow_pool));
        Ok(Self { clients, private_allowed: outbound.private_allowed, responsive, slow })
    }

    /// Waits for a slot. `is_slow` is true if the last request to the endpoint has failed or was slow.
    pub async fn slot(&self, party: Party, is_slow: bool) -> Result<Slot, PoolError> {
        let pool = if is_slow { &self.slow } else { &self.responsive };
        pool.acquire(party).await
    }

    /// Sends a request. Returns the status and the beginning of the response. The caller holds a `slot`.
    pub async fn deliver(&self, request: DeliveryRequest) -> Result<(u16, String), OutboundError> {
        let forbidden = |reason| OutboundError::Forbidden("the URL".into(), reason);
        let url = Url::parse(&request.url).map_err(|_| forbidden("no URL"))?;
        may_call(&url, self.private_allowed, self.private_allowed).map_err(forbidden)?;
        let host = url.host_str().unwrap_or_default().to_owned();
        let no_response = |error: reqwest::Error| {
            let reason =
                if error.is_timeout() { "timeout".into() } else { root(&error).to_string() };
            OutboundError::NoResponse(host.clone(), reason)
        };
        let client = self.clients.get(self.private_allowed);
        let sent = client.post(url).headers(request.headers).body(request.body).send().await;
        let mut response = sent.map_err(no_response)?;
        let mut body = Vec::new();
        // The status decides. An incomplete body is no failure.
        while let Ok(Some(part)) = response.chunk().await {
            body.extend_from_slice(&part);
            if body.len() > MAX_RESPONSE_BYTES {
                break;
            }
        }
        let shown = String::from_utf8_lossy(&body).chars().take(SHOWN).collect();
        Ok((response.status().as_u16(), shown))
    }
}

impl Outbound {
    /// Checks the URL of a new endpoint, and the present addresses of its host. A host without an address is accepted:
    /// each connection checks the address to which it connects.
    pub async fn check_endpoint(&self, url: &str) -> Result<(), &'static str> {
        let url = self.check(url)?;
        let Some(Host::Domain(name)) = url.host() else { return Ok(()) };
        if self.private_allowed {
            return Ok(());
        }
        let found = tokio::time::timeout(LOOKUP, dns::addresses(name)).await;
        let Ok(Ok(addresses)) = found else { return Ok(()) };
        if addresses.into_iter().all(is_public) {
            Ok(())
        } else {
            Err("must lead to no private address")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::outbound::OutboundSettings;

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
            assert!(outbound.check_endpoint(url).await.is_err(), "{url}");
        }
        assert_eq!(outbound.check_endpoint("https://hooks.invalid/").await, Ok(()));
        let request = DeliveryRequest {
            url: "https://localhost/".into(),
            headers: HeaderMap::new(),
            body: "{}".into(),
        };
        let settings = DeliverySettings { pool: "test", slow_pool: "slow_test" };
        let client = DeliveryClient::new(&outbound, settings).expect("a client");
        let refused = client.deliver(request).await.expect_err("a private address");
        assert!(refused.to_string().contains("no public address"), "{refused}");
    }
}
