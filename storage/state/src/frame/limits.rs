//! Limits of requests for one address. The counters are records: they are exact, the same on every
//! node, and survive a change of the leader. A command counts in the same entry in which it acts.
//!
//! Decision: the algorithm (GCRA) is implemented here in a few lines. `apply` must not read a
//! clock, and the library that the rest of the program uses reads one.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::rate::Rate;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, RecordType};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::level::{Bucket, Level};
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// Registration of the counters.
pub const CAPABILITY: Capability =
    Capability { records: &[RecordType::of::<Counter>()], ..Capability::EMPTY };

/// The rate of one kind of action. An extension that counts in memory uses the name of its limit as the bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActionLimit<B = Bucket> {
    /// The kind of counted action.
    pub bucket: B,
    /// The permitted rate.
    pub rate: Rate,
}

/// The count of one address.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counter {
    /// Time at which the full burst is available again, in Unix microseconds.
    full_at: u64,
}

/// An action beyond its limit.
#[derive(Debug, Clone, Copy)]
pub struct Exhausted<B> {
    /// Time until the next action is permitted.
    pub retry_after: Duration,
    pub level: Level<B>,
}

impl Record for Counter {
    const KIND: u16 = 69;
    const BOUND: Bound = Bound::Expiry(&["authentication", "account_changes"]);
    /// The bucket, and the owner of the count, such as a normalized address.
    type Key<'a> = (u8, &'a str);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.full_at())
    }
}

impl Counter {
    /// Time at which the whole burst is available.
    pub const fn full_at(self) -> Timestamp {
        Timestamp::from_unix_ms(self.full_at.div_ceil(1000))
    }
}

impl ActionLimit {
    /// Counts a request for `address` and returns the state of the limit, or rejects the request.
    pub fn take(
        &self,
        context: &mut ApplyContext<'_, '_>,
        address: &str,
    ) -> Result<Option<Level>, ApplyError> {
        let key = (self.bucket as u8, address);
        let mut counter = context.get::<Counter>(key)?.unwrap_or_default();
        let level = self.take_in_memory(&mut counter, context.now).map_err(
            |Exhausted { retry_after, level }| Rejection::LimitReached {
                retry_after,
                level: Some(level),
            },
        )?;
        if level.is_some() {
            context.put::<Counter>(key, &counter)?;
        }
        Ok(level)
    }

