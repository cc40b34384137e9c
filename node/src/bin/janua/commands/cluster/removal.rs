//! `janua cluster remove`: moves all replicas away from a node, and waits until it has left.

use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::Args;
use reqwest::Method;
use serde_json::json;

use super::status::{Node, Shard, Status};
use super::{call, node_id, print_message};
use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::{print_error, print_result};
use crate::remote::{Options, Remote};

/// Interval at which the progress is checked.
const CHECK: Duration = Duration::from_millis(500);
/// Time within which every node has the start of the removal.
const SETTLING: Duration = Duration::from_secs(10);
/// Time for which the cluster may give no answer.
const SILENCE: Duration = Duration::from_secs(60);

/// `janua cluster remove`
#[derive(Debug, Args)]
pub struct Removal {
    /// Id or name of the node
    node: String,
    /// Return at once; the node leaves in the background
    #[arg(long)]
    no_wait: bool,
    /// Remove a working node even if fewer than two working copies of the data would remain
    #[arg(long)]
    force: bool,
    /// Cancel the removal of the node; it receives replicas again
    #[arg(long, conflicts_with_all = ["force", "no_wait"])]
    cancel: bool,
    #[command(flatten)]
    options: Options,
}

/// Removes a node. By default it returns after the node has left, since a further node must not be stopped or removed
/// earlier.
pub fn run(command: &Removal) -> Result<(), Failure> {
    let Removal { node, options: Options { remote, json }, .. } = command;
    let id = node_id(remote, node)?;
    let suffix = match command {
        Removal { cancel: true, .. } => "/removal",
        Removal { force: true, .. } => "?force=true",
        _ => "",
    };
    let response = call(remote, Method::DELETE, &format!("/admin/cluster/nodes/{id}{suffix}"))?;
    if command.no_wait || command.cancel {
        return print_message(&response, *json);
    }
    let started = Instant::now();
    let mut shown = String::new();
    let mut answered = Instant::now();
    loop {
        // A removed node cannot contact the cluster any more.
        if was_removed(remote) {
            break;
        }
        let progress = match call(remote, Method::GET, "/admin/cluster") {
            // The first status may come from a replica that lacks the removal.
            Ok(status) if is_member(&status, id) && started.elapsed() > SETTLING => {
                return Err(failed(format!("the removal of node {node} was cancelled")));
            }
            Ok(status) => {
                answered = Instant::now();
                progress(&status, id)
            }
            Err(failure) if answered.elapsed() > SILENCE => return Err(failure),
            Err(_) => Some("the cluster does not respond; waiting".into()),
        };
        let Some(progress) = progress else { break };
        if progress != shown {
            print_error(&progress);
            shown = progress;
        }
        sleep(CHECK);
    }
    let text = format!(
        "Node {node} has left the cluster. Stop it if it still runs, and update cluster.join on the other nodes.\n"
    );
    print_result(*json, &json!({ "event": "nodeRemoved", "node": id }), &text)
}

fn is_member(status: &Status, node: u64) -> bool {
    status.nodes.iter().any(|known| known.id == node && known.state == "member")
}

/// Returns the remaining work, or `None` if the node has left.
fn progress(Status { nodes, shards, .. }: &Status, node: u64) -> Option<String> {
    if !nodes.iter().any(|known| known.id == node) {
        return None;
    }
    let holds = |shard: &Shard| shard.replicas.iter().any(|one| one.node == node);
    let held = shards.iter().filter(|shard| holds(shard)).count();
    let leaderless = shards.iter().filter(|shard| shard.leader.is_none()).count();
    let is_absent = |other: &Node| other.id != node && !other.reachable;
    let hint = if nodes.iter().any(is_absent) {
        "; if this lasts, start or remove the unreachable nodes, or end the removal with --cancel"
    } else {
        ""
    };
    Some(match (held, leaderless) {
        // With all nodes reachable, a leader is only changing.
        (_, 1..) if nodes.iter().all(|one| one.reachable) => {
            format!("{leaderless} of {} shards wait for a leader", shards.len())
        }
        (_, 1..) => format!(
            "{leaderless} of {} shards have no leader; start the unreachable nodes, or run `janua cluster recover` if they are lost for good",
            shards.len()
        ),
        (0, _) => "all replicas are moved".into(),
        (count, _) => {
            format!("{count} of {} shards have a replica on the node{hint}", shards.len())
        }
    })
}

/// Checks whether the contacted node is the removed one.
pub(super) fn was_removed(remote: &Remote) -> bool {
    let reasons = block_on(async { remote.node()?.readiness().await });
    reasons.is_ok_and(|(_, reasons)| reasons.contains("removed from the cluster"))
}

#[cfg(test)]
mod tests {
    use super::super::status::Replica;
    use super::*;

    #[test]
    fn the_progress_names_what_is_left() {
        let shard = |nodes: &[u64]| Shard {
            leader: nodes.first().copied(),
            replicas: nodes.iter().map(|&node| Replica { node, ..Replica::default() }).collect(),
            ..Shard::default()
        };
        let status = |reachable: bool, shards: &[&[u64]]| Status {
            nodes: [1, 3].map(|id| Node { id, reachable, ..Node::default() }).into(),
            shards: shards.iter().copied().map(shard).collect(),
            ..Status::default()
        };
        let left = progress(&status(true, &[&[1, 3], &[1]]), 3).expect("some work");
        assert_eq!(left, "1 of 2 shards have a replica on the node");
        assert!(progress(&status(false, &[&[]]), 3).expect("some work").contains("no leader"));
        assert_eq!(progress(&status(true, &[&[1]]), 2), None);
        let up = status(true, &[&[]]);
        assert_eq!(progress(&up, 3).expect("some work"), "1 of 1 shards wait for a leader");
    }
}
