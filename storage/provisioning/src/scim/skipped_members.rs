//! Users whom the tenant's directory could not add to a group, because they have too many.
//!
//! Invariant: such a user fails no request. It may also remove a leaver, who would otherwise keep the group. The list of
//! failures names the user instead.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::view::View;
use janua_state::identity::failures::{Dependency, DependencyFailure};
use janua_state::identity::groups::{Group, GroupId, MAX_GROUPS_OF_USER, Scope, UserGroup};
use janua_state::identity::users::User;

/// The beginning of the id of each such failure, which is `USER/GROUP`.
const PREFIX: &str = "usr_";

/// Maximum number of records that a list reads.
const MAX_LISTED: usize = 1000;

/// Records that a user has not joined a group.
pub(super) fn record(
    context: &mut ApplyContext<'_, '_>,
    group: GroupId,
    user: UserId,
) -> Result<(), StorageError> {
    if context.version()? < 4 {
        return Ok(());
    }
    let id = format!("{user}/{group}");
    // The record outlasts the account, so it contains no name.
    let failure = DependencyFailure {
        at: Some(context.now),
        ..DependencyFailure::new(Dependency::Directory, &id, "")
    };
    context.put::<DependencyFailure>((Dependency::Directory, &id), &failure)
}

/// Lists the users who are still missing from their groups.
pub(super) fn list(view: &View<'_>) -> Result<Vec<DependencyFailure>, StorageError> {
    let after = Some((Dependency::Directory, PREFIX));
    let mut failures = Vec::new();
    for failure in view.list_after::<DependencyFailure>(Dependency::Directory, after, MAX_LISTED)? {
        if let Some((user, group)) = failure.id.split_once('/')
            && let (Ok(user), Ok(id)) = (user.parse::<UserId>(), group.parse::<GroupId>())
            && !view.contains::<UserGroup>((Scope::Tenant, (user, id)))?
            && let Some(user) = view.get::<User>(user)?
            && let Some(group) = view.get::<Group>((Scope::Tenant, id))?
        {
            let cause = format!(
                "{} was not added to the group {}, because a user has at most {MAX_GROUPS_OF_USER} groups. \
                 Remove the user from another one, and send the member again",
                user.profile.login_name(),
                group.name
            );
            failures.push(DependencyFailure { cause, ..failure });
        }
    }
    Ok(failures)
}
