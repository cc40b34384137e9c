//! The metadata that an identity provider reads and publishes.

use bergshamra::c14n::escape::escape_attr;
use bergshamra::core::ns::DSIG;

use crate::metadata::{
    POST_BINDING, REDIRECT_BINDING, certificates, descriptor, entity_id, lacks, services,
};
use crate::signer::key_info;
use crate::xml::{self, Element, METADATA, PROTOCOL};
use crate::{Certificate, InvalidMetadata};

/// The values in the metadata of an application (Metadata §2.4.4). The caller checks the URLs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Application {
    /// `entityID`: the issuer of its requests.
    pub entity_id: String,
    /// Its assertion consumer services for POST: at least one, and the default first.
    pub acs_urls: Vec<String>,
    /// Its signing certificates, without duplicates.
    pub certificates: Vec<Certificate>,
    /// Its URL for logout responses by Redirect.
    pub slo_url: Option<String>,
}

impl Application {
    /// Reads metadata in UTF-8. It ignores unknown elements, `validUntil` and a signature.
    pub fn from_metadata(metadata: &[u8]) -> Result<Self, InvalidMetadata> {
        let document = xml::parse(xml::decode_text(metadata)?)?;
        let descriptor = descriptor(Element::root(&document)?, "SPSSODescriptor")?;
        let url =
            |service: Element<'_>, name: &str| Some(service.attribute(name)?.trim().to_owned());
        let mut consumers: Vec<_> =
            services(descriptor, "AssertionConsumerService", POST_BINDING).collect();
        // Metadata §2.2.3: true, then absent, then false.
        consumers
            .sort_by_key(|one| (!one.has_flag("isDefault"), one.attribute("isDefault").is_some()));
        let acs_urls: Vec<_> = consumers.iter().filter_map(|&one| url(one, "Location")).collect();
        if acs_urls.is_empty() {
            return Err(lacks("an AssertionConsumerService with the binding HTTP-POST"));
        }
        let slo_url = services(descriptor, "SingleLogoutService", REDIRECT_BINDING)
            .find_map(|one| url(one, "ResponseLocation").or_else(|| url(one, "Location")));
        let certificates = certificates(descriptor)?;
        Ok(Self { entity_id: entity_id(descriptor)?, acs_urls, certificates, slo_url })
    }
}

/// The metadata of an identity provider that receives all requests at `url` (Metadata §2.4.3).
/// The certificates are in DER. Some applications read only the first, so that is the active one.
pub fn metadata(entity_id: &str, url: &str, certificates: &[impl AsRef<[u8]>]) -> String {
    let [entity_id, url] = [entity_id, url].map(escape_attr);
    let mut keys = String::new();
    for info in certificates.iter().map(|certificate| key_info(certificate.as_ref())) {
        keys += &format!("\n    <md:KeyDescriptor use=\"signing\">{info}</md:KeyDescriptor>");
    }
    format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<md:EntityDescriptor xmlns:md="{METADATA}" xmlns:ds="{DSIG}" entityID="{entity_id}">
  <md:IDPSSODescriptor protocolSupportEnumeration="{PROTOCOL}">{keys}
    <md:SingleLogoutService Binding="{REDIRECT_BINDING}" Location="{url}"/>
    <md:SingleLogoutService Binding="{POST_BINDING}" Location="{url}"/>
    <md:SingleSignOnService Binding="{REDIRECT_BINDING}" Location="{url}"/>
    <md:SingleSignOnService Binding="{POST_BINDING}" Location="{url}"/>
  </md:IDPSSODescriptor>
</md:EntityDescriptor>
"#
    )
}
