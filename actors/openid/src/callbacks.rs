//! The URLs that may receive a response for a client: a code, an error, or the return after a logout.

use janua_openid_state::{Client, ClientSettings};
use url::{Url, form_urlencoded};

use crate::client_rules::split;
use crate::redirect_origins::url_at_origin;
use crate::{Callback, Provider, ResponseMode};

/// The parameters that libraries read from a response. Janua does not send all of them.
const RESPONSE_PARAMETERS: [&str; 13] = [
    "code",
    "state",
    "iss",
    "error",
    "error_description",
    "error_uri",
    "session_state",
    "kc_action",
    "kc_action_status",
    "id_token",
    "access_token",
    "token_type",
    "expires_in",
];

/// The parts of a loopback URI, without its port.
fn without_port(uri: &str) -> Option<(&str, &str, &str)> {
    let (scheme, authority, rest) = split(uri)?;
    let is_port = |port: &str| !port.starts_with('+') && port.parse::<u16>().is_ok();
    let host = ["127.0.0.1", "[::1]", "localhost"].into_iter().find(|host| {
        let port = authority.strip_prefix(host);
        port.is_some_and(|port| port.is_empty() || port.strip_prefix(':').is_some_and(is_port))
    })?;
    Some((scheme, host, rest))
}

/// True if a URI equals a registered one as text. Only the port on loopback may differ (RFC 8252 §7.3).
fn matches_redirect_uri(registered: &[String], given: &str) -> bool {
    let loopback = without_port(given);
    registered
        .iter()
        .any(|uri| uri == given || (loopback.is_some() && without_port(uri) == loopback))
}

/// True if the query of a URI has a parameter that an application could take for that of the response.
///
/// Some frameworks also split at `;`, ignore case, or read `code[]` and `[code]` as `code`. PHP reads a dot or a space
/// as an underscore.
fn has_response_parameter(uri: &str) -> bool {
    let Ok(url) = Url::parse(uri) else { return false };
    let query = url.query().unwrap_or_default().replace(';', "&");
    form_urlencoded::parse(query.as_bytes()).any(|(name, _)| {
        let mut parts = name.split(['[', ']', '\0']).map(str::trim);
        let name = parts.find(|part| !part.is_empty()).unwrap_or_default().replace(['.', ' '], "_");
        RESPONSE_PARAMETERS.iter().any(|reserved| name.eq_ignore_ascii_case(reserved))
    })
}

/// Returns the error for a URI that a client has not registered, with its remedy.
fn explain_unregistered(settings: &ClientSettings, uri: &str) -> &'static str {
    let origin = Url::parse(uri).map(|url| url.origin().ascii_serialization());
    if origin.is_ok_and(|origin| settings.redirect_origins.contains(&origin)) {
        "redirect_uri is not registered; redirectOrigins allows no fragment, no credentials, \
         and no host of Janua"
    } else {
        "redirect_uri is not registered; add it to the redirect URIs of the client"
    }
}

impl Provider {
    /// Checks that a callback may receive the responses for a client. The error names the remedy.
    ///
    /// Invariant: only an exact URI receives a form. Otherwise a link could make Janua post to any URL of the
    /// application, and the browser would add the application's cookies if both share a site.
    ///
    /// Invariant: the part of the URL that carries the response has no such parameter yet. Otherwise a link could plant
    /// its own `state` or `error` in front of the real one. No accepted URL has a fragment, so this concerns the query.
    pub fn check_callback(&self, client: &Client, callback: &Callback) -> Result<(), &'static str> {
        let uri = &callback.redirect_uri;
        if !self.is_exact_callback(client, uri) {
            if !self.is_at_redirect_origin(client, uri) {
                return Err(explain_unregistered(&client.settings, uri));
            }
            if callback.mode == ResponseMode::FormPost {
                return Err("redirect_uri is not registered; form_post needs an exact URI, \
                            so add it to the redirect URIs of the client");
            }
        }
        let is_in_query = match callback.mode {
            ResponseMode::Query => true,
            ResponseMode::Fragment => false,
            // A self-registered client never receives a form.
            ResponseMode::FormPost => client.is_self_registered(),
        };
        if is_in_query && has_response_parameter(uri) {
            return Err(
                "redirect_uri has a parameter of the response, such as code, state or error; \
                        remove it, or use response_mode=fragment",
            );
        }
        Ok(())
    }

    /// True if a logout may lead to a URI.
    pub fn allows_logout_redirect(&self, client: &Client, uri: &str) -> bool {
        self.is_registered(client, &client.settings.post_logout_redirect_uris, uri)
            || (self.is_at_redirect_origin(client, uri) && !has_response_parameter(uri))
    }

    /// True if a client has registered this very URI for its logins.
    pub(crate) fn is_exact_callback(&self, client: &Client, uri: &str) -> bool {
        self.is_registered(client, &client.settings.redirect_uris, uri)
            || client.is_forward_callback(uri)
            || client.settings.saml.iter().flat_map(|saml| &saml.acs_urls).any(|url| url == uri)
    }

    /// True if the `redirectOrigins` of a client cover a URI.
    pub(crate) fn is_at_redirect_origin(&self, client: &Client, uri: &str) -> bool {
        // A tenant may have received the host since the client was saved.
        url_at_origin(&client.settings, uri).is_some_and(|url| !self.is_own_host(&url))
    }

    /// True if a URI is in the client's list for logins or logouts, or among its `allowedRedirectUris`.
    ///
    /// Invariant: a self-registered client cannot use a URI of this server, or it could make a browser post
    /// to Janua's own forms. A check at registration is not enough, because a loopback URI matches any port,
    /// including Janua's.
    fn is_registered(&self, client: &Client, registered: &[String], uri: &str) -> bool {
        let lists = [registered, &client.settings.allowed_redirect_uris];
        lists.into_iter().any(|list| matches_redirect_uri(list, uri))
            && !(client.is_self_registered() && self.is_own_origin(uri))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_port_on_loopback_may_differ() {
        let registered = ["https://app.example/cb", "http://127.0.0.1:1/cb"].map(String::from);
        for same in ["https://app.example/cb", "http://127.0.0.1/cb", "http://127.0.0.1:80/cb"] {
            assert!(matches_redirect_uri(&registered, same), "{same}");
        }
        for other in [
            "https://app.example:443/cb",
            "https://app.example/cb/",
            "http://localhost:1/cb",
            "http://127.0.0.1:1/cb?x",
            "http://127.0.0.1:1@evil.example/cb",
            "http://127.0.0.1.evil.example/cb",
        ] {
            assert!(!matches_redirect_uri(&registered, other), "{other}");
        }
    }
}
