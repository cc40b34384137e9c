//! The end of the invitations and setup links of an administrator who has lost a role.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::runtime::LocalNode;
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_console_state::{Administrator, CompleteRoleLoss, EndAuthorship, RoleLoss};
use janua_state::frame::administrator::{AdministratorId, Role};
use janua_state::frame::view::View;
use janua_state::identity::authorship::RemainingAccess;

use super::Console;

const CONSOLE: TenantNumber = TenantNumber::CLUSTER;

/// Time for which the background job repeats the work. A request that was admitted before the loss may still commit.
const REPEATED_FOR: Duration = Duration::from_secs(5 * 60);

/// Maximum number of tenants in one command.
const TENANTS_AT_ONCE: usize = 200;

impl Console {
    /// Applies the losses of roles that the principal has caused. Returns the access that remains in their tenants.
    pub(super) async fn apply_role_losses(
        &self,
        context: &Context,
        id: AdministratorId,
    ) -> Result<BTreeSet<RemainingAccess>, RequestError> {
        let records = self.tenant.read().await?;
        let mut losses = self.tenant.view(&records).list::<RoleLoss>(id)?;
        losses.retain(|loss| loss.actor == context.authorization.principal.name());
        let mut remaining = BTreeSet::new();
        for loss in losses {
            remaining.extend(apply(self.tenant.node(), &loss).await?);
        }
        Ok(remaining)
    }
}

/// Applies all recent losses of roles again, also those whose request has failed.
pub(crate) async fn complete(node: &Arc<LocalNode>) -> Result<(), RequestError> {
    let losses = View::new(&node.shards.of(CONSOLE).follow()?, CONSOLE).list::<RoleLoss>(())?;
    for loss in losses {
        let is_last_time = node.clock.now().since(loss.since) >= REPEATED_FOR;
        apply(node, &loss).await?;
        if is_last_time {
            let administrator = loss.before.id;
            let sequence = loss.sequence;
            node.propose_as_leader(CONSOLE, &CompleteRoleLoss { administrator, sequence }).await?;
        }
    }
    Ok(())
}

/// Applies a loss in all its tenants. A shard without a quorum delays no other one.
async fn apply(
    node: &Arc<LocalNode>,
    loss: &RoleLoss,
) -> Result<Vec<RemainingAccess>, RequestError> {
    let mut shards = BTreeMap::<_, Vec<_>>::new();
    {
        let records = node.shards.of(CONSOLE).read().await?;
        let view = View::new(&records, CONSOLE);
        let present = Administrator::read(&view, loss.before.id)?;
        let tenants = if loss.before.roles().is_operator() {
            view.tenant_registry()?
        } else {
            loss.before.roles().tenants().cloned().collect()
        };
        for (_, tenant) in tenants.into_iter().filter(|(_, tenant)| loss.concerns(*tenant)) {
            let role = present.as_ref().and_then(|present| present.roles().in_tenant(tenant));
            let until = (role >= Some(Role::Admin)).then_some(loss.since);
            shards.entry(node.shards.shard_of(tenant)).or_default().push((tenant, until));
        }
    }
    let work: Vec<_> =
        shards.into_values().map(|tenants| apply_in_shard(node, loss.before.id, tenants)).collect();
    Ok(join_all(work).await.into_iter().collect::<Result<Vec<_>, _>>()?.concat())
}

async fn apply_in_shard(
    node: &Arc<LocalNode>,
    administrator: AdministratorId,
    tenants: Vec<(TenantNumber, Option<Timestamp>)>,
) -> Result<Vec<RemainingAccess>, RequestError> {
    let mut remaining = Vec::new();
    for chunk in tenants.chunks(TENANTS_AT_ONCE) {
        let mut command = EndAuthorship { administrator, tenants: chunk.to_vec(), after: None };
        while let Some(&(tenant, _)) = command.tenants.last() {
            let step = node.propose_to(tenant, &Context::system(), &command).await?;
            remaining.extend(step.remaining);
            command = step.next;
        }
    }
    Ok(remaining)
}
