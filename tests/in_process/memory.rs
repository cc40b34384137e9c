//! The pool of memory that all clients share. `tests/safety/memory.rs` measures a node under a flood.

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use http::Request;
use http_body_util::Empty;
use hyper::body::{Body, Frame, SizeHint};
use hyper::client::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo};
use janua_http::app::{App, Listener};
use janua_http::pipeline;
use janua_http::response::output::Response;
use tokio::runtime::Handle;

use crate::support::{Running, TestResponse, send, test_app};

const MIB: usize = 1 << 20;

/// A body that lacks its last byte.
struct Unfinished {
    begun: Option<Bytes>,
    is_announced: bool,
}

impl Body for Unfinished {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        self.begun.take().map_or(Poll::Pending, |begun| Poll::Ready(Some(Ok(Frame::data(begun)))))
    }

    fn size_hint(&self) -> SizeHint {
        if self.is_announced { SizeHint::with_exact(MIB as u64) } else { SizeHint::new() }
    }
}

/// Returns an application with a pool of 8 MiB, behind a proxy at 192.0.2.1.
fn behind_proxy() -> Arc<App> {
    test_app(|settings| {
        settings.client_memory_bytes = 8 * MIB;
        settings.trusted_proxies = vec!["192.0.2.1/32".parse().unwrap()];
    })
}

fn note_from(client: &str) -> http::request::Builder {
    let request = Request::post("/notes").header("host", "localhost");
    request.header("content-type", "application/json").header("x-forwarded-for", client)
}

async fn upload(app: &Arc<App>, client: &str, is_announced: bool) -> Response {
    let body = Unfinished { begun: Some(vec![b' '; MIB - 1].into()), is_announced };
    let request = note_from(client).body(body).unwrap();
    pipeline::answer(app, Listener::Public, [192, 0, 2, 1].into(), request).await
}

#[tokio::test]
async fn the_unfinished_bodies_of_one_network_make_room_for_those_of_others() {
    for is_announced in [true, false] {
        let app = behind_proxy();
        let mut slow = Box::pin(upload(&app, "203.0.113.1", is_announced));
        assert!((&mut slow).now_or_never().is_none());
        let mut flood: FuturesUnordered<_> =
            (0..20).map(|_| upload(&app, "203.0.113.2", is_announced)).collect();
        // Seven fit beside the slow one.
        for _ in 0..13 {
            let displaced = TestResponse::of(flood.next().await.unwrap()).await;
            displaced.expect_error(503, "service_unavailable");
            assert_eq!(displaced.header("retry-after"), "1");
        }

        let large = format!(r#"{{"firstLine":"Hello"}}{}"#, " ".repeat(MIB - 100));
        assert_eq!(send(&app, note_from("203.0.113.3"), &large).await.status, 200);
        assert!(slow.now_or_never().is_none(), "the oldest upload continues");
    }
}

#[tokio::test]
async fn a_finished_request_returns_its_memory() {
    let app = behind_proxy();
    let large = format!(r#"{{"firstLine":"Hello"}}{}"#, " ".repeat(MIB - 100));
    for _ in 0..10 {
        assert_eq!(send(&app, note_from("203.0.113.1"), &large).await.status, 200);
    }
}

#[tokio::test]
async fn a_client_that_reads_no_response_loses_its_connection() {
    let app = test_app(|settings| settings.client_memory_bytes = 8 * MIB);
    let server = Running::of(app).await;
    let io = TokioIo::new(server.connect().await);
    let mut builder = http2::Builder::new(TokioExecutor::new());
    let handshake = builder.initial_stream_window_size(1).handshake(io);
    let (mut client, connection) = handshake.await.unwrap();
    Handle::current().spawn(connection);
    // Each response has more than 1 MiB.
    let mut unread = Vec::new();
    for _ in 0..16 {
        let request = Request::get("http://a/docs/swagger-ui-bundle.js");
        unread.extend(client.send_request(request.body(Empty::<Bytes>::new()).unwrap()).await);
    }
    assert!((1..=8).contains(&unread.len()), "{} responses", unread.len());
    let live = b"GET /health/live HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n";
    assert!(server.send(live).await.starts_with("HTTP/1.1 200"));
}
