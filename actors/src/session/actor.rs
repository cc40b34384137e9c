//! The actor of one session in use. It rotates the refresh token, collects activity, and notifies watchers
//! (requests that wait for the end of the session). It runs on the leader, and the tenant's actor supervises it.
//!
//! Invariant: a failed actor loses nothing. Its activity passes to the tenant's actor, its watchers register again,
//! and each waiting request repeats its refresh without the actor. Otherwise a panic could log a user out: the
//! token would be rotated, but the client would never receive the new one. The next request starts a new actor, so
//! no supervisor restarts it.

use std::time::Duration;

use janua_base::ids::{SessionId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::identity::users::Activity;
use ractor::{Actor, ActorId, ActorProcessingErr, ActorRef};
use tokio::sync::{OwnedSemaphorePermit, oneshot};
use tokio::task::AbortHandle;
use tokio::time::Instant;

use super::rotation::{LastResponse, RefreshRequest};
use super::watch::{Lifetime, WatchEnd};
use crate::error::RequestError;
use crate::session::Tokens;
use crate::tenant::TenantRef;

/// Idle time after which an actor stops. An actor with watchers keeps running, and reads the session's remaining
/// lifetime again at this interval.
pub(super) const IDLE: Duration = Duration::from_secs(15);

/// Time for which an actor collects activity.
const ACTIVITY_DELAY: Duration = Duration::from_millis(500);

/// Messages to the actor of a session.
pub(super) enum SessionMessage {
    /// Rotates the refresh token. Requests run one at a time, so parallel requests with the same token, for example
    /// from several browser tabs, cause only one log entry.
    Refresh {
        request: Box<RefreshRequest>,
        reply: oneshot::Sender<Result<Tokens, RequestError>>,
        /// Permit that limits the number of refreshes in the mailbox.
        _place: OwnedSemaphorePermit,
    },
    /// The session was used at this time.
    Activity(Timestamp),
    /// Adds a watcher. If the message has a permit, the actor holds it instead of the permit with which it started.
    Watch(oneshot::Sender<WatchEnd>, Option<OwnedSemaphorePermit>),
    /// The timer has elapsed, the session has ended, or its tenant is suspended.
    Check,
}

/// Local message: it is never sent to other nodes.
impl ractor::Message for SessionMessage {}

pub(super) struct SessionActor;

pub(super) struct Arguments {
    pub tenant: TenantRef,
    pub user: UserId,
    pub session: SessionId,
    pub permit: OwnedSemaphorePermit,
}

pub(super) struct State {
    id: ActorId,
    tenant: TenantRef,
    user: UserId,
    session: SessionId,
    permit: OwnedSemaphorePermit,
    last_used: Instant,
    /// Deadline and timer of the next `Check` message.
    timer: Option<(Instant, AbortHandle)>,
    /// Time of the latest use that has not been passed to the tenant's actor yet.
    activity: Option<Timestamp>,
    watchers: Vec<oneshot::Sender<WatchEnd>>,
    /// Hash of the token that the last refresh presented.
    last_token: Option<SecretHash>,
    last_response: Option<LastResponse>,
}

impl Actor for SessionActor {
    type Msg = SessionMessage;
    type State = State;
    type Arguments = Arguments;

    async fn pre_start(
        &self,
        myself: ActorRef<SessionMessage>,
        Arguments { tenant, user, session, permit }: Arguments,
    ) -> Result<State, ActorProcessingErr> {
        metrics::gauge!("janua_session_actors").increment(1);
        let mut state = State {
            id: myself.get_id(),
            tenant,
            user,
            session,
            permit,
            last_used: Instant::now(),
            timer: None,
            activity: None,
            watchers: Vec::new(),
            last_token: None,
            last_response: None,
        };
        state.check_within(IDLE, &myself);
        Ok(state)
    }

    async fn handle(
        &self,
        myself: ActorRef<SessionMessage>,
        message: SessionMessage,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            // The request was cancelled. A rotation would replace the client's token with one that it never
            // receives.
            SessionMessage::Refresh { reply, .. } if reply.is_closed() => {}
            SessionMessage::Refresh { mut request, reply, .. } => {
                let token = request.presented.hashes.secret;
                // Two parallel requests both see their token as unused. The second one must reuse the result of the
                // first.
                request.may_be_repeated |= state.last_token.replace(token) == Some(token);
                state.last_used = Instant::now();
                // Boxed, because the future of this function is part of every idle actor.
                let tokens =
                    Box::pin(state.tenant.serve_refresh(*request, &mut state.last_response));
                // The request may have been cancelled meanwhile.
                let _ = reply.send(tokens.await);
            }
            SessionMessage::Activity(seen) => {
                state.last_used = Instant::now();
                state.activity = state.activity.max(Some(seen));
                state.check_within(ACTIVITY_DELAY, &myself);
            }
            SessionMessage::Watch(watcher, permit) => {
                state.watchers.push(watcher);
                if let Some(permit) = permit {
                    state.permit = permit;
                }
                Box::pin(state.check(&myself)).await;
            }
            SessionMessage::Check => Box::pin(state.check(&myself)).await,
        }
        Ok(())
    }

    async fn post_stop(
        &self,
        _: ActorRef<SessionMessage>,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        state.release();
        Ok(())
    }
}

