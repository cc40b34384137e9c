//! The metadata of an identity provider (Metadata §2.4.3), and the parts that all metadata has.

use bergshamra::core::ns::DSIG;
use url::Url;

use crate::Certificate;
use crate::failure::excerpt;
use crate::xml::{self, Element, METADATA, Malformed, limit};

pub(crate) const REDIRECT_BINDING: &str = "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect";
pub(crate) const POST_BINDING: &str = "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST";

/// Metadata §2.2.1.
const MAX_ENTITY_ID_BYTES: usize = 1024;
const MAX_URL_BYTES: usize = 2048;
const MAX_CERTIFICATES: usize = 16;
pub(crate) const MAX_CERTIFICATE_BYTES: usize = 8 * 1024;

/// The values of an identity provider that a login needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IdentityProvider {
    /// `entityID`: the issuer of its responses.
    pub entity_id: String,
    /// The HTTP or HTTPS URL of its endpoint for requests.
    pub sso_url: String,
    /// True if that endpoint has the binding HTTP-POST, because none has HTTP-Redirect.
    pub needs_post: bool,
    /// `WantAuthnRequestsSigned`.
    pub wants_signed_requests: bool,
    /// Its signing certificates: at least one, without duplicates.
    pub certificates: Vec<Certificate>,
}

/// Unusable metadata. The text continues the name of a field: "must have …".
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("must have {0}")]
pub struct InvalidMetadata(String);

impl From<Malformed> for InvalidMetadata {
    fn from(error: Malformed) -> Self {
        Self(format!("{} (received: {})", error.expected, excerpt(&error.received, 200)))
    }
}

pub fn lacks(part: &str) -> InvalidMetadata {
    InvalidMetadata(part.into())
}

impl IdentityProvider {
    /// Reads metadata in UTF-8. It ignores unknown elements, `validUntil` and a signature.
    pub fn from_metadata(metadata: &[u8]) -> Result<Self, InvalidMetadata> {
        let document = xml::parse(xml::decode_text(metadata)?)?;
        let descriptor = descriptor(Element::root(&document)?, "IDPSSODescriptor")?;
        let redirect = location(descriptor, REDIRECT_BINDING);
        let provider = Self {
            entity_id: entity_id(descriptor)?,
            sso_url: sso_url(redirect.or_else(|| location(descriptor, POST_BINDING)))?,
            needs_post: redirect.is_none(),
            wants_signed_requests: descriptor.has_flag("WantAuthnRequestsSigned"),
            certificates: certificates(descriptor)?,
        };
        if provider.certificates.is_empty() {
            return Err(lacks("a signing certificate"));
        }
        Ok(provider)
    }
}

/// The only descriptor with this name.
pub fn descriptor<'a>(root: Element<'a>, name: &str) -> Result<Element<'a>, InvalidMetadata> {
    match root.tree().filter(|one| one.is(METADATA, name)).collect::<Vec<_>>()[..] {
        [descriptor] => Ok(descriptor),
        _ => Err(lacks(&format!("exactly one {name}"))),
    }
}

pub fn entity_id(descriptor: Element<'_>) -> Result<String, InvalidMetadata> {
    let entity = descriptor.parent().filter(|parent| parent.is(METADATA, "EntityDescriptor"));
    let id = entity.and_then(|entity| entity.attribute("entityID")).unwrap_or_default().trim();
    if id.is_empty() {
        return Err(lacks("an EntityDescriptor with an entityID"));
    }
    limit(id.len(), MAX_ENTITY_ID_BYTES, "bytes in the entityID")?;
    Ok(id.to_owned())
}

/// The endpoints with this name and binding.
pub fn services<'a>(
    descriptor: Element<'a>,
    name: &'a str,
    binding: &'a str,
) -> impl Iterator<Item = Element<'a>> {
    descriptor.children(METADATA, name).filter(move |one| one.attribute("Binding") == Some(binding))
}

fn location<'a>(descriptor: Element<'a>, binding: &'a str) -> Option<&'a str> {
    services(descriptor, "SingleSignOnService", binding).next()?.attribute("Location")
}

fn sso_url(location: Option<&str>) -> Result<String, InvalidMetadata> {
    let location = location
        .ok_or_else(|| lacks("a SingleSignOnService with the binding HTTP-Redirect or HTTP-POST"))?
        .trim();
    limit(location.len(), MAX_URL_BYTES, "bytes in the Location")?;
    if !Url::parse(location).is_ok_and(|url| matches!(url.scheme(), "http" | "https")) {
        return Err(lacks("an HTTPS URL as the Location of its SingleSignOnService"));
    }
    Ok(location.to_owned())
}

pub fn certificates(descriptor: Element<'_>) -> Result<Vec<Certificate>, InvalidMetadata> {
    let elements = descriptor
        .children(METADATA, "KeyDescriptor")
        .filter(|key| matches!(key.attribute("use"), None | Some("signing")))
        .flat_map(|key| key.children(DSIG, "KeyInfo"))
        .flat_map(|info| info.children(DSIG, "X509Data"))
        .flat_map(|data| data.children(DSIG, "X509Certificate"));
    let mut certificates = Vec::new();
    for element in elements {
        let der = xml::decode_base64(&element.text()).unwrap_or_default();
        limit(der.len(), MAX_CERTIFICATE_BYTES, "bytes in a certificate")?;
        let certificate = Certificate::from_der(der)
            .ok_or_else(|| lacks("an X.509 certificate in each X509Certificate"))?;
        if !certificates.contains(&certificate) {
            certificates.push(certificate);
        }
        limit(certificates.len(), MAX_CERTIFICATES, "signing certificates")?;
    }
    Ok(certificates)
}
