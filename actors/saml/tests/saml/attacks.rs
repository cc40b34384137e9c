//! Published attacks. The attacker has a signed response for Ada, and wants to be Mallory.
//!
//! The variants of signature wrapping have the numbers of SAML Raider, after Somorovsky et al.,
//! "On Breaking SAML: Be Whoever You Want to Be" (2012).

use janua_saml::Reason::{Algorithm, Audience, Decryption, Issuer, Signature, Structure};
use rcgen::{KeyPair, PKCS_RSA_SHA256};

use crate::connection::{IDP_PEM, SP_PEM};
use crate::provider::{
    ASSERTION, Edit, accepted, encrypted, pem, prepared, rejected, response, sign, signature,
    signed,
};

fn forged() -> String {
    ASSERTION.with("ada@", "mallory@").with("_assertion", "_forged")
}

fn within(name: &str, content: &str) -> String {
    format!("<{name}>{content}</{name}>")
}

#[test]
#[ignore = "needs xmlsec1"]
fn wrapping_1_and_2_of_a_signed_response_is_rejected() {
    let original = signed(&response(ASSERTION));
    let signature = original.element("ds:Signature");
    let covered = original.without("ds:Signature");
    let outer = response(&forged()).with("_response", "_outer");
    for moved in [signature.before("</ds:Signature>", &covered), format!("{covered}{signature}")] {
        rejected(&outer.before("<samlp:Status>", &moved), Structure, "received 2");
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn wrapping_3_to_8_of_a_signed_assertion_is_rejected_also_when_encrypted() {
    let original = signed(ASSERTION);
    let signature = original.element("ds:Signature");
    let covered = original.without("ds:Signature");
    for forged in [forged(), forged().with("_forged", "_assertion")] {
        let with_signature = |inner: &str| {
            forged.before("<saml:Subject>", &signature.before("</ds:Signature>", inner))
        };
        for content in [
            format!("{forged}{original}"),
            forged.before("</saml:Assertion>", &original),
            with_signature("") + &covered,
            with_signature(&covered),
            within("Extensions", &original) + &forged,
            with_signature(&within("ds:Object", &covered)),
            format!("{original}{forged}"),
        ] {
            rejected(&response(&content), Structure, "");
            rejected(&response(&encrypted(&content)), Decryption, "");
        }
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_encrypted_assertion_beside_a_signed_one_is_rejected() {
    let content = signed(ASSERTION) + &encrypted(&forged());
    rejected(&response(&content), Structure, "received 2");
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_signed_response_without_an_assertion_covers_no_other_response() {
    let empty = signed(&response(""));
    let outer = response(&forged()).with("_response", "_outer");
    let nested = outer.before("<samlp:Status>", &within("samlp:Extensions", &empty));
    rejected(&nested, Signature, "another Signature");

    let signature = empty.element("ds:Signature");
    let moved = nested.without("ds:Signature").before("<samlp:Extensions>", signature);
    rejected(&moved, Signature, "a Reference to #_outer, received #_response");
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_id_in_the_form_of_an_xpointer_covers_no_other_element() {
    let pointer = "xpointer(id('_other'))";
    let content = r#"<samlp:Extensions ID="_other"/>"#.to_owned() + &signature(pointer);
    let template =
        response(&forged()).with("_response", pointer).before("<samlp:Status>", &content);
    rejected(&sign(&template, IDP_PEM), Signature, "");
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_assertion_in_the_uncovered_part_of_a_signature_is_rejected() {
    let object = within("ds:Object", &forged());
    rejected(&signed(&response("")).before("</ds:Signature>", &object), Structure, "in Object");
}

#[test]
#[ignore = "needs xmlsec1"]
fn elements_in_the_uncovered_part_of_a_signature_are_not_read() {
    let attribute = r#"<saml:AttributeStatement><saml:Attribute Name="email">
        <saml:AttributeValue>mallory@example.com</saml:AttributeValue>
        </saml:Attribute></saml:AttributeStatement>"#;
    let object = within("ds:Object", &format!("{}{attribute}", forged().element("saml:Subject")));
    let original = response(&signed(ASSERTION));
    assert_eq!(accepted(&original.before("</ds:Signature>", &object)), accepted(&original));
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_name_id_cannot_be_split() {
    let original = response(&signed(&ASSERTION.with("example.com", "example.com.evil.test")));
    let split = original.with(".evil.test", "<![CDATA[.evil]]>&#46;test");
    assert_eq!(accepted(&split).profile.subject, "ada@example.com.evil.test");
    rejected(&original.before(".evil.test", "<!---->"), Structure, "no comment");
    rejected(&original.with(".evil.test", "<?x .evil.test?>"), Structure, "no processing");
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_comment_in_a_digest_is_rejected() {
    let original = response(&signed(ASSERTION));
    rejected(&original.with("<ds:DigestValue>", "<ds:DigestValue><!--AAAA-->"), Structure, "AAAA");
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_key_in_key_info_is_not_trusted() {
    let foreign = pem(KeyPair::generate_for(&PKCS_RSA_SHA256));
    for key_info in ["<ds:X509Data/>", "<ds:KeyValue/>"] {
        let template = prepared(&forged()).with("<ds:X509Data/>", key_info);
        assert!(rejected(&response(&sign(&template, &foreign)), Signature, "").suggests_new_key);
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_public_key_is_no_secret_of_a_mac() {
    let xml = response(&signed(ASSERTION)).with("rsa-sha256", "hmac-sha256");
    rejected(&xml, Algorithm, "received http://www.w3.org/2001/04/xmldsig-more#hmac-sha256");
}

#[test]
#[ignore = "needs xmlsec1"]
fn entities_are_rejected() {
    let original = response(&signed(ASSERTION));
    let laughs: String =
        (0..9).map(|n| format!("<!ENTITY e{n} '{}'>", format!("&e{};", n + 1).repeat(9))).collect();
    for declarations in [
        "<!ENTITY e0 'ada'>",
        "<!ENTITY e0 SYSTEM 'file:///etc/passwd'>",
        &(laughs + "<!ENTITY e9 'a'>"),
    ] {
        let xml = format!("<!DOCTYPE Response [{declarations}]>{}", original.with("ada@", "&e0;@"));
        rejected(&xml, Structure, "DOCTYPE");
    }
    rejected(&format!("<!DOCTYPE Response>{original}"), Structure, "DOCTYPE");
    rejected(&original.with("ada@", "&e0;@"), Structure, "well-formed");
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_known_name_in_another_namespace_has_no_meaning() {
    let original = response(&signed(ASSERTION));
    let rebind = |xml: &str| xml.replace("urn:oasis:names:tc:SAML:2.0:assertion", "urn:evil");
    rejected(&response(&signed(&rebind(ASSERTION))), Structure, "urn:evil");
    rejected(&original.before("<samlp:Status>", &rebind(&forged())), Structure, "received 2");
    rejected(&original.with("SAML:2.0:protocol", "SAML:1.0:protocol"), Structure, "SAML:1.0");
    rejected(&original.with("xmldsig#\">", "evil#\">"), Signature, "no Signature");
    rejected(
        &original.with("<saml:NameID", r#"<saml:NameID xmlns:saml="urn:evil""#),
        Signature,
        "",
    );

    let decoy = r#"<saml:NameID xmlns:saml="urn:evil">mallory@example.com</saml:NameID>"#;
    let xml = response(&signed(&ASSERTION.before("<saml:NameID>", decoy)));
    assert_eq!(accepted(&xml).profile.subject, "ada@example.com");
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_attribute_with_a_prefix_replaces_no_other() {
    let original = response(&signed(ASSERTION));
    let decoy = original.before("Destination=", r#"samlp:Destination="https://evil.test" "#);
    assert_eq!(accepted(&decoy), accepted(&original));

    let weak = r#"ds:Algorithm="http://www.w3.org/2000/09/xmldsig#rsa-sha1" "#;
    let xml = original.with("<ds:SignatureMethod ", &format!("<ds:SignatureMethod {weak}"));
    rejected(&xml, Signature, "received ds:Algorithm");
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_second_signed_info_is_rejected() {
    let original = response(&signed(ASSERTION));
    let xml = original.before("<ds:SignatureValue>", original.element("ds:SignedInfo"));
    rejected(&xml, Signature, "one SignedInfo, received 2");
}

/// Some libraries digest an empty text if canonicalization fails, as it does for a relative URI.
#[test]
#[ignore = "needs xmlsec1"]
fn a_relative_namespace_does_not_void_the_digest() {
    let xml =
        response(&signed(ASSERTION)).with("<saml:Subject>", r#"<saml:Subject xmlns:a="1" a:b="">"#);
    rejected(&xml.with("ada@", "mallory@"), Signature, "a changed Assertion");
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_provider_of_another_organization_is_rejected() {
    rejected(&response(&sign(&prepared(&forged()), SP_PEM)), Signature, "with the certificate");
    // Some products have one key for several customers, or one issuer for several applications.
    let other_customer = ASSERTION.with("https://idp.test", "https://idp.test/other");
    rejected(&response(&signed(&other_customer)), Issuer, "https://idp.test/other");
    let other_connection = ASSERTION.with("saml</saml:Audience>", "saml/other</saml:Audience>");
    rejected(&response(&signed(&other_connection)), Audience, "https://sp.test/saml/other");
}
