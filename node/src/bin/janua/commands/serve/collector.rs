//! Export of spans to an OpenTelemetry collector, by OTLP over HTTP.
//!
//! Invariant: no request waits for the collector, so a slow or unreachable one cannot delay logins. A
//! separate thread sends the spans, and they are dropped when its queue is full.

use std::env;
use std::time::Duration;

use http::StatusCode;
use janua::config::Config;
use janua_services::trace::{self, EndSpan, SpanRecorder, SpanSubject, TraceContext};
use opentelemetry::trace::{
    Span, SpanBuilder, SpanContext, SpanId, SpanKind, Status, TraceContextExt, TraceFlags, TraceId,
    TraceState, TracerProvider,
};
use opentelemetry::{Context, Key, KeyValue};
use opentelemetry_otlp::{SpanExporter, WithExportConfig};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::trace::{SdkTracer, SdkTracerProvider};

/// Maximum time for sending the last spans when the node stops.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// Path of the traces below the URL of a collector.
const PATH: &str = "/v1/traces";

/// The running export. Dropping it sends the remaining spans.
pub struct Collector(SdkTracerProvider);

impl Collector {
    /// Starts the export if a collector is configured. A failure is only logged, because the node can serve.
    pub fn start(config: &Config) -> Option<Self> {
        let variable = |name| env::var(name).unwrap_or_default().to_lowercase();
        let is_disabled =
            variable("OTEL_SDK_DISABLED") == "true" || variable("OTEL_TRACES_EXPORTER") == "none";
        let endpoints =
            ["OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"].map(variable);
        let url = config.log.otlp_endpoint.as_ref();
        if is_disabled || url.is_none() && endpoints.iter().all(String::is_empty) {
            return None;
        }
        let mut exporter = SpanExporter::builder().with_http();
        if let Some(url) = url {
            exporter =
                exporter.with_endpoint(format!("{}{PATH}", url.as_str().trim_end_matches(PATH)));
        }
        let exporter =
            exporter.build().inspect_err(|error| tracing::error!(%error, "no spans are exported"));
        let provider = SdkTracerProvider::builder().with_resource(resource(config));
        let provider = provider.with_batch_exporter(exporter.ok()?).build();
        trace::install(Recorder(provider.tracer("janua")));
        Some(Self(provider))
    }
}

impl Drop for Collector {
    fn drop(&mut self) {
        // The library logs a failure.
        drop(self.0.shutdown_with_timeout(FLUSH_TIMEOUT));
    }
}

/// Describes this node. `OTEL_SERVICE_NAME` and `OTEL_RESOURCE_ATTRIBUTES` take precedence.
fn resource(config: &Config) -> Resource {
    let detected = Resource::builder().build();
    let is_missing = |key: &Key| {
        detected.get(key).is_none_or(|value| value.as_str().starts_with("unknown_service"))
    };
    let defaults = [
        KeyValue::new("service.name", "janua"),
        KeyValue::new("service.version", env!("CARGO_PKG_VERSION")),
        KeyValue::new("service.instance.id", config.node.name.clone()),
    ];
    Resource::builder()
        .with_attributes(defaults.into_iter().filter(|one| is_missing(&one.key)))
        .build()
}

struct Recorder(SdkTracer);

impl SpanRecorder for Recorder {
    fn start(
        &self,
        subject: SpanSubject<'_>,
        parent: Option<TraceContext>,
    ) -> (TraceContext, EndSpan) {
        let is_call = matches!(subject, SpanSubject::Call { .. });
        let within = parent.map_or_else(Context::new, |parent| {
            Context::new().with_remote_span_context(SpanContext::new(
                TraceId::from_bytes(parent.trace_id.to_be_bytes()),
                SpanId::from_bytes(parent.span_id.to_be_bytes()),
                TraceFlags::new(parent.flags),
                !is_call,
                TraceState::default(),
            ))
        });
        let kind = if is_call { SpanKind::Client } else { SpanKind::Server };
        let mut span = describe(subject).with_kind(kind).start_with_context(&self.0, &within);
        let started = span.span_context();
        let context = TraceContext {
            trace_id: u128::from_be_bytes(started.trace_id().to_bytes()),
            span_id: u64::from_be_bytes(started.span_id().to_bytes()),
            flags: started.trace_flags().to_u8(),
        };
        let end = move |status: Option<StatusCode>| {
            let code = status.map(|status| i64::from(status.as_u16()));
            span.set_attributes(code.map(|code| KeyValue::new("http.response.status_code", code)));
            if status.is_none_or(|status| {
                status.is_server_error() || is_call && status.is_client_error()
            }) {
                span.set_status(Status::error(""));
            }
            span.end();
        };
        (context, Box::new(end))
    }
}

/// Names a span by the semantic conventions for HTTP.
fn describe(subject: SpanSubject<'_>) -> SpanBuilder {
    let (name, method, target) = match subject {
        SpanSubject::Endpoint { method, route } => {
            (format!("{method} {route}"), method, KeyValue::new("http.route", route))
        }
        SpanSubject::Call { method, host } => {
            (method.to_string(), method, KeyValue::new("server.address", host.to_owned()))
        }
        SpanSubject::Unmatched => return SpanBuilder::from_name("HTTP"),
    };
    SpanBuilder::from_name(name)
        .with_attributes([KeyValue::new("http.request.method", method.to_string()), target])
}
