//! The work on a client's request that only the first node does: it rewrites the head to the form in which endpoints are
//! declared, and determines the host, the client's IP address and the deadline.

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use http::request::Parts;
use http::{Extensions, Method};
use tokio::time::Instant;

use crate::app::{App, Listener};
use crate::caller::{has_local_token, has_secret_key, is_exempt_from_limit};
use crate::endpoint::Endpoint;
use crate::hosts::{self, Site};
use crate::request::body::Stream;
use crate::request::client_address::{self, ForwardedFor};
use crate::request::pooled_body::PooledBody;
use crate::request::request_head::RequestHead;
use crate::request::request_id;
use crate::steps::{Count, Incoming, Progress, Sender};
use crate::telemetry::request_span::RequestSpan;

/// Memory of a body that is read line by line: the chunks that wait for the handler, and one line.
const LINES_BYTES: usize = 320 * 1024;

/// The facts about a client's request that stay on the first node until it responds.
pub(super) struct Arrival<'a> {
    pub started: Instant,
    pub deadline: Instant,
    /// The endpoint that the path and the method suggest. The first step may still refuse the request.
    pub expected: Option<&'a Endpoint>,
    pub span: Option<RequestSpan>,
    /// The values that the connection has attached to the request.
    pub extensions: Extensions,
}

/// Prepares a request for its steps. While the node is starting, the request waits here instead of failing at once.
pub(super) async fn receive(
    app: &Arc<App>,
    listener: Listener,
    peer: IpAddr,
    mut head: Parts,
) -> (Incoming<'_>, Arrival<'_>) {
    let started = Instant::now();
    let host = hosts::resolve(app, listener, &mut head, started).await;
    let expected = expected_endpoint(app, listener, &head);
    let trusted = &app.settings.trusted_proxies;
    let forwarded_for = ForwardedFor::of(peer, &head.headers, trusted);
    if let Some(endpoint) = expected {
        endpoint.protocol.prepare(endpoint, &mut head, forwarded_for);
    }
    let site = Site::enter(app, listener, host, expected, &mut head);
    app.proxy_warnings.check(forwarded_for, peer, listener, &head, has_secret_key);
    let route = expected.map(|endpoint| (&endpoint.method, endpoint.path));
    let span = RequestSpan::start(route, &mut head.headers);

    let deadline = match expected {
        Some(endpoint) if endpoint.takes_lines => started + app.settings.timeouts.import,
        _ => started + app.settings.timeouts.request,
    };
    app.wait_until_open((listener, &head.method, head.uri.path()), deadline).await;
    let request = Incoming {
        app,
        sender: Sender::Client { version: head.version, site },
        head: RequestHead {
            listener,
            client: client_address::client(peer, &head.headers, trusted),
            request_id: request_id::of(&head.headers, || app.request_id()),
            operation: app.operation(),
            form: OnceLock::new(),
            method: head.method,
            uri: head.uri,
            headers: head.headers.into(),
        },
    };
    (request, Arrival { started, deadline, expected, span, extensions: head.extensions })
}

/// Takes the place of a body in the pool of memory. A call from within the process needs none, and is never displaced.
pub(super) fn reserve_body<B: Stream>(
    Incoming { app, head, .. }: &Incoming<'_>,
    arrival: &Arrival<'_>,
    body: B,
) -> PooledBody<B> {
    let max = match (head.listener, arrival.expected) {
        (Listener::Internal | Listener::Bootstrap | Listener::Embedded, _) => 0,
        (_, Some(endpoint)) if endpoint.takes_lines => LINES_BYTES,
        (_, Some(endpoint)) if endpoint.takes_body => endpoint.max_body(&app.settings),
        _ => 0,
    };
    PooledBody::new(body, max, &app.memory, head.client)
}

/// Returns the rights that a request has by its listener. Another node could not verify them.
pub(super) fn first_progress(request: &Incoming<'_>, arrival: &Arrival<'_>) -> Progress {
    let Incoming { app, head, .. } = request;
    let mut progress = Progress::default();
    progress.credentials.operator =
        head.listener == Listener::Local && has_local_token(app, &head.headers);
    if arrival.expected.is_some_and(|endpoint| is_exempt_from_limit(endpoint, head)) {
        progress.count = Count::Unlimited;
    }
    progress
}

fn expected_endpoint<'a>(app: &'a App, listener: Listener, head: &Parts) -> Option<&'a Endpoint> {
    let find = |method: &Method| Some(app.find(listener, method, head.uri.path()).ok()?.0);
    find(&head.method).or_else(|| find(&Method::GET).filter(|it| it.protocol.takes_every_method()))
}
