//! Transfer of a browser's login to an application, by a one-time code. Tokens never travel in a URL.

use std::ops::ControlFlow;

use janua_base::codec::Since;
use janua_base::ids::{ConnectionId, OrganizationId, SessionId, UserId};
use janua_base::pkce::Challenge;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{FactorId, Holder, Method, NewSession, Session, StartedSession, start};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::one_time_token::{CODE_TTL_MS, Grant, OneTimeToken, TokenPayload};
use crate::frame::subject_index::Subject;
use crate::identity::applications::{AccessStep, AdmittedLogin, ApplicationId};
use crate::identity::callbacks::application_rules;
use crate::identity::users::User;

/// Issues a code by which an application obtains a session that belongs to the current one.
///
/// It is rejected with `AccessDenied` unless the application admits the login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    pub code: SecretHash,
    /// The challenge of the application (RFC 7636), if it has sent one.
    pub challenge: Option<Challenge>,
    pub organization: OrganizationChoice,
    /// The application whose callback receives the code.
    pub application: Option<ApplicationId>,
}

/// The organization of an application's session. It grants nothing: each token checks the membership and the rules.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum OrganizationChoice {
    /// That of the browser's session.
    #[default]
    Inherited,
    /// No organization.
    Personal,
    Selected(OrganizationId),
}

/// The payload of a code that transfers a browser's login to an application.
///
/// Invariant: it copies the login at the time of its issue. Otherwise a thief could keep a code, and gain the
/// second factor that the user later presents in that browser.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionTransfer {
    pub user: UserId,
    pub session: SessionId,
    methods: Vec<Method>,
    pub connection: Option<(OrganizationId, ConnectionId)>,
    authenticated: Timestamp,
    auth_time: Timestamp,
    timed_out: Vec<OrganizationId>,
    organization: OrganizationChoice,
    login: Option<Box<AdmittedLogin>>,
    #[serde(with = "Since::<4>")]
    factor: Option<FactorId>,
}

impl SessionTransfer {
    /// The application to which the code belongs.
    pub fn application(&self) -> Option<ApplicationId> {
        self.login.as_ref().map(|login| login.application.id)
    }

    pub(crate) fn new(session: Session) -> Self {
        let Session { id, user, methods, connection, authenticated, auth_time, timed_out, .. } =
            session;
        Self {
            user,
            session: id,
            methods,
            connection,
            authenticated,
            auth_time,
            timed_out,
            organization: OrganizationChoice::Inherited,
            login: None,
            factor: session.factor,
        }
    }
}

impl TokenPayload for SessionTransfer {
    const NAME: &'static str = "sessions.transfer";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::User(self.user))
    }

    fn grant(&self) -> Grant {
        Grant::Session { user: self.user, session: self.session }
    }
}

impl Command for Transfer {
    const NAME: &'static str = "sessions.transfer";
    const CLASS: Class = Class::Login;
    const ALLOWS_RESTRICTED_SESSION: bool = true;
    const ALLOWS_IMPERSONATION: bool = true;
    type Reply = ();

    /// Invariant: only a browser's session issues codes. Otherwise the thief of a short-lived access token
    /// could exchange it for a new session with a refresh token.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let session = context.session()?;
        session.as_browser().ok_or(Rejection::InvalidToken)?;
        session.require_renewable(&context.view(), context.now)?;
        let login = self.application.map(|id| admit(context, id, &session)).transpose()?;
        let payload = SessionTransfer {
            organization: self.organization,
            login,
            ..SessionTransfer::new(session)
        };
        let code = self.code;
        let challenge = self.challenge;
        OneTimeToken::issue_with_challenge(context, code, &payload, CODE_TTL_MS, challenge)?;
        Ok(())
    }
}

/// Applies the rule of an application to a browser's session. A denial leaves an event; an open step does not.
fn admit(
    context: &mut ApplyContext<'_, '_>,
    application: ApplicationId,
    session: &Session,
) -> Result<Box<AdmittedLogin>, ApplyError> {
    let rules = application_rules().ok_or(Rejection::AccessDenied)?;
    let address = context.address;
    match rules.admit(&context.view(), application, session, address)? {
        ControlFlow::Continue(login) => Ok(Box::new(login)),
        ControlFlow::Break(AccessStep::Denied(_)) => {
            rules.record_denial(context, application, session, address)?;
            Err(ApplyError::FailedAttempt(Rejection::AccessDenied))
        }
        ControlFlow::Break(_) => Err(Rejection::AccessDenied.into()),
    }
}

/// Rejects a new session if its application has stopped admitting the login since the code. The code is then used up.
fn require_admission(
    context: &mut ApplyContext<'_, '_>,
    session: &Session,
) -> Result<(), ApplyError> {
    let Some(login) = session.admitted_login() else { return Ok(()) };
    let rules = application_rules().ok_or(Rejection::AccessDenied)?;
    let view = context.view();
    let application = login.application.id;
    let address = login.address;
    if rules.admit(&view, application, session, address)?.is_continue()
        && !session.is_denied(&view, None)?
    {
        return Ok(());
    }
    rules.record_denial(context, application, session, address)?;
    Err(ApplyError::FailedAttempt(Rejection::AccessDenied))
}

impl SessionTransfer {
    /// Starts the session of the application. It inherits the login of the browser, with its restriction and timeouts.
    pub(crate) fn complete(
        self,
        context: &mut ApplyContext<'_, '_>,
        new: &NewSession,
    ) -> Result<StartedSession, ApplyError> {
        // The code of an application must not yield a cookie.
        if new.browser.is_some() {
            return Err(Rejection::InvalidToken.into());
        }
        let Some(mut parent) = context.get::<Session>((self.user, self.session))? else {
            return Err(context.view().rejection_of_ended(self.session)?.into());
        };
        let mut user = context.get::<User>(self.user)?.ok_or(Rejection::InvalidToken)?;
        context.act_in(&parent);
        let now = context.now;
        let mut session = Session {
            id: new.session,
            holder: Holder::Application { browser: parent.id, login: self.login },
            created: now,
            expires: now.after_ms(new.ttl_ms).min(parent.expires),
            token: new.token,
            rotation: None,
            methods: self.methods,
            connection: self.connection,
            authenticated: self.authenticated,
            auth_time: self.auth_time,
            stepped_up: None,
            factor: self.factor,
            timed_out: self.timed_out,
            organization: match self.organization {
                OrganizationChoice::Inherited => parent.organization,
                OrganizationChoice::Personal => None,
                OrganizationChoice::Selected(id) => Some(id),
            },
            is_personal: self.organization == OrganizationChoice::Personal,
            ..parent.clone()
        };
        require_admission(context, &session)?;
        session.require_renewable(&context.view(), now)?;
        start::admit(context, &mut user, &session, new.max)?;
        let siblings = parent.applications(&context.view())?;
        if let Holder::Browser(browser) = &mut parent.holder {
            browser.applications = siblings.iter().chain([&session]).map(|one| one.id).collect();
        }
        parent.save(context)?;
        session.renew(context, None)?;
        user.profile.last_active = now;
        user.save(context)?;
        let claims = session.claims(context, &new.access)?;
        let device = session.device;
        // A copied cookie must not yield device tokens.
        Ok(StartedSession {
            profile: user.profile,
            device,
            has_device_token: false,
            claims,
            password_removed: false,
        })
    }
}
