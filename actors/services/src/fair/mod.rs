//! Fair sharing of a node's pools among tenants, and among the visitors, users and organizations of a tenant.
//!
//! Each job names its [`Party`]. [`FairQueue`] selects the next job, and [`Pool`] lets tasks wait for their turn.
//! [`Threads`] runs the jobs that occupy a core.

mod pool;
mod queue;
#[cfg(test)]
mod tests;
mod threads;

use serde::{Deserialize, Serialize};
use std::time::Duration;

use janua_base::ids::{OrganizationId, TenantNumber, UserId};

pub use self::pool::{Pool, Slot};
pub use self::queue::FairQueue;
pub use self::threads::Threads;
pub use janua_base::network::Network;

/// Failure of a pool to run a job.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PoolError {
    /// The party has too many waiting jobs, or the job has waited too long.
    #[error("too busy")]
    Overloaded {
        /// Delay before the next attempt.
        retry_after: Duration,
    },
    /// A thread could not be started, or the job panicked.
    #[error("{0}")]
    Thread(String),
}

/// The party whose share of a pool a job uses, with the priority of the job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Party {
    pub(crate) tenant: TenantNumber,
    priority: Priority,
    share: Share,
}

/// Holder of a share within a tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Share {
    Tenant,
    Visitor(Network),
    Customer {
        /// The user who causes the job, or the owner of the organization.
        user: Option<UserId>,
        organization: Option<OrganizationId>,
    },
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
    /// The tenant itself: its servers and its background jobs.
    pub fn of_tenant(tenant: TenantNumber) -> Self {
        Self { tenant, priority: Priority::Interactive, share: Share::Tenant }
    }

    /// The anonymous clients of a tenant in one network.
    pub fn of_visitor(tenant: TenantNumber, network: Network) -> Self {
        Self { share: Share::Visitor(network), ..Self::of_tenant(tenant) }
    }

    /// A user of a tenant.
    pub fn of_user(tenant: TenantNumber, user: UserId) -> Self {
        let share = Share::Customer { user: Some(user), organization: None };
        Self { share, ..Self::of_tenant(tenant) }
    }

    /// An organization of a tenant. Organizations with the same owner divide one share.
    pub fn of_organization(
        tenant: TenantNumber,
        owner: Option<UserId>,
        organization: OrganizationId,
    ) -> Self {
        let share = Share::Customer { user: owner, organization: Some(organization) };
        Self { share, ..Self::of_tenant(tenant) }
    }

    /// Returns the same party for a job that comes after the interactive jobs of its tenant.
    pub fn in_background(self) -> Self {
        Self { priority: Priority::Background, ..self }
    }

    pub(crate) fn tenant(self) -> TenantNumber {
        self.tenant
    }

    /// Returns whether the job has the lower priority.
    pub(crate) fn is_in_background(self) -> bool {
        self.priority == Priority::Background
    }
}
