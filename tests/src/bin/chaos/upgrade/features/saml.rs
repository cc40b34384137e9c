//! A SAML application with two ACS URLs. From data version 2, an index needs the metadata again, and selects its URL.

use std::io::Read;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::read::DeflateEncoder;
use janua_tests::Node;
use janua_tests::oauth_client::encoded;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::json;

const METADATA: &str = "\
    <EntityDescriptor xmlns='urn:oasis:names:tc:SAML:2.0:metadata' entityID='urn:chat'><SPSSODescriptor>\
    <AssertionConsumerService index='1' Location='https://chat.example/first' \
     Binding='urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST'/>\
    <AssertionConsumerService index='2' Location='https://chat.example/second' \
     Binding='urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST'/>\
    </SPSSODescriptor></EntityDescriptor>";

pub struct SamlClient {
    id: String,
    browser: Visitor,
    /// The subject of the first login, by which the application finds its account.
    name_id: String,
}

impl SamlClient {
    pub async fn create(node: &Node) -> Self {
        let client = json!({ "name": "Chat", "saml": { "metadataXml": METADATA } });
        let id = node.manage(Method::POST, "/clients", client).await.expect_ok(201).text_of("id");
        let mut browser = node.signed_in(&node.register_verified("olga").await).await;
        let name_id = name_id(&browser.start_saml_login("default", &id).await).into();
        Self { id, browser, name_id }
    }

    pub async fn check(&mut self, node: &Node, is_upgraded: bool) {
        self.browser.switch_to(node);
        assert_eq!(
            name_id(&self.browser.start_saml_login("default", &self.id).await),
            self.name_id
        );
        self.request_login("AssertionConsumerServiceURL='https://chat.example/second'").await;
        self.expect_response_at("second");
        self.request_login("AssertionConsumerServiceIndex='2'").await;
        if is_upgraded {
            self.browser.expect_text("ACS index 2 is unknown");
            let change = json!({ "saml": { "metadataXml": METADATA } });
            node.manage(Method::PATCH, &format!("/clients/{}", self.id), change)
                .await
                .expect_ok(200);
            self.request_login("AssertionConsumerServiceIndex='2'").await;
        }
        self.expect_response_at(if is_upgraded { "second" } else { "first" });
    }

    async fn request_login(&mut self, attribute: &str) {
        let xml = format!(
            "<AuthnRequest xmlns='urn:oasis:names:tc:SAML:2.0:protocol' ID='_request' Version='2.0' \
             IssueInstant='2026-01-01T00:00:00Z' {attribute}>\
             <Issuer xmlns='urn:oasis:names:tc:SAML:2.0:assertion'>urn:chat</Issuer></AuthnRequest>"
        );
        let mut bytes = Vec::new();
        DeflateEncoder::new(xml.as_bytes(), Compression::fast())
            .read_to_end(&mut bytes)
            .expect("bytes");
        let query = encoded(&[("SAMLRequest", &STANDARD.encode(bytes))]);
        self.browser.go_to(&format!("/tenants/default/saml?{query}")).await;
    }

    #[track_caller]
    fn expect_response_at(&self, path: &str) {
        self.browser.expect_text(&format!("action=\"https://chat.example/{path}\""));
        self.browser.expect_text("name=\"SAMLResponse\"");
    }
}

fn name_id(response: &str) -> &str {
    let element =
        response.split_once("</saml:NameID>").and_then(|(start, _)| start.rsplit_once('>'));
    element.expect("a NameID").1
}
