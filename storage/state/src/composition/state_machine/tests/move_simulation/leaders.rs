//! The messages of the leaders. [`Step`], [`Release`] and [`Inventories`] determine them, as in `actors/src/cluster`.

use janua_base::ids::ShardId;

use super::super::remaining_commands;
use super::shards::Simulation;
use super::{REGISTRY, SHARDS};
use crate::cluster::copies::{Correction, Evidence, Inventories, Release, Step, TenantCopy};
use crate::cluster::moves::{Activate, Advance, CopiedRecord, CopyRecords, EraseCopy, PrepareCopy};
use crate::cluster::recovery::{EndReindex, PendingReindex, Reinstate};
use crate::cluster::tenant_registry::{Locate, Location};
use crate::frame::residence::{Residence, ResidenceState};
use crate::identity::tenants::{Cause, ChangeEpoch, SigningKey, Tenant};
use crate::testing::TENANT;

/// Number of records in a step of a copy.
const STEP_RECORDS: usize = 64;

impl Simulation {
    /// Does the next work of a shard's leader.
    pub async fn lead(&self, shard: ShardId) -> Option<()> {
        if shard == REGISTRY {
            let reindex = self.registered::<PendingReindex>(())?;
            self.settle_copies(Cause::Recovered).await?;
            return self.propose(REGISTRY, EndReindex(reindex)).await;
        }
        let from @ Residence { tenant, generation, .. } = self.residence(shard);
        match Step::next(shard, from, self.now.get()) {
            Step::Rest => Some(()),
            Step::Enter(state) => self.advance(shard, from, generation, state).await.map(drop),
            Step::CopyTo(to) => self.copy(shard, from, to).await,
            Step::Release => self.release(shard, from).await,
            Step::Erase if self.is_empty(shard) => Some(()),
            Step::Erase => self.propose(shard, EraseCopy { tenant, generation }).await.map(drop),
        }
    }

    pub async fn advance(
        &self,
        shard: ShardId,
        from: Residence,
        generation: u32,
        state: ResidenceState,
    ) -> Option<Residence> {
        let since = self.propose(shard, Advance { from, generation, state }).await?;
        Some(Residence { generation, state, since, ..from })
    }

    /// Sends all records, and then the keys that `apply` has reported as changed.
    async fn copy(&self, shard: ShardId, from: Residence, to: ShardId) -> Option<()> {
        if self.read(to, |target| target.copy(to).residence.is_held()).await? {
            return None;
        }
        self.shard(shard).changed.clear();
        let leaving = self.advance(shard, from, from.generation + 2, from.state).await?;
        let tenant = TENANT;
        let generation = leaving.generation + 1;
        let mut steps = 0;
        while !self.propose(to, PrepareCopy { tenant, generation }).await? {}
        let mut send = |records: Vec<CopiedRecord>| {
            steps += 1;
            self.propose(to, CopyRecords { tenant, generation, step: steps, records })
        };
        let mut after: Vec<u8> = Vec::new();
        loop {
            let mut records = self.leader(shard).tenant_records();
            records.retain(|record| record.key > after);
            records.truncate(STEP_RECORDS);
            let Some(last) = records.last() else { break };
            after.clone_from(&last.key);
            send(records).await?;
        }
        send(self.take_changes(shard)).await?;
        let state = ResidenceState::Leaving { to, is_frozen: true };
        let frozen = self.advance(shard, leaving, leaving.generation, state).await?;
        send(self.take_changes(shard)).await?;
        self.advance(shard, frozen, generation, ResidenceState::HandedOver { to, steps }).await?;
        self.check_handover(shard, to);
        Some(())
    }

    fn take_changes(&self, shard: ShardId) -> Vec<CopiedRecord> {
        let keys = std::mem::take(&mut self.shard(shard).changed);
        let read = |key: Vec<u8>| {
            let value = self.leader(shard).records.get(&key).cloned().unwrap_or_default();
            CopiedRecord { key, value }
        };
        keys.into_iter().map(read).collect()
    }

