//! Verification of the audit chain in the data directory of a stopped node.

use std::path::Path;

use janua_base::ids::TenantNumber;
use janua_engine::{Components, Options, Shards, shards_of};
use janua_state::identity::audit;
use janua_storage::replication::StateMachine;

/// Opens the data directory of a stopped node.
pub async fn open(data_dir: &Path) -> Shards {
    janua::register_extensions();
    let shards = shards_of(data_dir).expect("a data directory");
    let options = Options { shards, ..Options::new(data_dir) };
    let opened = Shards::open(options, Components::new(StateMachine)).await;
    opened.unwrap_or_else(|error| panic!("{error}"))
}

/// Returns every event of the default tenant as a line of an export.
pub async fn export(data_dir: &Path) -> Vec<String> {
    let shards = open(data_dir).await;
    let records = shards.of(TenantNumber::DEFAULT).read().await.expect("the shard serves");
    let mut lines = Vec::new();
    audit::export(&records, TenantNumber::DEFAULT, |line| lines.push(line)).expect("events");
    drop(records);
    shards.close().await;
    lines
}

/// Verifies the whole chain of the default tenant; returns the number of events.
pub async fn verify_chain(data_dir: &Path) -> u64 {
    let shards = open(data_dir).await;
    let shard = shards.of(TenantNumber::DEFAULT);
    // A stopped cluster's member leads nothing alone, but its replica must be complete too.
    let records = shard.read().await.or_else(|_| shard.follow()).expect("a replica");
    let verified = audit::verify(&records, TenantNumber::DEFAULT).expect("the events can be read");
    drop(records);
    shards.close().await;
    assert!(verified.first_invalid.is_none(), "the chain is broken: {verified:?}");
    verified.checked
}
