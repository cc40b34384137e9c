//! Lists of codes that several endpoints share.

use super::Code;

/// Codes of the steps of a login. Each one applies all rules again.
pub const LOGIN_STEP: &[Code] = &[
    Code::TokenUsed,
    Code::MfaRequired,
    Code::LoginMethodDisabled,
    Code::AccountSuspended,
    Code::EmailNotVerified,
    Code::SsoRequired,
    Code::DeniedByHook,
    Code::HookFailed,
];

/// Codes of endpoints that may create an account and log in to it.
pub const SIGN_UP: &[Code] = &[
    Code::ManagedByDirectory,
    Code::LoginMethodDisabled,
    Code::RegistrationDomainNotAllowed,
    Code::ApprovalRequired,
    Code::DeniedByHook,
    Code::HookFailed,
];

/// Codes of endpoints at which anybody requests the mail of a login method.
pub const LOGIN_MAIL: &[Code] =
    &[Code::LoginMethodDisabled, Code::ChallengeRequired, Code::MailNotConfigured];

/// Codes of endpoints that set a password.
pub const NEW_PASSWORD: &[Code] = &[Code::WeakPassword, Code::PasswordBreached];

/// Codes of endpoints that require the password, or a recent login without one.
pub const REAUTHENTICATION: &[Code] = &[
    Code::InvalidCredentials,
    Code::AccountLocked,
    Code::PasswordExpired,
    Code::ReauthenticationRequired,
];

/// Codes of endpoints at which a member acts in an organization.
pub const IN_ORGANIZATION: &[Code] = &[
    Code::ImpersonationNotAllowed,
    Code::OrganizationNotFound,
    Code::IpNotAllowed,
    Code::SsoRequired,
    Code::MfaRequired,
    Code::ReauthenticationRequired,
];

/// Codes of endpoints that issue tokens, and therefore apply the rules of an organization to a restricted session.
pub const RESTRICTED_SESSION: &[Code] = &[
    Code::MfaRequired,
    Code::InsufficientPermissions,
    Code::AccountSuspended,
    Code::IpNotAllowed,
    Code::ReauthenticationRequired,
];
