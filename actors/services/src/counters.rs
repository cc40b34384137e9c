//! Counters in memory, for the rate limits and the budgets of a node.

use std::hash::Hash;
use std::sync::Arc;

use dashmap::DashMap;
use janua_base::caches;
use janua_base::rate::Counter;
use janua_base::timestamp::Timestamp;

/// Maximum number of counters that remain in one table.
const MAX_COUNTERS: usize = 500_000;

/// A table of counters. A key without one has its whole burst.
pub struct Counters<K>(Arc<DashMap<K, Counter>>);

impl<K: Eq + Hash + Send + Sync + 'static> Counters<K> {
    /// Creates a table with this label in metrics.
    pub fn new(name: &'static str) -> Self {
        Self(caches::counted(name, DashMap::new(), DashMap::len))
    }

    /// Reads a counter.
    pub fn get(&self, key: &K) -> Counter {
        self.0.get(key).map(|counter| *counter).unwrap_or_default()
    }

    /// Changes a counter. No other thread changes it meanwhile.
    ///
    /// Invariant: a request that changes a counter runs at the leader. With a counter at each replica, a client could
    /// multiply its limit by using all nodes.
    pub fn update<T>(&self, key: K, change: impl FnOnce(&mut Counter) -> T) -> T {
        // The replica discards the result.
        crate::effects::require_leader().ok();
        change(&mut self.0.entry(key).or_default())
    }

    /// True if no key has a count.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Removes the counters that have refilled. Call it about once a minute.
    pub fn tidy(&self, now: Timestamp) {
        self.tidy_to(MAX_COUNTERS, now);
    }

    /// If more than `max` counters remain, it keeps those that are used most. A flood of addresses at one tenant therefore
    /// resets no exhausted limit of another.
    fn tidy_to(&self, max: usize, now: Timestamp) {
        self.0.retain(|_, counter| counter.full_at() > now);
        if self.0.len() > max {
            let mut all: Vec<_> = self.0.iter().map(|counter| *counter).collect();
            all.sort_unstable();
            let threshold = all.into_iter().nth_back(max).unwrap_or_default();
            self.0.retain(|_, counter| *counter > threshold);
        }
        self.0.shrink_to_fit();
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_full_table_keeps_the_counters_that_are_used_most() {
        let counters = Counters::new("test");
        let now = Timestamp::from_unix_ms(1_000_000);
        for key in (0..100).chain([0]) {
            counters.update(key, |counter| counter.add("2/min".parse().unwrap(), now, 1));
        }
        counters.tidy_to(100, now);
        assert_eq!(counters.0.len(), 100);
        counters.tidy_to(10, now);
        assert_eq!(counters.0.iter().map(|entry| *entry.key()).collect::<Vec<_>>(), [0]);
        counters.tidy(now.after(Duration::from_secs(60)));
        assert!(counters.is_empty());
    }
}
