//! The events of a tenant as a stream.
//!
//! Decision: a task reads the response, and ends with the server. An application that does not poll its stream would
//! otherwise delay the node's shutdown.

use std::fmt;
use std::pin::Pin;
use std::str::FromStr;
use std::task::{Context, Poll};
use std::time::{Duration, SystemTime};

use futures::Stream;
use http::Method;
use http_body_util::BodyExt;
use janua_base::task::{self, Task};
use janua_http::server::BoxedBody;
use serde::Deserialize;
use serde_json::{Map, Value};
use tokio::sync::mpsc;

use super::call::{interrupted, unexpected};
use super::fields::time;
use super::{ApiError, Call, Client};

/// Maximum number of events that wait for the application.
const BUFFER: usize = 64;

/// Pause before a stream that has ended opens again.
const PAUSE: Duration = Duration::from_millis(200);

/// A change in a tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Event {
    /// Id of the event, `evt_…`.
    pub id: String,
    /// The change, with its ids.
    pub kind: EventKind,
    /// Type of the event, such as `organization.member_removed`.
    pub event_type: String,
    /// Id of the organization that the event belongs to.
    pub organization_id: Option<String>,
    /// The object of the event, as webhooks receive it. Values of a deleted user are `null`.
    pub object: Map<String, Value>,
    /// Time of the event.
    pub timestamp: SystemTime,
    /// The position after this event. Store it with the event's effect, and [continue](Subscription::after) from it.
    pub cursor: EventCursor,
}

/// The changes that an application usually mirrors. A later version may move further types out of `Other`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum EventKind {
    /// `user.created`
    UserCreated { user_id: String },
    /// `user.updated`
    UserUpdated { user_id: String },
    /// `user.suspended`
    UserSuspended { user_id: String },
    /// `user.reactivated`
    UserReactivated { user_id: String },
    /// `user.deleted`
    UserDeleted { user_id: String },
    /// `organization.created`
    OrganizationCreated { organization_id: String },
    /// `organization.updated`
    OrganizationUpdated { organization_id: String },
    /// `organization.deleted`
    OrganizationDeleted { organization_id: String },
    /// `organization.member_added`
    MemberAdded { organization_id: String, user_id: String },
    /// `organization.role_changed`
    MemberRoleChanged { organization_id: String, user_id: String },
    /// `organization.member_removed`. A member also loses access with [`Self::MemberSuspended`] and
    /// [`Self::UserSuspended`].
    MemberRemoved { organization_id: String, user_id: String },
    /// `organization.member_suspended`: the directory of the organization has deactivated the member. Most directories
    /// report a departing employee this way.
    MemberSuspended { organization_id: String, user_id: String },
    /// `organization.member_reactivated`
    MemberReactivated { organization_id: String, user_id: String },
    /// Any other type; see [`Event::event_type`].
    Other,
}

impl EventKind {
    /// `id` is that of the event's object.
    fn of(name: &str, id: String, organization_id: String) -> Self {
        match name {
            "user.created" => Self::UserCreated { user_id: id },
            "user.updated" => Self::UserUpdated { user_id: id },
            "user.suspended" => Self::UserSuspended { user_id: id },
            "user.reactivated" => Self::UserReactivated { user_id: id },
            "user.deleted" => Self::UserDeleted { user_id: id },
            "organization.created" => Self::OrganizationCreated { organization_id: id },
            "organization.updated" => Self::OrganizationUpdated { organization_id: id },
            "organization.deleted" => Self::OrganizationDeleted { organization_id: id },
            "organization.member_added" => Self::MemberAdded { organization_id, user_id: id },
            "organization.role_changed" => Self::MemberRoleChanged { organization_id, user_id: id },
            "organization.member_removed" => Self::MemberRemoved { organization_id, user_id: id },
            "organization.member_suspended" => {
                Self::MemberSuspended { organization_id, user_id: id }
            }
            "organization.member_reactivated" => {
                Self::MemberReactivated { organization_id, user_id: id }
            }
            _ => Self::Other,
        }
    }
}

impl Event {
    fn parse(json: &str, cursor: EventCursor) -> Result<Self, ApiError> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Payload {
            id: String,
            r#type: String,
            organization_id: Option<String>,
            #[serde(deserialize_with = "time")]
            timestamp: SystemTime,
            data: Data,
        }
        #[derive(Deserialize)]
        struct Data {
            object: Map<String, Value>,
        }
        let Payload { id, r#type: event_type, organization_id, timestamp, data: Data { object } } =
            serde_json::from_str(json).map_err(unexpected)?;
        let object_id = object.get("id").and_then(Value::as_str).unwrap_or_default().into();
        let kind =
            EventKind::of(&event_type, object_id, organization_id.clone().unwrap_or_default());
        Ok(Self { id, kind, event_type, organization_id, object, timestamp, cursor })
    }
}

/// A position among the events of a tenant. It is valid on every node. Store its text, and parse it again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EventCursor {
    /// The epoch, which a restore ends.
    epoch: Option<u64>,
    sequence: u64,
}

/// A text that is no [`EventCursor`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not the cursor of an event")]
#[non_exhaustive]
pub struct InvalidEventCursor;

impl EventCursor {
    /// The position before the oldest event that the tenant still has.
    pub const START: Self = Self { epoch: None, sequence: 0 };
}

impl fmt::Display for EventCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.epoch {
            Some(epoch) => write!(f, "{epoch}-{}", self.sequence),
            None => write!(f, "{}", self.sequence),
        }
    }
}

impl FromStr for EventCursor {
    type Err = InvalidEventCursor;

