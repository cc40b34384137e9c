//! Decisions about the copies of a tenant: the next step of a move, the erasure of a former copy, and the copy that a
//! recovery keeps. They do no I/O, so the simulation runs them too.
//!
//! Invariant: a complete copy is erased or overwritten only after [`Release::decide`] has permitted it. Until
//! all voters of the new shard have the tenant, a recovery may need the former copy. So may a running backup.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::moves::{Activate, Advance};
use super::recovery::Vacate;
use super::tenant_registry::{Location, TenantRegistryEntry};
use crate::frame::expiry::PartialErasure;
use crate::frame::residence::{Residence, ResidenceState};
use crate::frame::view::View;
use crate::identity::tenants::{LostTenant, Tenant};

/// Minimum time from a handover to the erasure. Requests that began before the handover may still read the records.
const KEPT: Duration = Duration::from_secs(20);
/// Times without a step after which a target checks for a purge, and after which it gives up a copy.
const IDLE: Duration = Duration::from_secs(2);
const ABANDONED: Duration = Duration::from_secs(60);

/// The state of a tenant in one replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantCopy {
    pub shard: ShardId,
    pub residence: Residence,
    pub content: Content,
}

/// The records of a [`TenantCopy`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Content {
    /// No records, or a part of them.
    Incomplete,
    Complete,
    /// The mark of a purge. It outranks earlier copies like a complete one.
    Purged,
    /// The mark of a lost tenant.
    Lost,
}

impl TenantCopy {
    /// Reads the copy of a tenant from the records of a shard.
    pub fn load(
        records: &dyn Records,
        shard: ShardId,
        tenant: TenantNumber,
    ) -> Result<Self, StorageError> {
        let residence = Residence::load(records, tenant)?;
        let marks = View::new(records, TenantNumber::CLUSTER);
        let content = if marks.contains::<PartialErasure>(tenant)? {
            Content::Purged
        } else if (residence.serves() || residence.served_until().is_some())
            && View::new(records, tenant).contains::<Tenant>(())?
        {
            Content::Complete
        } else if marks.contains::<LostTenant>(tenant)? {
            Content::Lost
        } else {
            Content::Incomplete
        };
        Ok(Self { shard, residence, content })
    }

    /// Reads all copies in a shard.
    pub fn all(records: &dyn Records, shard: ShardId) -> Result<Vec<Self>, StorageError> {
        let view = View::new(records, TenantNumber::CLUSTER);
        let mut tenants = BTreeSet::from_iter(view.tenants_here()?);
        tenants.extend(Residence::all(records)?.iter().map(|residence| residence.tenant));
        tenants.extend(view.list::<PartialErasure>(())?.iter().map(|mark| mark.0));
        tenants.extend(view.list::<LostTenant>(())?.iter().map(|mark| mark.number));
        tenants.into_iter().map(|tenant| Self::load(records, shard, tenant)).collect()
    }

    /// The rank of a copy that a recovery can keep.
    pub(super) fn rank(self) -> Option<(u32, bool)> {
        matches!(self.content, Content::Complete | Content::Purged).then(|| self.residence.rank())
    }
}

/// The work of a shard's leader on one copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    Rest,
    /// Changes the state, within the generation.
    Enter(ResidenceState),
    /// Copies the tenant to this shard, unless the copy there [is held](Residence::is_held).
    CopyTo(ShardId),
    /// Completes a handover, collects [`Evidence`], and follows [`Release::decide`].
    Release,
    Erase,
}

impl Step {
    /// Returns the next step for a residence in a shard.
    pub fn next(shard: ShardId, residence: Residence, now: Timestamp) -> Self {
        use ResidenceState::{Active, Former, Gone, HandedOver, Incoming, Leaving};
        let age = now.since(residence.since);
        match residence.state {
            Active => Self::Rest,
            Leaving { to, .. } if to == shard => Self::Enter(Active),
            Leaving { to, is_frozen: true } => Self::Enter(Leaving { to, is_frozen: false }),
            Leaving { to, .. } => Self::CopyTo(to),
            Incoming { .. } if age < IDLE => Self::Rest,
            Incoming { .. } if age >= ABANDONED => Self::Enter(Gone),
            Incoming { .. } | HandedOver { .. } | Former { .. } => Self::Release,
            Gone => Self::Erase,
        }
    }
}

