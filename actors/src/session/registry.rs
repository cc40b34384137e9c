//! The session actors of a node: their start on demand, and the limits of their number.
//!
//! Invariant: a session actor is only an optimization. Without one, a request does the same work with more
//! proposals or a delay. Otherwise refreshes would fail as soon as the node reaches its limit of actors.

use std::sync::Arc;
use std::time::Duration;

use dashmap::{DashMap, Entry};
use futures::future::join_all;
use janua_base::ids::{SessionId, TenantNumber, UserId};
use janua_state::frame::effect::Effect;
use janua_state::identity::users::Activity;
use ractor::{ActorId, ActorRef, ActorRuntime};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};

use super::actor::{Arguments, SessionActor, SessionMessage};
use super::rotation::RefreshRequest;
use crate::error::RequestError;
use crate::session::Tokens;
use crate::tenant::{TenantMessage, TenantRef};

/// Maximum number of refreshes that wait for the actor of one session.
const MAX_WAITING: usize = 256;

/// Maximum number of watchers of this node that register at leaders at the same time. After a failover, they must leave
/// room for the calls of requests.
const MAX_REGISTRATIONS: usize = 128;

/// Maximum time for which the actors delay a stop of the node.
const SHUTDOWN_WAIT: Duration = Duration::from_secs(1);

/// The running session actors. Each holds one permit of `unwatched` or `watched`.
pub(crate) struct SessionActors {
    running: DashMap<SessionId, SessionRef>,
    unwatched: Arc<Semaphore>,
    /// Number of permits of `unwatched` that only refreshes can take.
    reserved: usize,
    watched: Arc<Semaphore>,
    pub(super) registrations: Semaphore,
}

/// The work for which an actor starts.
pub(super) enum Demand {
    Activity,
    Refresh,
    Watch,
}

/// Handle of a session's actor.
#[derive(Clone)]
pub(super) struct SessionRef {
    pub actor: ActorRef<SessionMessage>,
    tenant: TenantNumber,
    waiting: Arc<Semaphore>,
}

impl SessionActors {
    /// Creates the registry for at most `unwatched` actors without watchers, and `watched` with watchers.
    pub fn new(unwatched: u32, watched: u32) -> Self {
        Self {
            running: DashMap::new(),
            unwatched: Arc::new(Semaphore::new(unwatched as usize)),
            reserved: unwatched as usize / 2,
            watched: Arc::new(Semaphore::new(watched as usize)),
            registrations: Semaphore::new(MAX_REGISTRATIONS),
        }
    }

    /// Notifies the actors of the sessions that a batch has ended, or whose tenant it has suspended.
    pub fn notify(&self, effects: &[Effect]) {
        // The watchers of a stopped actor register again.
        let check = |running: &SessionRef| _ = running.actor.cast(SessionMessage::Check);
        for effect in effects {
            if let Effect::SessionEnded(session) = effect
                && let Some(running) = self.running.get(session)
            {
                check(&running);
            } else if let Effect::Suspension(tenant) = effect {
                self.running.iter().filter(|one| one.tenant == *tenant).for_each(|one| check(&one));
            }
        }
    }

    /// Stops all actors, after they have passed their activity to the actors of their tenants.
    pub async fn stop(&self) {
        let actors: Vec<_> = self.running.iter().map(|running| running.actor.clone()).collect();
        join_all(actors.iter().map(|actor| actor.drain_and_wait(Some(SHUTDOWN_WAIT)))).await;
    }

    /// Removes an actor that stops. A successor may already have its place.
    pub(super) fn remove(&self, session: SessionId, actor: ActorId) {
        self.running.remove_if(&session, |_, running| running.actor.get_id() == actor);
    }

    /// Takes the permit of an actor, unless the limit is reached.
    pub(super) fn permit(&self, demand: Demand) -> Option<OwnedSemaphorePermit> {
        let permits = match demand {
            Demand::Activity if self.unwatched.available_permits() <= self.reserved => return None,
            Demand::Activity | Demand::Refresh => &self.unwatched,
            Demand::Watch => &self.watched,
        };
        permits.clone().try_acquire_owned().ok()
    }
}

impl SessionRef {
    /// Passes a refresh to the actor. Returns `None` if the actor has stopped.
    pub async fn refresh(&self, request: RefreshRequest) -> Option<Result<Tokens, RequestError>> {
        let Ok(place) = self.waiting.clone().try_acquire_owned() else {
            return Some(Err(RequestError::Overloaded { retry_after: Duration::from_secs(1) }));
        };
        let (reply, result) = oneshot::channel();
        self.actor
            .cast(SessionMessage::Refresh { request: request.into(), reply, _place: place })
            .ok()?;
        result.await.ok()
    }
}

impl TenantRef {
    /// Returns the actor of a session, and starts it if necessary. Returns `None` at the limit of actors, and while the
    /// tenant has no actor that could supervise it.
    pub(super) fn session_actor(
        &self,
        user: UserId,
        session: SessionId,
        demand: Demand,
    ) -> Option<SessionRef> {
        let actors = &self.0.node.session_actors;
        let vacant = match actors.running.entry(session) {
            Entry::Occupied(running) => return Some(running.get().clone()),
            Entry::Vacant(vacant) => vacant,
        };
        let permit = actors.permit(demand)?;
        let supervisor = self.mailbox().actor()?.get_cell();
        let arguments = Arguments { tenant: self.clone(), user, session, permit };
        let (actor, _) =
            ActorRuntime::spawn_linked_instant(None, SessionActor, arguments, supervisor).ok()?;
        let waiting = Arc::new(Semaphore::new(MAX_WAITING));
        Some(vacant.insert(SessionRef { actor, tenant: self.number(), waiting }).clone())
    }

    /// Reports the activity of a session to its actor, which has it written in the background.
    pub(crate) fn record_activity(&self, activity: Activity) -> bool {
        let running = self.session_actor(activity.user, activity.session, Demand::Activity);
        let message = SessionMessage::Activity(activity.seen);
        running.is_some_and(|running| running.actor.cast(message).is_ok())
            || self.queue_activity(activity)
    }

    /// Adds an activity to the tenant's next write.
    pub(super) fn queue_activity(&self, activity: Activity) -> bool {
        let actor = self.mailbox().actor();
        actor.is_some_and(|actor| actor.cast(TenantMessage::RecordActivity(activity)).is_ok())
    }
}
