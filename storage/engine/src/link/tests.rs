//! Tests of the links: members connect, strangers are rejected.

use std::time::Duration;

use futures::FutureExt;
use janua_base::codec;
use janua_base::secret::Secret;
use janua_base::version::{OLDER_DATA_HELP, OLDEST};
use openraft::raft::AppendEntriesRequest;
use openraft::{BasicNode, EntryPayload};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde::Serialize;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::*;
use crate::raft::{Entry, LogId, Membership, SnapshotMeta, Vote};

/// Newest data version that the nodes of these tests support.
const DATA: u16 = OLDEST + 1;
pub(super) const SECRET: &str = "what the members of a cluster know";
pub(super) const WAIT_LIMIT: Duration = Duration::from_secs(20);

pub(super) fn identity(secret: &str, node: u64) -> Identity {
    Identity::new(&secrets(secret, None), node, now()).expect("an identity")
}

pub(super) fn secrets(own: &str, also: Option<&str>) -> Secrets {
    Secrets { own: Secret::given(own), also: also.map(Secret::given) }
}

pub(super) fn now() -> Timestamp {
    let since = std::time::UNIX_EPOCH.elapsed().expect("a clock");
    Timestamp::from_unix_ms(u64::try_from(since.as_millis()).expect("a time"))
}

pub(super) fn clock() -> Arc<NodeClock> {
    NodeClock::new(Arc::new(now))
}

/// Creates a node that returns each control request as its answer.
pub(super) async fn echo(node: u64) -> (Arc<Link>, String) {
    echo_that_speaks(node, DATA).await
}

async fn echo_that_speaks(node: u64, version: u16) -> (Arc<Link>, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    let changed = Arc::new(Notify::new());
    let runtime = Handle::current();
    let data_versions = Arc::new(DataVersions::new(version));
    let identity = identity(SECRET, node);
    let process = process(&address);
    let link = Link::new(node, process, identity, runtime, changed, data_versions, clock());
    link.belong_to([1; 16]);
    link.answer_control(Arc::new(|_, request| async move { request }.boxed()));
    link.listen(listener);
    (link, address)
}

pub(super) fn hello(from: u64, to: u64) -> Hello {
    let cluster = Some([1; 16]);
    let address = "127.0.0.1:1".into();
    Hello { cluster, from, to, data: DATA, address, ..Hello::default() }
}

/// Returns a process without a run number, so that several may have one node number.
pub(super) fn process(address: &str) -> ProcessInfo {
    ProcessInfo { address: address.to_owned(), ..ProcessInfo::default() }
}

#[tokio::test]
async fn members_exchange_messages() {
    let (_one, address) = echo(1).await;
    let (two, _) = echo(2).await;
    two.learn(1, &address);
    let answer = two.call(1, b"are you there", WAIT_LIMIT).await.expect("an answer");
    assert_eq!(answer, b"are you there");
}

#[tokio::test]
async fn waiting_for_a_node_ends_when_it_connects_or_is_down() {
    let (one, address) = echo(1).await;
    let (two, back) = echo(2).await;
    one.learn(2, &back);
    let peer = two.peer(1);
    let wait = Duration::from_millis(50);
    let since = Instant::now();
    assert!(!peer.up_within(wait).await);
    assert!(since.elapsed() >= wait, "whoever asks again would do so at once");
    let (is_up, ()) = tokio::join!(peer.up_within(WAIT_LIMIT), async { two.learn(1, &address) });
    assert!(is_up);
}

#[tokio::test]
async fn a_fast_reconnect_is_reported_as_a_lost_connection() {
    let (one, address) = echo(1).await;
    let (two, back) = echo(2).await;
    two.learn(1, &address);
    one.learn(2, &back);
    let peer = two.peer(1);
    let is_up = async |up: bool| {
        let mut now = peer.follow();
        let changed = now.wait_for(|now| *now == up);
        timeout(WAIT_LIMIT, changed).await.expect("in time").expect("a peer");
    };
    is_up(true).await;
    let last_message = Instant::now();
    assert!(!two.is_lost_since(1, last_message));
    one.closing.cancel();
    is_up(false).await;
    let listener = TcpListener::bind(&address).await.expect("the port again");
    let identity = identity(SECRET, 1);
    let data_versions = Arc::new(DataVersions::new(DATA));
    let runtime = Handle::current();
    let process = process(&address);
    let again = Link::new(1, process, identity, runtime, Arc::default(), data_versions, clock());
    again.belong_to([1; 16]);
    again.listen(listener);
    is_up(true).await;
    assert!(two.is_lost_since(1, last_message));
    assert!(!two.is_lost_since(1, Instant::now()));
}

