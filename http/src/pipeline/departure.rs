//! The work on a response that only the first node does, whichever node has produced it: streams, the common headers,
//! metrics and the log.

use http::header::CONNECTION;
use http::{Method, Version};

use super::arrival::Arrival;
use crate::browser::{cors, long_redirect};
use crate::endpoint::Endpoint;
use crate::hosts;
use crate::request::request_id;
use crate::response::output::Response;
use crate::response::response_headers;
use crate::steps::finish::Target;
use crate::steps::{Incoming, Sender};
use crate::streams::{event_stream, session_stream};
use crate::telemetry::observe::{self, Finished};

/// Returns the response as the client receives it, and records it.
pub(super) fn send(
    request: &Incoming<'_>,
    arrival: Arrival<'_>,
    target: &Target<'_>,
    mut response: Response,
) -> Response {
    let Incoming { app, head, sender } = request;
    event_stream::open(app, &mut response);
    session_stream::open(app, &mut response);
    event_stream::require_room(&arrival.extensions, &mut response);
    add_common_headers(request, target.endpoint, &mut response);
    if let Some(endpoint) = arrival.expected {
        endpoint.protocol.finish(response.headers_mut());
    }
    if matches!(sender, Sender::Client { version: Version::HTTP_2, .. }) {
        // HTTP/2 closes connections with GOAWAY and forbids this header (RFC 9113 §8.2.2).
        response.headers_mut().remove(CONNECTION);
    }

    // The leader names the tenant of a forwarded request in an internal header, which the client must not receive.
    let remote_tenant = response.headers_mut().remove(response_headers::TENANT);
    let remote_tenant = remote_tenant.as_ref().and_then(|id| id.to_str().ok());
    observe::record(&Finished {
        tenant: remote_tenant.or_else(|| Some(target.tenant.as_ref()?.id().as_str())),
        method: &head.method,
        route: target.endpoint.map(|endpoint| &endpoint.metrics),
        status: response.status(),
        duration: arrival.started.elapsed(),
        request_id: &head.request_id,
        span: arrival.span.as_ref(),
        node: &app.settings.node_name,
    });
    if let Some(span) = arrival.span {
        span.end(response.status());
    }
    if head.method == Method::HEAD { response_headers::without_body(response) } else { response }
}

fn add_common_headers(
    request: &Incoming<'_>,
    endpoint: Option<&Endpoint>,
    response: &mut Response,
) {
    let app = request.app;
    let base_url = app.base_url_at(request.host());
    hosts::adapt(app, request.host(), endpoint, response);
    let headers = response.headers_mut();
    headers.insert(request_id::HEADER, request.head.request_id.clone());
    response_headers::secure(headers, app.https || base_url.starts_with("https://"));
    cors::vary(headers);
    long_redirect::shorten(base_url, response);
}
