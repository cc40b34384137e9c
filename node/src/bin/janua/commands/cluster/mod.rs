//! `janua cluster …`: status and administration of a running cluster.

mod coordinator;
pub mod founding;
pub mod invite;
mod recover;
mod removal;
mod repair;
pub mod status;
mod verdict;

use std::num::NonZeroU32;

use clap::Subcommand;
use janua::config::Config;
use janua::serve::membership::{NO_SECRET, known_secrets};
use janua::serve::wiring;
use janua_base::secret::Secret;
use janua_services::clock::{Clock, SystemClock};
use reqwest::Method;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use self::recover::Recover;
use self::removal::Removal;
use self::repair::Repair;
use self::status::{Node, Replica, Status, View};
use self::verdict::{lost_quorum, verdict};
use crate::cli::{LocalOptions, Settings};
use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::print_result;
use crate::remote::{Options, Remote};
use crate::reply::{Done, Reply};
use crate::table::{aligned, text};

const SIGN_OUT_NOTICE: &str = "if the cluster's time goes back by more than an hour, all sessions, single-use links and \
    signing keys end, because they would stay valid for too long. Nothing was changed: repeat the command with --yes";

/// `janua cluster …`
#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Show the health, the nodes and the shards; the exit code is 3 unless the cluster is healthy
    Status(Options),
    /// Move all replicas away from a node, and wait until it has left the cluster
    Remove(Removal),
    /// Move the leader of each shard to its preferred node now
    Rebalance(Options),
    /// Set the number of replicas per shard: 1, 3 or 5; smaller clusters use all their nodes
    Replicas {
        /// Number of replicas
        #[arg(value_parser = ["1", "3", "5"])]
        replicas: String,
        #[command(flatten)]
        options: Options,
    },
    /// Set the number of extra replicas per shard that serve reads but do not vote
    ReadReplicas {
        /// A number, `all` for one on every node, or `auto` for one on every node only if a tenant has more than half of all users
        #[arg(value_parser = parse_read_replicas)]
        count: Value,
        #[command(flatten)]
        options: Options,
    },
    /// Set how long a node can be unreachable before its replicas move to other nodes
    RepairAfter {
        /// A number of seconds, or `never`
        #[arg(value_parser = parse_repair_after)]
        seconds: Value,
        #[command(flatten)]
        options: Options,
    },
    /// Keep the leaders in these zones, near the clients
    LeaderZones {
        /// Names of zones; omit them to allow leaders in every zone
        #[arg(value_delimiter = ',')]
        zones: Vec<String>,
        #[command(flatten)]
        options: Options,
    },
    /// Allow this node to create a new cluster, once; not needed if its public URL and cluster port are on loopback
    Init(LocalOptions),
    /// Print the invitation with which `janua init --join` adds a node to this cluster; it contains secrets
    Invite(LocalOptions),
    /// Print the secret that a new node needs to join, from the data directory of a member
    Secret(LocalOptions),
    /// Reset the cluster's time to the clocks of the nodes; run it after you have corrected a wrong clock, or to confirm the date after a long stop
    SetTime {
        /// Set the time; going back by more than an hour signs all users out
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        options: Options,
    },
    /// Resume webhooks, mail, backups and erasures, which are paused after a restore
    Resume(Options),
    /// Restore service after permanently lost nodes have left shards without a quorum; run it on a remaining node
    Recover(Recover),
    /// Show how the replicas of a shard differ, or replace them with the correct one
    Repair(Repair),
}

