//! Callbacks of providers (RFC 6749 §4.1.2).
//!
//! Decision: completing a flow requires proof that the client started it. A page that receives the
//! browser from the provider posts code and state, and proves that it requested them. A browser
//! that the provider redirects to this server must present the cookie from the start. This prevents
//! links that log a user in to another person's account (login CSRF, RFC 9700 §4.7). A link is
//! completed only in the session that requested it: with its access token, or with the cookie.

use janua_actors::error::RequestError;
use janua_actors::mail::PostLoginRedirect;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::{Context, DeviceInfo, HostedLogin};
use janua_actors::runtime::SessionCaller;
use janua_actors::settings::redirect::ReturnUrl;
use janua_base::pkce::Proof;
use janua_base::secret::{self, Secret, SecretHash};
use janua_base::upstream_account::Account;
use janua_services::upstream::Provider;
use janua_state::features::upstream::{
    Claim, Flow, FlowOutcome, LinkIdentity, NextStep, OfferLink, Purpose, Release,
};
use janua_state::frame::command::Rejection;
use janua_state::frame::one_time_token::OneTimeToken;
use sha2::{Digest, Sha256};

use super::account::ClaimedFlow;
use super::start::{FlowSecrets, flow_name};
use super::{FlowProvider, ProviderLogin, UpstreamLogins};
use crate::single_sign_on::Connections;

/// Parameters of a callback.
#[derive(Debug, Clone)]
pub struct CallbackParams {
    /// `state`
    pub state: Secret,
    pub response: ProviderResponse,
    /// `iss`: issuer of the response (RFC 9207).
    pub issuer: Option<String>,
    pub name: PostedName,
}

/// Name that Apple sends through the browser or an app. It has no signature, and only fills a new account.
#[derive(Debug, Clone, Default)]
pub struct PostedName {
    pub first: Option<String>,
    pub last: Option<String>,
}

impl PostedName {
    /// Adds the parts of the name that the provider has not signed.
    pub(super) fn fill(&self, account: &mut Account) {
        account.first_name = account.first_name.take().or_else(|| self.first.clone());
        account.last_name = account.last_name.take().or_else(|| self.last.clone());
    }
}

/// Response that a provider sends through the browser.
#[derive(Debug, Clone)]
pub enum ProviderResponse {
    /// `code`
    Code(Secret),
    /// `error` (RFC 6749 §4.1.2.1)
    Error(String),
}

/// Client that completes a flow.
pub struct FlowOwner {
    /// Proof for the challenge from the start of the flow (RFC 7636 §4.5).
    pub proof: Proof,
    /// Logged-in user, if the client has a session.
    pub caller: Option<SessionCaller>,
}

/// Redirect to the page that started a flow.
#[derive(Debug)]
pub struct CallbackRedirect {
    pub page: ReturnUrl,
    /// `state` that the page sent at the start.
    pub page_state: Option<String>,
    /// Result of the flow.
    pub outcome: Outcome,
}

/// Result of a flow, as its page receives it.
#[derive(Debug)]
pub enum Outcome {
    /// Code that the page exchanges for a login or a link.
    Code(Secret),
    /// The provider is linked.
    Linked,
    /// A test login was recorded, with this result.
    Tested { has_passed: bool },
    /// The provider returned this error.
    Denied(String),
    /// This server rejected the flow.
    Failed(RequestError),
}

impl CallbackParams {
    /// Returns the name of the flow, which distinguishes the flows of a browser.
    pub fn flow(&self) -> String {
        flow_name(&self.state)
    }
}

