//! SAML connections: the service provider, its requests, and the responses of identity providers.
//!
//! XML and RSA occupy a core, and strangers supply their input. They run in the pool `saml`, in the share of the
//! connection's organization.

mod extension;
mod metadata;
mod requests;
mod responses;

use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{ConnectionId, OrganizationId};
use janua_base::secret::Secret;
use janua_saml::{IdentityProvider, KeyPair, ServiceProvider};
use janua_state::frame::command::Rejection;
use janua_state::identity::single_sign_on::Connection;
use janua_state::identity::single_sign_on::saml::{IdpMetadata, SamlSettings, Warning};
use zeroize::Zeroizing;

pub use self::extension::{SamlRuntime, extension};
pub use self::metadata::MetadataSource;
pub(super) use self::metadata::read_metadata;
pub use self::requests::{REQUEST_PAGE, RequestForm};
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
    /// The entity id that is also valid, if a server has set another one.
    default_entity_id: Option<String>,
    acs_alias: Option<String>,
}

/// Both sides of a complete connection, for a job in the pool.
struct Peers {
    urls: ServiceProviderUrls,
    private_key: Zeroizing<Vec<u8>>,
    idp: IdentityProvider,
}

impl ServiceProviderUrls {
    /// Calls `job` with all names. The aliases are first, because the identity provider may have only these.
    fn with_names<T>(&self, job: impl FnOnce(ServiceProvider<'_>) -> T) -> T {
        let entity_ids = [&*self.entity_id].into_iter().chain(self.default_entity_id.as_deref());
        let acs_urls = self.acs_alias.as_deref().into_iter().chain([&*self.acs]);
        job(ServiceProvider {
            entity_ids: &Vec::from_iter(entity_ids),
            acs_urls: &Vec::from_iter(acs_urls),
        })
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
    pub fn service_provider_urls(
        self,
        connection: &Connection,
        saml: &SamlSettings,
    ) -> ServiceProviderUrls {
        let urls = self.tenant.urls();
        let tenant = self.tenant.id();
        let id = connection.id;
        let base =
            format!("{}/auth/saml/{tenant}/{id}", urls.base_at(connection.base_url.as_deref()));
        ServiceProviderUrls {
            entity_id: saml.sp_entity_id.as_ref().unwrap_or(&base).clone(),
            acs: format!("{base}/acs"),
            metadata: format!("{base}/metadata"),
            default_entity_id: saml.sp_entity_id.is_some().then_some(base),
            acs_alias: saml.acs_alias.clone(),
        }
    }

    /// Returns the metadata of the service provider of a connection, also of a disabled one.
    pub async fn service_provider_metadata(self, id: ConnectionId) -> Result<String, RequestError> {
        let connection = Connections::of(self.tenant).find(id).await?.ok_or(Rejection::NotFound)?;
        let saml = connection.saml().ok_or(Rejection::NotFound)?;
        Ok(self
            .service_provider_urls(&connection, saml)
            .with_names(|sp| sp.metadata(&saml.certificate)))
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
        let payer = self.tenant.payer(Some(organization)).in_background();
        let now = node.clock.now();
        let pool = &node.extension::<SamlRuntime>()?.pool;
        let pair = pool.run(payer, move || KeyPair::generate(now)).await?.map_err(unavailable)?;
        let cached = self.tenant.cached().await?;
        let nonce = node.clock.random();
        let private_key =
            cached.key.encrypt(nonce, &SamlSettings::key_context(id), &pair.private_key)?;
        Ok(SamlSettings::new(private_key, pair.certificate))
    }

    async fn peers(self, connection: &Connection) -> Result<Peers, RequestError> {
        let (saml, idp) =
            connection.saml().zip(connection.metadata()).ok_or(Rejection::NotFound)?;
        let key = &self.tenant.cached().await?.key;
        Ok(Peers {
            urls: self.service_provider_urls(connection, saml),
            private_key: key
                .decrypt(&SamlSettings::key_context(connection.id), &saml.private_key)?
                .into(),
            idp: identity_provider(idp.clone()),
        })
    }
}

/// Derives the `ID` of a flow's request from its `state`. It has 160 random bits (SAML Core §1.3.4).
fn request_id(state: &Secret) -> String {
    state.hash().0[..20].iter().fold("_".into(), |id, byte| id + &format!("{byte:02x}"))
}

fn identity_provider(stored: IdpMetadata) -> IdentityProvider {
    let IdpMetadata { entity_id, sso_url, needs_post, wants_signed_requests, certificates, .. } =
        stored;
    let certificates = certificates.into_iter();
    let certificates =
        certificates.map(|one| janua_saml::Certificate { der: one.der, expires_at: one.expires });
    IdentityProvider {
        entity_id,
        sso_url,
        needs_post,
        wants_signed_requests,
        certificates: certificates.collect(),
    }
}

fn unavailable(error: janua_saml::Error) -> RequestError {
    RequestError::unavailable(error.to_string())
}
