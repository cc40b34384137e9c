//! Index of users by their id in another system. Several users may have the same one.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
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
    pub(super) fn set_external_id(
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
    pub(super) fn first_user_with_external_id(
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
