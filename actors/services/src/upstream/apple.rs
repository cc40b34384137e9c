//! Sign in with Apple: the client secret is a JWT that the client signs itself.

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use serde_json::json;

use super::{Kind, Provider, UpstreamError};
use crate::outbound::Request;

/// Name of the provider.
pub const APPLE: &str = "apple";

/// Lifetime of a client secret. Each token request has a new one.
const SECRET_SECONDS: u64 = 600;

/// Key of an Apple developer account.
#[derive(Debug, Clone)]
pub struct AppleKey {
    pub team_id: String,
    pub key_id: String,
    /// P-256 key as PEM.
    pub private_key: Secret,
}

impl AppleKey {
    /// The message for an invalid private key.
    pub const RULE: &str = "must be a private P-256 key as PEM, such as Apple's .p8 file";

    /// True if the text is a private key that can sign client secrets.
    pub fn is_valid(pem: &str) -> bool {
        parse_key(pem).is_some()
    }
}

fn parse_key(pem: &str) -> Option<EcdsaKeyPair> {
    let key = PrivateKeyDer::from_pem_slice(pem.trim().as_bytes()).ok()?;
    EcdsaKeyPair::from_private_key_der(&ECDSA_P256_SHA256_FIXED_SIGNING, key.secret_der()).ok()
}

/// Adds a new client secret to the form of a token request, if the provider has a key.
pub(super) fn add_client_secret(
    provider: &Provider,
    request: &mut Request,
    now: Timestamp,
) -> Result<(), UpstreamError> {
    let (Some(key), Kind::OpenId { issuer, .. }) = (&provider.apple_key, &provider.kind) else {
        return Ok(());
    };
    let header = json!({ "alg": "ES256", "kid": key.key_id });
    let claims = json!({
        "iss": key.team_id, "sub": provider.client_id, "aud": issuer,
        "iat": now.unix_seconds(), "exp": now.unix_seconds() + SECRET_SECONDS,
    });
    let message = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let signature = parse_key(key.private_key.expose())
        .and_then(|key| key.sign(&SystemRandom::new(), message.as_bytes()).ok())
        .ok_or_else(|| UpstreamError::unavailable("the private key for Apple cannot sign"))?;
    let field = format!("&client_secret={message}.{}", URL_SAFE_NO_PAD.encode(signature));
    request.body_mut().extend(field.bytes());
    Ok(())
}
