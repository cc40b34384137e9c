//! Cache of issuers' metadata (OpenID Connect Discovery 1.0) and keys.

use std::sync::Arc;
use std::time::Duration;

use janua_base::caches;
use janua_base::ids::{OrganizationId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_base::url_source::UrlSource;
use oauth2::http::StatusCode;
use quick_cache::sync::Cache;
use serde_json::Value;
use tokio::sync::Mutex;

use super::groups::GROUPS;
use super::jws::ProviderKeys;
use super::oidc::usual_name;
use super::provider::{Kind, Provider, ProviderQuirks};
use super::{UpstreamError, get_request};
use crate::clock::SharedClock;
use crate::outbound::{Outbound, is_web_url};

/// Maximum age of cached documents.
const FRESH: Duration = Duration::from_secs(3600);

/// Period in which at most `REFRESHES` tokens with an unknown key cause a request.
const REFRESH_WINDOW: Duration = Duration::from_secs(60);

/// See `REFRESH_WINDOW`.
const REFRESHES: u32 = 4;

/// Maximum number of issuers in the cache.
const MAX_ISSUERS: usize = 1024;

/// Members of the metadata that are URLs, as far as this client uses them.
const ENDPOINTS: [&str; 4] =
    ["authorization_endpoint", "token_endpoint", "userinfo_endpoint", "jwks_uri"];

/// Part of an issuer's metadata that this client uses.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Metadata {
    /// `issuer`
    pub issuer: String,
    /// `authorization_endpoint`
    pub authorization_endpoint: String,
    /// `token_endpoint`
    pub token_endpoint: String,
    /// `userinfo_endpoint`
    pub userinfo_endpoint: Option<String>,
    /// `token_endpoint_auth_methods_supported`; empty if the issuer does not publish them.
    pub client_authentication: Vec<String>,
    /// True if the issuer announces the scope `groups`.
    pub has_groups_scope: bool,
    /// True if authorization responses contain `iss` (RFC 9207 §3).
    pub requires_issuer: bool,
    /// URL of the issuer's keys.
    jwks_uri: String,
}

/// Metadata and keys of an issuer.
#[derive(Debug)]
pub struct IssuerDocuments {
    pub metadata: Metadata,
    /// Public keys of the issuer.
    pub keys: ProviderKeys,
    fetched: Timestamp,
}

/// The owner of a provider, its issuer with the source, and true if the operator has configured it.
///
/// Invariant: tenants and organizations share no cache entry, even for the same issuer. Otherwise one could
/// use up another's limit of key refreshes, or read the cached documents of an internal issuer that it may
/// not call.
type Key = (TenantNumber, Option<OrganizationId>, String, UrlSource, bool);

/// Cached documents of the issuers in use.
pub struct DocumentCache {
    cached: Arc<Cache<Key, Arc<Mutex<Slot>>>>,
    clock: SharedClock,
}

/// Documents of one issuer, and the number of requests because of unknown keys.
#[derive(Default)]
struct Slot {
    documents: Option<Arc<IssuerDocuments>>,
    refreshes: u32,
    counted_since: Timestamp,
}

impl Slot {
    /// True if a token with an unknown key may cause another request.
    fn may_refresh(&mut self, now: Timestamp) -> bool {
        if now.since(self.counted_since) >= REFRESH_WINDOW {
            (self.refreshes, self.counted_since) = (0, now);
        }
        self.refreshes += 1;
        self.refreshes <= REFRESHES
    }
}

impl DocumentCache {
    pub fn new(clock: SharedClock) -> Self {
        Self {
            cached: caches::counted("issuer_documents", Cache::new(MAX_ISSUERS), Cache::len),
            clock,
        }
    }

