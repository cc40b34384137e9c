//! Moves, backups, restores and recoveries of one tenant in random schedules, with the decisions of
//! [`copies`](crate::cluster::copies). Leaders fail at any step, commands arrive late and repeatedly, and voters lag.
//! Once the faults stop, every move must end and every former copy must be erased.
//!
//! `tests/long/simulate` runs thousands of seeds; `JANUA_TRACE=1` prints the events of a seed.

mod checks;
mod leaders;
mod operator;
mod shards;

use std::collections::BTreeMap;
use std::panic::catch_unwind;
use std::pin::Pin;
use std::task::{Context, Waker};
use std::time::Duration;

use janua_base::ids::ShardId;

use self::shards::Simulation;

const REGISTRY: ShardId = ShardId(0);
const SHARDS: [ShardId; 4] = [REGISTRY, ShardId(1), ShardId(2), ShardId(3)];

/// Default number of seeds.
const SEEDS: u64 = 30;
/// Number of rounds with faults, and the maximum number after them.
const ROUNDS: usize = 1000;

/// The owner of a task.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Leader(ShardId),
    Backup(usize),
    Restore(usize),
    Purge,
}

/// Work that pauses at each message. It returns `None` after a failure.
type Task<'a> = Pin<Box<dyn Future<Output = Option<()>> + 'a>>;

/// The running tasks of a simulation.
struct Scheduler<'a> {
    simulation: &'a Simulation,
    tasks: BTreeMap<Role, Task<'a>>,
}

impl<'a> Scheduler<'a> {
    fn new(simulation: &'a Simulation) -> Self {
        Self { simulation, tasks: BTreeMap::new() }
    }

    fn start(&mut self, role: Role, task: impl Future<Output = Option<()>> + 'a) {
        self.tasks.entry(role).or_insert_with(|| Box::pin(task));
    }

    /// Lets most tasks take a step, and checks the invariants.
    fn run_round(&mut self, duration: Duration) {
        let simulation = self.simulation;
        simulation.pass(duration);
        for shard in SHARDS {
            self.start(Role::Leader(shard), simulation.lead(shard));
        }
        let mut context = Context::from_waker(Waker::noop());
        self.tasks.retain(|_, task| {
            simulation.has_fault(4) || task.as_mut().poll(&mut context).is_pending()
        });
        simulation.continue_epoch_change(SHARDS[simulation.choose(SHARDS.len())]);
        simulation.check();
    }

    /// Starts a random fault, write or command of the operator.
    fn disturb(&mut self) {
        let simulation = self.simulation;
        let shard = SHARDS[simulation.choose(SHARDS.len())];
        match simulation.choose(400) {
            0..16 => simulation.write(),
            16..28 if shard != REGISTRY => simulation.start_move(shard),
            28..30 => self.start(Role::Backup(simulation.choose(2)), simulation.back_up()),
            30..33 if shard != REGISTRY => {
                self.start(Role::Restore(simulation.choose(2)), simulation.restore(shard))
            }
            33..53 => simulation.repeat_command(),
            53..61 => drop(self.tasks.remove(&Role::Leader(shard))),
            61..69 => simulation.stall_voter(shard),
            69..73 => simulation.replace_voter(shard),
            73..75 => simulation.reload_routes(),
            75..78 => simulation.pass(Duration::from_secs(30)),
            78 => simulation.fail_backups(),
            79..81 => {
                for shard in simulation.lose_quorums().into_iter().chain([REGISTRY]) {
                    self.tasks.remove(&Role::Leader(shard));
                }
            }
            81 if shard != REGISTRY && simulation.has_fault(6) => {
                simulation.lose_all_replicas(shard);
                self.tasks.retain(|role, _| !matches!(role, Role::Leader(_)));
            }
            _ => {}
        }
    }

    /// Stops the faults, and demands that all work ends.
    fn finish(mut self) {
        let simulation = self.simulation;
        simulation.has_faults.set(false);
        SHARDS.into_iter().for_each(|shard| simulation.replace_voter(shard));
        for _ in 0..ROUNDS {
            self.run_round(Duration::from_secs(1));
            if self.tasks.keys().all(|role| matches!(role, Role::Leader(_))) {
                simulation.fail_backups();
                if simulation.is_settled() {
                    return simulation.check_end();
                }
            }
        }
        panic!("the work does not end: {:?}", SHARDS.map(|shard| simulation.copy_in(shard)));
    }
}

/// Runs one seed, and returns the number of each kind of event.
fn run(simulation: Simulation) -> BTreeMap<&'static str, usize> {
    let mut scheduler = Scheduler::new(&simulation);
    for _ in 0..ROUNDS {
        scheduler.run_round(Duration::from_millis(250));
        scheduler.disturb();
    }
    if simulation.choose(4) == 0 {
        scheduler.start(Role::Purge, simulation.purge());
    }
    scheduler.finish();
    simulation.counts.take()
}

#[test]
fn the_simulation_of_moves_keeps_the_best_copy_and_erases_all_others() {
    let variable = |name: &str| std::env::var(name).ok().map(|text| text.parse::<u64>().unwrap());
    let first = variable("JANUA_SEED_FROM").unwrap_or(1);
    let seeds = variable("JANUA_SEEDS").unwrap_or(SEEDS);
    let mut failed = Vec::new();
    let mut totals = BTreeMap::<&str, usize>::new();
    for seed in first..first + seeds {
        let Ok(counts) = catch_unwind(|| run(Simulation::with_tenant(seed))) else {
            println!("seed {seed} failed; again: tests/long/simulate 1 {seed}");
            failed.push(seed);
            continue;
        };
        counts.into_iter().for_each(|(event, count)| *totals.entry(event).or_default() += count);
    }
    println!("{totals:?}");
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
    for event in ["move", "backup", "restore", "recovery", "reinstatement", "purge"] {
        assert!(seeds < SEEDS || totals.contains_key(event), "no seed has a {event}");
    }
}

#[test]
fn an_erasure_that_does_not_wait_for_every_voter_is_detected() {
    let loses_the_tenant = |seed: u64| {
        let result = catch_unwind(|| {
            let mut simulation = Simulation::with_tenant(seed);
            simulation.omits_a_voter = true;
            run(simulation)
        });
        result.is_err_and(|failure| {
            failure.downcast_ref::<&str>() == Some(&"a loss of voters would lose the tenant")
        })
    };
    assert!((1..=5).any(loses_the_tenant));
}
