//! The product's own events in the audit log of an organization.

use std::net::IpAddr;
use std::time::Duration;

use garde::Validate;
use janua_actors::request::payer::pass_to_backend;
use janua_actors::tokens::organization_of;
use janua_base::ids::{EventId, OrganizationId};
use janua_http::app::Listener;
use janua_http::call::Call;
use janua_http::caller::access_token;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Code, Detail, Error, IN_ORGANIZATION};
use janua_http::limits::Bucket;
use janua_http::limits::counted::Counted;
use janua_http::limits::key::{Key, Network};
use janua_http::limits::rate::Rate;
use janua_http::limits::visitors::CountedFor;
use janua_http::request::input::Json;
use janua_http::request::json;
use janua_http::response::output::Created;
use janua_identity::audit::Audit;
use janua_state::features::audit::{ProductEvent, RecordEvents, Visitor};
use janua_state::frame::authorization::Authorization;
use janua_state::frame::event::{self, ACTOR, Origin, PERSONAL_DETAILS, Personal};
use janua_state::frame::event_type::{PRODUCT_PREFIX, is_product_name};
use janua_state::frame::permission::{Permission, WRITE_EVENTS};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::ToSchema;

/// Rate limit of events. Each secret key has its own counter, and so has each visitor of an application.
pub const BUCKET: Bucket =
    Bucket { name: "events", default_rate: Rate::new(10_000, Duration::from_secs(60)) };

const WRITE: &Permission = &WRITE_EVENTS;

/// Maximum size of one event as JSON without white space.
const MAX_EVENT_BYTES: usize = 4096;

/// The largest integer that canonical JSON does not round.
const MAX_INTEGER: u64 = (1 << 53) - 1;

/// The names that Janua sets in the details of an event, or in its object for webhooks.
const RESERVED_DETAILS: [&str; 4] = [ACTOR, "id", "target", "userId"];

pub(crate) fn endpoint() -> Endpoint {
    post(
        "/organizations/{orgId}/events",
        Access::Permission(WRITE),
        Limit::Clients(&BUCKET),
        record,
    )
    .describes("Record events of your product in the audit log of an organization, all or none")
    .counted_for(CountedFor::InResponse)
    .with_impersonation(true)
    .errors(IN_ORGANIZATION)
    .errors(&[Code::OrganizationNotFound])
}

/// Request to record events.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "events": [{
    "type": "invoice.paid",
    "target": { "type": "invoice", "id": "42", "name": "March" },
    "details": { "amount": 1200 },
}] })))]
pub struct RecordEventsRequest {
    /// The events, each of at most 4 KiB.
    #[serde(default, deserialize_with = "json::objects")]
    #[garde(length(min = 1, max = 100))]
    #[schema(required = true, min_items = 1, max_items = 100)]
    events: Vec<NewEvent>,
}

/// An event of your product.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct NewEvent {
    /// Type of the event. Janua stores it with the prefix `app.`.
    #[serde(default, rename = "type")]
    #[schema(required = true, pattern = "^[a-z0-9_.]{1,100}$", example = "invoice.paid")]
    kind: String,
    /// Id of the user who has acted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^usr_[0-9a-z]{26}$", example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    user_id: Option<String>,
    /// The object of the action. It cannot be erased, so it should hold no personal data.
    #[serde(default, deserialize_with = "json::object", skip_serializing_if = "Option::is_none")]
    target: Option<EventTarget>,
    /// Further values, which cannot be erased either. `actor`, `id`, `target` and `userId` are reserved.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    details: Option<Map<String, Value>>,
    /// IP address of the user. The organization can read it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "203.0.113.7")]
    ip_address: Option<String>,
    /// User agent of the user.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0")]
    user_agent: Option<String>,
}

/// The object of an action in your product.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EventTarget {
    /// Type of the object.
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    #[schema(example = "invoice")]
    kind: Option<String>,
    /// Id of the object in your product.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "42")]
    id: Option<String>,
    /// Name of the object, which the audit page shows.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "March")]
    name: Option<String>,
}

/// The recorded events.
#[derive(Serialize, ToSchema)]
pub struct RecordedEvents {
    /// The events, in the order of the request.
    events: Vec<RecordedEvent>,
}

/// A recorded event.
#[derive(Serialize, ToSchema)]
pub struct RecordedEvent {
    /// Unique id of the event.
    #[schema(value_type = String, example = "evt_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: EventId,
}

