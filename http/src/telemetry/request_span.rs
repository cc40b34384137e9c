//! The span of a request. It replaces the parent in the request's headers, which the leader and the handler receive.

use std::sync::Arc;

use http::{HeaderMap, Method, StatusCode};
use janua_services::trace::{Span, SpanSubject, TraceContext};

use crate::request::request_head::RequestHead;
use crate::telemetry::sampled_lines;

/// The method and the declared path of an endpoint.
type Route<'a> = (&'a Method, &'static str);

/// The span of a request on this node.
pub struct RequestSpan {
    span: Span,
    /// True if the caller records the trace.
    pub is_sampled_by_caller: bool,
}

impl RequestSpan {
    /// Starts the span of a client's request. Probes and scrapes begin no trace.
    pub fn start(route: Option<Route<'_>>, headers: &mut HeaderMap) -> Option<Self> {
        let parent = TraceContext::of(headers);
        let is_probe = |(_, path): Route<'_>| path.starts_with("/health") || path == "/metrics";
        if parent.is_none() && route.is_some_and(is_probe) {
            return None;
        }
        let is_sampled_by_caller = parent.as_ref().is_some_and(TraceContext::is_sampled);
        let subject = match route {
            Some((method, route)) => SpanSubject::Endpoint { method, route },
            None => SpanSubject::Unmatched,
        };
        Some(Self { span: Span::start(subject, parent, headers)?, is_sampled_by_caller })
    }

    /// Starts the span of a request from another node, and logs its arrival at `node`.
    pub fn start_forwarded(
        (method, route): Route<'_>,
        node: &str,
        request: &mut RequestHead,
    ) -> Option<Self> {
        let started = Self::start(Some((method, route)), Arc::make_mut(&mut request.headers))?;
        let request_id = request.request_id.to_str().unwrap_or_default();
        let trace_id = started.trace_id();
        // With a recorder, the other node begins a trace for every request.
        if started.is_sampled_by_caller && !started.span.has_recorder() && sampled_lines::take() {
            tracing::info!(route, request_id, trace_id, node, "forwarded request");
        } else {
            tracing::debug!(route, request_id, trace_id, node, "forwarded request");
        }
        Some(started)
    }

    /// The id of the trace, as in `traceparent`.
    pub fn trace_id(&self) -> String {
        format!("{:032x}", self.span.trace_id)
    }

    /// Ends the span with a response.
    pub fn end(self, status: StatusCode) {
        self.span.end(Some(status));
    }
}
