//! SAML 2.0 for both roles: metadata, requests and responses. It has no state and no I/O.
//!
//! "Core", "Bindings", "Profiles" and "Metadata" are the parts of the OASIS standard.

mod attributes;
mod certificate;
mod conditions;
mod encryption;
mod failure;
pub mod identity_provider;
mod key_pair;
mod metadata;
mod oaep;
mod response;
mod service_provider;
mod signature;
mod signer;
mod xml;

pub use attributes::{AttributeMapping, Profile};
pub use certificate::Certificate;
pub use failure::{Error, Failure, Reason};
pub use key_pair::{InvalidKeyPair, KeyPair};
pub use metadata::{IdentityProvider, InvalidMetadata};
pub use response::{Assertion, Validation};
pub use service_provider::{AuthnRequest, ServiceProvider};
pub use signer::Signer;
pub use xml::is_xml_text;

/// Maximum size of metadata, and of a response after Base64 decoding.
pub const MAX_DOCUMENT_BYTES: usize = 512 * 1024;
