//! Login with a provider in data version 1: the first factor writes the link and the groups.

use super::login::{Match, claim, identify, join, register, require_active};
use super::{CompleteProviderLogin, CompletedLogin, FlowOutcome};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::identity::groups;
use crate::identity::linked_accounts::{Identity, IdentityOwner, PendingTokens};
use crate::identity::sessions::Method;
use crate::identity::users::User;

pub(super) fn apply(
    login: CompleteProviderLogin,
    context: &mut ApplyContext<'_, '_>,
) -> Result<FlowOutcome, ApplyError> {
    let CompleteProviderLogin {
        mut account,
        mut tokens,
        group_mapping,
        new_user,
        may_register,
        needs_verified_email,
        notice,
        next,
    } = login;
    let (connection, found) = identify(context, &mut account, needs_verified_email)?;
    let (mut user, is_new_user) = match found {
        Some(Match { mut user, is_new_link }) => {
            if is_new_link {
                claim(context, &mut user, &account, notice)?;
            }
            (user, false)
        }
        None if may_register => (register(context, &account, new_user)?, true),
        None => return Err(Rejection::InsufficientPermissions.into()),
    };
    require_active(context, &user)?;
    if let Some(connection) = connection {
        user = join(context, &connection, user, &account)?;
    } else {
        // The mailbox is enough for a new link, so its mapping must not end the demand for a passkey.
        let is_protected = !context.contains::<IdentityOwner>(account.digest())?
            && demands_passkey(context, &user)?;
        groups::apply_mapping(context, &user, &account, &group_mapping)?;
        if is_protected && !demands_passkey(context, &user)? {
            return Err(Rejection::AccountLinkRequired.into());
        }
    }
    let (provider, auth_time) = (Some(account.provider.clone()), account.auth_time);
    let identity = Identity::save(context, &user.profile, account, context.now)?;
    // A new account may wait for approval, and some providers send a refresh token only once.
    identity.store_tokens(context, tokens.take_if(|_| is_new_user))?;
    let account = identity.account.digest();
    let provider_tokens = tokens.map(|tokens| Box::new(PendingTokens { account, tokens }));
    let login = CompletedLogin {
        method: Method::Federated,
        is_new_user,
        provider,
        auth_time,
        provider_tokens,
        account: None,
    };
    let outcome = next.run(context, &mut user, login)?;
    user.save(context)?;
    Ok(outcome)
}

/// True if the user's only factors are passkeys, and a rule demands one.
fn demands_passkey(context: &ApplyContext<'_, '_>, user: &User) -> Result<bool, ApplyError> {
    let view = context.view();
    Ok(!user.profile.mfa_enabled
        && user.count_factors(&view)? > 0
        && view.login_policy()?.requires_mfa(&view, user)?)
}
