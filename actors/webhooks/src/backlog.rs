//! Gauges of the backlog of the webhooks that this node serves.
//!
//! Decision: the only label is the kind of owner. Anybody who creates an organization can create webhooks, so
//! a label for each one would allow unlimited time series. The log names the webhooks that are late.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use janua_actors::tenant::TenantRef;
use janua_base::task;
use janua_webhooks_state::{Webhook, WebhookId};
use metrics::gauge;
use ractor::ActorRef;
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, sleep};

use crate::dispatcher::DispatcherMessage;

/// Minimum pause between two measurements.
const MIN_PAUSE: Duration = Duration::from_secs(1);

/// Ratio of a pause to the measurement before it. It limits the cost of many webhooks.
const PAUSE_FACTOR: u32 = 20;

/// Age of a backlog from which the log names its webhook.
const LATE: Duration = Duration::from_secs(15 * 60);

/// The backlog of one webhook.
struct Backlog {
    tenant: TenantRef,
    webhook: WebhookId,
    is_of_tenant: bool,
    events: u64,
    age: Duration,
}

/// Measures after each change, and then until no backlog remains.
pub(crate) async fn measure_continually(
    dispatcher: ActorRef<DispatcherMessage>,
    changed: Arc<Notify>,
) {
    let mut logged = HashSet::new();
    loop {
        let (reply, running) = oneshot::channel();
        // A stopped dispatcher drops the sender.
        let _ = dispatcher.cast(DispatcherMessage::ListRunning(reply));
        let Ok(running) = running.await else { return };
        let started = Instant::now();
        let read = move || running.into_iter().filter_map(Backlog::read).collect::<Vec<_>>();
        let backlogs =
            task::named("webhook backlog").spawn_blocking(read).await.unwrap_or_default();
        publish(&backlogs);
        logged = log_late(&backlogs, &logged);
        sleep(MIN_PAUSE.max(started.elapsed() * PAUSE_FACTOR)).await;
        if backlogs.is_empty() {
            changed.notified().await;
        }
    }
}

impl Backlog {
    fn read((tenant, webhook): (TenantRef, WebhookId)) -> Option<Self> {
        let records = tenant.shard().follow().ok()?;
        let view = tenant.view(&records);
        let record = view.get::<Webhook>(webhook).ok()??;
        let (events, since) = record.backlog(&view).ok()??;
        let age = tenant.node().clock.now().since(since);
        Some(Self { tenant, webhook, is_of_tenant: record.organization.is_none(), events, age })
    }
}

fn publish(backlogs: &[Backlog]) {
    for (owner, is_of_tenant) in [("tenant", true), ("organization", false)] {
        let own = backlogs.iter().filter(|backlog| backlog.is_of_tenant == is_of_tenant);
        let events: u64 = own.clone().map(|backlog| backlog.events).sum();
        let age = own.map(|backlog| backlog.age).max().unwrap_or_default();
        gauge!("janua_webhook_backlog_events", "owner" => owner).set(events as f64);
        gauge!("janua_webhook_backlog_age_seconds", "owner" => owner).set(age);
    }
}

/// Logs the webhooks of tenants that have become late. Returns all that are late.
fn log_late(backlogs: &[Backlog], logged: &HashSet<WebhookId>) -> HashSet<WebhookId> {
    let late = backlogs.iter().filter(|backlog| backlog.is_of_tenant && backlog.age > LATE);
    for Backlog { tenant, webhook, events, .. } in late.clone() {
        if !logged.contains(webhook) {
            tracing::warn!(tenant = %tenant.id(), %webhook, events, "a webhook has an old backlog");
        }
    }
    late.map(|backlog| backlog.webhook).collect()
}
