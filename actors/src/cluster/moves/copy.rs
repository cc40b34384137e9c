//! One attempt to copy a tenant that serves: all records, then those that have changed, and the rest while it is frozen.
//!
//! Invariant: a key is removed from the list of changed keys before its value is read, so that a later write
//! adds it again. In the opposite order, a write between the two steps would never reach the target.

use std::ops::ControlFlow;
use std::pin::pin;
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::records::Records;
use janua_base::task;
use janua_engine::View;
use janua_state::cluster::ShardTime;
use janua_state::cluster::moves::{CopiedRecord, CopyRecords, PrepareCopy};
use janua_state::frame::command::Rejection;
use janua_state::frame::record;
use janua_state::frame::residence::{Residence, ResidenceState};
use tokio::time::{sleep, timeout};

use super::{Progress, RETRY_DELAY, STEP_BYTES, STEP_RECORDS, Task};
use crate::error::RequestError;
use crate::request::context::Context;
use crate::shard::ShardHandle;

/// Maximum number of rounds that send changes before a freeze.
const MAX_ROUNDS: usize = 10;
/// Time after which a tenant serves again, if its running requests have not ended, or its last changes have not arrived.
const MAX_FREEZE: Duration = Duration::from_millis(600);

struct Attempt<'a> {
    task: &'a Task,
    to: ShardId,
    /// Generation of the copy.
    generation: u32,
    steps: u64,
}

impl Task {
    /// Copies the tenant, and hands it over unless a dispute has begun. Returns the residence after that.
    pub(super) async fn copy(
        &self,
        residence: Residence,
        to: ShardId,
    ) -> Result<Residence, RequestError> {
        let leaving = |is_frozen| ResidenceState::Leaving { to, is_frozen };
        // The copy has the next generation, so that it outranks its source.
        let mut residence =
            self.advance(residence, residence.generation + 2, leaving(false)).await?;
        // The target continues with the time of this node, and the time of a tenant must not go back.
        if ShardTime::load(&self.shard.follow()?)?.now > self.node.clock.now() {
            return Err(RequestError::unavailable("the time of the shard is ahead"));
        }
        tracing::info!(tenant = %self.tenant, shard = %to, "a tenant is being copied to another shard");
        let mut attempt =
            Attempt { task: self, to, generation: residence.generation + 1, steps: 0 };
        attempt.send_all(residence).await?;
        let mailbox = self.node.mailboxes.of(&self.shard, self.tenant);
        let _pause = loop {
            for _ in 0..MAX_ROUNDS {
                if attempt.send_changes().await? <= STEP_RECORDS {
                    break;
                }
            }
            // A request that has had an effect must finish on this node, which needs a replica of the tenant's shard.
            let mut pause = None;
            if !self.node.shards.get(to).is_some_and(ShardHandle::keeps_replica) {
                // New requests wait behind this lock, so one slow request must not prolong the wait for it.
                pause =
                    timeout(self.node.extend_limit(MAX_FREEZE), mailbox.runs.write()).await.ok();
                if pause.is_none() {
                    tracing::info!(tenant = %self.tenant, "the move of a tenant waits for a slow request");
                    sleep(RETRY_DELAY).await;
                    if self.residence()? != residence {
                        return Err(Rejection::Stale.into());
                    }
                    continue;
                }
                attempt.send_changes().await?;
            }
            // The progress of deliveries moves with the tenant.
            for extension in self.node.extensions() {
                extension.flush(&self.node).await;
            }
            residence = self.advance(residence, residence.generation, leaving(true)).await?;
            tracing::info!(tenant = %self.tenant, "a tenant is frozen for its handover");
            let mut rest = pin!(attempt.send_changes());
            let sent = timeout(self.node.extend_limit(MAX_FREEZE), &mut rest).await;
            if matches!(sent, Ok(Ok(_))) {
                break pause;
            }
            residence = self.advance(residence, residence.generation, leaving(false)).await?;
            match sent {
                Ok(result) => result?,
                Err(_) => rest.await?,
            };
        };
        if self.dispute(to).is_some() {
            return self.advance(residence, residence.generation, leaving(false)).await;
        }
        let state = ResidenceState::HandedOver { to, steps: attempt.steps };
        let handed_over = self.advance(residence, attempt.generation, state).await?;
        tracing::info!(tenant = %self.tenant, shard = %to, "a tenant is handed over");
        Ok(handed_over)
    }

    pub(super) fn progress<T: Default>(&self, change: impl FnOnce(&mut Progress) -> T) -> T {
        self.node
            .active_moves
            .running
            .lock()
            .get_mut(&(self.shard.id(), self.tenant))
            .map(change)
            .unwrap_or_default()
    }

    /// Reads the records of a step on another thread, because most are not in memory.
    async fn read(
        &self,
        read: impl FnOnce(
            &View,
            &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
        ) -> Result<(), StorageError>
        + Send
        + 'static,
    ) -> Result<Vec<CopiedRecord>, RequestError> {
        let records = self.shard.follow()?;
        let step = task::named("tenant move").spawn_blocking(move || {
            let mut step = Vec::new();
            let mut bytes = 0;
            read(&records, &mut |key, value| {
                bytes += key.len() + value.len();
                step.push(CopiedRecord { key: key.to_vec(), value: value.to_vec() });
                if step.len() < STEP_RECORDS && bytes < STEP_BYTES {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                }
            })?;
            Ok(step)
        });
        step.await?
    }
}

impl Attempt<'_> {
    /// Sends all records, unless the move is cancelled meanwhile.
    async fn send_all(&mut self, residence: Residence) -> Result<(), RequestError> {
        let task = self.task;
        let tenant = self.task.tenant;
        let prepare = PrepareCopy { tenant, generation: self.generation };
        while !task.node.propose_to(self.to, &Context::system(), &prepare).await? {}
        let mut after = None::<Vec<u8>>;
        while task.residence()? == residence {
            let step = task
                .read(move |records, add| {
                    records.scan(&record::all_of(tenant), after.as_deref(), add)
                })
                .await?;
            let Some(last) = step.last() else { return Ok(()) };
            after = Some(last.key.clone());
            self.send(step).await?;
        }
        Err(Rejection::Stale.into())
    }

    /// Sends the records that have changed so far. Returns their number.
    async fn send_changes(&mut self) -> Result<usize, RequestError> {
        let keys =
            Vec::from_iter(self.task.progress(|progress| std::mem::take(&mut progress.changed)));
        let mut rest = keys.as_slice();
        while !rest.is_empty() {
            let some = rest[..rest.len().min(STEP_RECORDS)].to_vec();
            let step = self.task.read(move |records, add| {
                for key in some {
                    if add(&key, &records.get(&key)?.unwrap_or_default()).is_break() {
                        break;
                    }
                }
                Ok(())
            });
            let step = step.await?;
            rest = &rest[step.len()..];
            self.send(step).await?;
        }
        Ok(keys.len())
    }

    async fn send(&mut self, records: Vec<CopiedRecord>) -> Result<(), RequestError> {
        let bytes: usize = records.iter().map(|record| record.key.len() + record.value.len()).sum();
        let step = CopyRecords {
            tenant: self.task.tenant,
            generation: self.generation,
            step: self.steps + 1,
            records,
        };
        self.task.node.propose_to(self.to, &Context::system(), &step).await?;
        self.steps += 1;
        self.task.progress(|progress| progress.copied_bytes += bytes as u64);
        Ok(())
    }
}
