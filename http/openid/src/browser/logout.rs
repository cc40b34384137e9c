//! Logout at the request of a client (OpenID Connect RP-Initiated Logout; SAML Profiles §4.4).

use askama::Template;
use http::StatusCode;
use janua_actors::runtime::SessionCaller;
use janua_base::ids::SessionId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_identity::sessions::Sessions;
use janua_openid_actors::{
    Callback, OAuthError, Pending, Provider, ResponseMode, SamlTarget, SessionIndex,
};
use janua_openid_state::{Client, ClientId};
use janua_pages::cookies::Cookie;
use janua_pages::frame::Frame;
use janua_pages::page::Page;
use janua_pages::texts::{OpenidTexts, fill};
use serde::{Deserialize, Serialize};

use super::departure::{Arrival, Departure};
use super::outcome::Outcome;
use super::views::{self, Subject};
use super::{DecisionForm, FormText, first_page};
use crate::parameters::{Parameters, check_length};
use crate::protocol;

const ENDPOINT: &str = "/tenants/{tenantId}/oauth/logout";
const PATH: &str = "/ui/logout";

/// The endpoints below the issuer.
pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get(ENDPOINT, Access::Public, Limit::Revocation, by_query),
        post(ENDPOINT, Access::Public, Limit::Revocation, by_form).with_impersonation(true),
    ]
}

/// The hosted page of a pending logout.
pub(super) fn pages() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Revocation, show),
        post(PATH, Access::Public, Limit::Revocation, decide).with_impersonation(true),
    ]
}

/// A validated logout request.
#[derive(Serialize, Deserialize)]
pub(super) struct LogoutRequest {
    /// The session of a valid `id_token_hint`.
    sessions: Vec<SessionId>,
    destination: Destination,
    /// The client and the sessions of a signed SAML request.
    saml_sessions: Option<(ClientId, Vec<SessionIndex>)>,
}

impl LogoutRequest {
    fn new(sessions: Vec<SessionId>, destination: Destination) -> Self {
        Self { sessions, destination, saml_sessions: None }
    }

    /// Creates the request of a SAML application.
    pub fn of_saml(
        client: ClientId,
        indexes: Vec<SessionIndex>,
        target: Option<SamlTarget>,
    ) -> Self {
        let destination = target.map_or(Destination::Page, Destination::Saml);
        let saml_sessions = (!indexes.is_empty()).then_some((client, indexes));
        Self { sessions: Vec::new(), destination, saml_sessions }
    }

    /// True if the request proves that it concerns a session.
    fn names(&self, session: SessionId) -> bool {
        let mut of_saml = self.saml_sessions.iter();
        self.sessions.contains(&session)
            || of_saml.any(|(client, all)| all.contains(&SessionIndex::of(*client, session)))
    }
}

/// The place at which a logout ends.
#[derive(Serialize, Deserialize)]
enum Destination {
    /// The page that confirms the logout.
    Page,
    /// The same page, which also explains that the requested address was rejected.
    RejectedAddress,
    /// The same for the hint.
    RejectedHint,
    /// The same for an address without a parameter that names its client.
    MissingHint,
    /// A registered address of the client, with `state`.
    Client(Departure),
    /// The `sloUrl` of a SAML application.
    Saml(SamlTarget),
}

impl Destination {
    /// The text that names the rejected parameter.
    fn rejection<'a>(&self, t: &'a OpenidTexts) -> Option<&'a str> {
        match self {
            Self::RejectedAddress => Some(&t.logout_address_rejected),
            Self::RejectedHint => Some(&t.logout_hint_rejected),
            Self::MissingHint => Some(&t.logout_hint_missing),
            Self::Page | Self::Client(_) | Self::Saml(_) => None,
        }
    }
}

impl Pending for LogoutRequest {
    const NAME: &'static str = "logout request";
}

#[derive(Template)]
#[template(path = "logout.html")]
struct Question<'a> {
    page: &'a Frame,
    t: &'a OpenidTexts,
    lead: String,
    rejection: Option<&'a str>,
    departure: Option<Departure>,
}

async fn by_query(call: Call, _: Empty) -> Result<Raw, Error> {
    start(&call, &call.query, false).await
}

async fn by_form(call: Call, FormText(text): FormText) -> Result<Raw, Error> {
    start(&call, &text, true).await
}

/// Starts a logout with the parameters of a query or a form.
pub(crate) async fn start(call: &Call, sent: &str, is_form: bool) -> Result<Raw, Error> {
    // A form may come from a browser with a session, whose cookie follows after the redirect.
    if !is_form {
        limit_without_session(call)?;
    }
    let provider = protocol::provider(call)?;
    let page = first_page(call, sent).await?;
    match parse(call, &provider, sent).await {
        Ok(request) => open(call, page, request, is_form).await,
        Err(error) => views::problem(&page, Subject::default(), error),
    }
}

/// Continues with a validated request of either protocol.
pub(super) async fn open(
    call: &Call,
    mut page: Page,
    request: LogoutRequest,
    is_form: bool,
) -> Result<Raw, Error> {
    page.frame.flow.pending = Some(protocol::provider(call)?.encrypt_pending(&request, "")?);
    let caller = page.session(call).await?;
    // Browsers omit the cookies from the form of another site, but send them after a redirect.
    if is_form && caller.is_none() {
        return page.go_to(PATH).map(Raw);
    }
    advance(call, page, request, caller).await
}

