//! Tests with gateways of several nodes in one process, over pipes instead of encrypted
//! connections.

#![expect(clippy::disallowed_methods, reason = "tests watch their own tasks")]

use std::collections::HashMap;
use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures::future::join_all;
use janua_base::network::Network;
use janua_base::payer::{Party, Payer};
use janua_services::hashing::Plaintext;
use tokio::io::DuplexStream;
use tokio::sync::{Semaphore, mpsc};

use super::*;
use crate::fixture::start_runtime;

const DISTANT_PEER: u64 = 80;

type Inbox = mpsc::UnboundedSender<(u64, Stream)>;

/// The pipes of all nodes of a test. Those of one link can be cut.
#[derive(Clone, Default)]
struct Pipes(Arc<Mutex<HashMap<u64, Inbox>>>);

struct TestLinks {
    node: u64,
    pipes: Pipes,
    peers: watch::Sender<Vec<Peer>>,
    accepted: tokio::sync::Mutex<mpsc::UnboundedReceiver<(u64, Stream)>>,
    cut: Arc<tokio::sync::Notify>,
}

impl Pipes {
    fn node(&self, node: u64, peers: &[u64], cut: Arc<tokio::sync::Notify>) -> Arc<TestLinks> {
        let (sender, accepted) = mpsc::unbounded_channel();
        self.0.lock().insert(node, sender);
        let named = |&id: &u64| Peer { id, name: format!("node-{id}") };
        Arc::new(TestLinks {
            node,
            pipes: self.clone(),
            peers: watch::Sender::new(peers.iter().map(named).collect()),
            accepted: tokio::sync::Mutex::new(accepted),
            cut,
        })
    }
}

impl Links for TestLinks {
    fn node(&self) -> u64 {
        self.node
    }

    fn peers(&self) -> watch::Receiver<Vec<Peer>> {
        self.peers.subscribe()
    }

    fn round_trip(&self, peer: u64) -> Option<Duration> {
        (peer == DISTANT_PEER).then_some(Duration::from_millis(80))
    }

    fn connect(&self, peer: u64) -> BoxFuture<'static, io::Result<Stream>> {
        let inbox = self.pipes.0.lock().get(&peer).cloned();
        let node = self.node;
        let cut = self.cut.clone();
        Box::pin(async move {
            let inbox = inbox.ok_or(io::ErrorKind::ConnectionRefused)?;
            let (ours, outer) = pipe();
            let (inner, theirs) = pipe();
            ractor::concurrency::spawn(async move {
                let mut outer = outer;
                let mut inner = inner;
                tokio::select! {
                    _ = tokio::io::copy_bidirectional(&mut outer, &mut inner) => {}
                    () = cut.notified() => {}
                }
            });
            let sent = inbox.send((node, Box::new(theirs)));
            sent.map_err(|_| io::ErrorKind::ConnectionReset)?;
            Ok(Box::new(ours) as Stream)
        })
    }

    fn accept(&self) -> BoxFuture<'_, Option<(u64, Stream)>> {
        Box::pin(async { self.accepted.lock().await.recv().await })
    }
}

fn pipe() -> (DuplexStream, DuplexStream) {
    tokio::io::duplex(64 * 1024)
}

/// Handler that returns the reversed request when the test permits it.
struct Backwards {
    cancel_call: Semaphore,
    received: AtomicUsize,
    given_up: AtomicUsize,
}

/// Work that counts as cancelled if it is dropped before its end.
struct Begun(Option<Arc<Backwards>>);

impl Drop for Begun {
    fn drop(&mut self) {
        if let Some(worker) = &self.0 {
            worker.given_up.fetch_add(1, Ordering::SeqCst);
        }
    }
}

struct Echo(Arc<Backwards>);

