//! Limits on open files: connections never use the descriptors that the log needs.

use std::fs;

use janua_tests::{Node, wait};
use reqwest::Method;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The soft and the hard limit of open files.
fn limits(process: u32) -> Vec<String> {
    let limits =
        fs::read_to_string(format!("/proc/{process}/limits")).expect("the limits of a process");
    let line = limits.lines().find_map(|line| line.strip_prefix("Max open files"));
    line.expect("a line on files").split_whitespace().take(2).map(str::to_owned).collect()
}

/// Opens a connection; returns it if the node answers on it.
async fn connect(address: &str) -> Option<TcpStream> {
    let mut stream = TcpStream::connect(address).await.ok()?;
    stream.write_all(b"GET /health/live HTTP/1.1\r\nHost: janua\r\n\r\n").await.ok()?;
    let mut answer = [0; 12];
    stream.read_exact(&mut answer).await.ok()?;
    assert_eq!(&answer, b"HTTP/1.1 200");
    Some(stream)
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn many_connections_leave_descriptors_for_the_log() {
    let node = Node::prepare().with_open_files(256, 600).start().await;
    let alice = node.register("alice").await;
    assert_eq!(limits(node.process_id()), ["600", "600"], "the soft limit is raised");
    node.log.wait_for("at most 88 connections are accepted").await;
    let mut crowd = Vec::new();
    for _ in 0..200 {
        crowd.extend(connect(&node.api.address()).await);
    }
    assert!(crowd.len() >= 72, "{} of them were let in", crowd.len());
    wait::until("an idle one makes room", async || connect(&node.api.address()).await).await;
    let files = fs::read_dir(format!("/proc/{}/fd", node.process_id())).expect("open files");
    let targets = files.filter_map(|file| fs::read_link(file.ok()?.path()).ok());
    let sockets = targets.filter(|target| target.to_string_lossy().starts_with("socket:")).count();
    assert!(sockets < 88 + 16, "{sockets} sockets, with those of the node itself");
    // Alice's connection has been idle longest, so her client needs a new one.
    wait::until("her client is connected again", async || {
        let response = node.api.request(Method::GET, "/health/live").send().await.ok()?;
        response.error_for_status().ok()?.bytes().await.ok()
    })
    .await;
    alice.log_in().await.expect_active().await;
    drop(crowd);
    node.restart().await;
    alice.session.expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_with_too_few_descriptors_does_not_start() {
    let mut process = Node::prepare().with_open_files(256, 512).start_process();
    assert_eq!(process.wait_for_exit().await.code(), Some(1));
    let log = process.log.text();
    assert!(log.contains("janua: only 512 files may be open"), "{log}");
}
