//! Login by magic link.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::mail::{MailKind, PostLoginRedirect};
use janua_actors::proposal::{AcceptedCommand, PreparedCommand, ProofOfWork, ProtectedAction};
use janua_actors::request::context::{Context, DeviceInfo};
use janua_actors::settings::Registration;
use janua_actors::settings::redirect::{self, ReturnUrl};
use janua_actors::tenant::TenantRef;
use janua_base::email::EmailAddress;
use janua_base::ids::{MagicLinkId, UserId};
use janua_base::pkce::Challenge;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_state::features::magic_links::{MagicLink, Redeem, Send};
use janua_state::features::upstream::{FlowOutcome, NextStep};
use janua_state::identity::email_verification::MailRequested;

use super::mfa::LoginResult;
use crate::email_verification::EmailVerification;
use crate::mfa::Mfa;

/// Default validity of a magic link.
pub const USUAL_TTL: Duration = Duration::from_secs(15 * 60);

/// Allowed validity of a magic link, in seconds.
pub const TTL_SECONDS: std::ops::RangeInclusive<u64> = 60..=86_400;

/// Request for a magic link.
#[derive(Debug, Clone)]
pub struct LinkRequest {
    /// Address of the user who logs in.
    pub email: EmailAddress,
    /// Parameters with which the login continues. The caller has checked their redirect URL.
    pub post_login_redirect: PostLoginRedirect,
    /// Validity of the link.
    pub ttl: Duration,
}

/// Result of redeeming a magic link.
#[derive(Debug, Clone)]
pub enum MagicLinkResult {
    /// A session, or a request for a second factor.
    LoggedIn(Box<LoginResult>),
    /// URL of a page, with a code that the page exchanges for the login.
    Redirect(String),
}

/// The magic links of a tenant.
#[derive(Clone, Copy)]
pub struct MagicLinks<'a> {
    tenant: &'a TenantRef,
}

