//! Hosted pages of SAML: the form of a request, and the button that follows a response without a flow.

use janua_base::ids::{ConnectionId, TenantId};
use janua_base::secret::{Purpose, Secret};
use janua_http::browser::posting_page;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Raw;
use janua_identity::single_sign_on::{Connections, REQUEST_PAGE, Saml};
use janua_identity::upstream::ProviderInfo;

use crate::hosted_flow::parameter;
use crate::page::Page;
use crate::upstream::{PROVIDER, ProviderButton};

/// The endpoint of the form.
pub fn endpoints() -> Vec<Endpoint> {
    vec![get(REQUEST_PAGE, Access::Public, Limit::SingleSignOn, post_request)]
}

async fn post_request(call: Call, _: Empty) -> Result<Raw, Error> {
    let state = Secret::given(&parameter(&call.query, "token").unwrap_or_default());
    let tenant = call.tenant_of(&state, Purpose::State).await?;
    let form = Saml::of(&tenant).request_form(&state).await?;
    posting_page::render(&form.action, &form.fields)
}

/// Returns the tenant and the connection in the path of an assertion consumer service.
pub fn addressed(path: &str) -> Option<(TenantId, ConnectionId)> {
    let (tenant, connection) =
        path.strip_prefix("/auth/saml/")?.strip_suffix("/acs")?.split_once('/')?;
    Some((tenant.parse().ok()?, connection.parse().ok()?))
}

/// Returns the button of the login page for its parameter `connection`.
///
/// Invariant: the parameter only shows a button, and never starts the login. Otherwise a link could send a
/// visitor through a hostile provider, which would replace their session with one of its choice.
pub async fn connection_button(page: &Page, call: &Call) -> Result<Option<ProviderButton>, Error> {
    let id = parameter(&call.query, "connection").and_then(|id| id.parse::<ConnectionId>().ok());
    let Some(id) = id else { return Ok(None) };
    let Some(name) = Connections::of(&page.owner).public_name(id).await? else { return Ok(None) };
    let provider = ProviderInfo { id: id.to_string(), name, enabled: true, known: false };
    let mut flow = page.frame.flow.with_provider(&provider.id);
    if flow.redirect.is_none() && flow.return_to.is_none() && flow.return_page.is_none() {
        flow.return_page = Some(crate::arrival::PATH.into());
    }
    let button = ProviderButton::new(page, &provider, &page.frame.t.provider_sign_in, PROVIDER);
    Ok(Some(ProviderButton { address: page.frame.action_in(&flow, PROVIDER), ..button }))
}
