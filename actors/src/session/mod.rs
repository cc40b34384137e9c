//! Sessions in use. A check reads the records of the session and its user. The actor of a session owns its
//! rotation, timers, unwritten activity and watchers.

mod actor;
mod browser;
mod guards;
mod registry;
mod rights;
mod rotation;
#[cfg(test)]
mod tests;
mod tokens;
mod watch;

use std::sync::Arc;

use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_state::frame::command::Rejection;
use janua_state::identity::organizations::{Timeouts, access};
use janua_state::identity::sessions::{Expire, Session};
use janua_state::identity::users::{Activity, RecordActivity, Status, User};

pub use self::browser::{MAX_COOKIE_LIFETIME, SessionCookie, parse_cookie};
pub use self::guards::{AcceptedClients, GroupCheck, Overview};
pub(crate) use self::registry::SessionActors;
pub use self::rights::{PresentRights, SessionRights};
pub use self::tokens::{LoggedIn, Tokens};
pub(crate) use self::watch::serve_watcher;
pub use self::watch::{SessionKey, SessionWatch};
use crate::error::RequestError;
use crate::request::context::Context;
use crate::tenant::TenantRef;

/// The effect of a request on the activity of its session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Usage {
    Activity,
    /// The request delays no idle timeout.
    Passive,
}

/// A session and its user, as of the current request.
#[derive(Debug, Clone)]
pub struct ActiveSession {
    pub user: User,
    pub session: Session,
    /// The only organization in which the session can act, if it is restricted.
    pub restriction: Option<OrganizationId>,
    timeouts: Timeouts,
}

impl TenantRef {
    /// Returns the session and its user, if the session is valid now.
    ///
    /// Invariant: each call reads the current records, with a linearizable read. Otherwise a session could
    /// still be accepted after its logout or revocation has returned.
    pub async fn check(
        &self,
        user: UserId,
        session: SessionId,
        usage: Usage,
    ) -> Result<Arc<ActiveSession>, RequestError> {
        let now = self.0.node.clock.now();
        let records = self.read().await?;
        let mut active = self.load_session(&records, user, session)?;
        if active.timeouts.has_ended(&active.session, now)
            || active.session.is_denied(&self.0.view(&records), Some(&active.user))?
        {
            // Boxed to keep the future small, because this is rare.
            return Box::pin(self.end_session(user, session)).await.map(Arc::new);
        }
        if usage == Usage::Passive {
            return Ok(Arc::new(active));
        }
        let activity = Activity { user, session, seen: now };
        if !active.timeouts.allows_lost_activity(&active.session, now) {
            return Box::pin(self.commit_activity(activity)).await.map(Arc::new);
        }
        if active.timeouts.needs_activity(&active.session, &active.user, now)
            && self.report_activity(activity)
        {
            (active.session.last_active, active.user.profile.last_active) = (now, now);
        }
        Ok(Arc::new(active))
    }

    fn load_session(
        &self,
        records: &janua_engine::View,
        user: UserId,
        session: SessionId,
    ) -> Result<ActiveSession, RequestError> {
        let view = self.0.view(records);
        let Some(session) = view.get::<Session>((user, session))? else {
            return Err(view.rejection_of_ended(session)?.into());
        };
        let user = view.get::<User>(user)?.ok_or(Rejection::SessionRevoked)?;
        if user.status == Status::Suspended {
            return Err(Rejection::AccountSuspended.into());
        }
        if session.has_lost_source(&view)? {
            return Err(Rejection::SessionRevoked.into());
        }
        let restriction = access::restriction(&view, session.user, session.connection)?;
        let timeouts = Timeouts::of(&view, session.user)?;
        Ok(ActiveSession { user, session, restriction, timeouts })
    }

    /// Writes the first activity after a pause, for a session with an idle timeout.
    ///
    /// Invariant: this activity is committed, and not buffered. A leader change drops the buffer, and the
    /// session would then time out early although it was just used.
    async fn commit_activity(&self, activity: Activity) -> Result<ActiveSession, RequestError> {
        let Activity { user, session, .. } = activity;
        self.propose(&Context::system(), RecordActivity { activity: vec![activity] }).await?;
        self.load_session(&self.read().await?, user, session)
    }

    /// Ends a session that has expired, or that its application denies.
    ///
    /// Invariant: the end is committed before it is reported. Otherwise buffered activity, or a new leader
    /// whose clock is behind, could revive a session after its client was told that it has expired.
    async fn end_session(
        &self,
        user: UserId,
        session: SessionId,
    ) -> Result<ActiveSession, RequestError> {
        match self.propose(&Context::system(), Expire { user, session }).await {
            // If the session has ended, its marker has the reason.
            Ok(()) | Err(RequestError::Rejected(Rejection::SessionStillValid, _)) => {
                self.load_session(&self.read().await?, user, session)
            }
            Err(error) => Err(error),
        }
    }
}
