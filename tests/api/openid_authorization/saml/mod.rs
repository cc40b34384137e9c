//! Logins and logouts of SAML applications.

mod admission;
mod assertions;
mod logout;
mod metadata;
mod products;
mod requests;
mod tenants;

use std::io::Read;

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{RSA_PKCS1_SHA256, RsaKeyPair};
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::read::DeflateEncoder;
use janua_tests::saml::attribute;
use janua_tests::second_factors::App;
use sha2::{Digest, Sha256};

use super::*;

const SAML: &str = "/tenants/default/saml";
const ENTITY: &str = "https://wiki.example/sp";
const ACS: &str = "https://wiki.example/acs";
const RSA_SHA256: &str = "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256";
const PASSIVE: &str = r#" IsPassive="true""#;

/// A SAML application, and the browser of a verified user who is signed in.
struct Wiki {
    node: Node,
    client: Response,
    alice: User,
    tab: Tab,
}

impl Wiki {
    async fn start(mut saml: Value) -> Self {
        let node = Node::with("outbound.allow_private_addresses", true).start().await;
        (saml["entityId"], saml["acsUrls"]) = (json!(ENTITY), json!([ACS, format!("{ACS}/2")]));
        let body = json!({ "name": "Wiki", "access": { "allow": null }, "saml": saml });
        let client = node.manage(Method::POST, "/clients", body).await.expect_ok(201);
        let alice = node.register("alice").await;
        let wiki = Self { tab: Tab::signed_in(&node, &alice).await, node, client, alice };
        wiki.change_user(json!({ "emailVerified": true })).await;
        wiki
    }

    async fn change(&self, fields: Value) {
        let path = format!("/clients/{}", self.client.text_of("id"));
        self.node.manage(Method::PATCH, &path, fields).await.expect_ok(200);
    }

    async fn change_user(&self, fields: Value) {
        let path = format!("/users/{}", self.alice.id);
        self.node.manage(Method::PATCH, &path, fields).await.expect_ok(200);
    }

    /// Adds the user to a new group, and returns the path of the membership.
    async fn join(&self, name: &str) -> String {
        let group = self.node.manage(Method::POST, "/groups", json!({ "name": name })).await;
        let path = format!("/groups/{}/members/{}", group.text_of("id"), self.alice.id);
        self.node.manage(Method::PUT, &path, Value::Null).await.expect_ok(200);
        path
    }

    fn url(&self, name: &str) -> String {
        self.client.data()["saml"][name].as_str().expect("a URL").into()
    }

    /// Sends a request that needs no page, and returns the signed response.
    async fn log_in(&mut self) -> String {
        self.tab.request_login("").await;
        self.tab.assertion()
    }

    async fn count_events(&self, name: &str) -> usize {
        let found = self.node.manage(Method::POST, "/audit/events", json!({})).await;
        let events = found.data()["events"].as_array().expect("a list");
        events.iter().filter(|event| event.to_string().contains(name)).count()
    }
}

/// Returns a request. Without further attributes, it is in canonical form.
fn message(name: &str, attributes: &str, content: &str) -> String {
    format!(
        "<{name} xmlns=\"urn:oasis:names:tc:SAML:2.0:protocol\" ID=\"_request\" \
         IssueInstant=\"2026-01-01T00:00:00Z\" Version=\"2.0\"{attributes}>\
         <Issuer xmlns=\"urn:oasis:names:tc:SAML:2.0:assertion\">{ENTITY}</Issuer>{content}</{name}>"
    )
}

fn login(attributes: &str) -> String {
    message("AuthnRequest", attributes, "")
}

/// Encodes a login that requests classes of authentication context.
fn requesting(classes: &[&str]) -> String {
    let start = r#"<AuthnContextClassRef xmlns="urn:oasis:names:tc:SAML:2.0:assertion">"#;
    let all: String =
        classes.iter().map(|it| [start, it, "</AuthnContextClassRef>"].concat()).collect();
    let content = format!("<RequestedAuthnContext>{all}</RequestedAuthnContext>");
    query(&message("AuthnRequest", "", &content), "")
}

/// Returns the values of an attribute; `None` if the assertion lacks it.
fn values_of<'a>(xml: &'a str, name: &str) -> Option<Vec<&'a str>> {
    let (_, rest) = xml.split_once(&format!("<saml:Attribute Name=\"{name}\""))?;
    Some(texts(rest.split_once("</saml:Attribute>")?.0, "saml:AttributeValue"))
}

/// Adds the `Destination` that a signed request needs, and keeps the canonical form.
fn addressed(xml: &str, url: &str) -> String {
    xml.replace(" ID=", &format!(" Destination=\"{url}\" ID="))
}

/// Encodes a request for the Redirect binding.
fn query(xml: &str, relay_state: &str) -> String {
    let mut bytes = Vec::new();
    DeflateEncoder::new(xml.as_bytes(), Compression::best())
        .read_to_end(&mut bytes)
        .expect("bytes");
    encode(&[("SAMLRequest", &STANDARD.encode(bytes)), ("RelayState", relay_state)])
}

