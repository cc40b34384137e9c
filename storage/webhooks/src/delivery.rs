//! Deliveries: the cursor of a webhook, the records of failed deliveries, and the log of the last ones.

use janua_base::codec::Since;
use janua_base::error::StorageError;
use janua_base::ids::EventId;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{self, Bound, Record, Restoration};
use janua_state::frame::view::View;
use janua_state::identity::tenants::InheritedEvents;
use serde::{Deserialize, Serialize};

use crate::history::require_history;
use crate::{DeliveryId, Webhook, WebhookId};

/// The number of successful deliveries in the log of a webhook.
pub const LOGGED: usize = 50;

/// Maximum number of failed deliveries of a webhook. The oldest dead one is removed first.
const MAX_FAILED_DELIVERIES: usize = 1000;

/// Time for which a failed delivery is listed, in milliseconds.
const LISTED_MS: u64 = 30 * 24 * 3_600_000;

/// Progress of a webhook in the event log of its tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor {
    /// Sequence of the last event that was delivered, has failed, or is of no interest.
    pub position: u64,
    /// Repetition of earlier events, if one was requested.
    pub replay: Option<Replay>,
    /// Time of the first failed attempt after the last successful one.
    pub failing_since: Option<Timestamp>,
}

impl Record for Cursor {
    const KIND: u16 = 92;
    const BOUND: Bound = Bound::Per("Webhook");
    const RESTORATION: Restoration = Restoration::Queue;
    type Key<'a> = WebhookId;
}

impl Cursor {
    /// Reads the cursor of a webhook. A copy of a tenant has none at first, and starts with its own events.
    pub fn load(view: &View<'_>, webhook: WebhookId) -> Result<Self, StorageError> {
        if let Some(cursor) = view.get::<Self>(webhook)? {
            return Ok(cursor);
        }
        let InheritedEvents(position) = view.get::<InheritedEvents>(())?.unwrap_or_default();
        Ok(Self { position, ..Self::default() })
    }
}

/// Repetition of the events of a time span.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replay {
    /// Time of the request, which identifies the repetition.
    pub requested: Timestamp,
    /// Sequence of the last event that was repeated.
    pub position: u64,
    /// Sequence of the last event to repeat.
    pub last: u64,
}

impl Replay {
    /// True if all events were repeated.
    pub fn is_finished(&self) -> bool {
        self.position >= self.last
    }
}

/// One event for one webhook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delivery {
    pub id: DeliveryId,
    /// Sequence of the event; 0 for a test event.
    pub sequence: u64,
    pub event: EventId,
    /// Name of its type in webhooks.
    pub event_type: String,
    /// The number of attempts since the event became due or was redelivered. It selects the next pause.
    pub attempts: u32,
    pub last_attempt: Attempt,
    pub state: DeliveryState,
    /// Start of the time in which later events wait behind it; `None` if they never do.
    pub holds_since: Option<Timestamp>,
    /// The number of attempts before the last redelivery.
    #[serde(with = "Since::<4>")]
    pub earlier_attempts: u32,
}

impl Delivery {
    /// The deliveries that have failed, oldest first.
    pub fn failed(view: &View<'_>, webhook: WebhookId) -> Result<Vec<Self>, StorageError> {
        let failed = view.list::<FailedDelivery>(webhook)?;
        Ok(failed.into_iter().map(|FailedDelivery(delivery)| delivery).collect())
    }

    /// The failed deliveries and the last successful ones, newest first.
    pub fn recent(view: &View<'_>, webhook: WebhookId) -> Result<Vec<Self>, StorageError> {
        let mut all = Self::failed(view, webhook)?;
        all.extend(view.get::<DeliveryLog>(webhook)?.unwrap_or_default().0);
        all.sort_by_key(|delivery| std::cmp::Reverse(delivery.id));
        Ok(all)
    }
}

/// State of a delivery. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeliveryState {
    /// The endpoint has accepted the event.
    Delivered,
    /// The last attempt has failed.
    Retrying {
        /// Time of the next attempt.
        next: Timestamp,
    },
    /// All attempts have failed.
    Dead,
}

/// One request to an endpoint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    /// Time of the attempt.
    pub at: Timestamp,
    pub url: String,
    /// Time until the response or the failure, in milliseconds.
    pub duration_ms: u64,
    pub result: AttemptResult,
}

/// Result of a request to an endpoint. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum AttemptResult {
    /// The endpoint has responded.
    Response {
        status: u16,
        /// The first characters of its body.
        body: String,
    },
    /// There was no response, for this reason.
    Error(String),
}

impl Attempt {
    /// True if the endpoint has accepted the event.
    pub fn is_success(&self) -> bool {
        matches!(self.result, AttemptResult::Response { status: 200..300, .. })
    }
}

/// A delivery that is being retried, or is dead.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedDelivery(pub Delivery);

impl Record for FailedDelivery {
    const KIND: u16 = 93;
    const LASTING: bool = true;
    const BOUND: Bound = Bound::Count(2 * MAX_FAILED_DELIVERIES);
    const RESTORATION: Restoration = Restoration::Queue;
    type Key<'a> = (WebhookId, DeliveryId);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.0.last_attempt.at.after_ms(LISTED_MS))
    }
}

/// The last successful deliveries of a webhook, oldest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliveryLog(pub Vec<Delivery>);

impl Record for DeliveryLog {
    const KIND: u16 = 94;
    const BOUND: Bound = Bound::Per("Webhook");
    type Key<'a> = WebhookId;
}

/// Sends the event of a delivery again at once. Later events do not wait for it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Redeliver {
    pub webhook: WebhookId,
    pub delivery: DeliveryId,
}