impl<'a> MagicLinks<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Sends a magic link, if the address has an account or may register by the link. The work and
    /// the response are the same in every case.
    pub async fn send(
        self,
        context: &Context,
        request: LinkRequest,
    ) -> Result<MailRequested, RequestError> {
        let LinkRequest { email, post_login_redirect, ttl } = request;
        self.tenant.require_mail().await?;
        let protected = ProofOfWork::of(self.tenant, ProtectedAction::MagicLink);
        let requested = protected.propose_with(context, async {
            let name = self.tenant.first_name(&email).await?;
            let kind = MailKind::MagicLink;
            let to = email.as_str();
            let mail = self
                .tenant
                .token_mail(kind, to, name.as_deref(), ttl, &post_login_redirect)
                .await?;
            PreparedCommand::new(&Send {
                id: self.tenant.new_id(MagicLinkId::new),
                email: to.into(),
                may_sign_up: may_sign_up(self.tenant).await?,
                mail,
                redirect_url: post_login_redirect.redirect_uri.clone(),
                limit: self.tenant.node().mail_limits.magic_link,
                device_token: context.device_token,
            })
        });
        Ok(requested.await?.reply)
    }

    /// Exchanges a magic link for a session, or for a request for a second factor.
    pub async fn log_in(
        self,
        context: &Context,
        token: &Secret,
    ) -> Result<LoginResult, RequestError> {
        let redeemed = self.tenant.propose_with(context, self.prepare_login(context, token));
        match self.result(context, redeemed.await?).await? {
            MagicLinkResult::LoggedIn(login_result) => Ok(*login_result),
            MagicLinkResult::Redirect(_) => {
                Err(RequestError::unavailable("a login has an unexpected outcome"))
            }
        }
    }

    /// Exchanges a magic link for a code, and returns `redirect_url` with that code. The page there
    /// exchanges the code for the session. With a challenge, only the client with the verifier can
    /// do so.
    pub async fn redirect(
        self,
        context: &Context,
        token: &Secret,
        redirect_url: &str,
        challenge: Option<Challenge>,
    ) -> Result<String, RequestError> {
        let url = redirect::checked(&*self.tenant.settings().await?, "redirect_uri", redirect_url)?;
        let redeemed =
            self.tenant.propose_with(context, self.prepare_code(context, token, url, challenge));
        let (_, url) = redeemed.await?.with_secrets()?;
        Ok(url.expose().to_owned())
    }

    /// Exchanges a magic link for a code or a session. A code is issued if there is a redirect URL,
    /// in this request or in that for the link. Otherwise a session starts.
    pub async fn open(
        self,
        context: &Context,
        token: &Secret,
        redirect_url: Option<&str>,
        challenge: Option<Challenge>,
    ) -> Result<MagicLinkResult, RequestError> {
        let settings = self.tenant.settings().await?;
        let check = |url: &str| redirect::checked(&settings, "redirectUri", url);
        let given = redirect_url.map(check).transpose()?;
        let redeemed = self.tenant.propose_with(context, async {
            let url = match given {
                Some(url) => Some(url),
                // A page that is no longer on the tenant's list receives no code.
                None => self.link_of(token).await?.redirect_url.and_then(|url| check(&url).ok()),
            };
            match url {
                Some(url) => self.prepare_code(context, token, url, challenge).await,
                None => self.prepare_login(context, token).await,
            }
        });
        self.result(context, redeemed.await?).await
    }

    async fn prepare_login(
        self,
        context: &Context,
        token: &Secret,
    ) -> Result<PreparedCommand<FlowOutcome>, RequestError> {
        let (new, secrets) = self.tenant.new_session(context, &DeviceInfo::default()).await?;
        let redeem = self.redeem(context, token, NextStep::LogIn(new)).await?;
        Ok(PreparedCommand::new(&redeem)?.with_secrets(secrets))
    }

    /// Prepares the exchange of a link for a code. The secret of the response is the redirect URL
    /// with the code.
    async fn prepare_code(
        self,
        context: &Context,
        token: &Secret,
        url: ReturnUrl,
        challenge: Option<Challenge>,
    ) -> Result<PreparedCommand<FlowOutcome>, RequestError> {
        let code = self.tenant.new_secret(Purpose::Code);
        let next = NextStep::IssueCode { code: code.hash(), challenge, page_state: None };
        let redeem = self.redeem(context, token, next).await?;
        let url = Secret::given(&url.with_parameters([("code", code.expose())]));
        Ok(PreparedCommand::new(&redeem)?.with_secrets(url))
    }

    async fn redeem(
        self,
        context: &Context,
        token: &Secret,
        next: NextStep,
    ) -> Result<Redeem, RequestError> {
        self.redeem_for(context, &self.link_of(token).await?.email, token.hash(), next).await
    }

    /// Creates the command that redeems the token of a mail to this address.
    pub(crate) async fn redeem_for(
        self,
        context: &Context,
        email: &str,
        token: SecretHash,
        next: NextStep,
    ) -> Result<Redeem, RequestError> {
        Ok(Redeem {
            token,
            new_user: self.tenant.new_id(UserId::new),
            may_sign_up: may_sign_up(self.tenant).await?,
            proof: context.account_proof,
            notice: EmailVerification::of(self.tenant).access_removed(email).await?,
            next,
        })
    }

    async fn result(
        self,
        context: &Context,
        redeemed: AcceptedCommand<FlowOutcome>,
    ) -> Result<MagicLinkResult, RequestError> {
        let (outcome, secrets) = redeemed.with_secrets()?;
        match outcome {
            FlowOutcome::LoggedIn { login, .. } => Ok(MagicLinkResult::LoggedIn(Box::new(
                Mfa::of(self.tenant).login_result(context, login, &secrets).await?,
            ))),
            _ => Ok(MagicLinkResult::Redirect(secrets.expose().to_owned())),
        }
    }

    /// Rejects a link that was used or has expired. It stays valid otherwise.
    pub async fn require_unused(self, token: &Secret) -> Result<(), RequestError> {
        self.link_of(token).await.map(drop)
    }

    /// Reads the payload of a link that is still valid. `apply` checks this again.
    async fn link_of(self, token: &Secret) -> Result<MagicLink, RequestError> {
        self.tenant.unused_token(&token.hash()).await
    }
}

/// True if a link or code creates the accounts that `AccountSource::admit` accepts.
pub(crate) async fn may_sign_up(tenant: &TenantRef) -> Result<bool, RequestError> {
    let settings = tenant.settings().await?;
    Ok(match settings.registration {
        Registration::Open | Registration::Approval => settings.magic_link_signup,
        Registration::Invite => true,
        Registration::Closed => false,
    })
}
