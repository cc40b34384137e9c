//! Reloads during normal operation. Pending work of an old Raft instance has no effect, and no
//! request reads an unfinished tree.

use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};

use openraft::RaftMetrics;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;

use super::*;
use crate::raft::{Membership, Types};
use crate::shard::Running;
use crate::tree::Tree;

const COUNT: &[u8] = b"count";
/// Number whose proposal has an effect for the observer.
const MARKER: u64 = 1_000;

/// Logic like `Pairs` that also counts entries, so that a repeated one is detected.
struct Counting;

impl Logic for Counting {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        if number_of(&entry.content) == MARKER {
            transaction.effect("an effect");
        }
        let count: Option<u64> =
            transaction.get(COUNT)?.map(|count| codec::decode(&count)).transpose()?;
        transaction.put(COUNT.to_vec(), codec::encode(&(count.unwrap_or(0) + 1))?);
        Pairs.apply(transaction, entry)
    }
}

fn tree(shard: &Shard) -> Arc<Tree> {
    shard.core.tree().expect("a tree")
}

async fn until(mut met: impl FnMut() -> bool) {
    while !met() {
        tokio::task::yield_now().await;
    }
}

fn count(view: &View) -> u64 {
    let count = view.get(COUNT).expect("a record").expect("a count");
    codec::decode(&count).expect("a number")
}

#[tokio::test(flavor = "multi_thread")]
async fn what_an_old_instance_has_under_way_does_not_reach_the_reloaded_tree() {
    let dir = tempfile::tempdir().expect("a directory");
    let components = Components::new(Counting);
    let shards =
        Shards::open(options(dir.path(), 1), components).await.expect("an open data directory");
    write(&shards, 0..200).await;
    let reloaded = shard(&shards).clone();
    let old = tree(&reloaded);
    let reader = view(&shards).await;
    let write_behind = |number| {
        let shard = reloaded.clone();
        tokio::runtime::Handle::current().spawn(async move { shard.write(proposal(number)).await })
    };
    let owners = Arc::strong_count(&reloaded.core);
    let reached = Arc::new(AtomicBool::new(false));
    let released = Arc::new(AtomicBool::new(false));
    let barrier = (reached.clone(), released.clone());
    reloaded.observe(Arc::new(move |_| {
        barrier.0.store(true, Ordering::SeqCst);
        while !barrier.1.load(Ordering::SeqCst) {
            std::thread::yield_now();
        }
    }));
    let held = write_behind(MARKER);
    until(|| reached.load(Ordering::SeqCst)).await;
    let next = reloaded.core.log.last().map(|last| last.index + 1);
    let queued = write_behind(MARKER + 1);
    // A committed entry is queued behind the one that the observer is receiving.
    let metrics = reloaded.running().expect("an instance").metrics.clone();
    until(|| metrics.borrow_watched().local_committed.map(|id| id.index) >= next).await;

    old.corrupt(&left(7));
    assert!(reader.get(&left(7)).is_err());
    until(|| !Arc::ptr_eq(&old, &tree(&reloaded))).await;
    released.store(true, Ordering::SeqCst);
    // Both answers are valid: the log has both entries.
    drop((held.await, queued.await));
    wait_until_it_leads(&reloaded).await;
    until(|| Arc::strong_count(&reloaded.core) <= owners).await;

    write(&shards, 200..300).await;
    let all: BTreeSet<u64> = (0..300).chain([MARKER, MARKER + 1]).collect();
    let view = view(&shards).await;
    assert_eq!(numbers(&view), all);
    assert_eq!(count(&view), all.len() as u64);
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_request_for_a_snapshot_is_repeated() {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = open(dir.path(), 1).await;
    write(&shards, 0..10).await;
    until(|| shard(&shards).core.wants_snapshot(u64::MAX, 0)).await;
    write_until_purged(&shards, 10).await;
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_is_not_replaced_by_an_older_one() {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = open(dir.path(), 1).await;
    write(&shards, 0..20).await;
    let core = shard(&shards).core.clone();
    let taken = tokio::task::spawn_blocking(move || {
        let tree = core.tree().expect("a tree");
        let (_, older) = core.take_snapshot(&tree).expect("a snapshot");
        let behind = core.loaded_tree(&older).expect("a tree");
        (core, tree, behind)
    });
    let (core, tree, behind) = taken.await.expect("a task");
    write(&shards, 20..40).await;
    let taken = tokio::task::spawn_blocking(move || {
        let (newest, _) = core.take_snapshot(&tree).expect("a snapshot");
        let empty = core.fresh_tree().expect("a tree");
        for lesser in [empty, behind] {
            assert!(core.take_snapshot(&lesser).is_err());
        }
        tree.corrupt(&left(7));
        assert!(tree.get(&left(7)).is_err());
        assert!(core.take_snapshot(&tree).is_err());
        let present = core.snapshots.current(core.shard).expect("a directory").expect("a snapshot");
        assert_eq!(present.meta(core.shard).expect("a head"), newest);
        let verified = present.verify(core.shard, || ControlFlow::Continue(()));
        verified.expect("a whole snapshot");
    });
    taken.await.expect("a task");
    assert_eq!(shard(&shards).core.fatal_state.reason(), None);
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_read_that_waits_through_a_reload_gets_no_unfinished_tree() {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = open(dir.path(), 1).await;
    write(&shards, 0..20).await;
    let core = shard(&shards).core.clone();
    let sound = view(&shards).await;
    // Without a lease a leader needs a confirmation by its quorum.
    let running = shard(&shards).running().expect("an instance");
    let members = openraft::Membership::new_with_defaults(vec![BTreeSet::from([1, 2])], []);
    let initial = RaftMetrics {
        membership_config: Arc::new(Membership::new(None, members)),
        last_quorum_acked: None,
        ..running.metrics.borrow_watched().clone()
    };
    let (_sender, metrics) = Types::watch_channel(initial);
    let mut leader = Running::new(running.raft.clone(), None, &Arc::default());
    leader.metrics = metrics;
    *shard(&shards).running.write() = Some(Arc::new(leader));
    loop {
        let mut read = pin!(shard(&shards).read());
        if futures::poll!(read.as_mut()).is_pending() {
            core.exchange(core.fresh_tree().expect("a tree"));
            let read = read.await;
            assert!(read.is_err(), "a tree that has nothing yet was read");
            break;
        }
    }
    // An earlier view reports that its tree is gone, not that it is empty.
    assert!(sound.get(&left(7)).is_err());
    assert!(sound.scan(b"a/", None, &mut |_, _| ControlFlow::Continue(())).is_err());
    shards.close().await;
}
