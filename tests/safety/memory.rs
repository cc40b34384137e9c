//! Memory: unfinished requests and unread responses from many addresses neither exhaust a node nor keep others out.

use std::cell::Cell;
use std::convert::Infallible;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use futures::{StreamExt, stream};
use http::Request;
use http_body_util::StreamBody;
use hyper::body::Frame;
use hyper::client::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo};
use janua_tests::node::answer;
use janua_tests::size::size;
use janua_tests::{Node, peak_memory, wait};
use reqwest::Method;
use serde_json::json;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::JoinSet;
use tokio::time::timeout;

const ADDRESSES: u8 = 50;

/// The flood repeats while the honest client works, at most this often.
const MAX_WAVES: usize = 30;

/// Time for which a wave keeps its connections after it has sent everything.
const HOLD: Duration = Duration::from_secs(2);

const MIB: usize = 1 << 20;

/// A body that lacks its last byte.
static BEGUN: [u8; MIB - 1] = [b' '; MIB - 1];

const DISPLACED: &str = r#"janua_pool_rejected_total{pool="memory"}"#;

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_flood_of_unfinished_requests_leaves_a_node_below_300_mb() {
    let capped = ["sh", "-c", "ulimit -d 1048576 && exec \"$0\" \"$@\""];
    let node = Node::prepare().as_shipped().with_launcher(&capped).start().await;
    let alice = node.register("alice").await;
    let before = peak_memory::of_process(node.process_id()).expect("a running node");
    let target: SocketAddr = node.api.address().parse().expect("an address");

    let is_done = Cell::new(false);
    let honest = async {
        wait::until("the pool is full", async || node.metric(DISPLACED).await).await;
        alice.log_in().await;
        import(&node, size(500, 20_000)).await;
        alice.log_in().await;
        is_done.set(true);
    };
    let flood = async {
        for wave in 1..=MAX_WAVES {
            let from = |number| Stranger { address: Ipv4Addr::new(127, 0, 1, number), target };
            let _held =
                join_all((1..=ADDRESSES).map(|number| from(number).send_everything())).await;
            // This is the load, and no wait for a result: the unfinished requests keep their memory meanwhile.
            tokio::time::sleep(HOLD).await;
            if is_done.get() {
                return wave;
            }
        }
        panic!("the honest client has not finished during the flood");
    };
    let ((), waves) = tokio::join!(honest, flood);

    let megabytes = |mebibytes: f64| mebibytes * MIB as f64 / 1e6;
    let peak = megabytes(peak_memory::of_process(node.process_id()).expect("a running node"));
    let displaced = node.metric(DISPLACED).await.expect("a count");
    let before = megabytes(before);
    println!("peak: {peak:.0} MB, before: {before:.0} MB, waves: {waves}, displaced: {displaced}");
    assert!(peak < 300.0, "{peak} MB");
}

async fn import(node: &Node, users: usize) {
    let line = |number| {
        let metadata = json!({ "note": "x".repeat(400) });
        format!("{}\n", json!({ "email": format!("{number}@example.com"), "metadata": metadata }))
    };
    let request = node.server(Method::POST, "/users/import").timeout(Duration::from_secs(300));
    let request = request.header("Content-Type", "application/x-ndjson");
    let lines: String = (0..users).map(line).collect();
    let imported = answer(request.body(lines)).await.expect_ok(200);
    assert_eq!(imported.data()["imported"], users, "{}", imported.text);
}

/// A client on a loopback address of its own.
#[derive(Clone, Copy)]
struct Stranger {
    address: Ipv4Addr,
    target: SocketAddr,
}

impl Stranger {
    /// Opens each kind of connection, and returns them. The node may close any of them.
    async fn send_everything(self) -> (Vec<TcpStream>, JoinSet<()>) {
        let streams = size(16, 128);
        let mut tasks = JoinSet::new();
        let mut open = Vec::new();
        for is_announced in [true, false] {
            self.send_http2_bodies(streams, is_announced, &mut tasks).await.ok();
        }
        let head =
            "POST /auth/refresh HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\n";
        let with_length = format!("{head}content-length: {MIB}\r\n\r\n");
        for (count, bytes) in [
            (size(2, 20), [with_length.as_bytes(), &BEGUN].concat()),
            (size(4, 60), [head.as_bytes(), b"x-a: ", &BEGUN[..60_000]].concat()),
            (size(4, 60), unfinished_http2_head()),
            (size(1, 2), large_http2_heads(streams)),
            (size(1, 2), unread_http2_responses(streams)),
        ] {
            for _ in 0..count {
                let Ok(mut stream) = self.connect().await else { continue };
                // A node that no longer reads has received enough.
                drop(timeout(HOLD, stream.write_all(&bytes)).await);
                open.push(stream);
            }
        }
        (open, tasks)
    }

