//! Previews of changes, for their confirmations. They change nothing.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::TenantRef;
use janua_state::composition::previews::Preview;
use janua_state::frame::command::{ApplyError, Command};
use janua_state::frame::context::ApplyContext;
pub use janua_state::identity::previews::{Consequences, RoleChange};
use janua_state::identity::users::DeleteOwnAccount;

type Change = Box<dyn FnOnce(&mut ApplyContext<'_, '_>) -> Result<(), ApplyError> + Send>;

/// The previews of a tenant's changes.
#[derive(Clone, Copy)]
pub struct Previews<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Previews<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Returns the things that would end with a command. `context` is the one with which it would be proposed.
    ///
    /// # Errors
    ///
    /// The rejections of the command.
    pub async fn run<C: Command + Send + 'static>(
        self,
        context: &Context,
        command: C,
    ) -> Result<Consequences, RequestError> {
        self.run_change(context, Box::new(|draft| command.apply(draft).map(drop))).await
    }

    /// Returns the things that would end with the caller's account. It needs no password and no factor.
    pub async fn delete_own_account(
        self,
        context: &Context,
        caller: &SessionCaller,
    ) -> Result<Consequences, RequestError> {
        self.run_change(&context.by(caller), Box::new(DeleteOwnAccount::preview)).await
    }

    async fn run_change(
        self,
        context: &Context,
        change: Change,
    ) -> Result<Consequences, RequestError> {
        let node = self.tenant.node();
        let preview = Preview {
            authorization: context.authorization.clone(),
            now: node.clock.now(),
            address: context.ip,
            default_self_service: node.default_self_service(),
        };
        let payer = self.tenant.payer(context.authorization.organization);
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        self.tenant.scan(payer, move || Ok(preview.run(&tenant.view(&records), change)?)).await
    }
}
