//! Mails that their receiver has not accepted.

use janua_base::ids::MessageId;
use serde::{Deserialize, Serialize};

use crate::frame::command::{ApplyError, Command};
use crate::frame::context::ApplyContext;
use crate::frame::outbox::{Channel, FailedAttempt, Message};
use crate::frame::record;
use crate::identity::organizations::record_delivery_error;

/// Records a failed attempt to send a mail.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordFailedMail {
    pub id: MessageId,
    pub attempt: FailedAttempt,
    /// True if the mail is given up now. Otherwise that happens at its expiry.
    pub is_permanent: bool,
}

impl Command for RecordFailedMail {
    const NAME: &'static str = "failures.record_failed_mail";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let key = (Channel::Mail, self.id);
        let Some(message) = context.get::<Message>(key)? else { return Ok(()) };
        let message = Message { failed_attempt: Some(self.attempt.clone()), ..message };
        if !self.is_permanent {
            return Ok(context.put::<Message>(key, &message)?);
        }
        if let Some(organization) = message.inviting_organization() {
            record_delivery_error(context, organization, self.id, &self.attempt)?;
        }
        let key = record::key::<Message>(context.tenant, key);
        message.give_up(context, &key)
    }
}
