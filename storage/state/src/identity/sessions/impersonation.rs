//! Impersonation: a server obtains a link that starts a browser session of a user.
//!
//! Invariant: the link and all its sessions depend on one [`Impersonation`], which ends as soon as the
//! impersonator loses the permission or the tenant turns the setting off. If each use only checked those,
//! granting them again would revive the old sessions.
//!
//! An impersonation is not a login of the user. It asks for no second factor, calls no hook, and adds no
//! known device.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::records::Impersonation;
use super::{EndReason, Method, NewSession, Session, start};
use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Class, Command, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::event_type::details::SESSION_ID;
use crate::frame::one_time_token::{CODE_TTL_MS, Grant, OneTimeToken, TokenPayload};
use crate::frame::permission::IMPERSONATE_USERS;
use crate::frame::subject_index::Subject;
use crate::frame::view::View;
use crate::identity::api_keys::ApiKey;
use crate::identity::authorship::Ending;
use crate::identity::users::{Status, User};

/// Maximum lifetime of an impersonated session, in seconds.
pub const MAX_TTL: u32 = 3600;

/// Maximum number of open impersonations of a tenant. One log entry can end them all.
pub(crate) const MAX_OPEN: usize = 250;

const DETAILS: &[DetailType] =
    &[SESSION_ID, DetailType::text("reason", "Reason that the acting party gave", "Ticket 4711")];

/// A server has obtained a link.
pub const REQUESTED: EventType =
    EventType::new("user.impersonation_requested", "Impersonation link created").with(DETAILS);
/// A link has started its session.
pub const STARTED: EventType =
    EventType::new("user.impersonation_started", "Impersonation started").with(DETAILS);

impl Impersonation {
    /// Ends the impersonations that would outlast their authority, after a change of a key or of the settings.
    pub(crate) fn review(context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        for open in context.list::<Self>(())? {
            if authority_end(context, open.actor)? < Some(open.expires) {
                open.end(context)?;
            }
        }
        Ok(())
    }

    /// Ends the link or the sessions.
    pub(crate) fn end(self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        if context.has_room() {
            return self.remove_sessions(context, EndReason::Revoked);
        }
        context.put::<Self>(self.session, &Self { is_ended: true, expires: context.now, ..self })
    }

    pub(super) fn remove_sessions(
        &self,
        context: &mut ApplyContext<'_, '_>,
        reason: EndReason,
    ) -> Result<(), StorageError> {
        context.delete::<Self>(self.session);
        let session = context.get::<Session>((self.user, self.session))?;
        session.map_or(Ok(()), |session| session.revoke(context, reason))
    }

    /// Saves the record for a lifetime from now, but not beyond its authority. Returns the user.
    fn save_for(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        lifetime: Duration,
    ) -> Result<User, ApplyError> {
        let end = authority_end(context, self.actor)?.ok_or(Rejection::ImpersonationDisabled)?;
        self.expires = context.now.after(lifetime).min(end);
        context.put::<Self>(self.session, self)?;
        active_user(&context.view(), self.user)
    }
}

/// Reads a user whose account is open to sessions.
fn active_user(view: &View<'_>, id: UserId) -> Result<User, ApplyError> {
    let user = view.get::<User>(id)?.ok_or(Rejection::NotFound)?;
    let is_enabled =
        user.ldap.as_ref().map_or(Ok(true), |ldap| view.is_ldap_enabled(ldap.connection))?;
    match user.status {
        Status::Active if is_enabled => Ok(user),
        Status::Pending => Err(Rejection::ApprovalRequired.into()),
        _ => Err(Rejection::AccountSuspended.into()),
    }
}

/// The time until which a party may impersonate; `None` if it may not. The roles of administrators are in another shard,
/// so their loss arrives as [`Ending::Impersonation`].
fn authority_end(
    context: &ApplyContext<'_, '_>,
    actor: Principal,
) -> Result<Option<Timestamp>, StorageError> {
    let is_allowed = context.view().login_policy()?.impersonation.enabled
        && actor.permissions(context)?.covers(&IMPERSONATE_USERS);
    let expires = match actor {
        Principal::ApiKey { secret, .. } => {
            context.get::<ApiKey>(secret)?.and_then(|key| key.expires)
        }
        _ => None,
    };
    Ok(is_allowed.then_some(expires.unwrap_or(Timestamp::MAX)))
}

