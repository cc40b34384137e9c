//! Result of a login through a provider, returned directly or for a one-time code.

use janua_actors::error::RequestError;
use janua_actors::proposal::{AcceptedCommand, PreparedCommand};
use janua_actors::request::context::{Context, DeviceInfo};
use janua_actors::runtime::SessionCaller;
use janua_actors::settings::Registration;
use janua_base::ids::UserId;
use janua_base::pkce::Proof;
use janua_base::secret::{Secret, SecretHash};
use janua_base::upstream_account::Account;
use janua_state::features::upstream::{
    CompleteLink, CompleteProviderLogin, FlowOutcome, LinkedIdentity, LoginCode, NextStep,
    PendingLink, RedeemCode,
};
use janua_state::frame::command::Rejection;
use janua_state::frame::one_time_token::OneTimeToken;
use janua_state::identity::api_keys::ApiKey;
use janua_state::identity::linked_accounts::{Identity, ProviderTokens};
use janua_state::identity::sessions::SessionTransfer;
use janua_state::identity::users::Profile;

use super::UpstreamLogins;
use crate::email_verification::EmailVerification;
use crate::mfa::{LoginResult, Mfa};

/// Result of a completed provider flow.
#[derive(Debug, Clone)]
pub enum ProviderLogin {
    /// The user is logged in.
    LoggedIn {
        /// A session, or a request for a second factor.
        login_result: LoginResult,
        /// True if the login created the account.
        is_new_user: bool,
    },
    /// A logged-in user has linked a provider.
    Linked {
        /// Profile of the user.
        profile: Profile,
        identity: Identity,
    },
}

/// The provider and the `state` that a page names with a code.
#[derive(Debug, Clone, Copy)]
pub struct CodeSource<'a> {
    pub provider: &'a str,
    /// `state` that the page has sent at the start.
    pub page_state: Option<&'a str>,
}

impl CodeSource<'_> {
    /// True if the code is the result of a flow with these values.
    ///
    /// Invariant: a page that sends the `state` of its own start redeems no code of another flow. Otherwise an attacker
    /// could sign the page's visitor in to the attacker's account (login CSRF).
    fn has_issued(self, token: &OneTimeToken) -> Result<bool, RequestError> {
        if let Some(link) = token.payload::<PendingLink>()? {
            // Its session already binds a link.
            return Ok(link.account.provider == self.provider);
        }
        Ok(token.payload::<LoginCode>()?.is_some_and(|code| {
            code.login.provider.as_deref() == Some(self.provider)
                && code.page_state == self.page_state.map(SecretHash::of)
        }))
    }
}

impl UpstreamLogins<'_> {
    /// Exchanges a code for a login, if the client presents the proof. A code for a link is valid
    /// only in the session that requested the link. `key` is the secret key of the request, if it has one.
    ///
    /// Invariant: a secret key redeems only the codes of its own application. A key without an application
    /// redeems only codes without one. Otherwise a user whom an application denies could sign in to it with a
    /// code that was issued for another one.
    pub async fn redeem(
        self,
        context: &Context,
        code: &Secret,
        proof: Proof,
        caller: Option<&SessionCaller>,
        key: Option<&ApiKey>,
        source: Option<CodeSource<'_>>,
    ) -> Result<ProviderLogin, RequestError> {
        let redeemed = self.tenant.propose_with(context, async {
            let records = self.tenant.read().await?;
            let token = self.tenant.view(&records).get::<OneTimeToken>(code.hash())?;
            // An unknown code causes no log entry.
            let token = token.ok_or(Rejection::InvalidToken)?;
            if let Some(source) = source
                && !source.has_issued(&token)?
            {
                return Err(Rejection::InvalidToken.into());
            }
            let application = token.payload::<SessionTransfer>()?.and_then(|it| it.application());
            if key.is_some_and(|key| key.application != application) {
                return Err(Rejection::InvalidToken.into());
            }
            // A link is bound to its session, regardless of other parameters in the request.
            if token.is::<PendingLink>() {
                let caller = caller.ok_or(Rejection::AuthenticationRequired)?;
                let link = PreparedCommand::new(&CompleteLink { code: code.hash() })?;
                return Ok(link.in_session(caller.user(), caller.session(), caller.cookie()));
            }
            let (new, secrets) = self.tenant.new_session(context, &DeviceInfo::default()).await?;
            let redeem = RedeemCode { code: code.hash(), proof, new };
            Ok(PreparedCommand::new(&redeem)?.with_secrets(secrets))
        });
        self.result(context, redeemed.await?).await
    }

    /// Prepares a login with an account at a provider.
    pub(super) async fn prepare_login(
        self,
        account: Account,
        tokens: Option<ProviderTokens>,
        next: NextStep,
    ) -> Result<PreparedCommand<FlowOutcome>, RequestError> {
        let complete = CompleteProviderLogin { tokens, ..self.login_command(account, next).await? };
        PreparedCommand::new(&complete)
    }

    /// Creates the command of such a login, with the rules of the tenant.
    pub(crate) async fn login_command(
        self,
        account: Account,
        next: NextStep,
    ) -> Result<CompleteProviderLogin, RequestError> {
        let settings = self.tenant.settings().await?;
        // Without an address, no existing account matches, and the mail is not sent.
        let notice = EmailVerification::of(self.tenant)
            .access_removed(account.email.as_deref().unwrap_or_default())
            .await?;
        let provider = settings.oauth.get(&account.provider);
        let registration = provider.and_then(|own| own.registration);
        Ok(CompleteProviderLogin {
            new_user: self.tenant.new_id(UserId::new),
            may_register: registration != Some(Registration::Closed),
            needs_verified_email: settings.hide_existing_accounts,
            account,
            tokens: None,
            notice,
            next,
        })
    }

    pub(super) async fn result(
        self,
        context: &Context,
        accepted: AcceptedCommand<FlowOutcome>,
    ) -> Result<ProviderLogin, RequestError> {
        if let FlowOutcome::Linked(linked) = accepted.reply {
            let LinkedIdentity { profile, identity } = *linked;
            return Ok(ProviderLogin::Linked { profile, identity });
        }
        match accepted.with_secrets()? {
            (FlowOutcome::LoggedIn { login, is_new_user }, secrets) => {
                Ok(ProviderLogin::LoggedIn {
                    login_result: Mfa::of(self.tenant)
                        .login_result(context, login, &secrets)
                        .await?,
                    is_new_user,
                })
            }
            _ => Err(RequestError::unavailable("a login has an unexpected outcome")),
        }
    }
}
