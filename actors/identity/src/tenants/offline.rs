//! Changes of a stopped cluster: its fork after a restore or a recovery, and a new operator token.

use janua_actors::cluster::recovery::Recovery;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::routing::hosts::Hosts;
use janua_actors::tenant::erasure::erase;
use janua_base::ids::TenantNumber;
use janua_base::secret::{Purpose, Secret};
use janua_state::cluster::copies::TenantCopy;
use janua_state::cluster::recovery::BeginEpochChange;
use janua_state::cluster::tenant_registry::{
    IncompleteTenant, RemoveIncomplete, TenantRegistryEntry, Unpublish,
};
use janua_state::cluster::{PauseDeliveries, ReplaceClusterId, ReplaceOperatorToken};
use janua_state::frame::expiry::PartialErasure;
use janua_state::frame::view::View;
use janua_state::identity::tenants::Cause;

use super::Tenants;

/// Report of the fork of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ForkReport {
    /// Id of the new cluster.
    pub cluster: [u8; 16],
    /// Number of tenants.
    pub tenants: usize,
    /// Number of ended sessions and revoked one-time tokens.
    pub ended: u64,
    /// Number of incomplete tenants that were removed.
    pub removed: usize,
}

impl Tenants<'_> {
    /// Turns restored records into a separate cluster. This must finish before the cluster serves
    /// requests. After an interruption, another call completes the remaining steps.
    pub async fn fork_cluster(self, cause: Cause) -> Result<ForkReport, RequestError> {
        // A recovered cluster has no original that could still serve.
        if cause == Cause::Restored {
            self.runtime
                .node()
                .propose_to(TenantNumber::CLUSTER, &Context::system(), &PauseDeliveries)
                .await?;
        }
        let cluster = self.runtime.node().clock.random();
        self.runtime
            .node()
            .propose_to(
                TenantNumber::CLUSTER,
                &Context::system(),
                &ReplaceClusterId { id: cluster },
            )
            .await?;
        let node = self.runtime.node();
        let mut report = ForkReport { cluster, ..ForkReport::default() };
        let first = node.shards.of(TenantNumber::CLUSTER);
        node.load_agreed_version().await?;
        let recovery = Recovery::of(node);
        let mut copies = Vec::new();
        for shard in node.shards.iter() {
            copies.extend(TenantCopy::all(&shard.follow()?, shard.id())?);
        }
        for shard in node.shards.iter() {
            let begin = BeginEpochChange::new(cause, &first.follow()?, &copies, shard.id())?;
            node.propose_as_leader(shard, &begin).await?;
            report.ended += recovery.change_epochs(shard).await?;
        }
        recovery.settle_copies(cause).await?;
        recovery.reindex_registry().await?;
        if cause == Cause::Restored {
            report.removed = self.remove_incomplete_tenants().await?;
            Hosts::of(node).reindex(&self.numbers_in_shards().await?).await?;
        }
        report.tenants =
            View::new(&first.read().await?, TenantNumber::CLUSTER).tenant_count()? as usize;
        Ok(report)
    }

    /// Replaces the operator token. The old one is invalid when this returns.
    pub async fn replace_operator_token(self) -> Result<Secret, RequestError> {
        let random = self.runtime.node().clock.random();
        let token = Secret::new(Purpose::OperatorToken, TenantNumber::CLUSTER, &random);
        self.runtime
            .node()
            .propose_to(
                TenantNumber::CLUSTER,
                &Context::system(),
                &ReplaceOperatorToken { token: token.hash() },
            )
            .await?;
        Ok(token)
    }

    /// Removes tenants that are erased in their shard, or missing from the registry. They exist because
    /// the backup did not read all shards at the same moment.
    async fn remove_incomplete_tenants(self) -> Result<usize, RequestError> {
        let records = self.runtime.node().shards.of(TenantNumber::CLUSTER).read().await?;
        let view = View::new(&records, TenantNumber::CLUSTER);
        let known = view.tenant_registry()?;
        let unsettled = view.list::<IncompleteTenant>(())?;
        let mut removed = 0;
        for TenantRegistryEntry { id, number, slug, .. } in view.list::<TenantRegistryEntry>(())? {
            let node = self.runtime.node();
            if node.get_in_shard::<PartialErasure>(node.shards.of(number), number).await?.is_some()
            {
                self.runtime
                    .node()
                    .propose_to(TenantNumber::CLUSTER, &Context::system(), &Unpublish { id, slug })
                    .await?;
                self.remove_incomplete(number).await?;
                removed += 1;
            }
        }
        for IncompleteTenant { number, .. } in unsettled {
            self.remove_incomplete(number).await?;
            removed += 1;
        }
        for number in self.numbers_in_shards().await? {
            if known.iter().all(|(_, known)| *known != number) {
                erase(self.runtime.node(), number).await?;
                removed += 1;
            }
        }
        Ok(removed)
    }

    /// Erases a tenant that the registry does not list, and releases its name.
    pub(super) async fn remove_incomplete(self, number: TenantNumber) -> Result<(), RequestError> {
        let generation = erase(self.runtime.node(), number).await?;
        self.runtime
            .node()
            .propose_to(
                TenantNumber::CLUSTER,
                &Context::system(),
                &RemoveIncomplete { number, generation },
            )
            .await
    }

    /// Lists the numbers of all tenants that have a record in any shard.
    async fn numbers_in_shards(self) -> Result<Vec<TenantNumber>, RequestError> {
        let mut numbers = Vec::new();
        for shard in self.runtime.node().shards.iter() {
            let records = shard.read().await?;
            numbers.extend(View::new(&records, TenantNumber::CLUSTER).tenants_here()?);
        }
        Ok(numbers)
    }
}
