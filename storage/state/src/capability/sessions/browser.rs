//! The session of a browser, and the sessions that applications have obtained through it.
//!
//! Invariant: the last activity and the expiry of an application's session are never later than those of its browser's
//! session. A check of the former therefore need not read the latter.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{EndReason, Session, end, start};
use crate::capability::organizations::Timeouts;
use crate::capability::organizations::access::{self, Authentication};
use crate::capability::users::User;
use crate::command::{ApplyError, Command, Rejection};
use crate::state_machine::ApplyContext;
use crate::view::View;

/// Time after a login in which the replaced cookie still identifies the browser.
const PREVIOUS_COOKIE_GRACE: Duration = Duration::from_secs(60);

/// Minimum time between two recorded visits, in milliseconds. A visit rewrites the sessions of all applications.
const MIN_VISIT_INTERVAL: u64 = 1000;

/// The holder of a session. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Holder {
    /// A client that has logged in through the API.
    Client,
    /// A browser that has logged in on a hosted page. It has a cookie and no tokens.
    Browser(Box<Browser>),
    /// An application that has redeemed a code of a browser's session.
    Application { browser: SessionId },
    /// An OAuth client with offline access. The session outlives that of the browser in which the user has granted it.
    Offline {
        client_id: String,
        /// Name of the client at the time of the grant.
        client_name: String,
        browser: SessionId,
    },
}

/// State of a browser's session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Browser {
    /// Hash of the cookie's secret. Each login replaces it.
    pub cookie: SecretHash,
    /// The cookie that the last login has presented. It is briefly valid for a login, because a form may be sent twice.
    pub previous_cookie: Option<SecretHash>,
    /// Time of the last [`RecordVisit`].
    pub visited: Timestamp,
    /// The sessions of applications, and the browser's session before a restricted login. Those that have ended are
    /// removed when another one is added.
    pub applications: Vec<SessionId>,
}

impl Browser {
    fn new(cookie: SecretHash, visited: Timestamp) -> Self {
        Self { cookie, previous_cookie: None, visited, applications: Vec::new() }
    }
}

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
    /// Returns true if it continues one.
    ///
    /// Invariant: an organization gains no power over an earlier login. A restricted login therefore continues only a
    /// session with the same restriction. Another session remains, and ends with the browser's logout.
    pub(super) fn bind(
        self,
        context: &mut ApplyContext<'_, '_>,
        session: &mut Session,
    ) -> Result<bool, StorageError> {
        let cookie = self.cookie;
        let mut browser = Browser::new(cookie, context.now);
        match self.former_session(context, session.user)? {
            Some(former) if session.restricts(&context.view(), &former)? => {
                browser.applications.push(former.id);
            }
            Some(Session { id, user, created, expires, organization, holder, .. })
                if user == session.user =>
            {
                (session.id, session.created) = (id, created);
                session.organization = session.organization.or(organization);
                session.expires = session.expires.max(expires);
                if let Holder::Browser(former) = holder {
                    let previous_cookie = self.presented.map(|presented| presented.hash);
                    browser = Browser { cookie, previous_cookie, ..*former };
                }
            }
            Some(former) => {
                if let Some(mut user) = context.get::<User>(former.user)? {
                    end::end(context, &mut user, &former, EndReason::LoggedOut)?;
                    user.save(context)?;
                }
            }
            None => {}
        }
        let is_continued = browser.previous_cookie.is_some();
        session.holder = Holder::Browser(Box::new(browser));
        Ok(is_continued)
    }

    /// Reads the session of the presented cookie. A replaced cookie counts only for a login of the same user.
    fn former_session(
        &self,
        context: &ApplyContext<'_, '_>,
        new_user: UserId,
    ) -> Result<Option<Session>, StorageError> {
        let Some(PresentedCookie { user, session, hash }) = self.presented else { return Ok(None) };
        let matches = |session: &Session, browser: &Browser| {
            let is_recent = context.now.since(session.authenticated) <= PREVIOUS_COOKIE_GRACE;
            let is_repeated = is_recent && user == new_user;
            browser.cookie == hash || (is_repeated && browser.previous_cookie == Some(hash))
        };
        let timeouts = Timeouts::of(&context.view(), user)?;
        Ok(context.get::<Session>((user, session))?.filter(|session| {
            session.as_browser().is_some_and(|browser| matches(session, browser))
                && !timeouts.has_ended(session, context.now)
        }))
    }
}

