//! The origins at which every URL is a redirect URI.
//!
//! Decision: this departs from RFC 9700 §2.1, for applications that return to their current page. An open redirect at
//! such an origin can leak a code, so only the backend sets one.
//!
//! Invariant: the redirect uses the URL as Janua has parsed it, never the text of the request. Parsers
//! disagree about characters such as `\`, so a browser could otherwise send the code to another host than the
//! one that was checked.

use janua_actors::routing::hosts::Hosts;
use janua_openid_state::ClientSettings;
use janua_services::outbound::is_loopback;
use url::Url;

use crate::Provider;
use crate::forward_auth::rules::{ORIGIN_RULE, is_origin};

const MAX_ORIGINS: usize = 20;

/// Maximum length of a parsed URL.
const MAX_URL_BYTES: usize = 4096;

/// Parses a URL, if the origins of a client allow it.
pub(crate) fn url_at_origin(settings: &ClientSettings, uri: &str) -> Option<Url> {
    if settings.redirect_origins.is_empty() {
        return None;
    }
    let url = Url::parse(uri).ok()?;
    // A `blob:` URL has the origin of the URL that it contains.
    let is_plain = matches!(url.scheme(), "https" | "http")
        && url.username().is_empty()
        && url.password().is_none()
        && url.fragment().is_none()
        && url.as_str().len() <= MAX_URL_BYTES;
    let is_listed = settings.redirect_origins.contains(&url.origin().ascii_serialization());
    (is_plain && is_listed).then_some(url)
}

/// Returns the URL to which the browser goes for an allowed redirect URI.
pub fn redirect_target(settings: &ClientSettings, uri: &str) -> String {
    url_at_origin(settings, uri).map_or_else(|| uri.into(), String::from)
}

impl Provider {
    /// True if a URL is at a host of the cluster, of its console or of any tenant. On loopback, the port counts too.
    pub(crate) fn is_own_host(&self, url: &Url) -> bool {
        if is_loopback(url) {
            return self.is_own_origin(url.as_str());
        }
        let host = url.host_str().unwrap_or_default().trim_end_matches('.');
        self.own_urls().any(|own| own.host_str() == Some(host))
            || Hosts::of(self.tenant.node()).all().contains_key(host)
    }

    /// Checks the field `redirectOrigins`.
    pub(crate) fn check_redirect_origins(
        &self,
        origins: &[String],
        check: &mut impl FnMut(&str, Result<(), &'static str>),
    ) {
        if origins.len() > MAX_ORIGINS {
            return check("redirectOrigins", Err("must have at most 20 entries"));
        }
        for (index, origin) in origins.iter().enumerate() {
            let result = match Url::parse(origin).ok().filter(|_| is_origin(origin)) {
                None => Err(ORIGIN_RULE),
                Some(url) if self.is_own_host(&url) => Err("must not be a host of Janua"),
                Some(_) => Ok(()),
            };
            check(&format!("redirectOrigins[{index}]"), result);
        }
    }
}
