//! Administrators: their accounts, setup links and sessions. They are the users of the tenant `console`.

mod confirmation;
mod invitations;
mod links;
mod role_losses;
mod sessions;

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use janua_actors::error::RequestError;
use janua_actors::extension::{Extension, ExtensionFactory};
use janua_actors::request::administrators::Administrators;
use janua_actors::request::context::Context;
use janua_actors::runtime::{LocalNode, Runtime};
use janua_actors::settings::{Settings, Webauthn};
use janua_actors::tenant::TenantRef;
use janua_base::email::EmailAddress;
use janua_base::ids::TenantNumber;
use janua_base::rate::Rate;
use janua_console_state::{Account, Administrator, Manager, Remove, Update};
use janua_state::frame::administrator::AdministratorId;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::authorship::RemainingAccess;

pub use self::confirmation::Confirmation;
pub use self::invitations::Invitation;
pub use self::links::{Applicant, PendingSetup, SetupLink, SetupTarget, issue_first_link};

/// Configuration of the console.
#[derive(Debug, Clone)]
pub struct ConsoleOptions {
    /// Base URL of setup links, without a slash at the end.
    pub base_url: String,
    /// The relying party at that URL.
    pub webauthn: Webauthn,
    pub session_ttl: Duration,
    /// Time without activity after which a session ends.
    pub idle_timeout: Duration,
    /// Time after a login or confirmation in which a session may do more than read.
    pub fresh_for: Duration,
    /// Rate limit of one session.
    pub rate: Rate,
}

impl Default for ConsoleOptions {
    fn default() -> Self {
        Self {
            base_url: "http://localhost:3000".into(),
            webauthn: Settings::default().webauthn,
            session_ttl: Duration::from_secs(12 * 3600),
            idle_timeout: Duration::from_secs(3600),
            fresh_for: Duration::from_secs(2 * 3600),
            rate: Rate::new(20_000, Duration::from_secs(3600)),
        }
    }
}

impl Extension for ConsoleOptions {
    fn name(&self) -> &'static str {
        "console"
    }

    fn administrators(&self) -> Option<&dyn Administrators> {
        Some(self)
    }

    fn maintain<'a>(&'a self, node: &'a Arc<LocalNode>) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            if node.shards.of(TenantNumber::CLUSTER).is_leader()
                && let Err(error) = role_losses::complete(node).await
            {
                tracing::warn!(%error, "invitations and setup links of a former administrator may remain");
            }
        })
    }
}

/// Returns the extension, for the options of the runtime.
pub fn extension(options: ConsoleOptions) -> ExtensionFactory {
    Box::new(|_| Ok(Arc::new(options)))
}

/// Handle of the tenant `console`, on the leader of shard 0.
pub struct Console {
    tenant: TenantRef,
}

impl Console {
    /// Returns the handle. Fails on a node that does not lead shard 0.
    pub async fn of(runtime: &Runtime) -> Result<Self, RequestError> {
        Ok(Self { tenant: runtime.cluster_tenant().await? })
    }

    /// The tenant, for logins, sessions and the audit log.
    pub fn tenant(&self) -> &TenantRef {
        &self.tenant
    }

    /// Reads an account with all its grants.
    pub async fn account(&self, id: AdministratorId) -> Result<Account, RequestError> {
        let records = self.tenant.read().await?;
        Ok(Account::read(&self.tenant.view(&records), id)?)
    }

    /// Lists the administrators whom the principal manages, oldest first.
    pub async fn accounts(
        &self,
        context: &Context,
        email: Option<EmailAddress>,
        request: PageRequest,
    ) -> Result<Page<Account>, RequestError> {
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        let principal = context.authorization.principal;
        let read = move || {
            let view = tenant.view(&records);
            let manager = Manager::of(&view, principal)?;
            let page = match email {
                Some(email) => {
                    let user = view.user_by_email(email.as_str())?;
                    let found = user.map(|user| Administrator::read(&view, user.profile.id.into()));
                    let found = found.transpose()?.flatten().filter(|one| manager.sees(one));
                    Page::of(found, &request, |one| one.id)
                }
                None => view.page((), &request, |one: &Administrator| {
                    ControlFlow::Continue(manager.sees(one))
                })?,
            };
            Ok(page.try_filter_map(|one| manager.account(&view, one.id).map(Some))?)
        };
        self.tenant.scan(self.tenant.payer(None), read).await
    }

    /// Reads an account with the grants that the principal manages.
    pub async fn managed_account(
        &self,
        context: &Context,
        id: AdministratorId,
    ) -> Result<Account, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let manager = Manager::of(&view, context.authorization.principal)?;
        manager.find(&view, id)?;
        Ok(manager.account(&view, id)?)
    }

    /// Changes the name or the grants of an administrator.
    pub async fn update(&self, context: &Context, update: Update) -> Result<Account, RequestError> {
        let account = self.tenant.propose(context, update).await?;
        self.apply_role_losses(context, account.id).await?;
        Ok(account)
    }

    /// Removes the grants that the principal manages, and the account if no other remains. Returns the keys and tokens
    /// that the administrator may still use.
    pub async fn remove(
        &self,
        context: &Context,
        id: AdministratorId,
    ) -> Result<BTreeSet<RemainingAccess>, RequestError> {
        self.tenant.propose(context, Remove { id }).await?;
        self.apply_role_losses(context, id).await
    }
}
