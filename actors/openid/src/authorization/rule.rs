//! The steps that follow from the access rule of a client, from `acr_values`, and from the MFA context of SAML.

use janua_base::error::StorageError;
use janua_openid_state::{AccessReason, Client, Diagnosis, MfaRule};
use janua_state::frame::view::View;
use janua_state::identity::applications::{AccessStep, DenialCause};
use janua_state::identity::sessions::Session;
use janua_state::identity::users::User;

use super::{AuthorizationRequest, Target};

/// Returns the step of a session that does not meet them.
///
/// The caller checks the client's organization and `requireVerifiedEmail` later, with the consent that they may need.
pub(super) fn step(
    view: &View<'_>,
    request: &AuthorizationRequest,
    client: &Client,
    (user, session): (&User, &Session),
    diagnosis: &Diagnosis,
) -> Result<Option<AccessStep>, StorageError> {
    let refusals = diagnosis.refusals.iter().filter(|it| **it != AccessReason::NotMember);
    if let Some(cause) = refusals.copied().find_map(AccessReason::denial_cause) {
        return Ok(Some(AccessStep::Denied(cause)));
    }
    // A group admits the user after the proof.
    if !diagnosis.has_entry() {
        let denied = AccessStep::Denied(DenialCause::Account);
        return Ok(Some(if request.prompt.none { denied } else { AccessStep::VerifyEmail }));
    }
    if session.is_impersonated() {
        return Ok(None);
    }
    let login = &request.login;
    let rule = client.settings.access.mfa;
    let is_requested =
        login.wants_second_factor && (user.profile.mfa_enabled || !login.accepts_single_factor);
    // A trusted provider meets the rule of a client, but does not change `acr`.
    let has_acr = !is_requested || session.methods.iter().any(|method| method.is_second_factor());
    let lacks_context = matches!(&request.target, Target::Saml(saml) if saml.requires_mfa)
        && !MfaRule::Required.is_met(&session.methods);
    if has_acr && !lacks_context && !diagnosis.refusals.contains(&AccessReason::MfaRequired) {
        return Ok(None);
    }
    rule.max(MfaRule::Required).step(view, user).map(Some)
}
