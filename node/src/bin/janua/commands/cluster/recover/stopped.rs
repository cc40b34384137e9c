//! Recovery of a stopped node: it becomes a new cluster of one node.
//!
//! Decision: a recovery ends sessions, changes keys and starts a new epoch of the audit chains, like a
//! restore. The remaining node may lack writes that its peers acknowledged, such as a logout, and a revoked
//! session would otherwise be valid again.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use janua::config::Config;
use janua::restore::{fork_cluster, replace_files};
use janua::serve::data_dir::{INCOMPLETE, REPLACED_FILES, make_private};
use janua::serve::membership::known_secrets;
use janua::serve::wiring;
use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_engine::recovery::{RecoveredShard, RecoveryTarget};
use janua_engine::stopped_node::{RecoverableShard, StoppedNode};
use janua_engine::{Options, shards_of};
use janua_identity::tenants::ForkReport;
use janua_services::clock::{Clock, SystemClock};
use janua_state::cluster::copies::Setback;
use janua_state::cluster::{Cluster, FOUNDER, nodes};
use janua_state::frame::view::View;
use janua_storage::membership::liveness::{self, LiveMember};
use janua_storage::membership::node_identity::{NodeIdentity, hex};
use janua_storage::membership::recovery::DecidedDispute;
use janua_storage::replication::StateMachine;
use janua_storage::restore::inventories;
use janua_storage::secret_file::WrappingKeys;
use serde_json::{Value, json};

use super::{Recover, disputes_as_text, setbacks_as_json, setbacks_as_text};
use crate::commands::restore::removed_tenants;
use crate::commands::restore::tenant::remove_on_interruption;
use crate::failure::{Failure, failed};
use crate::offline::{block_on, damage_as_json, damage_as_text, last_time};
use crate::output::print;

/// The subdirectory with the copy from which the files are read.
const COPY: &str = ".copy";

/// Reports the possible losses and, with `--yes`, creates the new cluster.
pub fn run(command: &Recover, config: &Config, wrapping: &WrappingKeys) -> Result<(), Failure> {
    let directory = &config.node.data_dir;
    let before = directory.join(REPLACED_FILES);
    if before.exists() && directory.join(INCOMPLETE).exists() {
        // An earlier run was interrupted at this point, after the new cluster was complete.
        replace_files(directory, INCOMPLETE, REPLACED_FILES)?;
        return print(&summary(directory, None, command.local.json));
    }
    if before.exists() {
        return Err(failed(format!("{} is in the way: move it elsewhere", before.display())));
    }
    let options = Options {
        shards: shards_of(directory).map_err(failed)?,
        ..wiring::storage_options(config, None)
    };
    // Incomplete files of an earlier run.
    drop(fs::remove_dir_all(directory.join(INCOMPLETE)));
    block_on(async {
        remove_on_interruption(directory.join(COPY))?;
        let source = StoppedNode::open(&options, &StateMachine, &directory.join(COPY));
        let source = source.map_err(failed)?;
        let survived = inspect_shards(&source)?;
        let node_identity = NodeIdentity::read(directory).map_err(failed)?;
        let living = responding_nodes(config, wrapping, node_identity.as_ref()).await?;
        let me = node_identity.map_or(FOUNDER, |identity| identity.node);
        make_private(&directory.join(INCOMPLETE))?;
        let forecast = Forecast::of(&source, &options, me);
        drop(fs::remove_dir_all(directory.join(INCOMPLETE)));
        print(&report(&survived, &forecast?, me, &living, command))?;
        if !command.yes {
            return Err(command.not_confirmed());
        }
        if !command.force {
            ensure_quorum_lost(me, &survived, &living)?;
        }
        let recovered = recover(config, wrapping, &options, source).await?;
        print(&summary(directory, Some(&recovered), command.local.json))
    })
}

/// Returns the state of every shard on this node.
fn inspect_shards(source: &StoppedNode) -> Result<Vec<RecoverableShard>, Failure> {
    let mut survived = Vec::new();
    for (shard, replica) in source.replicas.iter().enumerate() {
        let absent = || {
            failed(format!(
                "this node is stopped, and has no replica of shard {shard}: keep all remaining nodes running, and give this \
                 command the --config of one; if none starts, `janua backup FILE --data-dir DIR` saves the other shards"
            ))
        };
        survived.push(replica.as_ref().ok_or_else(absent)?.summary.clone());
    }
    Ok(survived)
}

/// The effects of a recovery on moved tenants and on disputes.
struct Forecast {
    setbacks: Vec<Setback>,
    disputes: Vec<DecidedDispute>,
}

