//! Concurrency limits by key. Duplicates of one idempotent request run one at a time, and so
//! do registrations of one address. Login attempts for one address run in parallel, up to the
//! number that may still fail.

use std::collections::{HashMap, VecDeque};
use std::time::Duration;

use ractor::ActorRef;
use tokio::sync::oneshot;

use super::{TenantMessage, TenantRef};
use crate::error::RequestError;

/// Maximum number of requests of a tenant that wait for its permits.
const MAX_WAITING: usize = 8192;

/// Maximum number of requests that wait for one key, so that one user cannot block all others.
const MAX_WAITING_PER_KEY: usize = 256;

/// Key of a concurrency limit.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) enum LimitKey {
    /// Requests with the same idempotency key.
    Duplicates([u8; 32]),
    /// Attempts that share one lockout counter.
    LoginAttempts(String),
    /// Registrations of one address.
    Registrations(String),
    /// Verifications of the audit log.
    AuditVerifications,
    /// Changes of one user or group by a directory, or refreshes of the metadata of one connection.
    Resource(String),
}

/// Permit of a request to run. Dropping it admits the next request.
pub(crate) struct Permit {
    key: LimitKey,
    actor: ActorRef<TenantMessage>,
}

impl Drop for Permit {
    fn drop(&mut self) {
        // A stopped actor has lost its limits, so the message may fail.
        let _ = self.actor.cast(TenantMessage::ReturnPermit(self.key.clone()));
    }
}

/// The concurrency limits of one tenant.
#[derive(Default)]
pub(super) struct ConcurrencyLimits {
    open: HashMap<LimitKey, Waiters>,
    waiting: usize,
}

struct Waiters {
    inside: usize,
    max: usize,
    waiting: VecDeque<PermitSender>,
}

/// Channel to a request that waits for a permit.
pub(super) type PermitSender = oneshot::Sender<Result<Permit, RequestError>>;

impl ConcurrencyLimits {
    pub fn enter(
        &mut self,
        key: LimitKey,
        max: usize,
        permit: PermitSender,
        actor: &ActorRef<TenantMessage>,
    ) {
        // A request that need not wait is never rejected, so that one party cannot block all keys.
        let is_full = |waiters: &Waiters| {
            waiters.inside >= waiters.max
                && (self.waiting >= MAX_WAITING || waiters.waiting.len() >= MAX_WAITING_PER_KEY)
        };
        if self.open.get(&key).is_some_and(is_full) {
            let _ =
                permit.send(Err(RequestError::Overloaded { retry_after: Duration::from_secs(1) }));
            return;
        }
        let waiters = self.open.entry(key.clone()).or_insert_with(|| Waiters {
            inside: 0,
            max,
            waiting: VecDeque::new(),
        });
        waiters.waiting.push_back(permit);
        self.waiting += 1;
        self.admit(&key, actor);
    }

    pub fn leave(&mut self, key: &LimitKey, actor: &ActorRef<TenantMessage>) {
        if let Some(waiters) = self.open.get_mut(key) {
            waiters.inside = waiters.inside.saturating_sub(1);
            self.admit(key, actor);
        }
    }

    /// Admits waiting requests up to the limit. The permit of a cancelled request returns as
    /// `Leave`.
    fn admit(&mut self, key: &LimitKey, actor: &ActorRef<TenantMessage>) {
        let Some(waiters) = self.open.get_mut(key) else { return };
        while waiters.inside < waiters.max
            && let Some(next) = waiters.waiting.pop_front()
        {
            self.waiting -= 1;
            if !next.is_closed() {
                waiters.inside += 1;
                let _ = next.send(Ok(Permit { key: key.clone(), actor: actor.clone() }));
            }
        }
        if waiters.inside == 0 && waiters.waiting.is_empty() {
            self.open.remove(key);
        }
    }
}

impl TenantRef {
    /// Waits for a permit of `key`, which admits `max` requests at the same time.
    pub(crate) async fn enter(&self, key: LimitKey, max: usize) -> Result<Permit, RequestError> {
        let permit = self.send(|permit| TenantMessage::RequestPermit { key, max, permit }).await?;
        // Without a reply, the actor was stopped, and the request had no effect.
        permit.unwrap_or_else(|| Err(self.0.shard.not_leader()))
    }
}

#[cfg(test)]
mod tests {
    use janua_base::ids::TenantNumber;

    use super::*;
    use crate::capability::tenants::Bootstrap;
    use crate::fixture::start_runtime;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_request_fails_at_once_if_too_many_wait_for_its_key() {
        let directory = tempfile::tempdir().expect("a directory");
        let runtime = start_runtime(directory.path()).await;
        runtime.create_cluster(Bootstrap::default()).await.expect("a cluster");
        let tenant = runtime.tenant(TenantNumber::DEFAULT).await.expect("an answer");
        let tenant = tenant.expect("the tenant");
        let enter = || tenant.enter(LimitKey::Registrations("user@example.com".into()), 1);
        let first = enter().await;
        assert!(first.is_ok());
        let others = (0..=MAX_WAITING_PER_KEY).map(|_| Box::pin(enter()));
        let (surplus, ..) = futures::future::select_all(others).await;
        let error = surplus.err();
        assert!(matches!(error, Some(RequestError::Overloaded { .. })), "{error:?}");
    }
}
