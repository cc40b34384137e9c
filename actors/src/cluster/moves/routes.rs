//! The shards of the tenants that have moved, as far as this node knows them. Its replicas report each move: those of
//! both shards at once, and that of shard 0 afterwards.
//!
//! Invariant: a route is only a hint, and may be stale. Each read and each command checks in the shard's own
//! records that it still serves the tenant. Otherwise a node that has missed a move would use the old copy,
//! in which a revoked session is still valid.

use std::sync::atomic::{AtomicBool, Ordering};

use dashmap::DashMap;
use janua_base::dependencies::Watches;
use janua_base::ids::{ShardId, TenantNumber};
use janua_state::cluster::tenant_registry::Location;
use janua_state::frame::effect::Effect;
use janua_state::frame::residence::Residence;
use janua_state::frame::view::View;

use super::Moves;
use crate::error::RequestError;
use crate::shard::ShardHandle;

/// The routes of a node.
#[derive(Default)]
pub(crate) struct Routes {
    /// Generation and shard of each tenant.
    known: DashMap<TenantNumber, (u32, ShardId)>,
    has_any: AtomicBool,
    /// False at the start, and after a snapshot has replaced a replica.
    is_loaded: AtomicBool,
    watches: Watches,
}

impl Routes {
    pub fn shard_of(&self, tenant: TenantNumber) -> Option<ShardId> {
        self.has_any.load(Ordering::Acquire).then(|| Some(self.known.get(&tenant)?.1))?
    }

    /// Makes the running computation depend on a route. The replica of the former shard may never report a change again.
    pub fn watch(&self, tenant: TenantNumber) {
        self.watches.watch_key(&tenant.0.to_be_bytes());
    }

    /// Requests another read of all routes.
    pub fn invalidate(&self) {
        self.is_loaded.store(false, Ordering::Release);
    }

    /// Stores a route, unless a later one is known. Returns true if it is new.
    fn learn(&self, tenant: TenantNumber, generation: u32, shard: ShardId) -> bool {
        let mut is_new = false;
        self.watches.change([tenant.0.to_be_bytes().to_vec()].iter(), || {
            let mut known = self.known.entry(tenant).or_insert((0, shard));
            is_new = known.0 < generation;
            *known = (*known).max((generation, shard));
            self.has_any.store(true, Ordering::Release);
        });
        is_new
    }
}

impl Moves<'_> {
    /// Follows a route that the replica of the shard `reporter` has announced.
    pub(crate) fn follow_route(self, reporter: ShardId, effect: &Effect) {
        let Effect::Route { tenant, generation, shard: named } = *effect else { return };
        let before = self.node.shards.of(tenant);
        let shard = named.unwrap_or(reporter);
        let Some(shard) = self.node.shards.get(shard) else { return };
        if self.node.shards.routes.learn(tenant, generation, shard.id())
            && before.id() != shard.id()
        {
            if let Some(runtime) = self.node.runtime() {
                runtime.release_tenant(tenant);
            }
            // The actors of its sessions would miss the changes in the new shard.
            if let Some(actor) = self.node.mailboxes.of(before, tenant).actor() {
                actor.drain_children();
            }
            shard.tenants_changed();
        }
    }

    /// Reads the routes in this node's replicas, unless it has them.
    pub(crate) fn load_routes(self) {
        if !self.node.shards.routes.is_loaded.swap(true, Ordering::AcqRel) {
            let failures =
                self.node.shards.iter().filter(|shard| self.load_routes_of(shard).is_err());
            failures.for_each(|_| self.node.shards.routes.invalidate());
        }
    }

    fn load_routes_of(self, shard: &ShardHandle) -> Result<(), RequestError> {
        let records = shard.follow()?;
        let locations =
            View::new(&records, TenantNumber::CLUSTER).list(())?.into_iter().map(Location::route);
        let residences = Residence::all(&records)?.into_iter().filter_map(Residence::route);
        locations.chain(residences).for_each(|route| self.follow_route(shard.id(), &route));
        Ok(())
    }
}
