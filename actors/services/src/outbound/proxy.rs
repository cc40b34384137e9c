//! The HTTP proxy that carries outgoing calls.

use std::fmt;
use std::str::FromStr;

use oauth2::http::Uri;
use url::Url;

/// An HTTP proxy. It receives `CONNECT` for `https` URLs, and the whole request for `http` URLs.
#[derive(Clone)]
pub struct Proxy(reqwest::Proxy);

/// The text is no URL of a proxy. The message omits it, because it may contain a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be http://host:port or https://host:port, optionally with user:password@")]
pub struct InvalidProxy;

impl Proxy {
    pub(super) fn for_client(&self) -> reqwest::Proxy {
        self.0.clone()
    }
}

impl FromStr for Proxy {
    type Err = InvalidProxy;

    fn from_str(text: &str) -> Result<Self, InvalidProxy> {
        let url = Url::parse(text).map_err(|_| InvalidProxy)?;
        let is_origin = url.path() == "/" && url.query().is_none() && url.fragment().is_none();
        // The client would connect directly instead of using a proxy whose URL is no `Uri`.
        let is_uri = url.as_str().parse::<Uri>().is_ok();
        if !matches!(url.scheme(), "http" | "https") || !is_origin || !is_uri {
            return Err(InvalidProxy);
        }
        reqwest::Proxy::all(url).map(Self).map_err(|_| InvalidProxy)
    }
}

impl fmt::Debug for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Proxy(…)")
    }
}
