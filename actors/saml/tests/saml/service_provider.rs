//! The key, the metadata and the requests of the service provider.

use std::io::read_to_string;

use aws_lc_rs::signature::{
    KeyPair as _, RSA_PKCS1_2048_8192_SHA256, RsaKeyPair, UnparsedPublicKey,
};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::read::DeflateDecoder;
use janua_saml::{AuthnRequest, IdentityProvider, KeyPair, ServiceProvider, Validation};
use url::Url;

use crate::connection::{IDP, NOW, SP, SP_KEY, validation};
use crate::provider::{ASSERTION, ENCRYPTION, encrypt, response, signed, validate};

const REQUEST: AuthnRequest<'static> =
    AuthnRequest { id: "_request", relay_state: "a/b", forces_login: false, now: NOW };

pub fn parameter(url: &str, name: &str) -> Option<String> {
    let url = Url::parse(url).expect("a URL");
    url.query_pairs().find(|(key, _)| key == name).map(|(_, value)| value.into())
}

fn request_xml(url: &str) -> String {
    let bytes = STANDARD.decode(parameter(url, "SAMLRequest").expect("a request")).expect("Base64");
    read_to_string(DeflateDecoder::new(&bytes[..])).expect("DEFLATE")
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_certificate_in_the_metadata_encrypts_for_the_generated_key() {
    let key = KeyPair::generate(NOW).unwrap();
    let metadata = ServiceProvider { entity_ids: &["urn:a&b"], ..SP }.metadata(&key.certificate);
    let document = uppsala::parse(&metadata).unwrap();
    let first = |name| document.get_elements_by_tag_name(name)[0];
    assert_eq!(document.get_attribute(first("EntityDescriptor"), "entityID"), Some("urn:a&b"));
    let service = first("AssertionConsumerService");
    assert_eq!(document.get_attribute(service, "Location"), Some(SP.acs_urls[0]));
    assert!(document.get_attribute(service, "Binding").unwrap().ends_with(":HTTP-POST"));
    assert!(metadata.contains(r#"use="signing""#) && metadata.contains(r#"use="encryption""#));

    let certificate = document.text_content_deep(first("X509Certificate"));
    let pem = format!("-----BEGIN CERTIFICATE-----\n{certificate}\n-----END CERTIFICATE-----\n");
    let xml = response(&encrypt(&signed(ASSERTION), ENCRYPTION, "aes-256", &pem));
    validate(Validation { private_key: &key.private_key, ..validation() }, &xml).unwrap();
}

#[test]
fn a_request_keeps_the_query_and_restricts_nothing() {
    let idp = IdentityProvider { sso_url: "https://idp.test/sso?a=1&b=%2f".into(), ..IDP.clone() };
    let url = SP.login_url(&[], &idp, &REQUEST).unwrap();
    assert!(url.starts_with("https://idp.test/sso?a=1&b=%2f&SAMLRequest="), "{url}");
    assert!(url.ends_with("&RelayState=a%2Fb"), "{url}");
    let expected = concat!(
        r#"<samlp:AuthnRequest xmlns:samlp="urn:oasis:names:tc:SAML:2.0:protocol" "#,
        r#"xmlns:saml="urn:oasis:names:tc:SAML:2.0:assertion" ID="_request" Version="2.0" "#,
        r#"IssueInstant="2026-03-01T12:00:00Z" Destination="https://idp.test/sso?a=1&amp;b=%2f" "#,
        r#"ProtocolBinding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST" "#,
        r#"AssertionConsumerServiceURL="https://sp.test/saml/acs">"#,
        r#"<saml:Issuer>https://sp.test/saml</saml:Issuer>"#,
        r#"<samlp:NameIDPolicy AllowCreate="true"/></samlp:AuthnRequest>"#,
    );
    assert_eq!(request_xml(&url), expected);
}

#[test]
fn a_request_can_force_a_login() {
    let url = SP.login_url(&[], &IDP, &AuthnRequest { forces_login: true, ..REQUEST }).unwrap();
    assert!(request_xml(&url).contains(r#" ForceAuthn="true" "#));
}

#[test]
fn the_signature_of_a_request_covers_only_the_parameters_of_saml() {
    let sso_url = "https://idp.test/sso?a=1".into();
    let idp = IdentityProvider { sso_url, wants_signed_requests: true, ..IDP.clone() };
    let url = SP.login_url(&SP_KEY, &idp, &REQUEST).unwrap();
    let algorithm = parameter(&url, "SigAlg").unwrap();
    assert_eq!(algorithm, "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256");
    let covered = &url[url.find("SAMLRequest=").unwrap()..url.find("&Signature=").unwrap()];
    let signature = STANDARD.decode(parameter(&url, "Signature").unwrap()).unwrap();
    let key = RsaKeyPair::from_pkcs8(&SP_KEY).unwrap();
    let public = UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, key.public_key());
    public.verify(covered.as_bytes(), &signature).unwrap();
}
