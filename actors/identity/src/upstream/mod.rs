//! Login through external providers: redirects to them, and their callbacks.
//!
//! The node that handles the request calls the provider. This happens outside every mailbox and
//! before any proposal. The command contains the provider's response.

mod account;
mod callback;
mod identities;
mod login;
mod native;
mod provider;
mod start;
mod tokens;

use std::collections::BTreeSet;

pub use callback::{
    CallbackParams, CallbackRedirect, FlowOwner, Outcome, PostedName, ProviderResponse,
};
use janua_actors::error::RequestError;
use janua_actors::settings::{Settings, UpstreamProvider, decrypt_setting};
use janua_actors::tenant::{CachedTenant, TenantRef};
use janua_base::ids::ConnectionId;
use janua_services::upstream::{
    AppleKey, KNOWN, MappedGroups, Provider, TenantProvider, TokenPolicy, name_of,
};
use janua_state::frame::command::Rejection;
use janua_state::identity::login_policy::LoginMethod;
pub use login::{CodeSource, ProviderLogin};
pub use native::NativeLogin;
pub use provider::FlowProvider;
pub use start::{FLOW_SECONDS, FlowParams, HOSTED_PAGE, MAX_HINT_LENGTH, SETUP_PAGE, StartedFlow};

use crate::single_sign_on::Connections;

/// Provider in the list for users.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderInfo {
    /// Identifier in URL paths.
    pub id: String,
    /// Display name.
    pub name: String,
    /// True if it can be used.
    pub enabled: bool,
    /// True if it is built in.
    pub known: bool,
}

/// Provider in the list for administrators.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderSetup {
    /// Identifier in URL paths.
    pub id: String,
    /// Display name.
    pub name: String,
    /// True if it can be used.
    pub enabled: bool,
    /// Origin of its client id; `None` if it has none.
    pub source: Option<ProviderSource>,
    /// The redirect URI to register at the provider.
    pub callback_url: String,
}

/// Origin of the client id of a provider.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProviderSource {
    Cluster,
    Tenant,
}

/// The logins of a tenant's users through external providers.
#[derive(Clone, Copy)]
pub struct UpstreamLogins<'a> {
    tenant: &'a TenantRef,
}

