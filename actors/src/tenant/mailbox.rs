//! Mailboxes of the tenants' actors. A mailbox outlives the restarts of its actor, and needs no record of the tenant: its
//! creation and its erasure pass the actor too.
//!
//! The records of a shard itself belong to `TenantNumber::CLUSTER`, which therefore has an actor in each shard.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use dashmap::DashMap;
use janua_base::ids::{ShardId, TenantNumber};
use parking_lot::RwLock;
use ractor::{ActorId, ActorRef};
use tokio::sync::Notify;

use super::TenantMessage;
use crate::error::RequestError;
use crate::shard::ShardHandle;
use crate::supervisor::{Supervisor, SupervisorMessage};

/// Maximum time that a command waits for the restart of a failed actor.
const RESTART_WAIT: Duration = Duration::from_secs(2);

type SupervisorRef = Arc<OnceLock<ActorRef<SupervisorMessage>>>;

/// The mailboxes of a node.
#[derive(Default)]
pub(crate) struct Mailboxes {
    all: DashMap<(ShardId, TenantNumber), Arc<Mailbox>>,
    pub supervisor: SupervisorRef,
}

/// Address of one tenant's actor.
pub(crate) struct Mailbox {
    pub tenant: TenantNumber,
    pub shard: ShardHandle,
    /// The runs in the tenant share this lock. Its move takes it alone, and so waits for them.
    pub runs: Arc<tokio::sync::RwLock<()>>,
    /// A failed actor remains here until its restart, so that no read waits for it.
    actor: RwLock<Option<ActorRef<TenantMessage>>>,
    replaced: Notify,
    /// Number of the last actor that the end of a term has stopped. Later actors have higher numbers.
    last_fenced: AtomicU64,
    supervisor: SupervisorRef,
}

impl Mailboxes {
    /// The mailbox of a tenant in a shard. Its actor starts on demand.
    pub fn of(&self, shard: &ShardHandle, tenant: TenantNumber) -> Arc<Mailbox> {
        let create = || {
            Arc::new(Mailbox {
                tenant,
                shard: shard.clone(),
                runs: Arc::default(),
                actor: RwLock::default(),
                replaced: Notify::new(),
                last_fenced: AtomicU64::new(0),
                supervisor: self.supervisor.clone(),
            })
        };
        self.all.entry((shard.id(), tenant)).or_insert_with(create).clone()
    }

    /// Removes the mailboxes to which no handle and no proposer refers, and stops their actors.
    pub fn remove_unused(&self) {
        self.all.retain(|_, mailbox| {
            let is_used = Arc::strong_count(mailbox) > 1;
            if !is_used {
                mailbox.stop();
            }
            is_used
        });
    }
}

impl Mailbox {
    pub fn actor(&self) -> Option<ActorRef<TenantMessage>> {
        self.actor.read().clone()
    }

    pub fn actor_id(&self) -> Option<ActorId> {
        self.actor.read().as_ref().map(|actor| actor.get_id())
    }

    /// Replaces the actor, and stops the previous one.
    pub fn replace(&self, actor: Option<ActorRef<TenantMessage>>) {
        let previous = std::mem::replace(&mut *self.actor.write(), actor);
        if let Some(previous) = previous {
            previous.stop(None);
        }
        self.replaced.notify_waiters();
    }

    /// Stops the actor. The next request or command starts a new one.
    pub fn stop(&self) {
        self.replace(None);
    }

    /// Stops the actor, because a term has ended in which this node has led its shard.
    pub fn fence(&self) {
        if let Some(actor) = self.actor_id() {
            self.last_fenced.store(actor.pid(), Ordering::Release);
        }
        self.stop();
    }

    /// True if the actor belongs to a term that has ended.
    pub fn is_fenced(&self, actor: ActorId) -> bool {
        actor.pid() <= self.last_fenced.load(Ordering::Acquire)
    }

    /// Returns an actor other than the one that has stopped, and starts it if necessary.
    pub async fn wait_for_actor(
        self: &Arc<Self>,
        stopped: Option<ActorId>,
    ) -> Result<ActorRef<TenantMessage>, RequestError> {
        loop {
            let replaced = self.replaced.notified();
            if let Some(actor) = self.actor().filter(|actor| Some(actor.get_id()) != stopped) {
                return Ok(actor);
            }
            if self.actor_id().is_none() {
                let supervisor = self.supervisor.get().ok_or_else(|| self.failure())?;
                Supervisor::watch(supervisor, self.clone()).await.map_err(|_| self.failure())?;
            } else {
                tokio::time::timeout(RESTART_WAIT, replaced).await.map_err(|_| self.failure())?;
            }
        }
    }

    /// The error for a command that no actor has admitted.
    pub fn failure(&self) -> RequestError {
        if !self.shard.is_leader() {
            return self.shard.not_leader();
        }
        RequestError::unavailable("the tenant's actor has failed; the command had no effect")
    }
}
