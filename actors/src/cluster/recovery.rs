//! Work after a restore or a recovery: the epoch change of the tenants of each shard, and the reindexing of the tenant registry.
//! It also signs the tenants out after a correction of the time. The records contain the progress of each, so any later leader continues them.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::join_all;
use janua_base::codec;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::payer::Payer;
use janua_base::records::Records;
use janua_state::cluster::copies::{Content, Correction, Inventories, TenantCopy};
use janua_state::cluster::recovery::{EndReindex, IndexTenant, PendingReindex, Reinstate};
use janua_state::cluster::tenant_registry::{Locate, TenantRegistryEntry, Unpublish};
use janua_state::cluster::{ContinueSignOut, PendingSignOut};
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
use janua_state::identity::tenants::{
    Cause, ChangeEpoch, LostTenant, PendingEpochChange, SigningKey, Tenant,
};
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use crate::error::RequestError;
use crate::gateway::Kind;
use crate::proposal::Destination;
use crate::request::context::Context;
use crate::routing::hosts::Hosts;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;
use crate::tenant::erasure;
use crate::tokens;

/// Maximum number of sessions that one command ends.
const AT_ONCE: u32 = 500;

/// The background work of a node. Each part runs at most once at a time.
#[derive(Default)]
pub(crate) struct RecoveryJobs {
    epoch_changes: Mutex<()>,
    sign_outs: Mutex<()>,
    reindex: Mutex<()>,
}

impl RecoveryJobs {
    /// Continues the work in the shards that this node leads.
    pub async fn run(self: Arc<Self>, node: Arc<LocalNode>) {
        let recovery = Recovery::of(&node);
        if let Ok(_running) = self.epoch_changes.try_lock() {
            let is_due = |shard: &&ShardHandle| {
                shard.is_leader()
                    && shard
                        .follow()
                        .is_ok_and(|records| shard.require_no_epoch_change(&records).is_err())
            };
            let changes: Vec<_> = node
                .shards
                .iter()
                .filter(is_due)
                .map(|shard| recovery.change_epochs(shard))
                .collect();
            for error in join_all(changes).await.into_iter().filter_map(Result::err) {
                tracing::warn!(%error, "the epoch change of a recovered shard will be continued");
            }
        }
        if let Ok(_running) = self.sign_outs.try_lock() {
            let led = node.shards.iter().filter(|shard| shard.is_leader());
            let sign_outs: Vec<_> = led.map(|shard| recovery.sign_out(shard)).collect();
            for error in join_all(sign_outs).await.into_iter().filter_map(Result::err) {
                tracing::info!(%error, "the sign-out of all tenants will be continued");
            }
        }
        if node.shards.of(TenantNumber::CLUSTER).is_leader()
            && let Ok(_running) = self.reindex.try_lock()
            && let Err(error) = recovery.reindex_registry().await
        {
            tracing::info!(%error, "the reindexing of the tenant registry will be continued");
        }
    }
}

/// The steps that make restored or recovered shards ready to serve.
#[derive(Clone, Copy)]
pub struct Recovery<'a> {
    node: &'a Arc<LocalNode>,
}

impl<'a> Recovery<'a> {
    /// Returns the handle for a node.
    pub fn of(node: &'a Arc<LocalNode>) -> Self {
        Self { node }
    }

    /// Completes the epoch change of a shard that this node leads. Returns the number of ended sessions and single-use tokens.
    pub async fn change_epochs(self, shard: &ShardHandle) -> Result<u64, RequestError> {
        let mut ended = 0;
        loop {
            let Some(PendingEpochChange { tenant: number, .. }) =
                PendingEpochChange::load(&shard.follow()?)?
            else {
                return Ok(ended);
            };
            let tenant =
                View::new(&shard.follow()?, number).tenant()?.ok_or(Rejection::NotFound)?;
            let key = self.next_signing_key(&tenant).await?;
            let step = ChangeEpoch { key, max: AT_ONCE };
            // Until the copies are settled, the route may lead to another shard.
            let copy = Destination::copy(number, shard.id());
            while let some @ 1.. = self.node.propose_as_leader(copy, &step).await? {
                ended += u64::from(some);
            }
        }
    }

    /// Completes the sign-out of the tenants in a shard that this node leads.
    async fn sign_out(self, shard: &ShardHandle) -> Result<(), RequestError> {
        loop {
            let Some(PendingSignOut(number)) = PendingSignOut::load(&shard.follow()?)? else {
                return Ok(());
            };
            let tenant = View::new(&shard.follow()?, number).tenant()?;
            let key = match tenant {
                Some(tenant) => Some(self.next_signing_key(&tenant).await?),
                None => None,
            };
            let step = ContinueSignOut { tenant: number, key };
            while !self.node.propose_as_leader(shard, &step).await? {}
        }
    }

