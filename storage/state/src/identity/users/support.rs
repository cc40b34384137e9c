//! Mails that a server sends to help a user.

use janua_base::ids::UserId;

use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::DetailType;

/// A server has sent a mail with a link to a user.
pub const MAIL_SENT: EventType = EventType::new("user.mail_sent", "Mail sent by an administrator")
    .with(&[DetailType::text("kind", "Kind of the mail", "password_reset")]);

/// Records a mail that a server has sent to a user. Requests to the public endpoints are anonymous and have no event.
pub(crate) fn record_mail(context: &mut ApplyContext<'_, '_>, user: UserId, kind: &str) {
    if context.principal.is_server() {
        context.record(PendingEvent::new(MAIL_SENT, user).with("kind", kind));
    }
}
