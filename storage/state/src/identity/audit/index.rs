//! Indexes of events. For each user, actor, type and organization there is a numbered list of events. A page of results and the
//! number of results therefore cost the same in a short and in a long log. Addresses have a plain index.
//!
//! The indexes change in the log entry that writes or removes an event.
//!
//! Decision: the newest entries of a list share one record with its bounds, so most events update that record
//! and insert none. An insertion costs more, because it reads and rewrites a database page among the records
//! of many users.

use std::cell::RefCell;
use std::ops::{ControlFlow, Range};

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use crate::frame::context::ApplyContext;
use crate::frame::effect::Topic;
use crate::frame::event::{ACTOR, Detail, Event, Personal};
use crate::frame::event_type::{OF_PRODUCT, PRODUCT_PREFIX};
use crate::frame::record::{self, Bound, Record};
use crate::frame::view::View;

/// A property that events have in common.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Criterion<'a> {
    User(UserId),
    /// The audit name of the type, or `app.*` for all events of the product.
    Type(&'a str),
    /// An organization that may read the event.
    Organization(OrganizationId),
    /// The party that has caused an event that is not about it.
    Actor(&'a str),
}

impl Criterion<'_> {
    fn to_bytes(self) -> [u8; 17] {
        let mut bytes = [0; 17];
        match self {
            Self::User(id) => bytes[1..].copy_from_slice(id.as_bytes()),
            Self::Type(name) => {
                bytes[0] = 1;
                bytes[1..].copy_from_slice(&digest(name));
            }
            Self::Organization(id) => {
                bytes[0] = 2;
                bytes[1..].copy_from_slice(id.as_bytes());
            }
            Self::Actor(name) => {
                bytes[0] = 3;
                bytes[1..].copy_from_slice(&digest(name));
            }
        }
        bytes
    }
}

/// Number of entries in a chunk.
const CHUNK: u64 = 16;

/// Consecutive entries of a list: the sequences of events. The key contains the criterion and the number of the chunk.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListChunk(Vec<u64>);

impl Record for ListChunk {
    const KIND: u16 = 82;
    const BOUND: Bound = Bound::Per("Event");
    type Key<'a> = ([u8; 17], u64);
}

/// The positions of a list, without a gap.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListBounds {
    /// Position of the first entry.
    pub first: u64,
    /// Position behind the last entry.
    pub end: u64,
}

/// The bounds of a list, and its entries after the last complete chunk.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListTail {
    bounds: ListBounds,
    sequences: Vec<u64>,
}

impl Record for ListTail {
    const KIND: u16 = 83;
    const BOUND: Bound = Bound::Per("Event");
    type Key<'a> = [u8; 17];
}

/// Index entry of an event that contains an address. The key contains the digest of the address and the sequence.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddressEntry(u64);

impl Record for AddressEntry {
    const KIND: u16 = 84;
    const BOUND: Bound = Bound::Per("Event");
    type Key<'a> = ([u8; 16], u64);
}

/// Adds a new event to the indexes, and notifies the readers of its lists.
pub(super) fn add(context: &mut ApplyContext<'_, '_>, event: &Event) -> Result<(), StorageError> {
    for criterion in criteria(event) {
        let key = criterion.to_bytes();
        let mut tail = context.get::<ListTail>(key)?.unwrap_or_default();
        let chunk = tail.bounds.end / CHUNK;
        tail.sequences.push(event.sequence);
        tail.bounds.end += 1;
        if tail.bounds.end.is_multiple_of(CHUNK) {
            context.put((key, chunk), &ListChunk(std::mem::take(&mut tail.sequences)))?;
        }
        context.put(key, &tail)?;
        match criterion {
            Criterion::Organization(id) => context.events_written(Topic::Organization(id)),
            Criterion::User(id) => context.events_written(Topic::User(id)),
            Criterion::Type(_) | Criterion::Actor(_) => {}
        }
    }
    for address in addresses(event) {
        context.put::<AddressEntry>(
            (digest(address), event.sequence),
            &AddressEntry(event.sequence),
        )?;
    }
    Ok(())
}

/// Removes the oldest event of the tenant from the indexes. It is the first one in each of its lists.
pub(super) fn remove(
    context: &mut ApplyContext<'_, '_>,
    event: &Event,
) -> Result<(), StorageError> {
    for criterion in criteria(event) {
        let key = criterion.to_bytes();
        let Some(mut tail) = context.get::<ListTail>(key)? else { continue };
        let chunk = tail.bounds.first / CHUNK;
        tail.bounds.first += 1;
        if tail.bounds.first.is_multiple_of(CHUNK) {
            context.delete::<ListChunk>((key, chunk));
        }
        if tail.bounds.first == tail.bounds.end {
            context.delete::<ListTail>(key);
        } else {
            context.put(key, &tail)?;
        }
    }
    remove_addresses(context, event);
    Ok(())
}