impl RequestHandler for Echo {
    fn read_index(&self, _: Bytes) -> BoxFuture<'static, Option<Vec<u8>>> {
        Box::pin(async { None })
    }

    fn work(
        &self,
        request: Bytes,
        chunks: Option<Chunks>,
        _: Duration,
    ) -> BoxFuture<'static, ReplyContent> {
        let backwards = self.0.clone();
        Box::pin(async move {
            backwards.received.fetch_add(1, Ordering::SeqCst);
            assert_ne!(&request[..], b"panic", "as told");
            let mut begun = Begun(Some(backwards.clone()));
            drop(backwards.cancel_call.acquire().await);
            begun.0 = None;
            let mut request = request.to_vec();
            if let Some(mut chunks) = chunks {
                while let Some(chunk) = chunks.next().await.filter(|chunk| chunk[0] == b'+') {
                    request.extend_from_slice(&chunk);
                }
            }
            // A debug build needs seconds for a large body, which would delay the heartbeats.
            let reverse = move || request.into_iter().rev().collect::<Vec<u8>>();
            let answer = tokio::task::spawn_blocking(reverse).await.expect("a reversed body");
            if answer.is_empty() {
                let numbers =
                    futures::stream::iter((0..100).map(|number: u8| (number, Bytes::new())));
                return ReplyContent::Chunks(Bytes::from_static(b"numbers"), Box::pin(numbers));
            }
            ReplyContent::Whole(answer.into(), Bytes::from_static(b"."))
        })
    }
}

struct Pair {
    near: Gateway,
    far: Gateway,
    worker: Arc<Backwards>,
    cut: Arc<tokio::sync::Notify>,
}

/// Starts two nodes. The second one serves requests.
async fn pair() -> Pair {
    let pipes = Pipes::default();
    let cut = Arc::new(tokio::sync::Notify::new());
    let links = [pipes.node(1, &[2], cut.clone()), pipes.node(2, &[1], cut.clone())];
    let [near, far] = links.map(|links| async {
        Gateway::start_with(Weak::new(), links, (7, 1)).await.expect("a gateway")
    });
    let near = near.await;
    let far = far.await;
    let cancel_call = Semaphore::new(Semaphore::MAX_PERMITS);
    let worker = Arc::new(Backwards {
        cancel_call,
        received: AtomicUsize::default(),
        given_up: AtomicUsize::default(),
    });
    far.serve(Arc::new(Echo(worker.clone())));
    reaches(&near, 2).await;
    reaches(&far, 1).await;
    Pair { near, far, worker, cut }
}

async fn reaches(gateway: &Gateway, peer: u64) {
    let mut changes = gateway.changes();
    let reached = changes.wait_for(|_| gateway.reaches(peer));
    drop(tokio::time::timeout(Duration::from_secs(10), reached).await.expect("a link in time"));
}

const LONG: Duration = Duration::from_secs(20);

