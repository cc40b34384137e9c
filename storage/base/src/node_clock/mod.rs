//! The time of a node. It is based on the uptime of the machine, which no administrator sets. The
//! system clock only corrects it.
//!
//! Decision: a system clock that diverges from this time is accepted once the clocks of a quorum
//! agree with it. A single node accepts it after ten minutes. Changes under a wrong time cannot be
//! undone: sessions expire, and accounts stay locked.
//!
//! Invariant: once a quorum has confirmed the time of a node, it never goes back, because expired tokens
//! would become valid again. A time that is ahead runs at half speed until it is right.

mod jump;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rustix::time::{ClockId, clock_gettime};

pub use self::jump::{Jump, MAX_STEP, TimeMark};
use crate::timestamp::Timestamp;

/// The largest difference between clocks that agree, in milliseconds.
const TOLERANCE: i64 = 1_000;
/// Age after which the reading of another node's clock is dropped, in milliseconds.
const FRESH: i64 = 2_000;
/// Time after which a single node accepts a system clock that differs from its own time, in
/// milliseconds.
const SETTLING_TIME: i64 = 10 * 60_000;

/// A source of the time of day.
pub type ReadTime = Arc<dyn Fn() -> Timestamp + Send + Sync>;
/// A source of the time since the machine was started, its sleep included.
pub type ReadUptime = Arc<dyn Fn() -> Duration + Send + Sync>;

/// The clock of a node.
pub struct NodeClock {
    system: ReadTime,
    uptime: ReadUptime,
    state: Mutex<State>,
}

/// Clock readings, each stored as its difference from the uptime in milliseconds. The difference is
/// constant while the clocks run at the same speed.
struct State {
    /// The time of the node.
    offset: i64,
    /// Uptime at the last correction.
    corrected: i64,
    /// Offset of the system clock since it diverged from the node's time, and the uptime at that
    /// moment.
    apart: Option<(i64, i64)>,
    /// Number of nodes in the cluster, including this one.
    nodes: usize,
    /// The system clocks of the other nodes, each with the uptime at which it was read.
    others: BTreeMap<u64, (i64, i64)>,
    /// The time that the clocks of a quorum agree on, and the uptime of the comparison.
    agreed: Option<(i64, i64)>,
    /// True if the clocks of a quorum have reached the time of this node since its start.
    is_confirmed: bool,
    /// True if the voters of some shard have confirmed the time.
    is_confirmed_for_shard: bool,
    /// Uptime at the first comparison.
    first_compared: Option<i64>,
    /// True if the system clock differs from the clocks of a quorum.
    is_deviating: bool,
    /// The last check for a jump, and its uptime.
    mark: (TimeMark, i64),
}

impl NodeClock {
    /// Creates a clock that starts with the time of the system clock.
    pub fn new(system: ReadTime) -> Arc<Self> {
        Self::with_uptime(system, Arc::new(uptime))
    }

    /// Creates a clock with another source of the uptime.
    pub fn with_uptime(system: ReadTime, uptime: ReadUptime) -> Arc<Self> {
        let up = milliseconds(uptime());
        let offset = offset(system(), up);
        let state = State {
            offset,
            corrected: up,
            apart: None,
            nodes: 1,
            others: BTreeMap::new(),
            agreed: None,
            is_confirmed: true,
            is_confirmed_for_shard: false,
            first_compared: None,
            is_deviating: false,
            mark: (TimeMark::at(up.saturating_add(offset)), up),
        };
        Arc::new(Self { system, uptime, state: Mutex::new(state) })
    }

    /// The time of the node.
    pub fn now(&self) -> Timestamp {
        let (system, uptime) = self.read();
        let mut state = self.state.lock();
        state.correct(system, uptime);
        Timestamp::from_unix_ms(uptime.saturating_add(state.offset).max(0).cast_unsigned())
    }

    /// True if a time is ahead of this node's time.
    pub fn is_behind(&self, time: Timestamp) -> bool {
        time > self.now().after(Duration::from_millis(TOLERANCE.cast_unsigned()))
    }

    /// The time of the system clock, for the comparison with other nodes.
    pub fn system_time(&self) -> Timestamp {
        (self.system)()
    }

