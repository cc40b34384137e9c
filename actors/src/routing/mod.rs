//! Routing of requests to nodes. The leader of a tenant's shard serves the tenant's requests; the
//! leader of shard 0 serves requests without a tenant. Ids, tokens and secrets contain the tenant's
//! number, so finding the shard is cheap. Everything else is looked up in this node's replica of
//! the cluster's records.
//!
//! Decision: routing uses a record of the local replica, although it may be stale. That is safe, because the
//! tenant's shard validates the tenant, session or key again, at its commit position. Only the leader of
//! shard 0 can confirm that a record is missing. Otherwise a tenant that was just created could be reported
//! as unknown.

pub mod hosts;
mod issuer;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use janua_base::caches;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantId, TenantNumber};
use janua_base::secret::Secret;
use janua_state::cluster::recovery::PendingReindex;
use janua_state::frame::view::View;
use janua_state::identity::api_keys::ApiKey;
use quick_cache::sync::Cache;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use crate::error::RequestError;
use crate::replica_reads::scope;
use crate::request::api_keys::tenant_number_of;
use crate::request::run::Run;
use crate::runtime::{LocalNode, Runtime};
use crate::settings::Settings;
use crate::tenant::{CachedTenant, TenantInner};

/// Location of a shard's leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Leader {
    /// This node leads the shard.
    Local,
    /// Another node, to which there is a link, leads the shard in this term or a later one.
    Remote {
        /// The id of that node.
        node: u64,
        /// The latest known term.
        term: u64,
    },
}

/// Delay before a node that does not lead is contacted again, if no other leader is known.
const RETRY_DELAY: Duration = Duration::from_millis(25);

/// Maximum number of remote tenants whose keys are cached.
const MAX_REMOTE_TENANTS: usize = 1000;

/// Keys of tenants that other nodes lead. They verify tokens before a request is forwarded.
pub(crate) struct RemoteTenants(Arc<Cache<TenantNumber, Arc<CachedTenant>>>);

impl Default for RemoteTenants {
    fn default() -> Self {
        Self(caches::counted("remote_tenants", Cache::new(MAX_REMOTE_TENANTS), Cache::len))
    }
}

impl LocalNode {
    /// Cached state of a tenant that another node leads, from this node's replica.
    pub fn remote_tenant(self: &Arc<Self>, number: TenantNumber) -> Option<Arc<CachedTenant>> {
        // A replica without a leader may hold keys that are no longer valid.
        self.shards.of(number).known_leader()?;
        self.replica_tenant(number)
    }

    /// Returns the tenant's state from this node's replica, even if that has had no leader for
    /// long.
    fn replica_tenant(self: &Arc<Self>, number: TenantNumber) -> Option<Arc<CachedTenant>> {
        let known = self.remote_tenants.0.get(&number);
        if let Some(cached) = known.filter(|cached| cached.reuse()) {
            return Some(cached);
        }
        let records = self.shards.of(number).follow().ok()?;
        let tenant = View::new(&records, number).tenant().ok()??;
        let cached = TenantInner::new(tenant.id, number, self.clone()).follow().ok()?;
        self.remote_tenants.0.insert(number, cached.clone());
        Some(cached)
    }

    /// The leader of a shard in the latest term that this node has seen. The sources are its own
    /// replica, while that has a leader, and the reports of other nodes.
    pub fn leader_of(&self, shard: ShardId) -> Option<(u64, u64)> {
        let reported = self.gateway.get().and_then(|gateway| gateway.leader_of(shard));
        self.shards.get(shard)?.known_leader().max(reported)
    }

    /// Returns when a node other than this peer leads the shard in a later term than this.
    pub async fn wait_for_new_leader(&self, shard: ShardId, peer: u64, term: u64) {
        let (Some(handle), Some(gateway)) = (self.shards.get(shard), self.gateway.get()) else {
            return std::future::pending().await;
        };
        let mut leadership = handle.leadership();
        let mut leaders = gateway.leader_changes();
        loop {
            leadership.mark_unchanged();
            leaders.mark_unchanged();
            let known = self.leader_of(shard);
            if known.is_some_and(|(later, leader)| leader != peer && later > term) {
                return;
            }
            tokio::select! {
                () = changed(&mut leadership) => {}
                () = changed(&mut leaders) => {}
            }
        }
    }

