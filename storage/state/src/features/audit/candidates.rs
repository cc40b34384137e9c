//! The events that a query has to read: those in the lists of all its conditions, newest first.

use std::cmp::Reverse;
use std::ops::Range;

use janua_base::error::StorageError;

use super::EventFilter;
use crate::frame::event_type::{OF_PRODUCT, PRODUCT_PREFIX};
use crate::frame::view::View;
use crate::identity::audit::index::{Criterion, EventList, first_position};

/// The sequences at the positions of a part.
enum Source<'v> {
    /// The whole log, whose positions are sequences.
    Log,
    List(EventList<'v>),
    /// Ascending sequences from the index of addresses, which has no positions.
    Read(Vec<u64>),
}

/// A part of an index, or of the whole log.
struct Part<'v> {
    source: Source<'v>,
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
        Ok(Self { source: Source::List(list), positions: first..end, newest: None })
    }

    /// The events that contain an address, and for a reader of the whole log those of its account. No event is in both.
    fn of_address(
        view: View<'v>,
        email: &str,
        includes_account: bool,
        sequences: &Range<u64>,
    ) -> Result<Vec<Self>, StorageError> {
        let mut found = view.sequences_with_address_in(email, sequences)?;
        let mut parts = Vec::new();
        if includes_account && let Some(user) = view.user_by_email(email)? {
            let of_user = || Self::of(view, Criterion::User(user.profile.id), sequences);
            let mut listed = of_user()?;
            for sequence in std::mem::take(&mut found).into_iter().rev() {
                if !listed.descend_to(sequence)? {
                    found.push(sequence);
                }
            }
            found.reverse();
            parts.push(of_user()?);
        }
        let positions = 0..found.len() as u64;
        parts.push(Self { source: Source::Read(found), positions, newest: None });
        Ok(parts)
    }

    fn count(&self) -> u64 {
        self.positions.end - self.positions.start
    }

    /// Reads the lowest of the newest sequences. The retention removes the oldest events first, so a missing one ends
    /// the part.
    fn lowest_of_newest(&self, count: u64) -> Result<Option<u64>, StorageError> {
        if self.positions.is_empty() {
            return Ok(None);
        }
        let position = self.positions.end - count.min(self.count());
        match &self.source {
            Source::Log => Ok(Some(position)),
            Source::List(list) => list.sequence(position),
            Source::Read(sequences) => {
                Ok(usize::try_from(position).ok().and_then(|at| sequences.get(at)).copied())
            }
        }
    }

    /// Reads the last sequence.
    fn read_newest(&mut self) -> Result<(), StorageError> {
        if self.newest.is_none() {
            self.newest = self.lowest_of_newest(1)?;
        }
        Ok(())
    }

    fn drop_newest(&mut self, count: u64) {
        self.positions.end = self.positions.end.saturating_sub(count).max(self.positions.start);
        self.newest = None;
    }

    /// Removes the sequences above this one, and returns true if it is the newest one then.
    ///
    /// The steps double, so the number of reads grows with the logarithm of the distance.
    fn descend_to(&mut self, sequence: u64) -> Result<bool, StorageError> {
        self.read_newest()?;
        let mut step = 1;
        while self.newest > Some(sequence) {
            if self.lowest_of_newest(step)? > Some(sequence) {
                self.drop_newest(step);
            } else {
                let is_above = |index| Ok(self.lowest_of_newest(index + 1)? > Some(sequence));
                self.drop_newest(first_position(1, step, is_above)?);
            }
            self.read_newest()?;
            step *= 2;
        }
        Ok(self.newest == Some(sequence))
    }
}

/// Sequences of events. Several types have a part each.
pub(super) struct Candidates<'v> {
    /// The lists of the rarest condition.
    parts: Vec<Part<'v>>,
    /// The lists of each further condition.
    others: Vec<Vec<Part<'v>>>,
    /// True if one condition is an address, which the event alone does not decide.
    has_address: bool,
    /// True if the lists decide all conditions, so that every candidate meets them.
    pub is_indexed: bool,
}

