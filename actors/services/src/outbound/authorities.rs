//! Certificate authorities that outgoing calls trust.

use std::sync::{Arc, Once};

use rustls::pki_types::CertificateDer;
use rustls::{ClientConfig, DEFAULT_VERSIONS, Error, RootCertStore};
use rustls_platform_verifier::Verifier;

/// Returns a TLS configuration that trusts the authorities of the system and the given ones. The clients of a node
/// share it, because reading the authorities of the system takes milliseconds.
///
/// Without CA certificates, as in minimal containers, HTTPS calls fail but the node serves.
pub(super) fn trust(authorities: Vec<CertificateDer<'static>>) -> Result<ClientConfig, Error> {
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
