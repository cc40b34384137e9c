//! Sessions: started by a login, continued by a rotating refresh token, and ended permanently.

mod browser;
mod continuation;
mod end;
mod factors;
pub mod impersonation;
mod offline;
mod providers;
pub(super) mod records;
mod refresh;
mod refusals;
mod rotation;
mod selection;
mod start;
mod steps;
mod temporary_password;
mod tentative;
mod terms;
mod transfer;
mod v3;

pub use browser::{BrowserLogin, NewCookie, PresentedCookie, RecordVisit};
pub use end::{Expire, LogOut, Revoke, RevokeOthers};
pub(crate) use end::{end_all, end_every_login, end_restricted, end_some, revoke};
pub(crate) use factors::PresentedFactor;
pub use factors::VERIFICATION_TTL;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
pub(crate) use providers::assign_provider;
pub(crate) use records::Impersonation;
pub use records::{
    Browser, EndReason, EndedSession, FactorId, Holder, Method, ProviderEnd, Rotation, Session,
};
pub use refresh::{Refresh, RefreshedSession};
pub(crate) use refusals::refusals;
pub use refusals::{refusal, wrong_proof};
pub use rotation::{PREDECESSOR_GRACE, Successor, TokenUse};
pub use selection::SelectOrganization;
use serde::{Deserialize, Serialize};
pub use start::{LoginOutcome, NewSession, StartedSession, start};
pub use steps::{Login, LoginKind, Progress, Step};
pub use temporary_password::ReplaceTemporaryPassword;
pub use tentative::{FactorDemand, PendingAccount};
pub use terms::{AcceptTerms, TERMS_ACCEPTED};
pub use transfer::{OrganizationChoice, SessionTransfer, Transfer};

use crate::frame::capability::{Capability, CommandType, RecordType, TokenType};
use crate::frame::command::{ApplyError, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::event::EventType;
use crate::frame::event_type::DetailType;
use crate::frame::event_type::details::{
    EMAIL, METHOD, PROVIDER, REASON, SESSION_ID, SUCCESS, USERNAME,
};
use crate::frame::view::View;
use crate::identity::applications::ApplicationRef;
use crate::identity::callbacks::Callbacks;
use crate::identity::organizations::Timeouts;
use crate::identity::organizations::access::{self, SessionRequest};
use crate::identity::roles::Grants;
use crate::identity::users::Activity;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<AcceptTerms>(),
        CommandType::of::<ReplaceTemporaryPassword>(),
        CommandType::of::<Refresh>(),
        CommandType::of::<LogOut>(),
        CommandType::of::<Revoke>(),
        CommandType::of::<RevokeOthers>(),
        CommandType::of::<Expire>(),
        CommandType::of::<Transfer>(),
        CommandType::of::<SelectOrganization>(),
        CommandType::of::<RecordVisit>(),
        CommandType::of::<impersonation::RequestImpersonation>(),
        CommandType::of::<impersonation::StartImpersonation>(),
    ],
    records: &[
        RecordType::of::<Session>(),
        RecordType::of::<EndedSession>(),
        RecordType::of::<records::ProviderSession>(),
        RecordType::of::<ProviderEnd>(),
        RecordType::of::<Impersonation>(),
    ],
    tokens: &[
        TokenType::of::<Login>(),
        TokenType::of::<SessionTransfer>(),
        TokenType::of::<impersonation::ImpersonationLink>(),
    ],
    events: &[
        LOGGED_IN,
        LOGIN_FAILED,
        LOGGED_OUT,
        CREATED,
        REVOKED,
        REUSE_DETECTED,
        TERMS_ACCEPTED,
        impersonation::REQUESTED,
        impersonation::STARTED,
    ],
    callbacks: Callbacks {
        reset_account: Some(|context, user, _| end::after_reset(context, user)),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

/// A user has logged in.
pub const LOGGED_IN: EventType = EventType::new("user.login", "User logged in")
    .published_as("auth.login")
    .with(&[METHOD, SUCCESS, PROVIDER]);
/// A login attempt has failed.
pub const LOGIN_FAILED: EventType = EventType::new("user.login_failed", "Login attempt failed")
    .published_as("auth.login_failed")
    .with(&[
        EMAIL,
        USERNAME,
        METHOD,
        SUCCESS,
        REASON,
        DetailType::text("rule", "Rule that has refused the login", "lockout"),
        PROVIDER,
    ]);
/// A user has logged out.
pub const LOGGED_OUT: EventType = EventType::new("user.logout", "User logged out")
    .published_as("auth.logout")
    .with(&[SESSION_ID]);
/// A session has started.
pub const CREATED: EventType =
    EventType::new("session.created", "Session started").about("sessionId").with(&[SESSION_ID]);
/// A session was ended before its expiry, or an impersonated one has expired.
pub const REVOKED: EventType = EventType::new(
    "session.revoked",
    "Session ended before its expiry, or an impersonation expired",
)
.about("sessionId")
.with(&[SESSION_ID, REASON]);
/// A refresh token was used a second time.
pub const REUSE_DETECTED: EventType =
    EventType::new("session.reuse_detected", "Refresh token used a second time")
        .about("sessionId")
        .with(&[SESSION_ID]);

/// Claims of an access token, except those that are the same for the whole tenant (RFC 7519 §4.1).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claims {
    /// `sub`
    pub user: UserId,
    /// `sid`
    pub session: SessionId,
    /// `act.sub`
    pub impersonator: Option<String>,
    /// The source of `client_id` and of further custom claims.
    pub application: Option<Box<ApplicationRef>>,
    /// `org`
    pub organization: Option<OrganizationId>,
    /// The sources of `roles` and `permissions`. A retried request receives those of its first attempt.
    pub grants: Grants,
    /// `amr`
    pub methods: Vec<Method>,
    /// `auth_time`
    pub authenticated: Timestamp,
    /// `iat`
    pub issued: Timestamp,
    /// `exp`
    pub expires: Timestamp,
    /// `jti`
    pub token_id: [u8; 16],
}

