//! Signing keys of a tenant: generation, signature, verification and publication.

use aws_lc_rs::encoding::AsDer;
use aws_lc_rs::hmac;
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair, RSA_PKCS1_SHA256,
    RsaKeyPair, RsaPublicKeyComponents,
};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use janua_base::encryption::Key;
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_services::clock::Clock;
use janua_services::jwt::Jwt;
use janua_state::identity::sessions::Claims;
use janua_state::identity::tenants::{Algorithm, SigningKey};
use jsonwebtoken::{DecodingKey, Header};
use p256::ecdsa::signature::Signer as _;
use p256::ecdsa::{Signature, SigningKey as RepeatableKey};
use p256::pkcs8::DecodePrivateKey;
use serde_json::{Map, Value, json};
use zeroize::Zeroizing;

use super::{KeyId, OrganizationClaims, ReadClaims, TokenClaims, VerifiedToken};
use crate::error::RequestError;

fn key_error(error: impl std::fmt::Display) -> RequestError {
    RequestError::unavailable(format!("signing key: {error}"))
}

const PRIVATE_KEY: &[u8] = b"signing key";

/// Generates a signing key. Its private part is encrypted with the tenant's key.
pub fn generate(
    algorithm: Algorithm,
    tenant: TenantNumber,
    number: u32,
    tenant_key: &Key,
    clock: &dyn Clock,
) -> Result<SigningKey, RequestError> {
    let tag: [u8; 4] = clock.random();
    let kid = format!("{tenant}.{number}.{}", URL_SAFE_NO_PAD.encode(tag));
    let (private, public) = material(algorithm, clock)?;
    let public = public.map(|mut jwk| {
        jwk["kid"] = json!(kid);
        jwk["alg"] = json!(name(algorithm));
        jwk["use"] = json!("sig");
        jwk.to_string()
    });
    let private = tenant_key.encrypt(clock.random(), PRIVATE_KEY, &private)?;
    Ok(SigningKey { number, kid, algorithm, created: clock.now(), retires: None, private, public })
}

type Material = (Zeroizing<Vec<u8>>, Option<Value>);

fn material(algorithm: Algorithm, clock: &dyn Clock) -> Result<Material, RequestError> {
    let encode = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
    match algorithm {
        Algorithm::ES256 => {
            let pair =
                EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).map_err(key_error)?;
            let document = pair.to_pkcs8v1().map_err(key_error)?;
            // SEC 1 §2.3.3: an uncompressed point is 4, x, y.
            let (x, y) = pair.public_key().as_ref()[1..].split_at(32);
            let jwk = json!({ "kty": "EC", "crv": "P-256", "x": encode(x), "y": encode(y) });
            Ok((Zeroizing::new(document.as_ref().to_vec()), Some(jwk)))
        }
        Algorithm::EdDSA => {
            let document =
                Ed25519KeyPair::generate_pkcs8(&SystemRandom::new()).map_err(key_error)?;
            let pair = Ed25519KeyPair::from_pkcs8(document.as_ref()).map_err(key_error)?;
            let x = encode(pair.public_key().as_ref());
            let jwk = json!({ "kty": "OKP", "crv": "Ed25519", "x": x });
            Ok((Zeroizing::new(document.as_ref().to_vec()), Some(jwk)))
        }
        Algorithm::RS256 => {
            let pair = RsaKeyPair::generate(aws_lc_rs::rsa::KeySize::Rsa2048).map_err(key_error)?;
            let document = pair.as_der().map_err(key_error)?;
            let public = pair.public_key();
            let n = encode(public.modulus().big_endian_without_leading_zero());
            let e = encode(public.exponent().big_endian_without_leading_zero());
            let jwk = json!({ "kty": "RSA", "n": n, "e": e });
            Ok((Zeroizing::new(document.as_ref().to_vec()), Some(jwk)))
        }
        Algorithm::HS256 => Ok((Zeroizing::new(clock.random::<32>().to_vec()), None)),
    }
}

/// Converts the JWK of an RSA key to its `SubjectPublicKeyInfo` (RFC 5280 §4.1.2.7), in Base64.
pub fn rsa_public_key_info(jwk: &str) -> Option<String> {
    let jwk: Value = serde_json::from_str(jwk).ok()?;
    let number = |name: &str| URL_SAFE_NO_PAD.decode(jwk[name].as_str()?).ok();
    let key = RsaPublicKeyComponents { n: number("n")?, e: number("e")? };
    Some(STANDARD.encode(key.as_der().ok()?.as_ref()))
}