    fn from_str(text: &str) -> Result<Self, InvalidEventCursor> {
        let number = |text: &str| text.parse().map_err(|_| InvalidEventCursor);
        Ok(match text.split_once('-') {
            Some((epoch, rest)) => Self { epoch: Some(number(epoch)?), sequence: number(rest)? },
            None => Self { epoch: None, sequence: number(text)? },
        })
    }
}

/// The selection of events; see [`Tenant::events`](super::Tenant::events).
#[derive(Debug, Clone)]
#[must_use = "a subscription receives nothing until it is started"]
pub struct Subscription {
    client: Client,
    types: Option<String>,
    cursor: Option<EventCursor>,
}

impl Subscription {
    pub(super) fn new(client: Client) -> Self {
        Self { client, types: None, cursor: None }
    }

    /// Selects types of events, or patterns such as `user.*`. By default, the stream has all.
    pub fn types(self, types: &[&str]) -> Self {
        Self { types: Some(types.join(",")), ..self }
    }

    /// Continues after a position. By default, the stream begins with the next event.
    pub fn after(self, cursor: EventCursor) -> Self {
        Self { cursor: Some(cursor), ..self }
    }

    /// Opens the stream. It has every event of a change that begins after this call has returned.
    ///
    /// # Errors
    ///
    /// A type is unknown (`validation_error`). The cursor precedes a restore (`epoch_changed`); load your copy of the
    /// data again.
    pub async fn start(mut self) -> Result<Events, ApiError> {
        let mut messages = self.open().await?;
        let (sender, events) = mpsc::channel(BUFFER);
        let reading = task::named("event subscription").spawn(async move {
            let mount = self.client.mount.clone();
            tokio::select! {
                () = mount.wait_for_stop() => {}
                Err(error) = self.deliver(&mut messages, &sender) => drop(sender.send(Err(error)).await),
            }
        });
        Ok(Events { events, _reading: reading })
    }

    fn request(&self) -> Call {
        let mut call = self.client.call(Method::GET, "/events/stream");
        if let Some(types) = &self.types {
            call = call.query("types", types);
        }
        match self.cursor {
            Some(cursor) => call.header("last-event-id", &cursor.to_string()),
            None => call,
        }
    }

    /// Opens a response. Its first message has only the position.
    async fn open(&mut self) -> Result<Messages, ApiError> {
        let body = self.request().response().await?.into_body();
        let mut messages = Messages { body, buffer: Vec::new() };
        let (cursor, _) = messages.next().await.ok_or_else(|| interrupted("it has no position"))?;
        self.cursor = Some(cursor);
        Ok(messages)
    }

    /// Passes events on, and opens the next response when one ends. Returns only an error that lasts.
    async fn deliver(
        &mut self,
        messages: &mut Messages,
        sender: &mpsc::Sender<Result<Event, ApiError>>,
    ) -> Result<(), ApiError> {
        loop {
            while let Some((cursor, data)) = messages.next().await {
                if let Some(json) = data {
                    // Without a receiver, this task is cancelled.
                    drop(sender.send(Ok(Event::parse(&json, cursor)?)).await);
                }
                self.cursor = Some(cursor);
            }
            *messages = loop {
                tokio::time::sleep(PAUSE).await;
                match self.open().await {
                    Err(error) if error.is_transient() => {
                        tracing::debug!(%error, "an event stream cannot continue yet");
                    }
                    opened => break opened?,
                }
            };
        }
    }
}

/// The server-sent events of one response.
struct Messages {
    body: BoxedBody,
    buffer: Vec<u8>,
}

impl Messages {
    /// Returns the id and the data of the next message that has an id; `None` at the end of the response.
    async fn next(&mut self) -> Option<(EventCursor, Option<String>)> {
        loop {
            let Some(end) = self.buffer.windows(2).position(|pair| pair == b"\n\n") else {
                let frame = self.body.frame().await?.ok()?;
                self.buffer.extend(frame.into_data().unwrap_or_default());
                continue;
            };
            let message = String::from_utf8(self.buffer.drain(..end + 2).collect()).ok()?;
            let field = |name| message.split('\n').find_map(|line| line.strip_prefix(name));
            if let Some(id) = field("id: ") {
                return Some((id.parse().ok()?, field("data: ").map(str::to_owned)));
            }
        }
    }
}

/// A [`Stream`] of the events of a tenant, in their order and without a gap.
///
/// It continues by itself after a change of the leader or a lost quorum. It ends when the node stops, or after an error.
/// Each copy of your application receives all events.
///
/// ```
/// # async fn example(tenant: janua::api::Tenant, stored: &str) -> Result<(), Box<dyn std::error::Error>> {
/// use janua::api::EventKind;
///
/// let mut events = tenant.events().types(&["user.*"]).after(stored.parse()?).start().await?;
/// while let Some(event) = events.next().await? {
///     if let EventKind::UserDeleted { user_id } = &event.kind {
///         println!("delete the data of {user_id}, and store {}", event.cursor);
///     }
/// }
/// # Ok(()) }
/// ```
#[derive(Debug)]
#[must_use = "the stream ends when it is dropped"]
pub struct Events {
    events: mpsc::Receiver<Result<Event, ApiError>>,
    _reading: Task,
}

impl Events {
    /// Waits for the next event; `None` once the node has stopped. Cancelling it loses no event.
    ///
    /// # Errors
    ///
    /// The stream cannot continue: the tenant was restored (`epoch_changed`), suspended or deleted.
    pub async fn next(&mut self) -> Result<Option<Event>, ApiError> {
        self.events.recv().await.transpose()
    }
}

impl Stream for Events {
    type Item = Result<Event, ApiError>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.events.poll_recv(context)
    }
}