impl<'v> Candidates<'v> {
    /// Selects the candidates in a range of sequences.
    pub fn of(
        view: View<'v>,
        filter: &EventFilter,
        sequences: Range<u64>,
    ) -> Result<Self, StorageError> {
        let mut types: Vec<_> = filter.types.iter().map(String::as_str).collect();
        // A pattern such as `app.invoice.*` has no list of its own, so it reads that of all the product's events.
        let has_pattern = types.iter().any(|name| name.ends_with('*'));
        let has_exact_lists = !has_pattern || types.contains(&OF_PRODUCT);
        if has_pattern {
            types.retain(|name| !name.starts_with(PRODUCT_PREFIX));
            types.push(OF_PRODUCT);
        }
        types.sort_unstable();
        types.dedup();
        let mut conditions: Vec<Vec<Criterion<'_>>> = vec![
            filter.user.map(Criterion::User).into_iter().collect(),
            filter.organization.map(Criterion::Organization).into_iter().collect(),
            filter.actor.as_deref().map(Criterion::Actor).into_iter().collect(),
            types.into_iter().map(Criterion::Type).collect(),
        ];
        conditions.retain(|criteria| !criteria.is_empty());
        // An organization does not see the details of its guests' events.
        let needs_details = filter.actor.is_some() || filter.email.is_some();
        let hides_details = needs_details && filter.organization.is_some();
        let mut others = Vec::new();
        if let Some(email) = &filter.email {
            others.push(Part::of_address(view, email, filter.organization.is_none(), &sequences)?);
        }
        for criteria in conditions {
            let parts = criteria.into_iter().map(|one| Part::of(view, one, &sequences));
            others.push(parts.collect::<Result<Vec<_>, _>>()?);
        }
        others.sort_by_key(|parts| Reverse(parts.iter().map(Part::count).sum::<u64>()));
        let whole_log = Part { source: Source::Log, positions: sequences, newest: None };
        let parts = others.pop().unwrap_or_else(|| vec![whole_log]);
        let is_indexed = has_exact_lists && !hides_details;
        Ok(Self { parts, others, has_address: filter.email.is_some(), is_indexed })
    }

    /// True if [`Self::count`] is the number of events that meet all conditions.
    pub fn is_exact(&self) -> bool {
        self.is_indexed && self.others.is_empty()
    }

    /// The number of sequences that are left in the lists of the rarest condition.
    pub fn count(&self) -> u64 {
        self.parts.iter().map(Part::count).sum()
    }

    /// Removes and returns the highest sequence of the rarest condition.
    pub fn pop(&mut self) -> Result<Option<u64>, StorageError> {
        self.parts.iter_mut().try_for_each(Part::read_newest)?;
        let Some(part) = self.parts.iter_mut().max_by_key(|part| part.newest) else {
            return Ok(None);
        };
        let sequence = part.newest;
        part.drop_newest(1);
        Ok(sequence)
    }

    /// Removes and returns the highest sequence that every condition lists. It reads no event.
    pub fn pop_common(&mut self) -> Result<Option<u64>, StorageError> {
        while let Some(sequence) = self.pop()? {
            if self.is_in_others(sequence)? {
                return Ok(Some(sequence));
            }
        }
        Ok(None)
    }

    /// Removes and returns the highest sequence whose event [`EventFilter::matches`] has to check.
    pub fn pop_to_read(&mut self) -> Result<Option<u64>, StorageError> {
        if self.has_address { self.pop_common() } else { self.pop() }
    }

    fn is_in_others(&mut self, sequence: u64) -> Result<bool, StorageError> {
        'conditions: for parts in &mut self.others {
            for part in parts {
                if part.descend_to(sequence)? {
                    continue 'conditions;
                }
            }
            return Ok(false);
        }
        Ok(true)
    }

    /// Removes the highest sequences. This reads nothing if there is one part. With several, the number of reads grows
    /// with the logarithm of `count`.
    pub fn skip(&mut self, count: u64) -> Result<(), StorageError> {
        if let [only] = &mut *self.parts {
            only.drop_newest(count);
            return Ok(());
        }
        self.parts.retain(|part| part.count() > 0);
        let mut left = count.min(self.count());
        while left > 0 {
            let step = (left / (2 * self.parts.len() as u64)).max(1);
            left = self.skip_in_steps(left, step)?;
        }
        Ok(())
    }

    /// Removes some of the `left` highest sequences, up to `step` of one part at a time. Returns the number that is left.
    ///
    /// Each round removes the step whose last sequence is the highest. That never skips too far: each other
    /// part has fewer than `step` higher sequences, so the whole step is among the `left` highest.
    fn skip_in_steps(&mut self, mut left: u64, step: u64) -> Result<u64, StorageError> {
        let max_rank = step + (step - 1) * (self.parts.len() as u64 - 1);
        let ends = self.parts.iter().map(|part| part.lowest_of_newest(step));
        let mut ends = ends.collect::<Result<Vec<_>, _>>()?;
        while left >= max_rank {
            let steps = self.parts.iter_mut().zip(&mut ends).filter(|(part, _)| part.count() > 0);
            let Some((part, end)) = steps.max_by_key(|(_, end)| **end) else { return Ok(0) };
            left -= step.min(part.count());
            part.drop_newest(step);
            *end = part.lowest_of_newest(step)?;
        }
        Ok(left)
    }
}
