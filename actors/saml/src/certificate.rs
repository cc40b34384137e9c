//! The signing certificates of an identity provider.

use bergshamra::Key;
use bergshamra::keys::loader::load_spki_der;
use janua_base::timestamp::Timestamp;
use sha2::{Digest, Sha256};
use x509_parser::parse_x509_certificate;
use x509_parser::public_key::PublicKey;

/// An X.509 certificate. Only its key matters: the metadata is the source of trust.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Certificate {
    /// DER encoding.
    pub der: Vec<u8>,
    /// `notAfter`. An expired certificate still verifies signatures.
    pub expires_at: Timestamp,
}

impl Certificate {
    pub(crate) fn from_der(der: Vec<u8>) -> Option<Self> {
        let (_, certificate) = parse_x509_certificate(&der).ok()?;
        let seconds = u64::try_from(certificate.validity().not_after.timestamp()).unwrap_or(0);
        Some(Self { expires_at: Timestamp::from_unix_ms(seconds.saturating_mul(1000)), der })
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
