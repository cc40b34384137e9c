//! Verification of email addresses.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::mail::{MailContent, MailKind, PostLoginRedirect};
use janua_actors::proposal::{PreparedCommand, ProofOfWork, ProtectedAction};
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::TenantRef;
use janua_base::email::EmailAddress;
use janua_base::secret::Secret;
use janua_services::hashing::Plaintext;
use janua_state::features::last_mail::{LastMail, MailState};
use janua_state::frame::command::Rejection;
use janua_state::frame::level::Bucket;
use janua_state::frame::limits::ActionLimit;
use janua_state::frame::outbox::{OutgoingMessage, TokenMail};
use janua_state::identity::email_verification::{
    AccountProof, Confirm, Confirmation, EarlierEmail, MailRequested, Request, RequestChange, Send,
    Verification,
};
use janua_state::identity::users::{Profile, User};

use crate::failures::{DELIVERY_CHECK, Failures, MAX_DELIVERY_WAIT};
use crate::passwords::Passwords;
use crate::reauthentication::Reauthentication;

/// Validity of a verification token.
pub const TTL: Duration = Duration::from_secs(48 * 3600);

/// Time in which the reader of an old address can undo its change.
const UNDO_TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// The account of a verification link whose reader must still prove it.
#[derive(Debug, Clone)]
pub struct UnprovenAccount {
    /// The address to which the link was sent.
    pub email: String,
    /// True if the link changes the address of the account.
    pub is_new_address: bool,
    pub has_password: bool,
}

/// The verification of email addresses in a tenant.
#[derive(Clone, Copy)]
pub struct EmailVerification<'a> {
    tenant: &'a TenantRef,
}

