//! The management of SAML applications, and of the tenant's certificates.

use http::Request;
use serde_json::{Value, json};

use crate::support::{TestResponse, send};
use crate::test_server::{TestServer, bearing};

const CERTIFICATES: &str = "/tenant/saml/certificates";
const ACS: &str = "https://wiki.example.com/acs";

/// Private keys, each with its certificate.
const PAIR: &str = include_str!("../../actors/saml/tests/saml/keys/idp.pem");
const OTHER_PAIR: &str = include_str!("../../actors/saml/tests/saml/keys/sp.pem");
const WEAK_PAIR: &str = include_str!("../../actors/saml/tests/saml/keys/weak.pem");

fn certificate_of(pair: &str) -> &str {
    let rest = &pair[pair.find("-----BEGIN CERTIFICATE").unwrap()..];
    rest.split_inclusive("-----END CERTIFICATE-----\n").next().unwrap()
}

fn wiki() -> Value {
    let saml = json!({ "entityId": "urn:wiki", "acsUrls": [ACS] });
    json!({ "name": "Wiki", "clientId": "wiki", "saml": saml, "access": { "allow": null } })
}

async fn call(server: &TestServer, method: &str, path: &str, body: Value) -> TestResponse {
    server.send(bearing(Request::builder().method(method).uri(path), &server.operator), &body).await
}

async fn manage(server: &TestServer, method: &str, path: &str, body: Value) -> Value {
    let response = call(server, method, path, body).await;
    assert!(response.status < 300, "{path}: {}", response.json());
    response.json()["data"].take()
}

async fn read(server: &TestServer, path: &str) -> Value {
    server.get(path, &server.operator).await.json()["data"].take()
}

