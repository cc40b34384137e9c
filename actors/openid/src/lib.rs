//! Use cases and actors of the OpenID provider. Each tenant is one [`Provider`].

mod access_token;
mod admission;
mod approvals;
mod authentication;
mod authorization;
mod callbacks;
mod claims;
mod client_keys;
mod client_metadata;
mod client_references;
mod client_rules;
mod clients;
mod custom_claims;
mod device;
mod documents;
mod dpop;
mod error;
mod exchange;
mod forward_auth;
mod grants;
mod introspection;
mod jwt;
mod keys;
mod logout;
mod realm;
mod redirect_origins;
mod redirect_patterns;
mod resources;
mod role_claims;
mod saml_certificates;
mod saml_messages;
mod saml_metadata;
mod saml_rules;
mod sdk_rules;
mod token;
mod trusted_issuers;
mod workloads;

use std::hash::Hash;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use janua_actors::error::RequestError;
use janua_actors::extension::{Extension, ExtensionFactory, WaitingClient};
use janua_actors::runtime::LocalNode;
use janua_actors::settings::Settings;
use janua_actors::tenant::TenantRef;
use janua_base::caches;
use janua_base::error::StorageError;
use janua_base::payer::Payer;
use janua_base::timestamp::Timestamp;
use janua_openid_state::{
    Client, EntityIdOwner, Failure, Logout, ProviderSettings, ResourceServer, Verdict,
};
pub use janua_saml::identity_provider::{Login as SamlLogin, Purpose as SamlPurpose};
use janua_services::outbound::{DeliveryClient, DeliverySettings};
use janua_state::frame::effect::Effect;
use janua_state::frame::record::Record;
use janua_state::frame::view::View;
use parking_lot::RwLock;
use quick_cache::sync::Cache;
use ractor::{Actor, ActorCell, ActorRef, SpawnErr};
use serde::Deserialize;

pub use self::access_token::claimed_client;
pub use self::approvals::IdTokenHint;
pub use self::authentication::{ASSERTION_TYPES, Credentials};
pub use self::authorization::{
    AccountAction, ActionRequest, AuthorizationRequest, Callback, CodeRequest, Completion,
    LoginRequirements, Pending, Prompt, ResponseMode, Step, Target,
};
pub use self::claims::{ACR_MFA, ACR_SINGLE, CLAIMS};
pub use self::client_metadata::ClientMetadata;
pub use self::client_references::{RequestedExchange, RequestedResource, RequestedServers};
pub use self::client_rules::check_redirect_uri;
pub use self::clients::{ChosenCredentials, explain_organization, without_deleted};
pub use self::device::POLL_INTERVAL;
pub use self::dpop::DpopProof;
pub use self::error::{ErrorCode, OAuthError, shorten};
pub use self::forward_auth::{IdentityHeaders, LoginState, ProxiedSite, VisitorCheck};
pub use self::jwt::{CLIENT_ALGORITHMS, claimed_text};
use self::logout::{LogoutMessage, LogoutSender};
pub use self::realm::REALM_PATHS;
pub use self::redirect_origins::redirect_target;
pub use self::saml_certificates::encrypt_saml_key;
pub use self::saml_messages::{SamlTarget, SessionIndex};
pub use self::saml_metadata::SamlMetadata;
pub use self::sdk_rules::require_same_kind;
pub use self::token::{TokenGrant, TokenRequest, Tokens};
pub use self::trusted_issuers::TrustedIssuerFields;

/// Configuration of the OpenID provider.
#[derive(Debug, Clone)]
pub struct ProviderOptions {
    /// Maximum number of a tenant's self-registered clients without a grant.
    pub unused_registrations: u32,
    /// Maximum number of those from one IP address.
    pub unused_registrations_per_address: u32,
    /// Maximum number of grants of a user.
    pub grants_per_user: u32,
    /// Times of the further back-channel logout requests, since the first failure.
    pub logout_retries: Vec<Duration>,
    /// Base URL of the console, if it has its own.
    pub admin_url: Option<String>,
}

