//! The state of a verification mail. A page says "sent" only if the mail server has accepted it.

use http::StatusCode;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::response::output::Response;
use janua_identity::email_verification::EmailVerification;
use janua_identity::failures::Failures;
use janua_state::features::last_mail::{LastMail, MailState};
use janua_state::identity::users::Profile;

use crate::form::refusal::Refusal;
use crate::form_errors::FormErrors;
use crate::page::Page;
use crate::texts::fill;

impl Page {
    /// Waits briefly for the mail that was just written, and redirects to a page. If the mail has left, that page receives
    /// the parameters `sent`. Otherwise it receives `unsent`, and shows the reason.
    pub(crate) async fn after_verification_mail(
        &self,
        call: &Call,
        email: Option<&str>,
        path: &str,
        sent: &str,
        unsent: &str,
    ) -> Result<Response, Error> {
        let Some(email) = email else { return self.go_to_with(path, sent) };
        let mail = EmailVerification::of(&self.owner).await_mail(email).await?;
        let Some(text) = mail.and_then(|mail| self.obstacle(mail, email)) else {
            return self.go_to_with(path, sent);
        };
        let warning = FormErrors { is_pending: true, ..FormErrors::general(text) };
        Refusal::new(StatusCode::OK, warning).redirect(
            &call.app,
            &call.headers,
            &self.frame.flow.with(path, unsent),
        )
    }

    /// Returns the note about the new or unverified address of a user, to which a link should have gone.
    pub(crate) async fn verification_note(
        &self,
        profile: &Profile,
    ) -> Result<Option<String>, Error> {
        let pending = profile.pending_email(self.owner.node().clock.now());
        let email = pending.or(profile.email().filter(|_| !profile.email_verified));
        let Some(email) = email.filter(|_| !self.frame.offers.lacks_delivery) else {
            return Ok(None);
        };
        let sent = || fill(&self.frame.t.email_pending, "email", email);
        // Another account may have the new address. Its missing mail would then reveal that.
        if pending.is_some() && self.frame.hides_accounts {
            return Ok(Some(sent()));
        }
        let mail = Failures::of(&self.owner).last_mail(email).await?;
        Ok(mail.map(|mail| match mail.state {
            // The page that follows a registration opens before the first attempt.
            MailState::Queued => fill(&self.frame.t.email_on_its_way, "email", email),
            _ => self.obstacle(mail, email).unwrap_or_else(sent),
        }))
    }

    /// Returns the reason for which a mail has not left. On a developer's machine, the outbox counts as the mail server.
    fn obstacle(&self, mail: LastMail, email: &str) -> Option<String> {
        let t = &self.frame.t;
        let text = match mail.state {
            MailState::Sent | MailState::Stored => return None,
            MailState::Queued | MailState::Retrying => &t.invitation_waiting,
            MailState::Failed => &t.email_refused,
        };
        let code = mail.status_code.map(|code| format!(" (SMTP {code})")).unwrap_or_default();
        Some(fill(text, "email", email) + &code)
    }
}
