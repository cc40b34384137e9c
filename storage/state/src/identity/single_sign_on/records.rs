//! Records of connections and domains, with their indexes and reads.

use std::time::Duration;

use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_base::url_source::UrlSource;
use serde::{Deserialize, Serialize};

use crate::frame::command::{ApplyError, ImpersonalReply, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::organizations::records::Organization;

/// Maximum number of connections of an organization.
pub(super) const MAX_CONNECTIONS: usize = 10;

/// A connection to an identity provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Connection {
    pub id: ConnectionId,
    pub organization: OrganizationId,
    /// The member who has chosen the issuer or its metadata; `None` if a server did.
    pub author: Option<UserId>,
    /// The source of the issuer, or of the URL of the metadata.
    pub url_source: UrlSource,
    /// The tenant's own public URL at the creation. The provider has URLs that begin with it.
    pub base_url: Option<String>,
    pub protocol: Protocol,
    /// True if a login adds a user who is neither a member nor invited.
    pub allows_jit_provisioning: bool,
    /// True if its logins meet the tenant's rule for second factors. Only a server sets it.
    pub trusts_mfa: bool,
    /// True if members can sign in with it.
    pub is_enabled: bool,
    /// Time of creation.
    pub created: Timestamp,
    /// The last failure that the connection itself has caused, until a login succeeds. No stranger can set it.
    pub fault: Option<Failure>,
}

impl Record for Connection {
    const KIND: u16 = 53;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, ConnectionId);

    fn remove(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        Ok(self.delete(context)?)
    }
}

impl ImpersonalReply for Connection {}

impl Connection {
    /// The settings of an OpenID Connect connection.
    pub fn oidc(&self) -> Option<&OidcSettings> {
        match &self.protocol {
            Protocol::Oidc(oidc) => Some(oidc),
            Protocol::Saml(_) => None,
        }
    }

    /// The settings of a SAML connection.
    pub fn saml(&self) -> Option<&SamlSettings> {
        match &self.protocol {
            Protocol::Oidc(_) => None,
            Protocol::Saml(saml) => Some(saml),
        }
    }

    /// The metadata of a SAML connection, if it is known.
    pub fn metadata(&self) -> Option<&IdpMetadata> {
        self.saml()?.metadata.as_ref()
    }

    /// The OpenID issuer or the SAML entity id of the provider; empty if it is not known yet.
    pub fn issuer(&self) -> &str {
        match &self.protocol {
            Protocol::Oidc(oidc) => &oidc.issuer,
            Protocol::Saml(saml) => saml.metadata.as_ref().map_or("", |idp| &idp.entity_id),
        }
    }

    /// The URL from which the node reads the documents of the provider, if there is one.
    pub fn called_url(&self) -> Option<&String> {
        self.oidc().map(|oidc| &oidc.issuer).or_else(|| self.metadata()?.url.as_ref())
    }

    /// The client id at the provider. It is empty for SAML.
    pub fn client_id(&self) -> &str {
        self.oidc().map_or("", |oidc| &oidc.client_id)
    }

    /// True if users can be sent to the provider.
    pub fn is_complete(&self) -> bool {
        !self.issuer().is_empty() && self.oidc().is_none_or(|oidc| !oidc.client_id.is_empty())
    }

    /// True if the connection is enabled, and has a fault.
    pub fn is_failing(&self) -> bool {
        self.is_enabled && self.fault.is_some()
    }
}

/// The organization of a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectionOwner(pub OrganizationId);

impl Record for ConnectionOwner {
    const KIND: u16 = 54;
    const BOUND: Bound = Bound::Per("Connection");
    type Key<'a> = ConnectionId;
}

/// Index of the failing connections of a tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailingConnection(pub ConnectionId);

impl Record for FailingConnection {
    const KIND: u16 = 310;
    const BOUND: Bound = Bound::Per("Connection");
    type Key<'a> = ConnectionId;
}

/// The protocol of a connection, with its settings. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Protocol {
    /// OpenID Connect.
    Oidc(OidcSettings),
    /// SAML 2.0.
    Saml(Box<SamlSettings>),
}

