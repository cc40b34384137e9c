//! Moves of tenants between shards. The records contain the state of each move, so any later leader continues it.
//! `docs/internals/moves.md` describes the steps.

mod copy;
pub(crate) mod routes;

use std::collections::{BTreeSet, HashMap};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_state::cluster::backups::BackupHistory;
use janua_state::cluster::moves::{Activate, Advance, EraseCopy};
use janua_state::cluster::tenant_registry::{Locate, Location};
use janua_state::frame::effect::Effect;
use janua_state::frame::expiry::PartialErasure;
use janua_state::frame::record;
use janua_state::frame::residence::{Residence, ResidenceState};
use janua_state::frame::view::View;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::cluster::recovery::require_not_lost;
use crate::error::RequestError;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;

/// Maximum number of records in a step of a copy, and the size at which it ends.
pub(crate) const STEP_RECORDS: usize = 256;
pub(crate) const STEP_BYTES: usize = 128 * 1024;
/// Time for which a source keeps its records. Requests that began before the handover may still read them.
const KEPT: Duration = Duration::from_secs(20);
/// Time without a step after which a target gives up a copy.
const ABANDONED: Duration = Duration::from_secs(60);
/// Pause after a failure, besides that until the next round.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// The work of this node, for each copy of a tenant.
#[derive(Default)]
pub(crate) struct ActiveMoves {
    running: Mutex<HashMap<(ShardId, TenantNumber), Progress>>,
    /// For each shard, its position when it last had no work.
    idle_at: Mutex<HashMap<ShardId, u64>>,
}

#[derive(Default)]
struct Progress {
    /// Keys that have changed since they were last copied.
    changed: BTreeSet<Vec<u8>>,
    copied_bytes: u64,
}

/// The right to work on one copy.
struct Task {
    node: Arc<LocalNode>,
    shard: ShardHandle,
    tenant: TenantNumber,
}

impl Drop for Task {
    fn drop(&mut self) {
        self.node.active_moves.running.lock().remove(&(self.shard.id(), self.tenant));
    }
}

impl ActiveMoves {
    /// Records a changed key of a tenant that this node copies.
    pub fn notify(&self, shard: ShardId, effect: &Effect) {
        if let Effect::Changed(tenant, key) = effect
            && let Some(progress) = self.running.lock().get_mut(&(shard, *tenant))
        {
            progress.changed.insert(key.clone());
        }
    }
}

/// The moves of tenants, and the routes that result from them.
#[derive(Clone, Copy)]
pub struct Moves<'a> {
    node: &'a Arc<LocalNode>,
}

impl<'a> Moves<'a> {
    /// Returns the handle for a node.
    pub fn of(node: &'a Arc<LocalNode>) -> Self {
        Self { node }
    }

    /// The bytes of a tenant that this node has sent in its present attempt to move it.
    pub fn moved_bytes(self, tenant: TenantNumber) -> u64 {
        let running = self.node.active_moves.running.lock();
        running
            .get(&(self.node.shards.shard_of(tenant), tenant))
            .map_or(0, |progress| progress.copied_bytes)
    }

    /// Continues the moves in the shards that this node leads. Each runs in a task of its own.
    pub fn resume(self) {
        for shard in self.node.shards.iter().filter(|shard| shard.is_leader()) {
            // The next round repeats a read that has failed.
            for tenant in self.unsettled_tenants(shard).unwrap_or_default() {
                if let Some(task) = self.claim(shard, tenant) {
                    ractor::concurrency::spawn(task.run());
                }
            }
        }
    }

    fn unsettled_tenants(self, shard: &ShardHandle) -> Result<Vec<TenantNumber>, RequestError> {
        let records = shard.follow()?;
        let (position, mut unsettled) = (records.next_index(), Vec::new());
        if self.node.active_moves.idle_at.lock().get(&shard.id()) == Some(&position) {
            return Ok(unsettled);
        }
        for Residence { tenant, state, .. } in Residence::all(&records)? {
            let is_settled = match state {
                ResidenceState::Active => true,
                ResidenceState::Gone => {
                    let is_erased = View::new(&records, TenantNumber::CLUSTER)
                        .contains::<PartialErasure>(tenant)?;
                    !has_records(&records, tenant)?
                        && !is_erased
                        && require_not_lost(&records, tenant).is_ok()
                }
                _ => false,
            };
            unsettled.extend((!is_settled).then_some(tenant));
        }
        if unsettled.is_empty() {
            self.node.active_moves.idle_at.lock().insert(shard.id(), position);
        }
        Ok(unsettled)
    }

    fn claim(self, shard: &ShardHandle, tenant: TenantNumber) -> Option<Task> {
        let mut running = self.node.active_moves.running.lock();
        if running.contains_key(&(shard.id(), tenant)) {
            return None;
        }
        running.insert((shard.id(), tenant), Progress::default());
        Some(Task { node: self.node.clone(), shard: shard.clone(), tenant })
    }

