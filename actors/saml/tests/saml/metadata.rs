//! The metadata of an identity provider.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_saml::{IdentityProvider, MAX_DOCUMENT_BYTES};
use rcgen::KeyPair;

use crate::connection::{IDP_PEM, SP_PEM, der};
use crate::provider::{Edit, pem, save_seed};

fn certificate(pem: &str) -> String {
    STANDARD.encode(der(pem, "CERTIFICATE"))
}

fn key(attribute: &str, pem: &str) -> String {
    format!(
        "<KeyDescriptor{attribute}><ds:KeyInfo><ds:X509Data><ds:X509Certificate>\n {}&#13;\n\
         </ds:X509Certificate></ds:X509Data></ds:KeyInfo></KeyDescriptor>",
        certificate(pem)
    )
}

/// Metadata that also has an untrusted certificate in three places.
fn with_keys(keys: &str) -> String {
    let template = include_str!("documents/metadata.xml");
    template.replace("{other}", &certificate(SP_PEM)).with("{keys}", keys)
}

fn metadata() -> String {
    with_keys(&key(r#" use="signing""#, IDP_PEM))
}

fn read(xml: &str) -> Result<IdentityProvider, String> {
    save_seed("metadata", xml);
    IdentityProvider::from_metadata(xml.as_bytes()).map_err(|error| error.to_string())
}

#[test]
fn metadata_has_an_entity_id_a_redirect_endpoint_and_a_certificate() {
    let idp = read(&metadata()).unwrap();
    assert_eq!(
        (&*idp.entity_id, &*idp.sso_url),
        ("https://idp.test", "https://idp.test/sso?a=1&b=2")
    );
    assert!(!idp.wants_signed_requests && !idp.needs_post);
    let other = read(&metadata().replace("HTTP-Redirect", "SOAP")).unwrap();
    assert_eq!((&*other.sso_url, other.needs_post), ("https://idp.test/post", true));
    let [certificate] = &idp.certificates[..] else { panic!("{idp:?}") };
    // The values of `openssl x509 -fingerprint -sha256 -enddate`.
    let fingerprint = "dce55e5f5c67221c0bfcc49ce0c77a036300ab0735da973f6fb843f088723d9f";
    assert_eq!(certificate.fingerprint(), fingerprint);
    assert_eq!(certificate.expires_at.to_string(), "2036-12-23T13:49:34Z");
}

#[test]
fn a_byte_order_mark_and_an_enclosing_list_are_ignored() {
    let xml = metadata();
    assert_eq!(read(&format!("\u{feff}\n {xml}")), read(&xml));
    let list =
        format!("<EntitiesDescriptor>{}</EntitiesDescriptor>", xml.element("EntityDescriptor"));
    assert_eq!(read(&list), read(&xml));
}

#[test]
fn a_certificate_without_a_use_is_trusted_once() {
    let next = pem(KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256));
    let keys = key("", &next) + &key(r#" use="signing""#, IDP_PEM) + &key("", IDP_PEM);
    let certificates = read(&with_keys(&keys)).unwrap().certificates;
    let found: Vec<_> = certificates.into_iter().map(|certificate| certificate.der).collect();
    assert_eq!(found, [der(&next, "CERTIFICATE"), der(IDP_PEM, "CERTIFICATE")]);
}

#[test]
fn the_provider_may_want_signed_requests() {
    for (value, expected) in [("true", true), ("1", true), ("false", false)] {
        let xml =
            metadata().before("protocolSupport", &format!("WantAuthnRequestsSigned='{value}' "));
        assert_eq!(read(&xml).unwrap().wants_signed_requests, expected);
    }
}

#[test]
fn an_error_names_the_missing_part_or_the_limit() {
    let xml = metadata();
    let descriptor = xml.element("IDPSSODescriptor");
    let many: String = (0..17)
        .map(|_| key("", &pem(KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256))))
        .collect();
    for (xml, expected) in [
        ("{}".into(), "must have well-formed XML"),
        (xml.before("<EntityDescriptor", "<!DOCTYPE a>"), "DOCTYPE"),
        (xml.clone() + &" ".repeat(MAX_DOCUMENT_BYTES), "at most 524288 bytes"),
        (xml.with(descriptor, ""), "exactly one IDPSSODescriptor"),
        (xml.before(descriptor, descriptor), "exactly one IDPSSODescriptor"),
        (xml.with("SAML:2.0:metadata", "other"), "exactly one IDPSSODescriptor"),
        (xml.with("entityID", "other"), "an entityID"),
        (xml.replace("EntityDescriptor", "Other"), "an EntityDescriptor"),
        (xml.with("idp.test", &"a".repeat(1024)), "1024 bytes in the entityID"),
        (xml.replace("HTTP-", "SOAP-"), "HTTP-Redirect or HTTP-POST"),
        (xml.with("https://idp.test/sso", "javascript:a"), "an HTTPS URL"),
        (xml.with("/sso", &"/".repeat(2048)), "2048 bytes in the Location"),
        (with_keys(""), "must have a signing certificate"),
        (xml.with(&certificate(IDP_PEM), "AAAA"), "an X.509 certificate"),
        (xml.with(&certificate(IDP_PEM), &"AAAA".repeat(3000)), "8192 bytes in a certificate"),
        (with_keys(&many), "at most 16 signing certificates"),
    ] {
        let error = read(&xml).unwrap_err();
        assert!(error.contains(expected), "{expected}: {error}");
    }
}
