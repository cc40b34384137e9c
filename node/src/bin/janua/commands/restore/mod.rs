//! `janua restore`: creates the data directory of a new cluster from a backup.

mod consequences;
mod key_change;
mod present_keys;
mod source;
pub mod tenant;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::Path;

use clap::Args;
use janua::config::Config;
use janua::serve::data_dir::{INCOMPLETE, JOIN_TICKET, make_private};
use janua::serve::{permission, wiring};
use janua_actors::cluster::backup::ClusterBackups;
use janua_actors::request::context::Context;
use janua_actors::runtime::Runtime;
use janua_base::encryption::Key;
use janua_base::ids::ShardId;
use janua_base::timestamp::Timestamp;
use janua_engine::backup::archive::ClusterHead;
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::recovery::RecoveredShard;
use janua_engine::{Options, is_in_use};
use janua_identity::tenants::{ForkReport, Tenants};
use janua_services::clock::{Clock, SystemClock};
use janua_state::identity::tenants::Cause;
use janua_storage::cluster_key;
use janua_storage::membership::node_identity::hex;
use janua_storage::restore::tenant::inspect_tenant;
use janua_storage::restore::{
    ArchiveSummary, RestorePoint, Unpacked, inspect, inventories, unpack,
};
use janua_storage::secret_file::WrappingKeys;
use serde_json::{Value, json};

use self::source::Source;
use crate::cli::Settings;
use crate::commands::backup::{KeySource, dispute_warnings};
use crate::failure::{Failure, failed};
use crate::offline::{OfflineNode, block_on};
use crate::output::{print, print_error, print_result};
use crate::ownership::become_owner;

/// `janua restore`
#[derive(Debug, Args)]
pub struct Restore {
    /// The backup to read.
    #[command(flatten)]
    source: Source,
    /// The recovery key that it is encrypted to.
    #[command(flatten)]
    key: KeySource,
    /// Restore an earlier state: a time (RFC 3339), or positions (SHARD:INDEX, separated by commas)
    #[arg(long, value_name = "TIME|POSITION", value_parser = cut)]
    at: Option<RestorePoint>,
    /// Verify the whole backup and describe its content; it is unpacked into a temporary directory
    #[arg(long)]
    check: bool,
    /// Sources of the configuration; --data-dir names the directory, which must be empty.
    #[command(flatten)]
    settings: Settings,
    /// Print JSON instead of text
    #[arg(long)]
    json: bool,
}

fn cut(text: &str) -> Result<RestorePoint, String> {
    if let Ok(time) = text.parse() {
        return Ok(RestorePoint::Time(time));
    }
    let position = |part: &str| {
        let (shard, index) = part.split_once(':')?;
        Some((ShardId(shard.trim().parse().ok()?), index.trim().parse().ok()?))
    };
    let positions: Option<BTreeMap<_, _>> = text.split(',').map(position).collect();
    let rule = "must be a time such as 2026-01-15T10:30:00Z, or positions such as 1:4711,2:815";
    positions.map(RestorePoint::Positions).ok_or_else(|| rule.into())
}

/// Restores or checks a backup.
pub fn run(command: &Restore) -> Result<(), Failure> {
    let config = command.settings.load()?;
    if command.source.list {
        return source::list(&config, command.json);
    }
    let key = command.key.require()?;
    let cut = command.at.clone().unwrap_or(RestorePoint::End);
    let directory = &config.node.data_dir;
    let wrapping = wiring::wrapping_keys(&config)?;
    let opened = command.source.open();
    if !command.check {
        become_owner(directory)?;
        ensure_empty(directory)?;
    }
    let backup = command.source.fetch(&config, &key, opened)?;
    let about = |error: &dyn std::fmt::Display| failed(format!("{}: {error}", backup.location));
    if command.check
        && backup.head.is_none()
        && let Some((head, signer)) =
            inspect_tenant(&backup.file, &key, &cut).map_err(|error| about(&error))?
    {
        let (cluster, begun) = (hex(&head.cluster), head.begun.to_string());
        let text = format!(
            "{}: a complete backup of one tenant of cluster {cluster}, begun at {begun}\n  signer {signer}\n",
            backup.location
        );
        let report = json!({
            "event": "checked",
            "signer": signer,
            "cluster": cluster,
            "begun": begun,
            "disputed": head.disputed.as_slice(),
        });
        return print_result(command.json, &report, &(text + &dispute_warnings(head.disputed)));
    }
    let contents = inspect(&backup.file, &key).map_err(|error| about(&error))?;
    if backup.head.as_ref().is_some_and(|head| *head != contents.cluster) {
        return Err(about(&"it was replaced while it was read"));
    }
    contents.check(&cut).map_err(|error| about(&error))?;
    if command.check {
        let lost = block_on(async { lost_tenants(&backup.file, &key, &cut) })?;
        return print(&contents_report(&contents, &lost, &backup.location, command.json));
    }
    print_error(&format!("{}; restoring into {}", describe(&contents), directory.display()));
    dispute_warnings(&contents.cluster.disputed).lines().for_each(print_error);
    let made = block_on(restore(&config, &wrapping, &backup.file, &key, &cut, &contents));
    let (reached, report) = made.inspect_err(|_| {
        // The subdirectory contains only files of this run.
        drop(fs::remove_dir_all(directory.join(INCOMPLETE)));
    })?;
    print(&restore_report(&config, &contents, &reached, &report, command.json))
}

