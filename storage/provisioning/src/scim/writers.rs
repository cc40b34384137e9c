//! The callers who have written the resource of a user. They differ in their authority over the account.
//!
//! Invariant: after a weaker caller has changed an identifier, a stronger one sets no address or password through the
//! resource. A directory that has searched for that value may take the resource for another person's.
//!
//! Decision: no request ends this state. A directory remembers what it has found, and sends back what it has read.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::identity::groups::Scope;
use janua_state::identity::users::{Profile, User};
use serde::{Deserialize, Serialize};

use super::{AddressAuthority, UserData};

/// The writers of a resource.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Writers {
    /// The least authority among them.
    pub weakest: AddressAuthority,
    /// The highest authority that may rely on the identifiers.
    trusted_by: AddressAuthority,
}

/// The writers of a resource that has ended with its membership. A directory still knows its id.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct FormerWriters(OrganizationId, Writers);

impl Record for FormerWriters {
    const KIND: u16 = 119;
    const BOUND: Bound = Bound::Per("Event");
    type Key<'a> = (UserId, OrganizationId);
}

impl FormerWriters {
    /// Removes the records of an account that ends.
    pub(super) fn erase(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
    ) -> Result<(), StorageError> {
        for Self(organization, _) in context.list::<Self>(user)? {
            context.delete::<Self>((user, organization));
        }
        Ok(())
    }
}

impl Writers {
    /// The writers of a new resource.
    pub(super) fn former(
        context: &ApplyContext<'_, '_>,
        scope: Scope,
        user: UserId,
    ) -> Result<Self, StorageError> {
        let Some(organization) = scope.organization() else { return Ok(Self::default()) };
        let former = context.get::<FormerWriters>((user, organization))?;
        Ok(former.map(|former| former.1).unwrap_or_default())
    }

    /// Keeps the writers for a later resource of the user, if they limit it.
    pub(super) fn retain(
        self,
        context: &mut ApplyContext<'_, '_>,
        scope: Scope,
        user: UserId,
    ) -> Result<(), StorageError> {
        match scope.organization() {
            Some(id)
                if self.trusted_by < AddressAuthority::All && context.contains::<User>(user)? =>
            {
                context.put::<FormerWriters>((user, id), &FormerWriters(id, self))
            }
            _ => Ok(()),
        }
    }

    /// Adds a caller.
    pub(super) fn add(&mut self, writer: AddressAuthority, is_managed: bool, data: &UserData) {
        self.weakest = self.weakest.min(writer);
        // The owner of a domain controls its accounts anyway.
        let controls_account = is_managed && writer > AddressAuthority::None;
        // Every token of the organization sees the stored address of a guest.
        let shows_address = !is_managed && writer == AddressAuthority::None;
        if (data.changes_identifiers || shows_address) && !controls_account {
            self.trusted_by = self.trusted_by.min(writer);
        }
    }

    /// Rejects a new address or password if the caller may have taken the resource for another person's.
    pub(super) fn require_trust(
        self,
        writer: AddressAuthority,
        account: &Profile,
        data: &UserData,
    ) -> Result<(), ApplyError> {
        let has_new_address = data.email.as_ref().is_some_and(|email| !account.has_email(email));
        if writer > self.trusted_by && (has_new_address || data.password.is_some()) {
            return Err(Rejection::UnconfirmedResource.into());
        }
        Ok(())
    }
}
