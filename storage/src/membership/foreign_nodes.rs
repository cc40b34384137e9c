//! Search for foreign nodes at the addresses in `cluster.join`. They show that two clusters may serve one public
//! address, for example after one backup was restored on several machines.
//!
//! Decision: a foreign node only degrades the status, and stops nothing. No node can tell which of the
//! clusters has the right data, so an automatic stop could hit the wrong one.
//!
//! Decision: the probe connects like a client, without this node's id. The other cluster may have a member
//! with the same id, and would take the probe for that member.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use janua_base::ids::ShardId;
use janua_engine::link::wire::Hello;
use janua_engine::link::{self, Channel, Identity, Refusal, Rejected};
use tokio::time::{MissedTickBehavior, interval};

use super::Inner;

const INTERVAL: Duration = Duration::from_secs(10);

const KEEP_ONE: &str = "keep one cluster, and stop the other nodes or let them join it with empty data \
                        directories; or correct cluster.join";

/// Runs until it is aborted.
pub async fn run(inner: Arc<Inner>) {
    let mut rounds = interval(INTERVAL);
    rounds.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        rounds.tick().await;
        let searches: Vec<_> = inner.options.seeds.iter().map(|seed| inner.search(seed)).collect();
        let found = join_all(searches).await.concat();
        let mut known = inner.foreign_nodes.lock();
        for problem in found.iter().filter(|problem| !known.contains(problem)) {
            tracing::warn!("{problem}");
        }
        *known = found;
    }
}

impl Inner {
    /// Describes the foreign nodes at all addresses of a name.
    async fn search(&self, seed: &str) -> Vec<String> {
        let addresses = link::resolve(seed).await.unwrap_or_default();
        let probes: Vec<_> = addresses.iter().map(|address| self.probe(address)).collect();
        let reasons = join_all(probes).await;
        let found = addresses.iter().zip(reasons).filter_map(|(address, reason)| {
            let place =
                if address == seed { seed.to_owned() } else { format!("{seed} ({address})") };
            Some(format!("the node at {place} in cluster.join {}", reason?))
        });
        found.collect()
    }

    /// Returns the reason why the node at an address is foreign, and the remedy.
    async fn probe(&self, address: &str) -> Option<String> {
        let secrets = self.secrets.lock().clone();
        let identity = Identity::new(&secrets, 0, self.link.clock().system_time()).ok()?;
        let hello = Hello { run: self.link.run(), ..Hello::default() };
        match link::connect(&identity, address, Channel::Control, hello).await {
            Ok((_, theirs)) if theirs.cluster != self.link.cluster() => {
                Some(format!("belongs to another cluster: {KEEP_ONE}"))
            }
            Ok((_, theirs)) if self.link.is_removed(theirs.from) => {
                Some("was removed from this cluster: stop it".into())
            }
            Ok((_, theirs)) => (!self.is_other_member(theirs.from))
                .then(|| format!("is no member of this cluster: {KEEP_ONE}")),
            Err(error) => (Rejected::reason(&error) == Some(&Refusal::OtherSecret))
                .then(|| format!("has another cluster.secret: {KEEP_ONE}")),
        }
    }

    fn is_other_member(&self, id: u64) -> bool {
        // A replica that is behind may lack the record of a new node.
        let is_unknown = self.shards.shard(ShardId(0)).has_caught_up()
            && self.nodes().is_ok_and(|nodes| nodes.iter().all(|node| node.id != id));
        id != self.me() && !is_unknown
    }
}
