//! `janua restore`: creates the data directory of a new cluster from a backup.

mod key_change;
mod moment;
mod present_keys;
mod source;
mod spool;
pub mod tenant;

use std::collections::BTreeMap;
use std::path::Path;

use clap::Args;
use janua::config::Config;
use janua::restore::{consequences, ensure_empty, restore};
use janua::serve::wiring;
use janua_base::timestamp::Timestamp;
use janua_engine::backup::ArchiveError;
use janua_engine::backup::archive::ClusterHead;
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::recovery::RecoveredShard;
use janua_identity::tenants::ForkReport;
use janua_storage::membership::node_identity::hex;
use janua_storage::restore::tenant::inspect_tenant;
use janua_storage::restore::{
    ArchiveSummary, RestoreError, RestorePoint, Unpacked, exact, inspect, inventories,
};
use janua_storage::secret_file::WrappingKeys;
use serde_json::{Value, json};

use self::source::Source;
use crate::cli::Settings;
use crate::commands::backup::{KeySource, dispute_warnings};
use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::old_program;
use crate::output::{print, print_error, print_result};
use crate::ownership::become_owner;

const NEW_KEY: &str = "A restore does not need the former key: `openssl rand -base64 32` creates a new one for that file";

/// `janua restore`
#[derive(Debug, Args)]
pub struct Restore {
    /// The backup to read.
    #[command(flatten)]
    source: Source,
    /// The recovery key that it is encrypted to.
    #[command(flatten)]
    key: KeySource,
    /// Restore the state at this time (RFC 3339), such as 2026-01-15T14:02:00Z
    #[arg(long, value_name = "TIME", value_parser = parse_moment)]
    at: Option<Timestamp>,
    /// Only verify the backup and describe its content; this unpacks it into a temporary directory
    #[arg(long)]
    check: bool,
    /// Sources of the configuration; --data-dir names the directory, which must be empty.
    #[command(flatten)]
    settings: Settings,
    /// Print JSON instead of text
    #[arg(long)]
    json: bool,
}

fn parse_moment(text: &str) -> Result<Timestamp, &'static str> {
    text.parse()
        .map_err(|_| "must be a date and a time with its zone, such as 2026-01-15T14:02:00Z")
}

/// Restores or checks a backup.
pub fn run(command: &Restore) -> Result<(), Failure> {
    let config = command.settings.load()?;
    restore_or_check(command, &config).map_err(|failure| {
        let steps = [("Run the same command with it:", vec![old_program::same_command(&config)])];
        let end =
            "After a restore, start this program on the restored directory, which it migrates.";
        old_program::explain(failure, &steps, end)
    })
}

/// The failure of a backup that cannot be read.
fn unreadable(location: &str, error: impl Into<RestoreError>) -> Failure {
    let error = error.into();
    let line = format!("{location}: {error}");
    match error {
        RestoreError::Archive(ArchiveError::OlderEntries) => Failure::OlderData(line),
        RestoreError::OtherSigner(_) => Failure::Usage(line),
        _ => Failure::Operation(line),
    }
}

