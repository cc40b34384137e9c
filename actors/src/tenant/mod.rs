//! Tenant handles. They hide shards, mailboxes and retries from their callers.

mod activity;
mod actor;
mod cached;
mod concurrency;
pub mod erasure;
mod mailbox;
mod reading;
mod signing_keys;
mod urls;

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

pub(crate) use actor::{TenantActor, TenantMessage};
pub use cached::CachedTenant;
pub use concurrency::{LimitKey, Permit};
use janua_base::encryption::Key;
use janua_base::ids::{TenantId, TenantNumber};
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_engine::View as ShardView;
use janua_state::frame::command::Rejection;
use janua_state::frame::one_time_token::{OneTimeToken, TokenPayload};
use janua_state::frame::view::View;
use janua_state::identity::tenants::Tenant;
pub(crate) use mailbox::{Mailbox, Mailboxes};
use parking_lot::{Mutex, RwLock};
pub use reading::Scans;
pub use urls::TenantUrls;

use crate::cluster::load::Meter;
use crate::error::RequestError;
use crate::proposal::RecentRequests;
use crate::runtime::LocalNode;
use crate::settings::Settings;
use crate::shard::{ShardHandle, residence_key};

/// Handle of a tenant on this node. Clones refer to the same tenant.
#[derive(Clone)]
pub struct TenantRef(pub(crate) Arc<TenantInner>);

/// State that the clones of a handle share.
pub(crate) struct TenantInner {
    pub id: TenantId,
    pub number: TenantNumber,
    pub node: Arc<LocalNode>,
    mailbox: Arc<Mailbox>,
    meter: Arc<Meter>,
    residence_key: Vec<u8>,
    /// True if a request has used the tenant since its last maintenance.
    pub is_used: AtomicBool,
    pub protected_requests: Mutex<RecentRequests>,
    cached: RwLock<Option<Arc<CachedTenant>>>,
}

impl TenantRef {
    /// Creates a handle for background work. It does not count as a use of the tenant, and only a write starts its actor.
    pub fn detached(id: TenantId, number: TenantNumber, node: Arc<LocalNode>) -> Self {
        Self(TenantInner::new(id, number, node))
    }

    /// The node of this handle.
    pub fn node(&self) -> &Arc<LocalNode> {
        &self.0.node
    }

    /// The shard that contains the tenant.
    pub fn shard(&self) -> &ShardHandle {
        self.0.node.shards.of(self.0.number)
    }

    /// Returns a linearizable view of the tenant's shard. See [`ShardHandles::read`](crate::shard::ShardHandles::read).
    pub fn read(&self) -> impl Future<Output = Result<ShardView, RequestError>> {
        self.0.node.shards.read_with_key(self.0.number, &self.0.residence_key)
    }

