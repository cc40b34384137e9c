//! Notifications of readiness, and priorities in the journal.

use std::process::Command;

use janua_tests::cluster::{Cluster, is_ready};
use janua_tests::process::{Lines, Process};
use janua_tests::program::janua;
use janua_tests::{Node, Setup, wait};
use tokio::net::UnixDatagram;

/// Starts a node with the variables that systemd sets.
fn start_service(setup: &Setup) -> (Process, UnixDatagram) {
    let directory = setup.directory.path();
    let socket = UnixDatagram::bind(directory.join("notify")).expect("a socket");
    let script =
        r#"NOTIFY_SOCKET=$PWD/notify JOURNAL_STREAM=$(stat -Lc %d:%i /dev/stderr) exec "$0" "$@""#;
    let mut shell = Command::new("bash");
    shell.args(["-c", script]).arg(janua());
    (Process::run(shell, Vec::new(), &setup.arguments(), directory, Lines::default()), socket)
}

async fn next_state(socket: &UnixDatagram) -> String {
    let mut buffer = [0; 4096];
    let length =
        wait::until("a notification arrives", async || socket.try_recv(&mut buffer).ok()).await;
    String::from_utf8_lossy(&buffer[..length]).into_owned()
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_service_is_ready_only_with_a_quorum_and_logs_with_priorities() {
    let cluster = Cluster::of(3).await;
    cluster.nodes().iter().for_each(Node::kill_9);
    let (mut service, socket) = start_service(cluster.nodes()[0].setup());
    let listening = service.wait_for_event("listening").await;
    for _ in 0..2 {
        assert!(next_state(&socket).await.starts_with("STATUS="));
    }
    let _second = cluster.nodes()[1].setup().start_process();
    while !next_state(&socket).await.starts_with("READY=1") {}
    let api =
        janua_tests::node::Api::new(&format!("http://{}", listening["address"].as_str().unwrap()));
    wait::until("the node is ready", async || is_ready(&api).await.then_some(())).await;
    service.signal("TERM");
    assert!(next_state(&socket).await.starts_with("STOPPING=1"));
    service.log.wait_for("stopping").await;
    let log = service.log.text();
    for (priority, level) in [("<4>", " WARN "), ("<6>", " INFO ")] {
        let agree = log.lines().all(|line| line.starts_with(priority) == line.contains(level));
        assert!(agree && log.contains(level), "{log}");
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_invalid_configuration_is_an_error_in_the_journal() {
    let setup = Node::with("http.idle_timeout", "0s").with("http.shutdown_delay", "0s");
    let (mut service, _socket) = start_service(&setup);
    assert_eq!(service.wait_for_exit().await.code(), Some(2));
    let log = service.log.text();
    assert!(
        log.starts_with("<3>janua: http.idle_timeout") && log.contains("longer than zero"),
        "{log}"
    );
    assert!(!log.contains("shutdown_delay"), "{log}");
}
