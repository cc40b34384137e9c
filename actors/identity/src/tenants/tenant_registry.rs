//! Creation and deletion of tenants.
//!
//! Both change two shards, in steps that can be repeated. The sweeper removes tenants that were
//! left incomplete.

use janua_actors::cluster::bootstrap::api_key_record;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::runtime::LocalNode;
use janua_actors::settings::{Settings, encrypt_settings, merge};
use janua_actors::tenant::TenantRef;
use janua_actors::tenant::erasure::{erase, remove, remove_part};
use janua_actors::tokens;
use janua_base::encryption::Key;
use janua_base::ids::{ShardId, TenantId, TenantNumber};
use janua_base::secret::{Purpose, Secret};
use janua_base::task;
use janua_state::cluster::tenant_registry::{Publish, Reserve, TenantRegistryEntry, Unpublish};
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
use janua_state::identity::api_keys::ApiKeyKind;
use janua_state::identity::tenants::{Create, PublicAddress, Tenant};
use serde_json::Value;
use zeroize::Zeroizing;

use super::lifecycle::require_tenant_shard;
use super::{LostTenantInfo, Tenants, merge_settings, provider_secrets};

/// Tenant to create.
#[derive(Debug, Clone)]
pub struct NewTenant {
    /// Public id; generated if absent.
    pub id: Option<TenantId>,
    /// Display name.
    pub name: String,
    /// Name in URLs.
    pub slug: String,
    /// Merge patch for the deployment's settings.
    pub settings: Value,
    /// Maximum size of its records, if there is one.
    pub storage_quota: Option<u64>,
    /// Its shard; by default the one with the fewest tenants.
    pub shard: Option<ShardId>,
}

/// New tenant with its first API keys, which are returned only once.
pub struct CreatedTenant {
    /// Record of the tenant.
    pub tenant: Tenant,
    /// Complete settings of the tenant.
    pub settings: Settings,
    /// Publishable API key: identifies the tenant, and is safe in a browser.
    pub publishable_key: Secret,
    /// Secret API key, for servers.
    pub secret_key: Secret,
}

/// Values that are generated for a tenant before it has a number.
struct GeneratedSecrets {
    id: TenantId,
    publishable: Zeroizing<[u8; 32]>,
    secret: Zeroizing<[u8; 32]>,
}

impl GeneratedSecrets {
    fn of(node: &LocalNode, id: Option<TenantId>) -> Self {
        Self {
            id: id.unwrap_or_else(|| node.clock.new_id(TenantId::new)),
            publishable: Zeroizing::new(node.clock.random()),
            secret: Zeroizing::new(node.clock.random()),
        }
    }

    fn to_bytes(&self) -> Zeroizing<Vec<u8>> {
        let parts = [&*self.publishable, &*self.secret, self.id.as_str().as_bytes()];
        Zeroizing::new(parts.concat())
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (publishable, rest) = bytes.split_first_chunk()?;
        let (secret, id) = rest.split_first_chunk()?;
        Some(Self {
            id: std::str::from_utf8(id).ok()?.parse().ok()?,
            publishable: Zeroizing::new(*publishable),
            secret: Zeroizing::new(*secret),
        })
    }
}

