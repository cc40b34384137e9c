//! Help for a user who has lost a device or an account at a provider.

use janua_base::ids::{CredentialId, SessionId, UserId};
use serde::{Deserialize, Serialize};

use super::User;
use crate::features::{passkeys, upstream};
use crate::frame::command::{ApplyError, Charge, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::identity::sessions;

/// A server has sent a mail with a link to a user.
pub const MAIL_SENT: EventType = EventType::new("user.mail_sent", "Mail sent by an administrator")
    .with(&[DetailType::text("kind", "Kind of the mail", "password_reset")]);

/// Records a mail that a server has sent to a user. Requests to the public endpoints are anonymous and have no event.
pub(crate) fn record_mail(context: &mut ApplyContext<'_, '_>, user: UserId, kind: &str) {
    if context.principal.is_server() {
        context.record(PendingEvent::new(MAIL_SENT, user).with("kind", kind));
    }
}

/// A login method or session of a user. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Credential {
    Passkey(CredentialId),
    /// The account at the provider with this name.
    Identity(String),
    Session(SessionId),
}

/// Removes a credential of another person, by the rules that apply to that person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveCredential {
    pub user: UserId,
    pub credential: Credential,
}

impl Command for RemoveCredential {
    const NAME: &'static str = "users.remove_credential";
    const CHARGE: Charge = Charge::Exempt;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let user = context.get::<User>(self.user)?.ok_or(Rejection::NotFound)?;
        match self.credential {
            Credential::Passkey(id) => passkeys::remove(context, &user, id),
            Credential::Identity(provider) => upstream::unlink(context, &user, &provider),
            Credential::Session(id) => sessions::revoke(context, user, id),
        }
    }
}
