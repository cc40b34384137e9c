//! Log: entries and votes of all shards of a node in one raft-engine. One thread writes it
//! (`writer`), any thread reads it. `store` implements openraft's storage traits.

pub mod files;
pub mod frame;
mod hold;
pub mod progress;
mod promise;
mod recent;
pub mod store;
pub mod tail;
pub mod writer;

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;
use std::thread::JoinHandle;

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::task::panic_text;
use parking_lot::{Mutex, RwLock};
use raft_engine::{Config, ReadableSize, RecoveryMode};
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::{mpsc, oneshot};

use self::files::LogFiles;
use self::frame::Frames;
use self::hold::Hold;
use self::progress::Progress;
use self::writer::{LogEngine, Request, Writer};
use super::Options;
use super::error::OpenError;
use super::fatal_state::FatalState;
use super::files::Disk;
use super::raft::Entry;

/// Log of a node.
pub struct Log {
    /// Engine for reads; `None` once closed. Reads hold the lock, so that closing waits for them.
    engine: RwLock<Option<Arc<LogEngine>>>,
    disk: Arc<dyn Disk>,
    files: Arc<LogFiles>,
    requests: mpsc::Sender<Request>,
    thread: Mutex<Option<JoinHandle<()>>>,
    fatal_state: Arc<FatalState>,
    progress: Arc<Progress>,
    /// Log writes of the other nodes, as stored when the log was opened.
    peer_writes: Option<Vec<u8>>,
    dir: PathBuf,
    on_hold_up: Arc<Mutex<Option<HoldUpCallback>>>,
    /// The hold with which each shard starts.
    first_hold: Hold,
}

type HoldUpCallback = Box<dyn Fn(ShardId) + Send + Sync>;

impl Log {
    /// Opens the log, and creates it if necessary. After a `clean` stop, a file that does not
    /// decode to its end is damaged, not torn.
    pub fn open(
        options: &Options,
        clean: bool,
        disk: &Arc<dyn Disk>,
        fatal_state: &Arc<FatalState>,
    ) -> Result<Self, OpenError> {
        let dir = options.data_dir.join("log");
        disk.create_dir(&dir).map_err(|error| OpenError::unusable(&dir, error))?;
        let mode = if clean {
            RecoveryMode::AbsoluteConsistency
        } else {
            RecoveryMode::TolerateTailCorruption
        };
        let config = Config {
            dir: dir.display().to_string(),
            recovery_mode: mode,
            recovery_threads: 2,
            // Encrypted and hashed values do not compress, and `tail` reads uncompressed batches.
            batch_compression_threshold: ReadableSize(0),
            target_file_size: ReadableSize(options.log_file_bytes),
            purge_threshold: ReadableSize(options.log_purge_bytes.max(options.log_file_bytes)),
            enable_log_recycle: false,
            prefill_for_recycle: false,
            ..Config::default()
        };
        let files = Arc::new(LogFiles::new(disk.clone()));
        let opened = catch_unwind(AssertUnwindSafe(|| {
            LogEngine::open_with_file_system(config, files.clone())
        }));
        let problem = match opened {
            Ok(Ok(engine)) => {
                let hold = Hold::new(options.holds_log, options.log_purge_bytes);
                return Self::start(engine, (disk.clone(), files), dir, hold, fatal_state);
            }
            Ok(Err(raft_engine::Error::Io(error))) if files.damaged().is_none() => {
                return Err(OpenError::unusable(dir, error));
            }
            Ok(Err(error)) => error.to_string(),
            Err(panic) => panic_text(&*panic).to_owned(),
        };
        let damaged = files.damaged().or_else(|| tail::first_damaged(&**disk, &dir));
        let file = damaged.unwrap_or(dir);
        Err(OpenError::LogDamaged { file, problem })
    }

