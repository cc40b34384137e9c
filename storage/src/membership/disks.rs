//! Disk space of the cluster. Each node records its own shortage in shard 0, and follows those of the others.
//!
//! Decision: one voter without space stops the growth of its shards, because they would lose that replica next. A node
//! that is down stops nothing.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{ShardId, TenantNumber};
use janua_engine::SpaceLevel;
use janua_state::frame::view::View;
use janua_state::identity::cluster::{LowDisk, ReportDisk};
use tokio::time::sleep;

use super::Inner;
use super::monitor::tolerated_failures;

/// Interval at which voters and connections are checked during a shortage.
const CHECK: Duration = Duration::from_millis(250);

/// Runs until it is aborted.
pub async fn run(inner: Arc<Inner>) {
    tokio::join!(report(&inner), follow(&inner));
}

/// Records the start and the end of this node's shortages.
async fn report(inner: &Inner) {
    let (space, node) = (inner.shards.space(), inner.me());
    let (mut levels, mut records) = (space.changes(), inner.disks_changed.subscribe());
    let mut was_low = false;
    loop {
        let is_low = *levels.borrow_and_update() != SpaceLevel::Sufficient;
        let path = space.path().display().to_string();
        if std::mem::replace(&mut was_low, is_low) != is_low {
            match inner.disk_problem() {
                Some(problem) => tracing::error!("{problem}"),
                None => tracing::info!(path, "the disk has space again"),
            }
        }
        let is_outdated = inner.low_disks().is_none_or(|low| low.contains(&node) != is_low);
        if is_outdated {
            let free_bytes = space.measure().map_or(0, |disk| disk.free);
            let report =
                ReportDisk { node, is_low, path, free_bytes, reserve_bytes: space.reserve() };
            if let Err(error) = inner.propose(&report).await {
                tracing::debug!(%error, "the state of the disk was not recorded");
            }
        }
        // The senders live as long as this task.
        tokio::select! {
            _ = levels.changed() => {}
            _ = records.changed() => {}
            () = sleep(4 * CHECK), if is_outdated => {}
        }
    }
}

/// Passes the shortages of other voters to the shards. A node without a reserve leads nothing, unless a quorum needs it.
async fn follow(inner: &Inner) {
    let (mut levels, mut records) =
        (inner.shards.space().changes(), inner.disks_changed.subscribe());
    loop {
        let (level, low) = (*levels.borrow_and_update(), inner.low_disks().unwrap_or_default());
        let is_peer = |node: u64| node != inner.me() && inner.link.is_up(node);
        let mut is_replaceable = true;
        for shard in inner.shards.iter() {
            let voters = shard.voters();
            let is_voter = |node: u64| voters.iter().any(|set| set.contains(&node));
            shard.set_low_voters(
                low.iter().filter(|node| is_peer(**node) && is_voter(**node)).count() as u32,
            );
            is_replaceable &=
                tolerated_failures(&voters, |node| is_peer(node) && !low.contains(&node)).is_some();
        }
        inner.link.set_out_of_space(level > SpaceLevel::Low && is_replaceable);
        // The senders live as long as this task.
        tokio::select! {
            _ = levels.changed() => {}
            _ = records.changed() => {}
            () = sleep(CHECK), if level > SpaceLevel::Low || !low.is_empty() => {}
        }
    }
}

impl Inner {
    /// Returns the members with a recorded shortage, if the records can be read.
    fn low_disks(&self) -> Option<BTreeSet<u64>> {
        let (records, nodes) = (self.shards.shard(ShardId(0)).follow().ok()?, self.nodes().ok()?);
        let low = View::new(&records, TenantNumber::CLUSTER).list::<LowDisk>(()).ok()?;
        Some(
            nodes
                .iter()
                .map(|node| node.id)
                .filter(|id| low.contains(&LowDisk { node: *id }))
                .collect(),
        )
    }

    /// Describes the shortage of this node, if it has one.
    pub(super) fn disk_problem(&self) -> Option<String> {
        let space = self.shards.space();
        let (free, reserve) = (space.measure()?.free >> 20, space.reserve() >> 20);
        let rejected = match space.level() {
            SpaceLevel::Sufficient => return None,
            SpaceLevel::Low => "writes that grow the data",
            SpaceLevel::Critical => "all writes except removals",
            SpaceLevel::Full => "all writes",
        };
        Some(format!(
            "the disk of {} is full: {free} MiB are free, and the reserve is {reserve} MiB with storage.reserve_bytes; \
             {rejected} are rejected (insufficient_storage)",
            space.path().display()
        ))
    }
}
