//! An upgrade with two real programs, by the steps of `docs/operations/upgrade.md`.
//!
//! Clients send requests all the time. None may fail, except that a cut connection is retried once at another node.

mod backups;
mod credentials;
mod nodes;
mod planted;
mod tenants;

use std::path::{Path, PathBuf};
use std::time::Instant;

use janua_tests::clients::Clients;
use janua_tests::issuer::Issuer;
use janua_tests::write_budget::WriteBudget;
use janua_tests::{SeededRandom, program};

use self::backups::Backups;
use self::credentials::Credentials;
use self::nodes::{Nodes, Program};
use self::planted::PlantedChanges;
use self::tenants::Tenants;

/// Number of writes during each step between two exchanges.
///
/// Decision: the writes are limited, because each step takes longer with more data. A slower step would
/// receive more writes, and the run would never end.
const WRITES_PER_STEP: isize = 150;

#[derive(Debug, clap::Args)]
pub struct Options {
    /// The old program [default: the one beside this executable]
    #[arg(long, value_name = "PROGRAM")]
    from: Option<PathBuf>,
    /// The new program, which tests/long/next-program builds
    #[arg(long, value_name = "PROGRAM")]
    to: PathBuf,
    /// Seed of the first run; it selects the order of the nodes and the requests
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Number of runs, each with the next seed
    #[arg(long, default_value_t = 3)]
    runs: u64,
}

/// Runs the upgrades, and panics at the first violated guarantee.
pub async fn run(options: &Options) {
    let old = options.from.as_deref().map_or_else(program::janua, find_program);
    let new = find_program(&options.to);
    for seed in options.seed..options.seed.saturating_add(options.runs) {
        let started = Instant::now();
        let issuer = Issuer::start().await;
        let store = tempfile::tempdir().expect("a directory");
        let nodes = Nodes::start(old, new, &issuer, store.path()).await;
        let first = nodes.cluster.node(1);
        let upgrade = Upgrade {
            tenants: Tenants::create(first).await,
            credentials: Credentials::issue(first, issuer).await,
            planted: PlantedChanges::create(first).await,
            backups: Backups::create(first, store).await,
            budget: WriteBudget::unlimited(),
            random: SeededRandom::from_seed(seed),
            nodes,
        };
        let summary = upgrade.run().await;
        println!("seed {seed}: {summary}; {} s", started.elapsed().as_secs());
    }
}

fn find_program(path: &Path) -> &'static Path {
    let found = path.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    Box::leak(found.into_boxed_path())
}

struct Upgrade {
    nodes: Nodes,
    tenants: Tenants,
    credentials: Credentials,
    planted: PlantedChanges,
    backups: Backups,
    budget: WriteBudget,
    random: SeededRandom,
}

impl Upgrade {
    async fn run(mut self) -> String {
        let clients = Clients::with_budget(self.nodes.cluster.nodes(), 1, &self.budget).await;
        for program in [Program::Limited, Program::Old, Program::Limited] {
            for number in self.order() {
                self.exchange(number, program).await;
            }
        }
        let [first, second, last] = self.order();
        self.exchange(first, Program::Finished).await;
        self.exchange(second, Program::Finished).await;
        self.nodes.cluster.node(last).stop().await;
        self.nodes.expect_agreement_waits_for(last).await;
        self.nodes.restart(last, Program::Limited).await;
        self.nodes.expect_agreement_waits_for(last).await;
        self.exchange(last, Program::Finished).await;
        self.nodes.expect_old_program_refuses(first).await;
        clients.finish().await;
        self.backups.expect_schedule_continues(self.nodes.cluster.node(first)).await;
        self.nodes.expect_no_difference();
        self.tenants.verify(&self.nodes.cluster).await
    }

    fn order(&mut self) -> [usize; 3] {
        let mut numbers = [1, 2, 3];
        numbers.sort_by_cached_key(|_| self.random.below(1_000));
        numbers
    }

    /// Exchanges the program of one node under full load, and uses the cluster in its new mix.
    async fn exchange(&mut self, number: usize, program: Program) {
        eprintln!("node-{number} receives the program {program:?}");
        self.budget.remove_limit();
        self.tenants.start_load(&self.nodes.cluster, &self.budget, &mut self.random).await;
        assert_eq!(self.nodes.cluster.node(number).stop().await, Some(0));
        self.nodes.restart(number, program).await;
        self.nodes.expect_agreed_version().await;
        self.tenants.revoke_sessions(&self.nodes.cluster, &mut self.random).await;
        match self.nodes.with_other_program(number) {
            Some(other) => {
                self.operate(number, other).await;
                self.operate(other, number).await;
            }
            None => self.operate(number, number % 3 + 1).await,
        }
        self.tenants.verify_load(&self.nodes.cluster).await;
    }

    /// Lets one node lead all shards, and works through another one.
    async fn operate(&mut self, leader: usize, follower: usize) {
        eprintln!("  node-{leader} leads, and node-{follower} forwards");
        let nodes = &self.nodes;
        self.budget.set(WRITES_PER_STEP);
        nodes.purge_log(leader).await;
        nodes.lead_at(leader).await;
        nodes.expect_agreed_version().await;
        self.planted.check(nodes, leader).await;
        self.budget.set(WRITES_PER_STEP);
        self.tenants.move_next(nodes.cluster.node(follower)).await;
        self.credentials.check(nodes.cluster.node(follower)).await;
        self.budget.set(WRITES_PER_STEP);
        self.backups.back_up_and_restore(nodes, follower, leader).await;
        self.budget.set(WRITES_PER_STEP);
        nodes.send_snapshots(leader, follower).await;
    }
}
