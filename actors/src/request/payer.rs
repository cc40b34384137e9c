//! The payer of the current request: the party whose limits and budgets it counts against.
//!
//! Invariant: the sender of a request pays for its work, not the organization or client that the request
//! names. Otherwise anyone could use up an organization's limits by naming it. The pipeline stores the payer
//! in the task, so that no use case can choose another one.

use std::cell::Cell;

use janua_base::ids::{OrganizationId, SessionId, TenantNumber, UserId};
use janua_base::payer::{Party, Payer};
use janua_base::space::SpaceState;
use janua_base::task::{self, Task};
use janua_services::trace::{self, TraceContext};
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::view::View;
use janua_state::identity::organizations::access;
use janua_state::identity::sessions::Session;

use crate::request::context::Context;
use crate::request::run::Run;
use crate::runtime::LocalNode;
use crate::tenant::TenantRef;

tokio::task_local! {
    /// The party and its parent. The tenant may follow later, from a secret in the request.
    static CURRENT: Cell<(Party, Option<Party>)>;
}

/// The party of the request that this task processes, with its parent. A background job belongs to the backend.
pub(crate) fn current() -> (Party, Option<Party>) {
    CURRENT.try_with(Cell::get).unwrap_or((Party::Backend, None))
}

/// Runs `work` for a party and its parent.
pub fn scope<F: Future>(
    party: Party,
    parent: Option<Party>,
    work: F,
) -> impl Future<Output = F::Output> {
    CURRENT.scope(Cell::new((party, parent)), work)
}

/// Makes the backend pay for the rest of the request, after a handler has authenticated one of the tenant's own servers.
pub fn pass_to_backend() {
    let _ = CURRENT.try_with(|current| current.set((Party::Backend, None)));
}

/// Starts a task that outlives its request, and still belongs to its payer and its run.
pub fn spawn<T: Send + 'static>(
    name: &'static str,
    work: impl Future<Output = T> + Send + 'static,
) -> Task<T> {
    let (party, parent) = current();
    let work = trace::scope(TraceContext::current(), scope(party, parent, Run::inherit(work)));
    task::named(name).spawn(work).continue_on_drop()
}

impl LocalNode {
    /// The current payer. For work of the backend in an organization, it is that organization.
    pub fn payer(&self, tenant: TenantNumber, organization: Option<OrganizationId>) -> Payer {
        match (current(), organization) {
            ((Party::Organization(id), _), _) | ((Party::Backend, _), Some(id)) => {
                self.payer_of(tenant, id)
            }
            ((party, parent), _) => Payer { parent, ..Payer::new(tenant, party) },
        }
    }

    /// The payer for an organization, by this node's replica. An outdated creator only affects the order of jobs.
    pub(crate) fn payer_of(&self, tenant: TenantNumber, id: OrganizationId) -> Payer {
        let records = self.shards.of(tenant).follow().ok();
        let found = records.and_then(|records| View::new(&records, tenant).payer_of(id).ok());
        found.unwrap_or(Payer::of_organization(tenant, None, id))
    }

    /// The payer of a command. Hosted pages authenticate their user only in the handler.
    pub(crate) fn payer_of_command(
        &self,
        tenant: TenantNumber,
        authorization: &Authorization,
    ) -> Payer {
        match authorization.principal {
            Principal::User { user, session } => {
                self.payer_of_session(tenant, user, session).unwrap_or(Payer::of_user(tenant, user))
            }
            _ => self.payer(tenant, authorization.organization),
        }
    }

    /// Returns the payer for the commands of a session.
    ///
    /// Invariant: an impersonation is charged to the backend, and a session that is restricted to an
    /// organization has a budget under that organization. Otherwise a support agent, or an organization that
    /// signs in a guest, could use up the user's own budget and block their changes.
    fn payer_of_session(&self, tenant: TenantNumber, user: UserId, id: SessionId) -> Option<Payer> {
        let records = self.shards.of(tenant).follow().ok()?;
        let view = View::new(&records, tenant);
        let session = view.get::<Session>((user, id)).ok()??;
        if session.is_impersonated() {
            return Some(Payer::of_backend(tenant));
        }
        let network = match current() {
            (network @ Party::Network(_), _) | (Party::User(_), Some(network)) => Some(network),
            _ => None,
        };
        let restriction = access::restriction(&view, user, session.connection).ok()?;
        Some(Payer {
            parent: restriction.map(Party::Organization).or(network),
            ..Payer::of_user(tenant, user)
        })
    }
}

impl TenantRef {
    /// The payer of a request's command. In the state `full` the backend pays for its visitors, whom it could invent.
    pub(crate) fn payer_of_request(
        &self,
        context: &Context,
        authorization: &Authorization,
    ) -> Payer {
        let node = &self.0.node;
        let tenant = self.number();
        if context.is_from_server
            && authorization.principal == Principal::Anonymous
            && node.space_of(tenant) == SpaceState::Full
        {
            return Payer::of_backend(tenant);
        }
        node.payer_of_command(tenant, authorization)
    }

    /// The current payer. For work of the backend in an organization, it is that organization.
    pub fn payer(&self, organization: Option<OrganizationId>) -> Payer {
        self.0.node.payer(self.number(), organization)
    }
}
