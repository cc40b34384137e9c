//! Limits of requests for one address. The counters are records: they are exact, the same on every
//! node, and survive a change of the leader. A command counts in the same entry in which it acts.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::rate::{Counter, Rate};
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
        let taken = counter.take(self.rate, now);
        let level = self.level(*counter, now);
        taken.map(|()| Some(level)).map_err(|retry_after| Exhausted { retry_after, level })
    }

    fn level(&self, counter: Counter, now: Timestamp) -> Level<B> {
        let limit = self.rate.count();
        let remaining = counter.remaining(self.rate, now);
        Level { bucket: self.bucket, limit, remaining, full_at: counter.full_at() }
    }
}
