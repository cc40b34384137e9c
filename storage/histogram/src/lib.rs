//! Replacement for the crate `base2histogram`, which openraft uses for internal statistics that
//! Janua does not read. The original fills tables for every precision at its first use. They take
//! 27 MB, more than the rest of an idle node, and a third of its start time. `metrics` measures the
//! node instead.
//!
//! Only the functions that openraft calls exist, and they record nothing.

use std::fmt;
use std::marker::PhantomData;

/// Histogram that stays empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Histogram<T = ()>(PhantomData<T>);

impl<T> Histogram<T> {
    /// Creates an empty histogram.
    pub const fn new() -> Self {
        Self(PhantomData)
    }

    /// Records nothing.
    pub const fn record(&mut self, _value: u64) {}

    /// Records nothing.
    pub const fn record_n(&mut self, _value: u64, _count: u64) {}

    /// Returns zeros.
    pub fn percentile_stats(&self) -> PercentileStats {
        PercentileStats::default()
    }
}

/// Percentiles of the samples of a histogram.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PercentileStats {
    /// Number of samples.
    pub samples: u64,
    pub p0_1: u64,
    pub p1: u64,
    pub p5: u64,
    pub p10: u64,
    pub p50: u64,
    pub p90: u64,
    pub p99: u64,
    pub p99_9: u64,
}

impl fmt::Display for PercentileStats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} samples", self.samples)
    }
}

/// Chart without bars.
#[derive(Debug, Clone, Copy, Default)]
pub struct AsciiChart;

impl AsciiChart {
    /// Creates an empty chart.
    pub const fn new() -> Self {
        Self
    }

    /// Draws nothing.
    pub fn add(self, _name: &str, _histogram: Histogram) -> Self {
        self
    }
}

impl fmt::Display for AsciiChart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("not counted")
    }
}
