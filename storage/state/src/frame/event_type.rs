//! Types of events. Each capability declares the events that it causes. The audit log, webhooks, event streams and the
//! documents derive from these declarations.

use janua_base::ids::{EventId, UserId};
use janua_base::timestamp::Timestamp;

use crate::frame::capability;
use crate::frame::event::{Detail, Event, PERSONAL_DETAILS, Personal};
use crate::frame::snapshot::{PersonalData, SnapshotType};

/// A type of event.
#[derive(Debug, Clone, Copy)]
pub struct EventType {
    /// Name of the event in the audit log.
    pub audit_name: &'static str,
    /// Name of the event in its payload, as `/events` and extensions deliver it.
    pub name: &'static str,
    /// The event in a few words.
    pub description: &'static str,
    /// Name of the value that identifies the object of the event: `userId`, `organizationId` or a detail.
    pub object: &'static str,
    /// The details that an event of the type may have.
    pub details: &'static [DetailType],
    /// The resource of which each event has a snapshot.
    pub snapshot: Option<SnapshotType>,
}

/// The registration ensures that names are unique.
impl PartialEq for EventType {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for EventType {}

/// True if the name of an event matches a pattern: `*`, `resource.*`, or the name itself.
pub fn matches(pattern: &str, name: &str) -> bool {
    let is_in =
        |resource: &str| name.strip_prefix(resource).is_some_and(|rest| rest.starts_with('.'));
    pattern == "*" || pattern == name || pattern.strip_suffix(".*").is_some_and(is_in)
}

/// The pattern of all events that a product records itself. No capability declares such a type.
pub const OF_PRODUCT: &str = "app.*";

/// The start of their names.
pub const PRODUCT_PREFIX: &str = "app.";

/// Maximum length of such a name after its prefix.
pub const MAX_PRODUCT_TYPE: usize = 100;

/// True if an event of the product can have this name, such as `app.invoice.paid`.
pub fn is_product_name(name: &str) -> bool {
    let is_allowed = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'.');
    name.strip_prefix(PRODUCT_PREFIX).is_some_and(|rest| {
        (1..=MAX_PRODUCT_TYPE).contains(&rest.len()) && rest.bytes().all(is_allowed)
    })
}

/// True for such a name, and for a pattern over them, such as `app.*` or `app.invoice.*`.
pub fn is_product_pattern(pattern: &str) -> bool {
    pattern == OF_PRODUCT || is_product_name(pattern.strip_suffix(".*").unwrap_or(pattern))
}

/// A detail of events.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct DetailType {
    pub name: &'static str,
    /// Meaning of the detail.
    pub description: &'static str,
    /// A typical value, which also defines the JSON type.
    pub example: Example,
}

/// A typical value of a detail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Example {
    Text(&'static str),
    Number(u64),
    /// A boolean.
    Flag(bool),
    /// A list, with one item.
    List(&'static str),
}

impl EventType {
    /// Declares a type with the same name in the audit log and in payloads. Its events are about a user.
    pub const fn new(name: &'static str, description: &'static str) -> Self {
        Self { audit_name: name, name, description, object: "userId", details: &[], snapshot: None }
    }

    /// Sets another name for payloads.
    pub const fn published_as(mut self, name: &'static str) -> Self {
        self.name = name;
        self
    }

    /// Sets the value that identifies the object of the event.
    pub const fn about(mut self, object: &'static str) -> Self {
        self.object = object;
        self
    }

    /// Declares the details of the events.
    pub const fn with(mut self, details: &'static [DetailType]) -> Self {
        self.details = details;
        self
    }

    /// Declares the resource that the events contain.
    pub const fn showing(mut self, snapshot: SnapshotType) -> Self {
        self.snapshot = Some(snapshot);
        self
    }

    /// The personal data in the snapshots of the events.
    pub(crate) fn personal_data(&self) -> Option<PersonalData> {
        self.snapshot?.personal_data
    }

    /// The type with this name in the audit log or in payloads.
    pub fn by_name(name: &str) -> Option<&'static Self> {
        capability::registry().event(name)
    }

    /// Every type, by capability.
    pub fn all() -> impl Iterator<Item = &'static Self> {
        capability::registry().capabilities().flat_map(|one| one.events)
    }

    /// The types that the log of a tenant can contain. The others occur only in the log of the console.
    pub fn of_tenants() -> impl Iterator<Item = &'static Self> {
        const OF_CONSOLE: [&str; 3] = ["administrator.*", "backup.*", "cluster.*"];
        Self::all().filter(|one| !OF_CONSOLE.iter().any(|pattern| matches(pattern, one.name)))
    }

    fn concerns_user(&self) -> bool {
        self.object == "userId" || self.audit_name.starts_with("session.")
    }

    /// An event of the type with typical values, for the documents.
    pub fn example(&self) -> Event {
        const TIME: Timestamp = Timestamp::from_unix_ms(1_736_937_000_000);
        let details = self.details.iter().map(|detail| (detail.name.into(), detail.example()));
        Event {
            id: EventId::new(TIME.unix_ms(), 1),
            sequence: 1042,
            epoch: 1,
            name: self.audit_name.into(),
            user: self.concerns_user().then(|| UserId::new(TIME.unix_ms(), 2)),
            organization: Some(janua_base::ids::OrganizationId::new(TIME.unix_ms(), 3)),
            audience: Vec::new(),
            time: TIME,
            ip_address: None,
            user_agent: None,
            details: details.collect(),
            snapshot: None,
            salt: None,
            hash: [0; 32],
        }
    }
}