impl Forecast {
    /// Replays all shards in a temporary directory.
    fn of(source: &StoppedNode, options: &Options, me: u64) -> Result<Self, Failure> {
        let options = Options { data_dir: options.data_dir.join(INCOMPLETE), ..options.clone() };
        let target = RecoveryTarget::begin(&options, StateMachine).map_err(failed)?;
        let forecast = Self::replay(source, &target, me);
        target.close().map_err(failed)?;
        forecast.map_err(failed)
    }

    fn replay(
        source: &StoppedNode,
        target: &RecoveryTarget,
        me: u64,
    ) -> Result<Self, StorageError> {
        let mut shards = Vec::new();
        let mut times = BTreeMap::new();
        let mut disputes = Vec::new();
        for replica in source.replicas.iter().flatten() {
            let RecoverableShard { shard, time, findings, .. } = &replica.summary;
            shards.push(replica.recover(target)?.records());
            times.insert(*shard, *time);
            let members = nodes(&shards[0])?;
            disputes.extend(DecidedDispute::of(*shard, findings, &members, |node| node != me));
        }
        if !View::new(&shards[0], TenantNumber::CLUSTER).contains::<Cluster>(())? {
            let problem = "the log ends before the cluster was created: restore a backup";
            return Err(StorageError::Damaged(problem.into()));
        }
        Ok(Self { setbacks: inventories(&shards)?.setbacks(&times), disputes })
    }
}

/// Returns the other nodes of the cluster that respond.
async fn responding_nodes(
    config: &Config,
    wrapping: &WrappingKeys,
    node_identity: Option<&NodeIdentity>,
) -> Result<Vec<LiveMember>, Failure> {
    let Some(node_identity) = node_identity else { return Ok(Vec::new()) };
    let secrets = known_secrets(config, wrapping).map_err(failed)?;
    Ok(liveness::live_members(node_identity, secrets.as_ref(), SystemClock::default().now()).await)
}

/// Fails if this node and the responding ones could form a quorum of any shard.
fn ensure_quorum_lost(
    me: u64,
    survived: &[RecoverableShard],
    living: &[LiveMember],
) -> Result<(), Failure> {
    if !survived.iter().any(|one| liveness::would_have_quorum(&one.voters, me, living)) {
        return Ok(());
    }
    Err(failed(format!(
        "a quorum is still available: {} responds, and forms one with this node; start this node, or \
        use --force if they must never be in one cluster again",
        names(living)
    )))
}

