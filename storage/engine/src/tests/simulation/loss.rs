//! Permanent loss of nodes, in the midst of other faults, and the recovery from it. Two operators recover at once, and
//! a remaining node is killed meanwhile.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::Duration;

use futures::FutureExt;
use janua_base::records::Records;
use tokio::time::sleep;

use super::clients::run_on;
use super::faults::Faults;
use super::history::History;
use super::logic::{MARKS, filler};
use super::machine::{RunningNode, RunningNodes};
use super::trace;
use super::world::World;
use crate::Unavailable;
use crate::forced_election::{ReplicaState, Step, Survey};
use crate::tests::Dice;

/// Maximum duration of the faults before the loss, in milliseconds.
const FAULT_DURATION: u64 = 3_000;
/// Maximum pause between two attempts of an operator, in milliseconds.
const PAUSE: u64 = 500;

impl World {
    /// Loses half of the voters or more. Every write that a remaining node has applied must survive, and the lost nodes
    /// must change nothing when they return.
    pub fn lose_nodes(&mut self, faults: &mut Faults) {
        let clients = self.start_clients();
        for _ in 0..self.dice.roll(FAULT_DURATION) {
            faults.act(self);
            self.step();
        }
        faults.end(self);
        let lost = self.choose_lost(&faults.voters);
        trace::print(format_args!("- {lost:?} are lost"));
        let machines: Vec<u64> = lost.iter().map(|node| self.machine_of(*node)).collect();
        machines.iter().for_each(|machine| self.kill(*machine, true));
        let nodes = self.machines.iter().map(|machine| machine.node);
        let remaining: BTreeSet<u64> = nodes.filter(|node| !lost.contains(node)).collect();
        self.await_orders();
        self.step_until("the remaining nodes run", |world| {
            world.nodes(&remaining).len() == remaining.len()
        });
        let applied: BTreeSet<_> = self.nodes(&remaining).iter().flat_map(marks).collect();

        self.environment.lost.lock().clone_from(&lost);
        for node in self.nodes(&remaining) {
            lost.iter().for_each(|lost| node.shards.link().expect("links").forget(*lost));
        }
        self.checker.forget_entries();
        self.recover(&remaining);
        self.stop_clients(clients);
        self.shared.history = History::default();
        self.verify(&remaining);

        self.checker.ignored.clone_from(&lost);
        machines.iter().for_each(|machine| self.boot_mistaken(*machine));
        self.step_until("the lost nodes have stopped", |world| {
            let has_stopped =
                |node: &&RunningNode| node.health().reasons.concat().contains("removed");
            world.nodes(&lost).iter().filter(has_stopped).count() == lost.len()
        });
        machines.iter().for_each(|machine| self.kill(*machine, false));
        self.verify(&remaining);
        for node in self.nodes(&remaining) {
            assert!(
                applied.is_subset(&marks(&node)),
                "the recovery has lost a write of a remaining node"
            );
        }
    }

    fn choose_lost(&mut self, voters: &BTreeSet<u64>) -> BTreeSet<u64> {
        let mut lost: Vec<u64> = voters.iter().copied().collect();
        let max_spared = (voters.len() / 2) as u64;
        let min_spared = u64::from(voters.len() == self.machines.len());
        for _ in 0..self.dice.roll(max_spared + 1).max(min_spared) {
            lost.remove(self.dice.roll(lost.len() as u64) as usize);
        }
        lost.into_iter().collect()
    }

    fn recover(&mut self, remaining: &BTreeSet<u64>) {
        let operators = [(); 2].map(|()| {
            let dice = Dice(self.dice.roll(u64::MAX));
            self.outside.spawn(recover(
                self.environment.running_nodes.clone(),
                remaining.clone(),
                dice,
            ))
        });
        let pause = self.dice.roll(2 * PAUSE);
        let at = self.dice.roll(remaining.len() as u64);
        self.pass(pause);
        let victim = self.machine_of(*remaining.iter().nth(at as usize).expect("a node"));
        let power = self.dice.roll(2) == 0;
        let now = self.now;
        self.kill(victim, power);
        self.machine(victim).boot(now);
        self.finish("the group is recovered", async move {
            for operator in operators {
                operator.await.expect("an operator");
            }
        });
    }
}

/// Forces elections until a node serves.
async fn recover(running_nodes: RunningNodes, remaining: BTreeSet<u64>, mut dice: Dice) {
    loop {
        sleep(Duration::from_millis(dice.roll(PAUSE))).await;
        let Ok(survey) = survey(&running_nodes, &remaining).await else { continue };
        if !survey.has_quorum() {
            let forced = survey
                .force_election(|node, step| ask(&running_nodes, node, Some(step)).boxed())
                .await;
            trace::print(format_args!("- a forced election ends with {forced:?}"));
        } else if survey.0.values().any(|state| state.serves) {
            return;
        }
    }
}

async fn survey(
    running_nodes: &RunningNodes,
    nodes: &BTreeSet<u64>,
) -> Result<Survey, Unavailable> {
    let mut states = BTreeMap::new();
    for node in nodes {
        states.insert(*node, ask(running_nodes, *node, None).await?);
    }
    Ok(Survey(states))
}

/// Returns the state of a replica, after a step if there is one.
async fn ask(
    running_nodes: &RunningNodes,
    id: u64,
    step: Option<Step>,
) -> Result<ReplicaState, Unavailable> {
    let no_answer = || Unavailable::new("no answer");
    let node = running_nodes.lock().get(&id).cloned().ok_or_else(no_answer)?;
    let clock = node.clock.clone();
    let answer = run_on(node, |shard| async move {
        match step {
            Some(step) => shard.perform_step(step, || Ok(filler(clock.now(), 0))).await,
            None => shard.replica_state().await,
        }
    });
    answer.await.ok_or_else(no_answer)?
}

/// Returns the keys of the operations that a node has applied.
fn marks(node: &RunningNode) -> BTreeSet<Vec<u8>> {
    let mut keys = BTreeSet::new();
    let visited = node.shard().core.tree().expect("a tree").scan(MARKS, None, &mut |key, _| {
        keys.insert(key.to_vec());
        ControlFlow::Continue(())
    });
    visited.expect("a scan");
    keys
}
