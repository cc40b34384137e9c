//! Frames: the messages between two gateways, several in one ractor message. Long messages are sent
//! in parts, so that they do not delay others.

use bytes::{Buf, BufMut, Bytes, BytesMut};

/// Maximum length of a part.
const PART: usize = 64 * 1024;

/// Maximum length of a message that consists of several parts.
pub(super) const MAX_MESSAGE_BYTES: usize = 64 * 1024 * 1024;

/// Length at which a batch is sent.
pub(super) const BATCH: usize = 256 * 1024;

/// Type of a frame. Append-only, in two ranges.
///
/// Frames below `ASIDES` require a reply: a node of an older version rejects unknown types with
/// `Busy`. It ignores unknown types from `ASIDES` on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Kind {
    /// A client's request.
    Request = 0,
    /// Hashes or verifies a password.
    Hash = 1,
    /// Proposes a command.
    Write = 2,
    /// The reply to a call.
    Reply = 3,
    /// Too many calls are pending; the call had no effect.
    Busy = 4,
    /// The outcome of the call is unknown.
    Broken = 5,
    /// A heartbeat.
    Beat = 6,
    /// Cancels this call: its caller no longer waits for the reply.
    Cancel = 7,
    /// A request whose body follows in chunks.
    Stream = 8,
    /// A chunk of the body of this call.
    Chunk = 9,
    /// Permits this number of further chunks of the body.
    Grant = 10,
    /// Reads the record with this key.
    Read = 11,
    /// The reply to a request; the rest of it follows in chunks.
    ReplyStream = 12,
    /// A chunk of the answer to this call.
    ReplyChunk = 13,
    /// Permits this number of further chunks of the reply.
    ReplyGrant = 14,
    /// Requests the position of a shard that the receiver leads.
    Position = 15,
    /// Requests this shard's part of a backup.
    BackUp = 16,
    /// Requests the list of mails in a shard that the receiver leads.
    Outbox = 17,
    /// Waits for the end of a session in a shard that the receiver leads.
    Watch = 18,
    /// Requests the commit position for a batch of reads at a replica.
    ReadIndex = 19,
    /// Requests the state of the receiver's mail delivery.
    MailStatus = 20,
    /// Signs a token.
    Sign = 21,
    /// Requests the list of tenants in a shard that the receiver leads.
    Tenants = 22,
    /// Requests the load of the tenants on the receiver.
    Load = 23,
    /// Requests the state of a tenant's copy in a replica of the receiver.
    Copy = 24,
    /// Requests log entries for an increment.
    LogPage = 25,
    /// A call type of a newer version. It is never sent.
    Unknown = 127,
}

/// First type that requires no reply.
const ASIDES: u8 = 128;

impl Kind {
    const ALL: [Self; 26] = [
        Self::Request,
        Self::Hash,
        Self::Write,
        Self::Reply,
        Self::Busy,
        Self::Broken,
        Self::Beat,
        Self::Cancel,
        Self::Stream,
        Self::Chunk,
        Self::Grant,
        Self::Read,
        Self::ReplyStream,
        Self::ReplyChunk,
        Self::ReplyGrant,
        Self::Position,
        Self::BackUp,
        Self::Outbox,
        Self::Watch,
        Self::ReadIndex,
        Self::MailStatus,
        Self::Sign,
        Self::Tenants,
        Self::Load,
        Self::Copy,
        Self::LogPage,
    ];
}

/// An outgoing message.
#[derive(Debug)]
pub(super) struct Frame {
    pub kind: Kind,
    /// Number of the call.
    pub call: u64,
    /// Time for which the sender waits for a reply, in milliseconds, or the number of permitted
    /// chunks.
    pub within_ms: u32,
    /// The content, in two buffers to avoid a copy.
    pub head: Bytes,
    pub body: Bytes,
}

impl Frame {
    /// Creates a frame without content.
    pub fn without_content(kind: Kind, call: u64) -> Self {
        Self { kind, call, within_ms: 0, head: Bytes::new(), body: Bytes::new() }
    }

    pub fn len(&self) -> usize {
        self.head.len() + self.body.len()
    }

    /// Appends the frame to a batch. A batch that reaches the maximum length is passed to `full`
    /// and replaced by an empty one.
    pub fn append(mut self, batch: &mut Vec<u8>, mut full: impl FnMut(&mut Vec<u8>)) {
        loop {
            let length = self.len().min(PART);
            let more = self.len() > length;
            batch.put_u8(self.kind as u8);
            batch.put_u8(u8::from(more));
            batch.put_u64(self.call);
            batch.put_u32(self.within_ms);
            batch.put_u32(length as u32);
            let of_head = length.min(self.head.len());
            batch.extend_from_slice(&self.head.split_to(of_head));
            batch.extend_from_slice(&self.body.split_to(length - of_head));
            if batch.len() >= BATCH {
                full(batch);
            }
            if !more {
                return;
            }
        }
    }
}

/// One received part of a message.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Part {
    pub kind: Kind,
    pub more: bool,
    pub call: u64,
    pub within_ms: u32,
    pub bytes: Bytes,
}

