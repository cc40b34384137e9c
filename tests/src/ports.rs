//! Ports for servers that start later.

use std::net::TcpListener;
use std::ops::Range;
use std::sync::atomic::{AtomicU32, Ordering};

/// Ports that Linux does not assign by itself. Another socket could take an assigned one before the server starts.
const PORTS: Range<u32> = 10_000..32_000;

/// Distance between the first ports of two processes.
const PER_PROCESS: u32 = 37;

/// Returns a free port that this process has not returned before.
pub fn free_port() -> u16 {
    static TRIED: AtomicU32 = AtomicU32::new(0);
    let candidate = |_| {
        let number = std::process::id() * PER_PROCESS + TRIED.fetch_add(1, Ordering::Relaxed);
        (PORTS.start + number % (PORTS.end - PORTS.start)) as u16
    };
    let is_free = |port: &u16| TcpListener::bind(("127.0.0.1", *port)).is_ok();
    PORTS.map(candidate).find(is_free).expect("a free port")
}
