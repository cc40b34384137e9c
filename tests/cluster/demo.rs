//! `janua demo` loses no writes when it kills nodes, and removes all its files and processes.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use janua_tests::command::Janua;
use janua_tests::directories::files;
use janua_tests::wait;
use serde_json::Value;

/// Prepares `janua demo --json` with its temporary files in a directory.
fn demo(directory: &Path, arguments: &[&str]) -> Janua {
    let demo = Janua::command(["demo", "--json"]).with("TMPDIR", directory);
    arguments.iter().fold(demo, Janua::and)
}

/// Returns the command lines of all processes that use a directory.
fn processes_of(directory: &Path) -> Vec<String> {
    let directory = directory.to_str().expect("a plain path");
    let entries = fs::read_dir("/proc").expect("processes").flatten();
    let lines = entries.filter_map(|entry| fs::read(entry.path().join("cmdline")).ok());
    let lines = lines.map(|line| String::from_utf8_lossy(&line).replace('\0', " "));
    lines.filter(|line| line.contains(directory)).collect()
}

fn nothing_is_left_in(directory: &Path) {
    assert_eq!(processes_of(directory), [""; 0]);
    assert_eq!(fs::read_dir(directory).expect("a directory").count(), 0);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_demo_loses_nothing_while_its_nodes_are_killed() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let arguments = ["--for", "15s", "--kill-every", "3s", "--rate", "40"];
    let done = demo(directory.path(), &arguments).run().await.expect_success();
    let last = done.event("ended");
    let count = |name: &str| last[name].as_u64().unwrap_or_else(|| panic!("no {name} in {last}"));
    assert_eq!(count("lost"), 0, "{last}");
    assert!(count("failed") <= count("retried"), "{last}");
    assert!(count("kills") >= 1, "{last}");
    assert!(count("acknowledged") >= 20, "{last}");
    assert_eq!(count("checked"), count("acknowledged"), "{last}");
    nothing_is_left_in(directory.path());

    let lines = done.stdout.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
    let at_work: Vec<_> = lines.filter(|line| line["phase"] == "working").collect();
    assert!(at_work.len() >= 10, "a line a second: {}", done.stdout);
    let killed = |line: &Value| {
        line["nodes"].as_array().expect("nodes").iter().any(|node| node["condition"] == "killed")
    };
    assert!(at_work.iter().any(killed), "{}", done.stdout);
    let led = |line: &Value| line["leaders"].as_array().expect("shards").iter().all(is_node);
    assert!(at_work.iter().any(led), "{}", done.stdout);
}

fn is_node(number: &Value) -> bool {
    number.as_u64().is_some_and(|number| (1..=3).contains(&number))
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn whatever_ends_a_demo_ends_its_nodes() {
    for signal in ["TERM", "HUP", "KILL"] {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let mut demo = demo(directory.path(), &[]).start(directory.path());
        wait::until("three nodes run", async || {
            let running = processes_of(directory.path()).len();
            (running == 3).then_some(())
        })
        .await;
        expect_private_secrets(directory.path());
        demo.signal(signal);
        let ended = demo.wait_for_exit().await;
        wait::until("its nodes have ended", async || {
            processes_of(directory.path()).is_empty().then_some(())
        })
        .await;
        if signal != "KILL" {
            assert_eq!(ended.code(), Some(0), "{}", demo.log.text());
            nothing_is_left_in(directory.path());
        }
    }
}

/// Only the user can read the nodes' secrets, and process lists do not contain them.
fn expect_private_secrets(directory: &Path) {
    let shown = processes_of(directory).join("\n");
    let files = files(directory);
    let configurations = files.iter().filter(|path| path.extension() == Some("toml".as_ref()));
    let mut secrets = 0;
    for path in configurations {
        let mode = path.metadata().expect("a file").permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "{}", path.display());
        let text = fs::read_to_string(path).expect("text");
        for line in text.lines() {
            let Some((key, value)) = line.split_once(" = ") else { continue };
            if ["secret", "operator_token"].contains(&key) {
                assert!(!shown.contains(value.trim_matches('"')), "{key} is shown: {shown}");
                secrets += 1;
            }
        }
    }
    assert_eq!(secrets, 6, "two of each node");
}
