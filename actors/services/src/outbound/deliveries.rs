//! Deliveries to webhooks. Unlike other calls, they reuse connections, because an endpoint receives many of them.

use std::sync::Arc;
use std::time::Duration;

use reqwest::header::HeaderMap;
use rustls::ClientConfig;
use url::{Host, Url};

use super::{NoAnswer, Outbound, Trust, is_public, may_call, root};
use crate::dns;
use crate::error::RequestError;
use crate::fair::{Party, Pool, Slot};

/// Timeout of a delivery, including the body of the response.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Time for which a connection may be reused. It is shorter than the keep-alive time of common servers, which could
/// otherwise close a connection at the moment of its next use.
const IDLE: Duration = Duration::from_secs(3);

/// Maximum number of idle connections to one host.
const MOST_IDLE: usize = 16;

/// Number of slots for deliveries to endpoints that respond in time, and to those that do not.
const SLOTS: usize = 1024;

/// Maximum number of waiting deliveries of one party. Each webhook has at most one, besides tests.
const MAX_WAITING: usize = 2048;

/// Maximum time that a delivery waits for a slot. It then starts again, without a failed attempt.
const MAX_WAIT: Duration = Duration::from_secs(60);

/// Maximum size of a response that is read so that the connection can be reused, in bytes.
const LARGEST: usize = 64 * 1024;

/// Number of characters of a response that the log of deliveries contains.
const SHOWN: usize = 500;

/// Maximum time to resolve the host of a new webhook.
const LOOKUP: Duration = Duration::from_secs(2);

/// Client for deliveries.
///
/// Invariant: slow endpoints delay no others. They have connections of their own.
pub(super) struct DeliveryClient {
    clients: Trust,
    responsive: Arc<Pool>,
    slow: Arc<Pool>,
}

impl DeliveryClient {
    pub fn new(tls: &ClientConfig) -> Result<Self, String> {
        let clients = Trust::new(tls, |client| {
            client.timeout(TIMEOUT).pool_idle_timeout(IDLE).pool_max_idle_per_host(MOST_IDLE)
        })?;
        let pool = |name| Pool::new(name, SLOTS, MAX_WAITING, MAX_WAIT);
        Ok(Self { clients, responsive: pool("webhooks"), slow: pool("slow_webhooks") })
    }
}

/// A request to the endpoint of a webhook.
pub(crate) struct DeliveryRequest {
    /// URL of the endpoint.
    pub url: String,
    /// The headers.
    pub headers: HeaderMap,
    /// The JSON body.
    pub body: String,
}

impl Outbound {
    /// Waits for a slot for a delivery. `is_slow` is true if the last request to the endpoint has failed or was slow.
    pub(crate) async fn delivery_slot(
        &self,
        party: Party,
        is_slow: bool,
    ) -> Result<Slot, RequestError> {
        let pool = if is_slow { &self.deliveries.slow } else { &self.deliveries.responsive };
        pool.acquire(party).await
    }

    /// Sends an event to a webhook. Returns the status and the beginning of the response.
    pub(crate) async fn deliver(
        &self,
        request: DeliveryRequest,
    ) -> Result<(u16, String), NoAnswer> {
        let forbidden = |reason| NoAnswer::Forbidden("the URL".into(), reason);
        let url = Url::parse(&request.url).map_err(|_| forbidden("no URL"))?;
        may_call(&url, self.private_allowed, self.private_allowed).map_err(forbidden)?;
        let host = url.host_str().unwrap_or_default().to_owned();
        let no_response = |error: reqwest::Error| {
            let reason =
                if error.is_timeout() { "timeout".into() } else { root(&error).to_string() };
            NoAnswer::Silent(host.clone(), reason)
        };
        let client = self.deliveries.clients.get(self.private_allowed);
        let sent = client.post(url).headers(request.headers).body(request.body).send().await;
        let mut response = sent.map_err(no_response)?;
        let mut body = Vec::new();
        // The status decides. An incomplete body is no failure.
        while let Ok(Some(part)) = response.chunk().await {
            body.extend_from_slice(&part);
            if body.len() > LARGEST {
                break;
            }
        }
        let shown = String::from_utf8_lossy(&body).chars().take(SHOWN).collect();
        Ok((response.status().as_u16(), shown))
    }

    /// Checks the URL of a new webhook, and the present addresses of its host. A host without an address is accepted:
    /// each connection checks the address to which it connects.
    pub async fn check_webhook(&self, url: &str) -> Result<(), &'static str> {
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

    #[tokio::test]
    async fn a_webhook_leads_to_no_private_address() {
        let outbound = Outbound::new(false).expect("a client");
        for url in [
            "https://localhost/",
            "https://127.0.0.1/",
            "https://017700000001/",
            "https://0x7f000001/",
            "https://2130706433/",
            "https://[::ffff:10.0.0.1]/",
            "http://example.com/",
        ] {
            assert!(outbound.check_webhook(url).await.is_err(), "{url}");
        }
        assert_eq!(outbound.check_webhook("https://hooks.invalid/").await, Ok(()));
        let request = DeliveryRequest {
            url: "https://localhost/".into(),
            headers: HeaderMap::new(),
            body: "{}".into(),
        };
        let refused = outbound.deliver(request).await.expect_err("a private address");
        assert!(refused.to_string().contains("no public address"), "{refused}");
    }
}
