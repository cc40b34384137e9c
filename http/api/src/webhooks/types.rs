//! Requests and responses of the endpoints for webhooks.

use garde::Validate;
use janua_http::pagination::PageInfo;
use janua_http::{serialize, validation};
use janua_storage::capability::webhooks::{self as records, AttemptResult, DeliveryState};
use janua_storage::secret::Secret;
use janua_storage::timestamp::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::fields::{
    event_list, event_names, event_names_or_null, secret_text, text_or_number, url_text,
};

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

impl From<WebhookOrdering> for records::Ordering {
    fn from(ordering: WebhookOrdering) -> Self {
        match ordering {
            WebhookOrdering::Strict => Self::Strict,
            WebhookOrdering::Window => Self::Window,
            WebhookOrdering::None => Self::None,
        }
    }
}

impl From<records::Ordering> for WebhookOrdering {
    fn from(ordering: records::Ordering) -> Self {
        match ordering {
            records::Ordering::Strict => Self::Strict,
            records::Ordering::Window => Self::Window,
            records::Ordering::None => Self::None,
        }
    }
}

/// Request to create a webhook.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct CreateWebhookRequest {
    /// URL of the endpoint: `https`, and no private address.
    #[serde(default)]
    #[garde(custom(url_text))]
    #[schema(
        required = true,
        min_length = 1,
        max_length = 2048,
        example = "https://api.example.com/webhooks/janua"
    )]
    pub url: String,
    /// Names of events. `*` and `user.*` are wildcards.
    #[serde(default)]
    #[garde(custom(event_list))]
    #[schema(required = true, schema_with = event_names)]
    pub events: Vec<String>,
    /// A note for people.
    #[garde(custom(validation::if_present(validation::name)))]
    #[schema(max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    pub description: Option<String>,
    /// The secret that signs deliveries: 8 to 256 printable characters. If it is absent, one is generated.
    #[garde(custom(validation::if_present(secret_text)))]
    #[schema(pattern = "^[!-~]{8,256}$", example = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")]
    pub secret: Option<String>,
    /// False for a webhook that receives no events yet; true by default.
    #[garde(skip)]
    pub active: Option<bool>,
    /// Rule for the events after a failed delivery; `window` by default.
    #[garde(skip)]
    pub ordering: Option<WebhookOrdering>,
}

/// Changes of a webhook: absent fields stay unchanged.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
pub struct UpdateWebhookRequest {
    /// URL of the endpoint.
    #[garde(custom(validation::if_present(url_text)))]
    #[schema(
        min_length = 1,
        max_length = 2048,
        example = "https://api.example.com/webhooks/janua"
    )]
    pub url: Option<String>,
    /// Names of events. `*` and `user.*` are wildcards.
    #[garde(custom(validation::if_present(event_list)))]
    #[schema(schema_with = event_names_or_null)]
    pub events: Option<Vec<String>>,
    /// A note for people; `null` removes it.
    #[serde(deserialize_with = "validation::nullable")]
    #[garde(custom(validation::if_set(validation::name)))]
    #[schema(value_type = Option<String>, max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    pub description: Option<Option<String>>,
    /// A new secret, which replaces the old one at once.
    #[garde(custom(validation::if_present(secret_text)))]
    #[schema(pattern = "^[!-~]{8,256}$", example = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")]
    pub secret: Option<String>,
    /// True if the webhook receives events. An activated webhook continues with the next event.
    #[garde(skip)]
    pub active: Option<bool>,
    /// Rule for the events after a failed delivery.
    #[garde(skip)]
    pub ordering: Option<WebhookOrdering>,
}

/// Request to send the events of a time span again.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct ReplayRequest {
    /// Time of the first event.
    #[serde(default)]
    #[garde(custom(validation::timestamp))]
    #[schema(required = true, format = DateTime)]
    pub from: String,
    /// Time of the last event.
    #[serde(default)]
    #[garde(custom(validation::timestamp))]
    #[schema(required = true, format = DateTime)]
    pub to: String,
}

/// A received delivery whose signature is to be verified.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct VerifyWebhookRequest {
    /// The body, exactly as received.
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, min_length = 1)]
    pub payload: String,
    /// The header `X-Janua-Signature`.
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, min_length = 1)]
    pub signature: String,
    /// The header `X-Janua-Timestamp`.
    #[serde(deserialize_with = "text_or_number")]
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, min_length = 1, example = "1736937000")]
    pub timestamp: String,
    /// The webhook that has received it.
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, min_length = 1)]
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
    id: String,
    url: String,
    events: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    description: Option<String>,
    /// The organization whose events it receives. Absent if it receives those of the whole tenant.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    organization_id: Option<String>,
    active: bool,
    /// Time at which it was switched off, because all deliveries had failed for five days.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize::optional_as_text"
    )]
    #[schema(value_type = Option<String>, nullable = false, format = DateTime)]
    disabled_at: Option<Timestamp>,
    ordering: WebhookOrdering,
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, format = DateTime)]
    created_at: Timestamp,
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
    #[schema(value_type = Option<String>, nullable = false)]
    pub secret: Option<Secret>,
}

/// A page of webhooks.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Webhooks {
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
    id: String,
    event_id: String,
    event_type: String,
    status: DeliveryStatus,
    /// Number of attempts so far.
    attempts: u32,
    /// Time of the last attempt.
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, format = DateTime)]
    attempted_at: Timestamp,
    /// Time of the next attempt.
    #[serde(serialize_with = "serialize::optional_as_text")]
    #[schema(value_type = Option<String>, format = DateTime)]
    next_attempt_at: Option<Timestamp>,
    /// Duration of the last attempt in milliseconds.
    duration: u64,
    request: DeliveryRequest,
    /// Response to the last attempt; null if there was none.
    response: Option<DeliveryResponse>,
    /// Reason for a missing response.
    error: Option<String>,
}

/// Request of a delivery.
#[derive(Serialize, ToSchema)]
pub struct DeliveryRequest {
    url: String,
    /// The body, with the present state of erased personal data. Null without `audit:read`, and for events that are no
    /// longer in the audit log.
    #[schema(value_type = Option<Object>)]
    body: Option<Value>,
}

/// Response to a delivery.
#[derive(Serialize, ToSchema)]
pub struct DeliveryResponse {
    status: u16,
    /// The first 500 characters of the body; empty without `audit:read`.
    body: String,
}

/// A page of deliveries.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Deliveries {
    pub deliveries: Vec<Delivery>,
    #[serde(flatten)]
    pub page: PageInfo,
}

impl From<records::Webhook> for Webhook {
    fn from(webhook: records::Webhook) -> Self {
        Self {
            id: webhook.id.to_string(),
            url: webhook.url,
            events: webhook.events,
            description: webhook.description,
            organization_id: webhook.organization.map(|id| id.to_string()),
            active: webhook.is_active,
            disabled_at: webhook.disabled,
            ordering: webhook.ordering.into(),
            created_at: webhook.created,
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
            attempts: delivery.attempts,
            attempted_at: attempt.at,
            next_attempt_at,
            duration: attempt.duration_ms,
            request: DeliveryRequest { url: attempt.url, body },
            response,
            error,
        }
    }
}
