//! Verification of email addresses, and registrations, which start with a verification.

mod change;
mod proof;

pub use change::{EarlierEmail, RequestChange};
pub(crate) use change::{end_undo_links, require_no_waiting_directory};
use janua_base::ids::{MagicLinkId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
pub use proof::{AccountProof, Requester};
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, TokenType};
use crate::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::details::{EMAIL, PROVIDER};
use crate::frame::level::Level;
use crate::frame::limits::ActionLimit;
use crate::frame::one_time_token::{OneTimeToken, TokenPayload};
use crate::frame::outbox::{OutgoingMessage, TokenMail, Urgency};
use crate::frame::subject_index::Subject;
use crate::frame::{outbox, subject_index};
use crate::identity::audit::resources;
use crate::identity::users;
use crate::identity::users::{EmailOwner, RegisteredUser, Registration, Status, User};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Register>(),
        CommandType::of::<Send>(),
        CommandType::of::<Request>(),
        CommandType::of::<Confirm>(),
        CommandType::of::<RequestChange>(),
    ],
    tokens: &[TokenType::of::<Verification>(), TokenType::of::<EarlierEmail>()],
    events: &[VERIFIED],
    ..Capability::EMPTY
};

/// The address of a user was verified.
pub const VERIFIED: EventType = EventType::new("user.email_verified", "User email verified")
    .with(&[EMAIL, PROVIDER])
    .showing(resources::USER);

/// Payload of a mailed token: one address of one user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verification {
    pub user: UserId,
    /// The normalized address to which the token was sent.
    pub email: String,
    pub requester: Requester,
}

impl TokenPayload for Verification {
    const NAME: &'static str = "email_verification.verification";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::User(self.user))
    }
}

/// Creates an account and sends a mail to its address. The proposer cannot determine if the address
/// already has an account, so the command contains the mails for both cases.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Register {
    /// The account.
    pub registration: Registration,
    /// Asks the new user to verify the address.
    pub verification: TokenMail,
    pub requester: Requester,
    /// Notifies the owner of an existing account of the attempt, if the tenant hides existing
    /// accounts.
    pub notice: OutgoingMessage,
    /// Limit of these mails for one address.
    pub limit: ActionLimit,
}

/// Sends the current user another mail that verifies their address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Send {
    /// The address to which the mail is written.
    pub email: String,
    pub mail: TokenMail,
    /// Limit of these mails for one address.
    pub limit: ActionLimit,
}

/// Sends a mail that verifies an address, for a client without a session. The reply does not depend on whether the
/// address has an account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// Normalized address.
    pub email: String,
    pub mail: TokenMail,
    /// Limit of these mails for one address.
    pub limit: ActionLimit,
    pub requester: Requester,
}

/// Verifies an address by a mailed token. The token may also complete or undo a change of the
/// address. Only the undo needs no proof of the account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confirm {
    pub token: SecretHash,
    /// The client's proof that it uses the account.
    pub proof: AccountProof,
    /// Mail to the old address, if the token changes the address.
    pub undo: Option<TokenMail>,
}

/// Effect of a mailed token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Confirmation {
    /// The address is verified.
    Verified,
    /// The user has a new address.
    Changed,
    /// The user has the earlier address again.
    Restored,
}

impl ImpersonalReply for Confirmation {}

impl Command for Register {
    const NAME: &'static str = "email_verification.register";
    type Reply = RegisteredUser;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<RegisteredUser, ApplyError> {
        let Self { registration, verification, requester, notice, limit } = self;
        let user = registration.user.id;
        let email = registration.user.email.clone().ok_or(Rejection::EmailRequired)?;
        let has_account = context.contains::<EmailOwner>(&email)?;
        let registered = registration.complete(context)?;
        // A missing mail does not reject the registration: the user can request another one.
        if limit.allows(context, &email)? && outbox::has_space(context, Urgency::Ordinary)? {
            if has_account {
                notice.send(context, &email)?;
            } else {
                let payload = Verification { user, email: email.clone(), requester };
                verification.send(context, &email, &payload)?;
            }
        }
        Ok(registered)
    }
}

