//! Public keys of clients and trusted issuers: those in their settings, and a cache of those at a URL.

use std::sync::Arc;
use std::time::Duration;

use janua_actors::error::RequestError;
use janua_base::dependencies;
use janua_base::ids::TenantNumber;
use janua_base::task::{self, Task};
use janua_base::timestamp::Timestamp;
use janua_base::url_source::UrlSource;
use janua_openid_state::{Client, KeySource, same_identifier};
use janua_services::trace::{self, TraceContext};
use janua_services::upstream::jws::ProviderKeys;
use quick_cache::sync::Cache;
use serde_json::Value;
use tokio::sync::Mutex;

use crate::Provider;

/// Maximum number of keys of a client. A token without a `kid` is tried with each.
pub(crate) const MAX_KEYS: usize = 20;

/// Maximum size of a JWK Set, in bytes.
pub(crate) const MAX_JWKS_BYTES: usize = 64 * 1024;

/// Maximum number of URLs whose keys are in memory.
pub(crate) const MAX_CACHED: usize = 1024;

/// Time for which fetched keys are accepted. A key that the client has removed is invalid afterwards.
const MAX_AGE: Duration = Duration::from_secs(600);

/// Minimum time between two reloads of one URL.
const RELOAD_INTERVAL: Duration = Duration::from_secs(60);

/// Keys, and the time of their fetch.
type DatedKeys = (Arc<ProviderKeys>, Timestamp);

/// The state of one URL.
#[derive(Default)]
pub(crate) struct Fetched {
    keys: Option<DatedKeys>,
    /// The earliest time of the next fetch; `None` before the first one.
    next_fetch: Option<Timestamp>,
    /// The fetch in progress. It outlives its request: anybody can cause a reload and then disconnect.
    running: Option<Task<Option<DatedKeys>>>,
}

impl Fetched {
    /// Waits for the fetch in progress, if there is one, and keeps its keys.
    async fn finish(&mut self) {
        if let Some(fetch) = &mut self.running
            && let Ok(Some(keys)) = fetch.await
        {
            self.keys = Some(keys);
        }
        self.running = None;
    }
}

/// A tenant, true for self-registered clients, and a location.
type Key = (TenantNumber, bool, KeySource);

/// The lock lets concurrent requests share one fetch.
pub(crate) type ClientKeys = Arc<Cache<Key, Arc<Mutex<Fetched>>>>;

fn parse(text: &[u8]) -> Option<Arc<ProviderKeys>> {
    let mut set: Value = serde_json::from_slice(text.get(..MAX_JWKS_BYTES).unwrap_or(text)).ok()?;
    set.get_mut("keys")?.as_array_mut()?.truncate(MAX_KEYS);
    Some(Arc::new(ProviderKeys::of(&set)))
}

impl Provider {
    /// Returns the keys of a client; `None` if they are not available.
    pub(crate) async fn client_keys(
        &self,
        client: &Client,
        kid: Option<&str>,
    ) -> Result<Option<Arc<ProviderKeys>>, RequestError> {
        let location = match &client.settings.jwks_uri {
            Some(url) => KeySource::Url(url.clone()),
            None => KeySource::Set(client.settings.jwks.clone().unwrap_or_default()),
        };
        self.public_keys(location, client.source.of_urls(), kid).await
    }

    /// Returns the keys at a location; `None` if they are not available. An unknown `kid` reloads them.
    pub(crate) async fn public_keys(
        &self,
        location: KeySource,
        source: UrlSource,
        kid: Option<&str>,
    ) -> Result<Option<Arc<ProviderKeys>>, RequestError> {
        // The keys at a URL are no records.
        dependencies::forbid_reuse();
        if location.jwks().is_some() {
            return Ok(self.load_keys(&location, source).await);
        }
        let is_self_registered = matches!(source, UrlSource::Stranger);
        let id = (self.tenant.number(), is_self_registered, location.clone());
        let create = || Ok::<_, RequestError>(Arc::default());
        let entry = self.shared.client_keys.get_or_insert_with(&id, create)?;
        let mut fetched = entry.lock().await;
        fetched.finish().await;
        let now = self.now();
        fetched.keys.take_if(|(_, since)| now.since(*since) > MAX_AGE);
        let keys = fetched.keys.as_ref();
        let is_known = keys.is_some_and(|(keys, _)| kid.is_none_or(|kid| keys.contains(kid)));
        if !is_known && fetched.next_fetch.is_none_or(|next| next <= now) {
            let payer = self.payer(is_self_registered);
            let slot = self.tenant.node().outbound.slot(payer).await?;
            // The first fetch is no reload.
            let pause = fetched.next_fetch.map_or(Duration::ZERO, |_| RELOAD_INTERVAL);
            fetched.next_fetch = Some(now.after(pause));
            let provider = self.clone();
            let fetch = trace::scope(TraceContext::current(), async move {
                let _slot = slot;
                Some((provider.load_keys(&location, source).await?, now))
            });
            fetched.running = Some(task::named("client keys").spawn(fetch));
            fetched.finish().await;
        }
        Ok(fetched.keys.as_ref().map(|(keys, _)| keys.clone()))
    }

    async fn load_keys(
        &self,
        location: &KeySource,
        source: UrlSource,
    ) -> Option<Arc<ProviderKeys>> {
        match location {
            KeySource::Set(text) => parse(text.as_bytes()),
            KeySource::Url(url) => parse(&self.fetch_json(url, source).await?),
            KeySource::Discovery(issuer) => {
                let base = issuer.trim_end_matches('/');
                let url = format!("{base}/.well-known/openid-configuration");
                let document = self.fetch_json(&url, source).await?;
                let document: Value = serde_json::from_slice(&document).ok()?;
                // One issuer must not pass for another (Discovery §4.3).
                document["issuer"].as_str().filter(|named| same_identifier(named, issuer))?;
                parse(&self.fetch_json(document["jwks_uri"].as_str()?, source).await?)
            }
        }
    }

    async fn fetch_json(&self, url: &str, source: UrlSource) -> Option<Vec<u8>> {
        let accepted = "application/json, application/jwk-set+json";
        let request = http::Request::get(url).header("accept", accepted).body(Vec::new()).ok()?;
        let sent = self.tenant.node().outbound.send(request, source).await;
        let sent =
            sent.inspect_err(|error| tracing::info!(%error, "public keys are not available"));
        Some(sent.ok().filter(|response| response.status().is_success())?.into_body())
    }
}
