//! Damage of one machine, which the cluster has to repair by itself: a changed byte in its log, or a replica that
//! differs from the others.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use janua_base::records::Records;

use super::logic::STRAY;
use super::machine::RunningNode;
use super::operator;
use super::world::World;
use crate::files::Disk;
use crate::log::tail::{self, FILE_HEAD};

/// Time in milliseconds in which a snapshot that has arrived is installed.
const INSTALLATION: u64 = 1_000;
/// Time in milliseconds for which the operator leaves a dispute to the witnesses.
const PATIENCE: u64 = 8_000;

/// The spread of a fault.
///
/// The test fails if the wrong record reaches another replica after a replica that has it has detected the
/// dispute.
#[derive(Default)]
struct Spread {
    /// Nodes that have had the stray record.
    reached: BTreeSet<u64>,
    detected_at: Option<u64>,
}

impl Spread {
    fn look(&mut self, nodes: &[RunningNode], now: u64) {
        for node in nodes {
            let id = node.shards.node_id();
            if has_stray_record(node) {
                let is_in_window = self.detected_at.is_none_or(|at| now < at + INSTALLATION);
                assert!(
                    !self.reached.insert(id) || is_in_window,
                    "a detected fault has spread to node {id}"
                );
                self.detected_at = self.detected_at.or(node.shard().is_disputed().then_some(now));
            }
        }
    }
}

impl World {
    /// Changes one byte of a log file, and waits until the node has replaced that file.
    pub fn damage_log(&mut self, victim: u64, voters: &BTreeSet<u64>) {
        let disk = self.machine(victim).disk.clone();
        let dir = self.machine(victim).log_dir();
        let used = |path| {
            let file = disk.open(path).expect("a file");
            let mut bytes = vec![0; file.size().expect("a size") as usize];
            file.read_at(0, &mut bytes).expect("a read");
            bytes.iter().rposition(|byte| *byte != 0).unwrap_or_default() as u64
        };
        let files = tail::log_files(&disk, &dir);
        let Some(path) = files.iter().rfind(|path| used(*path) > FILE_HEAD) else { return };
        let offset = FILE_HEAD + self.dice.roll(used(path) - FILE_HEAD);
        assert!(disk.flip(path, offset as usize));
        self.step_until("a damaged log file is gone", |_| {
            !tail::log_files(&disk, &dir).contains(path)
        });
        self.step_until("the replicas are sound", |world| world.nodes(voters).iter().all(is_sound));
    }

    /// Lets a replica apply one entry differently, and waits until all voters are sound again. In every other case that
    /// is the leader, and another voter is absent until it needs a snapshot.
    pub fn change_replica(&mut self, mut victim: u64, voters: &BTreeSet<u64>) {
        self.step_until("all voters are witnesses", |world| {
            let counts =
                |node: &RunningNode| node.shard().is_witness() && node.shard().running().is_some();
            world.leader().is_some() && world.nodes(voters).iter().all(counts)
        });
        let mut absent = None;
        if self.dice.roll(2) == 0 {
            let leader = self.leader().expect("a leader");
            let other =
                self.machine_of(*voters.iter().find(|node| **node != leader).expect("a follower"));
            (victim, absent) = (self.machine_of(leader), Some(other));
            self.kill(other, false);
        }
        self.checker.expects_differences = true;
        self.machine(victim).logic.is_faulty.store(true, Ordering::Relaxed);
        let spread = RefCell::new(Spread::default());
        // Only a fault that has reached all voters before its detection may stay.
        let is_over = |world: &Self| {
            let nodes = world.nodes(voters);
            let mut spread = spread.borrow_mut();
            spread.look(&nodes, world.now);
            !spread.reached.is_empty() && nodes.iter().all(is_sound)
                || spread.reached == *voters && nodes.iter().all(has_stray_record)
        };
        let running = |world: &Self| world.nodes(voters).len();
        self.step_until("the fault is detected", |world| {
            is_over(world)
                || spread.borrow().detected_at.is_some_and(|at| world.now > at + INSTALLATION)
                || spread.borrow().reached.len() == running(world)
        });
        if let Some(absent) = absent {
            self.purge_logs(voters);
            let now = self.now;
            self.machine(absent).boot(now);
            self.step_until("the absent voter runs", |world| running(world) == voters.len());
        }
        let start = self.now;
        self.step_until("the witnesses decide, or are too few", |world| {
            is_over(world)
                || world.now > start + PATIENCE && 2 * world.sound_witnesses(voters) <= voters.len()
        });
        let sound = self.nodes(voters).into_iter().filter(|node| !has_stray_record(node));
        if let Some(keep) = sound.max_by_key(|node| node.shard().next_index()) {
            let running_nodes = self.environment.running_nodes.clone();
            self.outside.spawn(operator::repair(running_nodes, keep.shards.node_id()));
        }
        self.step_until("the replicas are sound", is_over);
    }

    fn purge_logs(&mut self, voters: &BTreeSet<u64>) {
        let purge = |node: RunningNode| {
            let compactor = node.shards.compactor.clone();
            node.handle.spawn(async move { compactor.purge_log().await })
        };
        let purges: Vec<_> = self.nodes(voters).into_iter().map(purge).collect();
        self.step_until("the logs are purged", |_| purges.iter().all(|purge| purge.is_finished()));
    }

    /// Counts the sound witnesses that need no snapshot.
    fn sound_witnesses(&self, voters: &BTreeSet<u64>) -> usize {
        let nodes = self.nodes(voters);
        let purged = nodes.iter().filter_map(|node| node.shard().core.log.purged()).max();
        let counts = |node: &&RunningNode| {
            !has_stray_record(node)
                && node.shard().is_witness()
                && node.shard().core.log.last() >= purged
        };
        nodes.iter().filter(counts).count()
    }
}

fn is_sound(node: &RunningNode) -> bool {
    !has_stray_record(node) && !node.shard().is_disputed() && !node.shard().is_outdated()
}

/// Checks whether a replica descends from that of a faulty machine.
pub fn has_stray_record(node: &RunningNode) -> bool {
    node.shard().core.tree().is_ok_and(|tree| tree.get(STRAY).is_ok_and(|value| value.is_some()))
}
