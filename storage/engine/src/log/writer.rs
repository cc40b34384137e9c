//! Log thread, the only writer of the log. It writes all waiting requests as one batch with one
//! sync, and then notifies their senders.
//!
//! Invariant: a write is acknowledged only after the sync that covers it. An error or a panic is fatal for
//! the node, and fails every pending and later request. A retry is not safe: after a failed sync the kernel
//! may drop the data, and still report the next sync as successful.
//!
//! Invariant: every batch is synced before the next one is written. So a crash can tear at most the
//! last batch of the newest file. `tail` relies on it to distinguish a torn tail from damage.

use std::cell::Cell;
use std::io;
use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use janua_base::task::{self, panic_text};
use openraft::storage::IOFlushed;
use protobuf::well_known_types::BytesValue;
use raft_engine::internals::LogQueue;
use raft_engine::{Command, Engine, LogBatch};
use tokio::sync::{mpsc, oneshot};

use super::files::LogFiles;
use super::frame::Frames;
use super::progress::{PEER_WRITES, Progress, WRITES};
use super::recent::OnDisk;
use super::region;
use crate::fatal_state::FatalState;
use crate::raft::Types;
#[cfg(test)]
use crate::tests::simulation::host as simulated;
use janua_base::ids::ShardId;

use crate::threads::raise_priority;

/// Size after which a batch accepts no more requests.
const BATCH_BYTES: usize = 4 * 1024 * 1024;
/// Maximum number of waiting requests.
pub const QUEUE: usize = 4_096;

/// raft-engine on `LogFiles`.
pub type LogEngine = Engine<LogFiles>;

