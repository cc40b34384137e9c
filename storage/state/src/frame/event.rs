//! Events. An event is written in the entry of its cause. It exists if and only if its cause has
//! happened.

use janua_base::ids::{EventId, OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

pub use crate::frame::event_type::EventType;
use crate::frame::snapshot::Snapshot;

/// Detail that identifies the party that has caused an event about another user.
pub const ACTOR: &str = "actor";

/// A value that may identify a person. It can be erased. Its digest with the event's salt remains,
/// so that the chain still verifies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Personal {
    /// The value.
    Kept(String),
    /// HMAC-SHA-256 of the value's canonical JSON, with the event's salt.
    Erased([u8; 32]),
}

/// Details that identify a person.
///
/// Invariant: a name is personal in every event or in none. The verifier of an export can thus tell
/// which values enter the chain as digests.
pub const PERSONAL_DETAILS: [&str; 3] = ["email", "username", "phoneNumber"];

/// A value in the details of an event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Detail {
    /// Text that the server defines.
    Text(String),
    Number(u64),
    /// A boolean.
    Flag(bool),
    /// A name, address or number of a person.
    Personal(Personal),
    /// A list of names or ids.
    List(Vec<String>),
    /// A value of the product, as canonical JSON (RFC 8785). No rule reads it.
    Json(String),
}

impl Detail {
    /// Converts any JSON value.
    pub fn json(value: &serde_json::Value) -> Self {
        // Only a number that is not finite has no canonical form, and a `Value` has none.
        Self::Json(serde_json_canonicalizer::to_string(value).unwrap_or_default())
    }
}

impl From<&str> for Detail {
    fn from(text: &str) -> Self {
        Self::Text(text.into())
    }
}

impl From<u32> for Detail {
    fn from(number: u32) -> Self {
        Self::Number(number.into())
    }
}

impl From<bool> for Detail {
    fn from(flag: bool) -> Self {
        Self::Flag(flag)
    }
}

impl From<&[UserId]> for Detail {
    fn from(users: &[UserId]) -> Self {
        Self::List(users.iter().map(UserId::to_string).collect())
    }
}

/// Origin of a request.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    /// The client's address.
    pub ip_address: Option<String>,
    /// The client's `User-Agent`, or the one in `deviceInfo`.
    pub user_agent: Option<String>,
    /// The tenant's language that the client prefers, for a new account.
    pub locale: Option<String>,
}

/// The part of an event that an organization may read. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Visibility {
    /// Everything.
    Full,
    /// Everything but the IP address and the user agent.
    WithoutOrigin,
    /// Only the type, the user and the fields that the list of members has.
    Guest,
}

/// One event of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// Id of the event, the same for every reader and every delivery.
    pub id: EventId,
    /// Sequence number in the tenant: 1, 2, 3 …, without a gap.
    pub sequence: u64,
    /// Epoch of the audit log in which it was written. The chain covers it through `tenant.restored`.
    pub epoch: u64,
    /// Name of its type in the audit log.
    pub name: String,
    /// The user whom it is about.
    pub user: Option<UserId>,
    /// The organization to which it belongs.
    pub organization: Option<OrganizationId>,
    /// The organizations that may read it. The chain does not cover them.
    pub audience: Vec<(OrganizationId, Visibility)>,
    pub time: Timestamp,
    /// Address of the client.
    pub ip_address: Option<Personal>,
    /// User agent of the client.
    pub user_agent: Option<Personal>,
    /// Additional details.
    pub details: Vec<(String, Detail)>,
    /// The resource after the change. The chain does not cover it.
    pub snapshot: Option<Snapshot>,
    /// Key of the digests of personal values. It is absent if there are none, or if they were erased.
    pub salt: Option<[u8; 16]>,
    /// Hash over this event and all events before it.
    pub hash: [u8; 32],
}

impl Event {
    /// The value of a detail that is a text.
    pub fn text(&self, name: &str) -> Option<&str> {
        text(&self.details, name)
    }
}

fn text<'a>(details: &'a [(String, Detail)], name: &str) -> Option<&'a str> {
    details.iter().find_map(|(other, detail)| match detail {
        Detail::Text(text) if other == name => Some(text.as_str()),
        _ => None,
    })
}

/// An event of a command, before it is appended to the chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PendingEvent {
    pub event_type: EventType,
    /// The user whom it is about.
    pub user: Option<UserId>,
    /// The organization that it is about.
    pub organization: Option<OrganizationId>,
    /// Further details.
    pub details: Vec<(String, Detail)>,
    /// The resource, if the type declares none that the core can read.
    pub snapshot: Option<Snapshot>,
    /// True if the event has the address and the user agent of the request.
    pub has_origin: bool,
    /// For an event of the product, the name and the origin that replace those of the type and the request.
    pub of_product: Option<(String, Origin)>,
}

impl PendingEvent {
    /// Creates an event, which may refer to a user.
    pub fn new(event_type: EventType, user: impl Into<Option<UserId>>) -> Self {
        Self {
            event_type,
            user: user.into(),
            organization: None,
            details: Vec::new(),
            snapshot: None,
            has_origin: true,
            of_product: None,
        }
    }

    /// Sets the organization that the event is about.
    pub fn in_organization(mut self, organization: OrganizationId) -> Self {
        self.organization = Some(organization);
        self
    }

    /// Omits the address and the user agent of a request that has caused the event indirectly. The organization of the
    /// event may not learn them.
    pub fn without_origin(mut self) -> Self {
        self.has_origin = false;
        self
    }

    /// Adds a detail.
    pub fn with(mut self, name: &str, detail: impl Into<Detail>) -> Self {
        self.details.push((name.into(), detail.into()));
        self
    }

    /// Adds the resource of an extension, or fields of a deleted one.
    pub fn with_snapshot(mut self, snapshot: Snapshot) -> Self {
        self.snapshot = Some(snapshot);
        self
    }

    /// The value of a detail that is a text.
    pub(crate) fn text(&self, name: &str) -> Option<&str> {
        text(&self.details, name)
    }

    /// Adds the name with which a person signs in, as `email` or `username`.
    pub fn with_login_name(self, name: &str) -> Self {
        self.with_personal(if name.contains('@') { "email" } else { "username" }, name)
    }

    /// Adds a detail that may identify a person.
    pub fn with_personal(self, name: &str, value: &str) -> Self {
        debug_assert!(PERSONAL_DETAILS.contains(&name), "{name} is not listed as personal");
        self.with(name, Detail::Personal(Personal::Kept(value.into())))
    }
}
