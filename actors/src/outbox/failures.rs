//! Records of failed deliveries: of the receiver, and of the single mail.

use janua_services::smtp::SmtpError;
use janua_state::frame::outbox::{Channel, FailedAttempt, Message};
use janua_state::identity::failures::{Dependency, RecordFailedMail};

use crate::tenant::{CachedTenant, TenantRef};

/// Records whether the tenant's receiver works. The state of the cluster's mail server is in `MailHealth`.
pub(crate) async fn report_receiver(
    tenant: &TenantRef,
    cached: &CachedTenant,
    channel: Channel,
    error: Option<&SmtpError>,
) {
    let dependency = if channel == Channel::Sms { Dependency::Sms } else { Dependency::Mail };
    let is_own = channel == Channel::Sms || cached.settings.mail.has_own_delivery();
    let cause = match error {
        None => None,
        Some(SmtpError::OwnSender(cause)) => Some(cause),
        Some(SmtpError::Temporary(cause) | SmtpError::SenderRejected(cause)) if is_own => {
            Some(cause)
        }
        Some(_) => return,
    };
    tenant.report_result(dependency, "", cause.map(String::as_str)).await;
}

/// Creates the record of a failed attempt to send a mail; `None` if the mail has that record.
pub(super) fn failed_mail(
    tenant: &TenantRef,
    cached: &CachedTenant,
    mail: &Message,
    error: &SmtpError,
) -> Option<RecordFailedMail> {
    if mail.channel != Channel::Mail {
        return None;
    }
    let content = tenant.mail_content(cached, mail).ok()?;
    let status_code = error.status_code();
    let attempt = FailedAttempt { kind: content.kind.name(), email: content.to, status_code };
    let is_permanent = matches!(error, SmtpError::Permanent(_));
    let is_new = is_permanent || mail.failed_attempt.as_ref() != Some(&attempt);
    is_new.then_some(RecordFailedMail { id: mail.id, attempt, is_permanent })
}