/// Returns the slugs of the registered tenants of which a backup has no records.
fn lost_tenants(
    file: &Path,
    key: &RecoveryKey,
    cut: &RestorePoint,
) -> Result<Vec<String>, Failure> {
    let scratch = tempfile::tempdir()
        .map_err(|error| failed(format!("{error}: set TMPDIR to a writable directory")))?;
    tenant::remove_on_interruption(scratch.path().into())?;
    let unpacked = Unpacked::new(file, key, cut, scratch.path()).map_err(failed)?;
    Ok(inventories(&unpacked.shards).map_err(failed)?.lost())
}

/// Checks that a directory has only the files of a new volume, of `janua init` and of a start without a cluster.
fn ensure_empty(directory: &Path) -> Result<(), Failure> {
    let shown = directory.display();
    let unusable = |error: std::io::Error| failed(format!("{shown} cannot be used: {error}"));
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        entries => entries.map_err(unusable)?,
    };
    let mut ignored = permission::files(directory).to_vec();
    ignored.extend(["lost+found", "lock", JOIN_TICKET].map(|name| directory.join(name)));
    for entry in entries {
        if !ignored.contains(&entry.map_err(unusable)?.path()) {
            return Err(failed(format!("{shown} is not empty: restore into an empty directory")));
        }
    }
    if directory.join("lock").exists() && is_in_use(directory) {
        return Err(failed(format!("{shown} is in use: stop its node")));
    }
    Ok(())
}

async fn restore(
    config: &Config,
    wrapping: &WrappingKeys,
    file: &Path,
    key: &RecoveryKey,
    cut: &RestorePoint,
    contents: &ArchiveSummary,
) -> Result<(Vec<RecoveredShard>, ForkReport), Failure> {
    let directory = &config.node.data_dir;
    let unfinished = directory.join(INCOMPLETE);
    make_private(directory)?;
    permission::discard(directory)?;
    make_private(&unfinished)?;
    let options = Options {
        data_dir: unfinished.clone(),
        shards: contents.cluster.shards,
        ..wiring::storage_options(config, None)
    };
    let reached = unpack(file, key, cut, &options).await.map_err(failed)?;
    let clock: &dyn Clock = &SystemClock::default();
    let restored_key = Key::new(contents.cluster.key);
    cluster_key::write(&unfinished, &restored_key, wrapping, clock.random()).map_err(failed)?;
    let offline = OfflineNode::open(config, &unfinished, wrapping).await?;
    let report = fork_with_key(&offline.runtime, key).await;
    offline.close().await;
    let report = report?;
    move_into_place(&unfinished, directory)?;
    Ok((reached, report))
}

/// Forks a restored cluster, and gives it the recovery key of its backup. The restored state may precede that key.
async fn fork_with_key(runtime: &Runtime, key: &RecoveryKey) -> Result<ForkReport, Failure> {
    let report = Tenants::of(runtime).fork_cluster(Cause::Restored).await.map_err(failed)?;
    let (backups, recipient) =
        (ClusterBackups::of(runtime.node()), key.recipient().map_err(failed)?);
    if backups.recovery_key().await.map_err(failed)? != Some(recipient.public) {
        backups.set_recovery_key(&Context::system(), &recipient, true).await.map_err(failed)?;
    }
    Ok(report)
}

/// Ends sessions and replaces keys before a recovered cluster serves requests.
pub async fn fork_cluster(
    config: &Config,
    directory: &Path,
    wrapping: &WrappingKeys,
) -> Result<ForkReport, Failure> {
    let offline = OfflineNode::open(config, directory, wrapping).await?;
    let report = Tenants::of(&offline.runtime).fork_cluster(Cause::Recovered).await;
    offline.close().await;
    report.map_err(failed)
}

/// Moves a complete data directory into place. `format` is moved last, because only a directory
/// with this file counts as a data directory.
pub fn move_into_place(from: &Path, to: &Path) -> Result<(), Failure> {
    let unusable = |error: std::io::Error| failed(format!("{}: {error}", to.display()));
    let entries = fs::read_dir(from).map_err(unusable)?;
    let mut names = Vec::new();
    for entry in entries {
        names.push(entry.map_err(unusable)?.file_name());
    }
    names.sort_by_key(|name| name == "format");
    for name in names {
        fs::rename(from.join(&name), to.join(&name)).map_err(unusable)?;
    }
    fs::remove_dir(from).map_err(unusable)?;
    File::open(to).and_then(|directory| directory.sync_all()).map_err(unusable)
}

/// Describes the cluster and the time of a backup, because an authentic backup may be outdated.
fn describe(contents: &ArchiveSummary) -> String {
    let ClusterHead { cluster, begun, .. } = &contents.cluster;
    format!("a complete backup of cluster {}, begun at {begun}", hex(cluster))
}