/// Runs a `janua cluster` command.
pub fn run(command: &ClusterCommand) -> Result<(), Failure> {
    match command {
        ClusterCommand::Status(Options { remote, json }) => print_status(remote, *json),
        ClusterCommand::Resume(options) => post(options, "/admin/cluster/resume"),
        ClusterCommand::Remove(command) => removal::run(command),
        ClusterCommand::Rebalance(options) => post(options, "/admin/cluster/rebalance"),
        ClusterCommand::Replicas { replicas, options } => {
            let change = json!({ "replicas": replicas.parse::<u8>().unwrap_or_default() });
            change_placement(options, change)
        }
        ClusterCommand::ReadReplicas { count, options } => {
            change_placement(options, json!({ "readReplicas": count }))
        }
        ClusterCommand::RepairAfter { seconds, options } => {
            let status = patch(options, json!({ "repairAfter": seconds }))?;
            let text = match status.repair_after {
                Some(seconds) => format!(
                    "Other nodes receive the replicas of a node that is unreachable for {seconds} s\n"
                ),
                None => "An unreachable node keeps its replicas until it is removed\n".into(),
            };
            print_result(options.json, &status.json, &text)
        }
        ClusterCommand::LeaderZones { zones, options } => {
            change_placement(options, json!({ "leaderZones": zones }))
        }
        ClusterCommand::Init(it) => founding::run(&it.settings, it.json),
        ClusterCommand::Invite(it) => invite::run(&it.settings, it.json),
        ClusterCommand::Secret(it) => print_secret(&it.settings, it.json),
        ClusterCommand::SetTime { yes: false, .. } => Err(Failure::Usage(SIGN_OUT_NOTICE.into())),
        ClusterCommand::SetTime { options, .. } => post(options, "/admin/cluster/time"),
        ClusterCommand::Recover(command) => recover::run(command),
        ClusterCommand::Repair(command) => repair::run(command),
    }
}

fn parse_read_replicas(count: &str) -> Result<Value, &'static str> {
    match count.parse::<u16>() {
        Ok(number) => Ok(number.into()),
        Err(_) if ["all", "auto"].contains(&count) => Ok(count.into()),
        Err(_) => Err("must be a number, `all` or `auto`"),
    }
}

fn parse_repair_after(seconds: &str) -> Result<Value, &'static str> {
    match seconds.parse::<NonZeroU32>() {
        Ok(number) => Ok(number.get().into()),
        Err(_) if seconds == "never" => Ok(Value::Null),
        Err(_) => Err("must be a number of seconds from 1, or `never`"),
    }
}

fn post(options: &Options, path: &str) -> Result<(), Failure> {
    print_message(&call(&options.remote, Method::POST, path)?, options.json)
}

/// Changes the settings of the cluster, and returns its status.
fn patch(options: &Options, change: Value) -> Result<Reply<Status>, Failure> {
    block_on(options.remote.node()?.call(Method::PATCH, "/admin/cluster", Some(change)))
}

fn change_placement(options: &Options, change: Value) -> Result<(), Failure> {
    let status = patch(options, change)?;
    print_result(
        options.json,
        &status.json,
        &format!("Each shard will have {}\n", placement(&status)),
    )
}

/// Describes the settings for the placement.
fn placement(status: &Status) -> String {
    let mut parts = vec![format!("{} replicas", status.replicas)];
    match status.read_replicas.as_u64() {
        Some(0) => parts.push("no read replicas".into()),
        Some(1) => parts.push("1 read replica".into()),
        Some(count) => parts.push(format!("up to {count} read replicas")),
        None if status.read_replicas == "all" => parts.push("read replicas on all nodes".into()),
        None => {}
    }
    let zones: Vec<_> = status.leader_zones.iter().map(text).collect();
    if !zones.is_empty() {
        parts.push(format!("a leader in zone {}", zones.join(" or ")));
    }
    parts.join(", ")
}

