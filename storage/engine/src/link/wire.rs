//! Messages between nodes: frames with a length (four bytes, big-endian) and a message.
//!
//! Invariant: a frame above the channel's limit ends the connection. An unknown message does not:
//! it may come from a newer version, and its sender gets an error.

use std::io;

use bytes::{Buf, BufMut, BytesMut};
use janua_base::codec;
use janua_base::timestamp::Timestamp;
use openraft::raft::{
    AppendEntriesRequest, StreamAppendResult, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

use super::condition::Condition;
use super::refusal::Refusal;
use crate::raft::{SnapshotMeta, Types, Vote};

/// Variant index of messages without an id, in both directions: pings and pongs.
const UNANSWERED: u32 = 1;
/// Maximum size of a Raft frame: the maximum number of entries, each as large as a request may be.
pub const MAX_FRAME_BYTES: usize = 128 * 1024 * 1024;
/// Maximum size of the first frame of a connection.
pub const MAX_HELLO_BYTES: usize = 32 * 1024;
/// Maximum size of a frame of the control channel, and of a snapshot's head.
pub const MAX_CONTROL_FRAME_BYTES: usize = 1024 * 1024;

/// First frame of each end, which identifies its sender.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Hello {
    /// Cluster id, if it is known already.
    pub cluster: Option<[u8; 16]>,
    /// Sender; 0 if it has no number yet.
    pub from: u64,
    /// Expected receiver; 0 for any.
    pub to: u64,
    /// Newest version of commands and records that the sender supports. To a node without a number
    /// it is the agreed version, which a joining node must support.
    pub data: u16,
    /// Name of the sender.
    pub name: String,
    /// Address at which others reach the sender.
    pub address: String,
    /// Random number of the sender's process; 0 for a client.
    pub run: u64,
    /// Number of log writes with which the sender's process has started, once its log is open.
    pub writes: Option<u64>,
    /// Other nodes, as the sender has recorded them.
    pub peers: Vec<KnownPeer>,
}

/// Node that the sender of a hello reports.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct KnownPeer {
    /// Number of the node.
    pub node: u64,
    /// Address of the node, if the sender reaches it.
    pub address: Option<String>,
    /// Process with the most log writes, according to the sender.
    pub run: u64,
    /// Number of these writes.
    pub writes: u64,
}

/// Answer to a hello.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Welcome {
    /// The connection is accepted.
    Yes(Hello),
    /// The connection is rejected, for this reason.
    No(Refusal),
}

/// Message from the end that connected, on the Raft channel. Append-only. New variants must begin
/// with an id, like a request, so that an older version can answer them with an error.
#[derive(Serialize, Deserialize)]
pub enum Outgoing {
    /// Request to a shard.
    Request {
        /// Id, which the answer repeats.
        id: u64,
        /// Number of the shard.
        shard: u16,
        /// Raft request.
        request: Request,
    },
    /// Ping, which the receiver answers with a pong.
    Ping {
        /// The sender is about to stop, or must not lead for another reason.
        leaving: bool,
        /// Shard and term of each shard that the sender leads.
        leads: Vec<(u16, u64)>,
        /// Number of the sender's durable log writes.
        writes: u64,
    },
}

/// Message from the end that accepted. Append-only, with the same rule for new variants.
#[derive(Serialize, Deserialize)]
pub enum Incoming {
    /// Answer to a request.
    Response {
        /// Id of the request.
        id: u64,
        /// Result of the request.
        answer: Result<Response, String>,
        /// Number of the sender's durable log writes, which include those of this answer.
        writes: u64,
    },
    /// Answer to a ping.
    Pong {
        /// System clock of the node that answers.
        time: Timestamp,
        /// Condition of that node.
        condition: Box<Condition>,
    },
    /// Message on a connection that has had no other for some time.
    KeepAlive,
}

/// Raft request. Append-only.
#[derive(Serialize, Deserialize)]
pub enum Request {
    /// Entries to append; a heartbeat has none.
    Append {
        /// Request of Raft.
        request: AppendEntriesRequest<Types>,
        /// Time for which a receiver that accepts the leader helps to elect no other one.
        promise_ms: u16,
    },
    /// Request for a vote.
    Vote(VoteRequest<Types>),
    /// Request for a pre-vote, which changes no state.
    PreVote(VoteRequest<Types>),
    /// Transfer of leadership to the receiver.
    Transfer(TransferLeaderRequest<Types>),
}

