//! Backup parts from other nodes, for shards of which the node that takes the backup has no
//! replica.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::stream;
use janua_base::codec;
use janua_base::ids::ShardId;
use janua_base::task;
use janua_engine::backup::archive::Position;
use janua_engine::backup::{Archive, Part, PartChunk};
use serde::{Deserialize, Serialize};
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

use super::frame::Kind;
use super::{CallError, Chunk, Chunks, ReplyContent};
use crate::error::RequestError;
use crate::routing::Leader;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;

/// Timeout of the search for the leader of a shard.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Delay between attempts.
const PAUSE: Duration = Duration::from_millis(50);
/// Timeout of the next chunk.
const STALLED: Duration = Duration::from_secs(30);
/// Number of chunks that are buffered for the archive's writer.
const WAITING: usize = 4;

/// Type of a chunk.
const MORE: u8 = 0;
const END: u8 = 1;
const BROKEN: u8 = 2;

/// Position of the leader of a shard.
#[derive(Serialize, Deserialize)]
enum PartPosition {
    To(Position),
    NotLeader,
}

/// Reply to the request for a part. If it is `true`, the part follows.
type PartFollows = bool;

/// Returns a position of a shard that covers every acknowledged write.
pub(crate) async fn position_of(
    node: &LocalNode,
    shard: &ShardHandle,
) -> Result<Position, RequestError> {
    let question = codec::encode(&shard.id())?;
    let here = || shard.acknowledged_position();
    let there = |come: Bytes| match codec::decode(&come)? {
        PartPosition::To(position) => Ok(position),
        PartPosition::NotLeader => Err(shard.not_leader()),
    };
    node.query_leader(shard, (Kind::Position, question), here, there).await
}

/// Returns the part of a shard with every acknowledged write. It comes from this node's replica
/// if there is one, otherwise from the leader.
pub(crate) async fn part_of(
    node: &Arc<LocalNode>,
    shard: &ShardHandle,
) -> Result<Part, RequestError> {
    let position = position_of(node, shard).await?;
    if shard.known_leader().is_some()
        && let Ok(replica) = shard.replica_at(position).await
    {
        return Ok(Part::Local(replica));
    }
    let node = node.clone();
    let shard = shard.clone();
    let runtime = Handle::current();
    Ok(Part::Remote(Box::new(move || {
        let (sender, arriving) = mpsc::channel(WAITING);
        let fetch = task::named("backup").on(&runtime).spawn(async move {
            let sent = match begin_part(&node, &shard).await {
                Ok(chunks) => forward_part(chunks, &sender).await,
                Err(error) => Err(error.to_string()),
            };
            let last = sent.map_or_else(PartChunk::Failed, |()| PartChunk::End);
            // The writer of the archive may have stopped.
            drop(sender.send(last).await);
        });
        fetch.detach();
        arriving
    })))
}

/// Finds the leader of a shard and starts the transfer.
async fn begin_part(node: &Arc<LocalNode>, shard: &ShardHandle) -> Result<Chunks, RequestError> {
    let deadline = Instant::now() + TIMEOUT;
    let mut contacted = BTreeSet::new();
    let question = Bytes::from(codec::encode(&shard.id())?);
    loop {
        let leader = node.find_leader_before(deadline, shard, &mut contacted).await?;
        let (Leader::Remote { node: peer, .. }, Some(gateway)) = (leader, node.gateway.get())
        else {
            return Err(RequestError::unavailable("this node has become the leader of the shard"));
        };
        let within = deadline.saturating_duration_since(Instant::now());
        let reply = gateway.call(peer, Kind::BackUp, question.clone(), Bytes::new(), within);
        match reply.await {
            Ok(replied) => {
                if let Some(chunks) = replied.rest
                    && codec::decode::<PartFollows>(&replied.bytes)?
                {
                    return Ok(chunks);
                }
            }
            Err(CallError::Busy | CallError::Unreachable | CallError::Unknown) => {}
        }
        sleep(PAUSE).await;
    }
}

/// Forwards the chunks until the part is complete, or returns the error that ended the transfer.
async fn forward_part(mut chunks: Chunks, to: &mpsc::Sender<PartChunk>) -> Result<(), String> {
    loop {
        let chunk = timeout(STALLED, chunks.next()).await.map_err(|_| "the other node stalls")?;
        let mut chunk = chunk.ok_or("the other node aborted the transfer")?;
        match chunk.first() {
            Some(&MORE) => {
                let gone = |_| "the archive is no longer written";
                to.send(PartChunk::Bytes(chunk.split_off(1))).await.map_err(gone)?;
            }
            Some(&END) => return Ok(()),
            _ => return Err("the other node could not read its part".into()),
        }
    }
}

/// Returns the position of a shard that this node leads.
pub(super) async fn position(node: &Arc<LocalNode>, question: &[u8]) -> Option<Vec<u8>> {
    let shard: ShardId = codec::decode(question).ok()?;
    let come = match node.shards.get(shard)?.acknowledged_position().await {
        Ok(position) => PartPosition::To(position),
        Err(_) => PartPosition::NotLeader,
    };
    codec::encode(&come).ok()
}

/// Sends the part of a shard that this node leads.
pub(super) async fn part(node: &Arc<LocalNode>, question: &[u8]) -> Option<ReplyContent> {
    let shard = node.shards.get(codec::decode(question).ok()?)?;
    let replica = async { shard.replica_at(shard.acknowledged_position().await?).await };
    let replica: Result<_, RequestError> = replica.await;
    let begun: PartFollows = replica.is_ok();
    let head = Bytes::from(codec::encode(&begun).ok()?);
    Some(match replica {
        Ok(replica) => {
            ReplyContent::Chunks(head, Box::pin(stream::unfold(Some(replica.send()), next_chunk)))
        }
        Err(_) => ReplyContent::Whole(head, Bytes::new()),
    })
}

async fn next_chunk(part: Option<Archive>) -> Option<(Chunk, Option<Archive>)> {
    let mut part = part?;
    Some(match part.next().await {
        Some(Ok(bytes)) => ((MORE, bytes.into()), Some(part)),
        Some(Err(_)) => ((BROKEN, Bytes::new()), None),
        None => ((END, Bytes::new()), None),
    })
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("position", Format::of_value::<PartPosition>()),
            ("part_follows", Format::of_value::<PartFollows>()),
        ];
        golden::check("golden/backup.txt", &formats);
    }
}
