//! Parser of the credential headers. It verifies nothing.

use http::header::AUTHORIZATION;
use http::{HeaderMap, HeaderName};
use janua_base::ids::TenantId;
use janua_services::jwt::Jwt;
use serde::Deserialize;

use crate::error::{Detail, Error};

/// Header with the API key.
pub const API_KEY: HeaderName = HeaderName::from_static("x-api-key");
/// Header with a secret key that only selects the tenant, and authenticates the stated address of a visitor.
pub const APPLICATION_KEY: HeaderName = HeaderName::from_static("x-janua-application-key");
/// Header with the id or slug of the tenant.
pub const TENANT_ID: HeaderName = HeaderName::from_static("x-tenant-id");

/// Placeholder key in the examples of the API reference.
///
/// Decision: it counts as no key. The examples then work as pasted for all requests that need no
/// key. It grants nothing, because no key can have this value.
const PLACEHOLDER_KEY: &str = "your-api-key";

/// Unverified credentials in the headers.
pub struct Claims<'a> {
    /// The bearer token of `Authorization`, of any kind.
    pub bearer: Option<&'a str>,
    pub api_key: Option<&'a str>,
    /// The id or slug in `X-Tenant-ID`.
    pub tenant: Option<TenantId>,
}

impl<'a> Claims<'a> {
    /// Parses the headers. A header with several values is rejected.
    pub fn read(headers: &'a HeaderMap) -> Result<Self, Error> {
        let (bearer, api_key) = shown(headers)?;
        let tenant = match single(headers, &TENANT_ID)? {
            Some(id) => Some(id.parse().map_err(|_| Error::not_found())?),
            None => None,
        };
        Ok(Self { bearer, api_key, tenant })
    }

    /// Returns the token if it is an operator token.
    pub fn operator_token(&self) -> Option<&'a str> {
        self.bearer.filter(|token| token.starts_with("jop_"))
    }

    /// Returns the token if it is the access token of a session.
    pub fn access_token(&self) -> Option<&'a str> {
        self.bearer.filter(|token| !token.starts_with("jop_"))
    }

    /// Returns the tenant that the access token names.
    pub fn tenant_of_token(&self) -> Option<TenantId> {
        self.access_token().and_then(tenant_of)
    }
}

/// True if the headers contain neither a token nor an API key. `X-Tenant-ID` does not count.
pub fn has_no_credentials(headers: &HeaderMap) -> bool {
    shown(headers).is_ok_and(|(bearer, api_key)| bearer.or(api_key).is_none())
}

/// True if `X-API-Key` has the form of a secret key.
pub fn has_secret_key(headers: &HeaderMap) -> bool {
    headers.get(API_KEY).is_some_and(|key| key.as_bytes().starts_with(b"jsk_"))
}

/// Returns the bearer token and the API key.
fn shown(headers: &HeaderMap) -> Result<(Option<&str>, Option<&str>), Error> {
    let bearer = single(headers, &AUTHORIZATION)?.and_then(bearer);
    let api_key = single(headers, &API_KEY)?.filter(|key| *key != PLACEHOLDER_KEY);
    match (api_key, single(headers, &APPLICATION_KEY)?) {
        (Some(_), Some(_)) => {
            let detail =
                Detail::new("X-Janua-Application-Key", "cannot be combined with X-API-Key");
            Err(Error::invalid(vec![detail]))
        }
        (api_key, application_key) => Ok((bearer, api_key.or(application_key))),
    }
}

/// Returns the single value of a header. Several values are rejected, because two readers could
/// choose different ones.
pub(crate) fn single<'a>(
    headers: &'a HeaderMap,
    name: &HeaderName,
) -> Result<Option<&'a str>, Error> {
    let mut values = headers.get_all(name).iter();
    let Some(value) = values.next() else { return Ok(None) };
    let text = value.to_str().ok().filter(|_| values.next().is_none());
    let invalid =
        || Error::invalid(vec![Detail::new(name.as_str(), "must occur only once, as plain text")]);
    let text = text.ok_or_else(invalid)?.trim();
    // Some clients send the header of an unset variable.
    Ok(Some(text).filter(|text| !text.is_empty()))
}

/// Returns the token of an `Authorization` header with the scheme `Bearer` (RFC 6750 §2.1).
fn bearer(value: &str) -> Option<&str> {
    let (scheme, token) = value.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim()).filter(|token| !token.is_empty())
}

/// Returns the tenant that an access token names, unverified. It only selects the tenant, whose
/// keys then verify the token.
fn tenant_of(access_token: &str) -> Option<TenantId> {
    #[derive(Deserialize)]
    struct Payload {
        tid: String,
    }
    Jwt::new(access_token).claims::<Payload>()?.tid.parse().ok()
}

#[cfg(test)]
mod tests {
    use base64::Engine;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;
    use http::HeaderValue;

    use super::*;

    fn headers(lines: &[(&'static str, &str)]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for (name, value) in lines {
            headers.append(*name, HeaderValue::from_str(value).unwrap());
        }
        headers
    }

    #[test]
    fn tokens_are_distinguished_by_their_form() {
        let operator = headers(&[("authorization", "bearer jop_0_x")]);
        let claims = Claims::read(&operator).unwrap();
        assert_eq!((claims.operator_token(), claims.access_token()), (Some("jop_0_x"), None));
        let session = headers(&[("authorization", "Bearer a.b.c")]);
        let claims = Claims::read(&session).unwrap();
        assert_eq!((claims.operator_token(), claims.access_token()), (None, Some("a.b.c")));
        let foreign = headers(&[("authorization", "Basic YTpi")]);
        assert!(Claims::read(&foreign).unwrap().bearer.is_none());
    }

    #[test]
    fn an_empty_header_counts_as_absent() {
        let empty = headers(&[("x-tenant-id", ""), ("x-api-key", " "), ("authorization", "")]);
        let claims = Claims::read(&empty).unwrap();
        assert!(claims.tenant.is_none() && claims.api_key.is_none() && claims.bearer.is_none());
    }

    #[test]
    fn a_header_with_two_values_is_rejected() {
        let twice = headers(&[("x-api-key", "jpk_1"), ("x-api-key", "jpk_2")]);
        assert!(Claims::read(&twice).is_err());
    }

    #[test]
    fn the_placeholder_of_the_api_reference_is_ignored() {
        let pasted = headers(&[("x-api-key", "your-api-key")]);
        assert!(Claims::read(&pasted).unwrap().api_key.is_none());
    }

    #[test]
    fn a_token_names_its_tenant() {
        let payload = URL_SAFE_NO_PAD.encode(r#"{"tid":"ten_1","sub":"usr_1"}"#);
        assert_eq!(tenant_of(&format!("x.{payload}.x")), "ten_1".parse().ok());
        assert_eq!(tenant_of("x.nonsense.x"), None);
        assert_eq!(tenant_of("nonsense"), None);
    }
}
