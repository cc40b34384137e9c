//! End of the memberships of a deleted account, in steps of limited size.

use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use super::member_commands::is_locked_out;
use super::{MEMBER_REMOVED, Member, Organization, event, lifecycle, search, suspensions};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::job::Job;
use crate::identity::users::{Profile, User};

/// A deleted account that still has memberships.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Departure {
    /// The profile, under whose names the search indexes list the user.
    profile: Profile,
}

impl Job for Departure {
    const KIND: u8 = 8;
    type Key = UserId;

    fn key(&self) -> Self::Key {
        self.profile.id
    }

    /// An organization without other members is deleted.
    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let user = self.profile.id;
        for id in context.view().organization_ids(user)? {
            if !context.has_room() {
                return Ok(false);
            }
            let Some(member) = context.get::<Member>((id, user))? else { continue };
            search::remove(context, id, &self.profile)?;
            member.delete(context)?;
            context.record(event(MEMBER_REMOVED, user, id).without_origin());
            let Some(organization) = context.get::<Organization>(id)? else { continue };
            if context.view().member_counts(id)?.total == 0 {
                lifecycle::delete(context, &organization, Some(user))?;
            }
        }
        suspensions::erase(context, user)?;
        Ok(true)
    }
}

/// Ends the first memberships of a user whose account ends, which are nearly always all of them.
pub(super) fn erase_user(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
) -> Result<(), ApplyError> {
    context.run_job(Departure { profile: user.profile.clone() })
}

/// Rejects the deletion of the last owner of an organization with other members. A current user whom its rules lock out
/// may delete the account.
pub(crate) fn require_other_owners(
    context: &ApplyContext<'_, '_>,
    user: UserId,
) -> Result<(), ApplyError> {
    let is_own = context.user_session().is_ok_and(|(current, _)| current == user);
    for (organization, member) in context.view().organizations_of(user)? {
        let has_others = context.view().member_counts(organization.id)?.total > 1;
        if has_others && !(is_own && is_locked_out(context, &organization, &member)?) {
            member.require_other_owner(context)?;
        }
    }
    Ok(())
}
