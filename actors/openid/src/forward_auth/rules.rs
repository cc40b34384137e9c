//! Rules for a client with `forwardAuth`.

use std::collections::BTreeSet;

use janua_actors::error::Detail;
use janua_expressions::{CompileError, Expression};
use janua_openid_state::{ClientSettings, GrantType};
use janua_services::outbound::is_loopback;
use url::Url;

const MAX_ORIGIN_BYTES: usize = 255;
const MAX_HEADERS: usize = 20;
const MAX_NAME_BYTES: usize = 64;

/// Headers that Janua or proxies set, remove or act on. A name that ends with `-` is a prefix.
const RESERVED: &str = "x-janua- x-ratelimit- x-accel- x-request-id x-frame-options \
    x-content-type-options x-forwarded-for x-forwarded-host x-forwarded-proto x-forwarded-uri \
    x-forwarded-method x-forwarded-port x-forwarded-server x-real-ip x-tenant-id x-api-key";

/// Rule of [`is_origin`], for error messages.
pub(crate) const ORIGIN_RULE: &str =
    "must be https://host, or http on loopback, in lower case and without a path";

/// True for an origin in the form that browsers send. Proxies receive it in their configuration.
pub(crate) fn is_origin(text: &str) -> bool {
    let is_plain = text.bytes().all(|it| it.is_ascii_alphanumeric() || b"-._:/[]".contains(&it));
    is_plain
        && text.len() <= MAX_ORIGIN_BYTES
        && Url::parse(text).is_ok_and(|url| {
            (url.scheme() == "https" || (url.scheme() == "http" && is_loopback(&url)))
                && url.origin().ascii_serialization() == text
        })
}

/// Checks a header whose name is in lower case.
fn check_header(name: &str, expression: &str) -> Result<(), String> {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    if !(is_plain && name.starts_with("x-") && (3..=MAX_NAME_BYTES).contains(&name.len())) {
        return Err("must begin with X-, and have at most 64 letters, digits and hyphens".into());
    }
    if RESERVED.split(' ').any(|it| name == it || (it.ends_with('-') && name.starts_with(it))) {
        return Err("is a header of Janua or of the proxy".into());
    }
    match Expression::compile(expression, false) {
        Ok(_) => Ok(()),
        Err(CompileError::UserInput) => {
            Err("must not read user.metadata, which users write".into())
        }
        Err(error) => Err(error.to_string()),
    }
}

/// Lists the invalid fields.
pub(crate) fn check(settings: &ClientSettings) -> Vec<Detail> {
    let Some(site) = &settings.forward_auth else { return Vec::new() };
    let has_code = settings.grant_types.contains(&GrantType::AuthorizationCode);
    let accepts_keys = !site.access_keys || settings.organization.is_none();
    let rules = [
        ("forwardAuth.origin", is_origin(&site.origin), ORIGIN_RULE),
        ("forwardAuth.headers", site.headers.len() <= MAX_HEADERS, "must have at most 20 entries"),
        ("firstParty", settings.is_first_party, "must be true with forwardAuth"),
        ("grantTypes", has_code, "must contain authorization_code with forwardAuth"),
        ("forwardAuth.accessKeys", accepts_keys, "must be false with organizationId"),
        ("requirePar", !settings.requires_par, "must be false with forwardAuth"),
        ("requireDpop", !settings.requires_dpop, "must be false with forwardAuth"),
    ];
    let broken = rules.into_iter().filter(|(_, is_met, _)| !is_met);
    let mut details: Vec<_> = broken.map(|(field, _, rule)| Detail::new(field, rule)).collect();
    let mut names = BTreeSet::new();
    for (name, expression) in site.headers.iter().take(MAX_HEADERS) {
        let field = format!("forwardAuth.headers.{name:.64}");
        let name = name.to_ascii_lowercase();
        if let Err(rule) = check_header(&name, expression) {
            details.push(Detail::new(field, rule));
        } else if !names.insert(name) {
            details.push(Detail::new(field, "must occur only once"));
        }
    }
    details
}
