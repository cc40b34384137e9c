//! Slow, narrow and lossy links: their variation in each seed, and the service that they allow.

use std::time::Duration;

use futures::future::join_all;
use openraft::TokioInstant;
use openraft::async_runtime::Instant as _;
use tokio::time::{Instant, sleep};

use super::faults::pairs;
use super::logic::filler;
use super::machine::RunningNode;
use super::network::Quality;
use super::world::World;
use super::{FROM, named, trace};

/// Round trips in milliseconds, from one data centre to three continents.
const ROUND_TRIPS: [u64; 4] = [2, 80, 250, 400];
/// Time in milliseconds after which the pings have measured a new round trip.
const MEASURED: u64 = 4_000;

fn slow(round_trip: u64) -> Quality {
    Quality { round_trip, ..Quality::default() }
}

fn lossy(round_trip: u64) -> Quality {
    Quality { loss_percent: 2, ..slow(round_trip) }
}

impl World {
    /// Changes all links: to local ones, all alike, each by itself, or those of one machine. This
    /// has no repair, so the cluster must also recover and serve with these links.
    pub fn vary_latency(&mut self, victim: u64) {
        let kind = self.dice.roll(4);
        let common = self.random_quality();
        for (one, other) in pairs(self, |one, other| one < other) {
            let quality = match kind {
                0 => common,
                1 => self.random_quality(),
                2 if one == victim || other == victim => common,
                _ => Quality::default(),
            };
            trace::print(format_args!("- between {one} and {other}: {quality:?}"));
            self.network.set_quality(one, other, quality);
        }
    }

    fn random_quality(&mut self) -> Quality {
        let round_trip = ROUND_TRIPS[self.dice.roll(4) as usize];
        if self.dice.roll(2) == 0 { slow(round_trip) } else { lossy(round_trip) }
    }

    /// Creates a cluster of three with these links, whose leader is node 1.
    fn with_links(quality: Quality) -> Self {
        let mut worlds = (named("JANUA_SEED_FROM").unwrap_or(FROM)..).map(Self::new);
        let mut world = worlds.find(|world| world.machines.len() == 3).expect("a seed");
        world.set_links(quality);
        world.found();
        world
    }

    fn set_links(&mut self, quality: Quality) {
        for (one, other) in pairs(self, |one, other| one < other) {
            self.network.set_quality(one, other, quality);
        }
    }

    fn set_links_of_leader(&mut self, quality: Quality) {
        (2..=3).for_each(|other| self.network.set_quality(1, other, quality));
    }

    fn first(&self) -> RunningNode {
        self.machines[0].running_node().expect("a node")
    }

    /// Sends a read and then a write to node 1, every 70 ms. None may fail, and no node may start
    /// an election. Returns the longest duration of such a pair in milliseconds.
    fn serve(&mut self, count: u32, bytes: usize) -> u128 {
        let node = self.first();
        let requests = join_all((0..count).map(|number| {
            let shard = node.shard().clone();
            let clock = node.clock.clone();
            node.handle.spawn(async move {
                sleep(Duration::from_millis(70) * number).await;
                let start = Instant::now();
                shard.read().await.expect("a read");
                shard.write(filler(clock.now(), bytes)).await.expect("a write");
                start.elapsed().as_millis()
            })
        }));
        let durations = self.finish("all requests have an answer", requests);
        for node in self.environment.running_nodes.lock().values() {
            assert!(node.shard().core.log.voted_term() <= 1, "an election");
        }
        durations.into_iter().map(|duration| duration.expect("an answer")).max().unwrap_or(0)
    }

    /// Returns the milliseconds until another node than the first one leads.
    fn await_successor(&mut self) -> u64 {
        let start = self.now;
        self.step_until("another node leads", |world| {
            let nodes = world.environment.running_nodes.lock();
            nodes.range(2..).any(|(_, node)| node.shard().is_leader())
        });
        self.now - start
    }

    /// Creates a cluster whose leader has a long lease and is cut off. Its followers are near each other.
    fn with_isolated_leader() -> Self {
        let mut world = Self::with_links(Quality::default());
        world.set_links_of_leader(slow(400));
        world.pass(MEASURED);
        for (from, to) in pairs(&world, |from, to| from == 1 || to == 1) {
            world.network.close(from, to, true);
            world.network.reset(from, to);
        }
        assert!(world.first().lease_term().is_some());
        world
    }
}

#[test]
fn slow_and_lossy_links_fail_no_request_and_cause_no_election() {
    for round_trip in ROUND_TRIPS {
        let mut world = World::with_links(lossy(round_trip));
        world.serve(60, 10);
        world.pass(10_000);
        world.serve(10, 10);
    }
}

#[test]
fn a_sudden_change_of_latency_fails_no_request_and_keeps_the_quick_failover() {
    for change in [World::set_links, World::set_links_of_leader] {
        let mut world = World::with_links(Quality::default());
        for round_trip in [0, 400, 0] {
            change(&mut world, slow(round_trip));
            world.serve(50, 10);
        }
        world.pass(20);
        world.kill(1, false);
        let failover = world.await_successor();
        assert!(failover <= 250, "{failover} ms");
    }
}

#[test]
fn a_read_and_a_write_take_one_round_trip_even_at_an_idle_shard() {
    for round_trip in [30, 400, 1_200] {
        let mut world = World::with_links(slow(round_trip));
        for _ in 0..6_000 {
            world.step();
            assert!(world.first().lease_term().is_some(), "a gap at {round_trip} ms");
        }
        let longest = world.serve(30, 10);
        assert!(longest < u128::from(round_trip) + 25, "{longest} ms at {round_trip} ms");
    }
}

#[test]
fn a_narrow_link_is_alive_while_it_carries_a_large_entry() {
    let mut world = World::with_links(Quality { bytes_per_ms: Some(40), ..slow(2) });
    assert!(world.serve(1, 600_000) >= 15_000);
}

#[test]
fn distant_nodes_replace_their_leader() {
    let mut world = World::with_links(slow(400));
    world.serve(1, 10);
    world.kill(1, false);
    let failover = world.await_successor();
    assert!(failover <= 10 * 400, "{failover} ms");
}

/// A repair needs this transfer, if the operator keeps the replica of that node.
#[test]
fn a_distant_node_keeps_the_leadership_that_it_receives() {
    let mut world = World::with_links(Quality::default());
    (1..=2).for_each(|near| world.network.set_quality(near, 3, slow(400)));
    world.pass(MEASURED);
    let shard = world.first().shard().clone();
    let transfer = world.first().handle.spawn(async move { shard.transfer_leadership(3).await });
    world.finish("the transfer ends", transfer).expect("a task").expect("a transfer");
    world.pass(MEASURED);
    assert_eq!(world.leader(), Some(3));
}

#[test]
fn followers_keep_a_long_promise_even_after_a_restart() {
    for restarted in [&[][..], &[2, 3]] {
        let mut world = World::with_isolated_leader();
        let now = world.now;
        for follower in restarted {
            world.kill(*follower, true);
            world.machine(*follower).boot(now);
        }
        world.await_successor();
        assert_eq!(world.first().lease_term(), None);
    }
}

#[test]
#[should_panic = "a lease has outlasted its term"]
fn a_lease_that_no_follower_has_promised_is_detected() {
    let mut world = World::with_isolated_leader();
    let shard = world.first().shard().clone();
    world.first().handle.spawn(async move {
        shard.lease.record(1, 2, TokioInstant::now(), Duration::from_secs(8));
    });
    world.await_successor();
    world.pass(10);
}
