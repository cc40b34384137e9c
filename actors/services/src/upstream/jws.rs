//! Signatures of providers (RFC 7515) and their published keys (RFC 7517).
//!
//! Decision: keys and claims are parsed one by one. Otherwise a single unused value, such as a key of an
//! unknown type in the provider's key set, would fail every login.

use jsonwebtoken::{Algorithm, DecodingKey};
use serde_json::{Map, Value};

use crate::jwt::{Jwt, decode_tolerantly};

/// Accepted signature algorithms: those with published keys. `none` is no signature, and any holder
/// of the client secret could create a MAC.
const ALGORITHMS: [(&str, Algorithm); 10] = [
    ("ES256", Algorithm::ES256),
    ("ES384", Algorithm::ES384),
    ("EdDSA", Algorithm::EdDSA),
    // The name of RFC 9864.
    ("Ed25519", Algorithm::EdDSA),
    ("RS256", Algorithm::RS256),
    ("RS384", Algorithm::RS384),
    ("RS512", Algorithm::RS512),
    ("PS256", Algorithm::PS256),
    ("PS384", Algorithm::PS384),
    ("PS512", Algorithm::PS512),
];

/// Maximum number of keys that are tried for a signature.
const MAX_CANDIDATES: usize = 3;

/// Published signing keys of a provider.
#[derive(Debug, Default)]
pub struct ProviderKeys(Vec<ProviderKey>);

#[derive(Debug)]
struct ProviderKey {
    id: Option<String>,
    algorithm: Option<String>,
    key: DecodingKey,
}

/// Content of a token whose signature is valid.
#[derive(Debug)]
pub struct VerifiedToken {
    pub claims: Map<String, Value>,
    /// Algorithm of the signature.
    pub algorithm: Algorithm,
}

/// Reason for the rejection of a token; safe to log.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum JwsError {
    /// The text is not a signed token.
    #[error("the token is malformed")]
    Malformed,
    /// The header has `crit`. No extension is supported (RFC 7515 §4.1.11).
    #[error("the token has a critical extension")]
    CriticalExtension,
    /// The algorithm is not accepted.
    #[error("the signature algorithm {0:?} is not accepted")]
    Algorithm(String),
    /// No known key verifies the signature. The provider may have published a new one.
    #[error("no published key verifies the signature")]
    UnknownKey,
}

impl ProviderKeys {
    /// Parses a JWK Set. Keys with another purpose or of an unknown type are skipped.
    pub fn of(set: &Value) -> Self {
        let keys = set.get("keys").and_then(Value::as_array);
        Self(keys.into_iter().flatten().filter_map(ProviderKey::of).collect())
    }

    /// True if the set has no usable key.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// True if a key has this `kid`.
    pub fn contains(&self, id: &str) -> bool {
        self.0.iter().any(|key| key.id.as_deref() == Some(id))
    }

    /// Verifies the signature of a token.
    ///
    /// A key with the token's `kid` is preferred. Keys without an id are accepted for every token,
    /// and all keys for a token without an id. Only the first three of them are tried.
    pub fn verify(&self, token: &str) -> Result<VerifiedToken, JwsError> {
        let token = Jwt::tolerant(token);
        let header = token.header::<Map<String, Value>>().filter(|_| token.has_three_parts());
        let header = header.ok_or(JwsError::Malformed)?;
        if header.contains_key("crit") {
            return Err(JwsError::CriticalExtension);
        }
        let text = |name: &str| header.get(name).and_then(Value::as_str);
        let name = text("alg").unwrap_or_default();
        let known = ALGORITHMS.iter().find(|(known, _)| *known == name);
        let (_, algorithm) = known.ok_or_else(|| JwsError::Algorithm(name.into()))?;
        let claims = token.claims().ok_or(JwsError::Malformed)?;
        let fits = |key: &&ProviderKey| {
            let named = text("kid").zip(key.id.as_deref()).is_none_or(|(one, other)| one == other);
            named
                && key.key.family() == algorithm.family()
                && key.algorithm.as_deref().is_none_or(|own| own == name)
        };
        let verifies = |key: &ProviderKey| token.is_signed_by(&key.key, *algorithm);
        let mut candidates: Vec<_> = self.0.iter().filter(fits).collect();
        candidates.sort_by_key(|key| key.id.as_deref() != text("kid"));
        if candidates.into_iter().take(MAX_CANDIDATES).any(verifies) {
            Ok(VerifiedToken { claims, algorithm: *algorithm })
        } else {
            Err(JwsError::UnknownKey)
        }
    }
}

impl ProviderKey {
    fn of(jwk: &Value) -> Option<Self> {
        let text = |name: &str| jwk.get(name).and_then(Value::as_str);
        // The bundle of a SPIFFE trust domain has the second name.
        if !matches!(text("use"), None | Some("sig" | "jwt-svid")) {
            return None;
        }
        let bytes = |name: &str| decode_tolerantly(text(name)?);
        let key = match (text("kty")?, text("crv")) {
            ("RSA", _) => {
                let modulus = bytes("n")?;
                let exponent = bytes("e")?;
                DecodingKey::from_rsa_raw_components(significant(&modulus), significant(&exponent))
            }
            ("EC", Some("P-256")) => point(&bytes("x")?, &bytes("y")?, 32)?,
            ("EC", Some("P-384")) => point(&bytes("x")?, &bytes("y")?, 48)?,
            ("OKP", Some("Ed25519")) => DecodingKey::from_ed_der(&bytes("x")?),
            _ => return None,
        };
        let own = |name: &str| text(name).map(str::to_owned);
        Some(Self { id: own("kid"), algorithm: own("alg"), key })
    }
}

