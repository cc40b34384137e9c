//! Search for nodes whose addresses have changed. While a known node cannot be reached, this node
//! contacts the addresses in `cluster.join`. The hello of each member contains its present address
//! and those of the nodes that it reaches.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::time::sleep;

use super::connect::{connect, resolve};
use super::identity::Channel;
use super::{Link, Refusal, Rejected};

/// Minimum and maximum pause between two searches.
const PAUSE: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(8));

/// Searches until the link closes.
pub async fn discover(link: Arc<Link>, seeds: Vec<String>) {
    let mut pause = PAUSE.0;
    loop {
        tokio::select! {
            () = link.closed() => return,
            () = sleep(pause) => {}
        }
        if !link.misses_nodes() {
            pause = PAUSE.0;
            continue;
        }
        join_all(seeds.iter().map(|seed| link.contact_seed(seed))).await;
        pause = (pause * 2).min(PAUSE.1);
    }
}

impl Link {
    /// Checks whether this node does not reach some other one.
    fn misses_nodes(&self) -> bool {
        self.peers.lock().values().any(|peer| !peer.is_up())
    }

    /// Contacts every address of a name, and records the members that respond.
    async fn contact_seed(&self, seed: &str) {
        for address in resolve(seed).await.unwrap_or_default() {
            let hello = self.member_hello(0);
            let met = connect(&self.identity(), &address, Channel::Control, hello).await;
            match met {
                Ok((_, theirs)) => self.record_process(&theirs),
                Err(problem) => tracing::debug!(address, %problem, "no member responds"),
            }
        }
    }

    /// Checks that this node reaches a new node, which waits for its admission, at an address.
    pub async fn check_joining_node(&self, address: &str) -> Result<(), String> {
        let hello = self.member_hello(0);
        let problem = match connect(&self.identity(), address, Channel::Control, hello).await {
            Ok((_, theirs)) => format!("the address belongs to node {}", theirs.from),
            Err(error) => match Rejected::reason(&error) {
                Some(Refusal::NoCluster(_)) => return Ok(()),
                _ => error.to_string(),
            },
        };
        Err(format!(
            "node {} does not reach the new node at {address}: {problem} (cluster.advertise)",
            self.node
        ))
    }
}
