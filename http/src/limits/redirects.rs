//! The count of repeated redirects, by which `hosts` detects a loop.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use http::header::HOST;
use janua_base::rate::Rate;
use janua_base::timestamp::Timestamp;
use janua_services::counters::Counters;

use crate::request::request_head::RequestHead;

/// Equal redirects that are no sign of a loop.
const UNMARKED: Rate = Rate::new(3, Duration::from_secs(60));

/// The counts of recent redirects, by a short hash that bounds their number. A collision only adds a query parameter.
pub(crate) struct RecentRedirects {
    counters: Counters<u16>,
    hasher: RandomState,
}

impl Default for RecentRedirects {
    fn default() -> Self {
        Self { counters: Counters::new("host_redirects"), hasher: RandomState::new() }
    }
}

impl RecentRedirects {
    /// Counts a redirect, and returns true if it may be part of a loop.
    pub fn count(&self, request: &RequestHead, location: &str, now: Timestamp) -> bool {
        let key = (request.client, &request.method, request.headers.get(HOST), location);
        let hash = self.hasher.hash_one(key) as u16;
        self.counters.update(hash, |counter| counter.take(UNMARKED, now)).is_err()
    }
}
