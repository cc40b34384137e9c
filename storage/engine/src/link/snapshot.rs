//! Transfer of a snapshot to another replica. It has a connection of its own, so it delays no
//! heartbeat. The receiver installs the snapshot only after it has verified every byte.
//!
//! Decision: a transfer times out only if the other side is silent, and the receiver reports regularly that
//! it still works. With a total time limit, a large snapshot on a slow link or disk would fail on every
//! attempt.

use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::ShardId;
use openraft::alias::SnapshotOf;
use openraft::raft::SnapshotResponse;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{sleep, timeout};

use super::wire::{self, SnapshotHead};
use super::{Channel, Link, Peer, Stream, authority_of};
use crate::blocking;
use crate::raft::{SnapshotMeta, Types, Vote};
use crate::shard::Shard;
use crate::snapshot::{Received, SnapshotFile};

/// Number of bytes read and written at once.
const CHUNK: usize = 256 * 1024;
/// Time without a byte from the other node after which a transfer fails.
const SILENCE: Duration = Duration::from_secs(10);
/// Interval at which the receiver sends `None` instead of its result.
const KEEP_ALIVE: Duration = Duration::from_secs(1);

type TransferResult = Result<SnapshotResponse<Types>, String>;

/// Sends a snapshot, and returns the receiver's response after the installation.
pub async fn send(
    link: &Link,
    peer: &Peer,
    shard: ShardId,
    vote: Vote,
    meta: SnapshotMeta,
    snapshot: SnapshotFile,
) -> io::Result<SnapshotResponse<Types>> {
    let _peer_permit = peer.snapshot.acquire().await.map_err(io::Error::other)?;
    let _node_permit = link.snapshots.acquire().await.map_err(io::Error::other)?;
    let stream = link.connect(peer.node(), Channel::Snapshot).await?;
    let head = SnapshotHead { shard: shard.0, vote, meta, bytes: snapshot.bytes() };
    let authority = authority_of(&stream);
    tokio::select! {
        biased;
        revoked = link.revoked(peer.node(), authority) => Err(revoked),
        sent = send_by(stream, head, snapshot) => sent,
    }
}

async fn send_by(
    stream: Stream,
    head: SnapshotHead,
    snapshot: SnapshotFile,
) -> io::Result<SnapshotResponse<Types>> {
    let (from, to) = tokio::io::split(stream);
    tokio::select! {
        biased;
        result = read_result(from) => result?.map_err(io::Error::other),
        Err(error) = write_snapshot(to, head, snapshot) => Err(error),
    }
}

async fn write_snapshot(
    mut stream: impl AsyncWrite + Unpin,
    head: SnapshotHead,
    snapshot: SnapshotFile,
) -> io::Result<()> {
    let bytes = head.bytes;
    wire::write(&mut stream, &head).await?;
    let mut at = 0;
    while at < bytes {
        let source = snapshot.clone();
        let chunk = blocking::run(move || source.chunk(at, CHUNK)).await??;
        if chunk.is_empty() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        stream.write_all(&chunk).await?;
        at += chunk.len() as u64;
    }
    stream.flush().await
}

async fn read_result(mut from: impl AsyncRead + Unpin) -> io::Result<TransferResult> {
    loop {
        let message = wire::read(&mut from, wire::MAX_CONTROL_FRAME_BYTES);
        if let Some(result) = unless_silent(message).await? {
            return Ok(result);
        }
    }
}

/// Finishes the work of the receiver, and reports meanwhile that it continues.
async fn keep_alive<T>(to: &mut (impl AsyncWrite + Unpin), work: impl Future<Output = T>) -> T {
    let mut work = pin!(work);
    loop {
        tokio::select! {
            biased;
            done = &mut work => return done,
            () = sleep(KEEP_ALIVE) => {}
        }
        // A complete snapshot is also installed if its sender is gone.
        drop(unless_silent(wire::write(to, &None::<TransferResult>)).await);
    }
}

