//! Dispatcher of a node. It starts an actor for each webhook with new events, and stops the actors of shards that the
//! node no longer leads.
//!
//! It reads this node's replica. A notification arrives after the change was applied there, so nothing is missed.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::runtime::LocalNode;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{OrganizationId, ShardId, TenantNumber};
use janua_base::task::{self, Task};
use janua_state::frame::view::View;
use janua_webhooks_state::{Webhook, WebhookId};
use ractor::{Actor, ActorProcessingErr, ActorRef, SupervisionEvent};
use tokio::sync::{Notify, oneshot};

use crate::endpoint::{Arguments, Endpoint, EndpointMessage};
use crate::{Deliveries, Reports, Webhooks, backlog};

/// Delay before a failed read of webhooks is repeated.
const RETRY_DELAY: Duration = Duration::from_millis(250);

/// Delay before a failed actor is started again.
const RESTART_DELAY: Duration = Duration::from_secs(5);

/// An organization, or a tenant itself. Its webhooks are notified together, and no others with them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Owner {
    pub tenant: TenantNumber,
    pub organization: Option<OrganizationId>,
}

/// Message to the dispatcher.
pub(crate) enum DispatcherMessage {
    /// The leadership or the tenants of a shard have changed.
    ShardChanged(ShardId),
    /// Webhooks of an owner were created, changed or deleted.
    WebhooksChanged(Owner),
    /// An owner has new events.
    EventsWritten(Owner),
    /// A webhook had nothing to do since the message with this number.
    EndpointIdle(Owner, WebhookId, u64),
    /// Requests the webhooks with a running actor. Only these can have a backlog.
    ListRunning(oneshot::Sender<Vec<(TenantRef, WebhookId)>>),
}

/// The message never leaves the node.
impl ractor::Message for DispatcherMessage {}

/// Actor that supervises the webhooks of a node.
pub(crate) struct Dispatcher;

pub(crate) struct State {
    node: Arc<LocalNode>,
    deliveries: Arc<Deliveries>,
    owners: BTreeMap<Owner, OwnerWebhooks>,
    /// Wakes the measurement of the backlog.
    changed: Arc<Notify>,
    _tasks: Vec<Task>,
}

/// The active webhooks of one owner.
struct OwnerWebhooks {
    owner: Owner,
    webhooks: Webhooks,
    /// Running actors; `None` for webhooks without new events.
    endpoints: HashMap<WebhookId, Option<Running>>,
    _events: Task,
}

struct Running {
    actor: ActorRef<EndpointMessage>,
    is_notified: Arc<AtomicBool>,
    /// Number of the last message.
    messages: u64,
}

impl Actor for Dispatcher {
    type Msg = DispatcherMessage;
    type State = State;
    type Arguments = (Arc<LocalNode>, Arc<Deliveries>);

    async fn pre_start(
        &self,
        myself: ActorRef<DispatcherMessage>,
        (node, deliveries): Self::Arguments,
    ) -> Result<State, ActorProcessingErr> {
        let mut tasks = Vec::new();
        for shard in node.shards.iter() {
            let id = shard.id();
            let dispatcher = myself.clone();
            tasks.push(
                shard.watch_work(move |_| {
                    dispatcher.cast(DispatcherMessage::ShardChanged(id)).is_ok()
                }),
            );
        }
        tasks.push(task::named("webhook reports").spawn_restarting({
            let node = node.clone();
            let deliveries = deliveries.clone();
            move || Reports::flush_continually(node.clone(), deliveries.clone())
        }));
        let changed = Arc::new(Notify::new());
        tasks.push(task::named("webhook backlog").spawn_restarting({
            let myself = myself.clone();
            let changed = changed.clone();
            move || backlog::measure_continually(myself.clone(), changed.clone())
        }));
        *deliveries.dispatcher.write() = Some(myself);
        Ok(State { node, deliveries, owners: BTreeMap::new(), changed, _tasks: tasks })
    }

    async fn handle(
        &self,
        myself: ActorRef<DispatcherMessage>,
        message: DispatcherMessage,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            DispatcherMessage::ShardChanged(shard) => {
                state.stop_shard(shard);
                if let Err(error) = state.start_shard(shard, &myself).await {
                    tracing::debug!(%shard, %error, "the webhooks of a shard could not be read");
                    let again = move || DispatcherMessage::ShardChanged(shard);
                    myself.send_after(RETRY_DELAY, again);
                }
            }
            DispatcherMessage::WebhooksChanged(owner) => {
                if let Err(error) = state.update(owner, &myself).await {
                    tracing::debug!(%error, "the webhooks of a tenant could not be read");
                    myself
                        .send_after(RETRY_DELAY, move || DispatcherMessage::WebhooksChanged(owner));
                }
            }
            DispatcherMessage::EventsWritten(owner) => {
                if let Some(webhooks) = state.owners.get_mut(&owner) {
                    webhooks.notify(&myself, false).await?;
                }
            }
            DispatcherMessage::EndpointIdle(owner, webhook, message) => {
                let webhooks = state.owners.get_mut(&owner);
                if let Some(endpoint) = webhooks.and_then(|all| all.endpoints.get_mut(&webhook)) {
                    // A later message waits in the mailbox if the numbers differ.
                    drop(endpoint.take_if(|running| running.messages == message));
                }
            }
            DispatcherMessage::ListRunning(reply) => {
                let _ =
                    reply.send(state.owners.values().flat_map(OwnerWebhooks::running).collect());
                return Ok(());
            }
        }
        state.changed.notify_one();
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<DispatcherMessage>,
        event: SupervisionEvent,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        let SupervisionEvent::ActorFailed(actor, error) = event else { return Ok(()) };
        task::record_actor_failure("webhook", error);
        for (owner, webhooks) in &mut state.owners {
            for endpoint in webhooks.endpoints.values_mut() {
                if endpoint.take_if(|one| one.actor.get_id() == actor.get_id()).is_some() {
                    let owner = *owner;
                    let restart = move || DispatcherMessage::WebhooksChanged(owner);
                    myself.send_after(RESTART_DELAY, restart);
                }
            }
        }
        Ok(())
    }
}