    fn start(
        engine: LogEngine,
        (disk, files): (Arc<dyn Disk>, Arc<LogFiles>),
        dir: PathBuf,
        first_hold: Hold,
        fatal_state: &Arc<FatalState>,
    ) -> Result<Self, OpenError> {
        let engine = Arc::new(engine);
        let failed = |error| OpenError::DataDirectory { path: dir.clone(), problem: error };
        let writes = engine.get(region(ShardId(0)), progress::WRITES);
        let writes = writes.and_then(|bytes| Some(u64::from_be_bytes(bytes.try_into().ok()?)));
        let progress = Arc::new(Progress::new(writes.unwrap_or_default()));
        let peer_writes = engine.get(region(ShardId(0)), progress::PEER_WRITES);
        let writer = Writer {
            engine: engine.clone(),
            files: files.clone(),
            fatal_state: fatal_state.clone(),
            progress: progress.clone(),
            has_deletions: true.into(),
        };
        let (requests, thread) =
            writer.spawn().map_err(|error: io::Error| failed(error.to_string()))?;
        let engine = RwLock::new(Some(engine));
        let thread = Mutex::new(thread);
        Ok(Self {
            engine,
            disk,
            files,
            requests,
            thread,
            fatal_state: fatal_state.clone(),
            progress,
            peer_writes,
            dir,
            on_hold_up: Arc::default(),
            first_hold,
        })
    }

    /// Returns the file to name when an entry is damaged.
    pub fn damaged_file(&self) -> PathBuf {
        tail::first_damaged(&*self.disk, &self.dir).unwrap_or_else(|| self.dir.clone())
    }

    /// Returns the progress of the log thread.
    pub fn progress(&self) -> &Arc<Progress> {
        &self.progress
    }

    /// Returns the log writes of the other nodes, as stored when the log was opened.
    pub fn peer_writes(&self) -> Option<&[u8]> {
        self.peer_writes.as_deref()
    }

    /// Stores the log writes of the other nodes, if they have changed.
    pub fn store_peer_writes(&self) {
        // A full queue means that the disk is slow; the next call repeats it.
        drop(self.requests.try_send(Request::StorePeerWrites));
    }

    /// Returns the size of the log's files in bytes.
    pub fn bytes(&self) -> u64 {
        self.read_engine(|engine| engine.get_used_size() as u64).unwrap_or(0)
    }

    /// Sets a callback that is called with each shard whose old entries prevent the deletion of files.
    pub fn on_hold_up(&self, callback: impl Fn(ShardId) + Send + Sync + 'static) {
        *self.on_hold_up.lock() = Some(Box::new(callback));
    }

    /// Deletes files that no shard needs, after all earlier requests.
    fn free_files(&self) {
        let callback = self.on_hold_up.clone();
        let report = move |regions: Vec<u64>| {
            if let Some(callback) = &*callback.lock() {
                regions.into_iter().for_each(|region| callback(shard_of(region)));
            }
        };
        // A full queue means that appends wait; files can be deleted after the next snapshot.
        drop(self.requests.try_send(Request::Free(Box::new(report))));
    }

    /// Starts a new file after all earlier requests, and returns the number of the previous one.
    pub async fn rotate(&self) -> io::Result<u64> {
        let (sender, done) = oneshot::channel();
        self.send(Request::Rotate(sender)).await?;
        done.await.map_err(|_| self.failure())
    }

    /// Deletes the files up to a number durably. Writes wait while entries that are not purged are copied.
    pub async fn discard(&self, last_file: u64) -> io::Result<()> {
        let (sender, done) = oneshot::channel();
        self.send(Request::Discard(last_file, sender)).await?;
        done.await.map_err(|_| self.failure())?;
        let disk = self.disk.clone();
        let dir = self.dir.clone();
        crate::blocking::run(move || disk.sync_dir(&dir)).await?
    }

    /// Returns the number of entries of all shards. raft-engine keeps the place of each in memory.
    pub fn entry_count(&self) -> u64 {
        let count = |engine: &LogEngine| {
            let of =
                |region| (engine.last_index(region)? + 1).checked_sub(engine.first_index(region)?);
            engine.raft_groups().into_iter().filter_map(of).sum()
        };
        self.read_engine(count).unwrap_or(0)
    }