/// The facts that decide whether a former copy may be erased.
///
/// Invariant: the fields are read in this order, so the backups are listed after the voters have confirmed
/// the new copy. In the other order, a backup could start in between, read the new shard too early and the
/// old one after the erasure, and so miss the tenant.
#[derive(Debug, Clone)]
pub struct Evidence {
    /// The copy at the leader of the tenant's shard.
    pub present: TenantCopy,
    /// The copy that each voter of that shard has applied; `None` without an answer.
    pub voters: Vec<(u64, Option<TenantCopy>)>,
    /// Ids of the running backups.
    pub backups: Vec<u64>,
    /// True while a recovery chooses among the copies.
    pub is_recovering: bool,
}

/// The cause for which a former copy stays, or a move waits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Wait {
    /// These voters of a shard have not confirmed a later copy.
    Voters(ShardId, Vec<u64>),
    /// The backup with this id may need the copy.
    Backup(u64),
    Recovery,
    /// This shard does not answer.
    Shard(ShardId),
    /// The replicas of this shard differ.
    Dispute(ShardId),
    /// This target of a move holds a former copy.
    Target(ShardId),
}

/// A leader's progress towards the release of one copy. A new leader starts again.
#[derive(Debug, Default)]
pub struct Release {
    /// The backups that were running when all voters first had a later copy.
    backups: Option<Vec<u64>>,
}

impl Release {
    /// Returns the next state of a copy that does not serve, if it changes.
    pub fn decide(
        &mut self,
        own: Residence,
        evidence: &Evidence,
        now: Timestamp,
    ) -> Result<Option<ResidenceState>, Wait> {
        let Evidence { present, voters, backups, is_recovering } = evidence;
        let is_later = |copy: TenantCopy| copy.rank() > Some(own.rank());
        let is_purged = present.content == Content::Purged && present.residence.serves();
        let Some(until) = own.served_until() else {
            return Ok(is_purged.then_some(ResidenceState::Gone));
        };
        if *is_recovering {
            return Err(Wait::Recovery);
        }
        if is_purged && is_later(*present) {
            return Ok(Some(ResidenceState::Gone));
        }
        if !own.is_held() && now.since(until) < KEPT {
            return Ok(None);
        }
        let behind = voters.iter().filter(|(_, copy)| !copy.is_some_and(is_later));
        let behind: Vec<_> = behind.map(|(node, _)| *node).collect();
        if !behind.is_empty() || !is_later(*present) {
            return Err(Wait::Voters(present.shard, behind));
        }
        if !own.is_held() {
            return Ok(Some(ResidenceState::Gone));
        }
        let earlier = self.backups.get_or_insert_with(|| backups.clone());
        match earlier.iter().find(|id| backups.contains(id)) {
            Some(id) => Err(Wait::Backup(*id)),
            None => Ok(Some(ResidenceState::Former { until, is_released: true })),
        }
    }
}

/// A command that brings the copies of a tenant in line after a restore or a recovery, with its shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Correction {
    Activate(Activate),
    /// A former copy [serves again](super::recovery::Reinstate), with this generation.
    Reinstate(TenantCopy, u32),
    Advance(ShardId, Advance),
    Vacate(ShardId, Vacate),
    Locate(Location),
}

/// The records about one tenant in the registry and in all shards.
#[derive(Debug, Default)]
pub struct Inventory {
    pub entry: Option<TenantRegistryEntry>,
    pub location: Option<Location>,
    pub copies: Vec<TenantCopy>,
}

/// The inventory of each tenant.
#[derive(Debug, Default)]
pub struct Inventories(pub BTreeMap<TenantNumber, Inventory>);

impl Inventories {
    /// Starts with the records of shard 0. They are read first, so each listed tenant has been created in its shard.
    pub fn new(registry: &dyn Records) -> Result<Self, StorageError> {
        let registry = View::new(registry, TenantNumber::CLUSTER);
        let mut all = Self::default();
        for entry in registry.list::<TenantRegistryEntry>(())? {
            all.0.insert(entry.number, Inventory { entry: Some(entry), ..Inventory::default() });
        }
        for location in registry.list::<Location>(())? {
            all.0.entry(location.tenant).or_default().location = Some(location);
        }
        Ok(all)
    }

    /// Adds the copies of a shard.
    pub fn add(&mut self, copies: impl IntoIterator<Item = TenantCopy>) {
        for copy in copies {
            self.0.entry(copy.residence.tenant).or_default().copies.push(copy);
        }
    }

