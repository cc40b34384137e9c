//! Disk space of the cluster. Each node records its own shortage in shard 0, and follows those of the others.
//!
//! Decision: if one voter is short of space, its shards restrict their writes, even if a quorum has room.
//! Otherwise that disk would fill up, and the shards would lose a replica. A node that is down restricts
//! nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{ShardId, TenantNumber};
use janua_base::space::SpaceState;
use janua_state::cluster::tenant_registry::TenantRegistryEntry;
use janua_state::cluster::{LowDisk, ReportDisk};
use janua_state::frame::view::View;
use janua_state::space::TenantStorage;
use tokio::time::sleep;

use super::Inner;
use super::monitor::tolerated_failures;
use super::status::{Problem, ProblemKind};

/// Interval at which voters and connections are checked during a shortage.
const CHECK: Duration = Duration::from_millis(250);

/// Runs until it is aborted.
pub async fn run(inner: Arc<Inner>) {
    tokio::join!(report(&inner), follow(&inner));
}

/// Records the state of this node's disk.
async fn report(inner: &Inner) {
    let space = inner.shards.space();
    let node = inner.me();
    let mut states = space.changes();
    let mut records = inner.disks_changed.subscribe();
    let mut was_low = false;
    loop {
        let state = *states.borrow_and_update();
        let is_low = state != SpaceState::Normal;
        let path = space.path().display().to_string();
        if std::mem::replace(&mut was_low, is_low) != is_low {
            match inner.disk_problem() {
                Some(problem) => tracing::error!("{problem}"),
                None => tracing::info!(path, "the disk has space again"),
            }
        }
        let is_outdated = inner
            .low_disks()
            .is_none_or(|low| low.get(&node).copied().unwrap_or_default() != state);
        if is_outdated {
            let free_bytes = space.measure().map_or(0, |disk| disk.free);
            let report =
                ReportDisk { node, state, path, free_bytes, reserve_bytes: space.reserve() };
            if let Err(error) = inner.propose(&report).await {
                tracing::debug!(%error, "the state of the disk was not recorded");
            }
        }
        // The senders live as long as this task.
        tokio::select! {
            _ = states.changed() => {}
            _ = records.changed() => {}
            () = sleep(4 * CHECK), if is_outdated => {}
        }
    }
}

/// Passes the shortages of other voters to the shards. A node without a reserve leads nothing, unless a quorum needs it.
async fn follow(inner: &Inner) {
    let mut states = inner.shards.space().changes();
    let mut records = inner.disks_changed.subscribe();
    loop {
        let state = *states.borrow_and_update();
        let low = inner.low_disks().unwrap_or_default();
        let is_peer = |node: u64| node != inner.me() && inner.link.is_up(node);
        let state_of = |node: u64| {
            let of_peer = is_peer(node).then(|| low.get(&node).copied().unwrap_or_default());
            if node == inner.me() { Some(SpaceState::Normal) } else { of_peer }
        };
        let mut is_replaceable = true;
        for shard in inner.shards.iter() {
            let voters = shard.voters();
            shard.set_voter_state(voter_state(&voters, state_of));
            is_replaceable &=
                tolerated_failures(&voters, |node| is_peer(node) && !low.contains_key(&node))
                    .is_some();
        }
        inner.link.set_out_of_space(state == SpaceState::Full && is_replaceable);
        // The senders live as long as this task.
        tokio::select! {
            _ = states.changed() => {}
            _ = records.changed() => {}
            () = sleep(CHECK), if state == SpaceState::Full || !low.is_empty() => {}
        }
    }
}

/// Returns the state that the running voters impose: that of the best quorum, and at least `Low` if one lacks space.
fn voter_state(
    voters: &[BTreeSet<u64>],
    state_of: impl Fn(u64) -> Option<SpaceState>,
) -> SpaceState {
    let worst =
        voters.iter().flatten().filter_map(|node| state_of(*node)).max().unwrap_or_default();
    let has_room = |node| state_of(node).is_some_and(|state| state != SpaceState::Full);
    if tolerated_failures(voters, has_room).is_some() { worst.min(SpaceState::Low) } else { worst }
}

