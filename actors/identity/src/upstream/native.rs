//! Native login: a mobile app sends the ID token that it has received from a dialog of its operating system.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::{Context, DeviceInfo};
use janua_actors::settings::UpstreamProvider;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_services::upstream::{NativeToken, Provider, is_built_in};
use janua_state::features::upstream::{IssueNonce, LogInNatively, NativeNonce, NextStep};
use janua_state::frame::command::Rejection;
use janua_state::identity::failures::Dependency;

use super::{PostedName, ProviderLogin, UpstreamLogins};
use crate::single_sign_on::Connections;

/// The values that an app sends for a login.
pub struct NativeLogin {
    pub id_token: Secret,
    /// A nonce from [`UpstreamLogins::issue_nonce`].
    pub nonce: Secret,
    pub name: PostedName,
}

/// A provider that accepts native logins.
struct NativeProvider {
    provider: Provider,
    /// Client ids of the tenant's apps.
    client_ids: Vec<String>,
    /// Client id of logins in a browser, if the provider has one.
    web_client_id: Option<String>,
}

impl UpstreamLogins<'_> {
    /// Issues the nonce of one native login, and returns it with its expiry.
    ///
    /// # Errors
    /// - `LoginMethodDisabled` if the provider has no `nativeClientIds`, or the tenant allows no providers.
    /// - `NotFound` for an unknown or disabled provider.
    pub async fn issue_nonce(
        self,
        context: &Context,
        provider: &str,
    ) -> Result<(Timestamp, Secret), RequestError> {
        let issued = self.tenant.propose_with(context, async {
            self.native_provider(provider).await?;
            let random = self.tenant.node().clock.random::<32>();
            let nonce = Secret::given(&URL_SAFE_NO_PAD.encode(random));
            let issue = IssueNonce { nonce: nonce.hash(), provider: provider.into() };
            Ok(PreparedCommand::new(&issue)?.with_secrets(nonce))
        });
        issued.await?.with_secrets()
    }

    /// Logs in with the ID token of an app.
    ///
    /// # Errors
    /// - `InvalidCredentials` for an invalid token, and for a nonce that is unknown, expired or used.
    /// - Those of [`Self::issue_nonce`], and of every login through a provider.
    pub async fn log_in_natively(
        self,
        context: &Context,
        name: &str,
        sent: &NativeLogin,
    ) -> Result<ProviderLogin, RequestError> {
        let accepted = self.tenant.propose_with(context, async {
            let NativeProvider { provider, client_ids, web_client_id } =
                self.native_provider(name).await?;
            let nonce = sent.nonce.hash();
            // An invented nonce causes no call to the provider, and no log entry.
            match self.tenant.unused_token::<NativeNonce>(&nonce).await {
                Err(RequestError::Rejected(..)) => return Err(Rejection::InvalidCredentials.into()),
                found => found?,
            };
            let token = NativeToken {
                text: sent.id_token.expose(),
                nonce: sent.nonce.expose(),
                client_ids: &client_ids,
            };
            let upstream = &self.tenant.node().upstream;
            let verified = upstream.native_account(self.tenant.payer(None), &provider, token).await;
            let mut account =
                Connections::of(self.tenant).record_result(context, &provider, verified).await?;
            self.tenant.report_result(Dependency::Provider, name, None).await;
            // The id of an app would count as a change of the client, which lets another subject replace a link.
            account.client_id = web_client_id;
            sent.name.fill(&mut account);
            let (new, secrets) = self.tenant.new_session(context, &DeviceInfo::default()).await?;
            let login = self.login_command(account, NextStep::LogIn(new)).await?;
            Ok(PreparedCommand::new(&LogInNatively { nonce, login })?.with_secrets(secrets))
        });
        self.result(context, accepted.await?).await
    }

    async fn native_provider(self, name: &str) -> Result<NativeProvider, RequestError> {
        let cached = self.tenant.cached().await?;
        let own = cached.settings.oauth.get(name);
        let is_configured = self.tenant.node().upstream.configured.contains_key(name);
        if own.is_none() && !is_configured && !is_built_in(name) {
            return Err(Rejection::NotFound.into());
        }
        let own = own.filter(|own| !own.native_client_ids.is_empty());
        let own = own.ok_or(Rejection::LoginMethodDisabled)?;
        let client_ids = own.native_client_ids.clone();
        if let Some(provider) = self.merged_provider(&cached, name, Some(own))? {
            let web_client_id = Some(provider.client_id.clone());
            return Ok(NativeProvider { provider, client_ids, web_client_id });
        }
        // A product that has only apps needs no client for browsers.
        let own = UpstreamProvider { client_id: client_ids[0].clone(), ..own.clone() };
        let provider =
            self.merged_provider(&cached, name, Some(&own))?.ok_or(Rejection::NotFound)?;
        Ok(NativeProvider { provider, client_ids, web_client_id: None })
    }
}
