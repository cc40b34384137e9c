//! Start of a provider flow: the redirect to the provider.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::request::pkce;
use janua_actors::runtime::SessionCaller;
use janua_actors::settings::redirect::{ReturnUrl, not_listed};
use janua_actors::tenant::TenantUrls;
use janua_base::pkce::Challenge;
use janua_base::secret::{self, Secret};
use janua_base::timestamp::Timestamp;
use janua_services::hashing::Plaintext;
use janua_services::upstream::{AuthorizationRequest, LoginDemand, Provider};
use janua_state::features::upstream::{Begin, Flow, Purpose};
use zeroize::Zeroizing;

use super::{FlowProvider, UpstreamLogins};
use crate::reauthentication::Reauthentication;
use crate::single_sign_on::{Connections, RequestForm, Saml};

/// Maximum duration of a flow, in seconds.
pub const FLOW_SECONDS: u64 = 600;

/// Path of the hosted page that receives the result of a flow, below the public address.
pub const HOSTED_PAGE: &str = "/ui/callback";

/// Path of the hosted page that sets up a connection. Its test logins end there.
pub const SETUP_PAGE: &str = "/ui/setup";

/// Maximum length of a page's `state`. Hosted pages store the whole login flow in it.
const MAX_PAGE_STATE_LENGTH: usize = 12 * 1024;

/// Maximum length of the address for the form of the provider.
pub const MAX_HINT_LENGTH: usize = 256;

/// Maximum length of a list of scopes.
const MAX_SCOPE_LENGTH: usize = 512;

/// Parameters of a flow that a page starts.
#[derive(Debug, Clone, Default)]
pub struct FlowParams {
    /// Page that receives the browser after the flow.
    pub redirect_uri: Option<String>,
    /// `state` that is returned to the page.
    pub page_state: Option<String>,
    /// Scopes that replace the default ones, separated by spaces.
    pub scope: Option<String>,
    /// PKCE challenge for the code that the page receives.
    pub challenge: Option<Challenge>,
    /// Address that the user has entered, for the form of the provider.
    pub login_hint: Option<String>,
    /// True if a session at the provider is not sufficient.
    pub reauthenticate: bool,
}

/// Flow that has started.
#[derive(Clone)]
pub struct StartedFlow {
    /// URL that the browser is redirected to.
    pub location: String,
    /// The form at that URL, if the provider needs one. A response with it saves the redirect.
    pub form: Option<RequestForm>,
    /// Name that distinguishes the flows of a browser.
    pub flow: String,
    /// Secret that the browser must present after the redirect.
    pub browser: Secret,
}

/// Derives the name of a flow from its `state`, which the name does not reveal.
pub(super) fn flow_name(state: &Secret) -> String {
    state.hash().0[..6].iter().map(|byte| format!("{byte:02x}")).collect()
}

