//! The gateway's actor, the only actor of a node that receives messages from other nodes. It splits
//! batches, delivers replies to waiting callers and starts a task for each call. It never blocks.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use ractor::message::{BoxedDowncastErr, SerializedMessage};
use ractor::{Actor, ActorCell, ActorProcessingErr, ActorRef};
use ractor_cluster::node::NodeServerSessionInformation;

use super::Gateway;
use super::chunks::Chunks;
use super::distance::extend;
use super::frame::{self, Frame, Kind};
use super::inbound::Inbound;
use super::link::{CallError, CallReply, PeerLink};

/// Interval between heartbeats.
const BEAT: Duration = Duration::from_millis(500);

/// Time without a message after which a peer is reconnected.
const SILENCE: Duration = Duration::from_millis(1500);

/// Messages to the gateway's actor.
pub enum GatewayMessage {
    /// A batch of frames, the only message that other nodes send.
    Frames(Vec<u8>),
    /// A session with a peer is ready.
    Ready(NodeServerSessionInformation),
    /// A session has ended.
    Ended(NodeServerSessionInformation),
    /// Sends heartbeats and checks those of the peers.
    Beat,
}

impl ractor::Message for GatewayMessage {
    fn serializable() -> bool {
        true
    }

    fn serialize(self) -> Result<SerializedMessage, BoxedDowncastErr> {
        match self {
            Self::Frames(args) => {
                Ok(SerializedMessage::Cast { variant: String::new(), args, metadata: None })
            }
            _ => Err(BoxedDowncastErr),
        }
    }

    fn deserialize(message: SerializedMessage) -> Result<Self, BoxedDowncastErr> {
        match message {
            SerializedMessage::Cast { args, .. } => Ok(Self::Frames(args)),
            _ => Err(BoxedDowncastErr),
        }
    }
}

/// Returns a name for a node's gateway and its server that is unique in this process.
///
/// Decision: peers find the gateway by this name among the actors of their session. The process groups of ractor are
/// shared by all nodes in a process, which may belong to different clusters.
pub(super) fn unique_name(node: u64) -> String {
    static STARTED: AtomicU64 = AtomicU64::new(0);
    format!("janua-node-{node}-{}", STARTED.fetch_add(1, Ordering::Relaxed))
}

/// The actor itself.
pub(super) struct GatewayActor;

pub(super) struct State {
    gateway: Gateway,
    inbound: HashMap<u64, Inbound>,
}

impl Actor for GatewayActor {
    type Msg = GatewayMessage;
    type State = State;
    type Arguments = Gateway;

    async fn pre_start(
        &self,
        myself: ActorRef<GatewayMessage>,
        gateway: Gateway,
    ) -> Result<State, ActorProcessingErr> {
        myself.send_interval(BEAT, || GatewayMessage::Beat);
        Ok(State { gateway, inbound: HashMap::new() })
    }

    async fn handle(
        &self,
        _: ActorRef<GatewayMessage>,
        message: GatewayMessage,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            GatewayMessage::Frames(batch) => state.take(batch.into()),
            GatewayMessage::Ready(session) => state.gateway.opened(&session),
            GatewayMessage::Ended(session) => {
                if let Some(peer) = state.gateway.closed(&session)
                    && let Some(inbound) = state.inbound.get_mut(&peer)
                {
                    inbound.expect_new_link();
                }
            }
            GatewayMessage::Beat => state.gateway.check_links(),
        }
        Ok(())
    }
}

