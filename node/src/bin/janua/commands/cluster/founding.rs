//! `janua cluster init`: allows a node with an empty data directory to create a new cluster.

use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use janua::serve::permission;
use janua_engine::is_in_use;
use janua_storage::membership::node_identity::{NodeIdentity, hex};
use serde_json::json;

use crate::cli::Settings;
use crate::failure::{Failure, failed};
use crate::output::print_result;
use crate::ownership::become_owner;

/// Time limit for a waiting node to create the cluster.
const CREATION: Duration = Duration::from_secs(60);
/// Interval at which the waiting node is checked.
const CHECK: Duration = Duration::from_millis(50);

/// Writes the permission. If the node is already waiting, returns after it has created the cluster.
pub fn run(settings: &Settings, as_json: bool) -> Result<(), Failure> {
    let config = settings.load()?;
    let directory = &config.node.data_dir;
    become_owner(directory)?;
    permission::grant(directory)?;
    let shown = directory.display();
    let created = if is_in_use(directory) { Some(wait_for_cluster(directory)?) } else { None };
    let cluster = created.as_ref().map(|identity| hex(&identity.cluster));
    let founded = created.as_ref().map(|identity| identity.founded);
    let text = match &cluster {
        None => {
            format!(
                "The next start of the node with data directory {shown} creates a new cluster.\n"
            )
        }
        Some(cluster) if founded == Some(true) => {
            format!("Created cluster {cluster}. The output of the node contains its keys.\n")
        }
        Some(cluster) => {
            format!("The node has joined the existing cluster {cluster}. No cluster was created.\n")
        }
    };
    let object = json!({ "event": "clusterInit", "cluster": cluster, "created": founded });
    print_result(as_json, &object, &text)
}

fn wait_for_cluster(directory: &Path) -> Result<NodeIdentity, Failure> {
    let deadline = Instant::now() + CREATION;
    while Instant::now() < deadline {
        if let Some(identity) = NodeIdentity::read(directory).map_err(failed)? {
            return Ok(identity);
        }
        sleep(CHECK);
    }
    Err(failed("the node has not created the cluster in time: see its log"))
}