    /// The next correction of each tenant that needs one.
    ///
    /// Invariant: the caller applies a correction only if two successive readings give it. Moves continue
    /// while the shards are read one after another, so a single reading can show a fault that never existed.
    pub fn corrections(&self) -> Vec<Correction> {
        self.0.values().filter_map(Inventory::correction).collect()
    }

    /// The slugs of the registered tenants without records.
    pub fn lost(&self) -> Vec<String> {
        let lost = self.0.values().filter(|one| one.best().is_none());
        lost.filter_map(|one| Some(one.entry.as_ref()?.slug.clone())).collect()
    }

    /// Predicts the tenants that go back to a former copy. `recovered` has the last time of each recovered shard.
    pub fn setbacks(&self, recovered: &BTreeMap<ShardId, Timestamp>) -> Vec<Setback> {
        let setback = |(number, one): (&TenantNumber, &Inventory)| {
            let TenantCopy { shard, residence, content } = one.best()?;
            let has_moved = one.location.is_some_and(|known| {
                known.shard != shard && known.generation > residence.generation
            });
            let last = recovered.get(&shard).copied().filter(|_| has_moved);
            let time = residence.served_until().or(last)?;
            let target = one.activation(residence).map(|activate| activate.shard);
            let goes_back = target.is_none_or(|target| recovered.contains_key(&target));
            let slug = one.entry.as_ref().map(|entry| entry.slug.clone());
            let tenant = slug.unwrap_or_else(|| format!("number {number}"));
            (goes_back && content == Content::Complete).then_some(Setback { tenant, shard, time })
        };
        self.0.iter().filter_map(setback).collect()
    }
}

/// A tenant that goes back to a former copy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setback {
    /// Its slug, or its number if the registry has lost it.
    pub tenant: String,
    pub shard: ShardId,
    /// Time of the copy. Later changes are lost.
    pub time: Timestamp,
}

impl Inventory {
    /// The complete copy with the highest generation.
    pub fn best(&self) -> Option<TenantCopy> {
        self.copies.iter().copied().filter(|one| one.rank().is_some()).max_by_key(|one| one.rank())
    }

    fn copy_in(&self, shard: ShardId) -> Option<TenantCopy> {
        self.copies.iter().copied().find(|copy| copy.shard == shard)
    }

    /// The end of a handover whose target has received all steps.
    fn activation(&self, source: Residence) -> Option<Activate> {
        let activate = Activate::after(source)?;
        activate.completes(self.copy_in(activate.shard)?.residence).then_some(activate)
    }

    fn correction(&self) -> Option<Correction> {
        let located = self.location.map_or(0, |location| location.generation);
        let generations = self.copies.iter().map(|copy| copy.residence.generation);
        let next = generations.fold(located, u32::max) + 1;
        let kept = self.best().or_else(|| {
            let TenantRegistryEntry { number, shard, .. } = *self.entry.as_ref()?;
            let residence = Residence::initial(number);
            let content = Content::Incomplete;
            Some(self.copy_in(shard).unwrap_or(TenantCopy { shard, residence, content }))
        })?;
        let TenantCopy { shard, residence: from, content } = kept;
        if content == Content::Incomplete {
            return Some(Correction::Vacate(shard, Vacate { from, is_lost: true }));
        }
        if content == Content::Complete && !from.serves() {
            let activation = self.activation(from).map(Correction::Activate);
            return activation.or(Some(Correction::Reinstate(kept, next)));
        }
        let Residence { tenant, generation, state, .. } = from;
        let mut others = self.copies.iter().filter(|copy| copy.shard != shard);
        // Nodes follow the route with the highest generation. An incoming copy has announced none.
        let is_outranked = others.clone().any(|other| {
            !matches!(other.residence.state, ResidenceState::Incoming { .. })
                && other.residence.generation + u32::from(other.residence.serves()) > generation
        });
        let location = Location { tenant, generation, shard };
        if is_outranked
            || self.location.is_some_and(|known| located >= generation && known != location)
        {
            return Some(Correction::Advance(shard, Advance { from, generation: next, state }));
        }
        if located < generation {
            return Some(Correction::Locate(location));
        }
        let stale = others.find(|other| {
            other.residence.serves() || matches!(other.content, Content::Purged | Content::Lost)
        })?;
        Some(Correction::Vacate(stale.shard, Vacate { from: stale.residence, is_lost: false }))
    }
}
