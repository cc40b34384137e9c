//! The rate of a limit (`10/min`, `1000/hour`, or `0` for no limit), and the counter that every limit and budget uses.
//!
//! Decision: the algorithm (GCRA) is implemented here, and takes the time as an argument. `apply` stores
//! counters in the records, and replicas would diverge if each read its own clock.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::timestamp::Timestamp;

/// A burst of `count`, refilled evenly over `per`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Rate {
    count: u32,
    per: Duration,
}

impl Rate {
    /// No limit.
    pub const OFF: Self = Self { count: 0, per: Duration::from_secs(1) };

    /// `count` requests in each `per`; a count of zero switches the limit off.
    pub const fn new(count: u32, per: Duration) -> Self {
        if count == 0 { Self::OFF } else { Self { count, per } }
    }

    /// The rate of `factor` such buckets together; no limit if either is 0.
    pub const fn times(self, factor: u32) -> Self {
        Self::new(self.count.saturating_mul(factor), self.per)
    }

    /// The burst, in requests.
    pub const fn count(self) -> u32 {
        self.count
    }

    /// The window that refills a whole burst.
    pub const fn per(self) -> Duration {
        self.per
    }
}

/// The used part of a limit. Its rate must not be off.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Counter {
    /// Time at which the whole burst is available again, in Unix microseconds.
    full_at: u64,
}

impl Counter {
    /// Counts one action, or returns the time until it is permitted.
    pub fn take(&mut self, rate: Rate, now: Timestamp) -> Result<(), Duration> {
        self.require(rate, now, 1)?;
        self.add(rate, now, 1);
        Ok(())
    }

    /// Returns the time until a number of actions is permitted, if they are not now.
    pub fn require(self, rate: Rate, now: Timestamp, actions: u32) -> Result<(), Duration> {
        let needed = self.used(rate, now) + rate.interval() * u64::from(actions);
        match needed.saturating_sub(rate.burst()) {
            0 => Ok(()),
            excess => Err(Duration::from_millis(excess.div_ceil(1000))),
        }
    }

    /// Counts actions, up to the whole burst. A negative number returns them.
    pub fn add(&mut self, rate: Rate, now: Timestamp, actions: i64) {
        let cost = actions.saturating_mul(rate.interval().cast_signed());
        self.full_at =
            micros(now) + self.used(rate, now).saturating_add_signed(cost).min(rate.burst());
    }

    /// The number of actions that are permitted now.
    pub fn remaining(self, rate: Rate, now: Timestamp) -> u32 {
        u32::try_from((rate.burst() - self.used(rate, now)) / rate.interval()).unwrap_or(u32::MAX)
    }

    /// Time at which the whole burst is available again.
    pub const fn full_at(self) -> Timestamp {
        Timestamp::from_unix_ms(self.full_at.div_ceil(1000))
    }

    /// Time until the whole burst is available, in microseconds.
    ///
    /// A count of more than two bursts dates from before a change of the clock or the rate, and has no effect. A small
    /// step back of the clock frees nothing.
    fn used(self, rate: Rate, now: Timestamp) -> u64 {
        let used = self.full_at.saturating_sub(micros(now));
        if used / 2 > rate.burst() { 0 } else { used.min(rate.burst()) }
    }
}

impl Rate {
    /// Time in which one action returns, in microseconds.
    fn interval(self) -> u64 {
        let window = u64::try_from(self.per.as_micros()).unwrap_or(u64::MAX);
        (window / u64::from(self.count.max(1))).max(1)
    }

    /// Time in which the whole burst returns, in microseconds.
    fn burst(self) -> u64 {
        self.interval() * u64::from(self.count)
    }
}

/// A cached response is counted again at each request, so it does not depend on this reading.
fn micros(time: Timestamp) -> u64 {
    time.unreported_ms().saturating_mul(1000)
}

const UNITS: [(&str, u64); 10] = [
    ("s", 1),
    ("sec", 1),
    ("second", 1),
    ("m", 60),
    ("min", 60),
    ("minute", 60),
    ("h", 3600),
    ("hour", 3600),
    ("d", 86_400),
    ("day", 86_400),
];