    /// Returns the documents of a provider, at most an hour old. Concurrent calls for one issuer
    /// wait for the same request.
    pub async fn of(
        &self,
        tenant: TenantNumber,
        provider: &Provider,
        client: &Outbound,
    ) -> Result<Arc<IssuerDocuments>, UpstreamError> {
        let slot = self.slot(tenant, provider)?;
        let mut slot = slot.lock().await;
        let now = self.clock.now();
        let cached = slot.documents.as_ref().filter(|cached| now.since(cached.fetched) < FRESH);
        if let Some(cached) = cached {
            return Ok(cached.clone());
        }
        let found = Arc::new(fetch(provider, client, now).await?);
        slot.documents = Some(found.clone());
        Ok(found)
    }

    /// Returns newer documents than `known`, whose keys did not verify a token. Issuers also replace
    /// a key under the same id.
    pub async fn newer_than(
        &self,
        tenant: TenantNumber,
        known: &Arc<IssuerDocuments>,
        provider: &Provider,
        client: &Outbound,
    ) -> Result<Arc<IssuerDocuments>, UpstreamError> {
        let slot = self.slot(tenant, provider)?;
        let mut slot = slot.lock().await;
        let now = self.clock.now();
        if let Some(cached) = &slot.documents
            && !Arc::ptr_eq(cached, known)
        {
            return Ok(cached.clone());
        }
        if !slot.may_refresh(now) {
            return Ok(known.clone());
        }
        let found = Arc::new(fetch(provider, client, now).await?);
        slot.documents = Some(found.clone());
        Ok(found)
    }

    fn slot(
        &self,
        tenant: TenantNumber,
        provider: &Provider,
    ) -> Result<Arc<Mutex<Slot>>, UpstreamError> {
        let (issuer, _) = issuer(provider)?;
        let key = (
            tenant,
            provider.organization(),
            issuer.to_owned(),
            provider.url_source(),
            provider.host.is_some(),
        );
        self.cached.get_or_insert_with(&key, || Ok::<_, UpstreamError>(Arc::default()))
    }
}

fn issuer(provider: &Provider) -> Result<(&str, &ProviderQuirks), UpstreamError> {
    match &provider.kind {
        Kind::OpenId { issuer, quirks, .. } => Ok((issuer, quirks)),
        _ => Err(UpstreamError::unavailable("the provider has no OpenID Connect issuer")),
    }
}

pub(super) async fn fetch(
    provider: &Provider,
    client: &Outbound,
    now: Timestamp,
) -> Result<IssuerDocuments, UpstreamError> {
    let (issuer, quirks) = issuer(provider)?;
    let issuer = issuer.trim_end_matches('/');
    let url = format!("{issuer}/.well-known/openid-configuration");
    let metadata = Metadata::of(&get(provider, &url, client).await?, &url)?;
    // The document must name the requested issuer, or one issuer could impersonate another (§4.3).
    // Configured addresses have no slash at the end.
    let named = metadata.issuer.trim_end_matches('/');
    if named != usual_name(issuer) && !(quirks.is_microsoft && is_same_host(named, issuer)) {
        let reason = format!("{url} names another issuer: {named}");
        return Err(UpstreamError::unavailable(reason));
    }
    let keys = ProviderKeys::of(&get(provider, &metadata.jwks_uri, client).await?);
    Ok(IssuerDocuments { metadata, keys, fetched: now })
}

impl Metadata {
    fn of(document: &Value, url: &str) -> Result<Self, UpstreamError> {
        let text = |name: &str| {
            document.get(name)?.as_str().filter(|text| !text.is_empty()).map(str::to_owned)
        };
        let is_foreign = |name: &&str| text(name).is_some_and(|endpoint| !is_web_url(&endpoint));
        if let Some(name) = ENDPOINTS.into_iter().find(is_foreign) {
            return Err(UpstreamError::unavailable(format!("{url}: {name} is no web address")));
        }
        let required = |name: &str| {
            let missing = || UpstreamError::unavailable(format!("{url} has no {name}"));
            text(name).ok_or_else(missing)
        };
        let list = |name: &str| document.get(name).and_then(Value::as_array).into_iter().flatten();
        let methods = list("token_endpoint_auth_methods_supported");
        let requires_issuer = document.get("authorization_response_iss_parameter_supported");
        Ok(Self {
            issuer: usual_name(&required("issuer")?).to_owned(),
            authorization_endpoint: required("authorization_endpoint")?,
            token_endpoint: required("token_endpoint")?,
            userinfo_endpoint: text("userinfo_endpoint"),
            client_authentication: methods
                .filter_map(|method| method.as_str().map(str::to_owned))
                .collect(),
            has_groups_scope: list("scopes_supported").any(|scope| scope == GROUPS),
            requires_issuer: requires_issuer.and_then(Value::as_bool).unwrap_or_default(),
            jwks_uri: required("jwks_uri")?,
        })
    }
}

