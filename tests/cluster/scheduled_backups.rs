//! Scheduled backups in a bucket of SeaweedFS, and the guide that restores a cluster from it.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;
use std::time::Duration;

use futures::{StreamExt, stream};
use janua_base::backup_stamp::BackupStamp;
use janua_base::secret::Secret;
use janua_services::backup_store::{
    BackupName, BackupStore, Bucket, BucketCredentials, BucketSettings,
};
use janua_tests::cluster::{Cluster, OPERATOR_TOKEN, free_address};
use janua_tests::node::{answer, client};
use janua_tests::process::{Lines, Process};
use janua_tests::program::{janua, workspace};
use janua_tests::seaweedfs::{BUCKET, KEY_ID, SECRET, SeaweedFs};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};

const PART_BYTES: usize = 5 << 20;

fn store(server: &SeaweedFs, secret: &str) -> BackupStore {
    let settings = BucketSettings {
        name: BUCKET.into(),
        endpoint: Some(server.endpoint.clone()),
        region: "us-east-1".into(),
        prefix: "janua".into(),
        credentials: BucketCredentials::AccessKey {
            id: KEY_ID.into(),
            secret: Secret::given(secret),
            session_token: None,
        },
        trust: None,
        part_bytes: PART_BYTES,
        timeout: Duration::from_secs(60),
    };
    BackupStore::Bucket(Box::new(Bucket::new(settings, Default::default()).unwrap()))
}

/// Uploads a large backup of another cluster, and checks its content. Returns its name.
async fn upload_in_three_parts(server: &SeaweedFs) -> BackupName {
    let name = BackupName::new([7; 16], BackupStamp::default());
    let chunk = |number: u8| vec![number; PART_BYTES / 10 + 1];
    let chunks = || stream::iter((0..21).map(chunk).map(Ok)).boxed();
    let rejected = store(server, "wrong").put(&name, chunks()).await.unwrap_err().to_string();
    assert!(rejected.contains("403") && !rejected.contains("X-Amz"), "{rejected}");
    let store = store(server, SECRET);
    let scratch = tempfile::tempdir().unwrap();
    store.put(&name, chunks()).await.unwrap();
    let content = fs::read(store.fetch(&name, scratch.path()).await.unwrap()).unwrap();
    assert!(content == (0..21).map(chunk).collect::<Vec<_>>().concat());
    name
}

/// Returns the code blocks of the guide in one language.
fn blocks(language: &str) -> Vec<String> {
    let guide =
        fs::read_to_string(workspace().join("docs/guides/restore-from-a-bucket.md")).unwrap();
    let start = format!("```{language}\n");
    guide.split(&start).skip(1).map(|rest| rest.split("```").next().unwrap().to_owned()).collect()
}

/// Starts lines of the guide in the directory of a node.
fn start(node: &Node, lines: &str) -> Process {
    let path =
        format!("{}:{}", janua().parent().unwrap().display(), std::env::var("PATH").unwrap());
    let arguments = ["-euc".into(), lines.trim_end().into()];
    Process::run(
        Command::new("bash"),
        vec![("PATH".into(), path)],
        &arguments,
        node.directory(),
        Lines::default(),
    )
}

/// Runs lines of the guide, and returns their output.
async fn run(node: &Node, lines: &str) -> Result<String, String> {
    let mut process = start(node, lines);
    let is_success = process.wait_for_exit().await.success();
    if is_success { Ok(process.output.text()) } else { Err(process.log.text()) }
}

/// Writes the settings of a node into its `janua.toml`, with another address for clients.
fn write_configuration(node: &Node, listen: &str) {
    let arguments = node.setup().arguments();
    let settings = arguments.iter().filter_map(|argument| argument.split_once('='));
    let settings =
        settings.filter(|(key, _)| *key != "http.listen").chain([("http.listen", listen)]);
    let text: String = settings.map(|(key, value)| format!("{key} = \"{value}\"\n")).collect();
    fs::write(node.directory().join("janua.toml"), text).unwrap();
}

/// Returns the complete scheduled backups, newest first.
async fn scheduled(node: &Node) -> Vec<Value> {
    let listed = node.operator(Method::GET, "/admin/backups", None).await;
    let backups = listed.body["data"]["backups"].as_array().cloned().unwrap_or_default();
    backups
        .into_iter()
        .filter(|one| one["actor"] == "schedule" && one["status"] == "complete")
        .collect()
}