/// Ends all sessions of the current user after a change of the password, and continues the browser's login in a new one.
///
/// Invariant: a copy of the old cookie retains nothing. The new id also rejects its requests that are in progress.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplaceBrowserSession {
    /// Id of the new session.
    pub session: SessionId,
    /// Hash of the new cookie's secret.
    pub cookie: SecretHash,
}

impl Command for ReplaceBrowserSession {
    const NAME: &'static str = "sessions.replace_browser_session";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let (mut user, former, now) = (context.user()?, context.session()?, context.now);
        former.as_browser().ok_or(Rejection::InvalidToken)?;
        end::end_all(context, &mut user, None, EndReason::PasswordChanged)?;
        let holder = Holder::Browser(Box::new(Browser::new(self.cookie, now)));
        let session = Session { id: self.session, holder, created: now, ..former };
        start::admit(context, &mut user, &session, 1)?;
        session.save(context)?;
        Ok(user.save(context)?)
    }
}

/// Records a request to a hosted page as an activity of the browser's session and of all that belong to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordVisit {
    /// Lifetime of a session from its last use, in milliseconds, if its expiry moves with its use.
    pub sliding_ttl_ms: Option<u64>,
}

impl RecordVisit {
    /// True if the recorded visit is too old. A visit is then subject to the same rule as a refresh.
    pub fn is_due(
        &self,
        view: &View<'_>,
        session: &Session,
        now: Timestamp,
    ) -> Result<bool, ApplyError> {
        let browser = session.as_browser().ok_or(Rejection::InvalidToken)?;
        let resolution = Timeouts::of(view, session.user)?.resolution();
        let resolution = self.sliding_ttl_ms.map_or(resolution, |ttl| resolution.min(ttl / 10));
        if now.since(browser.visited) < Duration::from_millis(resolution.max(MIN_VISIT_INTERVAL)) {
            return Ok(false);
        }
        access::accept_login(view, Authentication::from(session))?;
        Ok(true)
    }
}

impl Command for RecordVisit {
    const NAME: &'static str = "sessions.record_visit";
    const ALLOWS_RESTRICTED_SESSION: bool = true;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let (mut visited, now) = (context.session()?, context.now);
        if !self.is_due(&context.view(), &visited, now)? {
            return Ok(());
        }
        if let Holder::Browser(browser) = &mut visited.holder {
            browser.visited = now;
        }
        let timeouts = Timeouts::of(&context.view(), visited.user)?;
        let expires = Timestamp(now.0.saturating_add(self.sliding_ttl_ms.unwrap_or_default()));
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
    /// The state of the browser, if this is the session of one.
    pub fn as_browser(&self) -> Option<&Browser> {
        match &self.holder {
            Holder::Browser(browser) => Some(browser),
            _ => None,
        }
    }

    /// Id of the browser's session to which this one belongs.
    pub fn browser_session(&self) -> Option<SessionId> {
        match self.holder {
            Holder::Application { browser } => Some(browser),
            _ => None,
        }
    }

    /// True if this session has a restriction that another one of the same user lacks.
    fn restricts(&self, view: &View<'_>, other: &Self) -> Result<bool, StorageError> {
        let restriction = access::restriction(view, self.user, self.connection)?;
        Ok(self.user == other.user
            && restriction.is_some()
            && restriction != access::restriction(view, other.user, other.connection)?)
    }

    /// Reads the browser's session to which this one belongs.
    pub(super) fn read_browser(&self, view: &View<'_>) -> Result<Option<Self>, StorageError> {
        self.browser_session().map_or(Ok(None), |id| view.get::<Self>((self.user, id)))
    }

    /// Reads the sessions that belong to this one. The limit of sessions per user bounds their number.
    pub(super) fn applications(&self, view: &View<'_>) -> Result<Vec<Self>, StorageError> {
        let ids = self.as_browser().into_iter().flat_map(|browser| &browser.applications);
        ids.filter_map(|id| view.get::<Self>((self.user, *id)).transpose()).collect()
    }

    /// Reads the sessions that end with this one.
    ///
    /// Invariant: an organization cannot sign a guest out elsewhere. It can end a restricted session, but the
    /// sessions from an earlier login in that browser continue.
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
        (self.last_active, self.expires) = (self.last_active.max(seen), self.expires.max(expires));
        true
    }
}
