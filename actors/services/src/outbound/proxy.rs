//! The HTTP proxy that carries outgoing calls.

use std::fmt;
use std::sync::Arc;

use hyper_util::client::proxy::matcher::Matcher;
use oauth2::http::Uri;
use reqwest::NoProxy;
use url::Url;

/// An HTTP proxy. It receives `CONNECT` for `https` URLs, and the whole request for `http` URLs.
#[derive(Clone)]
pub struct Proxy {
    server: reqwest::Proxy,
    exceptions: String,
    matcher: Arc<Matcher>,
}

/// The text is no URL of a proxy. The message omits it, because it may contain a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be http://host:port or https://host:port, optionally with user:password@")]
pub struct InvalidProxy;

impl Proxy {
    /// Parses the URL of a proxy. The exceptions have the syntax of the entries of `NO_PROXY`.
    pub fn new(text: &str, exceptions: &[String]) -> Result<Self, InvalidProxy> {
        let url = Url::parse(text).map_err(|_| InvalidProxy)?;
        let is_origin = url.path() == "/" && url.query().is_none() && url.fragment().is_none();
        // The client would connect directly instead of using a proxy whose URL is no `Uri`.
        let is_uri = url.as_str().parse::<Uri>().is_ok();
        if !matches!(url.scheme(), "http" | "https") || !is_origin || !is_uri {
            return Err(InvalidProxy);
        }
        let exceptions = exceptions.join(",");
        let matcher = Matcher::builder().all(url.as_str()).no(exceptions.as_str()).build_strict();
        let matcher = Arc::new(matcher.map_err(|_| InvalidProxy)?);
        Ok(Self {
            server: reqwest::Proxy::all(url).map_err(|_| InvalidProxy)?,
            exceptions,
            matcher,
        })
    }

    /// True if a URL is called without the proxy.
    pub(super) fn is_exception(&self, url: &Url) -> bool {
        url.as_str().parse::<Uri>().is_ok_and(|uri| self.matcher.intercept(&uri).is_none())
    }

    pub(super) fn for_all_calls(&self) -> reqwest::Proxy {
        self.server.clone()
    }

    /// Returns the proxy for a client that applies the exceptions itself, and checks no IP address.
    pub(super) fn with_exceptions(&self) -> reqwest::Proxy {
        self.server.clone().no_proxy(NoProxy::from_string(&self.exceptions))
    }
}

impl fmt::Debug for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Proxy(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exceptions_match_names_with_their_subdomains_and_networks() {
        let exceptions = ["corp.example", "10.1.0.0/16", "::1"].map(String::from);
        let proxy = Proxy::new("http://proxy:3128", &exceptions).unwrap();
        let is_direct =
            |host: &str| proxy.is_exception(&format!("https://{host}").parse().unwrap());
        for host in ["corp.example", "S3.corp.example:9000", "10.1.2.3", "[::1]"] {
            assert!(is_direct(host), "{host}");
        }
        for host in ["evilcorp.example", "corp.example.net", "10.2.0.1"] {
            assert!(!is_direct(host), "{host}");
        }
    }
}
