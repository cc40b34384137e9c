//! Restart of a Raft instance on a running machine.

use std::sync::atomic::Ordering;

use futures::FutureExt;
use janua_base::timestamp::Timestamp;

use super::logic::filler;
use super::machine::{Environment, Machine, RunningNode};
use crate::Shard;

/// Single machine and its time.
struct Alone {
    machine: Machine,
    environment: Environment,
    now: u64,
}

impl Alone {
    fn new() -> Self {
        let environment = Environment::new(1);
        environment.addresses.lock().insert(1, 1);
        let mut machine = Machine::new(1, &environment, 1);
        machine.boot(0);
        Self { machine, environment, now: 0 }
    }

    fn run(&mut self, milliseconds: u64) {
        for _ in 0..milliseconds {
            self.now += 1;
            self.machine.run(self.now);
        }
    }

    #[track_caller]
    fn run_until(&mut self, holds: impl Fn(&Shard) -> bool) {
        let late = self.now + 20_000;
        while !self.node().is_some_and(|node| holds(node.shard())) {
            assert!(self.now < late, "it takes too long");
            self.run(1);
        }
    }

    fn node(&self) -> Option<RunningNode> {
        self.environment.running_nodes.lock().get(&1).cloned()
    }
}

impl Drop for Alone {
    fn drop(&mut self) {
        self.machine.switch_off();
    }
}

#[test]
fn the_next_instance_waits_for_what_the_last_one_has_appended() {
    let mut alone = Alone::new();
    alone.run_until(Shard::is_leader);
    let node = alone.node().expect("a node");
    let shard = node.shard().clone();
    let last = shard.core.log.last();
    alone.machine.host.slow_ms.store(4_000, Ordering::Relaxed);
    let writer = shard.clone();
    let remover = shard.clone();
    node.handle.spawn(async move { writer.write(filler(Timestamp::from_unix_ms(1), 0)).await });
    alone.run_until(|shard| shard.core.log.last() > last);
    node.handle.spawn(async move { remover.remove_replica(async { false }.boxed()).await });
    alone.run_until(|shard| shard.running().is_none());
    // All other work takes no time.
    alone.run(500);
    assert!(shard.running().is_none());
    alone.machine.host.slow_ms.store(0, Ordering::Relaxed);
    alone.run_until(Shard::is_leader);
}
