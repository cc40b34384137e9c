//! The one list of the cluster's problems. The status, the console's overview and the metric `janua_problems` show it.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::{BoxFuture, join};
use janua_actors::cluster::backup::ClusterBackups;
use janua_actors::cluster::certificates::Certificates;
use janua_actors::runtime::Runtime;
use janua_storage::membership::status::{Problem, ProblemKind, Status};
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::App;
use super::public_url::Destination;
use crate::error::Error;

/// Time for which tenants and scrapers receive the same list.
const MAX_AGE: Duration = Duration::from_secs(2);

/// `Retry-After` if this node cannot read the cluster's records.
const ONE_SECOND: Duration = Duration::from_secs(1);

/// The last results of the checks that send requests.
#[derive(Default)]
pub(super) struct RecentChecks {
    problems: Recent<Arc<[Problem]>>,
    pub destination: Recent<Destination>,
}

/// A value, and the time at which it was determined.
pub(super) struct Recent<T>(Mutex<Option<(Instant, T)>>);

impl<T> Default for Recent<T> {
    fn default() -> Self {
        Self(Mutex::new(None))
    }
}

impl<T: Clone> Recent<T> {
    /// Returns the value, and renews it first if it is too old. Concurrent callers share one renewal.
    pub async fn get(&self, max_age: Duration, renewal: impl Future<Output = T>) -> T {
        let mut last = self.0.lock().await;
        if let Some((_, value)) = last.as_ref().filter(|(at, _)| at.elapsed() < max_age) {
            return value.clone();
        }
        let value = renewal.await;
        *last = Some((Instant::now(), value.clone()));
        value
    }
}

impl App {
    /// Returns the status of the cluster with all its problems. Requests a report from every node.
    pub fn status(&self) -> BoxFuture<'_, Result<Status, Error>> {
        Box::pin(async {
            let (status, shared) =
                join(self.membership()?.status(), self.shared_problems(self.runtime()?)).await;
            let mut status = status.map_err(|why| {
                tracing::warn!(%why, "the cluster has no leader");
                Error::unavailable("The cluster has no leader now; try again shortly", ONE_SECOND)
            })?;
            status.add_problems(shared);
            Ok(status)
        })
    }

    /// Returns the present problems; none while the node has no status, which its readiness reports.
    pub async fn problems(&self) -> Arc<[Problem]> {
        self.status().await.map(|status| status.problems).unwrap_or_default().into()
    }

    /// Returns the problems as they were at most two seconds ago. Otherwise each request of a tenant, or of a stranger
    /// for public metrics, would cause a call to every node.
    pub fn recent_problems(&self) -> BoxFuture<'_, Arc<[Problem]>> {
        self.recent_checks.problems.get(MAX_AGE, self.problems()).boxed()
    }

    /// Returns the problems that belong to no single node.
    async fn shared_problems(&self, runtime: &Runtime) -> Vec<Problem> {
        let node = runtime.node();
        let (mail, public_url) = join(runtime.mail_problem(), self.url_problem()).await;
        let mut all = ProblemKind::Paused.problems(runtime.pause_warning());
        all.extend(ClusterBackups::of(node).problem());
        all.extend(mail);
        all.extend(Certificates::of(node).map(Certificates::problems).unwrap_or_default());
        all.extend(public_url);
        all
    }
}
