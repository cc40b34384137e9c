//! Scans: long reads, and other work on large input. They run on threads with a low priority.

use std::sync::Arc;
use std::time::Duration;

use super::TenantRef;
use crate::error::RequestError;
use crate::fair::{Party, Pool, Threads};

/// Number of slots of a node. A tenant itself can hold two, an organization or a user one.
const SLOTS: usize = 4;

/// Maximum number of waiting scans of one party.
const MAX_WAITING: usize = 256;

/// Maximum time that a scan waits for others to end.
const MAX_WAIT: Duration = Duration::from_secs(5);

/// The pool for the scans of a node.
pub(crate) struct Scans {
    pool: Arc<Pool>,
    threads: Arc<Threads>,
}

impl Default for Scans {
    fn default() -> Self {
        let pool = Pool::new("scans", SLOTS, MAX_WAITING, MAX_WAIT);
        Self { pool, threads: Threads::new("scans") }
    }
}

impl TenantRef {
    /// Runs a scan when it is the party's turn.
    pub(crate) async fn scan<T: Send + 'static>(
        &self,
        party: Party,
        read: impl FnOnce() -> Result<T, RequestError> + Send + 'static,
    ) -> Result<T, RequestError> {
        let Scans { pool, threads } = &self.0.node.scans;
        threads.run(pool.acquire(party).await?, |()| read()).await?
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use futures::FutureExt;
    use janua_storage::capability::organizations::OrganizationId;
    use janua_storage::ids::{TenantNumber, UserId};

    use super::*;
    use crate::capability::tenants::Bootstrap;
    use crate::fixture::start_directory;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn endless_scans_of_one_party_delay_no_scan_of_another() {
        let folder = tempfile::tempdir().expect("a folder");
        let directory = start_directory(folder.path()).await;
        directory.create_cluster(Bootstrap::default()).await.expect("a cluster");
        let tenant = directory.tenant(TenantNumber::DEFAULT).await.expect("an answer");
        let tenant = tenant.expect("the default tenant");
        let user = |number| Party::of_user(tenant.number(), UserId::new(1, number));
        let organization = tenant.party(Some(OrganizationId::new(1, 1)));
        for heavy in [organization, user(1)] {
            let (releases, released): (Vec<_>, Vec<_>) =
                (0..2 * SLOTS).map(|_| mpsc::channel::<()>()).unzip();
            // A scan ends when the test drops its sender.
            let endless = |end: mpsc::Receiver<()>| tenant.scan(heavy, move || Ok(end.recv()));
            let mut scans = futures::future::join_all(released.into_iter().map(endless));
            assert!((&mut scans).now_or_never().is_none());
            for quiet in [user(2), tenant.party(None), Party::of_tenant(TenantNumber(99))] {
                assert_eq!(tenant.scan(quiet, || Ok(7)).await, Ok(7));
            }
            drop(releases);
            assert!(scans.await.iter().all(Result::is_ok));
        }
    }
}
