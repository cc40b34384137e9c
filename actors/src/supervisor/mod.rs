//! Root of the supervision tree. It restarts tenants' actors that fail: at once after the first
//! failure, with increasing delays after further ones.

mod fence;
mod sweeper;

use std::collections::HashMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::future::BoxFuture;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::task::{self, Task};
use janua_base::timestamp::Timestamp;
use ractor::{Actor, ActorId, ActorProcessingErr, ActorRef, SupervisionEvent};
use tokio::sync::oneshot;

use self::sweeper::Sweeper;
use crate::cluster::moves::Moves;
use crate::cluster::recovery::RecoveryJobs;
use crate::cluster::{backup, certificates, load};
use crate::error::RequestError;
use crate::extension::Extension;
use crate::outbox::OutboxSender;
use crate::request::api_keys::KeyUses;
use crate::request::context::Context;
use crate::runtime::LocalNode;
use crate::tenant::{Mailbox, TenantActor, TenantInner, TenantRef, erasure};

/// Interval of the housekeeping, such as the removal of expired records.
const HOUSEKEEPING: Duration = Duration::from_secs(1);

/// Number of these rounds between two rounds of tenant maintenance.
const SLOW_ROUNDS: u32 = 60;

/// Time within which repeated failures increase the restart delay.
const MEMORY: Duration = Duration::from_secs(60);

/// Maximum delay before a restart.
const MAX_DELAY: Duration = Duration::from_secs(5);

/// Messages to the supervisor.
pub(crate) enum SupervisorMessage {
    /// Starts this tenant's actor and supervises it.
    Watch(Arc<Mailbox>, oneshot::Sender<()>),
    /// Includes this tenant in the next maintenance.
    Maintain(Weak<TenantInner>),
    /// Restarts this failed actor of a tenant.
    Restart(Arc<Mailbox>, ActorId),
    /// Stops the actors of a shard that this node no longer leads, or leads in a new term.
    Fence(ShardId),
    /// Runs the housekeeping.
    RunBackgroundJobs,
    RestartOutboxSender,
    /// Restarts the root actor of an extension.
    RestartExtension(Arc<dyn Extension>),
}

/// Local message: it is never sent to other nodes.
impl ractor::Message for SupervisorMessage {}

/// The root of the supervision tree.
pub(crate) struct Supervisor;

pub(crate) struct State {
    node: Arc<LocalNode>,
    watched: HashMap<ActorId, Weak<Mailbox>>,
    /// Tenants that requests have used since the last maintenance.
    used: Vec<Weak<TenantInner>>,
    failures: HashMap<TenantNumber, (u32, Timestamp)>,
    rounds: u32,
    sweeper: Arc<tokio::sync::Mutex<Sweeper>>,
    recovery: Arc<RecoveryJobs>,
    /// The running extensions, by their root actors.
    extensions: HashMap<ActorId, Arc<dyn Extension>>,
    _fences: Vec<Task>,
}

impl Supervisor {
    /// Starts the supervision tree. The future is boxed, so that only this crate compiles the actors.
    pub fn start(
        node: Arc<LocalNode>,
        is_offline: bool,
    ) -> BoxFuture<'static, Result<ActorRef<SupervisorMessage>, RequestError>> {
        Box::pin(async move {
            #[expect(clippy::disallowed_methods, reason = "`Runtime::ended` reports its end")]
            let (supervisor, _) = Actor::spawn(None, Self, (node, is_offline))
                .await
                .map_err(|error| RequestError::unavailable(error.to_string()))?;
            Ok(supervisor)
        })
    }

    /// Records the use of a tenant. Unused tenants need no maintenance.
    pub fn record_use(supervisor: &ActorRef<SupervisorMessage>, tenant: &Arc<TenantInner>) {
        let is_used = &tenant.is_used;
        if !is_used.load(Ordering::Relaxed) && !is_used.swap(true, Ordering::Relaxed) {
            // A node without its supervisor stops.
            let _ = supervisor.cast(SupervisorMessage::Maintain(Arc::downgrade(tenant)));
        }
    }

    /// Starts a tenant's actor, unless it is running.
    pub async fn watch(
        supervisor: &ActorRef<SupervisorMessage>,
        mailbox: Arc<Mailbox>,
    ) -> Result<(), RequestError> {
        let (sender, started) = oneshot::channel();
        let gone = || RequestError::unavailable("the supervisor has stopped");
        supervisor.cast(SupervisorMessage::Watch(mailbox, sender)).map_err(|_| gone())?;
        started.await.map_err(|_| gone())
    }
}

