//! The audit log.

use std::net::IpAddr;
use std::time::SystemTime;

use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::fields::time;
use super::{ApiError, List, Tenant};

/// An entry of the audit log; see [`Tenant::audit_log`](super::Tenant::audit_log).
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct AuditEvent {
    /// Id of the event, `evt_…`.
    pub id: String,
    /// Type of the event, such as `user.login`.
    pub event_type: String,
    /// Id of the user whom the event concerns.
    pub user_id: Option<String>,
    /// Id of the organization that the event belongs to.
    pub organization_id: Option<String>,
    /// IP address of the request.
    pub ip_address: Option<String>,
    /// `User-Agent` of the request.
    pub user_agent: Option<String>,
    /// Further values, which depend on the type. `actor` names the party that made the change.
    pub details: Map<String, Value>,
    /// Position among the events of the tenant, from 1.
    pub sequence: u64,
    /// Time of the event.
    #[serde(deserialize_with = "time")]
    pub timestamp: SystemTime,
}

/// An event of your product; see [`Session::record_event`](crate::Session::record_event) and [`Tenant::record_events`].
///
/// Its target and details cannot be erased, so they should hold no personal data.
#[derive(Debug, Clone, Serialize)]
#[must_use]
pub struct NewEvent(Value);

impl NewEvent {
    /// Creates an event of a type such as `invoice.paid`. Janua stores it as `app.invoice.paid`.
    pub fn of_type(name: &str) -> Self {
        Self(json!({ "type": name }))
    }

    /// Sets the object of the action. The audit page shows its name.
    pub fn target(self, kind: &str, id: &str, name: &str) -> Self {
        self.with("target", json!({ "type": kind, "id": id, "name": name }))
    }

    /// Adds a value to the details.
    pub fn detail(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.0["details"][name] = value.into();
        self
    }

    /// Sets the user who has acted.
    pub fn user(self, id: &str) -> Self {
        self.with("userId", id.into())
    }

    /// Sets the IP address of that user.
    pub fn ip_address(self, address: IpAddr) -> Self {
        self.with("ipAddress", address.to_string().into())
    }

    /// Sets the user agent of that user.
    pub fn user_agent(self, text: &str) -> Self {
        self.with("userAgent", text.into())
    }

    fn with(mut self, name: &str, value: Value) -> Self {
        self.0[name] = value;
        self
    }
}

impl Tenant {
    /// Records 1 to 100 events in the audit log of an organization, all or none. Returns their ids.
    ///
    /// # Errors
    ///
    /// An event is invalid or names an unknown user (`validation_error`), or the organization does not exist.
    pub async fn record_events(
        &self,
        organization_id: &str,
        events: &[NewEvent],
    ) -> Result<Vec<String>, ApiError> {
        #[derive(Deserialize)]
        struct Reply {
            events: Vec<Recorded>,
        }
        #[derive(Deserialize)]
        struct Recorded {
            id: String,
        }
        let call = self.0.at(Method::POST, "/organizations/{}/events", &[organization_id]);
        let reply: Reply = call.json(&json!({ "events": events })).send().await?;
        Ok(reply.events.into_iter().map(|event| event.id).collect())
    }
}

impl List<AuditEvent> {
    /// Selects the events of a type, such as `user.login`.
    pub fn event_type(self, name: &str) -> Self {
        self.with("eventType", name)
    }

    /// Selects the events about a user.
    pub fn user(self, id: &str) -> Self {
        self.with("userId", id)
    }

    /// Selects the events that an organization may see.
    pub fn organization(self, id: &str) -> Self {
        self.with("organizationId", id).in_organization(id)
    }

    /// Selects the events from this time on.
    pub fn since(self, time: SystemTime) -> Self {
        self.with("startDate", &text(time))
    }

    /// Selects the events up to this time.
    pub fn until(self, time: SystemTime) -> Self {
        self.with("endDate", &text(time))
    }
}

/// Formats a time. RFC 3339 ends with the year 9999, and no event precedes 1970.
fn text(time: SystemTime) -> String {
    let last = SystemTime::UNIX_EPOCH + std::time::Duration::from_secs(253_402_300_799);
    humantime::format_rfc3339_millis(time.clamp(SystemTime::UNIX_EPOCH, last)).to_string()
}
