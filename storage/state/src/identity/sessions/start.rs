//! Start of sessions.

use janua_base::error::StorageError;
use janua_base::ids::{DeviceId, SessionId, UserId};
use janua_base::refresh_token::TokenHashes;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::tentative::TentativeChanges;
use super::{
    AccessGrant, BrowserLogin, CREATED, Claims, Holder, LOGGED_IN, Login, LoginKind, Method,
    Progress, Session, Step, end, refusals,
};
use crate::frame::command::{ApplyError, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::event::{Origin, PendingEvent};
use crate::frame::notice::{Notice, NoticeKind};
use crate::identity::decisions;
use crate::identity::device_tokens::{self, DeviceTokenHashes};
use crate::identity::login_policy::LoginPolicy;
use crate::identity::organizations::access::Authentication;
use crate::identity::users::{AccountSource, Profile, RequiredAction, User};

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
    /// Hash of the temporary token, which the client receives instead if a step is open.
    pub temp_token: SecretHash,
    /// True if the user wants the device token to replace the second factor of this request in later logins.
    pub remembers_device: bool,
    /// Set for a login on a hosted page.
    pub browser: Option<BrowserLogin>,
    /// Lifetime in milliseconds.
    pub ttl_ms: u64,
    /// Maximum number of active sessions of a user. Above it, the oldest one ends.
    pub max: u32,
}

impl NewSession {
    /// The record of a session on a new device, without a provider or a browser.
    pub(super) fn to_session(&self, user: UserId, methods: Vec<Method>, now: Timestamp) -> Session {
        Session {
            id: self.session,
            user,
            device: self.device,
            origin: self.origin.clone(),
            methods,
            connection: None,
            provider: None,
            organization: None,
            is_personal: false,
            timed_out: Vec::new(),
            holder: Holder::Client,
            impersonator: None,
            created: now,
            authenticated: now,
            auth_time: now,
            stepped_up: None,
            last_active: now,
            expires: now.after_ms(self.ttl_ms),
            token: self.token,
            rotation: None,
            factor: None,
        }
    }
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

/// Result of a login whose proofs are valid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LoginOutcome {
    /// A session has started.
    Started(Box<StartedSession>),
    /// Steps are open until the temporary token expires.
    Unfinished { profile: Box<Profile>, steps: Vec<Step>, expires: Timestamp },
    /// A rule refuses the login. The changes of its command remain, such as a new account.
    Refused(Box<Profile>, Rejection),
}

impl LoginOutcome {
    /// The session, for callers that offer no steps.
    pub fn into_session(self) -> Result<StartedSession, Rejection> {
        match self {
            Self::Started(session) => Ok(*session),
            Self::Unfinished { .. } => Err(Rejection::MfaRequired),
            Self::Refused(_, rejection) => Err(rejection),
        }
    }
}

impl Reply for LoginOutcome {
    fn user(&self) -> Option<UserId> {
        Some(match self {
            Self::Started(session) => session.profile.id,
            Self::Unfinished { profile, .. } | Self::Refused(profile, _) => profile.id,
        })
    }
}

