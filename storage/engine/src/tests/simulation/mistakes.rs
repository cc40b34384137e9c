//! Mistakes of the operator: an old disk image, a lost disk, a copied data directory, and new addresses
//! for all nodes; and damage of one machine. Each begins in a healthy cluster, since two lost disks can contain the only copies of
//! a write. Clients continue meanwhile.

use std::collections::BTreeMap;
use std::sync::Arc;

use tokio::sync::Notify;

use super::faults::Faults;
use super::machine::{Machine, RunningNode};
use super::operator::{self, Order};
use super::trace;
use super::world::World;
use crate::files::memory::DiskImage;

/// Time in milliseconds after which the other nodes have stored the log writes of a node.
const STORED: u64 = 2_000;
/// Maximum pause between the starts of two machines.
const PAUSE: u64 = 500;
/// Difference between the ids of a node that has lost its data and of its successor.
const SUCCESSOR: u64 = 10;

impl World {
    /// Makes one mistake, and waits until the cluster has recovered.
    pub fn make_mistake(&mut self, faults: &mut Faults) {
        faults.end(self);
        if faults.voters.len() < 3 {
            faults.voters = (1..=3).map(|machine| self.machine(machine).node).collect();
        }
        self.settle(faults);
        self.step_until("all nodes are connected", Self::is_connected);
        let voters: Vec<u64> = faults.voters.iter().copied().collect();
        let victim = voters[self.dice.roll(voters.len() as u64) as usize];
        let victim = self.machine_of(victim);
        let kind = self.dice.roll(7);
        trace::print(format_args!("- mistake {kind} hits {victim}"));
        match kind {
            0 => self.use_old_image(victim, &[victim]),
            1 => {
                let all: Vec<u64> = self.machines.iter().map(|machine| machine.id).collect();
                self.use_old_image(victim, &all);
            }
            // The founder, as long as it votes.
            2 => {
                let is_voter = faults.voters.contains(&self.machine(1).node);
                let victim = if is_voter { 1 } else { victim };
                self.lose_disk(victim);
                self.replace_node(victim, faults);
            }
            3 => self.run_copy(victim, faults),
            4 => self.change_addresses(),
            5 => self.damage_log(victim, &faults.voters),
            _ => self.change_replica(victim, &faults.voters),
        }
        if kind < 2 {
            self.replace_node(victim, faults);
        }
        self.settle(faults);
        faults.count += 1;
        trace::print("- the mistake is corrected");
    }

    /// Waits until the operator has attempted all orders.
    pub fn await_orders(&mut self) {
        let done = Arc::new(Notify::new());
        drop(self.orders.send(Order::Report(done.clone())));
        self.finish("no order is left", async move { done.notified().await });
    }

    fn settle(&mut self, faults: &Faults) {
        let running_nodes = self.environment.running_nodes.clone();
        let voters = faults.voters.clone();
        self.await_orders();
        self.finish("the members are right", async move {
            operator::settle(&running_nodes, &voters).await;
        });
    }

    /// Checks whether all machines run, and each node is connected with all others. Otherwise a copy of a
    /// node could take its place.
    fn is_connected(&self) -> bool {
        let nodes = self.environment.running_nodes.lock();
        let reaches_all = |node: &RunningNode| {
            let link = node.shards.link().expect("links");
            nodes.keys().all(|other| link.is_up(*other))
        };
        nodes.len() == self.machines.len() && nodes.values().all(reaches_all)
    }

    /// Advances the time.
    pub fn pass(&mut self, milliseconds: u64) {
        let end = self.now + milliseconds;
        while self.now < end {
            self.step();
        }
    }

    /// Boots a machine whose node the others have to reject.
    pub fn boot_mistaken(&mut self, victim: u64) {
        let now = self.now;
        let machine = self.machine(victim);
        machine.is_mistaken = true;
        machine.boot(now);
    }

    fn await_rejection(&mut self, victim: u64) {
        self.step_until("the other nodes reject a node", |world| {
            world.machines[victim as usize - 1].is_rejected()
        });
    }

