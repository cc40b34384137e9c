//! Description of the machine, and resource usage of processes.

use std::collections::HashMap;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

/// Prints the properties of the machine.
pub fn print() {
    let processor = field("/proc/cpuinfo", "model name");
    let memory = field("/proc/meminfo", "MemTotal");
    let kernel = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    let cores = std::thread::available_parallelism().map_or(0, usize::from);
    println!("{cores} cores of {processor}, {memory} of memory, Linux {}\n", kernel.trim());
}

fn field(file: &str, name: &str) -> String {
    let text = fs::read_to_string(file).unwrap_or_default();
    let line = text.lines().find(|line| line.starts_with(name));
    line.and_then(|line| line.split_once(':')).map_or("?".into(), |(_, value)| value.trim().into())
}

/// Returns the user and system CPU time of a process (`proc(5)`, fields 14 and 15).
pub fn cpu_of(process: u32) -> Duration {
    /// `USER_HZ`, which Linux fixes at 100 on all supported architectures.
    const TICKS_PER_SECOND: u64 = 100;
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
    // The name in parentheses may contain spaces, so parse from its end.
    let after_name = stat.rsplit_once(") ").map_or("", |(_, rest)| rest);
    let fields: Vec<u64> = after_name.split(' ').map(|field| field.parse().unwrap_or(0)).collect();
    let ticks = fields.get(11).unwrap_or(&0) + fields.get(12).unwrap_or(&0);
    Duration::from_millis(ticks * 1000 / TICKS_PER_SECOND)
}

/// Returns the CPU time of each thread of a process. Unlike `cpu_of`, it is exact to nanoseconds, but
/// lacks threads that have ended.
pub fn cpu_of_threads(process: u32) -> HashMap<PathBuf, Duration> {
    let threads = fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten();
    let read = |thread: fs::DirEntry| {
        let statistics = fs::read_to_string(thread.path().join("schedstat")).ok()?;
        Some((thread.path(), Duration::from_nanos(statistics.split(' ').next()?.parse().ok()?)))
    };
    threads.filter_map(read).collect()
}

/// Returns the current and the maximum resident memory of a process in MiB.
pub fn memory_of(process: u32) -> (f64, f64) {
    (mebibytes(process, "VmRSS"), mebibytes(process, "VmHWM"))
}

/// Returns the part of the resident memory that maps files, such as the program, in MiB.
pub fn file_memory_of(process: u32) -> f64 {
    mebibytes(process, "RssFile")
}

fn mebibytes(process: u32, name: &str) -> f64 {
    let text = field(&format!("/proc/{process}/status"), name);
    text.trim_end_matches(" kB").parse::<f64>().unwrap_or(f64::NAN) / 1024.0
}
