//! The valid redirect URIs of a client. A URI with a wildcard stays refused, unless the operator keeps its origin.

use janua_openid_actors::check_redirect_uri;
use janua_services::outbound::is_loopback;
use serde_json::{Value, json};
use url::Url;

use super::Options;
use super::clients::Translation;
use super::realm::texts;
use super::saml::{self, is_saml};

/// Maximum number of `redirectOrigins` of a client.
const MAX_ORIGINS: usize = 20;

/// Checks a URI of a client. Keycloak replaces `${NAME}` when it imports a realm.
pub fn check_uri(client: &Value, uri: &str) -> Result<(), &'static str> {
    match uri {
        _ if uri.contains("${") => Err("has a placeholder"),
        _ if uri.contains('*') => Err("has a wildcard"),
        _ if is_saml(client) && !uri.starts_with("http") => Err("must use https"),
        _ => check_redirect_uri(uri),
    }
}

/// The origin of a pattern `ORIGIN/*`, if `redirectOrigins` accepts it.
fn origin_of(client: &Value, pattern: &str, options: &Options) -> Option<String> {
    let root = pattern.strip_suffix("/*").filter(|root| check_uri(client, root).is_ok())?;
    let url = Url::parse(root).ok()?;
    let origin = url.origin().ascii_serialization();
    let is_of_janua = options.issuer.as_ref().is_some_and(|own| {
        if is_loopback(&url) {
            is_loopback(own) && own.port() == url.port()
        } else {
            own.host() == url.host()
        }
    });
    (url.as_str() == format!("{origin}/") && !root.ends_with('/') && !is_of_janua).then_some(origin)
}

impl Translation<'_> {
    /// Returns the exact URIs among some. The others become patterns, which match nothing, or `redirectOrigins`.
    pub fn exact_uris<'u>(
        &mut self,
        uris: impl Iterator<Item = &'u str>,
        options: &Options,
    ) -> Vec<String> {
        let mut exact = Vec::new();
        let mut origins = Vec::new();
        let mut patterns = Vec::new();
        for given in uris {
            let uri = self.resolve(if given == "*" { "/*" } else { given });
            let Err(rule) = check_uri(self.client, &uri) else {
                exact.extend(Some(uri).filter(|uri| !exact.contains(uri)));
                continue;
            };
            // Keycloak has accepted every origin for `*`.
            let has_room = !is_saml(self.client) && given != "*" && origins.len() < MAX_ORIGINS;
            match origin_of(self.client, &uri, options).filter(|_| has_room) {
                Some(origin) if origins.contains(&origin) => {}
                Some(origin) if options.keeps_wildcards => {
                    self.notes.decide(format!(
                        "every URL of {origin} is a redirect URI, also after a logout; an open redirect there can leak a code"
                    ));
                    origins.push(origin);
                }
                origin => {
                    self.report_refused(&uri, rule, origin.is_some());
                    patterns.push(if uri.is_empty() || uri.contains("${") {
                        "*".into()
                    } else {
                        uri
                    });
                }
            }
        }
        for (field, list) in [("redirectOrigins", origins), ("redirectPatterns", patterns)] {
            if !list.is_empty() {
                self.entry[field] = json!(list);
            }
        }
        exact
    }

    fn report_refused(&mut self, uri: &str, rule: &str, is_origin: bool) {
        let id = self.client["clientId"].as_str().unwrap_or_default();
        let (kind, field, id) = if is_saml(self.client) {
            ("ACS URL", "saml.acsUrls", saml::client_id(id))
        } else {
            ("redirect URI", "redirectUris", id.into())
        };
        let mut advice = if uri.ends_with('*') && uri.contains("://") {
            format!("open the application, then run `janua client get {id}`")
        } else {
            format!("add the exact URI to `{field}`")
        };
        if is_origin {
            advice += "; to allow every URL of its origin, import with --keep-wildcards";
        }
        self.notes.decide(format!("{kind} {uri} stays refused: {rule}; {advice}"));
    }

    /// Adds the URIs after a logout. `+` means the redirect URIs, and `-` none.
    pub fn add_logout_uris(&mut self) {
        let list = self.attribute("post.logout.redirect.uris").unwrap_or_else(|| "+".into());
        let mut uris = Vec::new();
        for uri in list.split("##").filter(|uri| !matches!(*uri, "+" | "-")) {
            let resolved = self.resolve(uri);
            let is_at =
                |origin| resolved.strip_prefix(origin).is_some_and(|it| it.starts_with('/'));
            if !uri.contains('*') || !texts(&self.entry["redirectOrigins"]).any(is_at) {
                uris.extend(self.url("post-logout URI", uri));
            }
        }
        if list.split("##").any(|uri| uri == "+") {
            uris.extend(texts(&self.entry["redirectUris"]).map(String::from));
        }
        self.entry["postLogoutRedirectUris"] = json!(uris);
    }
}
