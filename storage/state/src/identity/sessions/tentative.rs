//! The changes that a login brings from a provider or directory: its link, groups, membership and profile.
//!
//! Invariant: they take effect in an existing account only if the session starts. Otherwise an attacker who
//! lacks the second factor could still add a link, or drop the group that requires MFA. Each step of the
//! login writes them, evaluates all rules on the result, and rolls them back unless the session starts.

use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use super::Login;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::{ApplyContext, Savepoint};
use crate::identity::login_policy::LoginPolicy;
use crate::identity::users::{RequiredAction, User};

/// The account at a provider with which an unfinished login has begun.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingAccount {
    pub(crate) account: Account,
    /// True if only its email address has led to the user.
    pub(crate) is_new_link: bool,
    /// Time of the first factor.
    pub(crate) received: Timestamp,
}

/// The need of one login for a second factor, in addition to the rules for the stored account. Append-only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum FactorDemand {
    #[default]
    None,
    /// The login follows `login.mfa: required`.
    Rule,
    /// The login links a provider with `trustMfa`, so the MFA of that provider does not count yet.
    OwnFactor,
}

/// The state before the changes of a login, if it has any.
pub(super) struct TentativeChanges(Option<(Savepoint, User)>);

impl TentativeChanges {
    /// Writes the changes of a login to a saved user, and sets its [`FactorDemand`].
    pub(super) fn apply(
        context: &mut ApplyContext<'_, '_>,
        policy: &LoginPolicy,
        user: &mut User,
        login: &mut Login,
    ) -> Result<Self, ApplyError> {
        let must_enroll = user.required_actions.contains(&RequiredAction::EnrollMfa);
        let must_present = must_enroll && user.has_factor(&context.view())?;
        login.demand = if must_present { FactorDemand::Rule } else { FactorDemand::None };
        if login.account.is_none() && user.ldap.is_none() {
            return Ok(Self(None));
        }
        let was_required = policy.requires_mfa(&context.view(), user)?;
        let savepoint = context.savepoint();
        context.apply_login(login, user)?;
        let view = context.view();
        let before = std::mem::replace(user, view.get(login.user)?.ok_or(Rejection::NotFound)?);
        if was_required != policy.requires_mfa(&view, user)? {
            login.demand = FactorDemand::Rule;
        }
        let is_new_link = login.account.as_ref().is_some_and(|pending| pending.is_new_link);
        if is_new_link && login.has_trusted_provider(&view, policy)? && user.has_factor(&view)? {
            login.allows_remembered_device = false;
            login.demand = FactorDemand::OwnFactor;
        }
        Ok(Self(Some((savepoint, before))))
    }

    /// Restores the records and the user.
    pub(super) fn roll_back(&mut self, context: &mut ApplyContext<'_, '_>, user: &mut User) {
        if let Some((savepoint, before)) = self.0.take() {
            context.roll_back(savepoint);
            *user = before;
        }
    }
}
