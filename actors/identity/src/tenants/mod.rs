//! Tenants: creation of the cluster with the first tenant, settings, and signing keys.

mod configuration;
mod list;
mod reset;
mod tenant_registry;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::context::Context;
use janua_actors::error::RequestError;
use janua_actors::proposal::{PreparedCommand, text};
use janua_actors::runtime::{LocalNode, Runtime};
use janua_actors::settings::{MAX_ACCESS_TTL, Settings, encrypt_secrets};
use janua_actors::tenant::{CachedTenant, TENANT_KEY, TenantRef};
use janua_actors::tokens;
use janua_base::codec;
use janua_base::encryption::Key;
use janua_base::ids::{ApiKeyId, TenantId, TenantNumber};
use janua_base::secret::{Purpose, Secret};
use janua_base::url_source::UrlSource;
use janua_engine::Shards;
use janua_services::clock::Clock;
use janua_state::frame::command::Rejection;
use janua_state::frame::permission::Permissions;
use janua_state::frame::view::View;
use janua_state::identity::api_keys::{ApiKey, ApiKeyKind};
use janua_state::identity::tenants::{
    Algorithm, Cluster, Create, CreateCluster, RevokeSigningKeys, RotateSigningKey, SigningKey,
    Tenant, TenantRegistryEntry,
};
use serde_json::Value;

pub use self::configuration::{TenantChanges, TenantInfo};
pub use self::list::TenantFilter;
pub use self::reset::ResetReport;
pub(crate) use self::tenant_registry::remove_incomplete;
pub use self::tenant_registry::{CreatedTenant, NewTenant};

/// Context under which secrets in the settings are encrypted.
const SETTING: &[u8] = b"setting";

/// Name of the tenant that is created with the cluster.
const DEFAULT_NAME: &str = "Default";

/// Maximum number of attempts of a change that conflicts with concurrent ones.
const MAX_ATTEMPTS: usize = 8;

/// Maximum number of a tenant's signing keys that have not retired. Every verifier loads all of them.
const MAX_SIGNING_KEYS: usize = 10;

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

    /// True if this is the operator token.
    pub async fn is_operator(&self, token: &Secret) -> Result<bool, RequestError> {
        let hash = token.hash();
        let is_operators = self.find_in_cluster(|records| {
            use subtle::ConstantTimeEq;
            let same = |cluster: &Cluster| bool::from(cluster.operator_token.0.ct_eq(&hash.0));
            Ok(records.get::<Cluster>(())?.filter(same).map(drop))
        });
        Ok(is_operators.await?.is_some())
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
        let algorithm = node.defaults.tokens.signing_algorithm.into();
        let tenant = Tenant {
            slug: id.as_str().into(),
            id,
            number,
            name: name.into(),
            created: node.clock.now(),
            settings: "{}".into(),
            revision: 0,
            key: node.cluster_key.encrypt(node.clock.random(), TENANT_KEY, key.expose())?,
            signing_key: 1,
        };
        let create = Create {
            signing_key: tokens::generate(algorithm, number, 1, &key, &*node.clock)?,
            api_keys,
            tenant,
            storage_quota: None,
            replace: true,
        };
        node.propose(number, &create).await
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
            }],
            keys: keys.map(|key| (key.hash(), TenantNumber::DEFAULT)).to_vec(),
        };
        node.propose(TenantNumber::CLUSTER, &create).await
    }
}

impl LocalNode {
    /// Merges a tenant's changes into the deployment's settings, and validates the result.
    fn settled(&self, changes: &Value) -> Result<Settings, RequestError> {
        let settings = self.defaults.merged(changes)?;
        self.check_addresses(&settings)?;
        Ok(settings)
    }

    /// Validates the addresses that this node would send requests to.
    fn check_addresses(&self, settings: &Settings) -> Result<(), RequestError> {
        let url = &settings.sms.relay_url;
        if url.is_empty() {
            return Ok(());
        }
        let checked = self.outbound.check(url, UrlSource::Server);
        checked.map(drop).map_err(|why| RequestError::field("settings.sms.webhookUrl", why))
    }
}

/// Creates the record of a tenant's initial API key.
fn api_key_record(node: &LocalNode, secret: &Secret, kind: ApiKeyKind) -> ApiKey {
    let (ms, random) = node.clock.id_bits();
    ApiKey {
        id: ApiKeyId::new(ms, random),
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
    }
}

impl TenantRef {
    /// Returns the tenant's record.
    pub async fn record(&self) -> Result<Tenant, RequestError> {
        Ok(self.cached().await?.tenant.clone())
    }

    /// True if the name is the id or the slug of the tenant.
    pub async fn has_name(&self, name: &TenantId) -> Result<bool, RequestError> {
        // Boxed to keep the future small, because most requests name the id.
        Ok(self.id() == name || Box::pin(self.cached()).await?.tenant.slug == name.as_str())
    }

