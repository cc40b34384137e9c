//! Tasks that take a node out of service: its disk does not finish a write, or the other nodes have
//! rejected its process for good. Each node stores the log writes of the others for this purpose.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;

use super::fatal_state::FatalState;
use super::link::{Link, Refusal};
use super::log::Log;

/// Interval at which the disk is checked, and the log writes of the other nodes are stored.
const CHECK: Duration = Duration::from_secs(1);

/// Reports a write that takes too long. The node then leads no group of several nodes.
pub async fn watch_disk(log: Arc<Log>, link: Option<Arc<Link>>) {
    let mut was_stalled = false;
    loop {
        sleep(CHECK).await;
        log.store_peer_writes();
        let stalled = log.progress().stalled_for();
        match (was_stalled, stalled) {
            (false, Some(time)) => {
                let seconds = time.as_secs();
                tracing::warn!(
                    seconds,
                    "the disk does not finish a write: this node gives up leadership"
                );
            }
            (true, None) => tracing::info!("the disk has finished its writes"),
            _ => {}
        }
        was_stalled = stalled.is_some();
        if let Some(link) = &link {
            link.set_stalled(was_stalled);
            link.set_sync_time(log.progress().sync_time());
        }
    }
}

/// Stops storage when other nodes have rejected the process for good.
pub async fn stop_when_rejected(
    mut rejection: watch::Receiver<Option<Refusal>>,
    fatal_state: Arc<FatalState>,
) {
    let reason = match rejection.wait_for(Option::is_some).await {
        Ok(known) => known.as_ref().map(ToString::to_string),
        // The link has ended.
        Err(_) => None,
    };
    if let Some(reason) = reason {
        fatal_state.set(&reason);
    }
}