#[tokio::test]
async fn a_node_with_another_secret_is_rejected() {
    let (_one, address) = echo(1).await;
    let stranger = identity("another secret", 2);
    let refused = connect(&stranger, &address, Channel::Control, hello(2, 1)).await;
    let error = refused.expect_err("a refusal");
    assert!(error.get_ref().is_some_and(|error| error.is::<Rejected>()), "{error}");
}

#[tokio::test]
async fn a_member_cannot_use_the_id_of_another_node() {
    let (_one, address) = echo(1).await;
    let two = identity(SECRET, 2);
    assert!(connect(&two, &address, Channel::Control, hello(3, 1)).await.is_err());
    assert!(connect(&two, &address, Channel::Control, hello(2, 4)).await.is_err());
    assert!(connect(&two, &address, Channel::Control, hello(2, 1)).await.is_ok());
}

#[tokio::test]
async fn a_node_without_an_id_may_only_join() {
    let (_one, address) = echo(1).await;
    let nobody = identity(SECRET, 0);
    for channel in [Channel::Raft, Channel::Snapshot, Channel::Actors] {
        assert!(connect(&nobody, &address, channel, hello(0, 0)).await.is_err());
    }
    assert!(connect(&nobody, &address, Channel::Control, hello(0, 0)).await.is_ok());
}

#[tokio::test]
async fn members_of_another_cluster_are_rejected() {
    let (_one, address) = echo(1).await;
    let two = identity(SECRET, 2);
    let other = Hello { cluster: Some([2; 16]), ..hello(2, 1) };
    let refused = connect(&two, &address, Channel::Raft, other).await;
    assert!(refused.expect_err("a refusal").to_string().contains("another cluster"));
}

#[tokio::test]
async fn a_node_that_has_left_is_rejected() {
    let (one, address) = echo(1).await;
    one.admit_by(Box::new(|hello| match hello.from {
        2 => Err(Refusal::Removed(2)),
        _ => Ok(()),
    }));
    let connect = async |node| {
        connect(&identity(SECRET, node), &address, Channel::Raft, hello(node, 1)).await
    };
    assert!(connect(2).await.expect_err("a refusal").to_string().contains("has been removed"));
    assert!(connect(3).await.is_ok());
}

#[tokio::test]
async fn malformed_data_receives_no_reply() {
    let (_one, address) = echo(1).await;
    let mut stranger = TcpStream::connect(&address).await.expect("a connection");
    stranger.write_all(&[0x5a; 4096]).await.expect("a write");
    let mut received = Vec::new();
    // The connection ends regularly or with a reset.
    drop(timeout(WAIT_LIMIT, stranger.read_to_end(&mut received)).await.expect("an end"));
    assert!(received.len() < 64, "at most an alert");
}

#[tokio::test]
async fn a_frame_that_is_too_long_ends_the_connection() {
    let (_one, address) = echo(1).await;
    let two = identity(SECRET, 2);
    for channel in [Channel::Control, Channel::Raft, Channel::Snapshot] {
        let connected = connect(&two, &address, channel, hello(2, 1)).await;
        let (mut stream, _) = connected.expect("a connection");
        stream.write_all(&u32::MAX.to_be_bytes()).await.expect("a write");
        stream.flush().await.expect("a write");
        let mut received = Vec::new();
        drop(timeout(WAIT_LIMIT, stream.read_to_end(&mut received)).await.expect("an end"));
        assert!(received.is_empty());
    }
}

/// A frame in which `text` claims to be longer than memory.
fn frame_with_false_length(message: &impl Serialize, text: &str) -> Vec<u8> {
    let mut content = codec::encode(message).expect("an encoding");
    let at = content.windows(text.len()).position(|bytes| bytes == text.as_bytes());
    let length = at.expect("the text") - 1;
    content.splice(length..=length, [&[253][..], &(1_u64 << 60).to_le_bytes()].concat());
    [&(content.len() as u32).to_be_bytes()[..], &content].concat()
}

