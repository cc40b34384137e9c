//! The rate of a limit: `10/min`, `1000/hour`, or `0` for no limit.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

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

    /// True if this rate permits a larger burst or more requests over time than `other`.
    pub fn allows_more_than(self, other: Self) -> bool {
        match (self.count, other.count) {
            (_, 0) => false,
            (0, _) => true,
            (mine, theirs) => mine > theirs || self.per * theirs < other.per * mine,
        }
    }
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

    #[test]
    fn a_rate_survives_its_text() {
        for text in ["10/min", "3/hour", "1/second", "7/day", "0"] {
            let rate: Rate = text.parse().unwrap();
            assert_eq!(rate.to_string(), text);
        }
        assert_eq!("0/min".parse(), Ok(Rate::new(0, Duration::from_secs(60))));
    }

    #[test]
    fn a_rate_allows_more_by_its_burst_or_by_its_refill() {
        let allows_more = |one: &str, other: &str| {
            let [one, other]: [Rate; 2] = [one, other].map(|text| text.parse().unwrap());
            one.allows_more_than(other)
        };
        for (more, less) in [
            ("11/min", "10/min"),
            ("10/second", "10/min"),
            ("1/second", "10/min"),
            ("100/hour", "10/min"),
            ("0", "1000000/second"),
        ] {
            assert!(allows_more(more, less), "{more} {less}");
        }
        for (no_more, than) in
            [("10/min", "10/min"), ("10/min", "11/min"), ("10/hour", "10/min"), ("0", "0")]
        {
            assert!(!allows_more(no_more, than), "{no_more} {than}");
        }
    }

    #[test]
    fn an_invalid_rate_results_in_a_helpful_error() {
        for text in ["", "10", "10/week", "-1/min", "x/min", "10/"] {
            let error = text.parse::<Rate>().unwrap_err().to_string();
            assert!(error.contains("N/min"), "{error}");
        }
    }
}
