//! The responses to an application (Profiles §4.1.4.2, §4.4.4.2).
//!
//! Invariant: every variable text goes through [`escape`]. Otherwise a user could put XML into their name,
//! and Janua would sign an assertion with attributes of that user's choice.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_base::timestamp::Timestamp;

use crate::encryption::encrypt;
use crate::signer::redirect_url;
use crate::xml::{ASSERTION, PROTOCOL, escape, is_xml_text};
use crate::{Certificate, Error, Signer};

const SAML: &str = "urn:oasis:names:tc:SAML:2.0";
const SUCCESS: &str = r#"<samlp:StatusCode Value="urn:oasis:names:tc:SAML:2.0:status:Success"/>"#;

const CLOCK_SKEW_MS: u64 = 60_000;
const LIFETIME: Duration = Duration::from_secs(5 * 60);

/// The values that all responses have.
#[derive(Debug, Clone)]
pub struct Response {
    /// Random letters, digits, `-` and `_`: the end of each `ID`.
    pub id: String,
    /// The entity id of the identity provider.
    pub issuer: String,
    /// The URL that receives the response.
    pub destination: String,
    /// The `ID` of the request, unless the login began at the identity provider.
    pub request_id: Option<String>,
    pub now: Timestamp,
}

/// The statements about a signed-in user.
#[derive(Debug, Clone)]
pub struct Assertion {
    /// The entity id of the application.
    pub audience: String,
    /// The caller checks it with [`is_xml_text`].
    pub name_id: String,
    pub name_id_format: NameIdFormat,
    pub authenticated_at: Timestamp,
    pub session_index: String,
    pub session_expires_at: Timestamp,
    /// `AuthnContextClassRef`.
    pub context: String,
    pub attributes: Vec<Attribute>,
}

/// Core §8.3.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NameIdFormat {
    Persistent,
    Transient,
    Email,
    Unspecified,
}

impl NameIdFormat {
    /// The value of the attribute `Format`.
    pub const fn uri(self) -> &'static str {
        match self {
            Self::Persistent => "urn:oasis:names:tc:SAML:2.0:nameid-format:persistent",
            Self::Transient => "urn:oasis:names:tc:SAML:2.0:nameid-format:transient",
            Self::Email => "urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress",
            Self::Unspecified => "urn:oasis:names:tc:SAML:1.1:nameid-format:unspecified",
        }
    }
}

/// An attribute. It is left out if it has text that XML cannot carry.
#[derive(Debug, Clone)]
pub struct Attribute {
    pub name: String,
    /// `basic`, `uri` or `unspecified` (Core §8.2).
    pub name_format: &'static str,
    pub friendly_name: Option<String>,
    /// Without a value, the attribute states that the user has none (Core §2.7.3.1).
    pub values: Vec<String>,
}

/// The reason for a response without an assertion. The names are those of Core §3.2.2.2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Refusal {
    NoPassive,
    RequestDenied,
}

impl Response {
    /// The form field `SAMLResponse` of a login, with two signatures. The assertion is encrypted
    /// if there is a `recipient`. Call it off the runtime's threads.
    pub fn login_field(
        &self,
        assertion: &Assertion,
        signer: &Signer,
        recipient: Option<&Certificate>,
    ) -> Result<String, Error> {
        let mut content =
            signer.sign_xml(&format!("_a{}", self.id), &self.assertion_xml(assertion))?;
        if let Some(recipient) = recipient {
            content = encrypt(&content, recipient)?;
        }
        let xml = self.xml("Response", SUCCESS, &content);
        Ok(STANDARD.encode(signer.sign_xml(&format!("_r{}", self.id), &xml)?))
    }

    /// The form field `SAMLResponse` of a refusal, without a signature.
    pub fn refusal_field(&self, refusal: Refusal) -> String {
        let status = format!(
            "<samlp:StatusCode Value=\"{SAML}:status:Responder\">\
             <samlp:StatusCode Value=\"{SAML}:status:{refusal:?}\"/></samlp:StatusCode>"
        );
        STANDARD.encode(self.xml("Response", &status, ""))
    }

