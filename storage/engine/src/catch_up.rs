//! The one definition of a replica that has caught up. Readiness, the status of the cluster and the
//! choice of leaders use it.
//!
//! A serving leader reports its applied position in each pong. The lag of a replica is the age of the
//! newest report whose position it has applied.
//!
//! Decision: the lag is a time, and not a number of entries. That number grows with the load and the round
//! trip, so a healthy replica of a busy shard would count as behind. The replica measures the lag itself, so
//! that a change of the leader does not reset it.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::Instant;

use super::lease;
use super::shard::{Running, Shard};

/// Lag within which a replica has caught up.
const CAUGHT_UP: Duration = Duration::from_secs(1);
/// Lag beyond which it is behind again. The distance between both limits prevents flapping.
const BEHIND: Duration = Duration::from_secs(5);
/// Time without a serving leader that counts as a change of the leader, and not as a failure.
const LEADER_CHANGE: Duration = Duration::from_secs(2);
/// Number of exchanges between two nodes that a change of the leader takes at most.
pub(super) const CHANGE_EXCHANGES: u32 = 6;

/// Lag of this node's replica of one shard.
#[derive(Default)]
pub(super) struct CatchUp {
    /// Arrival and position of the recent reports that the replica has not reached, oldest first.
    pending: VecDeque<(Instant, u64)>,
    /// Arrival of the last report.
    reported: Option<Instant>,
    /// Arrival of the first report after a time without a serving leader.
    resumed: Option<Instant>,
    /// Arrival of the newest report that the replica has reached; `None` while it is behind.
    reached: Option<Instant>,
    /// The replica has caught up at least once since it was placed here.
    is_established: bool,
    /// Duration of a request that the slowest other node writes to its disk.
    exchange_time: Duration,
}

impl CatchUp {
    fn record(&mut self, position: u64) {
        let now = Instant::now();
        if self.reported.is_some_and(|at| now - at > BEHIND) {
            self.resumed = Some(now);
        }
        self.reported = Some(now);
        self.pending.push_back((now, position));
    }

    /// Checks whether a replica at this position has caught up.
    fn update(&mut self, applied: u64) -> bool {
        let behind = BEHIND + self.exchange_time * CHANGE_EXCHANGES;
        self.reached = self.reached.filter(|at| at.elapsed() <= behind);
        let limit = if self.reached.is_some() { behind } else { CAUGHT_UP + self.exchange_time };
        self.pending.retain(|(at, _)| at.elapsed() <= limit);
        while let Some((at, _)) = self.pending.pop_front_if(|(_, position)| *position <= applied) {
            self.reached = Some(at);
        }
        self.reached.is_some()
    }
}

impl Shard {
    /// Checks whether this node has a running replica that has caught up with a serving leader.
    pub fn has_caught_up(&self) -> bool {
        let is_member = self.is_member();
        let is_placed = *self.placed_here.borrow();
        let applied = self.next_index();
        let serves = self.serves();
        let mut catch_up = self.catch_up.lock();
        if serves {
            catch_up.record(applied);
        }
        let has_caught_up = catch_up.update(applied) && is_member;
        catch_up.is_established = is_placed && (has_caught_up || catch_up.is_established);
        has_caught_up
    }

    /// Checks whether this node leads the shard, and a quorum responds.
    pub fn serves(&self) -> bool {
        let has_quorum = |running: Arc<Running>| {
            lease::within(&running.metrics.borrow_watched(), self.lost_after())
        };
        self.is_leader() && self.running().is_some_and(has_quorum)
    }

    /// Returns the index of the next entry that this replica applies.
    pub(super) fn next_index(&self) -> u64 {
        self.core.tree().map_or(0, |tree| tree.next_index())
    }

    /// Records the applied position of a serving leader.
    pub(super) fn record_leader_position(&self, term: u64, position: u64) {
        if term >= self.leadership.borrow().term {
            let applied = self.next_index();
            let mut catch_up = self.catch_up.lock();
            catch_up.record(position);
            catch_up.update(applied);
        }
    }

    /// Returns the duration of a request that the slowest other node writes to its disk.
    pub(super) fn exchange_time(&self) -> Duration {
        self.catch_up.lock().exchange_time
    }

    pub(super) fn set_exchange_time(&self, time: Duration) {
        self.catch_up.lock().exchange_time = time;
    }

    /// Checks whether this node reaches a leader that serves, or has served so recently that requests only wait for
    /// its successor.
    pub fn is_served(&self) -> bool {
        let limit = LEADER_CHANGE + self.exchange_time() * CHANGE_EXCHANGES;
        let reported = self.catch_up.lock().reported;
        reported.is_some_and(|at| at.elapsed() <= limit) || self.serves()
    }

    /// Reports a replica that has fallen behind.
    ///
    /// Decision: a replica that is still being copied to this node is not reported. Otherwise removing one
    /// node would make all others unready while they take over its shards. For the same reason, a shard is
    /// not reported while it has no leader, or just after it has elected one.
    pub(super) fn lag_problem(&self) -> Option<String> {
        let is_behind = !self.has_caught_up() && self.is_served() && !self.is_disputed() && {
            let catch_up = self.catch_up.lock();
            catch_up.is_established && catch_up.resumed.is_none_or(|at| at.elapsed() > CAUGHT_UP)
        };
        is_behind.then(|| format!("the replica of shard {} is behind its leader", self.id()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reports 10,000 further entries four times a second. Returns the verdicts of a replica with these
    /// lags, counted in reports.
    async fn verdicts(lags: impl IntoIterator<Item = u64>) -> Vec<bool> {
        let mut catch_up = CatchUp::default();
        let mut verdicts = Vec::new();
        for (report, lag) in (1_000..).zip(lags) {
            tokio::time::advance(Duration::from_millis(250)).await;
            catch_up.record(report * 10_000);
            verdicts.push(catch_up.update((report - lag) * 10_000));
            assert!(catch_up.pending.len() <= 21);
        }
        verdicts.dedup();
        verdicts
    }

    #[tokio::test(start_paused = true)]
    async fn a_replica_that_never_has_the_last_entry_does_not_flap() {
        assert_eq!(verdicts((2..16).cycle().take(200)).await, [false, true]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_replica_that_has_fallen_behind_counts_only_when_it_is_close_again() {
        assert_eq!(verdicts([100; 50]).await, [false]);
        assert_eq!(verdicts((0..30).chain([8; 50])).await, [true, false]);
        assert_eq!(verdicts((0..30).chain([2; 5])).await, [true, false, true]);
    }
}
