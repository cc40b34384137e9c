//! Queue of a shard's proposals, which passes them to Raft in batches.
//!
//! Decision: each batch costs a sync of the log, messages to the followers and several thread
//! switches. A batch therefore waits for the previous one, as in Nagle's algorithm (RFC 896). A
//! single writer never waits, and the batches grow with the load.

use std::sync::Arc;
use std::time::Duration;

use janua_base::task;
use openraft::alias::WriteResponderOf;
use openraft::impls::ProgressResponder;
use openraft::raft::ClientWriteResult;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use super::fatal_state::FatalState;
use super::raft::{Raft, Types};
use crate::Payload;

/// Maximum number of waiting proposals.
const QUEUE: usize = 4_096;
/// Maximum wait for the previous batch. With a slow disk or network, several batches are in flight.
const MAX_WAIT: Duration = Duration::from_millis(3);

struct QueuedProposal {
    payload: Payload,
    responder: WriteResponderOf<Types>,
    /// Channel that closes when the writer has received its result or is cancelled.
    finished: oneshot::Receiver<()>,
}

/// Queue of one Raft instance. Its task ends when it is dropped.
pub struct ProposalQueue(mpsc::Sender<QueuedProposal>);

impl ProposalQueue {
    /// Starts the task on the current runtime.
    pub fn start(raft: Raft, fatal_state: &Arc<FatalState>) -> Self {
        let (sender, queue) = mpsc::channel(QUEUE);
        fatal_state.spawn_essential(task::named("proposals"), submit_batches(raft, queue)).detach();
        Self(sender)
    }

    /// Returns the result of a proposal; `None` if the instance has ended. A queued proposal
    /// continues if the caller is cancelled.
    pub async fn propose(&self, payload: Payload) -> Option<ClientWriteResult<Types>> {
        let (responder, result) = ProgressResponder::complete_only();
        let (_waiting, finished) = oneshot::channel();
        self.0.send(QueuedProposal { payload, responder, finished }).await.ok()?;
        result.await.ok()
    }
}

async fn submit_batches(raft: Raft, mut queue: mpsc::Receiver<QueuedProposal>) {
    let mut batch = Vec::new();
    while queue.recv_many(&mut batch, QUEUE).await > 0 {
        let mut last = None;
        for QueuedProposal { payload, responder, finished } in batch.drain(..) {
            if raft.client_write_ff(payload, Some(responder)).await.is_err() {
                return;
            }
            last = Some(finished);
        }
        if let Some(finished) = last {
            drop(timeout(MAX_WAIT, finished).await);
        }
    }
}
