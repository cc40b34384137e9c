//! Verification of email addresses.

use std::time::Duration;

use janua_base::email::EmailAddress;
use janua_base::ids::UserId;
use janua_base::secret::Secret;
use janua_services::hashing::Plaintext;
use janua_state::capability::email_verification::{
    Confirm, Confirmation, Request, RequestChange, Send, Verification,
};
use janua_state::capability::limits::{ActionLimit, Bucket};
use janua_state::capability::users::{Profile, User};
use janua_state::one_time_token::OneTimeToken;
use janua_state::outbox::{MailRequested, OutgoingMessage, TokenMail};

use crate::context::Context;
use crate::error::RequestError;
use crate::mail::{MailContent, MailKind, PostLoginRedirect};
use crate::proposal::PreparedCommand;
use crate::runtime::SessionCaller;
use crate::tenant::TenantRef;

/// Validity of a verification token.
const TTL: Duration = Duration::from_secs(48 * 3600);

/// Time in which the reader of an old address can undo its change.
const UNDO_TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// Evidence that a client presents with the token of a mail.
#[derive(Clone, Copy)]
pub enum TokenHolder<'a> {
    /// No evidence.
    Nothing,
    /// A session, of any account.
    Session(&'a SessionCaller),
    /// The browser in which the account was registered.
    Registration,
}

impl TenantRef {
    /// Sends a verification mail to the caller, unless their address is verified.
    pub async fn send_verification(
        &self,
        context: &Context,
        caller: &SessionCaller,
    ) -> Result<MailRequested, RequestError> {
        let context = &context.by(caller);
        let requested = self.propose_with(context, async {
            let profile = &caller.active.user.profile;
            let (email, name) = (profile.email.as_str(), profile.first_name.as_deref());
            let mail = self.verification(email, name, &PostLoginRedirect::default()).await?;
            let limit = self.0.node.mail_limits.email_verification;
            PreparedCommand::new(&Send { email: email.into(), mail, limit })
        });
        Ok(requested.await?.reply)
    }

    /// Sends a verification mail for a client without a session. It is sent only if `email`
    /// belongs to an account and is not verified. The work is the same in every case.
    pub async fn request_verification(
        &self,
        context: &Context,
        email: &EmailAddress,
        post_login_redirect: &PostLoginRedirect,
    ) -> Result<MailRequested, RequestError> {
        let requested = self.propose_with(context, async {
            let name = self.first_name(email).await?;
            let bucket = Bucket::VerificationByAnybody;
            let limit = ActionLimit { bucket, ..self.0.node.mail_limits.email_verification };
            let mail =
                self.verification(email.as_str(), name.as_deref(), post_login_redirect).await?;
            PreparedCommand::new(&Request { email: email.as_str().into(), mail, limit })
        });
        Ok(requested.await?.reply)
    }

    /// Verifies the caller's address with the token that was sent to it. A token for another
    /// address is rejected.
    pub async fn confirm_own_email(
        &self,
        context: &Context,
        token: &Secret,
        caller: &SessionCaller,
    ) -> Result<Confirmation, RequestError> {
        self.confirm_for(&context.by(caller), token, Some(caller.user())).await
    }

    /// Verifies the address that a token was sent to, for any client with the token.
    ///
    /// A session of that account proves that account and mailbox have the same owner. So does the
    /// browser in which the account was registered. A session of another account proves nothing.
    /// A new address needs a session of the account.
    pub async fn confirm_email(
        &self,
        context: &Context,
        token: &Secret,
        holder: TokenHolder<'_>,
    ) -> Result<Confirmation, RequestError> {
        let own = match holder {
            TokenHolder::Session(caller) if self.was_sent_to(token, caller).await? => {
                return self.confirm_own_email(context, token, caller).await;
            }
            TokenHolder::Registration => self.user_of(token).await?,
            TokenHolder::Nothing | TokenHolder::Session(_) => None,
        };
        self.confirm_for(context, token, own).await
    }

    async fn confirm_for(
        &self,
        context: &Context,
        token: &Secret,
        user: Option<UserId>,
    ) -> Result<Confirmation, RequestError> {
        let confirmed = self.propose_with(context, async {
            let undo = match self.address_to_replace(token).await? {
                Some(profile) => Some(self.email_changed(&profile).await?),
                None => None,
            };
            PreparedCommand::new(&Confirm { token: token.hash(), user, undo })
        });
        Ok(confirmed.await?.reply)
    }

