//! Work after a restore or a recovery: the epoch change of the tenants of each shard, and the reindexing of the tenant registry.
//! The records contain the progress of both, so any later leader continues them.

use std::cmp::Reverse;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::join_all;
use janua_base::codec;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_state::cluster::moves::Advance;
use janua_state::cluster::recovery::{EndReindex, IndexTenant, PendingReindex};
use janua_state::cluster::tenant_registry::{Locate, Location, TenantRegistryEntry, Unpublish};
use janua_state::frame::command::Rejection;
use janua_state::frame::expiry::PartialErasure;
use janua_state::frame::residence::{Residence, ResidenceState};
use janua_state::frame::view::View;
use janua_state::identity::tenants::{ChangeEpoch, LostTenant, PendingEpochChange, Tenant};
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use crate::error::RequestError;
use crate::gateway::Kind;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;
use crate::tenant::{TenantInner, erasure};
use crate::tokens;
use janua_base::payer::Payer;

/// Maximum number of sessions that one command ends.
const AT_ONCE: u32 = 500;

/// The background work of a node. Each part runs at most once at a time.
#[derive(Default)]
pub(crate) struct RecoveryJobs {
    epoch_changes: Mutex<()>,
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
            let (cached, clock) = (
                TenantInner::new(tenant.id, number, self.node.clone()).follow()?,
                self.node.clock.clone(),
            );
            let generate = move || {
                let algorithm = cached.settings.tokens.signing_algorithm.into();
                Ok(tokens::generate(
                    algorithm,
                    number,
                    cached.tenant.signing_key + 1,
                    &cached.key,
                    &*clock,
                )?)
            };
            let key = self.node.signatures.run(Payer::of_backend(number), generate).await?;
            let step = ChangeEpoch { key, max: AT_ONCE };
            while let some @ 1.. = self.node.propose(number, &step).await? {
                ended += u64::from(some);
            }
        }
    }

    /// Retires each copy of a tenant that another one outranks, and records the shards of moved tenants. Shards that were
    /// read at different times, or have lost entries, may both have a tenant.
    pub async fn settle_copies(self) -> Result<(), RequestError> {
        let mut copies = Vec::new();
        for shard in self.node.shards.iter() {
            let residences = ShardTenants::read_anywhere(self.node, shard).await?.residences;
            copies.extend(
                residences.into_iter().filter(|one| one.serves()).map(|one| (one, shard.id())),
            );
        }
        copies.sort_by_key(|(one, _)| (one.tenant, Reverse(one.generation)));
        let mut last = None;
        for (residence @ Residence { tenant, generation, .. }, shard) in copies {
            if last.replace(tenant) == Some(tenant) {
                let retire = Advance { from: residence, generation, state: ResidenceState::Gone };
                self.node.propose_to_any_shard(shard, &retire).await?;
            } else if generation > 0 {
                self.node
                    .propose(TenantNumber::CLUSTER, &Locate(Location { tenant, generation, shard }))
                    .await?;
            }
        }
        Ok(())
    }

    /// Brings the registry in line with the shards, if a recovery has requested that. This node must lead shard 0.
    pub async fn reindex_registry(self) -> Result<(), RequestError> {
        let first = self.node.shards.of(TenantNumber::CLUSTER);
        let reindex =
            View::new(&first.follow()?, TenantNumber::CLUSTER).get::<PendingReindex>(())?;
        let Some(reindex) = reindex else { return Ok(()) };
        self.settle_copies().await?;
        let (mut present, mut erased) = (Vec::new(), Vec::new());
        for shard in self.node.shards.iter() {
            let tenants = ShardTenants::read_anywhere(self.node, shard).await?;
            present.extend(tenants.present);
            erased.extend(tenants.erased);
        }
        for entry in
            registry(first).await?.into_iter().filter(|entry| erased.contains(&entry.number))
        {
            self.unpublish(entry).await?;
        }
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
        self.node.propose(TenantNumber::CLUSTER, &EndReindex(reindex)).await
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
            return erasure::erase(self.node, tenant.number).await;
        }
        for earlier in namesakes {
            self.unpublish(earlier).await?;
        }
        self.node.propose(TenantNumber::CLUSTER, &IndexTenant(tenant)).await
    }

    async fn unpublish(self, entry: TenantRegistryEntry) -> Result<(), RequestError> {
        let TenantRegistryEntry { id, slug, .. } = entry;
        self.node.propose(TenantNumber::CLUSTER, &Unpublish { id, slug }).await.map(drop)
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

/// The tenants of a shard.
#[derive(Serialize, Deserialize)]
struct ShardTenants {
    present: Vec<TenantRegistryEntry>,
    /// Tenants whose erasure has started.
    erased: Vec<TenantNumber>,
    /// The residences of both.
    residences: Vec<Residence>,
}

impl ShardTenants {
    async fn read(shard: &ShardHandle) -> Result<Self, RequestError> {
        let records = shard.read().await?;
        let view = View::new(&records, TenantNumber::CLUSTER);
        let erased: Vec<_> =
            view.list::<PartialErasure>(())?.into_iter().map(|mark| mark.0).collect();
        let mut present = Vec::new();
        for number in view.tenants_here()?.into_iter().filter(|number| !erased.contains(number)) {
            if let Some(Tenant { id, slug, name, revision, .. }) =
                View::new(&records, number).tenant()?
            {
                present.push(TenantRegistryEntry {
                    id,
                    number,
                    slug,
                    name,
                    revision,
                    shard: shard.id(),
                });
            }
        }
        let numbers = present.iter().map(|entry| entry.number).chain(erased.iter().copied());
        let residences =
            numbers.map(|number| Residence::load(&records, number)).collect::<Result<_, _>>()?;
        Ok(Self { present, erased, residences })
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

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [("tenants", Format::of_value::<Option<ShardTenants>>())];
        golden::check("golden/recovery.txt", &formats);
    }
}
