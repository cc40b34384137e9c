//! Validation of a response (Profiles §4.1.4).
//!
//! Invariant: each document is parsed once and contains one assertion, so the signed element is the one that
//! is read. Otherwise an attacker could add a forged assertion beside a signed one (XML signature wrapping).

use std::collections::HashSet;

use janua_base::timestamp::Timestamp;

use crate::conditions::answers_no_request;
use crate::encryption::{Envelope, uniform_failure};
use crate::xml::{self, ASSERTION, Element, PROTOCOL, limit};
use crate::{
    AttributeMapping, Failure, IdentityProvider, MAX_DOCUMENT_BYTES, Profile, Reason,
    ServiceProvider, signature,
};

const SUCCESS: &str = "urn:oasis:names:tc:SAML:2.0:status:Success";

/// The attributes by which a signature can refer to an element, in any namespace.
const ID_ATTRIBUTES: [&str; 3] = ["ID", "Id", "id"];

/// The values that a response must match.
#[derive(Clone, Copy)]
pub struct Validation<'a> {
    /// The receiver.
    pub sp: ServiceProvider<'a>,
    /// The private key of the receiver, from its [`KeyPair`](crate::KeyPair).
    pub private_key: &'a [u8],
    /// The sender.
    pub idp: &'a IdentityProvider,
    /// The `ID` of the request, if a flow is open.
    pub request_id: Option<&'a str>,
    /// True if a response without any `InResponseTo` is valid (IdP-initiated login).
    pub allows_unsolicited: bool,
    /// Attribute names of the connection.
    pub mapping: AttributeMapping<'a>,
    /// The verified domains of the organization. They select one of several addresses.
    pub domains: &'a [String],
    /// The current time.
    pub now: Timestamp,
}

/// The content of a valid response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Assertion {
    /// `ID`, of at most 256 bytes. The caller must accept it only once.
    pub id: String,
    /// The first moment at which validation rejects this assertion, tolerance included.
    pub expires_at: Timestamp,
    /// True if the response has no `InResponseTo`.
    pub is_unsolicited: bool,
    /// `AuthnInstant`: the time of the login at the identity provider.
    pub authenticated_at: Option<Timestamp>,
    /// The user.
    pub profile: Profile,
}

impl Validation<'_> {
    /// Validates the form field `SAMLResponse`. Call it off the runtime's threads.
    pub fn validate(&self, saml_response: &str) -> Result<Assertion, Failure> {
        limit(saml_response.len(), 2 * MAX_DOCUMENT_BYTES, "bytes of Base64")?;
        let bytes = xml::decode_base64(saml_response)
            .ok_or_else(|| Reason::Structure.failure("Base64 in SAMLResponse", "other text"))?;
        let document = xml::parse(xml::decode_text(&bytes)?)?;
        let response = Element::root(&document)?;
        if !response.is(PROTOCOL, "Response") {
            return Err(Reason::Structure.failure("a SAML 2.0 Response", &response.data.name));
        }
        let ids = check_nodes(response, &HashSet::new())?;
        self.validate_content(response, &ids).map_err(|mut failure| {
            if self.request_id.is_none()
                && matches!(failure.reason, Reason::Status | Reason::Decryption)
            {
                let signable: Vec<_> =
                    response.children(ASSERTION, "Assertion").take(1).chain([response]).collect();
                failure.is_idp_initiated = answers_no_request(response)
                    && signature::verify(response, &signable, &self.idp.certificates) == Ok(true);
            }
            failure
        })
    }

    fn validate_content(
        &self,
        response: Element<'_>,
        ids: &HashSet<&str>,
    ) -> Result<Assertion, Failure> {
        check_status(response)?;
        let assertion = only_assertion(response)?;

        if assertion.is(ASSERTION, "EncryptedAssertion") {
            return self.validate_encrypted(response, assertion, ids);
        }
        if !signature::verify(response, &[response, assertion], &self.idp.certificates)? {
            return Err(Reason::Signature.failure("a signed Response or Assertion", "no Signature"));
        }
        self.read_verified(response, assertion)
    }

    /// Invariant: between decryption and the first verified signature, nothing scans the outer response. A
    /// sender could enlarge it until the time of that scan shows whether the AES-CBC padding was valid, and
    /// decrypt the assertion with this padding oracle.
    fn validate_encrypted(
        &self,
        response: Element<'_>,
        encrypted: Element<'_>,
        envelope_ids: &HashSet<&str>,
    ) -> Result<Assertion, Failure> {
        let trusted = &self.idp.certificates;
        let is_response_signed = signature::verify(response, &[response], trusted)?;
        let conceal = |failure| if is_response_signed { failure } else { uniform_failure() };

        let envelope = Envelope::read(encrypted, self.sp.entity_id())?;
        let text = envelope.open(self.private_key).ok_or_else(|| {
            let expected = "encryption for the certificate of this connection";
            conceal(Reason::Decryption.failure(expected, "another key or damaged data"))
        })?;
        let document = xml::parse(&text).map_err(|error| conceal(error.into()))?;
        let verify = || {
            let root = Element::root(&document)?;
            check_nodes(root, envelope_ids)?;
            let assertion = only_assertion(root)?;
            if !assertion.is(ASSERTION, "Assertion") {
                return Err(Reason::Structure.failure("an Assertion", assertion.name()));
            }
            if !signature::verify(root, &[assertion], trusted)? && !is_response_signed {
                return Err(uniform_failure());
            }
            Ok(assertion)
        };
        self.read_verified(response, verify().map_err(conceal)?)
    }
}

