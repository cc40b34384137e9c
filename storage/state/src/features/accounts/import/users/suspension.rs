//! The protections that a user has at the source, and the suspension of an account that lacks one.
//!
//! Invariant: an import suspends by its line alone, and never reactivates. A file that is older than a ban, or that does
//! not show bans, would otherwise lift it.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use super::{ImportLoss, ImportOptions, ImportedUser, load};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::organizations::Organization;
use crate::identity::users::{RequiredAction, Status, SuspendedBy, User, suspend};

/// The things that keep a stranger, or the user, out of an account at the source.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Protections {
    /// True for a ban, a deletion, or another rule that Janua cannot apply.
    pub is_blocked: bool,
    pub has_second_factor: bool,
    /// True if the source admits the user only by single sign-on.
    pub is_sso_only: bool,
}

impl ImportedUser {
    /// Sets the required actions, and suspends the account if it lacks a protection. Returns the saved user.
    pub(super) fn protect(
        &self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
        id: UserId,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<User, ApplyError> {
        let Protections { is_blocked, has_second_factor, is_sso_only } = self.protections;
        let mut user = load(context, id)?;
        if let Some(actions) = &self.required_actions {
            let is_open = |action: &RequiredAction| match action {
                RequiredAction::EnrollMfa => !user.profile.mfa_enabled,
                RequiredAction::SetPassword => user.ldap.is_none(),
            };
            user.required_actions = actions.iter().copied().filter(is_open).collect();
        }
        let loses_factor = has_second_factor && !needs_second_factor(&context.view(), &user)?;
        user.required_actions.extend(loses_factor.then_some(RequiredAction::EnrollMfa));
        let loses_sso = is_sso_only && !needs_sso(&context.view(), &user)?;
        losses.extend(loses_sso.then_some(ImportLoss::SingleSignOn));

        let has_cause = is_blocked || loses_sso || (loses_factor && !options.allows_lost_factors);
        // A directory can end its own suspension, so that one does not suffice.
        if has_cause && !user.suspended_by.contains(&SuspendedBy::Server) {
            suspend(context, &mut user, SuspendedBy::Server)?;
        } else if !has_cause && user.status == Status::Suspended {
            losses.push(ImportLoss::Release);
        }
        user.save(context)?;
        Ok(user)
    }
}

/// True if a login with the password needs a factor that the account has. A passkey counts only under a rule.
fn needs_second_factor(view: &View<'_>, user: &User) -> Result<bool, StorageError> {
    Ok(user.profile.mfa_enabled
        || (user.has_factor(view)? && view.login_policy()?.requires_mfa(view, user)?))
}

/// True if the email address is in a verified domain of an organization that requires single sign-on.
fn needs_sso(view: &View<'_>, user: &User) -> Result<bool, StorageError> {
    let Some(id) = view.organization_by_address(user.profile.email())? else { return Ok(false) };
    Ok(view.get::<Organization>(id)?.is_some_and(|it| it.settings.sso_required))
}
