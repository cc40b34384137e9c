//! The access rules of clients, for servers and for the pages of users.

use std::ops::ControlFlow;

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_base::ids::UserId;
use janua_base::payer::Payer;
use janua_openid_state::{AccessReason, Client, ClientId, Grant, RecordDenial};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::applications::ApplicationBlocker;
use janua_state::identity::users::User;

use crate::Provider;

impl Provider {
    /// Returns the reason for which a client admits or refuses a user, whatever the login.
    pub async fn check_access(
        &self,
        client: ClientId,
        user: UserId,
    ) -> Result<AccessReason, RequestError> {
        let diagnosis = self.read(|view| {
            let found = view.get::<Client>(client)?.zip(view.get::<User>(user)?);
            found.map(|(client, user)| client.diagnose(view, &user, None)).transpose()
        });
        Ok(diagnosis.await?.ok_or(Rejection::NotFound)?.reason())
    }

    /// Lists the stored clients, oldest first, each with the rules by which it refuses a user.
    pub async fn applications_of(
        &self,
        user: UserId,
        request: &PageRequest,
    ) -> Result<Page<(Client, Vec<ApplicationBlocker>)>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let user = view.get::<User>(user)?.ok_or(Rejection::NotFound)?;
        let page = view.page((), request, |_: &Client| ControlFlow::Continue(true))?;
        page.try_filter_map(|client| {
            let blockers = client.diagnose(&view, &user, None)?.blockers();
            Ok(Some((client, blockers)))
        })
    }

    /// Lists the name and the `homeUrl`, or else `startUrl`, of each client that admits the current user.
    pub async fn homes(
        &self,
        caller: &SessionCaller,
    ) -> Result<Vec<(String, String)>, RequestError> {
        let provider = self.clone();
        let user = caller.active.user.clone();
        let records = self.tenant.read().await?;
        let list = move || {
            let view = provider.tenant.view(&records);
            Ok(Client::homes_of(&view, &user, |client| provider.saml_start_url(client))?)
        };
        self.tenant.scan(Payer::of_user(self.tenant.number(), caller.user()), list).await
    }

    /// True if a user has a grant, or if [`Self::homes`] lists a client for anybody.
    ///
    /// Decision: it evaluates no access rule. Each account page calls it, and a tenant can have 1,000 such clients.
    pub async fn has_applications_for(&self, user: UserId) -> Result<bool, RequestError> {
        self.read(|view| Ok(Client::has_homes(view)? || !view.first::<Grant>(user, 1)?.is_empty()))
            .await
    }

    /// Records that a client refuses a browser. Beyond the user's budget, the denial has no event.
    pub async fn record_denial(
        &self,
        context: &Context,
        caller: &SessionCaller,
        client: ClientId,
    ) -> Result<(), RequestError> {
        let context = context.for_step().by(caller);
        match self.tenant.propose(&context, RecordDenial { client, address: context.ip }).await {
            Err(RequestError::Rejected(..)) => Ok(()),
            recorded => recorded,
        }
    }
}
