//! The failure of a dependency.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::key_part::KeyPart;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::record::{Bound, Record, Restoration};
use crate::frame::view::View;

janua_base::named_enum! {
    /// A kind of external system that a tenant depends on. Append-only.
    Dependency {
        Connection = "connection",
        Provider = "provider",
        Directory = "directory",
        Ldap = "ldap",
        Mail = "mail",
        Sms = "sms",
        Hook = "hook",
        EventDelivery = "webhook",
        Certificate = "certificate",
        Backup = "backup",
        /// It is only listed, and never recorded.
        Application = "application",
    }
}

impl KeyPart for Dependency {
    fn append(&self, key: &mut Vec<u8>) {
        key.push(*self as u8);
    }
}

/// A dependency whose last use has failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DependencyFailure {
    pub dependency: Dependency,
    /// Identifies it among those of its kind; empty if there is only one.
    pub id: String,
    /// The organization to which it belongs.
    pub organization: Option<OrganizationId>,
    /// The cause, for administrators.
    pub cause: String,
    /// Time of the failed use, if it is known.
    pub at: Option<Timestamp>,
}

impl Record for DependencyFailure {
    const KIND: u16 = 315;
    const BOUND: Bound = Bound::Expiry(&["authentication", "api"]);
    const RESTORATION: Restoration = Restoration::Omitted;
    type Key<'a> = (Dependency, &'a str);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.at.unwrap_or_default().after(Self::LIFETIME))
    }
}

impl DependencyFailure {
    /// Time after which an unused dependency no longer counts as failing.
    pub const LIFETIME: Duration = Duration::from_secs(7 * 24 * 3600);

    /// Creates a failure without organization and time.
    pub fn new(dependency: Dependency, id: impl ToString, cause: impl Into<String>) -> Self {
        Self { dependency, id: id.to_string(), organization: None, cause: cause.into(), at: None }
    }
}

impl View<'_> {
    /// The recorded failure of a dependency.
    pub fn failure_of(
        &self,
        dependency: Dependency,
        id: &str,
    ) -> Result<Option<DependencyFailure>, StorageError> {
        self.get::<DependencyFailure>((dependency, id))
    }
}
