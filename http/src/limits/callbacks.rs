//! The limit of failed callbacks of connections.
//!
//! A callback counts in the large bucket `sso`, but anybody can invent a code, which Janua then sends to the customer's
//! token endpoint. A network may therefore fail only as often as `limits.authentication` allows. The callback of a
//! tenant's provider needs no such limit, because each one counts in `auth`.
//!
//! Invariant: a network runs no more callbacks at once than it has failures left. Otherwise a burst of
//! invented codes would reach the provider before the first failure is counted. Further callbacks wait
//! instead of failing, because a whole office may return from its provider in the same second.
//!
//! Decision: the failures have a counter of their own. Otherwise mistyped passwords would block the single sign-on of
//! everybody at that IP address. Each connection has its own too, because a broken or hostile provider would otherwise
//! block the employees of other organizations.

use std::sync::Arc;

use janua_base::ids::ConnectionId;
use tokio::sync::{Mutex, watch};

use super::key::Key;
use super::{Limit, Limits, Meter, RateLimitSubject};
use crate::error::Error;

/// The callbacks of one network for one connection.
#[derive(Default)]
pub(super) struct CallbackQueue {
    /// Held by the next callback to run. The others wait for it in the order of their arrival.
    turn: Mutex<()>,
    /// Number of the callbacks that run.
    running: watch::Sender<u32>,
}

/// Permit of a callback to run. Dropping it without [`Self::finish`] counts a failure, because a cancelled request may
/// have called the provider.
pub struct CallbackPermit<'a> {
    limits: &'a Limits,
    subject: RateLimitSubject,
    /// The owner of the counter, and its queue; `None` if the limit does not apply.
    queue: Option<(Key, Arc<CallbackQueue>)>,
    has_failed: bool,
}

impl<'a> CallbackPermit<'a> {
    /// Waits until the callback for a provider may run. The error is 429 if its network has failed too often.
    pub(crate) async fn acquire(
        limits: &'a Limits,
        subject: RateLimitSubject,
        provider: &str,
    ) -> Result<Self, Error> {
        let mut queue = None;
        if let Ok(connection) = provider.parse::<ConnectionId>()
            && limits.rates.authentication.count() > 0
        {
            let key = Key::ClientAt(*connection.as_bytes(), subject.network);
            queue = Some((key, limits.admit_callback(key).await?));
        }
        Ok(Self { limits, subject, queue, has_failed: true })
    }

    /// Ends the callback, and admits the next one.
    pub fn finish(mut self, has_failed: bool) {
        self.has_failed = has_failed;
    }
}

impl Drop for CallbackPermit<'_> {
    fn drop(&mut self) {
        let Some((key, queue)) = &self.queue else { return };
        // The count comes first. Otherwise the next callback could run in the place of this failure.
        if self.has_failed {
            self.limits.count_failed_callback(*key, &self.subject);
        }
        queue.running.send_modify(|running| *running -= 1);
    }
}

impl Limits {
    /// Returns the limit of failed callbacks. Logins have `Key::Attempts` in the same bucket.
    fn failed_callbacks(&self) -> Meter {
        Meter { bucket: "auth", rate: self.rates.authentication }
    }

    /// Waits until one more callback may fail, and adds it to the running ones of the returned queue.
    async fn admit_callback(&self, key: Key) -> Result<Arc<CallbackQueue>, Error> {
        let meter = self.failed_callbacks();
        let queue = self.callback_queues.entry(key).or_default().value().clone();
        let _turn = queue.turn.lock().await;
        let mut changes = queue.running.subscribe();
        loop {
            let running = *changes.borrow_and_update();
            let counter = self.counters.get(&(meter, key));
            let now = self.clock.now();
            match counter.require(meter.rate, now, running + 1) {
                Ok(()) => break,
                Err(wait) if running == 0 => {
                    return Err(Error::rate_limited(wait).counted(Some(meter.status(counter, now))));
                }
                // The queue owns the sender, so the channel stays open.
                Err(_) => _ = changes.changed().await,
            }
        }
        queue.running.send_modify(|running| *running += 1);
        Ok(Arc::clone(&queue))
    }

    /// Counts a failed callback, also among the logins of its network.
    fn count_failed_callback(&self, key: Key, subject: &RateLimitSubject) {
        let meter = self.failed_callbacks();
        self.counters.update((meter, key), |counter| counter.add(meter.rate, self.clock.now(), 1));
        // The callback has run already, so an exhausted limit rejects nothing here.
        drop(self.take(Limit::Authentication, subject));
    }
}
