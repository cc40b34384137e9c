//! State of a tenant that a node caches until one of its records changes.

use std::sync::Arc;

use janua_base::dependencies::{self, Dependencies};
use janua_base::encryption::{Encrypted, Key};
use janua_base::ids::TenantNumber;
use janua_base::secret::Secret;
use janua_state::frame::command::Rejection;
use janua_state::frame::ended_secret::{EncryptedSecret, EndedSecretKey, keyed_hash};
use janua_state::identity::tenants::{Pause, SigningKey, Suspension, Tenant, TenantDomain};

use super::{TenantInner, TenantUrls};
use crate::cluster::recovery::require_not_lost;
use crate::error::RequestError;
use crate::runtime::LocalNode;
use crate::settings::{Applications, Settings};
use crate::tokens::Keys;

/// A tenant's record, settings and keys.
pub struct CachedTenant {
    dependencies: Dependencies,
    /// The record.
    pub tenant: Tenant,
    /// Present while the operator has suspended the tenant.
    pub suspension: Option<Suspension>,
    /// True for a restored copy that must not call receivers or directories yet.
    pub is_paused: bool,
    /// The settings, merged with the deployment's defaults.
    pub settings: Arc<Settings>,
    pub urls: Arc<TenantUrls>,
    /// Signing keys.
    pub keys: Keys,
    /// The current signing key, as it is stored.
    pub(crate) signing: SigningKey,
    /// The key that encrypts the tenant's readable secrets.
    pub key: Key,
    /// The decrypted [`EndedSecretKey`].
    pub ended_secret_key: Key,
    pub(crate) idempotency: Key,
}

impl CachedTenant {
    /// Reads the state from this node's replica.
    pub(super) fn load(shared: &TenantInner) -> Result<Arc<Self>, RequestError> {
        let (read, dependencies) =
            dependencies::record(shared.node.clock.now(), || Self::read(shared));
        dependencies.inherit();
        Ok(Arc::new(Self { dependencies, ..read? }))
    }

    /// Returns true if the state is current. The caller then depends on its records.
    pub(crate) fn reuse(&self) -> bool {
        let is_current = self.dependencies.are_unchanged();
        if is_current {
            self.dependencies.inherit();
        }
        is_current
    }

    /// Encrypts the secret of a webhook or hook. Decryption requires the same `context`.
    pub fn encrypt_secret(
        &self,
        nonce: [u8; 12],
        context: &[u8],
        secret: &Secret,
    ) -> Result<EncryptedSecret, RequestError> {
        let encrypted = self.key.encrypt(nonce, context, secret.expose().as_bytes())?;
        Ok(EncryptedSecret { encrypted, hash: keyed_hash(&self.ended_secret_key, secret.hash()) })
    }

    fn read(shared: &TenantInner) -> Result<Self, RequestError> {
        let records = &shared.node.shards.follow(shared.number)?;
        let view = shared.view(records);
        let Some(tenant) = view.tenant()? else {
            require_not_lost(records, shared.number)?;
            return Err(Rejection::NotFound.into());
        };
        let domain = view.get::<TenantDomain>(())?.unwrap_or_default();
        let urls = Arc::new(TenantUrls::new(&shared.node, &tenant.id, &domain));
        let settings = Arc::new(match shared.number {
            TenantNumber::CLUSTER => match shared.node.administrators() {
                Ok(administrators) => administrators.tenant_settings(&shared.node.defaults),
                Err(_) => shared.node.defaults.clone(),
            },
            _ => Settings {
                texts: shared.node.catalogues.of(shared.number, &view)?,
                applications: Applications::read(&view)?,
                ..shared.node.settings_at(&urls.own, &tenant.own_settings())?
            },
        });
        let key = Tenant::decrypt_key(&shared.node.cluster_key, &tenant.key)?;
        let stored = view.list::<SigningKey>(())?;
        let signing = stored.iter().find(|key| key.number == tenant.signing_key).cloned();
        let signing = signing.ok_or_else(|| RequestError::unavailable("no key to sign with"))?;
        let mut keys =
            Keys::decrypt(&stored, tenant.signing_key, &key, &urls.base, tenant.id.as_str())?;
        keys.former_issuers.clone_from(&urls.accepted_bases);
        let ended_secret_key = match view.get::<EndedSecretKey>(())? {
            Some(EndedSecretKey(stored)) => Tenant::decrypt_key(&key, &stored)?,
            None => EndedSecretKey::derive(&key),
        };
        let idempotency = key.derive("idempotency");
        Ok(Self {
            dependencies: Dependencies::default(),
            tenant,
            suspension: view.get(())?,
            is_paused: view.contains::<Pause>(())?,
            settings,
            urls,
            keys,
            signing,
            key,
            ended_secret_key,
            idempotency,
        })
    }
}

impl LocalNode {
    /// Encrypts the key of a new tenant with the cluster key.
    pub fn encrypt_tenant_key(&self, key: &Key) -> Result<Encrypted, RequestError> {
        Ok(self.cluster_key.encrypt(self.clock.random(), Tenant::KEY_CONTEXT, key.expose())?)
    }
}
