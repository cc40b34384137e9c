//! Sessions of administrators.
//!
//! Invariant: each request reads the session and the grants from the leader of shard 0. A lagging replica
//! could still accept an administrator whose session or role has just been revoked.
//!
//! Decision: the node fetches these records instead of forwarding the request to shard 0. The request may
//! still have to go to the leader of its tenant's shard, and a streamed body can be forwarded only once.

use janua_identity::sessions::Sessions;
use std::sync::Arc;

use futures::future::BoxFuture;
use janua_actors::error::RequestError;
use janua_actors::request::administrators::{AdministratorCaller, Administrators};
use janua_actors::request::context::Context;
use janua_actors::runtime::{LocalNode, SessionCaller};
use janua_actors::session::{Usage, parse_cookie};
use janua_actors::settings::{Registration, Settings};
use janua_actors::tenant::TenantRef;
use janua_base::ids::{CredentialId, SessionId, TenantNumber, UserId};
use janua_base::secret::Secret;
use janua_console_state::{Account, Administrator, ExpireSession};
use janua_state::features::passkeys;
use janua_state::frame::administrator::{AdministratorId, Grant, Role};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::PageRequest;
use janua_state::frame::view::View;
use janua_state::identity::sessions::{PresentedCookie, Session};
use janua_state::identity::users::{Activity, RecordActivity};

use super::{Console, ConsoleOptions};

const CONSOLE: TenantNumber = TenantNumber::CLUSTER;

/// Maximum number of times that the activity of a session is written within one idle timeout.
const WRITES_PER_TIMEOUT: u32 = 120;

impl Administrators for ConsoleOptions {
    fn authenticate<'a>(
        &'a self,
        node: &'a Arc<LocalNode>,
        cookie: &'a Secret,
        usage: Usage,
    ) -> BoxFuture<'a, Result<AdministratorCaller, RequestError>> {
        Box::pin(async move {
            let PresentedCookie { user, session: id, hash } =
                parse_cookie(CONSOLE, cookie).ok_or(Rejection::InvalidToken)?;
            let found = node.get_anywhere::<Session>(CONSOLE, (user, id)).await?;
            let found = found.filter(|found| found.cookie() == Some(hash));
            let session = found.ok_or(Rejection::InvalidToken)?;
            let account = self.administrator_of(node, &session).await?;
            let now = node.clock.now();
            if usage == Usage::Activity
                && now.since(session.last_active) >= self.idle_timeout / WRITES_PER_TIMEOUT
            {
                let activity = vec![Activity { user, session: id, seen: now }];
                node.propose_to(CONSOLE, &Context::system(), &RecordActivity { activity }).await?;
            }
            let has_recent_login = now.distance(session.authenticated) < self.fresh_for;
            Ok(AdministratorCaller {
                id: account.id,
                grants: account.grants,
                session: id,
                cookie: hash,
                has_recent_login,
                rate: self.rate,
            })
        })
    }

    fn has_session_in_replica(&self, node: &LocalNode, cookie: &Secret) -> bool {
        let Some(PresentedCookie { user, session: id, hash }) = parse_cookie(CONSOLE, cookie)
        else {
            return false;
        };
        let Ok(records) = node.shards.of(CONSOLE).follow() else { return false };
        let found = View::new(&records, CONSOLE).get::<Session>((user, id));
        found.ok().flatten().is_some_and(|session| {
            session.cookie() == Some(hash)
                && !self.expiry(user, id).is_due(&session, node.clock.now())
        })
    }

    fn grants_of_session<'a>(
        &'a self,
        node: &'a Arc<LocalNode>,
        id: AdministratorId,
        session: SessionId,
    ) -> BoxFuture<'a, Result<Vec<Grant>, RequestError>> {
        Box::pin(async move {
            let session = node.get_anywhere::<Session>(CONSOLE, (id.user(), session)).await?;
            let session = session.ok_or(Rejection::SessionRevoked)?;
            Ok(self.administrator_of(node, &session).await?.grants)
        })
    }

    fn grants<'a>(
        &'a self,
        node: &'a Arc<LocalNode>,
        id: AdministratorId,
    ) -> BoxFuture<'a, Result<Vec<Grant>, RequestError>> {
        Box::pin(async move {
            let account = node.get_anywhere::<Administrator>(CONSOLE, id).await?;
            Ok(account.map(|account| account.grants).unwrap_or_default())
        })
    }

    fn contacts(&self, tenant: &TenantRef) -> Result<Vec<String>, RequestError> {
        const MAX_CONTACTS: usize = 50;
        let records = tenant.node().shards.of(CONSOLE).follow()?;
        let view = View::new(&records, CONSOLE);
        let role = |one: &Administrator| one.roles().in_tenant(tenant.number());
        let mut all = view.list::<Administrator>(())?;
        let has_admin = all.iter().any(|one| one.is_active && role(one) == Some(Role::Admin));
        all.retain(|one| {
            role(one) == Some(Role::Admin) || (!has_admin && one.roles().is_operator())
        });
        all.iter().take(MAX_CONTACTS).map(|one| Ok(Account::read(&view, one.id)?.email)).collect()
    }

    fn link(&self, tenant: &TenantRef, page: &str) -> String {
        // The URLs of the cluster's pages name a tenant too.
        let id = if tenant.number() == CONSOLE { "default" } else { tenant.id().as_str() };
        format!("{}/console/#/{id}/{page}", self.base_url)
    }

    fn tenant_settings(&self, defaults: &Settings) -> Settings {
        let mut settings = defaults.clone();
        settings.registration = Registration::Closed;
        settings.tokens.session_ttl = self.session_ttl.as_secs();
        settings.webauthn = self.webauthn.clone();
        settings
    }
}

