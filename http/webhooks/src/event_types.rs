//! The catalogue of the events that a webhook can receive.

use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Data;
use janua_http::streams::event_stream;
use janua_state::frame::event_type::{DetailType, EventType, Example};
use janua_state::identity::audit;
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

pub async fn list(_: Call, _: Empty) -> Result<Data<EventTypes>, Error> {
    Ok(Data(EventTypes { event_types: EventType::of_tenants().map(DescribedType::from).collect() }))
}

/// The types of events.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct EventTypes {
    /// All types of events that a tenant can receive.
    event_types: Vec<DescribedType>,
}

/// A type of event.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DescribedType {
    /// Name in webhooks, `/events` and event streams.
    #[schema(example = "user.created")]
    r#type: &'static str,
    /// Name in the audit log.
    #[schema(example = "user.created")]
    audit_type: &'static str,
    /// Explanation of when the event occurs.
    #[schema(example = "A user was created.")]
    description: &'static str,
    /// Fields of `data.object` besides `id` and those of the resource.
    fields: Vec<DescribedField>,
    /// A typical event.
    #[schema(schema_with = event_stream::payload)]
    example: Value,
}

/// A field of an event.
#[derive(Serialize, ToSchema)]
pub struct DescribedField {
    /// Name of the field in `data.object`.
    #[schema(example = "email")]
    name: &'static str,
    /// JSON type: `string`, `integer`, `boolean` or `array`.
    #[schema(example = "string")]
    r#type: &'static str,
    /// Meaning of the field, as readable text.
    #[schema(example = "Email address of the user")]
    description: &'static str,
}

impl From<&EventType> for DescribedType {
    fn from(event_type: &EventType) -> Self {
        let fields = event_type.details.iter().filter(|detail| detail.name != event_type.object);
        Self {
            r#type: event_type.name,
            audit_type: event_type.audit_name,
            description: event_type.description,
            fields: fields.map(DescribedField::from).collect(),
            example: audit::to_payload(&event_type.example(), ""),
        }
    }
}

impl From<&DetailType> for DescribedField {
    fn from(detail: &DetailType) -> Self {
        let json_type = match detail.example {
            Example::Text(_) => "string",
            Example::Number(_) => "integer",
            Example::Flag(_) => "boolean",
            Example::List(_) => "array",
        };
        Self { name: detail.name, r#type: json_type, description: detail.description }
    }
}