    pub(super) async fn next_signing_key(
        self,
        tenant: &Tenant,
    ) -> Result<SigningKey, RequestError> {
        let node = self.node;
        let number = tenant.number;
        let next = tenant.signing_key + 1;
        let algorithm = node.defaults.with(&tenant.settings)?.tokens.signing_algorithm;
        let key = Tenant::decrypt_key(&node.cluster_key, &tenant.key)?;
        let clock = node.clock.clone();
        let generate = move || tokens::generate(algorithm, number, next, &key, &*clock);
        node.signatures.run(Payer::of_backend(number), generate).await
    }

    /// True from the start of a recovery until it has settled the copies and the registry.
    pub async fn is_running(self) -> Result<bool, RequestError> {
        Ok(self.node.get_anywhere::<PendingReindex>(TenantNumber::CLUSTER, ()).await?.is_some())
    }

    /// True if a shard reports a lost tenant, or a running recovery may still find one.
    pub(crate) async fn may_lack_tenants(self) -> Result<bool, RequestError> {
        if self.is_running().await? {
            return Ok(true);
        }
        for shard in self.node.shards.iter() {
            let tenants = ShardTenants::read_anywhere(self.node, shard).await?;
            if tenants.copies.iter().any(|copy| copy.content == Content::Lost) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Lets the best copy of each tenant serve, and no other. Shards that were read at different times, or have lost
    /// entries, may disagree. Returns the tenants of all shards.
    pub async fn settle_copies(self, cause: Cause) -> Result<ShardTenants, RequestError> {
        let mut previous = Vec::new();
        loop {
            let registry = self.node.shards.of(TenantNumber::CLUSTER).read().await?;
            let mut inventories = Inventories::new(&registry)?;
            let mut all = ShardTenants::default();
            for shard in self.node.shards.iter() {
                let tenants = ShardTenants::read_anywhere(self.node, shard).await?;
                all.present.extend(tenants.present);
                all.former.extend(tenants.former);
                all.copies.extend(tenants.copies);
            }
            inventories.add(all.copies.clone());
            let corrections = inventories.corrections();
            if corrections.is_empty() {
                return Ok(all);
            }
            for correction in &corrections {
                if previous.contains(correction) {
                    self.correct(correction.clone(), &all, cause).await?;
                }
            }
            previous = corrections;
        }
    }

    async fn correct(
        self,
        correction: Correction,
        all: &ShardTenants,
        cause: Cause,
    ) -> Result<(), RequestError> {
        let node = self.node;
        match correction {
            Correction::Activate(activate) => {
                node.propose_to(activate.shard, &Context::system(), &activate).await.map(drop)
            }
            Correction::Advance(shard, advance) => {
                node.propose_to(shard, &Context::system(), &advance).await.map(drop)
            }
            Correction::Vacate(shard, vacate) => {
                node.propose_to(shard, &Context::system(), &vacate).await
            }
            Correction::Locate(location) => {
                node.propose_as_leader(TenantNumber::CLUSTER, &Locate(location)).await
            }
            Correction::Reinstate(copy, generation) => {
                let found = all.former.iter().find(|(former, _)| *former == copy);
                let (_, tenant) = found.ok_or(Rejection::Stale)?;
                let key = self.next_signing_key(tenant).await?;
                let step = Reinstate { from: copy.residence, generation, key, cause };
                while !node.propose_to(copy.shard, &Context::system(), &step).await? {}
                tracing::warn!(tenant = %tenant.id, shard = %copy.shard, "a tenant is back at a former copy");
                Ok(())
            }
        }
    }

    /// Brings the registry in line with the shards, if a recovery has requested that. This node must lead shard 0.
    pub async fn reindex_registry(self) -> Result<(), RequestError> {
        let first = self.node.shards.of(TenantNumber::CLUSTER);
        let reindex =
            View::new(&first.follow()?, TenantNumber::CLUSTER).get::<PendingReindex>(())?;
        let Some(reindex) = reindex else { return Ok(()) };
        let ShardTenants { present, mut copies, .. } = self.settle_copies(Cause::Recovered).await?;
        copies.retain(|copy| copy.content == Content::Purged);
        let erased: Vec<_> = copies.iter().map(|copy| copy.residence.tenant).collect();
        for entry in
            registry(first).await?.into_iter().filter(|entry| erased.contains(&entry.number))
        {
            self.unpublish(entry).await?;
        }
        let numbers: Vec<_> = present.iter().map(|tenant| tenant.number).collect();
        for tenant in present {
            let known =
                View::new(&first.read().await?, TenantNumber::CLUSTER).get(tenant.id.as_str())?;
            let is_current = |known: TenantRegistryEntry| {
                (known.number, &known.name) == (tenant.number, &tenant.name)
                    && known.revision <= tenant.revision
            };
            if !known.is_some_and(is_current) {
                self.index(tenant).await?;
            }
        }
        Hosts::of(self.node).reindex(&numbers).await?;
        self.node.propose_as_leader(TenantNumber::CLUSTER, &EndReindex(reindex)).await
    }

    /// Adds a tenant to the registry. Of two tenants with the same name, the operator has deleted the earlier one.
    async fn index(self, tenant: TenantRegistryEntry) -> Result<(), RequestError> {
        let names = [tenant.id.as_str(), &tenant.slug];
        let mut namesakes = registry(self.node.shards.of(TenantNumber::CLUSTER)).await?;
        namesakes.retain(|other| {
            other.number != tenant.number
                && (names.contains(&other.id.as_str()) || names.contains(&&*other.slug))
        });
        if namesakes.iter().any(|other| other.number > tenant.number) {
            return erasure::erase(self.node, tenant.number).await.map(drop);
        }
        for earlier in namesakes {
            self.unpublish(earlier).await?;
        }
        self.node.propose_as_leader(TenantNumber::CLUSTER, &IndexTenant(tenant)).await
    }

    async fn unpublish(self, entry: TenantRegistryEntry) -> Result<(), RequestError> {
        let TenantRegistryEntry { id, slug, .. } = entry;
        self.node.propose_as_leader(TenantNumber::CLUSTER, &Unpublish { id, slug }).await.map(drop)
    }
}

/// Fails if a recovery has found no records of a tenant. `records` are those of its shard.
pub(crate) fn require_not_lost(
    records: &dyn Records,
    tenant: TenantNumber,
) -> Result<(), RequestError> {
    let is_lost = View::new(records, TenantNumber::CLUSTER).contains::<LostTenant>(tenant)?;
    if is_lost { Err(RequestError::TenantLost) } else { Ok(()) }
}

/// The tenants of one or more shards.
#[derive(Default, Serialize, Deserialize)]
pub struct ShardTenants {
    present: Vec<TenantRegistryEntry>,
    /// The tenant's record in each former copy.
    former: Vec<(TenantCopy, Tenant)>,
    copies: Vec<TenantCopy>,
}

impl ShardTenants {
    async fn read(shard: &ShardHandle) -> Result<Self, RequestError> {
        let records = shard.read().await?;
        let copies = TenantCopy::all(&records, shard.id())?;
        let mut present = Vec::new();
        let mut former = Vec::new();
        for copy in copies.iter().filter(|copy| copy.content == Content::Complete) {
            let number = copy.residence.tenant;
            let Some(tenant) = View::new(&records, number).tenant()? else { continue };
            if copy.residence.serves() {
                let Tenant { id, slug, name, revision, .. } = tenant;
                present.push(TenantRegistryEntry {
                    id,
                    number,
                    slug,
                    name,
                    revision,
                    shard: copy.shard,
                });
            } else {
                former.push((*copy, tenant));
            }
        }
        Ok(Self { present, former, copies })
    }

    async fn read_anywhere(node: &LocalNode, shard: &ShardHandle) -> Result<Self, RequestError> {
        let there =
            |reply: Bytes| codec::decode::<Option<Self>>(&reply)?.ok_or_else(|| shard.not_leader());
        node.query_leader(
            shard,
            (Kind::Tenants, codec::encode(&shard.id())?),
            || Self::read(shard),
            there,
        )
        .await
    }
}

/// Lists the tenants of a shard for another node.
pub(crate) async fn list_tenants(node: &LocalNode, question: &[u8]) -> Option<Vec<u8>> {
    let shard = node.shards.get(codec::decode::<ShardId>(question).ok()?)?;
    codec::encode(&ShardTenants::read(shard).await.ok()).ok()
}

async fn registry(first: &ShardHandle) -> Result<Vec<TenantRegistryEntry>, RequestError> {
    Ok(View::new(&first.read().await?, TenantNumber::CLUSTER).list(())?)
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;
    use crate::cluster::moves::release::CopyReport;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("tenants", Format::of_value::<Option<ShardTenants>>()),
            ("copy", Format::of_value::<CopyReport>()),
        ];
        golden::check("golden/recovery.txt", &formats);
    }
}
