//! SAML connections: the service provider, its requests, and the responses of identity providers.
//!
//! XML and RSA occupy a core, and strangers supply their input. They run in the pool `saml`, in the share of the
//! connection's organization.

mod extension;
mod metadata;
mod responses;

use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{ConnectionId, OrganizationId};
use janua_base::secret::Secret;
use janua_saml::{AuthnRequest, IdentityProvider, KeyPair, ServiceProvider};
use janua_state::frame::command::Rejection;
use janua_state::identity::single_sign_on::Connection;
use janua_state::identity::single_sign_on::saml::{IdpMetadata, SamlSettings, Warning};
use zeroize::Zeroizing;

use self::extension::SamlRuntime;
pub use self::extension::extension;
pub use self::metadata::MetadataSource;
pub(super) use self::metadata::read_metadata;
pub use self::responses::{NextPage, PostedResponse};
use crate::single_sign_on::Connections;

/// The values of a service provider that an identity provider needs.
#[derive(Debug, Clone)]
pub struct ServiceProviderUrls {
    /// `entityID`: the audience of assertions.
    pub entity_id: String,
    /// The assertion consumer service, which receives responses.
    pub acs: String,
    /// The metadata document.
    pub metadata: String,
}

/// Both sides of a complete connection, for a job in the pool.
struct Peers {
    urls: ServiceProviderUrls,
    private_key: Zeroizing<Vec<u8>>,
    idp: IdentityProvider,
}

impl ServiceProviderUrls {
    fn service_provider(&self) -> ServiceProvider<'_> {
        ServiceProvider { entity_id: &self.entity_id, acs_url: &self.acs }
    }
}

/// The service providers of a tenant's SAML connections.
#[derive(Clone, Copy)]
pub struct Saml<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Saml<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Returns the values of the service provider of a connection.
    pub fn service_provider_urls(self, id: ConnectionId) -> ServiceProviderUrls {
        let entity_id =
            format!("{}/auth/saml/{}/{id}", self.tenant.node().issuer, self.tenant.id());
        let (acs, metadata) = (format!("{entity_id}/acs"), format!("{entity_id}/metadata"));
        ServiceProviderUrls { entity_id, acs, metadata }
    }

    /// Returns the metadata of the service provider of a connection, also of a disabled one.
    pub async fn service_provider_metadata(self, id: ConnectionId) -> Result<String, RequestError> {
        let connection = Connections::of(self.tenant).find(id).await?;
        let saml = connection.as_ref().and_then(Connection::saml).ok_or(Rejection::NotFound)?;
        Ok(self.service_provider_urls(id).service_provider().metadata(&saml.certificate))
    }

    /// Returns the present warnings of a connection.
    pub fn warnings(self, connection: &Connection) -> Vec<Warning> {
        connection
            .saml()
            .map(|saml| saml.warnings(self.tenant.node().clock.now()))
            .unwrap_or_default()
    }

    /// Creates the service provider of a new connection, with a key of its own.
    pub(super) async fn new_service_provider(
        self,
        organization: OrganizationId,
        id: ConnectionId,
    ) -> Result<SamlSettings, RequestError> {
        let node = self.tenant.node();
        let (party, now) =
            (self.tenant.party(Some(organization)).in_background(), node.clock.now());
        let pool = &node.extension::<SamlRuntime>()?.pool;
        let pair = pool.run(party, move || KeyPair::generate(now)).await?.map_err(unavailable)?;
        let (cached, nonce) = (self.tenant.cached().await?, node.clock.random());
        let private_key = cached.key.encrypt(nonce, &key_context(id), &pair.private_key)?;
        Ok(SamlSettings::new(private_key, pair.certificate))
    }

    /// Returns the URL that sends the request of a flow to the identity provider.
    pub(crate) async fn login_url(
        self,
        connection: &Connection,
        state: &Secret,
        forces_login: bool,
    ) -> Result<String, RequestError> {
        let (peers, state) = (self.peers(connection).await?, state.clone());
        let now = self.tenant.node().clock.now();
        let build = move || {
            let (id, relay_state) = (&request_id(&state), state.expose());
            let request = AuthnRequest { id, relay_state, forces_login, now };
            peers.urls.service_provider().login_url(&peers.private_key, &peers.idp, &request)
        };
        let party = self.tenant.party(Some(connection.organization));
        let pool = &self.tenant.node().extension::<SamlRuntime>()?.pool;
        pool.run(party, build).await?.map_err(unavailable)
    }

    async fn peers(self, connection: &Connection) -> Result<Peers, RequestError> {
        let (saml, idp) =
            connection.saml().zip(connection.metadata()).ok_or(Rejection::NotFound)?;
        let key = &self.tenant.cached().await?.key;
        Ok(Peers {
            urls: self.service_provider_urls(connection.id),
            private_key: key.decrypt(&key_context(connection.id), &saml.private_key)?.into(),
            idp: identity_provider(idp.clone()),
        })
    }
}

/// The associated data of an encrypted key. It differs from that of a client secret, which providers receive.
fn key_context(id: ConnectionId) -> Vec<u8> {
    [b"saml", id.as_bytes().as_slice()].concat()
}

/// Derives the `ID` of a flow's request from its `state`. It has 160 random bits (SAML Core §1.3.4).
fn request_id(state: &Secret) -> String {
    state.hash().0[..20].iter().fold("_".into(), |id, byte| id + &format!("{byte:02x}"))
}

fn identity_provider(stored: IdpMetadata) -> IdentityProvider {
    let IdpMetadata { entity_id, sso_url, wants_signed_requests, certificates, .. } = stored;
    let certificates = certificates.into_iter();
    let certificates =
        certificates.map(|one| janua_saml::Certificate { der: one.der, expires_at: one.expires });
    IdentityProvider {
        entity_id,
        sso_url,
        wants_signed_requests,
        certificates: certificates.collect(),
    }
}

fn unavailable(error: janua_saml::Error) -> RequestError {
    RequestError::unavailable(error.to_string())
}
