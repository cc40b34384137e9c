//! Several nodes in one process, linked over loopback.

mod appends;
mod comparison;
mod idle;
mod readiness;
mod replica_removal;

use std::collections::BTreeMap;
use std::net::TcpListener;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, UNIX_EPOCH};

use futures::FutureExt;
use janua_base::ids::ShardId;
use janua_base::secret::Secret;
use openraft::raft::{TransferLeaderRequest, VoteRequest};
use openraft::storage::{RaftLogStorage, RaftSnapshotBuilder, RaftStateMachine};
use tempfile::TempDir;
use tokio::time::sleep;

use super::*;
use crate::link::wire::{Request, Response};
use crate::link::{Lane, PeerError, ProcessInfo};
use crate::raft::machine::Machine;
use crate::raft::{LogId, Types, Vote};
use crate::snapshot::SnapshotFile;
use crate::stopped_node::{RecoverableShard, StoppedNode};

/// Time limit for any step on a busy machine.
const WAIT_LIMIT: Duration = Duration::from_secs(60);

/// Node with its directory and address.
struct Linked {
    shards: Shards,
    directory: TempDir,
    address: String,
    /// Offset of the system clock in milliseconds.
    ahead_ms: Arc<AtomicU64>,
}

/// Opens a node that knows these others.
async fn linked(id: u64, others: &[&Linked]) -> Linked {
    linked_on(&(Arc::new(RealDisk) as Arc<dyn Disk>), id, others).await
}

async fn linked_on(disk: &Arc<dyn Disk>, id: u64, others: &[&Linked]) -> Linked {
    let directory = tempfile::tempdir().expect("a directory");
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    let peers: BTreeMap<u64, String> =
        others.iter().map(|other| (other.shards.node_id(), other.address.clone())).collect();
    let ahead_ms = Arc::<AtomicU64>::default();
    let error = ahead_ms.clone();
    let system = move || {
        let since = UNIX_EPOCH.elapsed().expect("a clock").as_millis();
        Timestamp::from_unix_ms(
            u64::try_from(since).expect("a time") + error.load(Ordering::Relaxed),
        )
    };
    let cluster = ClusterListener {
        listener,
        process: ProcessInfo { name: format!("node-{id}"), address: address.clone(), run: id },
        secrets: Secret::given("what the members of a cluster know").into(),
        clock: NodeClock::new(Arc::new(system)),
        cluster: Some([1; 16]),
        peers,
        removed: Default::default(),
        seeds: Vec::new(),
    };
    let options = Options { node: id, founds: id == 1, ..options(directory.path(), 2) };
    let components = Components { cluster: Some(cluster), ..components(disk) };
    let shards = Shards::open(options, components).await.expect("an open data directory");
    for other in others {
        other.shards.link().expect("links").learn(id, &address);
    }
    Linked { shards, directory, address, ahead_ms }
}

/// Opens three nodes that vote in the tests' shard; the first one leads it.
async fn three() -> [Linked; 3] {
    joined_by_two(linked(1, &[]).await).await
}

/// Adds two more voters to the tests' shard.
async fn joined_by_two(first: Linked) -> [Linked; 3] {
    let second = linked(2, &[&first]).await;
    let third = linked(3, &[&first, &second]).await;
    all_vote(shard(&first.shards)).await;
    [first, second, third]
}

async fn all_vote(leader: &Shard) {
    for id in [2, 3] {
        leader.add_learner(id).await.expect("a learner");
    }
    has_caught_up(leader, &[2, 3]).await;
    leader.set_voters([1, 2, 3].into()).await.expect("voters");
}

async fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let found = async {
        while !holds() {
            sleep(Duration::from_millis(5)).await;
        }
    };
    let found = tokio::time::timeout(WAIT_LIMIT, found).await;
    assert!(found.is_ok(), "still waiting until {what}");
}

async fn has_caught_up(leader: &Shard, nodes: &[u64]) {
    until("the replicas have caught up", || {
        leader.members().is_some_and(|members| nodes.iter().all(|id| members.lag(*id) == 0))
    })
    .await;
}

/// Waits until one of these nodes leads the tests' shard, and returns it.
async fn leader<'a>(nodes: &[&'a Linked]) -> &'a Linked {
    let leads = || nodes.iter().copied().find(|node| shard(&node.shards).is_leader());
    until("somebody leads", || leads().is_some()).await;
    leads().expect("it did a moment ago")
}

