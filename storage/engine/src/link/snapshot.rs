//! Transfer of a snapshot to another replica. It has a connection of its own, so it delays no
//! heartbeat. The receiver installs the snapshot only after it has verified every byte.

use std::io;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::ShardId;
use openraft::alias::SnapshotOf;
use openraft::raft::SnapshotResponse;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

use super::wire::{self, SnapshotHead};
use super::{Channel, Link, Peer, Stream, authority_of};
use crate::blocking;
use crate::raft::{SnapshotMeta, Types, Vote};
use crate::shard::Shard;
use crate::snapshot::{Received, SnapshotFile};

/// Number of bytes read and written at once.
const CHUNK: usize = 256 * 1024;
/// Time limit for one chunk.
const CHUNK_DEADLINE: Duration = Duration::from_secs(10);
/// Time limit for the receiver to install the snapshot.
const INSTALL_DEADLINE: Duration = Duration::from_secs(600);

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
    mut stream: Stream,
    head: SnapshotHead,
    snapshot: SnapshotFile,
) -> io::Result<SnapshotResponse<Types>> {
    let bytes = head.bytes;
    wire::write(&mut stream, &head).await?;
    let mut at = 0;
    while at < bytes {
        let source = snapshot.clone();
        let chunk = blocking::run(move || source.chunk(at, CHUNK)).await??;
        if chunk.is_empty() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        within(CHUNK_DEADLINE, stream.write_all(&chunk)).await?;
        at += chunk.len() as u64;
    }
    within(CHUNK_DEADLINE, stream.flush()).await?;
    let response: TransferResult =
        within(INSTALL_DEADLINE, wire::read(&mut stream, wire::MAX_CONTROL_FRAME_BYTES)).await?;
    response.map_err(io::Error::other)
}

async fn within<T>(deadline: Duration, work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(deadline, work).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}

/// Receives a snapshot and installs it.
pub async fn receive(link: &Arc<Link>, from: u64, mut stream: Stream) -> io::Result<()> {
    let head: SnapshotHead =
        within(CHUNK_DEADLINE, wire::read(&mut stream, wire::MAX_CONTROL_FRAME_BYTES)).await?;
    let shard = link.shard(head.shard).ok_or(io::ErrorKind::NotFound)?;
    let received = shard.core.snapshots.receive(shard.id(), from)?;
    let response: TransferResult = match take(&shard, &mut stream, &head, &received).await {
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
    wire::write(&mut stream, &response).await
}

async fn take(
    shard: &Arc<Shard>,
    stream: &mut Stream,
    head: &SnapshotHead,
    received: &Received,
) -> Result<SnapshotResponse<Types>, String> {
    let text = |error: io::Error| error.to_string();
    let mut at = 0;
    while at < head.bytes {
        let mut chunk = vec![0; CHUNK.min((head.bytes - at) as usize)];
        within(CHUNK_DEADLINE, stream.read_exact(&mut chunk)).await.map_err(text)?;
        let (file, length) = (received.snapshot.clone(), chunk.len() as u64);
        blocking::run(move || file.write_chunk(at, &chunk)).await.flatten().map_err(text)?;
        at += length;
        // The leader is alive, even if the snapshot delays its heartbeats.
        shard.liveness.record_message(shard.liveness.now());
    }
    let (file, id) = (received.snapshot.clone(), shard.id());
    let checked = blocking::run(move || {
        file.sync()?;
        file.verify(id, || ControlFlow::Continue(()))?;
        file.meta(id)
    });
    let meta = checked.await.map_err(|error| error.to_string())?.map_err(|f| f.to_string())?;
    if meta != head.meta {
        return Err("the snapshot is not the one that was announced".into());
    }
    let running = shard.running().ok_or("the shard does not run")?;
    let snapshot = SnapshotOf::<Types, SnapshotFile> { meta, snapshot: received.snapshot.clone() };
    let installed = running.raft.install_full_snapshot(head.vote, snapshot).await;
    installed.map_err(|error| error.to_string())
}
