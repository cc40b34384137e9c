//! Moves of tenants between shards. The records contain the state of each move, so any later leader continues it.
//! `docs/internals/moves.md` describes the steps.

mod copy;
pub(crate) mod release;
pub(crate) mod routes;

use std::collections::{BTreeSet, HashMap};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_base::task;
use janua_state::cluster::copies::{Content, Release, Step, Wait};
use janua_state::cluster::moves::{Advance, EraseCopy};
use janua_state::frame::command::Rejection;
use janua_state::frame::effect::Effect;
use janua_state::frame::expiry::PartialErasure;
use janua_state::frame::record;
use janua_state::frame::residence::{Residence, ResidenceState};
use janua_state::frame::view::View;
use parking_lot::Mutex;
use tokio::time::Instant;

use self::release::waits_for;
use crate::cluster::recovery::require_not_lost;
use crate::error::RequestError;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;

/// Maximum number of records in a step of a copy, and the size at which it ends.
pub(crate) const STEP_RECORDS: usize = 256;
pub(crate) const STEP_BYTES: usize = 128 * 1024;
/// First pause of a wait. The pauses grow up to [`RETRY_DELAY`].
const MIN_PAUSE: Duration = Duration::from_millis(20);
/// Duration from which the status shows a wait.
const LONG_WAIT: Duration = Duration::from_secs(1);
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
    /// Cause and remedy of a long wait.
    warning: Option<String>,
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

    /// Describes the moves and former copies that wait. The texts name tenants, so only the operator may read them.
    pub fn warnings(self) -> BTreeSet<String> {
        let running = self.node.active_moves.running.lock();
        running.values().filter_map(|progress| progress.warning.clone()).collect()
    }

    /// Continues the moves in the shards that this node leads. Each runs in a task of its own.
    pub fn resume(self) {
        for shard in self.node.shards.iter().filter(|shard| shard.is_leader()) {
            // The next round repeats a read that has failed.
            for tenant in self.unsettled_tenants(shard).unwrap_or_default() {
                if let Some(claim) = self.claim(shard, tenant) {
                    task::named("tenant move").spawn(claim.run()).detach();
                }
            }
        }
    }

    fn unsettled_tenants(self, shard: &ShardHandle) -> Result<Vec<TenantNumber>, RequestError> {
        let records = shard.follow()?;
        let position = records.next_index();
        let mut unsettled = Vec::new();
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
}

/// Reads the residence of a tenant from the leader of a shard.
pub(crate) async fn residence(
    node: &LocalNode,
    shard: ShardId,
    tenant: TenantNumber,
) -> Result<Residence, RequestError> {
    let shard = node.shards.get(shard).ok_or(Rejection::NotFound)?;
    Ok(node.get_in_shard(shard, tenant).await?.unwrap_or(Residence::initial(tenant)))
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
            result = self.work() => result,
        };
        if let Err(error) = result {
            tracing::warn!(tenant = %self.tenant, shard = %self.shard.id(), ?error, "the move of a tenant will be continued");
            // The other shard may have no leader yet, so an immediate attempt would fail again.
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Does steps until one neither changes the residence nor waits.
    async fn work(&self) -> Result<(), RequestError> {
        loop {
            let own = self.residence()?;
            let mut release = Release::default();
            let begun = Instant::now();
            while self.residence()? == own {
                let Some(wait) = self.step(own, &mut release).await? else { break };
                let warning = self.describe(own, &wait).filter(|_| begun.elapsed() >= LONG_WAIT);
                self.progress(|progress| *progress = Progress { warning, ..Progress::default() });
                tokio::time::sleep(begun.elapsed().clamp(MIN_PAUSE, RETRY_DELAY)).await;
            }
            if self.residence()? == own {
                return Ok(());
            }
            self.progress(|progress| *progress = Progress::default());
        }
    }

    /// Does the next step, or returns the cause for which it waits.
    async fn step(
        &self,
        own: Residence,
        release: &mut Release,
    ) -> Result<Option<Wait>, RequestError> {
        let now = self.node.clock.now();
        match Step::next(self.shard.id(), own, now) {
            Step::Rest => {}
            Step::Enter(state) => {
                self.advance(own, own.generation, state).await?;
            }
            Step::CopyTo(to) if self.dispute(to).is_some() => return Ok(self.dispute(to)),
            Step::CopyTo(to) => match residence(&self.node, to, self.tenant).await {
                Err(error) => return Ok(Some(waits_for(to)(error))),
                Ok(target) if target.is_held() => return Ok(Some(Wait::Target(to))),
                Ok(_) => {
                    self.progress(|progress| progress.warning = None);
                    self.copy(own, to).await?;
                }
            },
            Step::Release => {
                let decision = async {
                    self.complete_handover(own).await?;
                    let evidence = self.collect_evidence().await?;
                    match self.dispute(evidence.present.shard) {
                        Some(wait)
                            if own.served_until().is_some()
                                && evidence.present.content != Content::Purged =>
                        {
                            Err(wait)
                        }
                        _ => release.decide(own, &evidence, now),
                    }
                };
                match decision.await {
                    Ok(Some(state)) => {
                        self.advance(own, own.generation, state).await?;
                    }
                    unchanged => return Ok(unchanged.err()),
                }
            }
            Step::Erase => {
                self.erase(own.generation).await?;
                tracing::info!(tenant = %self.tenant, shard = %self.shard.id(), "a former copy of a tenant is erased");
            }
        }
        Ok(None)
    }

    async fn erase(&self, generation: u32) -> Result<(), RequestError> {
        loop {
            let begun = Instant::now();
            if self
                .node
                .propose_as_leader(&self.shard, &EraseCopy { tenant: self.tenant, generation })
                .await?
            {
                return Ok(());
            }
            // The other tenants get half of the shard's time, and a slower replica can keep up.
            tokio::time::sleep(begun.elapsed()).await;
        }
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
            self.node.propose_as_leader(&self.shard, &Advance { from, generation, state }).await?;
        Ok(Residence { generation, state, since, ..from })
    }
}
