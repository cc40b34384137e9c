//! Webhooks: management of endpoints, and delivery of the events after their cursors.
//!
//! The dispatcher of a node starts an actor for each webhook with new events, if the node leads the shard. The actor
//! sends one event after the other. Its progress is reported in batches.

mod dispatcher;
mod endpoint;
mod manage;
mod progress;
mod reports;
mod signature;

use std::time::Duration;

use dashmap::DashMap;
use janua_storage::capability::limits::{ActionLimit, Bucket, Counter, Level};
use janua_storage::capability::webhooks::{Webhook, WebhookId};
use janua_storage::command::Rejection;
use janua_storage::effect::Effect;
use janua_storage::rate::Rate;
use janua_storage::record::Record;
use janua_storage::timestamp::Timestamp;
use parking_lot::RwLock;
use ractor::ActorRef;

use self::dispatcher::Owner;
pub(crate) use self::dispatcher::{Dispatcher, DispatcherMessage};
pub use self::manage::{NewWebhook, SignedPayload, WebhookChanges};
use self::reports::Reports;
use crate::runtime::LocalNode;

/// Number of counters above which those without effect are removed.
const MANY_COUNTERS: usize = 10_000;

/// Configuration of deliveries.
#[derive(Debug, Clone)]
pub struct DeliveryOptions {
    /// Limit for the requests to one webhook.
    pub limit: ActionLimit,
    /// Times of the further attempts after a failed one, since the first attempt.
    pub retries: Vec<Duration>,
    /// Maximum number of webhooks of an organization.
    pub per_organization: u32,
}

impl Default for DeliveryOptions {
    fn default() -> Self {
        let minutes = [1, 5, 30, 2 * 60, 8 * 60, 24 * 60];
        Self {
            limit: ActionLimit {
                bucket: Bucket::WebhookDelivery,
                rate: Rate::new(100, Duration::from_secs(60)),
            },
            retries: minutes.map(|minutes| Duration::from_secs(minutes * 60)).into(),
            per_organization: 20,
        }
    }
}

/// State of the deliveries of a node.
pub(crate) struct Webhooks {
    options: DeliveryOptions,
    counters: DashMap<WebhookId, Counter>,
    reports: Reports,
    dispatcher: RwLock<Option<ActorRef<DispatcherMessage>>>,
}

impl Webhooks {
    /// Creates the state of a node with this number of shards.
    pub fn new(options: DeliveryOptions, shards: usize) -> Self {
        Self {
            options,
            counters: DashMap::new(),
            reports: Reports::new(shards),
            dispatcher: RwLock::default(),
        }
    }

    /// The progress of all webhooks that is not written yet.
    pub fn reports(&self) -> &Reports {
        &self.reports
    }

    /// Writes the progress of all webhooks.
    pub async fn flush(node: &LocalNode) {
        Reports::flush_all(node).await;
    }

    /// Notifies the dispatcher of changed webhooks.
    pub fn notify(&self, effects: &[Effect]) {
        for effect in effects {
            if let Effect::Records { tenant, kind: Webhook::KIND, organization } = *effect
                && let Some(dispatcher) = &*self.dispatcher.read()
            {
                // A stopped dispatcher reads all webhooks when it restarts.
                let owner = Owner { tenant, organization };
                let _ = dispatcher.cast(DispatcherMessage::WebhooksChanged(owner));
            }
        }
    }

    /// Counts a request to a webhook, or rejects it.
    fn count(&self, webhook: WebhookId, now: Timestamp) -> Result<Option<Level>, Rejection> {
        if self.counters.len() > MANY_COUNTERS {
            self.counters.retain(|_, counter| counter.full_at() > now);
        }
        let mut counter = self.counters.entry(webhook).or_default();
        self.options.limit.take_in_memory(&mut counter, now)
    }
}
