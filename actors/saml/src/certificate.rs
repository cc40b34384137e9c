//! X.509 certificates, and their PEM form.

use aws_lc_rs::rsa::{OaepPublicEncryptingKey, PublicEncryptingKey};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bergshamra::Key;
use bergshamra::keys::loader::load_spki_der;
use janua_base::timestamp::Timestamp;
use sha2::{Digest, Sha256};
use x509_parser::parse_x509_certificate;
use x509_parser::public_key::PublicKey;

use crate::metadata::MAX_CERTIFICATE_BYTES;
use crate::xml::decode_base64;

/// An X.509 certificate. Only its key matters: the metadata is the source of trust.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Certificate {
    /// DER encoding.
    pub der: Vec<u8>,
    /// `notAfter`. An expired certificate still verifies signatures.
    pub expires_at: Timestamp,
}

impl Certificate {
    pub fn from_der(der: Vec<u8>) -> Option<Self> {
        let (_, certificate) = parse_x509_certificate(&der).ok()?;
        let seconds = u64::try_from(certificate.validity().not_after.timestamp()).unwrap_or(0);
        Some(Self { expires_at: Timestamp::from_unix_ms(seconds.saturating_mul(1000)), der })
    }

    /// Reads the first certificate in `text`, if it has at most 8 KiB.
    pub fn from_pem(text: &str) -> Option<Self> {
        Self::from_der(
            decode_pem(text, "CERTIFICATE").filter(|der| der.len() <= MAX_CERTIFICATE_BYTES)?,
        )
    }

    pub fn to_pem(&self) -> String {
        let lines: Vec<_> = self.der.chunks(48).map(|line| STANDARD.encode(line)).collect();
        format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
    }

    /// True if the key is for RSA, and has 2048 to 8192 bits.
    pub fn allows_encryption(&self) -> bool {
        self.encryption_key().is_some()
    }

    pub(crate) fn encryption_key(&self) -> Option<OaepPublicEncryptingKey> {
        let (_, certificate) = parse_x509_certificate(&self.der).ok()?;
        let key = PublicEncryptingKey::from_der(certificate.public_key().raw).ok()?;
        OaepPublicEncryptingKey::new(key).ok()
    }

    /// SHA-256 of the DER encoding, in lower-case hexadecimal.
    pub fn fingerprint(&self) -> String {
        Sha256::digest(&self.der).iter().map(|byte| format!("{byte:02x}")).collect()
    }

    /// The public key, if its type is supported.
    pub(crate) fn key(&self) -> Option<Key> {
        let (_, certificate) = parse_x509_certificate(&self.der).ok()?;
        load_spki_der(certificate.public_key().raw).ok()
    }

    /// The size of an RSA key in bytes, which is also the size of its signatures.
    pub(crate) fn rsa_bytes(&self) -> Option<usize> {
        let (_, certificate) = parse_x509_certificate(&self.der).ok()?;
        let PublicKey::RSA(key) = certificate.public_key().parsed().ok()? else { return None };
        Some(key.modulus.iter().skip_while(|&&byte| byte == 0).count())
    }
}

/// The content of the first block whose label ends with `label`. Its lines may have any length.
pub fn decode_pem(text: &str, label: &str) -> Option<Vec<u8>> {
    let (_, rest) = text.split_once(&format!(" {label}-----"))?;
    decode_base64(rest.split_once("-----END ")?.0)
}