impl State {
    fn take(&mut self, mut batch: Bytes) {
        let Some((peer, number)) = frame::sender(&mut batch) else { return };
        let link = self.gateway.link(peer);
        if let Some(link) = &link {
            link.record_message();
        }
        let inbound = self.inbound.entry(peer).or_insert_with(|| Inbound::of(peer));
        if !inbound.accepts_link(number) {
            return;
        }
        while let Some(part) = frame::next(&mut batch) {
            let Some(part) = inbound.whole(part) else { continue };
            match (part.kind, &link) {
                (
                    Kind::Request
                    | Kind::Stream
                    | Kind::Hash
                    | Kind::Sign
                    | Kind::Write
                    | Kind::Read
                    | Kind::Position
                    | Kind::Tenants
                    | Kind::Load
                    | Kind::Copy
                    | Kind::LogPage
                    | Kind::BackUp
                    | Kind::Outbox
                    | Kind::Watch
                    | Kind::ReadIndex
                    | Kind::MailStatus
                    | Kind::Unknown,
                    _,
                ) => inbound.start_call(&self.gateway, part),
                (Kind::Cancel, _) => inbound.cancel_call(part.call),
                (Kind::Chunk, _) => inbound.forward_chunk(part),
                (Kind::ReplyGrant, _) => inbound.grants.add(part.call, part.within_ms),
                (Kind::Beat, _) | (_, None) => {}
                (Kind::Grant, Some(link)) => link.grants.add(part.call, part.within_ms),
                (Kind::ReplyChunk, Some(link)) => link.deliver_chunk(part.call, part.bytes),
                (Kind::ReplyStream, Some(link)) => {
                    let call = part.call;
                    let arriving = link.open_reply_body(part.call);
                    let rest = Chunks::of_reply(self.gateway.clone(), (peer, call), arriving);
                    let reply = CallReply { bytes: part.bytes, rest: Some(rest) };
                    link.deliver_reply(call, Ok(reply));
                }
                (Kind::Reply, Some(link)) => {
                    link.deliver_reply(part.call, Ok(CallReply { bytes: part.bytes, rest: None }));
                }
                (Kind::Busy, Some(link)) => link.deliver_reply(part.call, Err(CallError::Busy)),
                (Kind::Broken, Some(link)) => {
                    link.deliver_reply(part.call, Err(CallError::Unknown));
                }
            }
        }
    }
}

impl Gateway {
    /// Looks up the peer's gateway for a new session; its remote reference is valid for one session
    /// only. The link's certificate identifies the peer.
    fn opened(&self, session: &NodeServerSessionInformation) {
        let Ok(peer) = session.peer_addr.parse() else { return };
        // The server of the peer is called `NAME@HOST`.
        let server = session.peer_name.as_ref().and_then(|server| server.name.split('@').next());
        let is_gateway =
            |cell: &ActorCell| server.is_some() && cell.get_name().as_deref() == server;
        let Some(remote) = session.actor.get_children().into_iter().find(is_gateway) else {
            tracing::warn!(peer, "a node has no gateway");
            session.actor.stop(None);
            return;
        };
        let name = self.name_of(peer);
        let number = self.0.next_link.fetch_add(1, Ordering::Relaxed);
        let sender = (self.0.node, number);
        let link = PeerLink::open(sender, peer, &name, session.actor.clone(), remote.into());
        if let Some(old) = self.0.links.insert(peer, link) {
            old.end();
        }
        tracing::debug!(peer, name, "a connection to a node is established");
        self.0.changes.send_modify(|changes| *changes += 1);
    }

    /// Ends the link of a closed session and returns its peer, if the session had one.
    fn closed(&self, session: &NodeServerSessionInformation) -> Option<u64> {
        let peer = session.peer_addr.parse().ok()?;
        let of_session = |_: &u64, link: &Arc<PeerLink>| link.session() == session.actor.get_id();
        let closed = self.0.links.remove_if(&peer, of_session);
        if let Some((_, link)) = &closed {
            link.end();
            tracing::debug!(peer, "a connection to a node has ended");
        }
        self.0.changes.send_modify(|changes| *changes += 1);
        closed.map(|_| peer)
    }

    fn check_links(&self) {
        for link in &self.0.links {
            let round_trip = link.update_round_trip(self.0.others.round_trip(link.peer));
            if link.idle_time() > extend(SILENCE, round_trip) {
                tracing::warn!(peer = link.peer, "a node does not send anything");
                link.disconnect();
            }
            link.send(Frame::without_content(Kind::Beat, 0));
        }
    }
}