    /// Returns the tenant's public keys (RFC 7517 §5).
    pub async fn jwks(&self) -> Result<Value, RequestError> {
        Ok(self.cached().await?.keys.jwks(self.0.node.clock.now()))
    }

    /// Replaces the signing key, and returns the id of the new one. The old key remains published
    /// until its last token has expired.
    pub async fn rotate_signing_key(&self, context: &Context) -> Result<String, RequestError> {
        let rotated = self.propose_with(context, async {
            let cached = self.cached().await?;
            self.require_room_for_key(&cached, "signingKey")?;
            let rotate = self.next_signing_key(&cached).await?;
            Ok(PreparedCommand::new(&rotate)?.with_secrets(Secret::given(&rotate.key.kid)))
        });
        let ((), kid) = rotated.await?.with_secrets()?;
        Ok(kid.expose().to_owned())
    }

    /// Replaces all signing keys at once, and returns the id of the new one.
    pub async fn revoke_signing_keys(&self, context: &Context) -> Result<String, RequestError> {
        for _ in 0..MAX_ATTEMPTS {
            let revoked = self.propose_with(context, async {
                let cached = self.cached().await?;
                let revoke = RevokeSigningKeys { key: self.new_signing_key(&cached).await? };
                Ok(PreparedCommand::new(&revoke)?.with_secrets(Secret::given(&revoke.key.kid)))
            });
            match revoked.await {
                // Another request has replaced the key meanwhile.
                Err(RequestError::Rejected(Rejection::Stale, _)) => {}
                revoked => {
                    let ((), kid) = revoked?.with_secrets()?;
                    return Ok(kid.expose().to_owned());
                }
            }
        }
        Err(RequestError::unavailable("the signing key changes faster than it can be read"))
    }

    /// Rotates the signing key if it is too old, or if the settings require another algorithm.
    pub(crate) async fn renew_signing_key(&self, context: &Context) -> Result<(), RequestError> {
        let cached = self.cached().await?;
        let node = &self.0.node;
        let wanted: Algorithm = cached.settings.tokens.signing_algorithm.into();
        let old = node.clock.now().since(cached.signing.created) >= node.signing_key_ttl;
        if (cached.signing.algorithm == wanted && !old) || !self.has_room_for_key(&cached) {
            return Ok(());
        }
        let rotate = self.next_signing_key(&cached).await?;
        match self.propose(&context.for_step(), rotate).await {
            // Another request has already rotated the key.
            Err(RequestError::Rejected(Rejection::Stale, _)) => Ok(()),
            renewed => renewed,
        }
    }

    /// Invariant: the bound holds for parallel rotations, because only one of them has the next number.
    fn has_room_for_key(&self, cached: &CachedTenant) -> bool {
        cached.keys.count(self.0.node.clock.now()) < MAX_SIGNING_KEYS
    }

    fn require_room_for_key(&self, cached: &CachedTenant, field: &str) -> Result<(), RequestError> {
        if self.has_room_for_key(cached) {
            return Ok(());
        }
        let (hours, id) = (MAX_ACCESS_TTL / 3600, self.id());
        let rule = format!(
            "a tenant has at most {MAX_SIGNING_KEYS} signing keys, and a replaced one remains for {hours} hours; \
             wait, or have an operator call POST /admin/tenants/{id}/signing-keys/revoke"
        );
        Err(RequestError::field(field, rule))
    }

    async fn new_signing_key(&self, cached: &CachedTenant) -> Result<SigningKey, RequestError> {
        let algorithm = cached.settings.tokens.signing_algorithm.into();
        self.generate_key(algorithm, cached.tenant.signing_key + 1).await
    }

    async fn next_signing_key(
        &self,
        cached: &CachedTenant,
    ) -> Result<RotateSigningKey, RequestError> {
        // Not the current lifetime: earlier tokens may have a longer one.
        let max_ttl_ms = MAX_ACCESS_TTL * 1000;
        Ok(RotateSigningKey { key: self.new_signing_key(cached).await?, max_ttl_ms })
    }
}

/// Decrypts a secret in the settings.
pub fn decrypt_setting(cached: &CachedTenant, encrypted: &str) -> Result<Secret, RequestError> {
    let damaged = |_| RequestError::unavailable("a secret in the settings is damaged");
    let bytes = URL_SAFE_NO_PAD.decode(encrypted).map_err(damaged)?;
    text(cached.key.decrypt(SETTING, &codec::decode(&bytes)?)?)
}

/// Encrypts the secrets in a settings patch with the tenant's key.
fn encrypt_settings(key: &Key, clock: &dyn Clock, patch: &Value) -> Result<Value, RequestError> {
    let mut patch = patch.clone();
    encrypt_secrets(&mut patch, |secret| {
        let encrypted = key.encrypt(clock.random(), SETTING, secret.as_bytes())?;
        Ok(URL_SAFE_NO_PAD.encode(codec::encode(&encrypted)?))
    })?;
    Ok(patch)
}