    /// Requires a quorum to confirm the time, because the node is a member of a cluster with other
    /// nodes.
    pub fn require_quorum(&self) {
        self.state.lock().is_confirmed = false;
    }

    /// Compares the system clock of another node of a cluster of `nodes`. True if `may_lead` may have
    /// changed.
    pub fn compare(&self, node: u64, theirs: Timestamp, nodes: usize) -> bool {
        let (system, uptime) = self.read();
        let mut state = self.state.lock();
        state.nodes = nodes;
        state.first_compared.get_or_insert(uptime);
        state.others.insert(node, (offset(theirs, uptime), uptime));
        state.others.retain(|_, (_, read)| uptime - *read < FRESH);
        let before = (state.is_confirmed, state.is_deviating);
        let reached = state.compare_clocks(system, uptime);
        state.correct(system, uptime);
        state.is_confirmed |= reached.is_some_and(|reached| state.offset <= reached + TOLERANCE);
        let after = (state.is_confirmed, state.is_deviating);
        drop(state);
        match (before.1, after.1) {
            (false, true) => tracing::error!(
                "the system clock differs from the clocks of a quorum: this node gives up leadership"
            ),
            (true, false) => {
                tracing::info!("the system clock agrees with the clocks of a quorum again");
            }
            _ => {}
        }
        before != after
    }

    /// Removes the clock of a node that has left the cluster, which has `nodes` members now.
    pub fn forget(&self, node: u64, nodes: usize) {
        let mut state = self.state.lock();
        state.others.remove(&node);
        state.nodes = nodes;
        if nodes == 1 {
            (state.is_confirmed, state.is_deviating) = (true, false);
        }
    }

    /// True if the system clock differs from the clocks of a quorum.
    pub fn is_deviating(&self) -> bool {
        self.state.lock().is_deviating
    }

    /// True if the clocks of a quorum have reached the time of this node since its start.
    pub fn is_confirmed(&self) -> bool {
        self.state.lock().is_confirmed
    }

    /// Confirms the time for one shard, if a majority of its voters has reached it. `others` are the voters beside
    /// this node.
    ///
    /// Decision: nothing is confirmed during the first `FRESH` milliseconds, so that the other nodes can
    /// connect. A confirmed time never jumps back, so a majority of all nodes must first get the chance to
    /// correct it.
    pub fn confirm_for_shard(&self, others: &BTreeSet<u64>) -> bool {
        let (system, uptime) = self.read();
        let mut state = self.state.lock();
        let clocks = others.iter().filter_map(|node| state.others.get(node));
        let clocks = clocks.filter(|(_, read)| uptime - read < FRESH).map(|(clock, _)| *clock);
        let reached = clocks.chain([system]).filter(|clock| state.offset <= clock + TOLERANCE);
        let is_confirmed = !others.is_empty()
            && 2 * reached.count() > others.len() + 1
            && state.first_compared.is_some_and(|first| uptime - first >= FRESH);
        state.is_confirmed_for_shard |= is_confirmed;
        is_confirmed
    }

    /// True if the time is confirmed for at least one shard.
    pub fn is_confirmed_for_any(&self) -> bool {
        self.state.lock().is_confirmed_for_any()
    }

    /// Milliseconds by which the system clock is ahead of the node's time, if they differ.
    pub fn difference(&self) -> Option<i64> {
        let (system, uptime) = self.read();
        let mut state = self.state.lock();
        state.correct(system, uptime);
        let difference = system - state.offset;
        (difference.abs() > TOLERANCE).then_some(difference)
    }

    /// Continues from the mark of the node's previous run, so that a start with a wrong date counts as a jump.
    pub fn continue_from(&self, mark: TimeMark) {
        let (_, uptime) = self.read();
        self.state.lock().mark = (mark, uptime);
    }

    /// Returns the mark for the node's next run.
    pub fn mark(&self) -> TimeMark {
        let (system, uptime) = self.read();
        let mut state = self.state.lock();
        state.correct(system, uptime);
        let (last, checked) = state.mark;
        let mark = last.advance(uptime.saturating_add(state.offset), uptime - checked);
        state.mark = (mark, uptime);
        mark
    }

