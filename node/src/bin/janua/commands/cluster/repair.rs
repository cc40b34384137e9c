//! `janua cluster repair`: shows how the replicas of a disputed shard differ, and keeps one of them.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use janua::serve::wiring;
use janua_base::ids::ShardId;
use janua_storage::membership::control::{ControlRequest, ControlResponse};
use janua_storage::membership::recovery::RecoveryError;
use janua_storage::membership::repair::{Difference, Dispute, RepairStep};
use reqwest::Method;
use serde_json::json;
use tokio::time::sleep;

use super::coordinator::{Coordinator, PAUSE, UNEXPECTED};
use crate::cli::Settings;
use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::print_result;
use crate::ownership::become_owner;
use crate::remote::{Address, OperatorClient, Remote};
use crate::table::aligned;

/// Time for which a step may fail before the command gives up. It covers an election.
const PATIENCE: Duration = Duration::from_secs(10);

const EXAMPLES: &str = "\
Examples:
  janua cluster repair 2
  janua cluster repair 2 --keep node-1 --yes
  janua cluster repair 0 --config janua.toml    on a running node; needs neither a token nor shard 0";

/// `janua cluster repair`
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct Repair {
    /// Number of the shard whose replicas differ
    shard: u16,
    /// Name or number of the node whose replica is right; it must have every committed entry
    #[arg(long, value_name = "NODE")]
    keep: Option<String>,
    /// Replace the replicas that differ from that of --keep; without this flag, the command only reports the differences
    #[arg(long, requires = "keep")]
    yes: bool,
    /// Sources of the configuration.
    #[command(flatten)]
    settings: Settings,
    /// The node to contact.
    #[command(flatten)]
    address: Address,
    /// Print JSON instead of text
    #[arg(long)]
    json: bool,
}

/// The way to the coordinating node.
enum Route {
    Api(OperatorClient),
    ClusterPort(Coordinator),
}

impl Route {
    fn of(command: &Repair) -> Result<Self, Failure> {
        let address = command.address.clone();
        let location = command.settings.location.clone();
        if address.is_given() && !location.is_given() {
            return Remote { address, location }.node().map(Self::Api);
        }
        let config = command.settings.load()?;
        let directory = &config.node.data_dir;
        let wrapping = wiring::wrapping_keys(&config)?;
        if !directory.exists() {
            return Err(Failure::Usage(format!(
                "the directory {} does not exist: set JANUA_OPERATOR_TOKEN, or give the --config of a running node",
                directory.display()
            )));
        }
        become_owner(directory)?;
        Coordinator::new(&config, &wrapping, PATIENCE).map(Self::ClusterPort)
    }

    async fn send(&self, step: &RepairStep) -> Result<Dispute, Failure> {
        match self {
            Self::Api(node) => {
                let request = || node.request(Method::POST, "/admin/cluster/repair").json(step);
                node.data_with_retries(request).await
            }
            Self::ClusterPort(node) => match node.send(&ControlRequest::Repair(step.clone())).await
            {
                Ok(ControlResponse::Dispute(dispute)) => Ok(dispute),
                Ok(_) => Err(failed(UNEXPECTED)),
                Err(RecoveryError::Rejected(problem)) => Err(Failure::Usage(problem)),
                Err(error) => Err(failed(error)),
            },
        }
    }
}

/// Reports the differences or, with `--yes`, repairs the shard.
pub fn run(command: &Repair) -> Result<(), Failure> {
    let route = Route::of(command)?;
    let shard = ShardId(command.shard);
    let step =
        RepairStep { shard, keep: command.keep.clone().filter(|_| command.yes), cursor: None };
    block_on(async {
        let dispute = route.send(&step).await?;
        if dispute.sides.is_empty() {
            return Err(Failure::Usage(format!("shard {shard} has no dispute")));
        }
        let Some(keep) = &step.keep else {
            return report(&route, shard, dispute, command.json).await;
        };
        while !route.send(&step).await?.sides.is_empty() {
            sleep(PAUSE).await;
        }
        let text = format!(
            "Shard {shard} continues with the replica of {keep}. Take a new backup.\n\
             Each losing node keeps its copy as snapshots/shard-{shard}.report, until its next compaction.\n"
        );
        print_result(
            command.json,
            &json!({ "event": "repaired", "shard": shard.0, "kept": keep }),
            &text,
        )
    })
}

async fn report(
    route: &Route,
    shard: ShardId,
    mut page: Dispute,
    as_json: bool,
) -> Result<(), Failure> {
    let mut counts = BTreeMap::<_, u64>::new();
    loop {
        for Difference { tenant, kind, records } in page.differences {
            *counts.entry((tenant, kind)).or_default() += records;
        }
        let Some(cursor) = page.next_cursor else { break };
        page = route.send(&RepairStep { shard, keep: None, cursor: Some(cursor) }).await?;
    }
    let sides = page.sides;
    let compared = page.compared;
    let mut rows = vec![["tenant", "kind", "records"].map(String::from).to_vec()];
    let mut objects = Vec::new();
    for ((tenant, kind), count) in counts {
        objects.push(json!({ "tenant": tenant, "kind": kind, "records": count }));
        rows.push(vec![tenant, kind, count.to_string()]);
    }
    let records = if compared.len() > 1 {
        format!("Records that differ between {}:\n{}", compared.join(" and "), aligned(&rows))
    } else {
        "The records cannot be compared, because a side is unreachable or behind.\n".into()
    };
    let text = format!(
        "Shard {shard} is disputed: {}.\n{records}\n\
         Nothing was changed. To decide, repeat this command with: --keep NODE --yes\n",
        sides.join(", ")
    );
    let object = json!({
        "event": "dispute",
        "shard": shard.0,
        "sides": sides,
        "compared": compared,
        "differences": objects,
    });
    print_result(as_json, &object, &text)
}
