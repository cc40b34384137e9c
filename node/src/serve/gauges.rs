//! Gauges of the node, which are set whenever `/metrics` is read.

use std::fs;

use janua_actors::cluster::backup::ClusterBackups;
use janua_actors::cluster::certificates::Certificates;
use janua_base::caches;
use janua_base::ids::TenantNumber;
use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use janua_engine::Shards;
use janua_http::app::App;
use janua_state::frame::view::View;
use janua_state::identity::tenants::{LostTenant, PendingEpochChange};
use janua_storage::membership::status::{Problem, ProblemKind};
use metrics::gauge;

/// Sets all gauges that are not maintained elsewhere.
pub fn update(shards: Option<&Shards>, certificate_expiry: Option<Timestamp>) {
    gauge!("janua_build_info", "version" => env!("CARGO_PKG_VERSION")).set(1.0);
    if let Some(memory) = memory("VmRSS:") {
        gauge!("process_resident_memory_bytes").set(memory);
    }
    if let Some(memory) = memory("RssAnon:") {
        gauge!("janua_anonymous_memory_bytes").set(memory);
    }
    for (name, size) in caches::sizes() {
        gauge!("janua_cache_entries", "cache" => name).set(size.entries as f64);
        if let Some(bytes) = size.bytes {
            gauge!("janua_cache_bytes", "cache" => name).set(bytes as f64);
        }
    }
    if let Ok(open) = fs::read_dir("/proc/self/fd") {
        gauge!("process_open_fds").set(open.count() as f64);
    }
    if let Some(expiry) = certificate_expiry {
        gauge!("janua_tls_certificate_expiry_seconds").set((expiry.unix_ms() / 1000) as f64);
    }
    if let Some(shards) = shards {
        update_shards(shards);
    }
}

/// Sets the gauges of a node that has started.
pub fn update_cluster(app: &App) {
    if let Ok(membership) = app.membership() {
        let view = membership.local_view();
        let reachable = view.nodes.iter().filter(|node| node.is_reachable).count();
        let (zones, with_majority) = membership.zone_counts();
        gauge!("janua_cluster_zones").set(zones as f64);
        gauge!("janua_cluster_shards_with_zone_majority").set(with_majority as f64);
        gauge!("janua_cluster_nodes").set(view.nodes.len() as f64);
        gauge!("janua_cluster_nodes_reachable").set(reachable as f64);
        gauge!("janua_cluster_shards_without_quorum").set(view.without_quorum.len() as f64);
        for peer in view.nodes.iter().filter(|peer| peer.node.id != view.node) {
            let seconds = peer.round_trip.map_or(f64::NAN, |time| time.as_secs_f64());
            gauge!("janua_peer_round_trip_seconds", "peer" => peer.node.name.clone()).set(seconds);
        }
    }
    if let Ok(runtime) = app.runtime() {
        let is_paused = runtime.deliveries_paused_since().is_some();
        gauge!("janua_deliveries_paused").set(u8::from(is_paused));
        let failed = Certificates::of(runtime.node()).map_or(0, |all| all.failed().len());
        gauge!("janua_certificates_failed").set(failed as f64);
        let backups = ClusterBackups::of(runtime.node());
        gauge!("janua_backup_failing").set(u8::from(backups.is_failing()));
        if let Some(lag) = backups.lag() {
            gauge!("janua_backup_lag_seconds").set(lag);
        }
        if let Some(started) = backups.last_complete() {
            gauge!("janua_backup_age_seconds").set(runtime.clock().now().since(started));
        }
    }
}

/// Sets the number of the cluster's problems of each kind.
pub fn update_problems(problems: &[Problem]) {
    for kind in ProblemKind::ALL {
        let count = problems.iter().filter(|problem| problem.kind == kind).count();
        gauge!("janua_problems", "type" => kind.name()).set(count as f64);
    }
}

fn update_shards(shards: &Shards) {
    let space = shards.space();
    if let Some(disk) = space.measure() {
        gauge!("janua_disk_free_bytes").set(disk.free as f64);
        gauge!("janua_disk_capacity_bytes").set(disk.capacity as f64);
        gauge!("janua_disk_reserve_bytes").set(space.reserve() as f64);
        gauge!("janua_disk_full").set(u8::from(space.state() != SpaceState::Normal));
    }
    if let Some(room) = shards.room() {
        gauge!("janua_disk_room_bytes").set(room.left as f64);
        gauge!("janua_disk_usable_room_bytes").set(room.usable as f64);
    }
    let (log, state) = shards.bytes();
    gauge!("janua_disk_bytes", "part" => "log").set(log as f64);
    gauge!("janua_disk_bytes", "part" => "state").set(state as f64);
    let behind = shards.iter().filter(|shard| shard.is_member() && !shard.has_caught_up());
    gauge!("janua_replicas_behind").set(behind.count() as f64);
    let differing = shards.iter().filter(|shard| !shard.differing_nodes().is_empty());
    gauge!("janua_replicas_differing").set(differing.count() as f64);
    let quarantined = shards.iter().filter(|shard| shard.quarantine_reason().is_some());
    gauge!("janua_replicas_quarantined").set(quarantined.count() as f64);
    let mut recovering = 0;
    let mut lost = 0;
    for records in
        shards.iter().filter(|shard| shard.is_leader()).filter_map(|shard| shard.follow().ok())
    {
        recovering +=
            u32::from(PendingEpochChange::load(&records).is_ok_and(|change| change.is_some()));
        lost += View::new(&records, TenantNumber::CLUSTER)
            .list::<LostTenant>(())
            .map_or(0, |all| all.len());
    }
    gauge!("janua_shards_recovering").set(recovering);
    gauge!("janua_tenants_lost").set(lost as f64);
    gauge!("janua_kept_bytes").set(shards.kept_bytes() as f64);
    gauge!("janua_stored_bytes").set(shards.stored_bytes() as f64);
    for shard in shards.iter() {
        let id = shard.id().to_string();
        let members = shard.members();
        let leads = f64::from(u8::from(members.is_some()));
        gauge!("janua_shard_leader", "shard" => id.clone()).set(leads);
        // Only the leader has the progress of the replicas.
        let lag = members.map_or(0, |members| {
            let replicas = members.voters.union(&members.learners);
            replicas.map(|node| members.lag(*node).min(members.last)).max().unwrap_or_default()
        });
        gauge!("janua_shard_lag_entries", "shard" => id).set(lag as f64);
    }
}

/// Returns a figure of the memory of the process in bytes.
fn memory(field: &str) -> Option<f64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix(field))?;
    let kilobytes: f64 = line.trim().trim_end_matches("kB").trim().parse().ok()?;
    Some(kilobytes * 1024.0)
}
