//! The parser of signed tokens (RFC 7519): access tokens, and tokens of providers and of clients.
//!
//! Decision: `jsonwebtoken` verifies signatures, but does not parse. It rejects padding, and unused values of an
//! unexpected type, which providers send. Here a caller decodes only the parts and values that it needs.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{Algorithm, DecodingKey, crypto};
use serde::de::DeserializeOwned;

/// A token in compact form. Header and claims are untrusted until [`Jwt::is_signed_by`] has returned true.
#[derive(Clone, Copy)]
pub struct Jwt<'a> {
    text: &'a str,
    decode: fn(&str) -> Option<Vec<u8>>,
}

impl<'a> Jwt<'a> {
    /// Reads a token in the exact encoding of RFC 7515.
    pub fn new(text: &'a str) -> Self {
        Self { text, decode }
    }

    /// Reads a token that may have outer spaces, padding or the standard alphabet of base64.
    pub(crate) fn tolerant(text: &'a str) -> Self {
        Self { text: text.trim(), decode: decode_tolerantly }
    }

    /// Decodes the header.
    pub fn header<T: DeserializeOwned>(self) -> Option<T> {
        serde_json::from_slice(&self.part(0)?).ok()
    }

    /// Decodes the claims.
    pub fn claims<T: DeserializeOwned>(self) -> Option<T> {
        serde_json::from_slice(&self.part(1)?).ok()
    }

    /// Decodes the first `length` characters of the claims, a multiple of four.
    pub fn leading_claims(self, length: usize) -> Option<Vec<u8>> {
        let (_, rest) = self.text.split_once('.')?;
        (self.decode)(rest.get(..length)?)
    }

    /// True if the token consists of header, claims and signature.
    pub(crate) fn has_three_parts(self) -> bool {
        self.text.split('.').count() == 3
    }

    /// True if the key verifies the signature with this algorithm. The caller checks the header.
    pub fn is_signed_by(self, key: &DecodingKey, algorithm: Algorithm) -> bool {
        let Some((message, signature)) = self.text.rsplit_once('.') else { return false };
        self.has_three_parts()
            && crypto::verify(signature, message.as_bytes(), key, algorithm).unwrap_or_default()
    }

    fn part(self, index: usize) -> Option<Vec<u8>> {
        (self.decode)(self.text.split('.').nth(index)?)
    }
}

fn decode(text: &str) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(text).ok()
}

/// Decodes base64url. Some providers add padding or use the standard alphabet.
pub(crate) fn decode_tolerantly(text: &str) -> Option<Vec<u8>> {
    decode(&text.trim_end_matches('=').replace('+', "-").replace('/', "_"))
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::hmac;
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn only_the_tolerant_form_accepts_padding() {
        assert_eq!(Jwt::new("e30.e30=.").claims::<Value>(), None);
        assert_eq!(Jwt::tolerant("e30.e30=.").claims(), Some(json!({})));
    }

    #[test]
    fn a_signed_token_has_exactly_three_parts() {
        let secret = [7; 32];
        let key = DecodingKey::from_secret(&secret).expect("a key");
        for (message, is_valid) in [("e30", false), ("e30.e30", true), ("e30.e30.e30", false)] {
            let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &secret), message.as_bytes());
            let token = format!("{message}.{}", URL_SAFE_NO_PAD.encode(tag));
            assert_eq!(Jwt::new(&token).is_signed_by(&key, Algorithm::HS256), is_valid, "{token}");
        }
    }
}