impl<'a> EmailVerification<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Sends a verification mail to the caller, unless their address is verified.
    pub async fn send(
        self,
        context: &Context,
        caller: &SessionCaller,
        post_login_redirect: &PostLoginRedirect,
    ) -> Result<MailRequested, RequestError> {
        self.tenant.require_mail().await?;
        let context = &context.by(caller);
        let requested = self.tenant.propose_with(context, async {
            let profile = &caller.active.user.profile;
            let missing = || RequestError::field("email", "the account has no email address");
            let email = profile.email().ok_or_else(missing)?;
            let name = profile.first_name.as_deref();
            let mail = self.new_mail(email, name, post_login_redirect).await?;
            let limit = self.tenant.node().mail_limits.email_verification;
            PreparedCommand::new(&Send { email: email.into(), mail, limit })
        });
        Ok(requested.await?.reply)
    }

    /// Sends a verification mail for a client without a session. It is sent only if `email`
    /// belongs to an account and is not verified. The work is the same in every case.
    pub async fn request(
        self,
        context: &Context,
        email: &EmailAddress,
        post_login_redirect: &PostLoginRedirect,
    ) -> Result<MailRequested, RequestError> {
        self.tenant.require_mail().await?;
        let name = self.tenant.first_name(email).await?;
        let email = email.as_str();
        let name = name.as_deref();
        let prepare = self.prepare_request(email, name, post_login_redirect);
        let protected = ProofOfWork::of(self.tenant, ProtectedAction::Verification);
        Ok(protected.propose_with(context, prepare).await?.reply)
    }

    /// Sends the link that a login needs. A reached limit is no error, because the earlier links are valid.
    pub(crate) async fn send_after_login(
        self,
        context: &Context,
        profile: &Profile,
    ) -> Result<(), RequestError> {
        let redirect = context.hosted_login.as_ref().map(|login| login.redirect.clone());
        let name = profile.first_name.as_deref();
        let redirect = redirect.unwrap_or_default();
        let Some(email) = profile.email() else { return Ok(()) };
        match self.request_link(&context.for_step(), email, name, &redirect).await {
            Err(RequestError::Rejected(Rejection::LimitReached { .. }, _)) => Ok(()),
            requested => requested.map(drop),
        }
    }

    /// Mails a link to an address that is not verified.
    pub(crate) async fn request_link(
        self,
        context: &Context,
        email: &str,
        name: Option<&str>,
        post_login_redirect: &PostLoginRedirect,
    ) -> Result<MailRequested, RequestError> {
        let prepare = self.prepare_request(email, name, post_login_redirect);
        Ok(self.tenant.propose_with(context, prepare).await?.reply)
    }

    async fn prepare_request(
        self,
        email: &str,
        name: Option<&str>,
        post_login_redirect: &PostLoginRedirect,
    ) -> Result<PreparedCommand<MailRequested>, RequestError> {
        let bucket = Bucket::VerificationByAnybody;
        PreparedCommand::new(&Request {
            email: email.into(),
            mail: self.new_mail(email, name, post_login_redirect).await?,
            limit: ActionLimit { bucket, ..self.tenant.node().mail_limits.email_verification },
            requester: post_login_redirect.requester(),
        })
    }

    /// Verifies the caller's address with the token that was sent to it. A token for another
    /// address is rejected.
    pub async fn confirm_own(
        self,
        context: &Context,
        token: &Secret,
        caller: &SessionCaller,
    ) -> Result<Confirmation, RequestError> {
        let account_proof = AccountProof::of_session(caller.user(), caller.session());
        self.confirm(&Context { account_proof, ..context.by(caller) }, token, None).await
    }

    /// Verifies the address that a token was sent to, or undoes a change of the address.
    ///
    /// # Errors
    /// `AuthenticationRequired` unless the context or the password proves the account. The token then stays valid.
    pub async fn confirm(
        self,
        context: &Context,
        token: &Secret,
        password: Option<Plaintext>,
    ) -> Result<Confirmation, RequestError> {
        let confirmed = self.tenant.propose_with(context, async {
            let mut proof = context.account_proof;
            let mut permit = None;
            let mut undo = None;
            if let Some((user, verification)) = self.verification_of(token).await? {
                if let Some(password) = password {
                    let verified =
                        Passwords::of(self.tenant).verify(context, &user, password).await?;
                    (proof.password, permit) = (Some(verified.generation), verified.permit);
                }
                if let Some(old) = user.profile.email().filter(|old| *old != verification.email) {
                    undo = Some(self.email_changed(old, user.profile.first_name.as_deref()).await?);
                }
            }
            let confirm = Confirm { token: token.hash(), proof, undo };
            Ok(PreparedCommand::new(&confirm)?.with_permit(permit))
        });
        Ok(confirmed.await?.reply)
    }

    /// Returns the last mail to an address. It waits briefly for the first attempt.
    pub async fn await_mail(self, email: &str) -> Result<Option<LastMail>, RequestError> {
        let started = tokio::time::Instant::now();
        loop {
            let mail = Failures::of(self.tenant).last_mail(email).await?;
            let is_queued = mail.is_some_and(|mail| mail.state == MailState::Queued);
            if !is_queued || started.elapsed() >= MAX_DELIVERY_WAIT {
                return Ok(mail);
            }
            // The sender may run on another node, so only the records show its result. `MAX_DELIVERY_WAIT` ends the wait.
            tokio::time::sleep(DELIVERY_CHECK).await;
        }
    }

    /// Rejects a link that was used or has expired. It stays valid otherwise.
    pub async fn require_unused(self, token: &Secret) -> Result<(), RequestError> {
        match self.tenant.unused_token::<Verification>(&token.hash()).await {
            Err(RequestError::Rejected(Rejection::InvalidToken, _)) => {
                self.tenant.unused_token::<EarlierEmail>(&token.hash()).await.map(drop)
            }
            found => found.map(drop),
        }
    }

    /// Returns the account of a valid token, if the client has yet to prove that it uses the account.
    pub async fn account_to_prove(
        self,
        context: &Context,
        token: &Secret,
    ) -> Result<Option<UnprovenAccount>, RequestError> {
        let Some((user, verification)) = self.verification_of(token).await? else {
            return Ok(None);
        };
        let records = self.tenant.read().await?;
        if context.account_proof.confirms(&self.tenant.view(&records), &user, &verification)? {
            return Ok(None);
        }
        Ok(Some(UnprovenAccount {
            is_new_address: !user.profile.has_email(&verification.email),
            has_password: user.password.is_some(),
            email: verification.email,
        }))
    }

    /// Reads a verification token that is still valid, with its account. `apply` names the fault of any other token.
    async fn verification_of(
        self,
        token: &Secret,
    ) -> Result<Option<(User, Verification)>, RequestError> {
        let verification: Verification = match self.tenant.unused_token(&token.hash()).await {
            Err(RequestError::Rejected(..)) => return Ok(None),
            found => found?,
        };
        let records = self.tenant.read().await?;
        let user = self.tenant.view(&records).get::<User>(verification.user)?;
        Ok(user.map(|user| (user, verification)))
    }

    async fn email_changed(self, to: &str, name: Option<&str>) -> Result<TokenMail, RequestError> {
        let post_login_redirect = PostLoginRedirect::default();
        self.tenant
            .token_mail(MailKind::EmailChanged, to, name, UNDO_TTL, &post_login_redirect)
            .await
    }

    /// Requests another address for the caller. It replaces the current one when its reader confirms
    /// it. Requires a recent login or the user's password, and a recent factor if the user has one.
    pub async fn request_change(
        self,
        context: &Context,
        caller: &SessionCaller,
        email: &EmailAddress,
        password: Option<Plaintext>,
    ) -> Result<Profile, RequestError> {
        self.tenant.require_mail().await?;
        let context = &context.by(caller);
        let requested = self.tenant.propose_with(context, async {
            let permit = Reauthentication::of(self.tenant)
                .require_recent_login(context, caller, password)
                .await?;
            let to = email.as_str();
            let name = caller.active.user.profile.first_name.as_deref();
            let redirect = PostLoginRedirect::default();
            let change = RequestChange {
                email: to.into(),
                mail: self
                    .tenant
                    .token_mail(MailKind::EmailChange, to, name, TTL, &redirect)
                    .await?,
                notice: self.already_registered(to).await?,
                limit: self.tenant.node().mail_limits.email_verification,
            };
            Ok(PreparedCommand::new(&change)?.with_permit(permit))
        });
        Ok(requested.await?.reply)
    }

    /// Creates a token that verifies `email`, and the mail that contains it.
    pub(crate) async fn new_mail(
        self,
        email: &str,
        name: Option<&str>,
        post_login_redirect: &PostLoginRedirect,
    ) -> Result<TokenMail, RequestError> {
        self.tenant.token_mail(MailKind::Verification, email, name, TTL, post_login_redirect).await
    }

    /// Creates the mail that reports a registration attempt to the owner of an existing account.
    pub(crate) async fn already_registered(
        self,
        email: &str,
    ) -> Result<OutgoingMessage, RequestError> {
        let link = self.tenant.link("/ui/sign-in", &[("tenant", self.tenant.id().as_str())]);
        let message = MailContent::new(MailKind::AlreadyRegistered, email, link);
        self.tenant.outgoing_mail(&message, TTL).await
    }

    /// Creates the mail that reports removed credentials to the owner of an address. Their first
    /// login removes all credentials that were set up before it.
    pub(crate) async fn access_removed(self, email: &str) -> Result<OutgoingMessage, RequestError> {
        let link = self.tenant.link("/ui/forgot", &[("tenant", self.tenant.id().as_str())]);
        let message = MailContent::new(MailKind::AccessRemoved, email, link);
        self.tenant.outgoing_mail(&message, TTL).await
    }
}
