//! Removed replicas: deletion of their data, and their votes.

use super::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_replica_is_deleted_and_may_return() {
    let [first, second, third] = three().await;
    write(&first.shards, 0..20).await;
    let leader = shard(&first.shards);
    let removed = shard(&third.shards);
    has_caught_up(leader, &[2, 3]).await;
    assert!(!leader.has_removed(3).await.expect("a leader"));
    leader.set_voters([1, 2].into()).await.expect("voters");
    leader.remove_learners([3].into()).await.expect("no learner");
    // The leader's metrics are slightly behind its commits.
    let shows = async {
        while !leader.has_removed(3).await.expect("a leader") {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(WAIT_LIMIT, shows).await.expect("it has let it go");
    assert!(!leader.has_removed(2).await.expect("a leader"));
    shard(&second.shards).has_removed(3).await.expect_err("no leader");
    until("no message has arrived for long", || removed.is_orphaned()).await;
    removed.remove_replica(async { false }.boxed()).await;
    assert_eq!(followed(&third).len(), 20);
    until("no message has arrived for long", || removed.is_orphaned()).await;
    let voted = removed.core.log.voted_term();
    removed.remove_replica(async { true }.boxed()).await;
    assert!(followed(&third).is_empty() && !removed.is_orphaned() && !removed.is_member());
    assert_eq!(removed.core.log.voted_term(), voted);
    write(&first.shards, 20..30).await;
    leader.add_learner(3).await.expect("a learner");
    until("it has everything again", || followed(&third).len() == 30).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_for_a_removed_replica_is_not_installed() {
    let [first, _second, third] = three().await;
    write_until_purged(&first.shards, 0).await;
    let leader = shard(&first.shards);
    let removed = shard(&third.shards);
    has_caught_up(leader, &[3]).await;
    // Work of an instance that was shut down and is still running.
    let mut old = Machine::new(removed.core.clone(), None).expect("a tree");
    let copied = third.directory.path().join("snapshots").join("shard-1-from-1.tmp");
    fs::copy(leader.core.snapshots.path(leader.id()), &copied).expect("a snapshot");
    let sent = SnapshotFile::open(&RealDisk, &copied).expect("a snapshot");
    let meta = sent.meta(removed.id()).expect("a head");
    leader.set_voters([1, 2].into()).await.expect("voters");
    leader.remove_learners([3].into()).await.expect("no learner");
    removed.remove_replica(async { true }.boxed()).await;
    assert!(old.install_snapshot(&meta, sent).await.is_err());
    assert!(old.build_snapshot().await.is_err());
    let left = removed.core.snapshots.current(removed.id()).expect("a directory");
    assert!(left.is_none(), "a replica that was given up has a snapshot");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_does_not_remove_itself() {
    let [first, _second, _third] = three().await;
    let leader = shard(&first.shards);
    leader.set_voters([2, 3].into()).await.expect("voters");
    let refused = leader.remove_learners([1].into()).await.expect_err("a leader");
    assert!(refused.to_string().contains("cannot remove itself"), "{refused}");
    leader.set_voters([1, 2, 3].into()).await.expect("voters");
}

/// Asks node 3 for a pre-vote, through another node.
async fn would_vote(candidate: &Linked, last: Option<LogId>) -> Result<Response, PeerError> {
    request_vote(candidate, last, Request::PreVote).await
}

async fn request_vote(
    candidate: &Linked,
    last: Option<LogId>,
    how: impl FnOnce(VoteRequest<Types>) -> Request,
) -> Result<Response, PeerError> {
    let peer = candidate.shards.link().expect("links").peer(3);
    assert!(peer.up_within(WAIT_LIMIT).await);
    let request = VoteRequest::new(Vote::new(99, candidate.shards.node_id()), last);
    let sent = peer.send(Lane::Heartbeats, shard(&candidate.shards).id(), how(request));
    peer.answer(sent.expect("a connection"), WAIT_LIMIT).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restarted_node_does_not_vote() {
    let [first, _second, third] = three().await;
    let started = shard(&third.shards);
    has_caught_up(shard(&first.shards), &[2, 3]).await;
    let last = shard(&first.shards).core.log.last();
    started.promises.extend(WAIT_LIMIT);
    started.remove_replica(async { false }.boxed()).await;
    for how in [Request::PreVote, Request::Vote] {
        let refused = request_vote(&first, last, how).await.err().expect("a refusal");
        assert!(refused.to_string().contains("a leader"), "{refused}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_replica_votes_for_no_candidate_with_fewer_entries() {
    let [first, _second, third] = three().await;
    write(&first.shards, 0..20).await;
    let leader = shard(&first.shards);
    let removed = shard(&third.shards);
    has_caught_up(leader, &[2, 3]).await;
    leader.set_voters([1, 2].into()).await.expect("voters");
    leader.remove_learners([3].into()).await.expect("no learner");
    // The removed replica may not have the entry that removes it.
    let held = removed.core.log.last();
    removed.remove_replica(async { true }.boxed()).await;
    let last = leader.core.log.last();
    let less = held.map(|held| LogId::new(held.leader_id, held.index - 1));
    for too_little in [None, less] {
        let refused = would_vote(&first, too_little).await.err().expect("a refusal").to_string();
        assert!(refused.contains("lacks log entries"), "{refused}");
    }
    assert!(removed.core.log.lacks_earlier_entries());
    let votes = async { while would_vote(&first, last).await.is_err() {} };
    tokio::time::timeout(WAIT_LIMIT, votes).await.expect("an answer to who has all of it");
    let transfer = Request::Transfer(TransferLeaderRequest::new(Vote::new(1, 1), 3, last));
    let sent =
        first.shards.link().expect("links").peer(3).send(Lane::Heartbeats, leader.id(), transfer);
    assert!(sent.expect("a connection").await.expect("an answer").is_err());
    leader.add_learner(3).await.expect("a learner");
    until("it has everything again", || followed(&third).len() == 20).await;
    assert!(!removed.core.log.lacks_earlier_entries());
}

/// Returns the data that a stopped node has of the tests' shard.
async fn survived(node: &Linked) -> Option<RecoverableShard> {
    node.shards.close().await;
    let scratch = tempfile::tempdir().expect("a directory");
    let stopped = StoppedNode::open(&options(node.directory.path(), 2), &Pairs, scratch.path());
    let index = usize::from(shard(&node.shards).id().0);
    stopped.expect("a data directory").replicas.remove(index).map(|replica| replica.summary)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stopped_node_reports_its_last_entry_and_its_vote() {
    let [first, second, third] = three().await;
    write(&first.shards, 0..20).await;
    let leader = shard(&first.shards);
    leader.set_voters([1, 2].into()).await.expect("voters");
    has_caught_up(leader, &[2, 3]).await;
    let last = leader.core.log.last().map(|last| last.index);
    for node in [&third, &second] {
        let survived = survived(node).await.expect("a replica");
        assert_eq!(Some(survived.last.index), last);
        assert_eq!((survived.time, survived.held), (Timestamp::from_unix_ms(19), None));
        assert!(survived.has_voter(1) && !survived.has_voter(3));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_replica_stays_deleted_after_a_restart() {
    let [first, second, third] = three().await;
    write_until_purged(&first.shards, 0).await;
    let leader = shard(&first.shards);
    has_caught_up(leader, &[2, 3]).await;
    leader.set_voters([1, 2].into()).await.expect("voters");
    leader.remove_learners([3].into()).await.expect("no learner");
    shard(&third.shards).remove_replica(async { true }.boxed()).await;
    assert_eq!(survived(&third).await, None);
    drop((second, third.shards));
    let disk: Arc<dyn Disk> = Arc::new(RealDisk);
    let options = Options { node: 3, founds: false, ..options(third.directory.path(), 2) };
    let opened = Shards::open(options, components(&disk)).await.expect("an open data directory");
    assert!(shard(&opened).core.log.last().is_none());
    assert!(shard(&opened).core.log.lacks_earlier_entries());
    assert!(!shard(&opened).is_member());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_node_is_ready_without_the_shard() {
    let [first, _second, third] = three().await;
    let leader = shard(&first.shards);
    leader.set_voters([1, 2].into()).await.expect("voters");
    leader.remove_learners([3].into()).await.expect("no learner");
    let removed = shard(&third.shards);
    until("no message has arrived for long", || removed.is_orphaned()).await;
    assert!(removed.known_leader().is_none());
    assert!(removed.problem().or(removed.lag_problem()).is_none());
}
