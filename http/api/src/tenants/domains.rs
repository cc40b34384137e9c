//! Syntax of a tenant's public URL and issuer path.

use janua_http::app::App;
use janua_http::error::{Code, Detail, Error};
use janua_state::identity::tenants::host_of;
use url::Url;

/// Returns a public URL in its normal form: in lower case, without a default port and a final dot.
pub(super) fn parse_url(app: &App, text: &str) -> Result<String, Error> {
    let rule = "must be an origin with a DNS name: https, or http below localhost";
    let invalid = || Error::invalid(vec![Detail::new("publicUrl", rule)]);
    let url = Url::parse(text).map_err(|_| invalid())?;
    let host = url.domain().map(host_of).ok_or_else(invalid)?;
    if app.is_cluster_host(host) {
        return Err(Error::new(Code::IdentifierTaken, "This is the host of the cluster"));
    }
    let is_label = |label: &str| is_name(label, 63, b"-") && label.trim_matches('-') == label;
    let is_origin =
        url.as_str() == url.origin().ascii_serialization() + "/" && url.port() != Some(0);
    let is_secure =
        url.scheme() == "https" || (url.scheme() == "http" && host.ends_with(".localhost"));
    if !is_origin
        || !is_secure
        || host == "localhost"
        || host.len() > 253
        || !host.split('.').all(is_label)
    {
        return Err(invalid());
    }
    let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
    Ok(format!("{}://{host}{port}", url.scheme()))
}

/// Accepts only the paths of Keycloak's issuers.
pub(super) fn check_issuer_path(path: &str) -> Result<(), Error> {
    match path.strip_prefix("/auth").unwrap_or(path).strip_prefix("/realms/") {
        Some(name) if is_name(name, 255, b"-._~") && !matches!(name, "." | "..") => Ok(()),
        _ => {
            let rule = "must be /realms/NAME or /auth/realms/NAME";
            Err(Error::invalid(vec![Detail::new("issuerPath", rule)]))
        }
    }
}

fn is_name(text: &str, max_bytes: usize, symbols: &[u8]) -> bool {
    (1..=max_bytes).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || symbols.contains(&byte))
}