/// The name of the algorithm in `alg` (RFC 7518 §3.1, RFC 8037 §3.1).
pub const fn name(algorithm: Algorithm) -> &'static str {
    match algorithm {
        Algorithm::ES256 => "ES256",
        Algorithm::EdDSA => "EdDSA",
        Algorithm::RS256 => "RS256",
        Algorithm::HS256 => "HS256",
    }
}

const fn jose(algorithm: Algorithm) -> jsonwebtoken::Algorithm {
    match algorithm {
        Algorithm::ES256 => jsonwebtoken::Algorithm::ES256,
        Algorithm::EdDSA => jsonwebtoken::Algorithm::EdDSA,
        Algorithm::RS256 => jsonwebtoken::Algorithm::RS256,
        Algorithm::HS256 => jsonwebtoken::Algorithm::HS256,
    }
}

struct VerifyingKey {
    number: u32,
    kid: String,
    algorithm: jsonwebtoken::Algorithm,
    key: DecodingKey,
    retires: Option<Timestamp>,
    public: Option<Value>,
}

/// The decrypted keys of one tenant.
pub struct Keys {
    issuer: String,
    /// Further issuers whose tokens are valid.
    pub(crate) former_issuers: Vec<String>,
    tenant: String,
    header: String,
    signer: Signer,
    verifying: Vec<VerifyingKey>,
}

impl Keys {
    /// Decrypts the stored keys. `current` is the number of the signing key.
    pub fn decrypt(
        stored: &[SigningKey],
        current: u32,
        tenant_key: &Key,
        issuer: &str,
        tenant: &str,
    ) -> Result<Self, RequestError> {
        let signing = stored
            .iter()
            .find(|key| key.number == current)
            .ok_or_else(|| key_error("the tenant has no key to sign with"))?;
        let mut header = Header::new(jose(signing.algorithm));
        header.kid = Some(signing.kid.clone());
        let header = serde_json::to_vec(&header).map_err(key_error)?;
        let verifying =
            stored.iter().map(|key| verifying(key, tenant_key)).collect::<Result<_, _>>()?;
        Ok(Self {
            issuer: issuer.into(),
            former_issuers: Vec::new(),
            tenant: tenant.into(),
            header: URL_SAFE_NO_PAD.encode(header),
            signer: Signer::decrypt(signing, tenant_key)?,
            verifying,
        })
    }

    /// Signs a token with these claims. An empty `audience` stands for the issuer. With `repeatable`, the same claims
    /// always result in the same token.
    pub fn sign(
        &self,
        claims: &Claims,
        audience: &str,
        organization: Option<OrganizationClaims>,
        custom: Map<String, Value>,
        repeatable: bool,
    ) -> Result<String, RequestError> {
        let payload = self.payload(claims, audience, organization, custom)?;
        let mut token = self.header.clone();
        token.push('.');
        URL_SAFE_NO_PAD.encode_string(payload, &mut token);
        let signature = self.signer.sign(token.as_bytes(), repeatable)?;
        token.push('.');
        URL_SAFE_NO_PAD.encode_string(signature, &mut token);
        Ok(token)
    }

    /// Returns the JSON that [`Self::sign`] signs.
    pub(crate) fn payload(
        &self,
        claims: &Claims,
        audience: &str,
        organization: Option<OrganizationClaims>,
        custom: Map<String, Value>,
    ) -> Result<Vec<u8>, RequestError> {
        let audience = if audience.is_empty() { &self.issuer } else { audience };
        let parties = [&self.issuer, &self.tenant, audience];
        let claims = TokenClaims::new(parties, claims, organization, custom);
        serde_json::to_vec(&claims).map_err(key_error)
    }

    /// Verifies the signature of a token and returns its claims. The caller checks the expiry.
    ///
    /// Invariant: a token is verified only with the algorithm of the key that its `kid` names (RFC 8725
    /// §3.1). If the header chose it, an attacker could send `none`, or an HMAC with the public key as its
    /// secret.
    pub fn verify(&self, token: &str, kid: &KeyId, now: Timestamp) -> Option<VerifiedToken> {
        let key = self.valid(now).find(|key| key.kid == kid.text)?;
        let token = Jwt::new(token);
        if token.header::<Header>()?.alg != key.algorithm
            || !token.is_signed_by(&key.key, key.algorithm)
        {
            return None;
        }
        let ReadClaims { iss, tid, sub, sid, exp } = token.claims()?;
        VerifiedToken::parse(kid, &sub, &sid, exp).filter(|_| {
            (iss == self.issuer || self.former_issuers.contains(&iss)) && tid == self.tenant
        })
    }

