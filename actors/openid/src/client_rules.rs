//! Rules for the settings of a client, whatever its source. Errors name the fields of the management API.

use janua_actors::error::{Detail, REQUIRED, RequestError};
use janua_base::payer::Payer;
use janua_base::url_source::UrlSource;
use janua_expressions::Expression;
use janua_openid_state::{AuthMethod, ClientSettings, GrantType, scopes};
use janua_services::outbound::{is_loopback, is_web_url};
use janua_services::upstream::jws::ProviderKeys;
use janua_state::frame::command::Rejection;
use janua_state::identity::tenants::Algorithm;
use serde_json::Value;
use url::Url;

use crate::Provider;
use crate::client_keys::{MAX_JWKS_BYTES, MAX_KEYS};
use crate::redirect_patterns::is_at_pattern;

const MAX_NAME_LENGTH: usize = 100;
const MAX_URIS: usize = 100;
const MAX_URI_BYTES: usize = 2048;

/// Schemes that run code, read local data, or belong to no application.
const FORBIDDEN_SCHEMES: [&str; 9] =
    ["javascript", "data", "file", "blob", "vbscript", "about", "ftp", "ws", "wss"];

type Check = Result<(), &'static str>;

/// Parses an absolute URI without a fragment.
pub(crate) fn absolute_uri(text: &str) -> Result<Url, &'static str> {
    // Parsers tolerate other characters in different ways.
    let is_plain = text.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    let url = Url::parse(text).ok().filter(|_| is_plain && text.len() <= MAX_URI_BYTES);
    let url = url.ok_or("must be an absolute URI of at most 2048 ASCII characters")?;
    if url.fragment().is_some() { Err("must have no fragment") } else { Ok(url) }
}

/// Splits a URI into its scheme, its authority and the rest.
pub(crate) fn split(uri: &str) -> Option<(&str, &str, &str)> {
    let (scheme, rest) = uri.split_once("://")?;
    let (authority, rest) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    Some((scheme, authority, rest))
}

/// Checks a URI to which a client sends browsers. The error is the violated rule.
pub fn check_redirect_uri(text: &str) -> Result<(), &'static str> {
    let url = absolute_uri(text)?;
    let authority = split(text).map(|(_, authority, _)| authority).unwrap_or_default();
    match url.scheme() {
        _ if text.contains('*') => Err("must be a complete URI without wildcards"),
        _ if authority.contains('@') => Err("must have no user information"),
        "http" | "https" if authority.is_empty() => Err("must have a host"),
        "http" if !is_loopback(&url) => Err("must use https; http is allowed only on loopback"),
        scheme if FORBIDDEN_SCHEMES.contains(&scheme) => {
            Err("must use https or the private scheme of an application")
        }
        _ => Ok(()),
    }
}

/// True if a JWK has a private or symmetric part.
pub(crate) fn is_private_key(jwk: &Value) -> bool {
    ["d", "p", "q", "dp", "dq", "qi", "oth", "k"].iter().any(|name| jwk.get(name).is_some())
}

pub(crate) fn check_jwks(text: &str) -> Check {
    let set: Value = serde_json::from_str(text).unwrap_or_default();
    let keys = set["keys"].as_array().ok_or("must be a JWK Set with the list `keys`")?;
    if keys.len() > MAX_KEYS || text.len() > MAX_JWKS_BYTES {
        return Err("must have at most 20 keys and 64 KiB");
    }
    if keys.iter().any(is_private_key) {
        return Err("must contain only public keys");
    }
    require(!ProviderKeys::of(&set).is_empty(), "must contain an RSA, P-256 or Ed25519 signing key")
}

/// True for characters that hide text, or change its direction or layout.
fn is_invisible(character: char) -> bool {
    matches!(
        u32::from(character),
        0xAD | 0x34F | 0x61C | 0x115F..=0x1160 | 0x17B4..=0x17B5 | 0x180B..=0x180F | 0x200B..=0x200F
            | 0x2028..=0x202E | 0x2060..=0x206F | 0x3164 | 0xFEFF | 0xFFA0 | 0xFFF0..=0xFFFB
            | 0x13430..=0x1343F | 0x1BCA0..=0x1BCA3 | 0x1D173..=0x1D17A | 0xE0000..=0xE00FF
    )
}

fn require(is_met: bool, rule: &'static str) -> Check {
    if is_met { Ok(()) } else { Err(rule) }
}

