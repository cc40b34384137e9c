//! Reset of a forgotten password by a mailed token, or by a link that a server passes on.

use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, TokenType};
use crate::frame::command::{ApplyError, Class, Command, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::limits::ActionLimit;
use crate::frame::one_time_token::{Grant, OneTimeToken, TokenPayload};
use crate::frame::outbox;
use crate::frame::outbox::{Channel, OutgoingMessage, TokenMail, Urgency};
use crate::frame::permission::Permission;
use crate::frame::subject_index::{Subject, remove_tokens};
use crate::frame::view::View;
use crate::identity::api_keys::KeyAuthority;
use crate::identity::authorship::Ending;
use crate::identity::callbacks::Callbacks;
use crate::identity::email_verification::{AccountProof, MailRequested};
use crate::identity::login_policy::LoginMethod;
use crate::identity::reset::{Claimant, claim_at_login, pause_other_methods};
use crate::identity::sessions::EndReason;
use crate::identity::users::{Status, User};
use crate::identity::{device_tokens, email_verification, passwords, proofs, sessions, users};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Request>(),
        CommandType::of::<CreateLink>(),
        CommandType::of::<SendWelcome>(),
        CommandType::of::<Complete>(),
    ],
    tokens: &[TokenType::of::<Reset>()],
    events: &[RESET, LINK_CREATED],
    callbacks: Callbacks {
        reset_account: Some(|context, user, _| end_links(context, user)),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

/// The scope with which a secret key creates a link.
const LINK_SCOPE: Permission = Permission::new("users:write");

/// A user has reset their password.
pub const RESET: EventType =
    EventType::new("user.password_reset", "Password reset by a mailed token")
        .published_as("auth.password_reset");

/// A server has received a link that resets the password of a user.
pub const LINK_CREATED: EventType =
    EventType::new("user.password_link_created", "Password link created by an administrator");

/// Payload of a token: the password that the account had when the token was requested.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reset {
    pub user: UserId,
    /// The normalized address to which the token was sent; `None` for a server's link, which proves no address.
    pub email: Option<String>,
    /// Generation of the password. The token ends with another password.
    pub generation: u32,
    /// True for a password link or a welcome link.
    pub is_from_backend: bool,
    /// The secret key that has created the link, if one did.
    pub issuer: Option<KeyAuthority>,
}

impl TokenPayload for Reset {
    const NAME: &'static str = "password_reset.reset";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::User(self.user))
    }

    /// The backend's link ends with every other proof, so also with the address.
    fn grant(&self) -> Grant {
        if self.is_from_backend { Grant::Login } else { Grant::Nothing }
    }
}

impl Reset {
    /// The user, while address and password are the same, and the issuer has its authority.
    pub fn owner(&self, view: &View<'_>, now: Timestamp) -> Result<Option<User>, ApplyError> {
        if !self.is_from_backend {
            require_reset(view)?;
        }
        let is_backed =
            self.issuer.map_or(Ok(true), |issuer| issuer.holds(view, &LINK_SCOPE, now))?;
        Ok(view.get::<User>(self.user)?.filter(|user| {
            is_backed
                && self.email.as_ref().is_none_or(|email| user.profile.has_email(email))
                && user.generation() == self.generation
        }))
    }
}

/// Rejects a reset by mail while `passwords.reset` is off.
fn require_reset(view: &View<'_>) -> Result<(), ApplyError> {
    let is_disabled = view.login_policy()?.is_reset_disabled;
    if is_disabled { Err(Rejection::LoginMethodDisabled.into()) } else { Ok(()) }
}

/// Ends the unused links of an account that is reset. The generation ends none of an account without a password.
fn end_links(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    remove_tokens(context, Subject::User(user.profile.id), |_, token| {
        Ok(token.is::<Reset>() && token.used.is_none())
    })
}

/// Requests a mail with a token. The reply does not depend on whether the address has an account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// Normalized address.
    pub email: String,
    pub mail: TokenMail,
    /// Limit of these mails for one address.
    pub limit: ActionLimit,
    /// With a valid token of the account, the request has a limit of its own.
    pub device_token: Option<SecretHash>,
}

/// Issues a token that a server passes on to a user. It replaces the earlier one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateLink {
    pub user: UserId,
    pub token: SecretHash,
    pub ttl_ms: u64,
}

/// Mails a token to a user in the name of the backend. It replaces the earlier one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendWelcome {
    pub user: UserId,
    /// The normalized address to which the mail was written.
    pub email: String,
    pub mail: TokenMail,
    /// Limit of these mails for one user.
    pub limit: ActionLimit,
}

/// Reply to [`CreateLink`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreatedLink {
    pub user: UserId,
    pub expires: Timestamp,
}

impl Reply for CreatedLink {
    fn user(&self) -> Option<UserId> {
        Some(self.user)
    }
}

/// Sets a new password by a token, and ends all sessions.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Complete {
    pub token: SecretHash,
    /// The new password, as a PHC string.
    pub password: String,
    /// With it, a mailed token verifies the address and resets nothing else.
    pub proof: AccountProof,
    /// Informs the owner of the address what was removed in addition to the old password.
    pub notice: Option<OutgoingMessage>,
}

