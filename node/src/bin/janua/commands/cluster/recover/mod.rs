//! `janua cluster recover`: continues a cluster after the permanent loss of a quorum.

mod running;
mod stopped;

use clap::Args;
use janua::serve::wiring;
use janua_engine::{is_in_use, reject_obsolete};
use janua_state::cluster::copies::Setback;
use janua_storage::membership::recovery::DecidedDispute;
use serde_json::{Value, json};

use crate::cli::LocalOptions;
use crate::failure::{Failure, failed};
use crate::ownership::become_owner;

const EXAMPLES: &str = "\
If the node runs, only the shards without a quorum are recovered, each from its best replica on any remaining node.
If it is stopped, it becomes a new cluster by itself, and needs a replica of every shard.

Examples:
  janua cluster recover --config janua.toml
  janua cluster recover --config janua.toml --yes --lost node-3,node-4";

/// `janua cluster recover`
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct Recover {
    /// Perform the recovery; without this flag, the command only reports what could be lost
    #[arg(long)]
    yes: bool,
    /// Names or numbers of all unreachable nodes, separated by commas. Stop them first; they can never return
    #[arg(long, value_name = "NODES", value_delimiter = ',')]
    lost: Vec<String>,
    /// Recover a stopped node even if other nodes respond and could form a quorum with it
    #[arg(long, conflicts_with = "lost")]
    force: bool,
    #[command(flatten)]
    local: LocalOptions,
}

impl Recover {
    /// Returns the result of a run without `--yes`, after its report.
    fn not_confirmed(&self) -> Failure {
        if self.local.json {
            Failure::Usage("nothing was changed: --yes is missing".into())
        } else {
            Failure::ConfigurationReported
        }
    }
}

/// Reports the possible losses and, with `--yes`, recovers.
pub fn run(command: &Recover) -> Result<(), Failure> {
    let config = command.local.settings.load()?;
    let directory = &config.node.data_dir;
    let wrapping = wiring::wrapping_keys(&config)?;
    become_owner(directory)?;
    reject_obsolete(directory).map_err(failed)?;
    if !directory.exists() {
        let problem = format!(
            "the directory {} does not exist: give this command the --config of a node",
            directory.display()
        );
        return Err(failed(problem));
    }
    let is_running = directory.join("lock").exists() && is_in_use(directory);
    let directory = directory.display();
    if is_running && command.force {
        let problem = format!(
            "--force is for a stopped node, and the node of {directory} is running: use --lost"
        );
        Err(Failure::Usage(problem))
    } else if is_running {
        running::run(command, &config, &wrapping)
    } else if command.lost.is_empty() {
        stopped::run(command, &config, &wrapping)
    } else {
        Err(Failure::Usage(format!(
            "--lost needs a running node, and none uses {directory}: start all remaining nodes, and give this \
             command the --config or --data-dir of one"
        )))
    }
}

fn disputes_as_text(disputes: &[DecidedDispute]) -> String {
    let line = |DecidedDispute { shard, sides, losers }: &DecidedDispute| {
        format!(
            "Warning: the replicas of {} differ in shard {shard}. A recovery decides this dispute against {}, whose \
             records may be the right ones. To compare them, start both sides and run `janua cluster repair {shard}`.\n",
            sides.join(" and "),
            losers.join(" and ")
        )
    };
    disputes.iter().map(line).collect()
}

fn setbacks_as_text(setbacks: &[Setback]) -> String {
    let line = |Setback { tenant, shard, time }: &Setback| {
        format!(
            "Tenant {tenant} goes back to its former copy of {time}, in shard {shard}. Its later changes are lost, \
             and its sessions, single-use tokens and signing keys end.\n"
        )
    };
    setbacks.iter().map(line).collect()
}

fn setbacks_as_json(setbacks: &[Setback]) -> Value {
    let object = |one: &Setback| json!({ "tenant": one.tenant, "shard": one.shard.0, "time": one.time.to_string() });
    setbacks.iter().map(object).collect()
}
