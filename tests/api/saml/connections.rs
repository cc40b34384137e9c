//! Connections, and the metadata of both sides.

use janua_tests::Node;
use janua_tests::customers::Customer;
use janua_tests::issuer::Issuer;
use janua_tests::response::{has_exactly, unix_seconds};
use janua_tests::saml::{APPLICATION, Connection, Provider, attribute};
use reqwest::Method;
use serde_json::{Value, json};

use super::{ALICE, Scene, each, expect_invalid_field};

/// Reads the public metadata of a connection, and returns its certificate.
async fn published_certificate(node: &Node, connection: &Connection) -> String {
    let metadata = node.api.get(&connection.path_of("spMetadataUrl")).await.expect_http(200);
    assert!(metadata.header("content-type").starts_with("application/samlmetadata+xml"));
    let xml = &metadata.text;
    assert_eq!(attribute(xml, "entityID"), connection.text("spEntityId"));
    assert_eq!(attribute(xml, "Location"), connection.text("acsUrl"));
    assert_eq!(attribute(xml, "Binding"), "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST");
    assert_eq!(xml.contains(r#"use="signing""#), xml.contains(r#"use="encryption""#), "{xml}");
    xml.split("X509Certificate>").nth(1).expect("a certificate").to_owned()
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_disabled_connection_publishes_its_values_before_it_has_metadata() {
    let Scene { node, acme, provider, connection } = Scene::start().await;
    let draft = acme.connect_saml(json!({ "enabled": false })).await;
    let tenant = node.operator(Method::GET, "/admin/tenants/default", None).await.text_of("id");
    let entity_id = format!("http://localhost:3000/auth/saml/{tenant}/{}", draft.text("id"));
    for (name, value) in [
        ("type", json!("saml")),
        ("spEntityId", json!(entity_id)),
        ("acsUrl", json!(format!("{entity_id}/acs"))),
        ("spMetadataUrl", json!(format!("{entity_id}/metadata"))),
        ("idpEntityId", Value::Null),
        ("ssoUrl", Value::Null),
        ("certificates", json!([])),
        ("warnings", json!([])),
        ("lastFailure", Value::Null),
    ] {
        assert_eq!(draft.0.get(name), Some(&value), "{name}");
    }
    let certificate = published_certificate(&node, &draft).await;
    assert_ne!(certificate, published_certificate(&node, &connection).await);
    let login = format!("/auth/sso/{}?redirect_uri={APPLICATION}", draft.text("id"));
    assert_eq!(node.api.get(&login).await.status, 404);

    let enabled = acme.send(Method::PATCH, &draft.path(), json!({ "enabled": true })).await;
    enabled.expect_error(400, "validation_error");
    let complete = json!({ "enabled": true, "metadataXml": provider.metadata() });
    acme.send(Method::PATCH, &draft.path(), complete).await.expect_ok(200);
    assert_eq!(node.api.get(&login).await.status, 302);
    assert_eq!(published_certificate(&node, &draft).await, certificate);

    acme.send(Method::DELETE, &draft.path(), Value::Null).await.expect_ok(200);
    assert_eq!(node.api.get(&draft.path_of("spMetadataUrl")).await.status, 404);
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_connection_shows_the_values_of_its_only_source_of_metadata() {
    let scene = Scene::start().await;
    let provider = &scene.provider;
    let shown = scene.shown().await;
    assert_eq!(shown, scene.connection.0);
    assert_eq!(shown["metadataUrl"], provider.metadata_url());
    assert_eq!(shown["idpEntityId"], provider.entity_id());
    assert_eq!(shown["ssoUrl"], provider.sso_url());
    assert_eq!(each(&shown["certificates"], "fingerprint"), [provider.key.fingerprint()]);
    let certificate = &shown["certificates"][0];
    has_exactly(certificate, &["fingerprint", "expiresAt"]);
    assert_eq!(unix_seconds(&certificate["expiresAt"]), provider.key.expires_at.unix_timestamp());

    let pasted = scene.change(json!({ "metadataXml": provider.metadata() })).await;
    assert_eq!((&pasted["metadataUrl"], pasted.get("metadataXml")), (&Value::Null, None));
    let kept = scene.change(json!({ "jitProvisioning": false })).await;
    assert_eq!(kept["certificates"], shown["certificates"]);
    let linked = scene.change(json!({ "metadataUrl": provider.metadata_url() })).await;
    assert_eq!(linked["metadataUrl"], provider.metadata_url());
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn an_unusable_connection_is_rejected_with_the_field() {
    let scene = Scene::start().await;
    let acme = &scene.acme;
    let provider = &scene.provider;
    let create = async |mut fields: Value| {
        fields["type"] = "saml".into();
        acme.send(Method::POST, "/connections", fields).await
    };
    let xml = provider.metadata();
    let url = provider.metadata_url();
    let descriptor = &xml[xml.find("<IDPSSO").unwrap()..xml.find("</EntityDescriptor>").unwrap()];
    for unusable in [
        "no XML".into(),
        format!("<!DOCTYPE EntityDescriptor>{xml}"),
        format!("{xml}{}", " ".repeat(512 * 1024)),
        xml.replace(descriptor, ""),
        xml.replace(descriptor, &descriptor.repeat(2)),
        xml.replace("HTTP-Redirect", "SOAP"),
        xml.replace("signing", "encryption"),
        xml.replace(&provider.sso_url(), "javascript:alert(1)"),
    ] {
        expect_invalid_field(create(json!({ "metadataXml": unusable })).await, "metadataXml");
        provider.publish(Some(unusable));
        expect_invalid_field(scene.try_change(json!({ "metadataUrl": url })).await, "metadataUrl");
    }
    provider.publish(Some(xml.clone()));
    for (fields, field) in [
        (json!({ "metadataUrl": "http://127.0.0.1:1" }), "metadataUrl"),
        (json!({ "metadataUrl": "file:///etc/passwd" }), "metadataUrl"),
        (json!({ "metadataXml": xml, "issuer": "https://id.example" }), "issuer"),
        (json!({ "metadataXml": xml, "clientId": "janua" }), "clientId"),
        (json!({ "metadataXml": xml, "groupsClaim": "teams" }), "groupsClaim"),
        (json!({ "metadataXml": xml, "defaultRole": "viewer" }), "defaultRole"),
    ] {
        expect_invalid_field(create(fields.clone()).await, field);
        expect_invalid_field(scene.try_change(fields).await, field);
    }
    create(json!({})).await.expect_error(400, "validation_error");
    let both = json!({ "metadataUrl": url, "metadataXml": xml });
    create(both.clone()).await.expect_error(400, "validation_error");
    scene.try_change(both).await.expect_error(400, "validation_error");
    assert_eq!(scene.shown().await, scene.connection.0);

    let oidc = acme.connect(&Issuer::start().await, json!({})).await.text_of("id");
    let path = format!("/connections/{oidc}");
    let changed = acme.send(Method::PATCH, &path, json!({ "metadataXml": xml })).await;
    expect_invalid_field(changed, "metadataXml");
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn large_metadata_with_unknown_and_outdated_parts_is_accepted() {
    let scene = Scene::start().await;
    let unknown = format!(
        r#" validUntil="2001-01-01T00:00:00Z">
        <Signature xmlns="http://www.w3.org/2000/09/xmldsig#"><SignatureValue/></Signature>
        <RoleDescriptor>{}</RoleDescriptor><Unknown/><IDPSSODescriptor"#,
        "a".repeat(500 * 1024)
    );
    let xml = scene.provider.metadata();
    let (start, rest) = xml.split_once("<IDPSSODescriptor").unwrap();
    let xml = format!("\u{feff}{}{unknown}{rest}", start.trim_end().trim_end_matches('>'));
    scene.provider.publish(Some(xml.clone()));
    let url = scene.provider.metadata_url();
    for source in [json!({ "metadataXml": xml }), json!({ "metadataUrl": url })] {
        scene.change(source).await;
        scene.sign_in(scene.assertion(ALICE)).await.unwrap();
    }
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_provider_needs_a_public_address_and_https_by_default() {
    let node = Node::start().await;
    let provider = Provider::start().await;
    let acme = Customer::create(&node, "acme").await;
    for (field, value) in
        [("metadataUrl", provider.metadata_url()), ("metadataXml", provider.metadata())]
    {
        let body = json!({ "type": "saml", field: value });
        expect_invalid_field(acme.send(Method::POST, "/connections", body).await, field);
    }
    assert_eq!(provider.metadata_reads(), 0);
    let xml = provider.metadata().replace(&provider.sso_url(), "https://idp.example/sso");
    acme.connect_saml(json!({ "metadataXml": xml })).await;
}