/// Prints the status. Without a quorum, it prints the view of the contacted node, which needs none.
fn print_status(remote: &Remote, json: bool) -> Result<(), Failure> {
    let now = || SystemClock::default().now();
    let view = block_on(local_view(remote))?;
    if removal::was_removed(remote) {
        return Err(failed("this node has left the cluster: stop it, and use another node"));
    }
    if let Some(Reply { json: mut object, parsed: view }) = view
        && let Some(&first) = view.shards_without_quorum.first()
    {
        let mut warnings = Vec::new();
        // The warnings name the cause if a shard has stopped. They need a quorum of shard 0, which would be listed first.
        if first > 0
            && let Ok(status) = call::<Status>(remote, Method::GET, "/admin/cluster")
        {
            warnings = status.warnings;
            object["warnings"] = json!(warnings);
        }
        object["health"] = "unavailable".into();
        print_result(json, &object, &lost_quorum(&view, &warnings, now()))?;
        return Err(Failure::Unhealthy);
    }
    let status: Reply<Status> = call(remote, Method::GET, "/admin/cluster")?;
    print_result(json, &status.json, &format!("{}\n{}", verdict(&status, now()), table(&status)))?;
    if status.health == "healthy" { Ok(()) } else { Err(Failure::Unhealthy) }
}

/// Returns the view of the contacted node; `None` if its listener hides it.
async fn local_view(remote: &Remote) -> Result<Option<Reply<View>>, Failure> {
    let node = remote.node()?;
    let sent = node.request(Method::GET, "/health/cluster").send().await;
    let response = sent.map_err(|error| node.failure(&error))?;
    if response.status() == reqwest::StatusCode::NOT_FOUND {
        return Ok(None);
    }
    node.data_of(response).await
}

/// Returns the cluster secret from the configuration or the data directory.
fn secret(config: &Config) -> Result<Secret, Failure> {
    let secrets = known_secrets(config, &wiring::wrapping_keys(config)?).map_err(failed)?;
    Ok(secrets.ok_or_else(|| failed(NO_SECRET))?.own)
}

fn print_secret(settings: &Settings, json: bool) -> Result<(), Failure> {
    let secret = secret(&settings.load()?)?;
    let secret = secret.expose();
    let object = json!({ "event": "clusterSecret", "clusterSecret": secret });
    print_result(json, &object, &format!("{secret}\n"))
}

/// Sends a request without a body, and returns the data of the response.
pub fn call<T: DeserializeOwned>(
    remote: &Remote,
    method: Method,
    path: &str,
) -> Result<T, Failure> {
    block_on(remote.node()?.call(method, path, None))
}

/// Prints the message of a response.
pub fn print_message(response: &Reply<Done>, json: bool) -> Result<(), Failure> {
    print_result(json, &response.json, &format!("{}\n", response.message))
}

/// Returns the id of a node that is given by id or name.
pub fn node_id(remote: &Remote, node: &str) -> Result<u64, Failure> {
    if let Ok(number) = node.parse() {
        return Ok(number);
    }
    let status: Status = call(remote, Method::GET, "/admin/cluster")?;
    let named = status.nodes.iter().find(|known| known.name == node).map(|known| known.id);
    named.ok_or_else(|| failed(format!("the cluster has no node {node}")))
}

/// Formats the cluster status as text.
fn table(status: &Status) -> String {
    let lag = status.backup_lag_seconds.map(|lag| format!("continuous backup lags {lag} s\n"));
    let head = format!(
        "cluster {}, version {}, {}\nsigner of backups {}\n{}",
        text(&status.cluster_id),
        text(&status.agreed_version),
        placement(status),
        text(&status.signer),
        lag.unwrap_or_default()
    );
    let headings = |headings: &[&str]| headings.iter().map(|title| (*title).to_owned()).collect();
    let mut nodes: Vec<Vec<String>> = vec![headings(&[
        "node", "name", "state", "program", "data", "http", "cluster", "requests", "leads",
    ])];
    for node in &status.nodes {
        nodes.push(vec![
            text(&node.id),
            text(&node.name),
            if node.reachable { text(&node.state) } else { "unreachable".into() },
            text(&node.program_version),
            text(&node.version.data),
            text(&node.http_address),
            text(&node.cluster_address),
            node.request_share.map_or("-".into(), |share| format!("{:.0}%", share * 100.0)),
            node.leads.iter().map(text).collect::<Vec<_>>().join(" "),
        ]);
    }
    if status.nodes.iter().any(|node| node.zone.is_some()) {
        let zones = status.nodes.iter().map(|node| text(&node.zone));
        let column = std::iter::once("zone".into()).chain(zones);
        nodes.iter_mut().zip(column).for_each(|(row, zone)| row.insert(2, zone));
    }
    let mut shards: Vec<Vec<String>> =
        vec![headings(&["shard", "leader", "term", "tenants", "replicas (entries behind)"])];
    for shard in &status.shards {
        shards.push(vec![
            text(&shard.id),
            text(&shard.leader),
            text(&shard.term),
            text(&shard.tenants),
            shard.replicas.iter().map(describe_replica).collect::<Vec<_>>().join(", "),
        ]);
    }
    let round_trips = round_trips(&status.nodes);
    format!("{head}\n{}\n{round_trips}{}", aligned(&nodes), aligned(&shards))
}

