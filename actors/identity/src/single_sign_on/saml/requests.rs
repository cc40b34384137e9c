//! Requests to identity providers, by HTTP-Redirect or HTTP-POST (SAML Bindings §3.4 and §3.5).

use janua_actors::error::RequestError;
use janua_base::secret::Secret;
use janua_saml::AuthnRequest;
use janua_state::features::upstream::Flow;
use janua_state::frame::command::Rejection;
use janua_state::identity::single_sign_on::Connection;

use super::extension::SamlRuntime;
use super::{Peers, Saml, request_id, unavailable};
use crate::single_sign_on::Connections;
use crate::upstream::UpstreamLogins;

/// Path of the hosted page with a [`RequestForm`], for clients that can only open a URL.
pub const REQUEST_PAGE: &str = "/ui/saml";

/// The form that a browser posts to an identity provider.
#[derive(Clone)]
pub struct RequestForm {
    /// The URL of the provider.
    pub action: String,
    /// `SAMLRequest` and `RelayState`.
    pub fields: [(&'static str, String); 2],
}

impl Saml<'_> {
    /// Returns the URL that sends the request of a flow to the identity provider.
    pub(crate) async fn login_url(
        self,
        connection: &Connection,
        state: &Secret,
        forces_login: bool,
    ) -> Result<String, RequestError> {
        if connection.metadata().is_some_and(|idp| idp.needs_post) {
            return Ok(self.request_page() + state.expose());
        }
        self.encode_request(connection, state, forces_login).await
    }

    /// Returns the form at the URL of a login, if that is the [`REQUEST_PAGE`].
    pub(crate) async fn form_at(self, url: &str) -> Result<Option<RequestForm>, RequestError> {
        let Some(state) = url.strip_prefix(&self.request_page()) else { return Ok(None) };
        self.request_form(&Secret::given(state)).await.map(Some)
    }

    /// Returns the form of an open flow whose provider needs HTTP-POST.
    pub async fn request_form(self, state: &Secret) -> Result<RequestForm, RequestError> {
        let flow: Flow = self.tenant.unused_token(&state.hash()).await?;
        let id = flow.provider.parse().map_err(|_| Rejection::InvalidToken)?;
        let connection = Connections::of(self.tenant).find(id).await?;
        let connection =
            connection.filter(|one| flow.awaits_response(one)).ok_or(Rejection::InvalidToken)?;
        let idp =
            connection.metadata().filter(|idp| idp.needs_post).ok_or(Rejection::InvalidToken)?;
        let demand = UpstreamLogins::of(self.tenant).login_demand(state, &flow).await?;
        let request = self.encode_request(&connection, state, demand.is_some()).await?;
        let fields = [("SAMLRequest", request), ("RelayState", state.expose().to_owned())];
        Ok(RequestForm { action: idp.sso_url.clone(), fields })
    }

    fn request_page(self) -> String {
        format!("{}{REQUEST_PAGE}?token=", self.tenant.urls().base)
    }

    /// Returns the request in the provider's binding: a form field or a URL.
    async fn encode_request(
        self,
        connection: &Connection,
        state: &Secret,
        forces_login: bool,
    ) -> Result<String, RequestError> {
        let Peers { urls, private_key, idp } = self.peers(connection).await?;
        let state = state.clone();
        let now = self.tenant.node().clock.now();
        let encode = move || {
            let id = &request_id(&state);
            let relay_state = state.expose();
            let request = AuthnRequest { id, relay_state, forces_login, now };
            if idp.needs_post {
                urls.with_names(|sp| sp.login_field(&private_key, &idp, &request))
            } else {
                urls.with_names(|sp| sp.login_url(&private_key, &idp, &request))
            }
        };
        let payer = self.tenant.payer(Some(connection.organization));
        let pool = &self.tenant.node().extension::<SamlRuntime>()?.pool;
        pool.run(payer, encode).await?.map_err(unavailable)
    }
}
