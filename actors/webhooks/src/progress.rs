//! Progress of one webhook: the decision about its next request.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use janua_state::frame::event::Event;
use janua_state::frame::event_type::EventType;
use janua_state::frame::view::View;
use janua_webhooks_state::{
    Attempt, Cursor, Delivery, DeliveryId, DeliveryState, Ordering, Replay, Webhook, WebhookId,
};

/// Maximum time for which an event waits behind failed deliveries, with `Ordering::Window`.
const WINDOW: Duration = Duration::from_secs(3600);

/// Maximum number of deliveries of a webhook that are retried at the same time. Later events wait until there are
/// fewer, so that an endpoint that never responds costs neither memory nor records.
const MAX_RETRYING: usize = 500;

/// The number of events that are read together.
const READ_AT_ONCE: usize = 100;

/// The next action for a webhook.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Step {
    /// Repeat a failed delivery.
    Retry(Delivery),
    /// Send the next event.
    Proceed,
    /// Wait until this time.
    Wait(Timestamp),
}

/// The next event of a range.
pub(crate) enum Upcoming {
    /// An event that the webhook receives.
    Event(Box<Event>),
    /// Some events were skipped.
    Skipped,
    /// There are no further events.
    Nothing,
}

/// Position of a webhook in the event log, with its failed deliveries.
pub(crate) struct Progress {
    /// New events.
    pub live: Lane,
    /// Events that are repeated on request.
    pub replay: Option<(Timestamp, Lane)>,
    failing_since: Option<Timestamp>,
    retrying: BTreeMap<DeliveryId, Delivery>,
}

/// A range of events that are sent in order.
pub(crate) struct Lane {
    /// Sequence of the last event that was sent or skipped.
    position: u64,
    /// Sequence of the last event of the range.
    last: u64,
    /// Sequence of the last event that was read.
    read: u64,
    /// Sequences of the events that were read and not sent yet. Their personal values may be erased meanwhile.
    queue: VecDeque<u64>,
}

impl Lane {
    fn new(position: u64, last: u64) -> Self {
        Self { position, last, read: position, queue: VecDeque::new() }
    }

    /// Sequence of the last event that was sent or skipped.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// Finds the next event. It remains the next one until `advance` is called.
    pub fn next(&mut self, view: &View<'_>, webhook: &Webhook) -> Result<Upcoming, StorageError> {
        if self.queue.is_empty() {
            self.position = self.position.max(self.read);
            let mut events = view.events_for(webhook.organization, self.position, READ_AT_ONCE)?;
            events.retain(|event| event.sequence <= self.last);
            let Some(last) = events.last() else { return Ok(Upcoming::Nothing) };
            self.read = last.sequence;
            events.retain(|event| webhook.accepts(name(event), event));
            self.queue = events.iter().map(|event| event.sequence).collect();
        }
        if let Some(sequence) = self.queue.front()
            && let Some(event) = view.get::<Event>(*sequence)?
            && let Some(event) = event.shown_to(webhook.organization)
        {
            return Ok(Upcoming::Event(Box::new(event)));
        }
        self.advance();
        Ok(Upcoming::Skipped)
    }

    /// Continues behind the event that `next` has returned.
    pub fn advance(&mut self) {
        if let Some(sequence) = self.queue.pop_front() {
            self.position = sequence;
        }
        if self.queue.is_empty() {
            self.position = self.position.max(self.read);
        }
    }

    /// True if all events of the range were sent or skipped.
    pub fn is_finished(&self) -> bool {
        self.position >= self.last
    }

    /// Ends a range whose last events no longer exist.
    pub fn finish(&mut self) {
        self.position = self.last;
    }
}

/// Name of the type of an event in webhooks.
pub(crate) fn name(event: &Event) -> &str {
    EventType::by_name(&event.name).map_or(&event.name, |known| known.name)
}

impl Progress {
    /// Reads the progress of a webhook.
    pub fn load(view: &View<'_>, webhook: WebhookId) -> Result<Self, StorageError> {
        let cursor = Cursor::load(view, webhook)?;
        let failed = Delivery::failed(view, webhook)?.into_iter();
        let retrying = failed.filter(|delivery| delivery.state != DeliveryState::Dead);
        Ok(Self {
            live: Lane::new(cursor.position, u64::MAX),
            replay: cursor
                .replay
                .map(|replay| (replay.requested, Lane::new(replay.position, replay.last))),
            failing_since: cursor.failing_since,
            retrying: retrying.map(|delivery| (delivery.id, delivery)).collect(),
        })
    }

