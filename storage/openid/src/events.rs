//! Types of the events of the OpenID provider.

use janua_base::error::StorageError;
use janua_state::frame::event_type::details::SESSION_ID;
use janua_state::frame::event_type::{DetailType, EventType};
use janua_state::frame::view::View;

use crate::{Client, ResourceServer, ResourceServerId, TrustedIssuer, TrustedIssuerId};

const CLIENT_ID: DetailType =
    DetailType::text("clientId", "Id of the client", "cli_01jhmvcca0000000000000000c");
const SERVER_ID: DetailType = DetailType::text(
    "resourceServerId",
    "Id of the resource server",
    "res_01jhmvcca0000000000000000r",
);
const ISSUER_ID: DetailType =
    DetailType::text("issuerId", "Id of the trusted issuer", "iss_01jhmvcca0000000000000000t");
const CERTIFICATE_ID: DetailType =
    DetailType::text("certificateId", "Id of the certificate", "crt_01jhmvcca0000000000000000c");
const REASON: DetailType = DetailType::text(
    "reason",
    "The rule, such as `not_allowed`, `ip_not_allowed` or `client_disabled`",
    "not_allowed",
);
const GRANT_ID: DetailType =
    DetailType::text("grantId", "Id of the grant", "grt_01jhmvcca0000000000000000g");

const fn of_client(name: &'static str, description: &'static str) -> EventType {
    EventType::new(name, description).about("clientId").with(&[CLIENT_ID])
}

const fn of_server(name: &'static str, description: &'static str) -> EventType {
    EventType::new(name, description).about("resourceServerId").with(&[SERVER_ID])
}

const fn of_issuer(name: &'static str, description: &'static str) -> EventType {
    EventType::new(name, description).about("issuerId").with(&[ISSUER_ID])
}

const fn of_certificate(name: &'static str, description: &'static str) -> EventType {
    EventType::new(name, description).about("certificateId").with(&[CERTIFICATE_ID])
}

const fn of_grant(name: &'static str, description: &'static str) -> EventType {
    EventType::new(name, description).about("grantId").with(&[GRANT_ID, CLIENT_ID])
}

pub(crate) const CLIENT_CREATED: EventType = of_client("client.created", "Client created");
pub(crate) const CLIENT_UPDATED: EventType =
    of_client("client.updated", "Client changed, or its secret rotated");
pub(crate) const CLIENT_DELETED: EventType = of_client("client.deleted", "Client deleted");
pub(crate) const CLIENT_AUTHORIZED: EventType =
    of_grant("client.authorized", "Code or device code redeemed, or SAML assertion issued")
        .about("clientId");
pub(crate) const ACCESS_DENIED: EventType =
    of_client("client.access_denied", "User refused by the access rule of a client")
        .with(&[CLIENT_ID, REASON]);
pub(crate) const SERVER_CREATED: EventType =
    of_server("resource_server.created", "Resource server created");
pub(crate) const SERVER_UPDATED: EventType =
    of_server("resource_server.updated", "Resource server changed");
pub(crate) const SERVER_DELETED: EventType =
    of_server("resource_server.deleted", "Resource server deleted");
pub(crate) const ISSUER_CREATED: EventType =
    of_issuer("trusted_issuer.created", "Trusted issuer created");
pub(crate) const ISSUER_UPDATED: EventType =
    of_issuer("trusted_issuer.updated", "Trusted issuer changed");
pub(crate) const ISSUER_DELETED: EventType =
    of_issuer("trusted_issuer.deleted", "Trusted issuer deleted");
pub(crate) const CERTIFICATE_CREATED: EventType =
    of_certificate("saml_certificate.created", "SAML certificate created");
pub(crate) const CERTIFICATE_ACTIVATED: EventType =
    of_certificate("saml_certificate.activated", "SAML certificate activated");
pub(crate) const CERTIFICATE_DELETED: EventType =
    of_certificate("saml_certificate.deleted", "SAML certificate deleted");
pub(crate) const GRANT_CREATED: EventType =
    of_grant("grant.created", "Client authorized by a user");
pub(crate) const GRANT_UPDATED: EventType =
    of_grant("grant.updated", "Further scopes or resources granted");
pub(crate) const GRANT_REVOKED: EventType = of_grant("grant.revoked", "Grant revoked");
pub(crate) const TOKENS_REVOKED: EventType =
    EventType::new("session.tokens_revoked", "Tokens of a client ended by a rule or a lost right")
        .about("sessionId")
        .with(&[SESSION_ID, CLIENT_ID]);

pub(crate) const ALL: &[EventType] = &[
    CLIENT_CREATED,
    CLIENT_UPDATED,
    CLIENT_DELETED,
    CLIENT_AUTHORIZED,
    ACCESS_DENIED,
    SERVER_CREATED,
    SERVER_UPDATED,
    SERVER_DELETED,
    ISSUER_CREATED,
    ISSUER_UPDATED,
    ISSUER_DELETED,
    CERTIFICATE_CREATED,
    CERTIFICATE_ACTIVATED,
    CERTIFICATE_DELETED,
    GRANT_CREATED,
    GRANT_UPDATED,
    GRANT_REVOKED,
    TOKENS_REVOKED,
];

/// Returns the name of a resource server, a trusted issuer or a stored client.
pub(crate) fn object_name(view: &View<'_>, id: &str) -> Result<Option<String>, StorageError> {
    if let Ok(server) = id.parse::<ResourceServerId>() {
        return Ok(view.get::<ResourceServer>(server)?.map(|server| server.name));
    }
    if let Ok(issuer) = id.parse::<TrustedIssuerId>() {
        return Ok(view.get::<TrustedIssuer>(issuer)?.map(|trusted| trusted.issuer));
    }
    Ok(Client::find(view, id)?.map(|client| client.settings.name))
}
