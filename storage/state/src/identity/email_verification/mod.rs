//! Verification of email addresses, and registrations, which start with a verification.

mod change;
mod ownership;

pub use change::{EarlierEmail, RequestChange};
pub(crate) use change::{end_undo_links, require_no_waiting_directory};
use janua_base::ids::{MagicLinkId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
pub use ownership::remove_access;
pub(crate) use ownership::{claim, verify};
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, TokenType};
use crate::frame::command::{ApplyError, Charge, Command, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::event::EventType;
use crate::frame::event_type::details::{EMAIL, PROVIDER};
use crate::frame::level::Level;
use crate::frame::limits::ActionLimit;
use crate::frame::one_time_token::{OneTimeToken, TokenPayload};
use crate::frame::outbox::{OutgoingMessage, TokenMail, Urgency};
use crate::frame::size::Growth;
use crate::frame::subject_index::Subject;
use crate::frame::{outbox, subject_index};
use crate::identity::audit::resources;
use crate::identity::users::{EmailOwner, RegisteredUser, Registration, Status, User};
use crate::identity::{passwords, users};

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
    /// True if a verified address also receives the mail while its ownership is not verified.
    pub proves_ownership: bool,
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
    /// True if an address without a verified owner counts as unverified.
    pub requires_owner: bool,
}

/// Verifies an address by a mailed token. The token may also complete or undo a change of the
/// address. Only a session of the account completes a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confirm {
    pub token: SecretHash,
    /// The client's proof that it uses the account.
    pub proof: AccountProof,
    /// Mail to the old address, if the token changes the address.
    pub undo: Option<TokenMail>,
}

/// Proof that the reader of a mail uses the account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccountProof {
    /// No proof. The token verifies the address, but no owner.
    None,
    /// No proof, although the tenant requires one for an account without a verified owner.
    Missing,
    /// A session of this user, or the browser of the registration.
    User(UserId),
    /// The password of this generation.
    Password(u32),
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

impl Reply for Confirmation {
    fn user(&self) -> Option<UserId> {
        None
    }
}

impl Command for Register {
    const NAME: &'static str = "email_verification.register";
    type Reply = RegisteredUser;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<RegisteredUser, ApplyError> {
        // A rejection must not reveal whether the email address has an account.
        context.growth = Growth::Always;
        let Self { registration, verification, notice, limit } = self;
        let user = registration.user.id;
        let email = registration.user.email.clone().ok_or(Rejection::EmailRequired)?;
        let has_account = context.contains::<EmailOwner>(&email)?;
        let registered = registration.complete(context)?;
        // A missing mail does not reject the registration: the user can request another one.
        if limit.allows(context, &email)? && outbox::has_space(context, Urgency::Ordinary)? {
            if has_account {
                notice.send(context, &email)?;
            } else {
                let payload = Verification { user, email: email.clone() };
                verification.send(context, &email, &payload)?;
            }
        }
        Ok(registered)
    }
}

impl Command for Send {
    const NAME: &'static str = "email_verification.send";
    type Reply = MailRequested;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<MailRequested, ApplyError> {
        let User { profile, owner_verified, .. } = context.user()?;
        if !profile.has_email(&self.email) {
            return Err(Rejection::Stale.into());
        }
        let level = self.limit.take(context, &self.email)?;
        outbox::require_space(context)?;
        if !profile.email_verified || (self.proves_ownership && !owner_verified) {
            let payload = Verification { user: profile.id, email: self.email.clone() };
            self.mail.send(context, &self.email, &payload)?;
        }
        Ok(MailRequested { level, link: None })
    }
}

impl Command for Request {
    const NAME: &'static str = "email_verification.request";
    type Reply = MailRequested;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<MailRequested, ApplyError> {
        let level = self.limit.take(context, &self.email)?;
        outbox::require_space(context)?;
        if let Some(user) = context.view().user_by_email(&self.email)?
            && user.status != Status::Suspended
            && (!user.profile.email_verified || self.requires_owner && !user.owner_verified)
        {
            let payload = Verification { user: user.profile.id, email: self.email.clone() };
            self.mail.send(context, &self.email, &payload)?;
            users::record_mail(context, user.profile.id, "verification");
        }
        Ok(MailRequested { level, link: None })
    }
}

impl Command for Confirm {
    const NAME: &'static str = "email_verification.confirm";
    const CHARGE: Charge = Charge::Separate;
    type Reply = Confirmation;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Confirmation, ApplyError> {
        let token = context.get::<OneTimeToken>(self.token)?.ok_or(Rejection::InvalidToken)?;
        if token.is::<EarlierEmail>() {
            return self.undo(context);
        }
        let (token, verification) = OneTimeToken::find::<Verification>(context, self.token)?;
        let mut user = self.user_of(context, verification.user)?;
        let is_current = user.profile.has_email(&verification.email);
        let pending = user.profile.pending_email(context.now);
        let is_new = pending == Some(&*verification.email)
            && !context.contains::<EmailOwner>(&verification.email)?;
        if !is_current && !is_new {
            return Err(Rejection::InvalidToken.into());
        }
        // Invariant: nobody can push an account onto the reader of another address.
        let session_user = context.user_session().ok().map(|(id, _)| id);
        if !is_current && session_user != Some(verification.user) {
            return Err(Rejection::AuthenticationRequired.into());
        }
        token.consume(context, self.token)?;
        let confirmation = if is_current {
            user.owner_verified |= self.proof.proves_owner(context, &user)?;
            verify(context, &mut user);
            Confirmation::Verified
        } else {
            change::complete(context, &mut user, verification.email, self.undo)?;
            user.owner_verified = true;
            Confirmation::Changed
        };
        user.save(context)?;
        Ok(confirmation)
    }
}

impl AccountProof {
    /// Invariant: with a required proof, the click of an address's owner admits no stranger who has registered it.
    fn proves_owner(self, context: &ApplyContext<'_, '_>, user: &User) -> Result<bool, ApplyError> {
        match self {
            Self::Missing if !user.owner_verified => Err(Rejection::AuthenticationRequired.into()),
            Self::None | Self::Missing => Ok(false),
            Self::User(_) => Ok(true),
            Self::Password(generation) => {
                passwords::require_unlocked(context, &user.lockout_key())?;
                if user.password_generation() != Some(generation) {
                    return Err(Rejection::InvalidCredentials.into());
                }
                Ok(true)
            }
        }
    }
}

impl Confirm {
    /// Invariant: the party whose changes are undone cannot restore an address from after the first of them.
    fn undo(self, context: &mut ApplyContext<'_, '_>) -> Result<Confirmation, ApplyError> {
        let (token, earlier) = OneTimeToken::find::<EarlierEmail>(context, self.token)?;
        let mut user = self.user_of(context, earlier.user)?;
        let expires = token.expires;
        token.consume(context, self.token)?;
        subject_index::remove_tokens(context, Subject::User(earlier.user), |_, other| {
            Ok(other.is::<EarlierEmail>() && other.used.is_none() && other.expires > expires)
        })?;
        change::undo(context, &mut user, earlier)?;
        user.save(context)?;
        Ok(Confirmation::Restored)
    }

    /// The user of a token. A client that is identified as another user is rejected.
    fn user_of(&self, context: &ApplyContext<'_, '_>, id: UserId) -> Result<User, ApplyError> {
        if matches!(self.proof, AccountProof::User(known) if known != id) {
            return Err(Rejection::InvalidToken.into());
        }
        Ok(context.get::<User>(id)?.ok_or(Rejection::InvalidToken)?)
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

impl Reply for MailRequested {
    fn user(&self) -> Option<UserId> {
        None
    }
}