    async fn connect(self) -> io::Result<TcpStream> {
        let socket = TcpSocket::new_v4().expect("a free file descriptor");
        socket.bind((self.address, 0).into()).expect("a loopback address");
        socket.connect(self.target).await
    }

    async fn send_http2_bodies(
        self,
        streams: usize,
        is_announced: bool,
        tasks: &mut JoinSet<()>,
    ) -> Result<(), Box<dyn std::error::Error>> {
        let io = TokioIo::new(self.connect().await?);
        let (mut client, connection) = http2::handshake(TokioExecutor::new(), io).await?;
        tasks.spawn(async { drop(connection.await) });
        for _ in 0..streams {
            let begun = Ok::<_, Infallible>(Frame::data(Bytes::from_static(&BEGUN)));
            let body = StreamBody::new(stream::iter([begun]).chain(stream::pending()));
            let mut request = Request::post("http://localhost/auth/refresh")
                .header("content-type", "application/json");
            if is_announced {
                request = request.header("content-length", MIB);
            }
            let response = client.send_request(request.body(body)?);
            tasks.spawn(async { drop(response.await) });
        }
        Ok(())
    }
}

// An HTTP/2 library sends none of the following, so they are encoded by hand (RFC 9113, RFC 7541).

const HEADERS: u8 = 1;
const SETTINGS: u8 = 4;
const END_STREAM: u8 = 1;
const END_HEADERS: u8 = 4;

/// Indexes in the table of HPACK.
const AUTHORITY: u8 = 1;
const GET: u8 = 2;
const POST: u8 = 3;
const PATH: u8 = 4;
const HTTP: u8 = 6;
const CONTENT_TYPE: u8 = 31;
const COOKIE: u8 = 32;
const LAST_ADDED: u8 = 62;

fn frame(kind: u8, flags: u8, stream: usize, content: &[u8]) -> Vec<u8> {
    let length = &(content.len() as u32).to_be_bytes()[1..];
    [length, &[kind, flags], &(stream as u32).to_be_bytes(), content].concat()
}

/// Returns the start of a connection whose streams accept one byte of a response.
fn preface() -> Vec<u8> {
    let settings = frame(SETTINGS, 0, 0, &[0, 4, 0, 0, 0, 1]);
    [b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".as_slice(), &settings].concat()
}

fn field(name: u8, value: &str) -> Vec<u8> {
    [&[0x40 | name, value.len() as u8], value.as_bytes()].concat()
}

fn request_line(method: u8, path: &str) -> Vec<u8> {
    [vec![0x80 | method, 0x80 | HTTP], field(AUTHORITY, "localhost"), field(PATH, path)].concat()
}

/// Returns a head with 1,500 headers, each of which takes one byte.
fn large_head() -> Vec<u8> {
    let line = request_line(POST, "/auth/refresh");
    let repeated = vec![0x80 | LAST_ADDED; 1500];
    [line, field(CONTENT_TYPE, "application/json"), field(COOKIE, "a=b"), repeated].concat()
}

fn unfinished_http2_head() -> Vec<u8> {
    [preface(), frame(HEADERS, 0, 1, &large_head())].concat()
}

fn large_http2_heads(streams: usize) -> Vec<u8> {
    on_streams(streams, END_HEADERS, &large_head())
}

fn unread_http2_responses(streams: usize) -> Vec<u8> {
    on_streams(streams, END_HEADERS | END_STREAM, &request_line(GET, "/ui/sign-in"))
}

fn on_streams(streams: usize, flags: u8, head: &[u8]) -> Vec<u8> {
    let frames = (0..streams).flat_map(|number| frame(HEADERS, flags, 2 * number + 1, head));
    preface().into_iter().chain(frames).collect()
}
