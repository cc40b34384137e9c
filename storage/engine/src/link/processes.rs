//! Processes of the other nodes, as this node has last seen them. They show that a second process
//! uses a node's identity, and that a data directory lacks data that it once had.
//!
//! Decision: a node reports the number of its log writes, which are on stable storage. The log itself
//! may become shorter when a new leader overwrites its end, but this number never decreases. The
//! receivers keep it in their own logs, so that it survives a restart of all nodes.
//!
//! Invariant: a process is accepted only if it started with all log writes of its node's earlier processes.
//! Its own new writes do not count. Otherwise a node on an old disk image could connect to members that have
//! not noticed the loss, and write until its number looks right.

use std::collections::BTreeMap;
use std::sync::Arc;

use janua_base::codec;
use parking_lot::RwLock;

use super::Link;
use super::refusal::Refusal;
use super::wire::{Hello, Incoming, KnownPeer, Response};
use crate::log::progress::Progress;

/// Maximum number of nodes in a hello.
const MAX_KNOWN: usize = 64;

/// Identity of a running process.
#[derive(Debug, Clone, Default)]
pub struct ProcessInfo {
    /// Name of the node.
    pub name: String,
    /// Address at which others reach the node.
    pub address: String,
    /// Random number of this run; 0 for a client.
    pub run: u64,
}

/// Last process of each node.
#[derive(Default)]
pub struct SeenProcesses(RwLock<BTreeMap<u64, SeenProcess>>);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct SeenProcess {
    /// Run of the process that was last connected with this node.
    connected: u64,
    /// Most log writes that any node has reported, and the run that made them.
    writes: u64,
    run: u64,
    /// Most log writes of any other run.
    other_writes: u64,
}

impl SeenProcess {
    fn record(&mut self, run: u64, writes: u64) {
        if run == self.run {
            self.writes = self.writes.max(writes);
        } else if writes > self.writes {
            self.other_writes = self.writes;
            (self.run, self.writes) = (run, writes);
        } else {
            self.other_writes = self.other_writes.max(writes);
        }
    }

    /// Returns the number of log writes with which a run must have started.
    fn writes_before(&self, run: u64) -> u64 {
        if run == self.run { self.other_writes } else { self.writes }
    }
}

impl SeenProcesses {
    fn get(&self, node: u64) -> SeenProcess {
        self.0.read().get(&node).copied().unwrap_or_default()
    }

    /// Returns the run of the process that was last connected with this node.
    pub fn connected_run(&self, node: u64) -> u64 {
        self.get(node).connected
    }

    /// Records the log writes of a node's process.
    pub fn record_writes(&self, node: u64, run: u64, writes: u64) {
        let known = self.get(node);
        let mut updated = known;
        updated.record(run, writes);
        if updated != known {
            self.0.write().entry(node).or_default().record(run, writes);
        }
    }

    /// Returns the run and the log writes of each node, encoded.
    fn encode(&self) -> Vec<u8> {
        let seen = self.0.read();
        let numbers: Vec<(u64, u64, u64)> =
            seen.iter().map(|(node, seen)| (*node, seen.run, seen.writes)).collect();
        // Numbers can always be encoded.
        codec::encode(&numbers).unwrap_or_default()
    }

    /// Removes a node that has left the cluster.
    pub fn forget(&self, node: u64) {
        self.0.write().remove(&node);
    }
}

impl Link {
    /// Returns the number of durable log writes of this node; 0 before its log is open.
    pub(super) fn durable_writes(&self) -> u64 {
        self.writes.get().map_or(0, |(_, count)| count())
    }

    /// Returns the answer to a request. Its receiver learns how many writes it relies on: a node that
    /// returns without them is rejected, even if it was killed right after the answer.
    pub(super) fn answer(&self, id: u64, answer: Result<Response, String>) -> Incoming {
        Incoming::Response { id, answer, writes: self.durable_writes() }
    }

    /// Restores the log writes of the other nodes from this node's log, and keeps them there.
    pub(crate) fn remember_peers(&self, stored: Option<&[u8]>, progress: &Progress) {
        let stored = stored.and_then(|stored| codec::decode::<Vec<(u64, u64, u64)>>(stored).ok());
        for (node, run, writes) in stored.unwrap_or_default() {
            self.seen.record_writes(node, run, writes);
        }
        let seen = Arc::clone(&self.seen);
        progress.keep_peer_writes(Box::new(move || seen.encode()));
    }

    /// Returns the known nodes, with the addresses of the reachable ones.
    pub(super) fn known_peers(&self) -> Vec<KnownPeer> {
        let nodes: Vec<u64> = self.peers.lock().keys().copied().take(MAX_KNOWN).collect();
        let known = nodes.into_iter().map(|node| {
            let address = self.addresses.read().get(&node).cloned();
            let SeenProcess { run, writes, .. } = self.seen.get(node);
            KnownPeer { node, address: address.filter(|_| self.is_up(node)), run, writes }
        });
        known.collect()
    }

