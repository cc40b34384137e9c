//! Certificate authorities that outgoing calls trust.

use std::sync::{Arc, Once};

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, DEFAULT_VERSIONS, Error, RootCertStore};
use rustls_platform_verifier::Verifier;

/// The certificate authorities that a call trusts.
#[derive(Debug, Clone)]
pub struct Trust(Arc<ClientConfig>);

impl Trust {
    /// Trusts the authorities in a PEM file in addition to those of the system.
    pub fn with_authority(pem: &[u8]) -> Result<Self, String> {
        let authorities: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
        // The parser's message quotes the faulty line, and such a file may also contain a private key.
        let authorities = authorities.map_err(|_| "it is damaged, or has lost its line breaks")?;
        if authorities.is_empty() {
            return Err("it contains no PEM certificate".into());
        }
        Self::new(authorities)
    }

    pub(super) fn new(authorities: Vec<CertificateDer<'static>>) -> Result<Self, String> {
        trust(authorities).map(|tls| Self(Arc::new(tls))).map_err(|error| error.to_string())
    }

    pub(super) fn tls(&self) -> ClientConfig {
        ClientConfig::clone(&self.0)
    }
}

/// Returns a TLS configuration that trusts the authorities of the system and the given ones. The clients of a node
/// share it, because reading the authorities of the system takes milliseconds.
///
/// Without CA certificates, as in minimal containers, HTTPS calls fail but the node serves.
fn trust(authorities: Vec<CertificateDer<'static>>) -> Result<ClientConfig, Error> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = || {
        ClientConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(DEFAULT_VERSIONS)
    };
    let is_default = authorities.is_empty();
    let mut config = match Verifier::new_with_extra_roots(authorities, provider.clone()) {
        Ok(verifier) => builder()?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_no_client_auth(),
        Err(problem) if is_default => {
            log_absence(&problem);
            builder()?.with_root_certificates(RootCertStore::empty()).with_no_client_auth()
        }
        Err(problem) => return Err(problem),
    };
    config.alpn_protocols = vec![b"h2".into(), b"http/1.1".into()];
    Ok(config)
}

fn log_absence(problem: &Error) {
    static LOGGED: Once = Once::new();
    LOGGED.call_once(|| {
        tracing::warn!(
            %problem,
            "the system has no CA certificates: outgoing HTTPS calls fail; \
             install the package ca-certificates"
        );
    });
}
