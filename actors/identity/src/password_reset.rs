//! Password reset by email.
//!
//! Decision: a reset verifies the email address, because its token was sent there. It ends every session and
//! removes a lockout, but starts no session. The user must sign in afterwards, so access to the mailbox does
//! not bypass the second factor.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::mail::{MailKind, PostLoginRedirect};
use janua_actors::proposal::{PreparedCommand, ProofOfWork, ProtectedAction};
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::email::EmailAddress;
use janua_base::ids::UserId;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_services::hashing::Plaintext;
use janua_state::features::password_reset::{Complete, CreateLink, Request, Reset, SendWelcome};
use janua_state::frame::command::Rejection;
use janua_state::identity::email_verification::MailRequested;
use janua_state::identity::login_policy::LoginMethod;
use janua_state::identity::users::{Status, User};

use crate::email_verification::EmailVerification;
use crate::passwords::Passwords;
use crate::users::Users;

/// Validity of a reset token.
const TTL: Duration = Duration::from_secs(3600);

/// Validity of the token in a welcome mail.
const WELCOME_TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// The reset of passwords in a tenant.
#[derive(Clone, Copy)]
pub struct PasswordReset<'a> {
    tenant: &'a TenantRef,
}

impl<'a> PasswordReset<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Sends a mail for a password reset, if the address has an account. The work is the same if it
    /// has none.
    pub async fn request(
        self,
        context: &Context,
        email: &EmailAddress,
        post_login_redirect: &PostLoginRedirect,
    ) -> Result<MailRequested, RequestError> {
        self.tenant.require_mail().await?;
        let protected = ProofOfWork::of(self.tenant, ProtectedAction::PasswordReset);
        let requested = protected.propose_with(context, async {
            let name = self.tenant.first_name(email).await?;
            let to = email.as_str();
            let name = name.as_deref();
            let mail = self
                .tenant
                .token_mail(MailKind::PasswordReset, to, name, TTL, post_login_redirect)
                .await?;
            let limit = self.tenant.node().mail_limits.password_reset;
            PreparedCommand::new(&Request {
                email: to.into(),
                mail,
                limit,
                device_token: context.device_token,
            })
        });
        Ok(requested.await?.reply)
    }

    /// Creates a link that a server passes on to a user, and returns it with its expiry.
    pub async fn create_link(
        self,
        context: &Context,
        user: UserId,
    ) -> Result<(Secret, Timestamp), RequestError> {
        let created = self.tenant.propose_with(context, async {
            let (token, url) =
                self.tenant.token_link(&MailKind::PasswordReset, &PostLoginRedirect::default());
            let create = CreateLink { user, token: token.hash(), ttl_ms: TTL.as_secs() * 1000 };
            Ok(PreparedCommand::new(&create)?.with_secrets(Secret::given(url.as_str())))
        });
        let (link, url) = created.await?.with_secrets()?;
        Ok((url, link.expires))
    }

    /// Mails a link with which a user sets a password.
    pub async fn send_welcome(self, context: &Context, user: UserId) -> Result<(), RequestError> {
        let sent = self.tenant.propose_with(context, async {
            let profile = Users::of(self.tenant).get(user).await?.profile;
            let name = profile.first_name.as_deref();
            PreparedCommand::new(&self.prepare_welcome(user, profile.email(), name).await?)
        });
        sent.await.map(drop)
    }

    /// Writes the welcome mail for an account, which need not exist yet.
    ///
    /// # Errors
    /// `InvalidInput` without an email address, or without the login method `password`.
    pub(crate) async fn prepare_welcome(
        self,
        user: UserId,
        email: Option<&str>,
        name: Option<&str>,
    ) -> Result<SendWelcome, RequestError> {
        let email =
            email.ok_or_else(|| RequestError::field("email", "is required for a welcome mail"))?;
        if !self.tenant.settings().await?.login.methods.contains(&LoginMethod::Password) {
            let rule = "must contain password for a welcome mail";
            return Err(RequestError::field("settings.login.methods", rule));
        }
        self.tenant.require_mail().await?;
        let redirect = PostLoginRedirect::default();
        let mail =
            self.tenant.token_mail(MailKind::Welcome, email, name, WELCOME_TTL, &redirect).await?;
        let limit = self.tenant.node().mail_limits.email_verification;
        Ok(SendWelcome { user, email: email.into(), mail, limit })
    }

    /// Sets a new password with a mailed token, and returns the number of ended sessions. If the
    /// policy rejects the password, the token remains unused.
    pub async fn complete(
        self,
        context: &Context,
        token: &Secret,
        new: Plaintext,
    ) -> Result<u32, RequestError> {
        let ended = self.tenant.propose_with(context, async {
            let user = self.owner_of(token).await?;
            let password = Passwords::of(self.tenant).hash_replacement(&user, new).await?;
            let notice = match user.profile.email() {
                Some(email) => {
                    Some(EmailVerification::of(self.tenant).access_removed(email).await?)
                }
                None => None,
            };
            PreparedCommand::new(&Complete {
                token: token.hash(),
                password,
                proof: context.account_proof,
                notice,
            })
        });
        Ok(ended.await?.reply)
    }

    /// Returns the email address or username of the account whose password a token resets. The token remains unused.
    ///
    /// # Errors
    /// Rejects a token that is invalid or used, or whose account is suspended.
    pub async fn login_name(self, token: &Secret) -> Result<String, RequestError> {
        let user = self.owner_of(token).await?;
        if user.status == Status::Suspended {
            return Err(Rejection::AccountSuspended.into());
        }
        Ok(user.profile.login_name().to_owned())
    }

    /// Finds the user whose password a token resets. This serves only to check and hash the new
    /// password: `apply` checks again.
    async fn owner_of(self, token: &Secret) -> Result<User, RequestError> {
        let reset: Reset = self.tenant.unused_token(&token.hash()).await?;
        let records = self.tenant.read().await?;
        Ok(reset
            .owner(&self.tenant.view(&records), self.tenant.node().clock.now())?
            .ok_or(Rejection::InvalidToken)?)
    }
}
