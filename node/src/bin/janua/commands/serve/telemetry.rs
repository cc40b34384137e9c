//! Logs and metrics: a subscriber on standard error, and a recorder that `/metrics` renders.

use std::time::Duration;

use janua::config::{Log, LogFormat};
use metrics::{counter, describe_counter, describe_gauge, describe_histogram, gauge};
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

use super::log_limit::LogLimit;
use crate::failure::{Failure, failed};
use crate::systemd::StandardError;

/// Log levels of libraries. Their messages help only their developers; `log.level` can enable them.
const QUIET: &str = "openraft=error,openraft::core::heartbeat=off,openraft::raft=off,raft_engine=error,sled=warn,ractor=error,rustls=error,hyper=warn,h2=warn,opentelemetry=warn";

/// Histogram buckets for durations, in seconds.
const SECONDS: [f64; 12] =
    [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 5.0];

/// Histogram buckets for batch sizes.
const AT_ONCE: [f64; 10] = [1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 128.0, 256.0, 512.0];

/// Interval at which metric samples are aggregated.
const UPKEEP: Duration = Duration::from_secs(5);

const COUNTERS: &[(&str, &str)] = &[
    ("janua_actor_failures_total", "Actors that failed and were restarted"),
    ("janua_cluster_refused_total", "Connections to the cluster's port that were refused"),
    ("janua_forwarding_retries_total", "Requests that were sent to a leader again"),
    ("janua_gateway_calls_total", "Calls to other nodes"),
    ("janua_gateway_lost_total", "Calls to other nodes whose outcome is unknown"),
    (
        "janua_gateway_shed_total",
        "Calls to other nodes that were refused because too many were under way",
    ),
    ("janua_pool_rejected_total", "Jobs that a pool rejected because their party had too many"),
    ("janua_claim_failures_total", "Custom claims that were omitted because of an error"),
    ("janua_hook_calls_total", "Calls of hooks"),
    ("janua_http_connections_refused_total", "Connections of clients that were refused"),
    ("janua_http_requests_total", "Requests that were answered; unmatched are those to no route"),
    ("janua_ldap_runs_total", "Synchronizations of LDAP connections that have ended"),
    ("janua_log_lines_dropped_total", "Repeated warnings and errors that were not logged"),
    ("janua_logins_total", "Logins in the shards that this node leads"),
    ("janua_messages_total", "Attempts to send a mail or a text message"),
    ("janua_raft_elections_total", "Elections that this node has started"),
    ("janua_raft_late_beats_total", "Heartbeats that came late because the machine was too busy"),
    ("janua_task_panics_total", "Background tasks that ended with a panic"),
    ("janua_token_checks_total", "Answered token checks, by hit or miss of their cache"),
    (
        "janua_replica_reads_total",
        "Requests that a replica on this node answered instead of the leader",
    ),
    ("janua_storage_compactions_total", "Rewrites of the state without its deleted data"),
    ("janua_storage_damage_total", "Damage that was found in the state or the log"),
    (
        "janua_shard_requests_total",
        "Requests that this node has answered for the tenants of a shard",
    ),
    ("janua_replicas_rebuilt_total", "Bad replicas that were deleted, to be sent again"),
    (
        "janua_storage_poisoned_total",
        "Failures of the disk after which nothing is acknowledged any more",
    ),
    ("janua_storage_rebuilds_total", "Shards whose state was rebuilt while the node served"),
    ("janua_storage_snapshots_total", "Snapshots that were taken"),
    ("janua_storage_stopped_total", "Shards that stopped because an entry could not be applied"),
    ("janua_users_forgotten_total", "Accounts whose personal data was erased from the audit log"),
    ("janua_webhook_deliveries_total", "Requests to webhooks"),
];

/// Counters with labels. `register_labelled` creates the series whose labels are known.
const LABELLED: &[&str] = &[
    "janua_actor_failures_total",
    "janua_gateway_calls_total",
    "janua_gateway_lost_total",
    "janua_gateway_shed_total",
    "janua_hook_calls_total",
    "janua_http_connections_refused_total",
    "janua_http_requests_total",
    "janua_ldap_runs_total",
    "janua_logins_total",
    "janua_messages_total",
    "janua_webhook_deliveries_total",
];