/// Encodes a request for the POST binding.
fn form(xml: &str) -> String {
    encode(&[("SAMLRequest", &STANDARD.encode(xml))])
}

/// Returns the texts of all elements with a name.
fn texts<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    let elements = xml.split('<').filter_map(|part| part.split_once('>'));
    elements.filter(|(tag, _)| tag.split(' ').next() == Some(name)).map(|(_, text)| text).collect()
}

/// A signing key of an application.
struct Key {
    pair: RsaKeyPair,
    certificate: String,
}

impl Key {
    fn generate() -> Self {
        let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_RSA_SHA256).expect("a key");
        let certificate = rcgen::CertificateParams::default().self_signed(&key);
        let pair = RsaKeyPair::from_pkcs8(&key.serialize_der()).expect("an RSA key");
        Self { pair, certificate: certificate.expect("a certificate").pem() }
    }

    fn sign(&self, text: &str) -> String {
        let mut bytes = vec![0; self.pair.public_modulus_len()];
        self.pair
            .sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), text.as_bytes(), &mut bytes)
            .expect("a signature");
        STANDARD.encode(bytes)
    }

    fn signed_query(&self, xml: &str) -> String {
        let text = format!("{}&{}", query(xml, "state"), encode(&[("SigAlg", RSA_SHA256)]));
        format!("{text}&{}", encode(&[("Signature", &self.sign(&text))]))
    }

    /// Adds a signature without `KeyInfo` to a canonical request.
    fn signed_xml(&self, xml: &str) -> String {
        const DSIG: &str = "http://www.w3.org/2000/09/xmldsig#";
        const C14N: &str = "http://www.w3.org/2001/10/xml-exc-c14n#";
        let digest = STANDARD.encode(Sha256::digest(xml));
        let info = format!(
            "<SignedInfo xmlns=\"{DSIG}\"><CanonicalizationMethod Algorithm=\"{C14N}\">\
             </CanonicalizationMethod><SignatureMethod Algorithm=\"{RSA_SHA256}\"></SignatureMethod>\
             <Reference URI=\"#_request\"><Transforms><Transform Algorithm=\"{DSIG}enveloped-signature\">\
             </Transform><Transform Algorithm=\"{C14N}\"></Transform></Transforms>\
             <DigestMethod Algorithm=\"http://www.w3.org/2001/04/xmlenc#sha256\"></DigestMethod>\
             <DigestValue>{digest}</DigestValue></Reference></SignedInfo>"
        );
        let value = format!("<SignatureValue>{}</SignatureValue>", self.sign(&info));
        let signature = format!("</Issuer><Signature xmlns=\"{DSIG}\">{info}{value}</Signature>");
        xml.replace("</Issuer>", &signature)
    }
}

impl Tab {
    async fn send_saml(&mut self, query: &str) {
        self.open(&format!("{SAML}?{query}")).await;
    }

    /// Sets up an authenticator app at the step that asks for a factor, and continues the login.
    async fn add_app(&mut self) {
        const PATH: &str = "/ui/authenticator";
        self.follow_link(PATH).await;
        self.submit(PATH, &[("action", "enroll"), ("currentPassword", PASSWORD)]).await;
        let (_, rest) = self.page().text.split_once("secret=").expect("a secret");
        let code = App::with_secret(rest.split(['&', '"']).next().expect("a secret")).code().await;
        self.submit(PATH, &[("action", "enable"), ("code", &code)]).await;
        self.follow_link(PAGE).await;
    }

    async fn request_login(&mut self, attributes: &str) {
        self.send_saml(&query(&login(attributes), "state")).await;
    }

    /// Returns a field of the form for the application, as HTML.
    #[track_caller]
    fn posted(&self, name: &str) -> &str {
        let page = &self.page().text;
        let found = page.split_once(&format!("name=\"{name}\""));
        attribute(found.unwrap_or_else(|| panic!("no {name} in {page}")).1, "value")
    }

    #[track_caller]
    fn saml_response(&self) -> String {
        String::from_utf8(STANDARD.decode(self.posted("SAMLResponse")).expect("Base64"))
            .expect("XML")
    }

    /// Returns a response with two signatures.
    #[track_caller]
    fn assertion(&self) -> String {
        let xml = self.saml_response();
        assert_eq!(texts(&xml, "ds:SignatureValue").len(), 2, "{xml}");
        xml
    }

    #[track_caller]
    fn expect_refusal(&self, status: &str) {
        let xml = self.saml_response();
        assert!(xml.contains(&format!("status:{status}\"")), "{xml}");
        assert!(!xml.contains("Signature") && !xml.contains("Assertion"), "{xml}");
        assert_eq!(
            (attribute(&xml, "InResponseTo"), self.posted("RelayState")),
            ("_request", "state")
        );
    }
}
