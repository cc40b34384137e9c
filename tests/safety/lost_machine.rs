//! The permission to create a cluster, `janua init --backup`, and the restore on a new machine.

use std::fs;
use std::os::unix::fs::{MetadataExt, chown};
use std::path::Path;

use axum::Router;
use axum::http::{StatusCode, Uri};
use janua_tests::node::Api;
use janua_tests::requirements::{Requirement, require};
use janua_tests::{User, directories, wait};
use serde_json::{Value, json};
use tempfile::tempdir;
use tokio::net::TcpListener;

use crate::one_file::{USER, init, janua, serve, settings, succeed};

const RESTORE: &str = "restore --scheduled latest --recovery-key-file recovery.key";
const EMPTY_BUCKET: &str =
    r#"<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"></ListBucketResult>"#;

fn api(listening: &Value) -> Api {
    Api::new(&format!("http://{}", listening["address"].as_str().expect("an address")))
}

fn recovery_key(output: &str) -> Option<&str> {
    output.split_whitespace().find(|word| word.starts_with("jrk_"))
}

async fn expect_no_founding(home: &Path, line: &str) {
    let refused = janua(home, line).run().await.expect_failure(1, "`janua restore`");
    refused.expect_failure(1, "`janua cluster init`");
}

#[tokio::test]
async fn a_lost_data_directory_becomes_no_empty_cluster() {
    let directory = tempdir().unwrap();
    let home = directory.path();
    init(home, "").await;
    expect_no_founding(home, "serve --replace").await;
    serve(home, "").await.0.kill_9();

    let other = tempdir().unwrap();
    let flags = format!("--backup backups --set node.data_dir={}/data", home.display());
    assert_eq!(recovery_key(&init(other.path(), &flags).await), None);
    assert!(!home.join("data/create-cluster").exists());

    fs::remove_dir_all(home.join("data")).unwrap();
    expect_no_founding(home, "serve").await;
    succeed(home, "cluster init").await;
    serve(home, "").await;
}

#[tokio::test]
async fn the_same_init_and_the_printed_key_restore_a_lost_machine() {
    let all = [(); 4].map(|()| tempdir().unwrap());
    let [store, lost, early, new] = all.each_ref().map(tempfile::TempDir::path);
    let flags = format!(
        "--backup {}/janua --set passwords.memory_kib=64 --set passwords.iterations=1",
        store.display()
    );
    // This machine finds no backup yet, as with a missing mount.
    let printed = init(early, &flags).await;
    assert!(recovery_key(&printed).is_some() && printed.contains("no backups"), "{printed}");
    let printed = init(lost, &flags).await;
    let key = recovery_key(&printed).unwrap();
    for file in directories::files(lost) {
        assert!(!String::from_utf8_lossy(&fs::read(file).unwrap()).contains(key));
    }
    let (mut node, listening) = serve(lost, "").await;
    node.log.wait_for("backup is complete").await;
    let ada = User::register(api(&listening), "ada").await;
    succeed(lost, "backup --scheduled").await;
    node.kill_9();

    let printed = init(new, &flags).await;
    assert!(printed.contains(RESTORE) && recovery_key(&printed).is_none(), "{printed}");
    expect_no_founding(new, "serve").await;
    fs::copy(lost.join("janua.key"), early.join("janua.key")).unwrap();
    janua(early, "serve").run().await.expect_failure(1, "another key");
    for home in [new, early] {
        fs::write(home.join("recovery.key"), key).unwrap();
        succeed(home, RESTORE).await;
        assert!(!home.join("data/create-cluster").exists());
        let (_node, listening) = serve(home, "").await;
        let api = api(&listening);
        wait::until("the node is ready", async || {
            (api.get("/health/ready").await.status == 200).then_some(())
        })
        .await;
        api.login(&ada.email, &ada.password).await.expect_ok(200);
        succeed(home, "backup later").await;
        succeed(home, "restore later --check --recovery-key-file recovery.key").await;
    }
}

#[tokio::test]
async fn init_writes_nothing_without_a_usable_store_or_output() {
    let home = tempdir().unwrap();
    for (store, code) in [("/dev/null/backups", 1), ("s3://", 2), ("gs://bucket", 2)] {
        let done = janua(home.path(), "init a.example --backup").and(store).run().await;
        assert_eq!(done.code, Some(code), "{store}: {}", done.stderr);
        assert_eq!(fs::read_dir(home.path()).unwrap().count(), 0, "{store}");
    }
    let unseen = janua(home.path(), "init a.example --backup backups");
    unseen.writing_to(Path::new("/dev/full")).run().await.expect_failure(1, "standard output");
    assert!(directories::files(home.path()).is_empty());
}

#[tokio::test]
async fn init_stores_the_variables_with_which_it_has_listed_the_bucket() {
    let bucket = Router::new().fallback(|uri: Uri| async move {
        let is_valid = uri.to_string().contains("valid-id");
        (if is_valid { StatusCode::OK } else { StatusCode::FORBIDDEN }, EMPTY_BUCKET)
    });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, bucket).into_future());
    let home = tempdir().unwrap();
    let init_with = |id: &str| {
        janua(home.path(), "init a.example --backup s3://bucket/a/b/")
            .with("AWS_ENDPOINT_URL", &endpoint)
            .with("AWS_ACCESS_KEY_ID", id)
            .with("AWS_SECRET_ACCESS_KEY", "secret")
    };
    init_with("other-id").run().await.expect_failure(1, "s3://bucket");
    assert_eq!(fs::read_dir(home.path()).unwrap().count(), 0);
    init_with("valid-id").run().await.expect_success();
    assert!(succeed(home.path(), "restore --list").await.stdout.contains("s3://bucket/a/b/"));
    let backup = settings(home.path()).await["backup"].take();
    assert_eq!((&backup["interval"], &backup["keep"]), (&json!("1day"), &json!(14)));
    assert_eq!(backup["continuous"], "10s");
}

#[tokio::test]
#[ignore = "needs root"]
async fn root_prepares_the_store_and_checks_the_key_for_the_user_of_the_node() {
    require(Requirement::Chown);
    let home = tempdir().unwrap();
    let store = tempdir().unwrap();
    chown(home.path(), Some(USER), Some(USER)).unwrap();
    fs::write(store.path().join("notes"), "of root").unwrap();
    let shared = janua(home.path(), "init a.example --backup").and(store.path());
    shared.run().await.expect_failure(1, "chown");
    init(home.path(), &format!("--backup {}/a/b", store.path().display())).await;
    assert_eq!(store.path().join("a/b").metadata().unwrap().uid(), USER);

    succeed(home.path(), "config check").await;
    chown(home.path().join("janua.key"), Some(0), Some(0)).unwrap();
    janua(home.path(), "config check").run().await.expect_failure(2, "storage.key_file");
}
