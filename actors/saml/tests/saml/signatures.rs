//! The reasons `signature` and `algorithm`.

use janua_saml::Reason::{Algorithm, Signature, Structure};
use janua_saml::Validation;
use rcgen::{
    KeyPair, PKCS_ECDSA_P256_SHA256, PKCS_ECDSA_P384_SHA384, PKCS_ECDSA_P521_SHA512,
    PKCS_RSA_SHA256, RsaKeySize,
};

use crate::connection::{IDP, IDP_PEM, SP_PEM, trusting, validation};
use crate::provider::{
    ASSERTION, Edit, accepted, pem, prepared, rejected, response, sign, signature, signed, validate,
};

const EXCLUSIVE: &str = "http://www.w3.org/2001/10/xml-exc-c14n#";
const INCLUSIVE: &str = "http://www.w3.org/TR/2001/REC-xml-c14n-20010315";
const ENVELOPED: &str = "http://www.w3.org/2000/09/xmldsig#enveloped-signature";

/// A response whose assertion is signed after a change of the signature's template.
fn signed_with(old: &str, new: &str) -> String {
    response(&sign(&prepared(ASSERTION).with(old, new), IDP_PEM))
}

fn transform(algorithm: &str) -> String {
    format!(r#"<ds:Transform Algorithm="{algorithm}"/>"#)
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_response_the_assertion_or_both_are_signed() {
    let assertion = accepted(&response(&signed(ASSERTION)));
    assert_eq!(accepted(&signed(&response(ASSERTION))), assertion);
    assert_eq!(accepted(&signed(&response(&signed(ASSERTION)))), assertion);
    assert!(!rejected(&response(ASSERTION), Signature, "no Signature").suggests_new_key);
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_change_breaks_the_signature() {
    let assertion = response(&signed(ASSERTION));
    rejected(&assertion.with("ada@", "mallory@"), Signature, "a changed Assertion");
    rejected(&signed(&response(ASSERTION)).with("ada@", "mallory@"), Signature, "changed Response");
    rejected(&assertion.without("ds:SignatureValue"), Signature, "");
    rejected(&response(&prepared(ASSERTION)), Signature, "");
}

#[test]
#[ignore = "needs xmlsec1"]
fn every_signature_must_verify() {
    let foreign = |xml: &str| sign(&prepared(xml), SP_PEM);
    rejected(&signed(&response(&foreign(ASSERTION))), Signature, "");
    rejected(&foreign(&response(&signed(ASSERTION))), Signature, "");
    let second = signed(ASSERTION).before("<saml:Subject>", &signature("_assertion"));
    rejected(&response(&second), Signature, "another Signature");
}

#[test]
#[ignore = "needs xmlsec1"]
fn each_trusted_certificate_verifies_with_or_without_key_info() {
    let idp = trusting(&[SP_PEM, IDP_PEM]);
    for key in [SP_PEM, IDP_PEM] {
        let xml = response(&sign(&prepared(ASSERTION), key));
        for xml in [&xml, &xml.without("ds:KeyInfo")] {
            validate(Validation { idp: &idp, ..validation() }, xml).unwrap();
        }
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_fourth_certificate_is_tried_only_if_key_info_names_it() {
    let [a, b] = [(); 2].map(|()| pem(KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)));
    let idp = trusting(&[&a, &b, SP_PEM, IDP_PEM]);
    let is_valid = |xml: &str| validate(Validation { idp: &idp, ..validation() }, xml).is_ok();
    let xml = response(&signed(ASSERTION));
    assert!(is_valid(&xml));
    assert!(!is_valid(&xml.without("ds:KeyInfo")));
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_unknown_key_is_reported_with_both_fingerprints() {
    let failure = rejected(&response(&sign(&prepared(ASSERTION), SP_PEM)), Signature, "");
    assert!(failure.suggests_new_key);
    for certificate in [&IDP.certificates[0], &trusting(&[SP_PEM]).certificates[0]] {
        assert!(failure.message.contains(&certificate.fingerprint()), "{failure}");
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_signature_has_one_reference_to_the_id_of_its_parent() {
    let whole = sign(&prepared(&response(ASSERTION)).with("#_response", ""), IDP_PEM);
    rejected(&whole, Signature, "a Reference to #_response, received none");
    let file = response(&signed(ASSERTION)).with("#_assertion", "Cargo.toml");
    rejected(&file, Signature, "received Cargo.toml");
    let reference = signature("_assertion").element("ds:Reference").to_owned();
    rejected(&signed_with(&reference, &reference.repeat(2)), Signature, "one Reference");
}

#[test]
#[ignore = "needs xmlsec1"]
fn rsa_and_ecdsa_work_with_each_strong_hash() {
    let keys = [
        ("rsa", KeyPair::generate_rsa_for(&PKCS_RSA_SHA256, RsaKeySize::_4096)),
        ("ecdsa", KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)),
        ("ecdsa", KeyPair::generate_for(&PKCS_ECDSA_P384_SHA384)),
        ("ecdsa", KeyPair::generate_for(&PKCS_ECDSA_P521_SHA512)),
    ];
    for (family, key) in keys {
        let key = pem(key);
        let idp = trusting(&[IDP_PEM, &key]);
        for (standard, hash) in [("xmlenc", 256), ("xmldsig-more", 384), ("xmlenc", 512)] {
            let template = prepared(ASSERTION)
                .with("rsa-sha256", &format!("{family}-sha{hash}"))
                .with("xmlenc#sha256", &format!("{standard}#sha{hash}"));
            let xml = response(&sign(&template, &key));
            validate(Validation { idp: &idp, ..validation() }, &xml).unwrap();
        }
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn weak_hashes_are_rejected() {
    let method = signed_with("2001/04/xmldsig-more#rsa-sha256", "2000/09/xmldsig#rsa-sha1");
    rejected(&method, Algorithm, "received http://www.w3.org/2000/09/xmldsig#rsa-sha1");
    rejected(&signed_with("rsa-sha256", "rsa-sha224"), Algorithm, "rsa-sha224");
    let digest = signed_with("2001/04/xmlenc#sha256", "2000/09/xmldsig#sha1");
    rejected(&digest, Algorithm, "received http://www.w3.org/2000/09/xmldsig#sha1");
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_trusted_rsa_key_of_1024_bits_is_rejected() {
    let weak = include_str!("keys/weak.pem");
    let idp = trusting(&[IDP_PEM, weak]);
    let xml = response(&sign(&prepared(ASSERTION), weak));
    let failure = validate(Validation { idp: &idp, ..validation() }, &xml).unwrap_err();
    let message = "Expected an RSA key of at least 2048 bits, received 1024 bits";
    assert_eq!((failure.reason, &*failure.message), (Algorithm, message));
}

#[test]
#[ignore = "needs xmlsec1"]
fn only_exclusive_canonicalization_is_permitted() {
    let template = prepared(ASSERTION).replace(EXCLUSIVE, &format!("{EXCLUSIVE}WithComments"));
    accepted(&response(&sign(&template, IDP_PEM)));
    rejected(&signed_with(EXCLUSIVE, INCLUSIVE), Algorithm, INCLUSIVE);
    rejected(&signed_with(&transform(EXCLUSIVE), &transform(INCLUSIVE)), Algorithm, INCLUSIVE);
    // Without a transform for it, canonicalization is inclusive.
    rejected(&signed_with(&transform(EXCLUSIVE), ""), Algorithm, "transforms");
    let original = response(&signed(ASSERTION));
    let exclusive = transform(EXCLUSIVE);
    for hidden in [
        exclusive.with("ds:Transform", "ds:Other"),
        format!("</ds:Transforms><ds:Transforms>{exclusive}"),
    ] {
        rejected(&original.with(&exclusive, &hidden), Algorithm, "transforms");
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn other_transforms_are_rejected() {
    let xpath = r#"<ds:Transform Algorithm="http://www.w3.org/TR/1999/REC-xpath-19991116">
        <ds:XPath>not(ancestor-or-self::ds:Signature or ancestor-or-self::saml:NameID)</ds:XPath>
        </ds:Transform>"#;
    let xml = signed_with(&transform(ENVELOPED), xpath);
    rejected(&xml.with("ada@", "mallory@"), Algorithm, "REC-xpath");
    let xslt = transform("http://www.w3.org/TR/1999/REC-xslt-19991116");
    rejected(
        &response(&signed(ASSERTION)).before("</ds:Transforms>", &xslt),
        Algorithm,
        "REC-xslt",
    );
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_list_of_inclusive_namespaces_is_limited() {
    let with_list = |list: &str| {
        let child = format!(r#"<InclusiveNamespaces xmlns="{EXCLUSIVE}" PrefixList="{list}"/>"#);
        let exclusive = transform(EXCLUSIVE);
        signed_with(&exclusive, &exclusive.with("/>", &format!(">{child}</ds:Transform>")))
    };
    accepted(&with_list("#default saml ds xs xsi"));
    rejected(&with_list(&"a ".repeat(17)), Structure, "at most 16 inclusive prefixes");
    rejected(&with_list(&"a".repeat(257)), Structure, "at most 256 bytes in a PrefixList");
}
