//! Invalidation of raft-engine's block cache. Each thread caches the last block it has read by its
//! position in the files, without identifying the engine. In a simulation one thread reads the
//! files of all nodes.

use std::path::Path;
use std::sync::Arc;

use protobuf::well_known_types::BytesValue;
use raft_engine::{Config, LogBatch};

use super::host;
use crate::files::Disk;
use crate::files::memory::MemoryDisk;
use crate::log::files::LogFiles;
use crate::log::frame::Frames;
use crate::log::writer::LogEngine;

/// Block length that no other block has.
const LENGTH: usize = 7_777;

thread_local! {
    static OTHER: Other = Other::new();
}

/// Log with one block.
struct Other {
    engine: LogEngine,
    _dir: tempfile::TempDir,
}

impl Other {
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let engine = open(dir.path());
        let mut frame = BytesValue::new();
        frame.set_value([1_u64.to_be_bytes().as_slice(), &[0; LENGTH]].concat());
        let mut batch = LogBatch::default();
        batch.add_entries::<Frames>(1, &[frame]).expect("a batch");
        engine.write(&mut batch, false).expect("a write");
        Self { engine, _dir: dir }
    }
}

fn open(dir: &Path) -> LogEngine {
    let disk: Arc<dyn Disk> = Arc::new(MemoryDisk::default());
    let config = Config { dir: dir.display().to_string(), ..Config::default() };
    LogEngine::open_with_file_system(config, Arc::new(LogFiles::new(disk))).expect("a log")
}

/// Replaces the cached block of this thread, if it runs a simulated machine.
pub fn forget() {
    if host::is_simulated() {
        OTHER.with(|other| {
            let read = other.engine.get_entry::<Frames>(1, 1).expect("a read");
            assert!(read.is_some());
        });
    }
}
