//! Log entries for an increment, from any replica that still has them.

use std::time::Duration;

use bytes::Bytes;
use janua_base::codec;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::task;
use janua_engine::backup::LogPage;
use janua_engine::backup::archive::Position;
use janua_state::cluster::nodes;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::backup::position_of;
use super::frame::Kind;
use crate::error::RequestError;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;

/// Time limit for the answer of a node.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Request for the first entries of a range of indexes.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct PageRequest {
    shard: ShardId,
    from: u64,
    last: u64,
}

/// Reader of the logs of all nodes.
pub(crate) struct PageReader<'a> {
    node: &'a LocalNode,
    /// Ids of the nodes. The one that has supplied the last page is the first.
    sources: Vec<u64>,
}

impl<'a> PageReader<'a> {
    /// Creates a reader that begins with this node.
    pub fn new(node: &'a LocalNode) -> Result<Self, RequestError> {
        let records = node.shards.of(TenantNumber::CLUSTER).follow()?;
        let own = node.shards.shards().node_id();
        let others = nodes(&records)?.into_iter().map(|other| other.id).filter(|id| *id != own);
        Ok(Self { node, sources: [own].into_iter().chain(others).collect() })
    }

    /// Returns the first entries of a range, and the position of the last of them. `None` if all connected nodes have
    /// deleted the entry `from`.
    pub async fn read(
        &mut self,
        shard: &ShardHandle,
        from: u64,
        last: u64,
    ) -> Result<Option<(Position, Bytes)>, RequestError> {
        let request = PageRequest { shard: shard.id(), from, last };
        let mut is_missing = true;
        for at in 0..self.sources.len() {
            match self.page_at(self.sources[at], request).await {
                Some(LogPage::Entries { last, content }) => {
                    self.sources.swap(0, at);
                    return Ok(Some((last, content)));
                }
                Some(LogPage::Missing) => {}
                Some(LogPage::Behind) | None => is_missing = false,
            }
        }
        // The only replica may be restarting.
        position_of(self.node, shard).await?;
        if is_missing {
            return Ok(None);
        }
        Err(RequestError::unavailable(format!("no node supplies the log of shard {}", shard.id())))
    }

    async fn page_at(&self, source: u64, request: PageRequest) -> Option<LogPage> {
        let node = self.node;
        let shards = self.node.shards.shards();
        if source == shards.node_id() {
            return local_page(node, request).await;
        }
        if !shards.link().is_some_and(|link| link.is_up(source)) {
            return Some(LogPage::Missing);
        }
        let deadline = Instant::now() + node.extend_limit(TIMEOUT);
        let reply = node.call_peer(source, Kind::LogPage, codec::encode(&request).ok()?, deadline);
        codec::decode(&reply.await.ok()?).ok()
    }
}

async fn local_page(node: &LocalNode, request: PageRequest) -> Option<LogPage> {
    let PageRequest { shard, from, last } = request;
    let shard = node.shards.shards().shard(node.shards.get(shard)?.id()).clone();
    task::named("backup").spawn_blocking(move || shard.log_page(from, last)).await.ok()?.ok()
}

/// Reads a page for another node.
pub(super) async fn answer(node: &LocalNode, question: &[u8]) -> Option<Vec<u8>> {
    codec::encode(&local_page(node, codec::decode(question).ok()?).await?).ok()
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("request", Format::of_value::<PageRequest>()),
            ("page", Format::of_value::<LogPage>()),
        ];
        golden::check("golden/log_pages.txt", &formats);
    }
}