fn describe_replica(replica: &Replica) -> String {
    let learner = if replica.role == "learner" { " learner" } else { "" };
    // A new leader has no position of a replica that it has not reached.
    let lag = if replica.matched_index == 0 { "?".into() } else { text(&replica.lag_entries) };
    format!("{}{learner} ({lag})", replica.node)
}

/// Formats the round trip between each pair of nodes.
fn round_trips(nodes: &[Node]) -> String {
    if nodes.len() < 2 {
        return String::new();
    }
    let mut rows = vec![vec!["round trip".to_owned()]];
    for from in nodes {
        rows[0].push(format!("to {}", text(&from.name)));
        let mut row = vec![text(&from.name)];
        for to in nodes {
            let pair = from.round_trips.iter().find(|pair| pair.node == to.id);
            row.push(pair.map_or("-".into(), |pair| format!("{:.1} ms", pair.round_trip_ms)));
        }
        rows.push(row);
    }
    aligned(&rows) + "\n"
}

#[cfg(test)]
mod tests {
    use super::status::{Shard, Version};
    use super::*;

    fn node(id: u64, name: &str, state: &str, address: &str) -> Node {
        Node {
            id,
            name: name.into(),
            state: state.into(),
            program_version: "1.2.3".into(),
            version: Version { data: 4 },
            http_address: address.into(),
            cluster_address: address.into(),
            leads: vec![0, 3],
            reachable: true,
            ..Node::default()
        }
    }

    #[test]
    fn the_table_shows_leaders_and_learners() {
        let replicas = [(1, "leader", 9, 0), (2, "learner", 2, 7), (3, "voter", 0, 900)];
        let replicas = replicas.map(|(node, role, matched_index, lag_entries)| Replica {
            node,
            role: role.into(),
            matched_index,
            lag_entries,
        });
        let status = Status {
            cluster_id: "c0ffee".into(),
            agreed_version: 2,
            replicas: 3,
            nodes: vec![node(1, "node-1", "member", "h")],
            shards: vec![Shard { replicas: replicas.into(), ..Shard::default() }],
            ..Status::default()
        };
        let table = table(&status);
        assert!(table.contains("cluster c0ffee, version 2, 3 replicas"), "{table}");
        assert!(table.contains("member  1.2.3    4 "), "{table}");
        assert!(table.contains("1 (0), 2 learner (7), 3 (?)"), "{table}");
    }

    #[test]
    fn long_names_keep_the_columns_aligned() {
        let name = "identity-node-01";
        let address = "node-01.identity.example.com:3000";
        let nodes = vec![node(1, name, "member", address), node(2, "b", "draining", "h")];
        let status = Status { nodes, ..Status::default() };
        let table = table(&status);
        let words = |line: &str| line.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
        let line = table.lines().find(|line| line.contains(name)).expect("its line");
        assert_eq!(
            words(line),
            ["1", name, "member", "1.2.3", "4", address, address, "-", "0", "3"],
            "{table}"
        );
        let other = table.lines().find(|line| line.contains("draining")).expect("its line");
        assert_eq!(line.find("member"), other.find("draining"), "{table}");
    }
}
