//! Login by a mailed link.

use janua_base::ids::{MagicLinkId, UserId};
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use crate::features::upstream::{CompletedLogin, FlowOutcome, NextStep};
use crate::frame::capability::{Capability, CommandType, TokenType};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::limits::ActionLimit;
use crate::frame::one_time_token::{Grant, OneTimeToken, TokenPayload};
use crate::frame::outbox;
use crate::frame::outbox::{OutgoingMessage, TokenMail};
use crate::frame::subject_index::Subject;
use crate::identity::email_verification::{AccountProof, MailRequested};
use crate::identity::login_policy::LoginMethod;
use crate::identity::sessions::Method;
use crate::identity::users::{AccountSource, NewUser, Status};
use crate::identity::{email_verification, reset, users};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<Send>(), CommandType::of::<Redeem>()],
    tokens: &[TokenType::of::<MagicLink>()],
    ..Capability::EMPTY
};

/// Payload of the token in a link. It logs in any reader of the address's mail.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MagicLink {
    /// Id of the link, for the client that has requested it.
    pub id: MagicLinkId,
    /// The normalized address to which it was sent.
    pub email: String,
    /// Generation of the account's password. The link ends with another password.
    pub generation: u32,
    /// The page to which the login returns, if one was requested.
    pub redirect_url: Option<String>,
    /// True if the link may create an account.
    pub may_sign_up: bool,
}

impl TokenPayload for MagicLink {
    const NAME: &'static str = "magic_links.link";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::Address(&self.email))
    }

    fn grant(&self) -> Grant {
        Grant::Login
    }
}

/// Requests a mail with a link. The reply does not depend on whether the address has an account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Send {
    pub id: MagicLinkId,
    /// Normalized address.
    pub email: String,
    /// The page to which the login returns.
    pub redirect_url: Option<String>,
    /// True if the link may create an account.
    pub may_sign_up: bool,
    pub mail: TokenMail,
    /// Limit of these mails for one address.
    pub limit: ActionLimit,
    /// With a valid token of the account, the request has a limit of its own.
    pub device_token: Option<SecretHash>,
}

/// Logs in by a link.
///
/// Decision: the redemption contains the PKCE challenge, from the browser of the reader. The
/// request for the link does not. Anyone can request a link for any address, and their challenge
/// would lock its reader out of the application.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Redeem {
    pub token: SecretHash,
    /// Id of the account that the link may create.
    pub new_user: UserId,
    /// True if the tenant still accepts new accounts.
    pub may_sign_up: bool,
    /// With it, the link verifies the address and resets nothing.
    pub proof: AccountProof,
    /// Reports to the owner of the address what their first login has removed.
    pub notice: OutgoingMessage,
    /// The continuation of the login.
    pub next: NextStep,
}

impl Command for Send {
    const NAME: &'static str = "magic_links.send";
    const CLASS: Class = Class::Login;
    type Reply = MailRequested;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<MailRequested, ApplyError> {
        context.view().require_method(LoginMethod::MagicLink)?;
        self.send(context, Method::MagicLink)
    }
}

impl Send {
    pub(super) fn send(
        self,
        context: &mut ApplyContext<'_, '_>,
        method: Method,
    ) -> Result<MailRequested, ApplyError> {
        let counter = context.view().mail_counter(&self.email, self.device_token)?;
        let level = self.limit.take(context, &counter)?;
        outbox::require_space(context)?;
        let expires = context.now.after_ms(self.mail.mail.ttl_ms);
        let user = context.view().user_by_email(&self.email)?;
        let is_accepted = match &user {
            Some(user) => user.status != Status::Suspended && user.ldap.is_none(),
            None => self.may_sign_up && is_mailed(context, &self.email, method)?,
        };
        if is_accepted {
            let payload = MagicLink {
                id: self.id,
                email: self.email.clone(),
                generation: user.as_ref().map_or(0, |user| user.generation()),
                redirect_url: self.redirect_url,
                may_sign_up: self.may_sign_up,
            };
            self.mail.send(context, &self.email, &payload)?;
            if let Some(user) = user {
                users::record_mail(context, user.profile.id, "magic_link");
            }
        }
        Ok(MailRequested { level, link: Some((self.id, expires)) })
    }
}

/// True if an email address without an account receives the mail.
fn is_mailed(
    context: &ApplyContext<'_, '_>,
    email: &str,
    method: Method,
) -> Result<bool, ApplyError> {
    match AccountSource::Own(method).admit(&context.view(), email, false, context.now) {
        // The use of the mail then names single sign-on, as it does for an existing account.
        Ok(_) | Err(ApplyError::Rejected(Rejection::SsoRequired)) => Ok(true),
        Err(ApplyError::Rejected(_)) => Ok(false),
        Err(error) => Err(error),
    }
}

impl Command for Redeem {
    const NAME: &'static str = "magic_links.redeem";
    const CLASS: Class = Class::Login;
    type Reply = FlowOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        context.attempt_login(Method::MagicLink, None);
        context.view().require_method(LoginMethod::MagicLink)?;
        self.redeem(context, Method::MagicLink)
    }
}

impl Redeem {
    /// Logs in the reader of the mail, who has used its link or its code.
    pub(super) fn redeem(
        self,
        context: &mut ApplyContext<'_, '_>,
        method: Method,
    ) -> Result<FlowOutcome, ApplyError> {
        let (token, link) = OneTimeToken::find::<MagicLink>(context, self.token)?;
        let known = context.view().user_by_email(&link.email)?;
        context.attempt_login(method, known.as_ref().map(|user| user.profile.id));
        let is_new_user = known.is_none();
        let mut user = match known {
            Some(user) if user.status == Status::Suspended => {
                return Err(Rejection::AccountSuspended.into());
            }
            Some(user) if user.generation() == link.generation => user,
            None if link.may_sign_up && self.may_sign_up => {
                let new = NewUser::with_email(self.new_user, link.email);
                match new.create(context, AccountSource::Own(method)) {
                    // The link has ended with the invitation or the setting that allowed it.
                    Err(ApplyError::Rejected(Rejection::InsufficientPermissions)) => {
                        return Err(Rejection::InvalidToken.into());
                    }
                    created => created?,
                }
            }
            _ => return Err(Rejection::InvalidToken.into()),
        };
        token.consume(context, self.token)?;
        if !user.is_verified() && self.proof.proves_account(&context.view(), &user)? {
            email_verification::verify(context, &mut user);
        }
        reset::claim_at_login(context, &mut user, reset::Claimant::Person, self.notice)?;
        let login = CompletedLogin {
            method,
            is_new_user,
            provider: None,
            auth_time: None,
            provider_tokens: None,
            account: None,
        };
        let outcome = self.next.run(context, &mut user, login)?;
        user.save(context)?;
        Ok(outcome)
    }
}
