//! The rules that refuse a login whose proofs are valid, and the events of refused logins.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;

use super::{LOGIN_FAILED, LoginKind, Method};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::view::View;
use crate::identity::login_policy::{LoginMethod, LoginPolicy};
use crate::identity::organizations::access;
use crate::identity::organizations::access::Authentication;
use crate::identity::users::{Status, User};

/// Returns all rules that refuse a login. Its response names the first one.
pub(crate) fn refusals(
    view: &View<'_>,
    policy: &LoginPolicy,
    user: &User,
    login: Authentication<'_>,
    kind: LoginKind,
    now: Timestamp,
) -> Result<Vec<Rejection>, ApplyError> {
    let method = login.methods.first().copied().and_then(LoginMethod::of);
    let is_exempt = login.connection.is_some() || kind == LoginKind::Invitation;
    let rules = [
        (
            !is_exempt && method.is_some_and(|method| !policy.allows(method)),
            Rejection::LoginMethodDisabled,
        ),
        (user.status == Status::Suspended, Rejection::AccountSuspended),
        (user.status == Status::Pending, Rejection::ApprovalRequired),
        (policy.lacks_proof_of_address(view, user)?, Rejection::EmailNotVerified),
    ];
    let mut found: Vec<_> =
        rules.into_iter().filter_map(|(applies, rule)| applies.then_some(rule)).collect();
    if let Some(identity) = &user.ldap {
        found.extend(identity.refusal(view, login.methods.first())?);
    }
    match access::accept_login(view, login, now) {
        Err(ApplyError::Rejected(rejection)) => found.push(rejection),
        accepted => accepted?,
    }
    Ok(found)
}

/// Creates the event of a login whose password, code or signature is wrong.
pub fn wrong_proof(user: Option<UserId>, method: &str, reason: &str) -> PendingEvent {
    failure(user, method, reason).with("rule", "credentials")
}

fn failure(user: Option<UserId>, method: &str, reason: &str) -> PendingEvent {
    PendingEvent::new(LOGIN_FAILED, user)
        .with("method", method)
        .with("success", false)
        .with("reason", reason)
}

/// Creates the event of a refused login; `None` if no rule has caused the rejection.
pub fn refusal(user: Option<UserId>, method: &str, rejection: &Rejection) -> Option<PendingEvent> {
    let (reason, rule) = match rejection {
        Rejection::LoginMethodDisabled => ("login_method_disabled", "login.methods"),
        Rejection::ManagedByDirectory => ("managed_by_directory", "ldap"),
        Rejection::PasswordExpired => ("password_expired", "ldap"),
        Rejection::AccountLocked { .. } => ("account_locked", "lockout"),
        Rejection::AccountSuspended => ("account_suspended", "status"),
        Rejection::ApprovalRequired => ("approval_required", "registration"),
        Rejection::InsufficientPermissions => ("insufficient_permissions", "registration"),
        Rejection::RegistrationDomainNotAllowed => {
            ("email_domain_not_allowed", "registrationDomains")
        }
        Rejection::EmailNotVerified => ("email_not_verified", "requireVerifiedEmail"),
        Rejection::AccountLinkRequired | Rejection::LinkPaused => {
            ("account_link_required", "credentials")
        }
        Rejection::InvalidCode => ("invalid_code", "credentials"),
        Rejection::MfaRequired => ("mfa_required", "login.mfa"),
        Rejection::SsoRequired => ("sso_required", "ssoRequired"),
        Rejection::IpNotAllowed => ("ip_not_allowed", "allowedIpRanges"),
        Rejection::DeniedByHook(_) => ("denied_by_hook", "hooks"),
        Rejection::HookFailed => ("hook_failed", "hooks"),
        _ => return None,
    };
    Some(failure(user, method, reason).with("rule", rule))
}

/// Creates the event of a refused single sign-on; `None` if the login continues, or has ended earlier.
fn connection_refusal(
    user: Option<UserId>,
    method: &str,
    rejection: &Rejection,
) -> Option<PendingEvent> {
    let (reason, rule) = match rejection {
        Rejection::DecisionRequired(_) | Rejection::InvalidToken | Rejection::NotFound => {
            return None;
        }
        Rejection::MemberLimitReached => ("member_limit_reached", "maxMembers"),
        Rejection::MembershipRequired => ("insufficient_permissions", "jitProvisioning"),
        Rejection::AddressRemoved => ("insufficient_permissions", "removal"),
        Rejection::AddressNotManaged | Rejection::DomainNotAllowed => {
            ("email_domain_not_allowed", "connection")
        }
        Rejection::EmailRequired => ("email_required", "connection"),
        Rejection::IdentityAlreadyLinked => ("identity_already_linked", "connection"),
        Rejection::QuotaExceeded => ("quota_exceeded", "connection"),
        _ => ("access_denied", "connection"),
    };
    refusal(user, method, rejection)
        .or_else(|| Some(failure(user, method, reason).with("rule", rule)))
}

impl ApplyContext<'_, '_> {
    /// Marks the command as a login. If a rule rejects it from now on, an event remains.
    pub(crate) fn attempt_login(&mut self, method: Method, user: Option<UserId>) {
        self.login_attempt = Some((method.name(), user));
    }

    /// Writes the event of a refused login, if the command is a login, and the last failure of its connection.
    pub(crate) fn record_refused_login(
        &mut self,
        rejection: &Rejection,
    ) -> Result<(), StorageError> {
        let Some((method, user)) = self.login_attempt else { return Ok(()) };
        // The rejection may have discarded a new account.
        let exists = user.map_or(Ok(false), |user| self.contains::<User>(user))?;
        let user = user.filter(|_| exists);
        let Some((id, email)) = self.login_connection.clone() else {
            if let Some(event) = refusal(user, method, rejection) {
                self.record(event);
            }
            return Ok(());
        };
        let Some(mut event) = connection_refusal(user, method, rejection) else { return Ok(()) };
        if let (None, Some(email)) = (user, &email) {
            event = event.with_login_name(email);
        }
        self.record(event.with("provider", id.to_string().as_str()));
        if let Some(connection) = self.view().connection(id)?.filter(|_| self.has_space()) {
            let failure =
                connection.describe_refusal(&self.view(), email.as_deref(), rejection, self.now)?;
            connection.record_failure(self, failure)?;
        }
        Ok(())
    }
}
