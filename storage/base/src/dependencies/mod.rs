//! Dependencies of a computed value: the records that it has read, and the period in which it stays the same.
//!
//! [`record`] runs a computation. Each read of a record and each comparison of times reports to it, so no rule has to
//! declare what it depends on. A cache may serve the value while [`Dependencies::are_valid_at`] is true.

#[cfg(test)]
mod tests;
mod watches;

use std::cell::{Cell, RefCell};
use std::sync::Arc;

use self::watches::Watch;
pub use self::watches::Watches;
use crate::timestamp::Timestamp;

/// Maximum number of records and ranges of one value. A value with more is never valid.
const MAX_WATCHES: usize = 256;

/// Memory of a watch, with its place in the table, in bytes.
const WATCH_BYTES: usize = 80;

/// A period in Unix milliseconds, without its end. An empty one marks a value that must not be reused.
#[derive(Clone, Copy, Default)]
struct Period {
    start: u64,
    end: u64,
}

impl Period {
    fn is_empty(self) -> bool {
        self.end <= self.start
    }
}

thread_local! {
    /// The period of the running computation, if there is one.
    static PERIOD: Cell<Option<Period>> = const { Cell::new(None) };
    /// Its watches.
    static WATCHES: RefCell<Vec<Arc<Watch>>> = const { RefCell::new(Vec::new()) };
}

/// The dependencies of one value. The default ones are never valid.
#[derive(Default)]
pub struct Dependencies {
    watches: Box<[Arc<Watch>]>,
    period: Period,
}

impl Dependencies {
    /// True if the computation would have the same result at this time.
    pub fn are_valid_at(&self, now: Timestamp) -> bool {
        (self.period.start..self.period.end).contains(&now.unreported_ms()) && self.are_unchanged()
    }

    /// True if no record has changed. This is sufficient for a computation that reads no clock.
    pub fn are_unchanged(&self) -> bool {
        !self.period.is_empty() && !self.watches.iter().any(|watch| watch.has_changed())
    }

    /// Adds these dependencies to the running computation, which uses their value.
    pub fn inherit(&self) {
        end_at(if self.period.is_empty() {
            Timestamp::MIN
        } else {
            Timestamp::from_unix_ms(self.period.end)
        });
        for watch in &self.watches {
            add_watch(|known| std::ptr::eq(known, &**watch), || watch.clone());
        }
    }

    /// Estimates the memory in bytes. A shared watch counts for each value, because each may outlive the others.
    pub fn bytes(&self) -> usize {
        self.watches.len() * WATCH_BYTES
    }
}

/// Runs a computation on this thread, and returns its dependencies. Its clock must return [`frozen_time`].
pub fn record<T>(now: Timestamp, compute: impl FnOnce() -> T) -> (T, Dependencies) {
    /// The state of an enclosing computation, which is restored after a panic too.
    struct Outer(Option<Period>, Vec<Arc<Watch>>);
    impl Drop for Outer {
        fn drop(&mut self) {
            PERIOD.set(self.0);
            WATCHES.set(std::mem::take(&mut self.1));
        }
    }

    let unlimited = Period { start: now.unreported_ms(), end: u64::MAX };
    let _outer = Outer(PERIOD.replace(Some(unlimited)), WATCHES.replace(Vec::with_capacity(16)));
    let value = compute();
    let period = PERIOD.get().unwrap_or(unlimited);
    (value, Dependencies { watches: WATCHES.take().into(), period })
}

/// The time of the running computation, if there is one.
pub fn frozen_time() -> Option<Timestamp> {
    PERIOD.get().map(|period| Timestamp::from_unix_ms(period.start))
}

/// Limits the reuse of the running computation's value to the time before `end`.
pub fn end_at(end: Timestamp) {
    PERIOD.set(
        PERIOD.get().map(|period| Period { end: period.end.min(end.unreported_ms()), ..period }),
    );
}

/// Forbids the reuse of the running computation's value. It has an effect, or an input that is not recorded.
pub fn forbid_reuse() {
    end_at(Timestamp::MIN);
}

/// Reports a comparison. Its result may change when the present reaches one of the times.
#[inline]
pub(crate) fn report_comparison(times: [Timestamp; 2]) {
    let Some(Period { start, .. }) = PERIOD.get() else { return };
    if times == [Timestamp::from_unix_ms(start); 2] {
        end_at(Timestamp::from_unix_ms(start.saturating_add(1)));
    }
    times.into_iter().filter(|time| time.unreported_ms() > start).for_each(end_at);
}

/// Reports a calculation with a time. If that is the present, the result changes with the next millisecond.
#[inline]
pub(crate) fn report_calculation(time: Timestamp) {
    if frozen_time() == Some(time) {
        end_at(Timestamp::from_unix_ms(time.unreported_ms().saturating_add(1)));
    }
}

/// True if a computation runs whose value may still be reused.
fn is_recording() -> bool {
    PERIOD.get().is_some_and(|period| !period.is_empty())
}

/// Adds a watch to the running computation, unless it has that one already.
fn add_watch(is_same: impl Fn(&Watch) -> bool, create: impl FnOnce() -> Arc<Watch>) {
    if !is_recording() {
        return;
    }
    WATCHES.with_borrow_mut(|watches| {
        if watches.len() == MAX_WATCHES {
            forbid_reuse();
        } else if !watches.iter().any(|known| is_same(known)) {
            watches.push(create());
        }
    });
}