impl Inner {
    /// Returns the state of each member with a recorded shortage, if the records can be read.
    fn low_disks(&self) -> Option<BTreeMap<u64, SpaceState>> {
        let records = self.shards.shard(ShardId(0)).follow().ok()?;
        let nodes = self.nodes().ok()?;
        let low = View::new(&records, TenantNumber::CLUSTER).list::<LowDisk>(()).ok()?;
        let low = low.into_iter().filter(|disk| nodes.iter().any(|node| node.id == disk.node));
        Some(low.map(|disk| (disk.node, disk.state)).collect())
    }

    /// Describes the shortage of this node, if it has one.
    pub(super) fn disk_problem(&self) -> Option<String> {
        let space = self.shards.space();
        let free = space.measure()?.free >> 20;
        let reserve = space.reserve() >> 20;
        let state = space.state();
        let has_log_space = self.shards.shard(ShardId(0)).has_log_space();
        Some(format!(
            "the disk of {} is {}: {free} MiB are free, and the reserve is {reserve} MiB with storage.reserve_bytes; \
             only {} are accepted (insufficient_storage)",
            space.path().display(),
            state.name(),
            if has_log_space { accepted_requests(state)? } else { "reads" },
        ))
    }

    /// Describes each tenant beyond its quota, in the shards that this node leads.
    pub(super) fn quota_problems(&self) -> Option<Vec<Problem>> {
        let registry = self.shards.shard(ShardId(0)).follow().ok()?;
        let mut problems = Vec::new();
        for TenantRegistryEntry { number, shard, .. } in
            View::new(&registry, TenantNumber::CLUSTER).list(()).ok()?
        {
            let shard = self.shards.shard(shard);
            let Some(records) = shard.follow().ok().filter(|_| shard.is_leader()) else { continue };
            let view = View::new(&records, number);
            let storage = view.get::<TenantStorage>(()).ok()?.unwrap_or_default();
            let accepted = match storage.state() {
                SpaceState::Full => Some("reads, logins and removals"),
                state => accepted_requests(state),
            };
            if let Some(accepted) = accepted
                && let Some(tenant) = view.tenant().ok()?
            {
                let text = format!(
                    "the storage of the tenant {} is {}: it uses {} bytes, and its storageQuota is {}; \
                     only {accepted} are accepted (quota_exceeded)",
                    tenant.slug,
                    storage.state().name(),
                    storage.used,
                    storage.quota.unwrap_or_default(),
                );
                problems.push(Problem {
                    id: tenant.id.to_string(),
                    ..ProblemKind::Quota.problem(text)
                });
            }
        }
        Some(problems)
    }
}

fn accepted_requests(state: SpaceState) -> Option<&'static str> {
    match state {
        SpaceState::Normal => None,
        SpaceState::Low => Some("reads, logins, removals and most changes by the backend"),
        SpaceState::Full => Some("reads, logouts and removals by the backend"),
    }
}

#[cfg(test)]
mod tests {
    use janua_base::space::SpaceState::{Full, Low, Normal};

    use super::*;

    #[test]
    fn a_leader_with_space_keeps_the_last_bytes_of_its_quorum() {
        for (second, third, expected) in [
            (Some(Normal), None, Normal),
            (Some(Normal), Some(Full), Low),
            (Some(Low), Some(Full), Low),
            (Some(Full), None, Full),
            (Some(Full), Some(Full), Full),
        ] {
            let states = [Some(Normal), second, third];
            let state_of = |node: u64| states[node as usize];
            assert_eq!(voter_state(&[BTreeSet::from([0, 1, 2])], state_of), expected);
        }
    }
}
