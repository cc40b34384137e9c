//! Shards without requests, whose leaders send fewer heartbeats.

use openraft::async_runtime::watch::WatchReceiver;

use super::*;
use crate::lease::MIN_PROMISE;

fn has_lease(node: &Linked) -> bool {
    let running = shard(&node.shards).running().expect("a Raft instance");
    shard(&node.shards).has_lease(&running.metrics.borrow_watched())
}

/// Opens three nodes with a write. Returns them once the lease has expired, the leader first.
async fn three_idle() -> [Linked; 3] {
    let mut nodes = three().await;
    write(&nodes[0].shards, 0..1).await;
    let is_idle = |node: &Linked| {
        let shard = shard(&node.shards);
        shard.liveness.is_idle() && shard.liveness.silent_for() > MIN_PROMISE && !has_lease(node)
    };
    until("the shard is idle", || nodes.iter().all(is_idle)).await;
    nodes.sort_by_key(|node| !shard(&node.shards).is_leader());
    nodes
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_read_ends_the_idle_state() {
    let [leader, _second, _third] = three_idle().await;
    assert!(leader.shards.health().is_ready());
    assert_eq!(numbers(&view(&leader.shards).await).len(), 1);
    assert!(!shard(&leader.shards).liveness.is_idle());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_candidate_replaces_the_leader_of_an_idle_shard() {
    let [leader, follower, candidate] = three_idle().await;
    let own = shard(&candidate.shards);
    for voter in [&leader, &follower] {
        let peer = candidate.shards.link().expect("links").peer(voter.shards.node_id());
        let vote = Vote::new(99, candidate.shards.node_id());
        let request = Request::PreVote(VoteRequest::new(vote, own.core.log.last()));
        let sent = peer.send(Lane::Heartbeats, own.id(), request).expect("a connection");
        let rejection = peer.answer(sent, WAIT_LIMIT).await.err().expect("a rejection");
        assert!(rejection.to_string().contains("has a leader"), "{rejection}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_idle_shard_replaces_a_connected_leader_that_sends_no_heartbeats() {
    let [first, second, third] = three_idle().await;
    let _detached = shard(&first.shards).running.write().take();
    let next = leader(&[&second, &third]).await;
    assert_eq!(numbers(&view(&next.shards).await).len(), 1);
}