impl Reply for Claims {
    fn user(&self) -> Option<UserId> {
        Some(self.user)
    }
}

/// A new access token: the values that the proposer generates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessGrant {
    /// `jti`
    pub token_id: [u8; 16],
    /// Lifetime in milliseconds.
    pub ttl_ms: u64,
}

/// Rejects a request of a session that has ended, or with a cookie that was replaced.
pub(crate) fn require_live(
    context: &ApplyContext<'_, '_>,
    user: UserId,
    id: SessionId,
    cookie: Option<SecretHash>,
) -> Result<(), ApplyError> {
    let Some(session) = context.get::<Session>((user, id))? else {
        return Err(context.view().rejection_of_ended(id)?.into());
    };
    let is_replaced = cookie.is_some() && cookie != session.cookie();
    let view = context.view();
    if is_replaced || session.has_lost_source(&view)? || session.is_denied(&view, None)? {
        return Err(Rejection::SessionRevoked.into());
    }
    if Timeouts::of(&view, user)?.has_ended(&session, context.now) {
        return Err(Rejection::SessionExpired.into());
    }
    Ok(())
}

/// Records the last activity of a live session. `timeouts` are those of its user.
pub(crate) fn record_activity(
    context: &mut ApplyContext<'_, '_>,
    timeouts: &Timeouts,
    Activity { user, session, seen }: Activity,
) -> Result<(), StorageError> {
    match context.get::<Session>((user, session))? {
        Some(mut session) if session.last_active < seen => {
            session.save_activity(context, timeouts, seen)
        }
        _ => Ok(()),
    }
}

impl Session {
    /// Saves the session with the time of its last activity, which also counts for its browser's session.
    ///
    /// Invariant: elapsed timeouts are recorded before `last_active` moves. Otherwise a guest's activity
    /// elsewhere would restore the access to an organization whose idle timeout has already elapsed.
    fn save_activity(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        timeouts: &Timeouts,
        time: Timestamp,
    ) -> Result<(), StorageError> {
        self.timed_out.extend(timeouts.newly_elapsed(self, time));
        self.last_active = time;
        self.save(context)?;
        self.extend_browser(context, timeouts)
    }

    /// Records a refresh. With `ttl_ms`, the session lasts at least that long from now, unless it is impersonated.
    pub fn renew(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        ttl_ms: Option<u64>,
    ) -> Result<(), StorageError> {
        if let Some(ttl) = ttl_ms.filter(|_| !self.is_impersonated()) {
            self.expires = self.expires.max(context.now.after_ms(ttl));
        }
        let timeouts = Timeouts::of(&context.view(), self.user)?;
        self.save_activity(context, &timeouts, context.now)
    }

    /// The claims of the next access token, which never outlives the session.
    fn claims(
        &self,
        context: &ApplyContext<'_, '_>,
        grant: &AccessGrant,
    ) -> Result<Claims, ApplyError> {
        Claims::new(&context.view(), context.request_of(self), grant)
    }
}

impl Claims {
    fn new(
        view: &View<'_>,
        request: SessionRequest<'_>,
        grant: &AccessGrant,
    ) -> Result<Self, ApplyError> {
        Self::until(view, request, request.now.after_ms(grant.ttl_ms), grant.token_id)
    }

    /// Reads the present claims of a session, for a token that ends at `expires` or with the session.
    pub fn until(
        view: &View<'_>,
        request: SessionRequest<'_>,
        expires: Timestamp,
        token_id: [u8; 16],
    ) -> Result<Self, ApplyError> {
        let SessionRequest { session, now, .. } = request;
        let member = access::membership_of_token(view, request)?;
        let grants = member.as_ref().map(|member| view.grants(member)).transpose()?;
        Ok(Self {
            user: session.user,
            session: session.id,
            impersonator: session.impersonator.clone(),
            application: session.admitted_login().map(|login| login.application.clone().into()),
            organization: member.map(|member| member.organization),
            grants: grants.unwrap_or_default(),
            methods: session.methods.clone(),
            authenticated: session.auth_time,
            issued: now,
            expires: expires.min(session.expires),
            token_id,
        })
    }
}