    /// The jump into the future that this node's time has made within the last day of uptime.
    pub fn jump(&self) -> Option<Jump> {
        self.mark().jump()
    }

    /// Trusts the present time, also after a jump.
    pub fn accept_jump(&self) {
        self.continue_from(self.mark().trust());
    }

    /// The system clock and the uptime.
    fn read(&self) -> (i64, i64) {
        let uptime = milliseconds((self.uptime)());
        (offset((self.system)(), uptime), uptime)
    }
}

impl State {
    fn is_confirmed_for_any(&self) -> bool {
        self.is_confirmed || self.is_confirmed_for_shard
    }

    /// Adjusts the time to the accepted clocks: forwards at once, backwards at half speed.
    fn correct(&mut self, system: i64, uptime: i64) {
        let is_accepted = self.accepts(system, uptime);
        let agreed = self.agreed.filter(|(_, compared)| uptime - compared < FRESH);
        let target = match agreed {
            // The nearest clock is the most exact one, because readings of other nodes are delayed.
            Some((agreed, _)) => {
                let near = |clock: &i64| clock.abs_diff(agreed) <= TOLERANCE.cast_unsigned();
                [system, self.offset].into_iter().find(near).unwrap_or(agreed)
            }
            None if is_accepted => system,
            None => self.offset,
        };
        if target >= self.offset || !self.is_confirmed_for_any() {
            self.offset = target;
            self.corrected = self.corrected.max(uptime);
        } else if uptime - self.corrected >= 2 {
            self.offset = target.max(self.offset - (uptime - self.corrected) / 2);
            self.corrected = uptime;
        }
    }

    /// True if the system clock is valid without confirmation by a quorum.
    fn accepts(&mut self, system: i64, uptime: i64) -> bool {
        if system.abs_diff(self.offset) <= TOLERANCE.cast_unsigned() {
            self.apart = None;
            return true;
        }
        let same = |(at, _): &(i64, i64)| at.abs_diff(system) <= TOLERANCE.cast_unsigned();
        let (_, since) = *match self.apart.filter(same) {
            Some(apart) => self.apart.insert(apart),
            None => {
                let ahead_ms = system - self.offset;
                tracing::warn!(ahead_ms, "the system clock differs from the time of this node");
                self.apart.insert((system, uptime))
            }
        };
        self.nodes == 1 && uptime - since >= SETTLING_TIME
    }

    /// Compares the clocks of a quorum, if as many were read. Returns the latest time that all clocks of
    /// a quorum have reached.
    fn compare_clocks(&mut self, system: i64, uptime: i64) -> Option<i64> {
        let mut clocks: Vec<i64> = self.others.values().map(|(clock, _)| *clock).collect();
        clocks.push(system);
        clocks.sort_unstable();
        let quorum = self.nodes / 2 + 1;
        let reached = clocks[clocks.len().checked_sub(quorum)?];
        let agree = |clocks: &&[i64]| clocks[quorum - 1] - clocks[0] <= TOLERANCE;
        self.agreed = clocks.windows(quorum).find(agree).map(|clocks| (clocks[0], uptime));
        let lower = clocks[(clocks.len() - 1) / 2];
        let upper = clocks[clocks.len() / 2];
        self.is_deviating = system < lower - TOLERANCE || system > upper + TOLERANCE;
        Some(reached)
    }
}

fn offset(clock: Timestamp, uptime: i64) -> i64 {
    i64::try_from(clock.unreported_ms()).unwrap_or(i64::MAX).saturating_sub(uptime)
}

fn milliseconds(time: Duration) -> i64 {
    i64::try_from(time.as_millis()).unwrap_or(i64::MAX)
}

/// Returns the time since the machine was started, including suspensions.
pub fn uptime() -> Duration {
    #[cfg(not(target_os = "macos"))]
    let time = clock_gettime(ClockId::Boottime);
    #[cfg(target_os = "macos")]
    let time = clock_gettime(ClockId::Monotonic);
    let part = |number: i64| u64::try_from(number).unwrap_or(0);
    Duration::from_secs(part(time.tv_sec)) + Duration::from_nanos(part(time.tv_nsec))
}

#[cfg(test)]
mod tests;
