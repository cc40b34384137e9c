//! The endpoints of the API, one file for each resource.

pub mod api_keys;
pub mod audit;
pub mod backups;
pub mod cluster;
pub mod email_verification;
pub mod events;
pub mod magic_links;
pub mod mfa;
pub mod oauth;
pub mod organizations;
pub mod outbox;
pub mod passkeys;
pub mod password_reset;
pub mod passwords;
pub mod phones;
pub mod roles;
pub mod scim;
pub mod service;
pub mod sessions;
pub mod single_sign_on;
mod tenant_settings;
pub mod tenants;
pub mod users;
pub mod webhooks;

use crate::endpoint::Endpoint;
use crate::openapi::Tag;

/// Registration of a capability in this crate.
struct Capability {
    endpoints: fn() -> Vec<Endpoint>,
    /// OpenAPI tag that the capability introduces; `None` if existing tags cover its paths.
    tag: Option<Tag>,
}

/// All capabilities, in the order of the API documents.
const ALL: &[Capability] = &[
    Capability { endpoints: passwords::endpoints, tag: Some(passwords::TAG) },
    Capability { endpoints: password_reset::endpoints, tag: None },
    Capability { endpoints: magic_links::endpoints, tag: None },
    Capability { endpoints: sessions::endpoints, tag: Some(sessions::TAG) },
    Capability { endpoints: users::endpoints, tag: Some(users::TAG) },
    Capability { endpoints: phones::endpoints, tag: None },
    Capability { endpoints: email_verification::endpoints, tag: None },
    Capability { endpoints: mfa::endpoints, tag: None },
    Capability { endpoints: passkeys::endpoints, tag: None },
    Capability { endpoints: oauth::endpoints, tag: None },
    Capability { endpoints: organizations::endpoints, tag: Some(organizations::TAG) },
    Capability { endpoints: roles::endpoints, tag: Some(roles::TAG) },
    Capability { endpoints: scim::endpoints, tag: Some(scim::TAG) },
    Capability { endpoints: single_sign_on::endpoints, tag: None },
    Capability { endpoints: tenants::endpoints, tag: Some(tenants::TAG) },
    Capability { endpoints: outbox::endpoints, tag: None },
    Capability { endpoints: api_keys::endpoints, tag: Some(api_keys::TAG) },
    Capability { endpoints: audit::endpoints, tag: Some(audit::TAG) },
    Capability { endpoints: events::endpoints, tag: Some(events::TAG) },
    Capability { endpoints: webhooks::endpoints, tag: None },
    Capability { endpoints: backups::endpoints, tag: None },
    Capability { endpoints: cluster::endpoints, tag: Some(cluster::TAG) },
    Capability { endpoints: service::endpoints, tag: Some(service::TAG) },
    Capability { endpoints: crate::pages::endpoints, tag: Some(crate::pages::TAG) },
];

/// Returns all endpoints, in the order of the API documents.
pub fn endpoints() -> Vec<Endpoint> {
    ALL.iter().flat_map(|capability| (capability.endpoints)()).collect()
}

/// Returns the OpenAPI tags of all capabilities.
pub(crate) fn tags() -> impl Iterator<Item = Tag> {
    ALL.iter().filter_map(|capability| capability.tag)
}
