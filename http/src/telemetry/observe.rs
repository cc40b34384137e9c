//! Logs and metrics of requests. They contain the declared route, never the actual path or query,
//! which may contain a token.

use std::sync::OnceLock;
use std::time::Duration;

use http::{HeaderValue, Method, StatusCode};
use metrics::{Counter, Gauge, Histogram, Label};

use crate::telemetry::request_span::RequestSpan;
use crate::telemetry::sampled_lines;

/// Statuses whose counters are cached for each route. Other counters are looked up for every
/// request.
const STATUSES: [u16; 18] =
    [200, 201, 204, 304, 400, 401, 403, 404, 405, 408, 409, 413, 415, 422, 423, 429, 500, 503];

/// Metrics of one route. They are looked up once and then cached, because a lookup costs more than
/// counting.
pub struct RouteMetrics {
    /// The method; `None` if requests of all methods are counted together.
    method: Option<Method>,
    route: &'static str,
    duration: OnceLock<Histogram>,
    requests: [OnceLock<Counter>; STATUSES.len()],
}

impl RouteMetrics {
    /// Creates the metrics of a route. They are registered on first use.
    pub const fn new(method: Option<Method>, route: &'static str) -> Self {
        let requests = [const { OnceLock::new() }; STATUSES.len()];
        Self { method, route, duration: OnceLock::new(), requests }
    }

    fn record(&self, status: StatusCode, duration: Duration) {
        let known = STATUSES.iter().position(|known| *known == status.as_u16());
        match known {
            Some(index) => self.requests[index].get_or_init(|| self.counter(status)).increment(1),
            None => self.counter(status).increment(1),
        }
        let register = || metrics::histogram!("janua_http_request_seconds", self.labels());
        self.duration.get_or_init(register).record(duration);
    }

    fn counter(&self, status: StatusCode) -> Counter {
        let mut labels = self.labels();
        labels.push(Label::new("status", status.as_str().to_owned()));
        metrics::counter!("janua_http_requests_total", labels)
    }

    fn labels(&self) -> Vec<Label> {
        let method = self.method.as_ref();
        let method = method.map(|method| Label::new("method", method.as_str().to_owned()));
        method.into_iter().chain([Label::new("route", self.route)]).collect()
    }
}

/// Metrics of requests that match no endpoint.
static UNMATCHED: RouteMetrics = RouteMetrics::new(None, "unmatched");

/// Result of a request, for logs and metrics.
pub struct Finished<'a> {
    /// The method of the request.
    pub method: &'a Method,
    /// The route, if the request matched one.
    pub route: Option<&'a RouteMetrics>,
    /// The status of the response.
    pub status: StatusCode,
    /// The duration of the request.
    pub duration: Duration,
    /// The id of the tenant, if the request has one.
    pub tenant: Option<&'a str>,
    pub request_id: &'a HeaderValue,
    pub span: Option<&'a RequestSpan>,
    /// The node that produced the response.
    pub node: &'a str,
}

/// Counts a request and writes its log line: errors and sampled traces at level `info`, the rest at `debug`.
/// Failed health checks are expected while a node starts, and are repeated every few seconds.
pub fn record(finished: &Finished<'_>) {
    let metrics = finished.route.unwrap_or(&UNMATCHED);
    metrics.record(finished.status, finished.duration);
    let is_sampled = finished.span.is_some_and(|span| span.is_sampled_by_caller);
    let is_error = finished.status.as_u16() >= 400 && !metrics.route.starts_with("/health/");
    let is_notable = is_error || (is_sampled && sampled_lines::take());
    if !is_notable && !tracing::enabled!(tracing::Level::DEBUG) {
        return;
    }

    let method = finished.method.as_str();
    let status = finished.status.as_u16();
    let duration_ms = finished.duration.as_micros() as f64 / 1000.0;
    let request_id = finished.request_id.to_str().unwrap_or_default();
    let route = metrics.route;
    let tenant = finished.tenant;
    let node = finished.node;
    let trace_id = finished.span.map(RequestSpan::trace_id);
    if is_notable {
        tracing::info!(
            method,
            route,
            status,
            duration_ms,
            request_id,
            trace_id,
            tenant,
            node,
            "request"
        );
    } else {
        tracing::debug!(
            method,
            route,
            status,
            duration_ms,
            request_id,
            trace_id,
            tenant,
            node,
            "request"
        );
    }
}

/// Guard that increments a gauge and decrements it on drop. The gauge stays correct if a client
/// disconnects.
pub struct InFlightGuard(Gauge);

impl InFlightGuard {
    /// Increments the gauge.
    pub fn in_gauge(gauge: &Gauge) -> Self {
        gauge.increment(1);
        Self(gauge.clone())
    }
}

impl Drop for InFlightGuard {
    fn drop(&mut self) {
        self.0.decrement(1);
    }
}