/// Repeats the events after one sequence up to another. An unfinished repetition grows to cover both spans.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplayEvents {
    pub webhook: WebhookId,
    /// Sequence of the event before the first one.
    pub after: u64,
    /// Sequence of the last event.
    pub last: u64,
}

/// Writes the results of deliveries, oldest first.
pub(crate) fn record_results(
    context: &mut ApplyContext<'_, '_>,
    webhook: WebhookId,
    deliveries: Vec<Delivery>,
) -> Result<(), ApplyError> {
    let (delivered, failed): (Vec<_>, Vec<_>) =
        deliveries.into_iter().partition(|delivery| delivery.state == DeliveryState::Delivered);
    if !failed.is_empty() {
        for delivery in failed {
            context.put::<FailedDelivery>((webhook, delivery.id), &FailedDelivery(delivery))?;
        }
        limit_failed(context, webhook)?;
    }
    if delivered.is_empty() {
        return Ok(());
    }
    let DeliveryLog(mut log) = context.get::<DeliveryLog>(webhook)?.unwrap_or_default();
    for delivery in delivered {
        context.delete::<FailedDelivery>((webhook, delivery.id));
        log.retain(|known| known.id != delivery.id);
        log.push(delivery);
    }
    log.drain(..log.len().saturating_sub(LOGGED));
    Ok(context.put::<DeliveryLog>(webhook, &DeliveryLog(log))?)
}

/// Removes the oldest dead deliveries beyond the maximum. Those that are being retried remain: the next leader continues
/// with them.
fn limit_failed(
    context: &mut ApplyContext<'_, '_>,
    webhook: WebhookId,
) -> Result<(), StorageError> {
    let range = record::range::<FailedDelivery>(context.tenant, webhook);
    let excess = context
        .first_keys(&range, 2 * MAX_FAILED_DELIVERIES)?
        .len()
        .saturating_sub(MAX_FAILED_DELIVERIES);
    if excess == 0 {
        return Ok(());
    }
    let failed = Delivery::failed(&context.view(), webhook)?.into_iter();
    for dead in failed.filter(|delivery| delivery.state == DeliveryState::Dead).take(excess) {
        context.delete::<FailedDelivery>((webhook, dead.id));
    }
    Ok(())
}

/// Ends the retries of a webhook. The deliveries remain listed.
pub(crate) fn give_up_all(
    context: &mut ApplyContext<'_, '_>,
    webhook: WebhookId,
) -> Result<(), StorageError> {
    for mut delivery in Delivery::failed(&context.view(), webhook)? {
        if delivery.state != DeliveryState::Dead {
            delivery.state = DeliveryState::Dead;
            context.put::<FailedDelivery>((webhook, delivery.id), &FailedDelivery(delivery))?;
        }
    }
    Ok(())
}

/// Ends the unfinished replay of a webhook.
pub(crate) fn end_replay(
    context: &mut ApplyContext<'_, '_>,
    webhook: WebhookId,
) -> Result<(), StorageError> {
    let cursor = Cursor::load(&context.view(), webhook)?;
    context.put::<Cursor>(webhook, &Cursor { replay: None, ..cursor })
}

/// Removes everything about the deliveries of a webhook.
pub(crate) fn remove_all(
    context: &mut ApplyContext<'_, '_>,
    webhook: WebhookId,
) -> Result<(), StorageError> {
    let range = record::range::<FailedDelivery>(context.tenant, webhook);
    for key in context.first_keys(&range, 2 * MAX_FAILED_DELIVERIES)? {
        context.delete_key(key);
    }
    context.delete::<DeliveryLog>(webhook);
    context.delete::<Cursor>(webhook);
    Ok(())
}

impl Command for Redeliver {
    const NAME: &'static str = "webhooks.redeliver";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_history(context)?;
        let webhook = Webhook::managed(context, self.webhook)?;
        if !webhook.is_active {
            return Err(Rejection::InvalidInput.into());
        }
        let known = Delivery::recent(&context.view(), webhook.id)?;
        let delivery =
            known.into_iter().find(|known| known.id == self.delivery && known.sequence > 0);
        let mut delivery = delivery.ok_or(Rejection::NotFound)?;
        delivery.state = DeliveryState::Retrying { next: context.now };
        if context.version()? >= 4 {
            delivery.earlier_attempts = delivery.earlier_attempts.saturating_add(delivery.attempts);
        }
        (delivery.attempts, delivery.holds_since) = (0, None);
        if let Some(DeliveryLog(mut log)) = context.get::<DeliveryLog>(webhook.id)? {
            log.retain(|logged| logged.id != delivery.id);
            context.put::<DeliveryLog>(webhook.id, &DeliveryLog(log))?;
        }
        context.put::<FailedDelivery>((webhook.id, delivery.id), &FailedDelivery(delivery))?;
        context.records_changed::<Webhook>(webhook.organization);
        Ok(())
    }
}

impl Command for ReplayEvents {
    const NAME: &'static str = "webhooks.replay_events";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_history(context)?;
        let webhook = Webhook::managed(context, self.webhook)?;
        if !webhook.is_active {
            return Err(Rejection::InvalidInput.into());
        }
        let mut cursor = Cursor::load(&context.view(), webhook.id)?;
        // Later events are new to the webhook anyway.
        let last = self.last.min(cursor.position);
        let replay = Replay { requested: context.now, position: self.after, last };
        let replay = Some(replay).filter(|replay| !replay.is_finished());
        cursor.replay = match (cursor.replay, replay) {
            _ if context.version()? < 4 => replay,
            (Some(first), Some(second)) => Some(Replay {
                position: first.position.min(second.position),
                last: first.last.max(second.last),
                ..second
            }),
            (first, second) => first.or(second),
        };
        context.put::<Cursor>(webhook.id, &cursor)?;
        context.records_changed::<Webhook>(webhook.organization);
        Ok(())
    }
}