/// Removes leading zeros, which some providers include.
fn significant(number: &[u8]) -> &[u8] {
    let zeros = number.iter().take_while(|byte| **byte == 0).count();
    &number[zeros..]
}

/// Creates the key of an uncompressed point (SEC 1 §2.3.3). Some providers omit leading zeros of
/// the coordinates.
fn point(x: &[u8], y: &[u8], length: usize) -> Option<DecodingKey> {
    let mut bytes = vec![4];
    for coordinate in [significant(x), significant(y)] {
        bytes.resize(bytes.len() + length.checked_sub(coordinate.len())?, 0);
        bytes.extend_from_slice(coordinate);
    }
    Some(DecodingKey::from_ec_der(&bytes))
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::rand::SystemRandom;
    use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
    use base64::Engine;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;
    use serde_json::json;

    use super::*;

    fn key() -> EcdsaKeyPair {
        EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).expect("a key")
    }

    fn jwk(key: &EcdsaKeyPair, id: Option<&str>) -> Value {
        let (x, y) = key.public_key().as_ref()[1..].split_at(32);
        let text = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
        let mut jwk = json!({ "kty": "EC", "crv": "P-256", "x": text(x), "y": text(y) });
        if let Some(id) = id {
            jwk["kid"] = id.into();
        }
        jwk
    }

    fn signed(key: &EcdsaKeyPair, header: &Value) -> String {
        let part = |value: &Value| URL_SAFE_NO_PAD.encode(value.to_string());
        let message = format!("{}.{}", part(header), part(&json!({ "sub": "1" })));
        let signature = key.sign(&SystemRandom::new(), message.as_bytes()).expect("a signature");
        format!("{message}.{}", URL_SAFE_NO_PAD.encode(signature))
    }

    #[test]
    fn a_key_is_found_by_its_id_or_without_one() {
        let other = key();
        let key = key();
        for (published, named, found) in [
            (Some("a"), Some("a"), true),
            (Some("a"), None, true),
            (None, Some("a"), true),
            (None, None, true),
            (Some("b"), Some("a"), false),
        ] {
            let set = json!({ "keys": [jwk(&other, published), jwk(&key, published)] });
            let mut header = json!({ "alg": "ES256", "typ": 7 });
            if let Some(named) = named {
                header["kid"] = named.into();
            }
            let verified = ProviderKeys::of(&set).verify(&signed(&key, &header));
            assert_eq!(verified.is_ok(), found, "{published:?} {named:?}");
        }
    }

    #[test]
    fn a_fourth_key_is_tried_only_if_the_token_names_it() {
        let other = jwk(&key(), None);
        let key = key();
        let keys =
            ProviderKeys::of(&json!({ "keys": [other, other, other, jwk(&key, Some("a"))] }));
        assert!(keys.verify(&signed(&key, &json!({ "alg": "ES256", "kid": "a" }))).is_ok());
        assert!(keys.verify(&signed(&key, &json!({ "alg": "ES256" }))).is_err());
    }

    #[test]
    fn an_unknown_key_type_does_not_hide_the_other_keys() {
        let key = key();
        let unknown = json!({ "kty": "EC", "crv": "secp256k1", "x": "AA", "y": "AA" });
        let encryption = json!({ "kty": "RSA", "use": "enc", "n": "AQ", "e": "AQAB" });
        let set = json!({ "keys": [unknown, encryption, 7, { "kty": "AKP" }, jwk(&key, None)] });
        let token = signed(&key, &json!({ "alg": "ES256", "kid": "x" }));
        assert!(ProviderKeys::of(&set).verify(&token).is_ok());
    }

    #[test]
    fn a_critical_extension_is_rejected() {
        let key = key();
        let keys = ProviderKeys::of(&json!({ "keys": [jwk(&key, None)] }));
        for crit in [json!(["b64"]), json!([]), json!("exp"), Value::Null] {
            let token = signed(&key, &json!({ "alg": "ES256", "crit": crit }));
            assert_eq!(keys.verify(&token).err(), Some(JwsError::CriticalExtension));
        }
    }

    #[test]
    fn only_signatures_with_published_keys_are_accepted() {
        let key = key();
        let keys = ProviderKeys::of(&json!({ "keys": [jwk(&key, None)] }));
        for algorithm in ["none", "HS256", "ES512", ""] {
            let refused = keys.verify(&signed(&key, &json!({ "alg": algorithm })));
            assert_eq!(refused.err(), Some(JwsError::Algorithm(algorithm.into())));
        }
        let token = signed(&key, &json!({ "alg": "ES256" }));
        let cut = format!("{}.", token.rsplit_once('.').expect("three parts").0);
        assert_eq!(keys.verify(&cut).err(), Some(JwsError::UnknownKey));
        assert_eq!(keys.verify("text").err(), Some(JwsError::Malformed));
    }
}
