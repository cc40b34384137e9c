//! End of sessions. A marker remains until the tokens of the session would have expired. It
//! distinguishes them from tokens that never existed.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_base::refresh_token::PresentedToken;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{
    EndReason, EndedSession, Impersonation, LOGGED_OUT, NewCookie, REVOKED, Session, refresh,
};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::record::Record;
use crate::frame::{capability, record};
use crate::identity::organizations::{Timeouts, access};
use crate::identity::users::{DeletedImport, User};
use crate::identity::{device_tokens, proofs};

/// Minimum time for which the tokens of an ended session are distinguished from unknown ones.
const MIN_MARKER_LIFETIME: Duration = Duration::from_secs(3600);

/// Ends a session because its user logs out. The logout of an application is that of its browser.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogOut {
    /// A refresh token of the session; `None` for the session of the current user.
    pub token: Option<PresentedToken>,
}

/// Ends one session of the current user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revoke {
    pub session: SessionId,
}

/// Ends all sessions of the current user, except the current one and its browser's, and replaces the cookie. No device
/// stays remembered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeOthers {
    pub cookie: NewCookie,
}

/// Ends a session that has expired or that its application denies, before a response reports it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Expire {
    /// User of the session.
    pub user: UserId,
    pub session: SessionId,
}

/// Ends up to `max` sessions and single-use records of a tenant, and returns their number.
pub(crate) fn end_some(
    context: &mut ApplyContext<'_, '_>,
    max: usize,
    reason: EndReason,
) -> Result<u32, ApplyError> {
    let sessions = context.view().first::<Session>((), max)?;
    let mut ended = sessions.len();
    for (key, session) in sessions {
        if let Some(mut user) = context.get::<User>(session.user)? {
            end(context, &mut user, &session, reason)?;
            user.save(context)?;
        }
        context.delete_key(key);
    }
    for record_type in capability::registry().records().filter(|one| one.single_use) {
        let range = record::kind_range(context.tenant, record_type.kind);
        let keys = context.first_keys(&range, max - ended)?;
        ended += keys.len();
        keys.into_iter().for_each(|key| context.delete_key(key));
    }
    Ok(ended as u32)
}

impl Command for LogOut {
    const NAME: &'static str = "sessions.log_out";
    const CLASS: Class = Class::Logout;
    const ALLOWS_RESTRICTED_SESSION: bool = true;
    const ALLOWS_IMPERSONATION: bool = true;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let session = match &self.token {
            Some(token) => refresh::session_to_log_out(context, token)?,
            None => context.session()?,
        };
        let mut user = context.get::<User>(session.user)?.ok_or(Rejection::InvalidToken)?;
        let logged_out = PendingEvent::new(LOGGED_OUT, user.profile.id);
        context.record(logged_out.with("sessionId", session.id.to_string().as_str()));
        let session = session.read_browser(&context.view())?.unwrap_or(session);
        end(context, &mut user, &session, EndReason::LoggedOut)?;
        Ok(user.save(context)?)
    }
}

impl Command for Revoke {
    const NAME: &'static str = "sessions.revoke";
    const CLASS: Class = Class::Logout;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let user = context.user()?;
        revoke(context, user, self.session)
    }
}

/// Ends one session of a user, and saves the user.
pub(crate) fn revoke(
    context: &mut ApplyContext<'_, '_>,
    mut user: User,
    id: SessionId,
) -> Result<(), ApplyError> {
    let session = context.get::<Session>((user.profile.id, id))?.ok_or(Rejection::NotFound)?;
    end(context, &mut user, &session, EndReason::Revoked)?;
    if context.user_session() != Ok((user.profile.id, id)) {
        // The revoked session may have requested it.
        user.profile.pending_email = None;
    }
    Ok(user.save(context)?)
}

impl Command for RevokeOthers {
    const NAME: &'static str = "sessions.revoke_others";
    const CLASS: Class = Class::Logout;
    type Reply = u32;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<u32, ApplyError> {
        let mut user = context.user()?;
        let session = self.cookie.replace(context, &mut user, EndReason::Revoked)?;
        let ended = end_all(context, &mut user, Some(session), EndReason::Revoked)?;
        device_tokens::require_second_factor(context, user.profile.id)?;
        proofs::revoke_tokens(context, &user)?;
        user.save(context)?;
        Ok(ended)
    }
}

impl Command for Expire {
    const NAME: &'static str = "sessions.expire";
    const CLASS: Class = Class::Logout;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Some(session) = context.get::<Session>((self.user, self.session))? else {
            return Ok(());
        };
        if !Timeouts::of(&context.view(), self.user)?.has_ended(&session, context.now) {
            let has_ended = session.end_if_denied(context)?;
            return if has_ended { Ok(()) } else { Err(Rejection::SessionStillValid.into()) };
        }
        let key = record::key::<Session>(context.tenant, (self.user, self.session));
        session.remove(context, &key)
    }
}

impl Session {
    /// Ends the session after its expiry. `key` is the key of its record.
    pub(super) fn end_expired(
        self,
        context: &mut ApplyContext<'_, '_>,
        key: &[u8],
    ) -> Result<(), ApplyError> {
        match context.get::<User>(self.user)? {
            Some(mut user) => {
                end(context, &mut user, &self, EndReason::Expired)?;
                user.save(context)?;
            }
            None => context.delete_key(key.to_vec()),
        }
        Ok(())
    }

