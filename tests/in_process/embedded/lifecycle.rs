//! Configuration, start and shutdown, and their effect on the process.

use std::fs;
use std::time::Duration;

use janua::{Error, Node, SessionError};
use janua_tests::cluster::free_address;
use janua_tests::node::Api;
use janua_tests::program::workspace;
use janua_tests::{User, wait};
use reqwest::Method;
use tokio::time::timeout;

use super::{Application, CLIENT, builder};

#[tokio::test]
async fn an_invalid_configuration_names_each_key_and_its_source() {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, "[cluster]\nshards = 0\nreplicas = 2\n").unwrap();
    let builder = Node::builder().file(file.path()).set("cluster.replicas", 3).set("http.port", 1);
    let Err(Error::Configuration(problems)) = builder.start().await else { panic!("it starts") };
    let found: Vec<_> = problems.iter().map(|one| (&*one.key, &*one.source)).collect();
    let file = file.path().to_str().unwrap();
    assert_eq!(found, [("http.port", "Builder::set"), ("cluster.shards", file)]);
}

#[tokio::test]
async fn a_public_node_creates_a_cluster_only_after_a_single_step() {
    let directory = tempfile::tempdir().unwrap();
    let builder = builder(directory.path());
    let Err(error) = builder.clone().start().await else { panic!("it starts") };
    assert!(error.to_string().contains("janua cluster init"), "{error}");
    builder.init_cluster().unwrap();
    let node = wait::until("it starts", async || builder.clone().start().await.ok()).await;
    node.shutdown().await.unwrap();
    assert!(builder.init_cluster().is_err(), "the step cannot be part of each start");
}

#[tokio::test]
async fn a_node_starts_again_after_its_shutdown() {
    let address = free_address();
    let first = Application::with(|builder| builder.set("cluster.listen", &address)).await;
    assert!(!format!("{:?}", first.node.keys()).contains(first.operator_token()));
    let alice = User::register(first.api.clone(), "alice").await;
    let token = &alice.session.access_token;
    let stream = alice.session.request(Method::GET, "/sessions/current/stream");
    let stream = stream.send().await.unwrap();
    assert_eq!(stream.status(), 200);
    assert!(builder(first.directory.path()).start().await.is_err(), "the directory is in use");

    first.node.shutdown().await.unwrap();
    stream.text().await.expect("the stream ends without an error");
    let response = first.api.me(token).await;
    assert_eq!((response.status, response.code()), (503, "service_unavailable"));
    assert_eq!(first.sessions().check_token(token, CLIENT).await, Err(SessionError::Unavailable));
    assert!(first.directory.path().join("clean").exists());

    // The stopped node and its service still exist.
    let same_port = |builder: janua::Builder| builder.set("cluster.listen", &address);
    let second = Application::in_directory(first.directory, same_port).await;
    assert!(second.node.keys().is_none());
    assert_eq!(second.sessions().check_token(token, CLIENT).await.unwrap().user.id, alice.id);
}

#[tokio::test]
async fn a_dropped_node_releases_its_listener_and_its_directory() {
    let directory = tempfile::tempdir().unwrap();
    let listening = builder(directory.path()).set("http.listen", free_address()).listen(true);
    listening.init_cluster().unwrap();
    let node = listening.clone().start().await.unwrap();
    Api::new(&format!("http://{}", node.http_address())).get("/health/live").await.expect_http(200);
    drop(node);
    let node = wait::until("it starts again", async || listening.clone().start().await.ok()).await;
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn a_start_can_be_cancelled_at_any_time() {
    let directory = tempfile::tempdir().unwrap();
    builder(directory.path()).init_cluster().unwrap();
    let mut limit = Duration::ZERO;
    let node = wait::until("a start completes", async || {
        limit = limit * 2 + Duration::from_millis(1);
        timeout(limit, builder(directory.path()).start()).await.ok()?.ok()
    });
    node.await.shutdown().await.unwrap();
}

/// Returns the umask, the limits, and the handlers of SIGHUP, SIGINT and SIGTERM.
fn process_state() -> (String, String, u64) {
    let status = fs::read_to_string("/proc/self/status").unwrap();
    let field = |name| status.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim();
    let handled = u64::from_str_radix(field("SigCgt:"), 16).unwrap() & (1 | 1 << 1 | 1 << 14);
    (field("Umask:").into(), fs::read_to_string("/proc/self/limits").unwrap(), handled)
}

#[tokio::test]
async fn a_node_installs_nothing_in_the_process() {
    let before = process_state();
    let application = Application::start().await;
    User::register(application.api.clone(), "alice").await;
    assert_eq!(process_state(), before);
    assert!(!tracing::dispatcher::has_been_set());
    assert!(metrics::set_global_recorder(metrics::NoopRecorder).is_ok());
}

#[test]
fn the_example_has_fewer_than_forty_lines_and_is_in_the_guide() {
    let read = |path| fs::read_to_string(workspace().join(path)).unwrap();
    let example = read("node/examples/axum_login.rs");
    assert!(example.lines().count() < 40);
    assert!(read("docs/guides/embed.md").contains(&example));
}
