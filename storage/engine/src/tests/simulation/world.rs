//! Simulation of one seed: machines, the network between them, clients, and time. Each machine runs
//! for one millisecond in turn, all in one thread.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::sleep;

use super::checks::{self, Checker};
use super::clients::{CLIENTS, Client, Shared};
use super::faults::Faults;
use super::history::History;
use super::machine::{Environment, Machine, RunningNode};
use super::network::Network;
use super::operator::{self, Order};
use super::{clocks, trace, young};
use crate::tests::Dice;

/// Time limit for any step after all repairs, in milliseconds.
const WAIT_LIMIT: u64 = 60_000;
/// Minimum duration of the faults and maximum addition, in milliseconds.
const FAULT_DURATION: (u64, u64) = (8_000, 8_000);
/// Interval of the checks, in milliseconds.
const LOOK: u64 = 3;

/// Result of a seed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    /// Hash of the clients' history.
    pub digest: u64,
    /// Number of answered requests.
    pub answers: usize,
    /// Number of terms with a leader.
    pub terms: usize,
    /// Number of faults.
    pub faults: usize,
    /// Simulated time in milliseconds.
    pub time: u64,
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { digest, answers, terms, faults, time } = self;
        let seconds = *time as f64 / 1_000.0;
        write!(
            f,
            "{digest:016x}: {answers} answers, {terms} terms, {faults} faults, {seconds:.1} s"
        )
    }
}

/// Simulation of one seed.
pub struct World {
    /// Milliseconds since the start.
    pub now: u64,
    /// Machines, in the order of their ids.
    pub machines: Vec<Machine>,
    /// Network between the machines.
    pub network: Network,
    /// Source of random numbers.
    pub dice: Dice,
    /// Orders to the operator.
    pub orders: mpsc::UnboundedSender<Order>,
    /// Environment of the machines.
    pub environment: Environment,
    /// Machine with a copy of another one's data directory, if there is one.
    pub copy: Option<Machine>,
    /// Runtime of the clients and the operator.
    pub outside: Runtime,
    pub shared: Shared,
    pub checker: Checker,
}

impl World {
    /// Creates a simulation with running machines.
    pub fn new(seed: u64) -> Self {
        let mut dice = Dice(seed << 32);
        let count = if dice.roll(2) == 0 { 3 } else { 5 };
        let environment = Environment::new(seed);
        environment.addresses.lock().extend((1..=count).map(|id| (id, id)));
        let network = environment.network.clone();
        let running_nodes = environment.running_nodes.clone();
        let machines =
            (1..=count).map(|id| Machine::new(id, &environment, (seed << 32) + (id << 16)));
        let mut machines: Vec<Machine> = machines.collect();
        machines.iter_mut().for_each(|machine| machine.boot(0));
        let outside = Builder::new_current_thread().enable_time().start_paused(true).build();
        let outside = outside.expect("a runtime");
        let (orders, ordered) = mpsc::unbounded_channel();
        outside.spawn(operator::carry_out(running_nodes.clone(), ordered));
        outside.spawn(operator::delete_removed_replicas(running_nodes.clone()));
        outside.spawn(operator::rebuild_bad_replicas(running_nodes.clone()));
        let shared = Shared {
            running_nodes,
            history: History::default(),
            over: Arc::new(AtomicBool::new(false)),
            questions: Arc::default(),
            waits_for_position: true,
        };
        let checker = Checker::default();
        let copy = None;
        Self {
            now: 0,
            machines,
            network,
            dice,
            orders,
            environment,
            copy,
            outside,
            shared,
            checker,
        }
    }

    /// Inserts a deliberate mistake: replicas read without the wait for the commit position.
    pub fn without_wait_for_the_commit_position(mut self) -> Self {
        self.shared.waits_for_position = false;
        self
    }

    /// Creates the cluster, runs clients during faults and a mistake of the operator, repairs the
    /// faults, and verifies the result. Every third cluster then loses its quorum for good.
    pub fn run(mut self) -> Report {
        let large = young::write_large_entries(self.environment.running_nodes.clone());
        self.finish("the founder has large entries", large);
        let founders = self.found();
        if self.dice.roll(3) == 0 {
            self.vary_latency(1);
        }
        let clients = self.start_clients();
        let mut left = FAULT_DURATION.0 + self.dice.roll(FAULT_DURATION.1);
        let mistake = self.dice.roll(left);
        let mut faults = Faults::new(founders);
        while left > 0 {
            faults.act(&mut self);
            self.step();
            left -= 1;
            if left == mistake {
                self.make_mistake(&mut faults);
            }
        }
        trace::print("- all is made good again");
        faults.end(&mut self);
        self.stop_clients(clients);
        self.verify(&faults.voters);
        let digest = self.shared.history.digest();
        let answers = self.shared.history.answers();
        if self.dice.roll(3) == 0 {
            self.lose_nodes(&mut faults);
        }
        Report {
            digest,
            answers,
            terms: self.checker.terms(),
            faults: faults.count,
            time: self.now,
        }
    }