    /// True if an end has an event and logout tokens: it precedes the expiry, as that by an idle timeout does.
    ///
    /// Decision: the expiry of an impersonation is announced too. Otherwise the impersonator would stay
    /// signed in to an application that keeps a session of its own.
    pub fn announces_end(&self, reason: EndReason, now: Timestamp) -> bool {
        reason != EndReason::Expired || now < self.expires || self.is_impersonated()
    }
}

/// Ends a session of `user`, with those that belong to it. The caller saves the user.
pub(super) fn end(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    session: &Session,
    reason: EndReason,
) -> Result<(), StorageError> {
    // It may have ended with its browser's session, earlier in this entry.
    if !context.contains::<Session>((session.user, session.id))? {
        return Ok(());
    }
    context.delete::<Session>((session.user, session.id));
    session.remove_from_provider(context);
    session.remove_from_application(context);
    if session.is_impersonated() {
        context.delete::<Impersonation>(session.id);
    }
    let expires = session.expires.max(context.now.after(MIN_MARKER_LIFETIME));
    let marker = EndedSession { reason, family: session.token.family, expires };
    context.put::<EndedSession>(session.id, &marker)?;
    context.session_ended(session.id);
    user.sessions = user.sessions.saturating_sub(1);
    if session.announces_end(reason, context.now) {
        let is_idle = reason == EndReason::Expired && context.now < session.expires;
        let name = if is_idle { "idle_timeout" } else { reason.name() };
        context.record(
            PendingEvent::new(REVOKED, session.user)
                .with("sessionId", session.id.to_string().as_str())
                .with("reason", name),
        );
    }
    context.end_session(session, reason)?;
    for dependent in session.dependents(&context.view(), reason)? {
        end(context, user, &dependent, reason)?;
    }
    Ok(())
}

/// Ends all sessions of an account that is reset, and removes their devices.
pub(super) fn after_reset(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
) -> Result<(), ApplyError> {
    end_all(context, user, None, EndReason::Revoked)?;
    DeletedImport::mark(context, user)?;
    user.devices.clear();
    Ok(())
}

/// Ends every session of `user` but `except` and its browser's, and returns their number. The caller saves the user.
///
/// Invariant: this also cancels a pending change of the email address. A thief may have requested it in one
/// of these sessions, and could otherwise still complete it.
pub(crate) fn end_all(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    except: Option<SessionId>,
    reason: EndReason,
) -> Result<u32, StorageError> {
    let mut ended = 0;
    let sessions = context.list::<Session>(user.profile.id)?;
    let current = sessions.iter().find(|session| Some(session.id) == except);
    let spared = [except, current.and_then(Session::browser_session)];
    for session in &sessions {
        if !spared.contains(&Some(session.id)) {
            end(context, user, session, reason)?;
            ended += 1;
        }
    }
    if except.is_none() {
        context.end_all_sessions(user.profile.id, reason)?;
    }
    user.profile.pending_email = None;
    Ok(ended)
}

/// Ends all that earlier logins have left: sessions, unfinished logins, remembered devices and personal keys. Saves the user.
pub(crate) fn end_every_login(
    context: &mut ApplyContext<'_, '_>,
    mut user: User,
) -> Result<(), ApplyError> {
    end_all(context, &mut user, None, EndReason::Revoked)?;
    // Personal keys outlast a revocation of sessions, but no suspension.
    context.end_all_sessions(user.profile.id, EndReason::Suspended)?;
    device_tokens::end_all(context, user.profile.id);
    proofs::revoke_tokens(context, &user)?;
    Ok(user.save(context)?)
}

/// Ends the sessions that are restricted to an organization which the user has left.
pub(crate) fn end_restricted(
    context: &mut ApplyContext<'_, '_>,
    mut user: User,
    organization: OrganizationId,
) -> Result<(), StorageError> {
    let id = user.profile.id;
    for session in context.list::<Session>(id)? {
        if access::restriction(&context.view(), id, session.connection)? == Some(organization) {
            end(context, &mut user, &session, EndReason::Revoked)?;
            user.save(context)?;
        }
    }
    Ok(())
}

/// Ends the oldest sessions of `user` until `new` is within the limit. The browser's session of `new` remains.
///
/// Invariant: a restricted, offline or impersonated session displaces only sessions of its own kind, and
/// exceeds the limit if there is none. Otherwise an organization's identity provider, an OAuth client or an
/// impersonator could sign the user out everywhere by opening many sessions. Restricted sessions end first,
/// then offline ones.
pub(super) fn make_room(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    new: &Session,
    max: u32,
) -> Result<(), StorageError> {
    let view = context.view();
    let id = user.profile.id;
    let max = max.max(1);
    if user.sessions < max {
        return Ok(());
    }
    let new_restriction = access::restriction(&view, id, new.connection)?;
    let mut sessions = Vec::new();
    for session in view.list::<Session>(id)? {
        let is_ordinary = session.client_id().is_none() && !session.is_impersonated();
        if (is_ordinary && new.client_id().is_some())
            || (new.is_impersonated() && !session.is_impersonated())
        {
            continue;
        }
        let is_of_other_client =
            new.client_id().is_some() && session.client_id() != new.client_id();
        let restriction = access::restriction(&view, id, session.connection)?;
        if new_restriction.is_some() && restriction.is_none() {
            continue;
        }
        let by_restriction = (restriction.is_none(), restriction != new_restriction);
        sessions.push(((is_of_other_client, by_restriction, is_ordinary), session));
    }
    sessions.sort_by_key(|(rank, _)| *rank);
    for (_, session) in &sessions {
        if user.sessions >= max && new.origin_session() != Some(session.id) {
            end(context, user, session, EndReason::Displaced)?;
        }
    }
    Ok(())
}