/// Applies the rate limit to a browser that has no session to end.
pub(super) fn limit_without_session(call: &Call) -> Result<(), Error> {
    if call.session().is_ok() { Ok(()) } else { call.require_within_limit() }
}

async fn parse(call: &Call, provider: &Provider, sent: &str) -> Result<LogoutRequest, OAuthError> {
    let parameters = Parameters::parse_unbounded(sent.as_bytes())?;
    // Without a session in the request, a page asks before the logout.
    let reject = |destination| Ok(LogoutRequest::new(Vec::new(), destination));
    match parameters.iter().find(|(name, value)| check_length(name, value).is_err()) {
        Some(("id_token_hint", _)) => return reject(Destination::RejectedHint),
        Some(_) => return reject(Destination::RejectedAddress),
        None => {}
    }
    let named = parameters.get("client_id");
    let (sessions, client_id) = match parameters.get("id_token_hint") {
        Some(token) => {
            let hint = provider.id_token_hint(token).await?;
            let hint = hint.filter(|hint| named.is_none_or(|named| named == hint.client_id));
            let Some(hint) = hint else { return reject(Destination::RejectedHint) };
            (vec![hint.session], Some(hint.client_id))
        }
        None => (Vec::new(), named.map(str::to_owned)),
    };
    let Some(uri) = parameters.get("post_logout_redirect_uri") else {
        return Ok(LogoutRequest::new(sessions, Destination::Page));
    };
    let Some(client_id) = client_id else { return reject(Destination::MissingHint) };
    let destination = match find_client(call, provider, &client_id).await? {
        Some(client) if provider.allows_logout_redirect(&client, uri) => {
            let state = parameters.get("state").map(String::from);
            let callback = Callback { redirect_uri: uri.into(), state, mode: ResponseMode::Query };
            Destination::Client(Departure::new(&client, &callback))
        }
        client => {
            client.inspect(|client| provider.remember_refused_uri(client, uri));
            return reject(Destination::RejectedAddress);
        }
    };
    Ok(LogoutRequest::new(sessions, destination))
}

async fn find_client(
    call: &Call,
    provider: &Provider,
    client_id: &str,
) -> Result<Option<Client>, OAuthError> {
    // No limit rejects the logout of a session. The fetch of a document has one, and its failure only prevents the redirect.
    let is_document = client_id.contains("://");
    if is_document && call.require_within_limit().is_err() {
        return Ok(None);
    }
    match provider.client(client_id).await {
        Err(error @ OAuthError::Request(_)) if !is_document => Err(error),
        found => Ok(found.ok()),
    }
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    let Some(request) = pending(&call, &page).await? else { return Outcome::Expired.show(&page) };
    let caller = page.session(&call).await?;
    advance(&call, page, request, caller).await
}

async fn decide(call: Call, Form(form): Form<DecisionForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    page.frame.path = None;
    let Some(request) = pending(&call, &page).await? else { return Outcome::Expired.show(&page) };
    if form.decision != "allow" {
        return Outcome::SignedIn.show(&page);
    }
    let caller = page.session(&call).await?;
    log_out(&call, page, request, caller, Arrival::Decision).await
}

async fn pending(call: &Call, page: &Page) -> Result<Option<LogoutRequest>, Error> {
    limit_without_session(call)?;
    let text = page.frame.flow.pending.as_deref().unwrap_or_default();
    Ok(protocol::provider(call)?.decrypt_pending(text))
}

/// Ends a session of the request at once. Any other session ends only after a question, because any site can link here.
async fn advance(
    call: &Call,
    mut page: Page,
    request: LogoutRequest,
    caller: Option<SessionCaller>,
) -> Result<Raw, Error> {
    let Some(other) = caller.as_ref().filter(|caller| !request.names(caller.session())) else {
        return log_out(call, page, request, caller, Arrival::Navigation).await;
    };
    page.frame.path = Some(PATH);
    let frame = &page.frame;
    let t = &page.frame.t.openid;
    let lead =
        fill(&frame.branded(&t.logout_lead), "email", other.active.user.profile.login_name());
    let rejection = request.destination.rejection(t);
    let departure = match request.destination {
        Destination::Saml(target) => Some(Departure::of_url(target.callback.redirect_uri)),
        Destination::Client(departure) => Some(departure),
        _ => None,
    };
    views::show(&page, StatusCode::OK, &Question { page: frame, t, lead, rejection, departure })
}

async fn log_out(
    call: &Call,
    mut page: Page,
    request: LogoutRequest,
    caller: Option<SessionCaller>,
    arrival: Arrival,
) -> Result<Raw, Error> {
    if let Some(caller) = &caller {
        Sessions::of(&caller.tenant).log_out_caller(&call.context(), caller).await?;
    }
    page.frame.path = None;
    let Raw(mut response) = match request.destination {
        Destination::Client(departure) => departure.send(page, caller.as_ref(), arrival).await?,
        Destination::Saml(target) => {
            let url = protocol::provider(call)?.saml_logout_url(target).await?;
            Departure::of_url(url).send(page, None, arrival).await?
        }
        Destination::Page => Outcome::SignedOut.show(&page)?,
        Destination::RejectedAddress => Outcome::RejectedAddress.show(&page)?,
        Destination::RejectedHint => Outcome::RejectedHint.show(&page)?,
        Destination::MissingHint => Outcome::MissingHint.show(&page)?,
    };
    if let Some(caller) = &caller {
        Cookie::Session(caller.tenant.id()).clear(&call.app, &mut response);
    }
    Ok(Raw(response))
}
