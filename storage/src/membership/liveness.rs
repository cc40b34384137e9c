//! Liveness of a cluster's members, as determined by a stopped node from the addresses in its
//! directory.

use std::collections::BTreeSet;
use std::time::Duration;
use std::{fmt, io};

use futures::future::join_all;
use janua_base::timestamp::Timestamp;
use janua_base::version::NEWEST;
use janua_engine::link::wire::Hello;
use janua_engine::link::{self, Channel, Identity, Refusal, Rejected, Secrets};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::node_identity::NodeIdentity;

/// Time limit for a live system to accept a connection. TCP repeats a lost request twice within it.
const REACH: Duration = Duration::from_secs(4);

/// Member that responds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LiveMember {
    /// Id of the node.
    pub node: u64,
    /// Address of the node.
    pub address: String,
    /// The node has authenticated itself. Otherwise it may be another program, or a suspended node.
    pub is_authenticated: bool,
}

impl fmt::Display for LiveMember {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { node, address, is_authenticated } = self;
        if *is_authenticated {
            write!(to, "node {node} ({address})")
        } else {
            write!(to, "node {node} ({address}, unauthenticated)")
        }
    }
}

/// Returns the members that respond. Without the cluster's secret no node can authenticate itself,
/// so any listener at a member's address counts as that member.
///
/// Decision: in doubt a member counts as alive, since a cluster that was split in two cannot be
/// merged again.
pub async fn live_members(
    node_identity: &NodeIdentity,
    secrets: Option<&Secrets>,
    now: Timestamp,
) -> Vec<LiveMember> {
    let identity = secrets.and_then(|secrets| Identity::new(secrets, 0, now).ok());
    let calls = node_identity.peers.iter().map(|(node, address)| {
        let identity = identity.as_ref();
        async move {
            let is_authenticated = probe(node_identity, identity, *node, address).await?;
            Some(LiveMember { node: *node, address: address.clone(), is_authenticated })
        }
    });
    join_all(calls).await.into_iter().flatten().collect()
}

/// Checks whether the expected node responds at an address; returns `None` if it certainly does
/// not.
async fn probe(
    node_identity: &NodeIdentity,
    identity: Option<&Identity>,
    node: u64,
    address: &str,
) -> Option<bool> {
    let reached = timeout(REACH, TcpStream::connect(address)).await;
    drop(reached.ok()?.ok()?);
    let Some(identity) = identity else { return Some(false) };
    let cluster = Some(node_identity.cluster);
    let hello = Hello { cluster, to: node, data: NEWEST, ..Hello::default() };
    match link::connect(identity, address, Channel::Control, hello).await {
        Ok((_, theirs)) if theirs.cluster.is_none_or(|theirs| theirs == node_identity.cluster) => {
            Some(true)
        }
        Ok(_) => None,
        Err(error) => (!belongs_elsewhere(&error)).then_some(false),
    }
}

/// Checks whether a node with the same secret has reported that it does not belong to the cluster.
fn belongs_elsewhere(error: &io::Error) -> bool {
    matches!(Rejected::reason(error), Some(Refusal::OtherCluster | Refusal::NoCluster(_)))
}

/// Checks whether a group would have a quorum if this directory's node ran again beside the live
/// ones. During a change both sets of voters need one.
pub fn would_have_quorum(voters: &[BTreeSet<u64>], me: u64, members: &[LiveMember]) -> bool {
    let is_there = |id: &&u64| **id == me || members.iter().any(|other| other.node == **id);
    let has_quorum = |set: &BTreeSet<u64>| 2 * set.iter().filter(is_there).count() > set.len();
    !members.is_empty() && !voters.is_empty() && voters.iter().all(has_quorum)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use tokio::net::TcpListener;

    use super::*;

    fn members(nodes: &[u64]) -> Vec<LiveMember> {
        let of =
            |node: &u64| LiveMember { node: *node, address: String::new(), is_authenticated: true };
        nodes.iter().map(of).collect()
    }

    #[test]
    fn a_quorum_is_counted_in_each_set_of_voters() {
        let of_three = [BTreeSet::from([1, 2, 3])];
        assert!(would_have_quorum(&of_three, 1, &members(&[2])));
        assert!(!would_have_quorum(&of_three, 1, &members(&[])));
        assert!(!would_have_quorum(&of_three, 1, &members(&[4, 5])));
        let of_five = [BTreeSet::from([1, 2, 3, 4, 5])];
        assert!(!would_have_quorum(&of_five, 1, &members(&[2])));
        assert!(would_have_quorum(&of_five, 1, &members(&[2, 3])));
        let changing = [BTreeSet::from([1, 2, 3]), BTreeSet::from([3, 4, 5])];
        assert!(!would_have_quorum(&changing, 1, &members(&[2])));
        assert!(would_have_quorum(&changing, 1, &members(&[3, 4])));
    }

    #[tokio::test]
    async fn an_open_port_may_belong_to_the_member() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let there = listener.local_addr().expect("an address").to_string();
        let gone = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let nowhere = gone.local_addr().expect("an address").to_string();
        drop(gone);
        let node_identity = NodeIdentity {
            removed: Default::default(),
            node: 1,
            cluster: [1; 16],
            shards: 1,
            incarnation: 1,
            agreed: NEWEST,
            founded: true,
            address: None,
            supersedes: Vec::new(),
            peers: BTreeMap::from([(2, there.clone()), (3, nowhere)]),
        };
        let found = live_members(&node_identity, None, Timestamp::MIN).await;
        assert_eq!(found, [LiveMember { node: 2, address: there, is_authenticated: false }]);
    }
}
