//! Synchronization. `apply` starts a run, and an actor at the shard's leader does its work.

mod actors;
mod scan;
mod work;

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_base::ids::LdapConnectionId;
use janua_ldap_state::LdapConnection;
use janua_ldap_state::runs::{Run, StartRun};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};

pub(crate) use self::actors::{Dispatcher, Runners};
use crate::Ldap;

impl Ldap<'_> {
    /// Starts a run.
    pub async fn start_run(self, context: &Context, start: StartRun) -> Result<Run, RequestError> {
        self.tenant.propose(context, start).await
    }

    /// Lists the runs of a connection, newest first.
    pub async fn runs(
        self,
        id: LdapConnectionId,
        request: &PageRequest,
    ) -> Result<Page<Run>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        view.get::<LdapConnection>(id)?.ok_or(Rejection::NotFound)?;
        Ok(Page::of(view.list::<Run>(id)?.into_iter().rev(), request, |run| u64::MAX - run.number))
    }
}
