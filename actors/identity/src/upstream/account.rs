//! The result at the provider of a claimed flow: an account, or an error.

use janua_actors::error::RequestError;
use janua_actors::proposal::text;
use janua_actors::request::context::Context;
use janua_base::secret::Secret;
use janua_base::upstream_account::Account;
use janua_saml::Reason;
use janua_services::upstream::{CodeExchange, LoginDemand};
use janua_state::features::upstream::{Flow, RecordTestLogin, Release, VerifiedLogin};
use janua_state::frame::command::Rejection;
use janua_state::identity::failures::Dependency;
use janua_state::identity::linked_accounts::ProviderTokens;
use janua_state::identity::single_sign_on::saml::{Failure, ReceivedAttributes};

use super::start::FlowSecrets;
use super::{FlowProvider, ProviderResponse, UpstreamLogins};
use crate::single_sign_on::Connections;

/// Flow that was claimed by one request.
pub(super) struct ClaimedFlow<'a> {
    pub provider: &'a FlowProvider,
    pub flow: Flow,
    pub state: &'a Secret,
    pub claim: [u8; 16],
}

impl ClaimedFlow<'_> {
    /// The error for the page, if the provider itself has reported one.
    pub fn denial<'r>(&self, response: &'r ProviderResponse) -> Option<&'r str> {
        match (response, self.saml_login()) {
            (ProviderResponse::Error(error), _) => Some(known_error(error)),
            (_, Some(Err(failure))) if failure.reason == Reason::Status.as_str() => {
                Some("access_denied")
            }
            _ => None,
        }
    }

    /// The content of the SAML response, if the flow has one.
    pub fn saml_login(&self) -> Option<&Result<VerifiedLogin, Failure>> {
        self.flow.response.as_ref().map(|response| &response.login)
    }
}

impl UpstreamLogins<'_> {
    /// Creates the record of a test login, which contains the reason of a failure.
    pub(super) async fn test_login(
        self,
        context: &Context,
        claimed: &ClaimedFlow<'_>,
        response: &ProviderResponse,
    ) -> Result<RecordTestLogin, RequestError> {
        let connection = claimed.flow.provider.parse().map_err(|_| Rejection::InvalidToken)?;
        let mut attributes = ReceivedAttributes::default();
        let login = match (response, claimed.saml_login()) {
            (_, Some(Ok(login))) => {
                attributes.clone_from(&login.attributes);
                Ok(login.account.clone())
            }
            (_, Some(Err(failure))) => Err(format!("{}: {}", failure.reason, failure.message)),
            (ProviderResponse::Error(error), None) => Err(known_error(error).to_owned()),
            (ProviderResponse::Code(_), None) => {
                match self.fetch_account(context, claimed, response).await {
                    Ok((account, _)) => Ok(account),
                    Err(RequestError::Unavailable { reason }) => Err(reason),
                    Err(RequestError::Rejected(_, details)) => {
                        Err(details.into_iter().map(|detail| detail.message).collect())
                    }
                    Err(error) => return Err(error),
                }
            }
        };
        Ok(RecordTestLogin { connection, login, attributes })
    }

    /// Requests the user's account from the provider. If it does not respond, the claim is
    /// released, and the browser can retry.
    pub(super) async fn fetch_account(
        self,
        context: &Context,
        claimed: &ClaimedFlow<'_>,
        response: &ProviderResponse,
    ) -> Result<(Account, Option<ProviderTokens>), RequestError> {
        let fetched = self.fetch_account_once(context, claimed, response).await;
        if let Err(RequestError::Unavailable { .. } | RequestError::Overloaded { .. }) = &fetched {
            let release =
                Release { state: claimed.state.hash(), claim: claimed.claim, exchanged: None };
            self.tenant.propose(&context.for_step(), release).await?;
        }
        fetched
    }

    /// Stores an error that the OpenID provider of a connection has sent through the browser.
    pub(super) async fn record_denial(
        self,
        context: &Context,
        claimed: &ClaimedFlow<'_>,
        response: &ProviderResponse,
    ) {
        if let (FlowProvider::OAuth(provider), ProviderResponse::Error(error)) =
            (claimed.provider, response)
        {
            Box::pin(Connections::of(self.tenant).record_denial(context, provider, error)).await;
        }
    }

    async fn fetch_account_once(
        self,
        context: &Context,
        claimed: &ClaimedFlow<'_>,
        response: &ProviderResponse,
    ) -> Result<(Account, Option<ProviderTokens>), RequestError> {
        let ProviderResponse::Code(code) = response else {
            self.record_denial(context, claimed, response).await;
            return Err(Rejection::InvalidCredentials.into());
        };
        let upstream = &self.tenant.node().upstream;
        let ClaimedFlow { provider: FlowProvider::OAuth(provider), flow, .. } = claimed else {
            let login = claimed.saml_login().and_then(|login| login.as_ref().ok());
            return Ok((login.ok_or(Rejection::InvalidCredentials)?.account.clone(), None));
        };
        let payer = self.tenant.payer(provider.organization());
        let connections = Connections::of(self.tenant);
        let issuer = upstream.issuer(payer, provider).await;
        // The settings may have changed since the flow started.
        if connections.record_result(context, provider, issuer).await? != flow.issuer {
            return Err(Rejection::InvalidToken.into());
        }
        if let Some((_, account, tokens)) =
            flow.exchanged.as_ref().filter(|(hash, ..)| *hash == code.hash())
        {
            return Ok((account.clone(), tokens.clone()));
        }
        let secrets = self.secrets(claimed.state, flow).await?;
        let FlowSecrets { verifier, nonce, demand, .. } = FlowSecrets::of(secrets.expose())?;
        let redirect_uri = &flow.redirect_uri;
        let callback = CodeExchange { redirect_uri, code: code.expose(), nonce, verifier, demand };
        let key = self.tenant.encryption_key().await?;
        let fetched = upstream.account(payer, provider, callback).await;
        let (mut account, tokens) = connections.record_result(context, provider, fetched).await?;
        self.tenant.report_result(Dependency::Provider, &provider.name, None).await;
        account.client_id = Some(provider.client_id.clone());
        let tokens = self.encrypt_tokens(&key, provider, tokens, &flow.scope)?;
        let is_plain_login = flow.is_plain_login;
        Ok((account, tokens.map(|tokens| ProviderTokens { is_plain_login, ..tokens })))
    }

    /// Decrypts the secrets of a flow.
    pub(super) async fn secrets(self, state: &Secret, flow: &Flow) -> Result<Secret, RequestError> {
        text(self.tenant.cached().await?.key.decrypt(&state.hash().0, &flow.secrets)?)
    }

    /// Reads the demand for a new login of a flow.
    pub(crate) async fn login_demand(
        self,
        state: &Secret,
        flow: &Flow,
    ) -> Result<Option<LoginDemand>, RequestError> {
        Ok(FlowSecrets::of(self.secrets(state, flow).await?.expose())?.demand)
    }
}

/// Returns errors of RFC 6749 §4.1.2.1 and OpenID Connect Core §3.1.2.6 unchanged. Any other
/// becomes `server_error`.
fn known_error(error: &str) -> &str {
    match error {
        "access_denied"
        | "invalid_request"
        | "unauthorized_client"
        | "invalid_scope"
        | "unsupported_response_type"
        | "temporarily_unavailable"
        | "interaction_required"
        | "login_required"
        | "account_selection_required"
        | "consent_required" => error,
        _ => "server_error",
    }
}