impl<'a> UpstreamLogins<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Lists the built-in providers, then the tenant's other ones.
    pub async fn providers(self) -> Result<Vec<ProviderInfo>, RequestError> {
        let settings = self.tenant.settings().await?;
        let mut listed = Vec::new();
        for id in self.provider_ids(&settings) {
            let enabled = self.find_provider(id).await?.is_some();
            let known = KNOWN.contains(&id);
            if enabled || known {
                let enabled = enabled && settings.login.methods.contains(&LoginMethod::Provider);
                listed.push(ProviderInfo { id: id.into(), name: name_of(id), enabled, known });
            }
        }
        Ok(listed)
    }

    /// Returns the issuer of a provider whose identities can be imported, or an empty text if the provider is not
    /// configured or not reachable. Returns `None` for an unknown name, and for the connection of an organization.
    pub(crate) async fn issuer_for_import(
        self,
        name: &str,
    ) -> Result<Option<String>, RequestError> {
        if name.parse::<ConnectionId>().is_ok() {
            return Ok(None);
        }
        let Some(provider) = self.find_provider(name).await? else {
            return Ok(KNOWN.contains(&name).then(String::new));
        };
        let issuer = self.tenant.node().upstream.issuer(self.tenant.payer(None), &provider).await;
        Ok(Some(issuer.unwrap_or_default()))
    }

    /// Lists the built-in providers, then all others that the deployment or the tenant has configured.
    pub async fn provider_setups(self) -> Result<Vec<ProviderSetup>, RequestError> {
        let node = self.tenant.node();
        let settings = self.tenant.settings().await?;
        let mut listed = Vec::new();
        for id in self.provider_ids(&settings) {
            let configured = node.upstream.configured.get(id);
            let (source, redirect_uris) = match (settings.oauth.get(id), configured) {
                (Some(own), _) if !own.client_id.is_empty() => {
                    (Some(ProviderSource::Tenant), &[][..])
                }
                (_, Some(one)) => (Some(ProviderSource::Cluster), &one.redirect_uris[..]),
                (_, None) => (None, &[][..]),
            };
            let callback_url = start::callback_url(id, redirect_uris, &self.tenant.urls());
            let enabled = self.find_provider(id).await?.is_some();
            listed.push(ProviderSetup {
                id: id.into(),
                name: name_of(id),
                enabled,
                source,
                callback_url,
            });
        }
        Ok(listed)
    }

    fn provider_ids(self, settings: &'a Settings) -> Vec<&'a str> {
        let configured = self.tenant.node().upstream.configured.keys();
        let others: BTreeSet<&String> = configured.chain(settings.oauth.keys()).collect();
        let others = others.into_iter().map(String::as_str).filter(|name| !KNOWN.contains(name));
        KNOWN.into_iter().chain(others).collect()
    }

    /// Finds a provider of the tenant or a connection by name. A disabled connection can be tested.
    async fn provider(self, name: &str) -> Result<FlowProvider, RequestError> {
        let found = match name.parse() {
            Ok(connection) => Connections::of(self.tenant).provider(connection).await?,
            Err(_) => self.find_provider(name).await?.map(|one| FlowProvider::OAuth(one.into())),
        };
        found.ok_or(Rejection::NotFound.into())
    }

    /// Finds a provider with which users can sign in.
    async fn enabled_provider(self, name: &str) -> Result<FlowProvider, RequestError> {
        let found = Some(self.provider(name).await?).filter(FlowProvider::is_enabled);
        found.ok_or(Rejection::NotFound.into())
    }

    /// The providers that new settings enable (true) or disable.
    pub(crate) fn switched_providers(
        self,
        cached: &CachedTenant,
        new: &Settings,
    ) -> Result<Vec<(String, bool)>, RequestError> {
        let mut switched = Vec::new();
        for name in BTreeSet::from_iter(cached.settings.oauth.keys().chain(new.oauth.keys())) {
            let is_enabled = self.is_usable(cached, new, name)?;
            if is_enabled != self.is_usable(cached, &cached.settings, name)? {
                switched.push((name.clone(), is_enabled));
            }
        }
        Ok(switched)
    }

    /// The names of the providers with which a browser or an app can sign in.
    pub(crate) async fn usable_providers(self) -> Result<Vec<String>, RequestError> {
        let cached = self.tenant.cached().await?;
        let mut usable = Vec::new();
        for name in self.provider_ids(&cached.settings) {
            if self.is_usable(&cached, &cached.settings, name)? {
                usable.push(name.to_owned());
            }
        }
        Ok(usable)
    }

    fn is_usable(
        self,
        cached: &CachedTenant,
        settings: &Settings,
        name: &str,
    ) -> Result<bool, RequestError> {
        let own = settings.oauth.get(name);
        Ok(self.merged_provider(cached, name, own)?.is_some()
            || own.is_some_and(|own| own.enabled && !own.native_client_ids.is_empty()))
    }

    /// Finds a provider of the cluster or the tenant.
    async fn find_provider(self, name: &str) -> Result<Option<Provider>, RequestError> {
        let cached = self.tenant.cached().await?;
        self.merged_provider(&cached, name, cached.settings.oauth.get(name))
    }

    /// Combines a tenant's settings for a provider with those of the cluster.
    fn merged_provider(
        self,
        cached: &CachedTenant,
        name: &str,
        own: Option<&UpstreamProvider>,
    ) -> Result<Option<Provider>, RequestError> {
        let own = own.map(|own| tenant_provider(cached, own));
        let configured = self.tenant.node().upstream.configured.get(name);
        Ok(Provider::find(name, configured, own.transpose()?.as_ref()))
    }
}

/// Converts the settings of a provider, and decrypts its secret.
fn tenant_provider(
    cached: &CachedTenant,
    own: &UpstreamProvider,
) -> Result<TenantProvider, RequestError> {
    let secret = own.client_secret.as_deref().map(|secret| decrypt_setting(cached, secret));
    let key = own.private_key.as_deref().map(|key| decrypt_setting(cached, key));
    Ok(TenantProvider {
        is_enabled: own.enabled,
        client_id: own.client_id.clone(),
        client_secret: secret.transpose()?,
        apple_key: key.transpose()?.map(|private_key| AppleKey {
            team_id: own.team_id.clone(),
            key_id: own.key_id.clone(),
            private_key,
        }),
        issuer: own.issuer.clone(),
        scopes: own.scopes.clone(),
        token_revision: own.store_tokens.then_some(cached.tenant.revision),
        groups: MappedGroups {
            names: own.group_mapping.iter().map(|entry| entry.group.clone()).collect(),
            claim: Some(own.groups_claim.clone()).filter(|claim| !claim.is_empty()),
        },
        policy: TokenPolicy {
            trusted_audiences: own.trusted_audiences.clone(),
            trust_email: own.trust_email,
            require_nonce: own.require_nonce,
        },
    })
}
