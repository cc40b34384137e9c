//! Logout at the request of a client (OpenID Connect RP-Initiated Logout).

use askama::Template;
use garde::Validate;
use http::StatusCode;
use janua_actors::runtime::SessionCaller;
use janua_base::ids::SessionId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::input::{Empty, Form};
use janua_http::output::Raw;
use janua_openid_actors::{OAuthError, Pending, Provider};
use janua_pages::cookies::Cookie;
use janua_pages::frame::Frame;
use janua_pages::notice::{Anchor, Notice};
use janua_pages::page::{Page, see_other};
use janua_pages::texts::fill;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::response::{leave, with_query};
use super::texts::Texts;
use super::views::{self, Subject};
use super::{FormText, first_page};
use crate::authorization_parameters::MAX_STATE_LENGTH;
use crate::parameters::Parameters;
use crate::protocol;

const ENDPOINT: &str = "/tenants/{tenantId}/oauth/logout";
const PATH: &str = "/ui/logout";

/// The endpoints below the issuer.
pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get(ENDPOINT, Access::Public, Limit::Api, by_query).describes("Start a logout"),
        post(ENDPOINT, Access::Public, Limit::Api, by_form).describes("Start a logout with a form"),
    ]
}

/// The hosted page of a pending logout.
pub(super) fn pages() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Api, show).describes("Hosted page: confirm a logout"),
        post(PATH, Access::Public, Limit::Api, decide)
            .describes("Hosted page: sign out, or stay signed in")
            .errors(&[Code::InsufficientPermissions]),
    ]
}

/// A validated logout request.
#[derive(Serialize, Deserialize)]
struct LogoutRequest {
    /// The session of a valid `id_token_hint`.
    session: Option<SessionId>,
    destination: Destination,
}

/// The place at which a logout ends.
#[derive(Serialize, Deserialize)]
enum Destination {
    /// The page that confirms the logout.
    Page,
    /// The same page, which also explains that the requested address was rejected.
    Rejected,
    /// A registered address of the client, with `state`.
    Client(String),
}

impl Pending for LogoutRequest {
    const NAME: &'static str = "logout request";
}

#[derive(Template)]
#[template(path = "logout.html")]
struct Question<'a> {
    page: &'a Frame,
    t: &'static Texts,
    lead: String,
}

/// Fields of the form that confirms a logout.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
struct LogoutForm {
    form_token: String,
    /// Answer: `allow` or `deny`.
    decision: String,
}

async fn by_query(call: Call, _: Empty) -> Result<Raw, Error> {
    start(&call, &call.query, false).await
}

async fn by_form(call: Call, FormText(text): FormText) -> Result<Raw, Error> {
    start(&call, &text, true).await
}

async fn start(call: &Call, sent: &str, is_form: bool) -> Result<Raw, Error> {
    let (provider, mut page) = (protocol::provider(call)?, first_page(call, sent).await?);
    let request = match parse(&provider, sent).await {
        Ok(request) => request,
        Err(error) => return views::problem(&page, Subject::default(), error),
    };
    page.frame.flow.pending = Some(provider.encrypt_pending(&request).await?);
    let caller = page.session(call).await?;
    // Browsers omit the cookies from the form of another site, but send them after a redirect.
    if is_form && caller.is_none() {
        return page.go_to(PATH).map(Raw);
    }
    advance(call, page, request, caller).await
}

async fn parse(provider: &Provider, sent: &str) -> Result<LogoutRequest, OAuthError> {
    let parameters = Parameters::parse(sent.as_bytes())?;
    let named = parameters.get("client_id");
    let (session, client_id) = match parameters.get("id_token_hint") {
        Some(token) => {
            let hint = provider.id_token_hint(token).await?;
            let hint = hint.filter(|hint| named.is_none_or(|named| named == hint.client_id));
            hint.map(|hint| (hint.session, hint.client_id)).unzip()
        }
        None => (None, named.map(str::to_owned)),
    };
    let Some(uri) = parameters.get("post_logout_redirect_uri") else {
        return Ok(LogoutRequest { session, destination: Destination::Page });
    };
    let destination = match parameters.get("state") {
        _ if !is_registered(provider, client_id.as_deref(), uri).await? => Destination::Rejected,
        Some(state) if state.len() > MAX_STATE_LENGTH => Destination::Rejected,
        Some(state) => Destination::Client(with_query(uri, &[("state", state)])),
        None => Destination::Client(uri.into()),
    };
    Ok(LogoutRequest { session, destination })
}

