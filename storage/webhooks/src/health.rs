//! Health of a webhook: its backlog, and the results of its last deliveries.

use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use janua_state::features::audit::EventFilter;
use janua_state::frame::event::Event;
use janua_state::frame::event_type::{EventType, is_product_pattern, matches};
use janua_state::frame::view::View;
use janua_state::identity::failures::{Dependency, DependencyFailure};

use crate::{AttemptResult, Cursor, Delivery, DeliveryLog, Webhook};

/// Health of a webhook.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Health {
    /// The number of its events behind the cursor, which have had no attempt yet.
    pub backlog: u64,
    /// Time of the last successful attempt.
    pub last_success: Option<Timestamp>,
    /// Time of the first failed attempt after it.
    pub failing_since: Option<Timestamp>,
}

/// Lists the webhooks that fail, and those that were recently switched off for that reason.
pub(crate) fn list_failures(
    view: &View<'_>,
    now: Timestamp,
) -> Result<Vec<DependencyFailure>, StorageError> {
    let mut failures = Vec::new();
    for Webhook { id, organization, is_active, disabled, .. } in view.list::<Webhook>(())? {
        let is_shown =
            is_active || disabled.is_some_and(|at| now.since(at) < DependencyFailure::LIFETIME);
        if !is_shown || Cursor::load(view, id)?.failing_since.is_none() {
            continue;
        }
        let attempts = Delivery::failed(view, id)?.into_iter().map(|one| one.last_attempt);
        let last = attempts.max_by_key(|attempt| attempt.at);
        let at = last.as_ref().map(|attempt| attempt.at);
        let cause = match last.map(|attempt| attempt.result) {
            Some(AttemptResult::Response { status, .. }) => format!("the status is {status}"),
            Some(AttemptResult::Error(reason)) => reason,
            None => "the last delivery has failed".into(),
        };
        failures.push(DependencyFailure {
            organization,
            at,
            ..DependencyFailure::new(Dependency::EventDelivery, id, cause)
        });
    }
    Ok(failures)
}

impl Webhook {
    /// Reads the health from the recorded progress.
    pub fn health(&self, view: &View<'_>) -> Result<Health, StorageError> {
        let cursor = Cursor::load(view, self.id)?;
        let DeliveryLog(delivered) = view.get(self.id)?.unwrap_or_default();
        let backlog = view.count_events(&self.filter(), cursor.position)?;
        let last_success = delivered.iter().map(|delivery| delivery.last_attempt.at).max();
        Ok(Health { backlog, last_success, failing_since: cursor.failing_since })
    }

    /// Returns the size of the backlog and the time of its first event; `None` if it is empty.
    pub fn backlog(&self, view: &View<'_>) -> Result<Option<(u64, Timestamp)>, StorageError> {
        let filter = self.filter();
        let cursor = Cursor::load(view, self.id)?;
        let count = view.count_events(&filter, cursor.position)?;
        if count == 0 {
            return Ok(None);
        }
        let batch = view.next_events(&filter, cursor.position, 1)?;
        // A search that has ended early gives an estimate.
        Ok(view.get::<Event>(batch.last)?.map(|first| (count, first.time)))
    }

    /// The conditions of the events that the webhook receives.
    fn filter(&self) -> EventFilter {
        let mut filter = EventFilter { organization: self.organization, ..EventFilter::default() };
        if self.events.iter().all(|pattern| pattern != "*") {
            let is_received =
                |one: &EventType| self.events.iter().any(|pattern| matches(pattern, one.name));
            let declared = EventType::all().copied().filter(is_received);
            filter.types = declared.map(|one| one.audit_name.into()).collect();
            filter.types.extend(self.events.iter().filter(|one| is_product_pattern(one)).cloned());
        }
        filter
    }
}
