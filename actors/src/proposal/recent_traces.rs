//! Traces of the latest writes, for the deliveries that follow them.
//!
//! Decision: they are only in the memory of the leader, so that no record grows. A delivery has no trace after a change of
//! the leader, or after many further traced writes.

use std::collections::VecDeque;

use janua_base::ids::{MessageId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_services::trace::TraceContext;
use janua_state::frame::event::Event;
use janua_state::identity::audit;
use parking_lot::Mutex;

/// Maximum number of writes that are kept.
const MAX_WRITES: usize = 4096;

/// Maximum number of writes that one search inspects. Concurrent writes differ in their order here and in the log.
const MAX_CANDIDATES: usize = 64;

/// The cause of a delivery.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum DeliveryCause {
    /// A proposal with its seed, which determines the ids of its events.
    Proposal(TenantNumber, [u8; 32]),
    Message(MessageId),
}

/// Traced writes, sorted by time.
#[derive(Default)]
pub struct RecentTraces(Mutex<VecDeque<(Timestamp, DeliveryCause, TraceContext)>>);

impl RecentTraces {
    /// Records the trace of the current task, if it has one.
    pub(crate) fn record(&self, time: Timestamp, cause: DeliveryCause) {
        let Some(context) = TraceContext::current() else { return };
        let mut writes = self.0.lock();
        if writes.len() == MAX_WRITES {
            writes.pop_front();
        }
        let position = writes.partition_point(|(other, ..)| *other <= time);
        writes.insert(position, (time, cause, context));
    }

    /// The trace of the request that has written an event.
    pub fn of_event(&self, tenant: TenantNumber, event: &Event) -> Option<TraceContext> {
        self.find(event.time, |cause| {
            matches!(cause, DeliveryCause::Proposal(number, seed)
                if number == tenant && audit::has_seed(tenant, event, &seed))
        })
    }

    /// The trace of the request that has written a message.
    pub(crate) fn of_message(&self, id: MessageId) -> Option<TraceContext> {
        self.find(id.time(), |cause| cause == DeliveryCause::Message(id))
    }

    fn find(
        &self,
        latest: Timestamp,
        is_wanted: impl Fn(DeliveryCause) -> bool,
    ) -> Option<TraceContext> {
        let candidates: Vec<_> = {
            let writes = self.0.lock();
            let end = writes.partition_point(|(time, ..)| *time <= latest);
            writes.range(..end).rev().take(MAX_CANDIDATES).cloned().collect()
        };
        candidates.into_iter().find_map(|(_, cause, context)| is_wanted(cause).then_some(context))
    }
}
