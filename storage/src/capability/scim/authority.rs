//! Authority of a directory over accounts.
//!
//! Invariant: an organization cannot take over an account. It changes name, address and password of an account only if it
//! has verified the domain of the address, or has created an account whose owner has not signed in yet. An account that
//! belongs to another organization too would give access to that one.
//!
//! Invariant: nobody gains the permissions of a member through a new address or password. Who changes them could also
//! assign the roles of the member.

use super::{DirectoryUser, Scope};
use crate::capability::organizations::Member;
use crate::capability::roles::{self, RoleId, SystemRole};
use crate::capability::users::User;
use crate::command::ApplyError;
use crate::error::StorageError;
use crate::state_machine::ApplyContext;
use crate::view::View;

/// True if the directory may change name, address and password of the account.
pub(super) fn controls(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    user: &DirectoryUser,
) -> Result<bool, StorageError> {
    let User { profile, owner_proven, .. } = &user.account;
    let has_created = user.record.as_ref().is_some_and(|record| record.has_created_account);
    let is_only_here = context.view().organization_ids(profile.id)?.len() <= 1;
    Ok(scope == Scope::Tenant
        || (has_created && is_only_here && !owner_proven)
        || owns_domain(&context.view(), scope, &profile.email)?)
}

/// True if a member has roles or permissions that the party that acts could not assign. The usual roles do not count.
pub(super) fn outranks(
    context: &ApplyContext<'_, '_>,
    member: Option<&Member>,
) -> Result<bool, ApplyError> {
    let Some(member) = member else { return Ok(false) };
    let usual = [SystemRole::Member, SystemRole::Viewer].map(RoleId::System);
    let special = member.roles().filter(|role| !usual.contains(role));
    Ok(!roles::can_grant(context, member.organization, special, &member.permissions)?)
}

/// True if the organization has verified the domain of an address.
pub(super) fn owns_domain(
    view: &View<'_>,
    scope: Scope,
    email: &str,
) -> Result<bool, StorageError> {
    let owner = view.organization_by_address(email)?;
    Ok(owner.is_some_and(|owner| Some(owner.id) == scope.organization()))
}
