//! Jumps of the system clocks, and checks of the shard time.

use std::sync::atomic::Ordering;

use janua_base::timestamp::Timestamp;

use super::logic::shard_time;
use super::machine::{self, RunningNodes};
use super::world::World;

/// Maximum length of a jump in minutes: four weeks.
const MAX_JUMP_MINUTES: u64 = 4 * 7 * 24 * 60;
/// Error of a clock that counts as a jump, in milliseconds.
const JUMP: u64 = 60_000;
/// Maximum time in milliseconds by which the shard may be ahead, including small errors of the
/// clocks.
const AHEAD: u64 = 5_000;
/// Maximum age in milliseconds of the last write when all replicas have it.
const BEHIND: u64 = 30_000;

impl World {
    /// Changes the system clock of a machine by minutes to weeks, forwards or back. The clocks of
    /// most machines stay right.
    pub fn let_clock_jump(&mut self, id: u64) {
        let ahead = |ahead_ms: i64| ahead_ms.unsigned_abs() >= JUMP;
        let others = self.machines.iter().filter(|machine| machine.id != id);
        let wrong = others.filter(|machine| ahead(machine.ahead_ms.load(Ordering::Relaxed)));
        if 2 * (wrong.count() + 1) >= self.machines.len() {
            return;
        }
        // Half of the jumps are short.
        let max_duration = [60, MAX_JUMP_MINUTES][self.dice.roll(2) as usize];
        let jump = ((1 + self.dice.roll(max_duration)) * 60_000).cast_signed();
        let jump = if self.dice.roll(2) == 0 { jump } else { -jump };
        self.machine(id).ahead_ms.store(jump, Ordering::Relaxed);
    }
}

/// Checks that the shard time is never ahead of the true time.
pub fn look(running_nodes: &RunningNodes, now: u64) {
    for (id, node) in running_nodes.lock().iter() {
        let ahead = time_of(node).unix_ms().saturating_sub(machine::time(now).unix_ms());
        assert!(ahead <= AHEAD, "the time of the shard is {ahead} ms ahead on node {id}");
    }
}

/// Checks that the shard time is right after a write under right clocks.
pub fn check(nodes: &[machine::RunningNode], now: u64) {
    for node in nodes {
        let behind = machine::time(now).unix_ms().saturating_sub(time_of(node).unix_ms());
        assert!(behind <= BEHIND, "the time of the shard is {behind} ms behind");
    }
}

fn time_of(node: &machine::RunningNode) -> Timestamp {
    let time = node.shard().core.tree().and_then(|tree| shard_time(&*tree));
    time.unwrap_or_default()
}
