//! The responses to forwarded requests that run once. The forwarding node fetches one again if a connection has lost it.
//!
//! Invariant: these responses stay in memory, and only for seconds. They contain secrets such as tokens and
//! backup codes, which anybody with a disk or a backup could read if they were stored.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use janua_actors::request::context::Operation;
use janua_base::task;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

/// Time for which a response is kept. It covers several attempts to connect again.
const RETENTION: Duration = Duration::from_secs(15);

/// Delay with which expired responses are removed, so that a busy node removes many at once.
const SWEEP_DELAY: Duration = Duration::from_secs(1);

/// Memory for all responses. Beyond it, the oldest ones are removed early.
const MAX_BYTES: usize = 32 << 20;

/// Memory of an entry apart from its response.
const ENTRY_BYTES: usize = 1024;

/// Maximum number of requests that continue after their connection has ended.
const MAX_RUNNING: usize = 8192;

/// The encoded head and the body of a reply.
pub(super) type Reply = (Bytes, Bytes);

/// The responses of a node, by the ids that the forwarding nodes have chosen. Clones share them.
#[derive(Clone, Default)]
pub(super) struct KeptResponses(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    replies: HashMap<Operation, watch::Receiver<Option<Reply>>>,
    /// Expiry, id and size of the finished replies, the oldest first.
    finished: VecDeque<(Instant, Operation, usize)>,
    bytes: usize,
    has_sweeper: bool,
}

/// The place for the reply to a running request. Dropping it without a reply frees the place.
pub(super) struct Slot {
    kept: KeptResponses,
    id: Operation,
    reply: watch::Sender<Option<Reply>>,
}

impl KeptResponses {
    /// Reserves the place for a reply. Returns `None` if too many requests are running, or if the id is in use.
    pub fn reserve(&self, id: Operation) -> Option<Slot> {
        let mut state = self.0.lock();
        let running = state.replies.len() - state.finished.len();
        if running >= MAX_RUNNING || state.replies.contains_key(&id) {
            return None;
        }
        let (reply, receiver) = watch::channel(None);
        state.replies.insert(id, receiver);
        Some(Slot { kept: self.clone(), id, reply })
    }

    /// Returns a reply, and waits for it while its request runs.
    pub async fn fetch(&self, id: Operation) -> Option<Reply> {
        let mut receiver = self.0.lock().replies.get(&id)?.clone();
        receiver.wait_for(Option::is_some).await.ok()?.clone()
    }

    /// Removes replies as they expire, until none is left.
    async fn sweep(self) {
        loop {
            let next = {
                let mut state = self.0.lock();
                state.remove_old();
                state.has_sweeper = !state.finished.is_empty();
                state.finished.front().map(|(expires, ..)| *expires)
            };
            let Some(next) = next else { return };
            sleep_until(next + SWEEP_DELAY).await;
        }
    }
}

impl State {
    fn remove_old(&mut self) {
        let now = Instant::now();
        while let Some(&(expires, id, bytes)) = self.finished.front()
            && (expires <= now || self.bytes > MAX_BYTES)
        {
            self.finished.pop_front();
            self.replies.remove(&id);
            self.bytes -= bytes;
        }
    }
}

impl Slot {
    /// Keeps the reply.
    pub fn fill(self, reply: Reply) {
        let bytes = ENTRY_BYTES + reply.0.len() + reply.1.len();
        self.reply.send_replace(Some(reply));
        let mut state = self.kept.0.lock();
        state.finished.push_back((Instant::now() + RETENTION, self.id, bytes));
        state.bytes += bytes;
        state.remove_old();
        let had_sweeper = std::mem::replace(&mut state.has_sweeper, true);
        drop(state);
        if !had_sweeper {
            task::named("kept responses").spawn(self.kept.clone().sweep()).detach();
        }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        if self.reply.borrow().is_none() {
            self.kept.0.lock().replies.remove(&self.id);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use tokio::time::sleep;

    use super::*;

    fn id(number: u64) -> Operation {
        Operation { node: 1, incarnation: 1, number }
    }

    fn reply(size: usize) -> Reply {
        (Bytes::new(), vec![7; size].into())
    }

    #[tokio::test(start_paused = true)]
    async fn a_fetch_waits_for_the_reply_and_finds_it_until_it_expires() {
        let kept = KeptResponses::default();
        let slot = kept.reserve(id(1)).expect("a place");
        let mut waiting = Box::pin(kept.fetch(id(1)));
        assert_eq!((&mut waiting).now_or_never(), None);
        slot.fill(reply(3));
        assert_eq!(waiting.await, Some(reply(3)));
        assert_eq!(kept.fetch(id(1)).await, Some(reply(3)));
        sleep(RETENTION + 2 * SWEEP_DELAY).await;
        assert_eq!(kept.fetch(id(1)).await, None);
    }

    #[tokio::test]
    async fn a_request_that_ends_without_a_reply_leaves_nothing() {
        let kept = KeptResponses::default();
        drop(kept.reserve(id(1)));
        assert_eq!(kept.fetch(id(1)).await, None);
        assert!(kept.0.lock().replies.is_empty());
    }

    #[tokio::test]
    async fn the_oldest_replies_make_room() {
        let kept = KeptResponses::default();
        for number in 0..4 {
            kept.reserve(id(number)).expect("a place").fill(reply(MAX_BYTES / 4));
        }
        assert!(kept.fetch(id(0)).await.is_none());
        assert!(kept.fetch(id(1)).await.is_some());
    }
}
