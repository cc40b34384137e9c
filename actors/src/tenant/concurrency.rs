//! Concurrency limits by key. Duplicates of one idempotent request run one at a time, and so
//! do registrations of one address. Login attempts for one address run in parallel, up to the
//! number that may still fail.
//!
//! Invariant: the senders that wait for a key take turns, and each has its own limit of waiting requests.
//! With one shared queue, an attacker could fill it with logins for a victim's address, and the victim's own
//! login would be rejected.

use std::collections::{HashMap, VecDeque};
use std::time::Duration;

use futures::future::BoxFuture;
use janua_base::payer::Party;
use janua_base::secret::SecretHash;
use ractor::ActorRef;
use tokio::sync::oneshot;

use super::{TenantMessage, TenantRef};
use crate::error::RequestError;
use crate::replica_reads::require_leader;
use crate::request::run::Run;

/// Maximum number of requests of a tenant that wait for its permits.
const MAX_WAITING: usize = 8192;

/// A sender has at most one waiting request for this many free places of its tenant.
const SHARE_DIVISOR: usize = 8;

/// Maximum number of requests of one sender that wait for one key.
const MAX_WAITING_PER_KEY: usize = 256;

/// Key of a concurrency limit.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum LimitKey {
    /// Plans and exports of the configuration document.
    Configuration,
    /// Requests with the same idempotency key.
    Duplicates([u8; 32]),
    /// Attempts that share one lockout counter.
    LoginAttempts(String),
    /// Registrations of one address.
    Registrations(String),
    /// Responses to one SAML flow or passkey ceremony.
    Flow(SecretHash),
    /// Verifications of the audit log.
    AuditVerifications,
    /// Batches of the product's events.
    EventBatches,
    /// Changes of one user or group by a directory, or refreshes of the metadata of one connection.
    Resource(String),
}

/// Permit of a request to run. Dropping it admits the next request.
pub struct Permit {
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
    waiting_by_sender: HashMap<Party, usize>,
}

struct Waiters {
    inside: usize,
    max: usize,
    /// The requests of each sender, in the order of their turns.
    waiting: VecDeque<(Party, VecDeque<PermitSender>)>,
}

/// Channel to a request that waits for a permit.
pub(super) type PermitSender = oneshot::Sender<Result<Permit, RequestError>>;

impl ConcurrencyLimits {
    pub fn enter(
        &mut self,
        key: LimitKey,
        max: usize,
        sender: Party,
        permit: PermitSender,
        actor: &ActorRef<TenantMessage>,
    ) {
        let waiters = self.open.entry(key.clone()).or_insert_with(|| Waiters {
            inside: 0,
            max,
            waiting: VecDeque::new(),
        });
        let queue = waiters.waiting.iter_mut().find(|(one, _)| *one == sender);
        let of_sender = self.waiting_by_sender.get(&sender).copied().unwrap_or_default();
        let is_full = self.waiting + of_sender * SHARE_DIVISOR >= MAX_WAITING
            || queue.as_ref().is_some_and(|(_, queue)| queue.len() >= MAX_WAITING_PER_KEY);
        // A request that need not wait is never rejected, so that one party cannot block all keys.
        if is_full && waiters.inside >= waiters.max {
            let _ =
                permit.send(Err(RequestError::Overloaded { retry_after: Duration::from_secs(1) }));
            return;
        }
        match queue {
            Some((_, queue)) => queue.push_back(permit),
            None => waiters.waiting.push_back((sender, [permit].into())),
        }
        self.waiting_by_sender.insert(sender, of_sender + 1);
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
            && let Some((sender, mut queue)) = waiters.waiting.pop_front()
            && let Some(next) = queue.pop_front()
        {
            if !queue.is_empty() {
                waiters.waiting.push_back((sender, queue));
            }
            if let Some(count @ 2..) = self.waiting_by_sender.remove(&sender) {
                self.waiting_by_sender.insert(sender, count - 1);
            }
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
    pub fn enter(&self, key: LimitKey, max: usize) -> BoxFuture<'_, Result<Permit, RequestError>> {
        Box::pin(async move {
            require_leader()?;
            let sender = crate::request::payer::current().0;
            loop {
                let asked = self.mailbox().actor_id();
                let key = key.clone();
                let request = |permit| TenantMessage::RequestPermit { key, max, sender, permit };
                if let Ok(Some(permit)) = self.send(request).await {
                    return permit;
                }
                // The actor was stopped with its term. A request that must finish here waits at a new one.
                Run::bound().ok_or_else(|| self.shard().not_leader())?;
                self.mailbox().wait_for_actor(asked).await?;
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use janua_base::ids::{TenantNumber, UserId};

    use super::*;
    use crate::cluster::bootstrap::Bootstrap;
    use crate::fixture::start_runtime;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_request_fails_at_once_only_if_too_many_of_its_sender_wait() {
        let directory = tempfile::tempdir().expect("a directory");
        let runtime = start_runtime(directory.path()).await;
        runtime.create_cluster(Bootstrap::default()).await.expect("a cluster");
        let tenant = runtime.tenant(TenantNumber::DEFAULT).await.expect("an answer");
        let tenant = tenant.expect("the tenant");
        let enter = || tenant.enter(LimitKey::Registrations("user@example.com".into()), 1);
        let first = enter().await;
        assert!(first.is_ok());
        let others = (0..=MAX_WAITING_PER_KEY).map(|_| Box::pin(enter()));
        let (surplus, _, mut others) = futures::future::select_all(others).await;
        let error = surplus.err();
        assert!(matches!(error, Some(RequestError::Overloaded { .. })), "{error:?}");
        let mut quiet =
            Box::pin(crate::request::payer::scope(Party::User(UserId::new(1, 1)), None, enter()));
        assert!(futures::FutureExt::now_or_never(&mut quiet).is_none());
        drop((first, others.remove(0)));
        assert!(quiet.await.is_ok(), "it waits for one request of the other sender");
    }
}
