//! Event streams (server-sent events, HTML Standard §9.2).
//!
//! The leader of the tenant accepts the request. The node that the client is connected to then delivers the events from
//! its own replica, so that the stream continues while leaders change. If that node has no replica, the leader delivers
//! them through it.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use futures::{StreamExt, stream};
use http::header::CONTENT_TYPE;
use http::{Extensions, HeaderName, HeaderValue};
use janua_actors::error::RequestError;
use janua_actors::events::stream::{EventStream, StreamRequest};
use janua_state::frame::event::{Event, EventType};
use utoipa::openapi::schema::{AnyOfBuilder, SchemaType, Type};
use utoipa::openapi::{Object, ObjectBuilder};

use crate::app::App;
use crate::error::Error;
use crate::request::input::string;
use crate::response::body::{Body, Broken};
use crate::response::output::Response;
use crate::types::event_query::PRODUCT_NAME;

/// The media type of event streams.
pub const MEDIA_TYPE: &str = "text/event-stream";

/// Header of a response between nodes: the accepted request. No client receives it.
const ACCEPTED: HeaderName = HeaderName::from_static("x-janua-event-stream");

/// Tells proxies not to collect the events.
const BUFFERING: HeaderName = HeaderName::from_static("x-accel-buffering");

/// Message in a time without events.
pub(crate) const KEEP_ALIVE: &str = ":\n\n";

/// Creates the response to an accepted request. `open` adds its body.
pub fn accept(request: &StreamRequest) -> Result<Response, Error> {
    accepted_response(ACCEPTED, &request.encode()?)
}

/// Creates the head of a stream. The header `name` carries the request to the node that opens it.
pub(crate) fn accepted_response(name: HeaderName, request: &[u8]) -> Result<Response, Error> {
    let encoded = URL_SAFE_NO_PAD.encode(request);
    let mut response = Response::default();
    let headers = response.headers_mut();
    headers.insert(
        name,
        HeaderValue::from_str(&encoded)
            .map_err(|_| Error::internal("the request of a stream is no valid header"))?,
    );
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
    headers.insert(BUFFERING, HeaderValue::from_static("no"));
    Ok(response)
}

/// Opens the event stream on this node if the response accepts one.
pub(crate) fn open(app: &App, response: &mut Response) {
    let Some(accepted) = response.headers_mut().remove(ACCEPTED) else { return };
    let request =
        URL_SAFE_NO_PAD.decode(accepted).ok().and_then(|bytes| StreamRequest::decode(&bytes).ok());
    if let (Some(request), Ok(runtime)) = (request, app.runtime()) {
        match runtime.open_stream(request) {
            Ok(opened) => *response.body_mut() = Body::stream(stream::unfold((true, opened), next)),
            Err(error) => reject(response, error.into()),
        }
    }
}

/// Ends the event stream of another node, if the response contains one, when this node stops.
pub(crate) fn relay(app: &App, response: &mut Response) {
    if is_open(response)
        && let Body::Stream(messages, held) = std::mem::take(response.body_mut())
    {
        *response.body_mut() = Body::Stream(messages.take_until(app.streams_end()).boxed(), held);
    }
}

/// Marks a request whose connection is among the last free ones, and must not become an event stream.
#[derive(Clone, Copy)]
pub(crate) struct NoStream;

/// Rejects the event stream in the response to a request with `NoStream`.
pub(crate) fn require_room(request: &Extensions, response: &mut Response) {
    if request.get::<NoStream>().is_some() && is_open(response) {
        metrics::counter!("janua_http_connections_refused_total", "reason" => "stream")
            .increment(1);
        reject(response, RequestError::Overloaded { retry_after: Duration::from_secs(5) }.into());
    }
}

/// Replaces an accepted response by an error. Its other headers remain, such as those of CORS.
pub(crate) fn reject(response: &mut Response, error: Error) {
    let (head, body) = error.into_response().into_parts();
    (*response.status_mut(), *response.body_mut()) = (head.status, body);
    response.headers_mut().extend(head.headers);
}

/// True if the body of a response is an event stream.
pub(crate) fn is_open(response: &Response) -> bool {
    matches!(response.body(), Body::Stream(..))
        && response.headers().get(CONTENT_TYPE).is_some_and(|media_type| media_type == MEDIA_TYPE)
}

/// Returns the next messages. The stream ends with the authorization of the client, or if this node cannot serve it; the
/// client then connects again.
async fn next(
    (is_new, mut stream): (bool, EventStream),
) -> Option<(Result<Bytes, Broken>, (bool, EventStream))> {
    if is_new {
        return Some((Ok(opening(&stream).into()), (false, stream)));
    }
    let messages = match stream.next().await {
        Ok(Some(events)) if events.is_empty() => KEEP_ALIVE.into(),
        Ok(Some(events)) => {
            events.iter().map(|event| message(&stream, event)).collect::<String>().into()
        }
        Ok(None) => return None,
        Err(error) => {
            tracing::debug!(%error, "an event stream ends");
            return None;
        }
    };
    Some((Ok(messages), (false, stream)))
}

/// Returns the first message. It opens the stream at once, and sets the delay before the client reconnects. Its id is the
/// position of the stream, so a client that reconnects before the first event misses none.
fn opening(stream: &EventStream) -> String {
    format!("id: {}-{}\nretry: 1000\n\n", stream.epoch(), stream.position())
}

fn message(stream: &EventStream, event: &Event) -> String {
    format!("id: {}-{}\ndata: {}\n\n", stream.epoch(), event.sequence, stream.payload(event))
}

/// Returns the schema of an event as lists and streams deliver it.
pub fn payload() -> Object {
    let names = EventType::of_tenants().map(|one| one.name);
    let object =
        ObjectBuilder::new().description(Some("The object that the event is about, with its `id`"));
    let data = ObjectBuilder::new()
        .description(Some("Content of the event, which depends on its type."))
        .property("object", object)
        .required("object");
    let id = string("evt_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .description(Some("Unique id of the event. Use it to ignore duplicates."));
    let kind = AnyOfBuilder::new()
        .item(string("user.created").enum_values(Some(names)))
        .item(string("app.invoice.paid").pattern(Some(format!("^{PRODUCT_NAME}$"))))
        .description(Some("Type of the event, which determines the fields of `data.object`."));
    let organization = string("org_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .schema_type(SchemaType::from_iter([Type::String, Type::Null]))
        .description(Some("Id of the organization that the event belongs to; `null` for none."));
    let timestamp = string("2025-01-15T10:30:00Z")
        .description(Some("Time at which the event occurred (RFC 3339)."));
    let version = string("2025-01-15").description(Some("Version of the format of the event."));
    let sequence = ObjectBuilder::new()
        .schema_type(Type::Integer)
        .description(Some("Position among the events of the tenant, starting at 1, without a gap."))
        .examples([1042]);
    let epoch = ObjectBuilder::new()
        .schema_type(Type::Integer)
        .description(Some("Epoch in which the event was written. A restore begins a new one."))
        .examples([1]);
    let fields =
        ["id", "type", "data", "organizationId", "timestamp", "apiVersion", "sequence", "epoch"];
    let schema = ObjectBuilder::new()
        .description(Some("An event, as lists, streams and webhooks deliver it."))
        .property("id", id)
        .property("type", kind)
        .property("data", data)
        .property("organizationId", organization)
        .property("timestamp", timestamp)
        .property("apiVersion", version)
        .property("sequence", sequence)
        .property("epoch", epoch);
    fields.into_iter().fold(schema, |schema, name| schema.required(name)).build()
}
