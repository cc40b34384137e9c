//! Watchers of a session. The node of the client registers at the session's actor, on the leader. It registers again
//! whenever the actor, the leader or the link is lost. Each registration reads the records, so no end is missed.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::{StreamExt, stream};
use janua_base::codec;
use janua_base::ids::{SessionId, TenantNumber, UserId};
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Rejection;
use janua_state::identity::organizations::Timeouts;
use janua_state::identity::sessions::{EndReason, EndedSession, Expire, Session};
use janua_state::identity::tenants::Suspension;
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep};

use super::actor::{IDLE, SessionMessage};
use super::registry::Demand;
use crate::error::RequestError;
use crate::events::open_streams::StreamPermit;
use crate::gateway::{Kind, ReplyContent};
use crate::request::context::Context;
use crate::routing::Leader;
use crate::runtime::{LocalNode, Runtime, SessionCaller};
use crate::tenant::TenantRef;

/// Maximum time without a leader. The client then continues at another node.
const MAX_OUTAGE: Duration = Duration::from_secs(60);

/// First and longest pause between two registrations.
const PAUSES: (Duration, Duration) = (Duration::from_millis(10), Duration::from_secs(1));

/// Minimum time between two checks of a session that is about to end.
const MIN_REMAINING: Duration = Duration::from_millis(50);

/// Identifies a session in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionKey {
    tenant: TenantNumber,
    user: UserId,
    session: SessionId,
}

impl From<&SessionCaller> for SessionKey {
    fn from(caller: &SessionCaller) -> Self {
        Self { tenant: caller.tenant.number(), user: caller.user(), session: caller.session() }
    }
}

/// State of a session, as its timer needs it.
pub(super) enum Lifetime {
    /// Time until the session ends without further activity.
    Remaining(Duration),
    Ended(WatchEnd),
}

/// The cause for which the watchers of a session end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum WatchEnd {
    Session(EndReason),
    /// The session has not ended: it works again after the suspension.
    TenantSuspended,
}

/// A watcher of a session, on the node of its client.
pub struct SessionWatch {
    runtime: Runtime,
    key: SessionKey,
    _permit: StreamPermit,
}

impl TenantRef {
    /// Reads the state of a session, and ends it if its time is over.
    ///
    /// Invariant: an expiry is committed before it is reported. Otherwise a concurrent request could still
    /// extend the session after its watchers were told that it has ended.
    pub(super) async fn lifetime(
        &self,
        user: UserId,
        id: SessionId,
    ) -> Result<Lifetime, RequestError> {
        let end = {
            let records = self.read().await?;
            let view = self.view(&records);
            let Some(session) = view.get::<Session>((user, id))? else {
                // A marker is removed after the expiry of its session. The erasure of a tenant leaves none.
                let unmarked = match view.tenant()? {
                    Some(_) => EndReason::Expired,
                    None => EndReason::Revoked,
                };
                let marker = view.get::<EndedSession>(id)?;
                let reason = marker.map_or(unmarked, |marker| marker.reason);
                return Ok(Lifetime::Ended(WatchEnd::Session(reason)));
            };
            if view.contains::<Suspension>(())? {
                return Ok(Lifetime::Ended(WatchEnd::TenantSuspended));
            }
            Timeouts::of(&view, user)?.end(&session)
        };
        let now = self.0.node.clock.now();
        if end <= now {
            match self.propose(&Context::system(), Expire { user, session: id }).await {
                // The next check reads the result: a concurrent request may have extended or revoked the session.
                Ok(()) | Err(RequestError::Rejected(Rejection::SessionStillValid, _)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(Lifetime::Remaining(end.since(now).max(MIN_REMAINING)))
    }
}

impl Runtime {
    /// Creates a watcher, unless the session or its user has too many streams at this node.
    pub fn watch_session(&self, key: SessionKey) -> Result<SessionWatch, RequestError> {
        let principal = Principal::User { user: key.user, session: key.session };
        let permit = self.node().open_streams.admit(key.tenant, principal)?;
        Ok(SessionWatch { runtime: self.clone(), key, _permit: permit })
    }

    /// Waits for the end of a session whose shard this node leads. Returns `None` if the watcher must register again.
    async fn watch_locally(&self, key: SessionKey) -> Option<WatchEnd> {
        let SessionKey { tenant, user, session } = key;
        let Some(tenant) = self.tenant(tenant).await.ok()? else {
            return Some(WatchEnd::Session(EndReason::Revoked));
        };
        let Some(running) = tenant.session_actor(user, session, Demand::Watch) else {
            match Box::pin(tenant.lifetime(user, session)).await.ok()? {
                Lifetime::Ended(reason) => return Some(reason),
                Lifetime::Remaining(time) => sleep(time.min(IDLE)).await,
            }
            return None;
        };
        let (watcher, ended) = oneshot::channel();
        let permit = self.node().session_actors.permit(Demand::Watch);
        running.actor.cast(SessionMessage::Watch(watcher, permit)).ok()?;
        ended.await.ok()
    }

    /// Waits for the end of a session whose shard `peer` leads. Returns `None` if the watcher must register again.
    async fn watch_remotely(&self, key: SessionKey, peer: u64) -> Option<WatchEnd> {
        let registration = self.node().session_actors.registrations.acquire().await.ok()?;
        let question = codec::encode(&key).ok()?.into();
        let call = self.gateway()?.call(peer, Kind::Watch, question, Bytes::new(), IDLE);
        let mut reply = Box::pin(call).await.ok()?.rest?;
        drop(registration);
        codec::decode(reply.next().await?.get(1..)?).ok()?
    }
}

impl SessionWatch {
    /// Waits for the end of the session. Returns `None` if its tenant is suspended, or this node reaches no leader for a minute.
    pub async fn ended(self) -> Option<EndReason> {
        let Self { runtime, key, .. } = &self;
        let mut contacted = BTreeSet::new();
        let mut pause = PAUSES.0;
        loop {
            let shard = runtime.node().shards.of(key.tenant);
            let started = Instant::now();
            let leader =
                runtime.node().find_leader_before(started + MAX_OUTAGE, shard, &mut contacted);
            let reason = match Box::pin(leader).await.ok()? {
                Leader::Local => runtime.watch_locally(*key).await,
                Leader::Remote { node, term } => tokio::select! {
                    reason = runtime.watch_remotely(*key, node) => reason,
                    () = runtime.node().wait_for_new_leader(shard.id(), node, term) => None,
                },
            };
            match reason {
                Some(WatchEnd::Session(reason)) => return Some(reason),
                Some(WatchEnd::TenantSuspended) => return None,
                None => {}
            }
            pause = if started.elapsed() > PAUSES.1 { PAUSES.0 } else { PAUSES.1.min(pause * 2) };
            sleep(pause).await;
        }
    }
}

/// Serves a watcher of another node. The reply has one chunk, with the result of `watch_locally`.
pub(crate) fn serve_watcher(node: &Arc<LocalNode>, question: &[u8]) -> Option<ReplyContent> {
    let runtime = node.runtime()?;
    let key = codec::decode(question).ok()?;
    let ended = async move {
        let reason = runtime.watch_locally(key).await;
        (0, codec::encode(&reason).unwrap_or_default().into())
    };
    Some(ReplyContent::Chunks(Bytes::new(), stream::once(ended).boxed()))
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("request", Format::of_value::<SessionKey>()),
            ("reply", Format::of_value::<Option<WatchEnd>>()),
        ];
        golden::check("golden/session_watch.txt", &formats);
    }
}