impl Actor for Supervisor {
    type Msg = SupervisorMessage;
    type State = State;
    type Arguments = (Arc<LocalNode>, bool);

    async fn pre_start(
        &self,
        myself: ActorRef<SupervisorMessage>,
        (node, is_offline): (Arc<LocalNode>, bool),
    ) -> Result<State, ActorProcessingErr> {
        node.mailboxes.supervisor.get_or_init(|| myself.clone());
        // Invariant: an offline node sends nothing. Its directory may be a copy of a cluster that still
        // serves, so users would receive its mails and webhooks twice.
        let mut extensions = HashMap::new();
        if !is_offline {
            start_outbox_sender(&node, &myself).await?;
            for extension in node.extensions() {
                if let Some(root) = extension.clone().start(node.clone(), myself.get_cell()) {
                    extensions.insert(root.await?.get_id(), extension.clone());
                }
            }
            // A compaction may be due at once.
            backup::ClusterBackups::of(&node).renew_holds().await;
            myself.send_interval(HOUSEKEEPING, || SupervisorMessage::RunBackgroundJobs);
        }
        let fence = |shard| fence::fence_after_terms(shard, myself.clone());
        Ok(State {
            _fences: node.shards.iter().map(fence).collect(),
            rounds: 0,
            recovery: Arc::default(),
            sweeper: Arc::new(tokio::sync::Mutex::new(Sweeper::new(node.clone()))),
            node,
            extensions,
            watched: HashMap::new(),
            used: Vec::new(),
            failures: HashMap::new(),
        })
    }

    async fn handle(
        &self,
        myself: ActorRef<SupervisorMessage>,
        message: SupervisorMessage,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            SupervisorMessage::Watch(mailbox, started) => {
                if mailbox.actor_id().is_none() {
                    state.start(mailbox, &myself).await?;
                }
                let _ = started.send(());
            }
            SupervisorMessage::Maintain(tenant) => state.used.push(tenant),
            SupervisorMessage::Restart(mailbox, failed) => {
                if mailbox.actor_id() == Some(failed) {
                    state.start(mailbox, &myself).await?;
                }
            }
            SupervisorMessage::Fence(shard) => state.fence(shard),
            SupervisorMessage::RestartOutboxSender => {
                start_outbox_sender(&state.node, &myself).await?;
            }
            SupervisorMessage::RestartExtension(extension) => {
                if let Some(root) = extension.clone().start(state.node.clone(), myself.get_cell()) {
                    state.extensions.insert(root.await?.get_id(), extension);
                }
            }
            SupervisorMessage::RunBackgroundJobs => {
                let sweeper = state.sweeper.clone();
                let node = state.node.clone();
                start_round("expiry", async move {
                    // A round may take longer than the interval; the next one must not run
                    // concurrently.
                    if let Ok(mut sweeper) = sweeper.try_lock() {
                        reload_geoip(&node).await;
                        KeyUses::flush(&node).await;
                        sweeper.sweep().await;
                    }
                });
                start_round("recovery", state.recovery.clone().run(state.node.clone()));
                start_round("backup", backup::run_background_jobs(state.node.clone()));
                start_round("backup", backup::run_continuous_backup(state.node.clone()));
                start_round("certificates", certificates::run_background_jobs(state.node.clone()));
                let moves = Moves::of(&state.node);
                moves.load_routes();
                moves.resume();
                if state.rounds.is_multiple_of(load::SAMPLE_SECONDS) {
                    state.node.meters.sample();
                }
                if state.rounds.is_multiple_of(SLOW_ROUNDS) {
                    state.node.mailboxes.remove_unused();
                    state.node.budgets.counters.tidy(state.node.clock.now());
                    let tenants = std::mem::take(&mut state.used);
                    start_round(
                        "tenant maintenance",
                        maintain_tenants(state.node.clone(), tenants),
                    );
                }
                state.rounds = state.rounds.wrapping_add(1);
            }
        }
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<SupervisorMessage>,
        event: SupervisionEvent,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        let (actor, error) = match event {
            SupervisionEvent::ActorFailed(actor, error) => (actor, error),
            SupervisionEvent::ActorTerminated(actor, ..) => {
                if let Some(mailbox) = state.watched.remove(&actor.get_id())
                    && let Some(mailbox) = mailbox.upgrade()
                    && mailbox.actor_id() == Some(actor.get_id())
                {
                    mailbox.stop();
                }
                return Ok(());
            }
            _ => return Ok(()),
        };
        if let Some(mailbox) = state.watched.remove(&actor.get_id()) {
            let Some(mailbox) = mailbox.upgrade() else { return Ok(()) };
            task::record_actor_failure("tenant", format!("{error} (tenant {})", mailbox.tenant));
            let wait = state.wait_before_restart(mailbox.tenant);
            let failed = actor.get_id();
            myself.send_after(wait, move || SupervisorMessage::Restart(mailbox, failed));
        } else if let Some(extension) = state.extensions.remove(&actor.get_id()) {
            task::record_actor_failure(extension.name(), error);
            myself.send_after(MAX_DELAY, move || SupervisorMessage::RestartExtension(extension));
        } else {
            task::record_actor_failure("outbox_sender", error);
            myself.send_after(MAX_DELAY, || SupervisorMessage::RestartOutboxSender);
        }
        Ok(())
    }
}

