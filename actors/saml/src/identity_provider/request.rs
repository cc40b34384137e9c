//! The requests of an application (Core §3.4.1, §3.7.1).
//!
//! Decision: the Redirect and POST bindings share one reader, which accepts compressed and plain XML.
//! node-saml also compresses a posted request, so a reader that expects plain XML there would reject it.
//!
//! Invariant: all values come from the root element, and a signature must cover that element. Otherwise an
//! attacker could wrap a signed request in a forged one (XML signature wrapping).

use std::collections::HashSet;
use std::io::Read;

use flate2::bufread::DeflateDecoder;
use url::form_urlencoded;

use crate::metadata::{POST_BINDING, REDIRECT_BINDING};
use crate::response::check_nodes;
use crate::xml::{self, ASSERTION, Element, PROTOCOL, limit};
use crate::{Certificate, Failure, Reason, signature};

/// Maximum size of the XML of a request.
pub const MAX_REQUEST_BYTES: usize = 64 * 1024;
const MAX_RELAY_STATE_BYTES: usize = 2048;
/// Salesforce sends ids of about 300 bytes.
const MAX_ID_BYTES: usize = 1024;
/// Maximum number of elements and attributes. Anybody can send a request, and a signed one has about 50.
const MAX_NODES: usize = 500;

/// A well-formed request. Anybody can have sent it, unless [`Request::verify`] succeeds.
#[derive(Debug, Clone)]
pub struct Request {
    /// `ID`, of at most 1,024 bytes.
    pub id: String,
    /// The entity id of the application.
    pub issuer: String,
    /// The URL for which the request was made. The caller compares it (Core §3.2.1).
    pub destination: Option<String>,
    /// `RelayState`, of at most 2,048 bytes.
    pub relay_state: Option<String>,
    pub purpose: Purpose,
    xml: String,
    parameters: String,
}

/// The type of a request, with its own values.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Purpose {
    Login(Login),
    Logout { session_indexes: Vec<String> },
}

/// The values of an `AuthnRequest`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Login {
    /// `AssertionConsumerServiceURL`.
    pub acs_url: Option<String>,
    /// `AssertionConsumerServiceIndex`.
    pub acs_index: Option<u16>,
    /// The `Format` of `NameIDPolicy`.
    pub name_id_format: Option<String>,
    /// `ForceAuthn`.
    pub forces_login: bool,
    /// `IsPassive`.
    pub is_passive: bool,
    /// The classes in `RequestedAuthnContext`, the preferred one first.
    pub contexts: Vec<String>,
}

impl Request {
    /// Reads a query or the body of a form, exactly as received. Call it off the runtime's threads.
    pub fn read(parameters: &str) -> Result<Self, Failure> {
        let relay_state = relay_state(parameters)?;
        let text = decode(&required(value(parameters, "SAMLRequest"), "a SAMLRequest")?)?;
        let document = xml::parse_at_most(&text, MAX_NODES)?;
        let root = Element::root(&document)?;
        let purpose = purpose(root)?;
        let id = required(root.attribute("ID").map(str::to_owned), "an ID")?;
        limit(id.len(), MAX_ID_BYTES, "bytes in the ID")?;
        let issuer = required(root.child(ASSERTION, "Issuer")?.map(Element::text), "an Issuer")?;
        let destination = root.attribute("Destination").map(str::to_owned);
        let xml = text.clone();
        let parameters = parameters.to_owned();
        Ok(Self { id, issuer, destination, relay_state, purpose, xml, parameters })
    }

    /// Requires a signature by one of `trusted`, in the parameters (Bindings §3.4.4.1) or else in
    /// the XML. Call it off the runtime's threads.
    pub fn verify(&self, trusted: &[Certificate]) -> Result<(), Failure> {
        // Without it, a request for another identity provider is valid here (Bindings §3.4.5.2).
        required(self.destination.clone(), "a signature that covers a Destination")?;
        if let Some(signature) = value(&self.parameters, "Signature") {
            let names = ["SAMLRequest", "RelayState", "SigAlg"];
            let pairs: Vec<_> =
                names.iter().filter_map(|name| pair(&self.parameters, name)).collect();
            let method = value(&self.parameters, "SigAlg").unwrap_or_default();
            return signature::verify_query(&pairs.join("&"), &method, &signature, trusted);
        }
        let document = xml::parse(&self.xml)?;
        let root = Element::root(&document)?;
        check_nodes(root, &HashSet::new())?;
        let mut result = Ok(false);
        // A request is small, so all certificates are tried. Many have no `KeyInfo`.
        for candidates in trusted.chunks(signature::MAX_CANDIDATES) {
            result = signature::verify(root, &[root], candidates);
            if result == Ok(true) {
                return Ok(());
            }
        }
        result.and(Err(Reason::Signature.failure("a signature of the application", "none")))
    }
}

