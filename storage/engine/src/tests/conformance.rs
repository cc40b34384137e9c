//! openraft's conformance suite for the log and the state machine.

use std::io;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use futures::{Stream, StreamExt};
use janua_base::ids::ShardId;
use openraft::alias::SnapshotOf;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::{EntryPayload, OptionalSend, StorageError};
use parking_lot::{Mutex, RwLock};

use super::*;
use crate::fatal_state::FatalState;
use crate::log::Log;
use crate::log::store::ShardLog;
use crate::raft::machine::{Core, Machine};
use crate::raft::{Entry, LogId, Membership, SnapshotMeta, Types};
use crate::read_index::ApplyProgress;
use crate::snapshot::{SnapshotFile, Snapshots};
use crate::tree::store::Store;

/// Creates a store for each test of the suite, in separate directories on one disk.
struct Builder {
    dir: tempfile::TempDir,
    disk: MemoryDisk,
    built: AtomicU64,
}

/// State machine that adds missing entries. The suite omits entries, which `Machine` rejects.
/// So blank entries fill the gaps.
struct Filled {
    core: Arc<Core>,
    machine: Machine,
}

impl Filled {
    /// Returns blank entries up to the one before `id`.
    fn blanks(&self, id: LogId) -> impl Iterator<Item = Entry> {
        let next = self.core.tree().expect("a tree").next_index();
        let blank = move |index| Entry {
            log_id: LogId::new(id.leader_id, index),
            payload: EntryPayload::Blank,
        };
        (next..id.index).map(blank)
    }

    async fn apply_one(&mut self, one: EntryResponder<Types>) -> Result<(), io::Error> {
        let blanks = self.blanks(one.0.log_id).map(|blank| Ok((blank, None)));
        let entries: Vec<_> = blanks.chain([Ok(one)]).collect();
        self.machine.apply(futures::stream::iter(entries)).await
    }
}

/// Snapshot builder that accepts a state behind the purged log. The suite creates that damage, and `Machine` refuses to.
struct AnyState(Arc<Core>);

impl RaftSnapshotBuilder<Types> for AnyState {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<Types, SnapshotFile>, io::Error> {
        let core = &self.0;
        let tree = self.0.tree().expect("a tree");
        let taken = core.snapshots.take(core.shard, &tree, None, &core.closing, || true);
        let (meta, snapshot) = taken.map_err(io::Error::other)?;
        Ok(SnapshotOf::<Types, SnapshotFile> { meta, snapshot })
    }
}

impl RaftStateMachine<Types> for Filled {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = AnyState;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, Membership), io::Error> {
        self.machine.applied_state().await
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<Types>, io::Error>> + Unpin + OptionalSend,
    {
        while let Some(entry) = entries.next().await {
            self.apply_one(entry?).await?;
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> AnyState {
        AnyState(self.core.clone())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotFile,
    ) -> Result<(), io::Error> {
        self.machine.install_snapshot(meta, snapshot).await
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> Result<Option<SnapshotOf<Types, SnapshotFile>>, io::Error> {
        self.machine.get_current_snapshot().await
    }
}

impl StoreBuilder<Types, ShardLog, Filled, ()> for Builder {
    async fn build(&self) -> Result<((), ShardLog, Filled), StorageError<Types>> {
        let number = self.built.fetch_add(1, Ordering::SeqCst);
        let dir = self.dir.path().join(number.to_string());
        let disk: Arc<dyn Disk> = Arc::new(self.disk.clone());
        let fatal_state = Arc::new(FatalState::default());
        let options = Options {
            log_file_bytes: 64 * 1024,
            log_purge_bytes: 128 * 1024,
            ..Options::new(&dir)
        };
        let log = Arc::new(Log::open(&options, false, &disk, &fatal_state).expect("a log"));
        let store = Store::open(&dir.join("state"), 1024 * 1024, 1).expect("a state");
        let core = Core {
            applying_since: Default::default(),
            supported: janua_base::version::NEWEST,
            node: 1,
            shard: ShardId(0),
            store: Arc::new(store),
            snapshots: Arc::new(Snapshots::open(&disk, &dir).expect("a directory")),
            log: ShardLog::open(&log, ShardId(0)).expect("a shard"),
            fatal_state,
            logic: Arc::new(Pairs),
            tree: RwLock::default(),
            progress: ApplyProgress::default(),
            observers: RwLock::default(),
            stopped: Mutex::default(),
            snapshotting: Mutex::default(),
            closing: AtomicBool::default(),
            snapshot_bytes: AtomicU64::default(),
        };
        core.exchange(core.fresh_tree().expect("a tree"));
        let core = Arc::new(core);
        let machine = Machine::new(core.clone(), None).expect("a tree");
        Ok(((), core.log.clone(), Filled { core, machine }))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn log_and_state_machine_conform() {
    let dir = tempfile::tempdir().expect("a directory");
    let builder = Builder { dir, disk: MemoryDisk::default(), built: AtomicU64::new(0) };
    Suite::test_all(builder).await.expect("conformance");
}
