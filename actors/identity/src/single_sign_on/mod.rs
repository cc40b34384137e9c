//! Single sign-on of organizations: connections and domains.

mod changes;
mod connections;
mod discovery;
mod domains;
mod failures;
mod saml;

pub use changes::{ConnectionKind, ConnectionUpdate};
pub use connections::Connections;
pub use domains::{Domains, normalize as normalize_domain, txt_name, without_scheme};
pub use saml::{
    MetadataSource, NextPage, PostedResponse, REQUEST_PAGE, RequestForm, Saml, SamlRuntime,
    ServiceProviderUrls, extension,
};
