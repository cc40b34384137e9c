//! Path of the public URL, for a server behind a proxy that also serves other applications.
//!
//! Endpoints and pages use paths without it. It is removed from requests and added to the local
//! addresses in responses. A proxy may remove it from requests, too.

use http::header::{CONTENT_ENCODING, CONTENT_TYPE, HeaderName, LOCATION};
use http::uri::PathAndQuery;
use http::{HeaderValue, Uri};
use url::Url;

use crate::response::body::Body;
use crate::response::output::Response;

/// Attributes of pages with local addresses.
pub const ATTRIBUTES: [&str; 7] =
    ["href", "action", "formaction", "src", "data-begin", "data-again", "data-live"];

/// Path of the public URL without a slash at the end; empty if it has none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct BasePath(String);

impl BasePath {
    /// Returns the path of a public URL.
    pub fn of(public_url: &str) -> Self {
        let path = Url::parse(public_url).map(|url| url.path().trim_end_matches('/').to_owned());
        Self(path.unwrap_or_default())
    }

    /// Returns the path as a relative URL.
    pub fn root(&self) -> &str {
        if self.0.is_empty() { "/" } else { &self.0 }
    }

    /// Removes the path from the URI of a request. It stays if `exists` is true for the whole path:
    /// the proxy has removed the base path then, and an endpoint has the same name.
    pub fn strip(&self, uri: &mut Uri, exists: impl Fn(&str) -> bool) {
        if self.0.is_empty() || exists(uri.path()) {
            return;
        }
        let Some(rest) = uri.path().strip_prefix(&self.0) else { return };
        if !(rest.is_empty() || rest.starts_with('/')) {
            return;
        }
        let slash = if rest.is_empty() { "/" } else { "" };
        let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
        let stripped = format!("{slash}{rest}{query}").parse::<PathAndQuery>();
        let mut parts = uri.clone().into_parts();
        parts.path_and_query = stripped.ok();
        if let Ok(stripped) = Uri::from_parts(parts) {
            *uri = stripped;
        }
    }

    /// Adds the path to redirects and to the links and forms of pages.
    pub fn add(&self, response: &mut Response) {
        if self.0.is_empty() {
            return;
        }
        let location = text(response, &LOCATION).filter(|location| is_local(location));
        let location = location.map(|location| format!("{}{location}", self.0));
        if let Some(Ok(location)) = location.map(String::into_bytes).map(HeaderValue::try_from) {
            response.headers_mut().insert(LOCATION, location);
        }
        let is_page = text(response, &CONTENT_TYPE)
            .is_some_and(|kind| kind.starts_with("text/html"))
            && !response.headers().contains_key(CONTENT_ENCODING);
        if let (true, Body::Whole(page)) = (is_page, response.body_mut()) {
            let page = self.with_links(&String::from_utf8_lossy(page));
            *response.body_mut() = page.into();
        }
    }

    /// Values from users cannot be mistaken for an attribute, because quotes in them are escaped.
    fn with_links(&self, page: &str) -> String {
        ATTRIBUTES.iter().fold(page.to_owned(), |page, name| {
            page.replace(&format!(" {name}=\"/"), &format!(" {name}=\"{}/", self.0))
        })
    }
}

fn text<'a>(response: &'a Response, name: &HeaderName) -> Option<&'a str> {
    response.headers().get(name)?.to_str().ok()
}

fn is_local(location: &str) -> bool {
    location.starts_with('/') && !location.starts_with("//")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stripped(public_url: &str, uri: &str) -> String {
        let mut uri: Uri = uri.parse().unwrap();
        BasePath::of(public_url).strip(&mut uri, |path| path == "/auth/login");
        uri.to_string()
    }

    #[test]
    fn the_path_is_removed_once() {
        let url = "https://a.example/idp/";
        assert_eq!(stripped(url, "/idp/ui/sign-in?a=/idp/"), "/ui/sign-in?a=/idp/");
        assert_eq!(stripped(url, "/ui/sign-in"), "/ui/sign-in");
        assert_eq!(stripped(url, "/idp?x=1"), "/?x=1");
        assert_eq!(stripped(url, "/idpx/ui"), "/idpx/ui");
        assert_eq!(stripped("https://a.example", "/idp/x"), "/idp/x");
        assert_eq!(stripped("https://a.example/auth", "/auth/login"), "/auth/login");
        assert_eq!(stripped("https://a.example/auth", "/auth/auth/login"), "/auth/login");
    }

    #[test]
    fn local_addresses_of_pages_have_the_path() {
        let base = BasePath::of("https://a.example/idp");
        let page =
            r#"<a href="/ui/x">/ui/x</a><form method="post" action="/ui/y"><input value="/z">"#;
        let expected = r#"<a href="/idp/ui/x">/ui/x</a><form method="post" action="/idp/ui/y"><input value="/z">"#;
        assert_eq!(base.with_links(page), expected);
        for (location, expected) in
            [("/ui/x", "/idp/ui/x"), ("https://b.example/", "https://b.example/"), ("//b", "//b")]
        {
            let mut response = Response::default();
            response.headers_mut().insert(LOCATION, HeaderValue::from_static(location));
            base.add(&mut response);
            assert_eq!(response.headers()[LOCATION], expected);
        }
    }
}