    /// Stops some machines, and restarts one of them with an older disk image.
    fn use_old_image(&mut self, victim: u64, stopped: &[u64]) {
        let writes = |world: &Self| world.machines[victim as usize - 1].writes();
        self.step_until("a node runs", |world| writes(world).is_some());
        let image = self.machine(victim).image();
        let known = writes(self);
        self.step_until("a node writes", |world| writes(world) > known);
        self.pass(STORED);
        for id in stopped {
            let power = self.dice.roll(2) == 0;
            self.kill(*id, power);
        }
        self.machine(victim).restore(&image);
        let first = self.dice.roll(stopped.len() as u64) as usize;
        for at in 0..stopped.len() {
            let id = stopped[(first + at) % stopped.len()];
            if id == victim {
                self.boot_mistaken(id);
            } else {
                let now = self.now;
                self.machine(id).boot(now);
            }
            let pause = self.dice.roll(PAUSE);
            self.pass(pause);
        }
        self.await_rejection(victim);
    }

    /// Restarts a machine with an empty disk, and with the id of its node.
    fn lose_disk(&mut self, victim: u64) {
        self.kill(victim, true);
        self.machine(victim).restore(&DiskImage::default());
        self.machine(victim).founds = false;
        self.boot_mistaken(victim);
        self.await_rejection(victim);
    }

    /// Replaces a node without usable data by a new one on the same machine.
    fn replace_node(&mut self, victim: u64, faults: &mut Faults) {
        self.kill(victim, false);
        let now = self.now;
        let machine = self.machine(victim);
        let old = machine.node;
        let address = machine.address;
        machine.restore(&DiskImage::default());
        machine.node = old + SUCCESSOR;
        (machine.founds, machine.is_mistaken) = (false, false);
        let new = machine.node;
        let mut addresses = self.environment.addresses.lock();
        addresses.remove(&old);
        addresses.insert(new, address);
        drop(addresses);
        self.machine(victim).boot(now);
        for node in self.environment.running_nodes.lock().values() {
            let link = node.shards.link().expect("links");
            link.learn(new, &format!("simulated:{address}"));
            link.peer(new);
        }
        faults.voters.remove(&old);
        faults.voters.insert(new);
        self.settle(faults);
        for node in self.environment.running_nodes.lock().values() {
            node.shards.link().expect("links").forget(old);
        }
    }

    /// Runs a copy of a node's data directory beside the node, until the other nodes reject it.
    ///
    /// A node that loses the original meanwhile accepts the copy, and relies on its writes. The original then lacks them,
    /// like an old disk image, and the operator replaces it.
    fn run_copy(&mut self, victim: u64, faults: &mut Faults) {
        let id = self.machines.len() as u64 + 1;
        let seed = self.dice.roll(u64::MAX);
        let mut copy = Machine::new(id, &self.environment, seed);
        let original = self.machine(victim);
        copy.node = original.node;
        copy.restore(&original.image());
        (copy.founds, copy.is_mistaken) = (false, true);
        copy.boot(self.now);
        self.copy = Some(copy);
        let is_rejected = |world: &Self| world.copy.as_ref().is_some_and(Machine::is_rejected);
        self.step_until("the other nodes reject a copy", |world| {
            is_rejected(world) || !world.is_connected()
        });
        let is_displaced = !is_rejected(self);
        if is_displaced {
            self.machine(victim).is_mistaken = true;
            self.step_until("the other nodes reject a copy or its original", |world| {
                is_rejected(world) || world.machines[victim as usize - 1].is_rejected()
            });
        }
        if let Some(mut copy) = self.copy.take() {
            copy.switch_off();
        }
        if is_displaced {
            self.replace_node(victim, faults);
        }
    }

    /// Restarts all machines with new addresses. Some may be the former addresses of others.
    fn change_addresses(&mut self) {
        let count = self.machines.len() as u64;
        let shift = [1, count][self.dice.roll(2) as usize];
        let former = self.environment.addresses.lock().clone();
        for id in 1..=count {
            let power = self.dice.roll(2) == 0;
            self.kill(id, power);
        }
        let mut present = BTreeMap::new();
        for machine in &mut self.machines {
            machine.address = 1 + (machine.address + shift - 1) % (2 * count);
            machine.stored_addresses = Some(former.clone());
            self.environment.network.locate(machine.id, machine.address);
            present.insert(machine.node, machine.address);
        }
        *self.environment.addresses.lock() = present;
        for id in 1..=count {
            let now = self.now;
            self.machine(id).boot(now);
            let pause = self.dice.roll(PAUSE);
            self.pass(pause);
        }
    }
}
