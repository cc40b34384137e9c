//! Single sign-on of organizations: connections to their identity providers, and the domains that they have verified.

mod connections;
mod discovery;
mod domains;
mod failures;
mod joining;
mod login;
mod protocol;
pub(super) mod records;
pub mod saml;
mod test_logins;

pub use connections::{CreateConnection, DeleteConnection, UpdateConnection};
pub use discovery::Discovery;
pub use domains::{AddDomain, RemoveDomain, UpdateDomain, VerifyDomain};
pub use joining::JoinByDomain;
pub(crate) use login::enabled_connection;
pub use protocol::ConnectionChanges;
pub use records::{
    Connection, ConnectionOwner, Domain, DomainOwner, Failure, MAX_DOMAINS, OidcSettings, Protocol,
    domain_of,
};
pub use test_logins::{TestLogin, TestResult};

use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::event::EventType;
use crate::frame::event_type::DetailType;
use crate::identity::audit::resources;
use crate::identity::callbacks::Callbacks;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<CreateConnection>(),
        CommandType::of::<UpdateConnection>(),
        CommandType::of::<DeleteConnection>(),
        CommandType::of::<AddDomain>(),
        CommandType::of::<VerifyDomain>(),
        CommandType::of::<RemoveDomain>(),
        CommandType::of::<UpdateDomain>(),
        CommandType::of::<JoinByDomain>(),
        CommandType::of::<saml::BeginRefresh>(),
        CommandType::of::<saml::RecordRefresh>(),
    ],
    records: &[
        RecordType::of::<Connection>(),
        RecordType::of::<ConnectionOwner>(),
        RecordType::of::<records::FailingConnection>(),
        RecordType::of::<Domain>(),
        RecordType::of::<DomainOwner>(),
        RecordType::of::<TestLogin>(),
        RecordType::of::<saml::RefreshTimer>(),
        RecordType::of::<saml::CertificateReminder>(),
    ],
    events: &[
        CONNECTION_CREATED,
        CONNECTION_UPDATED,
        CONNECTION_DELETED,
        CONNECTION_EXPIRING,
        DOMAIN_ADDED,
        DOMAIN_VERIFIED,
        DOMAIN_UPDATED,
        DOMAIN_REMOVED,
    ],
    callbacks: Callbacks {
        disable_authored: Some(connections::disable_authored),
        list_authored: Some(connections::list_authored),
        ..Callbacks::NONE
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
        .showing(resources::CONNECTION);
/// A connection was changed.
pub const CONNECTION_UPDATED: EventType =
    EventType::new("organization.connection_updated", "Connection to an identity provider changed")
        .about("connectionId")
        .with(&[CONNECTION_ID])
        .showing(resources::CONNECTION);
/// A connection was deleted.
pub const CONNECTION_DELETED: EventType =
    EventType::new("organization.connection_deleted", "Connection to an identity provider deleted")
        .about("connectionId")
        .with(&[CONNECTION_ID])
        .showing(resources::OBJECT_NAME);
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
.showing(resources::CONNECTION);
/// A domain was added to an organization.
pub const DOMAIN_ADDED: EventType =
    EventType::new("organization.domain_added", "Domain added to organization")
        .about("domain")
        .with(&[DOMAIN])
        .showing(resources::DOMAIN);
/// An organization has verified a domain.
pub const DOMAIN_VERIFIED: EventType =
    EventType::new("organization.domain_verified", "Ownership of a domain verified")
        .about("domain")
        .with(&[DOMAIN])
        .showing(resources::DOMAIN);
/// Joining by a domain was turned on or off.
pub const DOMAIN_UPDATED: EventType =
    EventType::new("organization.domain_updated", "Joining by a domain turned on or off")
        .about("domain")
        .with(&[DOMAIN, DetailType::flag("autoJoin", "True if its users may join", true)])
        .showing(resources::DOMAIN);
/// A domain was removed from an organization.
pub const DOMAIN_REMOVED: EventType =
    EventType::new("organization.domain_removed", "Domain removed from organization")
        .about("domain")
        .with(&[DOMAIN]);