impl DetailType {
    /// Declares a text.
    pub const fn text(
        name: &'static str,
        description: &'static str,
        example: &'static str,
    ) -> Self {
        Self { name, description, example: Example::Text(example) }
    }

    /// Declares a number.
    pub const fn number(name: &'static str, description: &'static str, example: u64) -> Self {
        Self { name, description, example: Example::Number(example) }
    }

    /// Declares a boolean.
    pub const fn flag(name: &'static str, description: &'static str, example: bool) -> Self {
        Self { name, description, example: Example::Flag(example) }
    }

    /// Declares a list of names or ids, with one item as its example.
    pub const fn list(name: &'static str, description: &'static str, item: &'static str) -> Self {
        Self { name, description, example: Example::List(item) }
    }

    /// Declares a list of ids of users.
    pub const fn users(name: &'static str, description: &'static str) -> Self {
        Self::list(name, description, "usr_01jhmvcca0000000000000000a")
    }

    fn example(&self) -> Detail {
        match self.example {
            Example::Text(text) if PERSONAL_DETAILS.contains(&self.name) => {
                Detail::Personal(Personal::Kept(text.into()))
            }
            Example::Text(text) => text.into(),
            Example::Number(number) => Detail::Number(number),
            Example::Flag(flag) => flag.into(),
            Example::List(id) => Detail::List(vec![id.into()]),
        }
    }
}

/// Details that events of several capabilities have.
pub mod details {
    use super::DetailType;

    /// The email address.
    pub const EMAIL: DetailType = DetailType::text("email", "Email address", "user@example.com");
    /// The username of a login without an email address.
    pub const USERNAME: DetailType = DetailType::text("username", "Username", "alice");
    /// The method of a login.
    pub const METHOD: DetailType =
        DetailType::text("method", "Method of authentication", "password");
    /// The identity provider.
    pub const PROVIDER: DetailType = DetailType::text("provider", "Identity provider", "google");
    /// The result of a login.
    pub const SUCCESS: DetailType =
        DetailType::flag("success", "True if the login succeeded", true);
    /// The reason of an event.
    pub const REASON: DetailType = DetailType::text("reason", "Reason", "revoked");
    /// The names of changed fields.
    pub const FIELDS: DetailType = DetailType::text(
        "fields",
        "Names of the changed fields, separated by commas",
        "firstName,lastName",
    );
    pub const SESSION_ID: DetailType =
        DetailType::text("sessionId", "Id of the session", "sess_01jhmvcca0000000000000000s");
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn every_type_is_found_by_both_names_and_described() {
        let mut names = BTreeMap::new();
        for one in EventType::all() {
            for name in [one.audit_name, one.name] {
                assert_eq!(EventType::by_name(name), Some(one), "{name}");
                assert_eq!(*names.entry(name).or_insert(one), one, "{name} has two meanings");
            }
            assert!(!one.description.is_empty() && !one.description.ends_with('.'), "{one:?}");
            let declared = |name| one.details.iter().any(|detail| detail.name == name);
            assert!(
                ["userId", "organizationId"].contains(&one.object) || declared(one.object),
                "{one:?}"
            );
        }
    }

    #[test]
    fn names_differ_only_for_authentication() {
        for one in EventType::all().filter(|one| one.audit_name != one.name) {
            let rest = one.name.strip_prefix("auth.");
            assert_eq!(rest, one.audit_name.strip_prefix("user."), "{one:?}");
        }
    }

    #[test]
    fn a_pattern_matches_its_resource_and_nothing_else() {
        for (pattern, name) in
            [("*", "user.created"), ("user.*", "user.created"), ("user.created", "user.created")]
        {
            assert!(matches(pattern, name), "{pattern} {name}");
        }
        for (pattern, name) in [
            ("user.created", "user.updated"),
            ("use.*", "user.created"),
            ("user.*", "users.created"),
            ("user", "user.created"),
            ("", "user.created"),
        ] {
            assert!(!matches(pattern, name), "{pattern} {name}");
        }
    }
}
