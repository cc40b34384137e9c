//! The file with the time of the node's last run, by which the next start detects a wrong date.
//!
//! Decision: the times of the shards do not suffice. The first start under a wrong date moves them, so a second start
//! would find no jump.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use janua_base::node_clock::{NodeClock, TimeMark};
use janua_base::task::{self, Task};
use janua_base::timestamp::Timestamp;
use janua_engine::Shards;
use janua_state::cluster::ShardTime;
use tokio::time::sleep;

const FILE: &str = "last-time";

/// Time between two writes. An outdated file only prolongs the wait after a jump.
const INTERVAL: Duration = Duration::from_secs(60);

/// Tells the clock where the last run has ended. Without the file, as after a restore, that is the time of the last write.
pub(super) fn load(directory: &Path, shards: &Shards, clock: &NodeClock) {
    let bytes = fs::read(directory.join(FILE)).unwrap_or_default();
    if let Some(mark) = serde_json::from_slice(&bytes).ok().or_else(|| last_write(shards)) {
        clock.continue_from(mark);
    }
}

fn last_write(shards: &Shards) -> Option<TimeMark> {
    let times = shards.iter().filter_map(|shard| ShardTime::load(&shard.follow().ok()?).ok());
    let last = times.map(|time| time.now).max().filter(|time| *time != Timestamp::default())?;
    Some(TimeMark::at(last.unix_ms().cast_signed()))
}

/// Writes the file now, and then regularly until the task is dropped.
pub(super) async fn keep_current(directory: &Path, clock: Arc<NodeClock>) -> Task {
    let path = directory.join(FILE);
    save(path.clone(), clock.mark()).await;
    task::named("time mark").spawn(async move {
        loop {
            sleep(INTERVAL).await;
            save(path.clone(), clock.mark()).await;
        }
    })
}

async fn save(path: PathBuf, mark: TimeMark) {
    let written = task::named("time mark").spawn_blocking(move || write(&path, mark)).await;
    if let Ok(Err(error)) = written {
        tracing::debug!(%error, "the time was not stored for the next start");
    }
}

fn write(path: &Path, mark: TimeMark) -> io::Result<()> {
    let partial = path.with_added_extension("partial");
    let mut file =
        File::options().write(true).create(true).truncate(true).mode(0o600).open(&partial)?;
    file.write_all(&serde_json::to_vec(&mark)?)?;
    fs::rename(partial, path)
}
