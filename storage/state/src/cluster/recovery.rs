//! Recovery from a lost quorum: the first command of a recovered shard, the removal of the lost nodes, and the reindexing
//! of the tenant registry.
//!
//! Invariant: if the registry and a tenant's shard disagree, the shard is right. For example, a recovered
//! shard 0 may have lost the creation of a tenant, so the registry is rebuilt from the shards.
//!
//! Decision: a recovered shard 0 skips a range of node and tenant numbers. Its lost entries may have assigned
//! them, so a new tenant could otherwise get the number, and thus the records, of an existing one.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::copies::TenantCopy;
use super::events::{RECOVERED, event};
use super::restores::{BeginRestore, ENDED_AT_ONCE, HandOver};
use super::tenant_registry::{
    IncompleteTenant, LastTenantNumber, Location, SlugOwner, TenantRegistryEntry,
};
use super::{Cluster, Node, NodeState, backup_chain, last_node_number, moves, nodes, remove_node};
use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::Detail;
use crate::frame::expiry::PartialErasure;
use crate::frame::record::{Bound, Record};
use crate::frame::residence::{Residence, ResidenceState};
use crate::frame::view::View;
use crate::identity::audit::Epoch;
use crate::identity::sessions::{self, EndReason};
use crate::identity::tenants::{
    Cause, ChangeEpoch, LostTenant, PendingEpochChange, SigningKey, Tenant,
};

/// Numbers of nodes that a recovery of shard 0 skips.
const SKIPPED_NODES: u64 = 100;
/// Numbers of tenants that it skips.
const SKIPPED_TENANTS: u32 = 10_000;

/// The last number of a node that a recovery has skipped. Up to it, a node without a record counts as removed.
#[derive(Debug, Serialize, Deserialize)]
pub struct SkippedNodes(pub(super) u64);

impl Record for SkippedNodes {
    const KIND: u16 = 193;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The unfinished reindexing of the tenant registry. The record exists only while it lasts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingReindex {
    /// Time of the last recovery.
    since: Timestamp,
}

impl Record for PendingReindex {
    const KIND: u16 = 194;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// Starts the epoch change of all tenants of a shard that may lack its last changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BeginEpochChange {
    cause: Cause,
    /// Tenants that the registry lists for the shard. Those that it lacks are lost, until another copy is found.
    registered: Vec<TenantNumber>,
    /// Generations that moved tenants have reached. A copy with a lower one must not serve.
    generations: Vec<(TenantNumber, u32)>,
}

/// Removes the lost nodes of a recovery, and starts the reindexing of the registry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordRecovery {
    pub lost: Vec<u64>,
    /// The shards without a quorum.
    pub shards: Vec<ShardId>,
}

/// Ends some sessions and single-use tokens of a former copy. Repeated until it returns true: the copy then serves
/// again, with a new signing key and a new epoch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reinstate {
    pub from: Residence,
    pub generation: u32,
    pub key: SigningKey,
    pub cause: Cause,
}

/// Ends a shard's service for a tenant. Complete records stay as a former copy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Vacate {
    pub from: Residence,
    /// True if no shard has the tenant. This one then reports it as lost.
    pub is_lost: bool,
}

/// Copies a tenant from its shard into the registry, unless it is being deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexTenant(pub TenantRegistryEntry);

/// Ends this reindexing of the registry. A later recovery needs another one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndReindex(pub PendingReindex);

/// True if a node has left the cluster for good.
pub fn is_removed(records: &dyn Records, node: u64) -> Result<bool, StorageError> {
    let view = View::new(records, TenantNumber::CLUSTER);
    // Read first: a replica with this record has the nodes before it.
    let skipped = view.get::<SkippedNodes>(())?.map_or(0, |SkippedNodes(last)| last);
    let state = view.get::<Node>(node)?.map(|node| node.state);
    Ok(state.map_or((1..=skipped).contains(&node), |state| state == NodeState::Removed))
}

/// True if a command has to wait for the epoch change of the shard. Only that, and the shard's own work, continue.
///
/// Invariant: no tenant leaves the shard meanwhile. The epoch change would wait for it for ever.
pub(crate) fn must_wait_for_epoch_change(
    context: &ApplyContext<'_, '_>,
    name: &str,
) -> Result<bool, StorageError> {
    let is_own = context.principal == Principal::System && context.tenant == TenantNumber::CLUSTER;
    let continues = name == ChangeEpoch::NAME
        || is_own && ![BeginRestore::NAME, HandOver::NAME, Vacate::NAME].contains(&name);
    Ok(!continues && PendingEpochChange::load(context.records())?.is_some())
}

