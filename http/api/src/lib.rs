//! The endpoints of the REST API, one module for each capability.

mod api_keys;
mod audit;
mod backups;
mod certificates;
mod cluster;
pub mod configuration;
mod devices;
mod email_codes;
mod email_verification;
mod events;
mod impersonation;
mod magic_links;
mod mail;
mod mfa;
mod organizations;
mod outbox;
mod passkeys;
mod password_reset;
mod passwords;
mod phones;
mod pictures;
mod previews;
pub mod product_events;
mod roles;
pub mod service;
mod sessions;
mod single_sign_on;
mod tenant_settings;
mod tenants;
mod upstream;
mod users;

use janua_http::capability::Capability;

/// Returns the capabilities for users and organizations, in the order of the API documents.
pub fn identity_capabilities() -> Vec<Capability> {
    vec![
        passwords::capability(),
        password_reset::capability(),
        email_codes::capability(),
        magic_links::capability(),
        sessions::capability(),
        users::capability(),
        impersonation::capability(),
        devices::capability(),
        phones::capability(),
        pictures::capability(),
        email_verification::capability(),
        mfa::capability(),
        passkeys::capability(),
        upstream::capability(),
        organizations::capability(),
        roles::capability(),
        single_sign_on::capability(),
    ]
}

/// Returns the capabilities for tenants, in the order of the API documents.
pub fn tenant_capabilities() -> Vec<Capability> {
    vec![tenants::current_capability(), configuration::capability(), tenants::capability()]
}

/// Returns the capabilities that manage mail, keys, events and the cluster, in the order of the API documents.
pub fn management_capabilities() -> Vec<Capability> {
    vec![
        outbox::capability(),
        mail::capability(),
        api_keys::capability(),
        audit::capability(),
        events::capability(),
        backups::capability(),
        certificates::capability(),
        cluster::capability(),
        service::capability(),
    ]
}