impl Default for ProviderOptions {
    fn default() -> Self {
        Self {
            unused_registrations: 10_000,
            unused_registrations_per_address: 1000,
            grants_per_user: 200,
            logout_retries: [5, 60, 600].map(Duration::from_secs).into(),
            admin_url: None,
        }
    }
}

/// Returns the extension, for the options of the runtime.
pub fn extension(options: ProviderOptions) -> ExtensionFactory {
    Box::new(|node| {
        let pools = DeliverySettings { pool: "logouts", slow_pool: "slow_logouts" };
        Ok(Arc::new(Shared {
            options,
            keys: cache("openid_keys", keys::MAX_CACHED),
            saml_signers: cache("saml_keys", keys::MAX_CACHED),
            client_keys: cache("client_keys", client_keys::MAX_CACHED),
            documents: cache("client_documents", documents::MAX_DOCUMENTS),
            polls: cache("device_polls", device::MAX_POLLS),
            refused_uris: cache("refused_uris", redirect_patterns::MAX_CLIENTS),
            logout_client: DeliveryClient::new(&node.outbound, pools)
                .map_err(RequestError::unavailable)?,
            logout_sender: RwLock::default(),
        }))
    })
}

/// The OpenID provider of one tenant.
#[derive(Clone)]
pub struct Provider {
    pub(crate) tenant: TenantRef,
    pub(crate) shared: Arc<Shared>,
}

impl Provider {
    /// Fails if the runtime lacks the extension.
    pub fn of(tenant: &TenantRef) -> Result<Self, RequestError> {
        Ok(Self { tenant: tenant.clone(), shared: tenant.node().extension()? })
    }

    /// The tenant.
    pub fn tenant(&self) -> &TenantRef {
        &self.tenant
    }

    /// The tenant's policy for OAuth clients.
    pub async fn settings(&self) -> Result<ProviderSettings, RequestError> {
        provider_settings(&*self.tenant.settings().await?)
    }

    /// The `iss` of the provider's tokens.
    pub fn issuer(&self) -> String {
        self.tenant.urls().issuer.clone()
    }

    /// True for the present issuer and for a former one.
    pub(crate) fn is_own_issuer(&self, issuer: &str) -> bool {
        self.tenant.urls().accepted_issuers.iter().any(|own| own == issuer)
    }

    /// The published URL of an endpoint, such as `token`.
    pub fn endpoint(&self, name: &str) -> String {
        match REALM_PATHS.iter().find(|(known, _)| *known == name).filter(|_| self.is_realm()) {
            Some((_, path)) => format!("{}/{path}", self.issuer()),
            None => format!("{}/oauth/{name}", self.issuer()),
        }
    }

    /// The issuer that the tenant has without `issuerPath`. The endpoints always answer below it.
    pub fn url_by_id(&self) -> String {
        format!("{}/tenants/{}", self.tenant.urls().base, self.tenant.id())
    }

    /// The issuer that the tenant has without a domain. The endpoints answer below it too.
    pub(crate) fn url_at_cluster(&self) -> String {
        format!("{}/tenants/{}", self.tenant.urls().base_at(None), self.tenant.id())
    }

    /// The URLs by which a proof or an assertion may name an endpoint.
    pub(crate) fn endpoint_urls(&self, name: &str) -> [String; 4] {
        let below = |issuer: String| format!("{issuer}/oauth/{name}");
        [
            self.endpoint(name),
            below(self.issuer()),
            below(self.url_by_id()),
            below(self.url_at_cluster()),
        ]
    }

    /// The current time.
    pub fn now(&self) -> Timestamp {
        self.tenant.node().clock.now()
    }

