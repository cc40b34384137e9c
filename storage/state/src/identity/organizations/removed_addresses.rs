//! The email addresses of members whom somebody has removed.
//!
//! Invariant: such an address does not join by itself until it has been a member again. Otherwise an employee would undo
//! a removal with the next single sign-on.
//!
//! Decision: the rule belongs to the address, because the person could delete the account and create another one. The
//! record therefore outlives the erasure of the account, and contains only a keyed hash.

use std::ops::ControlFlow;

use janua_base::encryption::mac;
use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::Member;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// The email address of a removed member. It takes less of the quota than the membership that it replaces.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemovedAddress;

impl Record for RemovedAddress {
    const KIND: u16 = 317;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    /// The organization, and the keyed hash of the normalized address.
    type Key<'a> = (OrganizationId, [u8; 32]);
}

/// The random key with which an organization hashes removed addresses. No response contains it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddressHashKey([u8; 32]);

impl Record for AddressHashKey {
    const KIND: u16 = 318;
    const BOUND: Bound = Bound::Per("Organization");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;
}

impl AddressHashKey {
    fn find_or_create(
        context: &mut ApplyContext<'_, '_>,
        organization: OrganizationId,
    ) -> Result<Self, StorageError> {
        if let Some(key) = context.get::<Self>(organization)? {
            return Ok(key);
        }
        let label = format!("removed addresses of {organization}");
        let key = Self(mac(&context.seed, label.as_bytes()));
        context.put::<Self>(organization, &key)?;
        Ok(key)
    }

    fn hash(&self, email: &str) -> [u8; 32] {
        mac(&self.0, email.as_bytes())
    }
}

/// Records the address of a member whose membership is about to end, unless the member is leaving.
pub(super) fn record(
    context: &mut ApplyContext<'_, '_>,
    member: &Member,
) -> Result<(), StorageError> {
    if context.user_session().is_ok_and(|(current, _)| current == member.user) {
        return Ok(());
    }
    // The organization removes the address that it sees. A hidden member may have another one by now.
    let account = context.view().account_of(member)?;
    let Some(email) = account.and_then(|account| account.profile.email) else { return Ok(()) };
    let hash = AddressHashKey::find_or_create(context, member.organization)?.hash(&email);
    context.put::<RemovedAddress>((member.organization, hash), &RemovedAddress)
}

/// Ends the removal of a new member's address, if it has one.
pub(super) fn clear(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    email: &str,
) -> Result<(), StorageError> {
    if let Some(key) = context.get::<AddressHashKey>(organization)? {
        context.delete::<RemovedAddress>((organization, key.hash(email)));
    }
    Ok(())
}

impl View<'_> {
    /// True if an organization has removed a normalized address, which has not been a member since.
    pub(crate) fn has_removed(
        &self,
        organization: OrganizationId,
        email: Option<&str>,
    ) -> Result<bool, StorageError> {
        let (Some(key), Some(email)) = (self.get::<AddressHashKey>(organization)?, email) else {
            return Ok(false);
        };
        self.contains::<RemovedAddress>((organization, key.hash(email)))
    }

    /// The number of addresses that an organization has removed.
    pub fn count_removed_addresses(
        &self,
        organization: OrganizationId,
    ) -> Result<usize, StorageError> {
        let mut count = 0;
        self.scan::<RemovedAddress>(organization, None, |_| {
            count += 1;
            ControlFlow::Continue(())
        })?;
        Ok(count)
    }

    /// Rejects a removed address. Every way of joining that needs neither an invitation, the directory nor the backend
    /// calls this.
    pub(crate) fn require_not_removed(
        &self,
        organization: OrganizationId,
        email: Option<&str>,
    ) -> Result<(), ApplyError> {
        let is_removed = self.has_removed(organization, email)?;
        if is_removed { Err(Rejection::AddressRemoved.into()) } else { Ok(()) }
    }
}
