//! Cost of commands: the expected time of `apply`, from measurements of similar commands.
//!
//! Decision: each tenant has its own estimates, because the cost of a command depends on the tenant's data.
//! With shared estimates, the slow commands of one large tenant would throttle all others.

use std::collections::BTreeMap;
use std::time::Duration;

use janua_state::frame::command::Class;

use super::Submission;

/// Cost of a command without a measurement, and of each of its bytes.
const FIRST_COST: Duration = Duration::from_micros(500);
const FIRST_BYTE_COST: Duration = Duration::from_micros(1);

/// Minimum costs. They limit the number of commands in flight if cheap commands precede expensive ones of their class.
const MIN_INTERACTIVE_COST: Duration = Duration::from_micros(50);
const MIN_COST: Duration = Duration::from_micros(200);

/// Commands of one type whose sizes differ by less than a factor of two.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct CostKey(u32, &'static str);

impl CostKey {
    pub fn of(submission: &Submission) -> Self {
        Self(submission.bytes.max(1).ilog2(), submission.name)
    }
}

/// Moving averages of one tenant.
#[derive(Default)]
pub(super) struct Costs(BTreeMap<CostKey, Duration>);

impl Costs {
    pub fn estimate(&self, submission: &Submission) -> Duration {
        match (self.0.get(&CostKey::of(submission)), submission.class) {
            (Some(average), Class::Login) => MIN_INTERACTIVE_COST.max(*average),
            (Some(average), _) => MIN_COST.max(*average),
            (None, _) => FIRST_COST + FIRST_BYTE_COST * submission.bytes as u32,
        }
    }

    pub fn record(&mut self, key: CostKey, apply_time: Duration) {
        let average = self.0.entry(key).or_insert(apply_time);
        *average = (*average * 7 + apply_time) / 8;
    }
}