/// Change to the log of one shard.
pub enum Item {
    /// Entries to append, from the first new or overwritten index.
    Append(Vec<BytesValue>),
    /// Value to set for the shard.
    Put(&'static [u8], Vec<u8>),
    /// Value to remove.
    Delete(&'static [u8]),
    /// Index below which all entries are removed.
    Compact(u64),
}

/// Recipient of a write's result.
pub enum Waiting {
    /// Callback of openraft for an append.
    Flushed {
        /// Callback for success or failure.
        callback: IOFlushed<Types>,
        /// State of the append, to set after the sync.
        on_disk: OnDisk,
    },
    /// Task that waits for the result.
    Task(oneshot::Sender<io::Result<()>>),
}

/// Request to the log thread.
pub enum Request {
    /// Changes to one shard, written atomically.
    Write {
        /// raft-engine's id of the shard.
        region: u64,
        /// Changes, in order.
        items: Vec<Item>,
        /// Recipient of the result after the sync.
        waiting: Waiting,
    },
    /// Deletes the files that no shard needs, and passes on the regions that prevent further
    /// deletions.
    Free(Box<dyn FnOnce(Vec<u64>) + Send>),
    /// Starts a new file, and returns the number of the previous one.
    Rotate(oneshot::Sender<u64>),
    /// Deletes the files up to a number. Their needed content is copied.
    Discard(u64, oneshot::Sender<()>),
    /// Stores the log writes of the other nodes.
    StorePeerWrites,
    /// Stores the log writes of the other nodes, and stops the thread.
    Close,
}

/// State of the log thread.
pub struct Writer {
    /// Engine that stores the log.
    pub engine: Arc<LogEngine>,
    /// Files of the engine.
    pub files: Arc<LogFiles>,
    /// Fatal state of the node.
    pub fatal_state: Arc<FatalState>,
    /// Progress, for other threads.
    pub progress: Arc<Progress>,
    /// A value may have been deleted since the last call of `renew_copies`.
    pub has_deletions: Cell<bool>,
}

impl Writer {
    /// Starts the log thread.
    pub fn spawn(self) -> io::Result<(mpsc::Sender<Request>, Option<std::thread::JoinHandle<()>>)> {
        let (sender, receiver) = mpsc::channel(QUEUE);
        #[cfg(test)]
        if simulated::is_simulated() {
            task::named("log").spawn(self.run_simulated(receiver)).detach();
            return Ok((sender, None));
        }
        let thread = task::named("log").spawn_thread(move || {
            raise_priority();
            let fatal_state = self.fatal_state.clone();
            fatal_state.stop_on_panic(task::catch_blocking_panic("log", || self.run(receiver)));
        })?;
        Ok((sender, Some(thread)))
    }

    fn run(self, mut requests: mpsc::Receiver<Request>) {
        while let Some(first) = requests.blocking_recv() {
            if self.write(first, &mut requests).is_break() {
                return;
            }
        }
    }

    /// Runs as a task instead of a thread, with simulated sync durations.
    #[cfg(test)]
    async fn run_simulated(self, mut requests: mpsc::Receiver<Request>) {
        while let Some(first) = requests.recv().await {
            tokio::time::sleep(simulated::sync_pause()).await;
            if self.write(first, &mut requests).is_break() {
                return;
            }
        }
    }

    /// Writes one batch: this request and all that wait.
    fn write(&self, first: Request, requests: &mut mpsc::Receiver<Request>) -> ControlFlow<()> {
        let mut waiting = Vec::new();
        let mut next = Some(first);
        let mut batch = LogBatch::default();
        let mut control = None;
        while let Some(request) = next.take() {
            match request {
                Request::Write { region, items, waiting: recipient } => {
                    waiting.push(recipient);
                    if items.iter().any(|item| matches!(item, Item::Delete(_))) {
                        self.has_deletions.set(true);
                    }
                    if let Err(error) = fill(&mut batch, region, items) {
                        self.fatal_state.set(&format!("the log cannot be written: {error}"));
                    }
                    if batch.approximate_size() < BATCH_BYTES {
                        next = requests.try_recv().ok();
                    }
                }
                other => control = Some(other),
            }
        }
        let has_content = !waiting.is_empty();
        let written = self.guarded(|| {
            if has_content {
                let number = (self.progress.writes() + 1).to_be_bytes().to_vec();
                batch.put(region(ShardId(0)), WRITES.to_vec(), number)?;
            }
            if matches!(control, Some(Request::StorePeerWrites | Request::Close))
                && let Some(peers) = self.progress.changed_peer_writes()
            {
                batch.put(region(ShardId(0)), PEER_WRITES.to_vec(), peers)?;
            }
            self.progress.track(has_content, || self.engine.write(&mut batch, true)).map(|_| ())
        });
        // The engine reports success also after a failed sync, which `guarded` detects. The other
        // nodes would reject this one if it had counted a write that is lost.
        if has_content && written.is_ok() {
            self.progress.count_write();
        }
        metrics::histogram!("janua_log_batch_writes").record(waiting.len() as f64);
        for recipient in waiting {
            notify(recipient, &written);
        }
        match control {
            Some(Request::Free(report)) => self.free(report),
            Some(Request::Rotate(done)) => self.rotate(done),
            Some(Request::Discard(last, done)) => self.discard(last, done),
            Some(Request::Close) => return ControlFlow::Break(()),
            _ => {}
        }
        ControlFlow::Continue(())
    }

    fn free(&self, report: Box<dyn FnOnce(Vec<u64>) + Send>) {
        #[cfg(test)]
        crate::tests::simulation::blocks::forget();
        let mut held_up = Vec::new();
        let freed = self.guarded(|| {
            if self.has_deletions.get() {
                self.renew_copies();
            }
            held_up = match self.engine.purge_expired_files() {
                // The scrub replaces a damaged file, and a later call frees the others.
                Err(raft_engine::Error::Corruption(_)) => Vec::new(),
                purged => purged?,
            };
            Ok(())
        });
        if freed.is_ok() {
            report(held_up);
        }
    }

    fn rotate(&self, done: oneshot::Sender<u64>) {
        let (_, last) = self.engine.file_span(LogQueue::Append);
        let rotated = self.guarded(|| {
            // The first step only starts a file.
            self.engine.purge_manager().must_rewrite_append_queue(None, Some(1));
            Ok(())
        });
        if rotated.is_ok() {
            done.send(last).ok();
        }
    }

    fn discard(&self, last: u64, done: oneshot::Sender<()>) {
        let discarded = self.guarded(|| {
            self.renew_copies();
            self.engine.purge_manager().must_rewrite_append_queue(Some(last), None);
            Ok(())
        });
        if discarded.is_ok() {
            done.send(()).ok();
        }
    }

    /// Replaces the files to which raft-engine has copied the needed content of deleted files.
    ///
    /// Invariant: this runs before a log file that records the deletion of a key is removed. Otherwise the
    /// next start would find an older copy of the value without its deletion, and bring the key back.
    fn renew_copies(&self) {
        self.engine.purge_manager().must_rewrite_rewrite_queue();
        self.has_deletions.set(false);
    }

    /// Runs an operation of the engine, unless an earlier one failed. An error, a panic or a failed
    /// sync is fatal for the node.
    fn guarded(&self, work: impl FnOnce() -> raft_engine::Result<()>) -> Result<(), String> {
        if let Some(reason) = self.fatal_state.reason() {
            return Err(reason.into());
        }
        let done = catch_unwind(AssertUnwindSafe(work));
        let problem = match (done, self.files.failed_sync()) {
            (Ok(Ok(())), None) => return Ok(()),
            (_, Some(failed)) => failed.to_owned(),
            (Ok(Err(error)), None) => error.to_string(),
            (Err(panic), None) => panic_text(&*panic).to_owned(),
        };
        let reason = format!("the log cannot be written: {problem}");
        self.fatal_state.set(&reason);
        Err(reason)
    }
}

fn fill(batch: &mut LogBatch, region: u64, items: Vec<Item>) -> raft_engine::Result<()> {
    for item in items {
        match item {
            Item::Append(frames) => batch.add_entries::<Frames>(region, &frames)?,
            Item::Put(key, value) => batch.put(region, key.to_vec(), value)?,
            Item::Delete(key) => batch.delete(region, key.to_vec()),
            Item::Compact(index) => batch.add_command(region, Command::Compact { index }),
        }
    }
    Ok(())
}

fn notify(recipient: Waiting, written: &Result<(), String>) {
    let result = written.clone().map_err(io::Error::other);
    match recipient {
        Waiting::Flushed { callback, on_disk } => {
            if result.is_ok() {
                on_disk.set();
            }
            callback.io_completed(result);
        }
        // The caller may have disconnected; the write remains.
        Waiting::Task(sender) => drop(sender.send(result)),
    }
}
