//! Scans: long reads, and other work on large input. They run on threads with a low priority.

use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{OrganizationId, TenantNumber};
use janua_base::payer::Payer;
use janua_base::records::with_cache_allowance;
use janua_services::fair::{Pool, Threads};
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;

use super::TenantRef;
use crate::error::RequestError;
use crate::request::context::Context;
use crate::runtime::Runtime;

/// Number of slots of a node. A tenant itself can hold two, an organization or a user one.
const SLOTS: usize = 4;

/// Maximum number of waiting scans of one party.
const MAX_WAITING: usize = 256;

/// Maximum time that a scan waits for others to end.
const MAX_WAIT: Duration = Duration::from_secs(5);

/// Maximum number of records that one scan adds to the cache. A page of a list needs fewer, so it is fast the next time.
const CACHE_ALLOWANCE: usize = 1000;

/// A pool for scans.
pub struct Scans {
    pool: Arc<Pool>,
    threads: Arc<Threads>,
}

impl Scans {
    /// Creates a pool with this label in metrics.
    pub fn new(name: &'static str) -> Self {
        Self { pool: Pool::new(name, SLOTS, MAX_WAITING, MAX_WAIT), threads: Threads::new(name) }
    }

    /// Runs a job when it is the party's turn.
    pub async fn run<T: Send + 'static>(
        &self,
        payer: Payer,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, RequestError> {
        Ok(self.threads.run(self.pool.acquire(payer).await?, |()| work()).await?)
    }
}

impl TenantRef {
    /// Runs a check of `apply` for a request, before work that a rejected caller must not cause.
    pub async fn check_authority(
        &self,
        context: &Context,
        check: fn(&ApplyContext<'_, '_>) -> Result<(), ApplyError>,
    ) -> Result<(), RequestError> {
        let records = self.read().await?;
        let now = self.node().clock.now();
        Ok(context.authorization.check_with(&self.view(&records), now, |context| check(context))?)
    }

    /// Runs a scan when it is the party's turn.
    pub async fn scan<T: Send + 'static>(
        &self,
        payer: Payer,
        read: impl FnOnce() -> Result<T, RequestError> + Send + 'static,
    ) -> Result<T, RequestError> {
        self.0.node.scans.run(payer, move || with_cache_allowance(CACHE_ALLOWANCE, read)).await?
    }
}

impl Runtime {
    /// Decodes the large body of a request when it is the turn of its sender.
    ///
    /// Decision: large bodies are decoded in a pool of their own. Anonymous clients can send them, and could
    /// otherwise fill the pool that the tenant needs to scan its records.
    pub async fn decode_large_body<T: Send + 'static>(
        &self,
        tenant: TenantNumber,
        organization: Option<OrganizationId>,
        decode: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, RequestError> {
        let payer = self.node().payer(tenant, organization);
        self.node().large_bodies.run(payer, decode).await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use futures::FutureExt;
    use janua_base::ids::UserId;

    use super::*;
    use crate::cluster::bootstrap::Bootstrap;
    use crate::fixture::start_runtime;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn endless_scans_of_one_party_delay_no_scan_of_another() {
        let directory = tempfile::tempdir().expect("a directory");
        let runtime = start_runtime(directory.path()).await;
        runtime.create_cluster(Bootstrap::default()).await.expect("a cluster");
        let tenant = runtime.tenant(TenantNumber::DEFAULT).await.expect("an answer");
        let tenant = tenant.expect("the default tenant");
        let user = |number| Payer::of_user(tenant.number(), UserId::new(1, number));
        let organization = tenant.payer(Some(OrganizationId::new(1, 1)));
        for heavy in [organization, user(1)] {
            let (releases, released): (Vec<_>, Vec<_>) =
                (0..2 * SLOTS).map(|_| mpsc::channel::<()>()).unzip();
            // A scan ends when the test drops its sender.
            let endless = |end: mpsc::Receiver<()>| tenant.scan(heavy, move || Ok(end.recv()));
            let mut scans = futures::future::join_all(released.into_iter().map(endless));
            assert!((&mut scans).now_or_never().is_none());
            for quiet in [user(2), tenant.payer(None), Payer::of_backend(TenantNumber(99))] {
                assert_eq!(tenant.scan(quiet, || Ok(7)).await, Ok(7));
            }
            drop(releases);
            assert!(scans.await.iter().all(Result::is_ok));
        }
    }
}
