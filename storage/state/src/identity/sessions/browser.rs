//! The session of a browser, and the sessions that applications have obtained through it.
//!
//! Invariant: the last activity and the expiry of an application's session are never later than those of its
//! browser's session. Otherwise it could outlive that session, because a token check reads only the
//! application's.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{Browser, EndReason, Holder, Session, end, start};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::organizations::Timeouts;
use crate::identity::organizations::access;
use crate::identity::users::User;

/// Time after a login in which the replaced cookie still identifies the browser.
const PREVIOUS_COOKIE_GRACE: Duration = Duration::from_secs(60);

/// Minimum time between two recorded visits, in milliseconds. A visit rewrites the sessions of all applications.
const MIN_VISIT_INTERVAL: u64 = 1000;

/// Maximum time until a visit is recorded, in milliseconds.
const MAX_VISIT_INTERVAL: u64 = 5 * 60 * 1000;

/// Maximum number of new cookies after one login; then the browser must sign in again. No rate limit bounds them.
const MAX_REPLACEMENTS: u8 = 10;

/// A cookie that a browser has presented. It is not verified.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PresentedCookie {
    pub user: UserId,
    pub session: SessionId,
    /// Hash of its secret.
    pub hash: SecretHash,
}

/// A login on a hosted page: the values that the proposer generates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrowserLogin {
    /// Hash of the new cookie's secret.
    pub cookie: SecretHash,
    pub presented: Option<PresentedCookie>,
}

impl BrowserLogin {
    /// Makes `session` the browser's only one. It continues a former session of the same user; that of another user ends.
    /// An impersonation neither continues a session nor is continued. Returns true if it continues one. The caller saves the user.
    ///
    /// Invariant: a login that is restricted to an organization continues only a session with the same
    /// restriction. Otherwise the organization would control a guest's earlier, unrestricted session, and
    /// could end it. That session remains, and ends with the browser's logout.
    pub(super) fn bind(
        self,
        context: &mut ApplyContext<'_, '_>,
        user: &mut User,
        session: &mut Session,
    ) -> Result<bool, StorageError> {
        let cookie = self.cookie;
        let mut browser = Browser::new(cookie, context.now);
        match self.former_session(context, session.user)? {
            Some(former) if former.has_lost_source(&context.view())? => {}
            Some(former)
                if former.user == session.user
                    && (former.is_impersonated() || session.is_impersonated()) =>
            {
                end::end(context, user, &former, EndReason::LoggedOut)?;
            }
            Some(former) if session.restricts(&context.view(), &former)? => {
                browser.applications.push(former.id);
            }
            Some(former) if former.user == session.user => {
                former.remove_from_provider(context);
                let Session { id, created, expires, organization, holder, .. } = former;
                (session.id, session.created) = (id, created);
                session.add_to_provider(context)?;
                session.organization = session.organization.or(organization);
                session.expires = session.expires.max(expires);
                if let Holder::Browser(former) = holder {
                    let previous_cookie = self.presented.map(|presented| presented.hash);
                    browser = Browser {
                        cookie: Some(cookie),
                        previous_cookie,
                        replacements: 0,
                        ..*former
                    };
                }
            }
            Some(former) => former.revoke(context, EndReason::LoggedOut)?,
            None => {}
        }
        let is_continued = browser.previous_cookie.is_some();
        session.holder = Holder::Browser(Box::new(browser));
        Ok(is_continued)
    }

    /// Reads the session of the presented cookie. A replaced cookie counts only for a login of the same user.
    pub(super) fn former_session(
        &self,
        context: &ApplyContext<'_, '_>,
        new_user: UserId,
    ) -> Result<Option<Session>, StorageError> {
        let Some(PresentedCookie { user, session, hash }) = self.presented else { return Ok(None) };
        let matches = |session: &Session, browser: &Browser| {
            let is_recent = context.now.since(session.authenticated) <= PREVIOUS_COOKIE_GRACE;
            let is_repeated = is_recent && user == new_user;
            browser.cookie == Some(hash) || (is_repeated && browser.previous_cookie == Some(hash))
        };
        let timeouts = Timeouts::of(&context.view(), user)?;
        Ok(context.get::<Session>((user, session))?.filter(|session| {
            session.as_browser().is_some_and(|browser| matches(session, browser))
                && !timeouts.has_ended(session, context.now)
        }))
    }
}

/// The replacement of a browser's cookie: the values that the proposer generates.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewCookie {
    /// Id of the browser's session from now on.
    pub session: SessionId,
    /// Hash of the new cookie's secret.
    pub hash: SecretHash,
    /// Hash of the cookie that has authenticated the request.
    pub presented: Option<SecretHash>,
}

