//! Calls from one peer, and the tasks that process them.
//!
//! Invariant: the task of a cancelled call is aborted before the sender's next call starts.
//! Otherwise a first attempt could undo a later change that followed its retry. For the same
//! reason, the first message of a new link aborts all calls of the old one. A request that runs once continues in a
//! task of its own, and the log refuses its commands after a retry.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use janua_base::task::{self, Task};
use parking_lot::Mutex;
use tokio::sync::mpsc;

use super::Gateway;
use super::ReplyContent;
use super::chunks::{Chunks, Grants};
use super::frame::{Frame, Kind, Part, PartialMessages};
use super::link::MAX_CALLS;

/// Calls from one peer.
pub(super) struct Inbound {
    peer: u64,
    /// The number of the peer's current link.
    link: u64,
    /// True if that link has closed.
    ended: bool,
    unfinished: PartialMessages,
    /// Tasks by the numbers of their calls.
    calls: HashMap<u64, Task>,
    /// Numbers of the calls whose tasks have ended.
    finished: Arc<Mutex<Vec<u64>>>,
    /// Receivers of the chunks of request bodies.
    bodies: HashMap<u64, mpsc::UnboundedSender<Bytes>>,
    /// The peer's flow control for replies that are sent in chunks.
    pub grants: Arc<Grants>,
}

impl Inbound {
    pub fn of(peer: u64) -> Self {
        Self {
            peer,
            link: 0,
            ended: false,
            unfinished: PartialMessages::default(),
            calls: HashMap::new(),
            finished: Arc::default(),
            bodies: HashMap::new(),
            grants: Arc::default(),
        }
    }

    /// Marks the current link as closed: the next link is accepted even if its number is lower.
    pub fn expect_new_link(&mut self) {
        self.ended = true;
    }

    /// True if a message of the link with this number is accepted. The first message of a new link
    /// aborts all calls of the old one.
    pub fn accepts_link(&mut self, link: u64) -> bool {
        if link > self.link || (self.ended && link != self.link) {
            *self = Self { link, ..Self::of(self.peer) };
        }
        link == self.link
    }

    /// Adds a part and returns the message if it is complete.
    pub fn whole(&mut self, part: Part) -> Option<Part> {
        self.unfinished.join(part)
    }

    /// Forwards a chunk of a body to its reader. The number of chunks is limited to those that the
    /// reader requested.
    pub fn forward_chunk(&mut self, part: Part) {
        if let Some(body) = self.bodies.get(&part.call) {
            // A handler that has already replied no longer reads.
            let _ = body.send(part.bytes);
        }
    }

    /// Aborts a call whose reply is no longer needed.
    pub fn cancel_call(&mut self, call: u64) {
        self.bodies.remove(&call);
        self.calls.remove(&call);
    }

    /// Starts the task of a call, unless too many are running.
    pub fn start_call(&mut self, gateway: &Gateway, part: Part) {
        for call in self.finished.lock().drain(..) {
            self.calls.remove(&call);
            self.bodies.remove(&call);
        }
        let gateway = gateway.clone();
        let peer = self.peer;
        let call = part.call;
        let chunks = (part.kind == Kind::Stream).then(|| {
            let (sender, arriving) = mpsc::unbounded_channel();
            self.bodies.insert(call, sender);
            Chunks::of_request(gateway.clone(), (peer, call), arriving)
        });
        // Decision: replies in chunks do not count, because event streams last for hours and would block all other
        // calls. The peer's limit of connections bounds them.
        let unanswered = self.calls.len().saturating_sub(self.grants.calls());
        // Unknown and excess calls are rejected without any effect.
        let busy = part.kind == Kind::Unknown || unanswered >= MAX_CALLS;
        let grants = self.grants.clone();
        let active_calls = gateway.count_call();
        let work = async move {
            let _at_work = active_calls;
            if busy {
                gateway.reply(peer, Frame::without_content(Kind::Busy, call)).await;
                return;
            }
            match gateway.work(peer, part, chunks).await {
                Some(ReplyContent::Whole(head, body)) => {
                    let frame = Frame { head, body, ..Frame::without_content(Kind::Reply, call) };
                    gateway.reply(peer, frame).await;
                }
                Some(ReplyContent::Chunks(head, chunks)) => {
                    grants.send_reply(&gateway, (peer, call), head, chunks).await;
                }
                None => gateway.reply(peer, Frame::without_content(Kind::Broken, call)).await,
            }
        };
        let finished = self.finished.clone();
        let task =
            task::named("gateway call").spawn_reporting(work, move |_| finished.lock().push(call));
        self.calls.insert(call, task);
    }
}