impl UpstreamLogins<'_> {
    /// Completes a flow for the page that the provider redirected the browser to.
    pub async fn complete(
        self,
        context: &Context,
        provider: &str,
        callback: &CallbackParams,
        by: &FlowOwner,
    ) -> Result<ProviderLogin, RequestError> {
        let mut release = None;
        let ended = self.tenant.propose_with(context, async {
            let provider = self.provider(provider).await?;
            // A SAML provider redirects to no page, so its flow always needs the cookie.
            if let FlowProvider::Saml(_) = provider {
                return Err(Rejection::InvalidToken.into());
            }
            let claim = self.claim_of(context);
            let flow = self.flow(context, &provider, callback, &claim).await?;
            if let Purpose::Link { user, session, .. } = flow.purpose {
                let caller = by.caller.as_ref().ok_or(Rejection::AuthenticationRequired)?;
                if (caller.user(), caller.session()) != (user, session) {
                    return Err(Rejection::InvalidToken.into());
                }
            }
            let claimed = ClaimedFlow { provider: &provider, flow, state: &callback.state, claim };
            self.claim(context, &claimed).await?;
            let secrets = self.secrets(claimed.state, &claimed.flow).await?;
            if !by.proof.answers(FlowSecrets::of(secrets.expose())?.challenge.as_ref()) {
                return Err(Rejection::InvalidToken.into());
            }
            let (account, tokens) =
                self.fetch_account(context, &claimed, &callback.response).await?;
            if let ProviderResponse::Code(code) = &callback.response {
                let exchanged = Some((code.hash(), account.clone(), tokens.clone()));
                release = Some(Release { state: callback.state.hash(), claim, exchanged });
            }
            match claimed.flow.purpose {
                Purpose::LogIn => {
                    let (new, secrets) =
                        self.tenant.new_session(context, &DeviceInfo::default()).await?;
                    let login = self.prepare_login(account, tokens, NextStep::LogIn(new)).await?;
                    Ok(login.with_secrets(secrets))
                }
                Purpose::Link { user, session, cookie } => {
                    Ok(PreparedCommand::new(&LinkIdentity { account, tokens })?
                        .in_session(user, session, cookie))
                }
                Purpose::Test => Err(Rejection::InvalidToken.into()),
            }
        });
        let ended = ended.await;
        if let (Err(RequestError::Rejected(Rejection::HookFailed, _)), Some(release)) =
            (&ended, release)
        {
            self.tenant.propose(&context.for_step(), release).await?;
        }
        self.result(context, ended?).await
    }

    /// Completes a flow for a browser that the provider redirected to this server. Returns the
    /// redirect to the page that started the flow. After an error there is no redirect, because
    /// that page is not known.
    pub async fn complete_redirect_flow(
        self,
        context: &Context,
        provider: &str,
        callback: &CallbackParams,
        browser: Option<&Secret>,
    ) -> Result<CallbackRedirect, RequestError> {
        let mut provider = self.provider(provider).await?;
        let claim = self.claim_of(context);
        let flow = self.flow(context, &provider, callback, &claim).await?;
        let known = browser.is_some_and(|browser| browser.hash() == flow.browser);
        if !known && matches!(flow.purpose, Purpose::LogIn | Purpose::Test) {
            return Err(Rejection::InvalidToken.into());
        }
        if let FlowProvider::OAuth(provider) = &mut provider {
            if let Some(connection) = &mut provider.connection {
                connection.is_test = flow.purpose == Purpose::Test;
            }
            self.requires_issuer(context, provider, callback).await?;
        }
        let page = self.page(&provider, Some(&flow.return_to)).await;
        let page = page.map_err(|error| match error {
            // The page is no longer listed.
            RequestError::Rejected(Rejection::InvalidInput, _) => Rejection::InvalidToken.into(),
            error => error,
        })?;
        let page_state = flow.page_state.clone();
        let context = &with_pending_request(context, page_state.as_deref().unwrap_or_default());
        let claimed = ClaimedFlow { provider: &provider, flow, state: &callback.state, claim };
        self.claim(context, &claimed).await?;
        let outcome = match self.outcome(context, &claimed, callback, known).await {
            // The page does not receive these errors: the request is retried.
            Err(error @ (RequestError::NotLeader(_) | RequestError::OutcomeUnknown { .. })) => {
                return Err(error);
            }
            outcome => outcome.unwrap_or_else(Outcome::Failed),
        };
        Ok(CallbackRedirect { page, page_state, outcome })
    }

    async fn outcome(
        self,
        context: &Context,
        claimed: &ClaimedFlow<'_>,
        callback: &CallbackParams,
        known: bool,
    ) -> Result<Outcome, RequestError> {
        let CallbackParams { response, name, .. } = callback;
        if claimed.flow.purpose == Purpose::Test {
            let mut has_passed = true;
            let record = async {
                let test = self.test_login(context, claimed, response).await?;
                has_passed = test.login.is_ok();
                PreparedCommand::new(&test)
            };
            self.tenant.propose_with(context, record).await?;
            return Ok(Outcome::Tested { has_passed });
        }
        if let Some(error) = claimed.denial(response) {
            self.record_denial(context, claimed, response).await;
            return Ok(Outcome::Denied(error.into()));
        }
        let done = self.tenant.propose_with(context, async {
            let (mut account, tokens) = self.fetch_account(context, claimed, response).await?;
            let code = self.tenant.new_secret(secret::Purpose::Code);
            let prepared = match claimed.flow.purpose {
                Purpose::LogIn => {
                    name.fill(&mut account);
                    let page_state = claimed.flow.page_state.as_deref().map(SecretHash::of);
                    let secrets = self.secrets(claimed.state, &claimed.flow).await?;
                    let challenge = FlowSecrets::of(secrets.expose())?.challenge;
                    let next = NextStep::IssueCode { code: code.hash(), challenge, page_state };
                    self.prepare_login(account, tokens, next).await?
                }
                Purpose::Link { user, session, cookie } if known => {
                    PreparedCommand::new(&LinkIdentity { account, tokens })?
                        .in_session(user, session, cookie)
                }
                Purpose::Link { user, session, cookie } => {
                    let offer =
                        PreparedCommand::new(&OfferLink { account, tokens, code: code.hash() })?;
                    offer.in_session(user, session, cookie)
                }
                Purpose::Test => return Err(Rejection::InvalidToken.into()),
            };
            Ok(prepared.with_secrets(code))
        });
        match done.await?.with_secrets()? {
            (FlowOutcome::CodeIssued, code) => Ok(Outcome::Code(code)),
            (FlowOutcome::Linked(_), _) => Ok(Outcome::Linked),
            (FlowOutcome::LoggedIn { .. } | FlowOutcome::Tested, _) => {
                Err(RequestError::unavailable("a callback has an unexpected outcome"))
            }
        }
    }

    /// Reads the flow of this `state`. It must be unused, or claimed by an earlier attempt of the
    /// same request.
    async fn flow(
        self,
        context: &Context,
        provider: &FlowProvider,
        callback: &CallbackParams,
        claim: &[u8; 16],
    ) -> Result<Flow, RequestError> {
        let records = self.tenant.read().await?;
        let found = self.tenant.view(&records).get::<OneTimeToken>(callback.state.hash())?;
        drop(records);
        let mut found = found.ok_or(Rejection::InvalidToken)?;
        let flow: Flow = found.payload()?.ok_or(Rejection::InvalidToken)?;
        if flow.claim == Some(*claim) {
            found.used = None;
        }
        found.unused(self.tenant.node().clock.now())?;
        // Mix-up attack: only the provider of the flow may complete it, and only with its own
        // issuer.
        let is_own = match (provider, &flow.response, &callback.response) {
            (FlowProvider::OAuth(_), None, _) => true,
            // Only the browser that has posted the SAML response has its code.
            (FlowProvider::Saml(connection), Some(received), ProviderResponse::Code(code)) => {
                received.code == code.hash() && connection.issuer() == flow.issuer
            }
            _ => false,
        };
        if flow.provider != provider.name() || !is_own {
            return Err(Rejection::InvalidToken.into());
        }
        if let (FlowProvider::OAuth(provider), Some(issuer)) = (provider, &callback.issuer)
            && !provider.can_respond_as(issuer, &flow.issuer)
        {
            return Err(
                Box::pin(Connections::of(self.tenant).reject_issuer(context, provider)).await
            );
        }
        Ok(flow)
    }

    /// Rejects a response without `iss` from a provider that always sends it.
    ///
    /// Invariant: a missing `iss` is an error if the provider announces that it sends one (RFC 9207).
    /// Otherwise an attacker could remove the parameter to bypass the check against mix-up attacks.
    async fn requires_issuer(
        self,
        context: &Context,
        provider: &Provider,
        back: &CallbackParams,
    ) -> Result<(), RequestError> {
        if back.issuer.is_some() {
            return Ok(());
        }
        let payer = self.tenant.payer(provider.organization());
        let must = self.tenant.node().upstream.requires_issuer(payer, provider).await;
        let must = Connections::of(self.tenant).record_result(context, provider, must).await?;
        if must {
            return Err(
                Box::pin(Connections::of(self.tenant).reject_issuer(context, provider)).await
            );
        }
        Ok(())
    }

    /// Generates the id of a claim. A retried request gets the same id.
    fn claim_of(self, context: &Context) -> [u8; 16] {
        match &context.operation {
            Some(operation) => {
                let digest =
                    Sha256::new_with_prefix("claim").chain_update(operation.key()).finalize();
                let mut claim = [0; 16];
                claim.copy_from_slice(&digest[..16]);
                claim
            }
            None => self.tenant.node().clock.random(),
        }
    }

    async fn claim(self, context: &Context, claimed: &ClaimedFlow<'_>) -> Result<(), RequestError> {
        let ClaimedFlow { provider, state, claim, .. } = claimed;
        let claim = Claim { state: state.hash(), provider: provider.name(), claim: *claim };
        self.tenant.propose(&context.for_step(), claim).await
    }
}

/// Adds the request of a client that waits for the login. The `state` of a hosted page is `<binding>.<its query>`.
fn with_pending_request(context: &Context, page_state: &str) -> Context {
    let (_, query) = page_state.split_once('.').unwrap_or_default();
    let found = url::form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "pending");
    let hosted_login = found.map(|(_, pending)| {
        let redirect = PostLoginRedirect { pending: Some(pending.into()), ..Default::default() };
        HostedLogin { cookie: None, redirect: Box::new(redirect) }
    });
    Context { hosted_login, ..context.clone() }
}
