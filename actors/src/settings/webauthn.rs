//! Settings of a tenant as a WebAuthn relying party.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_state::identity::tenants::{PublicAddress, host_of};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use url::Url;

use super::Settings;
use crate::error::RequestError;
use crate::runtime::LocalNode;

const RULE: &str =
    "must be at or below webauthn.rpId, one at least, such as https://login.example.com";

/// Maximum number of apps for one system, and of fingerprints for one app.
const MAX_APPS: usize = 20;

/// Configuration of passkeys (WebAuthn Level 3 §4).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Webauthn {
    /// Relying party id, which is a domain.
    pub rp_id: String,
    /// Name that authenticators display.
    pub rp_name: String,
    /// Origins that may perform ceremonies.
    pub origins: Vec<String>,
    /// The product's apps for Apple's systems, each as team id and bundle id.
    pub apple_app_ids: Vec<String>,
    /// The product's apps for Android.
    pub android_apps: Vec<AndroidApp>,
}

/// An Android app that may use the tenant's passkeys.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AndroidApp {
    /// Application id, such as `com.example.app`.
    pub package_name: String,
    /// SHA-256 of each signing certificate, as 32 hexadecimal bytes with colons between them.
    pub sha256_fingerprints: Vec<String>,
}

fn parse_fingerprint(text: &str) -> Option<[u8; 32]> {
    let parse_byte = |pair: &str| {
        let is_byte = pair.len() == 2 && pair.bytes().all(|digit| digit.is_ascii_hexdigit());
        u8::from_str_radix(pair, 16).ok().filter(|_| is_byte)
    };
    text.split(':').map(parse_byte).collect::<Option<Vec<_>>>()?.try_into().ok()
}

/// True for a name such as `com.example.app`.
fn is_dotted_name(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    let is_part = |part: &str| !part.is_empty() && part.bytes().all(is_allowed);
    text.len() <= 255 && text.contains('.') && text.split('.').all(is_part)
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
    /// Rejects apps that their operating system would ignore.
    pub(super) fn check_apps(&self) -> Result<(), RequestError> {
        let has_team = |id: &str| id.split_once('.').is_some_and(|(team, _)| team.len() == 10);
        let is_app_id = |id: &String| is_dotted_name(id) && has_team(id);
        if self.apple_app_ids.len() > MAX_APPS || !self.apple_app_ids.iter().all(is_app_id) {
            let rule = format!(
                "must be at most {MAX_APPS} ids of a team and a bundle, such as A1B2C3D4E5.com.example.app"
            );
            return Err(RequestError::field("settings.webauthn.appleAppIds", rule));
        }
        let is_app = |app: &AndroidApp| {
            is_dotted_name(&app.package_name)
                && (1..=MAX_APPS).contains(&app.sha256_fingerprints.len())
                && app.sha256_fingerprints.iter().all(|text| parse_fingerprint(text).is_some())
        };
        if self.android_apps.len() > MAX_APPS || !self.android_apps.iter().all(is_app) {
            let rule = format!(
                "must be at most {MAX_APPS} apps, each with a package name such as com.example.app, and 1 to \
                 {MAX_APPS} fingerprints of 32 bytes such as 14:6D:E9:…"
            );
            return Err(RequestError::field("settings.webauthn.androidApps", rule));
        }
        Ok(())
    }

    /// Returns the origins that the product's apps sign for. Apple's systems use the relying party's id, and Android
    /// uses the hash of the app's certificate.
    pub fn app_origins(&self) -> Vec<Url> {
        let apple = (!self.apple_app_ids.is_empty()).then(|| format!("https://{}", self.rp_id));
        let fingerprints = self.android_apps.iter().flat_map(|app| &app.sha256_fingerprints);
        let hashes = fingerprints.filter_map(|text| parse_fingerprint(text));
        let android =
            hashes.map(|hash| format!("android:apk-key-hash:{}", URL_SAFE_NO_PAD.encode(hash)));
        android.chain(apple).filter_map(|origin| origin.parse().ok()).collect()
    }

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
