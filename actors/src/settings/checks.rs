//! Validation of a tenant's settings.

use janua_services::outbound::is_web_url;
use janua_services::upstream::{APPLE, has_id_tokens};
use janua_state::frame::capability::registry;
use janua_state::identity::users::AccountField;
use janua_state::space::MAX_QUOTA;
use url::Url;

use super::branding::check_link;
use super::{MAX_ACCESS_TTL, Passwords, Registration, Settings, UpstreamProvider};
use crate::error::RequestError;
use crate::mail;
use crate::settings::redirect::{self, is_listable};

/// Maximum length of the audience of access tokens, in bytes.
const MAX_AUDIENCE_LENGTH: usize = 256;

/// Maximum length of the added scopes of a provider, in bytes.
const MAX_SCOPES_LENGTH: usize = 2048;

/// Maximum number of the native client ids of a provider.
const MAX_NATIVE_CLIENTS: usize = 20;

const YEAR: u64 = 366 * 24 * 3600;

/// Section, name, minimum and maximum of the numeric settings of the core.
const BOUNDS: [(&str, &str, u64, u64); 11] = [
    ("tokens", "accessTtl", 10, MAX_ACCESS_TTL),
    ("tokens", "sessionTtl", 10, YEAR),
    ("tokens", "idleTtl", 10, YEAR),
    ("login", "rememberMfaDays", 0, 365),
    ("passwords", "minLength", 8, 256),
    ("passwords", "minScore", 0, 4),
    ("organizations", "storageQuota", 0, MAX_QUOTA),
    ("organizations", "maxMembers", 1, 1_000_000_000),
    ("lockout", "attempts", 0, 1000),
    ("lockout", "window", 1, YEAR),
    ("lockout", "duration", 1, YEAR),
];

impl Settings {
    /// Section, name, minimum and maximum of the numeric settings, also those of extensions.
    pub fn bounds() -> impl Iterator<Item = (&'static str, &'static str, u64, u64)> {
        BOUNDS.into_iter().chain(registry().settings_sections().flat_map(|section| {
            section.bounds.iter().map(move |&(name, min, max)| (section.name, name, min, max))
        }))
    }

    /// Rejects values that no tenant may have.
    pub(super) fn check(&self) -> Result<(), RequestError> {
        let all = serde_json::to_value(self).unwrap_or_default();
        for (section, name, min, max) in Self::bounds() {
            if all[section][name].as_u64().is_some_and(|value| !(min..=max).contains(&value)) {
                let field = format!("settings.{section}.{name}");
                return Err(RequestError::field(&field, format!("must be from {min} to {max}")));
            }
        }
        if self.account.editable.len() > AccountField::ALL.len() {
            return Err(RequestError::field(
                "settings.account.editable",
                "must name each field at most once",
            ));
        }
        self.check_policy()?;
        let audience = &self.tokens.audience;
        if audience.len() > MAX_AUDIENCE_LENGTH || audience.contains(char::is_control) {
            let rule = format!("must have at most {MAX_AUDIENCE_LENGTH} bytes on one line");
            return Err(RequestError::field("settings.tokens.audience", rule));
        }
        if !self.allowed_origins.iter().all(|origin| is_origin(origin)) {
            let rule = "must be origins as browsers send them, such as https://app.example.com, without wildcards";
            return Err(RequestError::field("settings.allowedOrigins", rule));
        }
        mail::check(&self.mail)?;
        if !self.redirect_urls.iter().all(|url| is_listable(url)) {
            return Err(RequestError::field("settings.redirectUrls", redirect::RULE));
        }
        for (name, provider @ UpstreamProvider { issuer, .. }) in &self.oauth {
            provider.check_key(name)?;
            provider.check_groups(name)?;
            provider.check_tokens(name)?;
            provider.check_native_clients(name)?;
            if matches!(provider.registration, Some(Registration::Approval | Registration::Invite))
            {
                let field = format!("settings.oauth.{name}.registration");
                return Err(RequestError::field(&field, "must be open or closed"));
            }
            if !issuer.is_empty() && !is_web_url(issuer) {
                let field = format!("settings.oauth.{name}.issuer");
                return Err(RequestError::field(&field, "must be an https or http URL"));
            }
        }
        self.webauthn.check_apps()?;
        check_link("settings.applicationUrl", &self.application_url)?;
        self.branding.check()
    }
}

