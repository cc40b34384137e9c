//! Scope of a read at a replica. It is stored in the task's context, so that use cases need no
//! parameter for it. Within it, the shard returns the records of the replica, the clock returns the leader's
//! time, and activity is reported to the leader.
//!
//! Invariant: each proposal, and each use of the leader's memory, marks the scope, and a marked request is
//! forwarded to the leader. Returning an error is not enough: a handler may ignore the failure of a
//! best-effort write, and that write would then never happen.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use janua_base::dependencies;
use janua_base::ids::ShardId;
use janua_base::timestamp::Timestamp;
use janua_engine::View;
use janua_services::clock::{Clock, SharedClock};
use janua_state::identity::users::Activity;

use crate::error::{NotLeader, RequestError};
use crate::tenant::TenantRef;

tokio::task_local! {
    static SCOPE: Scope;
}

/// Records and time of a request that a replica serves.
#[derive(Clone)]
pub(super) struct Scope {
    pub shard: ShardId,
    pub records: View,
    /// `None` until the replica has reached the commit position.
    pub leader_time: Option<Timestamp>,
    pub needs_leader: Arc<AtomicBool>,
}

impl Scope {
    pub fn enter<F: Future>(self, work: F) -> impl Future<Output = F::Output> {
        SCOPE.scope(self, work)
    }
}

/// True if a replica serves the current request.
pub fn is_at_replica() -> bool {
    SCOPE.try_with(|_| ()).is_ok()
}

/// Leaves the current request to the leader, if a replica serves it. Call it before work that the leader would repeat, or
/// that only the leader can do.
///
/// # Errors
/// `NotLeader` at a replica.
pub fn require_leader() -> Result<(), RequestError> {
    leave_to_leader();
    let shard = SCOPE.try_with(|scope| scope.shard);
    shard.map_or(Ok(()), |shard| Err(RequestError::NotLeader(NotLeader::to(shard))))
}

/// Like [`require_leader`], for a function that cannot fail. The replica discards its result.
pub fn leave_to_leader() {
    SCOPE.try_with(|scope| scope.needs_leader.store(true, Ordering::Release)).ok();
}

/// True if the replica of this shard serves the current request.
pub(crate) fn covers(shard: ShardId) -> bool {
    SCOPE.try_with(|scope| scope.shard == shard).unwrap_or(false)
}

/// The records of the replica of this shard, if it serves the current request.
pub(crate) fn records_of(shard: ShardId) -> Option<View> {
    SCOPE.try_with(|scope| (scope.shard == shard).then(|| scope.records.clone())).ok()?
}

fn leader_time() -> Option<Timestamp> {
    SCOPE.try_with(|scope| scope.leader_time).ok()?
}

/// Clock of the use cases: the leader's time within a scope, otherwise that of this node. It stands still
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
