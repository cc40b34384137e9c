//! The causes for which an import suspends an account.
//!
//! Invariant: the account after the line decides. A release outlasts each cause but a ban, and an import lifts only its
//! own suspension.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::error::StorageError;
use serde::{Deserialize, Serialize};

use super::ImportedUser;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::organizations::Member;
use crate::identity::users::RequiredAction::EnrollMfa;
use crate::identity::users::{Status, SuspendedBy, User, reactivate, suspend};

/// A protection of the source that an imported account may lack. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum SuspensionCause {
    /// The user has a second factor in the source.
    SecondFactor,
    /// A precaution without a name.
    Review,
    /// A precaution that the importer has named.
    Other(String),
    /// The source admits the user only by single sign-on.
    SingleSignOn,
    /// The source no longer has the user, and so shows no other cause.
    Deleted,
}

impl From<String> for SuspensionCause {
    fn from(name: String) -> Self {
        match name.as_str() {
            "second_factor" => Self::SecondFactor,
            "review" => Self::Review,
            "deleted" => Self::Deleted,
            _ => Self::Other(name),
        }
    }
}

/// The effect of a cause on the account. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum CauseState {
    /// It suspends the account.
    Active,
    /// The backend has reactivated the account.
    Released,
    /// The account has the protection.
    Satisfied,
    /// The importer has allowed the loss.
    Allowed,
}

/// The causes that the source has for one account.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Causes {
    is_banned: bool,
    states: BTreeMap<SuspensionCause, CauseState>,
}

impl Causes {
    /// Suspends the account, or lifts the suspension of earlier imports. The caller saves the user.
    pub fn apply(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        line: &ImportedUser,
        user: &mut User,
    ) -> Result<(), ApplyError> {
        if !needs_release(user) {
            self.release();
        }
        if line.suspended.is_some() {
            self.is_banned = line.is_banned();
        }
        let stated = self.stated_by(line, user);
        let factor_before = self.states.get(&SuspensionCause::SecondFactor).copied();
        self.states.retain(|cause, _| stated.contains(cause));
        for cause in stated {
            self.states.entry(cause).or_insert(CauseState::Active);
        }
        self.judge_factor(&context.view(), line, user, factor_before)?;
        if let Some(state) = self.states.get_mut(&SuspensionCause::SingleSignOn)
            && *state != CauseState::Released
        {
            let is_kept = has_closed_manager(&context.view(), user)?;
            *state = if is_kept { CauseState::Satisfied } else { CauseState::Active };
        }

        // The end of a suspension must not approve an account.
        let author =
            if user.status == Status::Pending { SuspendedBy::Server } else { SuspendedBy::Import };
        let has_cause =
            self.is_banned || self.states.values().any(|state| *state == CauseState::Active);
        if has_cause && !needs_release(user) {
            suspend(context, user, author)?;
        } else if !has_cause && user.suspended_by.contains(&SuspendedBy::Import) {
            reactivate(context, user, SuspendedBy::Import)?;
        }
        Ok(())
    }

    fn release(&mut self) {
        self.is_banned = false;
        for state in self.states.values_mut().filter(|state| **state == CauseState::Active) {
            *state = CauseState::Released;
        }
    }

    /// The causes that the source has after this line. Absent fields keep the earlier ones.
    fn stated_by(&self, line: &ImportedUser, user: &User) -> BTreeSet<SuspensionCause> {
        let mut causes = match &line.causes {
            Some(causes) => causes.clone(),
            None if line.suspended == Some(false) && !line.suspends_once => BTreeSet::new(),
            None => self.states.keys().cloned().collect(),
        };
        if causes.contains(&SuspensionCause::Deleted) {
            causes.extend(self.states.keys().cloned());
        }
        // An old file still has a deleted user. Only a line with memberships shows a return.
        if line.memberships.is_none() && self.states.contains_key(&SuspensionCause::Deleted) {
            causes.insert(SuspensionCause::Deleted);
        }
        // The demand for single sign-on follows the email address, and the account may have kept another one.
        let is_sso_only =
            line.is_sso_only.filter(|is_set| *is_set || line.email == user.profile.email);
        if is_sso_only.unwrap_or(self.states.contains_key(&SuspensionCause::SingleSignOn)) {
            causes.insert(SuspensionCause::SingleSignOn);
        } else {
            causes.remove(&SuspensionCause::SingleSignOn);
        }
        if line.suspended == Some(true) && line.suspends_once {
            causes.insert(if requires_enrolment(line) {
                SuspensionCause::SecondFactor
            } else {
                SuspensionCause::Review
            });
        }
        causes.extend(line.needs_app().then_some(SuspensionCause::SecondFactor));
        causes
    }

    /// Compares the second factor of the source with the account. `enroll_mfa` begins and ends with its loss.
    fn judge_factor(
        &mut self,
        view: &View<'_>,
        line: &ImportedUser,
        user: &mut User,
        before: Option<CauseState>,
    ) -> Result<(), StorageError> {
        let Some(state) = self.states.get_mut(&SuspensionCause::SecondFactor) else {
            let is_stated = line.causes.is_some() || line.required_actions.is_some();
            if before == Some(CauseState::Active) && is_stated && !requires_enrolment(line) {
                user.required_actions.remove(&EnrollMfa);
            }
            return Ok(());
        };
        if *state == CauseState::Released {
            return Ok(());
        }
        let is_stated = line.causes.is_some() || line.suspended.is_some() || line.needs_app();
        if has_second_factor(view, user)? {
            *state = CauseState::Satisfied;
        } else if line.allows_lost_factor {
            *state = CauseState::Allowed;
        } else if is_stated {
            *state = CauseState::Active;
        }
        if *state != CauseState::Satisfied && before != Some(*state) {
            user.required_actions.insert(EnrollMfa);
        }
        Ok(())
    }

    /// True if the account lacks the second factor that the source has.
    pub fn has_lost_factor(&self) -> bool {
        self.states
            .get(&SuspensionCause::SecondFactor)
            .is_some_and(|state| *state != CauseState::Satisfied)
    }

    /// True if the account is suspended for the loss of its single sign-on.
    pub fn has_lost_sso(&self) -> bool {
        self.states.get(&SuspensionCause::SingleSignOn) == Some(&CauseState::Active)
    }
}

/// True if the account has a suspension that no directory ends.
pub fn needs_release(user: &User) -> bool {
    [SuspendedBy::Server, SuspendedBy::Import].iter().any(|it| user.suspended_by.contains(it))
}

fn requires_enrolment(line: &ImportedUser) -> bool {
    line.required_actions.as_ref().is_some_and(|actions| actions.contains(&EnrollMfa))
}

/// True if a login with the password needs a factor that the account has. A passkey counts only under a rule.
fn has_second_factor(view: &View<'_>, user: &User) -> Result<bool, StorageError> {
    Ok(user.profile.mfa_enabled
        || (user.has_factor(view)? && view.login_policy()?.requires_mfa(view, user)?))
}

/// True for a managed member of an organization that is closed, or was imported so.
fn has_closed_manager(view: &View<'_>, user: &User) -> Result<bool, StorageError> {
    let Some(id) = view.organization_by_address(user.profile.email())? else { return Ok(false) };
    Ok(view.contains::<Member>((id, user.profile.id))? && view.is_or_arrived_closed(id)?)
}