    /// Checks that no other process runs as the sender of a hello, and that it has all its data.
    pub(super) fn check_process(&self, hello: &Hello) -> Result<(), Refusal> {
        if hello.from == 0 || hello.run == 0 {
            return Ok(());
        }
        let duplicate = |running: String| Refusal::Duplicate {
            node: hello.from,
            running,
            refused: hello.address.clone(),
        };
        if hello.from == self.node {
            return Err(duplicate(self.process.address.clone()));
        }
        let connected = self.seen.get(hello.from).connected;
        if self.is_up(hello.from) && connected != 0 && connected != hello.run {
            let running = self.addresses.read().get(&hello.from).cloned();
            return Err(duplicate(running.unwrap_or_default()));
        }
        self.check_data(hello)
    }

    /// Checks that a process of a node has started with all the data that the node once had. Otherwise
    /// it has also lost its votes, and must not take part in elections.
    pub(super) fn check_data(&self, hello: &Hello) -> Result<(), Refusal> {
        let before = self.seen.get(hello.from).writes_before(hello.run);
        if hello.run != 0 && hello.writes.is_some_and(|writes| writes < before) {
            Err(Refusal::Outdated(hello.from))
        } else {
            Ok(())
        }
    }

    /// Records the process of a member, its address, and the addresses that it reports. An address of
    /// another node counts only while this node does not reach that node.
    pub(super) fn record_process(&self, hello: &Hello) {
        if hello.from == 0 || hello.run == 0 {
            return;
        }
        self.seen.0.write().entry(hello.from).or_default().connected = hello.run;
        self.seen.record_writes(hello.from, hello.run, hello.writes.unwrap_or_default());
        self.learn(hello.from, &hello.address);
        for known in hello.peers.iter().filter(|known| known.node != self.node) {
            if !self.peers.lock().contains_key(&known.node) {
                continue;
            }
            self.seen.record_writes(known.node, known.run, known.writes);
            if let Some(address) = known.address.as_ref().filter(|_| !self.is_up(known.node)) {
                self.learn(known.node, address);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tokio::net::TcpListener;
    use tokio::runtime::Handle;

    use super::super::tests::{SECRET, WAIT_LIMIT, clock, echo, hello, identity};
    use super::super::wire::Hello;
    use super::super::{Channel, Link, Refusal, Rejected, connect};
    use super::ProcessInfo;

    /// Connects to node 1 as a process of node 2; returns the reason of a rejection.
    async fn refusal(address: &str, run: u64, writes: u64) -> Option<Refusal> {
        let hello = Hello { run, writes: Some(writes), ..hello(2, 1) };
        let connected = connect(&identity(SECRET, 2), address, Channel::Raft, hello).await;
        connected.err().map(|error| Rejected::reason(&error).expect("a reason").clone())
    }

    #[tokio::test]
    async fn a_process_that_lacks_earlier_writes_is_rejected() {
        let (_one, address) = echo(1).await;
        assert_eq!(refusal(&address, 7, 100).await, None);
        assert_eq!(refusal(&address, 8, 100).await, None);
        assert_eq!(refusal(&address, 9, 99).await, Some(Refusal::Outdated(2)));
    }

    #[tokio::test]
    async fn a_process_that_lacks_earlier_writes_is_rejected_after_it_has_added_others() {
        let (one, address) = echo(1).await;
        assert_eq!(refusal(&address, 7, 100).await, None);
        one.seen.record_writes(2, 7, 120);
        // Another member has accepted the process, and reports its writes.
        one.seen.record_writes(2, 8, 150);
        assert_eq!(refusal(&address, 8, 119).await, Some(Refusal::Outdated(2)));
        assert_eq!(refusal(&address, 8, 120).await, None);
        assert_eq!(refusal(&address, 9, 149).await, Some(Refusal::Outdated(2)));
    }

    #[tokio::test]
    async fn a_second_process_of_a_connected_node_is_rejected() {
        let (one, address) = echo(1).await;
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let running = listener.local_addr().expect("an address").to_string();
        let process = ProcessInfo { address: running.clone(), run: 5, ..ProcessInfo::default() };
        let runtime = Handle::current();
        let changed = Arc::default();
        let versions = one.data_versions.clone();
        let two = Link::new(2, process, identity(SECRET, 2), runtime, changed, versions, clock());
        two.belong_to([1; 16]);
        two.listen(listener);
        one.learn(2, &running);
        assert!(one.peer(2).up_within(WAIT_LIMIT).await);
        let duplicate = Refusal::Duplicate { node: 2, running, refused: "127.0.0.1:1".into() };
        assert_eq!(refusal(&address, 6, 0).await, Some(duplicate));
        assert_eq!(refusal(&address, 5, 0).await, None);
    }
}
