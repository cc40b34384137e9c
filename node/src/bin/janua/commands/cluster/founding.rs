//! `janua cluster init`: allows a node with an empty data directory to create a new cluster.
//!
//! Decision: the permission is a file in the data directory, not a flag of `janua serve`. A flag
//! would remain in the configuration of the service. A node that has lost its disk would then
//! create a second, empty cluster.

use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use janua::serve::data_dir::{PERMISSION, make_private};
use janua_engine::files::{RealDisk, write_durably};
use janua_engine::{is_in_use, reject_obsolete};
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
    reject_obsolete(directory).map_err(failed)?;
    let shown = directory.display();
    if let Some(identity) = NodeIdentity::read(directory).map_err(failed)? {
        let cluster = hex(&identity.cluster);
        return Err(failed(format!("{shown} already belongs to cluster {cluster}")));
    }
    if directory.join("format").exists() {
        return Err(failed(format!("{shown} already contains a cluster: start the node")));
    }
    permit(directory)?;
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

/// Allows the next start in this directory to create a cluster.
pub fn permit(directory: &Path) -> Result<(), Failure> {
    make_private(directory)?;
    let written = write_durably(&RealDisk, &directory.join(PERMISSION), b"");
    written.map_err(|error| failed(format!("{} cannot be written: {error}", directory.display())))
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
