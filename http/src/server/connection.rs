//! Handling of one connection (HTTP/1.1 or HTTP/2), until the client closes it, a timeout expires,
//! it is displaced or the server stops.

use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use http::HeaderValue;
use http::header::{CONNECTION, EXPECT};
use hyper::rt::Executor;
use hyper::service::service_fn;
use hyper::{Request, Version};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use janua_base::task;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::runtime::Handle;

use super::activity::{Activity, CloseReason, TrackedStream};
use super::detached::{self, Detached};
use super::{Phase, Server, buffers, redirect};
use crate::app::Listener;
use crate::error::Error;
use crate::memory::Place;
use crate::pipeline;
use crate::request::body::discard_rest;
use crate::response::output::Response;
use crate::settings::Settings;
use crate::streams::event_stream;

/// Spawns the streams of HTTP/2 connections on the server's runtime.
#[derive(Clone)]
pub struct Spawner(Handle);

impl<F> Executor<F> for Spawner
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    fn execute(&self, stream: F) {
        task::named("HTTP request").on(&self.0).spawn(stream).detach();
    }
}

/// Bytes of the limit for a head that allow one HTTP/1.1 header. hyper needs a number, and reserves memory for it.
const BYTES_PER_HEADER: usize = 32;

/// Ratio of hyper's size limit for a head to the configured one. An incomplete head is kept in
/// memory, so the ratio must be small.
const HYPER_HEAD_RATIO: usize = 4;

fn max_head(settings: &Settings) -> usize {
    settings.sizes.head.max(8 * 1024) * HYPER_HEAD_RATIO
}

/// Configures hyper from the settings. Its limits are higher than those of the pipeline. The
/// pipeline's errors have the JSON envelope, while hyper returns only a status.
pub fn protocol(settings: &Settings) -> auto::Builder<Spawner> {
    let head = max_head(settings);
    let list = u32::try_from(head).unwrap_or(u32::MAX);
    let mut builder = auto::Builder::new(Spawner(Handle::current()));
    builder.http1().timer(TokioTimer::new()).header_read_timeout(None).max_buf_size(head);
    builder.http1().max_headers(head / HYPER_HEAD_RATIO / BYTES_PER_HEADER);
    builder
        .http2()
        .timer(TokioTimer::new())
        .max_concurrent_streams(settings.connections.streams)
        .initial_connection_window_size(buffers::HTTP2_WINDOW)
        // A body that waits for its request leaves room for the others.
        .initial_stream_window_size(buffers::HTTP2_WINDOW / 2)
        .max_header_list_size(list)
        .max_pending_accept_reset_streams(20)
        .max_local_error_reset_streams(64)
        .max_send_buf_size(64 * 1024)
        .keep_alive_interval(settings.timeouts.idle / 2)
        .keep_alive_timeout(settings.timeouts.head);
    builder
}

/// Serves a connection until it ends.
pub async fn run<S>(
    server: &Arc<Server>,
    stream: S,
    place: &Arc<Place>,
    peer: IpAddr,
    kind: Listener,
) where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let activity = Arc::new(Activity::new(Arc::clone(place), max_head(&server.app.settings)));
    let (stream, returned) = TrackedStream::new(stream, Arc::clone(&activity));
    // Boxed, so that an event stream does not keep the memory of the HTTP connection.
    let detached = Box::pin(serve(server, stream, activity, (peer, kind))).await;
    if let (Some(response), Ok(stream)) = (detached, returned.await) {
        let now = server.app.services.clock.now();
        place.resize(0);
        let _open = place.charge(buffers::DETACHED_BYTES);
        let delivery = pin!(detached::deliver(stream, response, now, server.phase.clone()));
        place.unless_displaced(delivery).await;
    }
}

/// Serves requests. Returns a response that continues without hyper.
async fn serve<S>(
    server: &Arc<Server>,
    stream: TrackedStream<S>,
    activity: Arc<Activity>,
    (peer, kind): (IpAddr, Listener),
) -> Option<Response>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let requests = activity.clone();
    let service = service_fn(|request: Request<hyper::body::Incoming>| {
        let is_http2 = request.version() == Version::HTTP_2;
        let in_flight = requests.begin(is_http2, buffers::of_request(&request));
        let place = Arc::clone(requests.place());
        let allows_stream = server.admission(kind).allows_stream();
        let app = Arc::clone(&server.app);
        async move {
            if place.is_displaced() {
                let message = "The server is busy; try again shortly";
                return Ok(Error::unavailable(message, Duration::from_secs(1)).into_response());
            }
            let expects_continue = request.headers().contains_key(EXPECT);
            let (mut head, mut body) = request.into_parts();
            if kind == Listener::Redirect {
                return Ok(redirect::answer(&app, &head).await);
            }
            if !allows_stream {
                head.extensions.insert(event_stream::NoStream);
            }
            let request = Request::from_parts(head, &mut body);
            let response = pipeline::answer(&app, kind, peer, request).await;
            let mut response = response.map(|body| buffers::charge_until_sent(&place, body));
            if !is_http2 && in_flight.is_next() && event_stream::is_open(&response) {
                return Err(Detached::new(response));
            }
            let is_persistent = !is_http2 && !response.headers().contains_key(CONNECTION);
            let max = app.settings.sizes.body;
            let has_rest = is_persistent && !discard_rest(&mut body, expects_continue, max).await;
            if has_rest || (is_persistent && app.is_stopping()) {
                // Otherwise the end of the connection could meet the client's next request.
                response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
            }
            // A connection with an unfinished response body is not idle.
            response.body_mut().hold(in_flight);
            Ok(response)
        }
    });
    let mut connection = pin!(server.http.serve_connection(TokioIo::new(stream), service));
    let timeouts = &server.app.settings.timeouts;
    let mut phase = server.phase.clone();
    let mut checks = tokio::time::interval(check_interval(timeouts.head.min(timeouts.idle)));
    let mut displaced = pin!(activity.place().displaced());
    let mut resuming = pin!(activity.resume_reads());
    let mut is_closing = false;
    loop {
        tokio::select! {
            biased;
            () = &mut displaced => {
                // Announces the end if that needs no waiting, so that an HTTP/2 client sends no further request.
                connection.as_mut().graceful_shutdown();
                drop(connection.as_mut().now_or_never());
                return None;
            }
            // Before the connection, which then repeats its read.
            never = &mut resuming => match never {},
            ended = connection.as_mut() => {
                let error = ended.err()?;
                let detached = Detached::take(&*error);
                if detached.is_none() {
                    tracing::debug!(%error, "a connection was interrupted");
                }
                return detached;
            }
            _ = phase.changed() => {
                if *phase.borrow() == Phase::Stopped {
                    return None;
                }
                connection.as_mut().graceful_shutdown();
            }
            _ = checks.tick() => match activity.close_reason(timeouts) {
                None => {}
                Some(CloseReason::Idle) if !is_closing => {
                    is_closing = true;
                    connection.as_mut().graceful_shutdown();
                }
                Some(reason) => {
                    tracing::debug!(?reason, "a connection was closed");
                    return None;
                }
            },
        }
    }
}

/// Returns the interval between two checks. A timeout is at most a quarter late.
fn check_interval(min_timeout: Duration) -> Duration {
    (min_timeout / 4).max(Duration::from_millis(10))
}