impl std::fmt::Debug for Complete {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Complete").field("token", &self.token).finish_non_exhaustive()
    }
}

impl Command for Request {
    const NAME: &'static str = "password_reset.request";
    const CLASS: Class = Class::Login;
    type Reply = MailRequested;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<MailRequested, ApplyError> {
        context.view().require_method(LoginMethod::Password)?;
        require_reset(&context.view())?;
        let counter = context.view().mail_counter(&self.email, self.device_token)?;
        let level = self.limit.take(context, &counter)?;
        outbox::require_space_for(context, Channel::Mail, Urgency::Urgent)?;
        let user = context.view().user_by_email(&self.email)?;
        if let Some(user) =
            user.filter(|user| user.status != Status::Suspended && user.ldap.is_none())
        {
            let generation = user.generation();
            let payload = Reset {
                user: user.profile.id,
                email: Some(self.email.clone()),
                generation,
                is_from_backend: false,
                issuer: None,
            };
            self.mail.send_to(context, Subject::Address(&self.email), &payload, Urgency::Urgent)?;
            users::record_mail(context, user.profile.id, "password_reset");
        }
        Ok(MailRequested { level, link: None })
    }
}

impl Command for CreateLink {
    const NAME: &'static str = "password_reset.create_link";
    const CLASS: Class = Class::Login;
    type Reply = CreatedLink;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<CreatedLink, ApplyError> {
        let payload = replace_link(context, self.user, None)?;
        let expires = OneTimeToken::issue(context, self.token, &payload, self.ttl_ms)?;
        context.record_author::<OneTimeToken>(self.token, Ending::Token)?;
        context.record(PendingEvent::new(LINK_CREATED, self.user));
        Ok(CreatedLink { user: self.user, expires })
    }
}

impl Command for SendWelcome {
    const NAME: &'static str = "password_reset.send_welcome";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let payload = replace_link(context, self.user, Some(&self.email))?;
        // A stranger could use up the count of the address.
        self.limit.take(context, &self.user.to_string())?;
        let token = self.mail.token;
        self.mail.send(context, &self.email, &payload)?;
        users::record_mail(context, self.user, "welcome");
        context.record_author::<OneTimeToken>(token, Ending::Token)
    }
}

/// Ends the backend's link for a user, and returns the payload of its successor.
fn replace_link(
    context: &mut ApplyContext<'_, '_>,
    id: UserId,
    email: Option<&str>,
) -> Result<Reset, ApplyError> {
    let user = context.get::<User>(id)?.ok_or(Rejection::NotFound)?;
    user.require_local()?;
    context.view().require_method(LoginMethod::Password)?;
    if user.status == Status::Suspended {
        return Err(Rejection::AccountSuspended.into());
    }
    if email.is_some_and(|email| !user.profile.has_email(email)) {
        return Err(Rejection::Stale.into());
    }
    remove_tokens(context, Subject::User(id), |_, token| {
        Ok(token.payload::<Reset>()?.is_some_and(|reset| reset.is_from_backend))
    })?;
    Ok(Reset {
        user: id,
        email: email.map(String::from),
        generation: user.generation(),
        is_from_backend: true,
        issuer: KeyAuthority::of_principal(context, &LINK_SCOPE)?,
    })
}

impl Command for Complete {
    const NAME: &'static str = "password_reset.complete";
    const CLASS: Class = Class::Login;
    type Reply = u32;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<u32, ApplyError> {
        context.view().require_method(LoginMethod::Password)?;
        let (token, reset) = OneTimeToken::find::<Reset>(context, self.token)?;
        let mut user = reset.owner(&context.view(), context.now)?.ok_or(Rejection::InvalidToken)?;
        if user.status == Status::Suspended {
            return Err(Rejection::AccountSuspended.into());
        }
        // The password could not sign in, and the reset would pause the passkey with which an owner repairs a connection.
        if context.version()? >= 4
            && context.view().organization_requiring_sso(user.profile.email())?.is_some()
        {
            return Err(Rejection::SsoRequired.into());
        }
        token.consume(context, self.token)?;
        context.record(PendingEvent::new(RESET, reset.user));
        let is_first_proof = reset.email.is_some() && !user.is_verified();
        if is_first_proof && self.proof.proves_account(&context.view(), &user)? {
            email_verification::verify(context, &mut user);
        }
        let ended = sessions::end_all(context, &mut user, None, EndReason::PasswordReset)?;
        if is_first_proof && !user.is_verified() {
            // The new password replaces it, so that its removal is not reported.
            user.password = None;
            let notice = self.notice.ok_or(Rejection::Stale)?;
            claim_at_login(context, &mut user, Claimant::Person, notice)?;
        }
        pause_other_methods(context, &user)?;
        passwords::unlock(context, &user)?;
        device_tokens::end_all(context, reset.user);
        user.choose_password(self.password, context.now)?;
        user.profile.pending_email = None;
        proofs::revoke_tokens(context, &user)?;
        context.record(PendingEvent::new(passwords::CHANGED, reset.user));
        user.save(context)?;
        Ok(ended)
    }
}