    /// The mailbox of the tenant's actor. A handle that has outlasted a move looks it up.
    pub(crate) fn mailbox(&self) -> Cow<'_, Arc<Mailbox>> {
        let own = &self.0.mailbox;
        let shard = self.shard();
        if own.shard.id() == shard.id() {
            Cow::Borrowed(own)
        } else {
            Cow::Owned(self.0.node.mailboxes.of(shard, self.0.number))
        }
    }

    /// Rejects a request if the operator has suspended the tenant.
    pub async fn require_active(&self) -> Result<(), RequestError> {
        self.cached().await?.suspension.map_or(Ok(()), |_| Err(Rejection::TenantSuspended.into()))
    }

    /// Counts a request that this node has answered.
    pub fn count_request(&self) {
        self.0.meter.requests.fetch_add(1, Ordering::Relaxed);
        self.shard().count_request();
    }

    /// Restricts the records of the shard to those of the tenant.
    pub fn view<'a>(&self, records: &'a ShardView) -> View<'a> {
        self.0.view(records)
    }

    /// The key that encrypts the readable secrets of the tenant.
    pub async fn encryption_key(&self) -> Result<Key, RequestError> {
        Ok(self.cached().await?.key.clone())
    }

    /// A key for values that last minutes. Neither a backup of the tenant nor a copy has it.
    pub fn transient_key(&self, purpose: &str) -> Key {
        self.node().cluster_key.derive(&format!("{purpose} of tenant {}", self.number()))
    }

    /// Returns a new id, as in `tenant.new_id(UserId::new)`.
    pub fn new_id<T>(&self, new: fn(u64, u128) -> T) -> T {
        self.node().clock.new_id(new)
    }

    /// Returns a new random secret that names this tenant.
    pub fn new_secret(&self, purpose: Purpose) -> Secret {
        Secret::new(purpose, self.number(), &self.node().clock.random())
    }

    /// Public id of the tenant.
    pub fn id(&self) -> &TenantId {
        &self.0.id
    }

    /// Internal number of the tenant.
    pub fn number(&self) -> TenantNumber {
        self.0.number
    }

    /// Returns the tenant's record.
    pub async fn record(&self) -> Result<Tenant, RequestError> {
        Ok(self.cached().await?.tenant.clone())
    }

    /// True if the name is the id or the slug of the tenant.
    pub async fn has_name(&self, name: &TenantId) -> Result<bool, RequestError> {
        // Boxed to keep the future small, because most requests name the id.
        Ok(self.id() == name || Box::pin(self.cached()).await?.tenant.slug == name.as_str())
    }

    /// The tenant's settings, merged with the deployment's defaults.
    pub async fn settings(&self) -> Result<Arc<Settings>, RequestError> {
        Ok(self.cached().await?.settings.clone())
    }

    /// True if the tenant was erased since this node loaded it.
    pub(crate) async fn is_erased(&self) -> bool {
        matches!(self.cached().await, Err(RequestError::Rejected(Rejection::NotFound, _)))
    }

    /// The current record, settings and keys.
    ///
    /// Invariant: the lease is checked before the cached state is validated. A former leader does not see the
    /// writes of its successor, so its cache would look valid while it has a revoked signing key.
    pub async fn cached(&self) -> Result<Arc<CachedTenant>, RequestError> {
        self.read().await?;
        self.cached_in_replica()
    }

    fn cached_in_replica(&self) -> Result<Arc<CachedTenant>, RequestError> {
        if let Some(cached) = self.0.cached.read().clone()
            && cached.reuse()
        {
            return Ok(cached);
        }
        let cached = CachedTenant::load(&self.0)?;
        *self.0.cached.write() = Some(cached.clone());
        Ok(cached)
    }

    /// Returns the payload of a single-use token that is still valid.
    pub async fn unused_token<P: TokenPayload>(
        &self,
        token: &SecretHash,
    ) -> Result<P, RequestError> {
        let records = self.read().await?;
        let found = self.0.view(&records).get::<OneTimeToken>(*token)?;
        let found = found.ok_or(Rejection::InvalidToken)?.unused(self.0.node.clock.now())?;
        Ok(found.payload()?.ok_or(Rejection::InvalidToken)?)
    }

    /// Sends a message to the tenant's actor and returns its reply, if there is one.
    async fn send<T>(
        &self,
        message: impl FnOnce(tokio::sync::oneshot::Sender<T>) -> TenantMessage,
    ) -> Result<Option<T>, RequestError> {
        let (sender, answer) = tokio::sync::oneshot::channel();
        let actor = self.mailbox().actor().ok_or_else(|| self.shard().not_leader())?;
        actor.cast(message(sender)).map_err(|_| self.shard().not_leader())?;
        Ok(answer.await.ok())
    }
}

impl TenantInner {
    pub fn new(id: TenantId, number: TenantNumber, node: Arc<LocalNode>) -> Arc<Self> {
        let mailbox = node.mailboxes.of(node.shards.of(number), number);
        let meter = node.meters.of(number);
        Arc::new(Self {
            id,
            number,
            node,
            mailbox,
            meter,
            residence_key: residence_key(number),
            is_used: AtomicBool::new(false),
            protected_requests: Mutex::default(),
            cached: RwLock::new(None),
        })
    }

    /// Returns the first of the languages that the tenant has, by the settings that the request has read.
    pub(crate) fn language_of(&self, accepted: &[String]) -> Option<String> {
        let find =
            |tag: &String| Some(self.cached.read().as_ref()?.settings.texts.find(tag)?.tag.clone());
        accepted.iter().find_map(find)
    }

    /// Clears the cached state.
    pub fn clear_cache(&self) {
        *self.cached.write() = None;
    }

    /// The tenant's records in this node's replica, which may be stale.
    pub fn follow(&self) -> Result<Arc<CachedTenant>, RequestError> {
        CachedTenant::load(self)
    }

    /// Restricts the records of the shard to those of the tenant.
    pub fn view<'a>(&self, records: &'a ShardView) -> View<'a> {
        View::new(records, self.number)
    }
}
