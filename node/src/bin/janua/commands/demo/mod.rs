//! `janua demo`: runs a local cluster with simulated users, and kills nodes while it is in use. It
//! removes all its processes and files when it ends.

mod client;
mod display;
mod facts;
mod monitor;
mod nodes;
mod runner;
mod state;
mod statistics;
mod view;
mod workload;

use std::time::Duration;

use clap::{Args, value_parser};

use self::display::Display;
use self::runner::Runner;
use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::shutdown::Signals;

/// `janua demo`
#[derive(Debug, Args)]
#[command(after_help = "\
    The nodes are separate processes on free ports of 127.0.0.1, in a temporary directory. Simulated \
    users register, log in, refresh, read and log out through all nodes. A request without a response \
    is retried at the other nodes with the same Idempotency-Key. Every acknowledged write is \
    verified later at another node: `lost` counts the missing ones, and stays 0.\n\n\
    Keys: 1-9 and arrows select a node; k kills it (SIGKILL) or restarts it; s suspends it (SIGSTOP) \
    or resumes it; q quits. Without a majority of the nodes, the cluster answers no requests, because \
    an answer could be wrong.\n\n\
    The demo ends the nodes and removes their directory however it ends (q, Ctrl-C, SIGTERM, a closed \
    terminal). Exit code 0: no write was lost, and with --for all writes were verified; 1: a write was \
    lost, or the cluster could not start.")]
pub struct Demo {
    /// Number of nodes; with five or more, the cluster survives two failures at once
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = value_parser!(u8).range(3..=9))]
    nodes: u8,
    /// Maximum number of requests per second
    #[arg(long, value_name = "N", default_value_t = 60, value_parser = value_parser!(u32).range(1..=1000))]
    rate: u32,
    /// Stop after this time (10s, 5min), when all acknowledged writes are verified
    #[arg(long = "for", value_name = "TIME", value_parser = seconds)]
    length: Option<Duration>,
    /// Kill the nodes in turn at this interval, and restart each after half the interval
    #[arg(long, value_name = "TIME", value_parser = seconds)]
    kill_every: Option<Duration>,
    /// Print one JSON object per second instead of the live view; the default without a terminal
    #[arg(long)]
    json: bool,
}

/// Runs the demo.
pub fn run(command: &Demo) -> Result<(), Failure> {
    block_on(async {
        let mut signals = Signals::watch_ending()?;
        let mut display = Display::open(command.json)?;
        let mut runner = Runner::start(command)?;
        let result = tokio::select! {
            () = signals.next() => Ok(()),
            result = runner.run(&mut display) => result,
        };
        let state = runner.finish()?;
        let closed = display.close(&state);
        result?;
        match &state.counts.first_loss {
            Some(loss) => Err(failed(format!("{} were lost; first {loss}", state.counts.lost))),
            None => closed,
        }
    })
}

/// Parses a duration of at least one second.
fn seconds(text: &str) -> Result<Duration, String> {
    let time = humantime::parse_duration(text).map_err(|error| error.to_string())?;
    if time < Duration::from_secs(1) { Err("must be 1s or longer".into()) } else { Ok(time) }
}
