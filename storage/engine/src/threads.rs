//! Threads that run Raft.

use std::cell::Cell;
use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Barrier};
use std::time::{Duration, Instant};

use tokio::runtime::{Builder, Handle, Runtime};

/// Number of threads reserved for Raft, so that other work does not delay its timers.
const RAFT_THREADS: usize = 3;
/// Priority of Raft's threads, relative to the server (POSIX nice).
const URGENT: i32 = -5;
/// Priority of threads for blocking work, relative to the server: snapshots and the background
/// verification. This work takes long and is not urgent, unlike requests.
const NICE_INCREMENT: i32 = 10;
/// Only Linux has a nice value for each thread. Elsewhere a change would affect the whole process.
const HAS_THREAD_PRIORITIES: bool = cfg!(target_os = "linux");

/// Time for which background work may keep a core before it gives way.
const TURN: Duration = Duration::from_micros(100);
/// Wait for the core that shows that it is busy. Frequent yields would then starve the work, so its next turn is long.
const BUSY_WAIT: Duration = Duration::from_millis(5);

/// Runtime for the tasks of a node's shards. Dropping it stops the threads without waiting, which is
/// also possible in a cancelled task.
pub struct Threads {
    handle: Handle,
    /// `None` for a simulated node, which uses the runtime of the simulation.
    own: Option<Runtime>,
}

impl Threads {
    /// Starts Raft's threads. Delayed heartbeats would cost a leader its lease, so the workers get
    /// a higher priority where the system allows it. Threads for blocking work would inherit that
    /// priority, and get a lower one.
    pub fn start() -> io::Result<Self> {
        #[cfg(test)]
        if super::tests::simulation::host::is_simulated() {
            return Ok(Self { handle: Handle::current(), own: None });
        }
        let usual = rustix::process::getpriority_process(None)?;
        let started = AtomicUsize::new(0);
        let all = Arc::new(Barrier::new(RAFT_THREADS + 1));
        let ready = all.clone();
        let runtime = Builder::new_multi_thread()
            .worker_threads(RAFT_THREADS)
            .thread_name("raft")
            .on_thread_start(move || {
                // The workers are started first.
                if started.fetch_add(1, Ordering::Relaxed) < RAFT_THREADS {
                    raise_priority();
                    ready.wait();
                } else if HAS_THREAD_PRIORITIES {
                    let _ = rustix::process::setpriority_process(None, usual + NICE_INCREMENT);
                }
            })
            .enable_all()
            .build()?;
        all.wait();
        Ok(Self { handle: runtime.handle().clone(), own: Some(runtime) })
    }

    /// Returns the handle with which tasks are spawned.
    pub fn handle(&self) -> &Handle {
        &self.handle
    }

    /// Returns the runtime, unless the node is simulated.
    pub fn own(&self) -> Option<&Runtime> {
        self.own.as_ref()
    }

    /// Stops the threads, and waits for them up to a limit. Blocks.
    pub fn end(mut self, timeout: Duration) {
        if let Some(runtime) = self.own.take() {
            runtime.shutdown_timeout(timeout);
        }
    }
}

impl Drop for Threads {
    fn drop(&mut self) {
        if let Some(runtime) = self.own.take() {
            runtime.shutdown_background();
        }
    }
}

/// Raises the priority of the calling thread. Without the capability CAP_SYS_NICE it stays
/// unchanged.
pub fn raise_priority() {
    if HAS_THREAD_PRIORITIES {
        let _ = rustix::process::nice(URGENT);
    }
}

/// Lets waiting threads use the core, if this thread has had its turn. Background work calls it often, and without a lock.
///
/// Decision: a low priority is not enough. The scheduler lets a running thread finish its slice of some milliseconds,
/// while a request waits for that core.
pub fn give_way() {
    thread_local!(static END_OF_TURN: Cell<Instant> = Cell::new(Instant::now()));
    let start = Instant::now();
    if start >= END_OF_TURN.get() {
        std::thread::yield_now();
        let wait = start.elapsed();
        END_OF_TURN.set(Instant::now() + if wait < BUSY_WAIT { TURN } else { 4 * wait });
    }
}

/// Gives the calling thread the priority of the main thread, if the system allows it.
pub fn reset_priority() {
    if let Ok(usual) = rustix::process::getpriority_process(Some(rustix::process::getpid())) {
        let _ = rustix::process::setpriority_process(None, usual);
    }
}
