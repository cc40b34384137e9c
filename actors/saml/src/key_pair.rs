//! Generated and imported keys.

use std::time::Duration;

use aws_lc_rs::encoding::AsDer;
use aws_lc_rs::signature::{KeyPair as _, RsaKeyPair};
use janua_base::timestamp::Timestamp;
use rcgen::{CertificateParams, DnType, PKCS_RSA_SHA256, RsaKeySize};
use time::OffsetDateTime;
use x509_parser::parse_x509_certificate;
use zeroize::Zeroizing;

use crate::certificate::decode_pem;
use crate::failure::fault;
use crate::{Certificate, Error};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// Some identity providers reject an expired certificate, and a new one needs their administrator.
const SERVICE_PROVIDER_DAYS: u32 = 20 * 365;
/// Ten years with their leap days.
const IDENTITY_PROVIDER_DAYS: u32 = 10 * 365 + 3;

/// A private key and its certificate.
pub struct KeyPair {
    /// RSA key in PKCS #8 DER.
    pub private_key: Zeroizing<Vec<u8>>,
    /// X.509 certificate in DER.
    pub certificate: Vec<u8>,
}

/// The unusable part of an imported pair. The text continues the name of a field.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidKeyPair {
    #[error("must be an unencrypted RSA key of 2048 to 8192 bits in PEM")]
    PrivateKey,
    #[error("must be an X.509 certificate of the private key in PEM")]
    Certificate,
}

impl KeyPair {
    /// Generates the key of a service provider. Call it off the runtime's threads.
    pub fn generate(now: Timestamp) -> Result<Self, Error> {
        Self::self_signed("Janua SAML service provider", SERVICE_PROVIDER_DAYS, now)
    }

    /// Generates the key of an identity provider. Call it off the runtime's threads.
    pub fn generate_for_identity_provider(now: Timestamp) -> Result<Self, Error> {
        Self::self_signed("Janua SAML identity provider", IDENTITY_PROVIDER_DAYS, now)
    }

    /// Reads a key in PKCS #1 or #8 and its certificate. Call it off the runtime's threads.
    pub fn from_pem(private_key: &str, certificate: &str) -> Result<Self, InvalidKeyPair> {
        let der = Zeroizing::new(decode_pem(private_key, "PRIVATE KEY").unwrap_or_default());
        let key = RsaKeyPair::from_pkcs8(&der).or_else(|_| RsaKeyPair::from_der(&der));
        let key = key.map_err(|_| InvalidKeyPair::PrivateKey)?;
        let pkcs8 = key.as_der().map_err(|_| InvalidKeyPair::PrivateKey)?;
        let certificate =
            Certificate::from_pem(certificate).ok_or(InvalidKeyPair::Certificate)?.der;
        let public: &[u8] = key.public_key().as_ref();
        let is_pair = parse_x509_certificate(&certificate)
            .is_ok_and(|(_, parsed)| *parsed.public_key().subject_public_key.data == *public);
        if !is_pair {
            return Err(InvalidKeyPair::Certificate);
        }
        Ok(Self { private_key: Zeroizing::new(pkcs8.as_ref().to_vec()), certificate })
    }

    fn self_signed(name: &str, days: u32, now: Timestamp) -> Result<Self, Error> {
        let seconds = i64::try_from(now.unix_seconds()).map_err(fault)?;
        let now = OffsetDateTime::from_unix_timestamp(seconds).map_err(fault)?;
        let mut parameters = CertificateParams::default();
        parameters.distinguished_name.push(DnType::CommonName, name);
        parameters.not_before = now - DAY;
        parameters.not_after = now + DAY * days;
        let key =
            rcgen::KeyPair::generate_rsa_for(&PKCS_RSA_SHA256, RsaKeySize::_2048).map_err(fault)?;
        let certificate = parameters.self_signed(&key).map_err(fault)?.der().to_vec();
        Ok(Self { private_key: Zeroizing::new(key.serialize_der()), certificate })
    }
}