    /// The URL that reports a logout, with a signed query. Call it off the runtime's threads.
    pub fn logout_url(&self, relay_state: Option<&str>, signer: &Signer) -> Result<String, Error> {
        let xml = self.xml("LogoutResponse", SUCCESS, "");
        redirect_url(&self.destination, "SAMLResponse", &xml, relay_state, Some(signer))
    }

    /// The assertion without its signature.
    pub fn assertion_xml(&self, assertion: &Assertion) -> String {
        let Assertion { authenticated_at, session_expires_at, .. } = assertion;
        let [id, issuer, recipient] = [&self.id, &self.issuer, &self.destination].map(escape);
        let [audience, name_id, session_index] =
            [&assertion.audience, &assertion.name_id, &assertion.session_index].map(escape);
        let request = optional("InResponseTo", self.request_id.as_deref());
        let now = self.now;
        let end = self.now.after(LIFETIME);
        let start = Timestamp::from_unix_ms(now.unix_ms().saturating_sub(CLOCK_SKEW_MS));
        let context = escape(&assertion.context);
        let format = assertion.name_id_format.uri();
        let mut attributes: String =
            assertion.attributes.iter().filter_map(Attribute::xml).collect();
        if !attributes.is_empty() {
            attributes = format!("<saml:AttributeStatement>{attributes}</saml:AttributeStatement>");
        }
        format!(
            "<saml:Assertion xmlns:saml=\"{ASSERTION}\" ID=\"_a{id}\" Version=\"2.0\" \
             IssueInstant=\"{now}\"><saml:Issuer>{issuer}</saml:Issuer>\
             <saml:Subject><saml:NameID Format=\"{format}\">{name_id}</saml:NameID>\
             <saml:SubjectConfirmation Method=\"{SAML}:cm:bearer\">\
             <saml:SubjectConfirmationData NotOnOrAfter=\"{end}\" Recipient=\"{recipient}\"{request}/>\
             </saml:SubjectConfirmation></saml:Subject>\
             <saml:Conditions NotBefore=\"{start}\" NotOnOrAfter=\"{end}\"><saml:AudienceRestriction>\
             <saml:Audience>{audience}</saml:Audience></saml:AudienceRestriction></saml:Conditions>\
             <saml:AuthnStatement AuthnInstant=\"{authenticated_at}\" SessionIndex=\"{session_index}\" \
             SessionNotOnOrAfter=\"{session_expires_at}\"><saml:AuthnContext>\
             <saml:AuthnContextClassRef>{context}</saml:AuthnContextClassRef>\
             </saml:AuthnContext></saml:AuthnStatement>{attributes}</saml:Assertion>"
        )
    }

    fn xml(&self, name: &str, status: &str, content: &str) -> String {
        let [id, issuer, destination] = [&self.id, &self.issuer, &self.destination].map(escape);
        let now = self.now;
        let request = optional("InResponseTo", self.request_id.as_deref());
        format!(
            "<samlp:{name} xmlns:samlp=\"{PROTOCOL}\" xmlns:saml=\"{ASSERTION}\" ID=\"_r{id}\" \
             Version=\"2.0\" IssueInstant=\"{now}\" Destination=\"{destination}\"{request}>\
             <saml:Issuer>{issuer}</saml:Issuer><samlp:Status>{status}</samlp:Status>{content}</samlp:{name}>"
        )
    }
}

impl Attribute {
    fn xml(&self) -> Option<String> {
        let [name, format] = [self.name.as_str(), self.name_format].map(escape);
        let friendly_name = optional("FriendlyName", self.friendly_name.as_deref());
        let values: String = (self.values.iter().map(escape))
            .map(|value| format!("<saml:AttributeValue>{value}</saml:AttributeValue>"))
            .collect();
        let xml = format!(
            "<saml:Attribute Name=\"{name}\" NameFormat=\"{SAML}:attrname-format:{format}\"\
             {friendly_name}>{values}</saml:Attribute>"
        );
        is_xml_text(&xml).then_some(xml)
    }
}

/// An XML attribute after a space, if there is a value.
fn optional(name: &str, value: Option<&str>) -> String {
    value.map(|value| format!(" {name}=\"{}\"", escape(value))).unwrap_or_default()
}
