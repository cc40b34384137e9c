//! Limits for the mails that one address receives, and that one user causes.

use std::time::Duration;

use janua_base::rate::Rate;
use janua_state::frame::level::Bucket;
use janua_state::frame::limits::ActionLimit;
use janua_state::identity::organizations::InvitationLimits;

/// Limits for mails, by kind.
#[derive(Debug, Clone)]
pub struct MailLimits {
    /// Mails that reset a password.
    pub password_reset: ActionLimit,
    /// Mails that verify the address, sent on request.
    pub email_verification: ActionLimit,
    /// Mails with a magic link.
    pub magic_link: ActionLimit,
    /// Mails that follow a registration.
    pub registration: ActionLimit,
    /// Mails and text messages that one user causes, apart from invitations.
    pub per_user: Rate,
    /// Invitations to organizations.
    pub invitation: InvitationLimits,
}

impl Default for MailLimits {
    fn default() -> Self {
        let an_hour = |bucket, count| ActionLimit {
            bucket,
            rate: Rate::new(count, Duration::from_secs(3600)),
        };
        Self {
            password_reset: an_hour(Bucket::PasswordReset, 3),
            email_verification: an_hour(Bucket::EmailVerification, 5),
            magic_link: an_hour(Bucket::MagicLink, 5),
            registration: an_hour(Bucket::Registration, 5),
            per_user: Rate::new(20, Duration::from_secs(3600)),
            invitation: InvitationLimits::default(),
        }
    }
}
