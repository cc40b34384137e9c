//! API keys: authentication of applications, and the last use of each key.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{ApiKeyId, TenantNumber};
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_base::timestamp::Timestamp;
use janua_state::cluster::Cluster;
use janua_state::frame::view::View;
use janua_state::identity::api_keys::{ApiKey, ApiKeyKind, RecordUse};
use parking_lot::Mutex;

use crate::cluster::recovery::require_not_lost;
use crate::error::RequestError;
use crate::runtime::{LocalNode, Runtime};
use crate::tenant::TenantRef;

/// Minimum interval between two recorded uses of a key.
const COARSE: Duration = Duration::from_secs(300);

/// The number of keys whose use one command records.
const KEYS_PER_COMMAND: usize = 1000;

/// Maximum number of keys whose last use is held in memory.
const MAX_USES: usize = 10_000;

/// Caller that is authenticated by an API key.
#[derive(Clone)]
pub struct ApiKeyCaller {
    /// Tenant that owns the key.
    pub tenant: TenantRef,
    /// Record of the key.
    pub key: Arc<ApiKey>,
}

impl Runtime {
    /// Finds the API key with this secret; `None` if it is unknown or has expired.
    pub async fn api_key(&self, secret: &Secret) -> Result<Option<ApiKeyCaller>, RequestError> {
        let named_elsewhere = match tenant_number_of(secret) {
            Some(number) => match self.api_key_of(number, secret).await {
                Ok(Some(found)) => return Ok(Some(found)),
                Ok(None) => None,
                Err(error) => Some(error),
            },
            None => None,
        };
        // A key of the configuration may contain text that looks like a tenant number.
        let known = self.replica_route(secret).await?;
        match (known, named_elsewhere) {
            (Some(number), _) => {
                if let Some(found) = self.api_key_of(number, secret).await? {
                    return Ok(Some(found));
                }
            }
            (None, Some(error)) => return Err(error),
            (None, None) => {}
        }
        // A route never changes.
        if known.is_some() || tenant_number_of(secret).is_some() || given_kind(secret).is_none() {
            return Ok(None);
        }
        // The replica may lack the route that a document has just added.
        match self.find_in_cluster(|cluster| cluster.key_route(secret.hash())).await? {
            Some(number) => self.api_key_of(number, secret).await,
            None => Ok(None),
        }
    }

    /// Finds the tenant of a key that a configuration has supplied, according to this node's replica.
    ///
    /// Invariant: a supplied key that seems to contain a tenant number gets its route (the record that maps
    /// it to its tenant) only when the cluster is founded. Any replica with the `Cluster` record has these
    /// routes, so such a key can be rejected without a request to the leader of shard 0.
    async fn replica_route(&self, secret: &Secret) -> Result<Option<TenantNumber>, RequestError> {
        let hash = secret.hash();
        if let Ok(records) = self.node().shards.of(TenantNumber::CLUSTER).follow() {
            let cluster = View::new(&records, TenantNumber::CLUSTER);
            if cluster.get::<Cluster>(())?.is_some() {
                return Ok(cluster.key_route(hash)?);
            }
        }
        self.find_in_cluster(|cluster| cluster.key_route(hash)).await
    }

    async fn api_key_of(
        &self,
        number: TenantNumber,
        secret: &Secret,
    ) -> Result<Option<ApiKeyCaller>, RequestError> {
        // Look up the key before the tenant. An invalid key then costs the same for existing and
        // unknown tenants.
        self.require_leadership(number)?;
        let records = self.node().shards.read(number).await?;
        let found = View::new(&records, number).get::<ApiKey>(secret.hash())?;
        let now = self.node().clock.now();
        let found = found.filter(|key| key.expires.is_none_or(|expires| expires > now));
        let Some(key) = found else { return require_not_lost(&records, number).map(|()| None) };
        let Some(tenant) = self.tenant(number).await? else { return Ok(None) };
        if key.application.is_none() {
            self.node().key_uses.note(number, key.id, now);
        }
        Ok(Some(ApiKeyCaller { tenant, key: key.into() }))
    }
}