async fn is_registered(
    provider: &Provider,
    client_id: Option<&str>,
    uri: &str,
) -> Result<bool, OAuthError> {
    let Some(client_id) = client_id else { return Ok(false) };
    match provider.client(client_id).await {
        Ok(client) => {
            Ok(provider.allows_redirect(&client, &client.settings.post_logout_redirect_uris, uri))
        }
        Err(OAuthError::Rejected(..)) => Ok(false),
        Err(error) => Err(error),
    }
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    let Some(request) = pending(&call, &page).await? else { return views::expired(&page) };
    let caller = page.session(&call).await?;
    advance(&call, page, request, caller).await
}

async fn decide(call: Call, Form(form): Form<LogoutForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    page.frame.path = None;
    let Some(request) = pending(&call, &page).await? else { return views::expired(&page) };
    if form.decision != "allow" {
        let t = Texts::of(page.frame.language);
        return views::result(&page, "user", t.logout_kept_title, t.logout_kept_lead);
    }
    let caller = page.session(&call).await?;
    log_out(&call, page, request, caller, true).await
}

async fn pending(call: &Call, page: &Page) -> Result<Option<LogoutRequest>, Error> {
    let text = page.frame.flow.pending.as_deref().unwrap_or_default();
    Ok(protocol::provider(call)?.decrypt_pending(text).await?)
}

/// Ends the session of the hint at once. Any other session ends only after a question, because any site can link here.
async fn advance(
    call: &Call,
    mut page: Page,
    request: LogoutRequest,
    caller: Option<SessionCaller>,
) -> Result<Raw, Error> {
    let Some(other) = caller.as_ref().filter(|caller| request.session != Some(caller.session()))
    else {
        return log_out(call, page, request, caller, false).await;
    };
    page.frame.path = Some(PATH);
    let (frame, t) = (&page.frame, Texts::of(page.frame.language));
    let lead = fill(&frame.branded(t.logout_lead), "email", &other.active.user.profile.email);
    views::show(&page, StatusCode::OK, &Question { page: frame, t, lead })
}

async fn log_out(
    call: &Call,
    mut page: Page,
    request: LogoutRequest,
    caller: Option<SessionCaller>,
    follows_form: bool,
) -> Result<Raw, Error> {
    if let Some(caller) = &caller {
        caller.tenant.log_out_caller(&call.context(), caller).await?;
    }
    page.frame.path = None;
    let Raw(mut response) = match request.destination {
        Destination::Client(address) if follows_form => leave(&page, address)?,
        Destination::Client(address) => Raw(see_other(&address)?),
        Destination::Page => confirm(&mut page, false)?,
        Destination::Rejected => confirm(&mut page, true)?,
    };
    if caller.is_some() {
        Cookie::Session(page.owner.id()).clear(&call.app, &mut response);
    }
    Ok(Raw(response))
}

/// Shows the page that confirms the logout.
fn confirm(page: &mut Page, is_rejected: bool) -> Result<Raw, Error> {
    page.frame.flow.pending = None;
    let (frame, t) = (&page.frame, page.frame.t);
    let own = Texts::of(frame.language);
    let lead = if is_rejected { own.logout_address_rejected } else { t.signed_out_lead };
    let link = Anchor { address: frame.flow.to("/ui/sign-in"), label: t.sign_in.into() };
    views::show(
        page,
        StatusCode::OK,
        &Notice::new(frame, t.signed_out_title, [lead]).with(link).with_icon("check"),
    )
}