impl Pair {
    async fn call(&self, body: impl Into<Bytes>, within: Duration) -> Result<Bytes, CallError> {
        let answer = self.near.forward(2, Bytes::from_static(b"ab"), body.into(), within).await;
        answer.map(|answer| answer.bytes)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_call_receives_its_own_reply() {
    let pair = pair().await;
    let calls = (0..500).map(|number: u32| {
        let pair = &pair;
        async move {
            let answer = pair.call(number.to_string(), LONG).await.expect("an answer");
            let backwards: String = number.to_string().chars().rev().collect();
            assert_eq!(answer, format!("{backwards}ba."));
        }
    });
    join_all(calls).await;
    let short = Duration::from_millis(50);
    let nobody_serves = pair.far.forward(1, Bytes::new(), Bytes::new(), short).await;
    assert_eq!(nobody_serves.err(), Some(CallError::Unknown));
    let nobody_is_there = pair.near.forward(3, Bytes::new(), Bytes::new(), LONG).await;
    assert_eq!(nobody_is_there.err(), Some(CallError::Unreachable));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_body_above_the_message_limit_arrives_complete() {
    let pair = pair().await;
    let large = vec![b'x'; 20 * 1024 * 1024];
    let answer = pair.call(large.clone(), LONG).await.expect("an answer");
    assert_eq!(answer.len(), large.len() + 3);
    assert!(answer.starts_with(b"xx") && answer.ends_with(b"ba."));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_panic_or_a_late_reply_leaves_the_outcome_unknown() {
    let pair = pair().await;
    let near = &pair.near;
    let panicked = near.forward(2, Bytes::from_static(b"panic"), Bytes::new(), LONG).await;
    assert_eq!(panicked.err(), Some(CallError::Unknown));
    pair.worker.cancel_call.forget_permits(Semaphore::MAX_PERMITS);
    assert_eq!(pair.call("late", Duration::from_millis(50)).await, Err(CallError::Unknown));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_sender_leaves_calls_for_others() {
    let pair = pair().await;
    pair.worker.cancel_call.forget_permits(Semaphore::MAX_PERMITS);
    let visitor = |last: u8| Party::Network(Network::of([192, 0, 2, last].into()));
    let call =
        |last| Box::pin(crate::request::payer::scope(visitor(last), None, pair.call("x", LONG)));
    let mut flood: Vec<_> = (0..link::MAX_CALLS).map(|_| call(1)).collect();
    flood.retain_mut(|call| futures::FutureExt::now_or_never(call).is_none());
    assert!(futures::poll!(call(2)).is_pending());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn excess_calls_are_rejected_immediately() {
    let pair = pair().await;
    pair.worker.cancel_call.forget_permits(Semaphore::MAX_PERMITS);
    let mut under_way: Vec<_> =
        (0..link::MAX_CALLS).map(|_| Box::pin(pair.call("x", LONG))).collect();
    for call in &mut under_way {
        assert!(futures::poll!(call).is_pending());
    }
    assert_eq!(pair.call("x", LONG).await, Err(CallError::Busy));
    pair.worker.cancel_call.add_permits(1_000_000);
    for answer in join_all(under_way).await {
        assert_eq!(answer, Ok(Bytes::from_static(b"xba.")));
    }
    assert!(pair.call("x", LONG).await.is_ok());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broken_link_fails_pending_calls_and_reconnects() {
    let pair = pair().await;
    pair.worker.cancel_call.forget_permits(Semaphore::MAX_PERMITS);
    let mut under_way = Box::pin(pair.call("lost", LONG));
    assert!(futures::poll!(&mut under_way).is_pending());
    comes_to(&pair.worker.received, 1).await;
    pair.cut.notify_waiters();
    assert_eq!(under_way.await, Err(CallError::Unknown));
    reaches(&pair.near, 2).await;
    let mut again = Box::pin(pair.call("again", LONG));
    assert!(futures::poll!(&mut again).is_pending());
    comes_to(&pair.worker.received, 2).await;
    assert_eq!(pair.worker.given_up.load(Ordering::SeqCst), 1, "before the next is begun");
    pair.worker.cancel_call.add_permits(1);
    assert_eq!(again.await, Ok(Bytes::from_static(b"niagaba.")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_abandoned_call_is_cancelled() {
    let pair = pair().await;
    pair.worker.cancel_call.forget_permits(Semaphore::MAX_PERMITS);
    let mut under_way = Box::pin(pair.call("gone", LONG));
    assert!(futures::poll!(&mut under_way).is_pending());
    comes_to(&pair.worker.received, 1).await;
    drop(under_way);
    comes_to(&pair.worker.given_up, 1).await;
}

async fn comes_to(count: &AtomicUsize, wanted: usize) {
    let reached = async {
        while count.load(Ordering::SeqCst) < wanted {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(10), reached).await.expect("in time");
}

/// Source of a hundred numbered chunks.
struct Numbers<'a>(&'a AtomicUsize);

impl Source for Numbers<'_> {
    async fn next(&mut self) -> (u8, Bytes) {
        match self.0.fetch_add(1, Ordering::SeqCst) {
            number @ 0..100 => (b'+', Bytes::from(number.to_string())),
            _ => (b'.', Bytes::new()),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_streamed_body_is_sent_on_demand() {
    let pair = pair().await;
    let sent = AtomicUsize::new(0);
    let mut numbers = Numbers(&sent);
    pair.worker.cancel_call.forget_permits(Semaphore::MAX_PERMITS);
    let head = Bytes::from_static(b"head");
    let mut under_way = Box::pin(pair.near.forward_chunks(2, head, &mut numbers, LONG));
    assert!(futures::poll!(&mut under_way).is_pending());
    comes_to(&pair.worker.received, 1).await;
    assert!(futures::poll!(&mut under_way).is_pending());
    assert_eq!(sent.load(Ordering::SeqCst), 0, "nothing is sent that nobody reads");
    pair.worker.cancel_call.add_permits(1);
    let answer = under_way.await.expect("an answer");
    let all: String = (0..100).map(|number: u8| format!("+{number}")).collect();
    let backwards: String = format!("head{all}").chars().rev().collect();
    assert_eq!(answer.bytes, format!("{backwards}."));
    assert!(sent.load(Ordering::SeqCst) < 110, "and little more than was read");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_streamed_reply_is_read_as_it_arrives_or_cancelled() {
    let pair = pair().await;
    let call = || pair.near.forward(2, Bytes::new(), Bytes::new(), LONG);
    let answer = call().await.expect("an answer");
    assert_eq!(answer.bytes, "numbers");
    let mut rest = answer.rest.expect("the rest");
    for number in 0..100 {
        assert_eq!(rest.next().await, Some(Bytes::copy_from_slice(&[number])));
    }
    let mut rest = call().await.expect("an answer").rest.expect("the rest");
    assert_eq!(rest.next().await, Some(Bytes::from_static(&[0])));
    drop(rest);
    assert!(pair.call("x", LONG).await.is_ok());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_call_with_lengths_beyond_its_end_is_rejected() {
    let pipes = Pipes::default();
    let cut = Arc::new(tokio::sync::Notify::new());
    let [near, far] = [(1, 2), (2, 1)].map(|(node, peer)| pipes.node(node, &[peer], cut.clone()));
    let directory = tempfile::tempdir().expect("a directory");
    let runtime = start_runtime(directory.path()).await;
    runtime.connect(far).await.expect("links");
    let near = Gateway::start_with(Weak::new(), near, (7, 1)).await.expect("a gateway");
    reaches(&near, 2).await;
    let kinds = [Kind::Hash, Kind::Write, Kind::Read, Kind::Position, Kind::BackUp, Kind::Outbox];
    let false_length = [&[253][..], &(1_u64 << 60).to_le_bytes()].concat();
    for kind in kinds {
        // Zeros are valid values of most types, so each text of the message receives the wrong
        // length.
        for zeros in 0..80 {
            let call = [&[1][..], &vec![0; zeros], &false_length].concat();
            let answer = near.call(2, kind, call.into(), Bytes::new(), LONG).await;
            let answer = answer.map(drop);
            let is_valid = kind == Kind::Outbox && zeros == 2;
            assert!(is_valid || answer == Err(CallError::Unknown), "{kind:?} after {zeros} zeros");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leader_hashes_while_the_receiving_node_is_unreachable() {
    let directory = tempfile::tempdir().expect("a directory");
    let runtime = start_runtime(directory.path()).await;
    runtime.connect(Pipes::default().node(901, &[], Arc::default())).await.expect("a gateway");
    let gateway = runtime.gateway().expect("a gateway").clone();
    let unreachable = ReceivingNode::new(gateway, 902, Duration::from_secs(10));
    let node = runtime.node();
    let password = || Plaintext::new("a password").expect("a password");
    let payer = Payer::of_backend(janua_base::ids::TenantNumber::DEFAULT);
    unreachable.clone().scope(node.hash_password(payer, password())).await.expect("a hash");
    assert!(
        !unreachable
            .scope(node.verify_password(payer, password(), None))
            .await
            .expect("a result")
            .matches
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_distant_node_receives_jobs_only_from_a_busy_leader() {
    let pair = pair().await;
    let cases = [(2, 0, true), (DISTANT_PEER, 70, false), (DISTANT_PEER, 90, true)];
    for (peer, backlog, is_sent) in cases {
        let worker = async { ReceivingNode::for_job(|| Duration::from_millis(backlog)) };
        let worker = ReceivingNode::new(pair.near.clone(), peer, LONG).scope(worker).await;
        assert_eq!(worker.is_some(), is_sent, "{peer} {backlog}");
    }
}
