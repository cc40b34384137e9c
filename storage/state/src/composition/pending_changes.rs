//! The end of a pending change of the email address, after a first or removed factor.
//!
//! Invariant: whoever has requested the change has not shown the factors that the account has now. The thief of a password
//! could otherwise request it early, and complete it after the owner has set up a factor.
//!
//! Decision: the events of a command show the cause, so that no way of adding or removing a factor can forget the rule.

use janua_base::error::StorageError;
use janua_base::ids::UserId;

use crate::features::{mfa, passkeys};
use crate::frame::context::ApplyContext;
use crate::frame::record;
use crate::identity::users::{Passkey, User};

/// Runs after each command.
pub(super) fn end(context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
    let removed = [mfa::DISABLED, passkeys::REMOVED].map(|cause| context.subjects_of(cause));
    let added = [mfa::ENABLED, passkeys::REGISTERED].map(|cause| context.subjects_of(cause));
    let removed = removed.concat();
    let added = added.concat();
    if (removed.is_empty() && added.is_empty()) || context.version()? < 4 {
        return Ok(());
    }
    for id in removed.iter().chain(&added) {
        if let Some(mut user) = context.get::<User>(*id)?
            && user.profile.pending_email.is_some()
            && (removed.contains(id) || !keeps_earlier_factors(context, &user)?)
        {
            user.profile.pending_email = None;
            user.save(context)?;
        }
    }
    Ok(())
}

/// True if a new factor has joined another one, and has replaced no app.
fn keeps_earlier_factors(
    context: &ApplyContext<'_, '_>,
    user: &User,
) -> Result<bool, StorageError> {
    let id = user.profile.id;
    let passkeys = context.view().first::<Passkey>(id, 2)?.len();
    let replaces_app = context.subjects_of(mfa::ENABLED).contains(&id) && had_app(context, id)?;
    Ok(passkeys + usize::from(user.profile.mfa_enabled) > 1 && !replaces_app)
}

fn had_app(context: &ApplyContext<'_, '_>, id: UserId) -> Result<bool, StorageError> {
    let before = context.transaction.previous(&record::key::<User>(context.tenant, id))?;
    let before = before.map(|value| record::decode::<User>(&value)).transpose()?;
    Ok(before.is_some_and(|user| user.profile.mfa_enabled))
}
