//! Single sign-on of organizations: connections, domains, and the links that set them up.

mod changes;
mod connections;
mod discovery;
mod domains;
mod saml;

pub use changes::{ConnectionKind, ConnectionUpdate};
pub use discovery::Discovery;
pub use domains::{txt_name, without_scheme};
pub use janua_provisioning_actors::setup_links::{CreatedSetupLink, Setup};
pub(crate) use saml::ScheduledRefresh;
pub use saml::{MetadataSource, NextPage, PostedResponse, ServiceProviderUrls};
