//! The state of the last mail to a person.

use janua_base::timestamp::Timestamp;
use janua_state::features::last_mail::{self, MailState};
use serde::Serialize;
use utoipa::ToSchema;

/// The last email to an address.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LastMail {
    /// `sent` once the mail server has accepted it, `queued` before the first attempt, `retrying` after a failed one, and
    /// `failed` if it was given up. Without a mail server, it is `stored` for the operator.
    status: MailStatus,
    /// Status code with which the mail server has refused it; otherwise `null`.
    #[schema(example = 550)]
    status_code: Option<u16>,
    /// Time at which the email was written.
    created_at: Timestamp,
}

/// The state of an email.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum MailStatus {
    Sent,
    Queued,
    Retrying,
    Failed,
    Stored,
}

impl From<last_mail::LastMail> for LastMail {
    fn from(mail: last_mail::LastMail) -> Self {
        let status = match mail.state {
            MailState::Sent => MailStatus::Sent,
            MailState::Queued => MailStatus::Queued,
            MailState::Retrying => MailStatus::Retrying,
            MailState::Failed => MailStatus::Failed,
            MailState::Stored => MailStatus::Stored,
        };
        Self { status, status_code: mail.status_code, created_at: mail.created }
    }
}
