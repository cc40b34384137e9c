//! Bodies in chunks. Long requests and replies are sent as their reader requests them, a few chunks
//! ahead. Neither node has to buffer the whole body.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use futures::stream::BoxStream;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::timeout;

use super::Gateway;
use super::frame::{Frame, Kind};
use super::link::{CallError, CallReply, PeerLink};

/// Number of chunks that are sent ahead.
const AHEAD: u32 = 8;

/// Timeout for a reader to request more of a reply.
const STALLED: Duration = Duration::from_secs(120);

/// A byte for the type of a chunk, and its content.
pub type Chunk = (u8, Bytes);

/// Source of the chunks of a body.
pub trait Source: Send {
    /// The next chunk.
    fn next(&mut self) -> impl Future<Output = Chunk> + Send;
}

/// A body that another node sends as it is read.
pub struct Chunks {
    gateway: Gateway,
    peer: u64,
    call: u64,
    grant: Kind,
    arriving: mpsc::UnboundedReceiver<Bytes>,
    begun: bool,
}

impl Chunks {
    /// Creates the body of a request from this peer.
    pub(super) fn of_request(
        gateway: Gateway,
        (peer, call): (u64, u64),
        arriving: mpsc::UnboundedReceiver<Bytes>,
    ) -> Self {
        Self { gateway, peer, call, grant: Kind::Grant, arriving, begun: false }
    }

    /// Creates the body of a reply from this peer.
    pub(super) fn of_reply(
        gateway: Gateway,
        (peer, call): (u64, u64),
        arriving: mpsc::UnboundedReceiver<Bytes>,
    ) -> Self {
        Self { gateway, peer, call, grant: Kind::ReplyGrant, arriving, begun: false }
    }

    /// The next chunk as it was sent, with the type in its first byte. Returns `None` if there are
    /// no more. A body that was never requested remains complete at the receiving node.
    pub async fn next(&mut self) -> Option<Bytes> {
        let granted = if self.begun { 1 } else { AHEAD };
        self.begun = true;
        let grant = Frame { within_ms: granted, ..Frame::without_content(self.grant, self.call) };
        self.gateway.link(self.peer)?.send(grant);
        self.arriving.recv().await
    }
}

impl Drop for Chunks {
    fn drop(&mut self) {
        if self.grant == Kind::ReplyGrant
            && let Some(link) = self.gateway.link(self.peer)
        {
            link.close_reply_body(self.call);
        }
    }
}

/// Number of chunks that each call may send.
#[derive(Default)]
pub(super) struct Grants(Mutex<HashMap<u64, Arc<Semaphore>>>);

impl Grants {
    /// Permits further chunks of a call.
    pub fn add(&self, call: u64, chunks: u32) {
        if let Some(granted) = self.0.lock().get(&call) {
            granted.add_permits(chunks as usize);
        }
    }

    /// The number of calls that are sending chunks.
    pub fn calls(&self) -> usize {
        self.0.lock().len()
    }

    fn begin(&self, call: u64) -> FlowControl<'_> {
        let granted = Arc::new(Semaphore::new(0));
        self.0.lock().insert(call, granted.clone());
        FlowControl(self, call, granted)
    }

    /// Sends the chunks of a reply after its head, as they are requested.
    pub async fn send_reply(
        &self,
        gateway: &Gateway,
        (peer, call): (u64, u64),
        head: Bytes,
        mut chunks: BoxStream<'static, Chunk>,
    ) {
        let granted = self.begin(call);
        gateway
            .reply(peer, Frame { head, ..Frame::without_content(Kind::ReplyStream, call) })
            .await;
        while let Ok(Ok(permit)) = timeout(STALLED, granted.2.acquire()).await {
            permit.forget();
            let Some(chunk) = chunks.next().await else { return };
            let Some(link) = gateway.link(peer) else { return };
            link.send(in_frame(Kind::ReplyChunk, call, chunk));
        }
    }
}

/// A call with flow control for its chunks. It is removed on drop.
struct FlowControl<'a>(&'a Grants, u64, Arc<Semaphore>);

impl Drop for FlowControl<'_> {
    fn drop(&mut self) {
        self.0.0.lock().remove(&self.1);
    }
}

fn in_frame(kind: Kind, call: u64, (first, rest): Chunk) -> Frame {
    Frame {
        head: Bytes::copy_from_slice(&[first]),
        body: rest,
        ..Frame::without_content(kind, call)
    }
}

impl PeerLink {
    /// Calls the peer and sends it the chunks that it requests.
    pub async fn call_in_chunks(
        &self,
        call: u64,
        head: Bytes,
        source: &mut impl Source,
        within: Duration,
    ) -> Result<CallReply, CallError> {
        let granted = self.grants.begin(call);
        let sending = async {
            while let Ok(permit) = granted.2.acquire().await {
                permit.forget();
                self.send(in_frame(Kind::Chunk, call, source.next().await));
            }
            std::future::pending().await
        };
        tokio::select! {
            answer = self.call((Kind::Stream, call), head, Bytes::new(), within) => answer,
            never = sending => never,
        }
    }
}
