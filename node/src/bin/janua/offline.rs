//! Access to the data directory of a stopped node.

use std::path::Path;
use std::sync::Arc;

use janua::config::Config;
use janua::serve::wiring;
use janua_actors::cluster::bootstrap::cluster_exists;
use janua_actors::runtime::{self, Runtime};
use janua_base::timestamp::Timestamp;
use janua_engine::stopped_node::RecoverableShard;
use janua_engine::{Components, Options, Shards, shards_of};
use janua_services::clock::{SharedClock, SystemClock};
use janua_storage::cluster_key;
use janua_storage::membership::node_identity::NodeIdentity;
use janua_storage::replication::StateMachine;
use janua_storage::secret_file::WrappingKeys;
use serde_json::{Value, json};

use crate::failure::{Failure, failed};

/// An open data directory. It sends no webhook, mail or text message.
pub struct OfflineNode {
    shards: Arc<Shards>,
    /// The tenants in the directory.
    pub runtime: Runtime,
}

impl OfflineNode {
    /// Opens the data directory of an existing cluster, with its own number of shards.
    pub async fn open(
        config: &Config,
        directory: &Path,
        wrapping: &WrappingKeys,
    ) -> Result<Self, Failure> {
        let shards = shards_of(directory).map_err(failed)?;
        let node_identity = NodeIdentity::read(directory).map_err(failed)?;
        let options = wiring::storage_options(config, node_identity.as_ref());
        let options = Options { data_dir: directory.into(), shards, ..options };
        let shards =
            Arc::new(Shards::open(options, Components::new(StateMachine)).await.map_err(failed)?);
        let clock: SharedClock = Arc::new(SystemClock::default());
        let opened = async {
            if !cluster_exists(&shards).await.map_err(failed)? {
                return Err(failed("the log ends before the cluster was created"));
            }
            let key = cluster_key::open(directory, wrapping).map_err(failed)?;
            let options = runtime::Options {
                is_offline: true,
                ..wiring::actor_options(config, Default::default())?
            };
            Runtime::start(shards.clone(), key, clock, options).await.map_err(failed)
        };
        match opened.await {
            Ok(runtime) => Ok(Self { shards, runtime }),
            Err(failure) => {
                shards.close().await;
                Err(failure)
            }
        }
    }

    /// Writes all pending data and closes the directory.
    pub async fn close(self) {
        self.runtime.stop().await;
        self.shards.close().await;
    }
}

/// Returns a warning for each shard with damaged files.
pub fn damage_as_text(shards: &[RecoverableShard]) -> String {
    let line = |one: &RecoverableShard| {
        let found =
            last_time(one).map_or("no change".into(), |time| format!("the changes until {time}"));
        format!(
            "Warning: the log or snapshot of shard {} is damaged. Its database and other sound files have {found}.\n",
            one.shard
        )
    };
    shards.iter().filter(|one| one.is_damaged).map(line).collect()
}

/// Lists the shards with damaged files, and the time of their data.
pub fn damage_as_json(shards: &[RecoverableShard]) -> Value {
    let object = |one: &RecoverableShard| json!({ "shard": one.shard.0, "time": last_time(one) });
    shards.iter().filter(|one| one.is_damaged).map(object).collect()
}

/// Returns the time of the last entry; `None` for an empty log.
pub fn last_time(shard: &RecoverableShard) -> Option<String> {
    (shard.time > Timestamp::default()).then(|| shard.time.to_string())
}

/// Runs an asynchronous command on a new runtime.
pub fn block_on<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    runtime.map_err(failed)?.block_on(work)
}