    /// Runs a linearizable read of the tenant's records.
    pub(crate) async fn read<T>(
        &self,
        read: impl FnOnce(&View<'_>) -> Result<T, StorageError>,
    ) -> Result<T, RequestError> {
        let records = self.tenant.read().await?;
        Ok(read(&self.tenant.view(&records))?)
    }

    /// Checks a rule on the tenant's current records.
    pub(crate) async fn check<T>(
        &self,
        rule: impl FnOnce(&View<'_>) -> Result<T, Failure>,
    ) -> Result<Verdict<T>, RequestError> {
        self.read(|view| Verdict::of(rule(view))).await
    }

    /// The share of outgoing calls for a client. Anybody can register one with a slow server.
    pub(crate) fn payer(&self, is_self_registered: bool) -> Payer {
        let tenant = self.tenant.payer(None);
        if is_self_registered { tenant.in_background() } else { tenant }
    }
}

/// State that the providers of a node share.
pub(crate) struct Shared {
    options: ProviderOptions,
    keys: keys::KeyCache,
    saml_signers: saml_certificates::SignerCache,
    client_keys: client_keys::ClientKeys,
    documents: documents::Documents,
    polls: device::Polls,
    refused_uris: redirect_patterns::RefusedUris,
    logout_client: DeliveryClient,
    logout_sender: RwLock<Option<ActorRef<LogoutMessage>>>,
}

impl Extension for Shared {
    fn name(&self) -> &'static str {
        "openid"
    }

    fn start(
        self: Arc<Self>,
        node: Arc<LocalNode>,
        supervisor: ActorCell,
    ) -> Option<BoxFuture<'static, Result<ActorCell, SpawnErr>>> {
        Some(Box::pin(async move {
            let (sender, _) =
                Actor::spawn_linked(None, LogoutSender, (node, self), supervisor).await?;
            Ok(sender.get_cell())
        }))
    }

    fn notify(&self, effects: &[Effect]) {
        for effect in effects {
            if let Effect::Records { tenant, kind: Logout::KIND, .. } = *effect
                && let Some(sender) = &*self.logout_sender.read()
            {
                // A stopped sender reads all pending logouts when it restarts.
                let _ = sender.cast(LogoutMessage::Added(tenant));
            }
        }
    }

    fn waiting_client<'a>(
        &'a self,
        tenant: &'a TenantRef,
        pending: &'a str,
    ) -> BoxFuture<'a, Result<Option<WaitingClient>, RequestError>> {
        Box::pin(async move {
            let provider = Provider::of(tenant)?;
            let request = provider.decrypt_pending::<AuthorizationRequest>(pending);
            let Some(AuthorizationRequest { client_id: id, .. }) = request else { return Ok(None) };
            let client = provider.read(|view| Client::find(view, &id)).await?;
            let name = client.filter(|it| !it.is_self_registered()).map(|it| it.settings.name);
            Ok(Some(WaitingClient { id, name }))
        })
    }

    fn count_issuer_dependents(
        &self,
        view: &View<'_>,
    ) -> Result<Vec<(&'static str, usize)>, RequestError> {
        Ok(vec![("samlClients", view.list::<EntityIdOwner>(())?.len())])
    }

    fn check_settings(&self, view: &View<'_>, settings: &Settings) -> Result<(), RequestError> {
        if ResourceServer::find(view, &settings.tokens.audience)?.is_some() {
            let rule = "must differ from the identifier of every resource server";
            return Err(RequestError::field("settings.tokens.audience", rule));
        }
        Ok(())
    }
}

/// Reads the section of the provider from the settings of a tenant.
fn provider_settings(settings: &Settings) -> Result<ProviderSettings, RequestError> {
    let section = settings.sections.get(ProviderSettings::NAME).map(ProviderSettings::deserialize);
    let section = section.transpose().map_err(|error| RequestError::unavailable(error.to_string()));
    Ok(section?.unwrap_or_default())
}

/// Creates a cache whose size appears in the metrics.
fn cache<K, V>(name: &'static str, capacity: usize) -> Arc<Cache<K, V>>
where
    K: Eq + Hash + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
{
    caches::counted(name, Cache::new(capacity), Cache::len)
}
