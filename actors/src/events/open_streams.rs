//! Limits for open event streams and session streams. Each node counts those that it serves.
//!
//! Invariant: a stream opens only while its user or key leaves room for others. Streams last for hours, so
//! one tenant could otherwise take all that the node allows. On an idle node, the users of a tenant can take
//! three quarters, and one user or key three sevenths.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{ApiKeyId, SessionId, TenantNumber, UserId};
use janua_state::frame::administrator::AdministratorId;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Rejection;
use parking_lot::Mutex;

use crate::error::{Detail, RequestError};

/// Time after which a rejected client should try again.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// A user may have as many streams as this number of sessions.
const SESSIONS_OF_USER: u32 = 3;

/// The users of a tenant may have this many streams for each free place. So may its servers.
const PER_FREE_PLACE: u32 = 3;

/// Streams that are counted together.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Group {
    Node,
    Users(TenantNumber),
    Servers(TenantNumber),
    User(TenantNumber, UserId),
    Administrator(AdministratorId),
    Key(ApiKeyId),
    Operator,
    Session(SessionId),
}

/// Number of open streams by group.
pub(crate) struct OpenStreams {
    max: u32,
    max_per_session: u32,
    open: Mutex<HashMap<Group, u32>>,
}

/// Permit for one stream, released on drop.
pub(crate) struct StreamPermit {
    streams: Arc<OpenStreams>,
    groups: Vec<Group>,
}

impl OpenStreams {
    /// Creates the counters of a node with `max` places.
    pub fn new(max: u32, max_per_session: u32) -> Arc<Self> {
        Arc::new(Self { max, max_per_session, open: Mutex::default() })
    }

    /// Counts a new stream, or rejects it.
    pub fn admit(
        self: &Arc<Self>,
        tenant: TenantNumber,
        principal: Principal,
    ) -> Result<StreamPermit, RequestError> {
        let servers = Group::Servers(tenant);
        let (class, holder, session) = match principal {
            Principal::User { user, session } => {
                (Group::Users(tenant), Group::User(tenant, user), Some(session))
            }
            Principal::Administrator { id, session, .. } => {
                (servers, Group::Administrator(id), Some(session))
            }
            Principal::ApiKey { key, .. } => (servers, Group::Key(key), None),
            _ => (servers, Group::Operator, None),
        };
        let session = session.map(Group::Session);
        let mut open = self.open.lock();
        let count = |group| open.get(&group).copied().unwrap_or_default();
        if let Some(session) = session {
            require_below("session", count(session), self.max_per_session)?;
            require_below("user", count(holder), self.max_per_session * SESSIONS_OF_USER)?;
        }
        if count(class) / PER_FREE_PLACE + count(holder) >= self.max - count(Group::Node) {
            metrics::counter!("janua_pool_rejected_total", "pool" => "streams").increment(1);
            return Err(RequestError::Overloaded { retry_after: RETRY_AFTER });
        }
        let groups: Vec<_> = [Group::Node, class, holder].into_iter().chain(session).collect();
        groups.iter().for_each(|group| *open.entry(*group).or_default() += 1);
        Ok(StreamPermit { streams: self.clone(), groups })
    }
}

fn require_below(holder: &str, count: u32, max: u32) -> Result<(), RequestError> {
    if count < max {
        return Ok(());
    }
    let rejection = Rejection::LimitReached { retry_after: RETRY_AFTER, level: None };
    let rule = format!("may have at most {max} open event streams");
    Err(RequestError::Rejected(rejection, vec![Detail::new(holder, rule)]))
}

impl Drop for StreamPermit {
    fn drop(&mut self) {
        let mut open = self.streams.open.lock();
        for group in &self.groups {
            if let Some(count @ 2..) = open.remove(group) {
                open.insert(*group, count - 1);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn user(number: u128, session: u128) -> Principal {
        Principal::User { user: UserId::new(1, number), session: SessionId::new(1, session) }
    }

    #[test]
    fn more_sessions_bring_a_user_no_more_streams() {
        let streams = OpenStreams::new(9000, 10);
        let held: Vec<_> =
            (0..90).flat_map(|session| streams.admit(TenantNumber(1), user(1, session))).collect();
        assert_eq!(held.len(), 30);
        drop(held);
        assert!(streams.open.lock().is_empty());
    }

    #[test]
    fn the_users_of_a_tenant_leave_places_for_its_servers_and_for_other_tenants() {
        let streams = OpenStreams::new(100, 10);
        let held: Vec<_> =
            (0..100).flat_map(|one| streams.admit(TenantNumber(1), user(one, one))).collect();
        assert_eq!(held.len(), 75);
        assert!(streams.admit(TenantNumber(1), Principal::Operator).is_ok());
        assert!(streams.admit(TenantNumber(2), user(1, 200)).is_ok());
    }
}
