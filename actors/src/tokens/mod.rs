//! Access tokens: JWTs (RFC 7519) that are signed with the tenant's own keys, and a cache of
//! verified tokens.

mod authentication;
mod cache;
pub mod custom_claims;
mod keys;
mod organization;
mod signatures;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
pub use cache::{TokenCache, TokenDigest};
use janua_base::ids::{OrganizationId, SessionId, TenantNumber, UserId};
use janua_base::timestamp::Timestamp;
use janua_services::jwt::Jwt;
use janua_state::frame::acting_party::ActingParty;
use janua_state::identity::sessions::{Claims, Method};
pub use keys::{Keys, generate, name as algorithm_name, rsa_public_key_info};
pub use organization::OrganizationClaims;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
pub(crate) use signatures::{SignatureJob, SignaturePool};

/// Maximum length of the permissions together with the custom claims. A default nginx accepts a header of 8 KiB.
const MAX_VARIABLE_BYTES: usize = 5120;

/// The beginning of each audience of a restricted token.
///
/// Invariant: a restricted token has no audience of an ordinary one. The owner of an organization can obtain it for a
/// guest, and a JWT library that does not know the claim `restricted` would accept it as the guest's own.
pub const RESTRICTED_AUDIENCE: &str = "urn:janua:restricted:";

/// The claims of an access token (RFC 7519 §4.1, OpenID Connect Core §2). The order of the first three
/// matters to [`VerifiedToken::read`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TokenClaims {
    /// Id of the user.
    pub sub: String,
    /// Id of the session.
    pub sid: String,
    /// Time of expiry, in Unix seconds.
    pub exp: u64,
    /// The deployment's public URL.
    pub iss: String,
    /// Audience: the tenant's setting, or the issuer. In a restricted token, it follows [`RESTRICTED_AUDIENCE`].
    pub aud: String,
    /// Id of the tenant.
    pub tid: String,
    /// The `clientId` of the application to which the session belongs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_id: Option<String>,
    /// Id of the organization in which the session acts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub org: Option<String>,
    /// Roles of the user in the organization.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub roles: Option<Vec<String>>,
    /// Permissions of the user in the organization.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub permissions: Option<Vec<String>>,
    /// True if the identity provider of `org` has signed in a guest. The token proves nothing outside that organization.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub restricted: bool,
    /// The party that impersonates the user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub act: Option<ActingParty>,
    /// Authentication methods of the login (RFC 8176).
    pub amr: Vec<String>,
    /// Time of the login, in Unix seconds.
    pub auth_time: u64,
    /// Time of issue, in Unix seconds.
    pub iat: u64,
    /// Id of the token.
    pub jti: String,
    /// The claims of the setting `tokens.claims`, and those of the application.
    #[serde(flatten)]
    pub custom: Map<String, Value>,
}

impl TokenClaims {
    /// Combines the recorded claims with those that are the same for the whole tenant.
    pub fn new(
        [issuer, tenant, audience]: [&str; 3],
        claims: &Claims,
        organization: Option<OrganizationClaims>,
        custom: Map<String, Value>,
    ) -> Self {
        let OrganizationClaims { org, roles, permissions, is_restricted } =
            organization.unwrap_or_default();
        let mut length: usize =
            permissions.iter().flatten().map(|one| one.len() + r#""","#.len()).sum();
        if length > 0 && !custom.is_empty() {
            length += serde_json::to_vec(&custom).map_or(0, |json| json.len());
        }
        Self {
            org,
            roles,
            permissions: permissions.filter(|_| length <= MAX_VARIABLE_BYTES),
            custom,
            restricted: is_restricted,
            act: claims.impersonator.clone().map(|id| ActingParty::new(id, None)),
            iss: issuer.into(),
            aud: [if is_restricted { RESTRICTED_AUDIENCE } else { "" }, audience].concat(),
            sub: claims.user.to_string(),
            tid: tenant.into(),
            client_id: claims.application.as_ref().map(|it| it.client_id.clone()),
            sid: claims.session.to_string(),
            amr: Method::amr(&claims.methods).into_iter().map(Into::into).collect(),
            auth_time: claims.authenticated.unix_seconds(),
            iat: claims.issued.unix_seconds(),
            exp: claims.expires.unix_seconds(),
            jti: URL_SAFE_NO_PAD.encode(claims.token_id),
        }
    }
}

/// Claims of a token with a valid signature.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VerifiedToken {
    /// The tenant that signed it.
    pub tenant: TenantNumber,
    /// Number of the key that signed it.
    pub key: u32,
    /// `sub`
    pub user: UserId,
    /// `sid`
    pub session: SessionId,
    /// `exp`
    pub expires: Timestamp,
}

