//! The parts of a started node, and the order in which they stop.

use std::fs::File;
use std::net::SocketAddr;
use std::sync::Arc;

use janua_actors::cluster::backup::ClusterBackups;
use janua_actors::runtime::Runtime;
use janua_base::task::Task;
use janua_engine::Shards;
use janua_http::app::App;
use janua_http::server::RunningServer;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::rejoin;
use crate::config::Config;
use crate::error::{Error, failed};

/// Without the root actor, the node would lead shards but answer no requests. So it stops, and the
/// service manager restarts the process.
const ROOT_ENDED: &str = "the root supervisor has failed, and the node stops";

/// A started node.
pub(crate) struct Running {
    pub config: Config,
    pub app: Arc<App>,
    pub server: RunningServer,
    /// Addresses for clients and for operators.
    pub addresses: (SocketAddr, Option<SocketAddr>),
    /// The locked file that leads commands to the local listener.
    pub local_access: Option<File>,
    pub shards: Arc<Shards>,
    pub runtime: Runtime,
    pub tasks: Vec<Task>,
}

impl Running {
    /// Serves until `stop` is cancelled or the node fails, and then stops all parts.
    pub async fn run(self, stop: CancellationToken) -> Result<(), Error> {
        let Self { config, app, server, shards, runtime, tasks, local_access, .. } = self;
        let serving = async {
            stop.cancelled().await;
            let backups = ClusterBackups::of(runtime.node());
            hand_over(&config, &app, &shards, backups).await;
            drop(local_access);
            server.stop().await;
            backups.write_last_increment().await;
        };
        let served = tokio::select! {
            () = serving => Ok(()),
            () = runtime.ended() => Err(failed(ROOT_ENDED)),
            refusal = shards.rejected() => Err(rejoin::rejected(&config.node.data_dir, &refusal)),
        };
        drop(tasks);
        // Also transfers leaderships that the node received in the meantime.
        shards.transfer_leadership().await;
        runtime.stop().await;
        shards.close().await;
        served
    }
}

/// Transfers leaderships to other nodes. The node then serves for a while, so that load balancers
/// notice that it is not ready. They need not if it is alone.
async fn hand_over(config: &Config, app: &App, shards: &Shards, backups: ClusterBackups<'_>) {
    app.announce_stop();
    // The successor may stop too, before its first increment.
    if shards.link().is_some_and(|link| link.has_successor()) {
        backups.write_last_increment().await;
    }
    shards.transfer_leadership().await;
    let delay = config.http.shutdown_delay.0;
    if !delay.is_zero() && shards.link().is_some_and(|link| link.has_successor()) {
        tracing::info!(?delay, "requests are served until load balancers have noticed the stop");
        sleep(delay).await;
    }
}
