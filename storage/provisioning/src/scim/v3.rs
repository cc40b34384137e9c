//! The rule of data version 3 for the members of a group: one who has too many groups fails the whole request.

use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::view::View;
use janua_state::identity::groups::{GroupId, GroupMember, Scope};

/// Rejects new members if one of them is at the limit of groups.
pub(super) fn require_room(
    view: &View<'_>,
    scope: Scope,
    group: GroupId,
    added: &[GroupMember],
) -> Result<(), ApplyError> {
    for member in added {
        if !view.can_join_group(scope, group, member.user)? {
            return Err(Rejection::TooManyGroups.into());
        }
    }
    Ok(())
}
