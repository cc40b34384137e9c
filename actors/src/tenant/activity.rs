//! Last activity of a tenant's sessions. The activity of half a second is written together.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{SessionId, TenantNumber, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::identity::users::{Activity, RecordActivity};

use super::{TenantMessage, TenantRef};
use crate::runtime::LocalNode;

/// Time between the first buffered activity and the write.
pub(super) const DELAY: Duration = Duration::from_millis(500);

/// Maximum time for which the write delays a stop of the node.
const SHUTDOWN_WAIT: Duration = Duration::from_secs(3);

/// Maximum number of buffered activities. Excess ones are recorded at a later request of their session.
const MAX_ACTIVITIES: usize = 50_000;

/// Maximum number of activities in one command, so that other commands are not delayed.
const AT_ONCE: usize = 100;

/// Activity that is not written yet. Its order is that of the records, which are then close together.
#[derive(Default)]
pub(super) struct ActivityBuffer(BTreeMap<(UserId, SessionId), Timestamp>);

impl ActivityBuffer {
    /// Adds an activity. Returns true if it is the first one.
    pub fn add(&mut self, activity: Activity) -> bool {
        let is_first = self.0.is_empty();
        if self.0.len() < MAX_ACTIVITIES {
            self.0.insert((activity.user, activity.session), activity.seen);
        }
        is_first
    }

    /// Empties the buffer and writes its content.
    ///
    /// Decision: activity is dropped if this node no longer leads the shard. The recorded time is coarse anyway, and
    /// the new leader records the next request of the session.
    pub fn write(
        &mut self,
        node: Arc<LocalNode>,
        tenant: TenantNumber,
    ) -> impl Future<Output = ()> + use<> {
        let activity = std::mem::take(&mut self.0).into_iter();
        let activity = activity.map(|((user, session), seen)| Activity { user, session, seen });
        let activity: Vec<_> = activity.collect();
        async move {
            for some in activity.chunks(AT_ONCE).take_while(|_| node.shards.of(tenant).is_leader())
            {
                let command = RecordActivity { activity: some.to_vec() };
                if let Err(error) = node.propose_as_leader(tenant, &command).await {
                    tracing::debug!(%error, "the last activity of sessions was not recorded");
                }
            }
        }
    }
}

impl TenantRef {
    /// Writes the buffered activity before the node stops.
    pub(crate) async fn write_activity(&self) {
        let written = self.send(|done| TenantMessage::WriteActivity(Some(done)));
        drop(tokio::time::timeout(SHUTDOWN_WAIT, written).await);
    }
}
