//! Suspension of users by their directory.

use super::{ScimUser, Scope};
use crate::capability::organizations::{self, Member};
use crate::capability::users::{Action, EndSessions, Manage, Status, User};
use crate::command::{ApplyError, Command, Rejection};
use crate::ids::UserId;
use crate::state_machine::ApplyContext;

/// Suspends the user, and ends all sessions. An account is suspended if the directory controls it, or if the user has joined
/// this organization and no other one. Otherwise the user loses access to this one.
pub(super) fn suspend(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    record: &mut ScimUser,
    has_authority: bool,
) -> Result<(), ApplyError> {
    let user = record.user;
    set_suspended(context, scope, user, true)?;
    let account = context.get::<User>(user)?.ok_or(Rejection::NotFound)?;
    if account.status == Status::Suspended {
        return Ok(());
    }
    // The owner of an address may not know the organization that has created the account.
    let is_only_here = context.view().organization_ids(user)?.len() <= 1;
    if has_authority || (is_only_here && !record.has_created_account) {
        Manage { user, action: Action::Suspend }.apply(context)?;
        record.has_suspended_account = true;
        return Ok(context.put::<ScimUser>((scope, user), record)?);
    }
    EndSessions { user }.apply(context).map(drop)
}

/// Ends a suspension by the directory. That of an administrator remains.
pub(super) fn reactivate(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    record: &mut ScimUser,
) -> Result<(), ApplyError> {
    set_suspended(context, scope, record.user, false)?;
    record.has_suspended_account |= scope == Scope::Tenant;
    if release(context, record)? {
        context.put::<ScimUser>((scope, record.user), record)?;
    }
    Ok(())
}

/// Reactivates an account that the directory has suspended. Returns true if the record has changed.
pub(super) fn release(
    context: &mut ApplyContext<'_, '_>,
    record: &mut ScimUser,
) -> Result<bool, ApplyError> {
    if !std::mem::take(&mut record.has_suspended_account) {
        return Ok(false);
    }
    let account = context.get::<User>(record.user)?;
    if account.is_some_and(|account| account.status == Status::Suspended) {
        Manage { user: record.user, action: Action::Reactivate }.apply(context)?;
    }
    Ok(true)
}

fn set_suspended(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    is_suspended: bool,
) -> Result<(), ApplyError> {
    let Scope::Organization(organization) = scope else { return Ok(()) };
    let member = organizations::member(context, organization, user)?;
    if member.is_suspended != is_suspended {
        Member { is_suspended, ..member.clone() }.save(context, Some(&member))?;
    }
    Ok(())
}