#[track_caller]
fn expect_invalid(response: &TestResponse, field: &str) {
    response.expect_error(400, "validation_error");
    assert_eq!(response.json()["error"]["details"][0]["field"], field);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_saml_client_shows_the_values_of_its_provider_and_a_change_keeps_omitted_fields() {
    let server = TestServer::new().await;
    let created = manage(&server, "POST", "/clients", wiki()).await;
    let saml = &created["saml"];
    let issuer = created["saml"]["idpEntityId"].as_str().unwrap();
    assert!(issuer.ends_with("/tenants/default") && created["secret"].is_null());
    assert_eq!(saml["idpMetadataUrl"], format!("{issuer}/saml/metadata"));
    assert_eq!(saml["idpSsoUrl"], format!("{issuer}/saml"));
    assert_eq!(saml["nameId"], "persistent");
    assert_eq!(created["requireVerifiedEmail"], true);
    assert_eq!(read(&server, "/clients").await["clients"][0], created);
    assert_eq!(manage(&server, "PATCH", "/clients/wiki", created.clone()).await, created);

    let change = json!({ "subject": "externalId", "saml": { "nameId": "email" } });
    let mut expected = saml.clone();
    expected["nameId"] = "email".into();
    assert_eq!(manage(&server, "PATCH", "/clients/wiki", change).await["saml"], expected);
    let removal = call(&server, "PATCH", "/clients/wiki", json!({ "saml": null })).await;
    expect_invalid(&removal, "saml");
    let other = json!({ "name": "Job", "clientId": "job", "grantTypes": [] });
    manage(&server, "POST", "/clients", other).await;
    expect_invalid(&call(&server, "PATCH", "/clients/job", json!({ "saml": saml })).await, "saml");
    let twin = json!({ "name": "Twin", "access": { "allow": null }, "saml": saml });
    call(&server, "POST", "/clients", twin).await.expect_error(409, "identifier_taken");

    for endpoint in ["token", "par", "device_authorization", "revoke", "introspect"] {
        let request = Request::post(format!("/tenants/default/oauth/{endpoint}"))
            .header("content-type", "application/x-www-form-urlencoded");
        let form = "client_id=wiki&grant_type=client_credentials&token=a";
        assert_eq!(send(&server.app, request, form).await.json()["error"], "invalid_client");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_or_foreign_field_is_named_and_creates_no_certificate() {
    let server = TestServer::new().await;
    let attribute = |value: &str| json!({ "name": "a", "value": value });
    for (name, value, rest) in [
        ("entityId", json!(""), ""),
        ("acsUrls", json!([]), ""),
        ("acsUrls", json!(vec![ACS; 21]), ""),
        ("acsUrls", json!(["http://wiki.example.com/"]), "[0]"),
        ("acsUrls", json!(["https://wiki.example.com/*"]), "[0]"),
        ("sloUrl", json!("app://logout"), ""),
        ("certificates", json!([PAIR]), "[0]"),
        ("requireSignedRequests", json!(true), ""),
        ("encryptionCertificate", json!(certificate_of(WEAK_PAIR)), ""),
        ("nameId", json!("kerberos"), ""),
        ("nameIdValue", json!("user.metadata.name"), ""),
        ("attributes", json!([attribute("1"), attribute("2")]), "[1].name"),
        ("attributes", json!([attribute("user.metadata.role")]), "[0].value"),
        ("defaultRelayState", json!("a".repeat(2049)), ""),
        ("metadataXml", json!("<a/>"), ""),
        ("signAssertions", json!(false), ""),
    ] {
        let mut body = wiki();
        body["saml"][name] = value;
        expect_invalid(
            &call(&server, "POST", "/clients", body).await,
            &format!("saml.{name}{rest}"),
        );
    }
    for (name, value, field) in [
        ("redirectUris", json!([ACS]), "redirectUris"),
        ("claims", json!([attribute("1")]), "claims"),
        ("secret", json!("a".repeat(32)), "secret"),
        ("sdk", json!({ "origin": "https://wiki.example.com" }), "saml"),
    ] {
        let mut body = wiki();
        body[name] = value;
        expect_invalid(&call(&server, "POST", "/clients", body).await, field);
    }
    assert_eq!(read(&server, CERTIFICATES).await["certificates"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_document_creates_a_client_from_metadata_and_its_dry_run_stores_no_certificate() {
    let server = TestServer::new().await;
    let xml = format!(
        r#"<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="urn:wiki">
        <SPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol">
        <AssertionConsumerService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST" Location="{ACS}" index="0"/>
        </SPSSODescriptor></EntityDescriptor>"#
    );
    let saml = json!({ "metadataXml": xml, "sloUrl": ACS });
    let document = json!({ "clients": { "wiki": { "name": "Wiki", "access": { "allow": null }, "saml": saml } } });
    manage(&server, "PUT", "/tenant/configuration?dryRun=true", document.clone()).await;
    assert_eq!(read(&server, CERTIFICATES).await["certificates"], json!([]));
    manage(&server, "PUT", "/tenant/configuration", document.clone()).await;
    let again = manage(&server, "PUT", "/tenant/configuration", document).await;
    assert_eq!(again["changes"], json!([]));
    let saml = read(&server, "/clients/wiki").await["saml"].take();
    let fields = ["entityId", "acsUrls", "sloUrl", "metadataXml"].map(|name| &saml[name]);
    assert_eq!(json!(fields), json!(["urn:wiki", [ACS], ACS, null]));
    let listed = read(&server, CERTIFICATES).await;
    assert_eq!(saml["idpCertificate"], listed["certificates"][0]["certificate"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_activation_changes_the_certificate() {
    let server = TestServer::new().await;
    let pair =
        |key: &str, of: &str| json!({ "privateKey": key, "certificate": certificate_of(of) });
    for (body, field) in [
        (pair(PAIR, OTHER_PAIR), "certificate"),
        (pair(WEAK_PAIR, WEAK_PAIR), "privateKey"),
        (json!({ "certificate": certificate_of(PAIR) }), "privateKey"),
    ] {
        expect_invalid(&call(&server, "POST", CERTIFICATES, body).await, field);
    }
    let first = manage(&server, "POST", CERTIFICATES, pair(PAIR, PAIR)).await;
    assert_eq!(manage(&server, "POST", CERTIFICATES, pair(PAIR, PAIR)).await, first);
    manage(&server, "POST", "/clients", wiki()).await;
    let second = manage(&server, "POST", CERTIFICATES, json!({})).await;
    manage(&server, "POST", "/tenant/signing-keys/rotate", json!({})).await;
    let pinned = async || read(&server, "/clients/wiki").await["saml"]["idpCertificate"].take();
    assert_eq!(pinned().await, certificate_of(PAIR));

    let [old, new] =
        [&first, &second].map(|it| format!("{CERTIFICATES}/{}", it["id"].as_str().unwrap()));
    call(&server, "DELETE", &old, json!({})).await.expect_error(409, "deletion_not_allowed");
    let active = manage(&server, "POST", &format!("{new}/activate"), json!({})).await;
    manage(&server, "DELETE", &old, json!({})).await;
    assert_eq!(pinned().await, second["certificate"]);
    assert_eq!(read(&server, CERTIFICATES).await["certificates"], json!([active]));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_force_changes_the_issuer_of_a_tenant_with_saml_clients() {
    let server = TestServer::new().await;
    let path = "/admin/tenants/default";
    manage(&server, "POST", "/clients", wiki()).await;
    for change in [
        json!({ "issuerPath": "/realms/acme" }),
        json!({ "issuerPath": null }),
        json!({ "publicUrl": "https://id.acme.example" }),
        json!({ "publicUrl": null }),
    ] {
        let refused = call(&server, "PATCH", path, change.clone()).await;
        refused.expect_error(409, "domain_in_use");
        assert_eq!(refused.json()["error"]["details"][2]["field"], "samlClients");
        let mut forced = change.clone();
        forced["force"] = true.into();
        manage(&server, "PATCH", path, forced).await;
        manage(&server, "PATCH", path, change).await;
    }
    manage(&server, "DELETE", "/clients/wiki", json!({})).await;
    manage(&server, "PATCH", path, json!({ "issuerPath": "/realms/acme" })).await;
}