/// Starts one round of a background job. A panic releases the job's locks, so the next round continues the work.
fn start_round(name: &'static str, round: impl Future<Output = ()> + Send + 'static) {
    task::named(name).spawn(round).detach();
}

async fn reload_geoip(node: &Arc<LocalNode>) {
    if node.geoip.is_configured() {
        let node = node.clone();
        let _ = task::named("GeoIP reload")
            .spawn_blocking(move || node.geoip.reload_if_changed())
            .await;
    }
}

/// Completes unfinished creations and deletions of tenants, and the work of extensions.
/// Renews the signing keys of the tenants that are in use on this node.
async fn maintain_tenants(node: Arc<LocalNode>, tenants: Vec<Weak<TenantInner>>) {
    let tenants: Vec<_> = tenants.iter().filter_map(Weak::upgrade).collect();
    tenants.iter().for_each(|tenant| tenant.is_used.store(false, Ordering::Relaxed));
    if node.shards.of(TenantNumber::CLUSTER).is_leader()
        && let Err(error) = erasure::remove_incomplete(&node).await
    {
        tracing::warn!(%error, "the creation or deletion of a tenant is incomplete");
    }
    for extension in node.extensions() {
        extension.maintain(&node).await;
    }
    for tenant in tenants.into_iter().filter(|tenant| node.shards.of(tenant.number).is_leader()) {
        let tenant = TenantRef(tenant);
        if let Err(error) = tenant.renew_signing_key(&Context::system()).await {
            tracing::warn!(tenant = %tenant.id(), %error, "a signing key was not renewed");
        }
    }
}

async fn start_outbox_sender(
    node: &Arc<LocalNode>,
    myself: &ActorRef<SupervisorMessage>,
) -> Result<(), ActorProcessingErr> {
    Actor::spawn_linked(None, OutboxSender, node.clone(), myself.get_cell()).await?;
    Ok(())
}

impl State {
    async fn start(
        &mut self,
        mailbox: Arc<Mailbox>,
        myself: &ActorRef<SupervisorMessage>,
    ) -> Result<(), ActorProcessingErr> {
        let arguments = (self.node.clone(), mailbox.clone());
        let supervisor = myself.get_cell();
        let (actor, _) = Actor::spawn_linked(None, TenantActor, arguments, supervisor).await?;
        self.watched.insert(actor.get_id(), Arc::downgrade(&mailbox));
        Ok(())
    }

    /// Returns the restart delay: zero at first, then a tenth of a second, doubled after each
    /// further failure.
    fn wait_before_restart(&mut self, tenant: TenantNumber) -> Duration {
        let now = self.node.clock.now();
        let (count, last) = self.failures.get(&tenant).copied().unwrap_or((0, now));
        let count = if now.since(last) > MEMORY { 0 } else { count };
        self.failures.insert(tenant, (count + 1, now));
        match count {
            0 => Duration::ZERO,
            count => (Duration::from_millis(50) * (1 << count.min(10))).min(MAX_DELAY),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::bootstrap::Bootstrap;
    use crate::fixture::start_runtime;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn an_erased_tenant_is_removed_from_memory() {
        let directory = tempfile::tempdir().expect("a directory");
        let runtime = start_runtime(directory.path()).await;
        runtime.create_cluster(Bootstrap::default()).await.expect("a cluster");
        let tenant = runtime.tenant(TenantNumber::DEFAULT).await.expect("an answer");
        let tenant = tenant.expect("the tenant");
        let inner = Arc::downgrade(&tenant.0);
        runtime.forget_tenant(tenant.number());
        drop(tenant);
        let removal = async {
            // Nothing reports the end of the last reference.
            while inner.strong_count() > 0 {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(30), removal)
            .await
            .expect("no user of the tenant");
    }
}