#[tokio::test]
async fn a_length_within_a_frame_that_exceeds_the_frame_is_rejected_on_every_channel() {
    const TEXT: &str = "a text of this length";
    let (_one, address) = echo(1).await;
    let (two, _) = echo(2).await;
    two.learn(1, &address);
    let named = BTreeMap::from([(2, BasicNode::new(TEXT))]);
    let members = openraft::Membership::new(vec![BTreeSet::from([2])], named).expect("members");
    let log_id = LogId::new(1.into(), 1);
    let prev_log_id = None;
    let leader_commit = None;
    let vote = Vote::new(1, 2);
    let entries = vec![Entry { log_id, payload: EntryPayload::Membership(members.clone()) }];
    let append = AppendEntriesRequest { vote, prev_log_id, entries, leader_commit };
    let append = wire::Outgoing::Request {
        id: 7,
        shard: 0,
        request: wire::Request::Append { request: append, promise_ms: 200 },
    };
    let last_membership = Membership::new(None, members);
    let meta = SnapshotMeta { last_log_id: None, last_membership };
    let head = wire::SnapshotHead { shard: 0, vote, meta, bytes: 0 };
    let frames = [
        (Channel::Control, frame_with_false_length(&TEXT, TEXT)),
        (Channel::Raft, frame_with_false_length(&append, TEXT)),
        (Channel::Snapshot, frame_with_false_length(&head, TEXT)),
    ];
    let identity = identity(SECRET, 2);
    for (channel, frame) in frames {
        let connected = connect(&identity, &address, channel, hello(2, 1)).await;
        let (mut stream, _) = connected.expect("a connection");
        stream.write_all(&frame).await.expect("a write");
        stream.flush().await.expect("a write");
        two.call(1, b"are you there", WAIT_LIMIT).await.expect("an answer");
    }
    let greeting = Hello { address: TEXT.into(), ..hello(2, 1) };
    let opened = connect::open(&identity, &address, Channel::Control, &greeting).await;
    let mut stream = opened.expect("a connection");
    stream.write_all(&frame_with_false_length(&greeting, TEXT)).await.expect("a write");
    // The connection ends regularly or with a reset.
    drop(timeout(WAIT_LIMIT, stream.read(&mut [0; 16])).await.expect("an end"));
    two.call(1, b"are you there", WAIT_LIMIT).await.expect("an answer");
}

#[tokio::test]
async fn an_unknown_request_of_a_newer_node_does_not_end_the_connection() {
    let (_one, address) = echo(1).await;
    let two = identity(SECRET, 2);
    let (mut stream, _) =
        connect(&two, &address, Channel::Raft, hello(2, 1)).await.expect("a connection");
    // Encoding, kind of message, id; for a request also the shard and the kind of request.
    let unknown_message = [1, 9, 7, 1, 2, 3];
    let unknown_request = [1, 0, 8, 0, 99, 4];
    for frame in [unknown_message, unknown_request] {
        stream.write_u32(frame.len() as u32).await.expect("a write");
        stream.write_all(&frame).await.expect("a write");
    }
    wire::write(&mut stream, &wire::Outgoing::Ping { leaving: false, leads: vec![], writes: 0 })
        .await
        .expect("a write");
    for id in [7, 8] {
        let received: wire::Incoming =
            timeout(WAIT_LIMIT, wire::read(&mut stream, wire::MAX_FRAME_BYTES))
                .await
                .unwrap()
                .unwrap();
        let wire::Incoming::Response { id: of, answer, .. } = received else {
            panic!("a pong too early")
        };
        assert_eq!(of, id);
        assert!(answer.is_err_and(|problem| problem.contains("is not supported")));
    }
    let received =
        timeout(WAIT_LIMIT, wire::read(&mut stream, wire::MAX_FRAME_BYTES)).await.unwrap();
    assert!(matches!(received, Ok(wire::Incoming::Pong { .. })));
}

#[tokio::test]
async fn a_member_that_is_older_than_the_cluster_is_rejected() {
    let (one, address) = echo(1).await;
    let connects = async |from: u64, data: u16| {
        let hello = Hello { data, ..hello(from, if from == 0 { 0 } else { 1 }) };
        connect(&identity(SECRET, from), &address, Channel::Control, hello).await
    };
    assert!(connects(2, OLDEST).await.is_ok());
    one.data_versions.record_agreed(DATA);
    let refused = connects(2, OLDEST).await.expect_err("a refusal").to_string();
    assert!(refused.contains(&format!("it supports version {OLDEST}")), "{refused}");
    assert!(connects(2, DATA).await.is_ok());
    assert_eq!(one.version_of(2), Some(DATA));
    // A node without an id is informed about the version that it needs.
    let (_, theirs) = connects(0, OLDEST).await.expect("a connection");
    assert_eq!(theirs.data, DATA);
}

/// The control channel of Janua 0.3.0.
const OLD_PROTOCOL: &[u8] = b"janua/2/control";

#[tokio::test]
async fn a_connection_to_a_node_of_an_old_protocol_fails_with_advice() {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    let mut old = Arc::unwrap_or_clone(identity(SECRET, 1).server());
    old.alpn_protocols = vec![OLD_PROTOCOL.to_vec()];
    let old_node = async {
        let (stream, _) = listener.accept().await.expect("a connection");
        assert!(TlsAcceptor::from(Arc::new(old)).accept(stream).await.is_err());
    };
    let joining = identity(SECRET, 0);
    let (connected, ()) =
        tokio::join!(connect(&joining, &address, Channel::Control, hello(0, 0)), old_node);
    let refused = connected.expect_err("a refusal");
    assert!(Rejected::reason(&refused).is_some(), "a joining node would try again for ever");
    assert!(refused.to_string().ends_with(OLDER_DATA_HELP), "{refused}");
}

