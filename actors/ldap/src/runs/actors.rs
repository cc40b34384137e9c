//! The actors of runs. The dispatcher of a node has one for each connection with a run in progress, if the node leads
//! its shard.
//!
//! It reads this node's replica. A notification arrives after the change was applied there, so nothing is missed.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::Arc;
use std::time::Duration;

use janua_actors::runtime::LocalNode;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::task::Task;
use janua_ldap_state::LdapConnection;
use janua_ldap_state::runs::{RunRef, Schedule};
use janua_services::fair::Pool;
use janua_state::frame::effect::Effect;
use janua_state::frame::record::Record;
use janua_state::frame::view::View;
use parking_lot::RwLock;
use ractor::{Actor, ActorCell, ActorProcessingErr, ActorRef, SupervisionEvent};

use super::work::{RETRY_DELAY, Work};
use crate::Directories;

/// The number of runs that hold a scan in memory at the same time.
const SLOTS: usize = 12;

/// Maximum time that a run waits for a slot.
const MAX_WAIT: Duration = Duration::from_secs(3600);

/// State of the runs of a node.
pub(crate) struct Runners {
    pub(super) pool: Arc<Pool>,
    dispatcher: RwLock<Option<ActorRef<Message>>>,
}

impl Runners {
    pub fn new() -> Self {
        Self { pool: Pool::new("ldap_runs", SLOTS, SLOTS, MAX_WAIT), dispatcher: RwLock::default() }
    }

    pub fn notify(&self, effects: &[Effect]) {
        for effect in effects {
            if let Effect::Records { tenant, kind: Schedule::KIND, .. } = *effect
                && let Some(dispatcher) = &*self.dispatcher.read()
            {
                // A stopped dispatcher reads all connections when it restarts.
                let _ = dispatcher.cast(Message::RunsChanged(tenant));
            }
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) enum Message {
    ShardChanged(ShardId),
    RunsChanged(TenantNumber),
}

/// The message never leaves the node.
impl ractor::Message for Message {}

pub(crate) struct Dispatcher;

pub(crate) struct State {
    node: Arc<LocalNode>,
    runners: HashMap<(TenantNumber, RunRef), RunnerGuard>,
    _watchers: Vec<Task>,
}

impl Actor for Dispatcher {
    type Msg = Message;
    type State = State;
    type Arguments = (Arc<LocalNode>, Arc<Directories>);

    async fn pre_start(
        &self,
        myself: ActorRef<Message>,
        (node, directories): Self::Arguments,
    ) -> Result<State, ActorProcessingErr> {
        let mut watchers = Vec::new();
        for shard in node.shards.iter() {
            let id = shard.id();
            let dispatcher = myself.clone();
            watchers.push(
                shard.watch_work(move |_| dispatcher.cast(Message::ShardChanged(id)).is_ok()),
            );
        }
        *directories.runners.dispatcher.write() = Some(myself);
        Ok(State { node, runners: HashMap::new(), _watchers: watchers })
    }

    async fn handle(
        &self,
        myself: ActorRef<Message>,
        message: Message,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        let updated = match message {
            Message::ShardChanged(shard) => state.restart_shard(shard, &myself).await,
            Message::RunsChanged(tenant) => state.update(tenant, &myself).await,
        };
        if let Err(error) = updated {
            tracing::debug!(%error, "the runs of LDAP connections could not be read");
            myself.send_after(RETRY_DELAY, move || message);
        }
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        _: ActorRef<Message>,
        event: SupervisionEvent,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match event {
            SupervisionEvent::ActorFailed(_, error) => return Err(error),
            SupervisionEvent::ActorTerminated(actor, ..) => {
                state.runners.retain(|_, runner| runner.0.get_id() != actor.get_id())
            }
            _ => {}
        }
        Ok(())
    }
}

impl State {
    /// Invariant: a change of the shard's leader stops its running scans. Another leader may have applied a
    /// newer scan in the meantime, which the old one would overwrite with stale users and groups.
    async fn restart_shard(
        &mut self,
        id: ShardId,
        myself: &ActorRef<Message>,
    ) -> Result<(), ActorProcessingErr> {
        let shards = &self.node.shards;
        self.runners.retain(|(tenant, _), _| shards.shard_of(*tenant) != id);
        let Some(shard) = shards.get(id).filter(|shard| shard.is_leader()) else { return Ok(()) };
        let tenants = View::new(&shard.follow()?, TenantNumber::CLUSTER).tenants_here()?;
        for tenant in tenants {
            self.update(tenant, myself).await?;
        }
        Ok(())
    }

    /// Starts the missing actors of a tenant, and stops those whose run has ended or whose connection has changed.
    async fn update(
        &mut self,
        number: TenantNumber,
        myself: &ActorRef<Message>,
    ) -> Result<(), ActorProcessingErr> {
        let open = self.open_work(number)?;
        self.runners.retain(|(tenant, run), _| {
            *tenant != number || open.iter().any(|work| work.run == *run)
        });
        for work in open {
            if let Entry::Vacant(entry) = self.runners.entry((number, work.run)) {
                let (runner, _) =
                    Actor::spawn_linked(None, Runner, work, myself.get_cell()).await?;
                entry.insert(RunnerGuard(runner.get_cell()));
            }
        }
        Ok(())
    }

    fn open_work(&self, tenant: TenantNumber) -> Result<Vec<Work>, ActorProcessingErr> {
        let shard = self.node.shards.of(tenant);
        let mut open = Vec::new();
        if !shard.is_leader() {
            return Ok(open);
        }
        let records = shard.follow()?;
        let view = View::new(&records, tenant);
        for LdapConnection { id: connection, revision, .. } in view.list::<LdapConnection>(())? {
            if let Some((number, record)) =
                Schedule::of(&view, connection)?.running().zip(view.tenant()?)
            {
                let tenant = TenantRef::detached(record.id, tenant, self.node.clone());
                open.push(Work { tenant, run: RunRef { connection, revision, number } });
            }
        }
        Ok(open)
    }
}

/// The actor of one connection, for the time of a run.
struct Runner;

impl Actor for Runner {
    type Msg = ();
    type State = Work;
    type Arguments = Work;

    async fn pre_start(
        &self,
        myself: ActorRef<()>,
        work: Work,
    ) -> Result<Work, ActorProcessingErr> {
        myself.cast(())?;
        Ok(work)
    }

    async fn handle(
        &self,
        myself: ActorRef<()>,
        (): (),
        work: &mut Work,
    ) -> Result<(), ActorProcessingErr> {
        work.complete().await;
        myself.stop(None);
        Ok(())
    }
}

/// Stops its actor when it is dropped, also in the middle of a scan.
struct RunnerGuard(ActorCell);

impl Drop for RunnerGuard {
    fn drop(&mut self) {
        self.0.kill();
    }
}
