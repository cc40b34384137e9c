//! Repeated chaos tests: see `janua_tests::chaos` and `janua_tests::slow_links`.

mod operations;
mod upgrade;

use std::process::ExitCode;

use clap::{Parser, Subcommand};
use janua_tests::chaos::run_random_faults;
use janua_tests::{slow_links, soak};

/// Inject random faults into a cluster of three nodes, and check all responses
#[derive(Debug, Parser)]
#[command(name = "chaos", max_term_width = 100)]
struct Cli {
    /// Seed of the first run
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Number of runs, each with the next seed
    #[arg(long, default_value_t = 10)]
    runs: u64,
    #[command(subcommand)]
    mode: Option<Mode>,
}

#[derive(Debug, Subcommand)]
enum Mode {
    /// Run three nodes on links with delay, loss and a limited rate
    Network(slow_links::Options),
    /// Transfer, stop, move and kill under a load of operations that must run once
    Operations(operations::Options),
    /// Run months of logins with an accelerated clock, and measure disk and memory
    Soak(soak::Options),
    /// Upgrade three nodes to a later program under load, and go back once
    Upgrade(upgrade::Options),
}

#[tokio::main]
async fn main() -> ExitCode {
    let cli = Cli::parse();
    if let Some(mode) = &cli.mode {
        let has_passed = match mode {
            Mode::Network(options) => slow_links::run(options).await,
            Mode::Operations(options) => operations::run(options).await,
            Mode::Soak(options) => soak::run(options).await,
            Mode::Upgrade(options) => {
                upgrade::run(options).await;
                true
            }
        };
        return if has_passed { ExitCode::SUCCESS } else { ExitCode::FAILURE };
    }
    for seed in cli.seed..cli.seed.saturating_add(cli.runs) {
        eprintln!("seed {seed}");
        run_random_faults(seed).await;
    }
    ExitCode::SUCCESS
}
