//! Deterministic simulation of Raft, log and tree. Several nodes run in one thread, with
//! the production code from `Shards` down. They use virtual time, a simulated network, and disks in
//! memory. A seed determines the faults; the clients' answers are verified.
//!
//! `tests/long/simulate` runs thousands of seeds; `JANUA_TRACE=1` prints the events of a seed.

pub mod blocks;
mod checks;
mod clients;
mod clocks;
mod damage;
mod faults;
mod history;
pub mod host;
mod latency;
mod logic;
mod loss;
mod machine;
mod mistakes;
pub mod network;
mod operator;
mod restart;
mod trace;
mod world;
mod young;

use std::panic::{AssertUnwindSafe, catch_unwind};

use self::world::{Report, World};

/// Default number of seeds, and the first of them.
const SEEDS: u64 = 12;
const FROM: u64 = 1;

fn named(variable: &str) -> Option<u64> {
    std::env::var(variable).ok().map(|text| text.parse().expect("a number"))
}

fn come_to_an_end(seed: u64) -> Report {
    let _trace = trace::enable();
    World::new(seed).run()
}

/// Runs every other seed, starting with one of the first two.
fn come_to_good_ends(first: u64) {
    let from = named("JANUA_SEED_FROM").unwrap_or(FROM);
    let until = from + named("JANUA_SEEDS").unwrap_or(SEEDS);
    let mut failed = Vec::new();
    for seed in (from + first..until).step_by(2) {
        match catch_unwind(AssertUnwindSafe(|| come_to_an_end(seed))) {
            Ok(report) => println!("seed {seed}: {report}"),
            Err(_) => {
                println!("seed {seed} failed; again: tests/long/simulate 1 {seed}");
                failed.push(seed);
            }
        }
    }
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}

#[test]
fn the_simulation_succeeds_for_several_seeds() {
    come_to_good_ends(0);
}

#[test]
fn the_simulation_succeeds_for_further_seeds() {
    come_to_good_ends(1);
}

#[test]
fn a_replica_that_does_not_wait_for_the_commit_position_is_detected() {
    let finds_a_stale_read = |seed| {
        let run = || World::new(seed).without_wait_for_the_commit_position().run();
        let failure = catch_unwind(AssertUnwindSafe(run)).err();
        let message = failure.and_then(|failure| failure.downcast::<String>().ok());
        message.is_some_and(|message| message.contains("is not linearizable"))
    };
    assert!((1..=5).any(finds_a_stale_read));
}

/// One of a dozen seeds may differ: tokio wakes the waiters of a watch channel in random order.
#[test]
fn a_seed_is_reproducible() {
    let same = |seed: &u64| come_to_an_end(*seed) == come_to_an_end(*seed);
    assert!([1, 2, 4].iter().any(same));
}