impl LocalNode {
    /// Finds the tenant of a supplied key in this node's replica, which may lack a new route.
    ///
    /// Decision: this reads the local replica, because the caller leads the tenant's shard, but perhaps not
    /// shard 0. A stale result is safe: the command that adds the route rejects a key that another tenant
    /// has.
    pub fn replica_key_route(&self, key: SecretHash) -> Result<Option<TenantNumber>, RequestError> {
        let Ok(records) = self.shards.of(TenantNumber::CLUSTER).follow() else { return Ok(None) };
        Ok(View::new(&records, TenantNumber::CLUSTER).key_route(key)?)
    }
}

impl ApiKeyCaller {
    /// True if it is a secret key, for servers.
    pub fn is_secret(&self) -> bool {
        self.key.kind == ApiKeyKind::Secret
    }
}

/// Returns the kind of a key that has a form which a document may give.
pub fn given_kind(secret: &Secret) -> Option<ApiKeyKind> {
    let text = secret.expose();
    let kind = match text.split_once('_')?.0 {
        "jpk" => ApiKeyKind::Publishable,
        "jsk" => ApiKeyKind::Secret,
        _ => return None,
    };
    let is_printable = text.bytes().all(|byte| byte.is_ascii_graphic());
    (is_printable && (32..=256).contains(&text.len())).then_some(kind)
}

/// Reads the tenant number in a key. Keys of the configuration contain none.
pub fn tenant_number_of(secret: &Secret) -> Option<TenantNumber> {
    let purposes = [Purpose::PublishableKey, Purpose::SecretKey];
    purposes.into_iter().find_map(|purpose| secret.tenant(purpose))
}

/// Last uses of keys, buffered until they are written to the records.
#[derive(Default)]
pub(crate) struct KeyUses(Mutex<HashMap<(TenantNumber, ApiKeyId), Use>>);

struct Use {
    at: Timestamp,
    written: bool,
}

impl KeyUses {
    pub fn note(&self, tenant: TenantNumber, key: ApiKeyId, now: Timestamp) {
        let mut uses = self.0.lock();
        let has_room = uses.len() < MAX_USES;
        match uses.get_mut(&(tenant, key)) {
            Some(known) if now < known.at.after(COARSE) => {}
            Some(known) => *known = Use { at: now, written: false },
            None if has_room => {
                uses.insert((tenant, key), Use { at: now, written: false });
            }
            // The buffer is full: a later use is noted when there is room again.
            None => {}
        }
    }

    /// Takes the uses that are not written yet, by tenant. Removes entries of keys without a recent
    /// use.
    fn take(&self, now: Timestamp) -> HashMap<TenantNumber, Vec<(ApiKeyId, Timestamp)>> {
        let mut waiting: HashMap<_, Vec<_>> = HashMap::new();
        let mut uses = self.0.lock();
        for ((tenant, id), used) in uses.iter_mut().filter(|(_, used)| !used.written) {
            used.written = true;
            waiting.entry(*tenant).or_default().push((*id, used.at));
        }
        uses.retain(|_, used| now.since(used.at) < COARSE);
        waiting
    }

    /// Writes the buffered uses to the records, or sends them to the leader.
    pub async fn flush(node: &Arc<LocalNode>) {
        let now = node.clock.now();
        for (tenant, keys) in node.key_uses.take(now) {
            if !node.shards.of(tenant).is_leader() {
                node.send_key_uses(tenant, keys);
                continue;
            }
            for some in keys.chunks(KEYS_PER_COMMAND) {
                if let Err(error) =
                    node.propose_as_leader(tenant, &RecordUse { keys: some.to_vec() }).await
                {
                    tracing::debug!(%error, "uses of keys were not recorded");
                }
            }
        }
    }
}
