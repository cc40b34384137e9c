//! Steps of closing a node: the shards, the state, the log, and the directory.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::time::sleep;

use super::blocking;
use super::shard::Shard;
use super::shards::Shards;

/// Time limit for closing on a disk that has failed or is full. sled waits for ever for a write that has failed.
///
/// The tests of this crate open the directory again in the same process, so a slow close must not leave it locked.
const FAILED_DISK_DEADLINE: Duration = Duration::from_secs(if cfg!(test) { 60 } else { 3 });

impl Shards {
    /// Stops serving, writes everything to disk, and unlocks the directory.
    pub async fn close(&self) {
        self.close_directory(true).await;
    }

    /// Closes the directory. `whole` must be `true` only if opening has completed all its checks.
    pub(super) async fn close_directory(&self, whole: bool) {
        self.space().allow_waiting(false);
        let has_failed = async {
            while self.fatal_state.reason().is_none()
                && self.space().has_room(0)
                && !self.iter().any(|shard| shard.is_hanging())
            {
                sleep(FAILED_DISK_DEADLINE).await;
            }
            sleep(FAILED_DISK_DEADLINE).await;
        };
        tokio::select! {
            biased;
            () = self.close_parts(whole) => {}
            () = has_failed => {
                tracing::warn!("storage does not close: the next start verifies the state");
                // sled also waits when it is dropped.
                std::mem::forget(self.shards.clone());
            }
        }
    }

    async fn close_parts(&self, whole: bool) {
        let Some(runtime) = self.runtime.lock().take() else { return };
        self.tasks.lock().clear();
        if let Some(link) = &self.link {
            link.close();
        }
        let is_verified =
            self.iter().all(|shard| shard.core.tree().map_or(true, |tree| tree.is_verified()));
        join_all(self.shards.iter().map(stop)).await;
        let store = self.store.clone();
        let log = self.log.clone();
        let directory = self.directory.lock().take();
        let closing = blocking::run(move || {
            runtime.end(Duration::from_secs(1));
            let state = store.close();
            let clean = log.close() && whole;
            match directory {
                Some(directory) if clean => state.and_then(|()| directory.mark_clean(is_verified)),
                _ => Ok(()),
            }
        });
        match closing.await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => {
                tracing::warn!(%error, "storage was not closed cleanly: the next start verifies the state")
            }
            Err(error) => tracing::error!(%error, "closing the storage failed"),
        }
    }
}

impl Drop for Shards {
    fn drop(&mut self) {
        self.space().allow_waiting(false);
        for shard in &self.shards {
            shard.begin_close();
        }
        self.runtime.lock().take();
    }
}

/// Stops a shard: it starts no election, stops Raft and closes the tree.
async fn stop(shard: &Arc<Shard>) {
    shard.begin_close();
    let running = shard.running.write().take();
    // After a fatal error the log rejects this, and nothing needs to be written.
    drop(shard.core.log.flush().await);
    if let Some(running) = running {
        drop(running.raft.shutdown().await);
        running.end();
    }
    let core = shard.core.clone();
    let closed = blocking::run(move || {
        // A running snapshot was cancelled.
        drop(core.snapshotting.lock());
        let Some(tree) = core.tree.write().take() else { return };
        // Data that sled did not receive is applied from the log again.
        if tree.has_room() {
            drop(tree.flush());
        }
        tree.retire("the shard is closed");
    });
    drop(closed.await);
}
