//! Founding, status, backup and restore without the program.

use std::fs;
use std::time::Duration;

use janua::RecoveryKey;
use janua::api::{Health, NewUser};
use janua_tests::command::Backup;
use janua_tests::{Node, wait};

use super::builder;

#[tokio::test]
async fn an_application_restores_its_own_backup_and_resumes() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name| directory.path().join(name);
    let original = builder(&path("original"));
    original.init_cluster().unwrap();
    let node = original.clone().start().await.unwrap();
    let status = node.cluster().status().await.unwrap();
    assert_eq!(
        (status.health, status.nodes.len(), status.deliveries_paused_at),
        (Health::Healthy, 1, None)
    );
    let mut events = node.tenant("default").events().start().await.unwrap();
    let ada = node
        .tenant("default")
        .users()
        .create(NewUser::with_email("ada@example.com"))
        .await
        .unwrap();
    let cursor = events.next().await.unwrap().unwrap().cursor;
    let file = path("monday.backup");
    let key = RecoveryKey::generate();
    assert!(!format!("{key:?}").contains(&key.expose()));
    let backup = node.cluster().backup(&file, &key).await.unwrap();
    assert_eq!(backup.bytes, fs::metadata(&file).unwrap().len());
    let error = async |result: Result<_, janua::Error>| {
        result.map(drop::<janua::Restored>).unwrap_err().to_string()
    };
    assert!(
        node.cluster()
            .backup(&file, &key)
            .await
            .unwrap_err()
            .to_string()
            .contains("exists already")
    );
    node.shutdown().await.unwrap();
    assert!(node.cluster().backup(path("late"), &key).await.is_err());
    assert!(!path("late").exists() && !path("late.partial").exists());

    let copy = builder(&path("copy"));
    assert!(error(original.restore(&file, &key).await).await.contains("is not empty"));
    assert!(
        error(copy.restore(&file, &RecoveryKey::generate()).await).await.contains("recovery key")
    );
    let other_shards = copy.clone().set("cluster.shards", 4);
    assert!(error(other_shards.restore(&file, &key).await).await.contains("cluster.shards = 2"));
    let restored = copy.restore(&file, &key.expose().parse().unwrap()).await.unwrap();
    assert!(restored.to_string().contains("API keys and access keys that were revoked"));
    let node = copy.start().await.unwrap();
    assert_eq!(node.tenant("default").users().get(&ada.id).await, Ok(ada));
    let resumed = node.tenant("default").events().after(cursor).start().await;
    assert_eq!(resumed.unwrap_err().code(), "epoch_changed");
    assert!(node.cluster().status().await.unwrap().deliveries_paused_at.is_some());
    node.cluster().resume().await.unwrap();
    assert_eq!(node.cluster().status().await.unwrap().deliveries_paused_at, None);
    node.shutdown().await.unwrap();
}

/// The runner starts a process for each test, and the program takes this backup.
#[tokio::test]
async fn a_process_that_has_run_no_node_restores_and_starts() {
    let original = Node::start().await;
    let ada = original.register("ada").await;
    let directory = original.directory();
    let backup = Backup::of(&original, directory).await;
    let shards = original.setup().setting("cluster.shards").unwrap();
    let copy = builder(&directory.join("copy")).set("cluster.shards", shards);
    copy.restore(&backup.file, &backup.key.parse().unwrap()).await.unwrap();
    let node = copy.start().await.unwrap();
    node.tenant("default").users().get(&ada.id).await.unwrap();
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn the_first_start_with_a_schedule_returns_the_recovery_key() {
    let directory = tempfile::tempdir().unwrap();
    let backups = directory.path().join("backups");
    let builder = builder(&directory.path().join("data")).backups(&backups, Duration::from_secs(1));
    builder.init_cluster().unwrap();
    let node = builder.clone().start().await.unwrap();
    let key = node.recovery_key().await.unwrap();
    node.cluster().set_recovery_key(&key).await.unwrap();
    let other = RecoveryKey::generate();
    let Err(janua::Error::Api(conflict)) = node.cluster().set_recovery_key(&other).await else {
        panic!()
    };
    assert_eq!(conflict.code(), "recovery_key_conflict");
    wait::until("a backup is written", async || {
        let mut files = fs::read_dir(&backups).ok()?.flatten();
        files.find(|file| file.path().extension().is_some_and(|it| it == "backup"))
    })
    .await;
    node.cluster().replace_recovery_key(&other).await.unwrap();
    node.shutdown().await.unwrap();
    let node = builder.start().await.unwrap();
    assert!(node.recovery_key().await.is_none());
    node.shutdown().await.unwrap();
}
