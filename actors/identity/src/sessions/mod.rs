//! Sessions of users: lists, logout, revocation and transfer to an application.

pub mod impersonation;

use std::net::IpAddr;
use std::ops::ControlFlow;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_actors::session::SessionCookie;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{DeviceId, SessionId, UserId};
use janua_base::pkce::Challenge;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::applications::{AccessStep, ApplicationId};
use janua_state::identity::callbacks::application_rules;
use janua_state::identity::device_tokens::RemoveDevice;
use janua_state::identity::sessions::{
    LogOut, OrganizationChoice, Revoke, RevokeOthers, Session, Transfer,
};

/// A user, their session, and the hash of the cookie that the request has presented or obtained.
pub type BrowserSession = (UserId, SessionId, Option<SecretHash>);

/// Result of a request that ends the other sessions of its user.
#[derive(Debug, Clone)]
pub struct RevokedSessions {
    pub count: u32,
    /// The new cookie, if the request has come with the former one.
    pub cookie: Option<SessionCookie>,
}

/// A device with a token.
#[derive(Debug, Clone)]
pub struct KnownDevice {
    pub id: DeviceId,
    pub user_agent: Option<String>,
    pub last_login: Timestamp,
    /// The time until which it replaces the second factor.
    pub remembered_until: Option<Timestamp>,
    /// True if the caller's login has issued its token.
    pub is_current: bool,
}

/// The sessions of a tenant's users.
#[derive(Clone, Copy)]
pub struct Sessions<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Sessions<'a> {
    /// Creates the handle.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Ends the session of a refresh token.
    ///
    /// # Errors
    /// - `InvalidToken` for a malformed or forged token. The session that it names continues.
    /// - `TokenUsed` as for a refresh. Its session ends, but the other sessions of its browser continue.
    /// - `SessionExpired` or `SessionRevoked` if the session has ended before.
    pub async fn log_out(self, context: &Context, token: &Secret) -> Result<(), RequestError> {
        let token = self.tenant.refresh_token(token)?.presented();
        let logged_out = self.tenant.propose_with(context, async {
            let found = self.tenant.view(&self.tenant.read().await?).session_of_token(&token);
            // A forged token causes no log entry: beside a secret key, each one has its own rate limit.
            if let Err(ApplyError::Rejected(Rejection::InvalidToken)) = found {
                return Err(Rejection::InvalidToken.into());
            }
            Ok(PreparedCommand::new(&LogOut { token: Some(token) })?.sent_by(token.user))
        });
        logged_out.await.map(drop)
    }

    /// Ends the session of the caller.
    pub async fn log_out_caller(
        self,
        context: &Context,
        caller: &SessionCaller,
    ) -> Result<(), RequestError> {
        self.tenant.propose(&context.by(caller), LogOut { token: None }).await
    }

    /// Lists the active sessions of a user, oldest first.
    pub async fn list(
        self,
        user: UserId,
        request: &PageRequest,
    ) -> Result<Page<Session>, RequestError> {
        let records = self.tenant.read().await?;
        let now = self.tenant.node().clock.now();
        let is_active = |session: &Session| ControlFlow::Continue(session.expires > now);
        Ok(self.tenant.view(&records).page(user, request, is_active)?)
    }

    /// Lists the caller's devices, the most recent one first.
    pub async fn devices(self, caller: &SessionCaller) -> Result<Vec<KnownDevice>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let policy = view.login_policy()?;
        let now = self.tenant.node().clock.now();
        let tokens = view.device_tokens(caller.user())?;
        let devices = tokens.into_iter().rev().map(|token| KnownDevice {
            id: token.device,
            remembered_until: token.remembered_until(&policy, now),
            // A session does not store its device token, but one login writes both with the same time.
            is_current: token.issued == caller.active.session.authenticated,
            last_login: token.issued,
            user_agent: token.user_agent,
        });
        Ok(devices.collect())
    }

    /// Ends the token of one of the caller's devices.
    pub async fn remove_device(
        self,
        context: &Context,
        caller: &SessionCaller,
        device: DeviceId,
    ) -> Result<(), RequestError> {
        self.tenant.propose(&context.by(caller), RemoveDevice { device }).await
    }

    /// Ends one of the caller's sessions.
    pub async fn revoke(
        self,
        context: &Context,
        caller: &SessionCaller,
        session: SessionId,
    ) -> Result<(), RequestError> {
        self.tenant.propose(&context.by(caller), Revoke { session }).await
    }

    /// Ends all the caller's sessions but this one, and replaces the cookie of its browser.
    pub async fn revoke_others(
        self,
        context: &Context,
        caller: &SessionCaller,
    ) -> Result<RevokedSessions, RequestError> {
        let (new, cookie) = self.tenant.new_cookie(caller).await?;
        let count = self.tenant.propose(&context.by(caller), RevokeOthers { cookie: new }).await?;
        Ok(RevokedSessions { count, cookie })
    }

    /// Returns the first condition of an application that a browser's session does not meet.
    pub async fn access_step(
        self,
        (user, session): (UserId, SessionId),
        application: ApplicationId,
        address: IpAddr,
    ) -> Result<Option<AccessStep>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let session = view.get::<Session>((user, session))?.ok_or(Rejection::SessionRevoked)?;
        let rules = application_rules().ok_or(Rejection::AccessDenied)?;
        Ok(rules.admit(&view, application, &session, Some(address))?.break_value())
    }

    /// True if an application has a session that belongs to the browser's. `None` stands for those without a client.
    pub async fn has_entered(
        self,
        browser: &SessionCaller,
        application: Option<ApplicationId>,
    ) -> Result<bool, RequestError> {
        let records = self.tenant.read().await?;
        let sessions = browser.active.session.applications(&self.tenant.view(&records))?;
        Ok(sessions
            .iter()
            .any(|it| it.admitted_login().map(|login| login.application.id) == application))
    }

    /// Issues a code with which an application obtains a session that belongs to the browser's. With a challenge, only
    /// the client with the verifier can redeem the code. The code is random, unless that of a ticket is given.
    ///
    /// # Errors
    ///
    /// `AccessDenied` if `application` does not admit the login, and `AlreadyExists` if `code` was issued before.
    pub async fn issue_transfer_code(
        self,
        context: &Context,
        (user, session, cookie): BrowserSession,
        challenge: Option<Challenge>,
        organization: OrganizationChoice,
        application: Option<ApplicationId>,
        code: Option<Secret>,
    ) -> Result<Secret, RequestError> {
        let code = code.unwrap_or_else(|| self.tenant.new_secret(Purpose::Code));
        let context = context.for_step().in_session(user, session).with_cookie(cookie);
        self.tenant
            .propose(&context, Transfer { code: code.hash(), challenge, organization, application })
            .await?;
        Ok(code)
    }
}
