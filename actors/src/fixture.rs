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
    start_runtime_with(directory, SystemClock::default(), Options::default()).await
}

/// Starts such a node with this clock and these options.
pub async fn start_runtime_with(directory: &Path, clock: SystemClock, options: Options) -> Runtime {
    let storage = janua_engine::Options { shards: 1, ..janua_engine::Options::new(directory) };
    let shards = Shards::open(storage, Components::new(StateMachine)).await.expect("open shards");
    let cost = Cost { memory_kib: 64, iterations: 1, parallelism: 1 };
    let options = Options { cost, ..options };
    let clock = Arc::new(clock);
    let runtime = Runtime::start(Arc::new(shards), Key::new([1; 32]), clock, options);
    runtime.await.expect("a runtime")
}
