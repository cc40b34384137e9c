//! Client ID Metadata Documents: clients whose `client_id` is the URL of their metadata.

use std::sync::Arc;
use std::time::Duration;

use http::header::{ACCEPT, CACHE_CONTROL};
use http::{HeaderMap, StatusCode};
use janua_actors::error::RequestError;
use janua_actors::replica_reads::require_leader;
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_base::url_source::UrlSource;
use janua_openid_state::{AuthMethod, Client, ClientSettings};
use janua_services::outbound::{OutboundError, Response};
use quick_cache::sync::Cache;
use url::Url;

use crate::client_metadata::{ClientMetadata, MAX_METADATA_BYTES};
use crate::{ErrorCode, OAuthError, Provider};

/// Maximum duration of a fetch.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Maximum length of the URL of a document.
const MAX_URL_LENGTH: usize = 1024;

/// Bounds of the time for which a document is cached.
const MIN_TTL: Duration = Duration::from_secs(60);
const MAX_TTL: Duration = Duration::from_secs(24 * 3600);

/// Maximum number of documents in the cache of a node.
pub(crate) const MAX_DOCUMENTS: usize = 1024;

type Key = (TenantNumber, String);

/// Valid documents by tenant and URL, each with its expiry.
pub(crate) type Documents = Arc<Cache<Key, (Timestamp, Arc<ClientSettings>)>>;

impl Provider {
    /// Returns the client that the document at a URL describes.
    pub(crate) async fn document_client(&self, url: &str) -> Result<Client, OAuthError> {
        // All nodes must use the same version of a document.
        require_leader()?;
        let cache = &self.shared.documents;
        let key = (self.tenant.number(), url.to_owned());
        if let Some((expires, settings)) = cache.get(&key)
            && expires > self.now()
        {
            return Ok(Client::of_document(url, ClientSettings::clone(&settings)));
        }
        let response = self.fetch_document(url).await?;
        let settings = self.read_document(url, response.body())?;
        let expires = self.now().after(time_to_live(response.headers()));
        cache.insert(key, (expires, Arc::new(settings.clone())));
        Ok(Client::of_document(url, settings))
    }

    async fn fetch_document(&self, url: &str) -> Result<Response, OAuthError> {
        let outbound = &self.tenant.node().outbound;
        let parsed = outbound
            .check(url, UrlSource::Stranger)
            .map_err(|rule| invalid(format!("Its URL {rule}")))?;
        if !is_document_url(url, &parsed) {
            return Err(invalid(format!(
                "Its URL must have a path without dot segments, and at most {MAX_URL_LENGTH} bytes"
            )));
        }
        let request = http::Request::get(url).header(ACCEPT, "application/json").body(Vec::new());
        let request = request.map_err(|_| invalid("Its URL is malformed"))?;
        let _slot = outbound.slot(self.payer(true)).await.map_err(RequestError::from)?;
        let too_large = || invalid(format!("It must have at most {MAX_METADATA_BYTES} bytes"));
        let response = match tokio::time::timeout(
            TIMEOUT,
            outbound.send(request, UrlSource::Stranger),
        )
        .await
        {
            Ok(Ok(response)) => response,
            Ok(Err(OutboundError::TooLarge(_))) => return Err(too_large()),
            // The reason could describe the network of this server.
            Ok(Err(_)) | Err(_) => {
                return Err(invalid("Its server must be public and respond within 5 seconds"));
            }
        };
        if response.status() != StatusCode::OK {
            let status = response.status().as_u16();
            return Err(invalid(format!("Its server must respond with status 200, not {status}")));
        }
        if response.body().len() > MAX_METADATA_BYTES { Err(too_large()) } else { Ok(response) }
    }

    fn read_document(&self, url: &str, body: &[u8]) -> Result<ClientSettings, OAuthError> {
        let of_document = |error| match error {
            OAuthError::Rejected(_, reason) => invalid(reason),
            error => error,
        };
        let metadata = ClientMetadata::parse(body).map_err(of_document)?;
        if metadata.client_id.as_deref() != Some(url) {
            return Err(invalid("Its client_id must equal its URL"));
        }
        let settings = self.settings_of(metadata, AuthMethod::None).map_err(of_document)?;
        match settings.auth_method {
            AuthMethod::None | AuthMethod::PrivateKeyJwt => Ok(settings),
            _ => Err(invalid("Its token_endpoint_auth_method must be none or private_key_jwt")),
        }
    }
}

/// True if a URL has a path, and its text does not hide another one.
fn is_document_url(text: &str, url: &Url) -> bool {
    let without_query = text.split('?').next().unwrap_or_default();
    let is_plain = text.len() <= MAX_URL_LENGTH && text.bytes().all(|byte| byte.is_ascii_graphic());
    let written_path = without_query.splitn(4, '/').nth(3);
    is_plain && url.path() != "/" && written_path == url.path().strip_prefix('/')
}

/// Returns the time for which a response may be cached (RFC 9111 §5.2.2), within the bounds.
fn time_to_live(headers: &HeaderMap) -> Duration {
    let lines = headers.get_all(CACHE_CONTROL).iter().filter_map(|line| line.to_str().ok());
    let mut seconds = 0;
    for directive in lines.flat_map(|line| line.split(',')) {
        let directive = directive.trim().to_ascii_lowercase();
        if directive == "no-store" || directive == "no-cache" {
            return MIN_TTL;
        }
        seconds =
            directive.strip_prefix("max-age=").and_then(|age| age.parse().ok()).unwrap_or(seconds);
    }
    Duration::from_secs(seconds).clamp(MIN_TTL, MAX_TTL)
}

fn invalid(reason: impl std::fmt::Display) -> OAuthError {
    OAuthError::new(
        ErrorCode::InvalidClient,
        format!("The metadata document of the client is invalid. {reason}"),
    )
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    #[test]
    fn the_cache_follows_the_header_within_its_bounds() {
        for (line, seconds) in [
            ("public, Max-Age=600", 600),
            ("max-age=5", 60),
            ("max-age=9999999", 86_400),
            ("max-age=600, no-store", 60),
            ("private", 60),
        ] {
            let headers = HeaderMap::from_iter([(CACHE_CONTROL, HeaderValue::from_static(line))]);
            assert_eq!(time_to_live(&headers).as_secs(), seconds, "{line}");
        }
    }

    #[test]
    fn the_url_of_a_document_has_a_plain_path() {
        let is_valid = |text| is_document_url(text, &Url::parse(text).unwrap());
        assert!(is_valid("https://a.example:8443/app/client.json?v=1/2"));
        for wrong in [
            "https://a.example",
            "https://a.example/",
            "https://a.example/x/../y",
            "https://a.example/x/%2e/y",
        ] {
            assert!(!is_valid(wrong), "{wrong}");
        }
    }
}
