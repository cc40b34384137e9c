//! Suspension of guests by the directory of an organization.
//!
//! Invariant: a suspension outlives the membership. Otherwise a guest could lift it by leaving and joining
//! again.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::{MEMBER_REACTIVATED, MEMBER_SUSPENDED, Member, event};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::groups::Scope;
use crate::identity::users::{SuspendedBy, User};

/// The suspension of a former member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetainedSuspension(pub(crate) OrganizationId);

impl Record for RetainedSuspension {
    const KIND: u16 = 150;
    const BOUND: Bound = Bound::Per("Event");
    type Key<'a> = (UserId, OrganizationId);
}

impl User {
    /// True if the directory of this organization has suspended the account.
    pub fn is_deactivated_by(&self, organization: OrganizationId) -> bool {
        self.suspended_by.contains(&SuspendedBy::Directory(Scope::Organization(organization)))
    }
}

impl Member {
    /// Suspends the membership or ends its suspension. Returns true if this is a change.
    pub fn set_suspended(
        &self,
        context: &mut ApplyContext<'_, '_>,
        is_suspended: bool,
    ) -> Result<bool, ApplyError> {
        let is_change = self.is_suspended != is_suspended;
        if is_change {
            Self { is_suspended, ..self.clone() }.save(context, Some(self))?;
            if !self.has_suspended_account(&context.view())? {
                self.record_suspension(context, is_suspended)?;
            }
        }
        Ok(is_change)
    }

    /// True if the directory of the organization has suspended the membership or the account.
    pub fn is_deactivated(&self, view: &View<'_>) -> Result<bool, StorageError> {
        Ok(self.is_suspended || self.has_suspended_account(view)?)
    }

    fn has_suspended_account(&self, view: &View<'_>) -> Result<bool, StorageError> {
        let account = view.get::<User>(self.user)?;
        Ok(account.is_some_and(|account| account.is_deactivated_by(self.organization)))
    }

    /// Records the start or the end of a suspension, and releases or takes the seat. Only a request in the organization
    /// shows its origin there.
    pub(super) fn record_suspension(
        &self,
        context: &mut ApplyContext<'_, '_>,
        is_suspended: bool,
    ) -> Result<(), ApplyError> {
        let event_type = if is_suspended { MEMBER_SUSPENDED } else { MEMBER_REACTIVATED };
        context.former_members.extend(is_suspended.then_some((context.tenant, self.user)));
        let has_origin = context.organization_id() == Some(self.organization);
        context
            .record(PendingEvent { has_origin, ..event(event_type, self.user, self.organization) });
        self.update_seat(context, is_suspended)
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
    ) -> Result<(), ApplyError> {
        let key = (self.user, self.organization);
        if context.contains::<RetainedSuspension>(key)? {
            self.is_suspended = !context.principal.is_server();
            context.delete::<RetainedSuspension>(key);
        }
        Ok(())
    }
}

/// Records that a directory's suspension of an account starts or ends. For its organization, this is one of the member.
pub(crate) fn record_for_account(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
    author: SuspendedBy,
    is_suspended: bool,
) -> Result<(), ApplyError> {
    if let SuspendedBy::Directory(Scope::Organization(organization)) = author
        && let Some(member) = context.get::<Member>((organization, user))?
        && !member.is_suspended
    {
        member.record_suspension(context, is_suspended)?;
    }
    Ok(())
}

/// Ends the suspensions of a user in all organizations.
pub(crate) fn lift_all(context: &mut ApplyContext<'_, '_>, user: UserId) -> Result<(), ApplyError> {
    for (_, member) in context.view().organizations_of(user)? {
        member.set_suspended(context, false)?;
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
