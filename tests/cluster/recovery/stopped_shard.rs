//! A shard with a log entry that it cannot apply.

use std::fs;

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;
use janua_base::version::OLDEST;
use janua_engine::{Components, Logic, Options, Payload, Shards};
use janua_tests::cluster::Cluster;
use janua_tests::command::Janua;
use janua_tests::wait;

use super::Tenant;

/// Logic that accepts any entry.
struct NoRules;

impl Logic for NoRules {
    fn apply(&self, _: &mut Transaction<'_>, _: &Payload) -> Result<Vec<u8>, StorageError> {
        Ok(Vec::new())
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs `tests/run all`"]
async fn a_node_starts_beside_a_shard_that_cannot_apply_its_log() {
    let cluster = Cluster::of(1).await;
    let node = cluster.node(1);
    let tenants = Tenant::in_each_shard(&cluster).await;
    assert_eq!(node.stop().await, Some(0));
    let options =
        Options { shards: cluster.shards() as u16, ..Options::new(node.data_dir().as_path()) };
    let shards = Shards::open(options, Components::new(NoRules)).await.unwrap();
    let entry =
        Payload { proposed: Timestamp::MIN, data_version: OLDEST, content: vec![0xff_u8].into() };
    shards.shard(ShardId(2)).write(entry).await.unwrap();
    shards.shard(ShardId(2)).store_commit_position().await;
    shards.close().await;
    drop(shards);
    fs::remove_dir_all(node.data_dir().join("state")).unwrap();

    node.restart().await;
    node.wait_until_ready().await;
    for tenant in &tenants {
        tenant.log_in(node).await.expect_http(if tenant.shard == 2 { 503 } else { 200 });
    }
    wait::until("the shard counts as one without a quorum", async || {
        let status = Janua::command(["cluster", "status"]).against(node).run().await;
        assert!(status.stdout.contains("shard 2 has stopped"), "{status:?}");
        status.stdout.contains("quorum lost").then_some(())
    })
    .await;
}
