//! Durable limit of a shard's promises, which the log keeps beside its vote.

use std::io;
use std::time::Duration;

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::ShardId;

use super::Log;
use super::writer::Item;

const PROMISE: &[u8] = b"promise";

impl Log {
    /// Returns the stored limit, if there is one.
    pub fn promise_limit(&self, shard: ShardId) -> Result<Option<Duration>, StorageError> {
        let Some(bytes) = self.value(shard, PROMISE) else { return Ok(None) };
        Ok(Some(codec::decode(&bytes)?))
    }

    /// Stores a limit, and returns once it is durable.
    pub async fn save_promise_limit(&self, shard: ShardId, limit: Duration) -> io::Result<()> {
        let bytes = codec::encode(&limit).map_err(io::Error::other)?;
        self.write(shard, vec![Item::Put(PROMISE, bytes)]).await
    }
}
