//! The peak resident memory of a node, and of the commands that read its backup or its directory.

use std::fs;
use std::time::Duration;

use crate::Node;
use crate::command::{Backup, Janua};

/// Interval between two readings of a command's peak. It is no longer readable after the command's end.
const INTERVAL: Duration = Duration::from_millis(5);

/// Returns a line for `POST /users/import`.
pub fn user(number: usize) -> String {
    format!(r#"{{"email":"user-{number}@example.com","firstName":"Ada","lastName":"L{number}"}}"#)
}

/// Backs a node up. Returns its peak until that backup, and the peak of each command, in MiB.
pub async fn of_offline_commands(node: &Node) -> (f64, Vec<(&'static str, f64)>) {
    let backup = Backup::of(node, node.directory()).await;
    let of_node = of_process(node.process_id()).expect("a running node");
    let stopped = node.directory().join("stopped");
    node.stop().await;
    crate::directories::copy(&node.data_dir(), &stopped);
    let offline = |words: &str| Janua::command(words.split(' ')).and("--data-dir").and(&stopped);
    let restored = node.directory().join("restored");
    let mut peaks = Vec::new();
    for (name, command) in [
        ("restore", backup.restore(&restored)),
        ("restore --check", backup.restore(&restored).and("--check")),
        ("backup --data-dir", offline("backup").and(node.directory().join("second"))),
        ("operator-token reset", offline("operator-token reset")),
        ("cluster recover", offline("cluster recover --yes")),
    ] {
        peaks.push((name, of_command(command, node).await));
    }
    node.restart().await;
    let copy = backup.restore_tenant(node, "default").and("--as=copy");
    peaks.push(("tenant restore", of_command(copy, node).await));
    (of_node, peaks)
}

/// Runs a command that must succeed, and returns its peak in MiB.
pub async fn of_command(command: Janua, node: &Node) -> f64 {
    let mut process = command.start(node.directory());
    let mut peak = 0.0;
    while let Some(present) = of_process(process.id()) {
        peak = present;
        tokio::time::sleep(INTERVAL).await;
    }
    assert!(process.wait_for_exit().await.success(), "{}", process.log.text());
    peak
}

/// Returns the peak of a running process in MiB.
pub fn of_process(id: u32) -> Option<f64> {
    let status = fs::read_to_string(format!("/proc/{id}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    Some(line.split_whitespace().next()?.parse::<f64>().ok()? / 1024.0)
}
