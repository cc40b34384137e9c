//! Login by magic link.

use std::time::Duration;

use janua_actors::context::{Context, DeviceInfo};
use janua_actors::error::RequestError;
use janua_actors::mail::{MailKind, PostLoginRedirect};
use janua_actors::proposal::{AcceptedCommand, PreparedCommand};
use janua_actors::redirect::{self, ReturnUrl};
use janua_actors::settings::{Registration, Settings};
use janua_actors::tenant::TenantRef;
use janua_base::email::EmailAddress;
use janua_base::ids::UserId;
use janua_base::pkce::Challenge;
use janua_base::secret::{Purpose, Secret};
use janua_state::features::magic_links::{MagicLink, MagicLinkId, Redeem, Send};
use janua_state::features::upstream::{FlowOutcome, NextStep};
use janua_state::frame::outbox::MailRequested;

use super::mfa::LoginResult;

/// Default validity of a magic link.
pub const USUAL_TTL: Duration = Duration::from_secs(15 * 60);

/// Allowed validity of a magic link, in seconds.
pub const TTL_SECONDS: std::ops::RangeInclusive<u64> = 60..=86_400;

/// Request for a magic link.
#[derive(Debug, Clone)]
pub struct LinkRequest {
    /// Address of the user who logs in.
    pub email: EmailAddress,
    /// Parameters with which the login continues.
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

impl TenantRef {
    /// Sends a magic link, if the address has an account or may register by the link. The work and
    /// the response are the same in every case.
    pub async fn send_magic_link(
        &self,
        context: &Context,
        request: LinkRequest,
    ) -> Result<MailRequested, RequestError> {
        let settings = self.settings().await?;
        let LinkRequest { email, mut post_login_redirect, ttl } = request;
        if let Some(url) = &mut post_login_redirect.redirect_uri {
            *url = redirect::checked(&settings, "redirectUrl", url)?.as_str().to_owned();
        }
        let requested = self.propose_with(context, async {
            let name = self.first_name(&email).await?;
            let (ms, random) = self.0.node.clock.id_bits();
            let (kind, to) = (MailKind::MagicLink, email.as_str());
            let mail =
                self.token_mail(kind, to, name.as_deref(), ttl, &post_login_redirect).await?;
            PreparedCommand::new(&Send {
                id: MagicLinkId::new(ms, random),
                email: to.into(),
                may_sign_up: may_sign_up(&settings),
                mail,
                redirect_url: post_login_redirect.redirect_uri.clone(),
                limit: self.0.node.mail_limits.magic_link,
            })
        });
        Ok(requested.await?.reply)
    }

    /// Exchanges a magic link for a session, or for a request for a second factor.
    pub async fn log_in_with_magic_link(
        &self,
        context: &Context,
        token: &Secret,
    ) -> Result<LoginResult, RequestError> {
        let redeemed = self.propose_with(context, self.log_in_by_link(context, token));
        match self.magic_link_result(context, redeemed.await?).await? {
            MagicLinkResult::LoggedIn(login_result) => Ok(*login_result),
            MagicLinkResult::Redirect(_) => {
                Err(RequestError::unavailable("a login has an unexpected outcome"))
            }
        }
    }

    /// Exchanges a magic link for a code, and returns `redirect_url` with that code. The page there
    /// exchanges the code for the session. With a challenge, only the client with the verifier can
    /// do so.
    pub async fn redirect_magic_link(
        &self,
        context: &Context,
        token: &Secret,
        redirect_url: &str,
        challenge: Option<Challenge>,
    ) -> Result<String, RequestError> {
        let url = redirect::checked(&*self.settings().await?, "redirect_uri", redirect_url)?;
        let redeemed = self.propose_with(context, self.issue_code_by_link(token, url, challenge));
        let (_, url) = redeemed.await?.with_secrets()?;
        Ok(url.expose().to_owned())
    }

    /// Exchanges a magic link for a code or a session. A code is issued if there is a redirect URL,
    /// in this request or in that for the link. Otherwise a session starts.
    pub async fn open_magic_link(
        &self,
        context: &Context,
        token: &Secret,
        redirect_url: Option<&str>,
        challenge: Option<Challenge>,
    ) -> Result<MagicLinkResult, RequestError> {
        let settings = self.settings().await?;
        let check = |url: &str| redirect::checked(&settings, "redirectUri", url);
        let given = redirect_url.map(check).transpose()?;
        let redeemed = self.propose_with(context, async {
            let url = match given {
                Some(url) => Some(url),
                // A page that is no longer on the tenant's list receives no code.
                None => self.link_of(token).await?.redirect_url.and_then(|url| check(&url).ok()),
            };
            match url {
                Some(url) => self.issue_code_by_link(token, url, challenge).await,
                None => self.log_in_by_link(context, token).await,
            }
        });
        self.magic_link_result(context, redeemed.await?).await
    }

    async fn log_in_by_link(
        &self,
        context: &Context,
        token: &Secret,
    ) -> Result<PreparedCommand<FlowOutcome>, RequestError> {
        let (new, secrets) = self.new_login(context, &DeviceInfo::default()).await?;
        let redeem = self.redeem_link(token, NextStep::LogIn(new)).await?;
        Ok(PreparedCommand::new(&redeem)?.with_secrets(secrets))
    }

    /// Prepares the exchange of a link for a code. The secret of the response is the redirect URL
    /// with the code.
    async fn issue_code_by_link(
        &self,
        token: &Secret,
        url: ReturnUrl,
        challenge: Option<Challenge>,
    ) -> Result<PreparedCommand<FlowOutcome>, RequestError> {
        let code = Secret::new(Purpose::Code, self.number(), &self.0.node.clock.random());
        let next = NextStep::IssueCode { code: code.hash(), challenge };
        let redeem = self.redeem_link(token, next).await?;
        let url = Secret::given(&url.with_parameters([("code", code.expose())]));
        Ok(PreparedCommand::new(&redeem)?.with_secrets(url))
    }

    async fn redeem_link(&self, token: &Secret, next: NextStep) -> Result<Redeem, RequestError> {
        let (ms, random) = self.0.node.clock.id_bits();
        let email = self.link_of(token).await?.email;
        Ok(Redeem {
            token: token.hash(),
            new_user: UserId::new(ms, random),
            may_sign_up: may_sign_up(&*self.settings().await?),
            notice: self.access_removed(&email).await?,
            next,
        })
    }

    async fn magic_link_result(
        &self,
        context: &Context,
        redeemed: AcceptedCommand<FlowOutcome>,
    ) -> Result<MagicLinkResult, RequestError> {
        let (outcome, secrets) = redeemed.with_secrets()?;
        match outcome {
            FlowOutcome::LoggedIn { login, .. } => Ok(MagicLinkResult::LoggedIn(Box::new(
                self.login_result(context, login, &secrets).await?,
            ))),
            _ => Ok(MagicLinkResult::Redirect(secrets.expose().to_owned())),
        }
    }

    /// Reads the payload of a link that is still valid. `apply` checks this again.
    async fn link_of(&self, token: &Secret) -> Result<MagicLink, RequestError> {
        self.unused_token(&token.hash()).await
    }
}

/// True if a magic link to an address without an account creates one.
fn may_sign_up(settings: &Settings) -> bool {
    settings.magic_link_signup && settings.registration == Registration::Open
}
