//! Watchdog for the opening of sled. Damaged files can make sled wait or loop for ever. A slow disk, a
//! busy processor or a suspended process must not look the same.
//!
//! Invariant: only two kinds of time count towards the limit: processor time, and time in which all of
//! sled's threads wait for each other. Each read or write starts the count again. Without the `/proc`
//! of Linux, all time counts in which the process is not suspended.

use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use std::{fs, io};

use janua_base::task;

/// Interval between two samples. A suspension of any length counts as one.
const TICK: Duration = Duration::from_millis(100);
/// Unit of the processor times in `/proc`.
const CLOCK_TICK: Duration = Duration::from_millis(10);
const GIB: u64 = 1024 * 1024 * 1024;

/// Limits beyond which work hangs.
#[derive(Clone, Copy)]
pub struct Limits {
    /// Counted time without progress.
    time: Duration,
    /// Bytes beyond which reads and writes are a loop, and no progress.
    bytes: u64,
}

impl Limits {
    /// Returns the limits for a database of this size.
    pub fn for_size(bytes: u64) -> Self {
        let time = Duration::from_secs(4 + bytes / (GIB / 10));
        Self { time, bytes: bytes.saturating_mul(64) }
    }
}

/// Activity of threads since their start.
#[derive(Default)]
struct Activity {
    bytes: u64,
    processor_time: Duration,
    /// A thread runs, or waits for a processor or the disk.
    is_busy: bool,
}

impl Activity {
    /// Samples a thread, and the pool to which sled passes reads and writes.
    fn sample(thread: Option<&PathBuf>) -> Self {
        let all = fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
        let is_of_pool = |task: &PathBuf| {
            fs::read(task.join("comm")).is_ok_and(|name| name.starts_with(b"sled-io"))
        };
        let mut activity = Self::default();
        for task in all.map(|task| task.path()).filter(is_of_pool).chain(thread.cloned()) {
            activity.add(&task);
        }
        activity
    }

    /// Adds one thread; proc(5) describes the files.
    fn add(&mut self, task: &Path) {
        let read = |name| fs::read_to_string(task.join(name)).unwrap_or_default();
        let stat = read("stat");
        let io = read("io");
        let wait = read("wchan");
        let counters = io.split_whitespace().filter_map(|word| word.parse::<u64>().ok());
        self.bytes += counters.take(2).sum::<u64>();
        let mut fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
        // Some file systems let a thread sleep in the same state as a lock does.
        let waits_for_lock = wait.len() <= 1 || wait.contains("futex");
        self.is_busy |= fields.next().is_some_and(|state| state != "S" || !waits_for_lock);
        let ticks = fields.skip(10).take(2).filter_map(|ticks| ticks.parse::<u32>().ok());
        self.processor_time += ticks.map(|ticks| CLOCK_TICK * ticks).sum::<Duration>();
    }
}

/// Runs work on a thread of its own. Returns `None` if it hangs; the thread is then abandoned.
pub fn run<T: Send + 'static>(
    limits: Limits,
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<Option<T>> {
    let (sender, done) = mpsc::channel();
    let task = Arc::new(OnceLock::new());
    let own_task = task.clone();
    task::named("sled-open").spawn_thread(move || {
        if let Ok(path) = fs::canonicalize("/proc/thread-self") {
            own_task.get_or_init(|| path);
        }
        // The receiver is gone if the thread was abandoned.
        drop(sender.send(work()));
    })?;
    let mut last = None::<Activity>;
    let mut bytes = 0;
    let mut counted = Duration::ZERO;
    while counted < limits.time {
        match done.recv_timeout(TICK) {
            Err(RecvTimeoutError::Timeout) => {}
            result => return Ok(result.ok()),
        }
        let now = Activity::sample(task.get());
        let before = last.as_ref().unwrap_or(&now);
        bytes += now.bytes.saturating_sub(before.bytes);
        if now.bytes > before.bytes && bytes <= limits.bytes {
            counted = Duration::ZERO;
        } else if now.is_busy {
            counted += now.processor_time.saturating_sub(before.processor_time);
        } else {
            counted += TICK;
        }
        last = Some(now);
    }
    Ok(None)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::thread;

    use super::*;

    const LIMITS: Limits = Limits { time: Duration::from_millis(300), bytes: 100_000 };

    fn read() {
        fs::read("/proc/self/stat").expect("a file");
    }

    #[test]
    // The watchdog also counts the I/O of other tests in this process.
    #[ignore = "needs to run alone"]
    fn slow_work_may_take_longer_than_the_limit() {
        let slow = || {
            for _ in 0..20 {
                thread::park_timeout(TICK / 2);
                read();
            }
        };
        assert_eq!(run(LIMITS, slow).expect("a thread"), Some(()));
    }

    #[test]
    fn a_deadlock_and_an_endless_loop_are_abandoned() {
        let steps: [fn(); 3] = [thread::park, std::hint::spin_loop, read];
        for step in steps {
            let test = Arc::new(());
            let running = Arc::downgrade(&test);
            let endless = move || {
                while running.strong_count() > 0 {
                    step();
                }
            };
            assert_eq!(run(LIMITS, endless).expect("a thread"), None);
        }
    }
}
