//! The operator's control of a tenant: suspension, deletion with a waiting time, and moves.

use janua_actors::cluster::moves::Moves;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::runtime::LocalNode;
use janua_actors::tenant::TenantRef;
use janua_base::ids::ShardId;
use janua_state::cluster::moves::StartMove;
use janua_state::identity::tenants::Suspend;

use super::Tenants;

impl Tenants<'_> {
    /// Suspends a tenant, and erases it after `tenancy.keep_deleted`.
    pub async fn delete(self, context: &Context, tenant: &TenantRef) -> Result<(), RequestError> {
        tenant.propose(context, Suspend { purge_after: Some(tenant.node().keep_deleted) }).await
    }

    /// Starts the move of a tenant, which continues in the background. Its present shard cancels a move.
    pub async fn start_move(
        self,
        context: &Context,
        tenant: &TenantRef,
        to: ShardId,
    ) -> Result<(), RequestError> {
        let to = require_tenant_shard(tenant.node(), to)?;
        tenant.propose(context, StartMove { from: tenant.shard().id(), to }).await?;
        Moves::of(tenant.node()).resume();
        Ok(())
    }
}

pub(super) fn require_tenant_shard(
    node: &LocalNode,
    shard: ShardId,
) -> Result<ShardId, RequestError> {
    node.shards.for_tenants().find(|known| *known == shard).ok_or_else(|| {
        let first = node.shards.for_tenants().next();
        let last = node.shards.for_tenants().next_back();
        let [first, last] = [first, last].map(|shard| shard.map_or(0, |shard| shard.0));
        RequestError::field("shard", format!("must be a shard from {first} to {last}"))
    })
}