    /// Stops the log thread after its pending requests, and closes the files. Returns `false` if
    /// that failed. Blocks.
    pub fn close(&self) -> bool {
        while let Err(TrySendError::Full(_)) = self.requests.try_send(Request::Close) {
            std::thread::yield_now();
        }
        let ended = self.thread.lock().take().is_none_or(|thread| thread.join().is_ok());
        let engine = self.engine.write().take().and_then(Arc::into_inner);
        let closed = catch_unwind(AssertUnwindSafe(|| engine.map(drop).is_some()));
        let closed = closed.unwrap_or(false) && self.files.failed_sync().is_none();
        ended && closed && self.fatal_state.reason().is_none()
    }

    fn read_engine<T>(&self, read: impl FnOnce(&LogEngine) -> T) -> Option<T> {
        self.engine.read().as_deref().map(read)
    }

    /// Queues the write of a value, and returns `false` if the queue is full. A failed write stops the node.
    pub fn try_put(&self, shard: ShardId, key: &'static [u8], value: Vec<u8>) -> bool {
        let items = vec![writer::Item::Put(key, value)];
        let waiting = writer::Waiting::Task(oneshot::channel().0);
        self.requests.try_send(Request::Write { region: region(shard), items, waiting }).is_ok()
    }

    /// Returns a value that is stored beside the entries of a shard.
    pub fn value(&self, shard: ShardId, key: &[u8]) -> Option<Vec<u8>> {
        self.read_engine(|engine| engine.get(region(shard), key)).flatten()
    }

    fn first_index(&self, shard: ShardId) -> u64 {
        self.read_engine(|engine| engine.first_index(region(shard))).flatten().unwrap_or(0)
    }

    fn last_index(&self, shard: ShardId) -> Option<u64> {
        self.read_engine(|engine| engine.last_index(region(shard))).flatten()
    }

    /// Reads entries `from..until` of a shard from the files, which must contain them.
    fn read(&self, shard: ShardId, from: u64, until: u64) -> Result<Vec<Entry>, StorageError> {
        #[cfg(test)]
        super::tests::simulation::blocks::forget();
        let mut frames = Vec::with_capacity((until - from) as usize);
        let fetched = catch_unwind(AssertUnwindSafe(|| {
            self.read_engine(|engine| {
                engine.fetch_entries_to::<Frames>(region(shard), from, until, None, &mut frames)
            })
        }));
        let problem = match fetched {
            Ok(Some(Ok(_))) => None,
            Ok(Some(Err(error))) => Some(error.to_string()),
            Ok(None) => return Err(StorageError::Io("the log is closed".into())),
            Err(panic) => Some(panic_text(&*panic).to_owned()),
        };
        if let Some(problem) = problem {
            let what = format!("log entries {from} to {until} of shard {shard}: {problem}");
            return Err(StorageError::Damaged(what));
        }
        (from..).zip(&frames).map(|(index, frame)| frame::decode(shard, index, frame)).collect()
    }

    async fn send(&self, request: Request) -> io::Result<()> {
        if self.requests.send(request).await.is_err() {
            return Err(self.failure());
        }
        Ok(())
    }

    async fn write(&self, shard: ShardId, items: Vec<writer::Item>) -> io::Result<()> {
        let (sender, written) = oneshot::channel();
        let waiting = writer::Waiting::Task(sender);
        self.send(Request::Write { region: region(shard), items, waiting }).await?;
        written.await.unwrap_or_else(|_| Err(self.failure()))
    }

    fn failure(&self) -> io::Error {
        io::Error::other(self.fatal_state.reason().unwrap_or("the log is closed").to_owned())
    }
}

impl Drop for Log {
    fn drop(&mut self) {
        self.close();
    }
}

/// Returns raft-engine's id of a shard; 0 is reserved.
fn region(shard: ShardId) -> u64 {
    u64::from(shard.0) + 1
}

/// Returns the shard of a region.
fn shard_of(region: u64) -> ShardId {
    ShardId(region.saturating_sub(1) as u16)
}
