//! Threads with a low priority, for jobs that occupy a core. Each job holds a slot of a pool, which limits their number.

use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, ThreadId};
use std::time::Duration;

use janua_base::dependencies;
use janua_base::task;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::{PoolError, Slot};

/// Time after which an idle thread ends, and releases its state.
const IDLE: Duration = Duration::from_secs(2);

/// Reduced priority of the threads (POSIX nice), which leaves the cores to the rest of the server.
const NICE: i32 = 10;

/// Priority of preferred threads. Linux gives one of them as much of a core as five other threads.
const PREFERRED_NICE: i32 = 3;

type Work<S> = Box<dyn FnOnce(&mut S) + Send>;

/// Threads that start on demand. Each keeps a state `S` between its jobs.
pub struct Threads<S = ()> {
    name: &'static str,
    nice: i32,
    /// The thread that has worked last is used first, so that surplus threads end.
    idle: Mutex<Vec<(ThreadId, Sender<Job<S>>)>>,
}

struct Job<S> {
    work: Work<S>,
    slot: Slot,
}

impl<S: Default + 'static> Threads<S> {
    /// Creates the set, without a thread.
    pub fn new(name: &'static str) -> Arc<Self> {
        Arc::new(Self { name, nice: NICE, idle: Mutex::default() })
    }

    /// Creates a set whose threads run before those of other sets, and still after the rest of the server.
    pub fn preferred(name: &'static str) -> Arc<Self> {
        Arc::new(Self { name, nice: PREFERRED_NICE, idle: Mutex::default() })
    }

    /// Runs `work` on a thread. The slot is held until the work ends, also if its client is gone.
    pub async fn run<T: Send + 'static>(
        self: &Arc<Self>,
        slot: Slot,
        work: impl FnOnce(&mut S) -> T + Send + 'static,
    ) -> Result<T, PoolError> {
        // The reads of another thread are not recorded.
        dependencies::forbid_reuse();
        let (sender, result) = oneshot::channel();
        let work: Work<S> = Box::new(move |state| drop(sender.send(work(state))));
        let failed = || PoolError::Thread(format!("a {} thread failed", self.name));
        self.free_thread()?.send(Job { work, slot }).map_err(|_| failed())?;
        result.await.map_err(|_| failed())
    }

    fn free_thread(self: &Arc<Self>) -> Result<Sender<Job<S>>, PoolError> {
        if let Some((_, thread)) = self.idle.lock().pop() {
            return Ok(thread);
        }
        let (sender, jobs) = mpsc::channel();
        let threads = self.clone();
        let own = sender.clone();
        let started = task::named(self.name).spawn_thread(move || threads.work(&own, &jobs));
        started.map_err(|error| PoolError::Thread(error.to_string()))?;
        Ok(sender)
    }

    fn work(&self, own: &Sender<Job<S>>, jobs: &Receiver<Job<S>>) {
        // Only Linux has a nice value for each thread. If the call is not permitted, the priority stays normal.
        if cfg!(target_os = "linux") {
            let _ = rustix::process::nice(self.nice);
        }
        let id = thread::current().id();
        let mut state = S::default();
        loop {
            match jobs.recv_timeout(IDLE) {
                Ok(Job { work, slot }) => {
                    if task::catch_blocking_panic(self.name, || work(&mut state)).is_err() {
                        state = S::default();
                    }
                    // In this order, the job that receives the slot finds this thread.
                    self.idle.lock().push((id, own.clone()));
                    drop(slot);
                }
                Err(_) if self.retire(id) => return,
                Err(_) => {}
            }
        }
    }

    /// Removes a thread from the idle ones. Returns false if it is about to receive a job.
    fn retire(&self, id: ThreadId) -> bool {
        let mut idle = self.idle.lock();
        let position = idle.iter().position(|(one, _)| *one == id);
        position.map(|position| idle.remove(position)).is_some()
    }
}