impl UpstreamLogins<'_> {
    /// Starts a login at `provider` (RFC 6749 §4.1.1).
    pub async fn start(
        self,
        context: &Context,
        provider: &str,
        start: FlowParams,
    ) -> Result<StartedFlow, RequestError> {
        let provider = self.enabled_provider(provider).await?;
        let context = &context.for_step();
        self.propose_flow(context, self.prepare_flow(context, &provider, start, Purpose::LogIn))
            .await
    }

    /// Starts a flow that links `provider` to the caller's account. Requires a recent login or the
    /// user's password.
    pub async fn start_link(
        self,
        context: &Context,
        caller: &SessionCaller,
        provider: &str,
        start: FlowParams,
        password: Option<Plaintext>,
    ) -> Result<StartedFlow, RequestError> {
        let mut provider = self.enabled_provider(provider).await?;
        caller.active.user.require_local()?;
        // The new tokens replace the stored ones, so they need the scopes granted so far.
        if let FlowProvider::OAuth(provider) = &mut provider {
            let records = self.tenant.read().await?;
            let stored =
                self.tenant.view(&records).provider_tokens(caller.user(), &provider.name)?;
            provider.scopes.extend(stored.into_iter().flat_map(|stored| stored.tokens.scopes));
        }
        let context = &context.by(caller);
        let departing = async {
            Connections::of(self.tenant).require_linkable(&provider.name(), caller.user()).await?;
            let permit = Reauthentication::of(self.tenant)
                .require_recent_login(context, caller, password)
                .await?;
            Reauthentication::of(self.tenant).require_recent_factor(caller).await?;
            let purpose = Purpose::Link {
                user: caller.user(),
                session: caller.session(),
                cookie: caller.cookie(),
            };
            Ok(self.prepare_flow(context, &provider, start, purpose).await?.with_permit(permit))
        };
        self.propose_flow(context, departing).await
    }

    /// Stores a flow that `prepare_flow` creates, and returns its redirect.
    pub async fn propose_flow(
        self,
        context: &Context,
        departing: impl Future<Output = Result<PreparedCommand<()>, RequestError>>,
    ) -> Result<StartedFlow, RequestError> {
        let ((), started) = self.tenant.propose_with(context, departing).await?.with_secrets()?;
        let started = StartedFlow::of_secret(&started)?;
        Ok(StartedFlow { form: Saml::of(self.tenant).form_at(&started.location).await?, ..started })
    }

    /// Creates the command that starts a flow, with its secrets and the URL at the provider.
    pub async fn prepare_flow(
        self,
        context: &Context,
        provider: &FlowProvider,
        start: FlowParams,
        purpose: Purpose,
    ) -> Result<PreparedCommand<()>, RequestError> {
        let page = self.page(provider, start.redirect_uri.as_deref()).await?;
        let page_state = short(start.page_state, "state", MAX_PAGE_STATE_LENGTH)?;
        let scopes = short(start.scope, "scope", MAX_SCOPE_LENGTH)?.map(scopes).transpose()?;
        let node = self.tenant.node();
        let is_plain_login = purpose == Purpose::LogIn && scopes.is_none();
        let state = self.tenant.new_secret(secret::Purpose::State);
        let browser = Secret::given(&URL_SAFE_NO_PAD.encode(node.clock.random::<32>()));
        let nonce = URL_SAFE_NO_PAD.encode(node.clock.random::<32>());
        let verifier = Secret::given(&URL_SAFE_NO_PAD.encode(node.clock.random::<32>()));
        let login_hint = short(start.login_hint, "login_hint", MAX_HINT_LENGTH)?;
        let mut scope = String::new();
        let (issuer, redirect_uri, location) = match provider {
            FlowProvider::OAuth(provider) => {
                let payer = self.tenant.payer(provider.organization());
                let connections = Connections::of(self.tenant);
                let issuer = node.upstream.issuer(payer, provider).await;
                let issuer = connections.record_result(context, provider, issuer).await?;
                let redirect_uri = match provider.name.parse() {
                    Ok(id) if provider.organization().is_some() => {
                        connections.callback_url(id, connections.find(id).await?.as_ref())
                    }
                    _ => select_redirect_uri(provider, &page, &self.tenant.urls()),
                };
                let authorization = AuthorizationRequest {
                    redirect_uri: &redirect_uri,
                    state: &state,
                    nonce: &nonce,
                    verifier: verifier.expose(),
                    scopes,
                    login_hint,
                    reauthenticate: start.reauthenticate,
                };
                let url = node.upstream.authorization_url(payer, provider, authorization).await?;
                scope.extend(
                    url.query_pairs().filter(|(name, _)| name == "scope").map(|(_, value)| value),
                );
                (issuer, redirect_uri, url.into())
            }
            FlowProvider::Saml(connection) => {
                let url = Saml::of(self.tenant)
                    .login_url(connection, &state, start.reauthenticate)
                    .await?;
                (
                    connection.issuer().into(),
                    Connections::of(self.tenant).callback_url(connection.id, None),
                    url,
                )
            }
        };
        let demand = start.reauthenticate.then(|| LoginDemand(node.clock.now()));
        let kept = FlowSecrets {
            verifier: verifier.expose(),
            nonce: &nonce,
            demand,
            challenge: start.challenge,
        };
        let kept = kept.to_text();
        let secrets = self.tenant.cached().await?.key.encrypt(
            node.clock.random(),
            &state.hash().0,
            kept.as_bytes(),
        )?;
        let flow = Flow {
            provider: provider.name(),
            issuer,
            secrets,
            redirect_uri,
            scope,
            return_to: page.as_str().to_owned(),
            page_state,
            browser: browser.hash(),
            purpose,
            claim: None,
            response: None,
            exchanged: None,
            is_plain_login,
        };
        let started = StartedFlow { location, form: None, flow: flow_name(&state), browser };
        let begin = PreparedCommand::new(&Begin { state: state.hash(), flow })?;
        Ok(begin.with_secrets(started.to_secret()))
    }

    /// Validates the page that receives the browser after the flow. It must be listed by the
    /// tenant, registered with the provider, or the hosted one.
    pub(super) async fn page(
        self,
        provider: &FlowProvider,
        given: Option<&str>,
    ) -> Result<ReturnUrl, RequestError> {
        let settings = self.tenant.settings().await?;
        let hosted =
            [HOSTED_PAGE, SETUP_PAGE].map(|page| format!("{}{page}", self.tenant.urls().base));
        let listed = settings.redirect_urls.iter().chain(provider.redirect_uris());
        let listed = listed.chain(&hosted);
        let given = given.ok_or_else(|| RequestError::missing("redirect_uri"))?;
        ReturnUrl::find(listed.map(String::as_str), given)
            .or_else(|| ReturnUrl::find_hosted(&hosted, given))
            .ok_or_else(|| not_listed("redirect_uri", given))
    }
}