impl BeginEpochChange {
    /// Creates the command for a shard, from the records of shard 0 and the copies in all shards. Each may lack a move.
    pub fn new(
        cause: Cause,
        registry: &dyn Records,
        copies: &[TenantCopy],
        shard: ShardId,
    ) -> Result<Self, StorageError> {
        let registry = View::new(registry, TenantNumber::CLUSTER);
        let mut entries = registry.list::<TenantRegistryEntry>(())?;
        entries.retain(|entry| entry.shard == shard);
        let located =
            registry.list::<Location>(())?.into_iter().map(|one| (one.tenant, one.generation));
        let found = copies.iter().filter_map(|copy| Some((copy.residence.tenant, copy.rank()?.0)));
        let generations: BTreeSet<_> =
            located.chain(found).filter(|(_, generation)| *generation > 0).collect();
        Ok(Self {
            cause,
            registered: entries.iter().map(|entry| entry.number).collect(),
            generations: generations.into_iter().collect(),
        })
    }
}

impl Command for BeginEpochChange {
    const NAME: &'static str = "cluster.begin_epoch_change";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        moves::settle_after_loss(context, &self.generations)?;
        backup_chain::end(context)?;
        for number in self.registered {
            let residence = context.residence(number)?;
            let has_left = residence.served_until().is_some();
            if !has_left && !context.has_tenant(number)? && !context.is_tenant_erased(number)? {
                context.put::<LostTenant>(number, &LostTenant { number, since: context.now })?;
            }
        }
        if self.cause == Cause::Recovered && context.contains::<Cluster>(())? {
            skip_numbers(context)?;
            context.put::<PendingReindex>((), &PendingReindex { since: context.now })?;
        }
        Ok(PendingEpochChange::continue_at(context, Some(TenantNumber::CLUSTER), self.cause)?)
    }
}

fn skip_numbers(context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
    let last = LastTenantNumber::load(context)?.0.saturating_add(SKIPPED_TENANTS);
    context.put::<LastTenantNumber>((), &LastTenantNumber(TenantNumber(last)))?;
    // Without nodes, this is a new cluster that no former node can join.
    if !nodes(context.records())?.is_empty() {
        context
            .put::<SkippedNodes>((), &SkippedNodes(last_node_number(context)? + SKIPPED_NODES))?;
    }
    Ok(())
}

impl Command for RecordRecovery {
    const NAME: &'static str = "cluster.record_recovery";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut names = Vec::new();
        for node in nodes(context.records())? {
            if self.lost.contains(&node.id) && node.state != NodeState::Removed {
                names.push(node.name.clone());
                remove_node(context, node)?;
            }
        }
        context.put::<PendingReindex>((), &PendingReindex { since: context.now })?;
        backup_chain::end(context)?;
        let shards = self.shards.iter().map(ShardId::to_string).collect();
        let recovered = event(context, RECOVERED)?.with("lostNodes", Detail::List(names));
        context.record(recovered.with("shards", Detail::List(shards)));
        Ok(())
    }
}

impl Command for Reinstate {
    const NAME: &'static str = "tenants.reinstate";
    const CLASS: Class = Class::Removal;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let Self { from, generation, key, cause } = self;
        if context.residence(from.tenant)? != from {
            return Err(Rejection::Stale.into());
        }
        context.tenant = from.tenant;
        if sessions::end_some(context, ENDED_AT_ONCE, EndReason::Restored)? > 0 {
            return Ok(false);
        }
        let epoch = context.view().audit_epoch()?.next(context.now);
        context.put::<Epoch>((), &epoch)?;
        Tenant::announce_epoch(context, &key, cause, None)?;
        context.set_residence(Residence { generation, state: ResidenceState::Active, ..from })?;
        Ok(true)
    }
}

impl Command for Vacate {
    const NAME: &'static str = "tenants.vacate";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let from = self.from;
        let number = self.from.tenant;
        if context.residence(number)? != from {
            return Err(Rejection::Stale.into());
        }
        let residence = if context.has_tenant(number)? {
            let state = ResidenceState::Former { until: context.now, is_released: false };
            Residence { generation: from.generation + 1, state, ..from }
        } else {
            Residence { state: ResidenceState::Gone, ..from }
        };
        context.delete::<PartialErasure>(number);
        if self.is_lost {
            context.put::<LostTenant>(number, &LostTenant { number, since: context.now })?;
        } else {
            context.delete::<LostTenant>(number);
        }
        Ok(context.set_residence(residence)?)
    }
}

impl Command for IndexTenant {
    const NAME: &'static str = "tenants.index";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self(entry) = self;
        if context.get::<IncompleteTenant>(entry.number)?.is_some_and(|one| one.leaving) {
            return Ok(());
        }
        match context.get::<TenantRegistryEntry>(entry.id.as_str())? {
            Some(known) if known.number != entry.number => return Err(Rejection::SlugTaken.into()),
            Some(known) => known.rename(context, &entry)?,
            None => {
                entry.add(context)?;
                context.put::<SlugOwner>(&entry.slug, &SlugOwner(entry.number))?;
            }
        }
        context.delete::<IncompleteTenant>(entry.number);
        let last = LastTenantNumber::load(context)?.max(entry.number);
        context.put::<LastTenantNumber>((), &LastTenantNumber(last))?;
        context.tenant_changed();
        Ok(())
    }
}

impl Command for EndReindex {
    const NAME: &'static str = "tenants.end_reindex";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if context.get::<PendingReindex>(())? == Some(self.0) {
            context.delete::<PendingReindex>(());
        }
        Ok(())
    }
}
