//! Keys and certificates of the HTTP server.

use std::sync::Arc;

use janua_base::timestamp::Timestamp;
use parking_lot::RwLock;
use rcgen::{CertificateParams, CustomExtension, DistinguishedName, KeyPair};
use rustls::client::verify_server_name;
use rustls::crypto::aws_lc_rs::{default_provider, sign};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

/// The loaded `http.tls_certificate`, if there is one. Its file may already contain another one.
pub type FileCertificate = Arc<RwLock<Option<Arc<CertifiedKey>>>>;

/// Generates a P-256 key, as PKCS #8.
pub fn generate_key() -> Result<Zeroizing<Vec<u8>>, rcgen::Error> {
    Ok(Zeroizing::new(KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?.serialize_der()))
}

pub(crate) fn signing_request(host: &str, key: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
    let mut parameters = CertificateParams::new([host.to_owned()])?;
    parameters.distinguished_name = DistinguishedName::new();
    Ok(parameters.serialize_request(&KeyPair::try_from(key)?)?.der().to_vec())
}

/// Creates a self-signed certificate. With a key authorization, it is the response to TLS-ALPN-01 (RFC 8737).
pub fn self_signed(host: &str, key_authorization: Option<&str>) -> Option<Arc<CertifiedKey>> {
    let mut parameters = CertificateParams::new([host.to_owned()]).ok()?;
    let proof = |text: &str| CustomExtension::new_acme_identifier(&Sha256::digest(text));
    parameters.custom_extensions.extend(key_authorization.map(proof));
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).ok()?;
    let chain = vec![parameters.self_signed(&key).ok()?.der().clone()];
    let key = sign::any_ecdsa_type(&PrivateKeyDer::Pkcs8(key.serialize_der().into())).ok()?;
    Some(Arc::new(CertifiedKey::new(chain, key)))
}

/// Combines a PEM chain with a key, if they match.
pub fn load(chain: &str, key: &[u8]) -> Option<Arc<CertifiedKey>> {
    let chain = CertificateDer::pem_slice_iter(chain.as_bytes()).collect::<Result<Vec<_>, _>>();
    let key = PrivateKeyDer::Pkcs8(key.to_vec().into());
    CertifiedKey::from_der(chain.ok()?, key, &default_provider()).ok().map(Arc::new)
}

/// True if a certificate names a host, also by a wildcard.
pub fn covers(certificate: &CertifiedKey, host: &str) -> bool {
    let leaf = certificate.end_entity_cert().and_then(ParsedCertificate::try_from);
    let both = leaf.ok().zip(ServerName::try_from(host).ok());
    both.is_some_and(|(leaf, name)| verify_server_name(&leaf, &name).is_ok())
}

/// Returns the start and the end of a certificate's validity.
pub fn validity(certificate: &CertifiedKey) -> Option<(Timestamp, Timestamp)> {
    let (_, leaf) = x509_parser::parse_x509_certificate(certificate.cert.first()?).ok()?;
    let validity = leaf.validity();
    Some((time(validity.not_before.timestamp()), time(validity.not_after.timestamp())))
}

pub(crate) fn time(unix_seconds: i64) -> Timestamp {
    Timestamp::from_unix_ms(u64::try_from(unix_seconds).unwrap_or_default() * 1000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_generated_key_has_the_documented_curve() {
        let key = KeyPair::try_from(generate_key().unwrap().as_slice()).unwrap();
        assert_eq!(key.algorithm(), &rcgen::PKCS_ECDSA_P256_SHA256);
    }
}