#[tokio::test]
async fn a_connection_from_a_node_of_an_old_protocol_is_rejected_with_advice() {
    let (one, _) = echo(1).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address");
    let mut old = Arc::unwrap_or_clone(identity(SECRET, 2).client(Channel::Control));
    old.alpn_protocols = vec![OLD_PROTOCOL.to_vec()];
    let old_node = async {
        let stream = TcpStream::connect(address).await.expect("a connection");
        let name = super::identity::expected(Some(1));
        assert!(TlsConnector::from(Arc::new(old)).connect(name, stream).await.is_err());
    };
    let new_node = async {
        let (stream, _) = listener.accept().await.expect("a connection");
        super::accept::authenticate(&one, stream).await.expect_err("a refusal")
    };
    let (refused, ()) = tokio::join!(new_node, old_node);
    assert!(refused.to_string().ends_with(OLDER_DATA_HELP), "{refused}");
}

#[tokio::test]
async fn connections_end_to_members_older_than_the_agreed_version() {
    let (one, address) = echo(1).await;
    let (two, back) = echo_that_speaks(2, OLDEST).await;
    let (three, _) = echo(3).await;
    one.learn(2, &back);
    for other in [&two, &three] {
        other.learn(1, &address);
    }
    let peers = [one.peer(2), two.peer(1), three.peer(1)];
    for peer in &peers {
        assert!(peer.up_within(WAIT_LIMIT).await);
    }
    let old = Hello { data: OLDEST, ..hello(2, 1) };
    let mut open = Vec::new();
    for channel in [Channel::Control, Channel::Snapshot] {
        let connected = connect(&identity(SECRET, 2), &address, channel, old.clone()).await;
        open.push(connected.expect("a connection").0);
    }
    one.data_versions.record_agreed(DATA);
    for peer in &peers[..2] {
        timeout(WAIT_LIMIT, peer.down()).await.expect("an end");
        assert!(!peer.up_within(Duration::from_millis(200)).await, "nor is there another one");
    }
    for mut stream in open {
        // The connection ends regularly or with a reset.
        drop(timeout(WAIT_LIMIT, stream.read(&mut [0; 16])).await.expect("an end"));
    }
    assert!(peers[2].is_up());
    three.call(1, b"are you there", WAIT_LIMIT).await.expect("an answer");
}

#[tokio::test]
async fn idle_unauthenticated_connections_do_not_block_members() {
    // Both ends of each connection are in this process, and many systems start with 1,024 descriptors.
    let limit = getrlimit(Resource::Nofile);
    let current = limit.current.map(|current| current.max(4_096));
    setrlimit(Resource::Nofile, Rlimit { current, ..limit }).expect("4,096 descriptors");
    let (_one, address) = echo(1).await;
    let mut idle = Vec::new();
    for _ in 0..1_000 {
        idle.push(TcpStream::connect(&address).await.expect("a connection"));
    }
    let (two, _) = echo(2).await;
    two.learn(1, &address);
    let answer = async {
        loop {
            if let Ok(answer) = two.call(1, b"and now", WAIT_LIMIT).await {
                return answer;
            }
        }
    };
    assert_eq!(timeout(WAIT_LIMIT, answer).await.expect("an answer"), b"and now");
    drop(idle);
}

#[tokio::test]
async fn secrets_are_rotated_without_losing_connections() {
    const NEXT: &str = "what the members will know from now on";
    let (one, first) = echo(1).await;
    let (two, second) = echo(2).await;
    one.learn(2, &second);
    two.learn(1, &first);
    let hear_each_other = async || {
        one.call(2, b"are you there", WAIT_LIMIT).await.expect("an answer");
        two.call(1, b"are you there", WAIT_LIMIT).await.expect("an answer");
    };
    let steps = [secrets(SECRET, Some(NEXT)), secrets(NEXT, Some(SECRET)), secrets(NEXT, None)];
    for step in steps {
        for (link, node) in [(&one, 1), (&two, 2)] {
            link.show(Identity::new(&step, node, now()).expect("an identity"));
            hear_each_other().await;
        }
    }
    let late = connect(&identity(SECRET, 3), &first, Channel::Control, hello(3, 1)).await;
    assert!(late.is_err());
}

#[tokio::test]
async fn a_certificate_is_valid_for_a_month() {
    let (_one, address) = echo(1).await;
    for (days, good) in [(-40, false), (-20, true), (20, true), (40, false)] {
        let then = now().unix_ms().saturating_add_signed(days * 24 * 3_600_000);
        let two = Identity::new(&secrets(SECRET, None), 2, Timestamp::from_unix_ms(then))
            .expect("an identity");
        let connected = connect(&two, &address, Channel::Control, hello(2, 1)).await;
        assert_eq!(connected.is_ok(), good, "made {days} days from now");
    }
}