    /// The cursor to record. It contains a finished replay, so that its record is removed.
    pub fn cursor(&self) -> Cursor {
        let replay = self.replay.as_ref().map(|(requested, lane)| Replay {
            requested: *requested,
            position: lane.position,
            last: lane.last,
        });
        Cursor { position: self.live.position, replay, failing_since: self.failing_since }
    }

    /// Decides about the next action.
    pub fn step(&self, ordering: Ordering, now: Timestamp) -> Step {
        let next = self.retrying.values().filter_map(next_attempt).min_by_key(|(time, _)| *time);
        if let Some((time, delivery)) = next
            && time <= now
        {
            return Step::Retry(delivery.clone());
        }
        let held =
            self.retrying.values().filter_map(|delivery| held_until(delivery, ordering)).max();
        let is_full = self.retrying.len() >= MAX_RETRYING;
        match (held.filter(|until| *until > now), next) {
            (Some(until), Some((retry, _))) => Step::Wait(until.min(retry)),
            (None, Some((retry, _))) if is_full => Step::Wait(retry),
            _ => Step::Proceed,
        }
    }

    /// Time of the next attempt of a failed delivery.
    pub fn next_retry(&self) -> Option<Timestamp> {
        self.retrying.values().filter_map(next_attempt).map(|(time, _)| time).min()
    }

    /// Passes the next event of a lane after its first attempt. Returns its delivery, before the result is recorded.
    ///
    /// Invariant: the hour for which a failed delivery holds back later events starts when its event became
    /// due, not at the first attempt. Otherwise the waits would add up, and ten failed deliveries would delay
    /// the next event by ten hours.
    pub fn advance(
        &mut self,
        id: DeliveryId,
        event: &Event,
        is_replayed: bool,
        attempt: Attempt,
    ) -> Delivery {
        let (due, lane) = match self.replay.as_mut().filter(|_| is_replayed) {
            Some((requested, lane)) => (*requested, lane),
            None => (event.time, &mut self.live),
        };
        lane.advance();
        Delivery {
            id,
            sequence: event.sequence,
            event: event.id,
            event_type: name(event).into(),
            attempts: 0,
            state: DeliveryState::Delivered,
            holds_since: Some(due),
            earlier_attempts: 0,
            last_attempt: attempt,
        }
    }

    /// Adds the result of an attempt to a delivery.
    pub fn record(&mut self, mut delivery: Delivery, retries: &[Duration]) -> Delivery {
        let attempt = &delivery.last_attempt;
        delivery.attempts += 1;
        if attempt.is_success() {
            self.failing_since = None;
            delivery.state = DeliveryState::Delivered;
        } else {
            self.failing_since = self.failing_since.or(Some(attempt.at));
            delivery.state = match pause(delivery.attempts, retries) {
                Some(pause) => DeliveryState::Retrying { next: attempt.at.after(pause) },
                None => DeliveryState::Dead,
            };
        }
        self.store(&delivery);
        delivery
    }

    /// Ends a delivery whose event no longer exists.
    pub fn give_up(&mut self, mut delivery: Delivery) -> Delivery {
        delivery.state = DeliveryState::Dead;
        self.store(&delivery);
        delivery
    }

    fn store(&mut self, delivery: &Delivery) {
        if matches!(delivery.state, DeliveryState::Retrying { .. }) {
            self.retrying.insert(delivery.id, delivery.clone());
        } else {
            self.retrying.remove(&delivery.id);
        }
    }
}

fn next_attempt(delivery: &Delivery) -> Option<(Timestamp, &Delivery)> {
    match delivery.state {
        DeliveryState::Retrying { next } => Some((next, delivery)),
        DeliveryState::Delivered | DeliveryState::Dead => None,
    }
}

/// Time until which later events wait behind a failed delivery.
fn held_until(delivery: &Delivery, ordering: Ordering) -> Option<Timestamp> {
    let since = delivery.holds_since?;
    match ordering {
        Ordering::Strict => Some(Timestamp::MAX),
        Ordering::Window => Some(since.after(WINDOW)),
        Ordering::None => None,
    }
}