    /// Counts a request for `address`, if the limit allows it. Returns false if it does not.
    pub(crate) fn allows(
        &self,
        context: &mut ApplyContext<'_, '_>,
        address: &str,
    ) -> Result<bool, ApplyError> {
        match self.take(context, address) {
            Ok(_) => Ok(true),
            Err(ApplyError::Rejected(_)) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Returns the state of the limit for `owner` without counting a request.
    pub(crate) fn peek(
        &self,
        view: &View<'_>,
        owner: &str,
        now: Timestamp,
    ) -> Result<Option<Level>, StorageError> {
        let counter = view.get::<Counter>((self.bucket as u8, owner))?;
        Ok(counter.filter(|_| self.rate.count() > 0).map(|counter| self.level(counter, now)))
    }
}

impl<B: Copy> ActionLimit<B> {
    /// Counts an action whose counter is in the memory of the shard's leader.
    pub fn take_in_memory(
        &self,
        counter: &mut Counter,
        now: Timestamp,
    ) -> Result<Option<Level<B>>, Exhausted<B>> {
        if self.rate.count() == 0 {
            return Ok(None);
        }
        match self.after_one_more(counter.full_at, now) {
            Ok(full_at) => {
                counter.full_at = full_at;
                Ok(Some(self.level(*counter, now)))
            }
            Err(until) => {
                Err(Exhausted { retry_after: until.since(now), level: self.exhausted(until) })
            }
        }
    }

    /// The level without remaining quota, if the next action is permitted at `until`.
    fn exhausted(&self, until: Timestamp) -> Level<B> {
        let spent = self.interval() * u64::from(self.rate.count().saturating_sub(1));
        let full_at = until.after_ms(spent.div_ceil(1000));
        Level { bucket: self.bucket, limit: self.rate.count(), remaining: 0, full_at }
    }

    /// Adds one action and returns the time at which the full burst is available again. If the
    /// action is not permitted yet, the error contains the time at which it is.
    ///
    /// A recovery never takes longer than a full burst. Counts from before the clock was set back
    /// therefore have no effect.
    fn after_one_more(&self, full_at: u64, now: Timestamp) -> Result<u64, Timestamp> {
        let now = now.unix_ms().saturating_mul(1000);
        let burst = self.interval() * u64::from(self.rate.count());
        let next = Some(full_at).filter(|at| (now..=now + burst).contains(at)).unwrap_or(now);
        let next = next + self.interval();
        if next - now <= burst {
            Ok(next)
        } else {
            Err(Timestamp::from_unix_ms((next - burst).div_ceil(1000)))
        }
    }

    fn level(&self, counter: Counter, now: Timestamp) -> Level<B> {
        let owed = counter.full_at.saturating_sub(now.unix_ms().saturating_mul(1000));
        let used = u32::try_from(owed.div_ceil(self.interval())).unwrap_or(u32::MAX);
        let remaining = self.rate.count().saturating_sub(used);
        Level {
            bucket: self.bucket,
            limit: self.rate.count(),
            remaining,
            full_at: counter.full_at(),
        }
    }

    /// Time in which the quota recovers by one action, in microseconds.
    fn interval(&self) -> u64 {
        let window = u64::try_from(self.rate.per().as_micros()).unwrap_or(u64::MAX);
        (window / u64::from(self.rate.count().max(1))).max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_unix_ms(1_736_937_000_000);
    const HOUR: Duration = Duration::from_secs(3600);

    #[test]
    fn a_burst_then_a_steady_refill() {
        let limit = ActionLimit { bucket: Bucket::PasswordReset, rate: Rate::new(3, HOUR) };
        let mut full_at = 0;
        for left in [2, 1, 0] {
            full_at = limit.after_one_more(full_at, NOW).expect("within the burst");
            let level = limit.level(Counter { full_at }, NOW);
            assert_eq!(level.remaining, left);
            let spent = HOUR * (3 - left) / 3;
            assert_eq!(level.full_at, NOW.after(spent));
        }
        let until = limit.after_one_more(full_at, NOW).expect_err("the burst is spent");
        assert_eq!(until, NOW.after(HOUR / 3));
        assert_eq!(limit.exhausted(until).full_at, NOW.after(HOUR));
        let later = limit.after_one_more(full_at, until).expect("one is back");
        assert_eq!(limit.after_one_more(later, until), Err(until.after(HOUR / 3)));
        let whole = limit.after_one_more(later, NOW.after(HOUR * 3)).expect("all are back");
        assert_eq!(limit.level(Counter { full_at: whole }, NOW.after(HOUR * 3)).remaining, 2);
    }

    #[test]
    fn a_count_from_before_the_time_was_set_back_takes_nothing_away() {
        let limit = ActionLimit { bucket: Bucket::PasswordReset, rate: Rate::new(3, HOUR) };
        let ahead = limit.after_one_more(0, NOW.after(HOUR * 24)).expect("within the burst");
        let full_at = limit.after_one_more(ahead, NOW).expect("within the burst");
        assert_eq!(limit.level(Counter { full_at }, NOW).remaining, 2);
    }

    #[test]
    fn a_rate_of_many_loses_nothing_to_rounding() {
        let limit = ActionLimit { bucket: Bucket::MagicLink, rate: Rate::new(1_000_000, HOUR) };
        let mut full_at = 0;
        for _ in 0..1000 {
            full_at = limit.after_one_more(full_at, NOW).expect("within the burst");
        }
        assert_eq!(limit.level(Counter { full_at }, NOW).remaining, 999_000);
    }
}
