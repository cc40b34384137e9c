//! The state of a limit, as replies and rejections report it.

use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

/// Kind of a counted action. Append-only: its number is part of a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Bucket {
    /// Requests for a new password.
    PasswordReset,
    /// Requests for a mail that verifies the address.
    EmailVerification,
    /// Requests for a magic link.
    MagicLink,
    /// Registrations. Limits only the mails that they cause.
    Registration,
    /// Requests for a verification mail without a session. Strangers who send them do not reduce
    /// the owner's quota.
    VerificationByAnybody,
    /// Invitations that one address receives from one organization, or from one user.
    Invitation,
    /// Invitations that one organization or one user sends.
    SentInvitations,
    /// Mails and text messages that one user causes.
    UserMessages,
    /// The budget of a user.
    AccountChanges,
    /// The budget of an organization.
    OrganizationChanges,
    /// Notices to the owners of an organization.
    Notice,
    /// The budgets of a network: that of its anonymous clients, and that of its users.
    NetworkChanges,
}

impl Bucket {
    /// The name in the headers of a response.
    pub const fn name(self) -> &'static str {
        match self {
            Self::PasswordReset => "password_reset",
            // Each of them is counted separately.
            Self::EmailVerification
            | Self::VerificationByAnybody
            | Self::Registration
            | Self::UserMessages
            | Self::Invitation => "email_verification",
            Self::MagicLink => "magic_link",
            Self::AccountChanges | Self::NetworkChanges => "account_changes",
            Self::OrganizationChanges => "organization_changes",
            Self::Notice => "notice",
            Self::SentInvitations => "invitations",
        }
    }
}

impl From<Bucket> for &'static str {
    fn from(bucket: Bucket) -> Self {
        bucket.name()
    }
}

/// Remaining quota of an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Level<B = Bucket> {
    /// The kind of counted action.
    pub bucket: B,
    /// Size of the burst.
    pub limit: u32,
    /// The remaining number of actions.
    pub remaining: u32,
    /// Time at which the full burst is available again.
    pub full_at: Timestamp,
}