const GAUGES: &[(&str, &str)] = &[
    ("janua_anonymous_memory_bytes", "Resident memory without mapped files"),
    ("janua_backup_age_seconds", "Time since the start of the last complete backup"),
    ("janua_backup_failing", "1 while backups to the store or their deletions fail, else 0"),
    (
        "janua_backup_lag_seconds",
        "Age of the oldest write that continuous backup has not stored, or 0",
    ),
    ("janua_build_info", "Version of the program"),
    ("janua_cache_bytes", "Size of the entries of a cache that counts it"),
    ("janua_cache_entries", "Entries of a cache or table in memory"),
    ("janua_cluster_nodes", "Nodes of the cluster"),
    ("janua_cluster_zones", "Zones that have a node"),
    ("janua_cluster_shards_with_zone_majority", "Shards with a majority of voters in one zone"),
    ("janua_cluster_nodes_reachable", "Nodes that this node reaches, including itself"),
    (
        "janua_cluster_shards_without_quorum",
        "Shards of which this node reaches no majority of voters",
    ),
    ("janua_deliveries_paused", "1 while a restored cluster is passive, else 0"),
    ("janua_disk_bytes", "Size of the log and of the state on disk"),
    ("janua_disk_capacity_bytes", "Size of the file system of the data directory"),
    ("janua_disk_full", "1 while the disk is low or full, and changes are rejected"),
    ("janua_disk_reserve_bytes", "Free space below which changes are rejected"),
    ("janua_disk_room_bytes", "Free space above the reserve"),
    ("janua_disk_usable_room_bytes", "Space above the reserve that the disk has had without data"),
    ("janua_disk_free_bytes", "Free space in the file system of the data directory"),
    ("janua_http_connections", "Connections of clients"),
    ("janua_http_requests_in_flight", "Requests that are being answered"),
    ("janua_peer_round_trip_seconds", "Round trip to another node; NaN while it is unreachable"),
    ("janua_kept_bytes", "Size of the records in the replicas of this node"),
    (
        "janua_stored_bytes",
        "Size of the records of this node, less what the compression of events saves",
    ),
    ("janua_problems", "Warnings in the status of the cluster, as of the previous scrape"),
    ("janua_ready", "1 if the node is ready for requests"),
    ("janua_mail_failing", "1 while the mail server accepts no mail, else 0"),
    ("janua_replicas_behind", "Replicas on this node that have not caught up with a leader"),
    ("janua_replicas_differing", "Replicas on this node whose digest differs on another node"),
    ("janua_replicas_quarantined", "Bad replicas on this node that wait for their rebuild"),
    ("janua_shards_recovering", "Recovered shards that this node leads, and that do not serve yet"),
    ("janua_tenants_lost", "Tenants without data in the shards that this node leads"),
    (
        "janua_shard_lag_entries",
        "Log entries that the slowest replica lacks, as known by the leader",
    ),
    ("janua_session_actors", "Running actors of sessions"),
    ("janua_shard_leader", "1 if the node leads the shard"),
    ("janua_storage_compaction_failing", "1 while deleted data cannot be purged, else 0"),
    ("janua_certificates_failed", "Hosts whose automatic certificate has failed or expired"),
    ("janua_tls_certificate_expiry_seconds", "End of the certificate's validity, in Unix time"),
    ("janua_webhook_backlog_age_seconds", "Age of the oldest event in the backlog of a webhook"),
    (
        "janua_webhook_backlog_events",
        "Events without an attempt, in the shards that this node leads",
    ),
    ("process_open_fds", "Open file descriptors"),
    ("process_resident_memory_bytes", "Resident memory"),
];

const HISTOGRAMS: [(&str, &str); 4] = [
    ("janua_admission_wait_seconds", "Wait of a command for its admission to the log, by class"),
    ("janua_http_request_seconds", "Time from the head of a request to its answer"),
    ("janua_log_batch_writes", "Writes that shared one sync of the log"),
    ("janua_log_sync_seconds", "Duration of one write and sync of the log"),
];

/// Starts logging and metrics for the whole process. Must be called once, before anything else.
pub fn start(log: &Log) -> Result<PrometheusHandle, Failure> {
    let filter = EnvFilter::builder()
        .parse(format!("{QUIET},{}", log.level))
        .map_err(|error| failed(format!("log.level: {error}")))?;
    // Logging is best effort. With internal errors enabled, this crate would report a failed write
    // with a macro that panics if standard error cannot be written.
    let lines = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(StandardError(tracing::Level::INFO))
        .log_internal_errors(false);
    match log.format {
        LogFormat::Text => lines.with_ansi(false).finish().with(LogLimit::default()).try_init(),
        LogFormat::Json => {
            lines.json().flatten_event(true).finish().with(LogLimit::default()).try_init()
        }
    }
    .map_err(|error| failed(format!("the log cannot be set up: {error}")))?;
    let handle = PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".into()), &SECONDS)
        .and_then(|builder| {
            builder.set_buckets_for_metric(Matcher::Suffix("_writes".into()), &AT_ONCE)
        })
        .and_then(PrometheusBuilder::install_recorder)
        .map_err(|error| failed(format!("the metrics cannot be set up: {error}")))?;
    describe();
    Ok(handle)
}

/// Aggregates metric samples regularly, so that they do not accumulate in memory without scrapes.
pub async fn keep_up(metrics: PrometheusHandle) {
    loop {
        tokio::time::sleep(UPKEEP).await;
        metrics.run_upkeep();
    }
}

fn describe() {
    for (name, text) in COUNTERS.iter().copied() {
        describe_counter!(name, text);
        // An alert on an increase needs the series before the first event.
        if !LABELLED.contains(&name) {
            counter!(name).absolute(0);
        }
    }
    register_labelled();
    for (name, text) in GAUGES.iter().copied() {
        describe_gauge!(name, text);
    }
    gauge!("janua_storage_compaction_failing").set(0.0);
    gauge!("janua_mail_failing").set(0.0);
    gauge!("janua_session_actors").set(0.0);
    for (name, text) in HISTOGRAMS {
        describe_histogram!(name, text);
    }
}

fn register_labelled() {
    for actor in ["ldap", "openid", "outbox_sender", "session", "tenant", "webhook", "webhooks"] {
        counter!("janua_actor_failures_total", "actor" => actor).absolute(0);
    }
    for reason in ["address", "stream", "total"] {
        counter!("janua_http_connections_refused_total", "reason" => reason).absolute(0);
    }
    for outcome in ["delayed", "refused", "sender_rejected", "sent"] {
        for channel in ["mail", "sms"] {
            counter!("janua_messages_total", "channel" => channel, "outcome" => outcome)
                .absolute(0);
        }
    }
    for outcome in ["allow", "deny", "failure"] {
        counter!("janua_hook_calls_total", "outcome" => outcome).absolute(0);
    }
    for outcome in ["failed", "held", "succeeded"] {
        counter!("janua_ldap_runs_total", "outcome" => outcome).absolute(0);
    }
    for outcome in ["failure", "success"] {
        counter!("janua_logins_total", "outcome" => outcome).absolute(0);
    }
    for outcome in ["delivered", "failed"] {
        counter!("janua_webhook_deliveries_total", "outcome" => outcome).absolute(0);
    }
}
