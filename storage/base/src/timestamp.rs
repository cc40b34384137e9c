//! Points in time: Unix milliseconds internally, RFC 3339 in UTC externally.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::dependencies::{report_calculation, report_comparison};

/// The last moment of the year 9999, the latest that RFC 3339 can represent (§5.6).
const LAST_MS: u64 = 253_402_300_799_999;

/// Unix milliseconds. The text form, also in JSON, is `2025-01-15T10:30:00Z`: whole seconds, UTC.
///
/// Comparisons and calculations report to [`crate::dependencies`], so that a cached value ends exactly on time.
/// The number is private, so that no rule reads it without a report.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Timestamp(u64);

crate::serde_with_text_form!(Timestamp);

impl Ord for Timestamp {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        report_comparison([*self, *other]);
        self.0.cmp(&other.0)
    }
}

impl PartialOrd for Timestamp {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Timestamp {
    /// The start of 1970, before all records.
    pub const MIN: Self = Self(0);
    /// A time that never comes.
    pub const MAX: Self = Self(u64::MAX);

    /// Creates a time from Unix milliseconds.
    pub const fn from_unix_ms(ms: u64) -> Self {
        Self(ms)
    }

    /// Unix milliseconds. A cached value that reads them from the present time lasts one millisecond, so prefer a
    /// comparison.
    #[inline]
    pub fn unix_ms(self) -> u64 {
        report_calculation(self);
        self.0
    }

    /// Unix milliseconds without a report. No cached value may depend on them.
    pub const fn unreported_ms(self) -> u64 {
        self.0
    }

    /// Unix seconds, rounded down.
    pub fn unix_seconds(self) -> u64 {
        self.unix_ms() / 1000
    }

    /// Adds `span`.
    pub fn after(self, span: Duration) -> Self {
        self.after_ms(u64::try_from(span.as_millis()).unwrap_or(u64::MAX))
    }

    /// Adds milliseconds.
    pub fn after_ms(self, ms: u64) -> Self {
        Self(self.unix_ms().saturating_add(ms))
    }

    /// The absolute difference between two moments.
    pub fn distance(self, other: Self) -> Duration {
        Duration::from_millis(self.unix_ms().abs_diff(other.unix_ms()))
    }

    /// Time since `earlier`; zero if that is in the future.
    pub fn since(self, earlier: Self) -> Duration {
        Duration::from_millis(self.unix_ms().saturating_sub(earlier.unix_ms()))
    }
}

/// The text is not a point in time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a time as in RFC 3339")]
pub struct InvalidTimestamp;

impl FromStr for Timestamp {
    type Err = InvalidTimestamp;

    /// Times before 1970 are read as 1970: no record is older.
    fn from_str(text: &str) -> Result<Self, InvalidTimestamp> {
        // `time` accepts any character between date and time.
        if !matches!(text.as_bytes().get(10), Some(b'T' | b't' | b' ')) {
            return Err(InvalidTimestamp);
        }
        let time = OffsetDateTime::parse(text, &Rfc3339).map_err(|_| InvalidTimestamp)?;
        let ms = time.unix_timestamp_nanos() / 1_000_000;
        let ms = u64::try_from(ms.max(0)).map_err(|_| InvalidTimestamp)?;
        if ms <= LAST_MS { Ok(Self(ms)) } else { Err(InvalidTimestamp) }
    }
}

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let written = Self(self.0.min(LAST_MS));
        let seconds = i64::try_from(written.unix_seconds()).unwrap_or_default();
        let text = OffsetDateTime::from_unix_timestamp(seconds)
            .ok()
            .and_then(|moment| moment.format(&Rfc3339).ok())
            .ok_or(fmt::Error)?;
        f.write_str(&text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timestamp_is_formatted_as_rfc_3339() {
        assert_eq!(Timestamp(1_736_937_000_999).to_string(), "2025-01-15T10:30:00Z");
        assert_eq!(Timestamp(0).to_string(), "1970-01-01T00:00:00Z");
        assert_eq!("2025-01-15T11:30:00.999+01:00".parse(), Ok(Timestamp(1_736_937_000_999)));
        assert_eq!("2025-01-15".parse::<Timestamp>(), Err(InvalidTimestamp));
        assert_eq!("2025-01-15 10:30:00z".parse(), Ok(Timestamp(1_736_937_000_000)));
        assert_eq!("2025-01-15x10:30:00Z".parse::<Timestamp>(), Err(InvalidTimestamp));
    }

    #[test]
    fn time_begins_in_1970_and_ends_with_the_year_9999() {
        assert_eq!("1969-12-31T23:59:59Z".parse(), Ok(Timestamp(0)));
        assert_eq!("0000-01-01T00:00:00Z".parse(), Ok(Timestamp(0)));
        let last = Timestamp(LAST_MS);
        assert_eq!("9999-12-31T23:59:59.999Z".parse(), Ok(last));
        assert_eq!("9999-12-31T23:59:59-01:00".parse::<Timestamp>(), Err(InvalidTimestamp));
        assert_eq!(last.to_string(), "9999-12-31T23:59:59Z");
        assert_eq!(Timestamp(u64::MAX).to_string(), last.to_string());
    }
}
