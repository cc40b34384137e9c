//! Creation of the cluster with its first tenant.

use janua_base::encryption::Key;
use janua_base::ids::{ApiKeyId, TenantId, TenantNumber};
use janua_base::secret::{Purpose, Secret};
use janua_engine::Shards;
use janua_state::cluster::tenant_registry::TenantRegistryEntry;
use janua_state::cluster::{Cluster, CreateCluster};
use janua_state::frame::expiry::RemoveExpired;
use janua_state::frame::permission::Permissions;
use janua_state::frame::view::View;
use janua_state::identity::api_keys::{ApiKey, ApiKeyKind};
use janua_state::identity::tenants::{Create, Tenant};

use crate::error::RequestError;
use crate::runtime::{LocalNode, Runtime};
use crate::tokens;

/// Name of the tenant that is created with the cluster.
const DEFAULT_NAME: &str = "Default";

/// Secrets for a new cluster; missing ones are generated.
#[derive(Debug, Clone, Default)]
pub struct Bootstrap {
    /// `jpk_…`
    pub publishable_key: Option<Secret>,
    /// `jsk_…`
    pub secret_key: Option<Secret>,
    /// `jop_…`
    pub operator_token: Option<Secret>,
}

/// Secrets of a new cluster, which its operator receives only once.
#[derive(Debug, Clone)]
pub struct ClusterSecrets {
    /// Tenant that was created.
    pub tenant: TenantId,
    /// Publishable API key: identifies the tenant, and is safe in a browser.
    pub publishable_key: Secret,
    /// Secret API key, for servers.
    pub secret_key: Secret,
    /// Operator token, for `/admin` and the command line.
    pub operator_token: Secret,
}

/// True if the cluster exists. Before that, nothing in the records is usable.
pub async fn cluster_exists(shards: &Shards) -> Result<bool, RequestError> {
    let records = shards.of(TenantNumber::CLUSTER).read().await?;
    Ok(View::new(&records, TenantNumber::CLUSTER).get::<Cluster>(())?.is_some())
}

impl Runtime {
    /// Creates the cluster, unless it exists. The default tenant and the console come first. The
    /// cluster's own records come last and complete the creation. After an interruption, the
    /// creation starts again.
    pub async fn create_cluster(
        &self,
        bootstrap: Bootstrap,
    ) -> Result<Option<ClusterSecrets>, RequestError> {
        if cluster_exists(self.node().shards.shards()).await? {
            return Ok(None);
        }
        let secrets = self.generate_secrets(bootstrap);
        let api_keys = vec![
            api_key_record(self.node(), &secrets.publishable_key, ApiKeyKind::Publishable),
            api_key_record(self.node(), &secrets.secret_key, ApiKeyKind::Secret),
        ];
        let default = secrets.tenant.clone();
        self.create_first_tenant(default, TenantNumber::DEFAULT, DEFAULT_NAME, api_keys).await?;
        let console = TenantId::console();
        self.create_first_tenant(console, TenantNumber::CLUSTER, "Console", Vec::new()).await?;
        self.record_cluster(&secrets).await?;
        Ok(Some(secrets))
    }

    /// Writes an empty entry to the shard of the default tenant, whose creation precedes the version agreement.
    ///
    /// Dry runs use the version of a shard's last entry, and the first configuration document begins with one.
    pub async fn raise_default_shard(&self) -> Result<(), RequestError> {
        let node = self.node();
        let empty = RemoveExpired { entries: Vec::new() };
        node.propose_as_leader(node.shards.of(TenantNumber::DEFAULT), &empty).await.map(drop)
    }

    fn generate_secrets(&self, bootstrap: Bootstrap) -> ClusterSecrets {
        let clock = &self.node().clock;
        let secret = |given: Option<Secret>, purpose, tenant| {
            given.unwrap_or_else(|| Secret::new(purpose, tenant, &clock.random()))
        };
        let tenant = TenantNumber::DEFAULT;
        ClusterSecrets {
            tenant: TenantId::default_tenant(),
            publishable_key: secret(bootstrap.publishable_key, Purpose::PublishableKey, tenant),
            secret_key: secret(bootstrap.secret_key, Purpose::SecretKey, tenant),
            operator_token: secret(
                bootstrap.operator_token,
                Purpose::OperatorToken,
                TenantNumber::CLUSTER,
            ),
        }
    }

    async fn create_first_tenant(
        &self,
        id: TenantId,
        number: TenantNumber,
        name: &str,
        api_keys: Vec<ApiKey>,
    ) -> Result<(), RequestError> {
        let node = self.node();
        let key = Key::new(node.clock.random());
        let algorithm = node.defaults.tokens.signing_algorithm;
        let tenant = Tenant {
            slug: id.as_str().into(),
            id,
            number,
            name: name.into(),
            created: node.clock.now(),
            settings: "{}".into(),
            revision: 0,
            key: node.encrypt_tenant_key(&key)?,
            signing_key: 1,
        };
        let create = Create {
            signing_key: tokens::generate(algorithm, number, 1, &key, &*node.clock)?,
            api_keys,
            tenant,
            storage_quota: None,
            replace: true,
        };
        node.propose_as_leader(number, &create).await
    }

    async fn record_cluster(&self, secrets: &ClusterSecrets) -> Result<(), RequestError> {
        let node = self.node();
        let keys = [&secrets.publishable_key, &secrets.secret_key];
        let create = CreateCluster {
            cluster: Cluster {
                id: node.clock.random(),
                founded: node.clock.now(),
                operator_token: secrets.operator_token.hash(),
            },
            tenants: vec![TenantRegistryEntry {
                id: secrets.tenant.clone(),
                number: TenantNumber::DEFAULT,
                slug: secrets.tenant.to_string(),
                name: DEFAULT_NAME.into(),
                revision: 0,
                shard: node.shards.shard_of(TenantNumber::DEFAULT),
            }],
            keys: keys.map(|key| (key.hash(), TenantNumber::DEFAULT)).to_vec(),
        };
        node.propose_as_leader(TenantNumber::CLUSTER, &create).await
    }
}

/// Creates the record of a tenant's initial API key.
pub fn api_key_record(node: &LocalNode, secret: &Secret, kind: ApiKeyKind) -> ApiKey {
    ApiKey {
        id: node.clock.new_id(ApiKeyId::new),
        kind,
        name: "Bootstrap".into(),
        scopes: match kind {
            ApiKeyKind::Publishable => Permissions::default(),
            ApiKeyKind::Secret => Permissions::all(),
        },
        hash: secret.hash(),
        created: node.clock.now(),
        expires: None,
        rate_limit: None,
        is_configurable: false,
        application: None,
    }
}
