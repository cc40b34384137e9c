//! Seats: the members that count for `maxMembers`. A member whom the organization's directory has deactivated has none.
//!
//! Invariant: [`MemberCounts`] changes together with each [`ReleasedSeat`]. The used seats are computed from
//! that count alone, so a wrong one would admit too many members, or too few.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Member, MemberCounts, Organization, find};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// Entry of the index of deactivated members. It ends with the membership, which can outlast a deleted account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReleasedSeat;

impl Record for ReleasedSeat {
    const KIND: u16 = 305;
    const BOUND: Bound = Bound::Per("Member");
    type Key<'a> = (OrganizationId, UserId);
}

impl View<'_> {
    /// The number of members with a seat.
    pub fn seats_used(&self, id: OrganizationId) -> Result<u32, StorageError> {
        let counts = self.member_counts(id)?;
        Ok(counts.total.saturating_sub(counts.released_seats))
    }
}

/// Rejects the command if the organization has no free seat.
pub(super) fn require_free(
    context: &ApplyContext<'_, '_>,
    id: OrganizationId,
) -> Result<(), ApplyError> {
    let Some(max) = find(context, id)?.max_members else { return Ok(()) };
    let has_seat = context.view().seats_used(id)? < max;
    if has_seat { Ok(()) } else { Err(Rejection::MemberLimitReached.into()) }
}

/// The tenant setting `organizations.maxMembers`.
pub(super) fn initial_max(context: &ApplyContext<'_, '_>) -> Result<Option<u32>, StorageError> {
    let Some(tenant) = context.view().tenant()? else { return Ok(None) };
    let settings: Value = serde_json::from_str(&tenant.settings).unwrap_or_default();
    Ok(u32::deserialize(&settings["organizations"]["maxMembers"]).ok())
}

impl Member {
    /// Releases the seat at a deactivation, and takes a free one at a reactivation.
    pub(super) fn update_seat(
        &self,
        context: &mut ApplyContext<'_, '_>,
        is_deactivated: bool,
    ) -> Result<(), ApplyError> {
        if !context.contains::<Organization>(self.organization)? {
            return Ok(());
        }
        if !is_deactivated {
            require_free(context, self.organization)?;
        }
        Ok(self.index_seat(context, is_deactivated)?)
    }

    /// Adds the member to the index of deactivated members, or removes them from it.
    pub fn index_seat(
        &self,
        context: &mut ApplyContext<'_, '_>,
        is_released: bool,
    ) -> Result<(), StorageError> {
        let key = (self.organization, self.user);
        if context.contains::<ReleasedSeat>(key)? == is_released {
            return Ok(());
        }
        let mut counts = context.view().member_counts(self.organization)?;
        if is_released {
            context.put::<ReleasedSeat>(key, &ReleasedSeat)?;
            counts.released_seats += 1;
        } else {
            context.delete::<ReleasedSeat>(key);
            counts.released_seats = counts.released_seats.saturating_sub(1);
        }
        context.put::<MemberCounts>(self.organization, &counts)
    }
}