async fn record(
    call: Call,
    Json(body): Json<RecordEventsRequest>,
) -> Result<Counted<Created<RecordedEvents>, &'static str>, Error> {
    let organization: OrganizationId =
        call.parameter("orgId").map_err(|_| Code::OrganizationNotFound)?;
    let events = body.events.into_iter().enumerate().map(|(index, event)| event.parse(index));
    let events = events.collect::<Result<Vec<_>, _>>()?;

    let tenant = call.tenant()?;
    let mut context = call.context();
    let mut payer =
        call.caller.rate_limit_subject(CountedFor::Server, Network::of(call.client)).api;
    let mut visitor = None;
    if let (Some(application), Ok(caller)) = (call.caller.application, call.session()) {
        // The application needs no scope for its own session, and the command checks that.
        context.authorization = Authorization::from(application);
        // One visitor must not use up the limit of the others.
        let is_restricted = caller.active.restriction.is_some();
        payer = Key::User { tenant: tenant.number().0, user: caller.user(), is_restricted };
        if call.caller.lacks_visitor_address {
            // All visitors would otherwise share the budget of the application's IP address.
            pass_to_backend();
        }
        let named = match call.listener {
            Listener::Embedded => Some(organization),
            _ => access_token(&call.headers).and_then(organization_of),
        };
        visitor =
            Some(Visitor { user: caller.user(), session: caller.session(), organization: named });
    }
    context.authorization.organization = Some(organization);
    let level = call.app.limits.take_many(&BUCKET, payer, events.len() as u32)?;
    let ids = Audit::of(tenant).record(&context, RecordEvents { events, visitor }).await?;
    let events = ids.into_iter().map(|id| RecordedEvent { id }).collect();
    Ok(Counted(Created(RecordedEvents { events }), level))
}

impl NewEvent {
    /// Checks the event at an index of the request.
    fn parse(self, index: usize) -> Result<ProductEvent, Error> {
        let invalid = |field: &str, rule: &str| {
            Error::invalid(vec![Detail::new(format!("events[{index}]{field}"), rule.to_owned())])
        };
        if !serde_json::to_vec(&self).is_ok_and(|json| json.len() <= MAX_EVENT_BYTES) {
            return Err(invalid("", "must have at most 4096 bytes as JSON"));
        }
        let name = format!("{PRODUCT_PREFIX}{}", self.kind);
        if !is_product_name(&name) {
            return Err(invalid(".type", "must have 1 to 100 of a-z0-9_."));
        }
        let user = self.user_id.map(|id| id.parse()).transpose();
        let user = user.map_err(|_| invalid(".userId", "must be the id of a user"))?;
        let address = self.ip_address.map(|text| text.parse::<IpAddr>()).transpose();
        let address = address.map_err(|_| invalid(".ipAddress", "must be an IP address"))?;
        let ip_address = address.map(|address| address.to_canonical().to_string());
        let mut details = Vec::new();
        for (name, value) in self.details.unwrap_or_default() {
            let detail = parse_detail(&name, value);
            let detail = detail.map_err(|rule| invalid(&format!(".details.{name}"), rule))?;
            details.push((name, detail));
        }
        if let Some(target) = self.target {
            details.push(("target".into(), event::Detail::json(&json!(target))));
        }
        // The order of a map depends on the features of `serde_json`.
        details.sort_unstable_by(|(one, _), (other, _)| one.cmp(other));
        let origin = Origin { ip_address, user_agent: self.user_agent, locale: None };
        Ok(ProductEvent { name, user, origin, details })
    }
}

/// Converts a detail, or returns the rule that it breaks.
fn parse_detail(name: &str, value: Value) -> Result<event::Detail, &'static str> {
    if RESERVED_DETAILS.contains(&name) {
        return Err("is set by Janua; choose another name");
    }
    // The verifier of an export expects a digest of these names in every event.
    if PERSONAL_DETAILS.contains(&name) {
        let Value::String(text) = value else { return Err("must be a string") };
        return Ok(event::Detail::Personal(Personal::Kept(text)));
    }
    if !is_exact(&value) {
        return Err("must have no integer beyond 2^53 - 1; send it as a string");
    }
    Ok(event::Detail::json(&value))
}

/// True if canonical JSON rounds no integer of a value.
fn is_exact(value: &Value) -> bool {
    match value {
        Value::Number(number) => {
            number.is_f64() || number.as_i64().is_some_and(|it| it.unsigned_abs() <= MAX_INTEGER)
        }
        Value::Array(items) => items.iter().all(is_exact),
        Value::Object(fields) => fields.values().all(is_exact),
        Value::Null | Value::Bool(_) | Value::String(_) => true,
    }
}
