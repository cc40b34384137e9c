//! Detection of a jump of the node's time into the future.
//!
//! Decision: a jump and a long stop look the same, and both delay erasures by a day of uptime. A late erasure costs
//! some space. An early one, under next year's date, would delete the whole audit log.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The largest step forward that is no jump. A night without power stays below it, and so does a wrong time zone.
pub const MAX_STEP: Duration = Duration::from_hours(36);

/// Uptime after which the time that follows a jump is trusted.
const HOLD: Duration = Duration::from_hours(24);

/// The state of the detection. A node stores it for its next start. Times are in milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeMark {
    /// The time of the node.
    time: i64,
    /// The time without the jump; equal to `time` if there is none.
    trusted: i64,
    /// The uptime that has yet to pass until `time` is trusted.
    hold: i64,
}

/// A jump that still delays erasures.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Jump {
    /// The distance from the time without the jump.
    pub by: Duration,
    /// The uptime after which erasures continue.
    pub remaining: Duration,
}

impl TimeMark {
    /// Creates the mark of a trusted time, in Unix milliseconds.
    pub fn at(time: i64) -> Self {
        Self { time, trusted: time, hold: 0 }
    }

    /// Returns the mark for a new reading of the time, after `elapsed` milliseconds of uptime.
    pub(super) fn advance(self, time: i64, elapsed: i64) -> Self {
        let is_jump = |from: i64| {
            time.saturating_sub(from).saturating_sub(elapsed) > super::milliseconds(MAX_STEP)
        };
        // A second jump starts the day again, and a corrected clock ends it.
        let hold = if is_jump(self.time) {
            super::milliseconds(HOLD)
        } else {
            self.hold.saturating_sub(elapsed)
        };
        if hold > 0 && is_jump(self.trusted) {
            Self { time, trusted: self.trusted.saturating_add(elapsed), hold }
        } else {
            Self::at(time)
        }
    }

    pub(super) fn trust(self) -> Self {
        Self::at(self.time)
    }

    pub(super) fn jump(self) -> Option<Jump> {
        (self.hold > 0).then(|| Jump {
            by: Duration::from_millis(self.time.abs_diff(self.trusted)),
            remaining: Duration::from_millis(self.hold.unsigned_abs()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: i64 = 3_600_000;
    const YEAR: i64 = 365 * 24 * HOUR;

    #[test]
    fn a_jump_lasts_for_a_day_of_uptime_or_until_its_correction() {
        assert_eq!(TimeMark::at(0).advance(YEAR, YEAR).jump(), None);
        assert_eq!(TimeMark::at(0).advance(25 * HOUR, 0).jump(), None);
        let late = TimeMark::at(0).advance(YEAR, 0).advance(YEAR + 23 * HOUR, 23 * HOUR);
        let remaining = |mark: TimeMark| mark.jump().map(|jump| jump.remaining.as_secs() / 3600);
        assert_eq!(remaining(late), Some(1));
        assert_eq!(remaining(late.advance(YEAR + 30 * HOUR, 0)), Some(1), "a stop is no uptime");
        assert_eq!(remaining(late.advance(2 * YEAR, 0)), Some(24));
        assert_eq!(remaining(late.advance(YEAR + 24 * HOUR, HOUR)), None);
        assert_eq!(remaining(late.advance(24 * HOUR, 0)), None);
    }
}
