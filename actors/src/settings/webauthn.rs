//! Settings of a tenant as a WebAuthn relying party.

use janua_state::identity::tenants::{PublicAddress, host_of};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use url::Url;

use super::Settings;
use crate::error::RequestError;
use crate::runtime::LocalNode;

const RULE: &str =
    "must be at or below webauthn.rpId, one at least, such as https://login.example.com";

/// Configuration of passkeys (WebAuthn Level 3 §4).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Webauthn {
    /// Relying party id, which is a domain.
    pub rp_id: String,
    /// Name that authenticators display.
    pub rp_name: String,
    /// Origins that may perform ceremonies.
    pub origins: Vec<String>,
}

impl LocalNode {
    /// Merges a tenant's own settings into the defaults for its address.
    pub fn settings_at(
        &self,
        address: &PublicAddress,
        own: &Value,
    ) -> Result<Settings, RequestError> {
        let mut settings = self.defaults.merged(own)?;
        let Some(url) = &address.url else { return Ok(settings) };
        let webauthn = &mut settings.webauthn;
        if own["webauthn"]["rpId"].is_null() {
            webauthn.rp_id = host_of(url).into();
        }
        if own["webauthn"]["origins"].is_null() {
            let applies = |origin: &&String| {
                webauthn.covers(origin) && host_of(origin) != host_of(&self.public_url)
            };
            webauthn.origins = webauthn.origins.iter().filter(applies).cloned().collect();
        }
        if webauthn.covers(url) && !webauthn.origins.contains(url) {
            webauthn.origins.push(url.clone());
        }
        Ok(settings)
    }
}

impl Webauthn {
    /// True if the host of a URL is at or below the relying party's id.
    pub fn covers(&self, url: &str) -> bool {
        host_of(url)
            .strip_suffix(self.rp_id.as_str())
            .is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
    }

    /// Parses the origins that an authenticator may sign for. Each is a web origin at or below the
    /// relying party's id, or an Android app (its key's hash).
    pub fn parse_origins(&self) -> Result<Vec<Url>, &'static str> {
        let id = &self.rp_id;
        let mut origins = Vec::new();
        for origin in &self.origins {
            let url = Url::parse(origin).map_err(|_| RULE)?;
            match url.domain() {
                Some(domain)
                    if matches!(url.scheme(), "http" | "https")
                        && (domain == id || domain.ends_with(&format!(".{id}"))) =>
                {
                    origins.insert(0, url);
                }
                None if origin.starts_with("android:apk-key-hash:") => origins.push(url),
                _ => return Err(RULE),
            }
        }
        match origins.first() {
            Some(first) if first.domain().is_some() => Ok(origins),
            _ => Err(RULE),
        }
    }
}