/// Starts a batch with the sender's id and the number of the link. Later links between two nodes
/// have greater numbers.
pub(super) fn begin(node: u64, link: u64) -> Vec<u8> {
    let mut batch = Vec::with_capacity(2048);
    batch.put_u64(node);
    batch.put_u64(link);
    batch
}

/// Reads the sender of a batch and the number of its link.
pub(super) fn sender(batch: &mut Bytes) -> Option<(u64, u64)> {
    Some((batch.try_get_u64().ok()?, batch.try_get_u64().ok()?))
}

/// Reads the next part of a batch. Returns `None` at the end or if the data is invalid.
pub(super) fn next(batch: &mut Bytes) -> Option<Part> {
    loop {
        if batch.remaining() < 18 {
            return None;
        }
        let number = batch.get_u8();
        let more = batch.get_u8() != 0;
        let call = batch.get_u64();
        let within_ms = batch.get_u32();
        let length = batch.get_u32() as usize;
        if batch.remaining() < length {
            return None;
        }
        let bytes = batch.split_to(length);
        let known = Kind::ALL.get(usize::from(number)).copied();
        let question = (number < ASIDES).then_some(Kind::Unknown);
        if let Some(kind) = known.or(question) {
            return Some(Part { kind, more, call, within_ms, bytes });
        }
    }
}

/// Incomplete messages of one peer.
#[derive(Default)]
pub(super) struct PartialMessages(std::collections::HashMap<(u8, u64), BytesMut>);

impl PartialMessages {
    /// Adds a part and returns the message if it is complete. A message that exceeds the maximum
    /// length is dropped; its sender times out.
    pub fn join(&mut self, mut part: Part) -> Option<Part> {
        let key = (part.kind as u8, part.call);
        if !part.more && self.0.is_empty() {
            return Some(part);
        }
        let known = self.0.get(&key).map_or(0, BytesMut::len);
        if known + part.bytes.len() > MAX_MESSAGE_BYTES {
            tracing::warn!(kind = ?part.kind, "a message between nodes is too long");
            self.0.remove(&key);
            return None;
        }
        if part.more {
            self.0.entry(key).or_default().extend_from_slice(&part.bytes);
            return None;
        }
        if let Some(mut all) = self.0.remove(&key) {
            all.extend_from_slice(&part.bytes);
            part.bytes = all.freeze();
        }
        Some(part)
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    fn frame(call: u64, head: &[u8], body: Vec<u8>) -> Frame {
        let head = Bytes::copy_from_slice(head);
        Frame { kind: Kind::Request, call, within_ms: 7, head, body: body.into() }
    }

    fn received(batches: Vec<Vec<u8>>) -> Vec<Part> {
        let mut unfinished = PartialMessages::default();
        let mut whole = Vec::new();
        for batch in batches {
            let mut batch = Bytes::from(batch);
            while let Some(part) = next(&mut batch) {
                whole.extend(unfinished.join(part));
            }
        }
        whole
    }

    #[test]
    fn short_messages_share_a_batch_and_long_ones_are_split() {
        let mut batches = Vec::new();
        let mut batch = Vec::new();
        let long = vec![9; 700_000];
        for frame in [frame(1, b"head", b"body".to_vec()), frame(2, b"long", long.clone())] {
            frame.append(&mut batch, |batch| batches.push(std::mem::take(batch)));
        }
        frame(3, b"", Vec::new()).append(&mut batch, |_| panic!("too early"));
        batches.push(batch);
        assert!(batches.len() > 2 && batches.iter().all(|batch| batch.len() < BATCH + PART + 99));
        let whole = received(batches);
        let contents: Vec<_> = whole.iter().map(|part| (part.call, part.bytes.clone())).collect();
        let long = [b"long".as_slice(), &long].concat();
        assert_eq!(contents, [(1, Bytes::from("headbody")), (2, long.into()), (3, Bytes::new())]);
        assert!(whole.iter().all(|part| part.within_ms == 7));
    }

    #[test]
    fn unknown_frames_do_not_hide_the_following_ones() {
        let mut batch = Vec::new();
        for number in [0, 99, 200, 0] {
            let start = batch.len();
            frame(u64::from(number), b"", Vec::new()).append(&mut batch, |_| panic!("too early"));
            batch[start] = number;
        }
        let kinds: Vec<_> = received(vec![batch]).iter().map(|part| part.kind).collect();
        assert_eq!(kinds, [Kind::Request, Kind::Unknown, Kind::Request]);
    }

    #[test]
    fn a_malformed_batch_is_ignored() {
        for noise in [vec![], vec![1; 17], vec![250; 40], [vec![0; 14], vec![255; 9]].concat()] {
            assert!(received(vec![noise]).is_empty());
        }
    }

    #[test]
    fn frames_are_written_alike() {
        /// The content names the kind, so two kinds cannot swap their numbers.
        fn batch(kind: Kind) -> Vec<u8> {
            let mut batch = begin(1, 2);
            let sample = Frame { kind, ..frame(3, b"kind ", format!("{kind:?}").into_bytes()) };
            sample.append(&mut batch, |_| panic!("too early"));
            batch
        }
        let formats = [("batch", Format::of_samples(|| Kind::ALL.map(batch).into()))];
        golden::check("golden/frames.txt", &formats);
    }
}