/// Removes an event from the index of addresses.
pub(super) fn remove_addresses(context: &mut ApplyContext<'_, '_>, event: &Event) {
    for address in addresses(event) {
        context.delete::<AddressEntry>((digest(address), event.sequence));
    }
}

/// The criteria of the lists that contain an event.
pub(super) fn criteria(event: &Event) -> impl Iterator<Item = Criterion<'_>> {
    let user = event.user.map(Criterion::User);
    let actor = event.text(ACTOR).map(Criterion::Actor);
    let of_product = event.name.starts_with(PRODUCT_PREFIX).then_some(Criterion::Type(OF_PRODUCT));
    let single =
        [user, actor, Some(Criterion::Type(&event.name)), of_product].into_iter().flatten();
    single.chain(event.readers().map(Criterion::Organization))
}

fn addresses(event: &Event) -> impl Iterator<Item = &str> {
    event.details.iter().filter_map(|(name, detail)| match detail {
        Detail::Personal(Personal::Kept(address)) if name == "email" || name == "username" => {
            Some(address.as_str())
        }
        _ => None,
    })
}

fn digest(text: &str) -> [u8; 16] {
    let mut digest = [0; 16];
    digest.copy_from_slice(&SecretHash::of(text).0[..16]);
    digest
}

/// The events that meet a criterion, in the order of their sequences.
pub(crate) struct EventList<'v> {
    view: View<'v>,
    key: [u8; 17],
    pub bounds: ListBounds,
    tail: Vec<u64>,
    /// Number and sequences of the chunk that `sequence` has read last. The cache of records has no chunks.
    last_read: RefCell<Option<(u64, Vec<u64>)>>,
}

impl<'v> EventList<'v> {
    pub fn open(view: View<'v>, criterion: Criterion<'_>) -> Result<Self, StorageError> {
        let key = criterion.to_bytes();
        let ListTail { bounds, sequences } = view.get::<ListTail>(key)?.unwrap_or_default();
        Ok(Self { view, key, bounds, tail: sequences, last_read: RefCell::default() })
    }

    /// The sequences of a chunk. Empty if it was removed in the meantime.
    fn chunk(&self, number: u64) -> Result<Vec<u64>, StorageError> {
        if number == self.bounds.end / CHUNK {
            return Ok(self.tail.clone());
        }
        Ok(self.view.get::<ListChunk>((self.key, number))?.map_or_else(Vec::new, |chunk| chunk.0))
    }

    /// The sequence at a position. May be `None` if the event was removed in the meantime.
    pub fn sequence(&self, position: u64) -> Result<Option<u64>, StorageError> {
        let number = position / CHUNK;
        let mut last_read = self.last_read.borrow_mut();
        let (_, chunk) = match &mut *last_read {
            Some(read) if read.0 == number => read,
            other => other.insert((number, self.chunk(number)?)),
        };
        Ok(chunk.get((position % CHUNK) as usize).copied())
    }

    /// Position of the first event after a sequence.
    pub fn position_after(&self, sequence: u64) -> Result<u64, StorageError> {
        let ListBounds { first, end } = self.bounds;
        let is_before =
            |position| Ok(self.sequence(position)?.is_none_or(|found| found <= sequence));
        // Most queries include the whole list, or none of it. They need no search.
        if first == end || is_before(end - 1)? {
            return Ok(end);
        }
        if self.sequence(first)?.is_some_and(|found| found > sequence) {
            return Ok(first);
        }
        first_position(first, end, is_before)
    }

    /// Visits the sequences from a position on.
    pub fn visit(
        &self,
        from: u64,
        mut visit: impl FnMut(u64) -> ControlFlow<()>,
    ) -> Result<(), StorageError> {
        let mut number = from / CHUNK;
        let last = self.bounds.end / CHUNK;
        while number <= last {
            let chunk = self.chunk(number)?;
            let skipped = from.saturating_sub(number * CHUNK);
            // A restored file can have gaps of any length.
            number = if chunk.is_empty() && number < last {
                self.stored_after(number)?.unwrap_or(last).clamp(number + 1, last)
            } else {
                number + 1
            };
            if chunk.into_iter().skip(skipped as usize).try_for_each(&mut visit).is_break() {
                break;
            }
        }
        Ok(())
    }