/// Rejects comments, processing instructions, and ids that are repeated or `taken`, in the document
/// of `root`. Returns its ids.
pub(crate) fn check_nodes<'a>(
    root: Element<'a>,
    taken: &HashSet<&str>,
) -> Result<HashSet<&'a str>, Failure> {
    let document = root.document;
    for node in document.descendants(document.root()) {
        if document.comment_text(node).is_some() || document.pi_parts(node).is_some() {
            let expected = "no comment and no processing instruction";
            return Err(Reason::Structure.failure(expected, document.node_to_xml(node)));
        }
    }
    let mut ids = HashSet::new();
    for attribute in root.tree().flat_map(|element| &element.data.attributes) {
        let id = &*attribute.value;
        if ID_ATTRIBUTES.contains(&&*attribute.name.local_name)
            && (taken.contains(id) || !ids.insert(id))
        {
            return Err(Reason::Structure.failure("each ID once", format!("{id} twice")));
        }
    }
    Ok(ids)
}

/// Core §3.2.2.
fn check_status(response: Element<'_>) -> Result<(), Failure> {
    let Some(status) = response.child(PROTOCOL, "Status")? else {
        return Err(Reason::Status.failure(SUCCESS, "no Status"));
    };
    let code = status.child(PROTOCOL, "StatusCode")?;
    if code.and_then(|code| code.attribute("Value")) == Some(SUCCESS) {
        return Ok(());
    }
    let codes = status.tree().filter(|element| element.is(PROTOCOL, "StatusCode"));
    let codes = codes.filter_map(|code| code.attribute("Value")).map(str::to_owned);
    let messages = status.children(PROTOCOL, "StatusMessage").map(Element::text);
    Err(Reason::Status.failure(SUCCESS, codes.chain(messages).collect::<Vec<_>>().join(", ")))
}

/// The one assertion below `root`, encrypted or not. Its names count in every namespace.
fn only_assertion(root: Element<'_>) -> Result<Element<'_>, Failure> {
    let names = ["Assertion", "EncryptedAssertion"];
    let all: Vec<_> = root.tree().filter(|element| names.contains(&element.name())).collect();
    let [assertion] = all[..] else {
        return Err(Reason::Structure.failure("one Assertion or EncryptedAssertion", all.len()));
    };
    if !root.children(ASSERTION, assertion.name()).any(|child| child.id == assertion.id) {
        let parent = assertion.parent().map(Element::name).unwrap_or_default();
        let received = format!("{} in {parent}", assertion.data.name);
        return Err(Reason::Structure.failure("a SAML 2.0 Assertion in Response", received));
    }
    Ok(assertion)
}
