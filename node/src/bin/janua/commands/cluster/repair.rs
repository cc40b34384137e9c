//! `janua cluster repair`: shows how the replicas of a disputed shard differ, and keeps one of them.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use janua::serve::wiring;
use janua_base::ids::ShardId;
use janua_storage::membership::control::{ControlRequest, ControlResponse};
use janua_storage::membership::recovery::RecoveryError;
use janua_storage::membership::repair::Dispute;
use serde_json::json;
use tokio::time::sleep;

use super::coordinator::{Coordinator, PAUSE, UNEXPECTED};
use crate::cli::Settings;
use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::print_result;
use crate::ownership::become_owner;
use crate::table::aligned;

/// Time for which a step may fail before the command gives up. It covers an election.
const PATIENCE: Duration = Duration::from_secs(10);

const EXAMPLES: &str = "\
Examples:
  janua cluster repair 2 --config janua.toml
  janua cluster repair 2 --config janua.toml --keep node-1 --yes";

/// `janua cluster repair`
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct Repair {
    /// Number of the disputed shard
    shard: u16,
    /// Name or number of the node whose replica is right; it must have every committed entry
    #[arg(long, value_name = "NODE")]
    keep: Option<String>,
    /// Replace the replicas that differ from it; without it, only report the differences
    #[arg(long, requires = "keep")]
    yes: bool,
    /// Sources of the configuration.
    #[command(flatten)]
    settings: Settings,
    /// Print JSON instead of text
    #[arg(long)]
    json: bool,
}

/// Reports the differences or, with `--yes`, repairs the shard.
pub fn run(command: &Repair) -> Result<(), Failure> {
    let (config, shard) = (command.settings.load()?, ShardId(command.shard));
    let (directory, wrapping) = (&config.node.data_dir, wiring::wrapping_keys(&config)?);
    if !directory.exists() {
        return Err(Failure::Usage(format!(
            "the directory {} does not exist: give this command the --config of a running node",
            directory.display()
        )));
    }
    become_owner(directory)?;
    let coordinator = Coordinator::new(&config, &wrapping, PATIENCE)?;
    block_on(async {
        let dispute = step(&coordinator, shard, None).await?;
        if dispute.sides.is_empty() {
            return Err(Failure::Usage(format!("shard {shard} has no dispute")));
        }
        let Some(keep) = command.keep.as_ref().filter(|_| command.yes) else {
            return report(&coordinator, shard, &dispute, command.json).await;
        };
        while !step(&coordinator, shard, Some(keep.clone())).await?.sides.is_empty() {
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

async fn step(
    coordinator: &Coordinator,
    shard: ShardId,
    keep: Option<String>,
) -> Result<Dispute, Failure> {
    match coordinator.send(&ControlRequest::Repair { shard, keep }).await {
        Ok(ControlResponse::Dispute(dispute)) => Ok(dispute),
        Ok(_) => Err(failed(UNEXPECTED)),
        Err(RecoveryError::Rejected(problem)) => Err(Failure::Usage(problem)),
        Err(error) => Err(failed(error)),
    }
}

async fn report(
    coordinator: &Coordinator,
    shard: ShardId,
    dispute: &Dispute,
    as_json: bool,
) -> Result<(), Failure> {
    let Dispute { sides, compared } = dispute;
    let (mut counts, mut next) = (BTreeMap::<_, u64>::new(), (compared.len() > 1).then(Vec::new));
    while let Some(after) = next {
        let response = coordinator.send(&ControlRequest::CompareRecords { shard, after }).await;
        let ControlResponse::Differences(page) = response.map_err(failed)? else {
            return Err(failed(UNEXPECTED));
        };
        for (group, count) in page.counts {
            *counts.entry(group).or_default() += count;
        }
        next = page.end;
    }
    let (mut rows, mut objects) =
        (vec![["tenant", "kind", "records"].map(String::from).to_vec()], Vec::new());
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