impl UpstreamProvider {
    /// Rejects a private key without its ids, and each of the three for another provider than Apple.
    fn check_key(&self, name: &str) -> Result<(), RequestError> {
        let has_key = self.private_key.is_some();
        let ids = [("teamId", !self.team_id.is_empty()), ("keyId", !self.key_id.is_empty())];
        for (field, is_set) in [("privateKey", has_key)].into_iter().chain(ids) {
            let field = format!("settings.oauth.{name}.{field}");
            if is_set && name != APPLE {
                return Err(RequestError::field(&field, "is only for the provider apple"));
            }
            if has_key && !is_set {
                return Err(RequestError::missing(&field));
            }
        }
        Ok(())
    }
}

impl UpstreamProvider {
    fn check_native_clients(&self, name: &str) -> Result<(), RequestError> {
        let ids = &self.native_client_ids;
        let field = format!("settings.oauth.{name}.nativeClientIds");
        if !ids.is_empty() && self.issuer.is_empty() && !has_id_tokens(name) {
            return Err(RequestError::field(&field, "needs a provider that issues ID tokens"));
        }
        let is_allowed = |byte: u8| byte.is_ascii_graphic() && byte != b'*';
        let is_id = |id: &String| {
            (1..=MAX_AUDIENCE_LENGTH).contains(&id.len()) && id.bytes().all(is_allowed)
        };
        if ids.len() > MAX_NATIVE_CLIENTS || !ids.iter().all(is_id) {
            let rule =
                format!("must be at most {MAX_NATIVE_CLIENTS} client ids, without wildcards");
            return Err(RequestError::field(&field, rule));
        }
        Ok(())
    }

    fn check_tokens(&self, name: &str) -> Result<(), RequestError> {
        // All tenants share a user's consent to the client of the cluster.
        if self.store_tokens && self.client_id.is_empty() {
            let field = format!("settings.oauth.{name}.storeTokens");
            return Err(RequestError::field(&field, "needs the tenant's own clientId"));
        }
        let is_allowed = |byte: u8| byte.is_ascii_graphic() && byte != b'"' && byte != b'\\';
        let is_scope = |scope: &String| !scope.is_empty() && scope.bytes().all(is_allowed);
        if !self.scopes.iter().all(is_scope) || self.scopes.join(" ").len() > MAX_SCOPES_LENGTH {
            let rule =
                format!("must be single scopes, of at most {MAX_SCOPES_LENGTH} bytes in all");
            return Err(RequestError::field(&format!("settings.oauth.{name}.scopes"), rule));
        }
        Ok(())
    }
}

impl Passwords {
    /// Returns the minimum number of characters that a random password needs for both rules. zxcvbn
    /// counts one decimal digit of guesses for each of them.
    pub fn min_length(&self) -> usize {
        let for_score = match self.min_score {
            0 => 1,
            1 => 4,
            2 => 7,
            3 => 9,
            _ => 11,
        };
        for_score.max(self.min_length as usize)
    }
}

/// True if a browser or web view may send the text as `Origin` (RFC 6454 §7.1): a scheme, a host and
/// a port that is not the default one. Applications have schemes such as `capacitor`.
fn is_origin(text: &str) -> bool {
    let Ok(url) = Url::parse(text) else { return false };
    let host = url.host_str().filter(|host| !host.is_empty() && !host.contains('*'));
    let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
    host.is_some_and(|host| text == format!("{}://{host}{port}", url.scheme()))
}