    /// Returns the profile of a user whose address a token replaces.
    async fn address_to_replace(&self, token: &Secret) -> Result<Option<Profile>, RequestError> {
        let records = self.0.shard.read().await?;
        let view = self.0.view(&records);
        let Some(found) = view.get::<OneTimeToken>(token.hash())? else { return Ok(None) };
        let Some(verification) = found.payload::<Verification>()? else { return Ok(None) };
        let user = view.get::<User>(verification.user)?;
        let profile = user.map(|user| user.profile);
        Ok(profile.filter(|profile| profile.email != verification.email))
    }

    async fn email_changed(&self, profile: &Profile) -> Result<TokenMail, RequestError> {
        let (kind, name) = (MailKind::EmailChanged, profile.first_name.as_deref());
        let post_login_redirect = PostLoginRedirect::default();
        self.token_mail(kind, &profile.email, name, UNDO_TTL, &post_login_redirect).await
    }

    /// Requests another address for the caller. It replaces the current one when its reader confirms
    /// it. Requires a recent login or the user's password.
    pub async fn request_email_change(
        &self,
        context: &Context,
        caller: &SessionCaller,
        email: &EmailAddress,
        password: Option<Plaintext>,
    ) -> Result<Profile, RequestError> {
        let context = &context.by(caller);
        let requested = self.propose_with(context, async {
            let permit = self.require_recent_login(context, caller, password).await?;
            let (to, name) = (email.as_str(), caller.active.user.profile.first_name.as_deref());
            let redirect = PostLoginRedirect::default();
            let change = RequestChange {
                email: to.into(),
                mail: self.token_mail(MailKind::EmailChange, to, name, TTL, &redirect).await?,
                notice: self.already_registered(to).await?,
                limit: self.0.node.mail_limits.email_verification,
            };
            Ok(PreparedCommand::new(&change)?.with_permit(permit))
        });
        Ok(requested.await?.reply)
    }

    /// True if a token was sent to the caller's address.
    async fn was_sent_to(
        &self,
        token: &Secret,
        caller: &SessionCaller,
    ) -> Result<bool, RequestError> {
        let is_ours = caller.tenant.id() == self.id();
        Ok(is_ours && self.user_of(token).await? == Some(caller.user()))
    }

    /// Finds the user whose address a token verifies.
    async fn user_of(&self, token: &Secret) -> Result<Option<UserId>, RequestError> {
        let records = self.0.shard.read().await?;
        let found = self.0.view(&records).get::<OneTimeToken>(token.hash())?;
        let payload = found.map(|found| found.payload::<Verification>()).transpose()?;
        Ok(payload.flatten().map(|verification| verification.user))
    }

    /// Creates a token that verifies `email`, and the mail that contains it.
    pub(crate) async fn verification(
        &self,
        email: &str,
        name: Option<&str>,
        post_login_redirect: &PostLoginRedirect,
    ) -> Result<TokenMail, RequestError> {
        self.token_mail(MailKind::Verification, email, name, TTL, post_login_redirect).await
    }

    /// Creates the mail that reports a registration attempt to the owner of an existing account.
    pub(crate) async fn already_registered(
        &self,
        email: &str,
    ) -> Result<OutgoingMessage, RequestError> {
        let message = MailContent {
            kind: MailKind::AlreadyRegistered,
            to: email.into(),
            name: None,
            link: self.link("/ui/sign-in", &[("tenant", self.id().as_str())]),
            valid_ms: None,
            invitation: None,
        };
        self.outgoing_mail(&message, TTL).await
    }

    /// Creates the mail that reports removed credentials to the owner of an address. Their first
    /// login removes all credentials that were set up before it.
    pub(crate) async fn access_removed(
        &self,
        email: &str,
    ) -> Result<OutgoingMessage, RequestError> {
        let message = MailContent {
            kind: MailKind::AccessRemoved,
            to: email.into(),
            name: None,
            link: self.link("/ui/forgot", &[("tenant", self.id().as_str())]),
            valid_ms: None,
            invitation: None,
        };
        self.outgoing_mail(&message, TTL).await
    }
}
