//! Events of a tenant: by sequence number, and as a stream.

use garde::Validate;
use http::{HeaderName, StatusCode};
use janua_actors::tokens::key_of;
use janua_http::call::Call;
use janua_http::caller;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Limit, get};
use janua_http::error::{Code, Detail, Error};
use janua_http::request::input::Schemas;
use janua_http::request::query::Query;
use janua_http::response::output::{Data, Raw};
use janua_http::streams::event_stream;
use janua_http::types::event_query::{parse_types, type_names};
use janua_identity::audit::Audit;
use janua_state::frame::permission::Permission;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;
use utoipa::openapi::schema::Type;
use utoipa::openapi::{Array, ArrayBuilder, ObjectBuilder, RefOr, Schema};

const READ: Access = Access::TenantOrOrganization(&Permission::new("audit:read"));

/// Position from which a client continues a stream.
const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// OpenAPI tag of events.
const TAG: Tag =
    Tag { name: "events", description: "Events and event streams", segments: &["events"] };

/// The endpoints for events.
pub fn capability() -> Capability {
    Capability::new(vec![
        get("/events", READ, Limit::Api, list)
            .describes("List events after a sequence number, oldest first"),
        get("/events/stream", READ, Limit::Api, stream)
            .describes("Receive events as they happen (server-sent events)")
            .sends(StatusCode::OK, event_stream::MEDIA_TYPE, messages)
            .errors(&[Code::EpochChanged]),
    ])
    .with_tag(TAG)
}

async fn list(call: Call, Query(query): Query<EventsQuery>) -> Result<Data<Events>, Error> {
    let types = parse_types("types", query.types.as_deref(), |one| one.name)?;
    let after = query.after.unwrap_or_default();
    let max = query.limit.unwrap_or(100) as usize;
    let tenant = call.tenant()?;
    let batch = Audit::of(tenant).next_events(&call.authorization, types, after, max).await?;
    Ok(Data(Events {
        events: batch.events.iter().map(|event| tenant.event_payload(event)).collect(),
        next: batch.last,
        has_more: batch.has_more,
        epoch: batch.epoch,
    }))
}

async fn stream(call: Call, Query(query): Query<StreamQuery>) -> Result<Raw, Error> {
    let types = parse_types("types", query.types.as_deref(), |one| one.name)?;
    // Some clients send an empty header before the first event.
    let (field, epoch, position) =
        match call.headers.get(LAST_EVENT_ID).filter(|last| !last.is_empty()) {
            Some(last) => {
                let field = "Last-Event-ID";
                let last = last.to_str().ok().and_then(parse_event_id);
                let invalid = || Detail::new(field, "must be the id of an event of the stream");
                let (epoch, sequence) = last.ok_or_else(|| Error::invalid(vec![invalid()]))?;
                (field, epoch, Some(sequence))
            }
            None => ("after", None, query.after),
        };
    let key = caller::access_token(&call.headers).and_then(key_of).map(|key| key.number);
    let accepted =
        Audit::of(call.tenant()?).accept_stream(&call.context(), types, epoch, position, key).await;
    let accepted = accepted.map_err(|error| Error::from(error).rename_field("after", field))?;
    event_stream::accept(&accepted).map(Raw)
}

/// Parses `EPOCH-SEQUENCE`, or a sequence number alone.
fn parse_event_id(id: &str) -> Option<(Option<u64>, u64)> {
    Some(match id.split_once('-') {
        Some((epoch, sequence)) => (Some(epoch.parse().ok()?), sequence.parse().ok()?),
        None => (None, id.parse().ok()?),
    })
}

/// Position and types of events.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
pub struct EventsQuery {
    /// Returns only events after this sequence number: the `next` value of the previous response.
    #[garde(skip)]
    #[schema(format = "uint64", minimum = 0, default = 0)]
    after: Option<u64>,
    /// Types of events or patterns such as `user.*`, separated by commas; all types by default.
    #[garde(skip)]
    #[schema(schema_with = type_names)]
    types: Option<String>,
    /// Maximum number of events.
    #[garde(range(min = 1, max = 1000))]
    #[schema(minimum = 1, maximum = 1000, default = 100)]
    limit: Option<u32>,
}

/// Position and types of a stream.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
pub struct StreamQuery {
    /// Starts behind this sequence number; by default, with the next event. The header `Last-Event-ID` replaces it.
    #[garde(skip)]
    #[schema(example = 1000, format = "uint64", minimum = 0)]
    after: Option<u64>,
    /// Types of events or patterns such as `user.*`, separated by commas; all types by default.
    #[garde(skip)]
    #[schema(schema_with = type_names)]
    types: Option<String>,
}

/// Consecutive events.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Events {
    #[schema(schema_with = payloads)]
    events: Vec<Value>,
    /// Value of `after` for the next request.
    #[schema(example = 1042)]
    next: u64,
    /// True if there are more events now.
    has_more: bool,
    /// Present epoch of the log. It increases with a restore; a copy must then be loaded again.
    #[schema(example = 1)]
    epoch: u64,
}

fn payloads() -> Array {
    ArrayBuilder::new()
        .items(event_stream::payload())
        .description(Some("Matching events in the order of `sequence`, oldest first."))
        .build()
}

fn messages(_: &mut Schemas) -> RefOr<Schema> {
    let text = ObjectBuilder::new().schema_type(Type::String);
    text.description(Some("Messages with the event as `data`, and `EPOCH-SEQUENCE` as `id`"))
        .build()
        .into()
}
