//! Damage of one machine, which the cluster has to repair by itself: a changed byte in its log, or a replica that
//! differs from the others.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use janua_base::records::Records;

use super::logic::STRAY;
use super::machine::RunningNode;
use super::world::World;
use crate::files::Disk;
use crate::log::tail::{self, FILE_HEAD};

impl World {
    /// Changes one byte of a log file, and waits until the node has replaced that file.
    pub fn damage_log(&mut self, victim: u64, voters: &BTreeSet<u64>) {
        let (disk, dir) = (self.machine(victim).disk.clone(), self.machine(victim).log_dir());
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
        self.await_equal_replicas(voters);
    }

    /// Lets a replica apply one entry differently, and waits until the voters are equal again. A leader may send its
    /// copy as a snapshot before the difference is found, and then has the majority.
    pub fn change_replica(&mut self, victim: u64, voters: &BTreeSet<u64>) {
        self.checker.expects_differences = true;
        self.machine(victim).logic.is_faulty.store(true, Ordering::Relaxed);
        self.step_until("a replica differs", |world| {
            world.nodes(voters).iter().any(has_stray_record)
        });
        self.await_equal_replicas(voters);
    }

    fn await_equal_replicas(&mut self, voters: &BTreeSet<u64>) {
        self.step_until("the replicas are equal again", |world| {
            let nodes = world.nodes(voters);
            let is_sound = |node: &RunningNode| {
                has_stray_record(node) == has_stray_record(&nodes[0])
                    && node.shard().differing_nodes().is_empty()
                    && !node.shard().is_outdated()
            };
            nodes.iter().all(is_sound)
        });
    }
}

/// Checks whether a replica descends from that of a faulty machine.
pub fn has_stray_record(node: &RunningNode) -> bool {
    node.shard().core.tree().is_ok_and(|tree| tree.get(STRAY).is_ok_and(|value| value.is_some()))
}