fn names(living: &[LiveMember]) -> String {
    living.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

/// Result of a recovery: the position of each shard, and the report of the fork.
struct Recovered {
    reached: Vec<RecoveredShard>,
    report: ForkReport,
}

async fn recover(
    config: &Config,
    wrapping: &WrappingKeys,
    options: &Options,
    source: StoppedNode,
) -> Result<Recovered, Failure> {
    let directory = &options.data_dir;
    let unfinished = directory.join(INCOMPLETE);
    make_private(&unfinished)?;
    let revived = Options { data_dir: unfinished.clone(), ..options.clone() };
    let target = RecoveryTarget::begin(&revived, StateMachine).map_err(failed)?;
    let mut reached = Vec::new();
    for replica in source.replicas.iter().flatten() {
        let shard = replica.recover(&target).map_err(failed)?;
        reached.push(target.finish(shard).await.map_err(failed)?);
    }
    target.close().map_err(failed)?;
    drop(source);
    let unusable = |error: std::io::Error| failed(format!("{}: {error}", directory.display()));
    fs::copy(directory.join("cluster.key"), unfinished.join("cluster.key")).map_err(unusable)?;
    let report = fork_cluster(config, &unfinished, wrapping).await?;
    make_private(&directory.join(REPLACED_FILES))?;
    replace_files(directory, INCOMPLETE, REPLACED_FILES)?;
    Ok(Recovered { reached, report })
}

fn report(
    survived: &[RecoverableShard],
    Forecast { setbacks, disputes }: &Forecast,
    me: u64,
    living: &[LiveMember],
    command: &Recover,
) -> String {
    if command.local.json {
        let shards: Vec<Value> = survived.iter().map(|one| shard_as_json(one, me)).collect();
        let living: Vec<Value> = living
            .iter()
            .map(|one| json!({ "node": one.node, "address": one.address, "shown": one.is_authenticated }))
            .collect();
        let all = json!({
            "event": "survived",
            "node": me,
            "shards": shards,
            "living": living,
            "formerCopies": setbacks_as_json(setbacks),
            "disputes": disputes,
            "damaged": damage_as_json(survived),
        });
        return format!("{all}\n");
    }
    let mut text = String::from("State of this node:\n");
    survived.iter().for_each(|one| text.push_str(&shard_as_text(one, me)));
    text.push_str(
        "Writes that other nodes acknowledged after these positions are lost. All writes up to these \
        positions are kept, even if no client received a response.\n",
    );
    text.push_str(&damage_as_text(survived));
    text.push_str(&setbacks_as_text(setbacks));
    text.push_str(&disputes_as_text(disputes));
    if !living.is_empty() {
        text.push_str(&format!("Other nodes of the cluster that respond: {}.\n", names(living)));
    }
    if !command.yes {
        text.push_str(
            "Nothing was changed. If other nodes remain, start all of them and run this command again: it then \
             uses the best replica of each shard. To create a new cluster from this node alone, make sure \
             that no other node of the cluster runs or will run, and add --yes.\n",
        );
    }
    text
}

/// Returns the number of entries whose acknowledgement is unknown to this node.
fn unconfirmed(one: &RecoverableShard) -> u64 {
    let committed = one.committed.map_or(0, |committed| committed.index);
    one.last.index.saturating_sub(committed)
}

fn shard_as_json(one: &RecoverableShard, me: u64) -> Value {
    json!({
        "shard": one.shard.0,
        "term": one.last.term,
        "last": one.last.index,
        "lastTime": last_time(one),
        "acknowledged": one.committed.map(|committed| committed.index),
        "unconfirmed": unconfirmed(one),
        "voters": one.voters.iter().flatten().collect::<BTreeSet<_>>(),
        "votes": one.has_voter(me),
        "held": one.held.map(|held| held.index),
    })
}

fn shard_as_text(one: &RecoverableShard, me: u64) -> String {
    let shard = one.shard;
    let position = one.last.index;
    let term = one.last.term;
    let mut text = format!("  shard {shard}: up to position {position} of term {term}");
    if let Some(time) = last_time(one) {
        text.push_str(&format!(", until {time}"));
    }
    match unconfirmed(one) {
        0 => {}
        tail => text.push_str(&format!(", of which the last {tail} may be unacknowledged")),
    }
    if !one.has_voter(me) {
        text.push_str("; this node has no vote there, and may lack many acknowledged writes");
    }
    if let Some(held) = one.held {
        let position = held.index;
        let term = held.term;
        text.push_str(&format!(
            "; it lacks the data of its removed replica, up to position {position} of term {term}"
        ));
    }
    text + "\n"
}

fn summary(directory: &Path, recovered: Option<&Recovered>, as_json: bool) -> String {
    let before = directory.join(REPLACED_FILES);
    let report = recovered.map(|recovered| &recovered.report);
    if as_json {
        let positions = recovered.map(|recovered| {
            let positions =
                recovered.reached.iter().map(|one| (one.shard.to_string(), one.last.index));
            positions.collect::<BTreeMap<_, _>>()
        });
        let all = json!({
            "event": "recovered",
            "dataDir": directory,
            "cluster": report.map(|report| hex(&report.cluster)),
            "positions": positions,
            "tenants": report.map(|report| report.tenants),
            "ended": report.map(|report| report.ended),
            "removed": report.map(|report| report.removed),
            "before": before,
        });
        return format!("{all}\n");
    }
    let what = match report {
        Some(report) => format!("{} with {} tenants", hex(&report.cluster), report.tenants),
        None => "from the interrupted run".into(),
    };
    let ended = report.map(|report| format!(" ({} sessions and one-time tokens)", report.ended));
    format!(
        "{}: a new cluster {what}\n\
         All sessions are revoked{}, every tenant has a new signing key, and audit chains continue in a \
         new epoch. API keys and the operator token are those of this node.\n{}\
         The other nodes of the old cluster have no further use: start each of them with an empty data \
         directory and with the address of this node in cluster.join.\n\
         The previous files are in {}.\n",
        directory.display(),
        ended.unwrap_or_default(),
        report.map(removed_tenants).unwrap_or_default(),
        before.display()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_report_contains_removed_tenants() {
        let text = |removed, as_json| {
            let report = ForkReport { removed, ..ForkReport::default() };
            let recovered = Recovered { report, reached: Vec::new() };
            summary(Path::new("data"), Some(&recovered), as_json)
        };
        assert!(!text(0, false).contains("incomplete"), "{}", text(0, false));
        assert!(text(1, false).contains("1 incomplete tenant was removed"), "{}", text(1, false));
        assert!(text(1, true).contains(r#""removed":1"#), "{}", text(1, true));
    }
}