/// Raft response. Append-only.
#[derive(Serialize, Deserialize)]
pub enum Response {
    /// Response to entries.
    Append(StreamAppendResult<Types>),
    /// Response to a vote or a pre-vote.
    Vote(VoteResponse<Types>),
    /// Response to a transfer of leadership.
    Transfer(TransferLeaderResponse<Types>),
}

/// Head of a snapshot transfer; the snapshot's bytes follow without frames.
#[derive(Serialize, Deserialize)]
pub struct SnapshotHead {
    /// Number of the shard.
    pub shard: u16,
    /// Vote of the leader that sends the snapshot.
    pub vote: Vote,
    /// Raft metadata of the snapshot.
    pub meta: SnapshotMeta,
    /// Length of the snapshot in bytes.
    pub bytes: u64,
}

/// Decoded frame of the Raft channel.
pub enum Read<T> {
    /// Known message.
    Understood(T),
    /// Message of a newer version, with the id at its start if it has one.
    Unknown(Option<u64>),
}

impl<T: DeserializeOwned> Read<T> {
    fn of(frame: &[u8]) -> Self {
        match codec::decode(frame) {
            Ok(message) => Self::Understood(message),
            Err(_) => {
                let front: Option<(u32, u64)> = codec::decode_front(frame);
                Self::Unknown(front.filter(|(kind, _)| *kind != UNANSWERED).map(|(_, id)| id))
            }
        }
    }
}

/// Appends a message to a write buffer.
pub fn put<T: Serialize>(buffer: &mut BytesMut, message: &T) -> io::Result<()> {
    let content = codec::encode(message).map_err(io::Error::other)?;
    let length = u32::try_from(content.len()).map_err(io::Error::other)?;
    buffer.reserve(4 + content.len());
    buffer.put_u32(length);
    buffer.put_slice(&content);
    Ok(())
}

/// Writes one message.
pub async fn write<T: Serialize>(
    to: &mut (impl AsyncWrite + Unpin),
    message: &T,
) -> io::Result<()> {
    let mut buffer = BytesMut::new();
    put(&mut buffer, message)?;
    to.write_all(&buffer).await?;
    to.flush().await
}

/// Reads one message, and no bytes behind it, which may need another reader.
pub async fn read<T: DeserializeOwned>(
    from: &mut (impl AsyncRead + Unpin),
    largest: usize,
) -> io::Result<T> {
    let length = from.read_u32().await? as usize;
    if length > largest {
        return Err(too_long());
    }
    let mut content = vec![0; length];
    from.read_exact(&mut content).await?;
    codec::decode(&content).map_err(io::Error::other)
}

fn too_long() -> io::Error {
    io::Error::other("a frame that is too long")
}

/// Buffered reader of messages. A cancelled read loses no data.
pub struct Reader<R> {
    from: R,
    buffer: BytesMut,
    largest: usize,
}

impl<R: AsyncRead + Unpin> Reader<R> {
    /// Creates a reader that accepts messages up to this size.
    pub fn new(from: R, largest: usize) -> Self {
        Self { from, buffer: BytesMut::new(), largest }
    }

    /// Reads the next message; returns an error at the end of the stream.
    pub async fn next<T: DeserializeOwned>(&mut self) -> io::Result<Read<T>> {
        loop {
            if let Some(content) = self.buffered()? {
                return Ok(Read::of(&content));
            }
            if self.from.read_buf(&mut self.buffer).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    }

    fn buffered(&mut self) -> io::Result<Option<BytesMut>> {
        let Some(length) = self.buffer.first_chunk().map(|bytes| u32::from_be_bytes(*bytes)) else {
            return Ok(None);
        };
        let length = length as usize;
        if length > self.largest {
            return Err(too_long());
        }
        if self.buffer.len() < 4 + length {
            // Reserve space only as data arrives, not for the whole announced length.
            self.buffer.reserve((4 + length - self.buffer.len()).min(256 * 1024));
            return Ok(None);
        }
        self.buffer.advance(4);
        Ok(Some(self.buffer.split_to(length)))
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("hello", Format::of_value::<Hello>()),
            ("welcome", Format::of_value::<Welcome>()),
            ("outgoing", Format::of_value::<Outgoing>()),
            ("incoming", Format::of_value::<Incoming>()),
        ];
        golden::check("golden/link.txt", &formats);
    }
}
