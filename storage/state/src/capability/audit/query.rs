//! Queries of the audit log, and reads for event streams.

use std::ops::{ControlFlow, Range};

use janua_base::error::StorageError;
use janua_base::ids::{EventId, OrganizationId, UserId};
use janua_base::timestamp::Timestamp;

use super::index::{Criterion, EventList, first_position};
use super::{Head, chain_hash};
use crate::event::{Event, EventType};
use crate::pagination::{Cursor, Page, PageRequest};
use crate::view::View;

/// Maximum number of events that one read of a stream inspects.
const INSPECTED: usize = 1000;

/// Conditions that events must meet, all together.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EventFilter {
    pub user: Option<UserId>,
    /// The types; any if there are none.
    pub types: Vec<EventType>,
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
}

impl EventFilter {
    /// True if an event meets the conditions, apart from the time.
    pub fn matches(&self, event: &Event) -> bool {
        self.user.is_none_or(|user| event.user == Some(user))
            && event.is_visible_to(self.organization)
            && (self.types.is_empty() || self.types.iter().any(|one| one.audit_name == event.name))
    }

    fn criteria(&self) -> Vec<Criterion<'_>> {
        let mut criteria: Vec<_> = self.user.map(Criterion::User).into_iter().collect();
        criteria.extend(self.organization.map(Criterion::Organization));
        if let [only] = &*self.types {
            criteria.push(Criterion::Type(only.audit_name));
        }
        criteria
    }
}

impl View<'_> {
    /// Finds events, newest first. Returns each with the result of its verification.
    ///
    /// With at most one condition besides the time, it reads only the events of the page. With several conditions, it
    /// reads the events that meet the rarest of them.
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
        let known_total = request.cursor.as_ref().and_then(Cursor::total);
        let (offset, limit) = (request.offset, request.limit);
        let page_end = offset.saturating_add(limit);
        let criteria = filter.criteria();
        let is_indexed = criteria.len() <= 1 && filter.types.len() <= 1;
        let mut lists = Vec::with_capacity(criteria.len());
        for criterion in criteria {
            let list = EventList::open(*self, criterion)?;
            let first = list.position_after(range.start.saturating_sub(1))?;
            let end = list.position_after(range.end.saturating_sub(1))?.max(first);
            lists.push((list, first..end));
        }
        let rarest = lists.into_iter().min_by_key(|(_, positions)| positions.end - positions.start);
        let positions = rarest.as_ref().map_or(range, |(_, positions)| positions.clone());
        let read = |position: u64| {
            let sequence = match &rarest {
                Some((list, _)) => list.sequence(position)?,
                None => Some(position),
            };
            sequence.map_or(Ok(None), |sequence| self.get::<Event>(sequence))
        };
        let mut events = Vec::new();
        let count = if is_indexed {
            for position in positions.clone().rev().skip(offset).take(limit) {
                events.extend(read(position)?);
            }
            usize::try_from(positions.end - positions.start).unwrap_or(usize::MAX)
        } else {
            let mut count = 0;
            for position in positions.rev() {
                let Some(event) = read(position)?.filter(|event| filter.matches(event)) else {
                    continue;
                };
                if count >= offset && events.len() < limit {
                    events.push(event);
                }
                count += 1;
                if known_total.is_some() && count > page_end {
                    break;
                }
            }
            count
        };
        let total = known_total.unwrap_or_else(|| u32::try_from(count).unwrap_or(u32::MAX));
        let last = events.last().filter(|_| count > page_end);
        let next = last.map(|event| Cursor::with_total(event.sequence, total));
        let mut items = Vec::with_capacity(events.len());
        for event in events {
            let is_valid = self.is_chained(&event)?;
            items.extend(event.shown_to(filter.organization).map(|event| (event, is_valid)));
        }
        Ok(Page { items, total, next })
    }

    /// Reads the next events of a stream.
    pub fn next_events(
        &self,
        filter: &EventFilter,
        after: u64,
        max: usize,
    ) -> Result<EventBatch, StorageError> {
        let mut batch = EventBatch { events: Vec::new(), last: after, has_more: false };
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
        let end = to.map(|to| Timestamp((to.unix_seconds() + 1) * 1000));
        let end = end.map_or(Ok(last + 1), first_since)?;
        Ok(start..end.max(start))
    }
}