impl ConsoleOptions {
    /// Reads the administrator of a session that is valid now.
    async fn administrator_of(
        &self,
        node: &Arc<LocalNode>,
        session: &Session,
    ) -> Result<Administrator, RequestError> {
        let expire = self.expiry(session.user, session.id);
        if expire.is_due(session, node.clock.now())
            && node.propose_to(CONSOLE, &Context::system(), &expire).await?
        {
            return Err(Rejection::SessionExpired.into());
        }
        let found = node.get_anywhere::<Administrator>(CONSOLE, session.user.into()).await?;
        Ok(found.ok_or(Rejection::SessionRevoked)?)
    }

    fn expiry(&self, user: UserId, session: SessionId) -> ExpireSession {
        ExpireSession { user, session, idle_timeout: self.idle_timeout }
    }
}

impl Console {
    /// Returns an administrator as a user of the tenant, for the own passkeys and sessions.
    pub async fn user(&self, caller: &AdministratorCaller) -> Result<SessionCaller, RequestError> {
        let active = self.tenant.check(caller.id.user(), caller.session, Usage::Passive).await?;
        if active.session.cookie() != Some(caller.cookie) {
            return Err(Rejection::SessionRevoked.into());
        }
        Ok(SessionCaller { tenant: self.tenant.clone(), active, token_expires: None })
    }

    /// Lists the sessions of the caller, oldest first.
    pub async fn sessions(
        &self,
        caller: &AdministratorCaller,
    ) -> Result<Vec<Session>, RequestError> {
        let node = self.tenant.node();
        let user = caller.id.user();
        let mut sessions = Sessions::of(&self.tenant).list(user, &PageRequest::all()).await?.items;
        let options = node.extension::<ConsoleOptions>()?;
        sessions.retain(|one| !options.expiry(user, one.id).is_due(one, node.clock.now()));
        Ok(sessions)
    }

    /// Removes a passkey of the caller, unless it is the last login method.
    pub async fn remove_passkey(
        &self,
        context: &Context,
        caller: &AdministratorCaller,
        id: CredentialId,
    ) -> Result<(), RequestError> {
        let context =
            context.in_session(caller.id.user(), caller.session).with_cookie(Some(caller.cookie));
        match self.tenant.propose(&context, passkeys::Remove { id }).await {
            // An administrator has no step-up, and presents the factor by a confirmation.
            Err(RequestError::Rejected(Rejection::StepUpRequired, _)) => {
                Err(Rejection::ReauthenticationRequired.into())
            }
            removed => removed,
        }
    }
}
