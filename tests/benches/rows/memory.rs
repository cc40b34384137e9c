//! Resident memory of an idle node: after its start, and after a load.

use std::time::Duration;

use super::clients::Me;
use super::{CONNECTIONS, run_at, sessions, shipped};
use crate::Effort;
use crate::machine::{file_memory_of, memory_of};
use crate::table::Table;

/// Time without requests until a node counts as idle.
pub const QUIET: Duration = Duration::from_secs(15);

/// Measures the row.
pub async fn measure(effort: Effort, table: &mut Table) {
    let node = shipped().start().await;
    tokio::time::sleep(QUIET).await;
    let (started, _) = memory_of(node.process_id());
    let of_files = file_memory_of(node.process_id());
    let sessions = sessions(&node, CONNECTIONS).await;
    let clients =
        sessions.into_iter().map(|session| Me::with(vec![session.access_token])).collect();
    let (measured, _) = run_at(&node, clients, effort.time).await;
    eprintln!("  `GET /users/me`: {}", measured.summary());
    tokio::time::sleep(QUIET).await;
    let (after_work, peak) = memory_of(node.process_id());
    let ours = format!(
        "{started:.0} MB, {of_files:.0} of them from program files; \
         {after_work:.0} MB after requests (at most {peak:.0} MB during them)"
    );
    table.add("resident memory when idle", ours, "–".into(), "–".into(), "35 MB");
}
