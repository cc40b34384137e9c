//! Hosted pages of SAML: the form of a request, and the login that follows a response without a flow.

use http::StatusCode;
use http::header::SET_COOKIE;
use janua_actors::session::Usage;
use janua_base::ids::{ConnectionId, TenantId};
use janua_base::secret::{Purpose, Secret};
use janua_http::browser::{flow_cookie, posting_page};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::{Code, Error};
use janua_http::request::input::Empty;
use janua_http::response::output::Raw;
use janua_identity::single_sign_on::{Connections, REQUEST_PAGE, Saml, TILE_PAGE};
use janua_identity::upstream::{FLOW_SECONDS, ProviderInfo, UpstreamLogins};

use crate::cookies::Cookie;
use crate::hosted_flow::parameter;
use crate::page::{Page, see_other};
use crate::sign_in;
use crate::upstream::{self, PROVIDER, ProviderButton};

/// Time in which a second unsolicited response counts as the answer to the request that the first has caused.
const LOOP_SECONDS: u64 = 60;

/// The endpoints of the pages.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(REQUEST_PAGE, Access::Public, Limit::SingleSignOn, post_request),
        get(TILE_PAGE, Access::Public, Limit::SingleSignOn, follow_tile),
    ]
}

async fn post_request(call: Call, _: Empty) -> Result<Raw, Error> {
    let state = Secret::given(&parameter(&call.query, "token").unwrap_or_default());
    let tenant = call.tenant_of(&state, Purpose::State).await?;
    let form = Saml::of(&tenant).request_form(&state).await?;
    posting_page::render(&form.action, &form.fields)
}

/// Continues after a valid unsolicited response. Unlike its post, this request has the browser's cookies.
///
/// Invariant: it starts no login in a browser that has a session.
async fn follow_tile(call: Call, _: Empty) -> Result<Raw, Error> {
    let mut page = Page::of_flow(&call, "").await?;
    let id = parameter(&call.query, "connection").and_then(|id| id.parse::<ConnectionId>().ok());
    let Some(id) = id else { return page.go_to(sign_in::PATH).map(Raw) };
    let to_button = || page.go_to_with(sign_in::PATH, &format!("connection={id}")).map(Raw);
    let token = parameter(&call.query, "token").unwrap_or_default();
    if call.is_head || !Saml::of(&page.owner).is_tile_token(id, &token) {
        return to_button();
    }
    if let Some(caller) = page.authenticate(&call, Usage::Passive).await? {
        if caller.active.session.connection.is_none_or(|(_, own)| own != id) {
            return to_button();
        }
        return match page.arrive_from_tile(&call, caller.user(), caller.session()).await? {
            Some(response) => Ok(response),
            None => page.go_to("/ui/account").map(Raw),
        };
    }
    page.frame.flow.provider = Some(id.to_string());
    page.frame.flow.return_page = Some(crate::arrival::PATH.into());
    if Cookie::Tile.of(&call.app, &call.headers) == page.frame.flow.provider {
        return end_loop(page, &call, id).await;
    }
    start_login(&page, &call, &id.to_string()).await
}

async fn start_login(page: &Page, call: &Call, connection: &str) -> Result<Raw, Error> {
    let logins = UpstreamLogins::of(&page.owner);
    let started = logins.start(&call.context(), connection, upstream::start(page)).await?;
    let mut response = match &started.form {
        Some(form) => posting_page::render(&form.action, &form.fields)?.0,
        None => see_other(&started.location)?,
    };
    let cookie = flow_cookie::set(call, &started.flow, &started.browser, FLOW_SECONDS)?;
    response.headers_mut().append(SET_COOKIE, cookie);
    Cookie::Tile.set(&call.app, &mut response, connection, LOOP_SECONDS);
    Ok(page.with_form_cookie(response))
}

/// Fails a login whose provider has returned neither `InResponseTo` nor `RelayState`.
async fn end_loop(page: Page, call: &Call, id: ConnectionId) -> Result<Raw, Error> {
    Saml::of(&page.owner).record_ignored_request(&call.context(), id).await;
    let Raw(mut response) = upstream::failed(page, Code::InvalidCredentials.as_str())?;
    *response.status_mut() = StatusCode::UNAUTHORIZED;
    Cookie::Tile.clear(&call.app, &mut response);
    Ok(Raw(response))
}

/// Returns the tenant and the connection in the path of an assertion consumer service.
pub fn addressed(path: &str) -> Option<(TenantId, ConnectionId)> {
    let (tenant, connection) =
        path.strip_prefix("/auth/saml/")?.strip_suffix("/acs")?.split_once('/')?;
    Some((tenant.parse().ok()?, connection.parse().ok()?))
}

/// Returns the button of the login page for its parameter `connection`.
///
/// Invariant: a link to this page starts no login. Otherwise a hostile provider could replace a visitor's session.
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
    Ok(Some(ProviderButton { address: flow.to(PROVIDER), ..button }))
}
