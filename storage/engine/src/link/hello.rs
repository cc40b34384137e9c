//! Exchange of hellos: identity, process and supported versions of both nodes.
//!
//! Invariant: a connection exists only with members that support the agreed version, since others
//! could not read its messages. When a newer version is agreed on, connections with older members
//! end. A node without a number is informed when it requests to join.
//!
//! Invariant: only one process connects with a node's number, and only with all the data that this node once
//! had. A clone, or a node on an old disk image, could vote twice in one term, or help to elect a leader that
//! lacks committed entries.

use janua_base::version::TooOld;

use super::Link;
use super::refusal::Refusal;
use super::wire::{Hello, Welcome};

impl Link {
    /// Returns the hello of this node as a member.
    pub(super) fn member_hello(&self, to: u64) -> Hello {
        Hello {
            cluster: self.cluster(),
            from: self.node,
            to,
            data: self.data_versions.supported(),
            name: self.process.name.clone(),
            address: self.process.address.clone(),
            run: self.process.run,
            writes: self.writes.get().map(|(at_start, _)| *at_start),
            peers: self.known_peers(),
        }
    }

    /// Answers the hello of another node.
    pub(super) fn welcome(&self, hello: &Hello) -> Welcome {
        if let Err(refusal) = self.check_hello(hello) {
            return Welcome::No(refusal);
        }
        self.learn(hello.from, &hello.address);
        self.record_process(hello);
        let ours = self.member_hello(hello.from);
        Welcome::Yes(match hello.from {
            // A node that is not a member yet needs the agreed version, a member the supported one.
            0 => Hello { data: self.data_versions.agreed(), peers: Vec::new(), ..ours },
            _ => ours,
        })
    }

    fn check_hello(&self, hello: &Hello) -> Result<(), Refusal> {
        if hello.run != 0 && hello.run == self.process.run {
            return Err(Refusal::SameProcess);
        }
        if let Some(admit) = self.admission.get() {
            admit(hello)?;
        }
        if hello.cluster.zip(self.cluster()).is_some_and(|(theirs, ours)| theirs != ours) {
            return Err(Refusal::OtherCluster);
        }
        if self.is_removed(hello.from) {
            return Err(Refusal::Removed(hello.from));
        }
        if hello.to != 0 && hello.to != self.node {
            return Err(Refusal::Other(format!(
                "this address belongs to node {}, not to node {}",
                self.node, hello.to
            )));
        }
        if hello.from == self.node && hello.run == 0 {
            return Err(Refusal::Other(format!(
                "node {} is already running at this address",
                self.node
            )));
        }
        self.check_process(hello)?;
        Ok(self.record_version(hello)?)
    }

    /// Records the version that a node supports, unless it is too old.
    pub(super) fn record_version(&self, hello: &Hello) -> Result<(), TooOld> {
        if hello.from != 0 {
            self.data_versions.check_node(hello.data)?;
            self.peer_versions.write().insert(hello.from, hello.data);
        }
        Ok(())
    }

    /// Returns once the cluster has agreed on a newer version than a node supports. Then every
    /// connection with it must end.
    pub async fn wait_until_too_old(&self, node: u64) -> TooOld {
        loop {
            let Some(supported) = self.version_of(node) else {
                return std::future::pending().await;
            };
            self.data_versions.agreed_above(supported).await;
            // The node may have restarted meanwhile with a newer version.
            let now = self.version_of(node).unwrap_or(supported);
            if let Err(too_old) = self.data_versions.check_node(now) {
                return too_old;
            }
        }
    }

    /// Returns the version that a node last reported; `None` before its first hello.
    pub fn version_of(&self, node: u64) -> Option<u16> {
        self.peer_versions.read().get(&node).copied()
    }
}
