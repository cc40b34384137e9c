//! Redirect URIs with `*` from a former server.
//!
//! Invariant: a pattern never authorizes a redirect, because any matching page with an open redirect could
//! leak a code (RFC 9700 §2.1). It only selects which refused URIs an administrator sees, and can then allow.

use std::sync::Arc;

use janua_actors::replica_reads::leave_to_leader;
use janua_base::ids::TenantNumber;
use janua_openid_state::{Client, ClientId, ClientSettings};
use janua_services::outbound::is_loopback;
use quick_cache::sync::Cache;
use url::Url;

use crate::{Provider, check_redirect_uri};

/// Maximum number of clients whose refused URIs are in memory.
pub(crate) const MAX_CLIENTS: usize = 256;

/// Maximum number of refused URIs of one client.
const MAX_URIS: usize = 10;

/// The refused URIs of each client, the newest first.
pub(crate) type RefusedUris = Arc<Cache<(TenantNumber, ClientId), Vec<String>>>;

/// True if a URI has the origin of one of the client's patterns. On loopback, the port may differ.
pub(crate) fn is_at_pattern(settings: &ClientSettings, uri: &str) -> bool {
    let Ok(url) = Url::parse(uri) else { return false };
    settings.redirect_patterns.iter().any(|pattern| {
        let start = pattern.split('*').next().unwrap_or_default();
        Url::parse(start).is_ok_and(|own| {
            (own.scheme(), own.host()) == (url.scheme(), url.host())
                && (own.port() == url.port() || is_loopback(&own))
        })
    })
}

/// True if the former server would have accepted a URI: it begins like a pattern that ends with `*`.
fn matches_pattern(settings: &ClientSettings, uri: &str) -> bool {
    let page = uri.split('?').next().unwrap_or_default();
    // A browser or the application may resolve these, and leave the path of the pattern.
    let has_parent = page.to_ascii_lowercase().replace("%2e", ".").contains("..");
    let mut starts = settings.redirect_patterns.iter().filter_map(|it| it.strip_suffix('*'));
    is_at_pattern(settings, uri)
        && !has_parent
        && starts.any(|start| page.starts_with(start) || start.strip_suffix('/') == Some(page))
}

impl Provider {
    /// Remembers a refused redirect URI, if an administrator could allow it.
    pub fn remember_refused_uri(&self, client: &Client, uri: &str) {
        // The command line prints the URI between single quotes.
        if !matches_pattern(&client.settings, uri)
            || check_redirect_uri(uri).is_err()
            || uri.contains('\'')
        {
            return;
        }
        let mut uris = self.refused_uris(client);
        uris.retain(|other| other != uri);
        uris.insert(0, uri.into());
        uris.truncate(MAX_URIS);
        self.shared.refused_uris.insert((self.tenant.number(), client.id), uris);
    }

    /// The URIs that the leader has recently refused, and would still refuse. Any visitor can add one.
    pub fn refused_uris(&self, client: &Client) -> Vec<String> {
        leave_to_leader();
        let known = self.shared.refused_uris.get(&(self.tenant.number(), client.id));
        let mut uris = known.unwrap_or_default();
        uris.retain(|uri| {
            matches_pattern(&client.settings, uri)
                && !self.is_exact_callback(client, uri)
                && !self.is_at_redirect_origin(client, uri)
        });
        uris
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_selects_only_its_own_origin() {
        let patterns = ["https://app.example/a/*", "http://localhost:*", "*", "https://*.example"];
        let redirect_patterns = patterns.map(String::from).into();
        let settings = ClientSettings { redirect_patterns, ..ClientSettings::default() };
        for uri in ["https://app.example/b?c", "http://localhost:8080/"] {
            assert!(is_at_pattern(&settings, uri), "{uri}");
        }
        for uri in [
            "https://app.example:8443/a/",
            "http://app.example/a/",
            "https://app.example.evil.example/a/",
            "https://app.example@evil.example/a/",
            "https://other.example/",
        ] {
            assert!(!is_at_pattern(&settings, uri), "{uri}");
        }
    }

    #[test]
    fn a_pattern_matches_only_below_its_path() {
        let redirect_patterns =
            ["https://app.example/a/*", "https://app.example/*/b"].map(String::from).into();
        let settings = ClientSettings { redirect_patterns, ..ClientSettings::default() };
        let matches = |path| matches_pattern(&settings, &format!("https://app.example/{path}"));
        assert!(["a", "a?b", "a/b/c?d=.."].into_iter().all(matches));
        assert!(!["", "ab", "c/b", "a/../b", "a/%2E%2e/b"].into_iter().any(matches));
    }
}
