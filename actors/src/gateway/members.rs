//! Links to the recorded nodes of the cluster, over the cluster's own connections.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use janua_base::ids::ShardId;
use janua_base::task::{self, Task};
use janua_engine::Shards;
use janua_engine::link::{Channel, Link, Stream as Connection, authority_of};
use janua_state::cluster::NodeState;
use janua_storage::membership::Known;
use tokio::sync::{Mutex, mpsc, watch};

use super::cancellable_stream::CancellableStream;
use super::{Links, Peer, Stream};

/// The other nodes, according to this node's replica of the cluster's records.
pub struct MemberLinks {
    node: u64,
    link: Arc<Link>,
    peers: watch::Receiver<Vec<Peer>>,
    accepted: Mutex<mpsc::Receiver<(u64, Connection)>>,
    _watching: Task,
}

impl MemberLinks {
    /// Creates the links of a clustered node, at most once. `known` contains the records of all
    /// nodes.
    pub fn of(shards: &Shards, known: watch::Receiver<Known>) -> Option<Arc<Self>> {
        let link = shards.link()?.clone();
        let accepted = Mutex::new(link.actor_connections()?);
        let node = shards.node_id();
        let (sender, peers) = watch::channel(others(&known.borrow(), node));
        let watching = task::named("gateway peers")
            .spawn_restarting(move || follow(known.clone(), node, sender.clone()));
        Some(Arc::new(Self { node, link, peers, accepted, _watching: watching }))
    }
}

async fn follow(mut known: watch::Receiver<Known>, node: u64, peers: watch::Sender<Vec<Peer>>) {
    loop {
        let present = others(&known.borrow_and_update(), node);
        peers.send_if_modified(|peers| {
            let changed = *peers != present;
            *peers = present;
            changed
        });
        if known.changed().await.is_err() {
            return;
        }
    }
}

/// Wraps a connection that closes when the node's authentication is revoked.
fn cancellable(link: Arc<Link>, peer: u64, connection: Connection) -> Stream {
    let authority = authority_of(&connection);
    let end = async move { link.revoked(peer, authority).await };
    Box::new(CancellableStream::until(connection, end))
}

/// The recorded nodes, except this one and those that have left.
fn others(known: &Known, node: u64) -> Vec<Peer> {
    let nodes = known.iter().flat_map(|nodes| nodes.iter());
    let others = nodes.filter(|known| known.id != node && known.state != NodeState::Removed);
    others.map(|known| Peer { id: known.id, name: known.name.clone() }).collect()
}

impl Links for MemberLinks {
    fn node(&self) -> u64 {
        self.node
    }

    fn peers(&self) -> watch::Receiver<Vec<Peer>> {
        self.peers.clone()
    }

    fn leader_of(&self, shard: ShardId) -> Option<(u64, u64)> {
        self.link.leader_of(shard)
    }

    fn is_up(&self, peer: u64) -> bool {
        self.link.is_up(peer)
    }

    fn round_trip(&self, peer: u64) -> Option<Duration> {
        self.link.round_trip(peer)
    }

    fn leader_changes(&self) -> watch::Receiver<u64> {
        self.link.leader_changes()
    }

    fn connect(&self, peer: u64) -> BoxFuture<'static, io::Result<Stream>> {
        let link = self.link.clone();
        Box::pin(async move {
            let connection = link.connect(peer, Channel::Actors).await?;
            Ok(cancellable(link, peer, connection))
        })
    }

    fn accept(&self) -> BoxFuture<'_, Option<(u64, Stream)>> {
        Box::pin(async {
            let (peer, connection) = self.accepted.lock().await.recv().await?;
            Some((peer, cancellable(self.link.clone(), peer, connection)))
        })
    }
}
