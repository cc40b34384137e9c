//! Start of sessions.

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, DeviceId, SessionId, UserId};
use janua_base::refresh_token::TokenHashes;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{AccessGrant, BrowserLogin, CREATED, Claims, Holder, Method, Session, end};
use crate::frame::command::{ApplyError, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::event::{Origin, PendingEvent};
use crate::identity::device_tokens::{self, DeviceTokenHashes};
use crate::identity::organizations::access::{self, Authentication};
use crate::identity::users::{Profile, Status, User};

/// A new session: the values that the proposer generates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewSession {
    pub session: SessionId,
    /// Id of the device, if it is a new one.
    pub device: DeviceId,
    /// Digest of the device's fingerprint or, without one, of its user agent.
    pub fingerprint: [u8; 16],
    pub device_token: DeviceTokenHashes,
    /// Address and user agent of the client.
    pub origin: Origin,
    /// Hashes of its first refresh token.
    pub token: TokenHashes,
    /// First access token of the session.
    pub access: AccessGrant,
    /// The connection of an organization, if the login is a single sign-on.
    pub connection: Option<ConnectionId>,
    /// Time of the login at an upstream provider, if it has reported one.
    pub auth_time: Option<Timestamp>,
    /// Set for a login on a hosted page.
    pub browser: Option<BrowserLogin>,
    /// Lifetime in milliseconds.
    pub ttl_ms: u64,
    /// Maximum number of active sessions of a user. Above it, the oldest one ends.
    pub max: u32,
}

/// A new session, as it is returned to the client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartedSession {
    /// The user who logged in.
    pub profile: Profile,
    pub device: DeviceId,
    /// True if the login has issued a device token.
    pub has_device_token: bool,
    /// The claims of the access token.
    pub claims: Claims,
    /// True if the owner of the address has taken over the account, which has removed the password.
    pub password_removed: bool,
}

impl Reply for StartedSession {
    fn user(&self) -> Option<UserId> {
        Some(self.profile.id)
    }
}

/// Starts a session of `user`, who has authenticated by `methods`. The caller saves the user.
///
/// Invariant: a suspended user has no active session, even with a proof from before the suspension.
pub(crate) fn start(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    new: NewSession,
    methods: Vec<Method>,
) -> Result<StartedSession, ApplyError> {
    if user.status == Status::Suspended {
        return Err(Rejection::AccountSuspended.into());
    }
    if user.status == Status::Pending {
        return Err(Rejection::ApprovalRequired.into());
    }
    let id = user.profile.id;
    // The rules read the address of the account, which may be new.
    user.save(context)?;
    let connection = context.view().connection_key(new.connection)?;
    access::accept_login(
        &context.view(),
        Authentication { user: id, methods: &methods, connection },
    )?;
    let device = user.device(new.device, new.fingerprint, context.now);
    let expires = Timestamp(context.now.0.saturating_add(new.ttl_ms));
    let mut session = Session {
        id: new.session,
        user: id,
        device,
        origin: new.origin,
        methods,
        connection,
        organization: connection.map(|(organization, _)| organization),
        is_personal: false,
        timed_out: Vec::new(),
        holder: Holder::Client,
        created: context.now,
        authenticated: context.now,
        auth_time: new.auth_time.map_or(context.now, |reported| reported.min(context.now)),
        last_active: context.now,
        expires,
        token: new.token,
        rotation: None,
    };
    let is_continued = match new.browser {
        Some(login) => login.bind(context, &mut session)?,
        None => false,
    };
    if !is_continued {
        admit(context, user, &session, new.max)?;
    }
    let claims = session.claims(context, &new.access)?;
    session.save(context)?;
    let has_device_token = device_tokens::issue(context, &session, new.device, new.device_token)?;
    user.profile.last_active = context.now;
    let password_removed = std::mem::take(&mut user.password_removed) && user.password.is_none();
    Ok(StartedSession {
        profile: user.profile.clone(),
        device,
        has_device_token,
        claims,
        password_removed,
    })
}

/// Counts a new session within the limit of its user. The caller saves both.
pub(super) fn admit(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    session: &Session,
    max: u32,
) -> Result<(), StorageError> {
    end::make_room(context, user, session, max)?;
    session.add_to_provider(context)?;
    user.sessions += 1;
    let created = PendingEvent::new(CREATED, session.user);
    context.record(created.with("sessionId", session.id.to_string().as_str()));
    Ok(())
}
