//! Requests and responses of the endpoints for webhooks.

use garde::Validate;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_http::request::{json, validation};
use janua_http::response::serialize;
use janua_http::types::fields::{Name, SigningSecret, Time};
use janua_http::types::pagination::PageInfo;
use janua_webhooks_state::{self as records, AttemptResult, DeliveryState};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::fields::{EventNames, Headers, WebhookUrl, text_or_number, timestamp_header};

// The schema of `records::Ordering`.
/// Rule for the events after a failed delivery.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum WebhookOrdering {
    /// They wait until the delivery has succeeded or is dead.
    Strict,
    /// They wait for at most one hour.
    #[default]
    Window,
    /// They do not wait.
    None,
}

/// Request to create a webhook.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({
    "url": "https://api.example.com/webhooks/janua",
    "events": ["user.created", "user.deleted"],
    "description": "Updates the CRM",
})))]
pub struct CreateWebhookRequest {
    /// URL of the endpoint: `https` with a public address. A server may also set one in `outbound.allowed_networks`.
    #[garde(dive)]
    pub url: WebhookUrl,
    /// Names of events. `*` and `user.*` are wildcards.
    #[garde(dive)]
    pub events: EventNames,
    /// A note for people.
    #[garde(dive)]
    pub description: Option<Name>,
    /// The secret that signs deliveries: 8 to 256 printable characters. If it is absent, one is generated.
    #[garde(dive)]
    pub secret: Option<SigningSecret>,
    /// Further headers of deliveries, for the receiver's own authentication. Their values are never returned.
    #[garde(dive)]
    pub headers: Option<Headers>,
    /// False for a webhook that receives no events yet; true by default.
    #[garde(skip)]
    pub active: Option<bool>,
    /// Rule for the events after a failed delivery; `window` by default.
    #[garde(skip)]
    #[schema(value_type = Option<WebhookOrdering>)]
    pub ordering: Option<records::Ordering>,
}

/// Changes of a webhook: absent fields stay unchanged.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
#[schema(examples(json!({ "description": "Updates the CRM", "active": true })))]
pub struct UpdateWebhookRequest {
    /// URL of the endpoint. Another URL removes the headers, unless the request contains them.
    #[garde(dive)]
    pub url: Option<WebhookUrl>,
    /// Names of events. `*` and `user.*` are wildcards.
    #[garde(dive)]
    pub events: Option<EventNames>,
    /// A note for people; `null` removes it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    pub description: Option<Option<Name>>,
    /// A new secret, which replaces the old one at once.
    #[garde(dive)]
    pub secret: Option<SigningSecret>,
    /// Headers that replace all others; `null` or `{}` removes them.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    pub headers: Option<Option<Headers>>,
    /// True if the webhook receives events. An activated webhook continues where it has stopped.
    #[garde(skip)]
    pub active: Option<bool>,
    /// Rule for the events after a failed delivery.
    #[garde(skip)]
    #[schema(value_type = Option<WebhookOrdering>)]
    pub ordering: Option<records::Ordering>,
}

/// Request to send the events of a time span again.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({ "from": "2025-01-15T00:00:00Z", "to": "2025-01-16T00:00:00Z" })))]
pub struct ReplayRequest {
    /// Time of the first event.
    #[garde(dive)]
    pub from: Time,
    /// Time of the last event.
    #[garde(dive)]
    pub to: Time,
}

/// A received delivery whose signature is to be verified.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct VerifyWebhookRequest {
    /// The body, exactly as received.
    #[garde(custom(validation::not_empty))]
    #[schema(
        required = true,
        min_length = 1,
        example = r#"{"id":"evt_01jhmz5ajs9p9tbgc0n4d5x9xq","type":"user.created"}"#
    )]
    pub payload: String,
    /// The header `X-Janua-Signature`.
    #[garde(custom(validation::not_empty))]
    #[schema(
        required = true,
        min_length = 1,
        example = "sha256=5257a869e7ecebeda32affa62cdca3fa…"
    )]
    pub signature: String,
    /// The header `X-Janua-Timestamp`.
    #[serde(deserialize_with = "text_or_number")]
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, schema_with = timestamp_header)]
    pub timestamp: String,
    /// The webhook that has received it.
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, min_length = 1, example = "wh_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    pub webhook_id: String,
}

/// Result of a verification.
#[derive(Serialize, ToSchema)]
pub struct Verified {
    /// Always true: an invalid signature is an error.
    pub valid: bool,
}

/// A webhook.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Webhook {
    /// Unique id of the webhook.
    #[schema(example = "wh_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    pub id: String,
    /// URL to which Janua posts each event.
    #[schema(example = "https://api.example.com/webhooks/janua")]
    url: String,
    /// Names of the events that the webhook receives. `*` and `user.*` are wildcards.
    #[schema(example = json!(["user.created", "user.deleted"]))]
    events: Vec<String>,
    /// Note on the purpose of the webhook. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "Updates the CRM")]
    description: Option<String>,
    /// The organization whose events it receives. Absent if it receives those of the whole tenant.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    /// Names of the further headers of deliveries. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = json!(["Authorization"]))]
    header_names: Option<Vec<String>>,
    /// True if the webhook receives events. Janua turns it off after five days of failures.
    active: bool,
    /// Time at which it was switched off, because all deliveries had failed for five days.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    disabled_at: Option<Timestamp>,
    /// Rule for the events after a failed delivery. They wait until it ends (`strict`), for at most
    /// an hour (`window`), or not at all (`none`).
    #[schema(value_type = WebhookOrdering)]
    ordering: records::Ordering,
    /// Number of its events that have had no attempt yet.
    #[schema(example = 0)]
    backlog: u64,
    /// Time of the last successful attempt.
    last_success_at: Option<Timestamp>,
    /// Time of the first failed attempt after the last successful one.
    failing_since: Option<Timestamp>,
    /// Time at which the webhook was created.
    created_at: Timestamp,
    /// The `source` of the configuration document that manages this resource. Absent if none does.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "git")]
    pub managed_by: Option<String>,
}

