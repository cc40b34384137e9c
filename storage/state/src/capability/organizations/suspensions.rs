//! Suspension of guests by the directory of an organization.
//!
//! Invariant: a suspension outlives the membership. A guest who leaves and joins again is still suspended.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::Member;
use crate::command::ApplyError;
use crate::record::Record;
use crate::state_machine::ApplyContext;

/// The suspension of a former member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetainedSuspension(OrganizationId);

impl Record for RetainedSuspension {
    const KIND: u8 = 150;
    type Key<'a> = (UserId, OrganizationId);
}

impl Member {
    /// Suspends the membership or ends its suspension. Returns true if this is a change.
    pub(crate) fn set_suspended(
        &self,
        context: &mut ApplyContext<'_, '_>,
        is_suspended: bool,
    ) -> Result<bool, ApplyError> {
        let is_change = self.is_suspended != is_suspended;
        if is_change {
            Self { is_suspended, ..self.clone() }.save(context, Some(self))?;
        }
        Ok(is_change)
    }

    /// Keeps the suspension of a membership that ends.
    pub(super) fn retain_suspension(
        &self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), StorageError> {
        if self.is_suspended {
            let retained = RetainedSuspension(self.organization);
            context.put::<RetainedSuspension>((self.user, self.organization), &retained)?;
        }
        Ok(())
    }

    /// Continues the suspension of an earlier membership, unless a server adds the user.
    pub(super) fn resume_suspension(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), StorageError> {
        let key = (self.user, self.organization);
        if context.contains::<RetainedSuspension>(key)? {
            self.is_suspended = !context.principal.is_server();
            context.delete::<RetainedSuspension>(key);
        }
        Ok(())
    }
}

/// Ends the suspensions of a user in all organizations.
pub(crate) fn lift_all(context: &mut ApplyContext<'_, '_>, user: UserId) -> Result<(), ApplyError> {
    for (_, member) in context.view().organizations_of(user)? {
        if member.set_suspended(context, false)? {
            let reactivated = crate::capability::users::REACTIVATED;
            context.record(super::event(reactivated, user, member.organization));
        }
    }
    Ok(erase(context, user)?)
}

/// Removes the suspensions of a user's former memberships.
pub(super) fn erase(context: &mut ApplyContext<'_, '_>, user: UserId) -> Result<(), StorageError> {
    for RetainedSuspension(organization) in context.list::<RetainedSuspension>(user)? {
        context.delete::<RetainedSuspension>((user, organization));
    }
    Ok(())
}
