//! Sessions of administrators.
//!
//! Invariant: each request reads the session and the grants from the leader of shard 0. No node therefore accepts a
//! session or a role after its revocation has returned.
//!
//! Decision: the node reads them remotely and keeps the request, which may need the leader of another shard. A streamed
//! body can be forwarded only once.

use std::sync::Arc;

use janua_actors::context::Context;
use janua_actors::error::RequestError;
use janua_actors::runtime::{LocalNode, Runtime, SessionCaller};
use janua_actors::session::{Usage, parse_cookie};
use janua_base::ids::{CredentialId, SessionId, TenantNumber, UserId};
use janua_base::rate::Rate;
use janua_base::secret::Secret;
use janua_console_state::{Administrator, ExpireSession};
use janua_state::features::passkeys;
use janua_state::frame::administrator::{AdministratorId, Role};
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::PageRequest;
use janua_state::identity::sessions::{PresentedCookie, Session};
use janua_state::identity::users::{Activity, RecordActivity};

use super::Console;

const CONSOLE: TenantNumber = TenantNumber::CLUSTER;

/// Maximum number of times that the activity of a session is written within one idle timeout.
const WRITES_PER_TIMEOUT: u32 = 120;

/// An administrator and their session, as of the current request.
#[derive(Debug, Clone)]
pub struct AdministratorCaller {
    pub account: Administrator,
    pub session: SessionId,
    /// True if the login permits sensitive changes.
    pub has_recent_login: bool,
    /// Rate limit of the session.
    pub rate: Rate,
}

impl Runtime {
    /// Authenticates an administrator by the cookie, on any node.
    pub async fn authenticate_administrator(
        &self,
        cookie: &Secret,
        usage: Usage,
    ) -> Result<AdministratorCaller, RequestError> {
        let node = self.node();
        let PresentedCookie { user, session: id, hash } =
            parse_cookie(CONSOLE, cookie).ok_or(Rejection::InvalidToken)?;
        let found = node.get_anywhere::<Session>(CONSOLE, (user, id)).await?;
        let found = found.filter(|found| found.cookie() == Some(hash));
        let session = found.ok_or(Rejection::InvalidToken)?;
        let account = node.administrator_of(&session).await?;
        let (options, now) = (&node.console, node.clock.now());
        if usage == Usage::Activity
            && now.since(session.last_active) >= options.idle_timeout / WRITES_PER_TIMEOUT
        {
            let activity = vec![Activity { user, session: id, seen: now }];
            node.propose_anywhere(CONSOLE, &Context::system(), &RecordActivity { activity })
                .await?;
        }
        let has_recent_login = now.distance(session.authenticated) < options.fresh_for;
        Ok(AdministratorCaller { account, session: id, has_recent_login, rate: options.rate })
    }
}

impl LocalNode {
    /// Rejects an administrator whose session or role in a tenant has ended, for a read that continues after its request.
    pub(crate) async fn verify_administrator(
        self: &Arc<Self>,
        principal: Principal,
        tenant: TenantNumber,
    ) -> Result<(), RequestError> {
        let Principal::Administrator { id, session, .. } = principal else { return Ok(()) };
        let session = self.get_anywhere::<Session>(CONSOLE, (id.user(), session)).await?;
        let account = self.administrator_of(&session.ok_or(Rejection::SessionRevoked)?).await?;
        // Every role may read.
        account.roles().in_tenant(tenant).ok_or(Rejection::NotFound)?;
        Ok(())
    }

    /// Rejects a write of an administrator who has lost the role while the body of the request arrived.
    pub(crate) async fn require_role(
        self: &Arc<Self>,
        id: AdministratorId,
        role: Role,
        tenant: TenantNumber,
    ) -> Result<(), RequestError> {
        // The commands of the console read the role themselves.
        if tenant != CONSOLE {
            let account = self.get_anywhere::<Administrator>(CONSOLE, id).await?;
            if account.and_then(|account| account.roles().in_tenant(tenant)) < Some(role) {
                return Err(Rejection::InsufficientPermissions.into());
            }
        }
        Ok(())
    }

    /// Reads the administrator of a session that is valid now.
    async fn administrator_of(
        self: &Arc<Self>,
        session: &Session,
    ) -> Result<Administrator, RequestError> {
        let expire = self.expiry(session.user, session.id);
        if expire.is_due(session, self.clock.now())
            && self.propose_anywhere(CONSOLE, &Context::system(), &expire).await?
        {
            return Err(Rejection::SessionExpired.into());
        }
        let found = self.get_anywhere::<Administrator>(CONSOLE, session.user.into()).await?;
        Ok(found.ok_or(Rejection::SessionRevoked)?)
    }

    fn expiry(&self, user: UserId, session: SessionId) -> ExpireSession {
        ExpireSession { user, session, idle_timeout: self.console.idle_timeout }
    }
}

impl Console {
    /// Returns an administrator as a user of the tenant, for the own passkeys and sessions.
    pub async fn user(&self, caller: &AdministratorCaller) -> Result<SessionCaller, RequestError> {
        let active = self.0.check(caller.account.id.user(), caller.session, Usage::Passive).await?;
        Ok(SessionCaller { tenant: self.0.clone(), active, token_expires: None })
    }

    /// Lists the sessions of the caller, oldest first.
    pub async fn sessions(
        &self,
        caller: &AdministratorCaller,
    ) -> Result<Vec<Session>, RequestError> {
        let (node, user) = (self.0.node(), caller.account.id.user());
        let mut sessions = self.0.sessions(user, &PageRequest::all()).await?.items;
        sessions.retain(|one| !node.expiry(user, one.id).is_due(one, node.clock.now()));
        Ok(sessions)
    }

    /// Removes a passkey of the caller, unless it is the last login method.
    pub async fn remove_passkey(
        &self,
        context: &Context,
        caller: &AdministratorCaller,
        id: CredentialId,
    ) -> Result<(), RequestError> {
        let context = context.in_session(caller.account.id.user(), caller.session);
        self.0.propose(&context, passkeys::Remove { id }).await
    }
}
