//! Rejected starts: one clear line, the right exit code, and unchanged data.

use std::collections::BTreeSet;
use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;

use janua_tests::command::Janua;
use janua_tests::directories::files;
use janua_tests::{Node, Setup};

/// Returns the only line of a process that failed before its start, and its exit code.
async fn run_until_early_exit(setup: &Setup) -> (Option<i32>, String) {
    let mut process = setup.start_process();
    let status = process.wait_for_exit().await;
    assert_eq!(process.log.text().lines().count(), 1, "{}", process.log.text());
    (status.code(), process.log.text())
}

/// Returns the line with the reason of a failed start, and its exit code.
async fn run_until_exit(setup: &Setup) -> (Option<i32>, String) {
    let mut process = setup.start_process();
    let status = process.wait_for_exit().await;
    let log = process.log.text();
    let lines: Vec<_> = log.lines().filter(|line| line.starts_with("janua: ")).collect();
    assert_eq!(lines.len(), 1, "one line, not:\n{log}");
    assert!(!log.contains("panicked"), "{log}");
    (status.code(), lines[0].to_owned())
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_taken_port_is_named() {
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap().to_string();
    let setup = Node::with("http.listen", &address);
    let (code, line) = run_until_early_exit(&setup).await;
    assert_eq!(code, Some(1));
    assert!(line.contains(&address), "{line}");
    drop(taken);
    let node = setup.with("http.listen", "127.0.0.1:0").start().await;
    node.register("alice").await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_directory_has_one_node_at_a_time() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let secret = "a-secret-of-the-operator-0123456789";
    let wrapped = Node::with("storage.key_secret", secret).with_data_in(node.data_dir());
    for second in [Node::prepare().with_data_in(node.data_dir()), wrapped] {
        let (code, line) = run_until_early_exit(&second).await;
        assert_eq!(code, Some(1));
        assert!(line.contains(&node.data_dir().display().to_string()), "{line}");
    }
    alice.session.expect_active().await;
    // The next start succeeds, because the cluster key was not rewrapped.
    node.restart().await;
    alice.session.expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_directory_that_cannot_be_written_is_named() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("file");
    fs::write(&file, "in the way").unwrap();
    for data_dir in [file.clone(), file.join("data"), "/proc/janua".into()] {
        let (code, line) = run_until_early_exit(&Node::prepare().with_data_in(&data_dir)).await;
        assert_eq!(code, Some(1));
        assert!(line.contains(&data_dir.display().to_string()), "{line}");
    }
    assert_eq!(fs::read_to_string(&file).unwrap(), "in the way");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_directory_of_a_newer_version_is_left_alone() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    assert_eq!(node.stop().await, Some(0));
    let format = node.data_dir().join("format");
    let present = fs::read_to_string(&format).unwrap();
    fs::write(&format, "janua data version 4000000000\n").unwrap();
    let (code, line) = run_until_exit(&Node::prepare().with_data_in(node.data_dir())).await;
    assert_eq!(code, Some(1));
    assert!(line.contains("4000000000") && line.contains("newer"), "{line}");
    assert_eq!(fs::read_to_string(&format).unwrap(), "janua data version 4000000000\n");
    fs::write(&format, present).unwrap();
    node.restart().await;
    alice.session.expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_foreign_directory_is_not_changed() {
    for format in ["janua data version 4000000000\nshards 16\n", "a book\n"] {
        let directory = tempfile::tempdir().unwrap();
        let key = directory.path().join("cluster.key");
        fs::write(directory.path().join("format"), format).unwrap();
        fs::write(&key, [0; 34]).unwrap();
        let secret = "a-secret-of-the-operator-0123456789";
        let setup = Node::with("storage.key_secret", secret).with_data_in(directory.path());
        let (code, line) = run_until_early_exit(&setup).await;
        assert_eq!(code, Some(1), "{line}");
        assert_eq!(fs::read(&key).unwrap(), [0; 34]);
        assert_eq!(fs::read_to_string(directory.path().join("format")).unwrap(), format);
        let found: BTreeSet<_> = files(directory.path()).into_iter().collect();
        let names = ["cluster.key", "format", "lock"].map(|name| directory.path().join(name));
        assert_eq!(found, BTreeSet::from(names));
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_wrong_configuration_ends_before_anything_is_made() {
    let directory = tempfile::tempdir().unwrap();
    let data_dir = directory.path().join("data");
    let setup = Node::with("tokens.access_ttl", "soon").with_data_in(&data_dir);
    let (code, line) = run_until_exit(&setup).await;
    assert_eq!(code, Some(2));
    assert!(line.contains("tokens.access_ttl") && line.contains("a duration"), "{line}");
    assert!(!data_dir.exists());
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_certificate_that_cannot_be_used_is_named() {
    let directory = tempfile::tempdir().unwrap();
    let certificate = directory.path().join("certificate.pem");
    let key = directory.path().join("key.pem");
    fs::write(&certificate, "no certificate").unwrap();
    fs::write(&key, "no key").unwrap();
    let setup = Node::with("http.tls_certificate", certificate.display());
    let (code, line) = run_until_exit(&setup.with("http.tls_key", key.display())).await;
    assert_eq!(code, Some(2));
    assert!(line.contains("certificate.pem"), "{line}");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn start_up_warns_about_insecure_settings() {
    let open = Node::with("http.public_url", "https://id.example.com").start().await;
    open.log.wait_for("the cluster key is stored unencrypted").await;
    let closed = Node::with("http.public_url", "https://id.example.com")
        .with("storage.key_secret", "a-secret-of-the-operator-0123456789")
        .start()
        .await;
    assert!(!closed.log.text().contains("default_tenant"), "{}", closed.log.text());
    assert!(
        !closed.log.text().contains("the cluster key is stored unencrypted"),
        "{}",
        closed.log.text()
    );
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_data_directory_is_private() {
    let node = Node::start().await;
    let mode = |path: &std::path::Path| path.metadata().unwrap().permissions().mode() & 0o777;
    assert_eq!(mode(&node.data_dir()), 0o700);
    assert_eq!(mode(&node.data_dir().join("cluster.key")), 0o600);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_files_are_private_in_a_public_directory() {
    let directory = tempfile::tempdir().unwrap();
    let open_to_all = |path: &std::path::Path| {
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    };
    let inner = || ["log", "snapshots", "state"].map(|name| directory.path().join(name));
    open_to_all(directory.path());
    let node = Node::prepare().with_data_in(directory.path()).start().await;
    for _ in 0..2 {
        for path in inner() {
            let mode = path.metadata().unwrap().permissions().mode() & 0o777;
            assert_eq!(mode, 0o700, "{}", path.display());
            // As written by an older version.
            open_to_all(&path);
        }
        node.restart().await;
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_missing_cluster_key_is_not_replaced() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    assert_eq!(node.stop().await, Some(0));
    let key = node.data_dir().join("cluster.key");
    let aside = node.directory().join("aside");
    fs::rename(&key, &aside).unwrap();
    let (code, line) = run_until_exit(&Node::prepare().with_data_in(node.data_dir())).await;
    assert_eq!(code, Some(1));
    assert!(line.contains("cluster.key"), "{line}");
    assert!(!key.exists());
    fs::rename(&aside, &key).unwrap();
    node.restart().await;
    alice.session.expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_wrapped_cluster_key_opens_with_its_own_wrapping_alone() {
    let secret = "a-secret-of-the-operator-0123456789";
    let node = Node::with("storage.key_secret", secret).start().await;
    let alice = node.register("alice").await;
    assert_eq!(node.stop().await, Some(0));
    let same_directory = || Node::prepare().with_data_in(node.data_dir());
    let other = same_directory().with("storage.key_secret", "another-secret-0123456789-0123456789");
    for setup in [same_directory(), other] {
        let (code, line) = run_until_exit(&setup).await;
        assert_eq!(code, Some(1));
        assert!(line.contains("storage.key_secret"), "{line}");
    }
    node.restart().await;
    alice.session.expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_wrapping_of_the_data_directory_changes_with_one_start() {
    let first = format!("first-{}", "s".repeat(32));
    let second = format!("second-{}", "s".repeat(32));
    let node = Node::start().await;
    let alice = node.register("alice").await;
    assert_eq!(node.stop().await, Some(0));
    let secret = |key: &str| {
        let command = Janua::command(["cluster", "secret", "--data-dir"]).and(node.data_dir());
        command.with("JANUA_STORAGE__KEY_SECRET", key).run()
    };
    let members_secret = secret("").await.expect_success().stdout;
    let has_it_bare = || {
        let stored = fs::read(node.data_dir().join("cluster.secret")).unwrap();
        String::from_utf8_lossy(&stored).contains(members_secret.trim())
    };
    assert!(has_it_bare() && members_secret.len() > 32);
    let same_directory = || Node::prepare().with_data_in(node.data_dir());
    let wrapped = same_directory().with("storage.key_secret", &first).start().await;
    assert_eq!(wrapped.stop().await, Some(0));
    assert!(!has_it_bare());
    assert_eq!(secret(&first).await.expect_success().stdout, members_secret);
    secret("").await.expect_failure(1, "storage.key_file");
    let (code, line) = run_until_exit(&same_directory()).await;
    assert_eq!(code, Some(1), "the key lies bare no more: {line}");
    let changed = same_directory()
        .with("storage.key_secret", &second)
        .with("storage.previous_key_secret", &first)
        .start()
        .await;
    assert_eq!(changed.stop().await, Some(0));
    let (code, _) = run_until_exit(&same_directory().with("storage.key_secret", &first)).await;
    assert_eq!(code, Some(1), "the old wrapping opens nothing any more");
    secret(&first).await.expect_failure(1, "cluster.secret");
    assert_eq!(secret(&second).await.expect_success().stdout, members_secret);
    let node = same_directory().with("storage.key_secret", &second).start().await;
    node.api.me(&alice.session.access_token).await.expect_ok(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn a_load_peak_after_a_start_is_served() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    for _ in 0..5 {
        node.restart().await;
        let token = alice.session.access_token.clone();
        let answers = janua_tests::concurrently(64, |_| {
            let api = node.api.over_new_connections();
            let token = token.clone();
            async move { api.me(&token).await.status }
        });
        let refused = answers.await.into_iter().filter(|status| *status != 200).count();
        assert_eq!(refused, 0, "of 64");
    }
}