impl State {
    /// Passes the activity to the tenant's actor, and sets the next timer. Stops the actor instead if it is idle,
    /// if the session has ended, or if the session cannot be read.
    async fn check(&mut self, myself: &ActorRef<SessionMessage>) {
        self.cancel_timer();
        self.pass_activity();
        self.watchers.retain(|watcher| !watcher.is_closed());
        let unused =
            if self.watchers.is_empty() { self.last_used.elapsed() } else { Duration::ZERO };
        if unused < IDLE {
            match self.tenant.lifetime(self.user, self.session).await {
                Ok(Lifetime::Remaining(time)) => {
                    return self.check_within(time.min(IDLE - unused), myself);
                }
                Ok(Lifetime::Ended(reason)) => {
                    // A send fails only if the watcher has disconnected.
                    self.watchers.drain(..).for_each(|watcher| _ = watcher.send(reason));
                }
                Err(error) => tracing::debug!(%error, "the actor of a session stops"),
            }
        }
        self.release();
        // Messages that are already in the mailbox are still processed.
        let _ = myself.drain();
    }

    /// Schedules a check after `delay`, unless an earlier one is already scheduled.
    fn check_within(&mut self, delay: Duration, myself: &ActorRef<SessionMessage>) {
        let deadline = Instant::now() + delay;
        if self.timer.as_ref().is_none_or(|(current, _)| deadline < *current) {
            self.cancel_timer();
            let timer = myself.send_after(delay, || SessionMessage::Check);
            self.timer = Some((deadline, timer.abort_handle()));
        }
    }

    fn cancel_timer(&mut self) {
        if let Some((_, timer)) = self.timer.take() {
            timer.abort();
        }
    }

    /// Passes the activity to the tenant's actor, which combines many sessions in one log entry.
    fn pass_activity(&mut self) {
        if let Some(seen) = self.activity.take() {
            self.tenant.queue_activity(Activity { user: self.user, session: self.session, seen });
        }
    }

    /// Unregisters this actor, so that the session's next request or watcher starts a new one.
    fn release(&mut self) {
        self.tenant.0.node.session_actors.remove(self.session, self.id);
        self.cancel_timer();
        self.pass_activity();
        self.watchers.clear();
    }
}

/// Releases the session after a panic or a kill, when `post_stop` does not run. Otherwise the registry would keep
/// returning the stopped actor.
impl Drop for State {
    fn drop(&mut self) {
        self.release();
        metrics::gauge!("janua_session_actors").decrement(1);
    }
}
