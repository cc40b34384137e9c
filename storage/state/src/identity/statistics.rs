//! Counters of a tenant: users, organizations, and sign-ups and logins by day.
//!
//! Invariant: the counters are derived from the events, in the log entry that writes them. If each command
//! counted for itself, a new way to create or delete users could forget it, and the totals would drift.

use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{organizations, sessions, users};
use crate::frame::capability::{Capability, RecordType};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    records: &[RecordType::of::<Totals>(), RecordType::of::<DayCounts>()],
    ..Capability::EMPTY
};

/// The number of days whose counts are kept.
pub const KEPT_DAYS: u64 = 90;

/// Length of a day.
pub const DAY_MS: u64 = 24 * 3_600_000;

/// The numbers of a tenant's users and organizations.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Totals {
    pub users: u32,
    pub organizations: u32,
}

impl Record for Totals {
    const KIND: u16 = 170;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The counts of one day in UTC.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DayCounts {
    /// Start of the day.
    pub start: Timestamp,
    /// New accounts, without imported ones.
    pub sign_ups: u64,
    pub logins: u64,
    pub failed_logins: u64,
}

impl Record for DayCounts {
    const KIND: u16 = 171;
    const BOUND: Bound = Bound::Per("Event");
    /// The number of the day modulo `KEPT_DAYS`. A day overwrites the oldest one, so that nothing has to expire.
    type Key<'a> = u64;
}

/// Counts an event.
pub(super) fn count(
    context: &mut ApplyContext<'_, '_>,
    event: &PendingEvent,
) -> Result<(), StorageError> {
    let event_type = event.event_type;
    if event_type == sessions::LOGGED_IN {
        change_day(context, |day| day.logins += 1)
    } else if event_type == sessions::LOGIN_FAILED {
        change_day(context, |day| day.failed_logins += 1)
    } else if event_type == users::CREATED {
        if event.text("method") != Some("import") {
            change_day(context, |day| day.sign_ups += 1)?;
        }
        change_totals(context, 1, 0)
    } else if event_type == users::DELETED {
        change_totals(context, -1, 0)
    } else if event_type == organizations::CREATED {
        change_totals(context, 0, 1)
    } else if event_type == organizations::DELETED {
        change_totals(context, 0, -1)
    } else {
        Ok(())
    }
}

fn change_day(
    context: &mut ApplyContext<'_, '_>,
    change: fn(&mut DayCounts),
) -> Result<(), StorageError> {
    let today = context.now.unix_ms() / DAY_MS;
    let mut counts = context.view().day_counts(today)?;
    change(&mut counts);
    context.put::<DayCounts>(today % KEPT_DAYS, &counts)
}

fn change_totals(
    context: &mut ApplyContext<'_, '_>,
    users: i32,
    organizations: i32,
) -> Result<(), StorageError> {
    let before = context.view().totals()?;
    let totals = Totals {
        users: before.users.saturating_add_signed(users),
        organizations: before.organizations.saturating_add_signed(organizations),
    };
    context.put::<Totals>((), &totals)
}

impl View<'_> {
    /// The numbers of users and organizations.
    pub fn totals(&self) -> Result<Totals, StorageError> {
        Ok(self.get::<Totals>(())?.unwrap_or_default())
    }

    /// The counts of the last days up to that of `now`, oldest first.
    pub fn last_days(&self, now: Timestamp, days: u64) -> Result<Vec<DayCounts>, StorageError> {
        let end = now.unix_ms() / DAY_MS + 1;
        (end.saturating_sub(days)..end).map(|day| self.day_counts(day)).collect()
    }

    /// The counts of a day, by its number since 1970.
    fn day_counts(&self, day: u64) -> Result<DayCounts, StorageError> {
        let start = Timestamp::from_unix_ms(day * DAY_MS);
        let stored = self.get::<DayCounts>(day % KEPT_DAYS)?;
        let empty = DayCounts { start, ..DayCounts::default() };
        Ok(stored.filter(|counts| counts.start == start).unwrap_or(empty))
    }
}