impl Command for Send {
    const NAME: &'static str = "email_verification.send";
    const CLASS: Class = Class::Login;
    type Reply = MailRequested;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<MailRequested, ApplyError> {
        let profile = context.user()?.profile;
        if !profile.has_email(&self.email) {
            return Err(Rejection::Stale.into());
        }
        let level = self.limit.take(context, &self.email)?;
        outbox::require_space(context)?;
        if !profile.email_verified {
            let user = profile.id;
            let email = self.email.clone();
            let payload = Verification { user, email, requester: Requester::Unknown };
            self.mail.send(context, &self.email, &payload)?;
        }
        Ok(MailRequested { level, link: None })
    }
}

impl Command for Request {
    const NAME: &'static str = "email_verification.request";
    const CLASS: Class = Class::Login;
    type Reply = MailRequested;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<MailRequested, ApplyError> {
        let level = self.limit.take(context, &self.email)?;
        outbox::require_space(context)?;
        if let Some(user) = context.view().user_by_email(&self.email)?
            && user.status != Status::Suspended
            && !user.profile.email_verified
        {
            let email = self.email.clone();
            let requester = self.requester;
            let payload = Verification { user: user.profile.id, email, requester };
            self.mail.send(context, &self.email, &payload)?;
            users::record_mail(context, user.profile.id, "verification");
        }
        Ok(MailRequested { level, link: None })
    }
}

impl Command for Confirm {
    const NAME: &'static str = "email_verification.confirm";
    const CLASS: Class = Class::Login;
    type Reply = Confirmation;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Confirmation, ApplyError> {
        let token = context.get::<OneTimeToken>(self.token)?.ok_or(Rejection::InvalidToken)?;
        if token.is::<EarlierEmail>() {
            return self.undo(context);
        }
        let (token, verification) = OneTimeToken::find::<Verification>(context, self.token)?;
        let mut user = user_of(context, verification.user)?;
        let is_current = user.profile.has_email(&verification.email);
        let pending = user.profile.pending_email(context.now);
        let is_new = pending == Some(&*verification.email)
            && !context.contains::<EmailOwner>(&verification.email)?;
        if !is_current && !is_new {
            return Err(Rejection::InvalidToken.into());
        }
        self.proof.require_current(context, &user)?;
        if !self.proof.confirms(&context.view(), &user, &verification)? {
            return Err(Rejection::AuthenticationRequired.into());
        }
        token.consume(context, self.token)?;
        let confirmation = if is_current {
            verify(context, &mut user);
            Confirmation::Verified
        } else {
            context.require_space(Class::Change)?;
            change::complete(context, &mut user, verification.email, self.undo)?;
            Confirmation::Changed
        };
        user.save(context)?;
        Ok(confirmation)
    }
}

impl Confirm {
    /// Invariant: an undo also invalidates the undo links of all later changes. A thief who has changed the
    /// email address twice holds such a link, and could otherwise take the account back.
    fn undo(self, context: &mut ApplyContext<'_, '_>) -> Result<Confirmation, ApplyError> {
        let (token, earlier) = OneTimeToken::find::<EarlierEmail>(context, self.token)?;
        let mut user = user_of(context, earlier.user)?;
        let expires = token.expires;
        token.consume(context, self.token)?;
        subject_index::remove_tokens(context, Subject::User(earlier.user), |_, other| {
            Ok(other.is::<EarlierEmail>() && other.used.is_none() && other.expires > expires)
        })?;
        change::undo(context, &mut user, earlier)?;
        user.save(context)?;
        Ok(Confirmation::Restored)
    }
}

/// The user of a token. The request of another user is rejected.
fn user_of(context: &ApplyContext<'_, '_>, id: UserId) -> Result<User, ApplyError> {
    if context.user_session().is_ok_and(|(current, _)| current != id) {
        return Err(Rejection::InvalidToken.into());
    }
    Ok(context.get::<User>(id)?.ok_or(Rejection::InvalidToken)?)
}

/// Verifies the address. The caller saves the user.
pub(crate) fn verify(context: &mut ApplyContext<'_, '_>, user: &mut User) {
    if !user.profile.email_verified
        && let Some(email) = user.profile.email.clone()
    {
        user.verify_email();
        let verified = PendingEvent::new(VERIFIED, user.profile.id);
        context.record(verified.with_personal("email", &email));
    }
}

/// Reply to a request for a mail. It does not depend on whether the address has an account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailRequested {
    /// State of the limit of the address, if there is one.
    pub level: Option<Level>,
    /// Id and expiry of the magic link, if one was requested.
    pub link: Option<(MagicLinkId, Timestamp)>,
}

impl ImpersonalReply for MailRequested {}