impl NewCookie {
    /// Moves the login of the current session's browser, if there is one, to a new session. That has a cookie only if the
    /// request has presented the former one. Returns the id that the current session has now. The caller saves the user.
    ///
    /// Invariant: the session gets a new id as well as a new cookie. A thief with a copy of the old cookie
    /// shares the session, so only a new id also rejects their requests that are already in progress.
    pub(crate) fn replace(
        self,
        context: &mut ApplyContext<'_, '_>,
        user: &mut User,
        reason: EndReason,
    ) -> Result<SessionId, ApplyError> {
        let current = context.session()?;
        // A login may have replaced the cookie while the request was in progress.
        if self.presented.is_some() && current.cookie() != self.presented {
            return Err(Rejection::SessionRevoked.into());
        }
        let current_id = current.id;
        let mut former = current.read_browser(&context.view())?.unwrap_or(current);
        let applications = former.applications(&context.view())?;
        let browser = match &mut former.holder {
            Holder::Browser(browser) if browser.cookie.is_some() => Browser {
                cookie: (self.presented.is_some() && browser.replacements < MAX_REPLACEMENTS)
                    .then_some(self.hash),
                previous_cookie: None,
                replacements: browser.replacements.saturating_add(1),
                visited: browser.visited,
                applications: std::mem::take(&mut browser.applications),
            },
            _ => return Ok(current_id),
        };
        end::end(context, user, &former, reason)?;
        for mut application in applications {
            if let Holder::Application { browser, .. } = &mut application.holder {
                *browser = self.session;
                application.save(context)?;
            }
        }
        let current_id = if current_id == former.id { self.session } else { current_id };
        let holder = Holder::Browser(Box::new(browser));
        let session = Session { id: self.session, holder, created: context.now, ..former };
        start::admit(context, user, &session, u32::MAX)?;
        session.save(context)?;
        Ok(current_id)
    }
}

/// Records a request to a hosted page as an activity of the browser's session and of all that belong to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordVisit {
    /// Lifetime of a session from its last use, in milliseconds, if its expiry moves with its use.
    pub sliding_ttl_ms: Option<u64>,
}

impl RecordVisit {
    /// True if the recorded visit of a browser is too old.
    pub fn is_outdated(&self, session: &Session, timeouts: &Timeouts, now: Timestamp) -> bool {
        let resolution = timeouts.resolution();
        let resolution = self.sliding_ttl_ms.map_or(resolution, |ttl| resolution.min(ttl / 10));
        let interval =
            Duration::from_millis(resolution.clamp(MIN_VISIT_INTERVAL, MAX_VISIT_INTERVAL));
        session.as_browser().is_some_and(|browser| browser.visited.after(interval) <= now)
    }

    /// True if a visit has to be recorded. Each visit is subject to the same rules as a refresh.
    pub fn is_due(
        &self,
        view: &View<'_>,
        session: &Session,
        now: Timestamp,
    ) -> Result<bool, ApplyError> {
        session.as_browser().ok_or(Rejection::InvalidToken)?;
        let is_v3 = view.version()? < 4;
        if is_v3 {
            session.require_factor_and_entry_v3(view, now)?;
        } else {
            session.require_login_rules(view, now)?;
        }
        let is_due = self.is_outdated(session, &Timeouts::of(view, session.user)?, now);
        if is_v3 && is_due {
            access::accept_login(view, session.into(), now)?;
        }
        Ok(is_due)
    }
}

impl Command for RecordVisit {
    const NAME: &'static str = "sessions.record_visit";
    const CLASS: Class = Class::Login;
    const ALLOWS_RESTRICTED_SESSION: bool = true;
    const ALLOWS_IMPERSONATION: bool = true;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut visited = context.session()?;
        let now = context.now;
        if !self.is_due(&context.view(), &visited, now)? {
            return Ok(());
        }
        if let Holder::Browser(browser) = &mut visited.holder {
            browser.visited = now;
        }
        let timeouts = Timeouts::of(&context.view(), visited.user)?;
        let expires = now.after_ms(self.sliding_ttl_ms.unwrap_or_default());
        let applications = visited.applications(&context.view())?;
        for mut session in [visited].into_iter().chain(applications) {
            if session.extend(&timeouts, now, expires) {
                context.put::<Session>((session.user, session.id), &session)?;
            }
        }
        Ok(())
    }
}

impl Session {
    /// True if this session has a restriction that another one of the same user lacks.
    fn restricts(&self, view: &View<'_>, other: &Self) -> Result<bool, StorageError> {
        let restriction = access::restriction(view, self.user, self.connection)?;
        Ok(self.user == other.user
            && restriction.is_some()
            && restriction != access::restriction(view, other.user, other.connection)?)
    }

    /// Reads the sessions that end with this one.
    ///
    /// Invariant: when a restricted session is ended, the sessions from an earlier login in that browser
    /// continue, unless the user logs out. Otherwise an organization could sign a guest out of unrelated
    /// applications.
    pub(super) fn dependents(
        &self,
        view: &View<'_>,
        reason: EndReason,
    ) -> Result<Vec<Self>, StorageError> {
        let mut sessions = self.applications(view)?;
        if !sessions.is_empty()
            && reason != EndReason::LoggedOut
            && access::restriction(view, self.user, self.connection)?.is_some()
        {
            sessions.retain(|session| session.connection == self.connection);
        }
        Ok(sessions)
    }

    /// Applies the activity and the expiry of an application's session to its browser's session.
    pub(super) fn extend_browser(
        &self,
        context: &mut ApplyContext<'_, '_>,
        timeouts: &Timeouts,
    ) -> Result<(), StorageError> {
        let Some(mut browser) = self.read_browser(&context.view())? else { return Ok(()) };
        if browser.extend(timeouts, self.last_active, self.expires) {
            context.put::<Self>((browser.user, browser.id), &browser)?;
        }
        Ok(())
    }

    /// Applies an activity of a related session. Returns false if this one had ended before.
    fn extend(&mut self, timeouts: &Timeouts, seen: Timestamp, expires: Timestamp) -> bool {
        if timeouts.has_ended(self, seen) {
            return false;
        }
        self.timed_out.extend(timeouts.newly_elapsed(self, seen));
        self.last_active = self.last_active.max(seen);
        if !self.is_impersonated() {
            self.expires = self.expires.max(expires);
        }
        true
    }
}
