//! Limit for the open event streams of a session. Each node counts those that it serves.

use std::sync::Arc;
use std::time::Duration;

use dashmap::DashMap;
use janua_base::ids::SessionId;
use janua_state::command::Rejection;

use crate::error::{Detail, RequestError};

/// Time after which a rejected client should try again.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// Number of open streams by session.
pub(crate) struct OpenStreams {
    max: u32,
    open: DashMap<SessionId, u32>,
}

/// Permit for one stream, released on drop.
pub(crate) struct StreamPermit {
    streams: Arc<OpenStreams>,
    session: SessionId,
}

impl OpenStreams {
    /// Creates the counters. A session may have `max` streams.
    pub fn new(max: u32) -> Arc<Self> {
        Arc::new(Self { max, open: DashMap::new() })
    }

    /// Counts a new stream, or rejects it.
    pub(crate) fn admit(
        self: &Arc<Self>,
        session: SessionId,
    ) -> Result<StreamPermit, RequestError> {
        let mut open = self.open.entry(session).or_default();
        if *open >= self.max {
            let rejection = Rejection::LimitReached { retry_after: RETRY_AFTER, level: None };
            let rule = format!("may have at most {} open event streams", self.max);
            return Err(RequestError::Rejected(rejection, vec![Detail::new("session", rule)]));
        }
        *open += 1;
        Ok(StreamPermit { streams: self.clone(), session })
    }
}

impl Drop for StreamPermit {
    fn drop(&mut self) {
        self.streams.open.remove_if_mut(&self.session, |_, open| {
            *open -= 1;
            *open == 0
        });
    }
}
