//! The tenants of a run. The run keeps their records on its node, claims the request in them after a crash, and reads them
//! at the replica once another node leads.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{ShardId, TenantNumber};
use janua_engine::{ReplicaHold, View};
use janua_services::effects;
use janua_state::frame::attempt::{Attempt, ClaimRequest};
use janua_state::frame::command::Rejection;
use tokio::sync::OwnedRwLockReadGuard;
use tokio::time::{Instant, sleep};

use super::{Run, Shared};
use crate::error::RequestError;
use crate::request::context::Context;
use crate::routing::Leader;
use crate::shard::ShardHandle;
use crate::tenant::Mailbox;

/// Time for which a read waits for a leader, and the pause between its attempts.
const READ_TIMEOUT: Duration = Duration::from_secs(15);
const PAUSE: Duration = Duration::from_millis(5);

#[derive(Default)]
pub(super) struct Stays {
    /// The tenants that the run has entered.
    tenants: BTreeMap<TenantNumber, Stay>,
    /// True once the whole request has arrived, and its handler runs.
    is_handling: bool,
    /// The locks for which the moves of the tenants wait.
    move_locks: Vec<OwnedRwLockReadGuard<()>>,
    /// The shards that the run has read at this node's replica.
    replicas: BTreeSet<ShardId>,
}

/// Keeps the replica of a tenant on this node.
struct Stay {
    _replica: ReplicaHold,
    /// The owner of the tenant's lock, which the node removes when nothing refers to it.
    mailbox: Arc<Mailbox>,
}

impl Run {
    /// Enters a tenant for the current request. The caller reads the tenant only afterwards.
    pub(crate) async fn enter(tenant: TenantNumber) -> Result<(), RequestError> {
        let attempt = effects::read(|run: &Shared| {
            run.attempt.filter(|_| !run.state.lock().stays.tenants.contains_key(&tenant))
        });
        if let Some(attempt) = attempt
            && let Some(run) = Self::current()
        {
            // Boxed to keep the futures of all requests small.
            Box::pin(run.begin_stay(tenant, attempt)).await?;
        }
        Ok(())
    }

    async fn begin_stay(&self, tenant: TenantNumber, attempt: Attempt) -> Result<(), RequestError> {
        let node = &self.0.node;
        let shard = node.shards.of(tenant);
        let stay =
            Stay { _replica: shard.hold_replica(), mailbox: node.mailboxes.of(shard, tenant) };
        let is_handling = self.0.state.lock().stays.is_handling;
        if is_handling {
            self.delay_move(&stay.mailbox).await?;
        }
        if attempt.number > 0 {
            self.claim(tenant, attempt).await?;
        }
        self.0.state.lock().stays.tenants.insert(tenant, stay);
        Ok(())
    }

    /// Makes the moves of the run's tenants wait for its end. Call it before the handler.
    ///
    /// Decision: a move does not wait while the body arrives. The request has had no effect yet, and any client could delay
    /// the move for ever with stalled uploads.
    pub async fn begin_handler(&self) -> Result<(), RequestError> {
        if self.0.attempt.is_none() {
            return Ok(());
        }
        let mailboxes: Vec<_> = {
            let stays = &mut self.0.state.lock().stays;
            stays.is_handling = true;
            stays.tenants.values().map(|stay| stay.mailbox.clone()).collect()
        };
        for mailbox in mailboxes {
            Box::pin(self.delay_move(&mailbox)).await?;
        }
        Ok(())
    }

    /// Takes the lock of a tenant. Fails if the tenant has left this node meanwhile.
    async fn delay_move(&self, mailbox: &Mailbox) -> Result<(), RequestError> {
        let lock = mailbox.runs.clone().read_owned().await;
        self.0.state.lock().stays.move_locks.push(lock);
        let shard = self.0.node.shards.of(mailbox.tenant);
        if shard.keeps_replica() { Ok(()) } else { Err(shard.not_leader()) }
    }

    /// Claims the request in a tenant, where an earlier attempt may have written.
    async fn claim(&self, tenant: TenantNumber, attempt: Attempt) -> Result<(), RequestError> {
        match self.0.node.propose_to(tenant, &Context::system(), &ClaimRequest(attempt)).await {
            Ok(true) => self.0.state.lock().is_replay = true,
            // The caller finds out that the tenant does not exist.
            Ok(false) | Err(RequestError::Rejected(Rejection::NotFound, _)) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// The current run, if it reads a shard at this node's replica once another node leads.
    ///
    /// Decision: the switch to the replica also applies before the run's first effect. If the read failed
    /// instead, a handler could report that as a rejection such as "invalid token", although only the leader
    /// has changed.
    pub(crate) fn reading(shard: ShardId) -> Option<Self> {
        Self::current().filter(|run| {
            let state = run.0.state.lock();
            let mut stays = state.stays.tenants.values();
            state.effects > 0 || stays.any(|stay| stay.mailbox.shard.id() == shard)
        })
    }

    /// Returns a linearizable view of a shard, whichever node leads it. Fails with `NotLeader` if this node has no replica.
    pub(crate) async fn read(&self, shard: &ShardHandle) -> Result<View, RequestError> {
        let node = &self.0.node;
        let deadline = Instant::now() + READ_TIMEOUT;
        let mut contacted = BTreeSet::new();
        while Instant::now() < deadline {
            let records = match node.find_leader_before(deadline, shard, &mut contacted).await? {
                Leader::Local => shard.read_as_leader().await.ok(),
                Leader::Remote { .. } if !shard.keeps_replica() => break,
                Leader::Remote { .. } => {
                    self.0.state.lock().stays.replicas.insert(shard.id());
                    node.read_at_commit_position(shard).await
                }
            };
            if let Some(records) = records {
                return Ok(records);
            }
            sleep(PAUSE).await;
        }
        Err(shard.not_leader())
    }

    /// Waits until the leaders have applied what the run has read. A replica may be ahead of its leader, and a later read
    /// there must not return older records.
    pub(super) async fn confirm_reads(&self) {
        let replicas = std::mem::take(&mut self.0.state.lock().stays.replicas);
        for shard in replicas {
            Box::pin(self.0.node.request_read_index(shard, None)).await;
        }
    }
}