/// The payload of a link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImpersonationLink {
    pub user: UserId,
    /// Id of the session that the link starts.
    pub session: SessionId,
    pub reason: String,
    /// Lifetime of the session, in seconds.
    pub ttl: u32,
    /// The page of the application that receives a code.
    pub redirect_url: Option<String>,
}

impl TokenPayload for ImpersonationLink {
    const NAME: &'static str = "sessions.impersonation";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::User(self.user))
    }

    fn grant(&self) -> Grant {
        Grant::Login
    }
}

impl Reply for ImpersonationLink {
    fn user(&self) -> Option<UserId> {
        Some(self.user)
    }
}

impl ImpersonationLink {
    /// Reads the user, unless the impersonation has ended.
    pub fn read_user(&self, view: &View<'_>) -> Result<User, ApplyError> {
        Impersonation::open(view, self.session)?.ok_or(Rejection::InvalidToken)?;
        active_user(view, self.user)
    }

    fn event(&self, event_type: EventType) -> PendingEvent {
        PendingEvent::new(event_type, self.user)
            .with("sessionId", self.session.to_string().as_str())
            .with("reason", self.reason.as_str())
    }
}

/// Issues a link. The principal becomes the acting party.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestImpersonation {
    pub token: SecretHash,
    pub link: ImpersonationLink,
}

impl Command for RequestImpersonation {
    const NAME: &'static str = "sessions.request_impersonation";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let ImpersonationLink { user, session, ttl, .. } = self.link;
        if !(1..=MAX_TTL).contains(&ttl) {
            return Err(Rejection::InvalidInput.into());
        }
        if context.list::<Impersonation>(())?.len() >= MAX_OPEN {
            return Err(Rejection::TooMany.into());
        }
        let actor = context.principal;
        let expires = context.now;
        let mut open = Impersonation { user, session, actor, is_ended: false, expires };
        open.save_for(context, Duration::from_millis(CODE_TTL_MS))?;
        OneTimeToken::issue(
            context,
            self.token,
            &self.link,
            open.expires.unix_ms().saturating_sub(expires.unix_ms()),
        )?;
        context.record(self.link.event(REQUESTED));
        context.record_author::<Impersonation>(session, Ending::Impersonation)
    }
}

/// Uses a link up, and starts its session in a browser.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartImpersonation {
    pub token: SecretHash,
    pub new: NewSession,
}

impl Command for StartImpersonation {
    const NAME: &'static str = "sessions.start_impersonation";
    const CLASS: Class = Class::Login;
    type Reply = ImpersonationLink;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ImpersonationLink, ApplyError> {
        let (token, link) = OneTimeToken::find::<ImpersonationLink>(context, self.token)?;
        token.consume(context, self.token)?;
        let mut open =
            Impersonation::open(&context.view(), link.session)?.ok_or(Rejection::InvalidToken)?;
        let mut user = open.save_for(context, Duration::from_secs(link.ttl.into()))?;
        let mut session = Session {
            id: link.session,
            impersonator: Some(open.actor.name().ok_or(Rejection::InvalidToken)?),
            expires: open.expires,
            provider: user.ldap_provider().map(|name| (name, context.now)),
            ..self.new.to_session(link.user, vec![Method::Impersonation], context.now)
        };
        context.act_in(&session);
        context.record(link.event(STARTED));
        self.new.browser.ok_or(Rejection::InvalidToken)?.bind(context, &mut user, &mut session)?;
        start::admit(context, &mut user, &session, self.new.max)?;
        session.save(context)?;
        user.save(context)?;
        Ok(link)
    }
}

impl ApplyContext<'_, '_> {
    /// Declares that the holder of a session has sent the command. Its events then name the impersonator, if there is one.
    pub fn act_in(&mut self, session: &Session) {
        self.impersonator.clone_from(&session.impersonator);
    }
}