    /// Completes the handovers in the records of a stopped cluster.
    pub async fn complete_handovers(self) -> Result<(), RequestError> {
        for shard in self.node.shards.iter() {
            for residence in Residence::all(&shard.follow()?)? {
                if let Some(task) = self.claim(shard, residence.tenant) {
                    task.complete_handover(residence).await?;
                }
            }
        }
        Ok(())
    }
}

fn has_records(records: &dyn Records, tenant: TenantNumber) -> Result<bool, RequestError> {
    let mut is_found = false;
    records.scan(&record::all_of(tenant), None, &mut |_, _| {
        is_found = true;
        ControlFlow::Break(())
    })?;
    Ok(is_found)
}

impl Task {
    /// Does the next part of the work, within one term. A follower may miss changes of the tenant.
    async fn run(self) {
        let mut leadership = self.shard.leadership();
        let term = leadership.borrow().term;
        let term_ends =
            async { drop(leadership.wait_for(|now| !now.leads || now.term != term).await) };
        let result = tokio::select! {
            biased;
            () = term_ends => Ok(()),
            result = self.step() => result,
        };
        if let Err(error) = result {
            tracing::warn!(tenant = %self.tenant, shard = %self.shard.id(), ?error, "the move of a tenant will be continued");
            // The other shard may have no leader yet, so an immediate attempt would fail again.
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    async fn step(&self) -> Result<(), RequestError> {
        let residence = self.residence()?;
        let age = self.node.clock.now().since(residence.since);
        match residence.state {
            ResidenceState::Leaving { to, .. } if to == self.shard.id() => {
                self.advance(residence, residence.generation, ResidenceState::Active).await?;
            }
            ResidenceState::Leaving { to, .. } => {
                self.complete_handover(self.copy(residence, to).await?).await?
            }
            ResidenceState::HandedOver { .. } => {
                self.complete_handover(residence).await?;
                if age >= KEPT && !self.is_backup_running().await? {
                    self.advance(residence, residence.generation, ResidenceState::Gone).await?;
                }
            }
            ResidenceState::Incoming { .. } if age >= ABANDONED => {
                self.advance(residence, residence.generation, ResidenceState::Gone).await?;
            }
            ResidenceState::Gone => {
                self.erase().await?;
                tracing::info!(tenant = %self.tenant, shard = %self.shard.id(), "a former copy of a tenant is erased");
            }
            ResidenceState::Active | ResidenceState::Incoming { .. } => {}
        }
        Ok(())
    }

    async fn erase(&self) -> Result<(), RequestError> {
        loop {
            let begun = Instant::now();
            if self.node.propose_to_shard(&self.shard, &EraseCopy(self.tenant)).await? {
                return Ok(());
            }
            // The other tenants get half of the shard's time, and a slower replica can keep up.
            tokio::time::sleep(begun.elapsed()).await;
        }
    }

    /// Activates the copy in the target and records its location. If the target has lost the copy, the source serves again.
    async fn complete_handover(&self, residence: Residence) -> Result<(), RequestError> {
        let ResidenceState::HandedOver { to, steps } = residence.state else { return Ok(()) };
        let Residence { tenant, generation, .. } = residence;
        let registry = self.node.shards.of(TenantNumber::CLUSTER).follow()?;
        let known = View::new(&registry, TenantNumber::CLUSTER).get::<Location>(tenant)?;
        if known.is_some_and(|known| known.generation >= generation) {
            return Ok(());
        }
        let activate = Activate { tenant, generation, steps, shard: to };
        let location = if self.node.propose_to_any_shard(to, &activate).await? {
            tracing::info!(%tenant, shard = %to, "a tenant serves in its new shard");
            Location { tenant, generation, shard: to }
        } else {
            tracing::warn!(%tenant, shard = %to, "the target has lost the copy of a tenant, which stays in its shard");
            self.advance(residence, generation + 1, ResidenceState::Active).await?;
            Location { tenant, generation: generation + 1, shard: self.shard.id() }
        };
        self.node.propose_to_any_shard(ShardId(0), &Locate(location)).await
    }

    /// A backup may have read the target before the handover, and then needs the records of the source.
    async fn is_backup_running(&self) -> Result<bool, RequestError> {
        let history = self.node.get_anywhere::<BackupHistory>(TenantNumber::CLUSTER, ()).await?;
        Ok(history.unwrap_or_default().backups.iter().any(|backup| backup.end.is_none()))
    }

    fn residence(&self) -> Result<Residence, RequestError> {
        Ok(Residence::load(&self.shard.follow()?, self.tenant)?)
    }

    /// Changes the residence, and returns the new one. Fails if the operator has changed it meanwhile.
    async fn advance(
        &self,
        from: Residence,
        generation: u32,
        state: ResidenceState,
    ) -> Result<Residence, RequestError> {
        let since =
            self.node.propose_to_shard(&self.shard, &Advance { from, generation, state }).await?;
        Ok(Residence { generation, state, since, ..from })
    }
}
