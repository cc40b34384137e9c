//! The values that a SAML application stores about its identity provider: URLs and certificates.

use std::sync::Arc;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_base::encryption::Key;
use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::secret::Secret;
use janua_identity::single_sign_on::SamlRuntime;
use janua_openid_state::{
    AddSamlCertificate, Client, ClientSettings, SamlCertificate, SamlCertificateId, SamlKey,
    SamlKeys,
};
use janua_saml::{Certificate, InvalidKeyPair, KeyPair, Signer};
use janua_services::clock::Clock;
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
use quick_cache::sync::Cache;
use zeroize::Zeroizing;

use crate::Provider;

/// Parsed keys. They never change; each use reads the id of the active one.
pub(crate) type SignerCache = Arc<Cache<(TenantNumber, SamlCertificateId), Arc<Signer>>>;

/// Converts a pair to the stored form of an active key, with a new id.
pub fn encrypt_saml_key(
    pair: KeyPair,
    key: &Key,
    clock: &(dyn Clock + 'static),
) -> Result<SamlKey, StorageError> {
    let id = clock.new_id(SamlCertificateId::new);
    let parsed = Certificate::from_der(pair.certificate).ok_or_else(unreadable)?;
    let pem = parsed.to_pem();
    let expires = parsed.expires_at;
    Ok(SamlKey {
        certificate: SamlCertificate { id, pem, expires, is_active: true },
        private_key: key.encrypt(clock.random(), id.as_bytes(), &pair.private_key)?,
    })
}

pub(crate) fn unreadable() -> StorageError {
    StorageError::Damaged("a SAML certificate cannot be read".into())
}

pub(crate) fn unavailable(error: janua_saml::Error) -> RequestError {
    RequestError::unavailable(error.to_string())
}

impl Provider {
    /// The URL for requests of logins and logouts.
    pub fn saml_url(&self) -> String {
        format!("{}/saml", self.issuer())
    }

    /// The URL of the identity provider's metadata.
    pub fn saml_metadata_url(&self) -> String {
        format!("{}/metadata", self.saml_url())
    }

    /// The URL that begins a login without a request of the application.
    pub fn saml_start_url(&self, client: &Client) -> String {
        format!("{}/start/{}", self.saml_url(), client.client_id())
    }

    /// Lists the certificates, oldest first.
    pub async fn saml_certificates(&self) -> Result<Vec<SamlCertificate>, RequestError> {
        Ok(self.read(SamlKeys::read).await?.0.into_iter().map(|key| key.certificate).collect())
    }

    /// Adds a private key with its certificate in PEM, or generated ones. `QuotaExceeded` means too many.
    pub async fn add_saml_certificate(
        &self,
        context: &Context,
        given: Option<(Secret, String)>,
    ) -> Result<SamlCertificate, RequestError> {
        let added = self.tenant.propose_with(context, async {
            let key = self.new_saml_key(given).await?;
            PreparedCommand::new(&AddSamlCertificate { key, is_fallback: false })
        });
        Ok(added.await?.reply)
    }

    /// Returns the command that must precede a SAML client of a tenant without a certificate.
    pub async fn first_saml_certificate(
        &self,
        view: &View<'_>,
        settings: &ClientSettings,
    ) -> Result<Option<AddSamlCertificate>, RequestError> {
        if settings.saml.is_none() || view.contains::<SamlKeys>(())? {
            return Ok(None);
        }
        Ok(Some(AddSamlCertificate { key: self.new_saml_key(None).await?, is_fallback: true }))
    }

    /// Returns the active key.
    pub(crate) async fn saml_signer(&self) -> Result<Arc<Signer>, RequestError> {
        let keys = self.read(SamlKeys::read).await?;
        let SamlKey { certificate, private_key } = keys.active().ok_or(Rejection::NotFound)?;
        let parse = async {
            let key = self.tenant.encryption_key().await?;
            let private = Zeroizing::new(key.decrypt(certificate.id.as_bytes(), private_key)?);
            let public = Certificate::from_pem(&certificate.pem).ok_or_else(unreadable)?;
            let signer = self.run_in_saml_pool(move || Signer::new(&private, &public.der)).await?;
            signer.map(Arc::new).map_err(unavailable)
        };
        let id = (self.tenant.number(), certificate.id);
        self.shared.saml_signers.get_or_insert_async(&id, parse).await
    }

    /// Runs work on XML or keys in the tenant's share of the pool.
    pub(crate) async fn run_in_saml_pool<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, RequestError> {
        self.tenant.node().extension::<SamlRuntime>()?.pool.run(self.payer(false), work).await
    }

    async fn new_saml_key(&self, given: Option<(Secret, String)>) -> Result<SamlKey, RequestError> {
        let now = self.now();
        let invalid = |error: InvalidKeyPair| match error {
            InvalidKeyPair::PrivateKey => RequestError::field("privateKey", error.to_string()),
            InvalidKeyPair::Certificate => RequestError::field("certificate", error.to_string()),
        };
        let create = move || match given {
            Some((key, pem)) => KeyPair::from_pem(key.expose(), &pem).map_err(invalid),
            None => KeyPair::generate_for_identity_provider(now).map_err(unavailable),
        };
        let pair = self.run_in_saml_pool(create).await??;
        let key = self.tenant.encryption_key().await?;
        Ok(encrypt_saml_key(pair, &key, &*self.tenant.node().clock)?)
    }
}
