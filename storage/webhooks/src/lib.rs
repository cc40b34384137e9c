//! Records and commands of webhooks: endpoints of a tenant's servers that receive its events.
//!
//! An endpoint has a cursor into the event log of its tenant. Nothing is queued: the actor of the endpoint reads the
//! events after the cursor, sends them, and reports its progress. Only failed deliveries have records of their own.

mod authors;
mod delivery;
mod endpoint;
mod health;
mod history;
mod lists;
mod report;
#[cfg(test)]
mod tests;
mod v3;

pub use delivery::{
    Attempt, AttemptResult, Cursor, Delivery, DeliveryLog, DeliveryState, FailedDelivery, LOGGED,
    Redeliver, Replay, ReplayEvents,
};
use endpoint::WebhookOwner;
pub use endpoint::{Changes, Create, Delete, RotateSecret, Settings, Update, Webhook};
pub use health::Health;
pub use history::may_read_history;
use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_state::frame::capability::{Capability, CommandType, RecordType};
use janua_state::frame::event_type::{DetailType, EventType};
use janua_state::frame::permission::entry;
use janua_state::frame::view::View;
use janua_state::identity::callbacks::Callbacks;
pub use report::{DeliveryReport, ReportDeliveries};
use serde::{Deserialize, Serialize};

/// Registration of the capability.
pub static CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Create>(),
        CommandType::of::<Update>(),
        CommandType::of::<RotateSecret>(),
        CommandType::of::<Delete>(),
        CommandType::of::<Redeliver>(),
        CommandType::of::<ReplayEvents>(),
        CommandType::of::<ReportDeliveries>(),
    ],
    records: &[
        RecordType::of::<Webhook>(),
        RecordType::of::<WebhookOwner>(),
        RecordType::of::<Cursor>(),
        RecordType::of::<FailedDelivery>(),
        RecordType::of::<DeliveryLog>(),
    ],
    events: &[CREATED, UPDATED, DELETED, DISABLED],
    permissions: &[
        entry("webhooks:read", "Developers", "View Webhooks", "View webhooks and their deliveries"),
        entry(
            "webhooks:write",
            "Developers",
            "Manage Webhooks",
            "Create, change and delete webhooks",
        ),
    ],
    callbacks: Callbacks {
        disable_authored: Some(authors::disable_authored),
        list_authored: Some(authors::list_authored),
        object_name: Some(object_name),
        list_failures: Some(health::list_failures),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

/// Returns the host of a webhook. The rest of its URL may contain a secret.
fn object_name(view: &View<'_>, id: &str) -> Result<Option<String>, StorageError> {
    let Ok(id) = id.parse::<WebhookId>() else { return Ok(None) };
    Ok(view.get::<Webhook>(id)?.and_then(|webhook| webhook.host().map(str::to_owned)))
}

const WEBHOOK_ID: DetailType =
    DetailType::text("webhookId", "Id of the webhook", "wh_01jhmvcca0000000000000000w");

/// A webhook was created.
pub const CREATED: EventType =
    EventType::new("webhook.created", "Webhook created").about("webhookId").with(&[WEBHOOK_ID]);
/// A webhook was changed, or its secret was rotated.
pub const UPDATED: EventType =
    EventType::new("webhook.updated", "Webhook changed, or its secret rotated")
        .about("webhookId")
        .with(&[WEBHOOK_ID]);
/// A webhook was deleted.
pub const DELETED: EventType =
    EventType::new("webhook.deleted", "Webhook deleted").about("webhookId").with(&[WEBHOOK_ID]);
/// A webhook was switched off: all deliveries had failed for days, or a stranger may have created it.
pub const DISABLED: EventType =
    EventType::new("webhook.disabled", "Webhook switched off by the server")
        .about("webhookId")
        .with(&[WEBHOOK_ID]);

janua_base::declare_ids! {
    /// A webhook.
    WebhookId = "wh_";
    /// A delivery of one event to one webhook.
    DeliveryId = "dlv_";
}

impl WebhookId {
    /// Associated data of the webhook's encrypted secrets.
    pub fn secret_context(self) -> Vec<u8> {
        [b"webhook".as_slice(), self.as_bytes()].concat()
    }

    /// Associated data of the encrypted value of a header.
    pub fn header_context(self, name: &str) -> Vec<u8> {
        [b"webhook header".as_slice(), self.as_bytes(), name.as_bytes()].concat()
    }
}

/// A header that the deliveries of a webhook contain, for the receiver's own authentication.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    pub name: String,
    /// The value, encrypted with the tenant's key.
    pub value: Encrypted,
}

janua_base::named_enum! {
    /// Rule for the events after a failed delivery. Append-only.
    #[derive(Default)]
    #[serde(rename_all = "lowercase")]
    Ordering {
        /// They wait until the delivery has succeeded or is dead.
        Strict = "strict",
        /// They wait for at most one hour.
        #[default]
        Window = "window",
        /// They do not wait.
        None = "none",
    }
}
