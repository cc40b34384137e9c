//! A read at a replica, as its use cases see it. It is a part of the request's run, so that they need no parameter for it:
//! the shard returns the records of the replica, the clock returns the leader's time, and activity is reported to the leader.
//!
//! A proposal, a call to another system and a counter make the run miss the leader, and the replica then forwards the
//! request. Only other state in the leader's memory needs [`require_leader`].

use std::sync::OnceLock;

use janua_base::dependencies;
use janua_base::ids::ShardId;
use janua_base::timestamp::Timestamp;
use janua_engine::View;
use janua_services::clock::{Clock, SharedClock};
use janua_services::effects;
use janua_state::identity::users::Activity;

use crate::error::{NotLeader, RequestError};
use crate::request::run::Run;
use crate::tenant::TenantRef;

/// Records and time of a request that a replica serves.
pub(crate) struct Replica {
    pub shard: ShardId,
    /// The records at the start of the request.
    pub(super) first: View,
    /// The records at the commit position and the leader's time, once the replica has reached that position.
    pub(super) confirmed: OnceLock<(View, Timestamp)>,
}

/// True if a replica serves the current request.
pub fn is_at_replica() -> bool {
    Run::read_replica(|_| Some(())).is_some()
}

/// Leaves the current request to the leader, if a replica serves it. Call it before a use of the leader's memory.
///
/// # Errors
/// `NotLeader` at a replica.
pub fn require_leader() -> Result<(), RequestError> {
    let Some(shard) = Run::read_replica(|replica| Some(replica.shard)) else { return Ok(()) };
    leave_to_leader();
    Err(RequestError::NotLeader(NotLeader::to(shard)))
}

/// Like [`require_leader`], for a function that cannot fail. The replica discards its result.
pub fn leave_to_leader() {
    effects::require_leader().ok();
}

/// True if the replica of this shard serves the current request.
pub(crate) fn covers(shard: ShardId) -> bool {
    Run::read_replica(|replica| Some(replica.shard)) == Some(shard)
}

/// The records of the replica of this shard, if it serves the current request.
pub(crate) fn records_of(shard: ShardId) -> Option<View> {
    Run::read_replica(|replica| {
        let records = replica.confirmed.get().map_or(&replica.first, |(records, _)| records);
        (replica.shard == shard).then(|| records.clone())
    })
}

fn leader_time() -> Option<Timestamp> {
    Run::read_replica(|replica| replica.confirmed.get().map(|(_, time)| *time))
}

/// Clock of the use cases: the leader's time at a replica, otherwise that of this node. It stands still
/// while dependencies are recorded.
pub(crate) struct ScopedClock(pub SharedClock);

impl Clock for ScopedClock {
    fn now(&self) -> Timestamp {
        dependencies::frozen_time().or_else(leader_time).unwrap_or_else(|| self.0.now())
    }

    fn has_jumped(&self) -> bool {
        self.0.has_jumped()
    }

    fn fill(&self, bytes: &mut [u8]) {
        self.0.fill(bytes);
    }
}

impl TenantRef {
    /// Passes the activity of an accepted session to the leader, which may be this node. Returns
    /// false if it is dropped.
    ///
    /// Invariant: a replica reports activity only after it has reached the leader's commit position. Before
    /// that, its records may be stale, and it could report activity for a session that has already ended.
    pub(crate) fn report_activity(&self, activity: Activity) -> bool {
        dependencies::forbid_reuse();
        if !covers(self.shard().id()) {
            return self.record_activity(activity);
        }
        leader_time().is_some() && self.node().send_activity(self.number(), activity)
    }
}