/// Returns the numbers in a replica that is still receiving entries. It reads only one key of each
/// pair, since the other may arrive meanwhile.
fn followed(node: &Linked) -> BTreeSet<u64> {
    let mut found = BTreeSet::new();
    let replica = shard(&node.shards).follow().expect("a replica");
    let visited = replica.scan(b"z/", None, &mut |key, _| {
        found.insert(u64::from_be_bytes(*key[2..].first_chunk().expect("a number")));
        ControlFlow::Continue(())
    });
    visited.expect("a scan");
    found
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_replica_catches_up_by_a_snapshot_and_the_log_behind_it() {
    let first = linked(1, &[]).await;
    let leader = shard(&first.shards);
    let written = write_until_purged(&first.shards, 0).await;
    let second = linked(2, &[&first]).await;
    leader.add_learner(2).await.expect("a learner");
    write(&first.shards, written..written + 20).await;
    has_caught_up(leader, &[2]).await;
    let all = usize::try_from(written).expect("a count") + 20;
    until("all is applied", || followed(&second).len() == all).await;
    assert!(second.directory.path().join("snapshots").join("shard-1.snapshot").exists());
    assert!(shard(&second.shards).read().await.err().expect("a follower").is_not_leader());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reader_keeps_its_records_while_a_snapshot_replaces_them() {
    let first = linked(1, &[]).await;
    let second = linked(2, &[&first]).await;
    let leader = shard(&first.shards);
    let replica = shard(&second.shards);
    leader.add_learner(2).await.expect("a learner");
    write(&first.shards, 0..5).await;
    until("all is applied", || followed(&second).len() == 5).await;
    replica.core.tree().expect("a tree").flush().expect("it is written");
    let reader = replica.follow().expect("a replica");
    leader.remove_learners([2].into()).await.expect("no learner");
    write(&first.shards, 5..10).await;
    let tree = leader.core.tree().expect("a tree");
    let (meta, _) = leader.core.take_snapshot(&tree).expect("a snapshot");
    let copied = second.directory.path().join("snapshots").join("shard-1-from-1.tmp");
    fs::copy(leader.core.snapshots.path(leader.id()), &copied).expect("a snapshot");
    let sent = SnapshotFile::open(&RealDisk, &copied).expect("a snapshot");
    let mut machine = Machine::new(replica.core.clone(), None).expect("a tree");
    machine.install_snapshot(&meta, sent).await.expect("an installed snapshot");
    assert_eq!(followed(&second).len(), 10);
    assert!(reader.get(&left(4)).expect("a read").is_some());
    assert!(numbers(&reader).into_iter().take(5).eq(0..5));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_interrupted_snapshot_installation_is_not_damage() {
    let first = linked(1, &[]).await;
    let written = write_until_purged(&first.shards, 0).await;
    let sent = shard(&first.shards).core.snapshots.path(shard(&first.shards).id());
    let vote = Vote::new_committed(shard(&first.shards).core.log.voted_term(), 1);
    for heard in [true, false] {
        let directory = tempfile::tempdir().expect("a directory");
        let open = || {
            let disk: Arc<dyn Disk> = Arc::new(RealDisk);
            let options = Options { node: 2, founds: false, ..options(directory.path(), 2) };
            Shards::open(options, components(&disk))
        };
        let shards = open().await.expect("an open data directory");
        if heard {
            shard(&shards).core.log.clone().save_vote(&vote).await.expect("a vote");
        }
        crash(shards, directory.path()).await;
        let to = directory.path().join("snapshots").join(sent.file_name().expect("a name"));
        fs::copy(&sent, to).expect("a snapshot in its place");
        match (open().await, heard) {
            (Ok(shards), true) => {
                let replica = shard(&shards).follow().expect("a replica");
                assert!(numbers(&replica).into_iter().eq(0..numbers(&replica).len() as u64));
                assert!(numbers(&replica).len() as u64 <= written);
                let applied = shard(&shards).core.tree().expect("a tree").meta().last_applied;
                assert_eq!(shard(&shards).core.log.last(), applied);
                shards.close().await;
            }
            (Err(problem), false) => {
                assert!(problem.to_string().contains("it is missing"), "{problem}")
            }
            (Ok(_), false) => panic!("a log that was lost with its vote"),
            (Err(problem), true) => panic!("{problem}"),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_followers_continue_without_the_leader() {
    let [first, second, third] = three().await;
    write(&first.shards, 0..20).await;
    // The node ends without a leadership transfer and without closing its connections.
    drop(first);
    let next = leader(&[&second, &third]).await;
    assert_eq!(numbers(&view(&next.shards).await).len(), 20);
    write(&next.shards, 20..30).await;
    until("the other one follows", || {
        [&second, &third].iter().all(|node| followed(node).len() == 30)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_serves_no_reads_after_a_leadership_transfer() {
    let [first, second, third] = three().await;
    write(&first.shards, 0..5).await;
    has_caught_up(shard(&first.shards), &[2, 3]).await;
    // The transfer may take too long on a busy machine; then another node leads.
    drop(shard(&first.shards).transfer_leadership(2).await);
    let next = leader(&[&second, &third]).await;
    write(&next.shards, 5..6).await;
    let read = shard(&first.shards).read().await;
    assert!(read.err().expect("a refusal").is_not_leader());
    let written = shard(&first.shards).write(proposal(9)).await;
    assert!(written.expect_err("a refusal").is_not_leader());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_remains_while_its_successor_lacks_entries() {
    let [first, _second, third] = three().await;
    drop(third);
    write(&first.shards, 0..5).await;
    let leader = shard(&first.shards);
    leader.transfer_leadership(3).await.expect_err("a node without the entries");
    leader.write(proposal(5)).await.expect("a write");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_a_quorum_nothing_is_read_or_written() {
    let [first, second, third] = three().await;
    write(&first.shards, 0..5).await;
    drop((second, third));
    let alone = shard(&first.shards);
    let refused = alone.write(proposal(7)).await;
    refused.expect_err("no quorum");
    alone.read().await.err().expect("no quorum");
    until("it says so", || !alone.is_served()).await;
    assert!(first.shards.health().is_ready(), "the other shard serves");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_a_failed_disk_gives_up_all_leaderships() {
    let disk = MemoryDisk::default();
    let first = linked_on(&(Arc::new(disk.clone()) as Arc<dyn Disk>), 1, &[]).await;
    let [first, second, third] = joined_by_two(first).await;
    let quiet = |node: &Linked| node.shards.shard(ShardId(0)).clone();
    all_vote(&quiet(&first)).await;
    quiet(&first).read().await.expect("a leader");
    disk.faults().full.store(true, Ordering::SeqCst);
    // The two followers are a quorum. They can commit a write before the leader's own append has failed.
    let mut number = 1;
    while shard(&first.shards).write(proposal(number)).await.is_ok() {
        let is_stored = |node: &Linked| followed(node).contains(&number);
        until("both followers have the write", || is_stored(&second) && is_stored(&third)).await;
        number += 1;
        assert!(number < 1000, "the leader keeps writing on a full disk");
    }
    let next = || [&second, &third].into_iter().find(|node| quiet(node).is_leader());
    until("another one leads", || next().is_some()).await;
    let next = quiet(next().expect("it did a moment ago"));
    next.write(proposal(0)).await.expect("a write");
    next.read().await.expect("a leader");
    until("it has ended", || quiet(&first).leadership().borrow().stopped).await;
    assert!(!quiet(&first).is_leader());
    quiet(&first).read().await.err().expect("a full disk");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_outside_the_membership_neither_votes_nor_leads() {
    let first = linked(1, &[]).await;
    let second = linked(2, &[&first]).await;
    assert!(!shard(&second.shards).is_member());
    assert!(shard(&second.shards).read().await.err().expect("no leader").is_not_leader());
    write(&first.shards, 0..3).await;
    assert!(shard(&first.shards).is_alone());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn missed_entries_are_recognized_unless_the_node_is_alone() {
    let [first, _second, _third] = three().await;
    write(&first.shards, 0..3).await;
    let link = first.shards.link().expect("links").clone();
    let machine = Machine::new(shard(&first.shards).core.clone(), Some(link.clone()));
    let run = || {
        let entries = shard(&first.shards).core.log.entries(0, u64::MAX).expect("the log");
        entries.into_iter().map(|entry| (entry, None)).collect::<Vec<_>>()
    };
    assert!(machine.expect("a tree").was_missed(&run()));
    // The other shard has only one member.
    let alone = first.shards.shard(ShardId(0)).core.clone();
    assert!(!Machine::new(alone, Some(link)).expect("a tree").was_missed(&run()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_whose_clock_is_wrong_does_not_lead() {
    let [first, second, third] = three().await;
    let link = |node: &Linked| node.shards.link().expect("links").clone();
    // Each node compares its clock with those of both others.
    for (node, others) in [(&first, [2, 3]), (&second, [1, 3]), (&third, [1, 2])] {
        others.iter().for_each(|other| drop(link(node).peer(*other)));
    }
    third.ahead_ms.store(900_000, Ordering::Relaxed);
    until("it has compared its clock", || link(&third).clock().is_deviating()).await;
    until("the others are told", || !link(&first).can_take_over(3)).await;
    assert!([&first, &second].iter().all(|node| link(node).may_lead(shard(&node.shards))));
    drop(first);
    let next = leader(&[&second, &third]).await;
    assert_eq!(next.shards.node_id(), 2);
    write(&second.shards, 0..3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_proposed_under_a_time_that_the_node_has_not_reached() {
    let first = linked(1, &[]).await;
    let ahead = first.shards.link().expect("links").clock().now().after(WAIT_LIMIT);
    let refused = shard(&first.shards).write(proposal(ahead.unix_ms())).await;
    assert!(refused.expect_err("a refusal").is_not_leader());
    write(&first.shards, 0..3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stopped_replica_prevents_no_compaction() {
    let [first, second, third] = three().await;
    third.shards.close().await;
    write(&first.shards, 0..20).await;
    for node in [&first, &second] {
        node.shards.compactor.compact().await.expect("a compaction");
    }
    write(&first.shards, 20..30).await;
    until("the follower has all entries", || followed(&second).len() == 30).await;
}