    async fn release(&self, shard: ShardId, own: Residence) -> Option<()> {
        let mut release = Release::default();
        while self.residence(shard) == own
            && Step::next(shard, own, self.now.get()) == Step::Release
        {
            self.complete_handover(shard, own).await?;
            let evidence = self.collect_evidence().await?;
            if let Ok(Some(state)) = release.decide(own, &evidence, self.now.get()) {
                self.advance(shard, own, own.generation, state).await?;
            }
        }
        Some(())
    }

    /// Activates the target. Returns `None` if the source serves again, or waits for a recovery.
    async fn complete_handover(&self, shard: ShardId, own: Residence) -> Option<()> {
        let located = self.registered::<Location>(TENANT).map_or(0, |known| known.generation);
        let Some(activate) = Activate::after(own).filter(|_| located < own.generation) else {
            return Some(());
        };
        let location =
            Location { tenant: TENANT, generation: own.generation, shard: activate.shard };
        if self.propose(location.shard, activate).await? {
            return self.propose(REGISTRY, Locate(location)).await;
        }
        self.transmit().await;
        if !self.is_recovering() {
            let generation = own.generation + 1;
            self.advance(shard, own, generation, ResidenceState::Active).await?;
            self.propose(REGISTRY, Locate(Location { generation, shard, ..location })).await?;
        }
        None
    }

    async fn collect_evidence(&self) -> Option<Evidence> {
        let shard = self.route();
        let present = self.read(shard, |leader| leader.copy(shard)).await?;
        self.transmit().await;
        let lagging = self.shard(shard).lagging.as_ref().map(|voter| voter.copy(shard));
        let lagging = lagging.filter(|_| !self.omits_a_voter);
        let mut voters = vec![(1, Some(self.copy_in(shard)))];
        voters.extend(lagging.map(|copy| (2, (!self.has_fault(2)).then_some(copy))));
        self.transmit().await;
        Some(Evidence {
            present,
            voters,
            backups: self.running_backups(),
            is_recovering: self.is_recovering(),
        })
    }

    /// Proposes the corrections after a restore or a recovery, until none is left.
    pub async fn settle_copies(&self, cause: Cause) -> Option<()> {
        let mut previous: Vec<Correction> = Vec::new();
        loop {
            let mut inventories =
                Inventories::new(&self.leader(REGISTRY).records).expect("no fault");
            for shard in SHARDS {
                let copies =
                    self.read(shard, |leader| TenantCopy::all(&leader.records, shard)).await?;
                inventories.add(copies.expect("no fault"));
            }
            let corrections = inventories.corrections();
            if corrections.is_empty() {
                return Some(());
            }
            for correction in corrections.iter().filter(|one| previous.contains(one)) {
                self.correct(correction.clone(), cause).await?;
            }
            previous = corrections;
        }
    }

    async fn correct(&self, correction: Correction, cause: Cause) -> Option<()> {
        self.trace(format_args!("- {correction:?}"));
        match correction {
            Correction::Activate(activate) => {
                self.propose(activate.shard, activate).await.map(drop)
            }
            Correction::Advance(shard, advance) => self.propose(shard, advance).await.map(drop),
            Correction::Vacate(shard, vacate) => self.propose(shard, vacate).await,
            Correction::Locate(location) => self.propose(REGISTRY, Locate(location)).await,
            Correction::Reinstate(TenantCopy { shard, residence: from, .. }, generation) => {
                let reinstate = Reinstate { from, generation, key: self.next_key(shard)?, cause };
                while !self.propose(shard, reinstate.clone()).await? {}
                self.count("reinstatement");
                Some(())
            }
        }
    }

    /// Takes a step of a shard's epoch change.
    pub fn continue_epoch_change(&self, shard: ShardId) {
        let is_due = self.leader(shard).is_changing_epochs();
        if is_due && let Some(key) = self.next_key(shard) {
            self.apply(shard, TENANT, ChangeEpoch { key, max: 500 });
        }
    }

    pub fn next_key(&self, shard: ShardId) -> Option<SigningKey> {
        let tenant = self.leader(shard).get::<Tenant>(TENANT, ())?;
        Some(remaining_commands::key(tenant.signing_key + 1))
    }
}
