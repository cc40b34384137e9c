//! Index of users by their id in another system. Several users may have the same one.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::User;
use crate::frame::context::ApplyContext;
use crate::frame::pagination::MAX_RECORDS_READ;
use crate::frame::record::{Bound, Record};
use crate::frame::snapshot::Snapshot;
use crate::frame::view::View;
use crate::identity::groups::Scope;

/// Entry of the index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalIdHolder(UserId);

impl Record for ExternalIdHolder {
    const KIND: u16 = 132;
    const BOUND: Bound = Bound::Per("User");
    /// The external id, a zero byte as its end, and the user.
    type Key<'a> = ((&'a str, u8), UserId);
}

impl User {
    /// The account's own external id, else that of the tenant's directory.
    ///
    /// Invariant: no organization chooses it. The tenant's application identifies its customers by this id.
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
    ) -> Result<(), StorageError> {
        let user = self.profile.id;
        if let Some(former) = std::mem::replace(&mut self.external_id, id) {
            context.delete::<ExternalIdHolder>(((&former, 0), user));
        }
        let Some(id) = &self.external_id else { return Ok(()) };
        context.put::<ExternalIdHolder>(((id, 0), user), &ExternalIdHolder(user))
    }
}

impl View<'_> {
    /// The oldest user with an external id.
    pub(crate) fn first_user_with_external_id(
        &self,
        id: &str,
    ) -> Result<Option<User>, StorageError> {
        match self.first::<ExternalIdHolder>((id, 0_u8), 1)?.pop() {
            Some((_, ExternalIdHolder(user))) => self.get(user),
            None => Ok(None),
        }
    }

    /// The users with an external id, up to the number of records that a request reads.
    pub fn users_with_external_id(&self, id: &str) -> Result<Vec<UserId>, StorageError> {
        let entries = self.first::<ExternalIdHolder>((id, 0_u8), MAX_RECORDS_READ)?;
        Ok(entries.into_iter().map(|(_, ExternalIdHolder(user))| user).collect())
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

/// Marker of an imported account that was used and then deleted. Its key is the digest of the external id.
///
/// Decision: an account without a login leaves no marker, so a faulty import can be deleted and repeated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DeletedImport(Timestamp);

impl Record for DeletedImport {
    const KIND: u16 = 190;
    const BOUND: Bound = Bound::Per("Event");
    type Key<'a> = SecretHash;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.0.after(DELETION_TTL))
    }
}

impl DeletedImport {
    /// Leaves the marker for an account that ends, if it needs one.
    pub(crate) fn mark(
        context: &mut ApplyContext<'_, '_>,
        user: &User,
    ) -> Result<(), StorageError> {
        match &user.external_id {
            Some(id) if user.import_digest.is_some() && !user.devices.is_empty() => {
                let marker = Self(context.now);
                context.put::<Self>(SecretHash::of(id), &marker)
            }
            _ => Ok(()),
        }
    }
}
