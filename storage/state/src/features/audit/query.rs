//! Queries of the audit log, and reads for event streams.

use std::ops::{ControlFlow, Range};

use janua_base::error::StorageError;
use janua_base::ids::{EventId, OrganizationId, UserId};
use janua_base::timestamp::Timestamp;

use super::candidates::Candidates;
use crate::frame::event::{ACTOR, Event, Visibility};
use crate::frame::event_type::matches;
use crate::frame::pagination::{MAX_RECORDS_READ, Page, PageBuilder, PageRequest};
use crate::frame::view::View;
use crate::identity::audit::index::first_position;
use crate::identity::audit::{Head, chain_hash};

/// Maximum number of events that one read of a stream, a count or the search for the last event inspects.
const INSPECTED: usize = 1000;

/// Conditions that events must meet, all together.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EventFilter {
    pub user: Option<UserId>,
    /// The party that has caused the events, as their detail `actor` names it.
    pub actor: Option<String>,
    /// A normalized email address that the events contain, or whose present account they are about.
    ///
    /// Invariant: an organization finds only the events in which it can read the address. Otherwise it could test
    /// guesses of the address that a former member has now.
    pub email: Option<String>,
    /// The audit names of the types, or patterns over those of the product; any type if there are none.
    pub types: Vec<String>,
    /// The organization that reads the events. They have the form in which it may.
    pub organization: Option<OrganizationId>,
    /// The earliest time.
    pub from: Option<Timestamp>,
    /// The latest time, to the second.
    pub to: Option<Timestamp>,
}

/// Consecutive events of a stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventBatch {
    /// The events that meet the conditions, oldest first.
    pub events: Vec<Event>,
    /// Sequence of the last inspected event.
    pub last: u64,
    /// True if there may be more events now.
    pub has_more: bool,
    /// The present epoch of the audit log.
    pub epoch: u64,
}

impl EventFilter {
    /// True if an event meets the conditions, apart from the time and the address, which only the index decides.
    pub fn matches(&self, event: &Event) -> bool {
        self.user.is_none_or(|user| event.user == Some(user))
            && event.is_visible_to(self.organization)
            && (self.actor.is_none() || self.shown_actor(event) == self.actor.as_deref())
            && (self.email.is_none() || !self.hides_details(event))
            && (self.types.is_empty() || self.types.iter().any(|one| matches(one, &event.name)))
    }

    /// The actor of an event, unless the reader may not see it.
    fn shown_actor<'e>(&self, event: &'e Event) -> Option<&'e str> {
        event.text(ACTOR).filter(|_| !self.hides_details(event))
    }

    fn hides_details(&self, event: &Event) -> bool {
        self.organization.is_some_and(|id| event.audience.contains(&(id, Visibility::Guest)))
    }
}

/// Selects a page of candidates that all meet the conditions, with their exact number.
fn page_of_sequences(
    mut candidates: Candidates<'_>,
    request: &PageRequest,
) -> Result<Page<u64>, StorageError> {
    let without_offset = PageRequest { offset: 0, ..request.clone() };
    let mut page = PageBuilder::counting_all(request);
    if candidates.is_exact() {
        let count = u32::try_from(candidates.count()).unwrap_or(u32::MAX);
        page = PageBuilder::counting_all(&without_offset).with_total(count);
        candidates.skip(request.offset as u64)?;
    }
    while let Some(sequence) = candidates.pop_common()? {
        if page.add(&sequence.to_be_bytes(), Some(sequence)).is_break() {
            break;
        }
    }
    Ok(page.finish())
}

