//! Recovery of an account from an organization that no longer manages it.
//!
//! Decision: the loss of a domain alone restores nothing, because a former employee would return. The reader of the
//! mailbox does, by a password reset, a magic link or a mailed code.

use janua_base::error::StorageError;

use super::mfa;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::organizations::suspensions;
use crate::identity::users::{Status, SuspendedBy, User};

/// True if the account has a suspension that the reader of its mailbox cannot end.
pub fn is_barred(view: &View<'_>, user: &User) -> Result<bool, StorageError> {
    if user.status != Status::Suspended {
        return Ok(false);
    }
    let manager = view.organization_by_address(user.profile.email())?;
    let is_former_manager = |author: &SuspendedBy| match author {
        SuspendedBy::ScimClient(organization) => Some(*organization) != manager,
        _ => false,
    };
    Ok(user.suspended_by.is_empty() || !user.suspended_by.iter().all(is_former_manager))
}

/// Follows a mailed proof for an account that is not barred. The caller saves the user.
pub(super) fn recover(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
) -> Result<(), ApplyError> {
    for author in user.suspended_by.clone() {
        if let SuspendedBy::ScimClient(organization) = author {
            suspensions::limit_to_membership(context, user, organization)?;
        }
    }
    Ok(mfa::doubt_app_of_former_manager(context, user)?)
}