/// Time between a failed attempt and the next one; `None` after the last one. `retries` are times since the first
/// attempt. An attempt that was late delays the later ones.
fn pause(attempts: u32, retries: &[Duration]) -> Option<Duration> {
    let next = (attempts as usize).checked_sub(1)?;
    let previous = next.checked_sub(1).and_then(|previous| retries.get(previous)).copied();
    retries.get(next).map(|at| at.saturating_sub(previous.unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use janua_base::ids::EventId;
    use janua_webhooks_state::AttemptResult;

    use super::*;
    use crate::DeliveryOptions;

    const NOW: Timestamp = Timestamp::from_unix_ms(1_736_937_000_000);
    const MINUTE: Duration = Duration::from_secs(60);

    fn attempt(at: Timestamp, status: u16) -> Attempt {
        let result = AttemptResult::Response { status, body: String::new() };
        Attempt { at, url: "https://a.example/".into(), duration_ms: 1, result }
    }

    fn delivery(number: u16) -> Delivery {
        Delivery {
            id: DeliveryId::new(NOW.unix_ms(), number.into()),
            sequence: number.into(),
            event: EventId::new(1, number.into()),
            event_type: "user.created".into(),
            attempts: 0,
            last_attempt: attempt(NOW, 500),
            state: DeliveryState::Delivered,
            holds_since: Some(NOW),
            earlier_attempts: 0,
        }
    }

    fn progress() -> Progress {
        Progress {
            live: Lane::new(0, u64::MAX),
            replay: None,
            failing_since: None,
            retrying: BTreeMap::new(),
        }
    }

    #[test]
    fn attempts_follow_the_schedule_and_end_after_a_day() {
        let retries = DeliveryOptions::default().retries;
        let mut progress = progress();
        let mut delivery = delivery(1);
        let mut at = NOW;
        let mut minutes = Vec::new();
        loop {
            delivery.last_attempt = attempt(at, 503);
            delivery = progress.record(delivery, &retries);
            let DeliveryState::Retrying { next } = delivery.state else { break };
            minutes.push(next.since(NOW).as_secs() / 60);
            at = next;
        }
        assert_eq!(minutes, [1, 5, 30, 120, 480, 1440]);
        assert_eq!((delivery.state, delivery.attempts), (DeliveryState::Dead, 7));
        assert_eq!(progress.cursor().failing_since, Some(NOW));
        assert_eq!(progress.step(Ordering::Strict, at), Step::Proceed);
    }

    #[test]
    fn later_events_wait_as_long_as_the_ordering_demands() {
        let retries = [MINUTE, 300 * MINUTE];
        let mut progress = progress();
        let failed = progress.record(delivery(1), &retries);
        let first_retry = NOW.after(MINUTE);
        for ordering in [Ordering::Strict, Ordering::Window] {
            assert_eq!(progress.step(ordering, NOW), Step::Wait(first_retry));
        }
        assert_eq!(progress.step(Ordering::None, NOW), Step::Proceed);
        assert_eq!(progress.step(Ordering::None, first_retry), Step::Retry(failed.clone()));

        let again = Delivery { last_attempt: attempt(first_retry, 500), ..failed };
        let failed = progress.record(again, &retries);
        let end = NOW.after(WINDOW);
        assert_eq!(progress.step(Ordering::Window, first_retry), Step::Wait(end));
        assert_eq!(progress.step(Ordering::Window, end), Step::Proceed);
        assert_eq!(progress.step(Ordering::Strict, end), Step::Wait(NOW.after(300 * MINUTE)));

        let delivered = Delivery { last_attempt: attempt(end, 204), ..failed };
        progress.record(delivered, &retries);
        assert_eq!(progress.step(Ordering::Strict, end), Step::Proceed);
        assert_eq!((progress.next_retry(), progress.cursor().failing_since), (None, None));
    }

    #[test]
    fn no_event_waits_longer_than_an_hour_behind_several_failed_ones() {
        for is_replayed in [false, true] {
            let mut progress = progress();
            progress.replay = Some((NOW, Lane::new(0, 4)));
            let mut event = janua_state::identity::users::CREATED.example();
            event.time = if is_replayed { Timestamp::MIN } else { NOW };
            let mut now = NOW;
            for number in 1..=3 {
                let id = DeliveryId::new(NOW.unix_ms(), number);
                let failed = progress.advance(id, &event, is_replayed, attempt(now, 500));
                progress.record(failed, &[300 * MINUTE]);
                if let Step::Wait(until) = progress.step(Ordering::Window, now) {
                    now = until;
                }
                assert_eq!(now, NOW.after(WINDOW));
            }
            assert_eq!(progress.step(Ordering::Window, now), Step::Proceed);
        }
    }

    #[test]
    fn an_endpoint_without_ordering_has_a_limited_number_of_failed_deliveries() {
        let mut progress = progress();
        for number in 0..MAX_RETRYING as u16 {
            assert_eq!(progress.step(Ordering::None, NOW), Step::Proceed);
            progress.record(delivery(number), &[MINUTE]);
        }
        assert_eq!(progress.step(Ordering::None, NOW), Step::Wait(NOW.after(MINUTE)));
    }
}
