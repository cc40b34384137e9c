//! Authors of invitations, setup links and SCIM tokens.

use crate::authorization::Principal;
use crate::capability::single_sign_on::SetupLink;
use crate::command::{ApplyError, Rejection};
use crate::ids::UserId;
use crate::state_machine::ApplyContext;

/// The author of everything that the principal issues: the current user, or the author of the setup link. `None` for a
/// server.
pub(crate) fn current(context: &ApplyContext<'_, '_>) -> Result<Option<UserId>, ApplyError> {
    match context.principal {
        Principal::User { user, .. } => Ok(Some(user)),
        Principal::SetupLink(token) => {
            let link = context.get::<SetupLink>((context.organization()?.id, token))?;
            Ok(link.ok_or(Rejection::InvalidToken)?.author)
        }
        Principal::ApiKey { .. } | Principal::Operator | Principal::System => Ok(None),
        Principal::Anonymous | Principal::Directory { .. } => {
            Err(Rejection::InsufficientPermissions.into())
        }
    }
}
