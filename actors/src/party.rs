//! Parties in the fair pools (`janua_services::fair`).
//!
//! Invariant: the sender of a request pays for its work, not the organization or client that the request names. The
//! sender is stored in the task's context, so that no use case can choose another party.

use janua_base::ids::{OrganizationId, TenantNumber, UserId};
use janua_services::fair::{Network, Party};
use janua_services::trace::{self, TraceContext};
use janua_state::frame::view::View;
use tokio::task::JoinHandle;

use crate::runtime::LocalNode;
use crate::tenant::TenantRef;

tokio::task_local! {
    static SENDER: Sender;
}

/// The sender of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Sender {
    /// An anonymous client.
    Visitor(Network),
    /// A user, with any session.
    User(UserId),
    /// The directory of an organization.
    Organization(OrganizationId),
    /// A server or a background job. It works for the tenant or for an organization.
    Service,
}

impl Sender {
    /// The sender of the request that this task processes.
    pub fn current() -> Self {
        SENDER.try_with(|sender| *sender).unwrap_or(Self::Service)
    }

    /// Runs `work` for this sender.
    pub fn scope<F: Future>(self, work: F) -> impl Future<Output = F::Output> {
        SENDER.scope(self, work)
    }
}

/// Starts a task that outlives its request, and still counts for the sender.
pub fn spawn<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    ractor::concurrency::spawn(trace::scope(TraceContext::current(), Sender::current().scope(work)))
}

impl LocalNode {
    /// The party of the current sender. A service uses that of the organization or, without one, of the tenant.
    ///
    /// Decision: organizations with the same owner divide one share. Anybody can create a hundred organizations.
    /// The owner comes from this node's replica, because an outdated one only affects the order of jobs.
    pub fn party(&self, tenant: TenantNumber, organization: Option<OrganizationId>) -> Party {
        let organization = match (Sender::current(), organization) {
            (Sender::Visitor(network), _) => return Party::of_visitor(tenant, network),
            (Sender::User(user), _) => return Party::of_user(tenant, user),
            (Sender::Service, None) => return Party::of_tenant(tenant),
            (Sender::Organization(id), _) | (Sender::Service, Some(id)) => id,
        };
        let records = self.shards.of(tenant).follow().ok();
        let owner = records
            .and_then(|records| View::new(&records, tenant).first_owner(organization).ok()?);
        Party::of_organization(tenant, owner, organization)
    }
}

impl TenantRef {
    /// The party of the current sender. A service uses that of the organization or, without one, of the tenant.
    pub fn party(&self, organization: Option<OrganizationId>) -> Party {
        self.0.node.party(self.number(), organization)
    }
}