impl View<'_> {
    /// Finds events, newest first. Returns each with the result of its verification.
    ///
    /// If the lists of the index decide all conditions, it counts in them, and reads only the events of the page.
    /// Otherwise it reads a limited number of the events that meet the rarest condition.
    pub fn find_events(
        &self,
        filter: &EventFilter,
        request: &PageRequest,
    ) -> Result<Page<(Event, bool)>, StorageError> {
        let mut range = self.sequences_between(filter.from, filter.to)?;
        if let Some(cursor) = &request.cursor {
            // The position is the sequence of the last event of the previous page. A malformed one finds nothing.
            let before = cursor.position().try_into().map_or(0, u64::from_be_bytes);
            range.end = range.end.min(before).max(range.start);
        }
        let mut candidates = Candidates::of(*self, filter, range)?;
        let matching = |sequence: u64| -> Result<_, StorageError> {
            Ok(self.get::<Event>(sequence)?.filter(|event| filter.matches(event)))
        };
        let page = if candidates.is_indexed {
            page_of_sequences(candidates, request)?.try_filter_map(matching)?
        } else {
            let mut page = PageBuilder::new(request, MAX_RECORDS_READ);
            while let Some(sequence) = candidates.pop_to_read()? {
                if page.add(&sequence.to_be_bytes(), matching(sequence)?).is_break() {
                    break;
                }
            }
            page.finish()
        };
        page.try_filter_map(|event| {
            let is_valid = self.is_chained(&event)?;
            Ok(event.shown_to(filter.organization).map(|event| (event, is_valid)))
        })
    }

    /// The newest event that meets the conditions apart from the time, if it is a recent one.
    pub fn last_event(&self, filter: &EventFilter) -> Result<Option<Event>, StorageError> {
        self.last_event_where(filter, |_| true)
    }

    /// Like [`Self::last_event`], with a further condition.
    pub(crate) fn last_event_where(
        &self,
        filter: &EventFilter,
        is_wanted: impl Fn(&Event) -> bool,
    ) -> Result<Option<Event>, StorageError> {
        let mut candidates = Candidates::of(*self, filter, self.sequences_between(None, None)?)?;
        for _ in 0..INSPECTED {
            let Some(sequence) = candidates.pop_to_read()? else { break };
            let event = self.get::<Event>(sequence)?;
            if let Some(event) = event.filter(|one| filter.matches(one) && is_wanted(one)) {
                return Ok(event.shown_to(filter.organization));
            }
        }
        Ok(None)
    }

    /// The number of events after a sequence that meet the conditions apart from the time. With several conditions,
    /// a high number is an upper bound.
    pub fn count_events(&self, filter: &EventFilter, after: u64) -> Result<u64, StorageError> {
        let all = self.sequences_between(None, None)?;
        let sequences = all.start.max(after + 1).min(all.end)..all.end;
        let mut candidates = Candidates::of(*self, filter, sequences)?;
        let mut matching = 0;
        if !candidates.is_exact() {
            for _ in 0..INSPECTED {
                let Some(sequence) = candidates.pop()? else { break };
                let event = self.get::<Event>(sequence)?;
                matching += u64::from(event.is_some_and(|event| filter.matches(&event)));
            }
        }
        Ok(matching + candidates.count())
    }

    /// Reads the next events of a stream.
    pub fn next_events(
        &self,
        filter: &EventFilter,
        after: u64,
        max: usize,
    ) -> Result<EventBatch, StorageError> {
        let epoch = self.audit_epoch()?.number;
        let mut batch = EventBatch { events: Vec::new(), last: after, has_more: false, epoch };
        let mut inspected = 0;
        // Read first: every event up to it is in the lists.
        let head = self.audit_head()?.sequence;
        self.visit_events(filter.organization, after, |event| {
            if batch.events.len() == max || inspected == INSPECTED {
                batch.has_more = true;
                return ControlFlow::Break(());
            }
            inspected += 1;
            batch.last = event.sequence;
            if filter.matches(&event) {
                batch.events.extend(event.shown_to(filter.organization));
            }
            ControlFlow::Continue(())
        })?;
        if !batch.has_more {
            batch.last = batch.last.max(head);
        }
        Ok(batch)
    }

    /// The event with this id.
    pub fn event_by_id(&self, id: EventId) -> Result<Option<Event>, StorageError> {
        let mut found = None;
        let range = self.sequences_between(Some(id.time()), None)?;
        self.scan((), Some(range.start.saturating_sub(1)), |event: Event| {
            if event.id == id {
                found = Some(event);
                return ControlFlow::Break(());
            }
            if event.time > id.time() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;
        Ok(found)
    }

    /// True if the hash of an event follows from its content and the event before it.
    fn is_chained(&self, event: &Event) -> Result<bool, StorageError> {
        let previous = self.chain_hash_of(event.sequence - 1)?;
        Ok(previous.is_some_and(|previous| chain_hash(&previous, event) == event.hash))
    }

    /// The sequences of the events in a period. The time of a tenant decreases only if the operator has set it.
    pub fn sequences_between(
        &self,
        from: Option<Timestamp>,
        to: Option<Timestamp>,
    ) -> Result<Range<u64>, StorageError> {
        let Head { sequence: last, .. } = self.audit_head()?;
        let first = self.audit_checkpoint()?.sequence + 1;
        let first_since = |time: Timestamp| {
            first_position(first, last + 1, |sequence| {
                Ok(self.get::<Event>(sequence)?.is_none_or(|event| event.time < time))
            })
        };
        let start = from.map_or(Ok(first), first_since)?;
        // Times in requests and responses have whole seconds.
        let end = to.map(|to| Timestamp::from_unix_ms((to.unix_seconds() + 1) * 1000));
        let end = end.map_or(Ok(last + 1), first_since)?;
        Ok(start..end.max(start))
    }
}