/// The client at an OpenID provider.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OidcSettings {
    /// The issuer (OpenID Connect Discovery §3); empty if it is not known yet.
    pub issuer: String,
    /// The client id at the provider; empty if it is not known yet.
    pub client_id: String,
    /// The client secret, encrypted with the tenant's key.
    pub client_secret: Option<Encrypted>,
    /// Further audiences that an ID token may have.
    pub trusted_audiences: Vec<String>,
    /// The claim with the groups, instead of the usual ones.
    pub groups_claim: Option<String>,
    /// The last failed login.
    pub last_failure: Option<Failure>,
}

/// The service provider of a connection, and its identity provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SamlSettings {
    /// RSA key of the service provider, encrypted with the tenant's key.
    pub private_key: Encrypted,
    /// Certificate of that key, in DER.
    pub certificate: Vec<u8>,
    /// The entity id of a former service provider. Only a server sets it.
    pub sp_entity_id: Option<String>,
    /// A URL that a proxy forwards to the assertion consumer service. Only a server sets it.
    pub acs_alias: Option<String>,
    /// The identity provider; `None` if it is not known yet.
    pub metadata: Option<IdpMetadata>,
    pub attribute_mapping: AttributeMapping,
    /// The page that receives IdP-initiated logins; `None` if they are off.
    pub idp_initiated_page: Option<String>,
    /// True if the last refresh of the metadata has failed.
    pub is_metadata_unavailable: bool,
    /// Times of the latest refreshes that an unknown key has caused.
    pub refreshes: Vec<Timestamp>,
    /// The last failure of an open flow, or of a signed IdP-initiated response.
    pub last_failure: Option<Failure>,
}

/// The values from the metadata of an identity provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IdpMetadata {
    /// The URL of the document; `None` if it was uploaded.
    pub url: Option<String>,
    /// `entityID`: the issuer of responses.
    pub entity_id: String,
    /// The endpoint for requests.
    pub sso_url: String,
    /// True if that endpoint has the binding HTTP-POST.
    pub needs_post: bool,
    /// `WantAuthnRequestsSigned`
    pub wants_signed_requests: bool,
    /// The certificates whose keys may sign responses.
    pub certificates: Vec<Certificate>,
}

impl IdpMetadata {
    /// True if it has another URL than `before`, or is an upload with a new certificate.
    pub(super) fn adds_keys_to(&self, before: &Self) -> bool {
        match self.url {
            Some(_) => self.url != before.url,
            None => self.certificates.iter().any(|one| !before.certificates.contains(one)),
        }
    }

    /// The expiry of the last certificate.
    pub(super) fn expires(&self) -> Option<Timestamp> {
        self.certificates.iter().map(|certificate| certificate.expires).max()
    }
}

/// An X.509 certificate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Certificate {
    pub der: Vec<u8>,
    /// `notAfter`. An expired certificate still verifies signatures.
    pub expires: Timestamp,
}

impl Certificate {
    /// SHA-256 of the DER encoding, in lower-case hexadecimal.
    pub fn fingerprint(&self) -> String {
        SecretHash::of_bytes(&self.der).0.iter().map(|byte| format!("{byte:02x}")).collect()
    }
}

/// Names of attributes that replace the default ones.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttributeMapping {
    pub email: Option<String>,
    pub first_name: Option<String>,
    pub last_name: Option<String>,
    pub groups: Option<String>,
}

/// A failed login through a connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// Name of the violated rule, such as `audience`.
    pub reason: String,
    /// The cause, such as the expected and the received value. It may contain text of an anonymous sender.
    pub message: String,
    pub at: Timestamp,
}

/// Time between two scheduled refreshes.
const INTERVAL: Duration = Duration::from_secs(6 * 3600);

/// Time after which a scheduled refresh without a recorded result starts again.
const RETRY: Duration = Duration::from_secs(60);

/// The next scheduled refresh of a connection. The leader starts it when the record expires.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefreshTimer {
    pub connection: ConnectionId,
    pub due: Timestamp,
}