/// Reads the `RelayState` of a query or a form: text of at most 2,048 bytes.
pub fn relay_state(parameters: &str) -> Result<Option<String>, Failure> {
    let Some(text) = value(parameters, "RelayState") else { return Ok(None) };
    limit(text.len(), MAX_RELAY_STATE_BYTES, "bytes in RelayState")?;
    // Decoding has replaced invalid bytes, and a browser would replace NUL.
    if text.contains(['\u{fffd}', '\0']) {
        return Err(Reason::Structure.failure("text in UTF-8 as RelayState", &text));
    }
    Ok(Some(text))
}

/// The first `name=value` with this name, still encoded.
fn pair<'a>(parameters: &'a str, name: &str) -> Option<&'a str> {
    parameters.split('&').find(|pair| pair.split('=').next() == Some(name))
}

fn value(parameters: &str, name: &str) -> Option<String> {
    Some(form_urlencoded::parse(pair(parameters, name)?.as_bytes()).next()?.1.into_owned())
}

fn required(value: Option<String>, name: &str) -> Result<String, Failure> {
    value.filter(|value| !value.is_empty()).ok_or_else(|| Reason::Structure.failure(name, "none"))
}

/// Decodes `SAMLRequest`. Inflation stops one byte after the limit.
fn decode(field: &str) -> Result<String, Failure> {
    let invalid = || Reason::Structure.failure("XML or DEFLATE in Base64 as SAMLRequest", field);
    limit(field.len(), 2 * MAX_REQUEST_BYTES, "bytes of Base64")?;
    let mut bytes = xml::decode_base64(field).ok_or_else(invalid)?;
    if !xml::decode_text(&bytes).is_ok_and(|text| text.starts_with('<')) {
        let compressed = std::mem::take(&mut bytes);
        let mut decoder = DeflateDecoder::new(&compressed[..]).take(MAX_REQUEST_BYTES as u64 + 1);
        decoder.read_to_end(&mut bytes).map_err(|_| invalid())?;
    }
    if bytes.len() > MAX_REQUEST_BYTES {
        return Err(Reason::Structure.failure("at most 64 KiB of XML", "more"));
    }
    Ok(xml::decode_text(&bytes)?.to_owned())
}

fn purpose(root: Element<'_>) -> Result<Purpose, Failure> {
    let is_logout = root.is(PROTOCOL, "LogoutRequest");
    if !is_logout && !root.is(PROTOCOL, "AuthnRequest") {
        return Err(Reason::Structure.failure("an AuthnRequest or LogoutRequest", &root.data.name));
    }
    let version = root.attribute("Version").unwrap_or_default();
    if version != "2.0" {
        return Err(Reason::Structure.failure("the Version 2.0", version));
    }
    if is_logout {
        let session_indexes = root.children(PROTOCOL, "SessionIndex").map(Element::text).collect();
        return Ok(Purpose::Logout { session_indexes });
    }
    // No response may use Redirect (Profiles §4.1.2). Some applications name it, and accept POST.
    let binding = root.attribute("ProtocolBinding").unwrap_or(POST_BINDING);
    if ![POST_BINDING, REDIRECT_BINDING].contains(&binding) {
        return Err(Reason::Structure.failure("the ProtocolBinding HTTP-POST", binding));
    }
    let contexts = root.children(PROTOCOL, "RequestedAuthnContext").flat_map(Element::elements);
    let index = root.attribute("AssertionConsumerServiceIndex").map(|text| {
        let expected = "a number as AssertionConsumerServiceIndex";
        text.trim().parse().map_err(|_| Reason::Structure.failure(expected, text))
    });
    let format = root.child(PROTOCOL, "NameIDPolicy")?.and_then(|it| it.attribute("Format"));
    Ok(Purpose::Login(Login {
        acs_index: index.transpose()?,
        name_id_format: format.map(str::trim).filter(|it| !it.is_empty()).map(str::to_owned),
        acs_url: root.attribute("AssertionConsumerServiceURL").map(str::to_owned),
        forces_login: root.has_flag("ForceAuthn"),
        is_passive: root.has_flag("IsPassive"),
        contexts: contexts.map(Element::text).collect(),
    }))
}
