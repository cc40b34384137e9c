//! Progress of deliveries, buffered until it is written. One command contains the progress of many webhooks.
//!
//! Decision: after a failure of the node, the events of the last quarter of a second are sent again, with the same ids. In
//! exchange, deliveries cost at most four log entries per second and shard.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::TenantNumber;
use janua_base::task;
use janua_webhooks_state::{
    Delivery, DeliveryReport, DeliveryState, LOGGED, ReportDeliveries, WebhookId,
};
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::Deliveries;
use janua_actors::runtime::LocalNode;
use janua_actors::shard::ShardHandle;

/// The number of webhooks in one command, so that other commands are not delayed.
const AT_ONCE: usize = 100;

/// Time for which reports are collected before they are written.
const DELAY: Duration = Duration::from_millis(250);

type Key = (TenantNumber, WebhookId);

/// The reports that are not written yet. The actor of a webhook is the only one that moves its cursor.
pub(crate) struct Reports {
    pending: Mutex<HashMap<Key, DeliveryReport>>,
    /// Notification of new pending reports.
    added: Notify,
    /// One lock for each shard, held while its reports are written.
    writing: Vec<tokio::sync::Mutex<()>>,
}

impl Reports {
    pub fn new(shards: usize) -> Self {
        let writing = (0..shards).map(|_| tokio::sync::Mutex::default()).collect();
        Self { pending: Mutex::default(), added: Notify::new(), writing }
    }

    /// Adds the progress of a webhook.
    pub fn add(&self, report: DeliveryReport) {
        merge(&mut self.pending.lock(), report);
        self.added.notify_one();
    }

    /// True if a report of the webhook is not written yet.
    pub fn has_pending(&self, tenant: TenantNumber, webhook: WebhookId) -> bool {
        self.pending.lock().contains_key(&(tenant, webhook))
    }

    /// Writes reports shortly after their arrival. Without reports, it needs no timer.
    pub async fn flush_continually(node: Arc<LocalNode>, deliveries: Arc<Deliveries>) {
        loop {
            // A task of its own completes the write even if the dispatcher fails.
            let node = node.clone();
            let writer = deliveries.clone();
            let flush = async move { writer.reports.flush_all(&node).await };
            let _ = task::named("webhook reports").spawn(flush).continue_on_drop().await;
            deliveries.reports.added.notified().await;
            tokio::time::sleep(DELAY).await;
        }
    }

    /// Writes the reports of all shards that this node leads.
    pub async fn flush_all(&self, node: &LocalNode) {
        let shards = node.shards.iter().map(|shard| self.flush(node, shard));
        futures::future::join_all(shards).await;
    }

    /// Writes the reports of a shard. Those of a shard that this node no longer leads are dropped: the new leader sends
    /// the events again.
    pub async fn flush(&self, node: &LocalNode, shard: &ShardHandle) {
        let Some(writing) = self.writing.get(usize::from(shard.id().0)) else { return };
        let _writing = writing.lock().await;
        let is_of_shard = |key: &Key| node.shards.shard_of(key.0) == shard.id();
        let taken: Vec<_> = {
            let mut pending = self.pending.lock();
            pending.extract_if(|key, _| is_of_shard(key)).map(|(_, report)| report).collect()
        };
        let mut rest = taken.as_slice();
        while !rest.is_empty() && shard.is_leader() {
            let some = &rest[..rest.len().min(AT_ONCE)];
            let command = ReportDeliveries { reports: some.to_vec() };
            let handled = match node.propose_as_leader(shard, &command).await {
                Ok(recorded) => recorded as usize,
                Err(error) => {
                    tracing::debug!(shard = %shard.id(), %error, "the progress of webhooks was not recorded");
                    self.restore(some);
                    some.len()
                }
            };
            rest = &rest[handled..];
        }
    }

    /// Adds reports again that could not be written.
    fn restore(&self, reports: &[DeliveryReport]) {
        let mut pending = self.pending.lock();
        for report in reports {
            let later = pending.remove(&(report.tenant, report.webhook));
            merge(&mut pending, report.clone());
            if let Some(later) = later {
                merge(&mut pending, later);
            }
        }
        self.added.notify_one();
    }
}

/// Adds a report to an earlier one of the same webhook.
fn merge(pending: &mut HashMap<Key, DeliveryReport>, report: DeliveryReport) {
    let key = (report.tenant, report.webhook);
    let Some(known) = pending.get_mut(&key) else {
        pending.insert(key, report);
        return;
    };
    known.has_lost_failure |= report.has_lost_failure;
    known.cursor = report.cursor.or(known.cursor.take());
    for delivery in report.deliveries {
        known.deliveries.retain(|earlier| earlier.id != delivery.id);
        known.deliveries.push(delivery);
    }
    let is_delivered = |delivery: &Delivery| delivery.state == DeliveryState::Delivered;
    let delivered = known.deliveries.iter().filter(|delivery| is_delivered(delivery)).count();
    let mut excess = delivered.saturating_sub(LOGGED);
    known.deliveries.retain(|delivery| {
        let is_kept = excess == 0 || !is_delivered(delivery);
        excess -= usize::from(!is_kept);
        is_kept
    });
}