async fn read_chunk(from: &mut (impl AsyncRead + Unpin), length: usize) -> io::Result<Vec<u8>> {
    let mut chunk = vec![0; length];
    let mut filled = 0;
    while filled < length {
        match unless_silent(from.read(&mut chunk[filled..])).await? {
            0 => return Err(io::ErrorKind::UnexpectedEof.into()),
            count => filled += count,
        }
    }
    Ok(chunk)
}

async fn unless_silent<T>(work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(SILENCE, work).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}

/// Receives a snapshot and installs it.
pub async fn receive(link: &Arc<Link>, from: u64, mut stream: Stream) -> io::Result<()> {
    let head: SnapshotHead =
        unless_silent(wire::read(&mut stream, wire::MAX_CONTROL_FRAME_BYTES)).await?;
    let shard = link.shard(head.shard).ok_or(io::ErrorKind::NotFound)?;
    let received = shard.core.snapshots.receive(shard.id(), from)?;
    let (mut input, mut output) = tokio::io::split(stream);
    let taken = take(&shard, &mut input, &head, &received);
    let response: TransferResult = match keep_alive(&mut output, taken).await {
        Ok(response) => Ok(response),
        Err(problem) => {
            tracing::warn!(
                shard = head.shard,
                from,
                problem,
                "a received snapshot was not installed"
            );
            Err(problem)
        }
    };
    // An installed snapshot has another name by now.
    drop(received);
    wire::write(&mut output, &Some(response)).await
}

async fn take(
    shard: &Arc<Shard>,
    stream: &mut (impl AsyncRead + Unpin),
    head: &SnapshotHead,
    received: &Received,
) -> Result<SnapshotResponse<Types>, String> {
    let text = |error: io::Error| error.to_string();
    // The tree takes up to twice the size of its records. A compressed file is smaller than they are.
    let space = shard.core.store.space().clone();
    space.require_room(head.bytes.saturating_mul(3)).map_err(text)?;
    let mut at = 0;
    while at < head.bytes {
        let chunk =
            read_chunk(stream, CHUNK.min((head.bytes - at) as usize)).await.map_err(text)?;
        let file = received.snapshot.clone();
        let length = chunk.len() as u64;
        blocking::run(move || file.write_chunk(at, &chunk)).await.flatten().map_err(text)?;
        at += length;
        // The leader is alive, even if the snapshot delays its heartbeats.
        shard.liveness.record_message(shard.liveness.now());
    }
    let file = received.snapshot.clone();
    let id = shard.id();
    let classify = shard.core.logic.classifier();
    let checked = blocking::run(move || {
        file.sync()?;
        space.require_room(2 * file.verify_and_measure(id, classify)?)?;
        file.meta(id)
    });
    let meta = checked.await.map_err(|error| error.to_string())?.map_err(|f| f.to_string())?;
    if meta != head.meta {
        return Err("the snapshot is not the one that was announced".into());
    }
    shard.admit_snapshot(meta.last_log_id.map_or(0, |last| last.index + 1)).await.map_err(text)?;
    let running = shard.running().ok_or("the shard does not run")?;
    let snapshot = SnapshotOf::<Types, SnapshotFile> { meta, snapshot: received.snapshot.clone() };
    let installed = running.raft.install_full_snapshot(head.vote, snapshot).await;
    installed.map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_silence_ends_a_transfer() {
        let (mut sender, mut receiver) = tokio::io::duplex(64);
        let slow_link = async {
            for byte in 0..8 {
                sleep(SILENCE / 2).await;
                sender.write_u8(byte).await.expect("a write");
            }
        };
        tokio::join!(read_chunk(&mut receiver, 8), slow_link).0.expect("a chunk");
        tokio::select! {
            () = keep_alive(&mut receiver, sleep(SILENCE * 100)) => {}
            result = read_result(&mut sender) => panic!("{result:?}"),
        }
        read_result(&mut sender).await.expect_err("a silent receiver");
        read_chunk(&mut receiver, 8).await.expect_err("a silent sender");
    }

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("head", Format::of_value::<SnapshotHead>()),
            ("result", Format::of_value::<Option<TransferResult>>()),
        ];
        golden::check("golden/snapshot_transfer.txt", &formats);
    }
}
