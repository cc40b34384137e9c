//! Admission of new nodes to the cluster, and of returning ones to connections.

use std::collections::BTreeMap;
use std::sync::Arc;

use janua_engine::link::wire::Hello;
use janua_engine::link::{Admission, Channel, Refusal};
use janua_state::cluster::recovery::is_removed;
use janua_state::cluster::{Join, Node, NodeState};
use janua_state::frame::command::Rejection;

use super::control::{ControlResponse, Joined};
use super::monitor::tolerated_failures;
use super::node_identity::hex;
use super::{Inner, ProposalError, read_registry};

impl Inner {
    /// Returns the function that accepts or rejects other nodes.
    pub(super) fn admission(inner: &Arc<Self>) -> Admission {
        let inner = Arc::downgrade(inner);
        Box::new(move |hello| match inner.upgrade() {
            Some(inner) => inner.admit(hello),
            None => Err(Refusal::Other("the node is stopping".into())),
        })
    }

    /// Accepts or rejects another node.
    fn admit(&self, hello: &Hello) -> Result<(), Refusal> {
        {
            let identity = self.identity.lock();
            let theirs = hello.cluster.unwrap_or(identity.cluster);
            if identity.supersedes.contains(&theirs) {
                let node = self.options.name.clone();
                let cluster = hex(&identity.cluster);
                return Err(Refusal::Superseded { node, cluster });
            }
            if theirs != identity.cluster {
                return Err(Refusal::OtherCluster);
            }
        }
        if read_registry(&self.shards, |records| is_removed(records, hello.from)).unwrap_or(false) {
            return Err(Refusal::Removed(hello.from));
        }
        let nodes = self.all_nodes().unwrap_or_default();
        let is_namesake = |node: &&Node| {
            node.id != hello.from && node.name == hello.name && node.state != NodeState::Removed
        };
        match nodes.iter().find(is_namesake).filter(|_| hello.from != 0) {
            Some(node) => Err(Refusal::NameTaken { node: node.id, name: node.name.clone() }),
            None => Ok(()),
        }
    }

    /// Returns the response for a new node that cannot take the name of a member now.
    ///
    /// Invariant: a node that still responds is never replaced. Otherwise a second machine with the same
    /// `node.name` would remove a working member before it has any data itself, and both would be out of
    /// service.
    ///
    /// Invariant: neither is a voter of a shard without a quorum. A replaced node can never return, so only
    /// a recovery could revive that shard, and it loses sessions. The new node waits for that decision.
    async fn protect_namesake(&self, join: &Join) -> Option<ControlResponse> {
        let nodes = self.nodes().unwrap_or_default();
        let is_namesake = |node: &&Node| node.name == join.name && node.ticket != Some(join.ticket);
        let Node { id, name, cluster_address, .. } = nodes.iter().find(is_namesake)?;
        if *id == self.me() || self.link.connect(*id, Channel::Control).await.is_ok() {
            return Some(ControlResponse::Rejected(format!(
                "node {id} ({name}) is running at {cluster_address}: give this node another \
                 node.name"
            )));
        }
        let is_needed = self.shards.iter().any(|shard| {
            let voters = self.voters(shard, &nodes);
            voters.iter().any(|set| set.contains(id))
                && tolerated_failures(&voters, |node| self.link.is_up(node)).is_none()
        });
        (join.replace && is_needed).then(|| {
            ControlResponse::Unavailable(format!(
                "{name} cannot be replaced while one of its shards has no quorum: start an unreachable node \
                 that still has its data, or run `janua cluster recover`"
            ))
        })
    }

    /// Adds a node to the cluster.
    ///
    /// Invariant: no node joins before the record of the cluster's first node exists. Otherwise the
    /// first node would be rejected permanently, and all its replicas moved away.
    pub(super) async fn admit_node(&self, join: Join, public_url: &str) -> ControlResponse {
        if public_url != self.options.public_url {
            return ControlResponse::Rejected(format!(
                "its http.public_url is {public_url}, and that of {} is {own}: start it with --public-url {own}",
                self.options.name,
                own = self.options.public_url
            ));
        }
        if self.all_nodes().unwrap_or_default().is_empty() {
            return ControlResponse::Unavailable("the cluster is being founded".into());
        }
        let name = join.name.clone();
        let node_version = join.version.data;
        let too_old = || self.shards.data_versions().check_node(node_version).err();
        if let Some(problem) = too_old() {
            return ControlResponse::Rejected(problem.to_string());
        }
        if let Some(response) = self.protect_namesake(&join).await {
            return response;
        }
        if let Err(problem) = self.link.check_joining_node(&join.cluster_address).await {
            return ControlResponse::Unavailable(problem);
        }
        let node = match self.propose(&join).await {
            Ok(node) => node,
            Err(ProposalError::Rejected(Rejection::NodeNameTaken)) => {
                return ControlResponse::Rejected(format!(
                    "the cluster has a node {name}, which does not respond: if its data is lost, start \
                     this one with --replace, or run `janua cluster remove {name}` first; otherwise \
                     give this one another node.name"
                ));
            }
            Err(ProposalError::Rejected(rejection)) => {
                let problem = too_old().map(|problem| problem.to_string());
                return ControlResponse::Rejected(
                    problem.unwrap_or_else(|| format!("{rejection:?}")),
                );
            }
            Err(undecided) => {
                let problem = format!("its cluster has no quorum, or is overloaded: {undecided}");
                return ControlResponse::Unavailable(problem);
            }
        };
        tracing::info!(node = node.id, name, "adding a node to the cluster");
        let (cluster, shards) = {
            let identity = self.identity.lock();
            (identity.cluster, identity.shards)
        };
        let nodes = self.nodes().unwrap_or_default();
        let mut peers: BTreeMap<u64, String> =
            nodes.into_iter().map(|node| (node.id, node.cluster_address)).collect();
        peers.insert(self.me(), self.link.address().to_owned());
        peers.remove(&node.id);
        ControlResponse::Joined(Box::new(Joined::new(cluster, node.id, shards, &self.key, peers)))
    }
}
