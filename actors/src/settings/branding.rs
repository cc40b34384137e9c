//! Appearance of a tenant's hosted pages and mails.

use janua_services::outbound::is_local;
use janua_services::theme::Colour;
use serde::{Deserialize, Serialize};
use url::Url;

use crate::error::RequestError;

/// Maximum length of a URL, in bytes. Every page contains it.
const MAX_URL_LENGTH: usize = 2048;

/// Appearance of hosted pages and mails. An empty text stands for none. Name and language are in `Mail`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Branding {
    /// An `https` URL of the logo, which replaces the name.
    pub logo_url: String,
    /// An `https` URL of the logo for dark mode.
    pub dark_logo_url: String,
    /// An `https` URL of the icon in the browser's tab.
    pub favicon_url: String,
    /// Colour as `#rrggbb`. Pages adjust its brightness for legible text.
    pub primary_color: String,
    /// An `https` URL of a stylesheet, which the hosted pages load after their own.
    pub stylesheet_url: String,
    /// URL of the terms of service.
    pub terms_url: String,
    /// URL of the privacy policy.
    pub privacy_url: String,
    /// URL of the page at which an organization gets more seats or features.
    pub upgrade_url: Option<String>,
}

impl Branding {
    /// Returns the colour, if the tenant has one.
    pub fn colour(&self) -> Option<Colour> {
        self.primary_color.strip_prefix('#').and_then(Colour::of_digits)
    }

    /// Returns the URLs of the logo in light and in dark mode. A single logo serves both.
    pub fn logos(&self) -> Option<(&str, &str)> {
        match (self.logo_url.as_str(), self.dark_logo_url.as_str()) {
            ("", "") => None,
            (only, "") | ("", only) => Some((only, only)),
            both => Some(both),
        }
    }

    /// True if the tenant has a logo but no dark one. Its lettering may be dark, so it needs a light surface.
    pub fn lacks_dark_logo(&self) -> bool {
        !self.logo_url.is_empty() && self.dark_logo_url.is_empty()
    }

    pub(super) fn check(&self) -> Result<(), RequestError> {
        check_resource("settings.branding.logoUrl", &self.logo_url)?;
        check_resource("settings.branding.darkLogoUrl", &self.dark_logo_url)?;
        check_resource("settings.branding.faviconUrl", &self.favicon_url)?;
        check_stylesheet("settings.branding.stylesheetUrl", &self.stylesheet_url)?;
        check_link("settings.branding.termsUrl", &self.terms_url)?;
        check_link("settings.branding.privacyUrl", &self.privacy_url)?;
        check_link(
            "settings.branding.upgradeUrl",
            self.upgrade_url.as_deref().unwrap_or_default(),
        )?;
        if !self.primary_color.is_empty() && self.colour().is_none() {
            let rule = "must be a colour such as #2f5bd8";
            return Err(RequestError::field("settings.branding.primaryColor", rule));
        }
        Ok(())
    }
}

/// Returns the origin of a URL, if it is safe in a content security policy. A host may contain `;` and `*`.
pub fn policy_origin(url: &str) -> Option<String> {
    let origin = Url::parse(url).ok()?.origin();
    let text = origin.ascii_serialization();
    let is_plain =
        text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b":/.-_".contains(&byte));
    (origin.is_tuple() && is_plain).then_some(text)
}

/// Rejects a stylesheet that no browser would load: the policy of the pages must name its origin.
fn check_stylesheet(field: &str, text: &str) -> Result<(), RequestError> {
    check_resource(field, text)?;
    let Ok(url) = Url::parse(text) else { return Ok(()) };
    // Browsers ignore a source with `_` in its host.
    if policy_origin(text).is_none_or(|origin| origin.contains('_'))
        || !url.username().is_empty()
        || url.password().is_some()
    {
        let rule = "must have a host name without `_`, or an IPv4 address, and no credentials";
        return Err(RequestError::field(field, rule));
    }
    Ok(())
}

fn check_resource(field: &str, text: &str) -> Result<(), RequestError> {
    // A node in development serves its uploaded logos without TLS.
    let is_local = Url::parse(text).is_ok_and(|url| is_local(&url));
    if is_local { check_link(field, text) } else { check_url(field, text, &["https"]) }
}

/// Rejects a target of links that is no web page.
pub(super) fn check_link(field: &str, text: &str) -> Result<(), RequestError> {
    check_url(field, text, &["https", "http"])
}

fn check_url(field: &str, text: &str, schemes: &[&str]) -> Result<(), RequestError> {
    // A browser resolves `https:path` against the page, so the slashes are required.
    let has_scheme = text.split_once("://").is_some_and(|(scheme, _)| schemes.contains(&scheme));
    if text.is_empty() || has_scheme && text.len() <= MAX_URL_LENGTH && Url::parse(text).is_ok() {
        return Ok(());
    }
    let schemes = schemes.join(" or ");
    let rule = format!("must be an {schemes} URL of at most {MAX_URL_LENGTH} bytes");
    Err(RequestError::field(field, rule))
}