impl Provider {
    /// The URLs of the tenant, of the cluster and of its console.
    pub(crate) fn own_urls(&self) -> impl Iterator<Item = Url> {
        let urls = self.tenant.urls();
        let admin = &self.shared.options.admin_url;
        let own = [urls.base.as_str(), urls.base_at(None), admin.as_deref().unwrap_or_default()];
        own.map(Url::parse).into_iter().flatten()
    }

    /// True if a URI is on the origin of this server or of its console. All names of loopback count as one host.
    pub(crate) fn is_own_origin(&self, uri: &str) -> bool {
        let Ok(url) = Url::parse(uri) else { return false };
        self.own_urls().any(|own| {
            own.scheme() == url.scheme()
                && own.port() == url.port()
                && (own.host() == url.host() || (is_loopback(&own) && is_loopback(&url)))
        })
    }

    /// Checks the settings of a client, and lists all invalid fields.
    pub fn check_client(
        &self,
        settings: &ClientSettings,
        source: UrlSource,
    ) -> Result<(), RequestError> {
        let mut details = match (&settings.sdk, &settings.saml) {
            (Some(sdk), _) => crate::sdk_rules::check(settings, sdk),
            (None, Some(saml)) => crate::saml_rules::check(settings, saml),
            (None, None) => crate::forward_auth::rules::check(settings),
        };
        let mut check = |field: &str, result: Check| {
            details.extend(result.err().map(|rule| Detail::new(field, rule)));
        };
        let ClientSettings { name, auth_method, jwks, jwks_uri, .. } = settings;
        check("name", require(!name.is_empty(), REQUIRED));
        let is_plain = name.chars().count() <= MAX_NAME_LENGTH && !name.contains(char::is_control);
        check("name", require(is_plain, "must be plain text of at most 100 characters"));
        check("name", require(!name.contains(is_invisible), "must have no invisible characters"));
        check_redirects(settings, &mut check);
        self.check_redirect_origins(&settings.redirect_origins, &mut check);
        let has = |grant_type| settings.grant_types.contains(&grant_type);
        if has(GrantType::ClientCredentials) && *auth_method == AuthMethod::None {
            check("grantTypes", Err("must not contain client_credentials for a public client"));
        }
        if *auth_method == AuthMethod::None {
            let rule = "must not contain token exchange for a public client";
            check("grantTypes", require(!has(GrantType::TokenExchange), rule));
            let rule = "must be empty for a public client";
            check("exchanges", require(settings.exchanges.is_empty(), rule));
        }
        if *auth_method == AuthMethod::FederatedJwt
            && !settings.grant_types.iter().all(|grant_type| grant_type.is_for_services())
        {
            let rule = "may contain only client_credentials and token exchange for federated_jwt";
            check("grantTypes", Err(rule));
        }
        match (jwks, jwks_uri) {
            (Some(_), Some(_)) => check("jwks", Err("must be absent if jwksUri is set")),
            (Some(text), None) => check("jwks", check_jwks(text)),
            (None, None) if *auth_method == AuthMethod::PrivateKeyJwt => {
                check("jwks", Err("or jwksUri is required for private_key_jwt"));
            }
            (None, _) => {}
        }
        for (field, url) in called_urls(settings) {
            let outbound = &self.tenant.node().outbound;
            check(field, absolute_uri(url).and_then(|_| outbound.check(url, source)).map(drop));
        }
        if let Some(url) = &settings.logo_url {
            let is_https = is_web_url(url) && url.starts_with("https://");
            check(
                "logoUrl",
                require(is_https && url.len() <= MAX_URI_BYTES, "must be an https URL"),
            );
        }
        let origin = settings.sdk.as_ref().map(|sdk| &sdk.origin);
        if let Some(url) = settings.home_url.as_ref().filter(|url| Some(*url) != origin) {
            // The link may have a fragment.
            let page = url.split('#').next().unwrap_or_default();
            let is_web = page.starts_with("https://") || page.starts_with("http://");
            let is_valid = is_web && url.len() <= MAX_URI_BYTES && check_redirect_uri(page).is_ok();
            check("homeUrl", require(is_valid, "must be an https URL, or an http URL on loopback"));
        }
        if !settings.rotates_refresh_tokens && *auth_method == AuthMethod::None {
            check("rotatesRefreshTokens", Err("must be true for a public client"));
        }
        let are_known = settings.default_scopes.iter().all(|name| knows_scope(settings, name));
        check(
            "defaultScopes",
            require(are_known, "must be standard scopes, or those of resources"),
        );
        let may_deny = |name: &String| {
            name != scopes::OPENID
                && scopes::STANDARD.contains(&name.as_str())
                && !settings.default_scopes.contains(name)
        };
        let rule = "must be standard scopes other than openid and defaultScopes";
        check("deniedScopes", require(settings.denied_scopes.iter().all(may_deny), rule));
        let is_offered = matches!(settings.id_token_algorithm, Algorithm::RS256 | Algorithm::ES256);
        check("idTokenAlgorithm", require(is_offered, "must be RS256 or ES256"));
        check(
            "roleClaims",
            settings.role_claims.as_ref().map_or(Ok(()), crate::role_claims::check),
        );
        if let Some(expression) = &settings.additional_audiences
            && let Err(error) = Expression::compile(expression, false)
        {
            details.push(Detail::new("additionalAudiences", error.to_string()));
        }
        if details.is_empty() {
            return Ok(());
        }
        Err(RequestError::Rejected(Rejection::InvalidInput, details))
    }

