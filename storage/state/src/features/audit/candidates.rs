//! The events that a query has to read: those that meet the rarest of its conditions, newest first.

use std::ops::Range;

use janua_base::error::StorageError;

use super::EventFilter;
use crate::frame::view::View;
use crate::identity::audit::index::{Criterion, EventList};

/// A part of an index, or of the whole log.
struct Part<'v> {
    /// `None` for the whole log, whose positions are sequences.
    list: Option<EventList<'v>>,
    positions: Range<u64>,
    /// The sequence at the last position, if it was read.
    newest: Option<u64>,
}

impl<'v> Part<'v> {
    fn of(
        view: View<'v>,
        criterion: Criterion<'_>,
        sequences: &Range<u64>,
    ) -> Result<Self, StorageError> {
        let list = EventList::open(view, criterion)?;
        let first = list.position_after(sequences.start.saturating_sub(1))?;
        let end = list.position_after(sequences.end.saturating_sub(1))?.max(first);
        Ok(Self { list: Some(list), positions: first..end, newest: None })
    }

    /// Reads the last sequence. The retention removes the oldest events first, so a missing one ends the part.
    fn read_newest(&mut self) -> Result<(), StorageError> {
        if let (None, Some(position)) = (self.newest, self.positions.clone().next_back()) {
            self.newest =
                self.list.as_ref().map_or(Ok(Some(position)), |list| list.sequence(position))?;
        }
        Ok(())
    }

    fn drop_newest(&mut self, count: u64) {
        self.positions.end = self.positions.end.saturating_sub(count).max(self.positions.start);
        self.newest = None;
    }
}

/// Sequences of events. Several types have a part each.
pub(super) struct Candidates<'v> {
    parts: Vec<Part<'v>>,
    /// True if every candidate meets all conditions.
    pub is_exact: bool,
}

impl<'v> Candidates<'v> {
    /// Selects the candidates in a range of sequences.
    pub fn of(
        view: View<'v>,
        filter: &EventFilter,
        sequences: Range<u64>,
    ) -> Result<Self, StorageError> {
        let mut types: Vec<_> = filter.types.iter().map(|one| one.audit_name).collect();
        types.sort_unstable();
        types.dedup();
        let mut conditions: Vec<Vec<Criterion<'_>>> = vec![
            filter.user.map(Criterion::User).into_iter().collect(),
            filter.organization.map(Criterion::Organization).into_iter().collect(),
            filter.actor.as_deref().map(Criterion::Actor).into_iter().collect(),
            types.into_iter().map(Criterion::Type).collect(),
        ];
        conditions.retain(|criteria| !criteria.is_empty());
        let is_exact = conditions.len() <= 1;
        let mut choices = Vec::new();
        for criteria in conditions {
            let parts = criteria.into_iter().map(|one| Part::of(view, one, &sequences));
            choices.push(Self { parts: parts.collect::<Result<_, _>>()?, is_exact });
        }
        let whole_log = Part { list: None, positions: sequences, newest: None };
        let rarest = choices.into_iter().min_by_key(Self::count);
        Ok(rarest.unwrap_or(Self { parts: vec![whole_log], is_exact }))
    }

    /// The number of candidates that are left.
    pub fn count(&self) -> u64 {
        self.parts.iter().map(|part| part.positions.end - part.positions.start).sum()
    }

    /// Removes and returns the highest sequence.
    pub fn pop(&mut self) -> Result<Option<u64>, StorageError> {
        self.parts.iter_mut().try_for_each(Part::read_newest)?;
        let Some(part) = self.parts.iter_mut().max_by_key(|part| part.newest) else {
            return Ok(None);
        };
        let sequence = part.newest;
        part.drop_newest(1);
        Ok(sequence)
    }

    /// Removes the highest sequences. This reads nothing if there is one part.
    pub fn skip(&mut self, count: u64) -> Result<(), StorageError> {
        if let [only] = &mut *self.parts {
            only.drop_newest(count);
            return Ok(());
        }
        (0..count.min(self.count())).try_for_each(|_| self.pop().map(drop))
    }
}
