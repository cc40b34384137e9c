//! The only source of time and randomness, so that tests can replay every decision that depends on
//! them.

use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use janua_base::node_clock::NodeClock;
use janua_base::timestamp::Timestamp;

/// Source of time and randomness.
pub trait Clock: Send + Sync + 'static {
    /// The current time in UTC.
    fn now(&self) -> Timestamp;

    /// True for a day after a jump into the future. The date may be wrong, so nothing lasting may be erased.
    fn has_jumped(&self) -> bool {
        false
    }

    /// Fills `bytes` from a cryptographically secure source.
    fn fill(&self, bytes: &mut [u8]);
}

/// A clock with shared ownership.
pub type SharedClock = Arc<dyn Clock>;

impl dyn Clock {
    /// Returns `N` random bytes.
    pub fn random<const N: usize>(&self) -> [u8; N] {
        let mut bytes = [0; N];
        self.fill(&mut bytes);
        bytes
    }

    /// Returns the current time and random bits for a new id.
    pub fn id_bits(&self) -> (u64, u128) {
        (self.now().unix_ms(), u128::from_be_bytes(self.random()))
    }

    /// Returns a new id, as in `clock.new_id(UserId::new)`.
    pub fn new_id<T>(&self, new: fn(u64, u128) -> T) -> T {
        let (ms, random) = self.id_bits();
        new(ms, random)
    }
}

/// The clock of the node, and a random generator that the operating system seeds (AWS-LC's
/// CTR_DRBG).
///
/// The generator has one state per thread. A request needs random bytes several times, and a system
/// call for each would be measurable.
pub struct SystemClock(Arc<NodeClock>);

impl Default for SystemClock {
    fn default() -> Self {
        Self::new(NodeClock::new(Arc::new(system_time)))
    }
}

impl SystemClock {
    /// Creates a clock that returns the time of `node`.
    pub fn new(node: Arc<NodeClock>) -> Self {
        Self(node)
    }

    /// The node's clock, which the links compare with the clocks of other nodes.
    pub fn node(&self) -> Arc<NodeClock> {
        self.0.clone()
    }
}

impl Clock for SystemClock {
    fn now(&self) -> Timestamp {
        self.0.now()
    }

    fn has_jumped(&self) -> bool {
        self.0.jump().is_some()
    }

    #[expect(clippy::disallowed_methods, reason = "this is where randomness enters")]
    #[expect(clippy::expect_used, reason = "a server without randomness must not go on")]
    fn fill(&self, bytes: &mut [u8]) {
        aws_lc_rs::rand::fill(bytes).expect("the generator is seeded by the operating system");
    }
}

#[expect(clippy::disallowed_methods, reason = "this is where time enters")]
fn system_time() -> Timestamp {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp::from_unix_ms(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}
