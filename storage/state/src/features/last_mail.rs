//! The fate of the last mail to an address.

use janua_base::error::StorageError;
use janua_base::ids::MessageId;
use janua_base::timestamp::Timestamp;

use crate::features::audit::EventFilter;
use crate::frame::event::{Detail, Event};
use crate::frame::outbox::{Channel, MAIL_FAILED, Message};
use crate::frame::subject_index::{self, Subject};
use crate::frame::view::View;

/// The last mail to an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LastMail {
    pub state: MailState,
    /// Time at which it was written.
    pub created: Timestamp,
    /// Status code with which the mail server has refused it, if there is one.
    pub status_code: Option<u16>,
}

/// The state of a mail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailState {
    /// The mail server has accepted it.
    Sent,
    /// It waits for its first attempt.
    Queued,
    /// An attempt has failed, and another one follows.
    Retrying,
    /// It was given up.
    Failed,
    /// There is no mail server.
    Stored,
}

impl View<'_> {
    /// The last mail to a normalized address. A sent mail is known only until its link expires.
    pub fn last_mail(&self, email: &str) -> Result<Option<LastMail>, StorageError> {
        let keys = subject_index::message_keys(self, Subject::Address(email))?;
        let ids = keys.iter().filter_map(|key| key.last_chunk().copied());
        let newest = ids.map(MessageId::from_bytes).max();
        if let Some((id, event)) = self.failed_mail(email, newest)? {
            let status_code = event.details.iter().find_map(|(name, detail)| match detail {
                Detail::Number(code) if name == "statusCode" => u16::try_from(*code).ok(),
                _ => None,
            });
            return Ok(Some(LastMail {
                state: MailState::Failed,
                created: id.time(),
                status_code,
            }));
        }
        let Some(id) = newest else { return Ok(None) };
        let (state, status_code) = match self.get::<Message>((Channel::Mail, id))? {
            Some(Message { failed_attempt: Some(attempt), .. }) => {
                (MailState::Retrying, attempt.status_code)
            }
            Some(_) => (MailState::Queued, None),
            None if self.contains::<Message>((Channel::Stored, id))? => (MailState::Stored, None),
            None => (MailState::Sent, None),
        };
        Ok(Some(LastMail { state, created: id.time(), status_code }))
    }

    /// The failure of the newest mail that has one, unless that mail is older than `newest`. An older mail may fail after a newer one.
    fn failed_mail(
        &self,
        email: &str,
        newest: Option<MessageId>,
    ) -> Result<Option<(MessageId, Event)>, StorageError> {
        let filter = EventFilter {
            email: Some(email.into()),
            types: vec![MAIL_FAILED.audit_name.into()],
            ..EventFilter::default()
        };
        let mail_of = |event: &Event| event.text("mailId")?.parse::<MessageId>().ok();
        let mut id = None;
        let mut found = None;
        while let Some(event) =
            self.last_event_where(&filter, |one| mail_of(one) > id && mail_of(one) >= newest)?
        {
            id = mail_of(&event);
            found = Some(event);
        }
        Ok(id.zip(found))
    }
}
