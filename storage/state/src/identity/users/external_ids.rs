//! The ids of users in other systems, and the updates of their index.
//!
//! Invariant: an external id has one holder, and never looks like the id of a user. It can be the `sub` of
//! tokens, so applications would otherwise take two users for the same person.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::User;
use super::records::ExternalIdHolder;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::snapshot::Snapshot;
use crate::frame::view::View;
use crate::identity::groups::Scope;

impl User {
    /// True for a text that is no valid external id, because it resembles the id of a user.
    pub fn reserves_external_id(id: &str) -> bool {
        id.starts_with("usr_")
    }

    /// The external id that identifies the user in applications.
    pub fn external_subject(&self, view: &View<'_>) -> Result<Option<String>, StorageError> {
        if self.has_unproven_directory_id() { Ok(None) } else { self.held_external_id(view) }
    }

    /// True if a directory may have matched the account by an address that a stranger has registered.
    fn has_unproven_directory_id(&self) -> bool {
        self.external_id.is_none() && self.directory_id.is_some() && !self.has_effective_groups()
    }

    fn held_external_id(&self, view: &View<'_>) -> Result<Option<String>, StorageError> {
        let Some(id) = self.shown_external_id() else { return Ok(None) };
        Ok((view.external_id_holder(id)? == Some(self.profile.id)).then(|| id.into()))
    }

    /// The account's own external id, else that of the tenant's directory.
    ///
    /// Invariant: an id from an organization's directory is never shown here. The tenant's application
    /// identifies its users by this id, so an organization could otherwise impersonate one by choosing the
    /// same `externalId`.
    pub(crate) fn shown_external_id(&self) -> Option<&str> {
        let of_tenant = self.directory_id.as_ref().filter(|(scope, _)| *scope == Scope::Tenant);
        self.external_id.as_deref().or(of_tenant.map(|(_, id)| id.as_str()))
    }

    /// The id in the directory of an organization, if the account has no external id.
    pub(crate) fn id_in_organization(&self) -> Option<(OrganizationId, &str)> {
        let (scope, id) = self.directory_id.as_ref().filter(|_| self.external_id.is_none())?;
        Some((scope.organization()?, id))
    }

    /// Changes the external id and its index. The caller saves the user.
    pub(crate) fn set_external_id(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        id: Option<String>,
    ) -> Result<(), ApplyError> {
        if id.as_deref().is_some_and(Self::reserves_external_id) {
            return Err(Rejection::ExternalIdReserved.into());
        }
        self.release_external_id(context)?;
        self.external_id = id;
        if self.external_id.is_some() && !self.hold_external_id(context)? {
            return Err(Rejection::IdentifierTaken.into());
        }
        Ok(())
    }

    /// Changes the id that a directory has for the user. The caller saves the user.
    ///
    /// Decision: a duplicate id is stored but not indexed. SCIM allows duplicates, so the request must not
    /// fail, but only one user can have the id as `sub`.
    pub fn set_directory_id(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        id: Option<(Scope, String)>,
    ) -> Result<(), ApplyError> {
        self.release_external_id(context)?;
        self.directory_id = id;
        self.hold_external_id(context)?;
        Ok(())
    }

    /// Adds the shown id to the index. Returns false if it is not available.
    fn hold_external_id(&self, context: &mut ApplyContext<'_, '_>) -> Result<bool, StorageError> {
        let Some(id) = self.shown_external_id() else { return Ok(false) };
        if id.is_empty()
            || Self::reserves_external_id(id)
            || context.contains::<ExternalIdHolder>(id)?
        {
            return Ok(false);
        }
        context.put::<ExternalIdHolder>(id, &ExternalIdHolder(self.profile.id))?;
        Ok(true)
    }

    /// Removes the shown id from the index.
    fn release_external_id(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        if let Some(id) = self.held_external_id(&context.view())? {
            context.delete::<ExternalIdHolder>(&id);
        }
        Ok(())
    }
}

impl Snapshot {
    /// Adds the `externalId` of an account, if it meets a condition.
    pub(crate) fn with_external_id(self, user: &User, is_kept: fn(&str) -> bool) -> Self {
        let kept = user.id_in_organization().filter(|(_, id)| is_kept(id));
        let directory_id = kept.map(|(organization, id)| (organization, id.to_owned()));
        Self { directory_id, ..self }
            .with("externalId", user.shown_external_id().filter(|id| is_kept(id)))
    }
}

/// Time for which no import restores a deleted account.
const DELETION_TTL: Duration = Duration::from_secs(365 * 24 * 3600);

/// Marker of an imported account that was used, and that no import creates again. Its key is the digest of the former
/// id, else of the external one. A reset leaves it too, because it removes the devices that show the use.
///
/// Decision: an account without a login leaves no marker, so a faulty import can be deleted and repeated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DeletedImport(Timestamp);

impl Record for DeletedImport {
    const KIND: u16 = 190;
    const LASTING: bool = true;
    const BOUND: Bound = Bound::Per("Event");
    type Key<'a> = SecretHash;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.0.after(DELETION_TTL))
    }
}

impl DeletedImport {
    /// Leaves the marker for an account that ends, or that loses its devices in a reset, if it has signed in.
    pub(crate) fn mark(
        context: &mut ApplyContext<'_, '_>,
        user: &User,
    ) -> Result<(), StorageError> {
        let id = user.former_id.as_ref().or(user.external_id.as_ref());
        let Some(key) = id.filter(|_| user.is_imported).map(|id| SecretHash::of(id)) else {
            return Ok(());
        };
        if user.devices.is_empty() && !context.contains::<Self>(key)? {
            return Ok(());
        }
        let marker = Self(context.now);
        context.put::<Self>(key, &marker)
    }
}