/// Continues a login after its first factor, and after each step. Saves the user.
///
/// Invariant: every login method ends here, and the rules, open steps and hooks are checked in the log entry
/// that starts the session. A method with its own path could skip the second factor, and an earlier check
/// could miss a suspension in between.
pub fn start(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    mut login: Login,
    new: NewSession,
) -> Result<LoginOutcome, ApplyError> {
    context.attempt_login(login.first_factor, Some(login.user));
    context.login_connection = login.connection().map(|id| (id, user.profile.email.clone()));
    // The rules read the address of the account, which may be new.
    user.save(context)?;
    let policy = context.view().login_policy()?;
    let mut changes = TentativeChanges::apply(context, &policy, user, &mut login)?;
    let view = context.view();
    if let Some(provider) = &login.provider {
        super::ProviderEnd::require_none(&view, login.user, provider)?;
    }
    let connection = view.connection_key(login.connection())?;
    let first = Authentication { user: login.user, methods: &[login.first_factor], connection };
    let refused = refusals(&view, &policy, user, first, login.kind, context.now)?;
    if let Some(rejection) = refused.into_iter().next() {
        changes.roll_back(context, user);
        return refuse(context, user, rejection);
    }
    if let Some(name) = user.ldap_provider()
        && super::ProviderEnd::follows(&view, &name, *login.auth_time.get_or_insert(context.now))?
    {
        return Err(Rejection::InvalidToken.into());
    }
    if policy.login.notify_new_device {
        login.is_known_device |= view.device_of_token(login.user, login.device_token)?.is_some();
    }
    if let Some(browser) = new.browser.as_ref().filter(|_| policy.login.remember_mfa_days > 0) {
        let former = browser.former_session(context, login.user)?;
        login.allows_remembered_device &= former.is_none_or(|former| former.user != login.user);
    }
    let Progress { methods, steps } = login.progress(&view, &policy, user, context.now)?;
    if !steps.is_empty() {
        changes.roll_back(context, user);
    }
    // A factor that the login has yet to present may be lost, or a stranger's.
    if user.required_actions.contains(&RequiredAction::EnrollMfa)
        && !steps.contains(&Step::SecondFactor)
        && user.has_factor(&context.view())?
    {
        user.required_actions.remove(&RequiredAction::EnrollMfa);
        user.save(context)?;
    }
    if !steps.is_empty() {
        let expires = login.pause(context, new.temp_token, &steps)?;
        return Ok(LoginOutcome::Unfinished {
            profile: Box::new(user.profile.clone()),
            steps,
            expires,
        });
    }
    let source = match login.kind {
        LoginKind::Invitation => AccountSource::Invitation(None),
        _ if connection.is_some() => AccountSource::Connection,
        _ => AccountSource::Own(login.first_factor),
    };
    match decisions::admit_login(context, user, source, &new.origin) {
        Err(ApplyError::Rejected(rejection)) => {
            changes.roll_back(context, user);
            return refuse(context, user, rejection);
        }
        admitted => admitted?,
    }
    if let Some(tokens) = login.provider_tokens.take() {
        tokens.store(context, login.user)?;
    }
    user.needs_kept_factor = false;
    report(context, &policy, user, &login)?;
    let started = create(context, user, &login, methods, new)?;
    user.save(context)?;
    Ok(LoginOutcome::Started(Box::new(started)))
}

/// Ends a refused login. A new account remains if a later login can succeed without another registration.
fn refuse(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
    rejection: Rejection,
) -> Result<LoginOutcome, ApplyError> {
    if !matches!(
        rejection,
        Rejection::ApprovalRequired | Rejection::EmailNotVerified | Rejection::DeniedByHook(_)
    ) {
        return Err(rejection.into());
    }
    context.record_refused_login(&rejection)?;
    Ok(LoginOutcome::Refused(Box::new(user.profile.clone()), rejection))
}

/// Writes the event of a completed login, and the notice about a new device. A registration has neither.
fn report(
    context: &mut ApplyContext<'_, '_>,
    policy: &LoginPolicy,
    user: &User,
    login: &Login,
) -> Result<(), StorageError> {
    if login.kind != LoginKind::Ordinary {
        return Ok(());
    }
    let names: Vec<_> =
        [login.first_factor].into_iter().chain(login.second_factor).map(Method::name).collect();
    context.record(
        PendingEvent::new(LOGGED_IN, login.user)
            .with("method", names.join("+").as_str())
            .with("success", true),
    );
    if let Some(provider) = &login.provider {
        context.add_detail(LOGGED_IN, "provider", provider);
    }
    let is_first = user.devices.is_empty();
    if policy.login.notify_new_device && !login.is_known_device && !is_first {
        Notice::new(NoticeKind::NewDevice, user)
            .map_or(Ok(()), |notice| notice.send_change(context, user))?;
    }
    Ok(())
}

/// Creates the session of a completed login. The caller saves the user.
fn create(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    login: &Login,
    methods: Vec<Method>,
    new: NewSession,
) -> Result<StartedSession, ApplyError> {
    let connection = context.view().connection_key(login.connection())?;
    let device = user.device(new.device, new.fingerprint, context.now);
    let mut session = Session {
        device,
        connection,
        provider: login
            .provider
            .clone()
            .or_else(|| user.ldap_provider())
            .map(|name| (name, context.now)),
        organization: connection.map(|(organization, _)| organization),
        auth_time: login.auth_time.map_or(context.now, |reported| reported.min(context.now)),
        factor: login.factor,
        ..new.to_session(login.user, methods, context.now)
    };
    let is_continued = match new.browser {
        Some(browser) => browser.bind(context, user, &mut session)?,
        None => false,
    };
    if !is_continued {
        admit(context, user, &session, new.max)?;
    }
    let claims = session.claims(context, &new.access)?;
    session.save(context)?;
    let has_device_token =
        device_tokens::issue(context, &session, login, new.device, new.device_token.new)?;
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
    session.add_to_application(context)?;
    user.sessions += 1;
    let created = PendingEvent::new(CREATED, session.user);
    context.record(created.with("sessionId", session.id.to_string().as_str()));
    Ok(())
}
