//! The event of a mail that is given up.

use janua_base::ids::OrganizationId;
use janua_base::payer::Party;
use janua_base::space::SpaceState;
use serde::{Deserialize, Serialize};

use super::Message;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::event_type::details::EMAIL;
use crate::frame::record::Record;

const MAIL_ID: DetailType =
    DetailType::text("mailId", "Id of the mail", "msg_01jhmvcca0000000000000000m");
const KIND: DetailType = DetailType::text("kind", "Kind of the mail", "invitation");
const STATUS_CODE: DetailType =
    DetailType::number("statusCode", "Status code of the mail server, if it has sent one", 550);

/// A mail was rejected permanently, or has expired after a failed attempt.
pub const MAIL_FAILED: EventType = EventType::new("mail.failed", "Mail not delivered")
    .about(MAIL_ID.name)
    .with(&[MAIL_ID, KIND, EMAIL, STATUS_CODE]);

/// A failed attempt to send a mail. It repeats kind and recipient, because `apply` cannot decrypt the mail.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedAttempt {
    /// Name of the mail's kind, such as `password_reset`.
    pub kind: String,
    /// Normalized email address of the recipient.
    pub email: String,
    /// Status code of the mail server, if it has sent one.
    pub status_code: Option<u16>,
}

impl Message {
    /// The organization, if this mail is a failed invitation.
    ///
    /// Invariant: an organization is told only of failed invitations, whose address it has entered itself.
    /// Another mail could reveal the present email address of a member whose account is hidden from it.
    pub(crate) fn inviting_organization(&self) -> Option<OrganizationId> {
        let Party::Organization(id) = self.payer else { return None };
        (self.failed_attempt.as_ref()?.kind == "invitation").then_some(id)
    }

    /// Removes the message, and reports its failed attempt. A stranger can cause one, so the event needs space.
    pub(crate) fn give_up(
        self,
        context: &mut ApplyContext<'_, '_>,
        key: &[u8],
    ) -> Result<(), ApplyError> {
        if let Some(FailedAttempt { kind, email, status_code }) = &self.failed_attempt
            && context.disk.max(context.quota) == SpaceState::Normal
        {
            let mut event = PendingEvent::new(MAIL_FAILED, None)
                .with(MAIL_ID.name, self.id.to_string().as_str())
                .with(KIND.name, kind.as_str())
                .with_personal(EMAIL.name, email);
            if let Some(code) = *status_code {
                event = event.with(STATUS_CODE.name, u32::from(code));
            }
            event.organization = self.inviting_organization();
            context.events.push((context.tenant, event));
        }
        self.remove(context, key)
    }
}
