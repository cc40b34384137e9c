//! Single sign-on of organizations: connections to their identity providers, the domains that they have verified, and
//! links by which a customer's administrator sets up both.

mod authority;
mod connections;
mod domains;
mod login;
mod protocol;
pub mod saml;
mod test_logins;

pub use authority::{SetupChange, check_authority};
pub use connections::{
    Connection, ConnectionOwner, CreateConnection, DeleteConnection, UpdateConnection,
};
pub use domains::{AddDomain, Domain, DomainOwner, RemoveDomain, VerifyDomain, domain_of};
pub use janua_provisioning_state::setup_links::{
    CompleteSetup, CreateSetupLink, RevokeSetupLinks, SetupLink, SetupToken,
};
pub(crate) use janua_provisioning_state::setup_links::{SETUP_PERMISSIONS, require_setup_link};
pub(crate) use login::{enabled_connection, remap};
pub use protocol::{ConnectionChanges, OidcSettings, Protocol};
pub use test_logins::{TestLogin, TestResult};

use crate::frame::capability::{Capability, CommandType, Hooks, RecordType, TokenType};
use crate::frame::event::EventType;
use crate::frame::event_type::{DetailType, Resource};
use crate::identity::organizations::AUTHOR_ID;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<CreateConnection>(),
        CommandType::of::<UpdateConnection>(),
        CommandType::of::<DeleteConnection>(),
        CommandType::of::<AddDomain>(),
        CommandType::of::<VerifyDomain>(),
        CommandType::of::<RemoveDomain>(),
        CommandType::of::<CreateSetupLink>(),
        CommandType::of::<RevokeSetupLinks>(),
        CommandType::of::<CompleteSetup>(),
        CommandType::of::<saml::BeginRefresh>(),
        CommandType::of::<saml::RecordRefresh>(),
    ],
    records: &[
        RecordType::of::<Connection>(),
        RecordType::of::<ConnectionOwner>(),
        RecordType::of::<Domain>(),
        RecordType::of::<DomainOwner>(),
        RecordType::of::<SetupLink>(),
        RecordType::of::<TestLogin>(),
        RecordType::of::<saml::RefreshTimer>(),
        RecordType::of::<saml::CertificateReminder>(),
    ],
    tokens: &[TokenType::of::<SetupToken>()],
    events: &[
        CONNECTION_CREATED,
        CONNECTION_UPDATED,
        CONNECTION_DELETED,
        CONNECTION_EXPIRING,
        DOMAIN_ADDED,
        DOMAIN_VERIFIED,
        DOMAIN_REMOVED,
        SETUP_LINK_CREATED,
        SETUP_LINK_REVOKED,
        SETUP_COMPLETED,
    ],
    hooks: Hooks {
        disable_authored: Some(connections::disable_authored),
        list_authored: Some(connections::list_authored),
        ..Hooks::NONE
    },
    ..Capability::EMPTY
};

const CONNECTION_ID: DetailType =
    DetailType::text("connectionId", "Id of the connection", "conn_01jhmvcca0000000000000000n");
const DOMAIN: DetailType = DetailType::text("domain", "The domain", "acme.com");

/// A connection to an identity provider was created.
pub const CONNECTION_CREATED: EventType =
    EventType::new("organization.connection_created", "Connection to an identity provider created")
        .about("connectionId")
        .with(&[CONNECTION_ID])
        .showing(Resource::Connection);
/// A connection was changed.
pub const CONNECTION_UPDATED: EventType =
    EventType::new("organization.connection_updated", "Connection to an identity provider changed")
        .about("connectionId")
        .with(&[CONNECTION_ID])
        .showing(Resource::Connection);
/// A connection was deleted.
pub const CONNECTION_DELETED: EventType =
    EventType::new("organization.connection_deleted", "Connection to an identity provider deleted")
        .about("connectionId")
        .with(&[CONNECTION_ID]);
/// The last certificate of a SAML connection expires within 30 or 7 days.
pub const CONNECTION_EXPIRING: EventType = EventType::new(
    "organization.connection_expiring",
    "Last certificate of an identity provider expires within 30 or 7 days",
)
.about("connectionId")
.with(&[
    CONNECTION_ID,
    DetailType::text("expiresAt", "Expiry of the certificate", "2025-02-14T10:30:00Z"),
])
.showing(Resource::Connection);
/// A domain was added to an organization.
pub const DOMAIN_ADDED: EventType =
    EventType::new("organization.domain_added", "Domain added to organization")
        .about("domain")
        .with(&[DOMAIN])
        .showing(Resource::Domain);
/// An organization has verified a domain.
pub const DOMAIN_VERIFIED: EventType =
    EventType::new("organization.domain_verified", "Ownership of a domain verified")
        .about("domain")
        .with(&[DOMAIN])
        .showing(Resource::Domain);
/// A domain was removed from an organization.
pub const DOMAIN_REMOVED: EventType =
    EventType::new("organization.domain_removed", "Domain removed from organization")
        .about("domain")
        .with(&[DOMAIN]);
/// A setup link was created.
pub const SETUP_LINK_CREATED: EventType =
    EventType::new("organization.setup_link_created", "Setup link created").about("organizationId");
/// A setup link has ended with the authority of its author.
pub const SETUP_LINK_REVOKED: EventType = EventType::new(
    "organization.setup_link_revoked",
    "Setup link ended with its author's authority",
)
.about("organizationId")
.with(&[AUTHOR_ID]);
/// The setup by a link was completed.
pub const SETUP_COMPLETED: EventType =
    EventType::new("organization.setup_completed", "Setup by a link completed")
        .about("organizationId");
