//! A client follows the metadata of its application, and the response names the rest.

use super::*;

const FORMAT: &str = "urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress";
const PRINCIPAL: &str = "urn:oid:1.3.6.1.4.1.5923.1.1.1.6";
const MAIL: &str = "urn:oid:0.9.2342.19200300.100.1.3";

/// Returns metadata with three services for responses: two for POST, and one for artifacts.
fn metadata(content: &str) -> String {
    let service = |index, binding| {
        format!(
            "<AssertionConsumerService index='{index}' Location='{ACS}/{index}' \
             Binding='urn:oasis:names:tc:SAML:2.0:bindings:HTTP-{binding}'/>"
        )
    };
    let services = [service(1, "POST"), service(2, "POST"), service(3, "Artifact")].concat();
    format!(
        "<EntityDescriptor xmlns='urn:oasis:names:tc:SAML:2.0:metadata' entityID='{ENTITY}'>\
         <SPSSODescriptor>{content}{services}</SPSSODescriptor></EntityDescriptor>"
    )
}

fn requested(names: &[(&str, bool)]) -> String {
    let entry = |(name, is_required): &(&str, bool)| {
        format!("<RequestedAttribute Name='{name}' isRequired='{is_required}'/>")
    };
    let entries: String = names.iter().map(entry).collect();
    format!("<AttributeConsumingService index='1'>{entries}</AttributeConsumingService>")
}

impl Wiki {
    /// Creates the client again, from metadata.
    async fn of_metadata(content: &str) -> Self {
        let mut wiki = Self::start(json!({})).await;
        let path = format!("/clients/{}", wiki.client.text_of("id"));
        wiki.node.manage(Method::DELETE, &path, Value::Null).await.expect_ok(200);
        let body = json!({ "name": "Wiki", "access": { "allow": null }, "saml": { "metadataXml": metadata(content) } });
        wiki.client = wiki.node.manage(Method::POST, "/clients", body).await.expect_ok(201);
        wiki
    }
}

#[tokio::test]
async fn only_the_first_metadata_selects_the_name_id() {
    let email = format!("<NameIDFormat>{FORMAT}</NameIDFormat>");
    let mut wiki = Wiki::of_metadata(&email).await;
    assert_eq!(texts(&wiki.log_in().await, "saml:NameID"), [&wiki.alice.email]);
    wiki.change(json!({ "saml": { "metadataXml": metadata("") } })).await;
    assert_eq!(texts(&wiki.log_in().await, "saml:NameID"), [&wiki.alice.email]);

    let apply = async |content: &str| {
        let saml = json!({ "metadataXml": metadata(content), "entityId": "urn:chat" });
        let document = json!({ "source": "git", "clients": { "chat": { "name": "Chat", "access": { "allow": null }, "saml": saml } } });
        let plan = wiki.node.manage(Method::PUT, "/tenant/configuration", document).await;
        let client = wiki.node.manage(Method::GET, "/clients/chat", Value::Null).await;
        assert_eq!(client.data()["saml"]["nameId"], "persistent");
        plan.expect_ok(200).data()["warnings"].to_string()
    };
    assert!(!apply("").await.contains("NameID"));
    let warnings = apply(&format!("{email}{}", requested(&[("sn", true)]))).await;
    assert!(
        warnings.contains("clients.chat: The application does not list the NameID"),
        "{warnings}"
    );
}