/// True if two issuers are on the same host. At Microsoft, the issuer of all tenants contains a
/// placeholder, and `consumers` stands for the id of a tenant.
pub(super) fn is_same_host(named: &str, requested: &str) -> bool {
    let host = |url: &str| url.splitn(4, '/').take(3).collect::<Vec<_>>().join("/");
    host(named) == host(requested)
}

async fn get(provider: &Provider, url: &str, client: &Outbound) -> Result<Value, UpstreamError> {
    let request = get_request(url, "application/json", None)?;
    let host = provider.host.as_deref();
    let trust = provider.trust.as_ref();
    let answer = client.send_as(request, provider.source_of(url), host, trust).await?;
    if answer.status() != StatusCode::OK {
        let reason = format!("{url} answered {}", answer.status());
        return Err(match answer.status() {
            StatusCode::TOO_MANY_REQUESTS => UpstreamError::RateLimited(reason),
            _ => UpstreamError::Unavailable(reason),
        });
    }
    serde_json::from_slice(answer.body()).map_err(|error| {
        UpstreamError::unavailable(format!("{url} is not a JSON document: {error}"))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn metadata_needs_only_what_is_used() {
        let document = json!({
            "issuer": "https://a.example/",
            "authorization_endpoint": "https://a.example/authorize",
            "token_endpoint": "https://a.example/token",
            "jwks_uri": "https://a.example/keys",
            "claims_locales_supported": "de",
            "request_parameter_supported": "true",
            "response_types_supported": null,
        });
        let metadata = Metadata::of(&document, "x").expect("metadata");
        assert_eq!((metadata.userinfo_endpoint, metadata.requires_issuer), (None, false));
        assert!(Metadata::of(&json!({ "issuer": "https://a.example" }), "x").is_err());
    }

    #[test]
    fn every_endpoint_is_a_web_address() {
        let mut document = json!({ "issuer": "https://a.example" });
        ENDPOINTS.into_iter().for_each(|name| document[name] = "https://a.example/x".into());
        assert!(Metadata::of(&document, "x").is_ok());
        for name in ENDPOINTS {
            for url in [
                "javascript:alert(1)//",
                "JavaScript://a.example/%0Aalert(1)",
                " java\tscript:alert(1)",
                "data:text/html,x",
                "file:///etc/passwd",
                "com.example.app://a.example/x",
                "//a.example/x",
            ] {
                let mut document = document.clone();
                document[name] = url.into();
                assert!(Metadata::of(&document, "x").is_err(), "{name}: {url}");
            }
        }
    }

    #[test]
    fn requests_for_unknown_keys_are_limited() {
        let mut slot = Slot::default();
        let now = Timestamp::from_unix_ms(1_736_937_000_000);
        let allowed = (0..10).filter(|_| slot.may_refresh(now)).count();
        assert_eq!(allowed, REFRESHES as usize);
        assert!(slot.may_refresh(now.after(REFRESH_WINDOW)));
    }

    #[test]
    fn microsoft_names_issuers_of_its_own_host() {
        let common = "https://login.microsoftonline.com/common/v2.0";
        assert!(is_same_host("https://login.microsoftonline.com/{tenantid}/v2.0", common));
        assert!(!is_same_host("https://login.microsoftonline.com.evil.example/x", common));
    }
}