impl Record for RefreshTimer {
    const KIND: u16 = 153;
    const BOUND: Bound = Bound::Per("Connection");
    type Key<'a> = ConnectionId;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.due)
    }

    /// Invariant: an expired timer is set again, until a result is recorded. Otherwise a leader that fails
    /// during the refresh of the metadata would end all scheduled refreshes of the connection.
    fn on_expiry(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        let due = context.now.after(RETRY);
        Ok(context.put::<Self>(self.connection, &Self { due, ..self })?)
    }
}

impl RefreshTimer {
    /// Starts the interval again, or ends the refreshes of metadata without a URL.
    pub(super) fn set(
        context: &mut ApplyContext<'_, '_>,
        connection: ConnectionId,
        has_url: bool,
    ) -> Result<(), StorageError> {
        if !has_url {
            context.delete::<Self>(connection);
            return Ok(());
        }
        context.put::<Self>(connection, &Self { connection, due: context.now.after(INTERVAL) })
    }
}

/// Maximum number of domains of an organization.
pub const MAX_DOMAINS: usize = 100;

/// A domain that an organization has verified, or is about to verify.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Domain {
    pub organization: OrganizationId,
    /// The domain in the form that it has in normalized addresses: Unicode, in lower case.
    pub domain: String,
    /// The content of the TXT record.
    pub txt_value: String,
    /// Time of creation.
    pub created: Timestamp,
    /// Time at which the TXT record was found.
    pub verified: Option<Timestamp>,
    /// True if each user with a verified address in the domain may join. Only a verified domain has it.
    pub allows_joining: bool,
}

impl Record for Domain {
    const KIND: u16 = 55;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, &'a str);

    fn remove(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        self.delete(context)
    }
}

impl ImpersonalReply for Domain {}

/// The organization that has verified a domain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DomainOwner(pub OrganizationId);

impl Record for DomainOwner {
    const KIND: u16 = 56;
    const BOUND: Bound = Bound::Per("Domain");
    type Key<'a> = &'a str;
}

/// The domain of a normalized email address.
pub fn domain_of(email: &str) -> &str {
    email.rsplit_once('@').map_or("", |(_, domain)| domain)
}

impl View<'_> {
    /// The connections of an organization, in the order of their creation.
    pub fn connections_of(
        &self,
        organization: OrganizationId,
    ) -> Result<Vec<Connection>, StorageError> {
        self.list(organization)
    }

    /// The connections with which members can sign in.
    pub fn enabled_connections(&self, id: OrganizationId) -> Result<Vec<Connection>, StorageError> {
        Ok(self.connections_of(id)?.into_iter().filter(|one| one.is_enabled).collect())
    }

    /// At most `max` failing connections of the tenant. The `fault` of each one has the cause.
    pub fn failing_connections(&self, max: usize) -> Result<Vec<Connection>, StorageError> {
        let index = self.list_after::<FailingConnection>((), None, max)?;
        index.iter().filter_map(|entry| self.connection(entry.0).transpose()).collect()
    }

    /// Adds the organization to the connection of a login, if it has one. The connection must still exist.
    pub(crate) fn connection_key(
        &self,
        id: Option<ConnectionId>,
    ) -> Result<Option<(OrganizationId, ConnectionId)>, ApplyError> {
        let Some(id) = id else { return Ok(None) };
        let ConnectionOwner(organization) = self.get(id)?.ok_or(Rejection::InvalidToken)?;
        Ok(Some((organization, id)))
    }

    /// The connection with an id.
    pub fn connection(&self, id: ConnectionId) -> Result<Option<Connection>, StorageError> {
        match self.get::<ConnectionOwner>(id)? {
            Some(ConnectionOwner(organization)) => self.get((organization, id)),
            None => Ok(None),
        }
    }

    /// The domains of an organization, in alphabetical order.
    pub fn domains_of(&self, organization: OrganizationId) -> Result<Vec<Domain>, StorageError> {
        self.list(organization)
    }

    /// The organization that has verified the domain of a normalized address.
    pub fn organization_by_address(
        &self,
        email: Option<&str>,
    ) -> Result<Option<OrganizationId>, StorageError> {
        let Some(email) = email else { return Ok(None) };
        match self.get::<DomainOwner>(domain_of(email))? {
            Some(DomainOwner(id)) => Ok(self.contains::<Organization>(id)?.then_some(id)),
            None => Ok(None),
        }
    }
}