/// The values that a provider's response must match, stored encrypted. None contains a space.
pub(super) struct FlowSecrets<'a> {
    /// PKCE verifier for the provider.
    pub verifier: &'a str,
    /// Nonce that the provider's ID token must contain.
    pub nonce: &'a str,
    /// The demand for a new login that the provider has received.
    pub demand: Option<LoginDemand>,
    /// PKCE challenge of the page that started the flow.
    pub challenge: Option<Challenge>,
}

impl<'a> FlowSecrets<'a> {
    fn to_text(&self) -> Zeroizing<String> {
        let Self { verifier, nonce, demand, challenge } = self;
        let demand = demand.map(|LoginDemand(time)| time.unix_ms().to_string()).unwrap_or_default();
        let challenge = challenge.as_ref().map(|challenge| format!(" {}", challenge.encode()));
        format!("{verifier} {nonce} {demand}{}", challenge.unwrap_or_default()).into()
    }

    pub fn of(text: &'a str) -> Result<Self, RequestError> {
        let mut parts = text.split(' ');
        let (Some(verifier), Some(nonce)) = (parts.next(), parts.next()) else {
            return Err(RequestError::unavailable("the secrets of a flow are incomplete"));
        };
        let demand = parts
            .next()
            .and_then(|ms| ms.parse().ok())
            .map(Timestamp::from_unix_ms)
            .map(LoginDemand);
        let challenge =
            parts.next().map(|text| pkce::challenge(Some(text), Some(Challenge::METHOD)));
        Ok(Self { verifier, nonce, demand, challenge: challenge.transpose()?.flatten() })
    }
}

impl StartedFlow {
    /// Joins the fields with spaces. None contains a space.
    fn to_secret(&self) -> Secret {
        let text = format!("{} {} {}", self.flow, self.browser.expose(), self.location);
        Secret::given(&Zeroizing::new(text))
    }

    fn of_secret(secret: &Secret) -> Result<Self, RequestError> {
        let mut parts = secret.expose().splitn(3, ' ');
        match (parts.next(), parts.next(), parts.next()) {
            (Some(flow), Some(browser), Some(location)) => Ok(Self {
                location: location.into(),
                form: None,
                flow: flow.into(),
                browser: Secret::given(browser),
            }),
            _ => Err(RequestError::unavailable("a recorded flow is incomplete")),
        }
    }
}

fn short(text: Option<String>, field: &str, max: usize) -> Result<Option<String>, RequestError> {
    match text {
        Some(text) if text.len() > max => {
            Err(RequestError::field(field, format!("must have at most {max} bytes")))
        }
        text => Ok(text.filter(|text| !text.is_empty())),
    }
}

/// Parses a list of scopes (RFC 6749 §3.3).
fn scopes(text: String) -> Result<Vec<String>, RequestError> {
    let may = |byte: u8| byte.is_ascii_graphic() && byte != b'"' && byte != b'\\';
    if !text.bytes().all(|byte| byte == b' ' || may(byte)) {
        return Err(RequestError::field("scope", "must be scopes separated by spaces"));
    }
    Ok(text.split(' ').filter(|scope| !scope.is_empty()).map(str::to_owned).collect())
}

/// Returns the redirect URI for a flow that ends at `page`. This is the page itself if it is
/// registered with the provider, otherwise a URL of this server.
fn select_redirect_uri(provider: &Provider, page: &ReturnUrl, urls: &TenantUrls) -> String {
    let registered = provider.redirect_uris.iter().map(String::as_str);
    if let Some(page) = ReturnUrl::find(registered, page.as_str()) {
        return page.as_str().to_owned();
    }
    callback_url(&provider.name, &provider.redirect_uris, urls)
}

/// Returns the callback of a provider at this server: one that the deployment has registered, unless the tenant has its
/// own domain, or else that below the tenant's URL.
pub(super) fn callback_url(name: &str, registered: &[String], urls: &TenantUrls) -> String {
    let path = format!("/auth/oauth/{name}/callback");
    let here = registered.iter().find(|uri| uri.ends_with(&path) && urls.own.url.is_none());
    here.cloned().unwrap_or_else(|| format!("{}{path}", urls.base))
}

#[cfg(test)]
mod tests {
    use janua_services::upstream::DeploymentProvider;

    use super::*;

    #[test]
    fn the_redirect_uri_is_a_registered_page_or_the_callback() {
        let page = "https://app.example/cb";
        let deployed = DeploymentProvider::default();
        let mut found = Provider::find("google", Some(&deployed), None).expect("one");
        let returns = ReturnUrl::find([page], page).expect("a page");
        let mut urls = TenantUrls::default();
        urls.base = "https://id.example".into();
        let back = |found: &Provider| select_redirect_uri(found, &returns, &urls);
        assert_eq!(back(&found), "https://id.example/auth/oauth/google/callback");
        found.redirect_uris = vec!["https://b.example/auth/oauth/google/callback".into()];
        assert_eq!(back(&found), found.redirect_uris[0]);
        found.redirect_uris.push(page.into());
        assert_eq!(back(&found), page);
    }
}