#[tokio::test]
#[ignore = "needs SeaweedFS"]
async fn a_destroyed_cluster_is_restored_from_its_bucket_as_the_guide_says() {
    let server = SeaweedFs::start().await;
    let receiver = WebhookReceiver::start().await;
    let foreign = upload_in_three_parts(&server).await;
    let [operator, first_backup, recovery_key, verify, restore, serve, status, resume] =
        &blocks("sh")[..]
    else {
        panic!("the guide has other steps");
    };
    let section = blocks("toml").concat();
    let keys = section.lines().filter_map(|line| line.split_once(" = "));
    let keys: Vec<_> =
        keys.map(|(key, value)| (format!("backup.{key}"), value.trim_matches('"'))).collect();
    let mut settings: Vec<_> = keys.iter().map(|(key, value)| (key.as_str(), *value)).collect();
    settings.extend([
        ("backup.endpoint", server.endpoint.as_str()),
        ("backup.interval", "1s"),
        ("backup.keep", "3"),
    ]);
    settings.push(("outbound.allow_private_addresses", "true"));
    let cluster = Cluster::with(3, &settings).await;
    let first = cluster.node(1);
    let second = cluster.node(2);
    let operator_at = |address: &str| {
        operator.replace("localhost:3000", address).replace("jop_…", OPERATOR_TOKEN)
    };

    let key = &first.keys().recovery.unwrap();
    assert!(cluster.nodes()[1..].iter().all(|node| node.keys().recovery.is_none()));
    run(first, &(operator_at(&first.api.address()) + first_backup)).await.unwrap();
    let alice = first.register("alice").await;
    let webhook = json!({ "url": receiver.url(), "events": ["tenant.restored"] });
    answer(first.server(Method::POST, "/webhooks").json(&webhook)).await.expect_ok(201);
    wait::until("the first node writes backups", async || scheduled(second).await.pop()).await;

    first.kill_9();
    let backups = wait::until("its successor has written four backups", async || {
        Some(scheduled(second).await)
            .filter(|all| all.iter().filter(|one| one["node"] != 1).count() >= 4)
    })
    .await;
    let starts: BTreeSet<_> = backups.iter().map(|one| one["startedAt"].as_str()).collect();
    assert_eq!(starts.len(), backups.len(), "at most one in each interval: {backups:?}");
    assert!(second.metric("janua_backup_age_seconds").await.unwrap() < 30.0);
    wait::until("three backups and that of the other cluster remain", async || {
        let stored = store(&server, SECRET).list().await.unwrap();
        assert_eq!(stored[0].0, foreign);
        (stored.len() == 4).then_some(())
    })
    .await;

    let addresses = [free_address(), free_address(), free_address()];
    cluster.nodes().iter().for_each(Node::kill_9);
    for (node, address) in cluster.nodes().iter().zip(&addresses) {
        fs::remove_dir_all(node.data_dir()).unwrap();
        write_configuration(node, address);
    }
    let shell = operator_at(&addresses[0]) + &recovery_key.replace("jrk_…", key);
    let verified = run(first, &format!("{shell}{verify}")).await.unwrap();
    assert!(
        verified.contains(foreign.as_str()) && verified.contains("a complete backup"),
        "{verified}"
    );
    let restored = run(first, &format!("{shell}{restore}")).await.unwrap();
    assert!(restored.contains("SCIM tokens") && restored.contains(resume.trim()), "{restored}");
    let _nodes: Vec<_> = cluster.nodes().iter().map(|node| start(node, serve)).collect();
    let paused = wait::until("the cluster is complete", async || {
        let printed = run(first, &format!("{shell}{} || true", status.trim())).await.ok()?;
        printed.starts_with("degraded: tolerates 1 failure").then_some(printed)
    })
    .await;
    assert!(paused.contains("paused"), "{paused}");
    for address in &addresses {
        let login = client().post(format!("http://{address}/auth/login"));
        answer(login.json(&json!({ "email": alice.email, "password": PASSWORD })))
            .await
            .expect_ok(200);
    }
    assert!(receiver.received().is_empty());
    let extra = operator_at(&addresses[2]) + first_backup;
    assert!(run(first, &extra).await.unwrap_err().contains(resume.trim()));
    run(first, &format!("{shell}{resume}")).await.unwrap();
    assert!(run(first, &extra).await.unwrap().contains("read back"));
    wait::until("it is healthy", async || run(first, &format!("{shell}{status}")).await.ok()).await;
    assert!(receiver.call(0).await.body["epoch"].as_u64() > Some(1));
}
