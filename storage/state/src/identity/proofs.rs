//! The end of tokens that grant access because of an earlier proof.

use janua_base::error::StorageError;
use janua_base::ids::UserId;

use crate::frame::capability::Capability;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::one_time_token::Grant;
use crate::frame::subject_index::{Subject, remove_tokens};
use crate::identity::callbacks::Callbacks;
use crate::identity::sessions::{Login, Session};
use crate::identity::users::{Profile, User};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    callbacks: Callbacks {
        reset_account: Some(|context, user, _| revoke_tokens(context, user)),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

/// Revokes the tokens that grant access because of an earlier proof.
///
/// Invariant: unfinished logins, codes and links end with a new password, a suspension, the end of all
/// sessions, a change of the login methods, or a reset. Otherwise a thief who has passed the first factor
/// could finish that login after the owner has changed the password.
pub(crate) fn revoke_tokens(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
) -> Result<(), ApplyError> {
    let Profile { id, email, .. } = &user.profile;
    for subject in [Subject::User(*id)].into_iter().chain(email.as_deref().map(Subject::Address)) {
        remove_tokens(context, subject, |context, token| {
            Ok(token.used.is_none() && token.grant.is_live(context)?)
        })?;
    }
    Ok(())
}

/// Ends the unfinished logins that have passed a second factor. The thief of a replaced factor could otherwise wait at
/// a later step, and then receive a session and a remembered device.
pub(crate) fn revoke_second_factors(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
) -> Result<(), ApplyError> {
    remove_tokens(context, Subject::User(user), |_, token| {
        let login = token.payload::<Login>()?;
        Ok(token.used.is_none() && login.is_some_and(|login| login.second_factor.is_some()))
    })
}

impl Grant {
    /// True while the token grants access.
    fn is_live(&self, context: &ApplyContext<'_, '_>) -> Result<bool, StorageError> {
        match self {
            Self::Nothing => Ok(false),
            Self::Login => Ok(true),
            // The response to a code whose session has ended names the reason.
            Self::Session { user, session } => context.contains::<Session>((*user, *session)),
        }
    }
}
