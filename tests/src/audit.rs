//! Verification of the audit chain in the data directory of a stopped node.

use std::path::Path;

use janua_base::ids::TenantNumber;
use janua_engine::{Components, Options, Shards};
use janua_state::identity::audit;
use janua_storage::replication::StateMachine;

/// Returns every event of the default tenant as a line of an export.
pub async fn export(data_dir: &Path) -> Vec<String> {
    janua::register_extensions();
    let shards = Shards::open(Options::new(data_dir), Components::new(StateMachine)).await;
    let shards = shards.unwrap_or_else(|error| panic!("{error}"));
    let records = shards.of(TenantNumber::DEFAULT).read().await.expect("the shard serves");
    let mut lines = Vec::new();
    audit::export(&records, TenantNumber::DEFAULT, |line| lines.push(line)).expect("events");
    drop(records);
    shards.close().await;
    lines
}

/// Verifies the whole chain of the default tenant; returns the number of events.
pub async fn verify_chain(data_dir: &Path) -> u64 {
    verified(Options::new(data_dir)).await
}

/// Verifies the chain in the data directory of a cluster member; returns the number of events.
pub async fn verify_member_chain(data_dir: &Path, shards: u64) -> u64 {
    let shards = u16::try_from(shards).expect("a few shards");
    verified(Options { shards, ..Options::new(data_dir) }).await
}

async fn verified(options: Options) -> u64 {
    janua::register_extensions();
    let shards = Shards::open(options, Components::new(StateMachine)).await;
    let shards = shards.unwrap_or_else(|error| panic!("{error}"));
    let shard = shards.of(TenantNumber::DEFAULT);
    // A stopped cluster's member leads nothing alone, but its replica must be complete too.
    let records = shard.read().await.or_else(|_| shard.follow()).expect("a replica");
    let verified = audit::verify(&records, TenantNumber::DEFAULT).expect("the events can be read");
    drop(records);
    shards.close().await;
    assert!(verified.first_invalid.is_none(), "the chain is broken: {verified:?}");
    verified.checked
}
