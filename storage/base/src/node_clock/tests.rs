//! A node whose system clock jumps.

use std::sync::atomic::{AtomicI64, Ordering};

use super::*;

const START: i64 = 1_736_937_000_000;
const SECOND: i64 = 1_000;
const MINUTE: i64 = 60 * SECOND;
const DAY: i64 = 24 * 60 * MINUTE;

/// A machine with simulated clocks.
struct Machine {
    uptime: Arc<AtomicI64>,
    /// Error of the system clock.
    error: Arc<AtomicI64>,
    clock: Arc<NodeClock>,
}

impl Machine {
    fn new(error: i64) -> Self {
        let uptime = Arc::<AtomicI64>::default();
        let error = Arc::new(AtomicI64::new(error));
        let read = |clock: &Arc<AtomicI64>| {
            let clock = clock.clone();
            move || clock.load(Ordering::Relaxed)
        };
        let up = read(&uptime);
        let wrong = read(&error);
        let system = move || Timestamp::from_unix_ms((START + up() + wrong()).cast_unsigned());
        let up = read(&uptime);
        let up = move || Duration::from_millis(up().cast_unsigned());
        let clock = NodeClock::with_uptime(Arc::new(system), Arc::new(up));
        Self { uptime, error, clock }
    }

    fn set(&self, error: i64) {
        self.error.store(error, Ordering::Relaxed);
    }

    fn pass(&self, time: i64) {
        self.uptime.fetch_add(time, Ordering::Relaxed);
    }

    /// Error of the time of the node.
    fn error(&self) -> i64 {
        let right = START + self.uptime.load(Ordering::Relaxed);
        self.clock.now().unix_ms().cast_signed() - right
    }

    /// Advances the time by a second, in which the clocks of the other nodes are read.
    fn compare(&self, errors: &[i64]) {
        self.pass(SECOND);
        let right = START + self.uptime.load(Ordering::Relaxed);
        for (node, error) in (2..).zip(errors) {
            let theirs = Timestamp::from_unix_ms((right + error).cast_unsigned());
            self.clock.compare(node, theirs, errors.len() + 1);
        }
    }
}

#[test]
fn a_lone_node_ignores_a_jump_that_does_not_last() {
    let machine = Machine::new(0);
    for jump in [50 * MINUTE, 24 * DAY, -24 * DAY] {
        machine.set(jump);
        for _ in 0..9 {
            assert_eq!(machine.error(), 0);
            assert_eq!(machine.clock.difference(), Some(jump));
            machine.pass(MINUTE);
        }
        machine.set(0);
        assert_eq!((machine.error(), machine.clock.difference()), (0, None));
    }
}

#[test]
fn a_lone_node_accepts_a_jump_that_lasts() {
    let machine = Machine::new(0);
    machine.set(30 * DAY);
    assert_eq!(machine.error(), 0);
    machine.pass(10 * MINUTE);
    assert_eq!(machine.error(), 30 * DAY);
}

#[test]
fn the_last_node_of_a_cluster_accepts_a_jump_that_lasts() {
    let machine = Machine::new(0);
    machine.compare(&[0]);
    machine.clock.forget(2, 1);
    machine.set(DAY);
    assert_eq!(machine.error(), 0);
    machine.pass(10 * MINUTE);
    assert_eq!(machine.error(), DAY);
}

#[test]
fn a_time_that_is_ahead_runs_at_half_speed() {
    let machine = Machine::new(MINUTE);
    machine.set(0);
    machine.error();
    machine.pass(10 * MINUTE - 1);
    assert_eq!(machine.error(), MINUTE);
    machine.pass(1);
    let mut last = machine.clock.now();
    for _ in 0..60 * SECOND {
        machine.pass(1);
        let now = machine.clock.now();
        assert!(now >= last);
        last = now;
    }
    assert!((29 * SECOND..=31 * SECOND).contains(&machine.error()), "{}", machine.error());
    machine.pass(MINUTE + SECOND);
    assert_eq!(machine.error(), 0);
}

#[test]
fn small_corrections_are_followed() {
    let machine = Machine::new(0);
    machine.set(900);
    assert_eq!(machine.error(), 900);
    machine.set(0);
    machine.pass(SECOND);
    assert_eq!(machine.error(), 400);
    machine.pass(SECOND);
    assert_eq!(machine.error(), 0);
}

#[test]
fn a_jump_counts_when_the_clocks_of_a_quorum_agree() {
    let machine = Machine::new(0);
    machine.clock.require_quorum();
    machine.compare(&[0, 0]);
    machine.set(DAY);
    machine.compare(&[0, 0]);
    assert_eq!(machine.error(), 0);
    assert!(machine.clock.is_deviating() && machine.clock.is_confirmed());
    machine.compare(&[0, 50 * MINUTE]);
    assert_eq!(machine.error(), 0, "three clocks that differ agree on nothing");
    machine.compare(&[0, DAY]);
    assert_eq!(machine.error(), DAY);
    assert!(!machine.clock.is_deviating());
}

#[test]
fn a_node_that_starts_with_a_wrong_clock_takes_the_time_of_the_others() {
    for wrong in [24 * DAY, -24 * DAY] {
        let machine = Machine::new(wrong);
        machine.clock.require_quorum();
        assert!(!machine.clock.is_confirmed());
        machine.compare(&[0, 0]);
        assert_eq!(machine.error(), 0);
        assert!(machine.clock.is_deviating() && machine.clock.is_confirmed());
        machine.set(0);
        machine.compare(&[0, 0]);
        assert!(!machine.clock.is_deviating());
    }
}

#[test]
fn of_two_nodes_that_disagree_at_their_start_the_earlier_time_is_confirmed() {
    let ahead = Machine::new(DAY);
    let right = Machine::new(0);
    for (machine, other) in [(&ahead, 0), (&right, DAY)] {
        machine.clock.require_quorum();
        machine.compare(&[other]);
    }
    assert!(!ahead.clock.is_confirmed() && right.clock.is_confirmed());
    ahead.set(0);
    ahead.compare(&[0]);
    assert_eq!(ahead.error(), 0);
    assert!(ahead.clock.is_confirmed());
}

#[test]
fn a_node_keeps_its_time_when_another_one_starts_with_an_earlier_one() {
    let machine = Machine::new(0);
    machine.clock.require_quorum();
    machine.compare(&[0]);
    for _ in 0..100 {
        machine.compare(&[-24 * DAY]);
    }
    assert_eq!(machine.error(), 0);
    assert!(machine.clock.is_confirmed() && !machine.clock.is_deviating());
}

#[test]
fn the_voters_of_a_shard_confirm_the_time_without_a_majority_of_all_nodes() {
    let machine = Machine::new(0);
    machine.clock.require_quorum();
    let confirms = |others: [u64; 2]| machine.clock.confirm_for_shard(&others.into());
    for is_due in [false, false, true] {
        machine.pass(SECOND);
        let right = machine.clock.now();
        machine.clock.compare(2, right, 9);
        machine.clock.compare(3, Timestamp::from_unix_ms(right.unix_ms() - 5_000), 9);
        assert_eq!(confirms([2, 4]), is_due);
    }
    assert!(!confirms([3, 4]) && !confirms([4, 5]));
    assert!(!machine.clock.is_confirmed() && machine.clock.is_confirmed_for_any());
}