fn contents_report(
    contents: &ArchiveSummary,
    lost: &[String],
    location: &str,
    json: bool,
) -> String {
    let shards: Vec<Value> = contents
        .shards
        .iter()
        .map(|extent| {
            json!({
                "shard": extent.shard.0,
                "first": extent.first.map_or(0, |first| first.index),
                "firstTime": extent.first.map(|_| extent.first_time.to_string()),
                "last": extent.last.index,
                "lastTime": extent.last_time.to_string(),
            })
        })
        .collect();
    if json {
        let all = json!({
            "event": "checked",
            "lost": lost,
            "bytes": contents.bytes,
            "signer": contents.signer,
            "cluster": hex(&contents.cluster.cluster),
            "program": contents.cluster.program,
            "begun": contents.cluster.begun.to_string(),
            "disputed": contents.cluster.disputed,
            "earliest": contents.earliest().to_string(),
            "shards": shards,
        });
        return format!("{all}\n");
    }
    let mut text = format!(
        "{location}: {}, by janua {}\n  signer {}\n",
        describe(contents),
        contents.cluster.program,
        contents.signer
    );
    if contents.earliest() != Timestamp::default() {
        text.push_str(&format!("  earliest time for --at: {}\n", contents.earliest()));
    }
    if !lost.is_empty() {
        text.push_str(&format!(
            "  lost tenants, of which it has no records: {}\n",
            lost.join(", ")
        ));
    }
    for extent in &contents.shards {
        let first = extent.first.map_or(0, |first| first.index);
        let (shard, last, time) = (extent.shard, extent.last.index, extent.last_time);
        text.push_str(&format!("  shard {shard}: positions {first} to {last}"));
        if time == Timestamp::default() {
            text.push_str(", nothing written yet\n");
        } else {
            text.push_str(&format!(", until {time}\n"));
        }
    }
    text + &dispute_warnings(&contents.cluster.disputed)
}

fn restore_report(
    config: &Config,
    contents: &ArchiveSummary,
    reached: &[RecoveredShard],
    report: &ForkReport,
    json: bool,
) -> String {
    let directory = config.node.data_dir.display();
    if json {
        let positions: BTreeMap<String, u64> =
            reached.iter().map(|one| (one.shard.to_string(), one.last.index)).collect();
        let all = json!({
            "event": "restored",
            "backup": {
                "cluster": hex(&contents.cluster.cluster),
                "begun": contents.cluster.begun.to_string(),
            },
            "dataDir": config.node.data_dir,
            "cluster": hex(&report.cluster),
            "shards": contents.cluster.shards,
            "positions": positions,
            "tenants": report.tenants,
            "ended": report.ended,
            "removed": report.removed,
            "returns": consequences::RETURNING,
            "paused": consequences::PAUSED,
            "otherNodes": consequences::OTHER_NODES,
        });
        return format!("{all}\n");
    }
    let mut text = format!(
        "{directory}: a new cluster {} with {} tenants, from {}\n\
        All sessions are revoked ({} sessions and one-time tokens), every tenant has a new signing \
        key, and audit chains continue in a new epoch.\n{}\n{}",
        hex(&report.cluster),
        report.tenants,
        describe(contents),
        report.ended,
        removed_tenants(report),
        consequences::text()
    );
    if u64::from(contents.cluster.shards) != config.cluster.shards.0 {
        let shards = contents.cluster.shards;
        text.push_str(&format!("Serve it with cluster.shards = {shards}.\n"));
    }
    text
}

/// Reports tenants that were removed because one of their two shards did not contain them.
pub fn removed_tenants(report: &ForkReport) -> String {
    match report.removed {
        0 => String::new(),
        1 => "1 incomplete tenant was removed.\n".into(),
        removed => format!("{removed} incomplete tenants were removed.\n"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_report_contains_removed_tenants() {
        let config = janua::config::load(&[]).expect("a configuration");
        let cluster = ClusterHead {
            cluster: [1; 16],
            data_version: 1,
            program: "0.1.0".into(),
            shards: 16,
            key: [2; 32],
            begun: Timestamp::MIN,
            disputed: Vec::new(),
        };
        let contents =
            ArchiveSummary { cluster, shards: Vec::new(), bytes: 1, signer: String::new() };
        let text = |removed| {
            let report = ForkReport { removed, ..ForkReport::default() };
            restore_report(&config, &contents, &[], &report, false)
        };
        assert!(!text(0).contains("incomplete"), "{}", text(0));
        assert!(text(2).contains("2 incomplete tenants were removed"), "{}", text(2));
    }

    #[test]
    fn an_earlier_state_is_a_time_or_positions() {
        assert_eq!(
            cut("1970-01-01T00:00:01Z"),
            Ok(RestorePoint::Time(Timestamp::from_unix_ms(1000)))
        );
        let positions = BTreeMap::from([(ShardId(1), 5), (ShardId(2), 7)]);
        assert_eq!(cut("1:5, 2:7"), Ok(RestorePoint::Positions(positions)));
        for wrong in ["yesterday", "1:", "5", "1:5;2:7"] {
            assert!(cut(wrong).is_err(), "{wrong}");
        }
    }
}