    /// Number of the next stored chunk.
    fn stored_after(&self, number: u64) -> Result<Option<u64>, StorageError> {
        let View { records, tenant } = self.view;
        let list = record::range::<ListChunk>(tenant, self.key);
        let mut next = None;
        let after = record::key::<ListChunk>(tenant, (self.key, number));
        records.scan(&list, Some(&after), &mut |key, _| {
            next = key[list.len()..].first_chunk().copied().map(u64::from_be_bytes);
            ControlFlow::Break(())
        })?;
        Ok(next)
    }
}

/// The first position in a sorted range for which `is_before` is false.
pub(crate) fn first_position(
    mut low: u64,
    mut high: u64,
    is_before: impl Fn(u64) -> Result<bool, StorageError>,
) -> Result<u64, StorageError> {
    while low < high {
        let middle = low + (high - low) / 2;
        if is_before(middle)? {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    Ok(low)
}

impl View<'_> {
    /// Visits the events about a user after a sequence, oldest first, and reads no others.
    pub fn events_of(
        &self,
        user: UserId,
        after: u64,
        visit: impl FnMut(Event) -> ControlFlow<()>,
    ) -> Result<(), StorageError> {
        self.visit_list(Criterion::User(user), after, visit)
    }

    /// Visits the events of an organization or, without one, all events after a sequence, and reads no others.
    pub(crate) fn visit_events(
        &self,
        organization: Option<OrganizationId>,
        after: u64,
        visit: impl FnMut(Event) -> ControlFlow<()>,
    ) -> Result<(), StorageError> {
        match organization {
            Some(id) => self.visit_list(Criterion::Organization(id), after, visit),
            None => self.scan((), Some(after), visit),
        }
    }

    /// The first events of an organization or, without one, of the tenant after a sequence.
    pub fn events_for(
        &self,
        organization: Option<OrganizationId>,
        after: u64,
        max: usize,
    ) -> Result<Vec<Event>, StorageError> {
        let mut events = Vec::new();
        self.visit_events(organization, after, |event| {
            events.push(event);
            if events.len() < max { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        Ok(events)
    }

    fn visit_list(
        &self,
        criterion: Criterion<'_>,
        after: u64,
        mut visit: impl FnMut(Event) -> ControlFlow<()>,
    ) -> Result<(), StorageError> {
        let list = EventList::open(*self, criterion)?;
        let mut failure = None;
        list.visit(list.position_after(after)?, |sequence| match self.get::<Event>(sequence) {
            Ok(Some(event)) => visit(event),
            Ok(None) => ControlFlow::Continue(()),
            Err(error) => {
                failure = Some(error);
                ControlFlow::Break(())
            }
        })?;
        failure.map_or(Ok(()), Err)
    }

    /// The sequences of the first events that meet a criterion after a sequence.
    pub(crate) fn sequences_of(
        &self,
        criterion: Criterion<'_>,
        after: u64,
        max: usize,
    ) -> Result<Vec<u64>, StorageError> {
        let list = EventList::open(*self, criterion)?;
        let first = list.position_after(after)?;
        let last = list.bounds.end.min(first.saturating_add(max as u64));
        (first..last).filter_map(|position| list.sequence(position).transpose()).collect()
    }

    /// The sequences in a range of the events that contain an address, in ascending order.
    pub(crate) fn sequences_with_address_in(
        &self,
        address: &str,
        range: &Range<u64>,
    ) -> Result<Vec<u64>, StorageError> {
        let key = digest(address);
        let mut found = Vec::new();
        self.scan(key, Some((key, range.start.saturating_sub(1))), |AddressEntry(sequence)| {
            if sequence >= range.end {
                return ControlFlow::Break(());
            }
            found.push(sequence);
            ControlFlow::Continue(())
        })?;
        Ok(found)
    }

    /// The sequences of the first events that contain an address after a sequence.
    pub(crate) fn sequences_with_address(
        &self,
        address: &str,
        after: u64,
        max: usize,
    ) -> Result<Vec<u64>, StorageError> {
        let key = digest(address);
        let entries = self.list_after::<AddressEntry>(key, Some((key, after)), max)?;
        Ok(entries.into_iter().map(|AddressEntry(sequence)| sequence).collect())
    }
}

/// Number of index entries of addresses, for tests.
#[cfg(test)]
pub(crate) fn address_entries(view: &View<'_>) -> usize {
    view.first::<AddressEntry>((), usize::MAX).map_or(0, |found| found.len())
}