    /// Checks the settings, and the present addresses of the URLs that differ from those `before`.
    pub(crate) async fn check_with_addresses(
        &self,
        settings: &ClientSettings,
        before: &ClientSettings,
        payer: Payer,
        source: UrlSource,
    ) -> Result<(), RequestError> {
        self.check_client(settings, source)?;
        // A client may lose its last workload later.
        if settings.auth_method == AuthMethod::FederatedJwt
            && before.auth_method != AuthMethod::FederatedJwt
            && settings.federation.is_empty()
        {
            return Err(RequestError::field("federation", "needs an entry for federated_jwt"));
        }
        let outbound = &self.tenant.node().outbound;
        let known = called_urls(before);
        for called @ (field, url) in called_urls(settings) {
            if !known.contains(&called) {
                let _slot = outbound.slot(payer).await?;
                outbound
                    .check_endpoint(url, source)
                    .await
                    .map_err(|why| RequestError::field(field, why))?;
            }
        }
        Ok(())
    }
}

/// Checks the URIs to which a client sends browsers.
fn check_redirects(settings: &ClientSettings, check: &mut impl FnMut(&str, Check)) {
    for (field, uris) in [
        ("redirectUris", &settings.redirect_uris),
        ("allowedRedirectUris", &settings.allowed_redirect_uris),
        ("postLogoutRedirectUris", &settings.post_logout_redirect_uris),
    ] {
        check(field, require(uris.len() <= MAX_URIS, "must have at most 100 entries"));
        for (index, uri) in uris.iter().take(MAX_URIS).enumerate() {
            check(&format!("{field}[{index}]"), check_redirect_uri(uri));
        }
    }
    let mut allowed = settings.allowed_redirect_uris.iter().take(MAX_URIS);
    let rule = "must be at the origins of redirectPatterns; add others to redirectUris";
    check("allowedRedirectUris", require(allowed.all(|uri| is_at_pattern(settings, uri)), rule));
    if settings.grant_types.contains(&GrantType::AuthorizationCode)
        && settings.redirect_uris.is_empty()
        && settings.redirect_origins.is_empty()
        && settings.redirect_patterns.is_empty()
        && settings.forward_auth.is_none()
    {
        check("redirectUris", Err("needs an entry for the grant type authorization_code"));
    }
}

/// True for a standard scope, and for one of the client's resources.
pub(crate) fn knows_scope(settings: &ClientSettings, name: &str) -> bool {
    scopes::STANDARD.contains(&name)
        || settings.resources.iter().flat_map(|resource| &resource.scopes).any(|own| own == name)
}

/// The URLs to which the server sends requests, each with its field.
fn called_urls(settings: &ClientSettings) -> Vec<(&'static str, &str)> {
    let urls = [
        ("jwksUri", &settings.jwks_uri),
        ("backchannelLogoutUri", &settings.backchannel_logout_uri),
    ];
    urls.into_iter().filter_map(|(field, url)| Some((field, url.as_deref()?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_redirect_uri_is_https_loopback_or_a_private_scheme() {
        for valid in [
            "https://app.example/cb?x=1",
            "http://localhost:8000/cb",
            "http://[::1]/cb",
            "app.immich:///oauth-callback",
            "cursor://host/cb",
        ] {
            assert_eq!(check_redirect_uri(valid), Ok(()), "{valid}");
        }
        for invalid in [
            "/cb",
            "http://app.example/cb",
            "https://app.example/cb#",
            "https://*.example/cb",
            "https://user@app.example/cb",
            "https://@app.example/cb",
            "https:app.example/cb",
            "JavaScript:alert(1)",
            "data:text/html,x",
            " https://app.example/cb",
        ] {
            assert!(check_redirect_uri(invalid).is_err(), "{invalid}");
        }
    }
}
