//! Recovery of a running cluster. The node of the data directory coordinates it, through its cluster port.

use std::fmt::Write;
use std::time::Duration;

use janua::config::Config;
use janua_storage::membership::control::{ControlRequest, ControlResponse};
use janua_storage::membership::recovery::{BestReplica, RecoveryError, RecoveryReport, ShardLoss};
use janua_storage::secret_file::WrappingKeys;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::{Recover, disputes_as_text, setbacks_as_json, setbacks_as_text};
use crate::commands::cluster::coordinator::{Coordinator, PAUSE, UNEXPECTED};
use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::{print, print_error, print_result};

/// Time for which the steps may fail before the command gives up. It covers the start of a node.
const PATIENCE: Duration = Duration::from_secs(40);
/// Interval between two lines about the progress.
const PROGRESS: Duration = Duration::from_secs(5);
/// Number of tenants that the text names for each shard.
const NAMED_TENANTS: usize = 10;

const CONSEQUENCES: &str = "\
Each shard continues from its best replica. Changes after its time are lost, also revocations:
a revoked key, a changed password or a deleted user may return. Their tenants' sessions, single-use
tokens and signing keys end. Other tenants keep theirs.
";

impl Coordinator {
    /// Requests the report of a recovery. With the lost nodes, the coordinator also performs the next steps.
    async fn request(&self, lost: Option<&[u64]>) -> Result<RecoveryReport, RecoveryError> {
        match self.send(&ControlRequest::Recover(lost.map(Vec::from))).await? {
            ControlResponse::Recovery(report) => Ok(report),
            _ => Err(RecoveryError::Rejected(UNEXPECTED.into())),
        }
    }

    /// Repeats the request until all shards serve.
    async fn complete(&self, lost: &[u64]) -> Result<(), Failure> {
        let mut shown = Instant::now();
        loop {
            match self.request(Some(lost)).await {
                Ok(report) if report.is_finished => return Ok(()),
                Ok(_) if shown.elapsed() >= PROGRESS => {
                    print_error(
                        "waiting until sessions and keys have ended, and every shard serves",
                    );
                    shown = Instant::now();
                }
                Ok(_) => {}
                Err(error @ RecoveryError::Rejected(_)) => return Err(failed(error)),
                Err(error) => {
                    return Err(failed(format!(
                        "the recovery is unfinished: {error}; repeat this command"
                    )));
                }
            }
            sleep(PAUSE).await;
        }
    }
}

/// Reports the shards without a quorum and, with `--yes`, recovers them.
pub fn run(command: &Recover, config: &Config, wrapping: &WrappingKeys) -> Result<(), Failure> {
    let coordinator = Coordinator::new(config, wrapping, PATIENCE)?;
    block_on(async {
        let report = coordinator.request(None).await.map_err(failed)?;
        print_result(command.local.json, &report_as_json(&report), &report_as_text(&report))?;
        if !command.yes {
            if report.unreachable.is_empty() && report.shards.is_empty() {
                return Ok(());
            }
            if !command.local.json {
                print(&next_command(&report))?;
            }
            return Err(command.not_confirmed());
        }
        let ids: Result<Vec<_>, _> = command.lost.iter().map(|name| report.id_of(name)).collect();
        coordinator.complete(&ids.map_err(failed)?).await?;
        let lost = names(&report);
        let shards = Vec::from_iter(report.shards.iter().map(|loss| loss.shard.0));
        let text = if lost.is_empty() && shards.is_empty() {
            "Every shard serves. Nothing is left to recover.\n"
        } else {
            "Recovered: every shard serves, and the lost nodes are removed. Add nodes with empty data\n\
             directories, and take a new backup. `janua cluster status` names any lost tenants.\n"
        };
        print_result(
            command.local.json,
            &json!({ "event": "recovered", "lost": lost, "shards": shards }),
            text,
        )
    })
}

fn names(report: &RecoveryReport) -> Vec<&str> {
    report.unreachable.iter().map(|node| node.name.as_str()).collect()
}

fn next_command(report: &RecoveryReport) -> String {
    if report.unreachable.is_empty() {
        return "\nNothing was changed. To recover, repeat this command with --yes.\n".into();
    }
    format!(
        "\nNothing was changed. Starting the unreachable nodes again loses nothing. If they are lost for good,\n\
         make sure that they are stopped, and repeat this command with: --yes --lost {}\n",
        names(report).join(",")
    )
}

fn report_as_text(report: &RecoveryReport) -> String {
    let mut text = match names(report).as_slice() {
        [] => "All nodes answer.\n".to_owned(),
        names => format!("Unreachable nodes: {}\n", names.join(", ")),
    };
    text.push_str(&setbacks_as_text(&report.setbacks));
    text.push_str(&disputes_as_text(&report.disputes));
    if report.shards.is_empty() {
        return text + "Every shard has a quorum.\n";
    }
    text.push_str("Shards without a quorum:\n");
    text.extend(report.shards.iter().map(shard_as_text));
    text + "\n" + CONSEQUENCES
}

fn shard_as_text(loss: &ShardLoss) -> String {
    let mut text = format!("  shard {}: ", loss.shard);
    // Writing to a string cannot fail.
    let _ = match &loss.best {
        Some(BestReplica { node, time: Some(time), .. }) => {
            writeln!(text, "best replica on {node}, last entry at {time}")
        }
        _ if loss.tenant_count == 0 => writeln!(text, "no data and no tenants; it starts empty"),
        _ => writeln!(
            text,
            "NO DATA REMAINS; it starts empty, and its tenants are lost unless they have a former copy"
        ),
    };
    let named = &loss.tenants[..loss.tenants.len().min(NAMED_TENANTS)];
    let _ = match loss.tenant_count - named.len() {
        0 if named.is_empty() => Ok(()),
        0 => writeln!(text, "    tenants: {}", named.join(", ")),
        more => {
            writeln!(text, "    tenants: {}, and {more} more that --json lists", named.join(", "))
        }
    };
    if loss.shard.0 == 0 {
        text.push_str("    also the list of tenants and nodes, the operator token, and the console, whose sessions end\n");
    }
    text
}

fn report_as_json(report: &RecoveryReport) -> Value {
    let shard = |loss: &ShardLoss| {
        let best = loss.best.as_ref();
        json!({
            "shard": loss.shard.0,
            "node": best.map(|best| &best.node),
            "term": best.map(|best| best.last.term),
            "last": best.map(|best| best.last.index),
            "lastTime": best.and_then(|best| best.time).map(|time| time.to_string()),
            "tenants": loss.tenants,
            "tenantCount": loss.tenant_count,
        })
    };
    let shards: Vec<_> = report.shards.iter().map(shard).collect();
    json!({
        "event": "report",
        "unreachable": names(report),
        "shards": shards,
        "formerCopies": setbacks_as_json(&report.setbacks),
        "disputes": report.disputes,
    })
}
