//! The conditions of a client that a user does not meet.
//!
//! Invariant: the pages of a login, `login-check`, `access/check` and the list of a user's applications all
//! call [`Client::diagnose`]. Otherwise the list could offer an application whose login then rejects the
//! user.

use std::net::IpAddr;

use janua_base::error::StorageError;
use janua_state::frame::view::View;
use janua_state::identity::applications::{AccessStep, ApplicationBlocker, DenialCause};
use janua_state::identity::sessions::Session;
use janua_state::identity::users::{Passkey, Status, User};

use crate::admission::is_active_member;
use crate::{AccessReason, Applicant, Client, MfaRule};

/// The result of all conditions of a client for one user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Diagnosis {
    /// The entry of `allow` that admits the user, or `NotAllowed`.
    entry: AccessReason,
    /// The unmet conditions. Those that the user can meet come last.
    pub refusals: Vec<AccessReason>,
}

impl Client {
    /// Checks all conditions for a user. `login` is a session with the IP address of its browser.
    ///
    /// Without a login, no network is checked, and a factor counts once the user has set it up.
    pub fn diagnose(
        &self,
        view: &View<'_>,
        user: &User,
        login: Option<(&Session, Option<IpAddr>)>,
    ) -> Result<Diagnosis, StorageError> {
        let settings = &self.settings;
        let rule = &self.settings.access;
        let id = user.profile.id;
        let session = login.map(|(session, _)| session);
        let is_impersonated = session.is_some_and(Session::is_impersonated);
        let entry = rule.find_user(view, id, Some(user), is_impersonated)?;
        let awaits_proof = !entry.is_granted() && self.admits_after_proof(view, user)?;
        let is_member =
            settings.organization.map_or(Ok(true), |it| is_active_member(view, it, id))?;
        let is_in_reach = session.map_or(Ok(true), |it| self.accepts_restriction(view, it))?;
        let of_login = match login {
            Some((session, address)) => rule.login_refusal(Applicant::of(session, address)),
            None => (!rule.mfa.is_set_up(view, user)?).then_some(AccessReason::MfaRequired),
        };
        let is_allowed = is_in_reach && (entry.is_granted() || awaits_proof);
        let needs_proof = awaits_proof || (settings.requires_verified_email && !user.is_verified());
        let refusals = [
            (!settings.is_enabled).then_some(AccessReason::ClientDisabled),
            (user.status != Status::Active).then_some(AccessReason::UserInactive),
            (!is_member).then_some(AccessReason::NotMember),
            (!is_allowed).then_some(AccessReason::NotAllowed),
            of_login.filter(|reason| *reason != AccessReason::MfaRequired),
            needs_proof.then_some(AccessReason::EmailNotVerified),
            of_login.filter(|reason| *reason == AccessReason::MfaRequired),
        ];
        Ok(Diagnosis { entry, refusals: refusals.into_iter().flatten().collect() })
    }

    /// True if a group will admit the user once the email address is verified.
    fn admits_after_proof(&self, view: &View<'_>, user: &User) -> Result<bool, StorageError> {
        let Some(allow) = &self.settings.access.allow else { return Ok(false) };
        Ok(!user.has_effective_groups() && view.is_in_group(user.profile.id, &allow.groups)?)
    }
}

impl Diagnosis {
    /// The first unmet condition, or else the entry of `allow` that admits the user.
    pub fn reason(&self) -> AccessReason {
        self.refusals.first().copied().unwrap_or(self.entry)
    }

    /// True if the client admits the account now. A login may still have steps.
    pub fn is_listed(&self) -> bool {
        self.entry.is_granted() && self.refusals.iter().all(|it| it.denial_cause().is_none())
    }

    /// True if an entry of `allow` admits the user now.
    pub fn has_entry(&self) -> bool {
        self.entry.is_granted()
    }

    /// The unmet conditions under the codes of `login-check`, each once.
    pub fn blockers(&self) -> Vec<ApplicationBlocker> {
        let blocker = |reason: &AccessReason| match reason {
            AccessReason::ClientDisabled => ApplicationBlocker::ClientDisabled,
            AccessReason::EmailNotVerified => ApplicationBlocker::EmailNotVerified,
            AccessReason::MfaRequired => ApplicationBlocker::MfaRequired,
            _ => ApplicationBlocker::AccessDenied,
        };
        let mut blockers: Vec<_> = self.refusals.iter().map(blocker).collect();
        blockers.dedup();
        blockers
    }
}

impl AccessReason {
    /// The cause that the page of a denial tells; `None` if the user is admitted, or can meet the condition.
    pub fn denial_cause(self) -> Option<DenialCause> {
        match self {
            Self::NotAllowed | Self::NotMember | Self::UserInactive => Some(DenialCause::Account),
            Self::ClientDisabled => Some(DenialCause::ClientDisabled),
            Self::IpNotAllowed => Some(DenialCause::Network),
            Self::ImpersonationNotAllowed => Some(DenialCause::Impersonation),
            Self::Everyone
            | Self::User
            | Self::Group
            | Self::Organization
            | Self::EmailNotVerified
            | Self::MfaRequired => None,
        }
    }
}

impl MfaRule {
    /// The step of a user whose login lacks the factor.
    pub fn step(self, view: &View<'_>, user: &User) -> Result<AccessStep, StorageError> {
        Ok(match self {
            Self::Required if user.profile.mfa_enabled => AccessStep::UseSecondFactor,
            _ if !view.first::<Passkey>(user.profile.id, 1)?.is_empty() => AccessStep::UsePasskey,
            Self::Passkey => AccessStep::SetUpPasskey,
            _ => AccessStep::SetUpFactor,
        })
    }

    /// True if the user has a factor that meets the rule.
    fn is_set_up(self, view: &View<'_>, user: &User) -> Result<bool, StorageError> {
        Ok(self == Self::Optional
            || matches!(
                self.step(view, user)?,
                AccessStep::UseSecondFactor | AccessStep::UsePasskey
            ))
    }
}
