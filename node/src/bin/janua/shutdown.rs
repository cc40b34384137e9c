//! Signals. The first SIGTERM or SIGINT starts a graceful shutdown, the second ends the process.
//! SIGHUP reloads the cluster secrets. An attached node also exits with its parent process.

use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;
use std::{fs, io, process, thread};

use janua::config::Config;
use janua_base::task;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;

use crate::failure::{Failure, failed};
use crate::systemd;

/// Time for threads to end after the node has stopped. One may wait for a failed disk for ever.
pub const THREADS_TIMEOUT: Duration = Duration::from_secs(1);

/// Time for the actors and the storage to stop. Ending the process after it loses no acknowledged write.
const STORAGE_TIMEOUT: Duration = Duration::from_secs(30);

/// Becomes `true` when the node should stop.
pub type Stop = watch::Receiver<bool>;

/// Watched signals, which no longer end the process.
pub struct Signals(Vec<Signal>);

impl Signals {
    /// Starts watching the signals that end a command, including the hangup of a closed terminal.
    pub fn watch_ending() -> Result<Self, Failure> {
        let mut kinds = vec![SignalKind::terminate(), SignalKind::interrupt(), SignalKind::quit()];
        // Under `nohup`, the command must outlast its terminal.
        if !ignores_hangup() {
            kinds.push(SignalKind::hangup());
        }
        Self::watch(&kinds)
    }

    /// Starts watching signals on the current runtime.
    fn watch(kinds: &[SignalKind]) -> Result<Self, Failure> {
        kinds.iter().map(|kind| watch_signal(*kind)).collect::<Result<_, _>>().map(Self)
    }

    /// Waits for the next signal.
    pub async fn next(&mut self) {
        poll_fn(|context| {
            let received = self.0.iter_mut().any(|signal| signal.poll_recv(context).is_ready());
            if received { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }
}

/// True if Linux reports that the process ignores SIGHUP, the lowest bit of its mask.
fn ignores_hangup() -> bool {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.is_some_and(|mask| u128::from_str_radix(mask.trim(), 16).is_ok_and(|mask| mask & 1 == 1))
}

/// Watches SIGTERM and SIGINT on the current runtime.
pub fn watch_signals(config: &Config) -> Result<Stop, Failure> {
    let deadline = config.http.shutdown_delay.0 + config.http.shutdown_timeout.0 + STORAGE_TIMEOUT;
    let mut signals = Signals::watch(&[SignalKind::terminate(), SignalKind::interrupt()])?;
    let (sender, stop) = watch::channel(false);
    let watch = task::named("signals").spawn(async move {
        signals.next().await;
        tracing::info!("stopping: requests in flight are finished, a second signal ends at once");
        systemd::notify("STOPPING=1\nSTATUS=stopping");
        sender.send_replace(true);
        let timer = task::named("stop deadline").spawn_thread(move || {
            thread::sleep(deadline);
            tracing::error!(?deadline, "the node has not stopped in time, and ends at once");
            process::exit(1);
        });
        if let Err(error) = timer {
            tracing::warn!(%error, "the stop has no deadline");
        }
        signals.next().await;
        tracing::warn!("stopped at once by a second signal");
        process::exit(130);
    });
    watch.detach();
    Ok(stop)
}

/// Ends the process when standard input closes, for example because the parent process has ended.
pub fn end_with_standard_input() -> Result<(), Failure> {
    let watch = task::named("standard input").spawn_thread(|| {
        // An error also means that the other end is closed.
        let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
        process::exit(130);
    });
    watch.map(drop).map_err(failed)
}

/// Watches SIGHUP on the current runtime.
pub fn watch_sighup() -> Result<Signal, Failure> {
    watch_signal(SignalKind::hangup())
}

fn watch_signal(kind: SignalKind) -> Result<Signal, Failure> {
    signal(kind).map_err(|error| failed(format!("signals cannot be watched: {error}")))
}

/// Waits until the node should stop.
pub async fn requested(mut stop: Stop) {
    // An error means that the watcher has ended and no signal can arrive, so stop as well.
    let _ = stop.wait_for(|stop| *stop).await;
}
