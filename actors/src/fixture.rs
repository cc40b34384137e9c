//! A node with actors and storage, for tests.

use std::path::Path;
use std::sync::Arc;

use janua_base::encryption::Key;
use janua_engine::{Components, Shards};
use janua_services::clock::SystemClock;
use janua_services::hashing::Cost;
use janua_storage::replication::StateMachine;

use crate::runtime::{Options, Runtime};

/// Starts the actors of a node that leads its only shard.
pub async fn start_runtime(directory: &Path) -> Runtime {
    let options = janua_engine::Options { shards: 1, ..janua_engine::Options::new(directory) };
    let shards = Shards::open(options, Components::new(StateMachine)).await.expect("open shards");
    let cost = Cost { memory_kib: 64, iterations: 1, parallelism: 1 };
    let options = Options { cost, ..Options::default() };
    let clock = Arc::new(SystemClock::default());
    let runtime = Runtime::start(Arc::new(shards), Key::new([1; 32]), clock, options);
    runtime.await.expect("a runtime")
}