impl State {
    /// Stops the actors of a shard, even in the middle of a request. The next leader repeats it.
    fn stop_shard(&mut self, shard: ShardId) {
        let shards = &self.node.shards;
        self.owners.retain(|owner, _| shards.shard_of(owner.tenant) != shard);
    }

    async fn start_shard(
        &mut self,
        shard: ShardId,
        myself: &ActorRef<DispatcherMessage>,
    ) -> Result<(), RequestError> {
        let Some(shard) = self.node.shards.get(shard).filter(|shard| shard.is_leader()) else {
            return Ok(());
        };
        let records = shard.follow()?;
        for tenant in View::new(&records, TenantNumber::CLUSTER).tenants_here()? {
            let webhooks = View::new(&records, tenant).list::<Webhook>(())?;
            let organizations: BTreeSet<_> = webhooks.iter().map(|one| one.organization).collect();
            for organization in organizations {
                self.update(Owner { tenant, organization }, myself).await?;
            }
        }
        Ok(())
    }

    /// Reads the active webhooks of an owner, and notifies them.
    async fn update(
        &mut self,
        owner: Owner,
        myself: &ActorRef<DispatcherMessage>,
    ) -> Result<(), RequestError> {
        let Owner { tenant: number, organization } = owner;
        let shard = self.node.shards.of(number);
        let records = if shard.is_leader() { Some(shard.follow()?) } else { None };
        let view = records.as_ref().map(|records| View::new(records, number));
        let active =
            view.map(|view| Webhook::active(&view, organization)).transpose()?.unwrap_or_default();
        let tenant = view.map(|view| view.tenant()).transpose()?.flatten();
        let Some(tenant) = tenant.filter(|_| !active.is_empty()) else {
            self.owners.remove(&owner);
            return Ok(());
        };
        // The owners of a tenant share its cached keys.
        let first = self.owners.range(Owner { tenant: number, organization: None }..).next();
        let shared = match first.filter(|(first, _)| first.tenant == number) {
            Some((_, sibling)) => sibling.webhooks.clone(),
            None => Webhooks {
                tenant: TenantRef::detached(tenant.id, number, self.node.clone()),
                deliveries: self.deliveries.clone(),
            },
        };
        let webhooks =
            self.owners.entry(owner).or_insert_with(|| OwnerWebhooks::new(owner, shared, myself));
        webhooks.endpoints.retain(|id, _| active.contains(id));
        for id in active {
            webhooks.endpoints.entry(id).or_default();
        }
        let notified = webhooks.notify(myself, true).await;
        notified.map_err(|error| RequestError::unavailable(error.to_string()))
    }
}

impl OwnerWebhooks {
    fn new(owner: Owner, webhooks: Webhooks, dispatcher: &ActorRef<DispatcherMessage>) -> Self {
        let node = webhooks.tenant.node().clone();
        let dispatcher = dispatcher.clone();
        let events = task::named("webhook events").spawn_restarting(move || {
            let mut written = node.event_notifier.subscribe(owner.tenant, owner.organization);
            let dispatcher = dispatcher.clone();
            async move {
                while written.changed().await.is_ok() {
                    if dispatcher.cast(DispatcherMessage::EventsWritten(owner)).is_err() {
                        return;
                    }
                }
            }
        });
        Self { owner, webhooks, endpoints: HashMap::new(), _events: events }
    }

    fn running(&self) -> impl Iterator<Item = (TenantRef, WebhookId)> {
        let running = self.endpoints.iter().filter(|(_, endpoint)| endpoint.is_some());
        running.map(|(id, _)| (self.webhooks.tenant.clone(), *id))
    }

    /// Notifies all webhooks, and starts the actors that are not running.
    async fn notify(
        &mut self,
        dispatcher: &ActorRef<DispatcherMessage>,
        has_changed: bool,
    ) -> Result<(), ActorProcessingErr> {
        for (id, endpoint) in &mut self.endpoints {
            if endpoint.is_none() {
                let is_notified = Arc::<AtomicBool>::default();
                let arguments = Arguments {
                    webhooks: self.webhooks.clone(),
                    owner: self.owner,
                    webhook: *id,
                    dispatcher: dispatcher.clone(),
                    is_notified: is_notified.clone(),
                };
                let (actor, _) =
                    Actor::spawn_linked(None, Endpoint, arguments, dispatcher.get_cell()).await?;
                *endpoint = Some(Running { actor, is_notified, messages: 0 });
            }
            if let Some(running) = endpoint {
                running.notify(has_changed);
            }
        }
        Ok(())
    }
}

impl Running {
    /// Sends a message, unless one about new events still waits in the mailbox.
    fn notify(&mut self, has_changed: bool) {
        if !has_changed && self.is_notified.swap(true, SeqCst) {
            return;
        }
        self.messages += 1;
        let message = if has_changed {
            EndpointMessage::WebhookChanged(self.messages)
        } else {
            EndpointMessage::EventsWritten(self.messages)
        };
        // A failed actor is started again.
        let _ = self.actor.cast(message);
    }
}

/// Stops the actor: it is idle, the webhook was deleted or switched off, or the shard has another leader.
impl Drop for Running {
    fn drop(&mut self) {
        self.actor.kill();
    }
}
