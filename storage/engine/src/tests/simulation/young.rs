//! Simulation of a young cluster. Its first node has a few entries that are larger than the log's
//! memory. Joining nodes receive them at once, and apply them before they are on disk.

use std::time::Duration;

use tokio::time::sleep;

use super::clients::run_on;
use super::logic::filler;
use super::machine::RunningNodes;

/// Two of these entries exceed the memory that the log keeps.
const ENTRY_BYTES: usize = 600_000;
const ENTRIES: u64 = 4;
const PAUSE: Duration = Duration::from_millis(20);

/// Writes the first entries while the first node is alone.
pub async fn write_large_entries(running_nodes: RunningNodes) {
    let mut written = 0;
    while written < ENTRIES {
        let founder = running_nodes.lock().get(&1).cloned();
        if let Some(founder) = founder {
            let large = filler(founder.clock.now(), ENTRY_BYTES);
            let answer = run_on(founder, |shard| async move { shard.write(large).await }).await;
            written += u64::from(matches!(answer, Some(Ok(_))));
        }
        sleep(PAUSE).await;
    }
}