    /// Returns the location of a shard's leader. Waits until the leader is known and can be reached,
    /// or until the quorum is lost.
    ///
    /// Nodes in `contacted` have replied that they do not lead. They are contacted again only if there is
    /// no other candidate, and no `hint` from one of them.
    pub async fn find_leader(
        &self,
        shard: ShardId,
        contacted: &BTreeSet<u64>,
        hint: Option<u64>,
    ) -> Result<Leader, RequestError> {
        let no_such_shard = || RequestError::unavailable(format!("there is no shard {shard}"));
        let handle = self.shards.get(shard).ok_or_else(no_such_shard)?;
        let mut leadership = handle.leadership();
        let mut quorum = handle.quorum_changes();
        let stopped = || RequestError::unavailable("the shard has stopped");
        let Some(gateway) = self.gateway.get() else {
            let led = leadership.wait_for(|now| now.leads || now.stopped).await;
            let leads = led.is_ok_and(|now| now.leads);
            return if leads { Ok(Leader::Local) } else { Err(stopped()) };
        };
        let mut links = gateway.changes();
        let mut leaders = gateway.leader_changes();
        let again = Instant::now() + RETRY_DELAY;
        loop {
            let is_quorum_lost = *quorum.borrow_and_update();
            {
                let now = leadership.borrow_and_update();
                if now.leads && !is_quorum_lost {
                    return Ok(Leader::Local);
                }
                if now.stopped && !gateway.has_peers() {
                    return Err(stopped());
                }
            }
            links.mark_unchanged();
            leaders.mark_unchanged();
            let known = self.leader_of(shard);
            let term = known.map_or(0, |(term, _)| term);
            let known = known.map(|(_, leader)| leader);
            let reached =
                |leader: &u64| *leader != gateway.node() && gateway.is_responsive(*leader);
            let candidates = || known.into_iter().chain(hint).filter(reached);
            let untried = candidates().find(|leader| !contacted.contains(leader));
            // A reachable leader may have a quorum that this node cannot reach, so it has one attempt.
            if is_quorum_lost && untried.is_none() {
                return Err(RequestError::QuorumLost(shard));
            }
            let tried = candidates().next();
            let in_turn = untried.or(tried.filter(|_| Instant::now() >= again));
            if let Some(node) = in_turn {
                return Ok(Leader::Remote { node, term });
            }
            tokio::select! {
                () = changed(&mut leadership) => {}
                () = changed(&mut links) => {}
                () = changed(&mut quorum) => {}
                () = changed(&mut leaders) => {}
                () = sleep_until(again), if tried.is_some() => {}
            }
        }
    }
}

impl Runtime {
    /// Checks that this node has to serve a tenant; the error names the shard otherwise. A node
    /// without peers serves all tenants, and so does a replica within the scope of its read, or for a request that must
    /// finish on this node.
    pub fn require_leadership(&self, number: TenantNumber) -> Result<(), RequestError> {
        let shard = self.node().shards.of(number);
        let serves = shard.is_leader()
            || self.gateway().is_none()
            || scope::covers(shard.id())
            || Run::bound().is_some_and(|_| shard.keeps_replica());
        if serves { Ok(()) } else { Err(shard.not_leader()) }
    }

    /// The shard of a tenant.
    pub fn shard_of(&self, number: TenantNumber) -> ShardId {
        self.node().shards.shard_of(number)
    }

    /// The leader of a shard, as far as this node has seen.
    pub fn leader_of(&self, shard: ShardId) -> Option<u64> {
        self.node().leader_of(shard).map(|(_, leader)| leader)
    }

    /// The settings of a tenant, which is identified by its API key or else by its id or slug.
    /// They come from this node's replicas and may be stale.
    pub fn replica_settings(
        &self,
        key: Option<&Secret>,
        id: Option<&TenantId>,
    ) -> Option<Arc<Settings>> {
        let records = self.node().shards.of(TenantNumber::CLUSTER).follow().ok()?;
        let cluster = View::new(&records, TenantNumber::CLUSTER);
        let number = match key {
            Some(key) => cluster.key_route(key.hash()).ok()?.or_else(|| self.replica_api_key(key)),
            None => cluster.tenant_number_by_name(id?).ok()?,
        };
        Some(self.node().replica_tenant(number?)?.settings.clone())
    }

    /// The tenant that issued an API key, according to this node's replica.
    fn replica_api_key(&self, key: &Secret) -> Option<TenantNumber> {
        let number = tenant_number_of(key)?;
        let records = self.node().shards.of(number).follow().ok()?;
        View::new(&records, number).get::<ApiKey>(key.hash()).ok()?.map(|_| number)
    }

    /// Looks up a value in the cluster's own records. A value in this node's replica is final; the
    /// leader of shard 0 confirms that there is none.
    pub async fn find_in_cluster<T>(
        &self,
        look: impl Fn(&View<'_>) -> Result<Option<T>, StorageError>,
    ) -> Result<Option<T>, RequestError> {
        let shard = self.node().shards.of(TenantNumber::CLUSTER);
        if let Ok(records) = shard.follow()
            && let Some(found) = look(&View::new(&records, TenantNumber::CLUSTER))?
        {
            return Ok(Some(found));
        }
        let records = shard.read().await?;
        let view = View::new(&records, TenantNumber::CLUSTER);
        match look(&view)? {
            None if view.contains::<PendingReindex>(())? => {
                Err(RequestError::Recovering(shard.id()))
            }
            found => Ok(found),
        }
    }
}

/// Returns at the next change. Never returns if there will be none.
async fn changed<T>(watched: &mut watch::Receiver<T>) {
    if watched.changed().await.is_err() {
        std::future::pending().await
    }
}
