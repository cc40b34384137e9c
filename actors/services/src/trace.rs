//! Distributed traces (W3C Trace Context). A task carries the context of its request to each outgoing call.
//!
//! Invariant: a span contains only a declared route or a host, a method and a status. It has no free-form fields, so no
//! secret and no personal data can reach a collector.
//!
//! Decision: no call has `tracestate`. With that text, a stranger could make a firewall reject a call that others need,
//! such as a delivery or the download of a provider's keys.

use std::sync::OnceLock;

use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use reqwest::{Method, StatusCode};

static TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");

const SAMPLED: u8 = 1;
/// The flags that the standard defines: sampled, and random.
const KNOWN_FLAGS: u8 = 3;

static RECORDER: OnceLock<Box<dyn SpanRecorder>> = OnceLock::new();

tokio::task_local! {
    static CURRENT: Option<TraceContext>;
}

/// A position in a trace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TraceContext {
    pub trace_id: u128,
    pub span_id: u64,
    pub flags: u8,
}

impl TraceContext {
    /// Reads the context of a request; `None` if `traceparent` is missing, repeated or invalid.
    pub fn of(headers: &HeaderMap) -> Option<Self> {
        let mut values = headers.get_all(&TRACEPARENT).iter();
        let mut parts = values.next()?.to_str().ok()?.split('-');
        let mut next = |digits| hex(parts.next()?, digits);
        let version = next(2)?;
        let trace_id = next(32)?;
        let span_id = next(16)?;
        let flags = next(2)?;
        // Later versions may append fields.
        let is_complete = if version == 0 { parts.next().is_none() } else { version != 0xff };
        let is_valid = is_complete && trace_id != 0 && span_id != 0 && values.next().is_none();
        let span_id = span_id as u64;
        let flags = flags as u8 & KNOWN_FLAGS;
        is_valid.then_some(Self { trace_id, span_id, flags })
    }

    /// The context of the request that this task processes.
    pub fn current() -> Option<Self> {
        CURRENT.try_with(Clone::clone).ok().flatten()
    }

    /// True if the caller records the trace.
    pub fn is_sampled(&self) -> bool {
        self.flags & SAMPLED != 0
    }

    fn write(&self, headers: &mut HeaderMap) {
        let Self { trace_id, span_id, flags } = self;
        let text = format!("00-{trace_id:032x}-{span_id:016x}-{flags:02x}");
        let Ok(parent) = HeaderValue::try_from(text) else { return };
        headers.insert(&TRACEPARENT, parent);
    }
}

fn hex(text: &str, digits: usize) -> Option<u128> {
    let is_lower_case = text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    u128::from_str_radix(text, 16).ok().filter(|_| is_lower_case && text.len() == digits)
}

/// Runs `work` as a part of a trace.
pub fn scope<F: Future>(context: Option<TraceContext>, work: F) -> impl Future<Output = F::Output> {
    CURRENT.scope(context, work)
}

/// The work that a span measures.
#[derive(Debug, Clone, Copy)]
pub enum SpanSubject<'a> {
    /// A request to an endpoint of this node.
    Endpoint { method: &'a Method, route: &'static str },
    /// A request to no endpoint.
    Unmatched,
    /// A call to another server.
    Call { method: &'a Method, host: &'a str },
}

/// Ends a recorded span with the status of its response. Dropping it ends the span without a result.
pub type EndSpan = Box<dyn FnOnce(Option<StatusCode>) + Send + Sync>;

/// Receiver of spans. The program installs one if a collector is configured.
pub trait SpanRecorder: Send + Sync {
    /// Starts a span, and returns its context. It must not block.
    fn start(
        &self,
        subject: SpanSubject<'_>,
        parent: Option<TraceContext>,
    ) -> (TraceContext, EndSpan);
}

/// Installs the recorder of the process, unless it has one.
pub fn install(recorder: impl SpanRecorder + 'static) {
    RECORDER.get_or_init(|| Box::new(recorder));
}

/// A running span.
pub struct Span {
    pub trace_id: u128,
    end: Option<EndSpan>,
}

impl Span {
    /// Starts a span, and makes it the parent in `headers`. Without a recorder, `parent` is passed on unchanged.
    pub fn start(
        subject: SpanSubject<'_>,
        parent: Option<TraceContext>,
        headers: &mut HeaderMap,
    ) -> Option<Self> {
        let (context, end) = match RECORDER.get() {
            Some(recorder) => {
                let (context, end) = recorder.start(subject, parent);
                (context, Some(end))
            }
            None => (parent?, None),
        };
        context.write(headers);
        Some(Self { trace_id: context.trace_id, end })
    }

    /// True if a recorder receives the span.
    pub fn has_recorder(&self) -> bool {
        self.end.is_some()
    }

    /// Ends the span; `None` stands for a failure without a response.
    pub fn end(self, status: Option<StatusCode>) {
        if let Some(end) = self.end {
            end(status);
        }
    }
}

/// Sends a request as a part of the task's trace.
pub(crate) async fn execute(
    client: &reqwest::Client,
    mut request: reqwest::Request,
) -> reqwest::Result<reqwest::Response> {
    let span = TraceContext::current().and_then(|parent| {
        let method = request.method().clone();
        let url = request.url().clone();
        let subject = SpanSubject::Call { method: &method, host: url.host_str()? };
        Span::start(subject, Some(parent), request.headers_mut())
    });
    let response = client.execute(request).await;
    if let Some(span) = span {
        span.end(response.as_ref().ok().map(reqwest::Response::status));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    const VALID: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

    fn passed_on(values: &[&str]) -> Option<String> {
        let header = |value: &&str| (TRACEPARENT.clone(), HeaderValue::from_str(value).unwrap());
        let mut headers: HeaderMap = values.iter().map(header).collect();
        Span::start(SpanSubject::Unmatched, TraceContext::of(&headers), &mut headers)?;
        Some(headers[&TRACEPARENT].to_str().unwrap().to_owned())
    }

    #[test]
    fn only_a_valid_traceparent_is_passed_on() {
        assert_eq!(passed_on(&[VALID]).unwrap(), VALID);
        assert_eq!(passed_on(&[&format!("cc{}-later", &VALID[2..])]).unwrap(), VALID);
        assert_eq!((passed_on(&[]), passed_on(&[VALID, VALID])), (None, None));
        for (part, replacement) in [
            ("00-", "ff-"),
            ("4bf", "4BF"),
            ("4bf", "+bf"),
            ("4bf", "bf"),
            ("-01", ""),
            ("-01", "-01-00"),
            ("00f067aa0ba902b7", "0000000000000000"),
            ("4bf92f3577b34da6a3ce929d0e0e4736", "00000000000000000000000000000000"),
        ] {
            assert_eq!(passed_on(&[&VALID.replace(part, replacement)]), None, "{replacement}");
        }
    }
}
