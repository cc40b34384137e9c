//! Responses in the forms that the products' documentation and public bug reports show.

use janua_saml::{IdentityProvider, Validation};

use crate::connection::{IDP, IDP_PEM, validation};
use crate::provider::{Edit, encrypted, sign, validate};

#[track_caller]
fn expect_ada(response: &str, entity_id: &str, subject: &str) {
    let idp = IdentityProvider { entity_id: entity_id.into(), ..IDP.clone() };
    let result = validate(Validation { idp: &idp, ..validation() }, response);
    let profile = result.expect("a valid response").profile;
    assert_eq!(profile.subject, subject);
    assert_eq!(profile.email.expect("an address").as_str(), "ada@example.com");
    assert_eq!(profile.first_name.as_deref(), Some("Ada"));
    assert_eq!(profile.last_name.as_deref(), Some("Lovelace"));
    assert_eq!(profile.groups, ["staff", "admins"]);
}

#[test]
#[ignore = "needs xmlsec1"]
fn entra_id_signs_the_assertion_and_uses_default_namespaces() {
    let response = sign(include_str!("documents/entra.xml"), IDP_PEM);
    let issuer = "https://sts.windows.net/aaaabbbb-0000-cccc-1111-dddd2222eeee/";
    expect_ada(&response, issuer, "Kq7Zr1X0pxe4+n59d573Sep=");
}

#[test]
#[ignore = "needs xmlsec1"]
fn okta_signs_both_elements_with_inclusive_namespaces() {
    let response = sign(include_str!("documents/okta.xml"), IDP_PEM);
    expect_ada(&response, "http://www.okta.com/exk1a2b3c4d5e6f7g8h9", "ada@example.com");
}

#[test]
#[ignore = "needs xmlsec1"]
fn google_workspace_sends_the_address_only_as_name_id() {
    let response = sign(include_str!("documents/google.xml"), IDP_PEM);
    let issuer = "https://accounts.google.com/o/saml2?idpid=C01abc234";
    expect_ada(&response, issuer, "ada@example.com");
}

#[test]
#[ignore = "needs xmlsec1"]
fn adfs_encrypts_its_signed_assertion() {
    let response = sign(include_str!("documents/adfs.xml"), IDP_PEM);
    let issuer = "http://adfs.example.com/adfs/services/trust";
    expect_ada(&response, issuer, r"EXAMPLE\Ada");

    let assertion = response.element("Assertion");
    let envelope = encrypted(assertion)
        .with(
            "<saml:EncryptedAssertion",
            r#"<EncryptedAssertion xmlns="urn:oasis:names:tc:SAML:2.0:assertion""#,
        )
        .with("</saml:EncryptedAssertion", "</EncryptedAssertion")
        .before(
            "</e:EncryptionMethod>",
            r#"<DigestMethod Algorithm="http://www.w3.org/2000/09/xmldsig#sha1"/>"#,
        );
    expect_ada(&response.with(assertion, &envelope), issuer, r"EXAMPLE\Ada");
}

#[test]
#[ignore = "needs xmlsec1"]
fn keycloak_repeats_attributes_and_encrypts_without_declaring_the_prefix() {
    let template = include_str!("documents/keycloak.xml");
    let issuer = "https://keycloak.example.com/realms/example";
    let subject = "G-4f8d2a61-b7c3-49e5-8a10-d6e93c5b7f24";
    // Java writes the line breaks of Base64 with a carriage return.
    let response = sign(template, IDP_PEM);
    let value = response.element("dsig:SignatureValue");
    expect_ada(&response.with(value, &value.replace('\n', "&#13;\n")), issuer, subject);

    let assertion = template.element("saml:Assertion");
    let envelope = encrypted(assertion).replace('\n', "&#13;\n");
    expect_ada(&sign(&template.with(assertion, &envelope), IDP_PEM), issuer, subject);
}
