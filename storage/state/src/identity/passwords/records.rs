//! Records of failed attempts.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::command::Rejection;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// The number of failed attempts after which an account is locked, and for how long.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockoutPolicy {
    /// Number of failed attempts that lock an account; 0 disables the lockout.
    pub attempts: u32,
    /// Time within which the failures are counted.
    pub window: Duration,
    pub duration: Duration,
}

/// Failed attempts for one email address or username, whether it has an account or not.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lockout {
    /// Times of the failures, oldest first. For a locked address, the time of the failure that
    /// locked it.
    pub failures: Vec<Timestamp>,
    /// End of the lockout.
    pub locked_until: Option<Timestamp>,
    /// Time at which the record expires.
    pub expires: Timestamp,
}

impl Record for Lockout {
    const KIND: u16 = 34;
    const BOUND: Bound = Bound::Expiry(&["authentication"]);
    /// The name of `View::login_counter` or of `in_session`.
    type Key<'a> = &'a str;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

impl Lockout {
    /// The end of the lockout, if the address is locked. A failure in the future, recorded before
    /// the clock was set back, locks nothing.
    pub fn closed(&self, now: Timestamp) -> Option<Timestamp> {
        self.locked_until.filter(|until| *until > now && self.failures.iter().all(|at| *at <= now))
    }

    /// Rejects an attempt during the lockout.
    pub fn require_open(&self, now: Timestamp) -> Result<(), Rejection> {
        match self.closed(now) {
            Some(until) => Err(Rejection::AccountLocked { retry_after: until.since(now) }),
            None => Ok(()),
        }
    }

    /// Adds one failure at the time `now`, which may lock the account or address.
    pub fn with_one_more(before: Option<Self>, policy: &LockoutPolicy, now: Timestamp) -> Self {
        // An expired lockout clears the earlier failures.
        let before = before.filter(|old| old.locked_until.is_none());
        let mut failures = before.map_or_else(Vec::new, |old| old.failures);
        failures.retain(|at| now.distance(*at) < policy.window);
        // Limits the stored failures to the number that locks the address.
        failures.truncate(policy.attempts.saturating_sub(1) as usize);
        failures.push(now);
        if policy.attempts == 0 || failures.len() < policy.attempts as usize {
            return Self { failures, locked_until: None, expires: now.after(policy.window) };
        }
        let until = now.after(policy.duration);
        Self { failures: vec![now], locked_until: Some(until), expires: until }
    }
}

impl View<'_> {
    /// The failed attempts for a normalized address, or in the sessions of a user.
    pub fn lockout(&self, name: &str) -> Result<Option<Lockout>, StorageError> {
        self.get(name)
    }
}