#[tokio::test]
async fn the_usual_required_attributes_are_sent_and_the_rest_is_listed() {
    let names =
        [(MAIL, true), (PRINCIPAL, true), ("first_name", true), ("title", true), ("cn", false)];
    let key = "<KeyDescriptor use='encryption'/><SingleLogoutService Binding='POST'/>";
    let mut wiki = Wiki::of_metadata(&format!("{key}{}", requested(&names))).await;
    let ignored = wiki.client.data()["saml"]["ignoredMetadata"].to_string();
    for text in [
        "required attribute title",
        "optional attribute cn",
        "saml.encryptionCertificate",
        "saml.sloUrl",
        "other bindings",
    ] {
        assert!(ignored.contains(text), "{text}: {ignored}");
    }
    assert!(!ignored.contains("urn:oid"), "{ignored}");

    wiki.change_user(json!({ "firstName": "Alice" })).await;
    let xml = wiki.log_in().await;
    let own = wiki.node.api.get(&format!("{SAML}/metadata")).await.text;
    let principal = format!("{}@{}", wiki.alice.id, texts(&own, "shibmd:Scope").concat());
    for (name, value) in
        [(MAIL, &*wiki.alice.email), (PRINCIPAL, &principal), ("first_name", "Alice")]
    {
        assert_eq!(values_of(&xml, name), Some(vec![value]), "{name}");
    }
    assert!(principal.ends_with("@localhost") && values_of(&xml, "cn").is_none());

    wiki.change(json!({ "requireVerifiedEmail": false })).await;
    let mut tab = Tab::signed_in(&wiki.node, &wiki.node.register("boss").await).await;
    tab.request_login("").await;
    assert_eq!(values_of(&tab.assertion(), MAIL), None);
}

#[tokio::test]
async fn an_index_selects_its_url_or_is_refused() {
    let mut wiki = Wiki::of_metadata("").await;
    let index = |number: u8| format!(" AssertionConsumerServiceIndex=\"{number}\"");
    wiki.tab.request_login(&index(2)).await;
    wiki.tab.expect_form(&format!("{ACS}/2\""));
    wiki.tab.request_login(&index(3)).await;
    wiki.tab.expect_problem("ACS index 3 is unknown");
    wiki.change(json!({ "saml": { "acsUrls": [format!("{ACS}/1")] } })).await;
    wiki.tab.request_login(&index(2)).await;
    wiki.tab.expect_problem("ACS index 2 is unknown");

    let path = format!("/clients/{}", wiki.client.text_of("id"));
    let foreign = json!({ "saml": { "acsIndexes": { "2": "https://other.example/acs" } } });
    wiki.node.manage(Method::PATCH, &path, foreign).await.expect_error(400, "validation_error");
}

#[tokio::test]
async fn a_client_with_only_a_pattern_answers_at_the_url_that_the_backend_allows() {
    let mut wiki = Wiki::start(json!({})).await;
    wiki.change(
        json!({ "redirectPatterns": ["https://wiki.example/*"], "saml": { "acsUrls": [] } }),
    )
    .await;
    let named = format!(" AssertionConsumerServiceURL=\"{ACS}\"");
    for (attributes, cause) in [("", "no ACS URL yet"), (&*named, "not registered")] {
        wiki.tab.request_login(attributes).await;
        wiki.tab.expect_problem(cause);
    }
    let path = format!("/clients/{}", wiki.client.text_of("id"));
    let client = wiki.node.manage(Method::GET, &path, Value::Null).await;
    assert_eq!(client.data()["refusedRedirectUris"], json!([ACS]));
    wiki.change(json!({ "allowedRedirectUris": [ACS] })).await;
    for attributes in ["", &named] {
        wiki.tab.request_login(attributes).await;
        assert_eq!(attribute(&wiki.tab.assertion(), "Recipient"), ACS);
    }
}

#[tokio::test]
async fn metadata_reveals_no_role() {
    let mut wiki = Wiki::of_metadata(&requested(&[("isMemberOf", true)])).await;
    for name in ["staff", "role:client:payroll:admin"] {
        wiki.join(name).await;
    }
    assert_eq!(values_of(&wiki.log_in().await, "isMemberOf"), Some(vec!["staff"]));

    wiki.change(json!({ "roleClaims": { "visibleRoles": [] } })).await;
    let path = format!("/clients/{}", wiki.client.text_of("id"));
    let mut body = json!({ "saml": { "metadataXml": metadata("").replace(ENTITY, "payroll") } });
    wiki.node
        .manage(Method::PATCH, &path, body.clone())
        .await
        .expect_error(400, "validation_error");
    body["saml"]["entityId"] = json!("payroll");
    wiki.change(body).await;
}