fn restore_or_check(command: &Restore, config: &Config) -> Result<(), Failure> {
    if command.source.list {
        return source::list(config, command.key.read()?.as_ref(), command.json);
    }
    let key = command.key.require()?;
    let cut = command.at.map_or(RestorePoint::End, RestorePoint::Time);
    let directory = &config.node.data_dir;
    let wrapping = if command.check {
        WrappingKeys::default()
    } else {
        wiring::wrapping_keys(config).map_err(|error| failed(format!("{error}. {NEW_KEY}")))?
    };
    let opened = command.source.open();
    if !command.check {
        become_owner(directory)?;
        ensure_empty(directory)?;
    }
    let backup = command.source.fetch(config, &key, &cut, opened)?;
    let location = &backup.location;
    if command.check
        && backup.contents.is_none()
        && let Some((head, signer)) =
            inspect_tenant(&backup.file, &key, &cut).map_err(|error| unreadable(location, error))?
    {
        let cluster = hex(&head.cluster);
        let begun = head.begun.to_string();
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
    let contents = backup.contents.clone().map_or_else(|| inspect(&backup.file, &key), Ok);
    let contents = contents.map_err(|error| unreadable(location, error))?;
    contents.check(&cut).map_err(|error| unreadable(location, error))?;
    if command.check {
        let lost = block_on(async { lost_tenants(&backup.file, &contents, &key, &cut) })?;
        return print(&contents_report(&contents, &lost, &backup.location, command.json));
    }
    print_error(&format!(
        "{}; restoring into {}, as of {}",
        describe(&contents),
        directory.display(),
        exact(contents.reached(&cut))
    ));
    dispute_warnings(&contents.cluster.disputed).lines().for_each(print_error);
    let restoring = restore(config, &wrapping, &backup.file, &key, &cut, &contents);
    let (reached, report) = block_on(async { Ok(restoring.await?) })?;
    print(&restore_report(config, &contents, &cut, &reached, &report, command.json))
}

/// Returns the slugs of the registered tenants of which a backup has no records.
fn lost_tenants(
    file: &Path,
    contents: &ArchiveSummary,
    key: &RecoveryKey,
    cut: &RestorePoint,
) -> Result<Vec<String>, Failure> {
    let scratch = tempfile::tempdir()
        .map_err(|error| failed(format!("{error}: set TMPDIR to a writable directory")))?;
    tenant::remove_on_interruption(scratch.path().into())?;
    let unpacked =
        Unpacked::new(file, &contents.increments, key, cut, scratch.path()).map_err(failed)?;
    Ok(inventories(&unpacked.shards).map_err(failed)?.lost())
}

/// Describes the cluster and the time of a backup, because an authentic backup may be outdated.
fn describe(contents: &ArchiveSummary) -> String {
    let ClusterHead { cluster, begun, .. } = &contents.cluster;
    let increments = match contents.increments.len() {
        0 => String::new(),
        1 => ", with 1 increment".into(),
        count => format!(", with {count} increments"),
    };
    format!("a complete backup of cluster {}, begun at {begun}{increments}", hex(cluster))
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
            "latest": exact(contents.latest()),
            "increments": contents.increments.len(),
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
        text.push_str(&format!("  earliest time for --at: {}\n", exact(contents.earliest())));
    }
    text.push_str(&format!("  verified until: {}\n", exact(contents.latest())));
    if !lost.is_empty() {
        text.push_str(&format!(
            "  lost tenants, of which it has no records: {}\n",
            lost.join(", ")
        ));
    }
    for extent in &contents.shards {
        let first = extent.first.map_or(0, |first| first.index);
        let shard = extent.shard;
        let last = extent.last.index;
        let time = extent.last_time;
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
    cut: &RestorePoint,
    reached: &[RecoveredShard],
    report: &ForkReport,
    json: bool,
) -> String {
    let directory = config.node.data_dir.display();
    let time = exact(contents.reached(cut));
    if json {
        let positions: BTreeMap<String, u64> =
            reached.iter().map(|one| (one.shard.to_string(), one.last.index)).collect();
        let all = json!({
            "event": "restored",
            "backup": {
                "cluster": hex(&contents.cluster.cluster),
                "begun": contents.cluster.begun.to_string(),
            },
            "increments": contents.increments.len(),
            "reached": time,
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
        It has the state of {time}.\n\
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
            number: 1,
            disputed: Vec::new(),
        };
        let contents = ArchiveSummary {
            cluster,
            shards: Vec::new(),
            bytes: 1,
            signer: String::new(),
            increments: Default::default(),
        };
        let text = |removed| {
            let report = ForkReport { removed, ..ForkReport::default() };
            restore_report(&config, &contents, &RestorePoint::End, &[], &report, false)
        };
        assert!(!text(0).contains("incomplete"), "{}", text(0));
        assert!(text(2).contains("2 incomplete tenants were removed"), "{}", text(2));
    }

    #[test]
    fn a_moment_is_a_complete_time() {
        assert_eq!(parse_moment("1970-01-01T00:00:01Z"), Ok(Timestamp::from_unix_ms(1000)));
        for wrong in ["14:02", "1:5,2:7", "yesterday", "2026-01-15", "2026-01-15T14:02:00"] {
            assert!(parse_moment(wrong).is_err(), "{wrong}");
        }
    }
}
