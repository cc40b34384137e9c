//! Snapshots: the resource of an event, as its `GET` returns it at the end of the command.
//!
//! Decision: the hash chain of the audit log does not cover snapshots, and the log does not show them. A
//! deleted user's snapshots can therefore be erased without breaking the chain, and audit exports contain no
//! profiles.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::event::PendingEvent;
use crate::frame::json;
use crate::frame::view::View;

/// The fields of an account that the list of members has.
pub(crate) const LISTED_FIELDS: [&str; 7] =
    ["email", "username", "firstName", "lastName", "avatar", "status", "lastActiveAt"];

/// Maximum size of a value as JSON, unless a server has chosen it. The longest URL fits, with its quotes.
const MAX_VALUE_BYTES: usize = 2050;

/// A resource of the API that events contain.
#[derive(Debug, Clone, Copy)]
pub struct SnapshotType {
    /// Reads the resource at the end of the command.
    pub read: fn(&View<'_>, &PendingEvent, Timestamp) -> Found,
    pub personal_data: Option<PersonalData>,
}

/// The result of a read: `None` if the command has also deleted the resource.
pub type Found = Result<Option<Snapshot>, StorageError>;

/// The personal data in a snapshot. It determines the readers and the erasure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PersonalData {
    /// The whole account of the event's user. An organization reads only a part of a guest's account.
    Account,
    /// Data of the event's user that every reader of the event may see.
    OfUser,
    /// Data of any party of the event. The deletion of either account erases it.
    OfAnyParty,
}

/// The fields of a resource at the time of an event.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// Each name with its value as JSON text. `apply` thus never parses a value.
    pub(crate) fields: Vec<(String, String)>,
    /// The organizations that may not read the whole account.
    pub(crate) restrictions: Vec<(OrganizationId, Restriction)>,
    /// The id that the directory of an organization has chosen. Only that organization reads it, as `externalId`.
    pub(crate) directory_id: Option<(OrganizationId, String)>,
}

/// The part of an account that an organization reads if it does not manage the user. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Restriction {
    /// The fields that the list of members has.
    Guest,
    /// The same fields, with the status of the suspended membership.
    SuspendedGuest,
    /// Nothing.
    Hidden,
}

impl Snapshot {
    /// Adds a field.
    pub fn with(self, name: &str, value: impl Serialize) -> Self {
        self.with_json(name, json::to_text(value))
    }

    /// Adds a field if it has a value.
    ///
    /// Invariant: a field that a later data version has added is omitted while it is empty. If new nodes
    /// wrote `null` during a rolling upgrade, they would store a different event than old ones.
    pub fn with_optional(self, name: &str, value: Option<impl Serialize>) -> Self {
        if value.is_some() { self.with(name, value) } else { self }
    }

    /// Adds `managedBy`, if a source manages the resource.
    pub fn with_source(self, source: Option<String>) -> Self {
        self.with_optional("managedBy", source)
    }

    /// Adds a field that is stored as JSON text.
    pub(crate) fn with_json(mut self, name: &str, json: String) -> Self {
        self.fields.push((name.into(), json));
        self
    }

    /// Removes the large values that are not trusted, and lists their names in `omittedFields`.
    pub(crate) fn without_large_values(mut self, is_trusted: impl Fn(&str) -> bool) -> Self {
        let large = self
            .fields
            .extract_if(.., |(name, json)| json.len() > MAX_VALUE_BYTES && !is_trusted(name));
        let omitted: Vec<_> = large.map(|(name, _)| name).collect();
        if omitted.is_empty() { self } else { self.with("omittedFields", omitted) }
    }

    /// Replaces every value by null.
    pub(crate) fn erase(&mut self) {
        self.directory_id = None;
        self.fields.iter_mut().for_each(|(_, value)| *value = "null".into());
    }

    pub(crate) fn is_erased(&self) -> bool {
        self.directory_id.is_none() && self.fields.iter().all(|(_, value)| value == "null")
    }

    /// Removes the fields that an organization may not read.
    pub(crate) fn restrict_to(&mut self, reader: OrganizationId, is_guest: bool) {
        self.fields.retain(|(name, _)| name != "appMetadata");
        self.directory_id.take_if(|(owner, _)| *owner != reader);
        if let Some((_, id)) = &self.directory_id {
            let ids = self.fields.iter_mut().filter(|(name, _)| name == "externalId");
            ids.for_each(|(_, value)| *value = json::to_text(id));
        }
        // Only a deletion has no stored restriction for a guest, and it has no other field.
        let is_guest = is_guest && self.directory_id.is_none();
        let stored = self.restrictions.iter().find(|(id, _)| *id == reader).map(|(_, one)| *one);
        let Some(restriction) = stored.or(is_guest.then_some(Restriction::Guest)) else { return };
        self.fields.retain_mut(|(name, value)| {
            if restriction == Restriction::SuspendedGuest && name == "status" {
                *value = "\"suspended\"".into();
            }
            restriction != Restriction::Hidden && LISTED_FIELDS.contains(&name.as_str())
        });
    }
}
