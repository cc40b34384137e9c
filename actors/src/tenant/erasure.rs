//! Erasure of a tenant, in steps that can be repeated.

use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::TenantNumber;
use janua_state::cluster::recovery::PendingReindex;
use janua_state::cluster::tenant_registry::{
    IncompleteTenant, Location, RemoveIncomplete, Unpublish,
};
use janua_state::frame::command::Rejection;
use janua_state::frame::residence::Residence;
use janua_state::frame::view::View;
use janua_state::identity::tenants::{Erase, Suspension, Tenant};

use crate::error::RequestError;
use crate::request::context::Context;
use crate::runtime::LocalNode;

/// Maximum number of records that one command erases, so that no other command waits long.
const AT_ONCE: u32 = 500;

/// Number of these commands that a request waits for.
const STEPS_IN_REQUEST: usize = 40;

/// Time after which the sweeper removes a tenant whose creation is incomplete.
const CREATION_TIMEOUT: Duration = Duration::from_secs(600);

/// Time after which the sweeper continues an incomplete deletion.
const ERASING: Duration = Duration::from_secs(60);

/// Removes tenants whose creation or deletion is incomplete, one after the other.
pub(crate) async fn remove_incomplete(node: &Arc<LocalNode>) -> Result<(), RequestError> {
    let records = node.shards.of(TenantNumber::CLUSTER).read().await?;
    let view = View::new(&records, TenantNumber::CLUSTER);
    // The registry may have lost the end of a creation.
    if view.contains::<PendingReindex>(())? {
        return Ok(());
    }
    let unsettled = view.list::<IncompleteTenant>(())?;
    let now = node.clock.now();
    let is_left = |one: &IncompleteTenant| {
        now.since(one.since) >= if one.leaving { ERASING } else { CREATION_TIMEOUT }
    };
    for IncompleteTenant { number, .. } in unsettled.into_iter().filter(is_left) {
        remove(node, number).await?;
    }
    Ok(())
}

/// Erases a deleted tenant if its waiting time is over. After a failure, its timer starts the erasure again.
pub(crate) async fn purge(node: Arc<LocalNode>, number: TenantNumber) {
    let purged = async {
        let records = node.shards.read(number).await?;
        let view = View::new(&records, number);
        let is_due = view.get(())?.is_some_and(Suspension::is_purging);
        let Some(Tenant { id, slug, .. }) = view.tenant()?.filter(|_| is_due) else {
            return Ok(());
        };
        node.propose_to(TenantNumber::CLUSTER, &Context::system(), &Unpublish { id, slug }).await?;
        node.runtime().inspect(|runtime| runtime.forget_tenant(number));
        remove(&node, number).await
    };
    if let Err(error) = purged.await {
        tracing::warn!(tenant = %number, %error, "the erasure of a deleted tenant will be continued");
    }
}

/// Erases a tenant's records, and releases its id and slug.
pub async fn remove(node: &Arc<LocalNode>, number: TenantNumber) -> Result<(), RequestError> {
    while !remove_part(node, number).await? {}
    Ok(())
}

/// Does a request's share of [`remove`]. Returns true if nothing remains to do.
///
/// Invariant: the tenant's generation is read before its mark in the registry, and the erasure applies only
/// to that generation. A restore raises it. In the opposite order, a restore between the two reads would have
/// its records erased.
pub async fn remove_part(
    node: &Arc<LocalNode>,
    number: TenantNumber,
) -> Result<bool, RequestError> {
    let generation = generation_of(node, number).await?;
    let entry = node.get_anywhere::<IncompleteTenant>(TenantNumber::CLUSTER, number).await?;
    if !entry
        .is_some_and(|one| one.leaving || node.clock.now().since(one.since) >= CREATION_TIMEOUT)
    {
        return Ok(true);
    }
    match erase_part(node, number, generation).await {
        Ok(true) => {}
        // The caller repeats this function, which then reads the generation again.
        Ok(false) | Err(RequestError::Rejected(Rejection::Stale, _)) => return Ok(false),
        Err(error) => return Err(error),
    }
    let cluster = TenantNumber::CLUSTER;
    let context = Context::system();
    node.propose_to(cluster, &context, &RemoveIncomplete { number, generation })
        .await
        .map(|()| true)
}

/// Erases the present generation of a tenant in its shard, and returns it.
pub async fn erase(node: &Arc<LocalNode>, number: TenantNumber) -> Result<u32, RequestError> {
    let generation = generation_of(node, number).await?;
    while !erase_part(node, number, generation).await? {}
    Ok(generation)
}

async fn generation_of(node: &LocalNode, number: TenantNumber) -> Result<u32, RequestError> {
    let residence = node.get_in_shard::<Residence>(node.shards.of(number), number).await?;
    // A recovered shard may have lost the residence.
    let location = node.get_anywhere::<Location>(TenantNumber::CLUSTER, number).await?;
    Ok(residence.map_or(0, |one| one.generation).max(location.map_or(0, |one| one.generation)))
}

/// Erases the first records of a tenant. Returns true if none remains.
async fn erase_part(
    node: &Arc<LocalNode>,
    number: TenantNumber,
    generation: u32,
) -> Result<bool, RequestError> {
    let erase = Erase { max: AT_ONCE, generation };
    for _ in 0..STEPS_IN_REQUEST {
        if node.propose_to(number, &Context::system(), &erase).await? < AT_ONCE {
            return Ok(true);
        }
    }
    Ok(false)
}
