//! Settings of a tenant as a WebAuthn relying party.

use serde::{Deserialize, Serialize};
use url::Url;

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

impl Webauthn {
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
