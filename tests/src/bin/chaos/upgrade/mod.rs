//! An upgrade with two real programs, by the steps of `docs/operations/upgrade.md`.
//!
//! Clients send requests all the time. None may fail, except that a cut connection is retried once at another node.

mod applications;
mod backups;
mod credentials;
mod features;
mod nodes;
mod tenants;

use std::path::{Path, PathBuf};
use std::time::Instant;

use janua_tests::clients::Clients;
use janua_tests::issuer::Issuer;
use janua_tests::write_budget::WriteBudget;
use janua_tests::{SeededRandom, program};

use self::applications::Applications;
use self::backups::Backups;
use self::credentials::Credentials;
use self::features::Features;
use self::nodes::{Nodes, Program};
use self::tenants::Tenants;

/// Number of writes during each step between two exchanges.
///
/// Decision: these steps take longer with more data. With unlimited writes, the run would not end.
const WRITES_PER_STEP: isize = 150;

#[derive(Debug, clap::Args)]
pub struct Options {
    /// The program of the last release
    #[arg(long, value_name = "PROGRAM")]
    from: PathBuf,
    /// Seed of the first run; it selects the order of the nodes and the requests
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Number of runs, each with the next seed
    #[arg(long, default_value_t = 3)]
    runs: u64,
}

/// Runs the upgrades, and panics at the first violated guarantee.
pub async fn run(options: &Options) {
    let found = options.from.canonicalize();
    let found = found.unwrap_or_else(|error| panic!("{}: {error}", options.from.display()));
    let old: &'static Path = Box::leak(found.into_boxed_path());
    let new = program::janua();
    let sdk = applications::install_old_sdk();
    for seed in options.seed..options.seed.saturating_add(options.runs) {
        let (started, issuer) = (Instant::now(), Issuer::start().await);
        let store = tempfile::tempdir().expect("a directory");
        let nodes = Nodes::start(old, new, &issuer, store.path()).await;
        let first = nodes.cluster.node(1);
        let upgrade = Upgrade {
            tenants: Tenants::create(first).await,
            credentials: Credentials::issue(first, issuer).await,
            features: Features::create(first).await,
            applications: Applications::create(first, &sdk).await,
            backups: Backups::create(first, store).await,
            budget: WriteBudget::unlimited(),
            random: SeededRandom::from_seed(seed),
            nodes,
        };
        let summary = upgrade.run().await;
        println!("seed {seed}: {summary}; {} s", started.elapsed().as_secs());
    }
}

struct Upgrade {
    nodes: Nodes,
    tenants: Tenants,
    credentials: Credentials,
    features: Features,
    applications: Applications,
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
        let login = self.features.logins.begin(self.nodes.cluster.node(number)).await;
        self.budget.remove_limit();
        self.tenants.start_load(&self.nodes.cluster, &self.budget, &mut self.random).await;
        assert_eq!(self.nodes.cluster.node(number).stop().await, Some(0));
        self.nodes.restart(number, program).await;
        self.nodes.expect_agreed_version().await;
        self.features.logins.finish(self.nodes.cluster.node(number), login).await;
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
        self.budget.set(WRITES_PER_STEP);
        self.tenants.move_next(nodes.cluster.node(follower)).await;
        self.credentials.check(nodes.cluster.node(follower)).await;
        self.budget.set(WRITES_PER_STEP);
        self.backups.back_up_and_restore(nodes, follower, leader).await;
        self.budget.set(WRITES_PER_STEP);
        nodes.send_snapshots(leader, follower).await;
        self.features.check(nodes, leader, follower).await;
        self.applications.check(nodes.cluster.node(follower)).await;
    }
}
