//! Raft: the types and the configuration of openraft, and its adapters.

pub mod machine;
pub mod network;

use std::sync::Arc;
use std::time::Duration;

use openraft::alias::{EntryOf, LogIdOf, SnapshotMetaOf, StoredMembershipOf, VoteOf};
use openraft::{Config, ConfigError, SnapshotPolicy};

use crate::backup::archive::Position;
use crate::{AppliedEntry, Payload};

openraft::declare_raft_types!(
    /// Type configuration of openraft. `R` is the reply, or `None` for entries without a payload.
    pub Types:
        D = Payload,
        R = Option<AppliedEntry>,
        LeaderId = openraft::impls::leader_id_std::LeaderId<Self::Term, Self::NodeId>,
);

/// Log entry.
pub type Entry = EntryOf<Types>;
/// Term and index of an entry.
pub type LogId = LogIdOf<Types>;
/// Vote of a node.
pub type Vote = VoteOf<Types>;
/// Members of a group, and the entry that has set them.
pub type Membership = StoredMembershipOf<Types>;
/// Raft metadata of a snapshot.
pub type SnapshotMeta = SnapshotMetaOf<Types>;
/// Running Raft instance.
pub type Raft = openraft::Raft<Types, machine::Machine>;

/// Interval between heartbeats.
pub const HEARTBEAT: Duration = Duration::from_millis(100);
/// Interval between the heartbeats of an idle shard.
pub const IDLE_HEARTBEAT: Duration = Duration::from_millis(500);
/// Time after which openraft drops the answer to a heartbeat, a vote or a read, and after which a
/// leader without answers accepts no proposal.
const MAX_ANSWER_DELAY_MS: u64 = 10_000;

/// Returns the configuration of all groups.
///
/// Decision: snapshots depend on the bytes of log since the last one, which openraft does not
/// count, so its own policy is off. A restarted leader does not resume, since it may have voted for
/// another node. Pre-vote prevents a returning node from replacing a live leader.
/// `heartbeat_scheduler` triggers heartbeats and elections, so the timers of openraft are off.
///
/// Decision: openraft's three timeouts cannot change while it runs, so they cannot follow the measured round
/// trip. They are set longer than any round trip, in the order that openraft requires, so that they never
/// expire on a slow link. `lease` and `votes` replace its leader lease.
pub fn config(kept_entries: u64) -> Result<Arc<Config>, ConfigError> {
    let config = Config {
        cluster_name: "janua".into(),
        heartbeat_interval: MAX_ANSWER_DELAY_MS,
        election_timeout_min: MAX_ANSWER_DELAY_MS + 1,
        election_timeout_max: MAX_ANSWER_DELAY_MS + 2,
        max_payload_entries: 64,
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: kept_entries,
        enable_tick: false,
        enable_elect: false,
        enable_leader_restore: Some(false),
        enable_pre_vote: Some(true),
        api_channel_size: Some(4_096),
        notification_channel_size: Some(4_096),
        ..Config::default()
    };
    config.validate().map(Arc::new)
}

/// Returns the position of an entry, as archives contain it.
pub fn position(id: &LogId) -> Position {
    Position { term: id.leader_id.term, index: id.index() }
}
