//! The index of members by role, and the numbers of members and invitations.

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::{Member, find};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::identity::roles::RoleId;

/// Entry of the members with a role, in the order of their ids.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleHolder(pub UserId);

impl Record for RoleHolder {
    const KIND: u16 = 15;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, (RoleId, UserId));
}

/// The number of members and invitations of an organization.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberCounts {
    /// All members.
    pub total: u32,
    /// The members with each role.
    pub by_role: BTreeMap<RoleId, u32>,
    /// The invitations that were not accepted yet.
    pub invitations: u32,
}

impl Record for MemberCounts {
    const KIND: u16 = 29;
    const BOUND: Bound = Bound::Per("Organization");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;
}

impl MemberCounts {
    /// The number of members with a role.
    pub fn with_role(&self, role: RoleId) -> u32 {
        self.by_role.get(&role).copied().unwrap_or_default()
    }

    /// Rejects another member of an organization that has its maximum number.
    pub(super) fn require_seat(
        context: &ApplyContext<'_, '_>,
        id: OrganizationId,
    ) -> Result<(), ApplyError> {
        let Some(max) = find(context, id)?.max_members else { return Ok(()) };
        let has_seat = context.view().member_counts(id)?.total < max;
        if has_seat { Ok(()) } else { Err(Rejection::MemberLimitReached.into()) }
    }
}

impl Member {
    /// Updates the index of roles and the counts.
    pub(super) fn count(
        &self,
        context: &mut ApplyContext<'_, '_>,
        before: Option<&Self>,
        after: Option<&Self>,
    ) -> Result<(), StorageError> {
        let id = self.organization;
        // The counts of a deleted organization may already be gone.
        let mut counts = context.get::<MemberCounts>(id)?.unwrap_or_default();
        let holds = |member: Option<&Self>, role| {
            member.is_some_and(|member| member.roles().any(|held| held == role))
        };
        if let Some(before) = before {
            counts.total = counts.total.saturating_sub(1);
            for role in before.roles().filter(|role| !holds(after, *role)) {
                let count = counts.by_role.entry(role).or_default();
                *count = count.saturating_sub(1);
                context.delete::<RoleHolder>((id, (role, self.user)));
            }
        }
        if let Some(after) = after {
            counts.total += 1;
            for role in after.roles().filter(|role| !holds(before, *role)) {
                *counts.by_role.entry(role).or_default() += 1;
                context.put::<RoleHolder>((id, (role, self.user)), &RoleHolder(self.user))?;
            }
        }
        counts.by_role.retain(|_, count| *count > 0);
        context.put::<MemberCounts>(id, &counts)
    }
}