/// The text is not a rate.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "\"{0}\" is not a rate: write \"N/second\", \"N/min\", \"N/hour\" or \"N/day\", or \"0\" for no limit"
)]
pub struct InvalidRate(String);

impl FromStr for Rate {
    type Err = InvalidRate;

    fn from_str(text: &str) -> Result<Self, InvalidRate> {
        let invalid = || InvalidRate(text.into());
        if text.trim() == "0" {
            return Ok(Self::OFF);
        }
        let (count, unit) = text.split_once('/').ok_or_else(invalid)?;
        let count = count.trim().parse().map_err(|_| invalid())?;
        let unit = unit.trim();
        let (_, seconds) = UNITS.iter().find(|(name, _)| *name == unit).ok_or_else(invalid)?;
        Ok(Self::new(count, Duration::from_secs(*seconds)))
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.per.as_secs();
        let unit = ["second", "min", "hour", "day"]
            .into_iter()
            .find(|unit| UNITS.iter().any(|(name, length)| name == unit && *length == seconds));
        match unit {
            _ if self.count == 0 => f.write_str("0"),
            Some(unit) => write!(f, "{}/{unit}", self.count),
            None => write!(f, "{}/{seconds}s", self.count),
        }
    }
}

/// JSON and TOML contain the text. Records and commands contain the numbers, which may have any window.
impl Serialize for Rate {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.collect_str(self)
        } else {
            (self.count, self.per).serialize(serializer)
        }
    }
}

impl<'de> Deserialize<'de> for Rate {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
        } else {
            let (count, per) = Deserialize::deserialize(deserializer)?;
            Ok(Self { count, per })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_unix_ms(1_736_937_000_000);
    const HOUR: Duration = Duration::from_secs(3600);

    #[test]
    fn a_counter_allows_a_burst_and_then_refills_evenly() {
        let rate = Rate::new(3, HOUR);
        let mut counter = Counter::default();
        for left in [2, 1, 0] {
            assert_eq!((counter.take(rate, NOW), counter.remaining(rate, NOW)), (Ok(()), left));
            assert_eq!(counter.full_at(), NOW.after(HOUR * (3 - left) / 3));
        }
        assert_eq!(counter.take(rate, NOW), Err(HOUR / 3));
        let later = NOW.after(HOUR / 3);
        assert_eq!([(); 2].map(|()| counter.take(rate, later)), [Ok(()), Err(HOUR / 3)]);
        assert_eq!(counter.remaining(rate, NOW.after(HOUR * 3)), 3);
    }

    #[test]
    fn only_a_long_step_back_of_the_clock_resets_a_counter() {
        let rate = Rate::new(3, HOUR);
        for (step, remaining) in [(HOUR / 60, 0), (HOUR * 24, 3)] {
            let mut counter = Counter::default();
            counter.add(rate, NOW.after(step), 3);
            assert_eq!(counter.remaining(rate, NOW), remaining);
        }
    }

    #[test]
    fn a_high_rate_loses_nothing_to_rounding() {
        let rate = Rate::new(1_000_000, HOUR);
        let mut counter = Counter::default();
        (0..1000).for_each(|_| counter.take(rate, NOW).unwrap());
        assert_eq!(counter.remaining(rate, NOW), 999_000);
    }

    #[test]
    fn a_rate_survives_its_text() {
        for text in ["10/min", "3/hour", "1/second", "7/day", "0"] {
            let rate: Rate = text.parse().unwrap();
            assert_eq!(rate.to_string(), text);
        }
        assert_eq!("0/min".parse(), Ok(Rate::new(0, Duration::from_secs(60))));
    }

    #[test]
    fn an_invalid_rate_results_in_a_helpful_error() {
        for text in ["", "10", "10/week", "-1/min", "x/min", "10/"] {
            let error = text.parse::<Rate>().unwrap_err().to_string();
            assert!(error.contains("N/min"), "{error}");
        }
    }
}
