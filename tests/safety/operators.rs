//! Information for operators: health, metrics and warnings. Files keep their owner.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};
use std::time::Duration;

use janua_tests::cluster::{Cluster, is_ready};
use janua_tests::command::{Backup, Janua};
use janua_tests::node::client;
use janua_tests::partial_request::PartialRequest;
use janua_tests::program::workspace;
use janua_tests::requirements::{Requirement, require};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, directories, wait};
use reqwest::Method;
use tokio::net::TcpStream;

/// User and group that own the data directory of a service.
const SERVICE: u32 = 12_345;

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_disk_that_does_not_finish_a_write_is_reported() {
    let node = Node::prepare().with_fault_injection().start().await;
    node.faults().slow_disk(Duration::from_secs(5));
    let writes = node.register("alice");
    let health = || Janua::command(["health", "--url"]).and(node.api.base()).run();
    let reported = wait::until("the disk is a reason", async || {
        Some(health().await)
            .filter(|done| done.stdout.contains("the disk has not finished a write"))
    });
    let (_, done) = tokio::join!(writes, reported);
    assert_eq!(done.code, Some(1));
    node.faults().clear();
    node.log.wait_for("the disk does not finish a write").await;
    wait::until("it is ready again", async || is_ready(&node.api).await.then_some(())).await;
    health().await.expect_success();
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_leader_whose_disk_hangs_loses_its_leadership() {
    let cluster = Cluster::with_faults(None, 3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    cluster.node(leader).faults().slow_disk(Duration::from_secs(20));
    let other = cluster.other_than(&[leader]);
    let number = if leader == 1 { 2 } else { 1 };
    // The others acknowledge this write.
    let write = other.api.registration("alice@example.com", PASSWORD);
    let moved = wait::until("others lead", async || {
        let status = cluster.status_from(number).await?;
        (status.led_by(leader) == 0).then_some(())
    });
    tokio::join!(write, moved);
    other.register("bob").await;
    cluster.node(leader).faults().clear();
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn metrics_that_operators_alert_on_exist_from_the_start() {
    let node = Node::start().await;
    let metrics = node.api.get("/metrics").await.text;
    for name in [
        "janua_ready 1",
        "janua_build_info{version=",
        "janua_shard_leader{shard=\"0\"} 1",
        "janua_shard_lag_entries{shard=\"0\"} 0",
        "janua_disk_bytes{part=\"log\"}",
        "janua_log_sync_seconds",
        "janua_raft_elections_total",
        "janua_storage_poisoned_total 0",
        "janua_actor_failures_total{actor=\"tenant\"} 0",
        "janua_http_connections_refused_total{reason=\"total\"} 0",
        "janua_mail_failing 0",
        "janua_webhook_deliveries_total{outcome=\"failed\"} 0",
        "process_resident_memory_bytes",
        "process_open_fds",
    ] {
        assert!(metrics.lines().any(|line| line.starts_with(name)), "{name} in\n{metrics}");
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn alerts_and_dashboard_name_only_existing_metrics() {
    // The age of the last backup needs a backup, its lag a store, and the expiry of the certificate needs TLS.
    let directory = tempfile::tempdir().unwrap();
    let pem = directory.path().join("tls.pem");
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".into()]).unwrap();
    fs::write(&pem, made.cert.pem() + &made.signing_key.serialize_pem()).unwrap();
    let setup = Node::with("http.tls_certificate", pem.display());
    let setup = setup.with("backup.directory", directory.path().join("store").display());
    let setup = setup.with("backup.interval", "1h").with("backup.continuous", "10s");
    let node = setup.with("http.tls_key", pem.display()).start().await;
    let backup = Janua::command(["backup", "-", "--ca-certificate"]).and(&pem).against(&node);
    backup.writing_to(&directory.path().join("backup")).run().await.expect_success();
    let metrics = node.api.get("/metrics").await.text;
    let exported: BTreeSet<_> = metric_names(&metrics).collect();
    for file in ["alerts.yml", "dashboard.json"] {
        let path = workspace().join("node/packaging/monitoring").join(file);
        let text = fs::read_to_string(path).unwrap();
        let missing: Vec<_> = metric_names(&text).filter(|name| !exported.contains(name)).collect();
        assert!(missing.is_empty(), "{file}: {missing:?}");
    }
}

fn metric_names(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    words.filter(|word| word.starts_with("janua_") || word.starts_with("process_"))
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_secrets_file_keeps_keys_and_setup_links_out_of_the_output() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("secrets");
    let serve = ["serve", "--json", "--listen=127.0.0.1:0", "--set=cluster.listen=127.0.0.1:0"];
    // A second start offers the link again.
    for links in [1, 2] {
        let mut node =
            Janua::command(serve).and("--secrets-file").and(&file).start(directory.path());
        node.wait_for_event("listening").await;
        let secrets = wait::until("the link is written", async || {
            fs::read_to_string(&file).ok().filter(|text| text.matches("setupLink").count() == links)
        })
        .await;
        node.signal("TERM");
        node.wait_for_exit().await;
        let output = node.output.text() + &node.log.text();
        for secret in ["jsk_", "jop_", "adl_"] {
            assert!(secrets.contains(secret) && !output.contains(secret), "{secret}: {output}");
        }
    }
    assert_eq!(fs::metadata(&file).unwrap().mode() & 0o777, 0o600);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn clients_cannot_block_the_admin_listener() {
    let setup = Node::with("http.admin_listen", "127.0.0.1:0").with("http.max_connections", 2);
    let node = setup.start().await;
    let listening = node.output().event("listening").expect("its addresses");
    let admin = listening["adminAddress"].as_str().expect("an address").to_owned();
    let mut idle = Vec::new();
    wait::until("the public listener is full", async || {
        idle.push(TcpStream::connect(node.api.address()).await.expect("a connection"));
        let live = client().get(format!("{}/health/live", node.api.base())).send().await;
        live.is_err().then_some(())
    })
    .await;
    for path in ["/health/live", "/health/ready", "/metrics"] {
        let answer = client().get(format!("http://{admin}{path}")).send().await.expect("an answer");
        assert_eq!(answer.status(), 200, "{path}");
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn streams_leave_connections_for_other_requests() {
    let setup = Node::with("http.max_connections", 30).with("sessions.streams", 30);
    let node = setup.start().await;
    let alice = node.register("alice").await;
    // With these requests, the reserve ends the streams before the user's share does.
    let mut busy = Vec::new();
    for _ in 0..20 {
        let request = node.api.request(Method::POST, "/auth/refresh");
        busy.push(PartialRequest::begin(request.json(&serde_json::json!({})), 1).await);
    }
    let mut streams = Vec::new();
    let rejected = loop {
        let request = alice.session.request(Method::GET, "/sessions/current/stream");
        let response = request.send().await.expect("a response");
        if response.status() != 200 {
            break response;
        }
        streams.push(response);
    };
    assert_eq!(rejected.status(), 503);
    assert!(rejected.headers().contains_key("retry-after") && (1..=7).contains(&streams.len()));
    alice.session.expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_untrusted_proxy_is_logged_once() {
    let node = Node::start().await;
    for _ in 0..3 {
        let request = node.api.request(Method::GET, "/users/me");
        request.header("X-Forwarded-For", "192.0.2.7").send().await.expect("an answer");
    }
    let log = node.log.text();
    assert_eq!(log.matches("http.trusted_proxies").count(), 1, "{log}");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_proxy_that_names_no_client_is_logged_once() {
    let node = Node::with("http.trusted_proxies", "127.0.0.1/32").start().await;
    let page = || node.api.request(Method::GET, "/ui/sign-in");
    let words = "sends no X-Forwarded-For";
    page().header("X-Forwarded-For", "192.0.2.7").send().await.expect("an answer");
    assert!(!node.log.text().contains(words));
    for _ in 0..3 {
        page().send().await.expect("an answer");
    }
    node.stop().await;
    assert_eq!(node.log.text().matches(words).count(), 1);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_without_ca_certificates_starts_with_a_warning() {
    let setup = Node::prepare().with_variable("SSL_CERT_FILE", "/nowhere");
    let node = setup.with_variable("SSL_CERT_DIR", "/nowhere").start().await;
    let log = node.log.text();
    assert!(log.contains("ca-certificates") && !log.contains("rustls"), "{log}");
    node.register("alice").await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_misspelled_variable_prevents_the_start() {
    let directory = tempfile::tempdir().unwrap();
    let serve = Janua::command(["serve", "--listen=127.0.0.1:0"]).within(directory.path());
    let refused = serve.with("JANUA_CLUSTER_SECRET", "0123456789abcdef").run().await;
    refused.expect_failure(2, "JANUA_CLUSTER__SECRET");
}

/// Creates a directory of the service in a directory of root.
fn home_in(parent: &Path) -> PathBuf {
    let home = parent.join("home");
    fs::set_permissions(parent, fs::Permissions::from_mode(0o755)).expect("a mode");
    fs::create_dir(&home).expect("a directory");
    lchown(&home, Some(SERVICE), Some(SERVICE)).expect("an owner");
    home
}

#[tokio::test]
#[ignore = "needs root"]
async fn commands_of_root_keep_the_owner_of_the_data_directory() {
    require(Requirement::Chown);
    let node = Node::start().await;
    let scratch = tempfile::tempdir().unwrap();
    let backup = Backup::of(&node, scratch.path()).await;
    fs::set_permissions(&backup.file, fs::Permissions::from_mode(0o600)).unwrap();
    let directory = home_in(scratch.path()).join("data");
    backup.restore(&directory).run().await.expect_success();
    let reset = Janua::command(["operator-token", "reset", "--data-dir"]).and(&directory);
    reset.run().await.expect_success();
    for file in directories::files(&directory) {
        let found = fs::metadata(&file).unwrap();
        assert_eq!((found.uid(), found.gid()), (SERVICE, SERVICE), "{}", file.display());
    }
}

#[tokio::test]
#[ignore = "needs root"]
async fn commands_of_root_follow_no_link_of_the_service_to_files_of_root() {
    require(Requirement::Chown);
    let scratch = tempfile::tempdir().unwrap();
    let home = home_in(scratch.path());
    let victim = scratch.path().join("victim");
    let init = |path: PathBuf| Janua::command(["cluster", "init", "--data-dir"]).and(path).run();
    fs::write(&victim, "of root").unwrap();
    symlink(&victim, home.join("create-cluster.tmp")).unwrap();
    symlink(scratch.path(), home.join("data")).unwrap();
    symlink("home", scratch.path().join("link")).unwrap();
    for path in ["home", "home/data", "home/data/missing", "link", "link/data"] {
        init(scratch.path().join(path)).await.expect_failure(1, "Permission denied");
    }
    assert_eq!(fs::read_to_string(&victim).unwrap(), "of root");

    fs::create_dir(home.join("of-root")).unwrap();
    init(home.join("of-root/data")).await.expect_success();
    assert_eq!(fs::metadata(home.join("of-root/data")).unwrap().uid(), 0);
}