/// A webhook with its secret.
#[derive(Serialize, ToSchema)]
pub struct CreatedWebhook {
    #[serde(flatten)]
    pub webhook: Webhook,
    /// The generated secret, returned only in this response.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize::optional_secret"
    )]
    #[schema(
        value_type = Option<String>, nullable = false,
        example = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
    )]
    pub secret: Option<Secret>,
}

/// A page of webhooks.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Webhooks {
    /// Webhooks on this page, without their secrets.
    pub webhooks: Vec<Webhook>,
    #[serde(flatten)]
    pub page: PageInfo,
}

/// State of a delivery.
#[derive(Debug, Clone, Copy, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum DeliveryStatus {
    /// The endpoint has accepted the event with a status from 200 to 299.
    Delivered,
    /// The last attempt has failed, and there will be another one.
    Retrying,
    /// All attempts have failed.
    Dead,
}

/// One event for one webhook.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Delivery {
    /// Unique id of the delivery.
    #[schema(example = "dlv_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Id of the event, as in the header `webhook-id`. All attempts have the same one.
    #[schema(example = "evt_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    event_id: String,
    /// Type of the event that the delivery contains.
    #[schema(example = "user.created")]
    event_type: String,
    /// State of the delivery: `delivered`, `retrying`, or `dead` after the last attempt has failed.
    status: DeliveryStatus,
    /// Number of attempts so far, also those before a redelivery.
    #[schema(example = 1)]
    attempts: u32,
    /// Time of the last attempt.
    attempted_at: Timestamp,
    /// Time of the next attempt.
    next_attempt_at: Option<Timestamp>,
    /// Duration of the last attempt in milliseconds.
    #[schema(example = 84)]
    duration: u64,
    /// Request that Janua has sent in the last attempt.
    request: DeliveryRequest,
    /// Response to the last attempt; null if there was none.
    response: Option<DeliveryResponse>,
    /// Reason for a missing response.
    #[schema(example = "connection refused")]
    error: Option<String>,
}

/// Request of a delivery.
#[derive(Serialize, ToSchema)]
pub struct DeliveryRequest {
    /// URL to which the last attempt was sent.
    #[schema(example = "https://api.example.com/webhooks/janua")]
    url: String,
    /// The body, with the present state of erased personal data. Null without `audit:read`, and for events that are no
    /// longer in the audit log.
    #[schema(value_type = Option<Object>)]
    body: Option<Value>,
}

/// Response to a delivery.
#[derive(Serialize, ToSchema)]
pub struct DeliveryResponse {
    /// HTTP status of the response. A status from 200 to 299 is a success.
    #[schema(example = 200)]
    status: u16,
    /// The first 500 characters of the body; empty without `audit:read`, and if the event was erased or has expired.
    #[schema(example = "OK")]
    body: String,
}

/// A page of deliveries.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Deliveries {
    /// Deliveries on this page. Janua keeps the last 50 successful ones, and up to 1,000 failed
    /// ones for 30 days.
    pub deliveries: Vec<Delivery>,
    #[serde(flatten)]
    pub page: PageInfo,
}

impl From<(records::Webhook, records::Health)> for Webhook {
    fn from((webhook, health): (records::Webhook, records::Health)) -> Self {
        let names: Vec<_> = webhook.headers.into_iter().map(|header| header.name).collect();
        Self {
            id: webhook.id.to_string(),
            url: webhook.url,
            events: webhook.events,
            description: webhook.description,
            organization_id: webhook.organization.map(|id| id.to_string()),
            header_names: Some(names).filter(|names| !names.is_empty()),
            active: webhook.is_active,
            disabled_at: webhook.disabled,
            ordering: webhook.ordering,
            backlog: health.backlog,
            last_success_at: health.last_success,
            failing_since: health.failing_since,
            created_at: webhook.created,
            managed_by: None,
        }
    }
}

impl From<(records::Delivery, Option<Value>)> for Delivery {
    /// Creates the JSON form of a delivery and its body.
    fn from((delivery, body): (records::Delivery, Option<Value>)) -> Self {
        let attempt = delivery.last_attempt;
        let (response, error) = match attempt.result {
            AttemptResult::Response { status, body } => {
                (Some(DeliveryResponse { status, body }), None)
            }
            AttemptResult::Error(reason) => (None, Some(reason)),
        };
        let (status, next_attempt_at) = match delivery.state {
            DeliveryState::Delivered => (DeliveryStatus::Delivered, None),
            DeliveryState::Retrying { next } => (DeliveryStatus::Retrying, Some(next)),
            DeliveryState::Dead => (DeliveryStatus::Dead, None),
        };
        Self {
            id: delivery.id.to_string(),
            event_id: delivery.event.to_string(),
            event_type: delivery.event_type,
            status,
            attempts: delivery.earlier_attempts.saturating_add(delivery.attempts),
            attempted_at: attempt.at,
            next_attempt_at,
            duration: attempt.duration_ms,
            request: DeliveryRequest { url: attempt.url, body },
            response,
            error,
        }
    }
}
