//! `janua cluster invite`: prints the invitation that configures a further node.
//!
//! Invariant: the invitation is no argument of a command. `sudo` logs arguments, and the shell keeps them in its history.

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use janua::config;
use janua_storage::membership::node_identity::NodeIdentity;
use serde_json::json;
use toml::Table;

use crate::cli::Settings;
use crate::failure::{Failure, failed};
use crate::output::{print_error, print_result};

/// Beginnings of the keys that a node does not pass on.
const OWN_KEYS: [&str; 6] = [
    "node.",
    "bootstrap.",
    "cluster.listen",
    "cluster.advertise",
    "storage.key_",
    "storage.previous_key_",
];

/// Prints the invitation, which contains the settings of this node.
pub fn run(settings: &Settings, as_json: bool) -> Result<(), Failure> {
    let (config, mut given) =
        config::load_given(&settings.inputs()?, false).map_err(Failure::Configuration)?;
    let cluster = &config.cluster;
    let listen = config.cluster.listen;
    let mut members = vec![cluster.advertise.clone().unwrap_or_else(|| listen.to_string())];
    // The nodes in this node's own file may have been replaced since it was written.
    let identity = NodeIdentity::read(&config.node.data_dir).map_err(failed)?;
    let peers = identity.into_iter().flat_map(|identity| identity.peers.into_values());
    for address in cluster.join.iter().cloned().chain(peers) {
        if !members.contains(&address) {
            members.push(address);
        }
    }
    given.retain(|key, _| !OWN_KEYS.iter().any(|own| key.starts_with(own)));
    given.insert("cluster.join".into(), members.into());
    given.insert("cluster.secret".into(), super::secret(&config)?.expose().into());
    given.insert("http.public_url".into(), config.http.public_url.as_str().into());
    let text = BASE64_URL_SAFE_NO_PAD.encode(serde_json::to_vec(&given).map_err(failed)?);
    if listen.ip().is_loopback() {
        print_error(&format!(
            "warning: cluster.listen is {listen}, on loopback, so no other machine can join. \
             Set it to this machine's private address, restart the node, and invite again."
        ));
    }
    if let Some(advice) = config::member_advice(&config) {
        print_error(&format!("advice: {advice}"));
    }
    print_error(
        "On the next machine, run `janua init --join`; with sudo, if it has the package. Paste this invitation when it asks.\n\
         It contains secrets: keep it private.",
    );
    let object = json!({ "event": "clusterInvite", "invitation": text });
    print_result(as_json, &object, &format!("{text}\n"))
}

/// Returns the settings in an invitation.
pub fn parse(text: &str) -> Option<Table> {
    serde_json::from_slice(&BASE64_URL_SAFE_NO_PAD.decode(text.trim()).ok()?).ok()
}
