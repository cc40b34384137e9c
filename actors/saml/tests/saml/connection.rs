//! The connection that the tests and the fuzz targets share.

use std::sync::LazyLock;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_base::timestamp::Timestamp;
use janua_saml::{AttributeMapping, Certificate, IdentityProvider, ServiceProvider, Validation};

/// 2026-03-01T12:00:00Z.
pub const NOW: Timestamp = Timestamp::from_unix_ms(1_772_366_400_000);
pub const SP: ServiceProvider<'static> = ServiceProvider {
    entity_ids: &["https://sp.test/saml"],
    acs_urls: &["https://sp.test/saml/acs"],
};

pub const IDP_PEM: &str = include_str!("keys/idp.pem");
pub const SP_PEM: &str = include_str!("keys/sp.pem");

pub static IDP: LazyLock<IdentityProvider> = LazyLock::new(|| trusting(&[IDP_PEM]));
pub static SP_KEY: LazyLock<Vec<u8>> = LazyLock::new(|| der(SP_PEM, "PRIVATE KEY"));

/// The content of the PEM block with `label`.
pub fn der(pem: &str, label: &str) -> Vec<u8> {
    let block = pem.split(&format!("-----BEGIN {label}-----")).nth(1).expect("a block");
    let text: String = block.chars().take_while(|&letter| letter != '-').collect();
    STANDARD.decode(text.replace('\n', "")).expect("Base64")
}

/// The identity provider with the certificates in `pems`, all of them expired.
pub fn trusting(pems: &[&str]) -> IdentityProvider {
    let certificate =
        |pem| Certificate { der: der(pem, "CERTIFICATE"), expires_at: Timestamp::MIN };
    IdentityProvider {
        entity_id: "https://idp.test".into(),
        sso_url: "https://idp.test/sso".into(),
        needs_post: false,
        wants_signed_requests: false,
        certificates: pems.iter().copied().map(certificate).collect(),
    }
}

/// The validation of a response to the request `_request`.
pub fn validation() -> Validation<'static> {
    Validation {
        sp: SP,
        private_key: &SP_KEY,
        idp: &IDP,
        request_id: Some("_request"),
        allows_unsolicited: false,
        mapping: AttributeMapping::default(),
        domains: &[],
        now: NOW,
    }
}