    /// True if the key with this number has neither retired nor been revoked.
    pub fn is_valid(&self, number: u32, now: Timestamp) -> bool {
        self.valid(now).any(|key| key.number == number)
    }

    /// The number of keys that have not retired.
    pub fn count(&self, now: Timestamp) -> usize {
        self.valid(now).count()
    }

    fn valid(&self, now: Timestamp) -> impl Iterator<Item = &VerifyingKey> {
        self.verifying.iter().filter(move |key| key.retires.is_none_or(|retires| retires > now))
    }

    /// The tenant's JWK Set (RFC 7517 §5): the public keys of all tokens that may still be valid.
    pub fn jwks(&self, now: Timestamp) -> Value {
        let keys: Vec<&Value> = self.valid(now).filter_map(|key| key.public.as_ref()).collect();
        json!({ "keys": keys })
    }
}

fn verifying(key: &SigningKey, tenant_key: &Key) -> Result<VerifyingKey, RequestError> {
    let public: Option<Value> =
        key.public.as_deref().map(serde_json::from_str).transpose().map_err(key_error)?;
    let decoding = match &public {
        Some(jwk) => {
            let jwk = serde_json::from_value(jwk.clone()).map_err(key_error)?;
            DecodingKey::from_jwk(&jwk).map_err(key_error)?
        }
        None => {
            let secret = Zeroizing::new(tenant_key.decrypt(PRIVATE_KEY, &key.private)?);
            DecodingKey::from_secret(&secret).map_err(key_error)?
        }
    };
    Ok(VerifyingKey {
        number: key.number,
        kid: key.kid.clone(),
        algorithm: jose(key.algorithm),
        key: decoding,
        retires: key.retires,
        public,
    })
}

/// The parsed private part of a key.
pub(super) enum Signer {
    /// The same key for two libraries. The second one derives the nonce from the message (RFC 6979), but is slower.
    Ecdsa(EcdsaKeyPair, Box<RepeatableKey>),
    Eddsa(Ed25519KeyPair),
    Rsa(RsaKeyPair),
    Hmac(Box<hmac::Key>),
}

impl Signer {
    pub fn decrypt(key: &SigningKey, tenant_key: &Key) -> Result<Self, RequestError> {
        let private = &Zeroizing::new(tenant_key.decrypt(PRIVATE_KEY, &key.private)?);
        Ok(match key.algorithm {
            Algorithm::ES256 => Self::Ecdsa(
                EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, private)
                    .map_err(key_error)?,
                Box::new(RepeatableKey::from_pkcs8_der(private).map_err(key_error)?),
            ),
            Algorithm::EdDSA => {
                Self::Eddsa(Ed25519KeyPair::from_pkcs8(private).map_err(key_error)?)
            }
            Algorithm::RS256 => Self::Rsa(RsaKeyPair::from_pkcs8(private).map_err(key_error)?),
            Algorithm::HS256 => Self::Hmac(Box::new(hmac::Key::new(hmac::HMAC_SHA256, private))),
        })
    }

    pub fn sign(&self, message: &[u8], repeatable: bool) -> Result<Vec<u8>, RequestError> {
        let random = SystemRandom::new();
        match self {
            Self::Ecdsa(_, key) if repeatable => {
                let signature: Signature = key.try_sign(message).map_err(key_error)?;
                Ok(signature.to_bytes().to_vec())
            }
            Self::Ecdsa(pair, _) => {
                Ok(pair.sign(&random, message).map_err(key_error)?.as_ref().to_vec())
            }
            Self::Eddsa(pair) => Ok(pair.sign(message).as_ref().to_vec()),
            Self::Rsa(pair) => {
                let mut signature = vec![0; pair.public_modulus_len()];
                pair.sign(&RSA_PKCS1_SHA256, &random, message, &mut signature)
                    .map_err(key_error)?;
                Ok(signature)
            }
            Self::Hmac(key) => Ok(hmac::sign(key, message).as_ref().to_vec()),
        }
    }
}

