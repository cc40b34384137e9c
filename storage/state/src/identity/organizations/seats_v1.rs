//! Seats in organizations of data version 1, which had no index of deactivated members.
//!
//! Decision: a change of the organization starts the indexing. An upgrade would miss a tenant that is restored later.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::seats::ReleasedSeat;
use super::{Member, MemberCounts, Organization};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::job::Job;
use crate::frame::view::View;

/// Maximum number of members that a request or a step reads.
const MAX_READ: usize = 1000;

/// Counts the deactivated members without an entry. Those behind [`MAX_READ`] keep their seats until the indexing.
pub(super) fn count_unindexed(view: &View<'_>, id: OrganizationId) -> Result<u32, StorageError> {
    let mut count = 0;
    for member in view.list_after::<Member>(id, None, MAX_READ)? {
        if member.is_deactivated(view)? && !view.contains::<ReleasedSeat>((id, member.user))? {
            count += 1;
        }
    }
    Ok(count)
}

/// Starts the indexing of an organization that needs it.
pub(super) fn queue_indexing(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
) -> Result<(), StorageError> {
    if context.version()? >= 2
        && !context.view().member_counts(organization)?.has_seat_index
        && context.view().job::<SeatIndexing>(organization)?.is_none()
    {
        context.queue_job(&SeatIndexing { organization, after: None })?;
    }
    Ok(())
}

/// The job that adds the missing entries of an organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeatIndexing {
    organization: OrganizationId,
    /// The last member that the job has read.
    after: Option<UserId>,
}

impl Job for SeatIndexing {
    const KIND: u8 = 31;
    type Key = OrganizationId;

    fn key(&self) -> Self::Key {
        self.organization
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let id = self.organization;
        if !context.contains::<Organization>(id)? {
            return Ok(true);
        }
        let after = self.after.map(|user| (id, user));
        let members = context.view().list_after::<Member>(id, after, MAX_READ)?;
        for member in &members {
            if !context.has_room() {
                return Ok(false);
            }
            if member.is_deactivated(&context.view())? {
                member.index_seat(context, true)?;
            }
            self.after = Some(member.user);
        }
        let is_done = members.len() < MAX_READ;
        let counts = MemberCounts { has_seat_index: is_done, ..context.view().member_counts(id)? };
        context.put::<MemberCounts>(id, &counts)?;
        Ok(is_done)
    }
}
