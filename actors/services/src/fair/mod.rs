//! Fair sharing of a node's pools among tenants, and among the networks, users and organizations of a tenant.
//!
//! Each job names its [`Payer`](janua_base::payer::Payer). [`FairQueue`] selects the next job, and [`Pool`] lets tasks wait for their turn.
//! [`Threads`] runs the jobs that occupy a core.

mod pool;
mod queue;
#[cfg(test)]
mod tests;
mod threads;

use std::time::Duration;

pub use self::pool::{Pool, Slot};
pub use self::queue::FairQueue;
pub use self::threads::Threads;

/// Failure of a pool to run a job.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, serde::Serialize, serde::Deserialize)]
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