impl Tenants<'_> {
    /// Creates a tenant. A retry with the same idempotency key continues the first request, and
    /// returns the same response.
    pub async fn create(
        self,
        context: &Context,
        new: NewTenant,
    ) -> Result<CreatedTenant, RequestError> {
        let node = self.runtime.node();
        let mut changes = Value::Object(Default::default());
        merge(&mut changes, &new.settings);
        provider_secrets::check_new(&changes, node.clock.now())?;
        let settings = merge_settings(node, &PublicAddress::default(), &changes)?;
        super::mail::check(node, &changes, &node.defaults.texts, &node.defaults, &settings.mail)
            .await?;
        let generated = GeneratedSecrets::of(node, new.id.clone());
        let (generated, number) = self.reserve(context, generated, &new).await?;
        let publishable_key = Secret::new(Purpose::PublishableKey, number, &generated.publishable);
        let secret_key = Secret::new(Purpose::SecretKey, number, &generated.secret);
        let tenant =
            self.make(context, new, &generated.id, number, [&publishable_key, &secret_key]);
        let tenant = tenant.await?;
        let publish = Publish { id: generated.id, number, name: tenant.name.clone() };
        match self
            .runtime
            .node()
            .propose_to(TenantNumber::CLUSTER, &context.for_step(), &publish)
            .await
        {
            Ok(_) => Ok(CreatedTenant { tenant, settings, publishable_key, secret_key }),
            Err(RequestError::Rejected(Rejection::NotFound, _)) => {
                // The creation took so long that the sweeper has released the tenant's name.
                erase(self.runtime.node(), number).await?;
                Err(RequestError::unavailable("the creation of the tenant was cancelled"))
            }
            Err(taken @ RequestError::Rejected(Rejection::SlugTaken, _)) => {
                self.remove_incomplete(number).await?;
                Err(taken)
            }
            Err(error) => Err(error),
        }
    }

    async fn reserve(
        self,
        context: &Context,
        generated: GeneratedSecrets,
        new: &NewTenant,
    ) -> Result<(GeneratedSecrets, TenantNumber), RequestError> {
        let node = self.runtime.node();
        let candidates = match new.shard {
            Some(shard) => vec![require_tenant_shard(node, shard)?],
            None => node.shards.for_tenants().collect(),
        };
        let id = generated.id.clone();
        let slug = new.slug.clone();
        let shards = node.shards.iter().len() as u16;
        let reserve = Reserve { id, slug, candidates, shards };
        match self.runtime.reserve_tenant(context, &reserve, &generated.to_bytes()).await? {
            (number, None) => Ok((generated, number)),
            (number, Some(first)) => {
                Ok((GeneratedSecrets::from_bytes(&first).ok_or_else(lost)?, number))
            }
        }
    }

    /// Creates the tenant in its own shard.
    async fn make(
        self,
        context: &Context,
        new: NewTenant,
        id: &TenantId,
        number: TenantNumber,
        [publishable, secret]: [&Secret; 2],
    ) -> Result<Tenant, RequestError> {
        let node = self.runtime.node();
        let key = Key::new(node.clock.random());
        let mut changes = Value::Object(Default::default());
        merge(&mut changes, &encrypt_settings(&key, &*node.clock, &new.settings)?);
        let algorithm = node.defaults.with(&changes.to_string())?.tokens.signing_algorithm;
        let tenant = Tenant {
            id: id.clone(),
            number,
            name: new.name,
            slug: new.slug,
            created: node.clock.now(),
            settings: changes.to_string(),
            revision: 0,
            key: node.encrypt_tenant_key(&key)?,
            signing_key: 1,
        };
        let keys = [(publishable, ApiKeyKind::Publishable), (secret, ApiKeyKind::Secret)];
        let create = Create {
            signing_key: tokens::generate(algorithm, number, 1, &key, &*node.clock)?,
            api_keys: keys.map(|(secret, kind)| api_key_record(node, secret, kind)).to_vec(),
            tenant: tenant.clone(),
            storage_quota: new.storage_quota,
            replace: false,
        };
        match node.propose_to(number, &context.for_step(), &create).await {
            Ok(()) => Ok(tenant),
            // An earlier request with the same idempotency key has already created the tenant.
            Err(RequestError::Rejected(Rejection::AlreadyExists, _)) => {
                node.get_anywhere::<Tenant>(number, ()).await?.ok_or_else(lost)
            }
            Err(error) => Err(error),
        }
    }

    /// Returns the id of the tenant with this id or slug, also if another node leads its shard. An unknown name is
    /// returned unchanged.
    pub async fn id_of(self, name: TenantId) -> Result<TenantId, RequestError> {
        let records = self.runtime.node().shards.of(TenantNumber::CLUSTER).read().await?;
        let number = {
            let registry = View::new(&records, TenantNumber::CLUSTER);
            if registry.tenant_number(&name)?.is_some() {
                return Ok(name);
            }
            registry.tenant_number_by_name(&name)?
        };
        let Some(number) = number else { return Ok(name) };
        let tenant = self.runtime.node().get_anywhere::<Tenant>(number, ()).await?;
        Ok(tenant.map_or(name, |tenant| tenant.id))
    }

    /// Erases a tenant with all its data. When this returns, no user can log in. The erasure of a large tenant
    /// continues in the background.
    pub async fn purge(self, context: &Context, tenant: &TenantRef) -> Result<(), RequestError> {
        let Tenant { id, slug, .. } = tenant.record().await?;
        self.unpublish_and_erase(context, Unpublish { id, slug }).await
    }

    /// Deletes a lost tenant, which frees its id and slug.
    pub async fn delete_lost(
        self,
        context: &Context,
        tenant: LostTenantInfo,
    ) -> Result<(), RequestError> {
        let TenantRegistryEntry { id, slug, .. } = tenant.entry;
        self.unpublish_and_erase(context, Unpublish { id, slug }).await
    }

    async fn unpublish_and_erase(
        self,
        context: &Context,
        unpublish: Unpublish,
    ) -> Result<(), RequestError> {
        let number = self
            .runtime
            .node()
            .propose_to(TenantNumber::CLUSTER, &context.for_step(), &unpublish)
            .await?;
        self.runtime.forget_tenant(number);
        let is_erased = remove_part(self.runtime.node(), number).await?;
        self.runtime.forget_tenant(number);
        if is_erased {
            return Ok(());
        }
        let node = self.runtime.node().clone();
        // The sweeper continues after a failure.
        task::named("tenant deletion")
            .spawn(async move { remove(&node, number).await.ok() })
            .detach();
        Ok(())
    }
}

fn lost() -> RequestError {
    RequestError::unavailable("a tenant that was reserved cannot be found again")
}
