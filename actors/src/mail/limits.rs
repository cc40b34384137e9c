//! Limits for the mails that one address receives.

use std::time::Duration;

use janua_storage::capability::limits::{Bucket, Limit};
use janua_storage::capability::organizations::InvitationLimits;

/// Limits for the mails that one address receives, by kind.
#[derive(Debug, Clone)]
pub struct MailLimits {
    /// Mails that reset a password.
    pub password_reset: Limit,
    /// Mails that verify the address, sent on request.
    pub email_verification: Limit,
    /// Mails with a magic link.
    pub magic_link: Limit,
    /// Mails that follow a registration.
    pub registration: Limit,
    /// Invitations to organizations.
    pub invitation: InvitationLimits,
}

impl Default for MailLimits {
    fn default() -> Self {
        let an_hour = |bucket, count| Limit { bucket, count, window: Duration::from_secs(3600) };
        Self {
            password_reset: an_hour(Bucket::PasswordReset, 3),
            email_verification: an_hour(Bucket::EmailVerification, 5),
            magic_link: an_hour(Bucket::MagicLink, 5),
            registration: an_hour(Bucket::Registration, 5),
            invitation: InvitationLimits::default(),
        }
    }
}