    /// Starts the clients.
    pub fn start_clients(&mut self) -> Vec<JoinHandle<()>> {
        self.shared.over.store(false, Ordering::Relaxed);
        let start = |_| {
            let client = self.client();
            self.outside.spawn(client.work())
        };
        (0..CLIENTS).map(start).collect()
    }

    /// Waits until the clients have finished their requests.
    pub fn stop_clients(&mut self, clients: Vec<JoinHandle<()>>) {
        self.shared.over.store(true, Ordering::Relaxed);
        self.finish("the clients have their answers", async move {
            for client in clients {
                client.await.expect("a client");
            }
        });
    }

    /// Makes these nodes the voters, writes and reads each register, and verifies replicas and history.
    pub fn verify(&mut self, voters: &BTreeSet<u64>) {
        let running_nodes = self.environment.running_nodes.clone();
        let mut client = self.client();
        let wanted = voters.clone();
        self.finish("all is well again", async move {
            operator::settle(&running_nodes, &wanted).await;
            client.write_all().await;
            client.read_all().await;
        });
        self.converge(voters);
        clocks::check(&self.nodes(voters), self.now);
        checks::check_end(&self.nodes(voters), &self.shared.history);
    }

    /// Creates the cluster, and returns its voters.
    pub fn found(&mut self) -> BTreeSet<u64> {
        let founders: BTreeSet<u64> = [1, 2, 3].into();
        let running_nodes = self.environment.running_nodes.clone();
        let mut client = self.client();
        let voters = founders.clone();
        self.finish("the cluster is founded", async move {
            operator::settle(&running_nodes, &voters).await;
            client.prepare().await;
        });
        founders
    }

    /// Returns a machine.
    pub fn machine(&mut self, id: u64) -> &mut Machine {
        &mut self.machines[id as usize - 1]
    }

    /// Returns the machine of a node.
    pub fn machine_of(&self, node: u64) -> u64 {
        let machine = self.machines.iter().find(|machine| machine.node == node);
        machine.expect("a machine for each node").id
    }

    /// Returns a node that considers itself the leader.
    pub fn leader(&self) -> Option<u64> {
        let nodes = self.environment.running_nodes.lock();
        nodes.iter().find(|(_, node)| node.shard().is_leader()).map(|(id, _)| *id)
    }

    fn client(&mut self) -> Client {
        Client::new(&self.shared, Dice(self.dice.roll(u64::MAX)))
    }

    /// Returns those of these nodes that run.
    pub fn nodes(&self, ids: &BTreeSet<u64>) -> Vec<RunningNode> {
        let nodes = self.environment.running_nodes.lock();
        ids.iter().filter_map(|id| nodes.get(id).cloned()).collect()
    }

    /// Advances time until a task is done.
    pub fn finish<T: Send + 'static>(
        &mut self,
        what: &str,
        work: impl Future<Output = T> + Send + 'static,
    ) -> T {
        let work = self.outside.spawn(work);
        let late = self.now + WAIT_LIMIT;
        while !work.is_finished() {
            assert!(self.now < late, "still waiting until {what}: {}", self.standing());
            self.step();
        }
        self.outside.block_on(work).expect("work that is done")
    }

    fn converge(&mut self, voters: &BTreeSet<u64>) {
        self.step_until("the replicas are equal", |world| {
            checks::have_converged(&world.nodes(voters))
        });
    }

    /// Advances time until a condition holds.
    pub fn step_until(&mut self, what: &str, holds: impl Fn(&Self) -> bool) {
        let late = self.now + WAIT_LIMIT;
        while !holds(self) {
            assert!(self.now < late, "still waiting until {what}: {}", self.standing());
            self.step();
        }
    }

    /// Advances the time by one millisecond.
    pub fn step(&mut self) {
        self.now += 1;
        self.environment.time.store(self.now, Ordering::Relaxed);
        trace::NOW.store(self.now, Ordering::Relaxed);
        self.network.deliver(self.now);
        let count = self.machines.len();
        let first = self.now as usize;
        for turn in 0..count {
            self.machines[(first + turn) % count].run(self.now);
        }
        self.copy.iter_mut().for_each(|copy| copy.run(self.now));
        self.outside.block_on(sleep_a_moment());
        if self.now.is_multiple_of(LOOK) {
            self.checker.look(&self.environment.running_nodes);
            self.machines.iter().for_each(|machine| self.checker.look_at_lease(machine, self.now));
            clocks::look(&self.environment.running_nodes, self.now);
            self.machines.iter().for_each(checks::look_at_shard);
        }
    }

    /// Describes the state of all nodes, for debugging.
    fn standing(&self) -> String {
        let nodes = self.environment.running_nodes.lock();
        let line = |(id, node): (&u64, &RunningNode)| {
            let shard = node.shard();
            let last = shard.core.log.last();
            format!("\n{id}: {:?} {:?} {last:?}", *shard.leadership().borrow(), node.health())
        };
        nodes.iter().map(line).collect()
    }
}

async fn sleep_a_moment() {
    sleep(Duration::from_millis(1)).await;
}

impl Drop for World {
    fn drop(&mut self) {
        for machine in self.machines.iter_mut().chain(&mut self.copy) {
            machine.switch_off();
        }
    }
}