#[cfg(test)]
mod tests {
    use janua_base::ids::{SessionId, UserId};
    use janua_services::clock::SystemClock;
    use janua_state::identity::sessions::Method;

    use super::*;
    use crate::tokens::key_of;

    const TENANT: TenantNumber = TenantNumber(7);
    const NOW: Timestamp = Timestamp::from_unix_ms(1_736_937_000_000);

    fn claims() -> Claims {
        Claims {
            user: UserId::new(1, 2),
            session: SessionId::new(1, 3),
            organization: None,
            grants: Default::default(),
            methods: vec![Method::Password],
            authenticated: NOW,
            issued: NOW,
            expires: NOW.after_ms(3_600_000),
            impersonator: None,
            application: None,
            token_id: [5; 16],
        }
    }

    fn keys(algorithm: Algorithm, issuer: &str, retires: Option<Timestamp>) -> (Keys, KeyId) {
        let tenant_key = Key::new([1; 32]);
        let mut key =
            generate(algorithm, TENANT, 1, &tenant_key, &SystemClock::default()).expect("a key");
        key.retires = retires;
        let kid = KeyId::parse(key.kid.clone()).expect("a key id");
        (Keys::decrypt(&[key], 1, &tenant_key, issuer, "ten").expect("keys"), kid)
    }

    #[test]
    fn every_algorithm_signs_tokens_that_its_key_verifies() {
        for algorithm in [Algorithm::ES256, Algorithm::EdDSA, Algorithm::RS256, Algorithm::HS256] {
            let (keys, kid) = keys(algorithm, "https://a.example", None);
            let sign = |repeatable| {
                keys.sign(&claims(), "", None, Map::new(), repeatable).expect("a token")
            };
            let token = sign(true);
            assert_eq!(token, sign(true));
            assert!(keys.verify(&sign(false), &kid, NOW).is_some());
            assert_eq!(key_of(&token), Some(kid.clone()));
            let verified = keys.verify(&token, &kid, NOW).expect("a good token");
            assert_eq!(verified.session, claims().session);
            assert_eq!(VerifiedToken::read(&token, &kid), Some(verified));
            assert_eq!((verified.tenant, verified.key), (TENANT, 1));
            assert!(keys.is_valid(1, NOW) && !keys.is_valid(2, NOW));
            let (other, other_kid) = self::keys(algorithm, "https://a.example", None);
            assert_eq!(other.verify(&token, &kid, NOW), None);
            assert_eq!(other.verify(&token, &other_kid, NOW), None);
            let published = keys.jwks(NOW)["keys"].as_array().map(Vec::len);
            assert_eq!(published, Some(usize::from(algorithm != Algorithm::HS256)));
        }
    }

    #[test]
    fn the_audience_is_the_issuer_unless_the_tenant_sets_one() {
        let (keys, kid) = keys(Algorithm::ES256, "https://a.example", None);
        for (setting, audience) in [("", "https://a.example"), ("api", "api")] {
            let token = keys.sign(&claims(), setting, None, Map::new(), false).expect("a token");
            let payload: Value = Jwt::new(&token).claims().expect("claims");
            assert_eq!(payload["aud"], audience);
            assert!(keys.verify(&token, &kid, NOW).is_some());
        }
    }

    #[test]
    fn a_token_of_another_algorithm_issuer_or_retired_key_is_rejected() {
        let (keys, kid) = keys(Algorithm::ES256, "https://a.example", Some(NOW.after_ms(1)));
        let token = keys.sign(&claims(), "", None, Map::new(), false).expect("a token");
        let verified = keys.verify(&token, &kid, NOW).expect("a good token");
        assert!(!keys.is_valid(verified.key, NOW.after_ms(1)));
        assert_eq!(keys.verify(&token, &kid, NOW.after_ms(1)), None);
        let (_, payload) = token.split_once('.').expect("three parts");
        for header in
            [r#"{"alg":"none"}"#.to_owned(), format!(r#"{{"alg":"HS256","kid":"{}"}}"#, kid.text)]
        {
            let forged = format!("{}.{payload}", URL_SAFE_NO_PAD.encode(header));
            assert_eq!(keys.verify(&forged, &kid, NOW), None);
        }
        let elsewhere = Keys { issuer: "https://b.example".into(), ..keys };
        assert_eq!(elsewhere.verify(&token, &kid, NOW), None);
    }
}
