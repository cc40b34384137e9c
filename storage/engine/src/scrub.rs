//! Background verification of data that the start did not read: trees after a clean stop, and
//! snapshots that were not needed. It reads one at a time with pauses, so that requests are not
//! slowed down. So damage is found while the data to repair it still exists.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use janua_base::error::StorageError;

use super::raft::machine::Core;
use super::shard::Shard;
use super::tree_loading;

/// Pause after each step, which takes a fraction of it.
const PAUSE: Duration = Duration::from_millis(2);

/// Verifies all shards, unless the node is closed meanwhile. Blocks.
pub fn run(shards: &[Arc<Shard>], trees_too: bool) {
    for shard in shards {
        if trees_too {
            read_tree(&shard.core);
        }
        if !snapshot_is_sound(&shard.core) {
            shard.snapshot();
        }
    }
}

/// Verifies a tree. The tree itself records damage, and wakes the task that rebuilds it.
fn read_tree(core: &Core) {
    if let Ok(tree) = core.tree() {
        drop(tree.verify_online(|| pause(core)));
    }
}

/// Verifies a snapshot. Removes a damaged one and returns `false`: tree and log still have all its
/// data.
fn snapshot_is_sound(core: &Core) -> bool {
    // The snapshot must not be replaced during the verification.
    let _one_at_a_time = core.snapshotting.lock();
    let Ok(Some(snapshot)) = core.snapshots.current(core.shard) else { return true };
    match snapshot.verify(core.shard, || pause(core)) {
        // A read error may be temporary.
        Ok(()) | Err(StorageError::Io(_)) => true,
        Err(error) => tree_loading::discard(core, &error).is_err(),
    }
}

fn pause(core: &Core) -> ControlFlow<()> {
    std::thread::sleep(PAUSE);
    if core.closing.load(Ordering::SeqCst) {
        ControlFlow::Break(())
    } else {
        ControlFlow::Continue(())
    }
}