/// Number of characters of the payload that contain `sub`, `sid` and `exp`.
const LEADING_CLAIMS: usize = 132;

impl VerifiedToken {
    /// Reads the claims of a token whose signature was verified with `key`. It reads only
    /// the beginning of the payload, and returns `None` unless that has the form of [`TokenClaims`].
    pub fn read(token: &str, key: &KeyId) -> Option<Self> {
        let json = Jwt::new(token).leading_claims(LEADING_CLAIMS)?;
        let json = str::from_utf8(&json).ok()?;
        let (user, rest) = json.strip_prefix(r#"{"sub":""#)?.split_once('"')?;
        let (session, rest) = rest.strip_prefix(r#","sid":""#)?.split_once('"')?;
        let (expires, _) = rest.strip_prefix(r#","exp":"#)?.split_once(',')?;
        Self::parse(key, user, session, expires.parse().ok()?)
    }

    fn parse(key: &KeyId, sub: &str, sid: &str, exp: u64) -> Option<Self> {
        let expires = Timestamp::from_unix_ms(exp.checked_mul(1000)?);
        let user = sub.parse().ok()?;
        let session = sid.parse().ok()?;
        Some(Self { tenant: key.tenant, key: key.number, user, session, expires })
    }
}

/// The claims that the server reads.
#[derive(Clone, Deserialize)]
struct ReadClaims {
    iss: String,
    tid: String,
    sub: String,
    sid: String,
    exp: u64,
}

/// Returns the claim `org` of a token that has been verified.
pub fn organization_of(token: &str) -> Option<OrganizationId> {
    #[derive(Deserialize)]
    struct Named {
        org: String,
    }
    Jwt::new(token).claims::<Named>()?.org.parse().ok()
}

/// Returns the claims with the `iat`, `exp` and `jti` of a token.
pub(crate) fn with_issue_of(token: &str, claims: &Claims) -> Option<Claims> {
    #[derive(Deserialize)]
    struct Issue {
        iat: u64,
        exp: u64,
        jti: String,
    }
    let Issue { iat, exp, jti } = Jwt::new(token).claims()?;
    let [issued, expires] = [iat, exp].map(|it| Timestamp::from_unix_ms(it.saturating_mul(1000)));
    let token_id = URL_SAFE_NO_PAD.decode(jti).ok()?.try_into().ok()?;
    Some(Claims { issued, expires, token_id, ..claims.clone() })
}

/// Id of a signing key: `tenant.number.tag`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyId {
    pub tenant: TenantNumber,
    /// Number of the key in the tenant.
    pub number: u32,
    /// The whole `kid`.
    text: String,
}

impl KeyId {
    fn parse(text: String) -> Option<Self> {
        let mut parts = text.split('.');
        let tenant = parts.next()?.parse().ok()?;
        let number = parts.next()?.parse().ok()?;
        Some(Self { tenant, number, text })
    }
}

/// The key that an unverified token claims. Returns `None` for a token of another type (RFC 8725 §3.11), or
/// with a critical extension.
pub fn key_of(token: &str) -> Option<KeyId> {
    #[derive(Deserialize)]
    struct Header {
        kid: String,
        typ: String,
        crit: Option<serde::de::IgnoredAny>,
    }
    let Header { kid, typ, crit } = Jwt::new(token).header()?;
    KeyId::parse(kid).filter(|_| typ == "JWT" && crit.is_none())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leading_claims_are_read_only_in_their_exact_form() {
        let sub = UserId::new(1, 2);
        let sid = SessionId::new(1, 3);
        let key = KeyId::parse("1.1.tag".into()).expect("a key id");
        let read = |claims: String| {
            let payload = URL_SAFE_NO_PAD.encode(format!(r#"{{{claims},"iss":"issuer"}}"#));
            VerifiedToken::read(&format!("header.{payload}.signature"), &key)
        };
        let token = read(format!(r#""sub":"{sub}","sid":"{sid}","exp":1736937000"#));
        let claims = token.map(|token| (token.user, token.session, token.expires));
        assert_eq!(claims, Some((sub, sid, Timestamp::from_unix_ms(1_736_937_000_000))));
        assert_eq!(read(format!(r#""sid":"{sid}","sub":"{sub}","exp":1736937000"#)), None);
        // The number continues after the part that is read.
        assert_eq!(read(format!(r#""sub":"{sub}","sid":"{sid}","exp":173693700000000"#)), None);
    }
}
