//! Fair sharing of a node's pools among tenants, and among the users and organizations of a tenant.
//!
//! Each job names its [`Party`]. [`FairQueue`] selects the next job, and [`Pool`] lets tasks wait for their turn.
//! [`Threads`] runs the jobs that occupy a core.

mod pool;
mod queue;
#[cfg(test)]
mod tests;
mod threads;

use janua_storage::capability::organizations::OrganizationId;
use janua_storage::ids::{TenantNumber, UserId};
use janua_storage::view::View;
use serde::{Deserialize, Serialize};

pub(crate) use self::pool::{Pool, Slot};
pub(crate) use self::queue::FairQueue;
pub(crate) use self::threads::Threads;
use crate::runtime::LocalNode;
use crate::tenant::TenantRef;

/// The party whose share of a pool a job uses, with the priority of the job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Party {
    tenant: TenantNumber,
    priority: Priority,
    /// The user who causes the job, or the owner of the organization.
    user: Option<UserId>,
    organization: Option<OrganizationId>,
}

/// Order of the jobs within a tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Priority {
    /// A person waits for the job: a login, a password reset.
    Interactive,
    /// Provisioning, invitations.
    Background,
}

impl Party {
    /// The tenant itself: its servers, and requests without a session.
    pub(crate) fn of_tenant(tenant: TenantNumber) -> Self {
        Self { tenant, priority: Priority::Interactive, user: None, organization: None }
    }

    /// A user of a tenant.
    pub(crate) fn of_user(tenant: TenantNumber, user: UserId) -> Self {
        Self { user: Some(user), ..Self::of_tenant(tenant) }
    }

    /// Returns the same party for a job that comes after the interactive jobs of its tenant.
    pub(crate) fn in_background(self) -> Self {
        Self { priority: Priority::Background, ..self }
    }

    /// Returns whether the job has the lower priority.
    pub(crate) fn is_in_background(self) -> bool {
        self.priority == Priority::Background
    }
}

impl LocalNode {
    /// The party of an organization or, without one, of the tenant itself.
    ///
    /// Decision: organizations with the same owner divide one share. Anybody can create a hundred organizations.
    /// The owner comes from this node's replica, because an outdated one only affects the order of jobs.
    pub fn party(&self, tenant: TenantNumber, organization: Option<OrganizationId>) -> Party {
        let user = organization.and_then(|organization| {
            let records = self.shards.of(tenant).follow().ok()?;
            View::new(&records, tenant).first_owner(organization).ok()?
        });
        Party { user, organization, ..Party::of_tenant(tenant) }
    }
}

impl TenantRef {
    /// The party of an organization or, without one, of the tenant itself.
    pub(crate) fn party(&self, organization: Option<OrganizationId>) -> Party {
        self.0.node.party(self.number(), organization)
    }
}
